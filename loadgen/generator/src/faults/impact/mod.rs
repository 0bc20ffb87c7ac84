//! What each fault cost, added up as the answers come in, so that none has to be kept. Pure.
//!
//! The writes of each partition are looked at apart, since a fault often hits only one; what is told is that of
//! the partition that waited longest. A load without writes has its reads looked at in their place.

use hdrhistogram::Histogram;
use reports::model::{LoadFault, Timeline};
use std::time::{Duration, Instant};

mod cost;

use cost::{Cost, Usual};

/// A success counts towards a recovery if it takes at most this long, or twice the p99 before the first fault.
const SOON: Duration = Duration::from_millis(100);
/// So many of a second's requests may fail to count, or twice the share that failed before the first fault.
const TOLERATED: f64 = 0.01;

/// What became of one request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answered {
    /// Where it wrote to; `None` for a read, which may well succeed during an outage.
    pub(crate) partition: Option<u64>,
    pub(crate) due: Instant,
    pub(crate) end: Instant,
    pub(crate) ok: bool,
}

impl Answered {
    /// An arrival that no user took has failed when it was due.
    pub(crate) fn never_sent(due: Instant) -> Self {
        Self { partition: None, due, end: due, ok: false }
    }

    /// From the due time to the end of the response.
    pub(crate) fn latency(&self) -> Duration {
        self.end.saturating_duration_since(self.due)
    }
}

/// The latencies of successes.
#[derive(Debug)]
struct Successes(Histogram<u64>);

impl Default for Successes {
    fn default() -> Self {
        Self(Histogram::new(3).expect("a precision that the crate documents as good"))
    }
}

impl Successes {
    fn add(&mut self, answer: &Answered) {
        if answer.ok {
            self.0.record(answer.latency().as_micros() as u64).expect("it grows as needed");
        }
    }

    fn p99_us(&self) -> Option<u64> {
        (!self.0.is_empty()).then(|| self.0.value_at_quantile(0.99))
    }
}

/// The faults of a run, and their costs so far. Answers come in the order in which they end.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    /// In the order in which they began.
    faults: Vec<Cost>,
    before_faults: Successes,
    /// Since the first success: a system that is still starting says nothing about what is usual.
    failed_before_faults: u64,
    /// Fixed once there is a fault.
    usual: Option<Usual>,
    last_due: Option<Instant>,
}

impl Ledger {
    /// A fault begins, no earlier than the one before. Returns its number.
    pub(super) fn begin(&mut self, kind: &str, nodes: Vec<String>, from: Instant) -> usize {
        self.faults.iter_mut().for_each(|cost| cost.followed_at(from));
        self.faults.push(Cost::new(kind, nodes, from));
        self.faults.len() - 1
    }

    /// A fault ends, unless it has already.
    pub(super) fn end(&mut self, fault: usize, at: Instant) {
        self.faults[fault].to.get_or_insert(at);
    }

    pub(super) fn observe(&mut self, answer: &Answered) {
        self.last_due = self.last_due.max(Some(answer.due));
        if self.faults.first().is_none_or(|first| answer.end < first.from) {
            self.failed_before_faults += u64::from(!answer.ok && !self.before_faults.0.is_empty());
            return self.before_faults.add(answer);
        }
        let usual = self.usual();
        self.usual = Some(usual);
        self.faults.iter_mut().for_each(|cost| cost.observe(answer, usual.soon));
    }

    fn usual(&self) -> Usual {
        self.usual.unwrap_or_else(|| {
            let p99 = Duration::from_micros(self.before_faults.p99_us().unwrap_or_default());
            let all = self.failed_before_faults + self.before_faults.0.len();
            let failed = self.failed_before_faults as f64 / all.max(1) as f64;
            // However much fails anyway, an outage must still show.
            let tolerated = (2.0 * failed).min(f64::midpoint(failed, 1.0)).max(TOLERATED);
            Usual { soon: SOON.max(2 * p99), tolerated }
        })
    }

    /// The figures of each fault. `begin` is that of the load.
    pub(super) fn costs(&self, begin: Instant) -> Vec<LoadFault> {
        self.faults
            .iter()
            .map(|cost| cost.figures(begin, self.last_due.unwrap_or(begin), self.usual()))
            .collect()
    }
}

/// What each fault of a simulated run cost. Its clients wait for their answers, and nobody knows which partition they
/// wrote to.
pub fn simulated_impacts(run: &Timeline) -> Vec<LoadFault> {
    // Any instant will do: only what lies between two is used.
    let begin = Instant::now();
    let at = |seconds: f64| begin + Duration::try_from_secs_f64(seconds).unwrap_or_default();
    let mut ledger = Ledger::default();
    let mut bands: Vec<_> = run.faults.iter().collect();
    bands.sort_by_key(|band| at(band.from_seconds));
    for band in bands {
        let fault = ledger.begin(&band.kind, band.nodes.clone(), at(band.from_seconds));
        ledger.end(fault, at(band.to_seconds));
    }
    let writes = run.operations.iter().filter(|operation| operation.write);
    let mut answers: Vec<Answered> = writes
        .map(|write| Answered {
            partition: Some(0),
            due: at(write.at_seconds),
            end: at(write.at_seconds + write.latency_ms / 1e3),
            ok: write.outcome == "ok",
        })
        .collect();
    answers.sort_by_key(|answer| answer.end);
    answers.iter().for_each(|answer| ledger.observe(answer));
    ledger.costs(begin)
}

#[cfg(test)]
mod tests;
