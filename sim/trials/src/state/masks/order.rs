//! Differences in nothing but order: that of the entries of a list, and that in which new rows have got their ids.

use super::graph::KeyValues;
use super::{MISDIRECTED, Masks, surplus};
use crate::state::rows::{flatten, is_ordered, summary_of};
use crate::state::{Change, Location, Row, Source, State, Table};
use std::collections::BTreeMap;

/// In place of a column, for a list that has the right entries in another order.
pub(super) const ORDER: &str = "(order)";

/// New rows have got each other's numbers, as those of interleaved requests do.
pub(crate) enum Permutation {
    Harmless,
    /// A join by these ids may give other rows now, so the reads decide.
    InDoubt(KeyValues),
}

impl Masks {
    /// `None` if the `changes` are more than a permutation, or if the foreign keys in the two `states` have not followed
    /// the rows. A number that `stays` with its row when the requests change places was not handed out in turn, so it
    /// must not move.
    pub(crate) fn permutation(
        &self,
        changes: &[&Change],
        states: [&State; 2],
        stays: impl Fn(&Change) -> bool,
    ) -> Option<Permutation> {
        let links = self.links(states);
        let has_a_chain =
            |change: &Change| links.reordered.iter().any(|(location, _)| *location == change.location);
        let is_in_a_chain =
            |change: &Change| has_a_chain(change) && change.is_only_in(|[got, _]| got == MISDIRECTED);
        // The entries of a chain may look the same for both requests, and then their links stay too.
        let are_mixed_up = changes
            .iter()
            .all(|change| stays(change) && self.is_in_a_swap(change, changes) && !has_a_chain(change));
        let is_explained = |change: &&Change| {
            self.is_in_a_swap(change, changes) || self.is_renumbered(change, &links) || is_in_a_chain(change)
        };
        (!changes.is_empty()
            && !are_mixed_up
            && links.misdirected.is_empty()
            && changes.iter().all(is_explained))
        .then(|| links.ids_in_doubt.map_or(Permutation::Harmless, Permutation::InDoubt))
    }

    /// Whether a `change` and `all` others in its location are only in one column, whose new numbers have changed places.
    fn is_in_a_swap(&self, change: &Change, all: &[&Change]) -> bool {
        let location = &change.location;
        let is_permuted = |column: &String| {
            let own = all.iter().filter(|other| other.location == *location);
            let (mut numbers, mut rests) = ([Vec::new(), Vec::new()], [Vec::new(), Vec::new()]);
            for (side, row) in own.flat_map(|change| [(0, &change.got), (1, &change.wanted)]) {
                let mut rest = row.clone().unwrap_or_default();
                let is_a_new_number =
                    |cell: &(String, String)| cell.1.parse::<u64>().is_ok() && self.is_new(location, cell);
                let Some(number) = rest.remove_entry(column).filter(is_a_new_number) else { return false };
                numbers[side].push(number);
                rests[side].push(rest);
            }
            surplus(numbers).concat().is_empty() && surplus(rests).concat().is_empty()
        };
        change.got.iter().flat_map(Row::keys).any(is_permuted)
    }

    /// The entries of each list in a stored row or a reply, in their order.
    fn lists(&self, table: &Table, rows: Vec<&String>) -> BTreeMap<Location, Vec<Vec<Row>>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for row in rows {
            let mut own = BTreeMap::<_, Vec<_>>::new();
            for (list, entry) in flatten(row).into_iter().filter(|(list, entry)| is_ordered(list, entry)) {
                let location = Location::new(table, list);
                own.entry(location.clone()).or_default().push(self.masked(&location, entry));
            }
            own.into_iter().for_each(|(location, entries)| all.entry(location).or_default().push(entries));
        }
        all
    }

    /// One change for each list that has the same entries in both states, but in another order.
    pub(super) fn reorderings(&self, states: [&State; 2]) -> Vec<Change> {
        let counts = |table: &&Table| {
            table.source() == Source::Store || table.source() == Source::Read && self.are_replies_ordered
        };
        let mut changes = Vec::new();
        for table in states[0].tables().filter(counts).filter(|it| states[0].rows(it) != states[1].rows(it)) {
            let [got, wanted] =
                surplus(states.map(|state| state.rows(table))).map(|rows| self.lists(table, rows));
            for (location, own) in got {
                let is_masked = self.columns.get(&location).is_some_and(|masks| masks.contains_key(ORDER))
                    || self.unchecked.contains(&location)
                    || self.is_ignored(&location, ORDER);
                let lists = surplus([&own[..], wanted.get(&location).map_or(&[], Vec::as_slice)]);
                if let ([own, ..], [usual, ..], false) = (&lists[0][..], &lists[1][..], is_masked)
                    && surplus([*own, *usual]).iter().all(Vec::is_empty)
                {
                    let [got, wanted] =
                        [own, usual].map(|entries| Row::from([(ORDER.into(), summary_of(entries))]));
                    changes.push(Change::new(&location, Some(got), Some(wanted)));
                }
            }
        }
        changes
    }
}
