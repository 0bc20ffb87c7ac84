//! What a failure needs: which of its faults, and a system of which age.
//!
//! It is bounded in runs. Unless its time is limited too, its answer is the same on every machine, with any number of jobs.

use super::crew::Runner;
use super::dossier::{Failure, findings};
use super::in_parallel;
use super::record::met_ns;
use crate::plan::Past;
use crate::scenario::results::age_of;
use crate::shrink::Shrink;
use crate::{Fault, Plan};
use reports::marks::{Age, Needs};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// For leaving out faults.
const MOST_TRIES: u64 = 30;
/// A failure needs its age once it has come so often at that age and never at the other, with the same seeds. One that
/// needs neither does that one time in sixteen.
const CONVINCING: u64 = 4;
/// Seeds after which one that has never come again is taken for too rare to tell, and after which any is.
const MOST_SEEDS: (u64, u64) = (3, 8);
/// Of the grown-up system that a young one is compared with.
const GROWN_MS: u64 = 5000;

/// A failing plan without the faults that it does not need.
#[derive(Clone)]
pub(super) struct Essence {
    pub(super) plan: Plan,
    /// One that has failed the same check with other faults.
    pub(super) another: Option<Plan>,
    pub(super) needs: Option<Needs>,
    /// Its faults were tried there, and did not fail in this way.
    pub(super) has_passed_at_another_age: bool,
}

/// Begins no run after `lasts`. Calls `tried` for each plan that is run.
pub(super) fn examine(
    runner: &Runner<'_>,
    failure: &Failure,
    lasts: Duration,
    tried: impl Fn() + Sync,
) -> Option<Essence> {
    let (options, law, began) = (runner.options, &failure.result.law, Instant::now());
    let attempt = |plan: &Plan| {
        if *plan == failure.plan {
            return vec![law.clone()];
        }
        tried();
        runner.vary(plan, None, Duration::MAX).as_ref().map(findings).unwrap_or_default()
    };
    let check = |plan: &Plan| options.scenario.scenario.check(plan);
    let (jobs, cancel) = (options.jobs, options.cancel.clone());
    let search = Shrink { jobs, lasts, tries: MOST_TRIES, check: &check, cancel, ..Shrink::default() };
    let (plan, another) = search.essence(&failure.plan, &met_ns(&failure.result), attempt)?;
    let (age, has_passed) = (age_of(&plan), AtomicBool::new(false));
    let fails = |plan: &Plan| {
        check(plan).ok().filter(|()| began.elapsed() < lasts)?;
        tried();
        let result = runner.run(plan, None, Duration::MAX).filter(|result| result.harness_fault.is_none())?;
        let fails = findings(&result).contains(law);
        has_passed.fetch_or(!fails && age_of(plan) != age, Ordering::Relaxed);
        Some(fails)
    };
    let needs = needs(&plan, jobs, fails);
    Some(Essence { plan, another, needs, has_passed_at_another_age: has_passed.into_inner() })
}

/// Runs the same faults on a young and on a grown-up system, with one seed after the other. `fails` is `None` where a run
/// shows nothing.
fn needs(plan: &Plan, jobs: usize, fails: impl Fn(&Plan) -> Option<bool> + Sync) -> Option<Needs> {
    // It waits from the first start on, however old the system gets.
    if plan.faults.iter().any(Fault::is_for_the_whole_run) {
        return Some(Needs::FirstStart);
    }
    let own = plan.past().unwrap_or(Past::young(plan.seed));
    let (other, answer) = match age_of(plan)? {
        Age::Survivor if plan.faults.iter().any(|fault| fault.at_ms >= own.branch_ms) => {
            return Some(Needs::EarlierFaults);
        }
        Age::FirstStart => (Past::grown(own.boot_seed, GROWN_MS), Needs::FirstStart),
        _ => (Past::young(own.boot_seed), Needs::GrownUp),
    };
    let mut again = 0;
    for number in 1..=MOST_SEEDS.1 {
        let (seed, mut failed) = (plan.seed.wrapping_add(number), [None; 2]);
        let work = |(): &mut (), place: u64| {
            (place as usize, fails(&Plan { seed, ..plan.after([own, other][place as usize]) }))
        };
        in_parallel(jobs, 0..2, || (), work, |(place, has_failed)| failed[place] = has_failed);
        if failed[1]? {
            return Some(Needs::AnyAge);
        }
        again += u64::from(failed[0]?);
        if again == CONVINCING || again == 0 && number == MOST_SEEDS.0 {
            break;
        }
    }
    (again == CONVINCING).then_some(answer)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FaultKind;

    #[test]
    fn an_age_is_named_only_if_the_other_one_passes_again_and_again() {
        let (world, knobs) = Default::default();
        let faults = vec![Fault { at_ms: 100, for_ms: 10, kind: FaultKind::Pause { node: "a".into() } }];
        let young = Plan { scenario: "s".into(), seed: 7, duration_ms: 900, world, knobs, faults };
        let grown = young.after(Past::grown(0, 9000));
        let at = |age| move |plan: &Plan| Some(age_of(plan) == Some(age));
        assert_eq!(needs(&young, 2, at(Age::FirstStart)), Some(Needs::FirstStart));
        assert_eq!(needs(&grown, 1, at(Age::GrownUp)), Some(Needs::GrownUp));
        assert_eq!(needs(&grown, 1, |plan| Some(plan.seed == 9)), Some(Needs::AnyAge));
        assert_eq!(needs(&young, 1, |plan| Some(plan.seed == 8 && at(Age::FirstStart)(plan)?)), None);
        assert_eq!(needs(&young, 1, |plan| at(Age::FirstStart)(plan).filter(|fails| *fails)), None);

        let mut survivor = young.after(Past::grown(0, 5000).longer_by(7000));
        survivor.faults.insert(0, Fault { at_ms: 5000, ..young.faults[0].clone() });
        assert_eq!(needs(&survivor, 1, |_| None), Some(Needs::EarlierFaults));
    }
}
