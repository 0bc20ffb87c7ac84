//! The function of a program's own from which a thread has made its system call. The thread is not disturbed.

use super::native::Stacks;
use super::runtimes::python_of;
use crate::stalls::Python;
use crate::tasks::Thread;
use std::collections::BTreeMap;

#[derive(Default)]
pub(crate) struct Places {
    stacks: Stacks,
    /// By the id of an address space.
    interpreters: BTreeMap<u64, Option<Python>>,
}

impl Places {
    /// `None` in a program without symbols, and in code that a runtime has compiled.
    pub(crate) fn of(&mut self, thread: &Thread) -> Option<String> {
        let space = thread.space();
        if let Some(python) = self.interpreters.entry(space.id).or_insert_with(|| python_of(&space)) {
            return python.own_caller(thread.memory(), thread.registers.borrow()[libc::REG_RSP]);
        }
        let (mut frames, own) = self.stacks.of(thread, false);
        Some(frames.swap_remove(own?))
    }
}
