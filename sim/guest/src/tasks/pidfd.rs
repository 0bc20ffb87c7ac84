//! A descriptor that stands for a process.

use super::Process;
use crate::files::{File, READABLE};
use std::path::PathBuf;
use std::rc::Rc;
use std::task::Waker;

pub(crate) struct PidFd(pub(crate) Rc<Process>);

impl PidFd {
    /// The process, unless it has been reaped.
    pub(crate) fn process(&self) -> crate::abi::Result<Rc<Process>> {
        self.0.system.process(self.0.pid)
    }
}

impl File for PidFd {
    fn name(&self) -> PathBuf {
        "anon_inode:[pidfd]".into()
    }

    fn events(&self) -> Option<i32> {
        Some(if self.0.has_exited.get() { READABLE } else { 0 })
    }

    fn watch(&self, _: i32, waker: &Waker) {
        self.0.exit_waiters.add(waker);
    }
}
