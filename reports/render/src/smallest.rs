//! What is left of a failing seed's plan when everything is gone that it does not need.

use crate::format::list;
use serde::{Deserialize, Serialize};

/// The smallest plan that fails as a seed did.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SmallestCase {
    /// Kinds of its faults, one for each of them.
    pub faults: Vec<String>,
    /// Number of faults in the seed's own plan.
    pub faults_before: u64,
    /// Kind of the last fault without which it holds: there the run that fails parts from one that does not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decided_by: Option<String>,
    /// The command that replays it.
    pub replay: String,
    /// The command that says why it fails.
    #[serde(default)]
    pub explain: String,
}

impl SmallestCase {
    /// `2 of 12 faults are enough: crash, pause`.
    pub(crate) fn text(&self) -> String {
        let (left, before) = (self.faults.len(), self.faults_before);
        match left {
            0 => format!("none of its {before} faults is needed"),
            1 => format!("1 of {before} faults is enough: {}", self.faults[0]),
            _ => format!("{left} of {before} faults are enough: {}", list(&self.faults, 5)),
        }
    }
}
