//! Faults that show something only in a certain order and at a certain place. Drawn one by one they seldom come so:
//! some seeds have such a sequence in place of drawn faults, and the knobs that it needs.

use super::{ClusterKnobs, client_names, machine_names};
use check::sort::SharedSort;
use replica::format::TRUST;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::plan::Shape;
use seedstorm::{Fault, FaultKind, Plan};

/// Part of these chances that is left where all sequences are possible: most seeds of the swarm draw their faults.
const OF_ALL: f64 = 0.25;

struct Sequence {
    /// How likely it is.
    chance: f64,
    /// Kinds of faults that it is made of.
    kinds: &'static [&'static str],
    faults: fn(&mut Rng, &mut Scene) -> Vec<Fault>,
}

const ALL: &[Sequence] = &[
    Sequence { chance: 0.12, kinds: &["cut_one_way"], faults: heard_and_deaf },
    Sequence { chance: 0.12, kinds: &["stalled_disk"], faults: leader_without_a_disk },
    Sequence { chance: 0.2, kinds: &["slow_link", "cut_one_way"], faults: late_answers },
    Sequence { chance: 0.12, kinds: &["wipe", "crash"], faults: replaced_behind_a_back },
    Sequence { chance: 0.15, kinds: &["crash", "slow_link", "reset_connections"], faults: broken_greetings },
    // It waits for a `buggify!` that is on in one run of four.
    Sequence { chance: 0.3, kinds: &["crash", "rolling_restart"], faults: many_snapshots },
    Sequence { chance: 0.2, kinds: &["reset_connections"], faults: lost_answers },
    Sequence { chance: 0.2, kinds: &["cut_symmetric"], faults: old_nearby },
    Sequence { chance: 0.035, kinds: &["disk_full", "crash"], faults: full_under_the_log },
    Sequence { chance: 0.12, kinds: &["disks_full"], faults: long_without_room },
    Sequence { chance: 0.15, kinds: &["clock_offset", "crash", "cut_symmetric"], faults: wrong_minority },
];

/// What a sequence may change beside the faults.
struct Scene {
    cluster: ClusterKnobs,
    duration_ms: u64,
    buggify: bool,
}

impl Scene {
    fn machines(&self) -> Vec<String> {
        machine_names(self.cluster.workers)
    }

    fn others(&self, one: &str) -> Vec<String> {
        self.machines().into_iter().filter(|name| name != one).collect()
    }
}

/// Gives the plan the sequence of its seed, made of `kinds`. False if it has none.
pub(super) fn arrange(plan: &mut Plan, kinds: &[&str]) -> bool {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "sequence");
    let cluster = ClusterKnobs::of(&plan.knobs);
    // Bounds in a long life are others, and regions have losses of their own.
    let is_usual = cluster.tick_ms == ClusterKnobs::default().tick_ms && cluster.regions.is_none();
    if !is_usual || cluster.workers < 2 {
        return false;
    }
    let is_possible = |it: &&Sequence| it.kinds.iter().all(|kind| kinds.contains(kind));
    let possible: Vec<&Sequence> = ALL.iter().filter(is_possible).collect();
    let share = if possible.len() == ALL.len() { OF_ALL } else { 1.0 };
    let Some(sequence) = possible.into_iter().find(|it| rng.chance(it.chance * share)) else { return false };
    let mut scene = Scene { cluster, duration_ms: plan.duration_ms, buggify: plan.world.buggify };
    plan.faults = (sequence.faults)(&mut rng, &mut scene);
    plan.faults.shared_sort_by_key(|fault| fault.at_ms);
    plan.knobs.extend(scene.cluster.values());
    (plan.duration_ms, plan.world.buggify) = (scene.duration_ms, scene.buggify);
    true
}

/// One machine reaches all others, and hears none of them: it must not depose one leader after the other.
fn heard_and_deaf(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    // No leadership is to move for another reason.
    scene.buggify = false;
    let deaf = format!("worker-{}", rng.between(1, scene.cluster.workers));
    let kind = FaultKind::CutOneWay { from: scene.others(&deaf), to: vec![deaf] };
    vec![Fault { at_ms: rng.between(1000, 4000), for_ms: rng.between(9000, 12_000), kind }]
}

/// Somebody leads, and can write nothing: another one has to take over.
fn leader_without_a_disk(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    let node = format!("@leader:{}", rng.between(0, scene.cluster.partitions));
    let kind = FaultKind::StalledDisk { node };
    vec![Fault { at_ms: rng.between(1000, 4000), for_ms: rng.between(9000, 12_000), kind }]
}

/// What others answer a leader comes later and later, until it is older than an election. Then nothing of the leader
/// reaches them any more: they elect another one, while it still hears that it leads.
fn late_answers(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    /// By so much later than before, and so soon one after the other, that the leader is never left without answers.
    const STEP_MS: u64 = 700;
    const STEPS: u64 = 5;
    // Whoever reads from the old leader has to come soon after whoever wrote to the new one.
    (scene.cluster.workers, scene.cluster.partitions) = (2, 1);
    (scene.cluster.clients, scene.cluster.operations_per_second, scene.cluster.models) = (16, 300, 0);
    (scene.duration_ms, scene.buggify) = (12_000, false);
    let (leader, machines) = (vec!["@leader:1".to_owned()], scene.machines());
    let at_ms = rng.between(500, 1500);
    let slower = |step: u64| {
        let (late_ms, for_ms) = (STEP_MS * step, if step < STEPS { STEP_MS } else { 9000 });
        let (from, to, shape) = (machines.clone(), leader.clone(), Shape::Fixed);
        let kind = FaultKind::SlowLink { from, to, shape, typical_ms: late_ms, worst_ms: late_ms };
        Fault { at_ms: at_ms + (step - 1) * STEP_MS, for_ms, kind }
    };
    let mut faults: Vec<Fault> = (1..=STEPS).map(slower).collect();
    let kind = FaultKind::CutOneWay { from: leader, to: machines };
    faults.push(Fault { at_ms: at_ms + STEPS * STEP_MS + rng.between(500, 3000), for_ms: 4500, kind });
    faults
}

/// The control node loses its disk and is replaced, while a node that has no vote in group 0 is away: what that one
/// hears afterwards comes from somebody whom it does not know.
fn replaced_behind_a_back(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    scene.cluster.workers = scene.cluster.workers.max(3);
    // While versions are mixed nobody is replaced.
    scene.cluster.first_format = ClusterKnobs::default().first_format;
    let at_ms = rng.between(1000, 3000);
    let kind = FaultKind::Wipe { node: "control".into() };
    let lost = Fault { at_ms, for_ms: rng.between(50, 500), kind };
    let kind = FaultKind::Crash { nodes: vec![format!("worker-{}", rng.between(3, scene.cluster.workers))] };
    // It takes ten seconds until the successor leads.
    vec![lost, Fault { at_ms: at_ms + rng.between(100, 1500), for_ms: rng.between(12_000, 15_000), kind }]
}

/// Versions were mixed a moment ago. Nodes are started again so soon that others still take them for a second process
/// under their id, and connections break while they greet: who is not answered speaks as older versions do.
fn broken_greetings(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    const TURN_MS: u64 = 4000;
    scene.cluster.first_format = rng.between(1, u64::from(TRUST) - 1);
    // Older versions know nothing of certificates, nor of what models do.
    (scene.cluster.peer_tls, scene.cluster.models) = (0, 0);
    let machines = scene.machines();
    let kind = FaultKind::RollingRestart { nodes: machines.clone(), down_ms: 200 };
    let mut faults = vec![Fault { at_ms: 500, for_ms: 3000, kind }];
    let first = rng.below(machines.len() as u64) as usize;
    for (turn, node) in (1..).zip(machines.iter().cycle().skip(first).take(3)) {
        let (at_ms, down_ms, late_ms) = (1500 + turn * TURN_MS, rng.between(50, 300), rng.between(120, 220));
        let (node, others) = (vec![node.clone()], scene.others(node));
        let kind = FaultKind::Crash { nodes: node.clone() };
        faults.push(Fault { at_ms, for_ms: down_ms, kind });
        let (from, to, shape) = (node.clone(), others.clone(), Shape::Fixed);
        let kind = FaultKind::SlowLink { from, to, shape, typical_ms: late_ms, worst_ms: late_ms };
        faults.push(Fault { at_ms, for_ms: TURN_MS / 2 + 1000, kind });
        // It has been refused once by then, and greets again.
        let at_ms = at_ms + down_ms + 500 + 4 * late_ms + rng.below(late_ms + 100);
        let kind = FaultKind::ResetConnections { left: node, right: others };
        faults.push(Fault { at_ms, for_ms: 1, kind });
    }
    scene.duration_ms = 1500 + 4 * TURN_MS;
    faults
}

/// Nodes are down in turn for longer than their leaders keep the log for them.
fn many_snapshots(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    const TURN_MS: u64 = 2200;
    const TURNS: u64 = 7;
    let cluster = &mut scene.cluster;
    (cluster.compact_after_entries, cluster.trailing_entries) = (Some(4), Some(0));
    // Of some pieces, and sent before the next tick.
    (cluster.keep_for_readers_entries, cluster.snapshot_chunk_bytes) =
        (Some(0), Some(rng.between(500, 2000)));
    cluster.partitions = cluster.partitions.min(2);
    cluster.operations_per_second = cluster.operations_per_second.max(50);
    (scene.duration_ms, scene.buggify) = (1000 + (TURNS + 1) * TURN_MS, true);
    let workers = scene.cluster.workers;
    let down = |turn: u64| {
        let kind = FaultKind::Crash { nodes: vec![format!("worker-{}", 1 + turn % workers)] };
        Fault { at_ms: 1000 + turn * TURN_MS, for_ms: rng.between(900, 1500), kind }
    };
    (0..TURNS).map(down).collect()
}

/// Clients' connections break again and again, while some of them wait for an answer: what is sent once more without a
/// key is done twice.
fn lost_answers(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    const TIMES: u64 = 16;
    let (left, right) = (client_names(scene.cluster.clients), scene.machines());
    let every_ms = scene.duration_ms / (TIMES + 1);
    let lost = |time: u64| {
        let kind = FaultKind::ResetConnections { left: left.clone(), right: right.clone() };
        Fault { at_ms: time * every_ms + rng.below(every_ms), for_ms: 1, kind }
    };
    (1..=TIMES).map(lost).collect()
}

/// A replica is cut off from all others, and not from a machine of its region that has none: what that one reads nearby
/// is old.
fn old_nearby(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    let cluster = &mut scene.cluster;
    // The control node has one neighbour then.
    (cluster.regions, cluster.workers) = (Some(3), cluster.workers.clamp(3, 5));
    (cluster.clients, cluster.operations_per_second, cluster.models) = (12, 150, 0);
    scene.duration_ms = 14_000;
    let (near, others) = (vec!["worker-1".to_owned()], scene.machines().split_off(2));
    let kind = FaultKind::CutSymmetric { left: near, right: others };
    vec![Fault { at_ms: rng.between(3000, 5000), for_ms: rng.between(7000, 9000), kind }]
}

/// So much is written that the log meets the end of a disk before a transaction does. The node is started again while
/// the disk is still full, and has to live with what it wrote.
fn full_under_the_log(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    let usual = ClusterKnobs::default();
    let cluster = &mut scene.cluster;
    (cluster.clients, cluster.operations_per_second, cluster.models) = (8, 600, 0);
    // Not as drawn: the log is to grow, and not to be compacted every few entries.
    (cluster.compact_after_entries, cluster.max_batch) = (usual.compact_after_entries, usual.max_batch);
    (scene.duration_ms, scene.buggify) = (5000, false);
    let (node, at_ms) = (format!("worker-{}", rng.between(1, cluster.workers)), rng.between(200, 1200));
    let kind = FaultKind::Crash { nodes: vec![node.clone()] };
    let crash = Fault { at_ms: at_ms + rng.between(400, 900), for_ms: 300, kind };
    vec![Fault { at_ms, for_ms: 1500, kind: FaultKind::DiskFull { node, free_bytes: 0 } }, crash]
}

/// One disk, or all of them, stay below the mark for longer than any outage may last.
fn long_without_room(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    let all = scene.machines();
    let nodes = if rng.chance(0.5) { Vec::from_iter(rng.pick(&all).cloned()) } else { all };
    let kind = FaultKind::DisksFull { nodes, free_bytes: rng.below(60 << 10) };
    vec![Fault { at_ms: rng.between(1000, 3000), for_ms: rng.between(11_000, 13_000), kind }]
}

/// As many clocks as may be are wrong, and agree with each other. Nodes start and are cut off meanwhile.
fn wrong_minority(rng: &mut Rng, scene: &mut Scene) -> Vec<Fault> {
    let usual = ClusterKnobs::default();
    let cluster = &mut scene.cluster;
    (cluster.workers, cluster.models, cluster.first_format) =
        (rng.between(2, 7).min(4), 0, usual.first_format);
    scene.duration_ms = 16_000;
    let mut right = scene.machines();
    let first = rng.below(right.len() as u64) as usize;
    right.rotate_left(first);
    let wrong = right.split_off(right.len() / 2 + 1);
    let ms = (3500 << (2 * rng.below(10))) * if rng.chance(0.5) { 1 } else { -1 };
    let offset = |node: &String| Fault {
        at_ms: 300,
        for_ms: 15_000,
        kind: FaultKind::ClockOffset { node: node.clone(), ms },
    };
    let mut faults: Vec<Fault> = wrong.iter().map(offset).collect();
    let nodes = match rng.below(3) {
        0 => scene.machines(),
        1 => wrong.clone(),
        _ => right.clone(),
    };
    faults.push(Fault {
        at_ms: rng.between(1000, 9000),
        for_ms: rng.between(100, 1500),
        kind: FaultKind::Crash { nodes },
    });
    // The wrong ones and one more are a majority.
    let others = right.split_off(1);
    let kind = FaultKind::CutSymmetric { left: [wrong, right].concat(), right: others };
    faults.push(Fault { at_ms: rng.between(5000, 7000), for_ms: rng.between(7000, 9000), kind });
    faults
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Knobs, Scenario};
    use seedstorm::FaultProfile;
    use std::collections::BTreeSet;

    #[test]
    fn each_of_them_is_drawn_and_can_be_carried_out() {
        let mut drawn = BTreeSet::new();
        for faults in [FaultProfile::Network, FaultProfile::Disk, FaultProfile::Upgrade, FaultProfile::Swarm]
        {
            let scenario = Scenario::named("storm").unwrap().with_faults(faults);
            for seed in 0..200 {
                let mut plan = scenario.plan(seed);
                // One of them sets it, and none is arranged where it is set.
                plan.knobs.remove("regions");
                if arrange(&mut plan, &faults.kinds()) {
                    Knobs::of(&plan).unwrap_or_else(|error| panic!("{faults}, seed {seed}: {error}"));
                    drawn.insert(plan.faults.iter().map(|fault| fault.kind.name()).collect::<BTreeSet<_>>());
                }
            }
        }
        assert_eq!(drawn.len(), ALL.len(), "{drawn:?}");
    }
}
