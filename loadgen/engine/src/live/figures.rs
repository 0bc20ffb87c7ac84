//! What the generator tells Prometheus and OpenTelemetry, by the same names and in the same ranges.

use crate::latency::{Latencies, by_range};
use crate::progress::{Interval, RequestCounts};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use std::collections::BTreeMap;

/// Name and description of what is counted since the run began. Prometheus adds `_total`.
pub(super) const COUNTERS: [(&str, &str); 4] = [
    ("loadgen_offered", "Requests that were due"),
    ("loadgen_sent", "Requests sent"),
    ("loadgen_ok", "Requests that succeeded"),
    ("loadgen_failed", "Requests that failed or were never sent"),
];
/// The same of how things stood at the end of the latest second.
pub(super) const GAUGES: [(&str, &str); 3] = [
    ("loadgen_in_flight", "Requests sent and not answered yet"),
    ("loadgen_waiting", "Requests due while every user was waiting for a response"),
    ("loadgen_pacer_lag_seconds", "How late the pacer woke in the latest second, at worst"),
];
/// The histogram.
pub(super) const LATENCY: (&str, &str) =
    ("loadgen_latency_seconds", "From the moment a request was due to the end of its response");
/// A counter and a histogram whose series have the name of a request in this label.
pub(super) const REQUEST: &str = "request";
pub(super) const REQUEST_FAILED: (&str, &str) =
    ("loadgen_request_failed", "Requests of one name that failed");
pub(super) const REQUEST_LATENCY: (&str, &str) =
    ("loadgen_request_latency_seconds", "The intended latency of all requests of one name");
const RANGES: usize = RequestCounts::RANGES;

/// The figures of a run so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Figures {
    pub(super) counters: [u64; COUNTERS.len()],
    pub(super) gauges: [f64; GAUGES.len()],
    /// Answers by how long they took: the last range has no end.
    pub(super) latencies: [u64; RANGES],
    pub(super) latency_seconds: f64,
    pub(super) requests: BTreeMap<String, RequestCounts>,
}

/// Ends of all ranges but the last: 100 us to 6.5 s.
fn ends_us() -> [u64; RANGES - 1] {
    std::array::from_fn(|k| 100 << k)
}

impl Figures {
    /// Adds a second.
    pub(super) fn add(&mut self, interval: &Interval<'_>) {
        let second = interval.second;
        for (all, one) in
            self.counters.iter_mut().zip([second.offered, second.sent, second.ok, second.failed])
        {
            *all += one;
        }
        self.gauges = [interval.in_flight as f64, interval.waiting as f64, interval.pacer_lag.as_secs_f64()];
        let latencies: &Latencies = interval.intended;
        for (all, one) in self.latencies.iter_mut().zip(by_range(latencies, &ends_us())) {
            *all += one;
        }
        self.latency_seconds += latencies.mean() * latencies.len() as f64 / 1e6;
    }

    /// Ends of the ranges in seconds, but for the last, which has none.
    pub(super) fn ends() -> impl Iterator<Item = f64> {
        ends_us().into_iter().map(|us| us as f64 / 1e6)
    }
}

impl Collector for Figures {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> std::fmt::Result {
        for ((name, help), count) in COUNTERS.iter().zip(&self.counters) {
            let mut counter = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
            counter.encode_counter::<NoLabelSet, u64, f64>(count, None)?;
        }
        for ((name, help), value) in GAUGES.iter().zip(&self.gauges) {
            encoder.encode_descriptor(name, help, None, MetricType::Gauge)?.encode_gauge(value)?;
        }
        let buckets = |counts: [u64; RANGES]| Vec::from_iter(Self::ends().chain([f64::INFINITY]).zip(counts));
        let label = |name: &str| [(REQUEST, name.to_owned())];
        let mut family =
            encoder.encode_descriptor(REQUEST_FAILED.0, REQUEST_FAILED.1, None, MetricType::Counter)?;
        for (name, counts) in &self.requests {
            family
                .encode_family(&label(name))?
                .encode_counter::<NoLabelSet, u64, f64>(&counts.failed, None)?;
        }
        let mut family =
            encoder.encode_descriptor(REQUEST_LATENCY.0, REQUEST_LATENCY.1, None, MetricType::Histogram)?;
        for (name, RequestCounts { latencies, seconds, .. }) in &self.requests {
            let count = latencies.iter().sum();
            family.encode_family(&label(name))?.encode_histogram::<NoLabelSet>(
                *seconds,
                count,
                &buckets(*latencies),
                None,
            )?;
        }
        let mut histogram = encoder.encode_descriptor(LATENCY.0, LATENCY.1, None, MetricType::Histogram)?;
        let count = self.latencies.iter().sum();
        histogram.encode_histogram::<NoLabelSet>(self.latency_seconds, count, &buckets(self.latencies), None)
    }
}
