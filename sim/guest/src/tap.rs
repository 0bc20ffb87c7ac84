//! A tap on the changes that programs are about to make to their disks. It may have the calling thread wait. Another
//! tap sees the locks that they try to take, and may refuse one. Locks in memory cannot be seen, but they can be made fair.

use crate::abi::Result;
use crate::tasks::Thread;
use crate::trigger::Deed;
use kernel::machine::MachineId;
use seedstorm_plan::model;
use std::cell::{Cell, RefCell};
use std::path::{Path, PathBuf};
use std::sync::Weak;

/// Between two looks at whether a thread may go on.
const GLANCE_NS: u64 = 1_000_000;

/// The thread waits for as long as somebody holds what this gives.
pub type Tap = Box<dyn Fn(MachineId, model::Deed, &Path) -> Weak<()>>;

/// It gets the thread, the first byte of an exclusive lock, and the file. True if the lock is to count as taken.
pub type LockTap = Box<dyn Fn(MachineId, i32, u64, &dyn Fn() -> PathBuf) -> bool>;

thread_local! {
    static TAP: RefCell<Option<Tap>> = const { RefCell::new(None) };
    static LOCK_TAP: RefCell<Option<LockTap>> = const { RefCell::new(None) };
    static ARE_LOCKS_FAIR: Cell<bool> = const { Cell::new(false) };
}

/// Replaces the tap of this run. One that holds nothing changes nothing in it.
pub fn set(tap: Option<Tap>) {
    TAP.set(tap);
}

/// The same for the tap on locks.
pub fn set_for_locks(tap: Option<LockTap>) {
    LOCK_TAP.set(tap);
}

/// While locks are fair, a thread that wakes another from a futex stands still for a moment. So it cannot take a lock again
/// before the thread that has waited for it.
pub fn set_fair_locks(are_fair: bool) {
    ARE_LOCKS_FAIR.set(are_fair);
}

pub(crate) fn are_locks_fair() -> bool {
    ARE_LOCKS_FAIR.get()
}

impl Thread {
    /// Lets the threads that it has woken go first, if locks are fair. Returns their count.
    pub(crate) async fn yield_to(&self, woken_threads: usize) -> usize {
        if woken_threads > 0 && are_locks_fair() {
            self.system.clock.sleep(GLANCE_NS).await;
        }
        woken_threads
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
        while hold.as_ref().is_some_and(|hold| hold.strong_count() > 0) {
            self.system.clock.sleep(GLANCE_NS).await;
        }
        Ok(())
    }
}
