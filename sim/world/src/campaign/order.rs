//! A task as a worker gets it, and what the worker makes of it.

use super::record::Record;
use super::{Task, failure_files};
use crate::Plan;
use crate::evidence::Evidence;
use crate::scenario::{Keep, Selection, Trial};
use reports::model::{SeedResult, SeedVerdict};
use rt::sim::edges::{self, Edge};
use serde::{Deserialize, Serialize};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

/// Its JSON is a [`Task`] with more keys.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Order {
    #[serde(flatten)]
    pub(super) task: Task,
    pub(super) wall_limit: Option<Duration>,
    /// The answer is to have the [`Record`] of the run.
    #[serde(default)]
    pub(super) records: bool,
    /// No snapshot is to be used, or made.
    #[serde(default)]
    pub(super) from_start: bool,
    #[serde(default)]
    pub(super) room: Option<Room>,
}

/// What a worker that forks has to watch itself.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct Room {
    /// For the process of one run.
    pub(super) memory_bytes: u64,
    /// Workers that share the machine.
    pub(super) jobs: usize,
}

/// What comes of a task. Its JSON is a [`SeedResult`] with more keys.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Answer {
    #[serde(flatten)]
    pub(crate) result: SeedResult,
    #[serde(default)]
    pub(crate) evidence: Evidence,
    /// Empty unless the program was built to count them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) edges: Vec<Edge>,
    /// Of a run with a record or without a result: its plan, with all that the run has written into it.
    pub(super) plan: Option<Plan>,
    /// The run's thread may still be there, so its process is of no more use.
    #[serde(default)]
    pub(super) has_hung: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) record: Option<Record>,
    /// When a fault that waits in the whole run has struck, such as a crash point.
    #[serde(default)]
    pub(super) struck_ns: Option<u64>,
    /// It has gone on from a snapshot.
    #[serde(default)]
    pub(super) is_branch: bool,
    /// A run from the start has had this result.
    #[serde(default)]
    pub(super) is_replayed: bool,
}

impl From<SeedResult> for Answer {
    fn from(result: SeedResult) -> Self {
        Answer { result, ..Answer::default() }
    }
}

impl Order {
    pub(super) fn of(task: Task) -> Self {
        Order { task, wall_limit: None, records: false, from_start: false, room: None }
    }

    pub(super) fn keep(&self) -> Keep {
        let Order { task: Task { timeline, continued, ref artifacts, .. }, wall_limit, .. } = *self;
        Keep { events: artifacts.is_some(), timeline, continued, wall_limit, ..Keep::default() }
    }

    pub(super) fn trial(&self) -> Trial {
        Trial::new(self.task.plan.clone(), self.keep()).replayed_by(self.task.replay.clone())
    }

    /// Runs it in this process.
    pub(super) fn carry_out(&self, scenario: &Selection) -> Answer {
        self.carry_out_as(self.trial(), scenario)
    }

    pub(super) fn carry_out_as(&self, trial: Trial, scenario: &Selection) -> Answer {
        let (witness, inputs) = (trial.witness(), trial.inputs());
        let outcome = match scenario.run_trial(trial) {
            Ok(outcome) => outcome,
            Err(error) => return self.task.harness_fault(format!("the plan is invalid: {error}")).into(),
        };
        let record = || Record::of_run(&scenario.program, &outcome, &inputs());
        let keep = |directory: &PathBuf| {
            let files = failure_files::keep(directory, &outcome, &scenario.program, &self.task.build)?;
            record().write_into(&failure_files::case_of(directory, &outcome.plan)).map(|()| files)
        };
        let artifacts = self.task.artifacts.as_ref().map(keep).map(saved).unwrap_or_default();
        let record = self.records.then(record);
        let plan = (self.records || outcome.result.harness_fault.is_some()).then_some(outcome.plan);
        let (evidence, has_hung) = (witness.take(), witness.ending().has_hung);
        let (result, struck_ns) = (SeedResult { artifacts, ..outcome.result }, witness.ending().struck_ns);
        Answer {
            result,
            evidence,
            edges: edges::take(),
            plan,
            has_hung,
            record,
            struck_ns,
            ..Answer::default()
        }
    }
}

impl Task {
    /// The result where there is none.
    pub(super) fn harness_fault(&self, reason: String) -> SeedResult {
        let (seed, replay, verdict) = (self.plan.seed, self.replay.clone(), SeedVerdict::HarnessFault);
        SeedResult { seed, replay, verdict, harness_fault: Some(reason), ..SeedResult::default() }
    }
}

pub(super) fn saved(files: io::Result<Vec<String>>) -> Vec<String> {
    files.unwrap_or_else(|error| vec![format!("not saved: {error}")])
}
