//! A load from its preparation to its report.
//!
//! | file | holds |
//! |---|---|
//! | `around` | what is checked and sent before the load, and after it |
//! | `steps` | the ladder from its first step to its last |
//! | `figures` | what a report says of a step: pure |
//! | `transfer` | the bytes of each step and each second |
//! | `limits` | what a run does about its limits, and reports of them |
//! | `consistency` | after the load: is every acknowledged write stored? |
//! | `hooks` | what a caller that runs the target itself does alongside the load |
//! | `observer` | how the generator is doing meanwhile |

use crate::faults::FaultLog;
use crate::generator::{ClosedLoop, Emission, Executor, Pacer, Queue, Source, Traffic, Work};
use crate::measurement::Recorder;
use crate::options::Plan;
use crate::progress::Progress;
use crate::{LoadError, Options};
use consistency::Checked;
use observer::Observer;
use reports::model::{LoadReport, LoadResults};
use std::sync::Arc;
use std::time::{Instant, SystemTime, UNIX_EPOCH};
use steps::{LEAD, Load, Machinery};

mod around;
pub(crate) mod consistency;
mod figures;
mod hooks;
mod limits;
mod observer;
mod steps;
mod transfer;

pub use hooks::{Hooks, Started};

/// Tickets the queue holds at least.
const QUEUE_MIN: usize = 1_000;

/// Drives the targets of `options` and reports what they sustained.
///
/// Blocks until the load is over, and makes its own runtime: call it from a thread outside any. Runs in
/// one process go one after the other. A cancelled run returns what it has.
///
/// # Errors
/// If the run could not be made. A target that fails is a result, not an error.
pub fn run(options: &Options, progress: &dyn Progress) -> Result<LoadReport, LoadError> {
    run_by_request(options, progress).map(|results| results.load)
}

/// [`run`], with the figures of each request and limit.
///
/// # Errors
/// As [`run`].
pub fn run_by_request(options: &Options, progress: &dyn Progress) -> Result<LoadResults, LoadError> {
    run_with_hooks(options, progress, &mut hooks::NoHooks)
}

/// [`run_by_request`], with `hooks` called along the way.
///
/// # Errors
/// As [`run`], and those of the hooks.
pub fn run_with_hooks(
    options: &Options,
    progress: &dyn Progress,
    hooks: &mut dyn Hooks,
) -> Result<LoadResults, LoadError> {
    let (plan, id, faults) = (&options.plan()?, run_id(), FaultLog::default());
    let traffic = Arc::new(Traffic::new(plan, &id)?);
    let (mut executor, machinery) = start(plan, &traffic, (progress, &*hooks), &faults)?;
    let recorder = machinery.recorder.clone();
    let counters = around::open(&traffic, plan, &executor, progress)?;
    let begin = begin(plan)?;
    let started = Started { begin, id, faults: faults.clone(), detail: Arc::default() };
    hooks.begin(&started)?;
    let load = Load::new(plan, (progress, &*hooks), &executor, machinery, Observer::start(started));
    let mut results = load.drive()?;
    // The figures are complete already: how goose ends does not change them.
    if let Err(error) = executor.finish() {
        progress.note(&error.to_string());
    }
    hooks.end(options.cancel.is_cancelled())?;
    let checked = match traffic.as_ref() {
        Traffic::Single(_) | Traffic::Driver(_) => Checked::default(),
        Traffic::Metrics(requests) => consistency::check(plan, &executor, requests, &recorder),
        Traffic::Scenario(mix) => {
            let checked = consistency::verify(plan, &executor, counters, &recorder);
            around::close(mix, plan, &executor, progress);
            checked
        }
    };
    let Checked { found: consistency, unchecked, judged } = checked.and(hooks.check());
    let load = LoadReport {
        target: options.description(),
        target_rps: plan.target_rps,
        shard: options.shard,
        start_at: options.start_at.map(|time| humantime::format_rfc3339(time).to_string()),
        faults: faults.costs(begin),
        consistency,
        unchecked,
        judged,
        ..results.load
    };
    results.load = limits::conclude(load, plan);
    reports::bottleneck::name(&mut results);
    Ok(results)
}

/// Starts the users, and whatever gives them tickets.
fn start(
    plan: &Plan,
    traffic: &Arc<Traffic>,
    (progress, hooks): (&dyn Progress, &dyn Hooks),
    faults: &FaultLog,
) -> Result<(Executor, Machinery), LoadError> {
    let (options, faults) = (&plan.options, hooks.injects_faults().then(|| faults.clone()));
    let kinds = traffic.kinds(|series| hooks.partition(series));
    let recorder =
        Arc::new(Recorder::new(plan.threads(), kinds, faults.clone()).tracing(options.traceparent));
    // A second of arrivals: what waits longer than that is lost to its user anyway.
    let queue =
        Arc::new(Queue::new((plan.peak_rps as usize).max(QUEUE_MIN).max(options.concurrency.unwrap_or(0))));
    let emission = Arc::new(Emission { faults, ..Emission::default() });
    let closed_loop =
        |users| Arc::new(ClosedLoop::new(users, queue.clone(), emission.clone(), options.cancel.clone()));
    let closed_loop = options.concurrency.map(closed_loop);
    let work = Work {
        queue: queue.clone(),
        closed_loop: closed_loop.clone(),
        traffic: traffic.clone(),
        recorder: recorder.clone(),
        request_timeout: plan.request_timeout,
        most_events: options.events,
        tell_goose: options.goose_report.is_some(),
    };
    let executor = Executor::start(plan, work)?;
    let source = match closed_loop {
        Some(_) if executor.users() < plan.users => {
            let reason =
                format!("the limit of open files allows only {} users; raise `ulimit -n`", executor.users());
            return Err(LoadError::Option { option: "--concurrency", reason });
        }
        Some(closed_loop) => Source::Closed(closed_loop),
        None => {
            let pacer = Pacer::start(queue, emission.clone(), options.cancel.clone())?;
            pacer.handicap().into_iter().for_each(|handicap| progress.note(handicap));
            Source::Open(pacer)
        }
    };
    Ok((executor, Machinery { source, emission, recorder, longest_arrival: traffic.longest_arrival(plan) }))
}

/// When the run begins: now, or a moment before the time that it shares with others.
fn begin(plan: &Plan) -> Result<Instant, LoadError> {
    let Some(start_at) = plan.options.start_at else { return Ok(Instant::now()) };
    let left = start_at.duration_since(SystemTime::now()).ok().and_then(|left| left.checked_sub(LEAD));
    left.map(|left| Instant::now() + left).ok_or_else(|| {
        let reason = "had passed before the users were ready; choose a time at least ten seconds ahead";
        LoadError::Option { option: "--start-at", reason: reason.to_owned() }
    })
}

/// A short word that no other run has: metrics of earlier runs may still be in the target.
fn run_id() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    format!("{:x}{:x}", now.as_millis(), std::process::id())
}
