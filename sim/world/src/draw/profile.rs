//! Which kinds of faults a campaign draws from.

use crate::plan::{Family, FaultKind};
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

/// Families that the swarm draws from. What lies beyond what is promised to be survived, or is not survived
/// yet, has a profile of its own.
const SWARM: [Family; 6] =
    [Family::Network, Family::Leader, Family::Process, Family::Disk, Family::Clock, Family::Processor];

/// What happens in hours.
const LONG: [&str; 10] = [
    "isolate",
    "cut_symmetric",
    "crash",
    "power_loss",
    "terminate",
    "rolling_terminate",
    "rolling_restart",
    "pause",
    "clock_jump",
    "clock_offset",
];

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

    /// Kinds that it draws from.
    pub fn kinds(self) -> Vec<&'static str> {
        let family = FaultKind::names_of;
        let more: &[&'static str] = match self {
            FaultProfile::Disk => &["crash", "power_loss", "power_loss_at_write", "terminate", "wipe"],
            FaultProfile::Clock => &["crash", "pause"],
            FaultProfile::Upgrade => &["slow_link", "reset_connections"],
            _ => &[],
        };
        let mut kinds = match self {
            FaultProfile::Calm => Vec::new(),
            FaultProfile::Swarm => SWARM.iter().flat_map(|kinds| family(*kinds)).copied().collect(),
            FaultProfile::Disk => family(Family::Disk).to_vec(),
            FaultProfile::Network => [family(Family::Network), family(Family::Leader)].concat(),
            FaultProfile::Clock => family(Family::Clock).to_vec(),
            FaultProfile::Upgrade => family(Family::Process).to_vec(),
            FaultProfile::Long => LONG.to_vec(),
            FaultProfile::Impostor => vec!["impostor"],
            FaultProfile::Liar => vec!["liar"],
            FaultProfile::Hostile => vec!["hostile"],
            FaultProfile::Rollback => vec!["rollback"],
            FaultProfile::Ruin => vec!["ruin"],
        };
        kinds.extend_from_slice(more);
        kinds
    }

    fn name(self) -> &'static str {
        match self {
            FaultProfile::Calm => "calm",
            FaultProfile::Swarm => "swarm",
            FaultProfile::Disk => "disk",
            FaultProfile::Network => "network",
            FaultProfile::Clock => "clock",
            FaultProfile::Upgrade => "upgrade",
            FaultProfile::Long => "long",
            FaultProfile::Impostor => "impostor",
            FaultProfile::Liar => "liar",
            FaultProfile::Hostile => "hostile",
            FaultProfile::Rollback => "rollback",
            FaultProfile::Ruin => "ruin",
        }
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
