//! A copy of all files of a disk.

use super::content::Content;
use super::inode::{Body, Ino, Inode, ROOT};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::PathBuf;

/// The inodes of a disk that have a name, all of them durable, without their past. Clones share their pages.
#[derive(Clone, Default)]
pub struct Snapshot(pub(super) BTreeMap<Ino, Inode>);

/// What a [`Snapshot`] has at a path.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SnapshotEntry {
    /// A directory.
    Directory,
    /// A file with its bytes.
    File(Vec<u8>),
    /// A symbolic link with its target.
    Symlink(OsString),
    /// The name of a pipe.
    Fifo,
}

/// A file of a snapshot: written at once and synced, so it has no holes.
pub(super) fn durable_file(bytes: &[u8]) -> Body {
    let mut content = Box::<Content>::default();
    content.write(0, bytes, 0);
    content.sync();
    Body::File(content)
}

impl Snapshot {
    /// Everything below the root by its relative path, each directory before what is in it.
    pub fn entries(&self) -> impl Iterator<Item = (PathBuf, SnapshotEntry)> {
        let mut ahead = vec![(PathBuf::new(), ROOT)];
        let next = move || {
            let (path, ino) = ahead.pop()?;
            let entry = match &self.0.get(&ino)?.body {
                Body::Directory(directory) => {
                    ahead.extend(
                        directory
                            .durable
                            .iter()
                            .rev()
                            .filter(|(_, ino)| self.0.contains_key(ino))
                            .map(|(name, ino)| (path.join(name), *ino)),
                    );
                    SnapshotEntry::Directory
                }
                Body::File(content) => SnapshotEntry::File(content.live().to_vec()),
                Body::Symlink(target) => SnapshotEntry::Symlink(target.clone()),
                Body::Fifo => SnapshotEntry::Fifo,
                // A snapshot has none.
                Body::Socket => return None,
            };
            Some((path, entry))
        };
        std::iter::from_fn(next).skip(1)
    }
}
