//! Searches for the failure of an older case again.
//!
//! Any change of a program or of the harness shifts the timing of a run, and a narrow case then passes although its bug
//! is still there. Its faults are still the best guess, so they are tried with other seeds and at slightly other times.

use super::attempt::{answer_to, is_over};
use super::order::{Answer, Order};
use super::record::Record;
use super::task::slot;
use super::{SweepOptions, Task, WorkerSlot, failure_files, in_parallel_while};
use crate::plan::WorldKnobs;
use crate::stackless::from_any_stack;
use crate::{Plan, Run};
use reports::model::SeedResult;
use rt::sim::rng::{Purpose, Rng};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// So many plans differ in nothing but their seed, and after them every third.
const PLAIN: u64 = 4;
/// Each further plan may begin its faults so much later, up to a limit: a shrunk case leaves no time to spare.
const LEAD_MS: u64 = 50;
const MOST_LEAD_MS: u64 = 3000;
/// From this plan on, an aimed fault waits for any occurrence from the first to twice its own.
const WIDEST_AT: u64 = 32;

/// What a search has come to.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Renewal {
    /// The first plan that fails, and its result.
    pub found: Option<(Plan, SeedResult)>,
    /// Plans that were run.
    pub tries: u64,
    /// The results of those that did not pass either, by what they say.
    pub others: BTreeMap<String, u64>,
    /// By each other checker that was violated, the first plan that did so, and its result.
    pub other_cases: BTreeMap<String, (Plan, SeedResult)>,
    /// The record of what was found, and its plan with all that the run has written into it.
    recorded: Option<(Record, Plan)>,
}

impl Renewal {
    /// Writes what was found as a complete case, without another run.
    ///
    /// # Errors
    /// If the file cannot be written, or nothing was found.
    pub fn write_case(&self, file: &Path, options: &SweepOptions) -> io::Result<()> {
        let ((_, result), (record, plan)) =
            self.found.as_ref().zip(self.recorded.as_ref()).ok_or(io::ErrorKind::NotFound)?;
        failure_files::write_case(file, plan, result, &options.scenario.program, &options.build)?;
        record.write_into(file)
    }
}

/// Runs `plan`, and then plans near it, until one violates `checker`, or any if none is named. `options` says how many
/// at most, and for how long. Calls `tried` after each.
pub fn renew(options: &SweepOptions, plan: &Plan, checker: Option<&str>, tried: impl Fn()) -> Renewal {
    let (began, first) = (Instant::now(), AtomicU64::new(u64::MAX));
    let fails = |result: &SeedResult| {
        result.violations.iter().any(|found| checker.is_none_or(|name| found.judge == name))
    };
    // An older case may have a knob where a plan has an aimed fault.
    let mut tidy = plan.clone();
    options.scenario.scenario.tidy(&mut tidy, plan);
    let work = |slot: &mut Option<WorkerSlot>, number: u64| {
        if first.load(Ordering::Relaxed) < number || is_over(options, began) {
            return None;
        }
        let varied = if number == 0 { plan.clone() } else { vary(&tidy, number) };
        let is_valid = options.scenario.scenario.check(&varied).is_ok();
        let plan = if is_valid { varied } else { Plan { seed: varied.seed, ..plan.clone() } };
        let task = Task { artifacts: None, ..Task::of_seed(options, plan.clone(), false) };
        let answer = run(options, slot, task, number == 0, fails)?;
        if fails(&answer.result) {
            first.fetch_min(number, Ordering::Relaxed);
        }
        Some((number, plan, answer))
    };
    let (others, other_cases) = Default::default();
    let mut renewal = Renewal { found: None, tries: 0, others, other_cases, recorded: None };
    let done = |(number, plan, answer): (u64, Plan, Answer)| {
        let Answer { result, record, plan: as_run, .. } = answer;
        tried();
        renewal.tries += 1;
        if number == first.load(Ordering::Relaxed) {
            (renewal.found, renewal.recorded) = (Some((plan, result)), record.zip(as_run));
        } else if let Some(words) = complaint(&result).filter(|_| !fails(&result)) {
            *renewal.others.entry(words).or_default() += 1;
            if let Some(checker) = result.violations.first().map(|found| found.judge.clone()) {
                renewal.other_cases.entry(checker).or_insert((plan, result));
            }
        }
    };
    in_parallel_while(options.jobs, 0..options.seeds, || slot(options), work, done);
    renewal
}

/// A failure counts only if it repeats, and the run in which it does so gives its record. The case itself has failed
/// before, so one run of it does.
fn run(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: Task,
    is_the_case: bool,
    fails: impl Fn(&SeedResult) -> bool,
) -> Option<Answer> {
    let recorded = |order| Order { records: true, from_start: true, ..order };
    if is_the_case {
        return answer_to(options, slot, recorded(Order::of(task)));
    }
    let found = answer_to(options, slot, Order::of(task.clone()))?;
    if !fails(&found.result) {
        return Some(found);
    }
    let again = answer_to(options, slot, recorded(Order::again(task.clone(), &found.result)))?;
    let unrepeated = Run::from(&found.result).unrepeated(&Run::from(&again.result));
    Some(unrepeated.map_or(again, |reason| task.harness_fault(reason).into()))
}

fn complaint(result: &SeedResult) -> Option<String> {
    let violated = result.violations.first().map(|found| format!("violated {}", found.judge));
    let first_line = |fault: &String| format!("had no verdict: {}", fault.lines().next().unwrap_or_default());
    violated.or_else(|| result.harness_fault.as_ref().map(first_line))
}

/// Later numbers stray further. All keep the faults and their machines.
fn vary(plan: &Plan, number: u64) -> Plan {
    let mut plan = Plan { seed: plan.seed.wrapping_add(number), ..plan.clone() };
    if number % 2 == 1 {
        plan.faults.iter_mut().for_each(|fault| *fault = from_any_stack(fault).unwrap_or(fault.clone()));
    }
    if number < PLAIN || number.is_multiple_of(3) {
        return plan;
    }
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "renew");
    let lead_ms = rng.between(0, MOST_LEAD_MS.min(LEAD_MS.saturating_mul(number)));
    plan.duration_ms += lead_ms;
    for fault in &mut plan.faults {
        // One that waits for its moment needs no time of its own, but that moment may be another occurrence.
        match fault.when() {
            Some(when) => {
                let reach = 1 + when.nth.saturating_mul(number.min(WIDEST_AT)) / WIDEST_AT;
                let nth = rng.between(when.nth.saturating_sub(reach).max(1), when.nth.saturating_add(reach));
                *fault = fault.clone().aimed(&when.nth(nth));
            }
            None => fault.at_ms = near(&mut rng, fault.at_ms) + lead_ms,
        }
        fault.for_ms = near(&mut rng, fault.for_ms).max(1);
        plan.duration_ms = plan.duration_ms.max(fault.at_ms);
    }
    // Shrinking leaves the usual latencies, where a drawn world's give a race more room.
    if number % 3 == 2 {
        let WorldKnobs { buggify, priority_changes, .. } = plan.world;
        plan.world = WorldKnobs { buggify, priority_changes, ..WorldKnobs::of_seed(plan.seed) };
    }
    plan
}

/// Within a twentieth, and a few milliseconds.
fn near(rng: &mut Rng, ms: u64) -> u64 {
    let reach = ms / 20 + 5;
    rng.between(ms.saturating_sub(reach), ms + reach)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Stage;
    use crate::campaign::fixture::{idle, options, staged};
    use std::time::Duration;

    /// Fails if its machine is down at one moment.
    async fn narrow(stage: Stage) -> Result<(), &'static str> {
        idle(&stage, &["a"]);
        let look = async {
            rt::time::sleep(Duration::from_millis(1200)).await;
            stage.world().is_running(stage.machines()["a"])
        };
        let (is_up, _) = tokio::join!(look, stage.inject_faults(Duration::from_secs(5)));
        is_up.then_some(()).ok_or("nobody was there")
    }

    #[test]
    fn a_fault_that_has_come_to_miss_is_moved_until_it_hits() {
        let fault = "[[fault]]\nat_ms = 1000\nfor_ms = 100\nkind = 'crash'\nnodes = ['a']";
        let plan =
            Plan::from_toml(&format!("scenario = 'narrow'\nseed = 1\nduration_ms = 5000\n{fault}")).unwrap();
        let search = |jobs, checker| {
            let options = SweepOptions { jobs, seeds: 100, ..options(staged("narrow", narrow)) };
            renew(&options, &plan, checker, || ())
        };
        let (found, _) = search(1, None).found.unwrap();
        assert!(found.faults[0].kind == plan.faults[0].kind && found.faults[0].at_ms > 1050, "{found:?}");
        assert_eq!(search(3, None).found.unwrap().0, found);

        let other = search(1, Some("lost-write"));
        assert!(other.found.is_none() && other.tries == 100, "{other:?}");
        assert_eq!(Vec::from_iter(other.others.keys()), ["violated invariant"]);
    }
}
