//! The names under which requests are counted. Requests of the same name share a row.

use parking_lot::RwLock;
use std::collections::HashMap;

/// Names that a driver may bring. One that puts an id into each would take a histogram for every request.
const BROUGHT_MAX: usize = 1_000;
/// The row of all further names.
const OTHERS: &str = "(other requests)";

/// A request that is known before the run.
#[derive(Clone, Debug)]
pub(crate) struct Kind {
    pub(crate) name: String,
    /// Where it writes to; `None` for a read.
    pub(crate) partition: Option<u64>,
}

/// The rows of a run.
pub(crate) struct Rows {
    /// By kind: its row and its partition.
    kinds: Vec<(usize, Option<u64>)>,
    by_name: RwLock<HashMap<String, usize>>,
}

impl Rows {
    pub(super) fn new(kinds: Vec<Kind>) -> Self {
        let mut by_name = HashMap::new();
        let kinds = kinds.into_iter().map(|kind| (row(&mut by_name, kind.name), kind.partition)).collect();
        Self { kinds, by_name: RwLock::new(by_name) }
    }

    /// The row and the partition of a kind.
    pub(super) fn of_kind(&self, kind: usize) -> (usize, Option<u64>) {
        self.kinds[kind]
    }

    /// The row of a name, which gets one if it is new.
    pub(super) fn of_name(&self, name: &str) -> usize {
        if let Some(row) = self.by_name.read().get(name) {
            return *row;
        }
        let mut by_name = self.by_name.write();
        let name = if by_name.len() < BROUGHT_MAX { name } else { OTHERS };
        row(&mut by_name, name.to_owned())
    }

    /// By row.
    pub(crate) fn names(&self) -> Vec<String> {
        let mut all: Vec<(usize, String)> =
            self.by_name.read().iter().map(|(name, row)| (*row, name.clone())).collect();
        all.sort_unstable();
        all.into_iter().map(|(_, name)| name).collect()
    }
}

fn row(by_name: &mut HashMap<String, usize>, name: String) -> usize {
    let next = by_name.len();
    *by_name.entry(name).or_insert(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_share_rows_and_do_not_grow_without_end() {
        let kind = |name: &str| Kind { name: name.to_owned(), partition: None };
        let rows = Rows::new(vec![kind("a"), kind("b"), kind("a")]);
        assert_eq!((rows.of_kind(2).0, rows.of_name("b"), rows.of_name("c")), (0, 1, 2));
        let last = (0..2_000).map(|number| rows.of_name(&format!("/orders/{number}"))).max();
        assert_eq!((last, rows.names()[BROUGHT_MAX].as_str()), (Some(BROUGHT_MAX), OTHERS));
    }
}
