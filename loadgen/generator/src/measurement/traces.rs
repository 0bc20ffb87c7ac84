//! The ids of traces, as W3C Trace Context has them. All requests of one arrival share one.

use crate::schedule::Ticket;
use reports::record::usage::SlowTrace;
use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

/// Draws ids that no other run has. Samplers rely on their bits being random.
#[derive(Default)]
pub(super) struct TraceIds(RandomState);

impl TraceIds {
    pub(super) fn of(&self, ticket: &Ticket) -> u128 {
        let [high, low] = [0, 1].map(|half| self.0.hash_one((ticket.step, ticket.seq, half)));
        u128::from(high) << 64 | u128::from(low)
    }
}

/// The slowest requests so far, each with its row and its trace, the slowest first.
#[derive(Default)]
pub(crate) struct Slowest(Vec<(Duration, usize, u128)>);

impl Slowest {
    pub(super) fn note(&mut self, request: (Duration, usize, u128)) {
        let place = self.0.partition_point(|it| it.0 >= request.0);
        if place < SlowTrace::MOST {
            self.0.insert(place, request);
            self.0.truncate(SlowTrace::MOST);
        }
    }

    pub(super) fn add(&mut self, other: Self) {
        other.0.into_iter().for_each(|it| self.note(it));
    }

    /// `names` are those of the rows.
    pub(crate) fn named(&self, names: &[String]) -> Vec<SlowTrace> {
        let named = |(took, row, id): &(Duration, usize, u128)| SlowTrace {
            request: names[*row].clone(),
            latency_us: took.as_micros() as u64,
            trace_id: format!("{id:032x}"),
        };
        self.0.iter().map(named).collect()
    }
}
