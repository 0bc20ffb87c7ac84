//! What a plan says of a trial. Plain data.

use seedstorm_plan::TrialKind;
use serde::{Deserialize, Serialize};

/// Which of its injection points a trial takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Points {
    /// Those that the trace makes likeliest. The trial belongs to the sweep of a long flow.
    Likeliest,
    /// The rest. Only plans of earlier releases have this.
    Others,
    /// Both.
    #[default]
    All,
    /// Every statement of the step. Such a trial always sends the reads.
    Thorough,
}

impl Points {
    pub(crate) fn include(self, is_likely: bool) -> bool {
        match self {
            Points::Likeliest => is_likely,
            Points::Others => !is_likely,
            Points::All | Points::Thorough => true,
        }
    }
}

/// How sure a run has to be of the damage that it sees.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// It only suspects: it leaves out the dear experiments that tell damage from noise, and the restart and the day.
    /// In the sweep it also leaves out the reads, unless `at` names the one scene that is to get them.
    Scout,
    /// It makes all experiments, and gives a verdict.
    #[default]
    Verdict,
    /// An earlier run has seen that the damage of the scene `at` repeats and lasts.
    Rerun,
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
    /// Which injection points it takes.
    pub points: Points,
    /// What its run is for.
    pub role: Role,
    /// The file leaves out lost replies.
    pub spares_replies: bool,
}

impl TrialSpec {
    pub(crate) fn is_thorough(&self) -> bool {
        self.points == Points::Thorough
    }

    /// Whether it only suspects.
    pub fn is_scouting(&self) -> bool {
        self.role == Role::Scout
    }
}
