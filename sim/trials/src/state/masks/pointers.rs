//! The ids of new rows are masked, but a value that refers to one of them still has to point to the same row.
//!
//! This is for those that no store declares as foreign keys. Where all tables count from 1, most ids equal each other by
//! chance. So a number is suspected only if it follows its row when the two requests of a race change places, or if two
//! rows share it, as no ids do. A rank or a version may do that too. So unless the number is proven to be a pointer, only a
//! read that follows it can show damage.

use super::{Mask, Masks};
use crate::state::shapes::{is_a_token, steady};
use crate::state::{Change, Location, Row, Source, State, counters};
use std::collections::{BTreeMap, BTreeSet};

/// In place of a masked value that refers to the wrong row.
pub(crate) const MISDIRECTED: &str = "the id of another row";

pub(crate) type Column = (Location, String);

/// Masked rows, each with how many values point to it.
type Targets<'r> = Vec<(&'r Row, usize)>;

fn are_tokens(values: &[String]) -> bool {
    values.iter().all(|value| value.parse::<u64>().is_err())
}

/// Says that a column points to the wrong row, unless its rows differ anyway.
pub(super) fn add_misdirected(changes: &mut Vec<Change>, (location, column): &Column) {
    if changes.iter().all(|change| change.location != *location) {
        let row = |words: &str| Some(Row::from([(column.clone(), words.to_owned())]));
        changes.push(Change::new(location, row(MISDIRECTED), row("the id of its own row")));
    }
}

/// What the new and changed rows of a state have in them.
#[derive(Default)]
pub(crate) struct Ids {
    /// For each stored column of masked values that tell several rows apart, the row of each.
    keys: BTreeMap<Column, BTreeMap<String, Row>>,
    /// The new whole numbers and tokens of each column, sorted.
    values: BTreeMap<Column, Vec<String>>,
}

impl Ids {
    /// `None` if a value of the `pointers` is not in the `key` column.
    fn targets<'c>(
        &self,
        pointers: impl IntoIterator<Item = &'c Column>,
        key: &Column,
    ) -> Option<Targets<'_>> {
        let mut counts = BTreeMap::from_iter(self.keys.get(key)?.iter().map(|(id, row)| (id, (row, 0))));
        for pointer in pointers {
            for value in self.values.get(pointer)? {
                counts.get_mut(value)?.1 += 1;
            }
        }
        let mut targets = Vec::from_iter(counts.into_values());
        targets.sort();
        Some(targets)
    }

    /// Whether both states have the same rows, and as many `pointers` lead to them, but not to the same ones.
    fn point_elsewhere(&self, wanted: &Ids, pointers: &[&Column], key: &Column) -> bool {
        let [Some(own), Some(usual)] = [self, wanted].map(|ids| ids.targets(pointers.iter().copied(), key))
        else {
            return false;
        };
        let total = |targets: &Targets<'_>| targets.iter().map(|(_, count)| count).sum::<usize>();
        own != usual
            && total(&own) == total(&usual)
            && own.iter().map(|it| it.0).eq(usual.iter().map(|it| it.0))
    }

    /// The columns of reads that have the values of a `stored` one, both here and in the `wanted` state.
    pub(super) fn shown_like(&self, wanted: &Ids, stored: &Column) -> impl Iterator<Item = &Column> {
        self.values.keys().filter(move |column| {
            column.0.source().is_shown()
                && [self, wanted].iter().all(|ids| ids.values.get(*column) == ids.values.get(stored))
        })
    }

    /// Whether it is worth the run of the other order to tell pointers from chance.
    pub(crate) fn may_point_elsewhere(&self, wanted: &Ids) -> bool {
        let mut stored = self.values.keys().filter(|(location, _)| location.source() == Source::Store);
        stored.any(|pointer| self.keys.keys().any(|key| self.point_elsewhere(wanted, &[pointer], key)))
    }
}

impl Masks {
    pub(crate) fn ids(&self, state: &State) -> Ids {
        let (mut ids, mut keys) = (Ids::default(), BTreeMap::<Column, Vec<_>>::new());
        for (location, row) in state.tables().flat_map(|table| self.written_rows(state, table)) {
            for cell in row.clone().into_iter().filter(|cell| self.is_new(&location, cell)) {
                let (column, text) = ((location.clone(), cell.0.clone()), cell.1.trim_matches('"'));
                let is_drawn = is_a_token(&cell.1, self.now_s) && !self.sent.contains(text);
                let number = counters::split(text).filter(|_| steady(&cell.1, self.now_s, "") == cell.1);
                let id = if is_drawn { Some(text.to_owned()) } else { number.map(|it| it.1.to_string()) };
                let Some(id) = id.filter(|_| self.is_compared(&column)) else { continue };
                if location.source() == Source::Store && (is_drawn || self.mask_of(&column).is_some()) {
                    let masked = self.masked(&location, row.clone());
                    keys.entry(column.clone()).or_default().push((id.clone(), masked));
                }
                if id == text {
                    ids.values.entry(column).or_default().push(id);
                }
            }
        }
        ids.values.values_mut().for_each(|values| values.sort());
        for (column, rows) in keys.into_iter().filter(|(_, rows)| rows.len() > 1) {
            let (count, by_id) = (rows.len(), BTreeMap::from_iter(rows));
            ids.keys.extend((by_id.len() == count).then_some((column, by_id)));
        }
        ids
    }

    pub(super) fn mask_of(&self, (location, column): &Column) -> Option<Mask> {
        self.columns.get(location)?.get(column).copied()
    }

    fn has_moved(&self, (location, column): &Column) -> bool {
        self.is_noise(location, column)
    }

    pub(super) fn is_compared(&self, column @ (location, name): &Column) -> bool {
        self.mask_of(column) != Some(Mask::Whole)
            && !self.is_ignored(location, name)
            && !self.unchecked.contains(location)
    }

    /// The columns that point to the rows of a `key` in the `wanted` order and in the `reversed` one.
    fn pointers_to<'i>(&self, key: &Column, [got, wanted, reversed]: [&'i Ids; 3]) -> Vec<&'i Column> {
        let is_a_pointer = |(column, values): &(&Column, &Vec<String>)| {
            let Some(targets) = wanted.targets([*column], key) else { return false };
            if are_tokens(values) {
                return true;
            }
            let distinct = |values: &[String]| BTreeSet::from_iter(values).len();
            let has_followed = reversed.values.get(*column) != Some(values);
            let is_shared = got.values.get(*column).is_some_and(|own| distinct(own) < distinct(values));
            // If ids have moved in an experiment, what points to them has too.
            let has_stayed_behind = self.has_moved(key) && !self.has_moved(column);
            (has_followed || is_shared)
                && !has_stayed_behind
                && reversed.targets([*column], key) == Some(targets)
        };
        wanted.values.iter().filter(is_a_pointer).map(|(column, _)| column).collect()
    }

    /// Adds a change for each column that points to the wrong row, and has none yet. It takes the ids after a race,
    /// after a serial order, and after the reverse of that.
    pub(crate) fn add_wrong_pointers(&self, changes: &mut Vec<Change>, ids @ [got, wanted, _]: [&Ids; 3]) {
        // A column may follow several keys by chance, and only has to be right for one.
        let mut is_wrong = BTreeMap::<&Column, bool>::new();
        for key in wanted.keys.keys() {
            let mut pointers = self.pointers_to(key, ids);
            pointers.retain(|pointer| *pointer != key);
            // Two columns that have swapped their values may share a counter instead.
            let stored = Vec::from_iter(pointers.iter().copied().filter(|it| it.0.source() == Source::Store));
            let is_damaged = got.point_elsewhere(wanted, &stored, key);
            let is_proven = stored.iter().any(|pointer @ (location, column)| {
                are_tokens(&wanted.values[pointer])
                    || self.has_moved(key)
                    || self.is_declared_an_id(location, column)
            });
            for pointer in pointers.into_iter().filter(|_| got.keys.contains_key(key)) {
                *is_wrong.entry(pointer).or_insert(true) &= is_damaged
                    && (is_proven || stored.contains(&pointer))
                    && got.point_elsewhere(wanted, &[pointer], key);
            }
        }
        for (pointer, _) in is_wrong.into_iter().filter(|(_, is_wrong)| *is_wrong) {
            add_misdirected(changes, pointer);
        }
    }
}
