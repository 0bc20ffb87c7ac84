//! Keeps what explains a run over time: latencies, errors, and how the generator is doing.
//!
//! Nothing here runs on a thread that sends the load.

use super::Started;
use crate::connection::Failure;
use crate::measurement::cpu::Meter;
use crate::progress::Interval;
use parking_lot::Mutex;
use reports::model::{Gauge, LoadDetail};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// CPU time comes in ticks, too coarse for a shorter time such as the rest of the last second.
const SHORTEST: Duration = Duration::from_millis(500);

/// Records each second.
pub(super) struct Observer {
    /// When the load begins.
    pub(super) begin: Instant,
    detail: Arc<Mutex<LoadDetail>>,
    meter: Meter,
    metered: Instant,
}

impl Observer {
    pub(super) fn start(Started { begin, detail, .. }: Started) -> Self {
        let mut meter = Meter::default();
        // A wait for other generators is no part of the first second.
        if begin <= Instant::now() {
            meter.look();
        }
        Self { begin, detail, meter, metered: begin }
    }

    /// A second is over, with these failures of requests that were sent.
    pub(super) fn second(&mut self, interval: &Interval<'_>, failures: &BTreeMap<Failure, u64>) {
        let (generator, nodes) = self.processors();
        let mut detail = self.detail.lock();
        let slice = detail.at(interval.second.at_seconds as u64);
        for point in interval.intended.iter_recorded() {
            slice.count(point.value_iterated_to(), point.count_at_value());
        }
        slice.record(Gauge::Requests, "in flight", interval.in_flight);
        slice.record(Gauge::Requests, "queued", interval.waiting);
        slice.record(Gauge::PacerLagUs, "pacer", interval.pacer_lag.as_micros() as u64);
        for (name, used) in [("generator", generator), ("all nodes", nodes)] {
            if let Some(used) = used {
                slice.record(Gauge::CpuPercent, name, (100.0 * used).round() as u64);
            }
        }
        for (cause, count) in by_cause(interval.second.failed, failures) {
            slice.record(Gauge::Errors, cause, count);
        }
    }

    fn processors(&mut self) -> (Option<f64>, Option<f64>) {
        if self.metered.elapsed() < SHORTEST {
            return (None, None);
        }
        self.metered = Instant::now();
        self.meter.look()
    }

    /// Everything that was seen.
    pub(super) fn finish(self) -> LoadDetail {
        std::mem::take(&mut *self.detail.lock())
    }
}

/// Of all that `failed`, those that are not among the failures of the `sent` ones are the generator's.
fn by_cause(failed: u64, sent: &BTreeMap<Failure, u64>) -> BTreeMap<&'static str, u64> {
    let mut causes =
        BTreeMap::from([(Failure::NeverSent.cause(), failed.saturating_sub(sent.values().sum()))]);
    for (failure, count) in sent {
        *causes.entry(failure.cause()).or_default() += count;
    }
    causes.retain(|_, count| *count > 0);
    causes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn causes_add_up_to_what_failed() {
        let sent = BTreeMap::from([(Failure::Status(429), 2), (Failure::Status(503), 3)]);
        assert_eq!(by_cause(9, &sent), BTreeMap::from([("generator", 4), ("shed", 5)]));
        assert!(by_cause(0, &BTreeMap::new()).is_empty());
    }
}
