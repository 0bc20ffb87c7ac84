//! The limits of an SLO. Leaves out how they are written on a command line.

use super::LatencySummary;
use serde::{Deserialize, Serialize};

/// A limit that each step of a load has to keep.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SloLimit {
    /// As it was written, for example `p99<50ms`.
    pub text: String,
    /// What is limited.
    pub figure: SloFigure,
    /// The figure must stay below this: microseconds, or for errors a share from 0 to 1.
    pub below: f64,
}

/// What an SLO can limit. Latencies count from the due time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SloFigure {
    /// Median latency.
    P50,
    /// 90th percentile.
    P90,
    /// 99th percentile.
    P99,
    /// 99.9th percentile.
    P999,
    /// Largest latency.
    Max,
    /// Share of the arrivals that did not succeed.
    Errors,
}

impl SloFigure {
    /// Its value in a step, in the unit of [`SloLimit::below`].
    pub fn of(self, offered: u64, ok: u64, intended: &LatencySummary) -> f64 {
        match self {
            Self::P50 => intended.p50_us as f64,
            Self::P90 => intended.p90_us as f64,
            Self::P99 => intended.p99_us as f64,
            Self::P999 => intended.p999_us as f64,
            Self::Max => intended.max_us as f64,
            Self::Errors => offered.saturating_sub(ok) as f64 / offered.max(1) as f64,
        }
    }
}
