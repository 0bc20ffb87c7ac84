//! What a program can learn about an inode.

use std::ffi::OsString;
use std::time::SystemTime;

/// The type of an inode.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum FileKind {
    /// A regular file.
    File,
    /// A directory.
    Directory,
    /// A symbolic link.
    Symlink,
    /// The name of a Unix socket.
    Socket,
    /// The name of a pipe.
    Fifo,
}

impl FileKind {
    /// Its part of `st_mode`.
    pub fn mode_bits(self) -> u32 {
        match self {
            FileKind::File => libc::S_IFREG,
            FileKind::Directory => libc::S_IFDIR,
            FileKind::Symlink => libc::S_IFLNK,
            FileKind::Socket => libc::S_IFSOCK,
            FileKind::Fifo => libc::S_IFIFO,
        }
    }
}

/// The result of `stat(2)`. Times come from the machine's wall clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stat {
    /// The inode's number, which its disk never uses again.
    pub ino: u64,
    /// Its type.
    pub kind: FileKind,
    /// Its permission bits, with set-user-ID, set-group-ID and sticky.
    pub permissions: u32,
    /// Its hard links.
    pub links: u64,
    /// Its owner.
    pub uid: u32,
    /// Its group.
    pub gid: u32,
    /// Its length in bytes.
    pub size: u64,
    /// The space that it takes, in units of 512 bytes.
    pub blocks: u64,
    /// The time of access. Reads leave it alone, as with `noatime`.
    pub accessed: SystemTime,
    /// When its content last changed.
    pub modified: SystemTime,
    /// When its content or its inode last changed.
    pub changed: SystemTime,
    /// When it was created.
    pub created: SystemTime,
}

impl Stat {
    /// `st_mode`: type and permission bits.
    pub fn mode(&self) -> u32 {
        self.kind.mode_bits() | self.permissions
    }
}

/// A name in a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The name, without the directory's path.
    pub name: OsString,
    /// The inode that it names.
    pub ino: u64,
    /// The type of that inode.
    pub kind: FileKind,
}

/// What `utimensat(2)` does to one of a file's times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SetTime {
    /// Leaves it alone.
    Omit,
    /// Sets it to the machine's wall time.
    Now,
    /// Sets it to this time.
    To(SystemTime),
}
