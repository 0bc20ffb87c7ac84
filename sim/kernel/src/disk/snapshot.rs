//! A copy of all files of a disk.

use super::content::Content;
use super::inode::{Body, Directory, Ino, Inode, ROOT};
use super::pages::Pages;
use super::window::Window;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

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

pub(super) fn durable_file(pages: Pages) -> Body {
    Body::File(Box::new(Content::of(pages)))
}

impl Snapshot {
    fn find(&self, path: &Path) -> Option<Ino> {
        path.iter()
            .skip(1)
            .try_fold(ROOT, |ino, name| self.0.get(&ino)?.directory()?.durable.get(name).copied())
    }

    /// Puts what a volume has in a window where the machine sees it.
    pub(super) fn graft(&mut self, mut volume: Snapshot, Window { top, place }: &Window) {
        let Some((top, root)) = volume.find(top).zip(volume.0.remove(&ROOT)) else { return };
        self.0.append(&mut volume.0);
        for path in Vec::from_iter(place.ancestors()).into_iter().rev().skip(1) {
            let fresh = self.0.last_key_value().map_or(ROOT, |(last, _)| last + 1);
            let ino = if path == place { top } else { self.find(path).unwrap_or(fresh) };
            let empty = || Inode { body: Body::Directory(Directory::default()), ..root.clone() };
            self.0.entry(ino).or_insert_with(empty);
            let parent = path.parent().and_then(|it| self.find(it)).and_then(|it| self.0.get_mut(&it));
            if let Some((parent, name)) = parent.and_then(Inode::directory_mut).zip(path.file_name()) {
                parent.durable.insert(name.into(), ino);
            }
        }
    }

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
