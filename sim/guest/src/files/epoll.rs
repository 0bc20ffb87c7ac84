//! epoll. As in Linux, a file that wakes its entry puts it on a list, and a wait looks only at that list.

use super::exclusive::{Contests, Rival};
use super::{Description, File, READABLE, when};
use crate::abi::{OrErrno, Result, fail, fail_if};
use crate::waiters::Waiters;
use libc::*;
use parking_lot::Mutex;
use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::rc::{Rc, Weak};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::Relaxed};
use std::task::{Wake, Waker};

/// A descriptor, and the description that it stood for.
type Key = (i32, u64);

#[derive(Default)]
struct Candidates {
    list: Mutex<VecDeque<Key>>,
    waiters: Waiters,
    /// Threads in `epoll_wait`.
    sleepers: AtomicU32,
}

/// A thread is in `epoll_wait` for as long as it holds this.
pub(crate) struct Sleeper<'a>(&'a AtomicU32);

impl Drop for Sleeper<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Relaxed);
    }
}

struct Bell {
    key: Key,
    is_listed: AtomicBool,
    candidates: std::sync::Weak<Candidates>,
    /// With `EPOLLEXCLUSIVE`.
    rival: Mutex<Option<Rival>>,
}

impl Bell {
    fn list(&self) {
        if let Some(candidates) = self.candidates.upgrade().filter(|_| !self.is_listed.swap(true, Relaxed)) {
            candidates.list.lock().push_back(self.key);
            candidates.waiters.wake();
        }
    }
}

impl Wake for Bell {
    fn wake(self: Arc<Self>) {
        if let Some(rival) = self.rival.lock().as_mut().filter(|_| !self.is_listed.load(Relaxed)) {
            rival.ring(self.candidates.upgrade().is_some_and(|it| it.sleepers.load(Relaxed) > 0));
        }
        self.list();
    }
}

struct Entry {
    description: Weak<Description>,
    /// `None` after its one shot.
    events: Option<i32>,
    data: u64,
    bell: Arc<Bell>,
    /// It was removed, and is kept for its bell: the file may hold that for long, and event loops add the same
    /// descriptor again and again.
    is_removed: bool,
}

impl Entry {
    /// What it has to report. It is listed again at the next event.
    fn check(&self) -> i32 {
        let live = self.description.upgrade().zip(self.events).filter(|_| !self.is_removed);
        let ready = live.as_ref().map_or(0, |(description, events)| description.ready(*events));
        self.bell.is_listed.store(false, Relaxed);
        live.inspect(|(description, events)| description.file.watch(*events, &self.bell.clone().into()));
        if self.bell.rival.lock().as_mut().is_some_and(Rival::rearm) { 0 } else { ready }
    }
}

/// A descriptor, the id of its description, and its events and its data.
pub(crate) type Registration = (i32, u64, (i32, u64));

#[derive(Default)]
pub(crate) struct Epoll {
    entries: RefCell<BTreeMap<Key, Entry>>,
    candidates: Arc<Candidates>,
}

impl Epoll {
    /// What it watches: each description with its events and its data.
    pub(crate) fn interests(&self) -> Vec<(Rc<Description>, i32, u64)> {
        let entries = self.entries.borrow();
        let live = entries.values().filter(|entry| !entry.is_removed);
        live.filter_map(|entry| Some((entry.description.upgrade()?, entry.events?, entry.data))).collect()
    }

    /// The same by descriptors. `None` if an entry has had its one shot.
    pub(crate) fn registrations(&self) -> Option<Vec<Registration>> {
        let entries = self.entries.borrow();
        let live = entries.iter().filter(|(_, it)| !it.is_removed && it.description.strong_count() > 0);
        live.map(|(&(fd, id), entry)| Some((fd, id, (entry.events?, entry.data)))).collect()
    }

    pub(crate) fn control(
        &self,
        operation: i32,
        fd: i32,
        file: &Rc<Description>,
        (events, data): (i32, u64),
        contests: &Contests,
    ) -> Result<()> {
        const BESIDE_EXCLUSIVE: i32 = EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET;
        let is_exclusive = events & EPOLLEXCLUSIVE != 0;
        let may_be_exclusive = operation == EPOLL_CTL_ADD
            && events & !BESIDE_EXCLUSIVE == EPOLLEXCLUSIVE
            && file.downcast::<Epoll>().is_none();
        fail_if(file.file.events().is_none(), EPERM)?;
        fail_if(file.downcast::<Epoll>().is_some_and(|inner| std::ptr::eq(inner, self)), EINVAL)?;
        fail_if(is_exclusive && !may_be_exclusive, EINVAL)?;
        fail_if(operation == EPOLL_CTL_ADD && self.is_within(file), ELOOP)?;
        let (key, mut entries) = ((fd, file.id), self.entries.borrow_mut());
        let closed = entries.range((fd, 0)..key).filter(|(_, entry)| entry.description.strong_count() == 0);
        for closed in closed.map(|(key, _)| *key).collect::<Vec<_>>() {
            entries.remove(&closed);
        }
        let entry = match operation {
            EPOLL_CTL_ADD => {
                let bell = Arc::new(Bell {
                    key,
                    is_listed: false.into(),
                    candidates: Arc::downgrade(&self.candidates),
                    rival: Mutex::default(),
                });
                let new =
                    Entry { description: Rc::downgrade(file), events: None, data, bell, is_removed: true };
                Some(entries.entry(key).or_insert(new)).filter(|entry| entry.is_removed).or_errno(EEXIST)?
            }
            EPOLL_CTL_MOD | EPOLL_CTL_DEL => {
                entries.get_mut(&key).filter(|entry| !entry.is_removed).or_errno(ENOENT)?
            }
            _ => return fail(EINVAL),
        };
        fail_if(operation == EPOLL_CTL_MOD && entry.bell.rival.lock().is_some(), EINVAL)?;
        *entry.bell.rival.lock() = is_exclusive.then(|| contests.enter(file.id, events & !EPOLLET));
        (entry.events, entry.data, entry.is_removed) = (Some(events), data, operation == EPOLL_CTL_DEL);
        entry.bell.list();
        Ok(())
    }

    pub(crate) fn sleeper(&self) -> Sleeper<'_> {
        self.candidates.sleepers.fetch_add(1, Relaxed);
        Sleeper(&self.candidates.sleepers)
    }

    /// True only if it has nothing to report.
    pub(crate) fn is_idle(&self) -> bool {
        self.candidates.list.lock().is_empty()
    }

    fn is_within(&self, file: &Description) -> bool {
        let holds = |entry: &Entry| {
            !entry.is_removed && entry.description.upgrade().is_some_and(|it| self.is_within(&it))
        };
        file.downcast::<Epoll>()
            .is_some_and(|other| std::ptr::eq(other, self) || other.entries.borrow().values().any(holds))
    }

    /// The first candidate that has something to report, taken off the list.
    fn next(&self) -> Option<(Key, i32)> {
        let mut listed = std::iter::from_fn(|| self.candidates.list.lock().pop_front());
        listed.find_map(|key| {
            Some((key, self.entries.borrow().get(&key)?.check())).filter(|(_, ready)| *ready != 0)
        })
    }

    /// Events with their data.
    pub(crate) fn collect(&self, most: usize) -> Vec<(i32, u64)> {
        let ready: Vec<_> = std::iter::from_fn(|| self.next()).take(most).collect();
        let mut entries = self.entries.borrow_mut();
        let report = |(key, ready)| {
            let entry: &mut Entry = entries.get_mut(&key)?;
            match entry.events? {
                events if events & EPOLLONESHOT != 0 => entry.events = None,
                events if events & EPOLLET == 0 => entry.bell.list(),
                _ => {}
            }
            Some((ready, entry.data))
        };
        ready.into_iter().filter_map(report).collect()
    }
}

impl File for Epoll {
    fn name(&self) -> PathBuf {
        "anon_inode:[eventpoll]".into()
    }

    fn events(&self) -> Option<i32> {
        let next = self.next().inspect(|(key, _)| {
            self.entries.borrow()[key].bell.is_listed.store(true, Relaxed);
            self.candidates.list.lock().push_front(*key);
        });
        Some(when(next.is_some(), READABLE))
    }

    fn watch(&self, _: i32, waker: &Waker) {
        self.candidates.waiters.add(waker);
    }
}
