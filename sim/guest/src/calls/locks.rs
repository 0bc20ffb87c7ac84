//! Advisory locks.

use crate::abi::{FileId, OrErrno, Record, Result, Store, fail, fail_if};
use crate::files::{Description, ReadOnlyFile};
use crate::fs::LockRequest;
use crate::tasks::{Process, Restart, Thread};
use kernel::disk::{LockKind, LockOwner, OpenFile, RecordLock};
use libc::*;
use std::any::Any;
use std::io::SeekFrom;
use std::ops::Range;
use std::rc::Rc;

calls! { |thread|
    flock(fd: Fd, operation: Flags) => {
        let kind = lock_kind(operation & !LOCK_NB, [LOCK_SH, LOCK_EX, LOCK_UN])?;
        let description = thread.opened(fd)?;
        thread.acquire(operation & LOCK_NB == 0, || Ok(thread.lockable(&description)?.flock(kind)?)).await
    };
}

fn lock_kind(given: i32, shared_exclusive_none: [i32; 3]) -> Result<Option<LockKind>> {
    let index = shared_exclusive_none.iter().position(|known| *known == given).or_errno(EINVAL)?;
    Ok([Some(LockKind::Shared), Some(LockKind::Exclusive), None][index])
}

fn locked_range(description: &Description, whence: i32, start: i64, len: i64) -> Result<Range<u64>> {
    let base = match whence {
        SEEK_SET => 0,
        SEEK_CUR => description.file.seek(SeekFrom::Current(0)).unwrap_or(0),
        SEEK_END => description.status()?.size,
        _ => return fail(EINVAL),
    };
    let start = u64::try_from(base.cast_signed().checked_add(start).or_errno(EOVERFLOW)?).or(fail(EINVAL))?;
    let end = if len == 0 { u64::MAX } else { start.checked_add_signed(len).or_errno(EINVAL)? };
    fail_if(len > 0 && end > 1 << 63, EOVERFLOW)?;
    Ok(start.min(end)..start.max(end))
}

/// The start of a `struct flock`.
fn describe(lock: Option<RecordLock>) -> Record {
    let Some(RecordLock { owner, kind, range, .. }) = lock else { return Record::of(F_UNLCK as u16) };
    let kind = if kind == LockKind::Shared { F_RDLCK } else { F_WRLCK };
    let len = if range.end == u64::MAX { 0 } else { range.end - range.start };
    Record::of([kind as u64, range.start, len]).and(if let LockOwner::Process(pid) = owner {
        pid
    } else {
        u32::MAX
    })
}

impl Process {
    /// What a file's locks go by, unless the disk keeps them. It stays the same when the file is copied there.
    fn stand_in_for(&self, description: &Description) -> Result<Option<FileId>> {
        if description.file.on_disk().is_some_and(OpenFile::is_shared) {
            return Ok(None);
        }
        let id = self.system.mounts.copies.original_of(description.status()?.id());
        let on_disk = description.file.on_disk().map(OpenFile::stat).transpose()?;
        Ok(on_disk.is_none_or(|stat| stat.ino != id.1).then_some(id))
    }

    /// POSIX: closing any descriptor of a file ends the process's record locks on it.
    pub(crate) fn release_records(&self, description: &Description) {
        let locks = &self.system.mounts.locks;
        let may_have_one = locks.has_stand_ins() && description.flags.get() & O_PATH == 0;
        let stand_in = may_have_one.then(|| locks.stand_in(self.stand_in_for(description).ok()??)).flatten();
        let locker = description.downcast::<ReadOnlyFile>().and_then(|file| file.locker.get());
        if let Some(file) = locker.or(stand_in.as_ref()).or(description.file.on_disk()) {
            // It fails only where there are none.
            let _ = file.lock_range(LockOwner::Process(self.pid.cast_unsigned()), None, 0..u64::MAX);
        }
    }
}

impl Thread {
    /// The opening that holds a description's locks.
    fn lockable(&self, description: &Rc<Description>) -> Result<OpenFile> {
        if let Some(file) = description.downcast::<ReadOnlyFile>()
            && matches!(file.mount.store, Store::Shared(_))
        {
            return file.locker.get().cloned().map_or_else(|| self.open_locker(file), Ok);
        }
        let Some(id) = self.process.stand_in_for(description)? else {
            return description.file.on_disk().cloned().or_errno(EBADF);
        };
        let holder: Rc<dyn Any> = description.clone();
        let access = description.flags.get() & O_ACCMODE;
        self.tree().open_stand_in(id, (description.id, Rc::downgrade(&holder)), access)
    }

    /// A stand-in would keep out no other machine. Who takes a lock must also see what those have written since.
    fn open_locker(&self, file: &ReadOnlyFile) -> Result<OpenFile> {
        let tree = self.tree();
        let copy = tree.copy_to_share(&tree.find(&file.path, false)?)?;
        let open = || tree.disk(copy.mount).open_at(copy.at(), O_RDONLY, 0);
        let (reader, locker) = (open()?, open()?);
        file.copy.get_or_init(|| reader);
        Ok(file.locker.get_or_init(|| locker).clone())
    }

    /// The disk tells nobody when a lock is released, so a waiter looks again at growing intervals.
    async fn acquire(&self, waits: bool, mut attempt: impl FnMut() -> Result<()>) -> Result<()> {
        let mut pause_ns = 50_000;
        loop {
            match attempt() {
                Err(stop) if waits && stop.is(EAGAIN) => pause_ns = (2 * pause_ns).min(10_000_000),
                done => return done,
            }
            self.sleep(Some(self.system.clock.after(pause_ns)), Restart::IfAsked).await?;
        }
    }

    pub(super) async fn lock_record(&self, fd: i32, command: i32, request: u64) -> Result<()> {
        let (description, [head, start, len, named_pid]) =
            (self.opened(fd)?, self.memory().get::<[i64; 4]>(request)?);
        let kind = lock_kind((head as i16).into(), [F_RDLCK, F_WRLCK, F_UNLCK])?;
        let range = locked_range(&description, ((head >> 16) as i16).into(), start, len)?;
        let (pid, locks) = (self.process.pid.cast_unsigned(), &self.system.mounts.locks);
        let owner = if command >= F_OFD_GETLK { LockOwner::Description } else { LockOwner::Process(pid) };
        fail_if(owner == LockOwner::Description && named_pid as i32 != 0, EINVAL)?;
        if matches!(command, F_GETLK | F_OFD_GETLK) {
            let lock = self.lockable(&description)?.lock_in_the_way(owner, kind.or_errno(EINVAL)?, range)?;
            return self.memory().put_record(request, describe(lock));
        }
        let (is_a_try, name) = (matches!(command, F_SETLK | F_OFD_SETLK), || description.file.name());
        let is_refused = match kind {
            Some(LockKind::Shared) => !self.pass_the_read_tap(Some(range.start), name).await && is_a_try,
            Some(LockKind::Exclusive) => is_a_try && self.is_refused_a_lock(range.start, &name),
            None => false,
        };
        self.obey().await?;
        fail_if(is_refused, EAGAIN)?;
        let mut waiting = None;
        let attempt = || {
            let file = self.lockable(&description)?;
            let locked = file.lock_range(owner, kind, range.clone());
            if let Some(kind) = kind.filter(|_| locked.is_err() && command == F_SETLKW) {
                let request = LockRequest { file, pid, kind, range: range.clone() };
                fail_if(locks.would_deadlock(&request), EDEADLK)?;
                waiting.get_or_insert_with(|| locks.wait(self.tid(), request));
            }
            Ok(locked?)
        };
        self.acquire(matches!(command, F_SETLKW | F_OFD_SETLKW), attempt).await
    }
}
