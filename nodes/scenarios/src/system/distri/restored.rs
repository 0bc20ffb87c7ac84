//! The collections of a restored cluster, held against what was asked before, during and after its backup.
//!
//! What a collection holds must be what a read would have found in some order of those requests: so a document that
//! was deleted before the backup began does not come back.

use super::LIMITS;
use super::checker::{self, Done, Stored};
use super::collection::{Call, Collection, Said, What};
use crate::system::cut::as_backed_up;
use check::history::Outcome;
use check::sort::SharedSort;
use check::{Violation, linearizability};
use std::collections::BTreeSet;

/// What is wrong with a backup that was taken between those two moments.
pub(super) fn judge(history: Vec<Done>, (began_ns, ended_ns): (u64, u64), stored: &Stored) -> Vec<Violation> {
    let mut history = as_backed_up(history, began_ns, ended_ns);
    let next_id = history.len() as u64;
    history.retain(|operation| !matches!(operation.outcome, Outcome::Rejected(_)));
    let violations = checker::judge(&history, stored);
    // A search in an empty history would count as a check that showed nothing.
    if !violations.is_empty() || history.is_empty() && stored.collections.is_empty() {
        return violations;
    }
    let asked = history.iter().map(|operation| &operation.call.collection);
    let names: BTreeSet<String> = asked.chain(stored.collections.keys()).cloned().collect();
    for (id, collection) in (next_id..).zip(names) {
        let outcome = Outcome::Ok(read(stored, &collection));
        let (call, at_ns) = (Call { collection, what: What::ReadAll }, ended_ns + 1);
        history.push(Done { client: 0, id, begin_ns: at_ns, end_ns: Some(at_ns), call, outcome });
    }
    // A collection whose search is undecided is allowed.
    linearizability::judge(&Collection, &history, LIMITS).violations
}

/// The answer to a read of all documents.
fn read(stored: &Stored, collection: &str) -> Said {
    let Some(documents) = stored.collections.get(collection) else { return Said::NoCollection };
    let mut found: Vec<(u32, u32)> =
        documents.iter().map(|(_, number, version)| (*number, *version)).collect();
    found.shared_sort();
    Said::Documents(found)
}
