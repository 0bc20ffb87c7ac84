//! Copies a machine's files to the host, for a look at them.

use kernel::disk::{Snapshot, SnapshotEntry};
use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

/// The disk has no such file type. A symbolic link with this target stands for it, and so survives what names survive.
pub(crate) const WHITEOUT: &str = "(seedstorm: removed)";

/// Writes what is on a disk into `directory`, and gives the number of files. What programs have only read from the
/// machine's root is not on its disk.
///
/// # Errors
/// If `directory` holds anything already, or cannot be written.
pub fn copy_out(disk: &Snapshot, directory: &Path) -> io::Result<usize> {
    fs::create_dir_all(directory)?;
    // Nothing is overwritten, and no link of an earlier copy is followed.
    if fs::read_dir(directory)?.next().is_some() {
        return Err(io::ErrorKind::DirectoryNotEmpty.into());
    }
    let mut files = 0;
    for (path, entry) in disk.entries() {
        match entry {
            SnapshotEntry::Directory => fs::create_dir(directory.join(path))?,
            SnapshotEntry::File(bytes) => fs::write(directory.join(path), bytes).map(|()| files += 1)?,
            SnapshotEntry::Symlink(target) if target != WHITEOUT => symlink(target, directory.join(path))?,
            _ => {}
        }
    }
    Ok(files)
}
