//! What a caller that runs the target itself can do alongside a load: inject faults, observe nodes, check a history.

use crate::LoadError;
use crate::faults::FaultLog;
use crate::measurement::machines::Machine;
use parking_lot::Mutex;
use reports::model::{Judged, LoadDetail};
use reports::record::usage::Usage;
use std::sync::Arc;
use std::time::Instant;

/// Called at fixed points of [`run_with_hooks`](crate::run_with_hooks), on its thread. By default each does nothing.
pub trait Hooks {
    /// Whether faults will be injected. Only then is it measured what those of [`Started::faults`] cost.
    fn injects_faults(&self) -> bool {
        false
    }

    /// The users are ready, and the load is about to begin.
    ///
    /// # Errors
    /// Any error ends the run.
    fn begin(&mut self, _run: &Started) -> Result<(), LoadError> {
        Ok(())
    }

    /// CPUs that the target is using, if that is known. Called once a second.
    fn target_cpus(&self) -> Option<f64> {
        None
    }

    /// The machines that are to be observed in each step.
    #[doc(hidden)]
    fn machines(&self) -> Vec<Machine> {
        Vec::new()
    }

    /// The measured part of a step begins.
    #[doc(hidden)]
    fn begin_to_listen(&self) {}

    /// It has ended. Adds the calls between those machines.
    #[doc(hidden)]
    fn take_calls(&self, _usage: &mut Usage) {}

    /// The load is over: ends the faults, and heals the target.
    ///
    /// # Errors
    /// Any error ends the run.
    fn end(&mut self, _cancelled: bool) -> Result<(), LoadError> {
        Ok(())
    }

    /// The partition that holds a series of [`Workload::Metrics`](crate::Workload::Metrics). The cost of a fault is
    /// that of the partition that it hit hardest.
    fn partition(&self, _series: &str) -> u64 {
        0
    }

    /// Called last: what the caller's own checkers found, and why they could not finish, if so.
    fn check(&mut self) -> (Judged, Option<String>) {
        (Judged::default(), None)
    }
}

/// For a target that somebody else runs.
pub(super) struct NoHooks;

impl Hooks for NoHooks {}

/// A run that is about to begin. Clones share its report.
#[derive(Clone, Debug)]
pub struct Started {
    /// The time from which the report counts; in the future if the run waits for other shards.
    pub begin: Instant,
    /// A short word that no other run has.
    pub id: String,
    /// Where each fault is entered as it begins.
    pub faults: FaultLog,
    pub(super) detail: Arc<Mutex<LoadDetail>>,
}

impl Started {
    /// Adds observations to the report. Those made after the last step are dropped.
    pub fn record(&self, add: impl FnOnce(&mut LoadDetail)) {
        add(&mut self.detail.lock());
    }
}
