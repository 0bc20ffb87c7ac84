//! What the operator does in a run, and the faults that wait for it.

use super::barrage::RECOVERING;
use super::{ClusterKnobs, machine_names};
use check::sort::SharedSort;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::{NEW_POINT, POINT};
use seedstorm::{Fault, FaultKind, Plan};

seedstorm::knobs! {
    /// The operator's chores. Times count from the start of the load; a chore without one is not done.
    pub struct Chores {
        /// When the operator starts a new worker, `spare-1`
        join_at_ms: 0..=86_400_000,
        /// What it then does to that worker: 1 moves it, 2 removes it
        spare_then: 0..=2 => 0,
        /// When it removes a member
        leave_at_ms: 0..=86_400_000,
        /// 1: it switches that machine off first
        leaves_dead: 0..=1 => 0,
        /// 1: it starts the removed machine again, with its old data and then with none
        returns: 0..=1 => 0,
        /// When it switches a machine off and gives its id to `spare-2`
        replace_at_ms: 0..=86_400_000,
        /// When it gives a member another peer address
        move_at_ms: 0..=86_400_000,
        /// When it announces a member that never starts, and withdraws it
        announce_at_ms: 0..=86_400_000,
        /// When it begins to take backups, of which the first is restored in the end
        backup_at_ms: 0..=86_400_000,
        /// When it upgrades nodes that began with an older format
        upgrade_at_ms: 0..=86_400_000,
        /// 1: in the end it loses all machines but one, and runs `node recover`
        rescues: 0..=1 => 0,
        /// The first machine that it removes, replaces or moves: 0 is `control`
        first_victim: 0..=100 => 0,
    }
}

/// The machine of the worker that joins, and that of the one that replaces another.
pub(crate) const SPARES: [&str; 2] = ["spare-1", "spare-2"];
/// The machine that backups are taken and restored on.
pub(crate) const OPERATOR: &str = "operator";

/// Founders that keep their place and address, so that whoever was away all the time still knows somebody.
const ANCHORS: usize = 2;

/// Coverage points within a change of members.
const CHANGING: [&str; 6] = [
    "change: a leader proposed a change of members",
    "change: two sets of voters decide together",
    "change: a replica became a voter",
    "life: a node was given an id",
    "watch: a replica was deleted",
    "watch: a snapshot was installed",
];
const BACKING_UP: [&str; 1] = ["backup: a node began to send a group"];

/// The founders that chores are done to.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Victims {
    pub(crate) leaves: Option<String>,
    pub(crate) replaced: Option<String>,
    pub(crate) moves: Option<String>,
}

impl Chores {
    /// Names of the machines that they need.
    pub(crate) fn machines(&self) -> Vec<&'static str> {
        let needed = [self.join_at_ms, self.replace_at_ms, self.backup_at_ms];
        let names = [SPARES[0], SPARES[1], OPERATOR].into_iter().zip(needed);
        names.filter_map(|(name, at_ms)| at_ms.map(|_| name)).collect()
    }

    /// When the members first change, if they do.
    pub(crate) fn changes_from_ms(&self) -> Option<u64> {
        let Chores { join_at_ms, leave_at_ms, replace_at_ms, move_at_ms, announce_at_ms, .. } = *self;
        [join_at_ms, leave_at_ms, replace_at_ms, move_at_ms, announce_at_ms].into_iter().flatten().min()
    }

    /// A chore gets no victim, and is left out, if the cluster cannot spare one.
    pub(crate) fn victims(&self, workers: u64) -> Victims {
        let mut founders = machine_names(workers);
        let count = founders.len();
        founders.rotate_left(usize::try_from(self.first_victim).unwrap_or(0) % count);
        let mut free = founders.into_iter().take(count.saturating_sub(ANCHORS));
        // Three members must stay, or the next damaged disk would take a quorum with it.
        let can_shrink = count + usize::from(self.join_at_ms.is_some()) > 3;
        Victims {
            leaves: self.leave_at_ms.filter(|_| can_shrink).and_then(|_| free.next()),
            replaced: self.replace_at_ms.and_then(|_| free.next()),
            moves: self.move_at_ms.and_then(|_| free.next()),
        }
    }

    fn draw(rng: &mut Rng, plan: &Plan, cluster: &ClusterKnobs) -> Self {
        // Chores that meet each other are the hard ones, so most begin within a few seconds.
        let first_ms = rng.between(300, plan.duration_ms * 2 / 3);
        let mut at =
            |chance| rng.chance(chance).then(|| plan.duration_ms.min(first_ms + (1 << rng.below(13)) - 1));
        let is_old = cluster.first_format < ClusterKnobs::default().first_format;
        let quiet = Chores { upgrade_at_ms: at(0.5).filter(|_| is_old), ..Chores::default() };
        let is_stuck = is_old && quiet.upgrade_at_ms.is_none();
        // Models know who the members are.
        if cluster.workers < 2 || cluster.models == 1 || is_stuck || at(0.5).is_none() {
            return quiet;
        }
        let (join_at_ms, leave_at_ms, replace_at_ms) = (at(0.6), at(0.55), at(0.25));
        let (move_at_ms, announce_at_ms) = (at(0.3), at(0.3));
        Chores {
            spare_then: if join_at_ms.is_some() { rng.below(3) } else { 0 },
            join_at_ms,
            leave_at_ms,
            leaves_dead: u64::from(leave_at_ms.is_some() && rng.chance(0.4)),
            returns: u64::from(leave_at_ms.is_some() && rng.chance(0.5)),
            replace_at_ms,
            move_at_ms,
            announce_at_ms,
            first_victim: rng.between(0, cluster.workers),
            ..quiet
        }
    }

    /// True if a chore costs the cluster a copy or an address, which it cannot afford beside a damaged disk.
    pub(crate) fn takes_risks(&self) -> bool {
        self.leaves_dead + self.returns > 0
            || self.spare_then == 1
            || self.replace_at_ms.or(self.move_at_ms).is_some()
    }
}

/// Gives a plan the chores of its seed, and faults of `kinds` that land inside them and inside recoveries.
pub(super) fn add(plan: &mut Plan, kinds: &[&str]) {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "chores");
    let cluster = ClusterKnobs::of(&plan.knobs);
    let chores = Chores::draw(&mut rng, plan, &cluster);
    let values = chores.values().into_iter().filter(|(name, value)| *value > 0 || name.ends_with("_ms"));
    plan.knobs.extend(values);
    if chores.takes_risks() {
        plan.faults.retain(|fault| !fault.kind.damages());
    }
    let troubles: Vec<u64> = plan.faults.iter().map(|fault| fault.at_ms).collect();
    let mut aims: Vec<(u64, String)> = Vec::new();
    let mut aim = |rng: &mut Rng, at_ms: u64, points: &[&str], most: u64| {
        for _ in 0..rng.between(0, most) {
            let point = rng.pick(points).filter(|_| rng.chance(0.85));
            aims.push((at_ms, point.map_or(NEW_POINT.into(), |point| format!("{POINT}{point}"))));
        }
    };
    let Chores { join_at_ms, leave_at_ms, replace_at_ms, .. } = chores;
    for at_ms in [join_at_ms, leave_at_ms, replace_at_ms].into_iter().flatten() {
        aim(&mut rng, at_ms, &CHANGING, 3);
    }
    if let Some(at_ms) = rng.pick(&troubles).copied().filter(|_| rng.chance(0.5)) {
        aim(&mut rng, at_ms, &RECOVERING, 4);
    }
    let aimed =
        aims.into_iter().filter_map(|(at_ms, aim)| seedstorm::draw::aimed(&mut rng, kinds, aim, at_ms));
    let is_safe = |fault: &Fault| !(fault.kind.damages() && chores.takes_risks());
    plan.faults.extend(aimed.filter(is_safe).collect::<Vec<_>>());
    plan.faults.shared_sort_by_key(|fault| fault.at_ms);
}

/// Chores that leave the cluster as it is while faults last, so that they go with any plan.
pub(super) fn add_harmless(plan: &mut Plan, kinds: &[&str]) {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "harmless chores");
    let cluster = ClusterKnobs::of(&plan.knobs);
    let is_plain =
        cluster.workers > 0 && cluster.restored == 0 && Chores::of(&plan.knobs).changes_from_ms().is_none();
    if is_plain && rng.chance(0.2) {
        plan.knobs.insert("rescues".into(), 1);
    }
    if !rng.chance(0.35) {
        return;
    }
    let at_ms = rng.between(300, plan.duration_ms / 2);
    plan.knobs.insert("backup_at_ms".into(), at_ms);
    if plan.faults.len() > 3 {
        let aim = format!("{POINT}{}", BACKING_UP[0]);
        let is_safe = |fault: &Fault| !fault.kind.damages();
        plan.faults.extend(seedstorm::draw::aimed(&mut rng, kinds, aim, at_ms).filter(is_safe));
        if rng.chance(0.6) {
            plan.faults.extend(broken_backup(&mut rng, at_ms, cluster.workers, kinds));
        }
        plan.faults.retain(|fault| fault.at_ms <= plan.duration_ms);
        plan.faults.shared_sort_by_key(|fault| fault.at_ms);
    }
}

/// A backup takes milliseconds. Over a thin link it takes long enough for its connections to break halfway.
fn broken_backup(rng: &mut Rng, at_ms: u64, workers: u64, kinds: &[&str]) -> Vec<Fault> {
    let (nodes, operator) = (machine_names(workers), vec![OPERATOR.to_owned()]);
    let (from, to, bytes_per_s) = (nodes.clone(), operator.clone(), 2000 << rng.below(4));
    let kind = FaultKind::ThinLink { from, to, bytes_per_s, queue_bytes: 64 << 10 };
    let mut faults = vec![Fault { at_ms, for_ms: 3000, kind }];
    for _ in 0..rng.between(1, 4) {
        let kind = FaultKind::ResetConnections { left: nodes.clone(), right: operator.clone() };
        faults.push(Fault { at_ms: at_ms + rng.between(100, 3000), for_ms: 1, kind });
    }
    faults.retain(|fault| kinds.contains(&fault.kind.name()));
    faults
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Knobs, Scenario};
    use std::collections::BTreeSet;

    #[test]
    fn the_points_that_faults_aim_at_are_in_the_code() {
        let known: Vec<&str> = rt::sim::sites().iter().map(|site| site.name()).collect();
        let aimed = [&CHANGING[..], &BACKING_UP, &RECOVERING].concat();
        let unknown: Vec<&str> = aimed.into_iter().filter(|point| !known.contains(point)).collect();
        assert!(unknown.is_empty(), "{unknown:?}");
    }

    #[test]
    fn seeds_draw_every_chore_and_no_risky_one_beside_damage() {
        let (scenario, mut drawn) = (Scenario::named("storm").unwrap(), BTreeSet::new());
        for plan in (0..300).map(|seed| scenario.plan(seed)) {
            Knobs::of(&plan).unwrap_or_else(|error| panic!("seed {}: {error}", plan.seed));
            let damages = plan.faults.iter().any(|fault| fault.kind.damages());
            assert!(!(damages && Chores::of(&plan.knobs).takes_risks()), "seed {}", plan.seed);
            drawn.extend(plan.knobs.into_keys());
        }
        let missing: Vec<_> = Chores::ALL.iter().filter(|knob| !drawn.contains(knob.name)).collect();
        assert!(missing.is_empty(), "{missing:?}");
    }

    #[test]
    fn two_founders_and_three_members_always_stay() {
        let (now, name) = (Some(0), |name: &str| Some(name.to_owned()));
        let all = Chores { leave_at_ms: now, replace_at_ms: now, move_at_ms: now, ..Chores::default() };
        assert_eq!(all.victims(2), Victims { replaced: name("control"), ..Victims::default() });
        let grown = Chores { join_at_ms: now, first_victim: 2, ..all };
        assert_eq!(grown.victims(2), Victims { leaves: name("worker-2"), ..Victims::default() });
        assert_eq!(
            grown.victims(4),
            Victims { leaves: name("worker-2"), replaced: name("worker-3"), moves: name("worker-4") }
        );
        assert_eq!(all.victims(0), Victims::default());
    }
}
