//! What happened to the tickets, in HDR histograms of microseconds.
//!
//! Sharded by thread, not by user: a histogram takes 238 kB. Latencies enter them many at a time, since each entry
//! alone would find their memory out of the CPU's caches. Three clocks a request: from its due time
//! (what a user waits), from its sending (what the target took), and between the two (what the
//! generator owes). Latencies are those of successful requests; a failed one is counted by its class.

use crate::connection::Failure;
use crate::measurement::latency::{Latencies, add, latencies, record};
use crate::measurement::step::ON_TIME;
use crate::schedule::Ticket;
use parking_lot::{Mutex, MutexGuard};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// Latencies that enter the histograms together. More would keep the thread from its requests for longer.
const GATHERED: usize = 64;

/// What became of the measured tickets of one step.
pub(crate) struct StepTally {
    pub(crate) sent: u64,
    pub(crate) sent_on_time: u64,
    /// Sent late, and no user had been free to send it sooner.
    pub(crate) late_all_busy: u64,
    pub(crate) ok: u64,
    pub(crate) failures: BTreeMap<Failure, u64>,
    pub(crate) intended: Latencies,
    pub(crate) service: Latencies,
    pub(crate) queue: Latencies,
    pub(crate) first_byte: Latencies,
}

impl Default for StepTally {
    fn default() -> Self {
        Self {
            sent: 0,
            sent_on_time: 0,
            late_all_busy: 0,
            ok: 0,
            failures: BTreeMap::new(),
            intended: latencies(),
            service: latencies(),
            queue: latencies(),
            first_byte: latencies(),
        }
    }
}

/// What happened in one second, settle windows included.
pub(crate) struct SecondTally {
    pub(crate) sent: u64,
    pub(crate) ok: u64,
    pub(crate) failed: u64,
    /// Of those that were sent.
    pub(crate) failures: BTreeMap<Failure, u64>,
    pub(crate) intended: Latencies,
    pub(crate) service: Latencies,
}

impl Default for SecondTally {
    fn default() -> Self {
        Self {
            sent: 0,
            ok: 0,
            failed: 0,
            failures: BTreeMap::new(),
            intended: latencies(),
            service: latencies(),
        }
    }
}

/// The values that are written to a series in turn, ascending. They are multiples of a quarter, so sums are exact.
/// Their number is prime, so that it does not fall in step with shards or batches.
pub(crate) const VALUES: [f64; 31] = [
    12.5, 12.75, 13.0, 13.25, 13.5, 13.75, 14.0, 14.25, 14.5, 14.75, 15.0, 15.25, 15.5, 15.75, 16.0, 16.25,
    16.5, 16.75, 17.0, 17.25, 17.5, 17.75, 18.0, 18.25, 18.5, 18.75, 19.0, 19.25, 19.5, 19.75, 20.0,
];

/// Those of [`VALUES`] that a load of so many series writes. A request is kept in memory for each series and value.
pub(crate) fn values(series: usize) -> &'static [f64] {
    if series <= 1_000 { &VALUES[..] } else { &VALUES[..5] }
}

/// What became of the writes to one series, over the whole run.
#[derive(Default)]
pub(crate) struct SeriesTally {
    pub(crate) sent: AtomicU64,
    /// By value.
    pub(crate) acknowledged: [AtomicU64; VALUES.len()],
    pub(crate) without_effect: AtomicU64,
}

/// What became of one ticket.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answered {
    /// Series, or request of a scenario.
    pub(crate) kind: usize,
    pub(crate) due: Instant,
    pub(crate) end: Instant,
    pub(crate) ok: bool,
}

impl Answered {
    /// From the due time to the end of the response.
    pub(crate) fn latency(&self) -> Duration {
        self.end.saturating_duration_since(self.due)
    }
}

/// A latency on its way into the histograms.
enum Gathered {
    Queue(Duration),
    /// That of a success or a timeout, and whether it counts for the step.
    Answer {
        intended: Duration,
        service: Duration,
        first_byte: Option<Duration>,
        counts: bool,
    },
}

#[derive(Default)]
struct Shard {
    step: StepTally,
    second: SecondTally,
    gathered: Vec<Gathered>,
    answers: Vec<Answered>,
}

impl Shard {
    /// Enters what was gathered into the histograms.
    fn enter(&mut self) {
        for latency in self.gathered.drain(..) {
            match latency {
                Gathered::Queue(late) => record(&mut self.step.queue, late),
                Gathered::Answer { intended, service, first_byte, counts } => {
                    record(&mut self.second.intended, intended);
                    record(&mut self.second.service, service);
                    if counts {
                        record(&mut self.step.intended, intended);
                        record(&mut self.step.service, service);
                        if let Some(first_byte) = first_byte {
                            record(&mut self.step.first_byte, first_byte);
                        }
                    }
                }
            }
        }
    }
}

/// All shards, and the counts that are read while the run goes on.
pub(crate) struct Recorder {
    shards: Vec<Mutex<Shard>>,
    /// The step that `Shard::step` belongs to: what belongs to an older one comes too late to count.
    step: AtomicUsize,
    finished: AtomicU64,
    pub(crate) series: Vec<SeriesTally>,
    keeps_answers: bool,
}

impl Recorder {
    /// A recorder for that many threads and series.
    pub(crate) fn new(threads: usize, series: usize) -> Self {
        Self {
            shards: (0..threads.max(1)).map(|_| Mutex::default()).collect(),
            step: AtomicUsize::new(0),
            finished: AtomicU64::new(0),
            series: (0..series).map(|_| SeriesTally::default()).collect(),
            keeps_answers: false,
        }
    }

    /// Keeps each answer, for [`Recorder::take_answers`], if `keeps` says so: 40 bytes a request.
    pub(crate) fn keeping_answers(self, keeps: bool) -> Self {
        Self { keeps_answers: keeps, ..self }
    }

    /// The ticket is being sent. `waited` is true when the user had been free before the ticket came.
    pub(crate) fn sent(&self, ticket: &Ticket, series: usize, now: Instant, waited: bool) {
        self.series[series].sent.fetch_add(1, Ordering::Relaxed);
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

    /// The ticket was answered, or there will be no answer.
    pub(crate) fn answered(
        &self,
        ticket: &Ticket,
        series: usize,
        (sent, first_byte, end): (Instant, Instant, Instant),
        result: Result<(), Failure>,
    ) {
        match result {
            Ok(()) => {
                let value =
                    (ticket.seq / self.series.len() as u64) as usize % values(self.series.len()).len();
                self.series[series].acknowledged[value].fetch_add(1, Ordering::Relaxed)
            }
            Err(failure) if failure.may_have_taken_effect() => 0,
            Err(_) => self.series[series].without_effect.fetch_add(1, Ordering::Relaxed),
        };
        let intended = end.saturating_duration_since(ticket.due);
        let service = end.saturating_duration_since(sent);
        let first_byte = result.is_ok().then(|| first_byte.saturating_duration_since(sent));
        {
            let mut shard = self.shard();
            if self.keeps_answers {
                shard.answers.push(Answered { kind: series, due: ticket.due, end, ok: result.is_ok() });
            }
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
            }
            // Without its timeouts a slow service would look fast, and with its quick refusals a broken one would.
            if matches!(result, Ok(()) | Err(Failure::Timeout)) {
                shard.gathered.push(Gathered::Answer { intended, service, first_byte, counts });
            }
            // Not where a request is about to be sent: it would be late.
            if shard.gathered.len() >= GATHERED {
                shard.enter();
            }
        }
        self.finished.fetch_add(1, Ordering::Release);
    }

    /// The ticket came out of the queue when its step was closed already.
    pub(crate) fn never_sent(&self, ticket: &Ticket, series: usize) {
        let mut shard = self.shard();
        shard.second.failed += 1;
        if self.keeps_answers {
            shard.answers.push(Answered { kind: series, due: ticket.due, end: ticket.due, ok: false });
        }
        drop(shard);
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

    /// Takes all answers that were kept, in no order.
    pub(crate) fn take_answers(&self) -> Vec<Answered> {
        self.shards.iter().flat_map(|shard| std::mem::take(&mut shard.lock().answers)).collect()
    }

    /// Takes what happened since the last call.
    pub(crate) fn take_second(&self) -> SecondTally {
        let mut all = SecondTally::default();
        for second in self.take(|shard| &mut shard.second) {
            all.sent += second.sent;
            all.ok += second.ok;
            all.failed += second.failed;
            for (failure, count) in second.failures {
                *all.failures.entry(failure).or_default() += count;
            }
            add(&mut all.intended, &second.intended);
            add(&mut all.service, &second.service);
        }
        all
    }

    /// Closes the step and takes its figures. From now on the next step's tickets count.
    pub(crate) fn close_step(&self) -> StepTally {
        self.step.fetch_add(1, Ordering::AcqRel);
        let mut all = StepTally::default();
        for step in self.take(|shard| &mut shard.step) {
            all.sent += step.sent;
            all.sent_on_time += step.sent_on_time;
            all.late_all_busy += step.late_all_busy;
            all.ok += step.ok;
            for (failure, count) in step.failures {
                *all.failures.entry(failure).or_default() += count;
            }
            add(&mut all.intended, &step.intended);
            add(&mut all.service, &step.service);
            add(&mut all.queue, &step.queue);
            add(&mut all.first_byte, &step.first_byte);
        }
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
