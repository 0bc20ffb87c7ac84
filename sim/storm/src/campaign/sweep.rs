//! Many seeds: a number of them, or as many as fit into a time.

use super::{Task, Workers, guided};
use crate::artifacts;
use crate::build_info::replay_line;
use crate::catalogue::is_foreign;
use crate::judges::origin;
use crate::run::{Keep, run};
use crate::scenario::Scenario;
use reports::model::{BuildInfo, Expected, MemoryUse, SeedResult, SeedVerdict, SimulationReport};
use reports::shards::Shard;
use rt::sim::sites::{Kind, Site};
use seedstorm::campaign::{WorkerSlot, in_parallel_while, resident_bytes};
use seedstorm::mutants::MUTANT;
use seedstorm::{FaultProfile, Plan, Strategy};
use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Held seeds that a report keeps one by one; more are only summed up, so that a campaign of a million
/// seeds fits into memory.
pub(crate) const KEPT_SEEDS: usize = 5_000;

/// Which seeds, and how.
#[derive(Clone)]
pub struct SweepOptions {
    /// What is run with every seed.
    pub scenario: Scenario,
    /// The seed to begin with; the others follow it.
    pub first_seed: u64,
    /// Number of seeds.
    pub seeds: u64,
    /// The part of a campaign that they are; `None`: each follows the other.
    pub shard: Option<Shard>,
    /// Instead of a number: until this much wall time has passed.
    pub lasts: Option<Duration>,
    /// Seeds at a time.
    pub jobs: usize,
    /// Where they run.
    pub workers: Workers,
    /// Where failing seeds leave their files; `None`: nowhere.
    pub artifacts: Option<PathBuf>,
    /// Ends the sweep early.
    pub cancel: Arc<AtomicBool>,
    /// The program, for replay lines.
    pub build: BuildInfo,
}

/// Runs all seeds and calls `done` after each, in the order in which they end.
pub fn sweep(options: &SweepOptions, mut done: impl FnMut(&SeedResult)) -> SimulationReport {
    sweep_plans(options, |_, result| done(result))
}

/// Like [`sweep`], and tells each result with its plan, which the seed does not draw if it was varied.
pub(crate) fn sweep_plans(
    options: &SweepOptions,
    mut done: impl FnMut(&Plan, &SeedResult),
) -> SimulationReport {
    let began = Instant::now();
    let mut report = SimulationReport {
        scenario: options.scenario.name.into(),
        first_seed: options.first_seed,
        seeds_requested: options.seeds,
        shard: options.shard,
        jobs: options.jobs,
        profile: profile(&options.scenario),
        expected: expected(&options.scenario),
        ..SimulationReport::default()
    };
    let mut memory = MemoryUse::default();
    let most = options.lasts.map_or(options.seeds, |_| u64::MAX);
    let mut take = |plan: &Plan, result: SeedResult| {
        let own = resident_bytes(std::process::id());
        memory.own_peak_bytes = memory.own_peak_bytes.max(own);
        memory.own_last_bytes = own;
        done(plan, &result);
        report.add(result, KEPT_SEEDS);
    };
    let slots = if options.scenario.strategy == Strategy::Guided {
        guided::run(options, began, most, take)
    } else {
        let run = |slot: &mut Option<WorkerSlot>, number: u64| {
            let offset = options.shard.map_or(number, |shard| shard.offset(number));
            let plan = options.scenario.plan(options.first_seed.wrapping_add(offset));
            let result = run_next(options, began, slot, || task(options, plan.clone(), offset == 0))?;
            Some((plan, result))
        };
        in_parallel_while(options.jobs, 0..most, || slot(options), run, |(plan, result)| take(&plan, result))
    };
    for slot in slots.into_iter().flatten() {
        memory.worker_peak_bytes = memory.worker_peak_bytes.max(slot.peak_bytes);
        memory.worker_last_bytes = memory.worker_last_bytes.max(slot.last_bytes);
        memory.worker_deaths += slot.deaths;
    }
    report.seeds.sort_by_key(|result| result.seed);
    if options.lasts.is_some() {
        report.seeds_requested = report.ran();
    }
    report.memory = Some(memory);
    report.elapsed_seconds = began.elapsed().as_secs_f64();
    report
}

/// Runs what is at hand. Gives the results by the places of their tasks; those that were cancelled have none.
pub fn run_all(options: &SweepOptions, tasks: &[Task]) -> BTreeMap<usize, SeedResult> {
    let options = SweepOptions { lasts: None, ..options.clone() };
    let run = |slot: &mut Option<WorkerSlot>, number: u64| {
        let place = usize::try_from(number).unwrap_or(usize::MAX);
        Some((place, run_next(&options, Instant::now(), slot, || tasks[place].clone())?))
    };
    let mut results = BTreeMap::new();
    in_parallel_while(
        options.jobs,
        0..tasks.len() as u64,
        || slot(&options),
        run,
        |(place, result)| {
            results.insert(place, result);
        },
    );
    results
}

/// The faults, and how plans are chosen where that is not as usual.
fn profile(scenario: &Scenario) -> String {
    match scenario.strategy {
        Strategy::Swarm => scenario.faults.to_string(),
        other => format!("{}, {other}", scenario.faults),
    }
}

/// What a campaign of the scenario has to meet.
fn expected(scenario: &Scenario) -> Expected {
    let faults = scenario.kinds().into_iter().map(str::to_owned).collect();
    // What some kinds of faults never lead to is no fault of a campaign without the others.
    let all = scenario.faults == FaultProfile::Swarm;
    let is_state = |site: &&Site| matches!(site.kind(), Kind::Sometimes | Kind::Reachable);
    // States that only one profile leads to begin with its name.
    let own = |site: &Site| {
        FaultProfile::ALL.into_iter().find(|profile| {
            site.name().strip_prefix(&profile.to_string()).is_some_and(|rest| rest.starts_with(':'))
        })
    };
    let is_met = |site: &Site| own(site).map_or(all, |profile| profile == scenario.faults);
    let states = rt::sim::sites().into_iter().filter(|site| is_state(site) && is_met(site));
    let states = states.filter(|site| !is_foreign(site.name(), scenario.system.name()));
    let places: Vec<_> = states.map(|site| (site.name().to_owned(), origin::of_mark(site))).collect();
    let states = places.iter().map(|(name, _)| name.clone()).collect();
    Expected { faults, states, places: places.into_iter().collect() }
}

/// Where a job's seeds run; `None`: on its own thread.
pub(crate) fn slot(options: &SweepOptions) -> Option<WorkerSlot> {
    let Workers::Processes { program, limits, mutant } = &options.workers else { return None };
    let (program, mutant) = (program.clone(), mutant.clone());
    let start = move || {
        let mut command = Command::new(&program);
        command.arg("worker");
        command.envs(mutant.as_ref().map(|name| (MUTANT, name)));
        command
    };
    Some(WorkerSlot::new(start, *limits, options.cancel.clone()))
}

/// The result of the next task; `None` when there are to be no more.
pub(crate) fn run_next(
    options: &SweepOptions,
    began: Instant,
    slot: &mut Option<WorkerSlot>,
    task: impl FnOnce() -> Task,
) -> Option<SeedResult> {
    let is_over = options.lasts.is_some_and(|lasts| began.elapsed() >= lasts);
    if is_over || options.cancel.load(Ordering::Relaxed) {
        return None;
    }
    let task = task();
    let found = match attempt(slot, &Task { artifacts: None, ..task.clone() }) {
        Ok(result) => result,
        Err(Some(reason)) => {
            let Task { plan, replay, .. } = &task;
            return Some(with_plan(&task, harness_fault(plan.seed, replay.clone(), reason)));
        }
        // Cancelled in the middle: it says nothing.
        Err(None) => return None,
    };
    if found.verdict == SeedVerdict::Held || task.artifacts.is_none() {
        return Some(found);
    }
    // All of its events take time and memory, and may be too much. What it came to is known all the same.
    Some(match attempt(slot, &task) {
        Ok(again) => SeedResult { artifacts: again.artifacts, ..found },
        Err(_) => with_plan(&task, found),
    })
}

/// What came of a task; why nothing did, or `None` if it was cancelled.
fn attempt(slot: &mut Option<WorkerSlot>, task: &Task) -> Result<SeedResult, Option<String>> {
    match slot {
        Some(slot) => slot.run(task),
        None => Ok(run_task(task.clone(), None)),
    }
}

/// A plan that its seed draws.
pub(crate) fn task(options: &SweepOptions, plan: Plan, timeline: bool) -> Task {
    Task {
        replay: replay_line(&options.scenario, plan.seed, &options.build),
        plan,
        timeline,
        continued: None,
        artifacts: options.artifacts.clone(),
        build: options.build.clone(),
    }
}

/// Runs one seed. With a folder for its files, all that it leaves is saved there.
pub fn run_task(task: Task, wall_limit: Option<Duration>) -> SeedResult {
    let Task { plan, replay, timeline, continued, artifacts, build } = task;
    let keep = Keep { events: artifacts.is_some(), timeline, continued, wall_limit, ..Keep::default() };
    let seed = plan.seed;
    let outcomes = match run(plan, keep, replay.clone()) {
        Ok(outcomes) => outcomes,
        Err(error) => return harness_fault(seed, replay, format!("the drawn plan is no plan: {error}")),
    };
    let files = artifacts.map(|folder| saved(artifacts::keep(&folder, &outcomes, &build)));
    SeedResult { artifacts: files.unwrap_or_default(), ..outcomes.result }
}

/// The result with the plan alone as its file, where nothing else can be had.
fn with_plan(task: &Task, result: SeedResult) -> SeedResult {
    let Some(folder) = &task.artifacts else { return result };
    let file = artifacts::keep_plan(folder, &task.plan, &task.build, &result);
    SeedResult { artifacts: saved(file.map(|file| vec![file])), ..result }
}

fn saved(files: io::Result<Vec<String>>) -> Vec<String> {
    files.unwrap_or_else(|error| vec![format!("not saved: {error}")])
}

fn harness_fault(seed: u64, replay: String, reason: String) -> SeedResult {
    let verdict = SeedVerdict::HarnessFault;
    SeedResult { seed, replay, verdict, harness_fault: Some(reason), ..SeedResult::default() }
}
