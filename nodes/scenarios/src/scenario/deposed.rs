//! Leaders that are cut off soon after their election, one after the other: in some seeds one group never has one
//! for long. And leaders that are heard by nobody, and go on until they hear of the next one.

use super::{ClusterKnobs, machine_names};
use rt::sim::rng::{Purpose, Rng};
use seedstorm::{Fault, FaultKind, Plan};

/// How likely that is.
const CHANCE: f64 = 0.2;
/// So many clients give a leader that nobody hears a tail of several entries. Fewer ones soon all wait for an answer.
pub(crate) const CROWD: u64 = 10;

/// The faults of this seed, if it has such.
pub(super) fn leaders(plan: &Plan, workers: u64, partitions: u64, kinds: &[&str]) -> Vec<Fault> {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "deposed leaders");
    if !rng.chance(CHANCE) || !kinds.contains(&"deposed_leaders") {
        return Vec::new();
    }
    let node = format!("@leader:{}", rng.between(0, partitions));
    // From before its first entry has gone out to after its first heartbeats.
    let most = 1 << rng.below(11);
    let after_ms = rng.below(most);
    let at_ms = rng.between(plan.duration_ms / 20, plan.duration_ms / 2);
    // Time for three elections at least.
    let for_ms = rng.between(4000, 12_000);
    let mut faults = vec![Fault { at_ms, for_ms, kind: FaultKind::DeposedLeaders { node, after_ms } }];
    if rng.chance(0.5) && kinds.contains(&"crash") {
        // Logs have tails then that others replace: that has to be so on the disks as well.
        let at_ms = (at_ms + rng.between(2000, for_ms)).min(plan.duration_ms);
        let kind = FaultKind::Crash { nodes: machine_names(workers) };
        faults.push(Fault { at_ms, for_ms: rng.between(10, 500), kind });
    }
    faults
}

/// Leaders that nobody hears while they hear the others, if there is a crowd of clients. What such a leader appends
/// is replaced by the one entry that its successor begins with, and nothing follows, for its answer is lost. Its log
/// has become shorter then, and has to be so on the disk as well, which shows when everybody starts anew.
pub(super) fn unheard(plan: &Plan, cluster: &ClusterKnobs, kinds: &[&str]) -> Vec<Fault> {
    let is_possible = ["cut_one_way", "crash"].iter().all(|kind| kinds.contains(kind));
    if cluster.clients < CROWD || !is_possible {
        return Vec::new();
    }
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "unheard leaders");
    let machines = machine_names(cluster.workers);
    let mut faults = Vec::new();
    for half in 0..2 {
        let at_ms = half * plan.duration_ms / 2 + rng.between(plan.duration_ms / 20, plan.duration_ms / 4);
        let for_ms = rng.between(2500, 4000);
        let leader = format!("@leader:{}", rng.between(1, cluster.partitions));
        let cut = FaultKind::CutOneWay { from: vec![leader], to: machines.clone() };
        faults.push(Fault { at_ms, for_ms, kind: cut });
        // The next leader is elected after one to two seconds.
        let at_ms = (at_ms + rng.between(1800, for_ms)).min(plan.duration_ms);
        let kind = FaultKind::Crash { nodes: machines.clone() };
        faults.push(Fault { at_ms, for_ms: rng.between(10, 500), kind });
    }
    faults
}
