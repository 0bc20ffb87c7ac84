//! What is left of a failing seed's plan when everything is gone that it does not need.

use crate::format::{list, plural};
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
    /// `minimized to 2 of 12 faults: crash, pause`.
    pub(crate) fn text(&self) -> String {
        let (left, before) = (self.faults.len(), self.faults_before);
        match (left, before) {
            (0, 0) => "fails without any fault".to_owned(),
            (0, _) => format!("fails without any fault (the seed had {before})"),
            _ => format!("minimized to {left} of {}: {}", plural(before, "fault"), list(&self.faults, 5)),
        }
    }
}
