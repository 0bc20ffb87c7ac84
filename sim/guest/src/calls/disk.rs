//! Syncs and space, and what surrounds every change of the disk: its delays, its crash point and the triggers.

use super::descriptors::is_records;
use crate::abi::{Mount, OrErrno, PAGE, Result, Stop, fail, fail_if};
use crate::files::{Directory, ReadOnlyFile};
use crate::fs::{Found, Tree};
use crate::sites;
use crate::tasks::Thread;
use crate::trigger::{self, Deed};
use kernel::disk::OpenFile;
use libc::*;
use seedstorm_plan::model::CallSite;
use std::io;
use std::path::{Path, PathBuf};

calls! { |thread|
    fsync(fd: Fd) => thread.sync(fd, true).await;
    fdatasync(fd: Fd) => thread.sync(fd, false).await;
    sync() => thread.sync_disk().await;
    syncfs(fd: Fd) => {
        let is_on_disk = thread.opened(fd)?.status()?.file_system[0] == Mount::DISK.device[0];
        if is_on_disk { thread.sync_disk().await } else { Ok(()) }
    };
    // It makes nothing durable on Linux either.
    sync_file_range(fd: Fd, offset: Size, len: Size, flags: Flags) => {
        let kind = thread.opened(fd)?.status()?.kind();
        fail_if(flags & !7 != 0 || offset.saturating_add(len) > i64::MAX as u64, EINVAL)?;
        fail_if(!matches!(kind, S_IFREG | S_IFDIR), ESPIPE)
    };
    fadvise64(fd: Fd, _offset: Size, len: Size, advice: Int) => {
        fail_if(thread.opened(fd)?.status()?.kind() == S_IFIFO, ESPIPE)?;
        fail_if(len.cast_signed() < 0 || !(POSIX_FADV_NORMAL..=POSIX_FADV_NOREUSE).contains(&advice), EINVAL)
    };
    readahead(fd: Fd, _offset: Size, _len: Size) => {
        let description = thread.opened(fd)?;
        fail_if(!description.is_readable(), EBADF)?;
        fail_if(description.status()?.kind() != S_IFREG, EINVAL)
    };
    fallocate(fd: Fd, mode: Flags, offset: Size, len: Size) => thread.allocate(fd, mode, offset, len).await;
    statfs(path: Text, status: Pointer) => {
        let found = thread.find_at(AT_FDCWD, path, 0)?;
        found.status().and_then(|_| thread.put_space(&found.path, status))
    };
    fstatfs(fd: Fd, status: Pointer) => thread.put_space(&thread.process.file(fd)?.file.name(), status);
}

impl Thread {
    /// A program that has learnt that its disk fails or is full may give up.
    pub(super) fn note_disk_error(&self, has_learnt: bool) {
        self.system.met_disk_error.update(|met| met || has_learnt && !self.process.is_spared());
    }

    async fn wait_for_disk(&self) {
        self.system.world.wait_for_healthy_disk().await;
        self.hold_disk_work().await;
    }

    async fn hold_disk_work(&self) {
        if !self.process.is_spared() {
            self.system.world.hold_disk_work(self.system.machine).await;
        }
    }

    /// The call site of a change that is about to be made, if a fault may aim at it.
    async fn approach(&self, deed: Deed, paths: impl Fn() -> Vec<PathBuf>) -> Result<Option<CallSite>> {
        if self.process.is_spared() {
            return Ok(None);
        }
        self.pass_the_tap(deed, &paths).await?;
        self.reach_site(deed, paths).await
    }

    /// A change that has waited for the disk.
    fn apply<T>(
        &self,
        (deed, site): (Deed, Option<CallSite>),
        paths: impl FnOnce() -> Vec<PathBuf>,
        change: impl FnOnce() -> Result<T>,
    ) -> Result<T> {
        if self.process.is_spared() {
            return change();
        }
        let Some(changed) = self.system.world.at_crash_point(self.system.machine, change) else {
            trigger::note_fired();
            return Err(Stop::NoReturn);
        };
        // A call that has written a part, such as `sendfile`, reports only how much that was.
        self.note_disk_error(matches!(changed, Err(Stop::Errno(EIO | ENOSPC))));
        changed.inspect(|_| {
            trigger::observe(self.system.machine, deed, paths);
            site.inspect(|site| sites::pass_change(&self.system, deed, site));
        })
    }

    pub(super) async fn change_paths<T, const N: usize>(
        &self,
        deed: Deed,
        mut places: [Found; N],
        change: impl FnOnce(&Tree<'_>, &[Found; N]) -> Result<T>,
    ) -> Result<T> {
        if places.iter().all(Found::is_in_memory) {
            return change(&self.tree(), &places);
        }
        let (world, before_ns) = (&self.system.world, self.system.world.now_ns());
        self.hold_disk_work().await;
        let site = self.approach(deed, || places.iter().map(|found| found.path.clone()).collect()).await?;
        // Other threads may have changed them meanwhile.
        for place in places.iter_mut().filter(|_| world.now_ns() != before_ns) {
            *place = self.tree().find(&place.path, false)?;
        }
        self.apply(
            (deed, site),
            || places.iter().map(|found| found.path.clone()).collect(),
            || change(&self.tree(), &places),
        )
    }

    pub(super) async fn change_file<T>(
        &self,
        fd: i32,
        deed: Deed,
        change: impl FnOnce(&OpenFile) -> Result<T>,
    ) -> Result<T> {
        let description = self.process.file(fd)?;
        let file = description.file.on_disk().or_errno(EINVAL)?;
        fail_if(description.mount().is_some_and(|it| it.is_read_only), EROFS)?;
        if description.mount().is_some_and(Mount::is_in_memory) {
            return change(file);
        }
        // A write to the page cache takes no time, unless a fault holds it up.
        match file.flags() & O_DSYNC {
            0 => self.hold_disk_work().await,
            _ => self.wait_for_disk().await,
        }
        let paths = || vec![description.file.name()];
        self.apply((deed, self.approach(deed, paths).await?), paths, || change(file))
    }

    pub(super) async fn sync_file(
        &self,
        file: &OpenFile,
        sync: impl FnOnce(&OpenFile) -> io::Result<()>,
    ) -> Result<()> {
        self.wait_for_disk().await;
        let paths = || Vec::from_iter(file.path());
        self.apply((Deed::Sync, self.approach(Deed::Sync, paths).await?), paths, || Ok(sync(file)?))
    }

    async fn sync(&self, fd: i32, is_full: bool) -> Result<()> {
        let description = self.opened(fd)?;
        let file = if let Some(file) = description.file.on_disk() {
            Some(file.clone())
        } else if let Some(file) = description.downcast::<ReadOnlyFile>() {
            file.copy.get().cloned()
        } else if description.downcast::<Directory>().is_some() {
            // It may have been copied to the disk since it was opened.
            let found = self.tree().find(&description.file.name(), false)?;
            self.open_found(&found, O_RDONLY, 0)?.file.on_disk().cloned()
        } else {
            return fail_if(!is_records(&description), EINVAL);
        };
        let Some(file) = file else { return Ok(()) };
        self.sync_file(&file, if is_full { OpenFile::sync_all } else { OpenFile::sync }).await
    }

    async fn allocate(&self, fd: i32, mode: i32, offset: u64, len: u64) -> Result<()> {
        let description = self.opened(fd)?;
        fail_if(offset.cast_signed() < 0 || len.cast_signed() <= 0, EINVAL)?;
        fail_if(!description.is_writable(), EBADF)?;
        let status = description.status()?;
        fail_if(status.kind() != S_IFREG, if status.kind() == S_IFIFO { ESPIPE } else { ENODEV })?;
        if mode == 0 && offset + len > status.size {
            self.check_file_size(offset + len)?;
        }
        let allocate = |file: &OpenFile| {
            Ok(file.allocate(mode, offset, len).map(|()| crate::fs::watches::tell_of(file, IN_MODIFY))?)
        };
        self.change_file(fd, Deed::Change, allocate).await
    }

    /// Fails, with a signal, if the process may not make a file this long.
    pub(super) fn check_file_size(&self, len: u64) -> Result<()> {
        if len <= self.soft_limit(RLIMIT_FSIZE) {
            return Ok(());
        }
        self.process.signal(self.own_signal(SIGXFSZ, SI_USER), Some(self));
        fail(EFBIG)
    }

    pub(super) fn soft_limit(&self, resource: u32) -> u64 {
        self.process.state().limits[resource as usize][0]
    }

    async fn sync_disk(&self) -> Result<()> {
        self.wait_for_disk().await;
        let paths = || vec!["/".into()];
        let site = self.approach(Deed::Sync, paths).await?;
        self.apply((Deed::Sync, site), paths, || {
            self.system.world.sync_volumes(self.system.machine);
            Ok(self.tree().disk(Mount::DISK).sync_all()?)
        })
    }

    fn put_space(&self, path: &Path, status: u64) -> Result<()> {
        const INODES: u64 = 1 << 26;
        let mount = self.system.mounts.base.borrow().table.mount_of(path);
        let (kind, disk) = (mount.magic, self.tree().disk(mount));
        let (unfilled, all) = disk.space()?;
        self.note_disk_error(unfilled < all);
        let [free, all] =
            [unfilled.min(all.saturating_sub(disk.used_bytes()?)), all].map(|bytes| bytes / PAGE);
        const FLAGS_ARE_VALID: u64 = 0x20;
        let flags = FLAGS_ARE_VALID
            | if mount.is_read_only { ST_RDONLY } else { 0 }
            | if mount.is_executable { 0 } else { ST_NOEXEC };
        self.memory().put(
            status,
            [kind as u64, PAGE, all, free, free, INODES, INODES, 0, 255, PAGE, flags, 0, 0, 0, 0],
        )
    }
}
