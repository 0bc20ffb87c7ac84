//! Where whoever injects faults says when they begin and end, and where users tell of their requests.

use super::impact::{Answered, Ledger};
use parking_lot::Mutex;
use reports::model::LoadFault;
use std::sync::Arc;
use std::time::Instant;

/// The faults of a run. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct FaultLog(Arc<Mutex<Ledger>>);

/// A fault that lasts until this is dropped.
#[derive(Debug)]
#[must_use = "dropping it ends the fault"]
pub struct ActiveFault {
    log: FaultLog,
    number: usize,
}

impl FaultLog {
    /// A fault begins now. `kind` is its name in a plan.
    pub fn begin(&self, kind: &str, nodes: Vec<String>) -> ActiveFault {
        let mut ledger = self.0.lock();
        ActiveFault { log: self.clone(), number: ledger.begin(kind, nodes, Instant::now()) }
    }

    pub(crate) fn observe(&self, answer: &Answered) {
        self.0.lock().observe(answer);
    }

    /// What each fault cost. `begin` is that of the load.
    pub(crate) fn costs(&self, begin: Instant) -> Vec<LoadFault> {
        self.0.lock().costs(begin)
    }
}

impl ActiveFault {
    /// Ends it at a time that has passed.
    pub fn ended_at(self, at: Instant) {
        self.log.0.lock().end(self.number, at);
    }
}

impl Drop for ActiveFault {
    fn drop(&mut self) {
        self.log.0.lock().end(self.number, Instant::now());
    }
}
