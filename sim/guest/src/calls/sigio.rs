//! Signal-driven input: a file with `O_ASYNC` sends its owner `SIGIO` when there is something to read. Room to write is
//! not signalled.

use crate::abi::{Result, SignalInfo, fail_if};
use crate::files::{Description, READABLE};
use crate::tasks::{Process, Thread};
use libc::*;
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

/// What glibc asks in place of `F_GETOWN`.
pub(super) const F_GETOWN_EX: i32 = 16;

impl Thread {
    /// An `f_owner_ex`.
    pub(super) fn put_file_owner(&self, description: &Description, place: u64) -> Result<()> {
        const F_OWNER_PID: i32 = 1;
        const F_OWNER_PGRP: i32 = 2;
        let id = description.owner.id();
        self.memory().put(place, if id < 0 { [F_OWNER_PGRP, -id] } else { [F_OWNER_PID, id] })
    }

    /// `F_SETOWN`: a process, below zero a group, or 0 for nobody.
    pub(super) fn set_file_owner(&self, description: &Rc<Description>, id: i32) -> Result<()> {
        let is_owner = move |process: &Process| {
            process.pid == id || id < 0 && process.state().group == id.wrapping_neg()
        };
        fail_if(id != 0 && self.system.processes_where(is_owner).is_empty(), ESRCH)?;
        let (file, system, mut is_watching) =
            (Rc::downgrade(description), Rc::downgrade(&self.system), false);
        let watch = poll_fn(move |cx| {
            let Some((description, system)) = file.upgrade().zip(system.upgrade()) else {
                return Poll::Ready(());
            };
            let was_woken = std::mem::replace(&mut is_watching, true);
            if was_woken && description.flags.get() & O_ASYNC != 0 && description.ready(READABLE) != 0 {
                let owners = system.processes_where(is_owner);
                owners.iter().for_each(|owner| owner.signal(SignalInfo::of_kernel(SIGIO), None));
            }
            description.file.watch(READABLE, cx.waker());
            Poll::Pending
        });
        let signals = id != 0 && matches!(description.status()?.kind(), S_IFSOCK | S_IFIFO);
        description.owner.set(id, signals.then(|| kernel::task::spawn_described(watch, || None)));
        Ok(())
    }
}
