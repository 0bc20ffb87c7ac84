//! An open file description: a file or a directory, with its flags and its offset.
//!
//! A method that names a system call fails as that does, and with an error of its own once its process is dead.

use super::caller::Caller;
use super::content::pages_of;
use super::errno::{error, fail_if};
use super::image::Image;
use super::inode::Ino;
use super::locks::{Holder, LockKind, LockOwner, RecordLock};
use super::stat::{Entry, SetTime, Stat};
use super::view::View;
use libc::{EBADF, EINVAL, EIO, ENOSPC, FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE};
use libc::{O_ACCMODE, O_APPEND, O_DSYNC, O_PATH, O_RDONLY, O_RDWR, O_SYNC, O_WRONLY};
use std::io::{self, SeekFrom};
use std::ops::Range;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicI32, AtomicU64};

/// Flags that matter at the opening only.
const CREATION_FLAGS: i32 = libc::O_CREAT | libc::O_EXCL | libc::O_NOCTTY | libc::O_TRUNC | libc::O_CLOEXEC;
/// Flags that `F_SETFL` changes.
const SETTABLE_FLAGS: i32 = O_APPEND | libc::O_NONBLOCK | libc::O_DIRECT | libc::O_NOATIME;

/// An open file or directory of one incarnation. Clones share it, with its offset and its locks, as after `dup(2)`.
#[derive(Clone)]
pub struct OpenFile(Arc<Opening>);

struct Opening {
    view: View,
    ino: Ino,
    number: u64,
    flags: AtomicI32,
    offset: AtomicU64,
}

impl Opening {
    fn holder(&self, owner: LockOwner) -> Holder {
        Holder { ino: self.ino, opening: self.number, owner, machine: self.view.machine }
    }
}

impl Drop for Opening {
    fn drop(&mut self) {
        let closer = self.holder(LockOwner::Process(self.view.caller.pid));
        self.view.close(self.ino, (self.flags.load(Relaxed) & O_PATH == 0).then_some(closer));
    }
}

impl std::fmt::Debug for OpenFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("OpenFile").field("id", &self.0.ino).finish_non_exhaustive()
    }
}

/// Offsets are signed on Linux.
pub(super) fn check_range(offset: u64, len: usize) -> io::Result<()> {
    fail_if(i64::try_from(offset.saturating_add(len as u64)).is_err(), EINVAL)
}

/// The description itself.
impl OpenFile {
    pub(super) fn new(view: View, (ino, number): (Ino, u64), flags: i32) -> Self {
        let flags = AtomicI32::new(flags & !CREATION_FLAGS);
        OpenFile(Arc::new(Opening { view, ino, number, flags, offset: AtomicU64::new(0) }))
    }

    /// Its inode, for a caller on the same disk in the same life.
    pub(super) fn ino_for(&self, view: &View) -> io::Result<Ino> {
        fail_if(!self.0.view.is_of_same_life(view), EBADF)?;
        Ok(self.0.ino)
    }

    /// `F_GETFL`: the access mode and the status flags.
    pub fn flags(&self) -> i32 {
        self.0.flags.load(Relaxed)
    }

    /// `F_SETFL`. Of the flags that it sets, only `O_APPEND` has an effect.
    pub fn set_flags(&self, flags: i32) -> io::Result<()> {
        self.with(|_, _| {
            self.0.flags.store(self.flags() & !SETTABLE_FLAGS | flags & SETTABLE_FLAGS, Relaxed);
            Ok(())
        })
    }

    fn is_readable(&self) -> bool {
        matches!(self.flags() & (O_ACCMODE | O_PATH), O_RDONLY | O_RDWR)
    }

    fn is_writable(&self) -> bool {
        matches!(self.flags() & (O_ACCMODE | O_PATH), O_WRONLY | O_RDWR)
    }

    fn with<T>(&self, act: impl FnOnce(&mut Image, Ino) -> io::Result<T>) -> io::Result<T> {
        fail_if(self.flags() & O_PATH != 0, EBADF)?;
        self.0.view.with(|image, _| act(image, self.0.ino))
    }

    fn change<T>(&self, act: impl FnOnce(&mut Image, &Caller, Ino) -> io::Result<T>) -> io::Result<T> {
        fail_if(self.flags() & O_PATH != 0, EBADF)?;
        self.0.view.change(|image, who| act(image, who, self.0.ino))
    }

    /// For the timeline: the errors that are the disk's fault.
    fn failed(&self, operation: &'static str, error: &io::Error) {
        if matches!(error.raw_os_error(), Some(EIO | ENOSPC)) {
            crate::with_current(|world| world.note_disk_error(self.0.ino, operation, error));
            // The image says more of a sync.
            if operation != "sync" {
                self.0.view.state.lock().note_failure(operation, self.0.ino, error);
            }
        }
    }

    fn record(&self, kind: &'static str, detail: u64) {
        crate::with_current(|world| world.record(self.0.view.machine.number(), kind, self.0.ino, detail));
    }
}

/// Data.
impl OpenFile {
    /// `pread(2)`: gives how many bytes there were, which is fewer at the end of the file.
    pub fn pread(&self, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        check_range(offset, 0)?;
        fail_if(!self.is_readable(), EBADF)?;
        check_range(offset, buffer.len())?;
        self.with(|image, ino| image.read(ino, offset, buffer))
            .inspect_err(|error| self.failed("read", error))
    }

    /// `read(2)`.
    pub fn read(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.pread(self.0.offset.load(Relaxed), buffer)?;
        self.0.offset.fetch_add(count as u64, Relaxed);
        Ok(count)
    }

    /// Fills `buffer` from `offset` on.
    ///
    /// # Errors
    /// `UnexpectedEof`, or what the disk fails with.
    pub fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        if !buffer.is_empty() && self.pread(offset, buffer)? < buffer.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        Ok(())
    }

    /// `pwrite(2)`: gives how many bytes had room. As on Linux, `O_APPEND` overrules the offset.
    pub fn pwrite(&self, offset: u64, bytes: &[u8]) -> io::Result<usize> {
        self.put(offset, bytes).map(|(_, count)| count)
    }

    /// `write(2)`.
    pub fn write(&self, bytes: &[u8]) -> io::Result<usize> {
        let (start, count) = self.put(self.0.offset.load(Relaxed), bytes)?;
        self.0.offset.store(start + count as u64, Relaxed);
        Ok(count)
    }

    /// Writes all of `bytes` from `offset` on.
    ///
    /// # Errors
    /// What the disk fails with.
    pub fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if bytes.is_empty() || self.pwrite(offset, bytes)? == bytes.len() {
            return Ok(());
        }
        Err(error(ENOSPC)).inspect_err(|error| self.failed("write", error))
    }

    /// Gives where the bytes went, and how many.
    fn put(&self, offset: u64, bytes: &[u8]) -> io::Result<(u64, usize)> {
        check_range(offset, 0)?;
        fail_if(!self.is_writable(), EBADF)?;
        check_range(offset, bytes.len())?;
        if bytes.is_empty() {
            return Ok((offset, 0));
        }
        let flags = self.flags();
        let offset = (flags & O_APPEND == 0).then_some(offset);
        let written = self.change(|image, who, ino| image.write(who, ino, offset, bytes));
        let Range { start, end } = written.inspect_err(|error| self.failed("write", error))?;
        let bytes = &bytes[..usize::try_from(end - start).unwrap_or(bytes.len())];
        self.record("disk_write", xxhash_rust::xxh3::xxh3_64_with_seed(bytes, start));
        if flags & O_DSYNC != 0 {
            self.flush(start..end, flags & O_SYNC == O_SYNC)?;
        }
        Ok((start, bytes.len()))
    }

    /// `lseek(2)`.
    pub fn seek(&self, to: SeekFrom) -> io::Result<u64> {
        self.with(|image, ino| {
            let offset = match to {
                SeekFrom::Start(offset) => Some(offset),
                SeekFrom::Current(by) => self.0.offset.load(Relaxed).checked_add_signed(by),
                SeekFrom::End(by) => image.size(ino)?.checked_add_signed(by),
            };
            let offset = offset.ok_or_else(|| error(EINVAL))?;
            check_range(offset, 0)?;
            self.0.offset.store(offset, Relaxed);
            Ok(offset)
        })
    }

    /// `ftruncate(2)`: cuts or grows the file.
    pub fn set_len(&self, len: u64) -> io::Result<()> {
        check_range(len, 0)?;
        self.change(|image, who, ino| {
            fail_if(!self.is_writable(), EINVAL)?;
            image.truncate(who, ino, len)
        })
        .inspect_err(|error| self.failed("truncate", error))
    }

    /// `fallocate(2)`, with no mode, `FALLOC_FL_KEEP_SIZE`, or that and `FALLOC_FL_PUNCH_HOLE`.
    pub fn allocate(&self, mode: i32, offset: u64, len: u64) -> io::Result<()> {
        self.change(|image, who, ino| {
            check_range(offset.max(len), 0)?;
            fail_if(len == 0, EINVAL)?;
            let known = [0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE];
            fail_if(!known.contains(&mode), libc::EOPNOTSUPP)?;
            fail_if(!self.is_writable(), EBADF)?;
            image.allocate(who, ino, mode, offset, len)
        })
        .inspect_err(|error| self.failed("allocate", error))
    }

    /// `fdatasync(2)`: makes content and length durable.
    pub fn sync(&self) -> io::Result<()> {
        self.flush(0..u64::MAX, false)
    }

    /// `msync(2)`: the same for the pages that `bytes` touch. Writes to other pages stay unsynced.
    pub fn sync_range(&self, bytes: Range<u64>) -> io::Result<()> {
        self.flush(bytes, false)
    }

    /// `fsync(2)`: makes the whole inode durable, and of a directory the names in it.
    pub fn sync_all(&self) -> io::Result<()> {
        self.flush(0..u64::MAX, true)
    }

    fn flush(&self, bytes: Range<u64>, is_full: bool) -> io::Result<()> {
        let synced = self.with(|image, ino| image.sync_pages(ino, &pages_of(&bytes), is_full));
        synced.inspect_err(|error| self.failed("sync", error))?;
        self.record("disk_sync", 0);
        Ok(())
    }

    /// The memory behind the file, for a process to map with `MAP_SHARED`.
    ///
    /// # Errors
    /// Those of `mmap(2)`: `EACCES` unless the file is open for reading, and for writing if the mapping `is_writable`.
    pub fn map(&self, is_writable: bool) -> io::Result<Mapping> {
        let mapping = self.map_lazily(is_writable)?;
        mapping.fill(0..u64::MAX);
        Ok(Mapping { is_lazy: false, ..mapping })
    }

    /// The same, but the memory of a large file may [lack bytes](Mapping::is_lazy).
    ///
    /// # Errors
    /// As [`OpenFile::map`].
    #[doc(hidden)]
    pub fn map_lazily(&self, is_writable: bool) -> io::Result<Mapping> {
        self.with(|image, ino| {
            fail_if(!self.is_readable() || (is_writable && !self.is_writable()), libc::EACCES)?;
            let memory = image.share(ino, is_writable)?;
            Ok(Mapping { file: self.clone(), memory, is_lazy: image.is_lazy(ino) })
        })
    }
}

/// The inode.
impl OpenFile {
    /// Length in bytes.
    ///
    /// # Errors
    /// The process that opened it is dead.
    pub fn size_bytes(&self) -> io::Result<u64> {
        self.0.view.with(|image, _| image.size(self.0.ino))
    }

    /// Where it is now, after any renames; `None` if it has no name left. Asking changes nothing.
    pub fn path(&self) -> Option<PathBuf> {
        self.0.view.outer(self.whereabouts()?.1)
    }

    /// The [identity](super::Disk::identity) of its file system, and its path on that.
    #[doc(hidden)]
    pub fn whereabouts(&self) -> Option<(usize, PathBuf)> {
        Some((self.0.view.state.identity(), self.0.view.state.lock().path_to(self.0.ino)?))
    }

    /// Whether it lies on a volume.
    #[doc(hidden)]
    pub fn is_shared(&self) -> bool {
        self.0.view.visit.is_some()
    }

    /// `fstat(2)`.
    pub fn stat(&self) -> io::Result<Stat> {
        self.0.view.with(|image, _| image.stat(self.0.ino))
    }

    /// `fchmod(2)`.
    pub fn chmod(&self, mode: u32) -> io::Result<()> {
        self.change(|image, who, ino| image.chmod(who, ino, mode))
    }

    /// `fchown(2)`; `None` leaves alone.
    pub fn chown(&self, uid: Option<u32>, gid: Option<u32>) -> io::Result<()> {
        self.change(|image, who, ino| image.chown(who, ino, uid, gid))
    }

    /// `futimens(3)`.
    pub fn set_times(&self, accessed: SetTime, modified: SetTime) -> io::Result<()> {
        self.change(|image, who, ino| image.set_times(who, ino, accessed, modified))
    }

    /// `getdents(2)` from beginning to end, without `.` and `..`, in an order that the seed decides.
    pub fn entries(&self) -> io::Result<Vec<Entry>> {
        self.with(|image, ino| image.entries(ino))
    }
}

/// Locks. `None` in place of a kind releases. None of these waits: a lock that is taken gives `EAGAIN`.
impl OpenFile {
    /// Takes the lock that keeps every other opening out.
    ///
    /// # Errors
    /// `WouldBlock` if it is taken.
    pub fn lock(&self) -> io::Result<()> {
        self.flock(Some(LockKind::Exclusive))
    }

    /// `flock(2)` with `LOCK_NB`.
    pub fn flock(&self, kind: Option<LockKind>) -> io::Result<()> {
        fail_if(kind.is_some() && !self.is_readable() && !self.is_writable(), EBADF)?;
        self.with(|image, _| image.locks.lock_file(self.0.holder(LockOwner::Description), kind))
    }

    /// `F_SETLK` or `F_OFD_SETLK` of `fcntl(2)`.
    pub fn lock_range(&self, owner: LockOwner, kind: Option<LockKind>, range: Range<u64>) -> io::Result<()> {
        self.with(|image, _| {
            fail_if(range.is_empty(), EINVAL)?;
            fail_if(kind == Some(LockKind::Shared) && !self.is_readable(), EBADF)?;
            fail_if(kind == Some(LockKind::Exclusive) && !self.is_writable(), EBADF)?;
            image.locks.lock_range(self.0.holder(owner), kind, range)
        })
    }

    /// `F_GETLK` or `F_OFD_GETLK`: a lock that would keep `owner` from taking this one.
    pub fn lock_in_the_way(
        &self,
        owner: LockOwner,
        kind: LockKind,
        range: Range<u64>,
    ) -> io::Result<Option<RecordLock>> {
        self.with(|image, _| Ok(image.locks.conflict(self.0.holder(owner), kind, &range)))
    }
}

/// The memory behind a file, as a memfd that any real process can map. It keeps the file open.
///
/// Loads and stores are coherent with reads and writes. Stores are found by comparison at a sync, at writeback and at a
/// power loss, and are then kept, lost or torn like writes. After the death of the machine's processes, stores reach the
/// file no more.
#[derive(Clone, Debug)]
pub struct Mapping {
    file: OpenFile,
    memory: Arc<OwnedFd>,
    is_lazy: bool,
}

impl Mapping {
    /// [`Mapping::fill`] works in blocks of this size.
    #[doc(hidden)]
    pub const BLOCK_BYTES: u64 = super::store::BLOCK_BYTES as u64;

    /// True if no byte of the memory may be touched before [`Mapping::fill`] was called for it.
    #[doc(hidden)]
    pub fn is_lazy(&self) -> bool {
        self.is_lazy
    }

    /// Puts these bytes of the file into the memory. No run depends on when that is done, or how often.
    #[doc(hidden)]
    pub fn fill(&self, bytes: Range<u64>) {
        let _nobodys = crate::profile::nobodys();
        self.file.0.view.state.lock().fill(self.file.0.ino, &self.memory, pages_of(&bytes));
    }

    /// Announces stores at the present simulated time: call it before the process that maps the memory runs on.
    /// Background writeback counts their age from here, and does not look for stores that were never announced.
    ///
    /// # Errors
    /// The process that opened the file is dead.
    pub fn expect_stores(&self) -> io::Result<()> {
        self.file.with(|image, ino| image.share(ino, false)).map(drop)
    }

    /// `mprotect(2)` with `PROT_WRITE`. Stores are looked for only in files that were mapped for them.
    ///
    /// # Errors
    /// As [`OpenFile::map`].
    pub fn make_writable(&self) -> io::Result<()> {
        self.file.map_lazily(true).map(drop)
    }

    /// The file that is mapped.
    pub fn file(&self) -> &OpenFile {
        &self.file
    }
}

impl AsFd for Mapping {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.memory.as_fd()
    }
}
