//! The bytes of each step and each second, from readings of the run's totals.

use crate::Workload;
use crate::options::Plan;
use reports::model::{ByteCount, Transfer};
use std::time::Instant;

/// The run's totals at some moment.
#[derive(Clone, Copy)]
pub(super) struct Reading {
    pub(super) at: Instant,
    total: ByteCount,
}

impl Reading {
    /// `None` if the workload has connections of its own.
    pub(super) fn take(plan: &Plan) -> Option<Self> {
        let is_counted = !matches!(plan.options.workload, Workload::Goose(_) | Workload::Driver(_));
        is_counted.then(|| Self { total: plan.client.bytes.total(), at: Instant::now() })
    }

    pub(super) fn since(&self, earlier: &Self) -> ByteCount {
        let (now, then) = (self.total, earlier.total);
        ByteCount::new(now.sent_bytes - then.sent_bytes, now.received_bytes - then.received_bytes)
    }
}

/// From the readings at the start of the measured part, at its end, and after the last response.
///
/// Like that of successes, each rate is the higher of two: within the measured part, which a long latency lowers, and
/// up to the last response, which one straggler lowers.
pub(super) fn of_step([start, end, drained]: [Reading; 3]) -> Transfer {
    let rate = |of: fn(ByteCount) -> u64| {
        let until = |later: &Reading| {
            let seconds = later.at.saturating_duration_since(start.at).as_secs_f64();
            if seconds > 0.0 { of(later.since(&start)) as f64 / seconds } else { 0.0 }
        };
        until(&end).max(until(&drained))
    };
    let (all, mut transfer) = (drained.since(&start), Transfer::default());
    (transfer.sent_bytes, transfer.received_bytes) = (all.sent_bytes, all.received_bytes);
    transfer.sent_bytes_per_second = rate(|count| count.sent_bytes);
    transfer.received_bytes_per_second = rate(|count| count.received_bytes);
    transfer
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn neither_a_straggler_nor_a_backlog_changes_the_rate() {
        let begin = Instant::now();
        let at = |seconds, sent, received| Reading {
            at: begin + Duration::from_secs(seconds),
            total: ByteCount::new(sent, received),
        };
        let straggler = of_step([at(1, 50, 70), at(11, 1_050, 2_070), at(16, 1_050, 2_080)]);
        assert_eq!((straggler.sent_bytes_per_second, straggler.received_bytes_per_second), (100.0, 200.0));
        let backlog = of_step([at(0, 0, 0), at(10, 3_000, 2_000), at(15, 3_000, 3_000)]);
        assert_eq!((backlog.received_bytes, backlog.received_bytes_per_second), (3_000, 200.0));
    }
}
