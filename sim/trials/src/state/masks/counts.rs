//! The masks of columns that count their rows, and what follows from ids that a request has used up.

use super::{Mask, Masks, REPEATED, surplus};
use crate::state::shapes::steady;
use crate::state::{Change, Location, Row, Source, State, Table, counters};
use seedstorm_protocols::pattern::MASK;
use std::collections::{BTreeMap, BTreeSet};

/// Whether a column of a read has the same values in both states, but for the `renumbering`, and a mask covers only one
/// side of the `change`. A page may list the ids of two tables, so that the id of a new row is an old value there.
fn is_half_masked(change: &Change, states: [&State; 2], renumbering: &BTreeSet<(u64, u64)>) -> bool {
    let is_renumbered = |column: &String| {
        let values = states.map(|state| {
            let rows = state.flat(&change.location.table).filter(|it| it.0 == change.location);
            Vec::from_iter(rows.filter_map(|(_, mut row)| row.remove(column)))
        });
        let [got, wanted] = surplus(values);
        let has_a_counterpart =
            |own: &String| wanted.iter().any(|usual| counters::is_renumbered([own, usual], renumbering));
        !got.is_empty() && got.len() == wanted.len() && got.iter().all(has_a_counterpart)
    };
    change.source() == Source::Read
        && change.is_only_in(|values| values.contains(&MASK))
        && change.columns().into_iter().all(is_renumbered)
}

impl Masks {
    /// From the states before a request, after it, and after a second one like it. What is noise stays noise.
    pub(crate) fn learn_counters(&mut self, states: [&State; 3], given: &[&str]) {
        let is_plain = |location: &Location, column: &str, value: &str| {
            steady(value, self.now_s, "") == value
                || value.contains('/')
                || self.is_exact(location, column, value)
        };
        for (location, column) in counters::find(states, given, &is_plain) {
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
            let counts_rows = |column| got.contains_key(&(&change.location, column));
            let is_explained = !renumbering.is_empty()
                && (change.is_only_in(|values| counters::is_renumbered(values, &renumbering))
                    || change.columns().into_iter().all(counts_rows)
                        && is_half_masked(change, states, &renumbering));
            // A count that a read shows cannot be told from the id of the latest row, so the user is told of it.
            change.is_a_gap =
                is_explained && change.source().is_shown() && got.keys().all(|it| *it.0 != change.location);
            !is_explained || change.is_a_gap
        });
        found.retain(|it| it.is_a_gap || changes.iter().all(|other| other.location != it.location));
        changes.extend(found);
    }

    /// Each id of a new row in the first state that is not that of the second, with the latter.
    pub(crate) fn renumbering(&self, states: [&State; 2]) -> BTreeSet<(u64, u64)> {
        let [got, wanted] = states.map(|state| self.counts(state));
        let columns = got.iter().filter_map(|(key, own)| Some((own, wanted.get(key)?)));
        let pairs = columns.filter(|(own, usual)| own.len() == usual.len());
        let numbers =
            |(own, usual): (&String, &String)| Some((counters::split(own)?.1, counters::split(usual)?.1));
        let all = pairs.flat_map(|(own, usual)| own.iter().zip(usual)).filter_map(numbers);
        all.filter(|(own, usual)| own != usual).collect()
    }
}
