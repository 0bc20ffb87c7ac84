//! Which kinds of faults a campaign draws from.

use crate::plan::{Group, Kind};
use std::fmt;
use std::str::FromStr;

/// Which kinds of faults a campaign draws from.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum FaultProfile {
    /// No faults.
    Calm,
    /// All that a cluster promises to survive.
    #[default]
    Swarm,
    /// Storage, with the power losses and restarts that bring its damage to light, and orderly stops.
    Disk,
    /// Links and connections.
    Network,
    /// Clocks, pauses, and starts beside clocks that are wrong.
    Clock,
    /// Restarts and orderly stops one after the other, crashes, replaced machines, bad links meanwhile.
    Upgrade,
    /// What happens to a cluster in hours: stops, crashes, cuts, wrong clocks.
    Long,
    /// Second processes under a living id.
    Impostor,
    /// Peers that lie.
    Liar,
    /// Clients that hold connections and send nothing of worth.
    Hostile,
    /// Older versions started on newer data.
    Rollback,
    /// Damage beyond what is survived, with another promise.
    Ruin,
}

impl FaultProfile {
    /// All of them.
    pub const ALL: [FaultProfile; 12] = [
        FaultProfile::Calm,
        FaultProfile::Swarm,
        FaultProfile::Disk,
        FaultProfile::Network,
        FaultProfile::Clock,
        FaultProfile::Upgrade,
        FaultProfile::Long,
        FaultProfile::Impostor,
        FaultProfile::Liar,
        FaultProfile::Hostile,
        FaultProfile::Rollback,
        FaultProfile::Ruin,
    ];

    /// Its row in the table of groups.
    pub fn group(self) -> Group {
        match self {
            FaultProfile::Calm => Group::Calm,
            FaultProfile::Swarm => Group::Swarm,
            FaultProfile::Disk => Group::Storage,
            FaultProfile::Network => Group::Network,
            FaultProfile::Clock => Group::Time,
            FaultProfile::Upgrade => Group::Upgrade,
            FaultProfile::Long => Group::Long,
            FaultProfile::Impostor => Group::Impostor,
            FaultProfile::Liar => Group::Liar,
            FaultProfile::Hostile => Group::Hostile,
            FaultProfile::Rollback => Group::Rollback,
            FaultProfile::Ruin => Group::Ruin,
        }
    }

    /// Kinds that it draws from.
    pub fn kinds(self) -> Vec<&'static str> {
        self.group().kinds().into_iter().map(Kind::name).collect()
    }

    fn name(self) -> &'static str {
        self.group().profile().unwrap_or_default()
    }
}

impl fmt::Display for FaultProfile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for FaultProfile {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let found = FaultProfile::ALL.into_iter().find(|profile| profile.name() == text);
        found.ok_or_else(|| {
            format!(
                "unknown fault profile {text:?}; expected one of {}",
                FaultProfile::ALL.map(FaultProfile::name).join(", ")
            )
        })
    }
}
