//! Recording the workload's history, and turning what its checker says into findings.

use super::context::{Context, Halt};
use crate::common::verdict::{Found, Review};
use check::history::Outcome;
use reports::model::Timeline;
use seedstorm::Finding;
use seedstorm_workloads::Workload;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use serde_json::Value;
use std::collections::BTreeSet;

impl Journal for Context {
    fn invoke(&self, process: u32, call: Call) -> u64 {
        self.operations.call(process, call)
    }

    fn complete(&self, id: u64, mut outcome: Outcome<Value>) {
        match &mut outcome {
            Outcome::Ok(_) => self.notes().successes += 1,
            Outcome::Rejected(reason) | Outcome::Unknown(reason) => {
                *reason = self.system.secrets.hide(reason);
            }
        }
        self.operations.answer(id, outcome);
    }
}

/// A stage takes every success for a write, and no failure. What a fault cost is measured by the true ones.
pub(super) fn mark_writes(timeline: &mut Timeline, history: &[Entry]) {
    let writes = history.iter().filter(|operation| operation.call.is_write());
    let begins: BTreeSet<u64> = writes.map(|write| write.begin_ns).collect();
    for dot in &mut timeline.operations {
        dot.write = begins.contains(&((dot.at_seconds * 1e9).round() as u64));
    }
}

impl Context {
    fn review<'a>(&self, workload: &'a Workload, history: &'a [Entry]) -> Review<'a> {
        Review { workload, history, final_reads_ns: self.notes().final_reads_ns, origin_ns: 0 }
    }

    pub(super) fn may_be_lagging(&self, workload: &Workload) -> bool {
        self.review(workload, &self.operations.history()).may_be_lagging()
    }

    /// Notes the findings. A history that is not `complete` lacks its final reads.
    pub(super) fn judge(&self, workload: &Workload, is_complete: bool) -> Result<(), Halt> {
        let (findings, doubt) = self.review(workload, &self.operations.history()).findings(is_complete);
        let notes = &mut *self.notes();
        for Found { checker, at_ns, evidence, window } in findings {
            notes.windows.insert(evidence.clone(), window);
            notes.findings.push(Finding::of(&checker, Some(at_ns), evidence));
        }
        doubt.map_or(Ok(()), |doubt| Err(Halt::Inconclusive(doubt)))
    }
}
