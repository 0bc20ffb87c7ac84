//! What is to change is first copied from the read-only layer to the disk, durably, as if it had always been there.

use super::copies::{self, LaterCopy};
use super::node::{Content, Node};
use super::tree::{Found, Tree, Upper};
use crate::abi::{OrErrno, Result, Status, Store, fail};
use kernel::disk::{At, Caller, Disk, OpenFile, SetTime};
use libc::{EBUSY, EPERM, O_CREAT, O_RDONLY, O_TRUNC, O_WRONLY};
use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

impl Tree<'_> {
    pub(super) fn for_copies(&self, found: &Found, [uid, gid]: [u32; 2]) -> Disk {
        let mut caller = Caller::new(uid, gid);
        (caller.umask, caller.is_spared) = (0, self.caller.is_spared);
        self.mounts.store(found.mount.store, caller)
    }

    /// Puts the directory that holds `found` on its file system.
    pub(super) fn copy_parent(&self, found: &Found) -> Result<()> {
        let parent = self.find(found.path.parent().or_errno(EBUSY)?, true)?;
        if parent.mount.store == found.mount.store {
            return self.copy(&parent);
        }
        // The place of a mount lies below directories that another mount hides, and that nobody sees.
        let (disk, stored) = (self.for_copies(found, [0; 2]), found.stored_at().parent().or_errno(EBUSY)?);
        for above in Vec::from_iter(stored.ancestors()).into_iter().rev().skip(1) {
            let seen = (found.mount.store == Store::Disk).then(|| self.find(above, true)).transpose()?;
            match seen.filter(|it| it.mount.store == Store::Disk) {
                Some(seen) => self.copy(&seen)?,
                None if disk.stat_at(At::root(above)).is_ok() => {}
                None => disk
                    .mkdir_at(At::root(above), 0o777)
                    .and_then(|()| disk.sync_dir(&above.with_file_name("")))?,
            }
        }
        Ok(())
    }

    /// No program has asked for these writes and syncs.
    pub(super) fn copy(&self, found: &Found) -> Result<()> {
        kernel::recording::unnoted(|| self.make_copy(found))
    }

    /// With all that is in it, so that it can move.
    pub(super) fn copy_all(&self, found: &Found) -> Result<()> {
        if matches!(found.upper, Upper::Whiteout) {
            return Ok(self.for_copies(found, [0; 2]).unlink_at(found.at())?);
        }
        self.copy(found)?;
        if !found.is_directory() || !found.has_directory_below() {
            return Ok(());
        }
        self.children(found)?.iter().try_for_each(|child| self.copy_all(child))
    }

    /// Puts what other machines have too on their volume, where all of them lock the same file. Since nobody is about
    /// to change it, no fault hits that.
    pub(crate) fn copy_to_share(&self, found: &Found) -> Result<Found> {
        let mut caller = Caller::default();
        caller.is_spared = true;
        Tree { caller, ..*self }.copy(found)?;
        self.find(&found.path, false)
    }

    /// For a reader of the read-only layer.
    pub(crate) fn later_copy(&self, found: &Found, status: &Status) -> LaterCopy {
        let copy = self.mounts.copies.follow(status.id());
        if matches!(found.mount.store, Store::Shared(_)) {
            copies::follow_on_volume(self.spot(found), &copy, self.disk(found.mount));
        }
        copy
    }

    fn make_copy(&self, found: &Found) -> Result<()> {
        let (mut status, [uid, gid], path) = (found.status()?, found.owner, found.stored_at());
        // A directory of the host belongs to the user of each machine that has it.
        let has_several_users =
            self.mounts.base.borrow().table.volume_of(&found.path).is_some_and(|it| it.has_several_users);
        if has_several_users && found.is_directory() && found.mode.is_none() {
            status.mode |= 0o777;
        }
        if found.path.parent().is_none() && status.owner != [uid, gid] {
            self.for_copies(found, [0; 2]).chown_at(found.at(), Some(uid), Some(gid))?;
        }
        let Some(node) = found.node() else { return Ok(()) };
        // In a container or a volume, an owner may have no right to the directory above. So root makes the copy, and
        // hands it over.
        let base = self.mounts.base.borrow();
        let heir = (base.keeps_owners || !base.table.volumes().is_empty()).then_some(found.owner);
        drop(base);
        let disk = self.for_copies(found, if heir.is_some() { [0; 2] } else { found.owner });
        self.copy_parent(found)?;
        match node {
            Node::Directory | Node::Link(_) if heir.is_some() => hand_over(&disk, node, status, path)?,
            Node::Directory => disk.mkdir_at(found.at(), status.mode & 0o7777)?,
            Node::Link(target) => disk.symlink_at(target, found.at())?,
            Node::File { content, .. } => {
                let copy = copy_file(&disk, content, status, heir, path)?;
                self.mounts.copies.note(status.id(), (status.file_system, copy.stat()?.ino), copy);
                copies::note_on_volume(&self.spot(found));
            }
            Node::Device(_) | Node::Descriptor { .. } => return fail(EPERM),
        }
        Ok(disk.sync_dir(path.parent().or_errno(EBUSY)?)?)
    }
}

/// A directory or a link gets its name last, so that no fault leaves it with the wrong owner.
fn hand_over(disk: &Disk, node: &Node, status: Status, path: &Path) -> io::Result<()> {
    let draft = path.with_file_name(".seedstorm-made");
    let (at, [uid, gid]) = (|| At::root(&draft).no_follow(), status.owner.map(Some));
    let discard = || drop(disk.rmdir_at(at()).or_else(|_| disk.unlink_at(at())));
    let make = || {
        if let Node::Link(target) = node {
            disk.symlink_at(target, at())?;
            disk.chown_at(at(), uid, gid)?;
        } else {
            disk.mkdir_at(at(), 0o700)?;
            disk.chown_at(at(), uid, gid)?;
            disk.chmod_at(at(), status.mode & 0o7777)?;
            disk.sync_dir(&draft)?;
        }
        disk.rename(&draft, path)
    };
    if disk.stat_at(at()).is_ok() {
        discard();
    }
    make().inspect_err(|_| discard())
}

/// Whole or not at all, whatever fault strikes. Gives the copy, open for reading.
fn copy_file(
    disk: &Disk,
    content: &Content,
    status: Status,
    heir: Option<[u32; 2]>,
    path: &Path,
) -> Result<OpenFile> {
    const PART_BYTES: u64 = 16 << 20;
    let draft = path.with_file_name(".seedstorm-copy");
    let file = disk.open_at(At::root(&draft), O_WRONLY | O_CREAT | O_TRUNC, 0o600)?;
    let modified = SetTime::To(UNIX_EPOCH + Duration::from_nanos(status.times_ns[1]));
    let finish = || -> Result<OpenFile> {
        let reader = disk.reopen(&file, O_RDONLY)?;
        for at in (0..content.len().max(1)).step_by(PART_BYTES as usize) {
            file.write_at(at, &content.read(at, PART_BYTES.min(content.len() - at))?)?;
        }
        heir.map_or(Ok(()), |[uid, gid]| file.chown(Some(uid), Some(gid)))?;
        file.chmod(status.mode & 0o7777)?;
        file.set_times(modified, modified)?;
        file.sync_all()?;
        Ok(disk.rename(&draft, path).map(|()| reader)?)
    };
    finish().inspect_err(|_| drop(disk.remove(&draft)))
}
