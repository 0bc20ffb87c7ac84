//! The times in which a system can be held to a bound. Pure.

use crate::system::Machine;
use seedstorm_plan::model::Property;
use seedstorm_plan::{Group, Kind};
use std::collections::BTreeSet;

/// The JVM keeps an address for 30 s, whatever its TTL.
const CACHED_NAMES_NS: u64 = 35_000_000_000;

/// A fault as it has happened.
#[derive(Clone)]
pub(crate) struct Spell {
    pub(crate) kind: Kind,
    pub(crate) machines: Vec<String>,
    pub(crate) from_ns: u64,
    pub(crate) to_ns: u64,
}

impl Spell {
    /// What some faults do outlasts them. After a disk error, a store may wait for its restart at `healed_ns`.
    pub(super) fn with_its_aftermath(self, healed_ns: u64) -> Self {
        let to_ns = match self.kind {
            kind if Group::Damage.has(kind) || Group::Endless.has(kind) => u64::MAX,
            kind if Group::FailedCalls.has(kind) => self.to_ns.max(healed_ns),
            Kind::OpenLoad | Kind::Surge => self.to_ns.max(healed_ns),
            Kind::NewAddress => self.to_ns.saturating_add(CACHED_NAMES_NS),
            _ => self.to_ns,
        };
        Spell { to_ns, ..self }
    }
}

/// A time in which no fault begins or ends, and the system has what it needs to serve.
pub(super) struct Stretch<'a> {
    pub(super) from_ns: u64,
    pub(super) to_ns: u64,
    /// They keep a minority away.
    pub(super) in_force: Vec<&'a Spell>,
    /// The last that has ended before it.
    pub(super) last: Option<&'a Spell>,
}

impl Stretch<'_> {
    /// Its part in which no fault is in force, and `grace_ns` have passed since the last.
    pub(super) fn quiet(&self, grace_ns: u64) -> Option<std::ops::Range<u64>> {
        let from_ns = self.last.map_or(0, |spell| spell.to_ns + grace_ns).max(self.from_ns);
        (self.in_force.is_empty() && from_ns < self.to_ns).then_some(from_ns..self.to_ns)
    }

    pub(super) fn is_away(&self, machine: &str) -> bool {
        self.in_force.iter().any(|spell| spell.machines.iter().any(|it| it == machine))
    }
}

/// Those between two moments, in their order.
pub(super) fn stretches<'a>(
    machines: &[Machine],
    spells: &'a [Spell],
    from_ns: u64,
    to_ns: u64,
) -> Vec<Stretch<'a>> {
    let edges = spells.iter().flat_map(|it| [it.from_ns, it.to_ns]).chain([from_ns, to_ns]);
    let edges = Vec::from_iter(BTreeSet::from_iter(edges.filter(|ns| (from_ns..=to_ns).contains(ns))));
    let between = |pair: &[u64]| Stretch {
        from_ns: pair[0],
        to_ns: pair[1],
        in_force: spells.iter().filter(|it| it.from_ns <= pair[0] && it.to_ns > pair[0]).collect(),
        last: spells.iter().filter(|it| it.to_ns <= pair[0]).max_by_key(|it| it.to_ns),
    };
    let keeps_majorities = |stretch: &Stretch<'_>| {
        let group = |name: &String| machines.iter().find(|it| it.name == *name).map(|it| &it.group);
        let is_a_minority = |group: &String| {
            let members = machines.iter().filter(|it| it.group == *group && !it.is_spare);
            members.clone().filter(|it| stretch.is_away(&it.name)).count() * 2 < members.count()
        };
        // An operation may have changed who the members are.
        let has_first_members =
            spells.iter().all(|it| it.kind != Kind::Operation || it.from_ns >= stretch.to_ns);
        stretch.in_force.iter().all(|spell| {
            has_first_members
                && spell.kind.has(Property::Clean)
                && spell.machines.iter().all(|name| group(name).is_some_and(is_a_minority))
        })
    };
    edges.windows(2).map(between).filter(keeps_majorities).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::System;

    fn counted(faults: &[(Kind, &str, u64, u64)]) -> Vec<(u64, u64)> {
        let file = "machine = [{ name = 'db', count = 3, command = 'a' }, { name = 'web', count = 2, command = 'b' }]";
        let system = System::parse("seedstorm.toml".as_ref(), file).unwrap();
        let spell = |&(kind, machine, from_ns, to_ns): &(Kind, &str, u64, u64)| {
            Spell { kind, machines: vec![machine.into()], from_ns, to_ns }.with_its_aftermath(90)
        };
        let spells = Vec::from_iter(faults.iter().map(spell));
        stretches(&system.machines, &spells, 0, 100).iter().map(|it| (it.from_ns, it.to_ns)).collect()
    }

    #[test]
    fn time_counts_while_each_group_keeps_a_majority() {
        assert_eq!(counted(&[(Kind::Crash, "db-1", 10, 20)]), [(0, 10), (10, 20), (20, 100)]);
        assert_eq!(counted(&[(Kind::Crash, "web-1", 10, 20)]), [(0, 10), (20, 100)]);
        let both = [(Kind::Crash, "db-1", 10, 30), (Kind::Pause, "db-2", 20, 40)];
        assert_eq!(counted(&both), [(0, 10), (10, 20), (30, 40), (40, 100)]);
    }

    #[test]
    fn other_faults_stop_the_count_for_as_long_as_they_tell() {
        assert_eq!(counted(&[(Kind::SlowDisk, "db-1", 10, 20)]), [(0, 10), (20, 100)]);
        assert_eq!(counted(&[(Kind::WriteError, "db-1", 10, 20)]), [(0, 10), (90, 100)]);
        assert_eq!(counted(&[(Kind::Wipe, "db-1", 10, 20)]), [(0, 10)]);
    }
}
