//! The knee of a load. Leaves out how it is found.

use serde::{Deserialize, Serialize};

/// What makes a rate the knee.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum KneeRule {
    /// The highest rate that is carried: sent on time, and within the SLO.
    Slo,
    /// The highest rate at which 99 % of the arrivals succeed.
    Goodput,
    /// Where p99 over the rate bends most.
    Kneedle,
}

/// The knee by one rule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Knee {
    /// The rule.
    pub rule: KneeRule,
    /// The knee; `None` if the rule finds none.
    pub rps: Option<f64>,
    /// Lower end of its interval.
    pub low_rps: Option<f64>,
    /// Upper end; `None` if no valid step bounds it, so that the knee is at least `rps`.
    pub high_rps: Option<f64>,
    /// Valid steps at `rps`.
    pub repeats: u64,
}
