//! Who waits on which futex.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;
use std::task::Waker;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FutexKey {
    /// An address space and an address.
    Private(u64, u64),
    /// A shared object and an offset.
    Shared(u64, u64),
}

/// A futex, and a ticket for its queue.
type Place = (FutexKey, u64);

struct Waiter {
    /// `None` once it was woken.
    place: Cell<Option<Place>>,
    bitset: u32,
    waker: Waker,
}

#[derive(Default)]
pub(crate) struct Futexes {
    waiters: RefCell<BTreeMap<Place, Rc<Waiter>>>,
    tickets: Cell<u64>,
}

/// Leaves the queue when it is dropped.
pub(crate) struct Waiting<'a>(&'a Futexes, Rc<Waiter>);

impl Waiting<'_> {
    pub(crate) fn is_woken(&self) -> bool {
        self.1.place.get().is_none()
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        self.0.dequeue(&self.1);
    }
}

impl Futexes {
    pub(crate) fn wait(&self, key: FutexKey, bitset: u32, waker: Waker) -> Waiting<'_> {
        let waiter = Rc::new(Waiter { place: Cell::new(None), bitset, waker });
        self.enqueue(key, &waiter);
        Waiting(self, waiter)
    }

    fn enqueue(&self, key: FutexKey, waiter: &Rc<Waiter>) {
        let place = (key, self.tickets.replace(self.tickets.get() + 1));
        waiter.place.set(Some(place));
        self.waiters.borrow_mut().insert(place, waiter.clone());
    }

    fn dequeue(&self, waiter: &Waiter) {
        waiter.place.take().map(|place| self.waiters.borrow_mut().remove(&place));
    }

    /// Takes the longest waiting off a queue.
    fn take(&self, key: FutexKey, most: usize, bitset: u32) -> Vec<Rc<Waiter>> {
        let is_meant = |waiter: &&Rc<Waiter>| waiter.bitset & bitset != 0;
        let queue = (key, 0)..(key, u64::MAX);
        let taken: Vec<_> = self
            .waiters
            .borrow()
            .range(queue)
            .map(|(_, it)| it)
            .filter(is_meant)
            .take(most)
            .cloned()
            .collect();
        taken.iter().for_each(|waiter| self.dequeue(waiter));
        taken
    }

    pub(crate) fn wake(&self, key: FutexKey, most: usize, bitset: u32) -> usize {
        let woken = self.take(key, most, bitset);
        woken.iter().for_each(|waiter| waiter.waker.wake_by_ref());
        woken.len()
    }

    /// Shows the address of each waiter in a space. `None` if anybody waits in shared memory, which may be mapped there.
    pub(crate) fn with_words_in<T>(
        &self,
        space_id: u64,
        look: impl FnOnce(&mut dyn Iterator<Item = u64>) -> T,
    ) -> Option<T> {
        let waiters = self.waiters.borrow();
        if matches!(waiters.last_key_value(), Some(((FutexKey::Shared(..), _), _))) {
            return None;
        }
        let from_here = waiters.range((FutexKey::Private(space_id, 0), 0)..);
        Some(look(&mut from_here.map_while(|((key, _), _)| match *key {
            FutexKey::Private(id, address) if id == space_id => Some(address),
            _ => None,
        })))
    }

    pub(crate) fn requeue(&self, from: FutexKey, to: FutexKey, most: usize) -> usize {
        let moved = self.take(from, most, u32::MAX);
        moved.iter().for_each(|waiter| self.enqueue(to, waiter));
        moved.len()
    }
}
