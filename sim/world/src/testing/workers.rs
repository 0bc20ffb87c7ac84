//! A test's seeds in processes of its own program, so that one that hangs, dies or eats memory costs no other and is
//! named. Of what went wrong on purpose they tell how often, and not when. Smaller plans of a failing seed run there,
//! too, so that nobody has to read their logs.

use crate::artifacts::{Recorded, event_lines};
use crate::campaign::{Limits, WorkerSlot, in_parallel, serve};
use crate::determinism::{Checked, Rerun, check_in_fresh_processes};
use crate::nemesis::{Counts, FaultLog};
use crate::plan::{FaultKind, Plan};
use crate::run::Run;
use crate::shrink::{Shrink, Shrunk};
use crate::sweep::Sweep;
use crate::verdict::Verdict;
use parking_lot::Mutex;
use rt::time::Instant;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{BufReader, stdin, stdout};
use std::ops::Range;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

/// Set for a worker: it takes its seeds from standard input.
const WORKER: &str = "SEEDSTORM_WORKER";

/// Wall time for the smallest plan of a test that fails: somebody waits for it.
const SHRINKING: Duration = Duration::from_secs(10);

/// What a worker is asked for.
#[derive(Serialize, Deserialize)]
enum Asked {
    /// The run of a seed.
    Seed(u64),
    /// The run of a plan, in place of the one that its seed draws.
    Plan(Box<Plan>),
    /// The events of a seed.
    Events(u64),
}

/// Its answer, which is read as the type inside.
#[derive(Serialize)]
#[serde(untagged)]
enum Answer {
    Run(Told),
    Events(Vec<String>),
}

/// What a worker tells of a run.
#[derive(Serialize, Deserialize)]
struct Told {
    seed: u64,
    verdict: Verdict,
    event_hash: u64,
    events: u64,
    simulated: Duration,
    faults: Vec<(String, Counts)>,
    reached: BTreeMap<String, u64>,
}

impl From<Run> for Told {
    fn from(run: Run) -> Self {
        let Run { seed, verdict, event_hash, events, simulated, faults, reached } = run;
        let faults = faults.counts.into_iter().map(|(kind, counts)| (kind.to_owned(), counts)).collect();
        Told { seed, verdict, event_hash, events, simulated, faults, reached }
    }
}

impl From<Told> for Run {
    fn from(told: Told) -> Self {
        let Told { seed, verdict, event_hash, events, simulated, faults, reached } = told;
        let known = |name: &str| FaultKind::NAMES.iter().copied().find(|known| *known == name);
        let counts = faults.iter().filter_map(|(name, counts)| Some((known(name)?, *counts))).collect();
        let faults = FaultLog { counts, ..FaultLog::default() };
        Run { seed, verdict, event_hash, events, simulated, faults, reached }
    }
}

/// In a worker: runs the seeds that it is given, and ends the process after the last one.
pub(super) fn serve_if_worker(
    once: impl Fn(u64) -> Run,
    planned: impl Fn(Plan) -> Run,
    recorded: impl Fn(u64) -> Recorded,
) {
    if std::env::var_os(WORKER).is_some() {
        let answer = |asked: Asked| match asked {
            Asked::Seed(seed) => Answer::Run(once(seed).into()),
            Asked::Plan(plan) => Answer::Run(planned(*plan).into()),
            Asked::Events(seed) => Answer::Events(event_lines(&recorded(seed).events).collect()),
        };
        // The campaign is gone if this fails: nobody is left to tell.
        let _ = serve(BufReader::new(stdin()), stdout(), answer);
        std::process::exit(0);
    }
}

/// Runs the seeds of the test that the harness calls `name`, in `jobs` processes.
pub(super) fn sweep(name: &str, seeds: Range<u64>, jobs: usize) -> Sweep {
    let run = |slot: &mut WorkerSlot, seed| {
        ask::<Told>(slot, &Asked::Seed(seed))
            .map_or_else(|reason| Run::without_result(seed, Verdict::Fault(reason)), Run::from)
    };
    let mut runs = Vec::new();
    in_parallel(jobs, seeds, || slot(name), run, |run| runs.push(run));
    Sweep::of(runs)
}

/// Runs each seed of a sweep again, in a process of its own.
pub(super) fn check_determinism(name: &str, sweep: &Sweep, jobs: usize) -> Checked {
    let swept: Vec<_> = sweep.runs.iter().map(|run| (run.seed, fingerprint(run))).collect();
    check_in_fresh_processes(&swept, jobs, &Again(name), || ())
}

/// What must be equal in all runs of a seed, or why this one has no result.
fn fingerprint(run: &Run) -> Result<String, String> {
    match &run.verdict {
        Verdict::Fault(reason) => Err(reason.clone()),
        verdict => Ok(format!("{} {} {verdict:?}", run.event_hash, run.events)),
    }
}

/// Runs the seeds of the test of this name once more.
struct Again<'a>(&'a str);

impl Rerun for Again<'_> {
    fn fingerprint_in_fresh_process(&self, seed: u64) -> Result<String, String> {
        let told: Told = ask(&mut slot(self.0), &Asked::Seed(seed))?;
        fingerprint(&Run::from(told))
    }

    fn events_in_fresh_process(&self, seed: u64) -> Result<Vec<String>, String> {
        ask(&mut slot(self.0), &Asked::Events(seed))
    }

    fn events_in_used_process(&self, seed: u64) -> Result<Vec<String>, String> {
        let mut worker = slot(self.0);
        ask::<Told>(&mut worker, &Asked::Seed(seed))?;
        ask(&mut worker, &Asked::Events(seed))
    }
}

/// The smallest plan with which the test fails as it does with this one.
pub(super) fn shrink(name: &str, plan: &Plan, jobs: usize) -> Option<Shrunk> {
    let (began, idle) = (Instant::now(), Mutex::<Vec<WorkerSlot>>::default());
    let attempt = |plan: &Plan| {
        let mut worker = idle.lock().pop().unwrap_or_else(|| slot(name));
        worker.limit_wall(SHRINKING.saturating_sub(began.elapsed()));
        let told = worker.run::<Told>(&Asked::Plan(Box::new(plan.clone())));
        idle.lock().push(worker);
        told.map_or_else(|_| Vec::new(), |told| told.verdict.laws())
    };
    let shrunk = Shrink { lasts: SHRINKING, jobs, ..Shrink::default() }.run(plan, attempt)?;
    // How long a test lasts, it says itself.
    Some(Shrunk { plan: Plan { duration_ms: plan.duration_ms, ..shrunk.plan }, ..shrunk })
}

/// This program once more, with this test only.
fn start(name: &str) -> impl Fn() -> Command + Send + Sync + 'static {
    let (program, name) = (std::env::current_exe().unwrap_or_default(), name.to_owned());
    move || {
        let mut command = Command::new(&program);
        command
            .args(["--exact", &name, "--include-ignored", "--nocapture", "--test-threads=1"])
            .env(WORKER, "1");
        command
    }
}

fn slot(name: &str) -> WorkerSlot {
    WorkerSlot::new(start(name), Limits::default(), Arc::default())
}

fn ask<A: DeserializeOwned>(slot: &mut WorkerSlot, asked: &Asked) -> Result<A, String> {
    slot.run(asked).map_err(|reason| reason.unwrap_or_else(|| "it was cancelled".into()))
}
