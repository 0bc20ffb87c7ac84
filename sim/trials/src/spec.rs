//! What a plan says of a trial. Plain data.

use seedstorm_plan::TrialKind;
use serde::{Deserialize, Serialize};

/// Which of its aims a trial takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Aims {
    /// Those that the trace makes likeliest. The trial belongs to the sweep of a long flow.
    Likeliest,
    /// The rest. Only plans of earlier releases have this.
    Others,
    /// Both.
    #[default]
    All,
}

impl Aims {
    pub(crate) fn include(self, is_likely: bool) -> bool {
        self == Aims::All || is_likely == (self == Aims::Likeliest)
    }
}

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
    /// Which aims it takes.
    #[serde(default)]
    pub aims: Aims,
    /// The file leaves out lost replies.
    #[serde(default)]
    pub spares_replies: bool,
    /// It only suspects: it leaves out the dear experiments that tell damage from noise, and the restart and the day.
    /// In the sweep it also leaves out the reads, unless `at` names the one scene that is to get them.
    #[serde(default)]
    pub is_scouting: bool,
}
