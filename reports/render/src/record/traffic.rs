//! The load that a run was offered, and what became of it.

use serde::{Deserialize, Serialize};

/// Operations a second of one workload, before any fault.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rate {
    /// Its name.
    pub workload: String,
    /// What was asked for.
    pub offered: u64,
    /// What the clients have sent.
    pub delivered: u64,
}

/// A run under an open load, second by second.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Curve {
    /// The request that it is about; `None` for all together.
    pub request: Option<String>,
    /// The caller and the callee whose calls have grown most.
    pub hop: Option<[String; 2]>,
    /// When the faults began and ended, from the beginning of the load.
    pub faults_ms: [u64; 2],
    /// From that beginning.
    pub seconds: Vec<Second>,
    /// The command that tries the same on real processes.
    pub command: Option<String>,
}

/// Counts of one second.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Second {
    /// Requests that were due.
    pub offered: u64,
    /// Those that were served.
    pub served: u64,
    /// Requests of any kind that were open at its end.
    pub open: u64,
    /// Calls on the hop.
    pub calls: u64,
    /// Those that its callee has not answered so far.
    pub unanswered: u64,
}
