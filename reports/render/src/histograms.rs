//! The whole histograms of a step, so that those of several generators can be put together without a loss.

use serde::{Deserialize, Serialize};

/// Latencies, each as `value:count` for every value in microseconds that was seen, with spaces between them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExactLatencies {
    /// As `intended` of the step.
    pub intended: String,
    /// As `service`.
    pub service: String,
    /// As `queue`.
    pub queue: String,
    /// As `first_byte`.
    #[serde(default)]
    pub first_byte: String,
    /// As `pacer_lag`.
    pub pacer_lag: String,
}
