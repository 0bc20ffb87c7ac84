//! One arrival while a user serves it: its requests, and what they add up to.
//!
//! Its first request is due when the arrival is, and each later one when it is sent. The arrival takes as long as its
//! requests together, without the pauses between them, and fails with the first of them that does.

use super::driver::Driver;
use super::recorder::{Recorder, Took};
use crate::connection::Failure;
use crate::faults::Answered;
use crate::schedule::Ticket;
use check::reply::Reading;
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Longest reason that a driver's failure keeps.
const REASON_LETTERS_MAX: usize = 300;

/// An arrival that a user has taken.
pub struct Arrival<'a> {
    recorder: &'a Recorder,
    ticket: Ticket,
    /// The user had been free before the ticket came.
    waited: bool,
    has_begun: bool,
    has_answers: bool,
    took: Took,
    result: Result<(), Failure>,
    driver: Option<&'a dyn Driver>,
    /// Its requests, if somebody wants to hear of each.
    pub(crate) told: Option<Vec<Told>>,
}

/// What came of a request.
pub(crate) struct Outcome<'a> {
    /// From its sending to the end of its answer.
    pub(crate) time: Range<Instant>,
    pub(crate) first_byte: Option<Instant>,
    /// When each of its server-sent events has come.
    pub(crate) events: &'a [Instant],
    /// `None` without an answer.
    pub(crate) status: Option<u16>,
    pub(crate) result: Result<(), Failure>,
    /// For the report, so it quotes no body.
    pub(crate) reason: Option<&'a str>,
    /// Whether it took effect, if anybody counts that.
    pub(crate) reading: Option<Reading>,
}

impl Outcome<'_> {
    /// A success that took no time, to be filled in.
    pub(crate) fn after(sent: Instant) -> Self {
        Self {
            time: sent..sent,
            first_byte: None,
            events: &[],
            status: None,
            result: Ok(()),
            reason: None,
            reading: None,
        }
    }
}

/// A request, as goose's own report has it.
pub(crate) struct Told {
    pub(crate) kind: usize,
    pub(crate) took: Duration,
    pub(crate) status: Option<u16>,
    pub(crate) result: Result<(), Failure>,
}

/// The most that one arrival does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Extent {
    pub(crate) requests: u32,
    pub(crate) think: Duration,
}

impl Extent {
    pub(crate) const ONE_REQUEST: Self = Self { requests: 1, think: Duration::ZERO };

    pub(crate) fn max(self, other: Self) -> Self {
        Self { requests: self.requests.max(other.requests), think: self.think.max(other.think) }
    }
}

impl<'a> Arrival<'a> {
    pub(crate) fn new(recorder: &'a Recorder, ticket: Ticket, waited: bool) -> Self {
        let (took, result) = (Took::default(), Ok(()));
        Self {
            recorder,
            ticket,
            waited,
            has_begun: false,
            has_answers: false,
            took,
            result,
            driver: None,
            told: None,
        }
    }

    /// Its number among the arrivals of all generators of the run, from zero.
    pub fn number(&self) -> u64 {
        self.ticket.seq
    }

    /// Records a request of a [`Driver`] that is over. `time` is from its sending to the end of its answer. Requests of
    /// one name share a row of the report, and `reason` is shown there, so neither may hold a secret.
    pub fn record(
        &mut self,
        request: &str,
        time: Range<Instant>,
        result: Result<(), Failure>,
        reason: Option<&str>,
    ) {
        let row = self.recorder.rows.of_name(request);
        let partition = self.driver.is_none_or(|driver| driver.is_write(request)).then_some(0);
        let printable = |letter: char| if letter.is_control() { ' ' } else { letter };
        let reason: Option<String> =
            reason.map(|text| text.chars().take(REASON_LETTERS_MAX).map(printable).collect());
        self.recorder.sending(&self.ticket, row);
        let outcome =
            Outcome { result, reason: reason.as_deref(), time: time.clone(), ..Outcome::after(time.start) };
        self.add((row, partition), &outcome);
    }

    /// Pauses. Returns `false`, at once, when the arrival's step is over: it should then send nothing more.
    pub async fn think(&self, time: Duration) -> bool {
        // Before the look, so that it hears of a step that is closed right after it.
        let closed = self.recorder.step_closed.notified();
        !self.is_over() && (time.is_zero() || tokio::time::timeout(time, closed).await.is_err())
    }

    fn is_over(&self) -> bool {
        self.recorder.is_closed(&self.ticket)
    }

    /// `None` unless the run traces its requests.
    pub(crate) fn trace_id(&self) -> Option<u128> {
        self.recorder.trace_id(&self.ticket)
    }

    /// Hands it to a driver, which counts as sending it.
    pub(crate) fn drive(&mut self, driver: &'a dyn Driver) {
        self.driver = Some(driver);
        self.begin(Instant::now());
    }

    /// A request of this kind is sent now. Returns the time.
    pub(crate) fn send(&mut self, kind: usize) -> Instant {
        let now = Instant::now();
        self.begin(now);
        self.recorder.series[kind].sent.fetch_add(1, Ordering::Relaxed);
        self.recorder.sending(&self.ticket, self.recorder.rows.of_kind(kind).0);
        now
    }

    /// That request is over.
    pub(crate) fn answered(&mut self, kind: usize, outcome: &Outcome<'_>) {
        let series = &self.recorder.series[kind];
        match outcome.reading {
            Some(Reading::Acknowledged) => self.recorder.acknowledged(&self.ticket, kind),
            Some(reading) if reading.is_without_effect() => {
                series.without_effect.fetch_add(1, Ordering::Relaxed);
            }
            Some(_) if outcome.result.is_ok() => series.has_unconfirmed.store(true, Ordering::Relaxed),
            Some(_) | None => {}
        }
        if let Some(told) = &mut self.told {
            let took = outcome.time.end - outcome.time.start;
            told.push(Told { kind, took, status: outcome.status, result: outcome.result });
        }
        self.add(self.recorder.rows.of_kind(kind), outcome);
    }

    /// Its step was closed before all of its requests were sent.
    pub(crate) fn cut_short(&mut self) {
        self.result = self.result.and(Err(Failure::Unanswered));
    }

    /// The user is done with it.
    pub(crate) fn end(&mut self) {
        self.recorder.ended(&self.ticket, self.took, self.result);
    }

    fn begin(&mut self, now: Instant) {
        if !std::mem::replace(&mut self.has_begun, true) {
            self.recorder.began(&self.ticket, now, self.waited);
        }
    }

    fn add(&mut self, (row, partition): (usize, Option<u64>), outcome: &Outcome<'_>) {
        let Range { start: sent, end } = outcome.time;
        let is_first = !std::mem::replace(&mut self.has_answers, true);
        let due = if is_first { self.ticket.due } else { sent };
        let answer = Answered { partition, due, end, ok: outcome.result.is_ok() };
        self.took.intended += answer.latency();
        self.took.service += end.saturating_duration_since(sent);
        self.took.end = Some(end);
        if is_first {
            self.took.first_byte = Some(outcome.first_byte.unwrap_or(end).saturating_duration_since(sent));
        }
        self.result = self.result.and(outcome.result);
        if !outcome.events.is_empty() {
            self.recorder.heard_events(&self.ticket, row, sent, outcome.events);
        }
        self.recorder.answered(&self.ticket, row, answer, (outcome.result, outcome.reason));
    }
}
