//! The masks of columns that count their rows, and what follows from ids that a request has used up.

use super::pointers::Column;
use super::{Mask, Masks, REPEATED};
use crate::state::counters::{Counter, SkippedIds};
use crate::state::shapes::{may_be_a_serial_number, steady};
use crate::state::{Change, Location, Row, Source, State, Table, counters};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a [guessed](Mask::Guessed) id may differ with no sign that one was skipped.
pub(crate) enum Guesses<'a> {
    Trusted,
    /// The sign may be a row that the id refers to, or a counter that is as far ahead.
    Doubted {
        may_be_a_counter: Box<dyn Fn(&Location) -> bool + 'a>,
    },
}

/// The new values in each column that counts, with repetitions.
type Counts<'m> = BTreeMap<(&'m Location, &'m String), Vec<String>>;

fn numbers<'v>(values: impl IntoIterator<Item = &'v String>) -> Vec<u64> {
    values.into_iter().filter_map(|value| Some(counters::split(value)?.1)).collect()
}

fn has_more_repetitions(own: &[String], usual: &[String]) -> bool {
    BTreeSet::from_iter(own).len() < BTreeSet::from_iter(usual).len()
}

fn repeated(location: &Location, column: &str) -> Change {
    let row = |words: &str| Some(Row::from([(column.to_owned(), words.to_owned())]));
    Change::new(location, row(REPEATED), row("distinct"))
}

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
        for Counter { location, column, is_proven } in counters::find(states, with_a_rival, given, &is_plain)
        {
            let mask = self.columns.entry(location).or_default().entry(column).or_insert(Mask::Guessed);
            if is_proven && *mask == Mask::Guessed {
                *mask = Mask::Counted;
            }
        }
    }

    /// From two equal runs. No quantity differs between those.
    pub(super) fn confirm_guesses(&mut self, states: [&State; 2]) {
        let [one, other] = states.map(|state| self.counts(state));
        let moved = one.iter().filter(|(key, own)| other.get(key) != Some(own));
        for (location, column) in Vec::from_iter(moved.map(|(key, _)| (key.0.clone(), key.1.clone()))) {
            self.columns.entry(location).or_default().insert(column, Mask::Counted);
        }
    }

    /// From two runs that differ only in when they begin. A clock that ticks between two requests looks like a count, in
    /// whatever format it is written, but no count moves with the time alone.
    pub(crate) fn learn_clocks(&mut self, states: [&State; 2]) {
        let counts = self.counts(states[0]).into_iter();
        let counts = counts.map(|((location, column), own)| ((location.clone(), column.clone()), own));
        let serials = self.possible_serials(states[0], states).into_iter();
        let columns = Vec::from_iter(counts.chain(serials.filter(|(_, own)| counters::are_successive(own))));
        for ((location, column), _) in columns {
            let [own, later] = states.map(|state| {
                let rows = self
                    .written_rows(state, &location.table)
                    .into_iter()
                    .filter(|(place, _)| *place == location);
                let mut all = numbers(&Vec::from_iter(rows.filter_map(|(_, mut row)| row.remove(&column))));
                all.sort_unstable();
                all
            });
            // A run with another number of rows says nothing: its requests may have come too late.
            if later.len() == own.len() && later != own {
                self.columns.entry(location).or_default().insert(column, Mask::New);
            }
        }
    }

    /// The new values of a `state` that only their shape keeps from being counted, where two `states` differ.
    fn possible_serials(&self, state: &State, states: [&State; 2]) -> BTreeMap<Column, Vec<String>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let differs = |table: &&Table| {
            table.source() != Source::Files && states[0].rows(table) != states[1].rows(table)
        };
        for (location, row) in state.tables().filter(differs).flat_map(|it| self.written_rows(state, it)) {
            for (name, value) in row.into_iter().filter(|cell| self.is_new(&location, cell)) {
                if may_be_a_serial_number(&value, self.now_s, &self.sent) {
                    all.entry((location.clone(), name)).or_default().push(value);
                }
            }
        }
        all.retain(|column, _| self.mask_of(column).is_none() && self.is_compared(column));
        all.values_mut().for_each(|values| values.sort());
        all
    }

    /// The long serial numbers that two rows share. No tokens follow each other, and an experiment rules out a clock.
    fn repeated_serial_numbers(&self, states: [&State; 2]) -> Vec<Change> {
        let mut wanted = self.possible_serials(states[1], states);
        wanted.retain(|_, values| counters::are_successive(values));
        let got = if wanted.is_empty() { BTreeMap::new() } else { self.possible_serials(states[0], states) };
        let is_repeated = |(column, usual): &(Column, Vec<String>)| {
            got.get(column).is_some_and(|own| own.len() == usual.len() && has_more_repetitions(own, usual))
        };
        wanted
            .into_iter()
            .filter(is_repeated)
            .map(|((location, name), _)| repeated(&location, &name))
            .collect()
    }

    pub(super) fn counted_columns(&self) -> impl Iterator<Item = (&Location, &String)> {
        self.columns.iter().flat_map(|(location, columns)| {
            columns.iter().filter(|(_, mask)| mask.counts()).map(move |(column, _)| (location, column))
        })
    }

    fn is_guessed(&self, (location, column): (&Location, &String)) -> bool {
        self.columns[location][column] == Mask::Guessed && !self.is_declared_an_id(location, column)
    }

    pub(super) fn is_declared_an_id(&self, location: &Location, column: &str) -> bool {
        !location.is_a_list() && self.declared_ids.contains(&(location.table.clone(), column.to_owned()))
    }

    /// The stored numbers that differ where an id is only guessed, and no other stored table bears that out.
    fn refuted_guesses(
        &self,
        [got, wanted]: [&Counts<'_>; 2],
        changes: &[Change],
        guesses: &Guesses<'_>,
    ) -> BTreeSet<(u64, u64)> {
        let Guesses::Doubted { may_be_a_counter } = guesses else { return BTreeSet::new() };
        let (mut guessed, mut witnesses) = (Vec::new(), Vec::new());
        for (key @ (location, _), own) in got.iter().filter(|(key, _)| key.0.source() == Source::Store) {
            let [own, usual] = [numbers(own), numbers(wanted.get(key).into_iter().flatten())];
            if self.is_guessed(*key) && own.len() == usual.len() {
                guessed.extend(own.iter().zip(&usual).map(|(own, usual)| (*location, *own, *usual)));
            }
            if !self.is_guessed(*key) || may_be_a_counter(location) {
                witnesses.push((*location, [own, usual]));
            }
        }
        for change in
            changes.iter().filter(|it| it.source() == Source::Store && may_be_a_counter(&it.location))
        {
            let values = |column| {
                [&change.got, &change.wanted].map(|row| numbers(row.iter().filter_map(|it| it.get(column))))
            };
            witnesses.extend(change.columns().into_iter().map(|column| (&change.location, values(column))));
        }
        let is_refuted = |(location, own, usual): &(&Location, u64, u64)| {
            let bears_it_out = |(other, [got, wanted]): &(&Location, [Vec<u64>; 2])| {
                let is_further_ahead = usual < own && got.iter().any(|number| number > own);
                other.table != location.table
                    && wanted.contains(usual)
                    && (got.contains(own) || is_further_ahead)
            };
            own != usual && !witnesses.iter().any(bears_it_out)
        };
        guessed.into_iter().filter(is_refuted).map(|(_, own, usual)| (own, usual)).collect()
    }

    fn counts(&self, state: &State) -> Counts<'_> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        let has_counters =
            |table: &&Table| self.counted_columns().any(|(location, _)| location.table == **table);
        for (location, mut row) in state.tables().filter(has_counters).flat_map(|table| state.flat(table)) {
            let Some((location, columns)) =
                self.columns.get_key_value(&location).filter(|_| !self.unchecked.contains(&location))
            else {
                continue;
            };
            for (column, _) in columns.iter().filter(|it| it.1.counts() && !self.is_ignored(location, it.0)) {
                let cell = row
                    .remove_entry(column)
                    .filter(|it| self.is_new(location, it) && !self.is_reused(location, it));
                all.entry((location, column)).or_default().extend(cell.map(|it| it.1));
            }
        }
        all.values_mut()
            .for_each(|values| values.sort_by_cached_key(|it| counters::split(it).map(|it| it.1)));
        all
    }

    /// Adds that two rows share a number, and takes away what follows from ids that were used up.
    pub(super) fn account_for_counters(
        &self,
        changes: &mut Vec<Change>,
        states: [&State; 2],
        guesses: &Guesses<'_>,
    ) {
        let ([got, wanted], mut renumbering) = (states.map(|it| self.counts(it)), BTreeSet::new());
        let (mut found, mut quantities) = (self.repeated_serial_numbers(states), Vec::new());
        let refuted = self.refuted_guesses([&got, &wanted], changes, guesses);
        for (key @ (location, column), own) in &got {
            let Some(usual) = wanted.get(key).filter(|it| it.len() == own.len() && *it != own) else {
                continue;
            };
            let row = |value: &str| Some(Row::from([((*column).clone(), value.to_owned())]));
            if has_more_repetitions(own, usual) {
                found.push(repeated(location, column));
                continue;
            }
            for (own, usual) in own.iter().zip(usual).filter(|(own, usual)| own != usual) {
                let Some(((prefix, number), (_, expected))) =
                    counters::split(own).zip(counters::split(usual))
                else {
                    continue;
                };
                if self.is_guessed(*key) && refuted.contains(&(number, expected)) {
                    quantities.push(Change::new(location, row(own), row(usual)));
                    continue;
                }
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
        changes.extend(found.into_iter().chain(quantities));
    }

    /// The ids of the new rows of two states, in the columns in which those are as many but not the same.
    pub(crate) fn skipped_ids(&self, states: [&State; 2]) -> SkippedIds {
        let [got, wanted] = states.map(|state| self.counts(state));
        let numbers =
            |(own, usual): (&String, &String)| Some((counters::split(own)?.1, counters::split(usual)?.1));
        let mut skipped = SkippedIds::default();
        for (key @ (location, column), own) in &got {
            if let Some(usual) = wanted.get(key).filter(|usual| own.len() == usual.len() && own != *usual) {
                skipped.pairs.extend(own.iter().zip(usual).filter_map(numbers));
                skipped.columns.insert(((*location).clone(), (*column).clone()));
            }
        }
        skipped
    }
}
