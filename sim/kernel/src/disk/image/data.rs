//! Reads and writes of files, their length, their mappings, and the space that they take.

use super::Image;
use crate::acts::{Payload, What};
use crate::disk::caller::Caller;
use crate::disk::content::{Bad, Content, WHOLE};
use crate::disk::errno::{error, fail_if};
use crate::disk::fault::Operation;
use crate::disk::inode::{Ino, Inode};
use crate::disk::pages::Written;
use libc::{EFBIG, EINVAL, EIO, ENOSPC, FALLOC_FL_KEEP_SIZE, FALLOC_FL_PUNCH_HOLE, W_OK};
use std::io;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::sync::Arc;
use std::time::Duration;

/// Room on a disk that nothing limits.
const CAPACITY_BYTES: u64 = 1 << 40;
/// The largest file. The list of its blocks is kept in memory.
pub(in crate::disk) const FILE_BYTES: u64 = 1 << 36;

/// Where `len` bytes from `offset` on begin, if a file can hold them.
fn place(offset: u64, len: u64) -> io::Result<usize> {
    fail_if(offset.saturating_add(len) > FILE_BYTES, EFBIG)?;
    usize::try_from(offset).map_err(|_| error(EFBIG))
}

impl Image {
    /// Gives how many bytes there were.
    pub(in crate::disk) fn read(&mut self, ino: Ino, offset: u64, buffer: &mut [u8]) -> io::Result<usize> {
        let size = self.content(ino)?.live().len();
        self.counters.reads += 1;
        self.strike(Operation::Read)?;
        let start = usize::try_from(offset).unwrap_or(size).min(size);
        let count = buffer.len().min(size - start);
        let content = self.content(ino)?;
        content.live().read(start, &mut buffer[..count]);
        let bad: Vec<_> = content.bad(start, count).collect();
        self.bitten.extend(bad.iter().map(|(injection, _)| *injection));
        fail_if(bad.iter().any(|(_, bad)| *bad == Bad::Unreadable), EIO)?;
        if !bad.is_empty() {
            self.note_trouble("read", ino, || {
                format!("some of the {count} bytes at offset {start} are damaged")
            });
        }
        Ok(count)
    }

    /// Writes as much as has room, without an offset at the end. Gives where that is.
    pub(in crate::disk) fn write(
        &mut self,
        who: &Caller,
        ino: Ino,
        offset: Option<u64>,
        bytes: &[u8],
    ) -> io::Result<Range<u64>> {
        let start = offset.map_or_else(|| self.size(ino), Ok)?;
        let offset = place(start, bytes.len() as u64)?;
        self.counters.writes += 1;
        self.counters.written_bytes += bytes.len() as u64;
        self.begin_change()?;
        if let Some(injection) = self.content(ino)?.unmergeable(offset, bytes.len()) {
            self.bitten.push(injection);
            return Err(error(EIO));
        }
        let stray = self.faults.strike(Operation::Direct);
        let fits = self.make_room(ino, offset, bytes.len())?;
        fail_if(fits == 0, ENOSPC)?;
        self.note(|| {
            let bytes = Payload::written(&bytes[..fits]);
            What::Writes { file: ino, path: self.name_of(ino), offset: start, bytes }
        });
        if fits < bytes.len() {
            self.note_trouble("write", ino, || format!("only {fits} of {} bytes have room", bytes.len()));
        } else if stray.is_some() {
            self.note_trouble("write", ino, || format!("it lands elsewhere than at offset {start}"));
        }
        self.modify(who, ino, |content, position| match stray {
            Some(stray) if fits == bytes.len() => content.misdirect(offset, bytes, position, stray),
            _ => content.write(offset, &bytes[..fits], position),
        })?;
        self.spill_in_time(fits);
        Ok(start..start + fits as u64)
    }

    /// Changes a file's content at the journal's present position, with all that follows for its inode.
    fn modify<T>(
        &mut self,
        who: &Caller,
        ino: Ino,
        change: impl FnOnce(&mut Content, u64) -> T,
    ) -> io::Result<T> {
        let (now, position) = (self.wall, self.journal.position());
        self.expect_writeback(ino);
        let inode = self.inode_mut(ino)?;
        inode.note_modified(now);
        let mut access = inode.access;
        let content = inode.content_mut().ok_or_else(|| error(EINVAL))?;
        let output = change(content, position);
        if !who.is_root() && who.without_privileges(access) != access.mode {
            access.mode = who.without_privileges(access);
            self.set_access(ino, access)?;
        }
        Ok(output)
    }

    /// `truncate(2)`, which has no open file to vouch for the caller.
    pub(in crate::disk) fn truncate_if_permitted(
        &mut self,
        who: &Caller,
        ino: Ino,
        len: u64,
    ) -> io::Result<()> {
        self.content(ino)?;
        self.permit(who, ino, W_OK)?;
        self.truncate(who, ino, len)
    }

    pub(in crate::disk) fn truncate(&mut self, who: &Caller, ino: Ino, len: u64) -> io::Result<()> {
        let len = place(len, 0)?;
        self.begin_change()?;
        self.inode_mut(ino)?.was_emptied |= len == 0;
        self.resize(who, ino, len)
    }

    fn resize(&mut self, who: &Caller, ino: Ino, len: usize) -> io::Result<()> {
        if self.is_noting() && self.size(ino).is_ok_and(|size| size != len as u64) {
            self.note(|| What::Resizes { file: ino, path: self.name_of(ino), length: len as u64 });
        }
        self.log(None);
        let freed = self.modify(who, ino, |content, position| content.set_len(len, position))?;
        self.give_space(freed);
        Ok(())
    }

    /// `fallocate(2)`. What has room stays reserved if the rest has none.
    pub(in crate::disk) fn allocate(
        &mut self,
        who: &Caller,
        ino: Ino,
        mode: i32,
        offset: u64,
        len: u64,
    ) -> io::Result<()> {
        let (offset, len) = (place(offset, len)?, place(len, 0)?);
        self.begin_change()?;
        if mode & FALLOC_FL_PUNCH_HOLE != 0 {
            let freed = self.modify(who, ino, |content, position| content.punch(offset, len, position))?;
            self.give_space(freed);
            return Ok(());
        }
        let fits = self.make_room(ino, offset, len)?;
        self.modify(who, ino, |content, _| content.reserve(offset, fits))?;
        if mode & FALLOC_FL_KEEP_SIZE == 0 && fits > 0 && (offset + fits) as u64 > self.size(ino)? {
            self.resize(who, ino, offset + fits)?;
        }
        fail_if(fits < len, ENOSPC)
    }
}

/// Space.
impl Image {
    /// Bytes that are free, and all: what there would be without faults.
    pub(in crate::disk) fn space(&mut self) -> (u64, u64) {
        let limit = self.faults.free();
        self.bitten.extend(limit.map(|(injection, _)| injection));
        let free_bytes = limit.map_or(CAPACITY_BYTES, |(_, free)| free);
        (free_bytes, CAPACITY_BYTES)
    }

    pub(in crate::disk) fn used_bytes(&self) -> u64 {
        self.inodes.values().map(|inode| inode.space() as u64).sum()
    }

    /// Takes space for a write; gives how much of it has room.
    fn make_room(&mut self, ino: Ino, offset: usize, len: usize) -> io::Result<usize> {
        let Some((injection, free)) = self.faults.free() else { return Ok(len) };
        let (fits, taken) = self.content(ino)?.fits(offset, len, free);
        self.take_space(taken);
        if fits < len {
            self.bitten.push(injection);
        }
        Ok(fits)
    }

    pub(super) fn take_space(&mut self, bytes: usize) {
        self.faults.take_space(i64::try_from(bytes).unwrap_or(i64::MAX));
    }

    pub(super) fn give_space(&mut self, bytes: usize) {
        self.faults.take_space(-i64::try_from(bytes).unwrap_or(i64::MAX));
    }
}

/// Mappings.
impl Image {
    /// The memory that holds a file until its last close. Stores to it may follow.
    pub(in crate::disk) fn share(&mut self, ino: Ino, is_writable: bool) -> io::Result<Arc<OwnedFd>> {
        self.expect_writeback(ino);
        self.content(ino).map_err(|_| error(libc::ENODEV))?.share(is_writable)
    }

    pub(in crate::disk) fn is_lazy(&mut self, ino: Ino) -> bool {
        self.content(ino).is_ok_and(|content| content.live().is_lazy())
    }

    pub(in crate::disk) fn fill(&mut self, ino: Ino, memory: &Arc<OwnedFd>, bytes: Range<usize>) {
        self.content(ino).into_iter().for_each(|content| content.fill(memory, bytes.clone()));
    }

    /// Takes the stores to a file's mappings for writes that happen now.
    pub(super) fn collect_stores(&mut self, ino: Ino) {
        self.collect_stores_within(ino, &WHOLE);
    }

    pub(super) fn collect_stores_within(&mut self, ino: Ino, pages: &Range<usize>) {
        let (position, passed_ms) =
            (self.journal.position(), self.now_ns.saturating_sub(self.wall_ns) / 1_000_000);
        let (is_noting, mut stores) = (self.is_noting(), Vec::new());
        let found = |written: &Written| stores.extend(is_noting.then(|| written.clone()));
        let Some(inode) = self.inodes.get_mut(&ino) else { return };
        if let Some(taken) = inode.content_mut().and_then(|it| it.collect_stores(pages, position, found)) {
            inode.note_modified(self.wall + Duration::from_millis(passed_ms));
            self.take_space(taken);
        }
        for written in stores {
            self.note_passive(|| {
                let (offset, bytes) = (written.offset() as u64, Payload::written(&written.to_vec()));
                What::Writes { file: ino, path: self.name_of(ino), offset, bytes }
            });
        }
    }

    pub(super) fn unshare(&mut self, ino: Ino) {
        if self.content(ino).is_ok_and(|content| content.live().is_shared()) {
            self.collect_stores(ino);
            self.expect_writeback(ino);
            self.content(ino).into_iter().for_each(Content::unshare);
        }
    }

    pub(super) fn unshare_all(&mut self) {
        for ino in self.busy_where(|content| content.live().is_shared()) {
            self.unshare(ino);
        }
    }

    /// Of the files that may be dirty or mapped.
    pub(super) fn busy_where(&self, wanted: impl Fn(&Content) -> bool) -> Vec<Ino> {
        let is_wanted = |ino: &Ino| self.inodes.get(ino).and_then(Inode::content).is_some_and(&wanted);
        self.busy.iter().copied().filter(is_wanted).collect()
    }
}
