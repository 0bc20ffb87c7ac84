//! Is the node alive, is it ready, how is it?

use super::error::ApiError;
use crate::META_GROUP;
use crate::cluster::Cluster;
use axum::Json;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use client::raftmetrics::Health;
use replica::status::{GroupStatus, Status, Timing};
use replica::{GroupSpec, NodeId};
use serde::Serialize;

/// `GET /livez`: the process answers.
pub async fn livez() -> &'static str {
    "ok\n"
}

/// `GET /readyz`: the placement is known, and every replica that it gives this node is here, has a leader, keeps
/// up, and belongs to its group. A node that only forwards is ready while any partition has a leader. A node
/// whose disk is nearly full answers reads, so that it is ready, and says so.
pub async fn readyz(State(cluster): State<Cluster>) -> Response {
    let Some(Status { room, .. }) = ready(&cluster).await else {
        return trouble(&cluster).map_or(ApiError::NotReady, ApiError::Trouble).into_response();
    };
    if room.read_only {
        let (free, mark) = (room.free_bytes.unwrap_or(0), room.mark_bytes);
        return format!(
            "ready, read-only: the disk is nearly full ({free} bytes are free, new writes are taken from \
             {mark} on and with the reserve in its place)\n"
        )
        .into_response();
    }
    "ready\n".into_response()
}

/// Why a node that is not ready is not, as far as it can tell.
fn trouble(cluster: &Cluster) -> Option<String> {
    let unusable_peer =
        || cluster.unusable_peer().map(|(node, why)| format!("node {node} cannot be talked to: {why}"));
    let unserved = || "no partition has a leader: nothing can be read or written".to_owned();
    cluster.unavailable_reason().or_else(unusable_peer).or_else(|| (!is_served(cluster)).then(unserved))
}

/// True if there is something behind this node: partitions here, or others that are led. One that is lost does not
/// close the way to the others.
fn is_served(cluster: &Cluster) -> bool {
    let partitions = cluster.placement().map(|placement| placement.partitions).unwrap_or_default();
    partitions.is_empty()
        || partitions.iter().any(|spec| spec.contains(cluster.node()) || cluster.hears_leader(spec.group))
}

/// How the replicas are, if the node can work.
pub(super) async fn ready(cluster: &Cluster) -> Option<Status> {
    let view = cluster.view().filter(|_| cluster.unavailable_reason().is_none() && is_served(cluster))?;
    let status = cluster.status().await;
    let partitions = view.placement().map(|placement| &placement.partitions[..]).unwrap_or_default();
    has_its_places(cluster.node(), partitions, &status.groups).then_some(status)
}

/// True if all replicas that a node is to have are here, and at work. One that it is to give back may wait for ever for
/// somebody to take it: that keeps nobody else from being served.
fn has_its_places(node: NodeId, partitions: &[GroupSpec], groups: &[GroupStatus]) -> bool {
    let own = partitions.iter().filter(|spec| spec.contains(node)).map(|spec| spec.group);
    let is_at_work = |group: &GroupStatus| {
        // What was committed but not applied yet is a moment's lag, not a state.
        let keeps_up = group.commit.saturating_sub(group.applied) < 1024;
        keeps_up && group.leader.is_some() && group.members.contains(node)
    };
    own.chain([META_GROUP]).all(|id| groups.iter().any(|group| group.group == id && is_at_work(group)))
}

/// `GET /health`: RaftMetrics' form.
pub async fn health(State(cluster): State<Cluster>) -> Json<Health> {
    let message = format!("{} is operational", cluster.options().name);
    Json(Health { status: "healthy".into(), message })
}

#[derive(Serialize)]
struct Stats {
    node: u64,
    name: String,
    commits: u64,
    commit_latency: Timing,
    fsync_latency: Timing,
    /// Processor time of the whole process.
    process_cpu_us: u64,
    /// The cluster's time in milliseconds since the Unix epoch; `null` as long as it is not known here.
    cluster_time_ms: Option<u64>,
    /// By how much this machine's clock is ahead of it.
    clock_offset_ms: Option<i64>,
    /// Free bytes on the disk, if that is known.
    disk_free_bytes: Option<u64>,
    /// The disk is nearly full, and the node takes no new writes.
    read_only: bool,
    groups: Vec<GroupStats>,
}

#[derive(Serialize)]
struct GroupStats {
    group: u64,
    leader: Option<u64>,
    leads: bool,
    term: u64,
    commit_index: u64,
    applied_index: u64,
    first_index: u64,
    last_index: u64,
    idempotency_keys: usize,
    idempotency_key_bytes: u64,
    /// The log's time in milliseconds since the Unix epoch; `null` while it has none.
    time_ms: Option<u64>,
    snapshots: u64,
    voters: Vec<u64>,
    learners: Vec<u64>,
    /// While two sets of voters decide together: the old one.
    voters_outgoing: Vec<u64>,
}

/// `GET /replicas`: the node's replicas as JSON.
pub async fn replicas(State(cluster): State<Cluster>) -> Response {
    let status = cluster.status().await;
    let groups = status.groups.into_iter().map(|group| GroupStats {
        group: group.group,
        leader: group.leader,
        leads: group.leads,
        term: group.term,
        commit_index: group.commit,
        applied_index: group.applied,
        first_index: group.first_index,
        last_index: group.last_index,
        idempotency_keys: group.dedup_keys,
        idempotency_key_bytes: group.dedup_bytes,
        time_ms: group.time_ms,
        snapshots: group.snapshots,
        voters: group.members.voters,
        learners: group.members.learners,
        voters_outgoing: group.members.voters_outgoing,
    });
    let options = cluster.options();
    Json(Stats {
        node: cluster.node(),
        name: options.name.clone(),
        commits: status.commits,
        commit_latency: status.commit_latency,
        fsync_latency: status.fsync_latency,
        process_cpu_us: rt::process::usage().cpu.as_micros() as u64,
        cluster_time_ms: cluster.agreed_ms(),
        clock_offset_ms: cluster.clock_offset_ms(),
        disk_free_bytes: status.room.free_bytes,
        read_only: status.room.read_only,
        groups: groups.collect(),
    })
    .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;
    use replica::Members;

    #[test]
    fn a_replica_that_nobody_takes_back_does_not_count() {
        let at = |group, voters: &[NodeId]| GroupSpec {
            group,
            voters: voters.to_vec(),
            learners: Vec::new(),
            home: voters[0],
        };
        let found = |spec: &GroupSpec, leader| GroupStatus {
            group: spec.group,
            leader,
            leads: false,
            term: 1,
            commit: 7,
            applied: 7,
            last_index: 7,
            first_index: 1,
            dedup_keys: 0,
            dedup_bytes: 0,
            state_bytes: 0,
            log_bytes: 0,
            time_ms: None,
            snapshots: 0,
            members: Members::genesis(spec),
        };
        let (meta, own, lost) = (at(META_GROUP, &[1, 2, 3]), at(1, &[1, 2, 3]), at(2, &[2, 3, 4]));
        let placed = [own.clone(), lost.clone()];
        // Group 2 has moved away from node 1, and then lost its majority.
        let mut groups = vec![found(&meta, Some(2)), found(&own, Some(2)), found(&lost, None)];
        assert!(has_its_places(1, &placed, &groups));
        assert!(!has_its_places(2, &placed, &groups), "who is to have it is not ready");
        groups[1].leader = None;
        assert!(!has_its_places(1, &placed, &groups));
        assert!(!has_its_places(1, &placed, &[]), "nothing is here");
    }
}
