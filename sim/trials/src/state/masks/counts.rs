//! The masks of columns that count their rows, and what follows from ids that a request has used up.

use super::{Mask, Masks, REPEATED};
use crate::state::counters::SkippedIds;
use crate::state::shapes::steady;
use crate::state::{Change, Location, Row, State, Table, counters};
use std::collections::{BTreeMap, BTreeSet};

impl Masks {
    /// From the states that [`counters::find`] takes. What is noise stays noise.
    pub(crate) fn learn_counters(
        &mut self,
        states: [&State; 3],
        with_a_rival: Option<[&State; 2]>,
        given: &[&str],
    ) {
        let is_plain = |location: &Location, column: &str, value: &str| {
            steady(value, self.now_s, "") == value
                || value.contains('/')
                || self.is_exact(location, column, value)
        };
        for (location, column) in counters::find(states, with_a_rival, given, &is_plain) {
            self.columns.entry(location).or_default().entry(column).or_insert(Mask::Counted);
        }
    }

    /// The new values in each column that counts, with repetitions.
    fn counts(&self, state: &State) -> BTreeMap<(&Location, &String), Vec<String>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let has_counters = |table: &&Table| {
            let mut own = self.columns.iter().filter(|(location, _)| location.table == **table);
            own.any(|(_, columns)| columns.values().any(|it| *it == Mask::Counted))
        };
        for (location, mut row) in state.tables().filter(has_counters).flat_map(|table| state.flat(table)) {
            let Some((location, columns)) =
                self.columns.get_key_value(&location).filter(|_| !self.unchecked.contains(&location))
            else {
                continue;
            };
            for (column, _) in
                columns.iter().filter(|it| *it.1 == Mask::Counted && !self.is_ignored(location, it.0))
            {
                let cell = row.remove_entry(column).filter(|it| self.is_new(location, it));
                all.entry((location, column)).or_default().extend(cell.map(|it| it.1));
            }
        }
        all.values_mut()
            .for_each(|values| values.sort_by_cached_key(|it| counters::split(it).map(|it| it.1)));
        all
    }

    /// Adds that two rows share a number, and takes away what follows from ids that were used up.
    pub(super) fn account_for_counters(&self, changes: &mut Vec<Change>, states: [&State; 2]) {
        let ([got, wanted], mut renumbering) = (states.map(|it| self.counts(it)), BTreeSet::new());
        let mut found = Vec::new();
        for (key @ (location, column), own) in &got {
            let Some(usual) = wanted.get(key).filter(|it| it.len() == own.len() && *it != own) else {
                continue;
            };
            let row = |value: &str| Some(Row::from([((*column).clone(), value.to_owned())]));
            if BTreeSet::from_iter(own).len() < BTreeSet::from_iter(usual).len() {
                found.push(Change::new(location, row(REPEATED), row("distinct")));
                continue;
            }
            for (own, usual) in own.iter().zip(usual).filter(|(own, usual)| own != usual) {
                let Some(((prefix, number), (_, expected))) =
                    counters::split(own).zip(counters::split(usual))
                else {
                    continue;
                };
                renumbering.insert((number, expected));
                // A number with letters is meant for people, as that of an invoice is.
                if location.source().is_shown() && !prefix.is_empty() && !prefix.contains([' ', '/']) {
                    found.push(Change { is_a_gap: true, ..Change::new(location, row(own), row(usual)) });
                }
            }
        }
        changes.retain_mut(|change| {
            let is_explained = !renumbering.is_empty()
                && change.is_only_in(|values| counters::is_renumbered(values, &renumbering));
            // A count that a read shows cannot be told from the id of the latest row, so the user is told of it.
            change.is_a_gap =
                is_explained && change.source().is_shown() && got.keys().all(|it| *it.0 != change.location);
            !is_explained || change.is_a_gap
        });
        found.retain(|it| it.is_a_gap || changes.iter().all(|other| other.location != it.location));
        changes.extend(found);
    }

    /// The ids of the new rows of two states, in the columns in which those are as many but not the same.
    pub(crate) fn skipped_ids(&self, states: [&State; 2]) -> SkippedIds {
        let [got, wanted] = states.map(|state| self.counts(state));
        let numbers =
            |(own, usual): (&String, &String)| Some((counters::split(own)?.1, counters::split(usual)?.1));
        let mut skipped = SkippedIds::default();
        for (key @ (location, _), own) in &got {
            if let Some(usual) = wanted.get(key).filter(|usual| own.len() == usual.len() && own != *usual) {
                skipped.pairs.extend(own.iter().zip(usual).filter_map(numbers));
                skipped.locations.insert((*location).clone());
            }
        }
        skipped
    }
}
