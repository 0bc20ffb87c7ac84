//! Stamps of points, for the true-time checker.
//!
//! A point without a time of its own was stamped between its batch's request and its answer; of a message
//! only its earliest time is known. What came of it is read in the end.

use super::checker::Final;
use super::{Answer, Call};
use crate::scenario::workload::{Judged, Stamps};
use check::Written;
use check::history::{Operation, Outcome};
use std::collections::BTreeMap;

/// How long points may stay beyond the promise while nothing is wrong: they go ten seconds at a time, and there
/// are a second or two between two looks.
pub(super) const LAG_MS: u64 = 13_000;

/// Everything that was written, and what of it was found.
pub(super) fn stamps(history: &[Operation<Call, Answer>], found: &Final) -> Stamps {
    let mut times: BTreeMap<(&str, u64), u64> = BTreeMap::new();
    for (series, points) in &found.points {
        times.extend(points.iter().map(|(at_ms, value)| ((series.as_str(), *value), *at_ms)));
    }
    let mut written = Vec::new();
    for operation in history {
        let (metrics, own_ms, sure) = match &operation.call {
            Call::Batch { metrics, timestamp, .. } => (metrics, *timestamp, true),
            Call::Put { metrics, .. } => (metrics, None, false),
            Call::Count { .. } => continue,
        };
        // Of a batch of which some points were too old already it is not known which.
        let whole = metrics.len() as u64;
        let done = sure
            && matches!(operation.outcome, Outcome::Ok(Answer::Batch { accepted, .. }) if accepted == whole);
        written.extend(metrics.iter().map(|(series, value)| Written {
            what: format!("value {value} of {series}"),
            from_ns: operation.begin_ns,
            to_ns: operation.end_ns.filter(|_| done),
            own_ms,
            found_ms: times.get(&(series.as_str(), *value)).copied(),
            read_ns: found.read_ns,
            left_ns: found.left.contains(&(series.clone(), *value)).then_some(found.left_ns),
        }));
    }
    Stamps { epoch_ms: found.epoch_ms, kept_ms: found.kept_ms, lag_ms: LAG_MS, written, mark }
}

fn mark(judged: Judged) {
    rt::sometimes!(judged.beside_wrong_clock, "metricstream: points were stamped beside a wrong clock");
    rt::sometimes!(judged.retention, "metricstream: retention was judged by true time");
}
