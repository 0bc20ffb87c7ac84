//! A power loss that spares some files. It happens in full, and they are put back afterwards. So it makes the same draws,
//! and all other files fare as they would have.

use super::Image;
use crate::disk::inode::{Body, Directory, Ino, Inode};
use crate::disk::snapshot::durable_file;
use crate::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

type Names = BTreeMap<PathBuf, Ino>;

impl Image {
    pub(crate) fn power_loss_sparing(&mut self, now_ns: u64, rng: &mut Rng, spares: impl Fn(&Path) -> bool) {
        self.advance(now_ns);
        self.unshare_all();
        let (inodes, before) = (self.inodes.clone(), self.sight().names);
        self.power_loss(now_ns, rng);
        let (used, mut names) = (self.used(), self.sight().names);
        let returned =
            Vec::from_iter(names.keys().filter(|it| !before.contains_key(*it) && spares(it)).cloned());
        for path in returned.iter().rev() {
            // A directory stays for what is in it and is not spared.
            if self.directory(names[path]).ok().is_none_or(|it| it.durable.is_empty()) {
                self.set_durable_name(&mut names, path, None);
            }
        }
        let spared = BTreeSet::from_iter(before.keys().filter(|it| spares(it)).flat_map(|it| it.ancestors()));
        // The content of a file with several names goes by the first, under which its loss is noted.
        let mut seen = BTreeSet::new();
        for (path, ino) in &before {
            let is_kept = !seen.insert(ino) && names.get(path) == Some(ino);
            if spared.contains(path.as_path()) && !is_kept {
                self.put_back(&mut names, path, *ino, &inodes[ino]);
            }
        }
        self.mount();
        self.give_space(used);
        self.take_space(self.used());
    }

    fn put_back(&mut self, names: &mut Names, path: &Path, mut ino: Ino, old: &Inode) {
        let there = names.get(path).copied();
        if old.is_directory() && there.is_some_and(|it| self.is_directory(it)) {
            return;
        }
        let left = self.inodes.get(&ino).filter(|_| there == Some(ino)).and_then(Inode::content);
        let is_whole = left.zip(old.content()).is_some_and(|(left, old)| {
            let (left, old) = (left.live().pages(), old.live().pages());
            left.len() == old.len() && old.differences(left).is_empty()
        });
        if is_whole {
            return;
        }
        // Under the name that it has now, it stays as the power loss has left it.
        if there != Some(ino) && self.inodes.contains_key(&ino) {
            ino = self.next_ino;
            self.next_ino += 1;
        }
        let body = match &old.body {
            Body::File(content) => durable_file(content.live().to_pages()),
            Body::Directory(_) => Body::Directory(Directory::default()),
            other => other.clone(),
        };
        self.inodes.insert(ino, Inode { times: old.times, ..Inode::new(body, old.access, self.wall) });
        self.set_durable_name(names, path, Some(ino));
    }

    fn set_durable_name(&mut self, names: &mut Names, path: &Path, ino: Option<Ino>) {
        let parent = path.parent().and_then(|it| self.inodes.get_mut(names.get(it)?)?.directory_mut());
        let Some((parent, name)) = parent.zip(path.file_name()) else { return };
        if let Some(ino) = ino {
            parent.durable.insert(name.to_owned(), ino);
            names.insert(path.to_owned(), ino);
        } else {
            parent.durable.remove(name);
            names.remove(path);
        }
    }
}
