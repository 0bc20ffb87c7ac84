//! A store may give a new row the id of one that was deleted, as SQLite does. Whether it does so depends on the moment of
//! the deletion, so a race may leave the data of one serial order with the id of the other.

use super::Masks;
use crate::state::counters::{self, Summary, is_renumbered};
use crate::state::{Location, State};
use std::collections::{BTreeMap, BTreeSet};

fn summaries(state: &State) -> BTreeMap<Location, Summary> {
    state.tables().flat_map(|table| counters::summaries(state, table)).collect()
}

fn values<'s>(
    all: &'s BTreeMap<Location, Summary>,
    location: &Location,
    column: &str,
) -> BTreeSet<&'s String> {
    all.get(location).and_then(|summary| summary.columns.get(column)).into_iter().flatten().collect()
}

impl Masks {
    /// From the states after a request alone, after its rival alone, and after both with the request first, and last. It
    /// masks only the two ids, and only where they were seen: a count of rows may have the same two numbers.
    pub(crate) fn learn_reused_ids(&mut self, states: [&State; 4]) {
        let [alone, rival, first, last] = states.map(summaries);
        let pairs = self.reused_ids([&alone, &rival, &last]);
        for (location, summary) in alone.iter().filter(|_| !pairs.is_empty()) {
            let has_a_new_row = summary.rows > self.old_size(location);
            for (column, own) in &summary.columns {
                let (kept, later) = (values(&first, location, column), values(&last, location, column));
                for id in own.iter().filter(|id| !later.contains(id) && (has_a_new_row || kept.contains(id)))
                {
                    for reused in later.iter().filter(|other| is_renumbered([id, other], &pairs)) {
                        let cells = [id, *reused].map(|value| (column.clone(), value.clone()));
                        self.reused.entry(location.clone()).or_default().extend(cells);
                    }
                }
            }
        }
    }

    /// The id of a request's new row, with the lower one that it gets after the rival has deleted rows.
    fn reused_ids(&self, [alone, rival, last]: [&BTreeMap<Location, Summary>; 3]) -> BTreeSet<(u64, u64)> {
        let mut pairs = BTreeSet::new();
        for (location, column) in self.counted_columns() {
            if rival.get(location).map_or(0, |summary| summary.rows) >= self.old_size(location) {
                continue;
            }
            let mut usual = values(alone, location, column);
            usual.retain(|value| self.is_new(location, &(column.clone(), (*value).clone())));
            let later = &values(last, location, column) - &values(rival, location, column);
            let [usual, later] = [usual, later].map(|ids| {
                BTreeSet::from_iter(ids.into_iter().filter_map(|id| Some(counters::split(id)?.1)))
            });
            pairs.extend(usual.into_iter().zip(later).filter(|(usual, later)| later < usual));
        }
        pairs
    }

    pub(super) fn is_reused(&self, location: &Location, cell: &(String, String)) -> bool {
        self.reused.get(location).is_some_and(|cells| cells.contains(cell))
    }
}
