//! One seed, from plan to verdict: the cluster is taken through its phases, and checked.
//!
//! | module | what it holds |
//! |---|---|
//! | `cluster` | the cluster on a stage, and its phases |
//! | `verdict` | the verdict, the counts and the timeline of a run |

mod cluster;
mod verdict;

use crate::checkers::facts::{Facts, Left};
pub use crate::checkers::latency::Latency;
use crate::recovery::aftermath::{RECOVERY, REPLACEMENT};
use crate::scenario::workload::OperationSpan;
use crate::scenario::{Chores, ClusterKnobs, Knobs};
use cluster::Cluster;
use reports::model::{SeedResult, SeedVerdict};
use reports::recording::Recording;
use rt::profile::{Section, SectionTimes};
use rt::sim::SimulationError;
use rt::sim::trace::{Event, Origin};
use rt::time::Instant;
use seedstorm::observe::{Observed, Unfinished, is_harness};
pub use seedstorm::scenario::Keep;
use seedstorm::scenario::results::violation;
use seedstorm::scenario::{Outcome, Trial};
use seedstorm::{Finding, Plan, PlanError};
use std::collections::BTreeMap;
use std::time::Duration;
use verdict::{drawn, judge, judge_unfinished, report, timeline};

/// How long a new cluster may take until it is ready.
pub(crate) const BOOT: Duration = Duration::from_secs(20);

/// Where the code of simulated clients and checkers is, which is none of the nodes'.
const CLIENTS: [&str; 2] = ["nodes/scenarios/", "sim/conform/"];

/// What a rolling restart may take beyond its own time.
const MOST_ROLLING_MS: u64 = 60_000;

/// Everything a run leaves behind.
#[derive(Clone)]
pub struct Outcomes {
    /// For the report.
    pub result: SeedResult,
    /// What clients did.
    pub operations: Vec<OperationSpan>,
    /// The same in full, a line of JSON an operation, if events were kept.
    pub history: Vec<String>,
    /// Every event with its task's origin, if they were kept.
    pub events: Vec<(Event, Origin)>,
    /// Names of all machines: events number them from 1.
    pub names: Vec<String>,
    /// What the timeline of this run alone draws; empty if events were not kept.
    pub recording: Recording,
    /// What was carried out.
    pub plan: Plan,
    /// The most bytes of memory that each node held; empty in a program that does not count them.
    pub memory: BTreeMap<String, u64>,
    /// What a well-behaved client saw at nodes under attack, if all faults were hostile clients.
    pub latency: Option<Latency>,
    /// Wall time by section, if it was measured.
    pub profile: Option<SectionTimes>,
}

impl From<Outcomes> for Outcome {
    fn from(outcomes: Outcomes) -> Self {
        let Outcomes { result, history, events, names, recording, plan, memory, latency, .. } = outcomes;
        let peak =
            |(node, bytes): (&String, &u64)| format!("{node} {:.1}", *bytes as f64 / f64::from(1 << 20));
        let peaks = memory.iter().map(peak).collect::<Vec<_>>().join(", ");
        let peaks = (!memory.is_empty()).then(|| format!("peak memory, in MiB: {peaks}"));
        let latency = latency.map(|latency| format!("a well-behaved client under attack: {latency}"));
        Outcome {
            result,
            plan,
            history,
            events,
            names,
            recording,
            remarks: peaks.into_iter().chain(latency).collect(),
        }
    }
}

/// Runs `plan`. `replay` is the command that runs it again.
///
/// # Errors
/// [`PlanError`] if the plan cannot be carried out.
pub fn run(plan: Plan, keep: Keep, replay: String) -> Result<Outcomes, PlanError> {
    run_trial(Trial::new(plan, keep).replayed_by(replay))
}

/// The same for a trial of the harness.
///
/// # Errors
/// As [`run`].
pub fn run_trial(mut trial: Trial) -> Result<Outcomes, PlanError> {
    let (plan, left) = (trial.plan().clone(), Left::default());
    let knobs = Knobs::of(&plan)?;
    // Read before the run: what is made within a simulation belongs to its seed.
    let _ = crate::models::document();
    let (limit, leave) = (simulated_limit(&plan, knobs.pace()), left.clone());
    let ended = trial.observe(Some(limit), async move |stage| {
        Cluster::place(stage, plan, knobs, leave).through_its_phases().await
    });
    let mut outcomes = outcomes(&trial, ended, &left);
    trial.finish(&mut outcomes.result);
    Ok(outcomes)
}

/// Checks a run, or as much as there was of it.
fn outcomes(trial: &Trial, ended: Result<Observed<Facts>, Unfinished>, left: &Left) -> Outcomes {
    let (plan, keep) = (trial.plan().clone(), trial.keep());
    let mut result = SeedResult { seed: plan.seed, ..SeedResult::default() };
    result.violations = left.found.lock().iter().map(report).collect();
    let judging = Instant::now();
    let observed = match ended {
        Ok(observed) => {
            judge(&mut result, &observed);
            observed
        }
        Err(Unfinished { error, until_then }) => {
            failed(&mut result, &error);
            let Some(facts) = left.facts.lock().take() else {
                let (operations, history, events, names, recording, memory, profile) = Default::default();
                return Outcomes {
                    result,
                    operations,
                    history,
                    events,
                    names,
                    recording,
                    plan,
                    memory,
                    latency: None,
                    profile,
                };
            };
            let observed = until_then.with(facts);
            judge_unfinished(&mut result, &observed);
            observed
        }
    };
    let mut profile = observed.profile;
    profile.iter_mut().for_each(|times| times.add(Section::Judges, judging.elapsed()));
    if keep.timeline || keep.events || result.verdict != SeedVerdict::Held {
        result.timeline = Some(timeline(&observed));
    }
    let history = if keep.events { observed.output.system.history() } else { Vec::new() };
    let recording = if keep.events { record(trial, &observed, &history) } else { Recording::default() };
    let Observed { output, events, machines: names, mut memory, .. } = observed;
    let Facts { operations, machines, latency, .. } = output;
    memory.retain(|machine, _| machines.contains(machine));
    Outcomes { result, operations, history, events, names, recording, plan, memory, latency, profile }
}

/// Every event for the timeline, with the nodes above the clients. `history` has a line for each operation.
fn record(trial: &Trial, observed: &Observed<Facts>, history: &[String]) -> Recording {
    let spans = observed.output.operations.iter().zip(history);
    let operations: Vec<_> = spans.filter_map(|(span, line)| drawn(span, line, &observed.machines)).collect();
    seedstorm::timeline::record(observed, trial.lanes(), &operations, &observed.output.machines)
}

/// A run ends when the load, the faults, the recovery and the reading of every series have; twice that is
/// far too long.
fn simulated_limit(plan: &Plan, pace: u32) -> Duration {
    let faults = plan.faults.iter().map(|fault| fault.at_ms + fault.for_ms).max().unwrap_or(0);
    let load = Duration::from_millis(plan.duration_ms.max(faults) + MOST_ROLLING_MS);
    let series = u32::try_from(ClusterKnobs::of(&plan.knobs).series).unwrap_or(u32::MAX);
    let chores = Chores::of(&plan.knobs)
        .values()
        .into_iter()
        .filter(|(name, _)| name.ends_with("_at_ms") || name == "rescues");
    // No chore has more than four steps.
    let chores: Duration =
        chores.map(|(_, at_ms)| Duration::from_millis(at_ms) + REPLACEMENT * pace * 4).sum();
    (BOOT * pace + load + chores + REPLACEMENT * pace + RECOVERY * series.saturating_add(2)) * 2
}

/// A panic in node code is a finding; everything else that ends a run early is the harness's fault.
fn failed(result: &mut SeedResult, error: &SimulationError) {
    match error {
        SimulationError::Panicked(panic)
            if !is_harness(panic) && !CLIENTS.iter().any(|own| panic.place.contains(own)) =>
        {
            result.verdict = SeedVerdict::Violated;
            result.violations.push(violation(Finding::of("no-panic", panic.at_ns, panic.to_string())));
        }
        error => {
            // What was found until then stays found.
            let is_clean = result.violations.is_empty();
            result.verdict = if is_clean { SeedVerdict::HarnessFault } else { SeedVerdict::Violated };
            result.harness_fault = Some(error.to_string());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::Scenario;
    use rt::sim::Panic;
    use seedstorm::{Fault, FaultKind};

    #[test]
    fn only_panics_of_nodes_break_a_law() {
        let verdict = |place: &str| {
            let panic = Panic { text: String::new(), place: place.into(), machine: None, at_ns: None };
            let mut result = SeedResult::default();
            failed(&mut result, &SimulationError::Panicked(panic));
            result.verdict
        };
        assert_eq!(verdict("nodes/apps/src/lib.rs:7"), SeedVerdict::Violated);
        for place in
            ["sim/conform/src/session.rs:7", "nodes/scenarios/src/models.rs:7", "sim/check/src/lib.rs:7"]
        {
            assert_eq!(verdict(place), SeedVerdict::HarnessFault, "{place}");
        }
    }

    #[test]
    fn a_panic_hides_nothing_that_was_before_it() {
        let mut plan = Scenario::named("bench").unwrap().plan(1);
        let fault = |at_ms, for_ms, node: &str| {
            let kind = FaultKind::Pause { node: node.into() };
            Fault { at_ms, for_ms, kind }
        };
        // The second one outlasts the run.
        plan.faults = vec![fault(500, 500, "worker-1"), fault(1500, 3_600_000, "worker-2")];
        let (knobs, left) = (Knobs::of(&plan).unwrap(), Left::default());
        let (mut trial, leave) = (Trial::new(plan.clone(), Keep::default()), left.clone());
        let ended = trial.observe(None, async move |stage| {
            drop(rt::task::spawn(async {
                rt::time::sleep(Duration::from_secs(30)).await;
                assert_eq!(1 + 1, 3, "out of luck");
            }));
            Cluster::place(stage, plan, knobs, leave).through_its_phases().await
        });
        let Outcomes { result, operations, .. } = outcomes(&trial, ended, &left);
        assert!(result.harness_fault.is_some_and(|fault| fault.contains("out of luck")));
        assert_eq!((result.faults[0].fired, result.faults[0].bit), (2, 1));
        assert!(result.operations.ok > 0 && result.elections > 0 && result.events > 1000);
        assert!(result.simulated_seconds >= 30.0);
        let timeline = result.timeline.unwrap();
        assert_eq!((timeline.faults.len(), timeline.operations.len()), (2, operations.len()));
        assert!(timeline.faults[1].to_seconds >= 30.0 && !timeline.leaderships.is_empty());
    }
}
