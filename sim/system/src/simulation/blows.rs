//! Which fault hits which sort of site, and in which order.

use super::survey::Site;
use rt::sim::rng::Rng;
use seedstorm::plan::{Cue, Kind, LaterKind, When};
use seedstorm::{Fault, FaultKind};

/// What the faults of one seed do to a program. A stop would cut a pause short, and clear up after an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Harm {
    Stop,
    /// A stop that leaves the files of an operation whole, but not yet in their place.
    Interruption,
    Error,
    Pause,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Moment {
    Before,
    After,
}

/// A fault for the sites of one deed.
#[derive(Clone, Copy)]
pub(super) struct Blow(&'static str, Moment, pub(super) Kind);

use Moment::{After, Before};

/// Most is at stake just before a sync, and just after a name or a length has changed or a message has left.
const BEST_STOPS: &[Blow] = &[
    Blow("sync", Before, Kind::TornPowerLoss),
    Blow("change", After, Kind::Crash),
    Blow("rename", After, Kind::PowerLoss),
    Blow("reply", After, Kind::PowerLoss),
    Blow("call", After, Kind::Crash),
    Blow("sync", Before, Kind::PowerLoss),
    Blow("write", After, Kind::Crash),
];
const OTHER_STOPS: &[Blow] = &[
    Blow("rename", After, Kind::Crash),
    Blow("reply", After, Kind::ContainerRestart),
    Blow("call", After, Kind::PowerLoss),
    Blow("sync", After, Kind::ContainerRestart),
    Blow("sync", After, Kind::PowerLoss),
    Blow("write", After, Kind::TornPowerLoss),
    Blow("change", After, Kind::PowerLoss),
    Blow("write", Before, Kind::Crash),
    Blow("log", After, Kind::PowerLoss),
];
/// A power loss would damage or remove what the next try is to meet.
const INTERRUPTIONS: &[Blow] = &[
    Blow("rename", Before, Kind::Crash),
    Blow("rename", After, Kind::Crash),
    Blow("change", Before, Kind::Crash),
    Blow("sync", After, Kind::Crash),
];
const ERRORS: &[Blow] = &[
    Blow("write", Before, Kind::WriteError),
    Blow("sync", Before, Kind::FailedSync),
    Blow("write", Before, Kind::DiskFull),
    Blow("rename", Before, Kind::WriteError),
    Blow("change", Before, Kind::WriteError),
];
/// A failed sync is followed by a power loss of its own.
pub(super) const SURVIVED_ERRORS: &[Blow] = &[
    Blow("write", Before, Kind::WriteError),
    Blow("rename", Before, Kind::WriteError),
    Blow("change", Before, Kind::WriteError),
];
pub(super) const AFTER_A_REQUEST: &[Blow] = &[Blow("call", After, Kind::Crash)];
const BEST_PAUSES: &[Blow] = &[
    Blow("sync", Before, Kind::ThreadPause),
    Blow("call", After, Kind::Pause),
    Blow("rename", Before, Kind::ThreadPause),
];
const OTHER_PAUSES: &[Blow] = &[
    Blow("call", After, Kind::ThreadPause),
    Blow("reply", After, Kind::Pause),
    Blow("reply", After, Kind::ThreadPause),
    Blow("write", Before, Kind::ThreadPause),
    Blow("change", After, Kind::ThreadPause),
    Blow("log", After, Kind::ThreadPause),
    Blow("sync", After, Kind::Pause),
];
pub(super) const AT_FIRST_START: [&[Blow]; 2] = [
    &[Blow("sync", Before, Kind::TornPowerLoss)],
    &[
        Blow("change", After, Kind::Crash),
        Blow("rename", After, Kind::PowerLoss),
        Blow("sync", After, Kind::PowerLoss),
        Blow("write", After, Kind::TornPowerLoss),
    ],
];

impl Harm {
    /// Lists that get the same number of seeds, so that the short first one comes round more often.
    pub(super) fn blows(self) -> &'static [&'static [Blow]] {
        match self {
            Harm::Stop => &[BEST_STOPS, OTHER_STOPS],
            Harm::Interruption => &[INTERRUPTIONS],
            Harm::Error => &[ERRORS],
            Harm::Pause => &[BEST_PAUSES, OTHER_PAUSES],
        }
    }
}

impl Blow {
    pub(super) fn fits(self, site: &Site) -> bool {
        self.0 == site.deed()
    }

    /// The fault, on one of the site's machines, and its moment.
    pub(super) fn at(self, site: &Site, rng: &mut Rng) -> Option<(Fault, When)> {
        let (Blow(_, moment, kind), node) = (self, rng.pick(&site.machines)?.clone());
        let cue = if moment == Before { Cue::BeforeSite } else { Cue::Site };
        let when = When::new(cue(site.name.clone())).on(&node);
        // Most pauses outlast an election, and some a lease.
        let long_ms = if rng.chance(0.25) { rng.between(100, 2000) } else { rng.between(3000, 12_000) };
        let short_ms = rng.between(20, 300);
        let (for_ms, kind) = match kind {
            Kind::Crash => (short_ms, FaultKind::Crash { nodes: vec![node] }),
            Kind::PowerLoss => (short_ms, FaultKind::PowerLoss { nodes: vec![node] }),
            Kind::TornPowerLoss => {
                // A new file shows nothing without its name. An old one can have its data without its new length.
                let keeps_journal =
                    site.visits == 0 || !site.name.contains(" after a change") || rng.chance(0.5);
                (short_ms, LaterKind::TornPowerLoss { node, keeps_journal }.into())
            }
            Kind::ContainerRestart => (short_ms, LaterKind::ContainerRestart { node }.into()),
            // Long enough for a retry and its acknowledgement, and over before a program that has ended is restarted.
            Kind::FailedSync => (rng.between(300, 900), LaterKind::FailedSync { node }.into()),
            Kind::WriteError => (short_ms, FaultKind::WriteError { node, after: 1 }),
            Kind::DiskFull => {
                // None at all, or room for the beginning of the write.
                let free_bytes = if rng.chance(0.5) { 0 } else { 512 << rng.below(5) };
                (short_ms, FaultKind::DiskFull { node, free_bytes })
            }
            Kind::Pause => (long_ms, FaultKind::Pause { node }),
            Kind::ThreadPause => (long_ms, LaterKind::ThreadPause { node }.into()),
            _ => return None,
        };
        Some((Fault { at_ms: 0, for_ms, kind }, when))
    }
}
