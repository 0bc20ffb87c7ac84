//! What a descriptor can stand for. Nothing here waits: what would block fails with `EAGAIN`.
//!
//! | module | what it holds |
//! |---|---|
//! | `table` | the descriptors of a process |
//! | `stored` | regular files and directories |
//! | `devices` | `/dev/null` and its kin, and the standard streams |
//! | `pipe`, `counter`, `epoll`, `exclusive`, `inotify` | pipes; eventfd and timerfd; epoll; watches of files |
//! | `socket`, `transit`, `netlink` | the kernel's sockets; what they pass; lists of interfaces and sockets |

mod counter;
mod devices;
mod epoll;
mod exclusive;
mod inotify;
mod netlink;
mod pipe;
mod socket;
mod stored;
mod table;
mod transit;

pub(crate) use counter::{EventFd, TimerFd};
pub(crate) use devices::{DeviceFile, HostInput, IdleInput, Output};
pub(crate) use epoll::{Epoll, Registration};
pub(crate) use exclusive::Contests;
pub(crate) use inotify::Inotify;
pub(crate) use netlink::{Interface, Netlink, Subject, has_row};
pub(crate) use pipe::{Pipe, PipeEnd};
pub(crate) use socket::{Message, Socket};
pub(crate) use stored::{Directory, DiskFile, ReadOnlyFile};
pub(crate) use table::{Descriptors, Slot};
pub(crate) use transit::{Enclosures, Identity, InTransit, Listed};

use crate::abi::{Mount, Result, Status, fail};
use crate::fs::watches;
use crate::memory::Backing;
use kernel::disk::OpenFile;
use kernel::task::AbortHandle;
use libc::{EINVAL, ENODEV, ENOTTY, ESPIPE, O_ACCMODE, O_NONBLOCK, O_PATH, O_RDONLY, O_RDWR, O_WRONLY};
use std::any::Any;
use std::cell::Cell;
use std::io::SeekFrom;
use std::path::PathBuf;
use std::task::Waker;

/// Events, as `poll` and `epoll` both number them.
pub(crate) const READABLE: i32 = libc::EPOLLIN | libc::EPOLLRDNORM;
pub(crate) const WRITABLE: i32 = libc::EPOLLOUT | libc::EPOLLWRNORM;
/// Reported whether they were asked for or not.
pub(crate) const BROKEN: i32 = libc::EPOLLERR | libc::EPOLLHUP;

fn when(condition: bool, events: i32) -> i32 {
    if condition { events } else { 0 }
}

/// The defaults are Linux's answers for a kind of file that lacks the operation.
pub(crate) trait File: Any {
    /// As `/proc/self/fd` shows it.
    fn name(&self) -> PathBuf;

    fn status(&self) -> Result<Status> {
        Ok(Status::anonymous(0))
    }

    fn read(&self, _len: u64) -> Result<Vec<u8>> {
        fail(EINVAL)
    }

    fn write(&self, _bytes: &[u8]) -> Result<usize> {
        fail(EINVAL)
    }

    fn read_at(&self, _offset: u64, _len: u64) -> Result<Vec<u8>> {
        fail(ESPIPE)
    }

    fn write_at(&self, _offset: u64, _bytes: &[u8]) -> Result<usize> {
        fail(ESPIPE)
    }

    fn seek(&self, _to: SeekFrom) -> Result {
        fail(ESPIPE)
    }

    /// `FIONREAD`.
    fn unread_bytes(&self) -> Result<usize> {
        fail(ENOTTY)
    }

    /// What it is ready for; `None` if it never waits, as a regular file.
    fn events(&self) -> Option<i32> {
        None
    }

    /// True only if a read of eight bytes or more would fail with `EAGAIN`, given that an earlier one has succeeded.
    fn is_drained(&self) -> bool {
        false
    }

    /// Wakes `waker` once, when one of `events` may have happened.
    fn watch(&self, _events: i32, _waker: &Waker) {}

    fn backing(&self) -> Result<Backing> {
        fail(ENODEV)
    }

    fn on_disk(&self) -> Option<&OpenFile> {
        None
    }

    fn is_terminal(&self) -> bool {
        false
    }
}

/// An open file description, which `dup` and `fork` share.
pub(crate) struct Description {
    /// Unique on its machine.
    pub(crate) id: u64,
    pub(crate) flags: Cell<i32>,
    pub(crate) file: Box<dyn File>,
    pub(crate) owner: Owner,
}

/// Who gets the `SIGIO` of a description, and the task that sends it.
#[derive(Default)]
pub(crate) struct Owner {
    id: Cell<i32>,
    task: Cell<Option<AbortHandle>>,
}

impl Owner {
    pub(crate) fn id(&self) -> i32 {
        self.id.get()
    }

    pub(crate) fn set(&self, id: i32, task: Option<AbortHandle>) {
        self.id.set(id);
        self.task.replace(task).iter().for_each(AbortHandle::abort);
    }
}

impl Drop for Owner {
    fn drop(&mut self) {
        self.set(0, None);
    }
}

impl Drop for Description {
    fn drop(&mut self) {
        if let Some(DiskFile { file, .. }) = self.downcast().filter(|_| self.flags.get() & O_PATH == 0) {
            watches::tell_of(
                file,
                if self.is_writable() { libc::IN_CLOSE_WRITE } else { libc::IN_CLOSE_NOWRITE },
            );
        }
    }
}

impl Description {
    /// That of a regular file.
    pub(crate) fn mount(&self) -> Option<Mount> {
        self.downcast().map(|it: &DiskFile| it.mount).or(self.downcast().map(|it: &ReadOnlyFile| it.mount))
    }

    pub(crate) fn downcast<T: File>(&self) -> Option<&T> {
        (&*self.file as &dyn Any).downcast_ref()
    }

    pub(crate) fn blocks(&self) -> bool {
        self.flags.get() & O_NONBLOCK == 0
    }

    pub(crate) fn is_readable(&self) -> bool {
        matches!(self.flags.get() & (O_ACCMODE | O_PATH), O_RDONLY | O_RDWR)
    }

    pub(crate) fn is_writable(&self) -> bool {
        matches!(self.flags.get() & (O_ACCMODE | O_PATH), O_WRONLY | O_RDWR)
    }

    pub(crate) fn status(&self) -> Result<Status> {
        self.file
            .status()
            .map(|status| if status.ino == 0 { Status { ino: self.id, ..status } } else { status })
    }

    /// Those of `wanted` that it is ready for, and whether it is broken.
    pub(crate) fn ready(&self, wanted: i32) -> i32 {
        self.file.events().unwrap_or(READABLE | WRITABLE) & (wanted | BROKEN)
    }
}
