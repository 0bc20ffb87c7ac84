//! The one table of techniques. Each row has a file of its name in `search/techniques`, which draws its faults.

use seedstorm_plan::{Family, Kind};

const OF_SERVICES: [Kind; 5] =
    [Kind::OpenLoad, Kind::Surge, Kind::Repetition, Kind::OomKill, Kind::NewAddress];

/// Hands the rows to the macro `$make`. A row has a name, a [`Class`], its weights for one machine and for several, and
/// how it [joins](Joins) the seeds of others.
macro_rules! table {
    ($make:ident) => {
        $make! {
            serving_sites Sites [11, 8] Never "Stops, disk errors and pauses hit the call sites of a system that serves."
            restarts Swarm [3, 2] Either "One machine or all of them restart, in an orderly way or not, or one by one."
            preemption Preemption [1, 1] Beside "Threads are stalled between system calls."
            one_call Calls [1, 4] Beside "Calls lose their replies, are held, hang or get errors."
            calendar Time [2, 2] Never "Hours pass, and then midnight or another edge of the calendar comes."
            outages Swarm [1, 2] Either "A dependency, the leader or another machine is away for a while."
            clock_steps Time [1, 1] Beside "Wall clocks are set, by milliseconds or by minutes."
            recovery_sites Sites [2, 2] Never "Faults hit the call sites that only the way back from a stop reaches."
            mixture Swarm [1, 1] Beside "Cuts, stops and slowness of a few kinds, or of many, come at random times."
            disk Disk [1, 1] Beside "Writes fail, and disks fill."
            first_start_sites Sites [2, 2] Never "Stops hit the call sites that change a disk in the first start."
            succession Swarm [0, 2] Never "The leader is cut off or paused, and then its successor is hit."
            stalls Swarm [1, 1] Never "Disks stand still, and meanwhile connections break or a caller dies."
            operation_sites Sites [7, 6] Never "Faults hit the call sites of an operation or an upgrade."
            upgrades Upgrades [8, 8] Never "Machines are upgraded one by one, in part or all at once, and go back."
            one_operation Operations [3, 3] Never "An operation runs, and others may follow."
            overlaps Operations [4, 6] Never "An operation meets another one, a cut, a paused thread or a new version."
            races Flows [20, 20] Never "A step of a flow races with itself, or with a step that touches the same data."
            interruptions Flows [10, 10] Never "An outage, a lost reply or a kill comes inside a step of a flow."
            durability Flows [2, 2] Never "Power fails, or replicas lag, as soon as a step of a flow is acknowledged."
            edge_values Flows [1, 1] Never "The fields of a step of a flow are null, empty or missing."
            pools Flows [3, 3] Never "A step of a flow comes in a crowd, fails again and again, or waits for a server."
            lifetimes Flows [2, 2] Never "A deploy comes inside a step of a flow, or a month passes before it."
            more_data Flows [1, 1] Never "A step of a flow makes ten times the data, and the reads are counted."
            overload Services [1, 2] Never "Requests keep arriving during a pause or a surge, and after it."
            growth Services [1, 1] Never "Requests or outages are repeated, and what the programs keep is counted."
            deploys Services [1, 1] Never "A machine is stopped amid a request, gets a new address, or loses a process."
        }
    };
}
#[allow(unused_imports, reason = "only a build that simulates draws faults")]
pub(crate) use table;

macro_rules! rows {
    ($($name:ident $class:ident $weights:tt $joins:ident $about:literal)+) => {
        &[$(Technique {
            name: stringify!($name), class: Class::$class, weights: $weights, joins: Joins::$joins, about: $about
        }),+]
    };
}

/// A way to draw the faults of a seed.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Technique {
    pub(crate) name: &'static str,
    pub(crate) class: Class,
    pub(crate) weights: [u64; 2],
    pub(crate) joins: Joins,
    pub(crate) about: &'static str,
}

/// When the faults of a companion come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Joins {
    /// It is no companion.
    Never,
    /// Beside those of the seed's technique, if that allows it.
    Beside,
    /// Beside those, or after them.
    Either,
}

/// Techniques that a file can name together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    Swarm,
    Sites,
    Calls,
    Time,
    Preemption,
    Disk,
    Upgrades,
    Operations,
    Flows,
    Services,
}

impl Technique {
    pub(crate) const ALL: &[Technique] = table!(rows);
    /// The one that draws the kinds and groups which a file names.
    pub(crate) const MIXTURE: &str = "mixture";

    /// The technique of this name, or those of this class.
    pub(crate) fn named(name: &str) -> Vec<&'static Technique> {
        Technique::ALL.iter().filter(|it| it.name == name || it.class.name() == name).collect()
    }
}

impl Class {
    pub(crate) fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }

    /// It draws what only some files have.
    pub(crate) fn is_maintenance(self) -> bool {
        matches!(self, Class::Upgrades | Class::Operations | Class::Flows)
    }

    /// The one that draws a kind which is in no group.
    pub(crate) fn of(kind: Kind) -> Class {
        match kind.family() {
            _ if kind == Kind::FlowTrial => Class::Flows,
            _ if OF_SERVICES.contains(&kind) => Class::Services,
            Family::Network => Class::Calls,
            Family::Clock => Class::Time,
            Family::Processor => Class::Preemption,
            Family::Version if kind == Kind::Operation => Class::Operations,
            Family::Version => Class::Upgrades,
            _ => Class::Sites,
        }
    }
}
