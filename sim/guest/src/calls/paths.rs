//! Finding, opening and inspecting files.

use crate::abi::{OrErrno, Record, Result, Status, Stop, Store, fail, fail_if};
use crate::files::{Description, DeviceFile, Directory, DiskFile, File, Pipe, PipeEnd, ReadOnlyFile};
use crate::fs::{Found, Node, Tree, is_generated, path_of, watches};
use crate::tasks::start::Aspect;
use crate::tasks::{Restart, Thread};
use crate::trigger::Deed;
use kernel::disk::Caller;
use libc::*;
use std::os::unix::ffi::OsStrExt;
use std::rc::{Rc, Weak};

calls! { |thread|
    open(path: Text, flags: OpenFlags, mode: Mode) => thread.open(AT_FDCWD, path, flags, mode).await;
    creat(path: Text, mode: Mode) => thread.open(AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC, mode).await;
    openat(directory: Fd, path: Text, flags: OpenFlags, mode: Mode) => thread.open(directory, path, flags, mode).await;
    stat(path: Text, status: Pointer) => thread.stat(AT_FDCWD, path, status, 0);
    lstat(path: Text, status: Pointer) => thread.stat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
    fstat(fd: Fd, status: Pointer) => thread.memory().put_record(status, thread.process.file(fd)?.status()?.as_stat());
    newfstatat(directory: Fd, path: Text, status: Pointer, flags: Flags) => thread.stat(directory, path, status, flags);
    statx(directory: Fd, path: Text, flags: Flags, mask: Flags, status: Pointer) => {
        fail_if(mask & STATX__RESERVED != 0 || flags & AT_STATX_SYNC_TYPE == AT_STATX_SYNC_TYPE, EINVAL)?;
        thread.memory().put_record(status, thread.status_at(directory, path, flags)?.as_statx())
    };
    access(path: Text, wanted: Int) => thread.access(AT_FDCWD, path, wanted, 0);
    faccessat(directory: Fd, path: Text, wanted: Int) => thread.access(directory, path, wanted, 0);
    faccessat2(directory: Fd, path: Text, wanted: Int, flags: Flags) => thread.access(directory, path, wanted, flags);
    readlink(path: Text, buffer: Output, len: Size) => thread.read_link(AT_FDCWD, path, buffer, len);
    readlinkat(directory: Fd, path: Text, buffer: Output, len: Size) => thread.read_link(directory, path, buffer, len);
    getdents(fd: Fd, buffer: Pointer, len: Size) => thread.read_directory(fd, buffer, len as u32, old_entry);
    getdents64(fd: Fd, buffer: Pointer, len: Size) => thread.read_directory(fd, buffer, len as u32, entry);
    chdir(path: Text) => thread.change_directory(AT_FDCWD, &thread.path(path)?);
    fchdir(fd: Fd) => thread.change_directory(fd, b".");
    getcwd(buffer: Output, len: Size) => {
        let path = [thread.process.state().directory.path()?.as_os_str().as_bytes(), b"\0"].concat();
        fail_if(path.len() as u64 > len, ERANGE)?;
        thread.memory().write(buffer, &path).map(|()| path.len())
    };
}

fn writes(flags: i32) -> bool {
    flags & O_PATH == 0 && flags & (O_ACCMODE | O_TRUNC) != O_RDONLY
}

/// Gives what follows the inode number and the offset in a directory entry, from its name and its type.
type EntryFormat = fn(&[u8], u8) -> Record;

fn entry_len(name: &[u8]) -> usize {
    (std::mem::offset_of!(dirent64, d_name) + name.len() + 1).next_multiple_of(8)
}

fn entry(name: &[u8], kind: u8) -> Record {
    Record::of(entry_len(name) as u16).and(kind).bytes(name).up_to(entry_len(name) - 16)
}

/// It has the type in its last byte.
fn old_entry(name: &[u8], kind: u8) -> Record {
    Record::of(entry_len(name) as u16).bytes(name).up_to(entry_len(name) - 17).and(kind)
}

impl Thread {
    pub(crate) fn tree(&self) -> Tree<'_> {
        let ([uid, gid], state) = (self.process.owner(), self.process.state());
        let mut caller = Caller::new(uid, gid);
        // No process has number 0: `Process::close` releases record locks, not the disk.
        (caller.pid, caller.umask, caller.groups) = (0, state.umask, state.credentials.groups.clone());
        caller.is_spared = state.is_spared;
        Tree { mounts: &self.system.mounts, caller, generated: self }
    }

    pub(super) fn path(&self, address: u64) -> Result<Vec<u8>> {
        Some(self.memory().string(address, PATH_MAX as usize)?)
            .filter(|it| it.len() < PATH_MAX as usize)
            .or_errno(ENAMETOOLONG)
    }

    pub(crate) fn find(&self, directory: i32, path: &[u8], follows: bool) -> Result<Found> {
        let start = match (path.first(), directory) {
            (None, _) => return fail(ENOENT),
            (Some(b'/'), _) => Default::default(),
            (_, AT_FDCWD) => self.process.state().directory.path()?,
            _ => self.process.file(directory)?.downcast::<Directory>().or_errno(ENOTDIR)?.path()?,
        };
        self.tree().find(&start.join(path_of(path)), follows)
    }

    /// As the `*at` calls take a path, with their `AT_*` flags.
    pub(super) fn find_at(&self, directory: i32, path: u64, flags: i32) -> Result<Found> {
        match self.path(path)? {
            path if !path.is_empty() || flags & AT_EMPTY_PATH == 0 => {
                self.find(directory, &path, flags & AT_SYMLINK_NOFOLLOW == 0)
            }
            _ if directory == AT_FDCWD => self.find(AT_FDCWD, b".", true),
            _ => self.tree().find(&self.process.file(directory)?.file.name(), false),
        }
    }

    /// Follows a link in `/proc/PID/fd`.
    pub(super) fn status_of(&self, found: &Found) -> Result<Status> {
        match found.node() {
            Some(Node::Descriptor { pid, fd, .. }) => self.system.process(*pid)?.file(*fd)?.status(),
            _ => found.status(),
        }
    }

    fn status_at(&self, directory: i32, path: u64, flags: i32) -> Result<Status> {
        fail_if(
            flags & !(AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE) != 0,
            EINVAL,
        )?;
        if flags & AT_EMPTY_PATH != 0
            && directory != AT_FDCWD
            && matches!(self.memory().get_optional(path)?, None | Some(0u8))
        {
            return self.process.file(directory)?.status();
        }
        let found = self.find_at(directory, path, flags)?;
        if flags & AT_SYMLINK_NOFOLLOW == 0 { self.status_of(&found) } else { found.status() }
    }

    fn stat(&self, directory: i32, path: u64, status: u64, flags: i32) -> Result<()> {
        self.memory().put_record(status, self.status_at(directory, path, flags)?.as_stat())
    }

    fn access(&self, directory: i32, path: u64, wanted: i32, flags: i32) -> Result<()> {
        fail_if(wanted & !(R_OK | W_OK | X_OK) != 0, EINVAL)?;
        fail_if(flags & !(AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) != 0, EINVAL)?;
        let (found, mut tree) = (self.find_at(directory, path, flags)?, self.tree());
        if flags & AT_EACCESS == 0 {
            let credentials = &self.process.state().credentials;
            (tree.caller.uid, tree.caller.gid) = (credentials.uids[0], credentials.gids[0]);
        }
        let (status, [uid, gid]) = (self.status_of(&found)?, found.owner);
        let is_stored = matches!(status.kind(), S_IFREG | S_IFDIR | S_IFLNK);
        fail_if(wanted & W_OK != 0 && is_stored && found.mount.is_read_only, EROFS)?;
        fail_if(wanted & X_OK != 0 && status.kind() == S_IFREG && !found.mount.is_executable, EACCES)?;
        if found.is_on_disk() && found.path.parent().is_some() {
            return Ok(tree.disk(found.mount).access_at(found.at(), wanted)?);
        }
        found.permit(&tree.caller, wanted)?;
        // Who may write to the read-only layer is decided by the copy that this would make.
        let own_bit = match &tree.caller {
            caller if caller.uid == uid => 0o200,
            caller if caller.gid == gid || caller.groups.contains(&gid) => 0o020,
            _ => 0o002,
        };
        let is_fixed = is_generated(&found) && found.status()?.mode & 0o002 == 0;
        let may_write = !is_fixed && (tree.caller.uid == 0 || status.mode & own_bit != 0);
        fail_if(wanted & W_OK != 0 && !may_write || wanted & X_OK != 0 && status.mode & 0o111 == 0, EACCES)
    }

    fn read_link(&self, directory: i32, path: u64, buffer: u64, len: u64) -> Result<usize> {
        fail_if(len as i32 <= 0, EINVAL)?;
        let is_empty = self.memory().get::<u8>(path)? == 0;
        let found = self.find_at(directory, path, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
        let text = found.link_text().map_err(|stop| if is_empty { Stop::Errno(ENOENT) } else { stop })?;
        let text = text.as_os_str().as_bytes();
        self.scatter(&[[buffer, len]], &text[..text.len().min(len as u32 as usize)])
    }

    async fn open(&self, directory: i32, path: u64, flags: i32, mode: u32) -> Result<i32> {
        let flags =
            if flags & O_PATH == 0 { flags } else { flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) };
        fail_if(flags & O_CREAT != 0 && flags & O_DIRECTORY != 0, EINVAL)?;
        fail_if(
            flags & O_TMPFILE == O_TMPFILE,
            if flags & O_ACCMODE == O_RDONLY { EINVAL } else { EOPNOTSUPP },
        )?;
        self.process.free_descriptor(0)?;
        let follows = flags & O_NOFOLLOW == 0 && flags & (O_CREAT | O_EXCL) != O_CREAT | O_EXCL;
        let path = self.path(path)?;
        fail_if(flags & O_CREAT != 0 && path.ends_with(b"/"), EISDIR)?;
        let found = self.find(directory, &path, follows)?;
        if flags & O_PATH == 0 && !writes(flags) {
            found.permit(&self.tree().caller, R_OK)?;
        }
        let watched =
            (watches::are_any() && flags & O_PATH == 0).then(|| (self.tree().spot(&found), found.clone()));
        let changes =
            found.status().map_or(flags & O_CREAT != 0, |it| it.kind() == S_IFREG && flags & O_TRUNC != 0);
        let description = match changes {
            true => {
                self.change_paths(Deed::Change, [found], |_, [found]| self.open_found(found, flags, mode))
                    .await?
            }
            false => self.open_found(&found, flags, mode)?,
        };
        if !changes && flags & O_ACCMODE != O_WRONLY && description.downcast::<DiskFile>().is_some() {
            self.pass_the_read_tap(None, || description.file.name()).await;
        }
        if let Some((spot, found)) = watched {
            watches::tell(&spot, IN_OPEN, found.is_directory());
            if changes && found.exists() {
                watches::tell(&spot, IN_MODIFY, false);
            }
        }
        if let Some(end) = description.downcast::<PipeEnd>() {
            self.await_other_end(end, flags).await?;
        }
        self.process.install(description, 0, flags & O_CLOEXEC != 0)
    }

    pub(crate) fn open_found(&self, found: &Found, flags: i32, mode: u32) -> Result<Rc<Description>> {
        let (system, path, tree, mount) = (&self.system, found.path.clone(), self.tree(), found.mount);
        let stored = |file| DiskFile { file, opened_as: found.path.clone(), mount };
        let on_disk = |file| system.describe(stored(file), flags);
        if flags & O_CREAT != 0 && (!found.exists() || flags & O_EXCL != 0) {
            return tree.create(found, |disk, at| disk.open_at(at, flags, mode)).map(on_disk);
        }
        if found.is_directory() {
            fail_if(writes(flags) || flags & O_CREAT != 0, EISDIR)?;
            return Ok(system.describe(self.open_directory(found, flags)?, flags));
        }
        let status = found.status()?;
        fail_if(flags & O_DIRECTORY != 0, ENOTDIR)?;
        if found.is_on_disk() && status.kind() == S_IFREG {
            self.note_look(found, Aspect::Contents)?;
        }
        Ok(match found.node() {
            None if status.kind() == S_IFIFO && flags & O_PATH == 0 => {
                let wanted = [R_OK, W_OK, R_OK | W_OK].get((flags & O_ACCMODE) as usize).copied();
                tree.disk(mount).access_at(found.at(), wanted.or_errno(EINVAL)?)?;
                // The numbers on shared volumes are the same for all machines, and those of their devices are not.
                let own = (system.machine, system.life, status.file_system);
                let key = ((!matches!(mount.store, Store::Shared(_))).then_some(own), status.ino);
                let mut fifos = system.fifos.borrow_mut();
                let pipe = match fifos.get(&key).and_then(Weak::upgrade) {
                    Some(pipe) => pipe,
                    None => Pipe::named(stored(tree.disk(mount).open_at(found.at(), O_PATH, 0)?))?,
                };
                fifos.insert(key, Rc::downgrade(&pipe));
                system.describe(pipe.open(flags), flags)
            }
            Some(Node::Link(_) | Node::Descriptor { .. }) if flags & (O_PATH | O_NOFOLLOW) == O_NOFOLLOW => {
                return fail(ELOOP);
            }
            Some(Node::Descriptor { pid, fd, .. }) => self.reopen(system.process(*pid)?.file(*fd)?, flags)?,
            Some(Node::Device(device)) => system.describe(
                DeviceFile { device: *device, path, status, unfinished: Default::default() },
                flags,
            ),
            Some(Node::File { content, .. }) if !writes(flags) => {
                let (content, copy) = (content.opened()?, tree.later_copy(found, &status));
                let (position, locker) = Default::default();
                system.describe(ReadOnlyFile { path, status, content, position, copy, mount, locker }, flags)
            }
            None if !writes(flags) || status.kind() != S_IFREG => {
                on_disk(tree.disk(mount).open_at(found.at(), flags, mode)?)
            }
            _ => on_disk(tree.copy_up(found)?.open_at(found.at(), flags, mode)?),
        })
    }

    /// What has no path, through its link in `/proc/PID/fd`.
    fn reopen(&self, old: Rc<Description>, flags: i32) -> Result<Rc<Description>> {
        let moved = old.downcast::<ReadOnlyFile>().and_then(ReadOnlyFile::moved);
        if let Some(DiskFile { file, opened_as, mount }) = old.downcast().or(moved.as_ref()) {
            fail_if(writes(flags) && mount.is_read_only, EROFS)?;
            let file = self.tree().disk(*mount).reopen(file, flags)?;
            let file = DiskFile { file, opened_as: opened_as.clone(), mount: *mount };
            return Ok(self.system.describe(file, flags));
        } else if let Some(end) = old.downcast::<PipeEnd>() {
            return Ok(self.system.describe(end.pipe.open(flags), flags));
        }
        // The standard streams have no offset, so a shared description is as good as a new one.
        fail_if(old.status()?.kind() != S_IFIFO && !old.file.is_terminal(), ENXIO).map(|()| old)
    }

    fn open_directory(&self, found: &Found, flags: i32) -> Result<Directory> {
        // Another machine may lock it too, or rename it.
        if matches!(found.mount.store, Store::Shared(_)) && !found.is_on_disk() {
            return self.open_directory(&self.tree().copy_to_share(found)?, flags);
        }
        let file = found
            .is_on_disk()
            .then(|| self.tree().disk(found.mount).open_at(found.at(), flags, 0))
            .transpose()?;
        Ok(Directory { opened_as: found.path.clone(), status: found.status()?, file, ..Directory::default() })
    }

    /// Opening one end of a named pipe waits for the other.
    async fn await_other_end(&self, end: &PipeEnd, flags: i32) -> Result<()> {
        let other = if writes(flags) { &end.pipe.readers } else { &end.pipe.writers };
        if other.open.get() > 0 || !end.pipe.is_named() {
            return Ok(());
        } else if flags & (O_NONBLOCK | O_PATH) != 0 {
            return fail_if(writes(flags), ENXIO);
        }
        let before = other.openings.get();
        let opened = self.wait(None, Restart::IfAsked, |waker| {
            end.watch(0, waker);
            Ok((other.openings.get() > before).then_some(()))
        });
        opened.await.map(drop)
    }

    pub(crate) fn change_directory(&self, start: i32, path: &[u8]) -> Result<()> {
        let found = self.find(start, path, true)?.directory()?;
        found.permit(&self.tree().caller, X_OK)?;
        if found.is_on_disk() {
            self.tree().disk(found.mount).access_at(found.at(), X_OK)?;
        }
        let directory = self.open_directory(&found, O_PATH)?;
        self.process.state().directory = Rc::new(directory);
        Ok(())
    }

    fn read_directory(&self, fd: i32, buffer: u64, room: u32, format: EntryFormat) -> Result<usize> {
        let description = self.opened(fd)?;
        let directory = description.downcast::<Directory>().or_errno(ENOTDIR)?;
        if directory.position.get() == 0 || directory.entries.borrow().is_empty() {
            if self.process.recording.borrow().is_some() {
                self.note_look(&self.tree().find(&directory.path()?, true)?, Aspect::Names)?;
            }
            directory.entries.replace(self.tree().list(&directory.path()?)?);
        }
        let (entries, mut bytes, mut position) =
            (directory.entries.borrow(), Vec::new(), directory.position.get());
        while let Some((name, status)) = entries.get(position as usize) {
            if bytes.len() + entry_len(name.as_bytes()) > room as usize {
                fail_if(bytes.is_empty(), EINVAL)?;
                break;
            }
            position += 1;
            bytes.extend(Record::of([status.ino, position]).0);
            bytes.extend(format(name.as_bytes(), (status.kind() >> 12) as u8).0);
        }
        self.memory().write(buffer, &bytes)?;
        directory.position.set(position);
        Ok(bytes.len())
    }
}
