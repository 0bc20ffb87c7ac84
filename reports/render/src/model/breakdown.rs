//! What a load run measured for each of its requests, and how each limit fared.
//!
//! It stands beside [`LoadReport`] and not in it: programs build that type field by field, so it cannot grow.

use super::{ErrorCount, LatencySummary, LoadReport};
use crate::record::usage::{Bottleneck, SlowTrace, Usage};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Everything that a load run found.
#[derive(Clone, Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct LoadResults {
    /// The run as a whole.
    pub load: LoadReport,
    /// One for each of `load.steps`; empty if the report is older than they are.
    pub breakdowns: Vec<StepBreakdown>,
}

impl From<LoadReport> for LoadResults {
    fn from(load: LoadReport) -> Self {
        Self { load, breakdowns: Vec::new() }
    }
}

/// A step, by request and by limit.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct StepBreakdown {
    /// In the order of the workload.
    pub requests: Vec<RequestFigures>,
    /// Every limit, those of `LoadReport::slo` among them.
    pub limits: Vec<LimitResult>,
    /// The number of users, if each sent its next request as soon as it had an answer. The step then had no schedule,
    /// and its `target_rps` is 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u64>,
    /// For how long arrivals were offered in the measured part. Their successes may have taken longer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offered_seconds: Option<f64>,
    /// How the generator was late, if the step was allowed a verdict all the same.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generator_late: Option<String>,
    /// What went over the connections; `None` if they were not the generator's own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transfer: Option<Transfer>,
    /// What the machines did meanwhile.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub usage: Option<Usage>,
    /// Only the step that shows it best has it.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bottleneck: Option<Bottleneck>,
    /// The steps of a visit that the load does not send, because they did not work twice.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<String>,
    /// Sentences about why, and what to change. Only the first step has them.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<String>,
    /// A sentence, if the target had not recovered from this step's overload when the search went on.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unrecovered: Option<String>,
    /// With `--traceparent`, the slowest first.
    #[doc(hidden)]
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub slowest: Vec<SlowTrace>,
    /// Those of all breakdowns, one after the other, belong to [`LoadReport::seconds`]; JSON has them there.
    #[serde(skip)]
    pub bytes_by_second: Vec<ByteCount>,
}

/// Bytes on the connections, with headers and with TLS's own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ByteCount {
    /// To the target.
    pub sent_bytes: u64,
    /// From it.
    pub received_bytes: u64,
}

impl ByteCount {
    /// So many each way.
    pub fn new(sent_bytes: u64, received_bytes: u64) -> Self {
        Self { sent_bytes, received_bytes }
    }
}

/// The bytes of a step, from the end of its warm-up to its last response.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Transfer {
    /// To the target.
    pub sent_bytes: u64,
    /// From it.
    pub received_bytes: u64,
    /// The rate at which they were sent.
    pub sent_bytes_per_second: f64,
    /// The rate at which they were received.
    pub received_bytes_per_second: f64,
}

/// The requests of one name in the measured part of a step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct RequestFigures {
    /// Its name in the scenario, or its method and path.
    pub name: String,
    /// How many were sent.
    pub sent: u64,
    /// Of these: answered as expected.
    pub ok: u64,
    /// The others, by class.
    pub errors: Vec<ErrorCount>,
    /// By class, why the first of them failed, where more is known than the class says.
    pub reasons: BTreeMap<String, String>,
    /// End of the answer minus due time. A later step of a flow is due when the one before is over.
    pub intended: LatencySummary,
    /// If the answers are server-sent events: from the sending of a request to its first event.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_event: Option<LatencySummary>,
    /// From each of those events to the next.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event_gap: Option<LatencySummary>,
    /// `intended` as a whole histogram; only in reports that are to be merged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exact: Option<String>,
}

/// How a limit fared in a step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct LimitResult {
    /// As `--slo` takes it: `p95<200ms`, or `checkout:p95<200ms`.
    pub text: String,
    /// The request that it is about; `None` for all arrivals.
    pub request: Option<String>,
    /// It limits the share of errors, from 0 to 1; otherwise a latency, in microseconds.
    pub is_share: bool,
    /// The figure must stay below this.
    pub below: f64,
    /// What was measured; `None` if there was nothing to measure.
    pub found: Option<f64>,
    /// It was kept. A limit with nothing to measure is not.
    pub held: bool,
}
