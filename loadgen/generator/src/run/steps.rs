//! The ladder from its first step to its last, second by second.

use super::figures::{Surroundings, conclude_step};
use super::observer::Observer;
use super::transfer::{self, Reading};
use super::{Hooks, limits};
use crate::LoadError;
use crate::connection::Failure;
use crate::generator::{Emission, Executor, Order, Source};
use crate::measurement::cpu::Snapshot;
use crate::measurement::latency::summary;
use crate::measurement::machines::Watch;
use crate::measurement::{Recorder, Window};
use crate::options::Plan;
use crate::progress::{Interval, Progress};
use crate::schedule::Schedule;
use reports::model::{ByteCount, LoadResults, LoadSecond, LoadStep, StepBreakdown, Validity};
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// From the order to the first arrival, so that the pacer sleeps when it is due.
pub(super) const LEAD: Duration = Duration::from_millis(20);
/// Longest nap of the main loop: how soon it sees a cancelled run.
const NAP: Duration = Duration::from_millis(50);
/// Beyond the longest arrival, how long a step may take to answer what is under way.
const DRAIN: Duration = Duration::from_secs(1);
/// So that a search ends on a target that never recovers from an overload.
const RECOVERY_STEPS_MAX: usize = 10;
/// The rate of those steps as long as none has been sustained.
const LEAST_RECOVERY_RPS: f64 = 1.0;
pub(super) const SECOND: Duration = Duration::from_secs(1);

/// What makes tickets, and what counts them.
pub(super) struct Machinery {
    pub(super) source: Source,
    pub(super) emission: Arc<Emission>,
    pub(super) recorder: Arc<Recorder>,
    pub(super) longest_arrival: Duration,
}

/// A run under way.
pub(super) struct Load<'a> {
    pub(super) plan: &'a Plan,
    progress: &'a dyn Progress,
    hooks: &'a dyn Hooks,
    executor: &'a Executor,
    pub(super) source: Source,
    pub(super) emission: Arc<Emission>,
    pub(super) recorder: Arc<Recorder>,
    longest_arrival: Duration,
    begin: Instant,
    /// The measured part of the latest step.
    pub(super) measured: Range<Instant>,
    seconds: Vec<LoadSecond>,
    bytes_by_second: Vec<ByteCount>,
    /// At the end of the latest second.
    bytes: Option<Reading>,
    observer: Observer,
}

impl<'a> Load<'a> {
    pub(super) fn new(
        plan: &'a Plan,
        (progress, hooks): (&'a dyn Progress, &'a dyn Hooks),
        executor: &'a Executor,
        Machinery { source, emission, recorder, longest_arrival }: Machinery,
        observer: Observer,
    ) -> Self {
        let begin = observer.begin;
        let (measured, seconds) = (begin..begin, Vec::new());
        Self {
            plan,
            progress,
            hooks,
            executor,
            source,
            emission,
            recorder,
            longest_arrival,
            begin,
            measured,
            seconds,
            bytes_by_second: Vec::new(),
            bytes: Reading::take(plan),
            observer,
        }
    }

    /// Drives one rate after the other, as long as the run is not cancelled. The results hold what was measured.
    pub(super) fn drive(mut self) -> Result<LoadResults, LoadError> {
        let (mut climb, mut number, mut results) = (self.plan.climb.clone(), 0, LoadResults::default());
        while !self.is_cancelled()
            && !limits::is_aborted(&results.load.steps, &self.plan.options)
            && let Some(rate) = climb.next_rate()
        {
            let schedule = self.plan.schedule(rate);
            let shown = if self.plan.options.concurrency.is_some() { 0.0 } else { rate };
            let length = if self.plan.ends_by_count() { Duration::ZERO } else { schedule.length() };
            let unrecovered = self.let_the_target_recover(&results, &mut number, climb.steps() + 1)?;
            if let Some(overload) = results.breakdowns.last_mut() {
                overload.unrecovered = unrecovered;
            }
            self.progress.step_started(results.load.steps.len(), climb.steps() + 1, shown, length);
            if let Some((step, breakdown)) = self.step(number, shown, &schedule)? {
                number += 1;
                self.progress.step_done(&step);
                let is_valid = step.validity == Validity::Valid;
                if !is_valid && !self.is_cancelled() && climb.repeat(rate) {
                    continue;
                }
                climb.learn(rate, is_valid.then_some(step.carried));
                results.load.steps.push(step);
                results.breakdowns.push(breakdown);
            }
        }
        self.close_last_second();
        self.bytes_by_second.truncate(self.seconds.len());
        if let Some(first) = results.breakdowns.first_mut() {
            first.bytes_by_second = self.bytes_by_second;
        }
        results.load.seconds = self.seconds;
        results.load.detail = self.observer.finish();
        results.load.elapsed_seconds = self.begin.elapsed().as_secs_f64();
        self.source.stop();
        Ok(results)
    }

    /// The next step of a search must not pay for the requests that the last has given up on: the target may work on
    /// them for many times the timeout. So the lowest sustained rate comes again, until none of its requests times out.
    /// Those steps have their `number`, but no place in the report. Gives a note if the target does not recover.
    fn let_the_target_recover(
        &mut self,
        LoadResults { load, breakdowns, .. }: &LoadResults,
        number: &mut usize,
        planned: usize,
    ) -> Result<Option<String>, LoadError> {
        let steps = &load.steps;
        // By its class and not by its latency, since a driver has a timeout of its own.
        let timeout = Failure::Timeout.to_string();
        let has_timed_out =
            |step: &LoadStep| !step.carried && step.errors.iter().any(|it| it.class == timeout);
        if !self.plan.options.knee || !steps.last().is_some_and(has_timed_out) {
            return Ok(None);
        }
        self.watch_until(Instant::now() + self.plan.request_timeout)?;
        let sustained = steps.iter().filter(|step| step.carried).map(|step| step.target_rps);
        let sustained = sustained.min_by(f64::total_cmp);
        // A target that has never worked gets only one such chance.
        if sustained.is_none() && breakdowns.iter().any(|it| it.unrecovered.is_some()) {
            return Ok(None);
        }
        let rate = sustained.unwrap_or(LEAST_RECOVERY_RPS);
        let schedule = self.plan.schedule(rate);
        for _ in 0..RECOVERY_STEPS_MAX {
            self.progress.step_started(steps.len(), planned, rate, schedule.length());
            let step = self.step(*number, rate, &schedule)?;
            *number += 1;
            if self.is_cancelled() || !step.is_some_and(|(step, _)| has_timed_out(&step)) {
                return Ok(None);
            }
        }
        let before = if sustained.is_some() { ", which had been sustained before" } else { "" };
        let note = format!(
            "After an overload, requests still timed out at {rate}/s{before}. The knee may be too low."
        );
        self.progress.note(&note);
        Ok(Some(note))
    }

    /// Drives one schedule. `None` when the run was cancelled before anything counted.
    fn step(
        &mut self,
        number: usize,
        rate: f64,
        schedule: &Schedule,
    ) -> Result<Option<(LoadStep, StepBreakdown)>, LoadError> {
        let start = self.start_of(number, schedule);
        self.measured = start + schedule.settle()..start + schedule.length();
        let is_closed_loop = self.plan.options.concurrency.is_some();
        let window = Window { time: self.measured.clone(), is_closed_loop, is_even: schedule.is_even() };
        self.recorder.open_step(&window);
        self.emission.is_cut_short.store(false, Ordering::Relaxed);
        // Without a warm-up, the first requests would be out before this thread wakes.
        let at_once = Reading::take(self.plan).filter(|_| schedule.settle().is_zero());
        self.source.begin(Order { step: number, schedule: schedule.clone(), start })?;
        self.watch_until(self.measured.start)?;
        let first = at_once.map(|mut reading| {
            reading.at = start;
            reading
        });
        let first = first.or_else(|| Reading::take(self.plan));
        let (before, watch) = (Snapshot::take(), self.watch_the_machines());
        self.executor.probe.reset();
        self.watch_measured(schedule)?;
        let (second, after) = (Reading::take(self.plan), Snapshot::take());
        let starved_share = self.executor.probe.late_share();
        let measured = self.measured.end.min(Instant::now()).saturating_duration_since(self.measured.start);
        let mut usage = watch.and_then(Watch::finish);
        usage.iter_mut().for_each(|usage| self.hooks.take_calls(usage));
        let paced = self.source.finish()?;
        self.drain()?;
        let readings = first.zip(second).zip(Reading::take(self.plan));
        let is_whole = measured >= schedule.measured() && self.under_way() == 0;
        let interrupted = self.is_cancelled() && !is_whole;
        let tally = self.recorder.close_step();
        if interrupted && paced.offered == 0 {
            return Ok(None);
        }
        let cpus = |prefix: &str| after.as_ref()?.processors_since(before.as_ref()?, prefix);
        let stolen = || after.as_ref()?.stolen_since(before.as_ref()?);
        let surroundings = Surroundings {
            rate,
            window,
            measured,
            names: self.recorder.rows.names(),
            users: self.executor.users(),
            client_cpus: cpus("load-").unwrap_or_default(),
            cluster_cpus: cpus("node-"),
            starved_share,
            stolen_share: stolen().unwrap_or_default(),
            interrupted,
        };
        let (step, mut breakdown) = conclude_step(self.plan, &paced, tally, surroundings);
        breakdown.transfer =
            readings.map(|((first, second), third)| transfer::of_step([first, second, third]));
        breakdown.usage = usage.filter(|_| !interrupted);
        Ok(Some((step, breakdown)))
    }

    /// One rate on a URL has nothing to explain.
    fn watch_the_machines(&self) -> Option<Watch> {
        let machines = self.hooks.machines();
        self.hooks.begin_to_listen();
        (self.plan.options.climbs() || !machines.is_empty()).then(|| Watch::start(machines))?
    }

    /// As soon as possible; or, if others take part, when each of them has surely ended the step before.
    fn start_of(&self, number: usize, schedule: &Schedule) -> Instant {
        let length = schedule.length() + self.longest_arrival + 2 * DRAIN;
        match self.plan.options.start_at {
            Some(_) => self.begin + LEAD + length * number as u32,
            None => Instant::now() + LEAD,
        }
    }

    /// Goose takes Ctrl-C into its kill switch where nobody else took it before.
    pub(super) fn is_cancelled(&self) -> bool {
        self.plan.options.cancel.is_cancelled() || goose::is_killswitch_triggered()
    }

    /// Waits, and closes the seconds that pass. Returns early when the run is cancelled.
    pub(super) fn watch_until(&mut self, deadline: Instant) -> Result<(), LoadError> {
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

    /// Waits until every queued ticket is through, as long as an arrival may take.
    fn drain(&mut self) -> Result<(), LoadError> {
        let mut deadline = Instant::now() + self.longest_arrival + DRAIN;
        while self.under_way() > 0 {
            let now = Instant::now();
            if now >= deadline {
                break;
            }
            if self.is_cancelled() {
                deadline = deadline.min(now + DRAIN);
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
        let latencies = tally.intended.counted();
        let (intended, service) = (summary(&latencies), summary(&tally.service.counted()));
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
            intended: &latencies,
            in_flight,
            waiting: under_way - in_flight,
            pacer_lag: Duration::from_micros(self.emission.lag_us.swap(0, Ordering::Relaxed)),
            node_cpus: self.hooks.target_cpus(),
        };
        self.observer.second(&interval, &tally.failures);
        self.progress.requests(&self.recorder.rows.names(), &tally.requests);
        self.progress.second(&interval);
        self.seconds.push(second);
        let before = std::mem::replace(&mut self.bytes, Reading::take(self.plan));
        self.bytes_by_second.extend(self.bytes.zip(before).map(|(now, before)| now.since(&before)));
    }
}
