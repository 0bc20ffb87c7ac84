//! Explains why a case fails, using a campaign's workers; see [`crate::explain`].

use super::SweepOptions;
use super::crew::Runner;
use crate::explain::{Account, Continued, Explain, Explanation, Recording, Runs};
use crate::scenario::results::findings;
use crate::scenario::{Keep, Outcome, Selection};
use crate::{Plan, PlanError};
use reports::model::{SeedResult, SeedVerdict};
use rt::sim::trace::Event;
use std::time::Duration;

/// A run that never goes on with another seed.
const NEVER: Continued = Continued { from_ns: u64::MAX, seed: 0 };

/// Why `plan` violates the invariant that it violates first; `None` if it violates none. Calls `ran` for each run.
pub fn explain(
    options: &SweepOptions,
    plan: &Plan,
    lasts: Duration,
    ran: impl Fn() + Sync,
) -> Option<Explanation> {
    let cases = Cases { scenario: &options.scenario, runner: Runner::new(options), lasts, ran };
    let (jobs, cancel) = (options.jobs, options.cancel.clone());
    Explain { jobs, lasts, cancel, ..Explain::default() }.run(plan, &cases)
}

/// The timeline of `plan` as a page, with the moments that its explanation has found, and the result of its run.
///
/// # Errors
/// [`PlanError`] if the plan cannot be carried out.
pub fn timeline(
    scenario: &Selection,
    plan: &Plan,
    explanation: &Explanation,
    replay: String,
) -> Result<(String, SeedResult), PlanError> {
    let mut outcome = scenario.run(plan.clone(), Keep { events: true, ..Keep::default() }, replay)?;
    outcome.recording.turning_points = turning_points(explanation);
    Ok((reports::html::recording::page(&outcome.result, &outcome.recording), outcome.result))
}

fn turning_points(explanation: &Explanation) -> Vec<(u64, String)> {
    let decides = explanation.divergence.iter();
    let decides =
        decides.map(|it| (it.first_seen().at_ns, format!("what decides: {}", it.fault.kind.name())));
    // A plan that fails with any seed was lost from the beginning.
    let lost = explanation.point_of_no_return.iter().filter(|point| point.open_ns.is_some());
    decides.chain(lost.map(|point| (point.at_ns, "too late".to_owned()))).collect()
}

struct Cases<'a, F> {
    scenario: &'a Selection,
    runner: Runner<'a>,
    lasts: Duration,
    ran: F,
}

impl<F: Fn() + Sync> Runs for Cases<'_, F> {
    fn run(&self, plan: &Plan, continued: Option<Continued>) -> Option<Account> {
        (self.ran)();
        self.runner.run(plan, Some(continued.unwrap_or(NEVER)), self.lasts).and_then(account)
    }

    fn record(&self, plan: &Plan) -> Option<Recording> {
        (self.ran)();
        let keep = Keep { events: true, ..Keep::default() };
        let Outcome { events, names: machines, .. } =
            self.scenario.run(plan.clone(), keep, String::new()).ok()?;
        Some(Recording { events: events.into_iter().map(|(event, _)| event).collect(), machines })
    }

    fn describe(&self, event: &Event) -> Option<String> {
        self.scenario.scenario.describe(event)
    }
}

/// `None` if the harness failed: that says nothing about the plan.
fn account(result: SeedResult) -> Option<Account> {
    let nanoseconds = |seconds: f64| (seconds * 1e9) as u64;
    let findings = findings(&result);
    (result.verdict != SeedVerdict::HarnessFault || !findings.is_empty()).then(|| Account {
        findings,
        reached: result.points().map(|(name, count)| (name.clone(), *count)).collect(),
        logged: result.logged,
        lasted_ns: nanoseconds(result.simulated_seconds),
    })
}
