//! Recording the histories of the workloads.

use super::context::{Context, Shared};
use crate::system::{Load, System};
use check::history::Outcome;
use reports::model::Timeline;
use seedstorm::Recorder;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// That of one workload.
#[derive(Clone)]
pub(super) struct History {
    operations: Recorder<Call, Value>,
    system: Arc<System>,
    shared: Arc<Shared>,
}

impl Context {
    pub(super) fn history(&self, load: &Load) -> History {
        History {
            operations: self.operations[load.index].clone(),
            system: self.system.clone(),
            shared: self.shared.clone(),
        }
    }

    pub(super) fn histories(&self) -> Vec<Vec<Entry>> {
        self.operations.iter().map(Recorder::history).collect()
    }
}

impl History {
    fn hide(&self, text: &str) -> String {
        self.shared.notes.lock().outputs.secrets(&self.system).hide(text)
    }
}

impl Journal for History {
    fn invoke(&self, process: u32, mut call: Call) -> u64 {
        if call.f.contains('/') {
            call.f = self.hide(&call.f);
        }
        self.operations.call(process, call)
    }

    fn complete(&self, id: u64, mut outcome: Outcome<Value>) {
        if let Outcome::Rejected(reason) | Outcome::Unknown(reason) = &mut outcome {
            *reason = self.hide(reason);
        }
        self.operations.answer(id, outcome);
    }

    fn redirect(&self, id: u64, machine: &str) {
        self.operations.amend(id, |call| call.node = Some(machine.to_owned()));
    }
}

/// A stage takes every success for a write, and no failure. What a fault cost is measured by the true ones.
pub(super) fn mark_writes(timeline: &mut Timeline, histories: &[Vec<Entry>]) {
    let writes = histories.iter().flatten().filter(|operation| operation.call.is_write());
    let begins: BTreeSet<u64> = writes.map(|write| write.begin_ns).collect();
    for dot in &mut timeline.operations {
        dot.write = begins.contains(&((dot.at_seconds * 1e9).round() as u64));
    }
}
