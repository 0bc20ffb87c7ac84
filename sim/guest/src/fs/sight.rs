//! Hashes of what a program can see at a place, to tell whether that has changed. No fault meets these looks.

use super::node::{Content, Node};
use super::tree::{Found, Tree, Upper};
use kernel::disk::{Caller, FileKind};
use std::ffi::OsStr;
use std::hash::{Hash, Hasher};
use xxhash_rust::xxh3::Xxh3;

const CHUNK_BYTES: usize = 64 << 10;

pub(crate) fn hash_of(value: impl Hash) -> u64 {
    let mut hash = Xxh3::new();
    value.hash(&mut hash);
    hash.finish()
}

impl Found {
    /// Whether only files of the host or of an image show there, which are the same throughout a run.
    pub(crate) fn is_untouched(&self) -> bool {
        let is_made_up = matches!(self.lower, Some(Node::File { content: Content::Bytes(_), .. }));
        matches!(self.upper, Upper::Absent) && !is_made_up
    }

    /// A directory stays the same when its entries change, or when it is copied to the disk. `None` for a pipe or a
    /// socket, which lead to other processes.
    pub(crate) fn hash_of_entry(&self) -> Option<u64> {
        Some(match (&self.upper, &self.lower) {
            (Upper::Absent, Some(Node::File { content: Content::Bytes(bytes), .. })) => hash_of(bytes),
            (Upper::Absent, _) => 0,
            (Upper::Whiteout, _) => 1,
            (Upper::Link(_, target), _) => hash_of(target),
            (Upper::Other(stat), _) => match stat.kind {
                FileKind::Directory if self.has_directory_below() => 0,
                FileKind::Directory => hash_of((stat.mode(), stat.uid, stat.gid)),
                FileKind::File => {
                    hash_of((stat.mode(), stat.uid, stat.gid, stat.ino, stat.size, stat.modified))
                }
                _ => return None,
            },
        })
    }
}

impl Tree<'_> {
    /// Of a file on the disk. A power loss can change it, and leave its length and its time.
    pub(crate) fn hash_of_contents(&self, found: &Found) -> Option<u64> {
        let mut root = Caller::new(0, 0);
        (root.pid, root.is_spared) = (0, true);
        let disk = self.mounts.store(found.mount.store, root);
        let file = disk.open_at(found.at(), libc::O_NOATIME, 0).ok()?;
        let (mut hash, mut chunk) = (Xxh3::new(), vec![0; CHUNK_BYTES]);
        loop {
            match file.read(&mut chunk).ok()? {
                0 => return Some(hash.digest()),
                count => hash.update(&chunk[..count]),
            }
        }
    }

    /// Of the names in a directory that `count`, in whichever order.
    pub(crate) fn hash_of_names(&self, found: &Found, count: impl Fn(&OsStr) -> bool) -> Option<u64> {
        let children = self.children(found).ok()?;
        let names = children.iter().filter(|it| it.exists()).filter_map(|it| it.path.file_name());
        Some(names.filter(|name| count(name)).fold(0, |sum, name| hash_of(name).wrapping_add(sum)))
    }
}
