//! What a judge may see of a replica: its steps, in the order in which it took them.
//!
//! The judges have their own copy of [`Step`], `check::observation::Step`: nodes may not import the
//! judges, and the judges, which are published, import nothing. `storm` converts one into the other.

use crate::{GroupId, NodeId};

/// Takes the steps of replicas. Called from the driver: it must return at once.
pub trait Observer: Send + Sync {
    /// Replica (`node`, `group`) took `step`.
    fn observe(&self, node: NodeId, group: GroupId, step: Step);
}

/// What a replica did.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// It came up from what its disk holds.
    Started {
        term: u64,
        /// Stored vote, 0 for none.
        vote: u64,
        commit: u64,
        applied: u64,
        /// Last index of the stored log.
        last_index: u64,
        last_term: u64,
    },
    /// A hard state became durable.
    HardState {
        term: u64,
        /// Vote, 0 for none.
        vote: u64,
        commit: u64,
    },
    /// It won an election.
    BecameLeader { term: u64 },
    /// It stopped leading.
    SteppedDown { term: u64 },
    /// An entry became durable, in place of everything from its index on.
    Appended { index: u64, term: u64, hash: u64 },
    /// An entry was applied.
    Applied { index: u64, term: u64, hash: u64 },
    /// A snapshot replaced log and state, durably.
    SnapshotInstalled {
        /// Last index it covers.
        index: u64,
        term: u64,
    },
    /// It was removed from its group and deleted what it had, durably.
    Removed,
    /// Hash of the state at an applied index.
    StateHash {
        index: u64,
        /// Equal on all replicas that have applied this index.
        hash: u64,
    },
}
