//! Recording the histories of the workloads.

use super::context::{Context, Shared};
use crate::system::{Load, System};
use check::history::Outcome;
use reports::model::Timeline;
use seedstorm::Recorder;
use seedstorm_workloads::journal::{Call, Entry, Journal};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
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
        self.operations.iter().map(|recorder| in_order(recorder.history())).collect()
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

/// A client may have an answer and call again within one simulated instant, and checkers take two operations that meet
/// in an instant for concurrent. So the second begins a nanosecond later, unless that would put it after a third.
pub(super) fn in_order(mut history: Vec<Entry>) -> Vec<Entry> {
    let mut ends = Vec::from_iter(history.iter().filter_map(|it| it.end_ns));
    ends.sort_unstable();
    let is_only_end = |ns: u64| ends.get(ends.partition_point(|end| *end < ns) + 1) != Some(&ns);
    let mut last_ends = BTreeMap::new();
    for entry in &mut history {
        let before = last_ends.insert(entry.client, entry.end_ns).flatten();
        entry.begin_ns += u64::from(before == Some(entry.begin_ns) && is_only_end(entry.begin_ns));
    }
    history
}

/// A stage takes every success for a write, and no failure. What a fault cost is measured by the true ones.
pub(super) fn mark_writes(timeline: &mut Timeline, histories: &[Vec<Entry>]) {
    let writes = histories.iter().flatten().filter(|operation| operation.call.is_write());
    let begins: BTreeSet<u64> = writes.map(|write| write.begin_ns).collect();
    for dot in &mut timeline.operations {
        let at_ns = (dot.at_seconds * 1e9).round() as u64;
        dot.write = begins.range(at_ns..=at_ns + 1).next().is_some();
    }
}
