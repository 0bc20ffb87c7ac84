//! How each kind of fault is brought about among real processes.

use super::network::Trouble;
use seedstorm_load::shim::Row;
use seedstorm_plan::model::Action;
use std::time::Duration;

pub(super) enum Means {
    Links(Trouble),
    Stop,
    /// One after the other, each down for so long.
    Rolling(Duration),
    Pause,
    Shim(Setting),
    Operator,
}

/// What the preloaded library is told.
#[derive(Clone, Copy)]
pub(super) enum Setting {
    Disk { row: Row, value: u64, spread: u64 },
    Clock { ms: i64, stays: bool },
}

impl Means {
    /// `None` if only a simulation can do it. The match has no wildcard, so each new kind has to be decided on.
    pub(super) fn of(action: &Action) -> Option<Means> {
        use Action as A;
        let millis = Duration::from_millis;
        let disk = |row, value, spread| Some(Means::Shim(Setting::Disk { row, value, spread }));
        let links = |trouble| Some(Means::Links(trouble));
        match *action {
            A::CutSymmetric { .. } | A::CutOneWay { .. } | A::Isolate { .. } => links(Trouble::CUT),
            A::Bridge { .. } | A::MajoritiesRing { .. } | A::Flapping { .. } => links(Trouble::CUT),
            A::Clog { .. } => links(Trouble::Clog),
            A::LossyLink { loss_percent, .. } => links(Trouble::Loss { percent: loss_percent }),
            A::SlowLink { shape, typical_ms, worst_ms, .. } => {
                links(Trouble::Delay { shape, typical: millis(typical_ms), worst: millis(worst_ms) })
            }
            A::Crash { .. } | A::Terminate { .. } => Some(Means::Stop),
            A::RollingRestart { down_ms, .. } | A::RollingTerminate { down_ms, .. } => {
                Some(Means::Rolling(millis(down_ms)))
            }
            A::Pause { .. } => Some(Means::Pause),
            A::SlowDisk { min_ms, max_ms, .. } => disk(Row::Slow, min_ms, max_ms.saturating_sub(min_ms)),
            A::StalledDisk { .. } => disk(Row::Stall, 0, 0),
            A::DiskFull { free_bytes, .. } | A::DisksFull { free_bytes, .. } => {
                disk(Row::Full, free_bytes, 0)
            }
            A::WriteError { after, .. } => disk(Row::Write, after, 0),
            A::SyncError { after, .. } => disk(Row::Sync, after, 0),
            A::ClockOffset { ms, .. } => Some(Means::Shim(Setting::Clock { ms, stays: false })),
            A::ClockJump { ms, .. } => Some(Means::Shim(Setting::Clock { ms, stays: true })),
            A::Upgrade { .. } | A::FullUpgrade { .. } | A::Downgrade { .. } | A::Operation { .. } => {
                Some(Means::Operator)
            }

            A::ThinLink { .. } | A::BlockedConnects { .. } | A::DeposedLeaders { .. } => None,
            A::ResetConnections { .. } | A::ForgottenConnections { .. } | A::FailedLookup { .. } => None,
            A::LostReply { .. } | A::HeldRequest { .. } | A::HungConnection { .. } => None,
            A::ErrorReply { .. } | A::ClientCrash { .. } | A::ContainerRestart { .. } => None,
            A::PowerLoss { .. } | A::PowerLossAtWrite { .. } | A::TornPowerLoss { .. } => None,
            A::ReadError { .. } | A::FailedSync { .. } | A::Wipe { .. } | A::Ruin { .. } => None,
            A::BitRot { .. } | A::LatentSectorError { .. } | A::MisdirectedWrite { .. } => None,
            A::ClockDrift { .. } | A::ClockStrobe { .. } => None,
            A::TimePasses { .. } | A::TimePassesUntil { .. } | A::FlowTrial { .. } => None,
            A::OpenLoad { .. } | A::Surge { .. } | A::Repetition { .. } => None,
            A::OomKill { .. } | A::NewAddress { .. } => None,
            A::SlowCpu { .. } | A::Preemption { .. } | A::ThreadPause { .. } => None,
            A::Impostor { .. } | A::Liar { .. } | A::Hostile { .. } | A::Rollback { .. } => None,
        }
    }
}
