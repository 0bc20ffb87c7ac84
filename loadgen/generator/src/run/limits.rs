//! What a run does about its limits, and says of them. Leaves out checking a step, which is `measurement::step`.

use super::steps::{Load, SECOND};
use crate::options::Plan;
use crate::schedule::Schedule;
use crate::{LoadError, Options};
use reports::knee::knees;
use reports::model::{LoadReport, LoadStep, Validity};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// How soon the end of a closed loop with a count is seen.
const GLANCE: Duration = Duration::from_millis(5);

/// Adds to a report what follows from its steps and the options.
pub(super) fn conclude(mut load: LoadReport, plan: &Plan) -> LoadReport {
    load.slo = plan.slo.overall();
    load.aborted = is_aborted(&load.steps, &plan.options);
    if plan.options.knee {
        load.knees = knees(&load);
    }
    load
}

/// Does the run end with the last of these steps, because that has breached?
pub(super) fn is_aborted(steps: &[LoadStep], options: &Options) -> bool {
    options.abort_on_breach
        && steps.last().is_some_and(|step| step.validity == Validity::Valid && !step.carried)
}

impl Load<'_> {
    /// Waits for the end of the measured part; with `abort_on_breach`, cuts it short once a breach is certain.
    pub(super) fn watch_measured(&mut self, schedule: &Schedule) -> Result<(), LoadError> {
        if self.plan.ends_by_count() {
            return self.watch_count();
        }
        if !self.plan.options.abort_on_breach {
            return self.watch_until(self.measured.end);
        }
        let planned = (schedule.mean() * schedule.measured().as_secs_f64()).ceil() as u64;
        while !self.is_cancelled() && Instant::now() + SECOND < self.measured.end {
            self.watch_until(Instant::now() + SECOND)?;
            let failed = self.recorder.so_far(|step| step.failures.values().sum());
            let slow = |us: u64| self.recorder.so_far(|step| step.intended.at_least(us));
            if self.plan.slo.is_budget_spent(planned, failed, slow) {
                self.emission.is_cut_short.store(true, Ordering::Relaxed);
                self.measured.end = Instant::now();
            }
        }
        self.watch_until(self.measured.end)
    }

    /// The measured part ends with the last ticket.
    fn watch_count(&mut self) -> Result<(), LoadError> {
        while !self.is_cancelled() && Instant::now() < self.measured.end {
            self.watch_until(Instant::now() + GLANCE)?;
            self.measured.end = self.source.exhausted_at().unwrap_or(self.measured.end);
        }
        Ok(())
    }
}
