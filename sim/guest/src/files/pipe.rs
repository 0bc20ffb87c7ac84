//! Pipes, with a name or without.

use super::{DiskFile, File, READABLE, WRITABLE, when};
use crate::abi::{Result, Status, fail_if};
use crate::waiters::Waiters;
use libc::{EAGAIN, EPIPE, EPOLLERR, EPOLLHUP, O_ACCMODE, O_RDONLY, O_WRONLY, PIPE_BUF};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::path::PathBuf;
use std::rc::Rc;
use std::task::Waker;

#[derive(Default)]
pub(crate) struct Side {
    pub(crate) open: Cell<u32>,
    /// How often it was opened in all.
    pub(crate) openings: Cell<u64>,
    waiters: Waiters,
}

#[derive(Default)]
pub(crate) struct Pipe {
    status: Status,
    /// Its inode on the disk, if it has a name.
    inode: Option<DiskFile>,
    bytes: RefCell<VecDeque<u8>>,
    pub(crate) capacity: Cell<usize>,
    pub(crate) readers: Side,
    pub(crate) writers: Side,
}

impl Pipe {
    pub(crate) fn new(ino: u64) -> Rc<Self> {
        Pipe::with(Status { ino, ..Status::anonymous(libc::S_IFIFO) }, None)
    }

    pub(crate) fn named(inode: DiskFile) -> Result<Rc<Self>> {
        Ok(Pipe::with(inode.status()?, Some(inode)))
    }

    fn with(status: Status, inode: Option<DiskFile>) -> Rc<Self> {
        Rc::new(Pipe { status, inode, capacity: Cell::new(65_536), ..Pipe::default() })
    }

    pub(crate) fn open(self: &Rc<Self>, flags: i32) -> PipeEnd {
        let end = PipeEnd {
            pipe: self.clone(),
            reads: flags & O_ACCMODE != O_WRONLY,
            writes: flags & O_ACCMODE != O_RDONLY,
        };
        for (own, other) in end.sides() {
            own.open.update(|count| count + 1);
            own.openings.update(|count| count + 1);
            other.waiters.wake();
        }
        end
    }

    /// Another one without a name, with the same bytes in it and no end open.
    pub(crate) fn copy(&self) -> Rc<Self> {
        let copy = Pipe::with(self.status, None);
        copy.capacity.set(self.capacity.get());
        copy.bytes.borrow_mut().clone_from(&self.bytes.borrow());
        copy
    }

    pub(crate) fn is_named(&self) -> bool {
        self.inode.is_some()
    }

    fn room(&self) -> usize {
        self.capacity.get().saturating_sub(self.bytes.borrow().len())
    }
}

pub(crate) struct PipeEnd {
    pub(crate) pipe: Rc<Pipe>,
    reads: bool,
    writes: bool,
}

impl PipeEnd {
    /// Each side that it is on, with the opposite one.
    fn sides(&self) -> impl Iterator<Item = (&Side, &Side)> {
        let Pipe { readers, writers, .. } = &*self.pipe;
        self.reads.then_some((readers, writers)).into_iter().chain(self.writes.then_some((writers, readers)))
    }
}

impl Drop for PipeEnd {
    fn drop(&mut self) {
        for (own, other) in self.sides() {
            own.open.update(|count| count - 1);
            other.waiters.wake();
        }
    }
}

impl File for PipeEnd {
    fn name(&self) -> PathBuf {
        self.pipe.inode.as_ref().map_or_else(|| format!("pipe:[{}]", self.pipe.status.ino).into(), File::name)
    }

    fn status(&self) -> Result<Status> {
        // The machine that opened it first may have stopped.
        Ok(self.pipe.inode.as_ref().and_then(|inode| inode.status().ok()).unwrap_or(self.pipe.status))
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        let mut bytes = self.pipe.bytes.borrow_mut();
        fail_if(len > 0 && bytes.is_empty() && self.pipe.writers.open.get() > 0, EAGAIN)?;
        let count = bytes.len().min(len as usize);
        let taken = bytes.make_contiguous()[..count].to_vec();
        bytes.drain(..count);
        self.pipe.writers.waiters.wake();
        Ok(taken)
    }

    fn write(&self, bytes: &[u8]) -> Result<usize> {
        fail_if(self.pipe.readers.open.get() == 0, EPIPE)?;
        // Up to `PIPE_BUF` bytes are written whole or not at all.
        fail_if(self.pipe.room() < bytes.len().min(PIPE_BUF), EAGAIN)?;
        let count = bytes.len().min(self.pipe.room());
        self.pipe.bytes.borrow_mut().extend(&bytes[..count]);
        self.pipe.readers.waiters.wake();
        Ok(count)
    }

    fn unread_bytes(&self) -> Result<usize> {
        Ok(self.pipe.bytes.borrow().len())
    }

    fn events(&self) -> Option<i32> {
        let Pipe { readers, writers, bytes, .. } = &*self.pipe;
        let has_ended = writers.open.get() == 0 && writers.openings.get() > 0;
        let reading = when(!bytes.borrow().is_empty(), READABLE) | when(has_ended, EPOLLHUP);
        let writing = when(self.pipe.room() >= PIPE_BUF, WRITABLE) | when(readers.open.get() == 0, EPOLLERR);
        Some(when(self.reads, reading) | when(self.writes, writing))
    }

    fn is_drained(&self) -> bool {
        self.pipe.bytes.borrow().is_empty() && self.pipe.writers.open.get() > 0
    }

    fn watch(&self, _: i32, waker: &Waker) {
        self.sides().for_each(|(own, _)| own.waiters.add(waker));
    }
}
