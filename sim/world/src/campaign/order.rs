//! A task as a worker gets it, and what the worker makes of it.

use super::record::Record;
use super::story::{Told, facts_of};
use super::twin::Beside;
use super::{Task, failure_files};
use crate::Plan;
use crate::evidence::Evidence;
use crate::scenario::results::laws;
use crate::scenario::{Keep, Outcome, Program, Selection, Trial};
use crate::visits::{self, Visited};
use reports::model::{SeedResult, SeedVerdict};
use rt::sim::disk::Sparing;
use rt::sim::edges::{self, Edge};
use seedstorm_story::damage::Damage;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};
use std::{fs, io};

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
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) wish: Option<Wish>,
    /// A failure counts without its [control](Trial::control), which has run already or will if it matters.
    #[serde(default)]
    pub(super) skips_control: bool,
    /// See [`crate::Stage::scouts`].
    #[serde(default)]
    pub(super) scouts: bool,
    /// The run leaves its files only if it fails.
    #[serde(default)]
    pub(super) may_pass: bool,
    /// A fork is ended then, whatever a boot or a control is allowed beyond the limit of wall time.
    #[serde(default)]
    pub(super) deadline: Option<SystemTime>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) sparing: Option<Sparing>,
    /// The answer is to have the call sites of the run, which has to be one from the start.
    #[serde(default)]
    pub(super) lists_sites: bool,
}

/// What is wanted of the events of a run, in place of the files of a seed.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Wish {
    /// Its facts in this file, if it passes.
    Facts(PathBuf),
    /// The files that its power losses have damaged, as JSON in this file.
    Damage(PathBuf),
    /// Its story in the result. With a `law`, only if it breaks that, and then the story is about that violation.
    Story { beside: Box<Beside>, law: Option<String>, to: Destination },
}

/// Where a run that is told is saved.
#[derive(Clone, Serialize, Deserialize)]
pub(super) enum Destination {
    Nowhere,
    Page(PathBuf),
    /// The directory of a seed, whose case file stays.
    Directory(PathBuf),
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
    /// It was ended at the deadline of its order, which says nothing about the run.
    #[serde(default)]
    pub(super) is_overdue: bool,
    /// It has gone on from a snapshot.
    #[serde(default)]
    pub(super) is_branch: bool,
    /// A run from the start has had this result.
    #[serde(default)]
    pub(super) is_replayed: bool,
    /// Of a fork: when it, or the run of its first snapshot, began to read the host's files.
    #[serde(default)]
    pub(super) booted: Option<SystemTime>,
    /// Its failure counts only with a [control](Trial::control).
    #[serde(default)]
    pub(super) needs_control: bool,
    #[serde(default)]
    pub(super) shortcuts: crate::evidence::Taken,
    /// The plan that has given this result, if that has fewer shortcuts than the one of its task.
    #[serde(skip)]
    pub(super) in_its_place: Option<Plan>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(super) visited: Vec<Visited>,
}

impl From<SeedResult> for Answer {
    fn from(result: SeedResult) -> Self {
        Answer { result, ..Answer::default() }
    }
}

impl Order {
    pub(super) fn of(task: Task) -> Self {
        let (wall_limit, records, from_start, room, wish, skips_control, deadline) = Default::default();
        Order {
            task,
            wall_limit,
            records,
            from_start,
            room,
            wish,
            skips_control,
            deadline,
            scouts: false,
            may_pass: false,
            sparing: None,
            lists_sites: false,
        }
    }

    /// For a task that has had this result.
    pub(super) fn again(task: Task, had: &SeedResult) -> Self {
        Order { skips_control: had.verdict == SeedVerdict::Violated, ..Order::of(task) }
    }

    pub(super) fn keep(&self) -> Keep {
        let Order { task: Task { timeline, continued, ref artifacts, .. }, wall_limit, .. } = *self;
        let events = artifacts.is_some() || self.wish.is_some();
        Keep { events, timeline, continued, wall_limit, ..Keep::default() }
    }

    #[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
    pub(super) fn course(&self) -> crate::script::Course {
        crate::script::Course {
            skips_control: self.skips_control,
            scouts: self.scouts,
            sparing: self.sparing.clone(),
            ..self.keep().course_of(self.task.plan.clone())
        }
    }

    pub(super) fn trial(&self) -> Trial {
        let trial = Trial::new(self.task.plan.clone(), self.keep()).replayed_by(self.task.replay.clone());
        let trial = if self.lists_sites { trial.each_beginning_with(visits::keep) } else { trial };
        trial.skipping_control(self.skips_control).scouting(self.scouts).sparing(self.sparing.clone())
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
        let is_spared = self.may_pass && outcome.result.verdict != SeedVerdict::Violated;
        let has_a_case = self.records || self.task.artifacts.is_some() && !is_spared;
        let record = has_a_case.then(|| Record::of_run(&scenario.program, &outcome, &inputs()));
        let outcome = self.leave(outcome, &scenario.program, record.as_ref());
        let record = record.filter(|_| self.records);
        let plan = (self.records || outcome.result.harness_fault.is_some() || outcome.plan.is_a_trial())
            .then_some(outcome.plan);
        let (mut evidence, has_hung) = (witness.take(), witness.ending().has_hung);
        evidence
            .host_files
            .extend(witness.ending().host_files.iter().filter_map(|it| Some(it.to_str()?.to_owned())));
        let visited = std::mem::take(&mut witness.ending().visited);
        let needs_control = witness.ending().needs_control;
        let shortcuts = witness.ending().shortcuts;
        let (result, struck_ns) = (outcome.result, witness.ending().struck_ns);
        Answer {
            result,
            evidence,
            edges: edges::take(),
            plan,
            has_hung,
            record,
            struck_ns,
            needs_control,
            shortcuts,
            visited,
            ..Answer::default()
        }
    }

    /// Tells and saves the run as far as that is asked for. Its result then has the story, and names the files.
    fn leave(&self, mut outcome: Outcome, program: &Program, record: Option<&Record>) -> Outcome {
        let (mut told, files) = match (&self.wish, self.task.artifacts.as_ref().zip(record)) {
            (None, None) => return outcome,
            (None, Some((directory, record))) => {
                let told = Told::alone(outcome, program);
                let case = failure_files::case_of(directory, &told.outcome.plan);
                let files = failure_files::keep_told(directory, &told, program, &self.task.build);
                (told, files.and_then(|files| record.write_into(&case).map(|()| files)))
            }
            (Some(Wish::Facts(file)), _) => {
                if outcome.result.verdict == SeedVerdict::Held {
                    // Without them, the story has no twin.
                    let _ = fs::write(file, facts_of(&outcome).to_bytes());
                }
                return outcome;
            }
            (Some(Wish::Damage(file)), _) => {
                // Without it, the story blames no file.
                let _ = fs::write(
                    file,
                    serde_json::to_vec(&Damage::all_in(&facts_of(&outcome))).unwrap_or_default(),
                );
                return outcome;
            }
            (Some(Wish::Story { beside, law, to }), _) => {
                let mut broken = laws(&outcome.result).into_iter().take(outcome.result.violations.len());
                let Some(place) = broken.position(|it| law.as_ref().is_none_or(|law| it == *law)) else {
                    return outcome;
                };
                if place > 0 {
                    outcome.result.amend(|record| record.findings[..=place].rotate_right(1));
                }
                let told = Told::beside(outcome, program, beside);
                let files = match to {
                    Destination::Nowhere => Ok(Vec::new()),
                    Destination::Page(page) => {
                        fs::write(page, told.page()).map(|()| vec![page.display().to_string()])
                    }
                    Destination::Directory(directory) => failure_files::save_run(directory, &told, program),
                };
                (told, files)
            }
        };
        told.link_to(files.iter().flatten().find(|file| file.ends_with(".html")).map(AsRef::as_ref));
        told.outcome.result.artifacts = saved(files);
        told.outcome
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
