//! What happened to the tickets, in HDR histograms of microseconds.
//!
//! Sharded by thread, not by user: a histogram takes up to 238 kB. Latencies enter them many at a time, since each
//! entry alone would find their memory out of the CPU's caches. Three clocks an arrival: from its due time
//! (what a user waits), from its sending (what the target took), and between the two (what the
//! generator owes).

use super::latency::record;
use super::rows::{Kind, Rows};
use super::step::ON_TIME;
use super::tally::{SecondTally, SeriesTally, StepTally, values};
use super::throughput::Window;
use super::traces::TraceIds;
use crate::connection::Failure;
use crate::faults::{Answered, FaultLog};
use crate::schedule::Ticket;
use parking_lot::{Mutex, MutexGuard};
use std::cell::Cell;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::sync::Notify;

/// Latencies that enter the histograms together. More would keep the thread from its requests for longer.
const GATHERED: usize = 128;

/// How long all requests of an arrival took.
#[derive(Clone, Copy, Default)]
pub(super) struct Took {
    pub(super) intended: Duration,
    pub(super) service: Duration,
    /// Of the first request.
    pub(super) first_byte: Option<Duration>,
    /// When the last request was over.
    pub(super) end: Option<Instant>,
}

/// A latency on its way into the histograms.
enum Gathered {
    Queue(Duration),
    Request { row: usize, intended: Duration, is_certain: bool },
    Arrival { took: Took, is_certain: bool, counts: bool },
}

#[derive(Default)]
struct Shard {
    /// Of the step under way.
    window: Option<Window>,
    step: StepTally,
    second: SecondTally,
    gathered: Vec<Gathered>,
}

impl Shard {
    /// An arrival of the step under way has succeeded.
    fn completed(&mut self, due: Instant, took: Took) {
        let Some(window) = &self.window else { return };
        // A flow's pauses hold up a closed loop, but are no backlog in an open one.
        let end = took.end.filter(|_| window.is_closed_loop).unwrap_or(due + took.intended);
        self.step.completions.record(window, due..end);
    }

    /// One request of such an arrival has succeeded. It counts from when the arrival was `due`.
    fn completed_request(&mut self, row: usize, due: Instant, took: Duration) {
        if let Some(window) = &self.window {
            self.step.request(row).completions.record(window, due..due + took);
        }
    }

    /// Enters what was gathered into the histograms.
    fn enter(&mut self) {
        for latency in self.gathered.drain(..) {
            match latency {
                Gathered::Queue(late) => record(&mut self.step.queue, late),
                Gathered::Request { row, intended, is_certain } => {
                    self.step.request(row).intended.record(intended, is_certain);
                }
                Gathered::Arrival { took, is_certain, counts } => {
                    self.second.intended.record(took.intended, is_certain);
                    self.second.service.record(took.service, is_certain);
                    if counts {
                        self.step.intended.record(took.intended, is_certain);
                        self.step.service.record(took.service, is_certain);
                        if let Some(first_byte) = took.first_byte {
                            record(&mut self.step.first_byte, first_byte);
                        }
                    }
                }
            }
        }
    }
}

/// Whether a request with this result counts in the latencies however quick it was.
fn is_certain(result: Result<(), Failure>) -> bool {
    matches!(result, Ok(()) | Err(Failure::Timeout))
}

/// All shards, and the counts that are read while the run goes on.
pub(crate) struct Recorder {
    shards: Vec<Mutex<Shard>>,
    /// The step that `Shard::step` belongs to: what belongs to an older one comes too late to count.
    step: AtomicUsize,
    pub(super) step_closed: Notify,
    finished: AtomicU64,
    /// By kind.
    pub(crate) series: Vec<SeriesTally>,
    pub(crate) rows: Rows,
    /// Told of every request, if faults are injected.
    faults: Option<FaultLog>,
    traces: Option<TraceIds>,
}

impl Recorder {
    /// A recorder for that many threads and these kinds of requests.
    pub(crate) fn new(threads: usize, kinds: Vec<Kind>, faults: Option<FaultLog>) -> Self {
        Self {
            shards: (0..threads.max(1)).map(|_| Mutex::default()).collect(),
            step: AtomicUsize::new(0),
            step_closed: Notify::new(),
            finished: AtomicU64::new(0),
            series: kinds.iter().map(|_| SeriesTally::default()).collect(),
            rows: Rows::new(kinds),
            faults,
            traces: None,
        }
    }

    /// Whether arrivals have the ids of traces.
    pub(crate) fn tracing(self, is_on: bool) -> Self {
        Self { traces: is_on.then(TraceIds::default), ..self }
    }

    pub(super) fn trace_id(&self, ticket: &Ticket) -> Option<u128> {
        self.traces.as_ref().map(|ids| ids.of(ticket))
    }

    /// The answer to a request that was `sent` has brought server-sent events at these times.
    pub(super) fn heard_events(&self, ticket: &Ticket, row: usize, sent: Instant, times: &[Instant]) {
        let mut shard = self.shard();
        if let Some(first) = times.first().filter(|_| self.counts(ticket)) {
            let [firsts, gaps] = shard.step.request(row).events();
            record(firsts, first.saturating_duration_since(sent));
            times.windows(2).for_each(|pair| record(gaps, pair[1] - pair[0]));
        }
    }

    /// A step begins, before any of its tickets is made.
    pub(crate) fn open_step(&self, window: &Window) {
        self.shards.iter().for_each(|shard| shard.lock().window = Some(window.clone()));
    }

    /// A user begins with the ticket. `waited` is true when it had been free before the ticket came.
    pub(super) fn began(&self, ticket: &Ticket, now: Instant, waited: bool) {
        let late = now.saturating_duration_since(ticket.due);
        let mut shard = self.shard();
        shard.second.sent += 1;
        if self.counts(ticket) {
            let step = &mut shard.step;
            step.sent += 1;
            step.sent_on_time += u64::from(late <= ON_TIME);
            step.late_all_busy += u64::from(late > ON_TIME && !waited && !ticket.late_from_pacer);
            shard.gathered.push(Gathered::Queue(late));
        }
    }

    /// One of the ticket's requests is being sent.
    pub(super) fn sending(&self, ticket: &Ticket, row: usize) {
        let mut shard = self.shard();
        if self.counts(ticket) {
            shard.step.request(row).sent += 1;
        }
    }

    /// That request was answered, or there will be no answer.
    pub(super) fn answered(
        &self,
        ticket: &Ticket,
        row: usize,
        answer: Answered,
        (result, reason): (Result<(), Failure>, Option<&str>),
    ) {
        if let Some(faults) = &self.faults {
            faults.observe(&answer);
        }
        let mut shard = self.shard();
        shard.second.request(row).note(answer.latency(), result.is_ok());
        if result.is_ok() && self.series.len() != 1 && !self.is_closed(ticket) {
            shard.completed_request(row, ticket.due, answer.latency());
        }
        if !self.counts(ticket) {
            return;
        }
        if let Some(id) = self.trace_id(ticket) {
            shard.step.slowest.note((answer.latency(), row, id));
        }
        let tally = shard.step.request(row);
        match result {
            Ok(()) => tally.ok += 1,
            Err(failure) => {
                *tally.failures.entry(failure).or_default() += 1;
                if let Some(reason) = reason {
                    tally.reasons.entry(failure).or_insert_with(|| reason.to_owned());
                }
            }
        }
        shard.gathered.push(Gathered::Request {
            row,
            intended: answer.latency(),
            is_certain: is_certain(result),
        });
    }

    /// A write of this kind was acknowledged.
    pub(super) fn acknowledged(&self, ticket: &Ticket, kind: usize) {
        let value = (ticket.seq / self.series.len() as u64) as usize % values(self.series.len()).len();
        self.series[kind].acknowledged[value].fetch_add(1, Ordering::Relaxed);
    }

    /// The ticket is through. `result` is its first failure, if it had one.
    pub(super) fn ended(&self, ticket: &Ticket, took: Took, result: Result<(), Failure>) {
        {
            let mut shard = self.shard();
            let counts = self.counts(ticket);
            if let Err(failure) = result {
                shard.second.failed += 1;
                *shard.second.failures.entry(failure).or_default() += 1;
                if counts {
                    *shard.step.failures.entry(failure).or_default() += 1;
                }
            } else {
                shard.second.ok += 1;
                shard.step.ok += u64::from(counts);
                if !self.is_closed(ticket) {
                    shard.completed(ticket.due, took);
                }
            }
            let took = Took { first_byte: took.first_byte.filter(|_| result.is_ok()), ..took };
            shard.gathered.push(Gathered::Arrival { took, is_certain: is_certain(result), counts });
            // Not where a request is about to be sent: it would be late.
            if shard.gathered.len() >= GATHERED {
                shard.enter();
            }
        }
        self.finished.fetch_add(1, Ordering::Release);
    }

    /// The ticket came out of the queue when its step was closed already.
    pub(crate) fn never_sent(&self, ticket: &Ticket) {
        self.shard().second.failed += 1;
        if let Some(faults) = &self.faults {
            faults.observe(&Answered::never_sent(ticket.due));
        }
        self.finished.fetch_add(1, Ordering::Release);
    }

    /// Does the ticket belong to a step that was closed?
    pub(crate) fn is_closed(&self, ticket: &Ticket) -> bool {
        ticket.step < self.step.load(Ordering::Acquire)
    }

    /// Tickets that are through, over the whole run.
    pub(crate) fn finished(&self) -> u64 {
        self.finished.load(Ordering::Acquire)
    }

    /// A count of the step under way, over all shards. Latencies that are still being gathered are missing.
    pub(crate) fn so_far(&self, count: impl Fn(&StepTally) -> u64) -> u64 {
        self.shards.iter().map(|shard| count(&shard.lock().step)).sum()
    }

    /// Takes what happened since the last call.
    pub(crate) fn take_second(&self) -> SecondTally {
        let mut all = SecondTally::default();
        self.take(|shard| &mut shard.second).for_each(|second| all.add(second));
        all
    }

    /// Closes the step and takes its figures. From now on the next step's tickets count.
    pub(crate) fn close_step(&self) -> StepTally {
        self.step.fetch_add(1, Ordering::AcqRel);
        self.step_closed.notify_waiters();
        let mut all = StepTally::default();
        self.take(|shard| &mut shard.step).for_each(|step| all.add(step));
        all
    }

    /// Takes a part of each shard.
    fn take<T: Default>(&self, part: fn(&mut Shard) -> &mut T) -> impl Iterator<Item = T> {
        self.shards.iter().map(move |shard| {
            // Made before the lock is taken: that is longer than a request should wait for it.
            let empty = T::default();
            let mut shard = shard.lock();
            shard.enter();
            std::mem::replace(part(&mut shard), empty)
        })
    }

    fn counts(&self, ticket: &Ticket) -> bool {
        ticket.measured && ticket.step == self.step.load(Ordering::Acquire)
    }

    /// This thread's shard. Threads take their numbers in the order in which they first come here.
    fn shard(&self) -> MutexGuard<'_, Shard> {
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        thread_local!(static NUMBER: Cell<Option<usize>> = const { Cell::new(None) });
        let number = NUMBER.get().unwrap_or_else(|| {
            let number = NEXT.fetch_add(1, Ordering::Relaxed);
            NUMBER.set(Some(number));
            number
        });
        self.shards[number % self.shards.len()].lock()
    }
}

#[cfg(test)]
mod tests;
