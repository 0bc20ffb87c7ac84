//! eventfd and timerfd: counters that can be waited for.

use super::{File, READABLE, WRITABLE, when};
use crate::abi::{OrErrno, Result, fail_if, field};
use crate::time::{Clock, ClockId, Source, Timer};
use crate::waiters::Waiters;
use libc::{EAGAIN, EINVAL};
use std::cell::Cell;
use std::path::PathBuf;
use std::rc::Rc;
use std::task::Waker;

#[derive(Default)]
pub(crate) struct EventFd {
    count: Cell<u64>,
    is_semaphore: bool,
    readers: Waiters,
    writers: Waiters,
}

impl EventFd {
    pub(crate) fn new(count: u64, is_semaphore: bool) -> Self {
        EventFd { count: Cell::new(count), is_semaphore, ..EventFd::default() }
    }

    /// Another one with the same count.
    pub(crate) fn copy(&self) -> Self {
        EventFd::new(self.count.get(), self.is_semaphore)
    }

    fn add(&self, more: u64) {
        self.count.update(|count| count.saturating_add(more));
        self.readers.wake();
    }
}

impl File for EventFd {
    fn name(&self) -> PathBuf {
        "anon_inode:[eventfd]".into()
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        fail_if(len < 8, EINVAL)?;
        fail_if(self.count.get() == 0, EAGAIN)?;
        let taken = if self.is_semaphore { 1 } else { self.count.get() };
        self.count.update(|count| count - taken);
        self.writers.wake();
        Ok(taken.to_ne_bytes().to_vec())
    }

    fn write(&self, bytes: &[u8]) -> Result<usize> {
        let more = field::<u64>(bytes, 0).filter(|more| *more != u64::MAX).or_errno(EINVAL)?;
        fail_if(self.count.get().saturating_add(more) == u64::MAX, EAGAIN)?;
        self.add(more);
        Ok(8)
    }

    fn events(&self) -> Option<i32> {
        Some(when(self.count.get() > 0, READABLE) | when(self.count.get() < u64::MAX - 1, WRITABLE))
    }

    fn is_drained(&self) -> bool {
        self.count.get() == 0
    }

    fn watch(&self, events: i32, waker: &Waker) {
        self.readers.add(waker);
        if events & WRITABLE != 0 {
            self.writers.add(waker);
        }
    }
}

pub(crate) struct TimerFd {
    pub(crate) timer: Timer,
    expirations: Rc<EventFd>,
}

impl TimerFd {
    pub(crate) fn new(clock: &Rc<Clock>, id: ClockId) -> Self {
        let expirations = Rc::<EventFd>::default();
        let counter = expirations.clone();
        TimerFd {
            timer: Timer::new(clock, Source::Machine(id), move |count| counter.add(count)),
            expirations,
        }
    }

    pub(crate) fn forget_expirations(&self) {
        self.expirations.count.set(0);
    }
}

impl File for TimerFd {
    fn name(&self) -> PathBuf {
        "anon_inode:[timerfd]".into()
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        self.expirations.read(len)
    }

    fn events(&self) -> Option<i32> {
        self.expirations.events().map(|events| events & READABLE)
    }

    fn is_drained(&self) -> bool {
        self.expirations.is_drained()
    }

    fn watch(&self, _: i32, waker: &Waker) {
        self.expirations.watch(READABLE, waker);
    }
}
