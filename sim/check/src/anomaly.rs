//! What the checkers of [`crate::workload`] and [`crate::transactions`] find.

use serde::Serialize;

/// Examples that are kept of each kind. One bug may show in every operation.
pub(crate) const MOST_EXAMPLES: usize = 3;

/// Something in a history that its model does not allow.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Anomaly {
    /// Its name in the field: `lost-write`, `G-single`.
    pub kind: String,
    /// The moment by which it is certain, on the history's own axis.
    pub at: u64,
    /// The ids of the operations that show it.
    pub operations: Vec<u64>,
    /// What happened, in sentences.
    pub explanation: String,
    /// If it is a cycle of transactions: each of them, with the reason why it comes before the next.
    pub cycle: Vec<Link>,
    /// The explanation with each operation as its call alone, if that is shorter.
    #[doc(hidden)]
    #[serde(skip)]
    pub gist: Option<String>,
    /// Of a lost write: when the first read began that lacks it, if a later one decides.
    #[doc(hidden)]
    #[serde(skip)]
    pub lacking_since: Option<u64>,
}

/// A transaction in a cycle.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Link {
    /// Its id.
    pub operation: u64,
    /// Its reads and writes.
    pub transaction: String,
    /// How the next one depends on it: `ww`, `wr`, `rw`, `process` or `realtime`.
    pub dependency: &'static str,
    /// Why.
    pub reason: String,
}

impl Anomaly {
    pub(crate) fn new(kind: &str, at: u64, operations: Vec<u64>, explanation: String) -> Self {
        Anomaly {
            kind: kind.to_owned(),
            at,
            operations,
            explanation,
            cycle: Vec::new(),
            gist: None,
            lacking_since: None,
        }
    }
}
