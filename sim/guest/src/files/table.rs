//! The descriptors of a process.

use super::Description;
use crate::abi::{OrErrno, Result, fail_if};
use std::collections::BTreeSet;
use std::rc::Rc;

#[derive(Clone)]
pub(crate) struct Slot {
    pub(crate) description: Rc<Description>,
    pub(crate) closes_on_exec: bool,
}

#[derive(Clone, Default)]
pub(crate) struct Descriptors {
    slots: Vec<Option<Slot>>,
    /// The empty ones among them.
    gaps: BTreeSet<i32>,
}

impl Descriptors {
    pub(crate) fn slot(&mut self, fd: i32) -> Result<&mut Slot> {
        self.slots.get_mut(fd as usize).and_then(Option::as_mut).or_errno(libc::EBADF)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (i32, &Slot)> {
        (0..).zip(&self.slots).filter_map(|(fd, slot)| Some((fd, slot.as_ref()?)))
    }

    /// The first one from `lowest` on that is not in use.
    pub(crate) fn free(&self, lowest: i32, limit: u64) -> Result<i32> {
        let fd = self.gaps.range(lowest..).next().copied().unwrap_or(lowest.max(self.slots.len() as i32));
        fail_if(fd as u64 >= limit, libc::EMFILE).map(|()| fd)
    }

    pub(crate) fn set(&mut self, fd: i32, description: Rc<Description>, closes_on_exec: bool) {
        self.gaps.extend(self.slots.len() as i32..fd);
        self.gaps.remove(&fd);
        self.slots.resize(self.slots.len().max(fd as usize + 1), None);
        self.slots[fd as usize] = Some(Slot { description, closes_on_exec });
    }

    pub(crate) fn take(&mut self, fd: i32) -> Option<Rc<Description>> {
        let slot = self.slots.get_mut(fd as usize)?.take()?;
        self.gaps.insert(fd);
        Some(slot.description)
    }
}
