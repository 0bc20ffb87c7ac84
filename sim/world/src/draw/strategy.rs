//! How a campaign chooses its plans.

use std::fmt;
use std::str::FromStr;

/// How a campaign chooses its plans.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Strategy {
    /// Each seed draws from all kinds of faults.
    Random,
    /// Each seed first draws which kinds exist in its world: what many kinds hide, few of them show.
    #[default]
    Swarm,
    /// Begins as the swarm, and then varies the plans that met something rare; see [`crate::guided`].
    Guided,
}

impl Strategy {
    /// All of them.
    pub const ALL: [Strategy; 3] = [Strategy::Random, Strategy::Swarm, Strategy::Guided];

    /// How likely it is that a kind exists in a seed's world.
    pub(super) fn kind_exists(self) -> f64 {
        match self {
            Strategy::Random => 1.0,
            Strategy::Swarm | Strategy::Guided => 0.3,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Strategy::Random => "random",
            Strategy::Swarm => "swarm",
            Strategy::Guided => "guided",
        }
    }
}

impl fmt::Display for Strategy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for Strategy {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let found = Strategy::ALL.into_iter().find(|strategy| strategy.name() == text);
        found.ok_or_else(|| {
            format!(
                "unknown strategy {text:?}; expected one of {}",
                Strategy::ALL.map(Strategy::name).join(", ")
            )
        })
    }
}
