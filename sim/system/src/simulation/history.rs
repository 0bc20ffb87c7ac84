//! Recording the workload's history.

use super::context::Context;
use check::history::Outcome;
use reports::model::Timeline;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use serde_json::Value;
use std::collections::BTreeSet;

impl Journal for Context {
    fn invoke(&self, process: u32, call: Call) -> u64 {
        self.operations.call(process, call)
    }

    fn complete(&self, id: u64, mut outcome: Outcome<Value>) {
        if let Outcome::Rejected(reason) | Outcome::Unknown(reason) = &mut outcome {
            *reason = self.system.secrets.hide(reason);
        }
        self.operations.answer(id, outcome);
    }

    fn redirect(&self, id: u64, machine: &str) {
        self.operations.amend(id, |call| call.node = Some(machine.to_owned()));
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
