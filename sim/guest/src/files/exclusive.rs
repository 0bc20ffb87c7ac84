//! `EPOLLEXCLUSIVE`: of the epolls that watch one file, an event goes to the first in which a thread sleeps, and to
//! those before it. The file wakes them all in turn, and each finds out here whether one before it has taken the event.

use parking_lot::Mutex;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

/// A description, and the events that are wanted of it.
type Key = (u64, i32);

#[derive(Default)]
struct Tally {
    /// Events that woke a sleeper.
    taken: u64,
    /// All that were reported.
    reported: u64,
    /// Nobody takes an event for itself any more.
    is_off: bool,
}

/// The files that a process and its relatives watch exclusively.
#[derive(Default)]
pub(crate) struct Contests {
    all: RefCell<BTreeMap<Key, Weak<Mutex<Tally>>>>,
}

impl Contests {
    pub(super) fn enter(&self, description: u64, events: i32) -> Rival {
        let mut all = self.all.borrow_mut();
        all.retain(|_, tally| tally.strong_count() > 0);
        let tally = all.get(&(description, events)).and_then(Weak::upgrade).unwrap_or_default();
        all.insert((description, events), Arc::downgrade(&tally));
        Rival { tally, taken_before: 0, outbid_at: None }
    }

    /// A thread that is stopped by a signal still seems to sleep in its epoll, and would take an event that it cannot
    /// serve. From then on all are woken, which `epoll_ctl(2)` allows.
    pub(crate) fn call_off(&self) {
        self.all.borrow().values().filter_map(Weak::upgrade).for_each(|tally| tally.lock().is_off = true);
    }
}

/// One epoll's part in a contest.
pub(super) struct Rival {
    tally: Arc<Mutex<Tally>>,
    /// When it last began to watch.
    taken_before: u64,
    /// The count of reported events, when it found its own taken.
    outbid_at: Option<u64>,
}

impl Rival {
    /// The file has woken it.
    pub(super) fn ring(&mut self, has_sleeper: bool) {
        let mut tally = self.tally.lock();
        if tally.taken > self.taken_before && !tally.is_off {
            self.outbid_at = Some(tally.reported);
        } else {
            tally.taken += u64::from(has_sleeper);
            tally.reported += 1;
        }
    }

    /// It begins to watch again. True if another has taken the event that woke it, and none has come since.
    pub(super) fn rearm(&mut self) -> bool {
        let tally = self.tally.lock();
        self.taken_before = tally.taken;
        self.outbid_at.take() == Some(tally.reported)
    }
}
