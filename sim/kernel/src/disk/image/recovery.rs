//! A disk that starts afresh: from what a power loss left, or from a back-up.

use super::{Image, NEVER};
use crate::disk::inode::{Body, Directory, Ino, Inode, ROOT};
use crate::disk::locks::Locks;
use crate::disk::snapshot::{Snapshot, durable_file};
use crate::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

impl Image {
    pub(crate) fn power_loss(&mut self, now_ns: u64, rng: &mut Rng) {
        self.advance(now_ns);
        self.unshare_all();
        let (used, before) = (self.used(), self.is_noting().then(|| self.sight()));
        let tear = self.next_tear.take();
        let (kept, committed) = if let Some(keeps_journal) = tear {
            let (kept, position) = self.journal.cut_at(if keeps_journal { u64::MAX } else { 0 });
            (kept, self.is_ordered().then_some(position))
        } else if self.is_ordered() {
            let (kept, position) = self.journal.lose_the_end(rng);
            (kept, Some(position))
        } else {
            (self.journal.lose_any(rng), None)
        };
        self.persist(kept);
        self.mount();
        let lost: u64 = self.contents().map(|content| content.lose(committed, tear.is_some(), rng)).sum();
        self.counters.lost_writes += lost;
        self.give_space(used);
        self.take_space(self.used());
        before.into_iter().for_each(|before| self.note_losses(before));
    }

    pub(super) fn used(&self) -> usize {
        self.inodes.values().filter(|inode| inode.is_in_use()).map(Inode::space).sum()
    }

    /// Makes the durable names the live ones, and drops whatever they do not reach.
    pub(super) fn mount(&mut self) {
        (self.commit_ns, self.writeback_ns, self.locks) = (NEVER, NEVER, Locks::default());
        self.busy.clear();
        let mut unreached = std::mem::take(&mut self.inodes);
        let mut ahead = vec![(ROOT, OsString::new(), ROOT)];
        while let Some((parent, name, ino)) = ahead.pop() {
            if let Some(mut inode) = unreached.remove(&ino) {
                if let Some(directory) = inode.directory_mut() {
                    (directory.parent, directory.subdirectories) = (parent, 0);
                    directory.entries.clone_from(&directory.durable);
                    ahead.extend(directory.durable.iter().map(|(name, child)| (ino, name.clone(), *child)));
                }
                let (access, names) = (inode.durable_access, BTreeSet::new());
                self.inodes.insert(
                    ino,
                    Inode { access, names, links: 0, opens: 0, claims: 0, was_emptied: false, ..inode },
                );
            }
            let Some(inode) = self.inodes.get_mut(&ino) else { continue };
            (inode.links, inode.claims) = (inode.links + 1, inode.claims + 1);
            if ino != ROOT {
                inode.names.insert((parent, name));
                let gained = u64::from(inode.is_directory());
                let above = self.inodes.get_mut(&parent).and_then(Inode::directory_mut);
                above.into_iter().for_each(|above| above.subdirectories += gained);
            }
        }
    }

    /// What is on the disk now, for another disk. Sockets are left out, as archivers do.
    pub(in crate::disk) fn copy(&self) -> Snapshot {
        let copies = self.inodes.iter().filter(|(_, inode)| inode.links > 0).filter_map(|(ino, inode)| {
            let body = match &inode.body {
                Body::File(content) => durable_file(content.live().to_pages()),
                Body::Directory(directory) => {
                    Body::Directory(Directory { durable: directory.entries.clone(), ..Directory::default() })
                }
                Body::Symlink(target) => Body::Symlink(target.clone()),
                Body::Fifo => Body::Fifo,
                Body::Socket => return None,
            };
            Some((*ino, Inode { times: inode.times, ..Inode::new(body, inode.access, self.wall) }))
        });
        Snapshot(copies.collect())
    }

    /// A disk that holds nothing but a snapshot. The model and the faults in force stay.
    pub(in crate::disk) fn restore(&mut self, Snapshot(inodes): Snapshot) {
        // Numbers of inodes are in the trace: never twice.
        let mut numbers: BTreeMap<Ino, Ino> = inodes.keys().copied().zip(self.next_ino..).collect();
        numbers.insert(ROOT, ROOT);
        *self = Image {
            incarnation: self.incarnation,
            next_ino: self.next_ino + inodes.len() as u64,
            now_ns: self.now_ns,
            counters: self.counters,
            faults: std::mem::take(&mut self.faults),
            scribe: self.scribe.take(),
            spill: self.spill.take(),
            ..Image::new(self.model, self.seed)
        };
        for (ino, mut inode) in inodes {
            if let Some(directory) = inode.directory_mut() {
                directory
                    .durable
                    .retain(|_, child| numbers.get(child).map(|number| *child = *number).is_some());
            }
            self.inodes.insert(numbers[&ino], inode);
        }
        self.mount();
    }

    /// The files that have a name: their length and a hash over what is in them.
    pub(in crate::disk) fn files(&self, wanted: impl Fn(&Path) -> bool) -> BTreeMap<PathBuf, (u64, u64)> {
        let (mut files, mut names) = (BTreeMap::new(), vec![(PathBuf::from("/"), ROOT)]);
        while let Some((path, ino)) = names.pop() {
            match self.inodes.get(&ino).map(|inode| &inode.body) {
                Some(Body::Directory(directory)) => {
                    names.extend(directory.entries.iter().map(|(name, child)| (path.join(name), *child)));
                }
                Some(Body::File(content)) if wanted(&path) => {
                    files.insert(path, (content.live().len() as u64, content.live().hash()));
                }
                _ => {}
            }
        }
        files
    }
}
