//! Cluster-specific facts collected at the end of a simulation.

use super::availability::Answers;
use super::everywhere;
use super::latency::Latency;
use super::watch::{Found, Observations};
use crate::scenario::workload::{OperationSpan, Workload};
use crate::scenario::{Chores, Knobs, machine_names};
use check::{LivenessFacts, RollbackFacts, RuinFacts};
use parking_lot::Mutex;
use seedstorm::Finding;
use seedstorm::phases::Course;
use std::sync::Arc;
use std::time::Duration;

/// What those outside hear of a run that does not come to its end.
#[derive(Clone, Default)]
pub(crate) struct Left {
    pub(crate) found: Found,
    /// As far as they are known. Nothing if it hangs, or ended before anything was placed.
    pub(crate) facts: Arc<Mutex<Option<Facts>>>,
}

/// What checkers found while the run went on. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Notes(Arc<Mutex<Vec<Finding>>>);

impl Notes {
    /// Only the first finding of each checker is kept: the others follow from it.
    pub(crate) fn add(&self, checker: &str, evidence: String) {
        let mut found = self.0.lock();
        if found.iter().all(|finding| finding.judge.as_deref() != Some(checker)) {
            found.push(Finding::of(checker, None, evidence));
        }
    }

    pub(crate) fn all(&self) -> Vec<Finding> {
        self.0.lock().clone()
    }
}

pub(crate) struct Facts {
    pub(crate) notes: Notes,
    /// What each node answered of each partition.
    pub(crate) everywhere: everywhere::Answers,
    pub(crate) chores: Chores,
    pub(crate) operations: Vec<OperationSpan>,
    pub(crate) system: Arc<dyn Workload>,
    pub(crate) observations: Observations,
    pub(crate) course: Course,
    pub(crate) liveness: Option<LivenessFacts>,
    /// Why what is stored could not be read from a back-up, where that was wanted.
    pub(crate) unrestored: Option<String>,
    /// What was found after damage beyond what is survived, if the plan holds such.
    pub(crate) ruin: Option<RuinFacts>,
    pub(crate) rollbacks: Vec<RollbackFacts>,
    /// What nodes answered beside hostile clients, if nothing else was wrong.
    pub(crate) served: Answers,
    /// How long that took at those under attack.
    pub(crate) latency: Option<Latency>,
    /// What nodes took for damaged and set aside: machines and files.
    pub(crate) aside: Vec<(String, String)>,
    /// The cluster's machines.
    pub(crate) machines: Vec<String>,
    /// The most that each of them may hold in memory, if the plan says it.
    pub(crate) memory_limit: Option<u64>,
    /// How much longer than usual everything takes that is counted in ticks.
    pub(crate) pace: u32,
    /// Writes may be refused for long without any fault: nodes spoke an older format at first, which some systems take
    /// none in.
    pub(crate) may_refuse: bool,
    /// Groups may move without any fault: regions want them elsewhere.
    pub(crate) may_move: bool,
    /// Mean pause between two operations of all clients together.
    pub(crate) pause: Duration,
}

impl Facts {
    pub(crate) fn nothing_yet(system: Arc<dyn Workload>, knobs: &Knobs, notes: Notes) -> Self {
        Facts {
            notes,
            everywhere: everywhere::Answers::default(),
            chores: Chores::of(&knobs.values),
            operations: Vec::new(),
            system,
            observations: Observations::default(),
            course: Course::default(),
            liveness: None,
            unrestored: None,
            ruin: None,
            rollbacks: Vec::new(),
            served: Answers::new(),
            latency: None,
            aside: Vec::new(),
            machines: machine_names(knobs.cluster.workers),
            memory_limit: knobs.memory_bytes(),
            pace: knobs.pace(),
            may_refuse: knobs.first_format() < replica::format::FORMAT,
            may_move: knobs.cluster.regions.is_some(),
            pause: knobs.pause() / u32::try_from(knobs.cluster.clients).unwrap_or(1).max(1),
        }
    }
}
