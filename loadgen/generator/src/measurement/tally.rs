//! Counts and latencies of a step, a second, a request and a series. Pure.

use super::latency::{Latencies, Waits, add, growing, latencies};
use super::throughput::Completions;
use super::traces::Slowest;
use crate::connection::Failure;
use crate::progress::RequestCounts;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64};

/// What became of the measured arrivals of one step.
pub(crate) struct StepTally {
    pub(crate) sent: u64,
    pub(crate) sent_on_time: u64,
    /// Sent late, and no user had been free to send it sooner.
    pub(crate) late_all_busy: u64,
    pub(crate) ok: u64,
    pub(crate) failures: BTreeMap<Failure, u64>,
    pub(crate) intended: Waits,
    pub(crate) service: Waits,
    pub(crate) queue: Latencies,
    pub(crate) first_byte: Latencies,
    pub(crate) completions: Completions,
    /// By row, as far as any was sent.
    pub(crate) requests: Vec<RequestTally>,
    pub(crate) slowest: Slowest,
}

impl Default for StepTally {
    fn default() -> Self {
        Self {
            sent: 0,
            sent_on_time: 0,
            late_all_busy: 0,
            ok: 0,
            failures: BTreeMap::new(),
            intended: Waits::default(),
            service: Waits::default(),
            queue: latencies(),
            first_byte: latencies(),
            completions: Completions::default(),
            requests: Vec::new(),
            slowest: Slowest::default(),
        }
    }
}

impl StepTally {
    pub(crate) fn request(&mut self, row: usize) -> &mut RequestTally {
        if row >= self.requests.len() {
            self.requests.resize_with(row + 1, RequestTally::default);
        }
        &mut self.requests[row]
    }

    pub(super) fn add(&mut self, other: Self) {
        self.sent += other.sent;
        self.sent_on_time += other.sent_on_time;
        self.late_all_busy += other.late_all_busy;
        self.ok += other.ok;
        add_failures(&mut self.failures, other.failures);
        self.intended.add(&other.intended);
        self.service.add(&other.service);
        add(&mut self.queue, &other.queue);
        add(&mut self.first_byte, &other.first_byte);
        self.completions.add(other.completions);
        self.slowest.add(other.slowest);
        for (row, one) in other.requests.into_iter().enumerate() {
            let all = self.request(row);
            all.sent += one.sent;
            all.ok += one.ok;
            add_failures(&mut all.failures, one.failures);
            all.intended.add(&one.intended);
            all.completions.add(one.completions);
            if let Some(events) = one.events {
                all.events().iter_mut().zip(&*events).for_each(|(all, one)| add(all, one));
            }
            for (failure, reason) in one.reasons {
                all.reasons.entry(failure).or_insert(reason);
            }
        }
    }
}

/// What became of the requests of one name in a step.
#[derive(Default)]
pub(crate) struct RequestTally {
    pub(crate) sent: u64,
    pub(crate) ok: u64,
    pub(crate) failures: BTreeMap<Failure, u64>,
    /// Of the first failure of each class.
    pub(crate) reasons: BTreeMap<Failure, String>,
    pub(crate) intended: Waits,
    /// Empty if the load has only one kind of request.
    pub(crate) completions: Completions,
    /// The times to a first server-sent event, and the gaps between events.
    pub(crate) events: Option<Box<[Latencies; 2]>>,
}

impl RequestTally {
    pub(super) fn events(&mut self) -> &mut [Latencies; 2] {
        self.events.get_or_insert_with(|| Box::new([growing(), growing()]))
    }
}

/// What happened in one second, settle windows included.
#[derive(Default)]
pub(crate) struct SecondTally {
    pub(crate) sent: u64,
    pub(crate) ok: u64,
    pub(crate) failed: u64,
    /// Of those that were sent.
    pub(crate) failures: BTreeMap<Failure, u64>,
    pub(crate) intended: Waits,
    pub(crate) service: Waits,
    /// By row.
    pub(crate) requests: Vec<RequestCounts>,
}

impl SecondTally {
    pub(super) fn request(&mut self, row: usize) -> &mut RequestCounts {
        if row >= self.requests.len() {
            self.requests.resize(row + 1, RequestCounts::default());
        }
        &mut self.requests[row]
    }

    pub(super) fn add(&mut self, other: Self) {
        other.requests.iter().enumerate().for_each(|(row, one)| self.request(row).add(one));
        self.sent += other.sent;
        self.ok += other.ok;
        self.failed += other.failed;
        add_failures(&mut self.failures, other.failures);
        self.intended.add(&other.intended);
        self.service.add(&other.service);
    }
}

fn add_failures(all: &mut BTreeMap<Failure, u64>, more: BTreeMap<Failure, u64>) {
    for (failure, count) in more {
        *all.entry(failure).or_default() += count;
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
    /// A reply was as expected, and still did not say that the write took effect.
    pub(crate) has_unconfirmed: AtomicBool,
}
