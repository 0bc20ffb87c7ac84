//! The ladder from its first step to its last, and the report of it.
//!
//! | file | holds |
//! |---|---|
//! | `consistency` | after the load: is every acknowledged write stored? |
//! | `hooks` | what a caller that runs the target itself does alongside the load |
//! | `limits` | what a run does about its limits, and reports of them |
//! | `observer` | how the generator is doing meanwhile |

use crate::connection::{Failure, prepare, reach};
use crate::faults::impacts;
use crate::generator::{Emission, Executor, Order, Paced, Pacer, Queue, Traffic, Work};
use crate::live::progress::{Interval, Progress};
use crate::measurement::cpu::Snapshot;
use crate::measurement::latency::{summary, to_text};
use crate::measurement::step::{StepFacts, judge};
use crate::measurement::{Answered, Recorder, StepTally};
use crate::options::Plan;
use crate::scenario::Mix;
use crate::schedule::{Schedule, Ticket};
use crate::{LoadError, Options, os};
use consistency::{Before, Checked};
use observer::Observer;
use parking_lot::Mutex;
use reports::histograms::ExactLatencies;
use reports::model::{ErrorCount, LoadReport, LoadSecond, LoadStep, Validity};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

pub(crate) mod consistency;
mod hooks;
mod limits;
mod observer;

pub use hooks::{Hooks, Started};

/// From the order to the first arrival, so that the pacer sleeps when it is due.
const LEAD: Duration = Duration::from_millis(20);
/// Longest nap of the main loop: how soon it sees a cancelled run.
const NAP: Duration = Duration::from_millis(50);
/// Beyond the request timeout, how long a step may take to answer what is under way.
const DRAIN: Duration = Duration::from_secs(1);
const SECOND: Duration = Duration::from_secs(1);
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
    run_with_hooks(options, progress, &mut hooks::NoHooks)
}

/// [`run`], with `hooks` called along the way.
///
/// # Errors
/// As [`run`], and those of the hooks.
pub fn run_with_hooks(
    options: &Options,
    progress: &dyn Progress,
    hooks: &mut dyn Hooks,
) -> Result<LoadReport, LoadError> {
    let (plan, id) = (&options.plan()?, run_id());
    let traffic = Arc::new(Traffic::new(plan, &id)?);
    let recorder =
        Recorder::new(os::worker_threads(), traffic.kinds()).keeping_answers(hooks.injects_faults());
    let recorder = Arc::new(recorder);
    // A second of arrivals: what waits longer than that is lost to its user anyway.
    let queue = Arc::new(Queue::new((plan.peak_rps as usize).max(QUEUE_MIN)));
    let work = Work {
        queue: queue.clone(),
        traffic: traffic.clone(),
        recorder: recorder.clone(),
        request_timeout: plan.request_timeout,
        tell_goose: plan.options.goose_report.is_some(),
    };
    let mut executor = Executor::start(plan, work)?;
    let counters = open(&traffic, plan, &executor, progress)?;
    let shed = hooks.injects_faults().then(Mutex::default);
    let emission = Arc::new(Emission { shed, ..Emission::default() });
    let pacer = Pacer::start(queue, emission.clone(), plan.options.cancel.clone())?;
    if let Some(handicap) = pacer.handicap() {
        progress.note(handicap);
    }
    let begin = begin(plan)?;
    let started = Started { begin, id, detail: Arc::default() };
    hooks.begin(&started)?;
    let observer = Observer::start(started);
    let mut load = Load::new(plan, (progress, &*hooks), &executor, pacer, emission, recorder, observer);
    let steps = load.steps()?;
    load.close_last_second();
    let Load { pacer, emission, recorder, seconds, observer, .. } = load;
    let detail = observer.finish();
    let elapsed_seconds = begin.elapsed().as_secs_f64();
    pacer.stop();
    // The figures are complete already: how goose ends does not change them.
    if let Err(error) = executor.finish() {
        progress.note(&error.to_string());
    }
    let injected = hooks.end(options.cancel.is_cancelled())?;
    let answers = answers(&recorder, &emission, &traffic);
    let partition = |kind| traffic.series(kind).map_or(0, |series| hooks.partition(series));
    let faults = impacts(&injected, answers, begin, partition);
    let checked = match traffic.as_ref() {
        Traffic::Single(_) => Checked::default(),
        Traffic::Metrics(requests) => consistency::check(plan, &executor, requests, &recorder),
        Traffic::Scenario(session) => {
            let checked = consistency::verify(plan, &executor, counters, &recorder);
            close(session, plan, &executor, progress);
            checked
        }
    };
    let Checked { found: consistency, unchecked, judged } = checked.and(hooks.check());
    let target = options.description();
    let (target_rps, shard) = (plan.target_rps, plan.options.shard);
    let start_at = plan.options.start_at.map(|time| humantime::format_rfc3339(time).to_string());
    let rest = LoadReport { unchecked, judged, detail, shard, start_at, ..LoadReport::default() };
    let load =
        LoadReport { target, target_rps, steps, seconds, faults, consistency, elapsed_seconds, ..rest };
    Ok(limits::conclude(load, &plan.options))
}

/// What became of the arrivals, where that was kept. One that was shed has failed when it was due.
fn answers(recorder: &Recorder, emission: &Emission, traffic: &Traffic) -> Vec<Answered> {
    let shed = emission.shed.iter().flat_map(|all| std::mem::take(&mut *all.lock()));
    let failed = |Ticket { seq, due, .. }| {
        let kind = traffic.sending(seq).kind;
        Answered { kind, due, end: due, ok: false }
    };
    recorder.take_answers().into_iter().chain(shed.map(failed)).collect()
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

/// Says which addresses cannot be reached and how many users are missing, and sends what a scenario has before the
/// load. Gives the numbers that its writes are checked by.
fn open<'a>(
    traffic: &'a Traffic,
    plan: &Plan,
    executor: &Executor,
    progress: &dyn Progress,
) -> Result<Vec<Before<'a>>, LoadError> {
    let (users, wanted) = (executor.users(), plan.users);
    if users < wanted {
        let reason = "for more connections, raise the limit of open files (ulimit -n)";
        progress.note(&format!("only {users} of {wanted} users: {reason}"));
    }
    if Snapshot::take().is_none() {
        progress.note("the generator's CPU use cannot be measured on this system, so it is not checked");
    }
    for (url, address) in plan.targets.iter().zip(plan.addresses()?) {
        if let Err(reason) = executor.block_on(reach(&address.target)) {
            progress.note(&format!("{url} cannot be reached: {reason}"));
        }
    }
    if let Traffic::Single(single) = traffic {
        let (target, request) = single.request(0);
        executor.block_on(prepare(target, request, plan.request_timeout)).map_err(LoadError::Scenario)?;
    }
    let Traffic::Scenario(session) = traffic else { return Ok(Vec::new()) };
    let set_up = executor.block_on(session.set_up(plan.request_timeout));
    set_up.map_err(|reason| LoadError::Scenario(format!("setup failed: {reason}")))?;
    let mut counters = Vec::new();
    for counter in session.counters() {
        if plan.options.shard.is_some() {
            progress.note("writes are not verified: those of the other shards would count as duplicates");
            break;
        }
        let before = executor.block_on(counter.read(plan.request_timeout));
        if let Err(reason) = &before {
            progress.note(&format!("writes cannot be verified: {}: {reason}", counter.name()));
        }
        counters.push((counter, before));
    }
    Ok(counters)
}

/// Ends a scenario, and says what its writer should know.
fn close(session: &Mix, plan: &Plan, executor: &Executor, progress: &dyn Progress) {
    if let Some(failure) = session.first_failure() {
        progress.note(&format!("first unexpected response: {failure}"));
    }
    if let Err(reason) = executor.block_on(session.tear_down(plan.request_timeout)) {
        progress.note(&format!("teardown failed: {reason}"));
    }
}

/// A short word that no other run has: metrics of earlier runs may still be in the target.
fn run_id() -> String {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    format!("{:x}{:x}", now.as_millis(), std::process::id())
}

/// A run under way.
struct Load<'a> {
    plan: &'a Plan,
    progress: &'a dyn Progress,
    hooks: &'a dyn Hooks,
    executor: &'a Executor,
    pacer: Pacer,
    emission: Arc<Emission>,
    recorder: Arc<Recorder>,
    begin: Instant,
    /// The measured part of the latest step.
    measured: Range<Instant>,
    seconds: Vec<LoadSecond>,
    observer: Observer,
}

impl<'a> Load<'a> {
    fn new(
        plan: &'a Plan,
        (progress, hooks): (&'a dyn Progress, &'a dyn Hooks),
        executor: &'a Executor,
        pacer: Pacer,
        emission: Arc<Emission>,
        recorder: Arc<Recorder>,
        observer: Observer,
    ) -> Self {
        let begin = observer.begin;
        let (measured, seconds) = (begin..begin, Vec::new());
        Self {
            plan,
            progress,
            hooks,
            executor,
            pacer,
            emission,
            recorder,
            begin,
            measured,
            seconds,
            observer,
        }
    }

    /// Drives one rate after the other, as long as the run is not cancelled.
    fn steps(&mut self) -> Result<Vec<LoadStep>, LoadError> {
        let (mut climb, mut number) = (self.plan.climb.clone(), 0);
        let mut steps: Vec<LoadStep> = Vec::new();
        while !self.is_cancelled()
            && !limits::is_aborted(&steps, &self.plan.options)
            && let Some(rate) = climb.next_rate()
        {
            let schedule = self.plan.schedule(rate);
            self.progress.step_started(steps.len(), climb.steps() + 1, rate, schedule.length());
            if let Some(step) = self.step(number, rate, &schedule)? {
                number += 1;
                self.progress.step_done(&step);
                let is_valid = step.validity == Validity::Valid;
                if !is_valid && !self.is_cancelled() && climb.repeat(rate) {
                    continue;
                }
                climb.learn(rate, is_valid.then_some(step.carried));
                steps.push(step);
            }
        }
        Ok(steps)
    }

    /// Drives one schedule. `None` when the run was cancelled before anything counted.
    fn step(&mut self, number: usize, rate: f64, schedule: &Schedule) -> Result<Option<LoadStep>, LoadError> {
        let start = self.start_of(number, schedule);
        self.measured = start + schedule.settle()..start + schedule.length();
        self.emission.is_cut_short.store(false, Ordering::Relaxed);
        self.pacer.begin(Order { step: number, schedule: schedule.clone(), start })?;
        self.watch_until(self.measured.start)?;
        let before = Snapshot::take();
        self.executor.probe.reset();
        self.watch_measured(schedule)?;
        let after = Snapshot::take();
        let starved_share = self.executor.probe.late_share();
        let measured = start.elapsed().saturating_sub(schedule.settle()).min(schedule.measured());
        let paced = self.pacer.finish()?;
        self.drain()?;
        let is_whole = measured >= schedule.measured() && self.under_way() == 0;
        let interrupted = self.is_cancelled() && !is_whole;
        let tally = self.recorder.close_step();
        if interrupted && paced.offered == 0 {
            return Ok(None);
        }
        let cpus = |prefix: &str| after.as_ref()?.processors_since(before.as_ref()?, prefix);
        let stolen = || after.as_ref()?.stolen_since(before.as_ref()?);
        let mut step = figures(rate, measured, &paced, &tally);
        step.exact = self.plan.options.shard.map(|_| exact(&paced, &tally));
        step.client_cpus = cpus("load-").unwrap_or_default();
        step.cluster_cpus = cpus("node-");
        let verdict = judge(&StepFacts {
            offered: step.offered,
            sent: step.sent,
            sent_on_time: step.sent_on_time,
            late_all_busy: tally.late_all_busy,
            ok: step.ok,
            intended: step.intended.clone(),
            slo: self.plan.options.slo.clone(),
            worst_error: step.errors.iter().max_by_key(|error| error.count).map(|error| error.class.clone()),
            users: self.executor.users(),
            client_cpus: step.client_cpus,
            machine_cpus: os::cpus(),
            starved_share,
            stolen_share: stolen().unwrap_or_default(),
            interrupted,
        });
        step.validity = verdict.validity;
        step.carried = verdict.carried;
        step.missed = verdict.missed;
        Ok(Some(step))
    }

    /// As soon as possible; or, if others take part, when each of them has surely ended the step before.
    fn start_of(&self, number: usize, schedule: &Schedule) -> Instant {
        let length = schedule.length() + self.plan.request_timeout + 2 * DRAIN;
        match self.plan.options.start_at {
            Some(_) => self.begin + LEAD + length * number as u32,
            None => Instant::now() + LEAD,
        }
    }

    /// Goose takes Ctrl-C into its kill switch where nobody else took it before.
    fn is_cancelled(&self) -> bool {
        self.plan.options.cancel.is_cancelled() || goose::is_killswitch_triggered()
    }

    /// Waits, and closes the seconds that pass. Returns early when the run is cancelled.
    fn watch_until(&mut self, deadline: Instant) -> Result<(), LoadError> {
        loop {
            let now = Instant::now();
            let next_second = self.begin + Duration::from_secs(self.seconds.len() as u64 + 1);
            if now >= next_second {
                self.close_second();
                continue;
            }
            if now >= deadline {
                return Ok(());
            }
            if self.is_cancelled() {
                // The pacer looks at the token alone.
                self.plan.options.cancel.cancel();
                return Ok(());
            }
            if self.executor.has_ended() {
                return Err(LoadError::Goose("ended before the schedule was over".to_owned()));
            }
            std::thread::sleep((deadline - now).min(next_second - now).min(NAP));
        }
    }

    /// Tickets that were queued and are not through.
    fn under_way(&self) -> u64 {
        self.emission.queued.load(Ordering::Acquire).saturating_sub(self.recorder.finished())
    }

    /// Waits until every queued ticket is through, as long as a response may take.
    fn drain(&mut self) -> Result<(), LoadError> {
        let patience = if self.is_cancelled() { DRAIN } else { self.plan.request_timeout + DRAIN };
        let deadline = Instant::now() + patience;
        while self.under_way() > 0 {
            let now = Instant::now();
            if now >= deadline {
                break;
            }
            if self.is_cancelled() {
                std::thread::sleep(Duration::from_millis(5));
            } else {
                self.watch_until(now + Duration::from_millis(5))?;
            }
        }
        Ok(())
    }

    /// The last second is a part of one: of use only if something happened in it.
    fn close_last_second(&mut self) {
        self.close_second();
        if self.seconds.last().is_some_and(|last| last.offered + last.sent + last.ok + last.failed == 0) {
            self.seconds.pop();
        }
    }

    fn close_second(&mut self) {
        let tally = self.recorder.take_second();
        let intended = summary(&tally.intended);
        let service = summary(&tally.service);
        let shed = self.emission.shed_this_second.swap(0, Ordering::Relaxed);
        let from = self.begin + Duration::from_secs(self.seconds.len() as u64);
        let is_measured = self.measured.start <= from && from + SECOND <= self.measured.end;
        let second = LoadSecond {
            at_seconds: self.seconds.len() as f64,
            warm_up: !is_measured,
            offered: self.emission.due_this_second.swap(0, Ordering::Relaxed),
            sent: tally.sent,
            ok: tally.ok,
            failed: tally.failed + shed,
            intended_p50_us: intended.p50_us,
            intended_p99_us: intended.p99_us,
            service_p50_us: service.p50_us,
            service_p99_us: service.p99_us,
        };
        let under_way = self.under_way();
        let in_flight = under_way.min(self.executor.users() as u64);
        let interval = Interval {
            second: &second,
            intended: &tally.intended,
            in_flight,
            waiting: under_way - in_flight,
            pacer_lag: Duration::from_micros(self.emission.lag_us.swap(0, Ordering::Relaxed)),
            node_cpus: self.hooks.target_cpus(),
        };
        self.observer.second(&interval, &tally.failures);
        self.progress.second(&interval);
        self.seconds.push(second);
    }
}

/// What was counted and measured in a step. CPUs and verdict are still to come.
fn figures(rate: f64, measured: Duration, paced: &Paced, tally: &StepTally) -> LoadStep {
    LoadStep {
        target_rps: rate,
        duration_seconds: measured.as_secs_f64(),
        offered: paced.offered,
        sent: tally.sent,
        sent_on_time: tally.sent_on_time,
        ok: tally.ok,
        errors: errors(paced, tally),
        intended: summary(&tally.intended),
        service: summary(&tally.service),
        queue: summary(&tally.queue),
        first_byte: summary(&tally.first_byte),
        pacer_lag: summary(&paced.lag),
        ..LoadStep::default()
    }
}

/// The same latencies in full.
fn exact(paced: &Paced, tally: &StepTally) -> ExactLatencies {
    ExactLatencies {
        intended: to_text(&tally.intended),
        service: to_text(&tally.service),
        queue: to_text(&tally.queue),
        first_byte: to_text(&tally.first_byte),
        pacer_lag: to_text(&paced.lag),
    }
}

/// Everything that was offered and not answered well, by class: the counts add up.
fn errors(paced: &Paced, tally: &StepTally) -> Vec<ErrorCount> {
    let mut failures: BTreeMap<Failure, u64> = tally.failures.clone();
    let answered = tally.ok + failures.values().sum::<u64>();
    failures.insert(Failure::Unanswered, tally.sent.saturating_sub(answered));
    failures.insert(Failure::Shed, paced.shed);
    failures.insert(Failure::NeverSent, paced.offered.saturating_sub(paced.shed + tally.sent));
    failures.retain(|_, count| *count > 0);
    failures.iter().map(|(failure, count)| failure.counted(*count)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CancelToken, Workload};

    #[test]
    fn who_is_shed_while_faults_happen_is_among_the_failures() {
        let targets = vec!["http://127.0.0.1:8080".to_owned()];
        let workload = Workload::Metrics { series: 64 };
        let plan = Options { targets, workload, ..Options::default() }.plan().expect("good options");
        let traffic = Traffic::new(&plan, "7f").expect("good options");
        let recorder = Recorder::new(1, traffic.kinds()).keeping_answers(true);
        let emission = Arc::new(Emission { shed: Some(Mutex::default()), ..Emission::default() });
        // Room for ten, and nobody who takes them.
        let queue = Arc::new(Queue::new(10));
        let pacer = Pacer::start(queue, emission.clone(), CancelToken::new()).expect("a thread");
        let schedule = Schedule::constant(1_000.0, Duration::ZERO, Duration::from_millis(100));
        let start = Instant::now();
        pacer.begin(Order { step: 0, schedule, start }).expect("the thread runs");
        assert_eq!(pacer.finish().expect("the thread runs").shed, 90);
        pacer.stop();
        let answers = answers(&recorder, &emission, &traffic);
        assert!(answers.len() == 90 && answers.iter().all(|answer| !answer.ok), "{answers:?}");
        assert_eq!((answers[0].kind, answers[0].due - start), (10, Duration::from_millis(10)));
    }
}
