//! What a scenario adds to its timeline while it runs.

use super::raft;
use check::observation::Step;
use parking_lot::{Mutex, MutexGuard};
use std::sync::Arc;

/// Adds to the timeline of a run; see [`crate::Stage::timeline`]. Clones share it, so hand one to each machine.
///
/// An entry goes into the lane of the machine whose task calls. It takes no simulated time and draws no randomness: a run is
/// the same with it and without.
#[derive(Clone, Default)]
pub struct Lanes(Arc<Mutex<Added>>);

#[derive(Default)]
pub(super) struct Added {
    pub(super) notes: Vec<Note>,
    pub(super) steps: Vec<ReplicaStep>,
    pub(super) faults: Vec<ScriptedFault>,
}

pub(super) struct Note {
    pub(super) at_ns: u64,
    /// 0: the scenario itself.
    pub(super) machine: u16,
    pub(super) text: String,
}

pub(super) struct ReplicaStep {
    pub(super) at_ns: u64,
    pub(super) machine: u16,
    pub(super) group: u64,
    pub(super) step: Step,
}

/// A fault that the scenario injected itself.
pub(super) struct ScriptedFault {
    pub(super) kind: &'static str,
    pub(super) machines: Vec<String>,
    pub(super) from_ns: u64,
    pub(super) to_ns: Option<u64>,
}

impl Lanes {
    /// Marks this moment with a text.
    pub fn note(&self, text: impl Into<String>) {
        if let Some((machine, at_ns)) = rt::sim::whereabouts().filter(|_| is_recording()) {
            self.added().notes.push(Note { at_ns, machine, text: text.into() });
        }
    }

    /// This machine's replica of a Raft group has taken a step. The timeline draws its term, log and leadership, and the
    /// debugger prints them.
    pub fn raft(&self, group: u64, step: Step) {
        // A report names the leaders even where no event is kept.
        let is_kept = raft::changes_role(&step) || is_recording();
        if let Some((machine, at_ns)) = rt::sim::whereabouts().filter(|_| is_kept) {
            self.added().steps.push(ReplicaStep { at_ns, machine, group, step });
        }
    }

    /// A line for each replica as it is now. `machines` are the names of all machines, in the order of their numbers.
    pub fn replicas(&self, machines: &[String]) -> Vec<String> {
        raft::lines(&self.added().steps, machines)
    }

    pub(crate) fn begin_fault(&self, kind: &'static str, machines: &[&str], from_ns: u64) {
        let machines = machines.iter().map(|name| (*name).to_owned()).collect();
        self.added().faults.push(ScriptedFault { kind, machines, from_ns, to_ns: None });
    }

    /// Ends the scripted faults that hit `machine` alone, or all of them.
    pub(crate) fn end_faults(&self, machine: Option<&str>, to_ns: u64) {
        for fault in &mut self.added().faults {
            if machine.is_none_or(|machine| fault.machines == [machine]) {
                fault.to_ns.get_or_insert(to_ns);
            }
        }
    }

    pub(super) fn added(&self) -> MutexGuard<'_, Added> {
        self.0.lock()
    }
}

fn is_recording() -> bool {
    rt::sim::with_current(rt::sim::World::is_recording).unwrap_or(false)
}
