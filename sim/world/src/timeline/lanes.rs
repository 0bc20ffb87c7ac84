//! What a scenario adds to its timeline while it runs.

use super::raft;
use crate::plan::Fault;
use check::observation::Step;
use guest::masking::Mask;
use parking_lot::{Mutex, MutexGuard};
use rt::sim::World;
use rt::sim::acts::Acts;
use seedstorm_story::compat::{TRIGGER, moment_words};
use std::net::IpAddr;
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
    pub(super) begun: Vec<BegunFault>,
    /// The settings and the moment of the aimed fault that begins next.
    aimed: Option<(String, String)>,
    pub(super) seen: Seen,
    /// A line for each operation.
    pub(super) history: Vec<String>,
}

/// What only the simulation's thread can see, at the end of a run.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) acts: Acts,
    pub(super) mask: Mask,
    pub(super) hosts: Vec<(String, IpAddr)>,
    /// The machines that are under test.
    pub(super) placed: Vec<String>,
}

/// A fault that the nemesis has begun to carry out.
pub(super) struct BegunFault {
    pub(super) kind: &'static str,
    pub(super) at_ns: u64,
    pub(super) machines: Vec<String>,
    /// As JSON.
    pub(super) settings: String,
    pub(super) moment: Option<String>,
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

    /// The moment of an aimed fault has come: `what` has happened.
    pub(crate) fn note_aim(&self, fault: &Fault, what: &str) {
        self.note(format!("{TRIGGER}{what}"));
        if is_recording() {
            self.added().aimed = Some((settings(fault), moment_words(what)));
        }
    }

    /// The nemesis begins to carry out a fault on these machines.
    pub(crate) fn note_fault(&self, fault: &Fault, machines: &[String], at_ns: u64) {
        if is_recording() {
            let mut added = self.added();
            let (aimed, moment) = added.aimed.take().unzip();
            let (kind, settings) = (fault.kind.name(), aimed.unwrap_or_else(|| settings(fault)));
            added.begun.push(BegunFault { kind, at_ns, machines: machines.to_vec(), settings, moment });
        }
    }

    /// Takes what the run's facts need from its world. `placed` gives the machines that are under test.
    pub(crate) fn note_end(&self, world: &World, placed: impl FnOnce() -> Vec<String>) {
        if world.is_recording() {
            let seen = Seen {
                acts: world.acts(),
                mask: Mask::of_this_run(),
                hosts: world.hosts(),
                placed: placed(),
            };
            // A thread that was halted may have kept the lock.
            if let Some(mut added) = self.0.try_lock() {
                added.seen = seen;
            }
        }
    }

    /// The lines of the operations that [`super::record`] is about to get.
    pub(crate) fn note_history(&self, lines: &[String]) {
        self.added().history = lines.to_vec();
    }

    pub(super) fn added(&self) -> MutexGuard<'_, Added> {
        self.0.lock()
    }
}

fn settings(fault: &Fault) -> String {
    serde_json::to_string(fault).unwrap_or_default()
}

fn is_recording() -> bool {
    rt::sim::with_current(World::is_recording).unwrap_or(false)
}
