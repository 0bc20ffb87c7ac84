//! What a plan says of a trial. Plain data.

use seedstorm_plan::TrialKind;
use serde::{Deserialize, Serialize};

/// The fields of the fault `flow_trial`.
#[derive(Clone, Serialize, Deserialize)]
pub struct TrialSpec {
    /// What happens to the step.
    pub kind: TrialKind,
    /// Its rival, if that is another step.
    pub other: Option<usize>,
    /// The scene that comes first.
    pub at: Option<String>,
    /// An earlier run has seen that the damage of that scene repeats and lasts.
    pub is_confirmed: bool,
    /// It aims at every statement, and always sends the reads.
    pub is_thorough: bool,
}
