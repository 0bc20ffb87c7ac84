//! One search for a smaller plan in a campaign's workers: which runs it cannot do without, and how it shares out its time.

use super::crew::Runner;
use super::order::Answer;
use super::record::met_ns;
use crate::Plan;
use crate::scenario::results::laws;
use crate::shrink::{Shrink, Shrunk};
use parking_lot::Mutex;
use reports::model::SeedResult;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// What a search for a smaller plan has come to.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Smaller {
    /// The smallest plan that has the cause of the given one.
    pub shrunk: Shrunk,
    /// The result of its run.
    pub result: SeedResult,
    /// A plan that has failed the same check without the kind of fault that decides. It may show another bug.
    pub another: Option<Plan>,
    /// The wall time that the given plan has taken.
    pub run_takes: Duration,
}

/// The runs of a search.
struct Runs<'a, F> {
    runner: &'a Runner<'a>,
    tried: F,
    count: AtomicU64,
    /// By their plans. Those that have not failed have no result.
    known: Mutex<BTreeMap<String, Option<Answer>>>,
}

/// `None` if `given` violates nothing. Time for `spare_runs` is left over, but no more than half of `lasts`. The plan
/// itself is run whatever the time, and with any time at all so is that without faults.
pub(super) fn search(
    runner: &Runner<'_>,
    given: &Plan,
    (lasts, spare_runs): (Duration, u32),
    tried: impl Fn() + Sync,
) -> Option<Smaller> {
    let options = runner.options;
    let scenario = options.scenario.program.select_for(given).ok()?.scenario;
    let runs = Runs { runner, tried, count: AtomicU64::new(0), known: Mutex::default() };
    let patience = if scenario.branches() { Duration::MAX } else { lasts };
    let law = runs.laws(given, patience, false).into_iter().next()?;
    let run_takes = runner.elapsed();
    let met_ns = runs.known.lock().get(&given.to_toml())?.as_ref().map(|it| met_ns(&it.result))?;
    let until = lasts - run_takes.saturating_mul(spare_runs).min(lasts / 2);
    let calm = without_faults(given);
    let needs_none = !lasts.is_zero() && runs.laws(&calm, patience, true).contains(&law);
    let (check, counts) = (|plan: &Plan| scenario.check(plan), scenario.counts());
    let search = |skips_controls| {
        let (jobs, cancel, lasts) =
            (options.jobs, options.cancel.clone(), until.saturating_sub(runner.elapsed()));
        let search = Shrink { jobs, lasts, counts: &counts, check: &check, cancel, ..Shrink::default() };
        let attempt = |plan: &Plan| {
            Vec::from_iter(runs.laws(plan, until, skips_controls).into_iter().filter(|other| *other == law))
        };
        let (mut shrunk, another) =
            search.run_noting_another(if needs_none { &calm } else { given }, &met_ns, attempt)?;
        scenario.tidy(&mut shrunk.plan, given);
        let result = runs.result_of(&shrunk.plan, given);
        shrunk.tries = runs.count.load(Ordering::Relaxed);
        Some(Smaller { shrunk, result, another, run_takes })
    };
    let found = search(true)?;
    // The campaign has run out of time before the smallest plan had its result.
    if found.result.event_hash.is_empty() && laws(&found.result).is_empty() {
        return None;
    }
    // The smaller plan fails its control too, so no other failure can be trusted either.
    if !laws(&found.result).contains(&law) {
        runs.known
            .lock()
            .retain(|plan, run| *plan == given.to_toml() || run.as_ref().is_none_or(|it| !it.needs_control));
        return search(false);
    }
    Some(found)
}

fn without_faults(plan: &Plan) -> Plan {
    Plan { faults: Vec::new(), ..plan.clone() }
}

impl<F: Fn() + Sync> Runs<'_, F> {
    /// The laws that a plan breaks. No plan is run twice for that.
    fn laws(&self, plan: &Plan, until: Duration, skips_control: bool) -> Vec<String> {
        let broken = |run: &Option<Answer>| run.as_ref().map(|it| laws(&it.result)).unwrap_or_default();
        if let Some(run) = self.known.lock().get(&plan.to_toml()) {
            return broken(run);
        }
        (self.tried)();
        self.count.fetch_add(1, Ordering::Relaxed);
        let run =
            self.runner.answer(plan, None, until, skips_control).filter(|it| !laws(&it.result).is_empty());
        broken(self.known.lock().entry(plan.to_toml()).or_insert(run))
    }

    /// It is run again only if it has not run as it is, or has lacked a control that is not that of `given`.
    fn result_of(&self, plan: &Plan, given: &Plan) -> SeedResult {
        let known = self.known.lock();
        let run_of = |plan: &Plan| known.get(&plan.to_toml())?.as_ref();
        let has_control =
            run_of(given).is_some_and(|it| it.needs_control) && without_faults(plan) == without_faults(given);
        let trusted = run_of(plan).filter(|it| has_control || !it.needs_control).map(|it| it.result.clone());
        trusted.or_else(|| self.runner.run(plan, None, Duration::MAX)).unwrap_or_default()
    }
}
