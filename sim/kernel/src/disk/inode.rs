//! An inode: a file, a directory, a symbolic link or the name of a socket or a pipe, with what keeps it alive.

use super::caller::Access;
use super::content::Content;
use super::pages::SECTOR_BYTES;
use super::stat::FileKind;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::time::SystemTime;

pub(super) type Ino = u64;

/// The root directory has the number that it has on ext4.
pub(super) const ROOT: Ino = 2;

#[derive(Clone)]
pub(super) struct Inode {
    pub(super) body: Body,
    pub(super) access: Access,
    pub(super) durable_access: Access,
    pub(super) times: Times,
    /// The names that it has. A directory has one, until it is removed.
    pub(super) links: u32,
    /// Each of them with its directory. The root has none.
    pub(super) names: BTreeSet<(Ino, OsString)>,
    /// Its open file descriptions. With the last of these and of its names, its space is free.
    pub(super) opens: u32,
    /// The names that a power loss could give it: durable ones, and those in the journal.
    pub(super) claims: u32,
    /// The journal's position at its creation.
    pub(super) created_at: u64,
    /// The journal's position at its last change.
    pub(super) changed_at: u64,
    /// It was truncated to nothing since it was last closed.
    pub(super) was_emptied: bool,
}

#[derive(Clone)]
pub(super) enum Body {
    File(Box<Content>),
    Directory(Directory),
    Symlink(OsString),
    Socket,
    Fifo,
}

#[derive(Clone, Default)]
pub(super) struct Directory {
    pub(super) entries: BTreeMap<OsString, Ino>,
    pub(super) durable: BTreeMap<OsString, Ino>,
    pub(super) parent: Ino,
    /// How many of its entries are directories.
    pub(super) subdirectories: u64,
}

#[derive(Clone, Copy)]
pub(super) struct Times {
    pub(super) accessed: SystemTime,
    pub(super) modified: SystemTime,
    pub(super) changed: SystemTime,
    pub(super) created: SystemTime,
}

impl Inode {
    /// One that has no name yet.
    pub(super) fn new(body: Body, access: Access, now: SystemTime) -> Self {
        Inode {
            body,
            access,
            durable_access: access,
            times: Times { accessed: now, modified: now, changed: now, created: now },
            links: 0,
            names: BTreeSet::new(),
            opens: 0,
            claims: 0,
            created_at: 0,
            changed_at: 0,
            was_emptied: false,
        }
    }

    pub(super) fn kind(&self) -> FileKind {
        match self.body {
            Body::File(_) => FileKind::File,
            Body::Directory(_) => FileKind::Directory,
            Body::Symlink(_) => FileKind::Symlink,
            Body::Socket => FileKind::Socket,
            Body::Fifo => FileKind::Fifo,
        }
    }

    pub(super) fn is_directory(&self) -> bool {
        self.kind() == FileKind::Directory
    }

    pub(super) fn directory(&self) -> Option<&Directory> {
        if let Body::Directory(directory) = &self.body { Some(directory) } else { None }
    }

    pub(super) fn directory_mut(&mut self) -> Option<&mut Directory> {
        if let Body::Directory(directory) = &mut self.body { Some(directory) } else { None }
    }

    pub(super) fn content(&self) -> Option<&Content> {
        if let Body::File(content) = &self.body { Some(content) } else { None }
    }

    pub(super) fn content_mut(&mut self) -> Option<&mut Content> {
        if let Body::File(content) = &mut self.body { Some(content) } else { None }
    }

    /// False once no program can reach it.
    pub(super) fn is_in_use(&self) -> bool {
        self.links > 0 || self.opens > 0
    }

    /// How many bytes of space it takes while it is in use.
    pub(super) fn space(&self) -> usize {
        match &self.body {
            Body::File(content) => content.space(),
            Body::Directory(_) => SECTOR_BYTES,
            Body::Symlink(_) | Body::Socket | Body::Fifo => 0,
        }
    }

    pub(super) fn note_modified(&mut self, now: SystemTime) {
        (self.times.modified, self.times.changed) = (now, now);
    }
}
