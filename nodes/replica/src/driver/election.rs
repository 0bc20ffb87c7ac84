//! When a replica stands for election: by raft's timeout, which is drawn here, or in its turn when its leader's
//! process has ended.

use super::group::Group;
use crate::{GroupId, NodeId, ReplicaOptions};
use raft::StateRole;
use std::collections::BTreeSet;

/// Ticks that whoever stands for election has before the next one does.
const TURN_TICKS: u64 = 2;

/// To be called after every call into raft that may have changed the term or drawn a timeout.
pub(super) fn fix_timeout(options: &ReplicaOptions, group: &mut Group) {
    let timeout = election_timeout(options, group.id, group.raw.raft.term);
    group.raw.raft.set_randomized_election_timeout(timeout);
}

/// Ticks without a leader before the replica of `node` asks for votes in `term`: a pure function, so
/// that raft-rs's own random draw is never used and a simulation repeats.
fn election_timeout(options: &ReplicaOptions, group: GroupId, term: u64) -> usize {
    let mut place = [0; 32];
    for (slot, number) in place.as_chunks_mut().0.iter_mut().zip([options.cluster, options.node, group, term])
    {
        *slot = number.to_le_bytes();
    }
    let draw = xxhash_rust::xxh3::xxh3_64(&place);
    let span = options.election_ticks.max(1);
    options.election_ticks + usize::try_from(draw % span as u64).unwrap_or(0)
}

/// True if this replica follows a leader whose process is known to have ended. Should it live all the same, and only
/// refuse connections, then it cannot lead this replica either: no answer reaches it.
pub(super) fn leader_is_gone(group: &Group, gone: &BTreeSet<NodeId>) -> bool {
    group.raw.raft.state == StateRole::Follower && group.leader().is_some_and(|leader| gone.contains(&leader))
}

/// Forgets a leader that is gone, which frees this replica to vote for another one at once. Those that are left stand
/// for election in turn, in an order that all of them know: two at once would take each other's votes, and then
/// nobody leads for an election timeout.
pub(super) fn give_up_leader(group: &mut Group, node: NodeId, gone: &BTreeSet<NodeId>) {
    rt::reachable!("driver: a leader was given up because its process is gone");
    let raft = &mut group.raw.raft;
    raft.become_follower(raft.term, raft::INVALID_ID);
    let mut heirs = group.members().voters.to_vec();
    // Another order in each group, or one node would inherit them all.
    let first = group.id % heirs.len().max(1) as u64;
    heirs.rotate_left(first as usize);
    heirs.retain(|heir| !gone.contains(heir));
    heirs.sort_by_key(|heir| *heir != group.home);
    let turn = heirs.iter().position(|heir| *heir == node);
    group.stands_at = turn.map(|turn| group.ticks + turn as u64 * TURN_TICKS);
}

/// Asks for votes without waiting for an election timeout, unless another one leads by now.
pub(super) fn stand_if_it_is_time(group: &mut Group) {
    if group.stands_at.take_if(|at| *at <= group.ticks).is_some()
        && group.leader().is_none()
        && group.keeps_promise()
        && let Err(error) = group.raw.campaign()
    {
        tracing::debug!(group = group.id, %error, "did not campaign");
    }
}
