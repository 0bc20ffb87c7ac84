//! One seed, one history: seeds of a sweep run again, each in a fresh process. [`crate::determinism`] compares them.

use super::attempt::{attempt, place};
use super::failure_files::{EVENTS, among};
use super::order::Order;
use super::task::{slot, slot_with};
use super::{Limits, SweepOptions, Task, WorkerSlot, Workers, sweep_plans};
use crate::Plan;
use crate::determinism::{Checked, Rerun, check_in_fresh_processes};
use crate::explain::Continued;
use crate::scenario::Selection;
use reports::model::{OperationCounts, SeedResult, SeedVerdict};
use std::collections::BTreeMap;

/// A seed, and what must be equal in all of its runs; or why its run has no result.
pub type Swept = (u64, Result<String, String>);

/// Sweeps, and runs every seed again; calls `done` after each second run.
pub fn check(options: &SweepOptions, done: impl Fn() + Sync) -> Checked {
    let (mut first, mut surveyed, Selection { scenario, choice, .. }) =
        (Vec::new(), BTreeMap::new(), &options.scenario);
    // The report of a long sweep does not keep every seed.
    sweep_plans(options, |plan, result| {
        first.push(swept(result));
        surveyed.extend(scenario.survey_for(plan.seed, *choice).map(|_| (plan.seed, plan.clone())));
    });
    let plan = |seed| surveyed.get(&seed).cloned().unwrap_or_else(|| options.scenario.plan(seed));
    check_again(options, &first, &plan, done)
}

/// Runs seeds that have run once again, each in a fresh process. `plan` gives the plan that a seed ran with.
pub fn check_again(
    options: &SweepOptions,
    first: &[Swept],
    plan: &(dyn Fn(u64) -> Plan + Sync),
    done: impl Fn() + Sync,
) -> Checked {
    let workers = match &options.workers {
        Workers::Threads => Workers::here(Limits::default()),
        processes => processes.clone(),
    };
    let again = Again { options: SweepOptions { workers, ..options.clone() }, plan };
    check_in_fresh_processes(first, options.jobs, &again, done)
}

/// Forks the run of a seed at so many moments, lets each fork go on with another seed, and runs the same from the start.
/// Gives how many did go on from a snapshot.
///
/// # Errors
/// In words: one of them has gone another way from the start, has no result, or could not be forked.
pub fn check_forks(options: &SweepOptions, seed: u64, moments: u64) -> Result<u64, String> {
    let (mut worker, task) = (slot(options), Task::bare(options, options.scenario.plan(seed)));
    let mut run = |continued, from_start| {
        let order = Order { from_start, ..Order::of(Task { continued, ..task.clone() }) };
        place(options, &mut worker, order)
            .map_err(|reason| reason.unwrap_or_else(|| "it was cancelled".into()))
    };
    let lasts_ns = (run(None, true)?.result.simulated_seconds * 1e9) as u64;
    (1..=moments).try_fold(0, |forks, number| {
        let from_ns = lasts_ns / (moments + 1) * number;
        let continued = Some(Continued { from_ns, seed: seed.wrapping_add(number) });
        let (fork, whole) = (run(continued, false)?, run(continued, true)?);
        fork.evidence.notes.first().map_or(Ok(()), |obstacle| Err(obstacle.clone()))?;
        match (swept(&fork.result).1?, swept(&whole.result).1?) {
            (forked, replayed) if forked == replayed => Ok(forks + u64::from(fork.is_branch)),
            (forked, replayed) => {
                Err(format!("the fork at {from_ns} ns gave {forked}, and its replay {replayed}"))
            }
        }
    })
}

/// What a later run of this seed is compared with.
pub fn swept(result: &SeedResult) -> Swept {
    let evidence: Vec<&str> = result.violations.iter().map(|found| found.evidence.as_str()).collect();
    let known = match result.verdict {
        SeedVerdict::HarnessFault => Err(result.harness_fault.clone().unwrap_or_default()),
        SeedVerdict::Held | SeedVerdict::Violated => {
            Ok(format!("{} {evidence:?}, ends at {:.9} s", fingerprint(result), result.simulated_seconds))
        }
    };
    (result.seed, known)
}

/// A run in one line: seed, hash, number of events, operations, verdict.
pub fn fingerprint(result: &SeedResult) -> String {
    let SeedResult { seed, event_hash, events, operations, verdict, .. } = result;
    let OperationCounts { ok, rejected, unknown } = operations;
    format!("{seed} {event_hash} {events} {ok}/{rejected}/{unknown} {verdict:?}")
}

/// Has `run` carry out a task so that it leaves its events, and gives their lines.
pub(super) fn events_of(
    task: &Task,
    run: impl FnOnce(Task) -> Result<SeedResult, String>,
) -> Result<Vec<String>, String> {
    let directory = tempfile::tempdir().map_err(|error| format!("no temporary directory: {error}"))?;
    let result = run(Task { artifacts: Some(directory.path().into()), ..task.clone() })?;
    let file = among(&result.artifacts, EVENTS).ok_or_else(|| result.artifacts.concat())?;
    let text = std::fs::read_to_string(file).map_err(|error| format!("{}: {error}", file.display()))?;
    Ok(text.lines().map(str::to_owned).collect())
}

/// Runs seeds once more, in worker processes that have run nothing else.
struct Again<'a> {
    options: SweepOptions,
    plan: &'a (dyn Fn(u64) -> Plan + Sync),
}

impl Again<'_> {
    fn run(&self, worker: &mut Option<WorkerSlot>, task: &Task) -> Result<SeedResult, String> {
        attempt(&self.options, worker, task)
            .map(|answer| answer.result)
            .map_err(|reason| reason.unwrap_or_else(|| "it was cancelled".into()))
    }

    /// A set-up has to repeat too, so its disk does not come from the cache.
    fn fresh_slot(&self) -> Option<WorkerSlot> {
        slot_with(&self.options, &[("SEEDSTORM_CACHE", "off")])
    }

    fn task(&self, seed: u64) -> Task {
        Task::bare(&self.options, (self.plan)(seed))
    }

    fn events(&self, worker: &mut Option<WorkerSlot>, seed: u64) -> Result<Vec<String>, String> {
        events_of(&self.task(seed), |task| self.run(worker, &task))
    }
}

impl Rerun for Again<'_> {
    fn fingerprint_in_fresh_process(&self, seed: u64) -> Result<String, String> {
        swept(&self.run(&mut self.fresh_slot(), &self.task(seed))?).1
    }

    fn events_in_fresh_process(&self, seed: u64) -> Result<Vec<String>, String> {
        self.events(&mut self.fresh_slot(), seed)
    }

    fn events_in_used_process(&self, seed: u64) -> Result<Vec<String>, String> {
        let mut worker = self.fresh_slot();
        self.run(&mut worker, &self.task(seed))?;
        self.events(&mut worker, seed)
    }
}
