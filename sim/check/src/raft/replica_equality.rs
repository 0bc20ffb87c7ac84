//! Replica equality: replicas that applied the same entries hold the same state.
//!
//! Law: for one group and one applied index there is one state hash, whoever reports it and however often
//! (a replica that replayed its log, or was built from a snapshot, included). Source: the definition of
//! state-machine replication (Schneider 1990); TigerBeetle's state checker.
//!
//! Does not check that the state is right, only that it is the same; nor replicas that never report a
//! hash at a common index.

use super::Reports;
use super::ledger::prune;
use crate::observation::{Observation, Step};
use crate::violation::{Judge, time};
use std::collections::BTreeMap;
use std::fmt;

/// The hash that was reported first.
#[derive(Debug)]
struct First {
    hash: u64,
    node: u64,
    at_ns: u64,
    origin: Origin,
}

/// Where a replica's state came from, before the entries that it has applied since: the first place to look.
#[derive(Clone, Copy, Debug, Default)]
enum Origin {
    #[default]
    Empty,
    Disk(u64),
    Snapshot(u64),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Origin::Empty => f.write_str("has applied every entry"),
            Origin::Disk(index) => write!(f, "was loaded from its disk at index {index}"),
            Origin::Snapshot(index) => write!(f, "was installed from a snapshot at index {index}"),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct ReplicaEquality {
    /// By group, then by index.
    hashes: BTreeMap<u64, BTreeMap<u64, First>>,
    /// By node and group.
    origins: BTreeMap<(u64, u64), Origin>,
}

impl ReplicaEquality {
    pub(super) fn observe(&mut self, observation: &Observation, reports: &mut Reports) {
        let Observation { node, group, ref step, .. } = *observation;
        let origin = match *step {
            Step::StateHash { index, hash } => return self.compare(observation, index, hash, reports),
            Step::Started { applied: 0, .. } => Origin::Empty,
            Step::Started { applied, .. } => Origin::Disk(applied),
            Step::SnapshotInstalled { index, .. } => Origin::Snapshot(index),
            _ => return,
        };
        self.origins.insert((node, group), origin);
    }

    fn compare(&mut self, observation: &Observation, index: u64, hash: u64, reports: &mut Reports) {
        let Observation { at_ns, node, group, .. } = *observation;
        let origin = self.origins.get(&(node, group)).copied().unwrap_or_default();
        let hashes = self.hashes.entry(group).or_default();
        let first = hashes.entry(index).or_insert(First { hash, node, at_ns, origin });
        if first.hash != hash {
            reports.add(Judge::ReplicaEquality, observation, || {
                let First { hash: theirs, node, at_ns, origin: other } = first;
                let when = time(*at_ns);
                format!(
                    "state at index {index} is {hash:#x}, that of node {node} at {when} was {theirs:#x}; \
                     this one {origin}, the other {other}"
                )
            });
        }
        prune(hashes);
    }
}

#[cfg(test)]
mod tests {
    use crate::observation::Step::{SnapshotInstalled, StateHash};
    use crate::raft::fixture::{Run, legal, only};
    use crate::violation::Judge;

    #[test]
    fn two_states_at_one_index() {
        let run = Run::new().node(1).step(StateHash { index: 5, hash: 1 });
        let found = only(Judge::ReplicaEquality, &run.node(2).step(StateHash { index: 5, hash: 2 }));
        assert!(found[0].evidence.contains("state at index 5 is 0x2, that of node 1"));
    }

    #[test]
    fn the_evidence_says_where_each_state_came_from() {
        let run = Run::new().node(1).step(StateHash { index: 5, hash: 1 });
        let run = run.node(2).step(SnapshotInstalled { index: 5, term: 1 });
        let found = only(Judge::ReplicaEquality, &run.step(StateHash { index: 5, hash: 2 }));
        let expected = "was installed from a snapshot at index 5, the other has applied every entry";
        assert!(found[0].evidence.ends_with(expected), "{found:?}");
    }

    #[test]
    fn one_node_that_changes_its_mind_after_a_replay() {
        let run = Run::new().node(1).step(StateHash { index: 5, hash: 1 }).start(0, 0, 0);
        only(Judge::ReplicaEquality, &run.step(StateHash { index: 5, hash: 2 }));
    }

    #[test]
    fn other_indices_and_other_groups_may_differ() {
        let run = Run::new().node(1).step(StateHash { index: 5, hash: 1 });
        let run = run.node(2).step(StateHash { index: 6, hash: 2 });
        legal(&run.group(2).step(StateHash { index: 5, hash: 3 }));
    }
}
