//! The difference between two states, without what two runs of the same requests disagree on.

use super::rows::{Row, flatten};
use super::shapes::{MASK, is_id, is_measured, is_serial, steady};
use super::{Source, State};
use std::collections::{BTreeMap, BTreeSet};

/// A row is paired with the nearest among so many others.
const MOST_CANDIDATES: usize = 50;
const EMPTY: [&str; 4] = ["null", "\"\"", "0", "false"];

/// A table, or a list inside its rows.
pub(crate) type Place = (Source, String);

/// How much of a column is masked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mask {
    /// Empty values stay, and those that it had before the step.
    New,
    Whole,
}

/// A row that only one state has, or that differs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Change {
    pub(crate) place: Place,
    pub(crate) got: Option<Row>,
    pub(crate) wanted: Option<Row>,
}

impl Change {
    /// Whether both states have the row, and `holds` for each column that differs, with either value.
    pub(crate) fn is_only_in(&self, holds: impl Fn(&str, &str) -> bool) -> bool {
        let fits = |column: &&String| {
            self.got
                .iter()
                .chain(&self.wanted)
                .all(|row| row.get(*column).is_some_and(|it| holds(column, it)))
        };
        self.got.is_some() && self.wanted.is_some() && self.columns().iter().all(fits)
    }

    /// Those that differ, if both states have the row.
    pub(crate) fn columns(&self) -> BTreeSet<&String> {
        self.got.iter().zip(&self.wanted).flat_map(|(got, wanted)| differing(got, wanted)).collect()
    }
}

fn differing<'r>(one: &'r Row, other: &'r Row) -> impl Iterator<Item = &'r String> {
    one.keys().chain(other.keys()).filter(|column| one.get(*column) != other.get(*column))
}

/// What each of two multisets has more of.
fn surplus<T: Ord + Clone>(sides: [impl IntoIterator<Item = T>; 2]) -> [Vec<T>; 2] {
    let mut counts = BTreeMap::<T, isize>::new();
    for (side, sign) in sides.into_iter().zip([1, -1]) {
        side.into_iter().for_each(|item| *counts.entry(item).or_default() += sign);
    }
    [1, -1]
        .map(|sign| counts.iter().flat_map(|(item, count)| (0..count * sign).map(|_| item.clone())).collect())
}

fn place((source, table): (Source, &str), list: &str) -> Place {
    (source, format!("{table} {list}").trim_end().to_owned())
}

#[derive(Clone, Default)]
pub(crate) struct Masks {
    now_s: f64,
    sent: String,
    /// What the file does not want compared.
    ignored: Vec<String>,
    /// The columns and values of the state before the step.
    old: BTreeMap<Place, BTreeSet<(String, String)>>,
    columns: BTreeMap<Place, BTreeMap<String, Mask>>,
    /// Reference runs disagree on how many rows these have.
    unchecked: BTreeSet<Place>,
}

impl Masks {
    pub(crate) fn new(before: &State, now_ms: u64) -> Self {
        let mut masks = Masks { now_s: now_ms as f64 / 1e3, ..Masks::default() };
        for table in before.tables() {
            for (list, row) in before.rows(table).iter().flat_map(|row| flatten(row)) {
                masks.old.entry(place(table, &list)).or_default().extend(row);
            }
        }
        masks
    }

    /// What a request has in it is not random, however it looks.
    pub(crate) fn note_sent(&mut self, text: &str) {
        self.sent.push_str(text);
    }

    pub(crate) fn ignore(&mut self, names: &[String]) {
        self.ignored.extend_from_slice(names);
    }

    /// A name stands for all that is inside it.
    fn is_ignored(&self, table: &str, column: &str) -> bool {
        let is_inside = |rest: &str| rest.is_empty() || rest.starts_with([' ', '.', '[']);
        self.ignored.iter().any(|name| format!("{table} {column}").strip_prefix(name).is_some_and(is_inside))
    }

    fn masked(&self, place: &Place, row: Row) -> Row {
        let (old, masks) = (self.old.get(place), self.columns.get(place));
        let mask = |cell: (String, String)| {
            let is_new = || !EMPTY.contains(&&*cell.1) && old.is_none_or(|old| !old.contains(&cell));
            let is_counted = || {
                is_id(if cell.0.is_empty() { &place.1 } else { &cell.0 })
                    && (cell.1.trim_matches('"').parse::<u64>().is_ok()
                        || !self.sent.contains(cell.1.trim_matches('"')))
            };
            let value =
                match (masks.and_then(|masks| masks.get(&cell.0)), steady(&cell.1, self.now_s, &self.sent)) {
                    (Some(Mask::Whole), _) => return None,
                    _ if self.is_ignored(&place.1, &cell.0) => return None,
                    _ if is_measured(&cell.0, &cell.1, &self.sent) => MASK.to_owned(),
                    (mask, value) if (mask.is_some() || is_counted()) && (value != cell.1 || is_new()) => {
                        MASK.to_owned()
                    }
                    (_, value) => value,
                };
            Some((cell.0, value))
        };
        row.into_iter().filter_map(mask).collect()
    }

    /// The rows that only the one state has, and only the other.
    fn unmatched(&self, states: [&State; 2]) -> BTreeMap<Place, [Vec<Row>; 2]> {
        let mut all = BTreeMap::<Place, [Vec<Row>; 2]>::new();
        for table in BTreeSet::from_iter(states.iter().flat_map(|state| state.tables())) {
            let [one, other] = states.map(|state| state.rows(table));
            // A step that has failed has given no id, so a read that needs it could not be sent.
            let is_unsent = table.0 == Source::Read && one.len() != other.len();
            if one == other || is_unsent || states.iter().any(|state| state.hides(table)) {
                continue;
            }
            let rows = surplus([one, other]).map(|rows| {
                let flat = rows
                    .into_iter()
                    .flat_map(|row| flatten(row))
                    .map(|(list, row)| (place(table, &list), row));
                flat.filter(|(place, _)| !self.unchecked.contains(place) && !self.is_ignored(&place.1, ""))
                    .map(|(place, row)| (self.masked(&place, row), place))
            });
            for (side, rows) in surplus(rows).into_iter().enumerate() {
                rows.into_iter().for_each(|(row, place)| all.entry(place).or_default()[side].push(row));
            }
        }
        all
    }

    /// Masks as little as makes two reference runs of the same requests equal.
    pub(crate) fn learn(&mut self, states: [&State; 2]) {
        for mask in [Mask::New, Mask::Whole] {
            for (place, rows) in
                self.unmatched(states).into_iter().filter(|(_, [one, other])| one.len() == other.len())
            {
                let cells = surplus(rows.map(|rows| rows.into_iter().flatten())).concat();
                self.columns
                    .entry(place)
                    .or_default()
                    .extend(cells.into_iter().map(|(column, _)| (column, mask)));
            }
        }
        let rest = self.unmatched(states).into_keys();
        self.unchecked.extend(rest);
    }

    pub(crate) fn difference(&self, got: &State, wanted: &State) -> Vec<Change> {
        let mut changes = Vec::new();
        for (place, [mut more, mut less]) in self.unmatched([got, wanted]) {
            let nearest = |row: &Row, others: &[Row]| {
                others.iter().take(MOST_CANDIDATES).map(|other| differing(row, other).count()).zip(0..).min()
            };
            more.sort_by_cached_key(|row| nearest(row, &less));
            for row in more {
                let wanted = nearest(&row, &less).map(|(_, index)| less.remove(index));
                changes.push(Change { place: place.clone(), got: Some(row), wanted });
            }
            changes.extend(less.into_iter().map(|row| Change {
                place: place.clone(),
                got: None,
                wanted: Some(row),
            }));
        }
        let repeated =
            self.repeats(got, wanted).filter(|it| changes.iter().all(|other| other.place != it.place));
        changes.extend(Vec::from_iter(repeated));
        changes
    }

    /// Two invoices must not have one number, even if that is masked.
    fn repeats(&self, got: &State, wanted: &State) -> impl Iterator<Item = Change> {
        let repeated = |state: &State, table| {
            let (mut seen, mut all) = (BTreeSet::new(), BTreeSet::new());
            for (list, row) in state.rows(table).iter().flat_map(|row| flatten(row)) {
                let cells = row
                    .into_iter()
                    .filter(|(column, value)| is_serial(column, value) && !EMPTY.contains(&value.as_str()));
                all.extend(
                    cells
                        .filter(|cell| !seen.insert((list.clone(), cell.clone())))
                        .map(|(column, _)| (place(table, &list), column)),
                );
            }
            all
        };
        let tables = got
            .tables()
            .filter(|it| got.rows(*it) != wanted.rows(*it) && got.rows(*it).len() == wanted.rows(*it).len());
        let found = tables.flat_map(move |table| &repeated(got, table) - &repeated(wanted, table));
        let is_compared = |(place, column): &(Place, String)| {
            !self.unchecked.contains(place)
                && !self.is_ignored(&place.1, column)
                && self.columns.get(place).and_then(|it| it.get(column)) != Some(&Mask::Whole)
        };
        found.filter(is_compared).map(|(place, column)| {
            let [got, wanted] = ["the same in two rows", "distinct"]
                .map(|it| Some(Row::from([(column.clone(), it.to_owned())])));
            Change { place, got, wanted }
        })
    }

    /// The columns that it has learned to mask.
    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        let tables = self.columns.iter().filter(|(place, _)| place.0 != Source::Files);
        tables.flat_map(|((_, table), columns)| {
            columns.keys().map(move |column| format!("{table} {column}").trim_end().to_owned())
        })
    }

    pub(crate) fn unchecked(&self) -> impl Iterator<Item = &str> {
        self.unchecked.iter().filter(|place| place.0 != Source::Files).map(|place| place.1.as_str())
    }
}
