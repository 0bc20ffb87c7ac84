//! Explains why a case fails, using a campaign's workers; see [`crate::explain`].

use super::SweepOptions;
use super::crew::Runner;
use super::story::Told;
use super::twin::{Decider, Twin, is_cut_short};
use crate::artifacts::file_names;
use crate::explain::{Account, Continued, Explain, Explained, Explanation, Recording, Runs};
use crate::scenario::results::findings;
use crate::scenario::{Keep, Outcome, Selection};
use crate::{Plan, PlanError};
use parking_lot::Mutex;
use reports::model::{SeedResult, SeedVerdict};
use rt::sim::trace::Event;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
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
    search(options, plan, lasts, ran).map(|explained| explained.explanation)
}

/// The same, with what there was no time for.
pub fn search(
    options: &SweepOptions,
    plan: &Plan,
    lasts: Duration,
    ran: impl Fn() + Sync,
) -> Option<Explained> {
    let (runner, has_cut) = (Runner::new(options), AtomicBool::new(false));
    let cases = Cases {
        scenario: &options.scenario,
        given: plan,
        runner,
        lasts,
        ran,
        has_cut,
        files: Mutex::default(),
    };
    let (jobs, cancel) = (options.jobs, options.cancel.clone());
    let mut explained = Explain { jobs, lasts, cancel, ..Explain::default() }.search(plan, &cases)?;
    explained.is_out_of_time |= cases.has_cut.into_inner();
    Some(explained)
}

/// Tells `plan` beside the twin that its explanation has found, whose moments its timeline marks.
///
/// # Errors
/// [`PlanError`] if the plan cannot be carried out.
pub fn told(
    options: &SweepOptions,
    plan: &Plan,
    explained: &Explained,
    replay: String,
) -> Result<Told, PlanError> {
    let outcome = marked(&options.scenario, plan, &explained.explanation, replay)?;
    let decider = match &explained.explanation.divergence {
        Some(divergence) => Decider::Fault(divergence.fault.clone()),
        None if explained.untried_faults > 0 && explained.is_out_of_time => Decider::Unknown,
        None => Decider::None,
    };
    let runner = Runner::new(options);
    let twin = Twin::of(&runner, plan, decider);
    Ok(Told::with_blame(outcome, &runner, &twin.beside))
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
    let told = Told::alone(marked(scenario, plan, explanation, replay)?, &scenario.program);
    Ok((told.page(), told.outcome.result))
}

fn marked(
    scenario: &Selection,
    plan: &Plan,
    explanation: &Explanation,
    replay: String,
) -> Result<Outcome, PlanError> {
    let mut outcome = scenario.run(plan.clone(), Keep { events: true, ..Keep::default() }, replay)?;
    outcome.recording.turning_points = turning_points(explanation);
    Ok(outcome)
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
    given: &'a Plan,
    runner: Runner<'a>,
    lasts: Duration,
    ran: F,
    /// A run was ended for lack of time.
    has_cut: AtomicBool,
    /// The names of the files that recorded runs have written and synced, by time, machine and number.
    files: Mutex<BTreeMap<(u64, u16, u64), String>>,
}

impl<F: Fn() + Sync> Runs for Cases<'_, F> {
    fn run(&self, plan: &Plan, continued: Option<Continued>) -> Option<Account> {
        (self.ran)();
        // Without the result of the plan itself there would be nothing to show for the time.
        let is_given = plan == self.given && continued.is_none();
        let lasts = if is_given && self.scenario.scenario.branches() { Duration::MAX } else { self.lasts };
        let result = self.runner.answer(plan, Some(continued.unwrap_or(NEVER)), lasts, !is_given)?.result;
        self.has_cut.fetch_or(is_cut_short(&result), Ordering::Relaxed);
        account(result)
    }

    fn record(&self, plan: &Plan) -> Option<Recording> {
        (self.ran)();
        let keep = Keep { events: true, ..Keep::default() };
        let Outcome { events, names: machines, recording, .. } =
            self.scenario.run(plan.clone(), keep, String::new()).ok()?;
        let of_files = events.iter().filter(|(event, _)| matches!(event.kind, "disk_write" | "disk_sync"));
        let keys = of_files.map(|(event, _)| (event.at_ns, event.node, event.subject));
        self.files.lock().extend(keys.zip(file_names(&recording).map(str::to_owned)));
        Some(Recording { events: events.into_iter().map(|(event, _)| event).collect(), machines })
    }

    fn describe(&self, event: &Event) -> Option<String> {
        let deed = match event.kind {
            "disk_write" => "writes to",
            "disk_sync" => "syncs",
            _ => return self.scenario.scenario.describe(event),
        };
        Some(format!("{deed} {}", self.files.lock().get(&(event.at_ns, event.node, event.subject))?))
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
