//! One run as a campaign hands it out, and where it runs: on a thread, or in a worker process. A worker reads a [`Task`]
//! and writes a [`SeedResult`], a line of JSON each.

use super::record::{Record, Surroundings};
use super::{Limits, SweepOptions, WorkerSlot, failure_files, serve};
use crate::evidence::Evidence;
use crate::explain::Continued;
use crate::mutants::MUTANT;
use crate::scenario::{Keep, Program, Selection, Target, Trial};
use crate::stuck::{self, Patience};
use crate::{Plan, Run};
use reports::model::{BuildInfo, SeedResult, SeedVerdict};
use rt::sim::edges::{self, Edge};
use serde::{Deserialize, Serialize};
use std::io::{self, BufRead, Write};
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Set for a test that runs as a worker.
pub(crate) const WORKER: &str = "SEEDSTORM_WORKER";

/// The campaign watches the time, so a worker that is told no limit waits for as long as it lives.
const FOR_EVER: Duration = Duration::from_secs(86_400);
/// A worker gives a run up this long before it would be killed, to say what the run was doing.
const LAST_WORDS: Duration = Duration::from_secs(3);
/// Of a run that used up its wall time, events are kept for this long: all of them would fit into no memory.
const SAMPLE: Duration = Duration::from_secs(2);

/// One plan to run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Task {
    /// What to run.
    pub plan: Plan,
    /// The command that runs it again.
    pub replay: String,
    /// Keep the timeline, even if the run passes.
    pub timeline: bool,
    /// For an explanation; see [`Keep::continued`].
    pub continued: Option<Continued>,
    /// The directory in which a failing run leaves its files; `None`: it leaves none.
    pub artifacts: Option<PathBuf>,
    /// The build, for those files.
    pub build: BuildInfo,
}

/// A task as a worker gets it.
#[derive(Serialize, Deserialize)]
struct Order {
    #[serde(flatten)]
    task: Task,
    wall_limit: Option<Duration>,
    /// The answer is to have the [`Record`] of the run.
    #[serde(default)]
    records: bool,
}

/// What comes of a task. Its JSON is a [`SeedResult`] with more keys.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Answer {
    #[serde(flatten)]
    pub(crate) result: SeedResult,
    #[serde(default)]
    pub(crate) evidence: Evidence,
    /// Empty unless the program was built to count them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) edges: Vec<Edge>,
    /// Of a run without a result: its plan, with the faults written out.
    plan: Option<Plan>,
    /// The run's thread may still be there, so its process is of no more use.
    #[serde(default)]
    has_hung: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    record: Option<Record>,
}

impl From<SeedResult> for Answer {
    fn from(result: SeedResult) -> Self {
        let (evidence, edges) = Default::default();
        Answer { result, evidence, edges, plan: None, has_hung: false, record: None }
    }
}

/// Where seeds run.
#[derive(Clone, Debug, Default)]
pub enum Workers {
    /// On threads of this process. A seed that hangs keeps its thread.
    #[default]
    Threads,
    /// In processes of a program that has the same scenarios.
    Processes {
        /// Its path.
        program: PathBuf,
        /// What a seed may use.
        limits: Limits,
        /// The known bug that they run with; see [`crate::mutants`].
        mutant: Option<String>,
    },
}

impl Workers {
    /// Processes of this program; threads if it cannot tell where it is.
    pub fn here(limits: Limits) -> Self {
        match std::env::current_exe() {
            Ok(program) => Workers::Processes { program, limits, mutant: None },
            Err(_) => Workers::Threads,
        }
    }
}

impl Task {
    /// A plan that its seed draws.
    pub fn of_seed(options: &SweepOptions, plan: Plan, timeline: bool) -> Self {
        let replay = options.scenario.replay_line(plan.seed, &options.build);
        Task { replay, timeline, artifacts: options.artifacts.clone(), ..Task::bare(options, plan) }
    }

    /// A plan whose result is all that is wanted.
    pub fn bare(options: &SweepOptions, plan: Plan) -> Self {
        let build = options.build.clone();
        Task { plan, replay: String::new(), timeline: false, continued: None, artifacts: None, build }
    }

    /// Runs it in this process. If it has a directory, everything that the run leaves is saved there.
    pub fn run(self, scenario: &Selection, wall_limit: Option<Duration>) -> SeedResult {
        self.carry_out(scenario, wall_limit).result
    }

    /// The same, with what the run has exercised.
    pub(crate) fn carry_out(self, scenario: &Selection, wall_limit: Option<Duration>) -> Answer {
        Order { task: self, wall_limit, records: false }.carry_out(scenario)
    }

    /// What a worker makes of it.
    pub fn answer(self, scenario: &Selection) -> SeedResult {
        self.run(scenario, Some(FOR_EVER))
    }
}

impl Order {
    fn carry_out(self, scenario: &Selection) -> Answer {
        let Order { task: Task { plan, replay, timeline, continued, artifacts, build }, wall_limit, records } =
            self;
        let keep = Keep { events: artifacts.is_some(), timeline, continued, wall_limit, ..Keep::default() };
        let seed = plan.seed;
        let trial = Trial::new(plan, keep).replayed_by(replay.clone());
        let (witness, inputs) = (trial.witness(), trial.inputs());
        let outcome = match scenario.run_trial(trial) {
            Ok(outcome) => outcome,
            Err(error) => return harness_fault(seed, replay, format!("the plan is invalid: {error}")).into(),
        };
        let record = || Record::of_run(&scenario.program, &outcome, &inputs());
        let keep = |directory: PathBuf| {
            let files = failure_files::keep(&directory, &outcome, &scenario.program, &build)?;
            record().write_into(&failure_files::case_of(&directory, &outcome.plan)).map(|()| files)
        };
        let artifacts = artifacts.map(keep).map(saved).unwrap_or_default();
        let record = records.then(record);
        let plan = outcome.result.harness_fault.is_some().then_some(outcome.plan);
        let (evidence, has_hung) = (witness.take(), witness.ending().has_hung);
        Answer {
            result: SeedResult { artifacts, ..outcome.result },
            evidence,
            edges: edges::take(),
            plan,
            has_hung,
            record,
        }
    }
}

/// Makes this process a worker until its input ends, which it does when the campaign is over or dead.
///
/// # Errors
/// If a line is no task, or the campaign is gone.
pub fn serve_tasks(
    scenario: &Selection,
    input: impl BufRead + Send + 'static,
    output: impl Write,
) -> io::Result<()> {
    serve(input, output, |order: Order| {
        Order { wall_limit: order.wall_limit.or(Some(FOR_EVER)), ..order }.carry_out(scenario)
    })
}

/// Where the tasks of one job run; `None`: on its own thread.
pub(crate) fn slot(options: &SweepOptions) -> Option<WorkerSlot> {
    let Workers::Processes { program, limits, mutant } = options.workers.clone() else { return None };
    let Program { target, system_file, surroundings, .. } = options.scenario.program.clone();
    let start = move || {
        let mut command = Command::new(&program);
        match target {
            Target::Test(name) => command
                .args(["--exact", name, "--include-ignored", "--nocapture", "--test-threads=1"])
                .env(WORKER, "1"),
            Target::Bin(_) | Target::Example(_) => command.arg("worker"),
        };
        if let Some(file) = &system_file {
            command.arg("--file").arg(file);
        }
        command.envs(surroundings.as_ref().map(Surroundings::for_worker));
        command.envs(mutant.as_ref().map(|name| (MUTANT, name)));
        command
    };
    Some(WorkerSlot::new(start, limits, options.cancel.clone()))
}

/// The result of the next task; `None` when there are to be no more.
pub(super) fn run_next(
    options: &SweepOptions,
    began: Instant,
    slot: &mut Option<WorkerSlot>,
    task: impl FnOnce() -> Task,
) -> Option<Answer> {
    let is_over = options.lasts.is_some_and(|lasts| began.elapsed() >= lasts);
    if is_over || options.cancel.load(Ordering::Relaxed) {
        return None;
    }
    let task = task();
    let mut found = match attempt(options, slot, &Task { artifacts: None, ..task.clone() }) {
        Ok(answer) => answer,
        Err(Some(reason)) => {
            let result = harness_fault(task.plan.seed, task.replay.clone(), reason);
            return Some(with_plan(options, &task, result).into());
        }
        // Cancelled in the middle: it shows nothing.
        Err(None) => return None,
    };
    // A plan that shrinking only tries has no replay line, and is reported to nobody.
    if found.evidence.has_programs && found.result.verdict == SeedVerdict::Violated && !task.replay.is_empty()
    {
        let unrepeated = match attempt(options, slot, &Task { artifacts: None, ..task.clone() }) {
            Ok(again) => Run::from(&found.result).unrepeated(&Run::from(&again.result)),
            Err(reason) => Some(format!("a failure could not be replayed: {}", reason?)),
        };
        found.result = unrepeated
            .map_or(found.result, |reason| harness_fault(task.plan.seed, task.replay.clone(), reason));
    }
    if found.result.verdict != SeedVerdict::Held && task.artifacts.is_some() {
        let task = replayed_from_its_case(options, task);
        // If nothing else can be had, the file is to have the faults that were drawn.
        let written = found.plan.take().map(|plan| Task { plan, ..task.clone() });
        found.result = match keep_files(options, slot, &task, &found.result) {
            Some(artifacts) => SeedResult { artifacts, ..found.result },
            None => with_plan(options, written.as_ref().unwrap_or(&task), found.result),
        };
        if failure_files::among(&found.result.artifacts, failure_files::CASE).is_some() {
            found.result.replay = task.replay;
        }
    }
    Some(found)
}

/// The seed of a system file is not all of its run: only the case has its variables.
fn replayed_from_its_case(options: &SweepOptions, task: Task) -> Task {
    let program = &options.scenario.program;
    let Some(directory) = task.artifacts.as_ref().filter(|_| program.system_file.is_some()) else {
        return task;
    };
    Task {
        replay: program.replay_case_line(&failure_files::case_of(directory, &task.plan), &task.build),
        ..task
    }
}

/// Runs a plan for its record, even after Ctrl-C, which ends a search and not the saving of what it has found. The
/// worker makes it, because that may be another build than this process.
pub(super) fn record_of(options: &SweepOptions, plan: &Plan) -> Option<Record> {
    let options = SweepOptions { cancel: Default::default(), ..options.clone() };
    let order = Order { task: Task::bare(&options, plan.clone()), wall_limit: None, records: true };
    place(&options, &mut slot(&options), order).ok()?.record
}

/// The same for a seed of a sweep, which ends when it has lost its `patience`.
pub(super) fn run_seed(
    options: &SweepOptions,
    (began, patience): (Instant, &Patience),
    slot: &mut Option<WorkerSlot>,
    task: impl FnOnce() -> Task,
) -> Option<Answer> {
    let start = Instant::now();
    let answer = if patience.is_over() { None } else { run_next(options, began, slot, task) }?;
    if !answer.result.faults.is_empty() {
        patience.note_start();
    }
    patience.note(answer.result.harness_fault.as_deref(), start.elapsed());
    Some(answer)
}

/// Runs a task once more, for the files of the failure that it had. `None` if keeping every event exceeds the limits;
/// the verdict stands all the same.
pub(crate) fn keep_files(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
    failed: &SeedResult,
) -> Option<Vec<String>> {
    let most = failed.harness_fault.as_deref().is_some_and(stuck::is_out_of_time).then_some(SAMPLE);
    let order = Order { task: task.clone(), wall_limit: most, records: false };
    place(options, slot, order).ok().map(|again| again.result.artifacts)
}

/// The result of a task; else why there is none, or `None` if it was cancelled.
pub(super) fn attempt(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: &Task,
) -> Result<Answer, Option<String>> {
    place(options, slot, Order { task: task.clone(), wall_limit: None, records: false })
}

fn place(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    order: Order,
) -> Result<Answer, Option<String>> {
    let Some(slot) = slot else { return Ok(order.carry_out(&options.scenario)) };
    let wall = slot.wall() - LAST_WORDS.min(slot.wall() / 10);
    let wall_limit = Some(wall.min(order.wall_limit.unwrap_or(FOR_EVER)));
    let answer: Answer = slot.run(&Order { wall_limit, ..order })?;
    if answer.has_hung {
        slot.retire();
    }
    Ok(answer)
}

/// The result with the plan as its only file, where nothing else can be had.
fn with_plan(options: &SweepOptions, task: &Task, result: SeedResult) -> SeedResult {
    let Some(directory) = task.artifacts.as_ref() else { return result };
    let file =
        failure_files::keep_plan(directory, &task.plan, &result, &options.scenario.program, &task.build);
    SeedResult { artifacts: saved(file.map(|file| vec![file])), ..result }
}

fn saved(files: io::Result<Vec<String>>) -> Vec<String> {
    files.unwrap_or_else(|error| vec![format!("not saved: {error}")])
}

fn harness_fault(seed: u64, replay: String, reason: String) -> SeedResult {
    let verdict = SeedVerdict::HarnessFault;
    SeedResult { seed, replay, verdict, harness_fault: Some(reason), ..SeedResult::default() }
}
