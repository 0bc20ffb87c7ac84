//! Isolation levels, and the cycles that each forbids.
//!
//! Snapshot isolation allows only cycles with two anti-dependencies in a row (Cerone and Gotsman, 2016). Repeatable
//! read is Adya's: without predicates it equals serializability, which is more than most databases mean by it.

use std::fmt;

/// What a database promises about concurrent transactions.
#[allow(missing_docs, reason = "the field's names")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Isolation {
    ReadUncommitted,
    ReadCommitted,
    SnapshotIsolation,
    RepeatableRead,
    Serializable,
    StrongSessionSnapshotIsolation,
    StrongSessionSerializable,
    StrongSnapshotIsolation,
    StrictSerializable,
}

/// Kinds of cycles, the gravest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Class {
    G0,
    G1c,
    GSingle,
    GNonadjacent,
    G2Item,
}

/// The order of the clients that a dependency relies on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Order {
    None,
    Process,
    Realtime,
}

impl Isolation {
    /// All of them. None is stronger than one that follows it.
    pub const ALL: [Isolation; 9] = [
        Self::ReadUncommitted,
        Self::ReadCommitted,
        Self::SnapshotIsolation,
        Self::RepeatableRead,
        Self::Serializable,
        Self::StrongSessionSnapshotIsolation,
        Self::StrongSessionSerializable,
        Self::StrongSnapshotIsolation,
        Self::StrictSerializable,
    ];

    /// Its name, the mildest cycles that it forbids, and the order that it keeps.
    pub(super) fn definition(self) -> (&'static str, Class, Order) {
        match self {
            Self::ReadUncommitted => ("read-uncommitted", Class::G0, Order::None),
            Self::ReadCommitted => ("read-committed", Class::G1c, Order::None),
            Self::SnapshotIsolation => ("snapshot-isolation", Class::GNonadjacent, Order::None),
            Self::RepeatableRead => ("repeatable-read", Class::G2Item, Order::None),
            Self::Serializable => ("serializable", Class::G2Item, Order::None),
            Self::StrongSessionSnapshotIsolation => {
                ("strong-session-snapshot-isolation", Class::GNonadjacent, Order::Process)
            }
            Self::StrongSessionSerializable => ("strong-session-serializable", Class::G2Item, Order::Process),
            Self::StrongSnapshotIsolation => {
                ("strong-snapshot-isolation", Class::GNonadjacent, Order::Realtime)
            }
            Self::StrictSerializable => ("strict-serializable", Class::G2Item, Order::Realtime),
        }
    }

    /// Its name, as Elle has it.
    pub fn name(self) -> &'static str {
        self.definition().0
    }

    pub(super) fn forbids(self, class: Class, order: Order) -> bool {
        let (_, up_to, under) = self.definition();
        class <= up_to && order <= under
    }
}

impl fmt::Display for Isolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
