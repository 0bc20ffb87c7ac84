//! Reading and writing, on any kind of file.

use crate::abi::{OrErrno, Result, Stop, fail, fail_if};
use crate::files::{Description, READABLE, Socket, WRITABLE};
use crate::tasks::{Restart, Thread};
use crate::trigger::{self, Deed};
use kernel::disk::OpenFile;
use kernel::net::Family;
use libc::*;
use std::io::SeekFrom;

calls! { |thread|
    read(fd: Fd, buffer: Output, len: Size) => thread.read(fd, &[[buffer, len]], None).await;
    readv(fd: Fd, buffers: Pointer, count: Size) => thread.read(fd, &thread.buffers(buffers, count)?, None).await;
    pread64(fd: Fd, buffer: Output, len: Size, offset: Size) => thread.read(fd, &[[buffer, len]], Some(offset)).await;
    preadv(fd: Fd, buffers: Pointer, count: Size, offset: Size) =>
        thread.read(fd, &thread.buffers(buffers, count)?, Some(offset)).await;
    preadv2(fd: Fd, buffers: Pointer, count: Size, offset: Size, _high: Size, flags: Flags) =>
        thread.read(fd, &thread.buffers(buffers, count)?, flagged_offset(offset, flags)?).await;
    write(fd: Fd, buffer: Input, len: Size) => thread.write(fd, &thread.gather(&[[buffer, len]])?, None).await;
    writev(fd: Fd, buffers: Inputs, count: Size) => thread.write(fd, &thread.gather_from(buffers, count)?, None).await;
    pwrite64(fd: Fd, buffer: Input, len: Size, offset: Size) =>
        thread.write(fd, &thread.gather(&[[buffer, len]])?, Some(offset)).await;
    pwritev(fd: Fd, buffers: Inputs, count: Size, offset: Size) =>
        thread.write(fd, &thread.gather_from(buffers, count)?, Some(offset)).await;
    pwritev2(fd: Fd, buffers: Inputs, count: Size, offset: Size, _high: Size, flags: Flags) =>
        thread.write(fd, &thread.gather_from(buffers, count)?, flagged_offset(offset, flags)?).await;
    sendfile(to: Fd, from: Fd, offset: Pointer, len: Size) => thread.send_file(to, from, offset, len).await;
    lseek(fd: Fd, offset: Size, whence: Int) => seek(&*thread.opened(fd)?, offset, whence);
}

/// What one call moves at most. Linux has such a limit too, at 2 GiB.
pub(super) const MOST_BYTES: u64 = 256 << 20;

/// An address and a length: an `iovec`.
pub(super) type Buffer = [u64; 2];

pub(super) fn room(buffers: &[Buffer]) -> u64 {
    buffers.iter().fold(0, |sum, [_, len]| len.saturating_add(sum)).min(MOST_BYTES)
}

fn flagged_offset(offset: u64, flags: i32) -> Result<Option<u64>> {
    // Linux too ignores this hint where a device cannot be polled.
    fail_if(flags & !RWF_HIPRI != 0, EOPNOTSUPP).map(|()| (offset != u64::MAX).then_some(offset))
}

fn check_offset(offset: Option<u64>) -> Result<()> {
    fail_if(offset.is_some_and(|offset| offset.cast_signed() < 0), EINVAL)
}

fn seek(description: &Description, offset: u64, whence: i32) -> Result {
    description.file.seek(match whence {
        SEEK_SET => SeekFrom::Start(offset),
        SEEK_CUR => SeekFrom::Current(offset.cast_signed()),
        SEEK_END => SeekFrom::End(offset.cast_signed()),
        SEEK_DATA | SEEK_HOLE if description.file.events().is_some() => return fail(ESPIPE),
        // As a file system that does not tell of holes.
        SEEK_DATA | SEEK_HOLE if offset >= description.status()?.size => return fail(ENXIO),
        SEEK_DATA => SeekFrom::Start(offset),
        SEEK_HOLE => SeekFrom::End(0),
        _ => return fail(EINVAL),
    })
}

impl Thread {
    pub(super) fn buffers(&self, array: u64, count: u64) -> Result<Vec<Buffer>> {
        fail_if(count > UIO_MAXIOV as u64, EINVAL)?;
        let buffers: Vec<Buffer> = self.memory().read(array, count)?;
        fail_if(buffers.iter().any(|[_, len]| len.cast_signed() < 0), EINVAL).map(|()| buffers)
    }

    pub(super) fn gather(&self, buffers: &[Buffer]) -> Result<Vec<u8>> {
        let mut bytes = vec![0; room(buffers) as usize];
        let mut rest = &mut bytes[..];
        for [address, len] in buffers {
            let part;
            (part, rest) = rest.split_at_mut(rest.len().min(*len as usize));
            self.memory().read_into(*address, part)?;
        }
        Ok(bytes)
    }

    pub(super) fn gather_from(&self, array: u64, count: u64) -> Result<Vec<u8>> {
        self.gather(&self.buffers(array, count)?)
    }

    pub(super) fn scatter(&self, buffers: &[Buffer], bytes: &[u8]) -> Result<usize> {
        let mut rest = bytes;
        for [address, len] in buffers {
            let part;
            (part, rest) = rest.split_at(rest.len().min(*len as usize));
            self.memory().write(*address, part)?;
        }
        Ok(bytes.len())
    }

    /// Repeats `attempt` for as long as it would block, unless the file or the `MSG_*` flags say not to wait.
    pub(super) async fn when_ready<T>(
        &self,
        description: &Description,
        events: i32,
        flags: i32,
        mut attempt: impl FnMut() -> Result<T>,
    ) -> Result<T> {
        if !description.blocks() || flags & MSG_DONTWAIT != 0 {
            return attempt();
        }
        let deadline = self.socket_deadline(description, events);
        let restart = if deadline.is_some() { Restart::Never } else { Restart::IfAsked };
        let done = self.wait(deadline, restart, |waker| match attempt() {
            Err(stop) if stop.is(EAGAIN) => {
                description.file.watch(events, waker);
                Ok(None)
            }
            done => done.map(Some),
        });
        done.await?.or_errno(EAGAIN)
    }

    async fn read(&self, fd: i32, buffers: &[Buffer], offset: Option<u64>) -> Result<usize> {
        check_offset(offset)?;
        self.scatter(buffers, &self.take(&*self.process.file(fd)?, room(buffers), offset).await?)
    }

    async fn take(&self, description: &Description, len: u64, offset: Option<u64>) -> Result<Vec<u8>> {
        fail_if(!description.is_readable(), EBADF)?;
        let read =
            || offset.map_or_else(|| description.file.read(len), |at| description.file.read_at(at, len));
        self.when_ready(description, READABLE, 0, read).await
    }

    async fn write(&self, fd: i32, bytes: &[u8], offset: Option<u64>) -> Result<usize> {
        check_offset(offset)?;
        let description = self.process.file(fd)?;
        fail_if(!description.is_writable(), EBADF)?;
        let file = &description.file;
        let write = |bytes: &[u8]| offset.map_or_else(|| file.write(bytes), |at| file.write_at(at, bytes));
        match file.on_disk() {
            Some(_) => {
                let store = |file: &OpenFile| {
                    let allowed = self.within_size_limit(file, bytes, offset)?;
                    write(allowed).inspect(|count| self.note_disk_error(*count < allowed.len()))
                };
                self.change_file(fd, Deed::Write, store).await
            }
            None => {
                if let Some(socket) = description.downcast::<Socket>() {
                    self.work_for(socket, None, bytes).await;
                }
                self.write_all(&description, bytes, 0, write).await
            }
        }
    }

    /// What `RLIMIT_FSIZE` leaves of a write.
    fn within_size_limit<'a>(
        &self,
        file: &OpenFile,
        bytes: &'a [u8],
        offset: Option<u64>,
    ) -> Result<&'a [u8]> {
        let limit = self.soft_limit(RLIMIT_FSIZE);
        if limit == RLIM_INFINITY || bytes.is_empty() {
            return Ok(bytes);
        }
        let start = match offset {
            _ if file.flags() & O_APPEND != 0 => file.size_bytes()?,
            Some(offset) => offset,
            None => file.seek(SeekFrom::Current(0))?,
        };
        self.check_file_size(start + 1).map(|()| &bytes[..bytes.len().min((limit - start) as usize)])
    }

    /// To a pipe or a socket. A write that may block goes on until all is written, or something ends it.
    pub(super) async fn write_all(
        &self,
        description: &Description,
        bytes: &[u8],
        flags: i32,
        mut write: impl FnMut(&[u8]) -> Result<usize>,
    ) -> Result<usize> {
        let (waits, mut done) = (description.blocks() && flags & MSG_DONTWAIT == 0, 0);
        let garbled = self.garbled(description, bytes);
        let bytes = garbled.as_deref().unwrap_or(bytes);
        loop {
            let written = self.when_ready(description, WRITABLE, flags, || write(&bytes[done..])).await;
            self.obey().await?;
            match written {
                Ok(count) => done += count,
                Err(Stop::Errno(_) | Stop::Interrupted { .. }) if done > 0 => break,
                Err(stop) => {
                    if stop.is(EPIPE) && flags & MSG_NOSIGNAL == 0 {
                        self.process.signal(self.own_signal(SIGPIPE, SI_USER), Some(self));
                    }
                    return Err(stop);
                }
            }
            if done == bytes.len() || !waits {
                break;
            }
        }
        if let Some(socket) = description.downcast::<Socket>().filter(|it| it.inner.family() != Family::Unix)
            && !self.process.is_spared()
        {
            trigger::observe(self.system.machine, Deed::Message, || vec![Default::default()]);
            let peer = || socket.inner.peer_address().map_or(0, |peer| peer.ip().port());
            self.pass_message(bytes, || [socket.inner.local_address().ip().port(), peer()]);
        }
        Ok(done)
    }

    async fn send_file(&self, to: i32, from: i32, offset: u64, len: u64) -> Result<usize> {
        const CHUNK: u64 = 1 << 18;
        let given = self.memory().get_optional(offset)?;
        let (source, target) = (self.process.file(from)?, self.process.file(to)?);
        fail_if(!source.is_readable() || !target.is_writable(), EBADF)?;
        let position =
            source.file.seek(SeekFrom::Current(0)).or(fail(if offset == 0 { EINVAL } else { ESPIPE }))?;
        check_offset(given)?;
        let appends = target.flags.get() & O_APPEND != 0 && target.status()?.kind() != S_IFIFO;
        fail_if(appends || len.cast_signed() < 0 || source.status()?.kind() == S_IFDIR, EINVAL)?;
        let (start, mut done) = (given.unwrap_or(position), 0);
        // Until a write falls short: with edge-triggered epoll, a program takes that for a full socket.
        while done < len.min(MOST_BYTES) {
            let bytes = self.take(&source, CHUNK.min(len - done), Some(start + done)).await?;
            let count = match self.write(to, &bytes, None).await {
                Err(Stop::Errno(_) | Stop::Interrupted { .. }) if done > 0 => 0,
                written => written? as u64,
            };
            done += count;
            if count < CHUNK {
                break;
            }
        }
        if offset == 0 {
            source.file.seek(SeekFrom::Start(start + done))?;
        }
        self.memory().put_optional(offset, start + done).map(|()| done as usize)
    }
}
