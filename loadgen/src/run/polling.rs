//! Asks a node for `/replicas` while the load goes on: whom it leads, its latencies, its processor time.
//!
//! `/prometheus` is left alone: it grows with the data.

use crate::LoadError;
use parking_lot::Mutex;
use reports::model::{Gauge, LoadDetail, LoadSlice};
use reqwest::Url;
use seedstorm_load::Started;
use seedstorm_load::connection::{Address, Connections, Failure, Wire};
use serde_json::Value;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::runtime::{Builder, Runtime};

const SECOND: Duration = Duration::from_secs(1);
/// Between two polls around a fault: the resolution of the time to a new leader.
const FINE: Duration = Duration::from_millis(25);

/// The nodes to be observed; by default none.
#[derive(Clone, Default)]
pub(crate) struct Observed {
    /// Name and base address of each.
    pub(super) nodes: Vec<(String, String)>,
    pub(super) token: String,
    /// Each is a process of its own, so that the processor time it reports is its own.
    pub(super) are_processes: bool,
    /// From the beginning of each fault until the cluster should have recovered.
    pub(super) faults: Vec<Range<Duration>>,
    /// The latest processor use of each process that answers. Clones share it.
    pub(super) cpu_percent: Arc<Mutex<BTreeMap<String, u64>>>,
}

impl Observed {
    /// Processors that the nodes' processes use; `None` if none of them tells.
    pub(super) fn cpus(&self) -> Option<f64> {
        let all = self.cpu_percent.lock();
        (!all.is_empty()).then(|| all.values().sum::<u64>() as f64 / 100.0)
    }

    /// Polls all nodes until the returned runtime is dropped.
    pub(super) fn start(&self, run: &Started) -> Result<Runtime, LoadError> {
        let runtime =
            Builder::new_multi_thread().worker_threads(1).thread_name("observer").enable_all().build();
        let runtime =
            runtime.map_err(|source| LoadError::Start { what: "the observer of the nodes", source })?;
        for index in 0..self.nodes.len() {
            runtime.spawn(self.clone().poll(index, run.clone()));
        }
        Ok(runtime)
    }

    /// Polls the node at `place` until it is dropped. One that does not answer leaves a gap.
    async fn poll(self, place: usize, run: Started) {
        let begin = run.begin;
        let (name, url) = &self.nodes[place];
        let address = Url::parse(url).ok().and_then(|url| Address::new(0, &url, Wire::default()).ok());
        let Some(Address { target, host, .. }) = address else { return };
        let request =
            format!("GET /replicas HTTP/1.1\r\nhost: {host}\r\nauthorization: Bearer {}\r\n\r\n", self.token);
        let mut connections = Connections::new(SECOND);
        let mut before = None;
        loop {
            match connections.ask(&target, request.as_bytes(), Instant::now()).await {
                Ok(answer) => {
                    let said = serde_json::from_slice(&answer.body).unwrap_or_default();
                    let sample = Sample { at: begin.elapsed(), said };
                    run.record(|detail| self.enter(name, sample, &mut before, detail));
                }
                Err(failure) => {
                    self.cpu_percent.lock().remove(name);
                    if failure != Failure::Timeout {
                        // It counts from zero when it is back.
                        before = None;
                    }
                }
            }
            tokio::time::sleep_until((begin + self.next_poll(begin.elapsed())).into()).await;
        }
    }

    fn next_poll(&self, now: Duration) -> Duration {
        let is_near = self.faults.iter().any(|fault| fault.start <= now + SECOND && now < fault.end);
        if is_near { now + FINE } else { Duration::from_secs(now.as_secs() + 1) }
    }

    /// Leaders are taken from every sample, the rest from the first of each second.
    fn enter(&self, name: &str, now: Sample, before: &mut Option<Sample>, detail: &mut LoadDetail) {
        for led in now.said["groups"].as_array().into_iter().flatten().filter(|group| group["leads"] == true)
        {
            if let Some((group, term)) = led["group"].as_u64().zip(led["term"].as_u64()) {
                detail.saw_leader(name, group, term, now.at.as_secs_f64());
            }
        }
        if let Some(before) = before.as_ref() {
            if now.at.as_secs() <= before.at.as_secs() {
                return;
            }
            self.record(name, before, &now, detail.at(now.at.as_secs() - 1));
        }
        *before = Some(now);
    }

    fn record(&self, name: &str, before: &Sample, now: &Sample, slice: &mut LoadSlice) {
        let grown = |pointer: &str| now.counter(pointer)?.checked_sub(before.counter(pointer)?);
        let mean = |of: &str| grown(&format!("/{of}/total_us"))?.checked_div(grown(&format!("/{of}/count"))?);
        let cpu_us = grown("/process_cpu_us").filter(|_| self.are_processes);
        let passed_us = (now.at - before.at).as_micros() as u64;
        let cpu_percent = cpu_us.and_then(|us| us.saturating_mul(100).checked_div(passed_us));
        if let Some(percent) = cpu_percent {
            self.cpu_percent.lock().insert(name.to_owned(), percent);
        }
        for (gauge, value) in [
            (Gauge::CommitUs, mean("commit_latency")),
            (Gauge::FsyncUs, mean("fsync_latency")),
            (Gauge::CpuPercent, cpu_percent),
        ] {
            if let Some(value) = value {
                slice.record(gauge, name, value);
            }
        }
    }
}

/// An answer of a node, and when in the load it came.
struct Sample {
    at: Duration,
    said: Value,
}

impl Sample {
    fn counter(&self, pointer: &str) -> Option<u64> {
        self.said.pointer(pointer)?.as_u64()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_second_has_what_counters_grew_by_and_a_restart_is_a_gap() {
        let observed = Observed { are_processes: true, ..Observed::default() };
        let (mut before, mut detail) = (None, LoadDetail::default());
        for (ms, count, us) in [(0, 10, 1_000), (500, 11, 91_000), (1_000, 20, 101_000), (2_000, 1, 5)] {
            let said = json!({
                "fsync_latency": { "count": count, "total_us": us },
                "commit_latency": { "count": 0, "total_us": 0 },
                "process_cpu_us": us,
                "groups": [{ "group": 1, "term": 4, "leads": ms == 500 }],
            });
            observed.enter("a", Sample { at: Duration::from_millis(ms), said }, &mut before, &mut detail);
        }
        let mut first = LoadSlice::default();
        first.record(Gauge::FsyncUs, "a", 10_000);
        first.record(Gauge::CpuPercent, "a", 10);
        assert_eq!((observed.cpus(), Observed::default().cpus()), (Some(0.1), None));
        assert_eq!(detail.slices, [first, LoadSlice::default()]);
        assert_eq!((detail.leaderships[0].term, detail.leaderships[0].to_seconds), (4, 0.5));
    }

    #[test]
    fn polls_are_frequent_only_around_faults() {
        let faults = vec![5 * SECOND..8 * SECOND, 20 * SECOND..21 * SECOND];
        let observed = Observed { faults, ..Observed::default() };
        let next =
            [3_002, 4_002, 7_900, 8_010].map(|ms| observed.next_poll(Duration::from_millis(ms)).as_millis());
        assert_eq!(next, [4_000, 4_027, 7_925, 9_000]);
    }
}
