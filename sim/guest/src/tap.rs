//! A tap on the changes that programs are about to make to their disks, and one on their reads. Both may have the calling
//! thread wait. Another tap sees the locks that they try to take, and may refuse one. Locks in memory cannot be seen, but
//! they can be made fair.

use crate::abi::Result;
use crate::tasks::Thread;
use crate::trigger::Deed;
use kernel::machine::MachineId;
use seedstorm_plan::model;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Weak;

/// Between two looks at whether a thread may go on.
pub(crate) const GLANCE_NS: u64 = 1_000_000;
/// A thread that is woken may need the interpreter's global lock too. Python hands that over after 5 ms, and Ruby after
/// 100 ms.
const HEAD_START_NS: u64 = 120_000_000;

/// The thread waits for as long as somebody holds what this gives.
pub type Tap = Box<dyn Fn(MachineId, model::Deed, &Path) -> Weak<()>>;

/// It gets the thread, the first byte of an exclusive lock, and the file. True if the lock is to count as taken.
pub type LockTap = Box<dyn Fn(MachineId, i32, u64, &dyn Fn() -> PathBuf) -> bool>;

/// It gets the thread, the first byte of a shared lock or `None` if the file has just been opened, and the file.
#[doc(hidden)]
pub type ReadTap = Box<dyn Fn(MachineId, i32, Option<u64>, &dyn Fn() -> PathBuf) -> ReadFate>;

/// What a [`ReadTap`] does to a read.
#[doc(hidden)]
pub enum ReadFate {
    /// Nothing.
    Pass,
    /// The thread stands still for as long as this has an owner.
    Hold(Weak<()>),
    /// Its lock seems to be taken.
    Refuse,
}

/// See [`make_locks_fair`].
struct Handover {
    machine: MachineId,
    began_waiting_ns: Range<u64>,
    until_ns: u64,
    /// Each is noted when its wait ends.
    favoured_threads: BTreeSet<i32>,
    /// How many waits of those threads have ended.
    wakings: u64,
}

thread_local! {
    static TAP: RefCell<Option<Tap>> = const { RefCell::new(None) };
    static LOCK_TAP: RefCell<Option<LockTap>> = const { RefCell::new(None) };
    static READ_TAP: RefCell<Option<ReadTap>> = const { RefCell::new(None) };
    static HANDOVER: RefCell<Option<Handover>> = const { RefCell::new(None) };
}

/// Replaces the tap of this run. One that holds nothing changes nothing in it.
pub fn set(tap: Option<Tap>) {
    TAP.set(tap);
}

/// The same for the tap on locks.
pub fn set_for_locks(tap: Option<LockTap>) {
    LOCK_TAP.set(tap);
}

/// The same for the tap on reads. It also ends the time of fair locks, which would otherwise outlast its run.
#[doc(hidden)]
pub fn set_for_reads(tap: Option<ReadTap>) {
    READ_TAP.set(tap);
    HANDOVER.set(None);
}

/// Favours the threads of a machine that still wait for a futex, and have begun that within `began_waiting_ns`. Until
/// `until_ns`, any other thread there stands still after it has woken one of them. So it cannot take a lock again
/// before the thread that has waited for it.
#[doc(hidden)]
pub fn make_locks_fair(machine: MachineId, began_waiting_ns: Range<u64>, until_ns: u64) {
    HANDOVER.set(Some(Handover {
        machine,
        began_waiting_ns,
        until_ns,
        favoured_threads: BTreeSet::new(),
        wakings: 0,
    }));
}

impl Thread {
    /// `None` unless the locks of its machine are fair.
    fn with_handover<T>(&self, look: impl FnOnce(&mut Handover) -> T) -> Option<T> {
        let is_in_force = |handover: &&mut Handover| {
            handover.machine == self.system.machine && self.system.world.now_ns() < handover.until_ns
        };
        HANDOVER.with_borrow_mut(|handover| handover.as_mut().filter(is_in_force).map(look))
    }

    /// After a wait for a futex.
    pub(crate) fn note_a_wait(&self, began_ns: u64) {
        self.with_handover(|handover| {
            if handover.began_waiting_ns.contains(&began_ns) {
                handover.favoured_threads.insert(self.tid());
            }
            handover.wakings += u64::from(handover.favoured_threads.contains(&self.tid()));
        });
    }

    pub(crate) fn yields_to_waiters(&self) -> bool {
        self.with_handover(|handover| !handover.favoured_threads.contains(&self.tid())).unwrap_or(false)
    }

    /// Lets the threads that it has woken go first, if one of them is favoured. Returns their count.
    pub(crate) async fn yield_to(&self, woken_threads: usize) -> usize {
        if woken_threads > 0 && self.yields_to_waiters() {
            let wakings = || self.with_handover(|handover| handover.wakings);
            let before = wakings();
            self.system.clock.sleep(GLANCE_NS).await;
            if wakings() > before {
                self.system.clock.sleep(HEAD_START_NS).await;
            }
        }
        woken_threads
    }

    /// When it has opened a file to read it, or before it takes a shared lock from the byte `lock_start` on. False if that
    /// lock is refused.
    pub(crate) async fn pass_the_read_tap(
        &self,
        lock_start: Option<u64>,
        path: impl Fn() -> PathBuf,
    ) -> bool {
        match READ_TAP
            .with_borrow(|tap| Some(tap.as_ref()?(self.system.machine, self.tid(), lock_start, &path)))
        {
            Some(ReadFate::Refuse) => return false,
            Some(ReadFate::Hold(hold)) => self.wait_while_held(Some(hold)).await,
            Some(ReadFate::Pass) | None => {}
        }
        true
    }

    pub(crate) fn is_refused_a_lock(&self, start: u64, path: &dyn Fn() -> PathBuf) -> bool {
        LOCK_TAP.with_borrow(|tap| {
            tap.as_ref().is_some_and(|tap| tap(self.system.machine, self.tid(), start, path))
        })
    }

    pub(crate) async fn pass_the_tap(&self, deed: Deed, paths: impl FnOnce() -> Vec<PathBuf>) -> Result<()> {
        let hold =
            TAP.with_borrow(|tap| Some(tap.as_ref()?(self.system.machine, deed.on_disk(), &paths().pop()?)));
        self.obey().await?;
        self.wait_while_held(hold).await;
        Ok(())
    }

    async fn wait_while_held(&self, hold: Option<Weak<()>>) {
        while hold.as_ref().is_some_and(|hold| hold.strong_count() > 0) {
            self.system.clock.sleep(GLANCE_NS).await;
        }
    }
}
