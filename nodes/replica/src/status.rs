//! How a node's replicas are, its disk, and its memory.

use crate::members::Members;
use crate::{GroupId, NodeId};
use std::time::Duration;

/// How a node's replicas are.
#[derive(Clone, Debug, Default)]
pub struct Status {
    /// By group.
    pub groups: Vec<GroupStatus>,
    /// Writes to the disk since the start, each with its sync.
    pub commits: u64,
    /// From proposing an entry here until it is known to be committed.
    pub commit_latency: Timing,
    /// Writes of log entries, each with its sync, that a round waited for.
    pub fsync_latency: Timing,
    /// How full the disk is.
    pub room: RoomStatus,
    /// What lies in memory.
    pub memory: MemoryStatus,
}

/// How often something was timed since the start, and how long it took in all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
pub struct Timing {
    /// How often.
    pub count: u64,
    /// How long.
    pub total_us: u64,
}

impl Timing {
    pub(crate) fn add(&mut self, took: Duration) {
        self.count += 1;
        self.total_us = self.total_us.saturating_add(took.as_micros() as u64);
    }
}

/// How a replica is.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GroupStatus {
    pub group: GroupId,
    /// Who leads, if known.
    pub leader: Option<NodeId>,
    /// True if this replica leads.
    pub leads: bool,
    pub term: u64,
    /// Commit index.
    pub commit: u64,
    /// Applied index.
    pub applied: u64,
    /// Last index of the log.
    pub last_index: u64,
    /// First index of the log.
    pub first_index: u64,
    /// Keys in the dedup table.
    pub dedup_keys: usize,
    /// What those take that are remembered for a time.
    pub dedup_bytes: u64,
    /// What its state takes in memory, about.
    pub state_bytes: u64,
    /// What its log takes there.
    pub log_bytes: u64,
    /// The log's time, if it has the cluster's.
    pub time_ms: Option<u64>,
    /// Snapshots sent and installed since the start.
    pub snapshots: u64,
    /// Who belongs to the group, as applied here.
    pub members: Members,
}

/// How full a node's disk is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RoomStatus {
    /// Bytes that may still be written, if that is known.
    pub free_bytes: Option<u64>,
    /// Below this the node takes no new writes.
    pub mark_bytes: u64,
    /// It takes none now.
    pub read_only: bool,
}

/// What a node's replicas hold in memory, and may.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MemoryStatus {
    /// What states and idempotency keys of all groups take.
    pub data_bytes: u64,
    /// As much as they may.
    pub data_budget_bytes: u64,
    /// They do, and no state grows.
    pub is_full: bool,
    /// What logs may take that are kept for members that lag.
    pub log_budget_bytes: u64,
}
