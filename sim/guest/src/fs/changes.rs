//! Changes of the tree. What is to change is first copied from the read-only layer to the disk, durably, as if it had
//! always been there.

use super::base::is_kernels;
use super::node::{Content, Node};
use super::tree::{Found, SHARED_MEMORY, Tree, Upper};
use crate::abi::{Mount, OrErrno, Result, Status, fail, fail_if};
use crate::export::WHITEOUT;
use crate::inspect::{OUTPUT_DIRECTORY, RECORDS};
use kernel::disk::{At, Caller, Disk, OpenFile, SetTime};
use libc::*;
use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

impl Tree<'_> {
    fn for_copies(&self, [uid, gid]: [u32; 2]) -> Disk {
        let mut caller = Caller::new(uid, gid);
        (caller.umask, caller.is_spared) = (0, self.caller.is_spared);
        self.mounts.disk.for_caller(caller)
    }

    /// Puts the directory that holds `found` on the disk, so that the name can change.
    fn prepare_parent(&self, found: &Found) -> Result<()> {
        // As if it were mounted there: a file in its place would swallow the records.
        fail_if(found.path == Path::new(RECORDS), EBUSY)?;
        fail_if(is_read_only(found), EACCES)?;
        self.copy_parent(found).map(drop)
    }

    fn copy_parent<'a>(&self, found: &'a Found) -> Result<&'a Path> {
        let parent = found.path.parent().or_errno(EBUSY)?;
        self.copy(&self.find(parent, true)?).map(|()| parent)
    }

    /// Gives the file system on which `found` can be changed now.
    pub(crate) fn copy_up(&self, found: &Found) -> Result<Disk> {
        fail_if(found.exists() && is_read_only(found) && found.path != Path::new(OUTPUT_DIRECTORY), EACCES)?;
        self.copy(found).map(|()| self.disk(&found.path))
    }

    /// No program has asked for these writes and syncs.
    fn copy(&self, found: &Found) -> Result<()> {
        kernel::recording::unnoted(|| self.make_copy(found))
    }

    fn make_copy(&self, found: &Found) -> Result<()> {
        let (status, [uid, gid]) = (found.status()?, found.owner);
        if found.path.parent().is_none() && status.owner != [uid, gid] {
            self.for_copies([0; 2]).chown_at(found.at(), Some(uid), Some(gid))?;
        }
        let Some(node) = found.node() else { return Ok(()) };
        // In a container, an owner may have no right to the directory above. So root makes the copy, and hands it over.
        let heir = self.mounts.base.borrow().keeps_owners.then_some(found.owner);
        let disk = self.for_copies(if heir.is_some() { [0; 2] } else { found.owner });
        let (parent, mode) = (self.copy_parent(found)?, status.mode & 0o7777);
        match node {
            Node::Directory | Node::Link(_) if heir.is_some() => hand_over(&disk, node, status, &found.path)?,
            Node::Directory => disk.mkdir_at(found.at(), mode)?,
            Node::Link(target) => disk.symlink_at(target, found.at())?,
            Node::File { content, .. } => {
                let copy = copy_file(&disk, content, status, heir, &found.path)?;
                self.mounts.copies.note(status.id(), (status.file_system, copy.stat()?.ino), copy);
            }
            Node::Device(_) | Node::Descriptor { .. } => return fail(EPERM),
        }
        Ok(disk.sync_dir(parent)?)
    }

    /// Lets `make` put something new at a free place.
    pub(crate) fn create<T>(
        &self,
        found: &Found,
        make: impl FnOnce(&Disk, At<'_>) -> io::Result<T>,
    ) -> Result<T> {
        fail_if(found.exists(), EEXIST)?;
        self.prepare_parent(found)?;
        if matches!(found.upper, Upper::Whiteout) {
            self.for_copies([0; 2]).unlink_at(found.at())?;
        }
        let made = make(&self.disk(&found.path), At::root(&found.path));
        self.cover(found)?;
        Ok(made?)
    }

    /// A file in memory that has no name.
    pub(crate) fn create_anonymous(&self) -> Result<OpenFile> {
        let path = Path::new(SHARED_MEMORY).join(".anonymous");
        let file = self.disk(&path).open_at(At::root(&path), O_RDWR | O_CREAT | O_EXCL, 0)?;
        file.chmod(0o777)?;
        self.mounts.memory.remove(&path)?;
        Ok(file)
    }

    /// What the read-only layer has at this place was removed or replaced, and must not show again.
    fn cover(&self, old: &Found) -> Result<()> {
        if old.lower.is_none() {
            return Ok(());
        }
        let new = self.find(&old.path, false)?;
        match new.upper {
            Upper::Absent => Ok(self.for_copies([0; 2]).symlink_at(Path::new(WHITEOUT), new.at())?),
            _ if new.is_directory() => self.children(&new)?.iter().try_for_each(|child| self.cover(child)),
            _ => Ok(()),
        }
    }

    /// `unlink(2)`, or `rmdir(2)`.
    pub(crate) fn remove(&self, found: &Found, is_directory: bool) -> Result<()> {
        fail_if(!found.exists(), ENOENT)?;
        fail_if(found.is_directory() != is_directory, if is_directory { ENOTDIR } else { EISDIR })?;
        self.prepare_parent(found)?;
        if is_directory && found.has_directory_below() {
            let children = self.children(found)?;
            fail_if(children.iter().any(Found::exists), ENOTEMPTY)?;
            let mut whiteouts = children.iter().filter(|child| matches!(child.upper, Upper::Whiteout));
            whiteouts.try_for_each(|child| self.for_copies([0; 2]).unlink_at(child.at()))?;
        }
        if found.is_on_disk() {
            let disk = self.disk(&found.path);
            if is_directory { disk.rmdir_at(found.at()) } else { disk.unlink_at(found.at()) }?;
        }
        self.cover(found)
    }

    /// As on overlayfs, a directory of the read-only layer cannot move: `mv` then copies it.
    pub(crate) fn rename(&self, from: &Found, to: &Found, flags: u32) -> Result<()> {
        let is_fixed = |found: &Found| found.is_directory() && found.has_directory_below();
        fail_if(!from.exists() || !to.exists() && flags & RENAME_EXCHANGE != 0, ENOENT)?;
        fail_if(to.exists() && flags & RENAME_NOREPLACE != 0, EEXIST)?;
        fail_if(!is_on_one_mount(from, to) || is_fixed(from), EXDEV)?;
        fail_if(is_fixed(to), if from.is_directory() { EXDEV } else { EISDIR })?;
        let disk = self.copy_up(from)?;
        // Python does not sync its bytecode, and cannot import a module whose bytecode a power loss has cut short. That
        // would fail every correct application, over a cache that has been on its real disk since it was installed.
        if is_bytecode(&to.path) && from.status()?.kind() == S_IFREG {
            disk.open_at(from.at(), O_RDONLY, 0)?.sync()?;
        }
        if to.exists() {
            self.copy_up(to)?.rename_at(from.at(), to.at(), flags)?;
        } else {
            self.create(to, |disk, at| disk.rename_at(from.at(), at, flags))?;
        }
        self.cover(from)
    }

    pub(crate) fn link(&self, original: &Found, link: &Found) -> Result<()> {
        fail_if(!is_on_one_mount(original, link), EXDEV)?;
        self.copy_up(original)?;
        self.create(link, |disk, at| disk.link_at(original.at(), at))
    }
}

fn is_bytecode(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "pyc")
        && path.parent().is_some_and(|it| it.ends_with("__pycache__"))
}

fn is_on_one_mount(one: &Found, other: &Found) -> bool {
    Mount::of(&one.path).device == Mount::of(&other.path).device
}

/// Of the kernel's file systems, only `/dev/shm` and the directory of the records take files.
pub(crate) fn is_read_only(found: &Found) -> bool {
    let is_output = found.path.parent().is_some_and(|parent| parent.starts_with(OUTPUT_DIRECTORY));
    is_kernels(&found.path) && !found.is_in_memory() && !is_output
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
    let (draft, bytes) = (path.with_file_name(".seedstorm-copy"), content.read(0, content.len())?);
    let file = disk.open_at(At::root(&draft), O_WRONLY | O_CREAT | O_TRUNC, 0o600)?;
    let modified = SetTime::To(UNIX_EPOCH + Duration::from_nanos(status.times_ns[1]));
    let finish = || -> io::Result<OpenFile> {
        let reader = disk.reopen(&file, O_RDONLY)?;
        file.write_at(0, &bytes)?;
        heir.map_or(Ok(()), |[uid, gid]| file.chown(Some(uid), Some(gid)))?;
        file.chmod(status.mode & 0o7777)?;
        file.set_times(modified, modified)?;
        file.sync_all()?;
        disk.rename(&draft, path).map(|()| reader)
    };
    Ok(finish().inspect_err(|_| drop(disk.remove(&draft)))?)
}
