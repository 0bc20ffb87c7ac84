//! Which machines are members now, and which version each runs. Pure.

use crate::system::{Addition, Machine, System};
use seedstorm_workloads::Members;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Standing {
    Member,
    /// An operation is going to stop it. It may have been removed already, and end by itself.
    Leaving,
    /// A spare, or one that an operation has stopped.
    Out,
}

/// An operation that has failed at one of its several steps.
#[derive(Clone)]
pub(super) struct HalfDone {
    pub(super) name: String,
    /// Those that it stops or starts.
    pub(super) machines: BTreeSet<usize>,
    /// When it began, and the deaths of each machine until then.
    pub(super) since_ns: u64,
    pub(super) deaths: Vec<u32>,
}

#[derive(Default)]
pub(crate) struct Roster {
    /// Of those that an operation has touched.
    standings: BTreeMap<usize, Standing>,
    pub(super) upgraded: BTreeSet<usize>,
    /// Their version has changed since they last started.
    pub(crate) newly_installed: BTreeSet<usize>,
    /// When a simulated machine last got another version, in seconds of its own clock.
    pub(crate) installed_s: BTreeMap<usize, u64>,
    pub(super) additions: BTreeMap<usize, Addition>,
    /// Their first start is over.
    pub(super) were_ready: BTreeSet<usize>,
    /// So is that of their next version.
    pub(super) were_ready_upgraded: BTreeSet<usize>,
    /// The standings, for built-in clients.
    pub(crate) members: Members,
    /// How many upgrades and operations are under way, and whether others may join them.
    pub(super) under_way: usize,
    may_overlap: bool,
    pub(crate) have_overlapped: bool,
    pub(super) unfinished: Option<HalfDone>,
    /// By the name of each operation, when it first began, on the axis of findings.
    pub(super) begun_ns: BTreeMap<String, u64>,
    /// The names of those that have come to their end.
    pub(crate) succeeded: BTreeSet<String>,
    /// How others have ended, each in one line.
    pub(crate) failures: Vec<String>,
    /// When each restore began and ended.
    pub(super) rewinds_ns: Vec<(u64, u64)>,
}

impl Roster {
    /// Counts an upgrade or an operation as under way, unless it has to wait for others.
    pub(super) fn begin(&mut self, may_overlap: bool) -> bool {
        let is_free = self.under_way == 0 || may_overlap && self.may_overlap;
        if is_free {
            self.have_overlapped |= self.under_way > 0;
            (self.under_way, self.may_overlap) = (self.under_way + 1, may_overlap);
        }
        is_free
    }

    pub(super) fn standing(&self, system: &System, index: usize) -> Standing {
        let first = if system.machines[index].is_spare { Standing::Out } else { Standing::Member };
        self.standings.get(&index).copied().unwrap_or(first)
    }

    pub(super) fn set(&mut self, system: &System, index: usize, standing: Standing) {
        self.standings.insert(index, standing);
        self.tell_clients(system);
    }

    pub(super) fn tell_clients(&self, system: &System) {
        let out = (0..system.machines.len()).filter(|index| self.is_out(system, *index));
        self.members.set_absent(out.map(|index| system.machines[index].name.clone()));
    }

    pub(super) fn is_out(&self, system: &System, index: usize) -> bool {
        self.standing(system, index) == Standing::Out
    }

    /// The other members of its group.
    pub(super) fn peers(&self, system: &System, index: usize) -> Vec<usize> {
        let is_alike = |other: &usize| system.machines[*other].group == system.machines[index].group;
        (0..system.machines.len())
            .filter(is_alike)
            .filter(|it| *it != index && !self.is_out(system, *it))
            .collect()
    }

    pub(super) fn note_ready(&mut self, index: usize) {
        self.were_ready.insert(index);
        self.were_ready_upgraded.extend(self.upgraded.get(&index));
    }

    pub(super) fn install(&mut self, index: usize, is_next: bool) {
        let has_changed = if is_next { self.upgraded.insert(index) } else { self.upgraded.remove(&index) };
        self.newly_installed.extend(has_changed.then_some(index));
    }

    /// The machine as it is installed now.
    pub(crate) fn version<'s>(&self, system: &'s System, index: usize) -> &'s Machine {
        let first = &system.machines[index];
        first.next.as_deref().filter(|_| self.upgraded.contains(&index)).unwrap_or(first)
    }

    /// What its command gets at its next start; `None` if it is not to run.
    pub(crate) fn next_start(&self, system: &System, index: usize) -> Option<Addition> {
        let first = system.machines[index].first_start.as_ref().filter(|_| !self.were_ready.contains(&index));
        (!self.is_out(system, index))
            .then(|| self.additions.get(&index).or(first).cloned().unwrap_or_default())
    }
}
