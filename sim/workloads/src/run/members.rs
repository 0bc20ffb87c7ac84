//! Which of a workload's machines are members now.

use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;

/// For a system whose members come and go; see [`crate::Run::follow`]. Clones share it.
#[derive(Clone, Default)]
pub struct Members(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    absent: BTreeSet<String>,
    changes: u32,
}

impl Members {
    /// All machines but those of these names are members from now on.
    pub fn set_absent(&self, names: impl IntoIterator<Item = String>) {
        let (absent, state) = (BTreeSet::from_iter(names), &mut *self.0.lock());
        state.changes += u32::from(absent != state.absent);
        state.absent = absent;
    }

    pub(super) fn has(&self, name: &str) -> bool {
        !self.0.lock().absent.contains(name)
    }

    pub(super) fn changes(&self) -> u32 {
        self.0.lock().changes
    }
}
