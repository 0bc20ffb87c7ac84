//! Which fault hits which sort of site, and in which order.

use super::survey::Site;
use rt::sim::rng::Rng;
use seedstorm::plan::model::{Action, Deed, Step};
use seedstorm::plan::{Cue, Kind, When};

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
pub(super) struct Blow(Deed, Moment, pub(super) Kind);

use Moment::{After, Before};

/// Most is at stake just before a sync, and just after a name or a length has changed or a message has left.
const BEST_STOPS: &[Blow] = &[
    Blow(Deed::Sync, Before, Kind::TornPowerLoss),
    Blow(Deed::Change, After, Kind::Crash),
    Blow(Deed::Rename, After, Kind::PowerLoss),
    Blow(Deed::Reply, After, Kind::PowerLoss),
    Blow(Deed::Call, After, Kind::Crash),
    Blow(Deed::Sync, Before, Kind::PowerLoss),
    Blow(Deed::Write, After, Kind::Crash),
];
const OTHER_STOPS: &[Blow] = &[
    Blow(Deed::Rename, After, Kind::Crash),
    Blow(Deed::Reply, After, Kind::ContainerRestart),
    Blow(Deed::Call, After, Kind::PowerLoss),
    Blow(Deed::Sync, After, Kind::ContainerRestart),
    Blow(Deed::Sync, After, Kind::PowerLoss),
    Blow(Deed::Write, After, Kind::TornPowerLoss),
    Blow(Deed::Change, After, Kind::PowerLoss),
    Blow(Deed::Write, Before, Kind::Crash),
    Blow(Deed::Log, After, Kind::PowerLoss),
];
/// A power loss would damage or remove what the next try is to meet.
const INTERRUPTIONS: &[Blow] = &[
    Blow(Deed::Rename, Before, Kind::Crash),
    Blow(Deed::Rename, After, Kind::Crash),
    Blow(Deed::Change, Before, Kind::Crash),
    Blow(Deed::Sync, After, Kind::Crash),
];
const ERRORS: &[Blow] = &[
    Blow(Deed::Write, Before, Kind::WriteError),
    Blow(Deed::Sync, Before, Kind::FailedSync),
    Blow(Deed::Write, Before, Kind::DiskFull),
    Blow(Deed::Rename, Before, Kind::WriteError),
    Blow(Deed::Change, Before, Kind::WriteError),
];
/// A failed sync is followed by a power loss of its own.
pub(super) const SURVIVED_ERRORS: &[Blow] = &[
    Blow(Deed::Write, Before, Kind::WriteError),
    Blow(Deed::Rename, Before, Kind::WriteError),
    Blow(Deed::Change, Before, Kind::WriteError),
];
pub(super) const AFTER_A_REQUEST: &[Blow] = &[Blow(Deed::Call, After, Kind::Crash)];
const BEST_PAUSES: &[Blow] = &[
    Blow(Deed::Sync, Before, Kind::ThreadPause),
    Blow(Deed::Call, After, Kind::Pause),
    Blow(Deed::Rename, Before, Kind::ThreadPause),
];
const OTHER_PAUSES: &[Blow] = &[
    Blow(Deed::Call, After, Kind::ThreadPause),
    Blow(Deed::Reply, After, Kind::Pause),
    Blow(Deed::Reply, After, Kind::ThreadPause),
    Blow(Deed::Write, Before, Kind::ThreadPause),
    Blow(Deed::Change, After, Kind::ThreadPause),
    Blow(Deed::Log, After, Kind::ThreadPause),
    Blow(Deed::Sync, After, Kind::Pause),
];
pub(super) const AT_FIRST_START: [&[Blow]; 2] = [
    &[Blow(Deed::Sync, Before, Kind::TornPowerLoss)],
    &[
        Blow(Deed::Change, After, Kind::Crash),
        Blow(Deed::Rename, After, Kind::PowerLoss),
        Blow(Deed::Sync, After, Kind::PowerLoss),
        Blow(Deed::Write, After, Kind::TornPowerLoss),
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
        self.0 == site.call.deed
    }

    /// The fault, on one of the site's machines, and its moment.
    pub(super) fn at(self, site: &Site, rng: &mut Rng) -> Option<(Step, When)> {
        let (Blow(_, moment, kind), node) = (self, rng.pick(&site.machines)?.clone());
        let cue = if moment == Before { Cue::BeforeSite } else { Cue::Site };
        let when = When::new(cue(site.call.to_string())).on(&node);
        // Most pauses outlast an election, and some a lease.
        let long_ms = if rng.chance(0.25) { rng.between(100, 2000) } else { rng.between(3000, 12_000) };
        let short_ms = rng.between(20, 300);
        let (for_ms, action) = match kind {
            Kind::Crash => (short_ms, Action::Crash { nodes: vec![node] }),
            Kind::PowerLoss => (short_ms, Action::PowerLoss { nodes: vec![node] }),
            Kind::TornPowerLoss => {
                // A new file shows nothing without its name. An old one can have its data without its new length.
                let keeps_journal = site.visits == 0 || !site.call.follows_change || rng.chance(0.5);
                (short_ms, Action::TornPowerLoss { node, keeps_journal })
            }
            Kind::ContainerRestart => (short_ms, Action::ContainerRestart { node }),
            // Long enough for a retry and its acknowledgement, and over before a program that has ended is restarted.
            Kind::FailedSync => (rng.between(300, 900), Action::FailedSync { node }),
            Kind::WriteError => (short_ms, Action::WriteError { node, after: 1 }),
            Kind::DiskFull => {
                // None at all, or room for the beginning of the write.
                let free_bytes = if rng.chance(0.5) { 0 } else { 512 << rng.below(5) };
                (short_ms, Action::DiskFull { node, free_bytes })
            }
            Kind::Pause => (long_ms, Action::Pause { node }),
            Kind::ThreadPause => (long_ms, Action::ThreadPause { node }),
            _ => return None,
        };
        Some((Step::new(0, for_ms, action), when))
    }
}
