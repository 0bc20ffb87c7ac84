//! One seed, from plan to verdict: our cluster is taken through its phases, and judged.
//!
//! | module | what it holds |
//! |---|---|
//! | `cluster` | the cluster on a stage, and its phases |
//! | `judging` | the verdict, the counts and the timeline of a run |
//! | `recording` | a run, event by event, for its timeline |

mod cluster;
pub(crate) mod judging;
mod recording;

use crate::judges::facts::{Facts, Left};
pub use crate::judges::latency::Latency;
use crate::recovery::aftermath::{RECOVERY, REPLACEMENT};
use crate::scenario::workload::OperationSpan;
use crate::scenario::{ClusterKnobs, Knobs};
use cluster::Cluster;
use judging::{judge, judge_unfinished, laws, report, timeline};
use reports::model::{SeedResult, SeedVerdict, ViolationReport};
use reports::recording::Recording;
use rt::profile::{Section, SectionTimes};
use rt::sim::trace::{Event, Origin};
use rt::sim::{Options, SimulationError};
use seedstorm::campaign::Limits;
use seedstorm::explain::{Continued, LogLines};
use seedstorm::observe::{Observed, Unfinished, is_harness, observe};
use seedstorm::{Plan, PlanError};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// How long a new cluster may take until it is ready.
pub(crate) const BOOT: Duration = Duration::from_secs(20);

/// Where the code of simulated clients and judges is, which is none of the nodes'.
const CLIENTS: [&str; 2] = ["sim/storm/", "sim/conform/"];

/// What a rolling restart may take beyond its own time.
const MOST_ROLLING_MS: u64 = 60_000;

/// Everything a run leaves behind.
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

/// What to keep of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Keep {
    /// Every event, not only their hash.
    pub events: bool,
    /// The timeline, although nothing went wrong.
    pub timeline: bool,
    /// Where the wall time goes.
    pub profile: bool,
    /// For an explanation: from some moment on the run goes on with another seed, and what nodes log is counted.
    pub continued: Option<Continued>,
    /// Wall time after which the run is given up, as a fault of the harness; `None`: what campaigns allow.
    pub wall_limit: Option<Duration>,
}

/// Runs `plan`. `replay` is the command that runs it again.
///
/// # Errors
/// [`PlanError`] if the plan cannot be carried out.
pub fn run(plan: Plan, keep: Keep, replay: String) -> Result<Outcomes, PlanError> {
    run_with(plan, keep, replay, Left::default(), Box::new(|| ()))
}

/// The same for those who look at it meanwhile, through `left`. The simulation begins with `begin`.
pub(crate) fn run_with(
    plan: Plan,
    keep: Keep,
    replay: String,
    left: Left,
    begin: Box<dyn FnOnce() + Send>,
) -> Result<Outcomes, PlanError> {
    let knobs = Knobs::of(&plan)?;
    let began = Instant::now();
    // Whoever needs it finds it read: what is made within a simulation belongs to its seed.
    let _ = crate::models::document();
    let (options, carried) = (options(&plan, keep, &knobs), plan.clone());
    let (leave, lines) = (left.clone(), LogLines::default());
    let heard = lines.clone();
    let ended = observe(plan.seed, options, async move |stage| {
        let _listening = keep.continued.map(|_| heard.listen());
        begin();
        Cluster::place(stage, carried, knobs, leave).through_its_phases().await
    });
    let mut outcomes = outcomes(plan, keep, ended, &left);
    // Judges speak one after the other; what was seen first is nearer to the cause.
    let at = |found: &ViolationReport| found.at_seconds.unwrap_or(f64::INFINITY);
    outcomes.result.violations.sort_by(|one, other| at(one).total_cmp(&at(other)));
    outcomes.result.replay = replay;
    outcomes.result.logged = lines.take();
    outcomes.result.law = laws(&outcomes.result).into_iter().next().unwrap_or_default();
    // The judges' share of the work belongs to the time that a seed takes.
    outcomes.result.wall_seconds = began.elapsed().as_secs_f64();
    Ok(outcomes)
}

fn options(plan: &Plan, keep: Keep, knobs: &Knobs) -> Options {
    Options {
        keep_events: keep.events,
        profile: keep.profile,
        wall_limit: keep.wall_limit.unwrap_or(Limits::default().wall),
        simulated_limit: Some(simulated_limit(plan, knobs.pace())),
        reseed: keep.continued.map(Into::into),
        ..plan.world.options()
    }
}

/// Judges a run, or as much as there was of it.
fn outcomes(plan: Plan, keep: Keep, ended: Result<Observed<Facts>, Unfinished>, left: &Left) -> Outcomes {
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
    let recording = if keep.events { recording::of(&observed, &history) } else { Recording::default() };
    let Observed { output, events, machines: names, mut memory, .. } = observed;
    let Facts { operations, machines, latency, .. } = output;
    memory.retain(|machine, _| machines.contains(machine));
    Outcomes { result, operations, history, events, names, recording, plan, memory, latency, profile }
}

/// A run ends when the load, the faults, the recovery and the reading of every series have; twice that is
/// far too long.
fn simulated_limit(plan: &Plan, pace: u32) -> Duration {
    let faults = plan.faults.iter().map(|fault| fault.at_ms + fault.for_ms).max().unwrap_or(0);
    let load = Duration::from_millis(plan.duration_ms.max(faults) + MOST_ROLLING_MS);
    let series = u32::try_from(ClusterKnobs::of(&plan.knobs).series).unwrap_or(u32::MAX);
    (BOOT * pace + load + REPLACEMENT * pace + RECOVERY * series.saturating_add(2)) * 2
}

/// A panic in node code is a finding; everything else that ends a run early is the harness's fault.
fn failed(result: &mut SeedResult, error: &SimulationError) {
    match error {
        SimulationError::Panicked(panic)
            if !is_harness(panic) && !CLIENTS.iter().any(|own| panic.place.contains(own)) =>
        {
            result.verdict = SeedVerdict::Violated;
            let (judge, evidence) = ("no-panic".into(), panic.to_string());
            let at_seconds = panic.at_ns.map(|ns| ns as f64 / 1e9);
            let place = crate::judges::origin::of_line(&panic.place);
            result.violations.push(ViolationReport {
                judge,
                at_seconds,
                evidence,
                place,
                window: Vec::new(),
            });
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
        for place in ["sim/conform/src/session.rs:7", "sim/storm/src/job.rs:7", "sim/check/src/lib.rs:7"] {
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
        let (knobs, keep, left) = (Knobs::of(&plan).unwrap(), Keep::default(), Left::default());
        let (carried, leave, options) = (plan.clone(), left.clone(), options(&plan, keep, &knobs));
        let ended = observe(1, options, async move |stage| {
            drop(rt::task::spawn(async {
                rt::time::sleep(Duration::from_secs(30)).await;
                assert_eq!(1 + 1, 3, "out of luck");
            }));
            Cluster::place(stage, carried, knobs, leave).through_its_phases().await
        });
        let Outcomes { result, operations, .. } = outcomes(plan, keep, ended, &left);
        assert!(result.harness_fault.is_some_and(|fault| fault.contains("out of luck")));
        assert_eq!((result.faults[0].fired, result.faults[0].bit), (2, 1));
        assert!(result.operations.ok > 0 && result.elections > 0 && result.events > 1000);
        assert!(result.simulated_seconds >= 30.0);
        let timeline = result.timeline.unwrap();
        assert_eq!((timeline.faults.len(), timeline.operations.len()), (2, operations.len()));
        assert!(timeline.faults[1].to_seconds >= 30.0 && !timeline.leaderships.is_empty());
    }
}
