//! The memory files that change while a world runs: shared memory, and mapped files of simulated disks. A fork would go
//! on sharing them with its original, so each branch gets copies under the same descriptors.

use super::blob::{CHANGING, named_memory_file};
use rustix::fs::{SeekFrom, copy_file_range, seek};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

/// By inode, the descriptors that this process has for each.
pub(super) struct ChangingFiles(BTreeMap<u64, Vec<RawFd>>);

/// Whether `/proc` shows one of them under this name.
pub(super) fn is_changing(name: &str) -> bool {
    name.strip_prefix("/memfd:").is_some_and(|name| name.starts_with(CHANGING))
}

fn path_of(descriptor: RawFd) -> String {
    format!("/proc/self/fd/{descriptor}")
}

impl ChangingFiles {
    pub(super) fn find() -> io::Result<Self> {
        let mut all: BTreeMap<u64, Vec<RawFd>> = BTreeMap::new();
        for entry in fs::read_dir("/proc/self/fd")? {
            let Ok(descriptor) = entry?.file_name().to_string_lossy().parse() else { continue };
            if fs::read_link(path_of(descriptor)).is_ok_and(|name| is_changing(&name.to_string_lossy())) {
                all.entry(fs::metadata(path_of(descriptor))?.ino()).or_default().push(descriptor);
            }
        }
        Ok(ChangingFiles(all))
    }

    /// The memory that they take.
    pub(super) fn bytes(&self) -> u64 {
        let files =
            self.0.values().filter_map(|descriptors| fs::metadata(path_of(*descriptors.first()?)).ok());
        files.map(|file| file.blocks() * 512).sum()
    }

    /// Puts a copy in the place of each. Gives the copies by the inodes of their originals.
    pub(super) fn replace(&self) -> io::Result<BTreeMap<u64, Arc<File>>> {
        let replace = |(inode, descriptors): (&u64, &Vec<RawFd>)| {
            let copy = copy_of(&File::open(path_of(descriptors[0]))?)?;
            for descriptor in descriptors {
                // SAFETY: its owner keeps a descriptor of a memory file with the same bytes, and uses no position in it.
                if unsafe { libc::dup3(copy.as_raw_fd(), *descriptor, libc::O_CLOEXEC) } < 0 {
                    return Err(io::Error::last_os_error());
                }
            }
            Ok((*inode, Arc::new(copy)))
        };
        self.0.iter().map(replace).collect()
    }
}

/// Holes stay holes.
fn copy_of(original: &File) -> io::Result<File> {
    let (copy, mut at) = (named_memory_file(CHANGING)?, 0);
    copy.set_len(original.metadata()?.len())?;
    loop {
        at = match seek(original, SeekFrom::Data(at)) {
            Err(rustix::io::Errno::NXIO) => return Ok(copy),
            found => found?,
        };
        let end = seek(original, SeekFrom::Hole(at))?;
        while at < end {
            let (mut to, len) = (at, (end - at) as usize);
            if copy_file_range(original, Some(&mut at), &copy, Some(&mut to), len)? == 0 {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }
        }
    }
}
