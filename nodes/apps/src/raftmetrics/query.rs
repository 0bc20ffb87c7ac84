//! What can be asked of a partition.

use serde::{Deserialize, Deserializer, Serialize};

/// Values in one answer at most.
pub const MAX_PAGE: u64 = 10_000;

/// A question.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Query {
    /// Values of a series in insertion order; the answer is an `Option<Page>`.
    Values {
        /// Name of the series.
        name: String,
        /// Leaves out this many from the start.
        after: u64,
        /// At most this many.
        limit: u64,
    },
    /// The answer is an `Option<Summary>`, and then `true` if its quantiles may be too high.
    Aggregate {
        /// Name of the series.
        name: String,
    },
    /// Up to `limit` series with names after `after`; the answer is a `Vec<Exported>`.
    Export {
        /// Name to begin after.
        after: Option<String>,
        /// At most this many.
        limit: u64,
    },
}

/// Some values of a series.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Page {
    /// In insertion order.
    pub values: Vec<f64>,
    /// Number of all values.
    pub count: u64,
    /// Time of the last write in milliseconds since the Unix epoch.
    pub last_ms: u64,
}

/// A series in a few numbers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Summary {
    /// Number of values.
    pub count: u64,
    /// Exact sum, rounded once.
    pub sum: f64,
    /// Smallest value of the series.
    pub min: f64,
    /// Largest value of the series.
    pub max: f64,
    /// Quantiles 0.5, 0.95 and 0.99.
    pub quantiles: [f64; 3],
    /// Time of the last write in milliseconds since the Unix epoch.
    pub last_ms: u64,
}

/// What may follow a summary: true if its quantiles may be too high. Versions that do not know of it neither send it
/// nor read that far.
pub(super) struct Inexact(pub bool);

impl<'de> Deserialize<'de> for Inexact {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Inexact(bool::deserialize(deserializer).unwrap_or(false)))
    }
}

/// A series for the Prometheus text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Exported {
    /// Name of the metric.
    pub name: String,
    /// Number of values.
    pub count: u64,
    /// Exact sum, rounded once.
    pub sum: f64,
    /// Upper bound and number of values in it, not cumulated, in rising order.
    pub buckets: Vec<(f64, u64)>,
}
