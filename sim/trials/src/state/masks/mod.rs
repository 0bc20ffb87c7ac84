//! The difference between two states, without what two runs of the same requests disagree on.

mod counts;
mod deadlines;
mod foreign_keys;
mod graph;
mod order;
mod pointers;
mod reuse;
mod shown_ids;
mod totals;

use super::change::{Change, differing, is_empty_value};
use super::rows::{Row, flatten};
use super::shapes::{Shape, is_a_date, is_a_token, shape_of, steady};
use super::{Location, Source, State, Table};
use crate::rehearsal::Touch;
pub(crate) use counts::Guesses;
pub(crate) use deadlines::{Deadline, precision_s};
pub(crate) use foreign_keys::ForeignKeys;
use order::ORDER;
pub(crate) use order::Permutation;
pub(crate) use pointers::MISDIRECTED;
use seedstorm_protocols::exact_json;
use seedstorm_protocols::pattern::MASK;
pub(crate) use shown_ids::Turns;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use totals::{Sums, Total};

/// In place of a masked value that has to be unique.
pub(crate) const REPEATED: &str = "the same in two rows";
/// A row is paired with the nearest among so many others.
const MOST_CANDIDATES: usize = 50;

/// How much of a column is masked.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Mask {
    /// Empty values stay, and those that it had before the step.
    New,
    /// The same, in a column that counts its rows. No two rows may share a value.
    Counted,
    /// As [`Mask::Counted`], but no experiment could add a second row. So it may be a quantity that looks like a first id.
    Guessed,
    Whole,
}

impl Mask {
    fn counts(self) -> bool {
        matches!(self, Mask::Counted | Mask::Guessed)
    }
}

/// The values of one shape in one column.
pub(crate) type Nominee = (Location, String, Shape);

/// As the report lists a column that is masked.
pub(crate) fn column_name(location: &Location, column: &str) -> String {
    format!("{location} {column}").trim_end().to_owned()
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

/// How the second rows of a table differ from the first, in every detail.
pub(crate) fn touches(rows: [&[String]; 2]) -> BTreeSet<Touch> {
    if rows[0] == rows[1] {
        return BTreeSet::new();
    }
    let [gone, new] = surplus(rows);
    let cells = |rows: Vec<&String>| {
        let parsed =
            rows.into_iter().filter_map(|row| exact_json::parse(row)?.as_object_mut().map(std::mem::take));
        Vec::from_iter(parsed.flatten().map(|(column, value)| (column, exact_json::to_string(&value))))
    };
    match new.len().cmp(&gone.len()) {
        std::cmp::Ordering::Greater => [Touch::Added].into(),
        std::cmp::Ordering::Less => [Touch::Removed].into(),
        std::cmp::Ordering::Equal => {
            surplus([gone, new].map(cells)).into_iter().flatten().map(|it| Touch::Updated(it.0)).collect()
        }
    }
}

#[derive(Clone, Default)]
pub(crate) struct Masks {
    now_s: f64,
    /// A job that is retried ends hours later, so no new time is compared.
    pub(crate) are_times_free: bool,
    /// The order of a list counts in a reply too, and not only in a store.
    pub(crate) are_replies_ordered: bool,
    sent: String,
    /// What the file does not want compared.
    ignored: Vec<String>,
    /// The state before the step, and its columns and values.
    before: Rc<State>,
    old: Rc<BTreeMap<Location, BTreeSet<(String, String)>>>,
    /// How many rows each location had then, and what its numbers added up to.
    old_sizes: Rc<BTreeMap<Location, usize>>,
    old_sums: Rc<Sums>,
    /// An experiment has shown that these are data, whatever they look like.
    pub(crate) exact: BTreeSet<Nominee>,
    /// An experiment has shown that each request extends these.
    pub(crate) deadlines: BTreeSet<Deadline>,
    /// Each with whether all reference runs have agreed with it.
    totals: BTreeMap<Total, bool>,
    columns: BTreeMap<Location, BTreeMap<String, Mask>>,
    /// The columns that their store declares as ids.
    pub(crate) declared_ids: Rc<BTreeSet<(Table, String)>>,
    pub(crate) foreign_keys: Rc<ForeignKeys>,
    /// The id that a new row gets with and without the deletion of another, in each column that has it.
    reused: BTreeMap<Location, BTreeSet<(String, String)>>,
    /// Reference runs disagree on how many rows these have.
    unchecked: BTreeSet<Location>,
}

impl Masks {
    pub(crate) fn new(before: &State, now_ms: u64) -> Self {
        let (mut old, mut old_sizes) = (BTreeMap::<_, BTreeSet<_>>::new(), BTreeMap::new());
        for (location, row) in before.tables().flat_map(|table| before.flat(table)) {
            *old_sizes.entry(location.clone()).or_default() += 1;
            old.entry(location).or_default().extend(row);
        }
        let masks = Masks {
            now_s: now_ms as f64 / 1e3,
            before: before.clone().into(),
            old: old.into(),
            old_sizes: old_sizes.into(),
            ..Masks::default()
        };
        Masks { old_sums: masks.sums(before).into(), ..masks }
    }

    /// The new values of a state that are masked for their shapes, and may be data all the same. A token in a new row is
    /// left out unless it is a number: it is a key as a rule, and only a restart would show that it is drawn.
    pub(crate) fn nominees(&self, state: &State) -> BTreeMap<Nominee, BTreeSet<String>> {
        let mut all = BTreeMap::<_, BTreeSet<_>>::new();
        for table in state.tables().filter(|table| table.source() != Source::Files) {
            let (rows, mut sizes) = (Vec::from_iter(state.flat(table)), BTreeMap::<_, usize>::new());
            rows.iter().for_each(|(location, _)| *sizes.entry(location.clone()).or_default() += 1);
            for (location, row) in rows {
                let has_new_rows = sizes.get(&location) > self.old_sizes.get(&location);
                for (column, value) in row.into_iter().filter(|cell| self.is_new(&location, cell)) {
                    let may_be_a_key = has_new_rows && value.contains(char::is_alphabetic);
                    if let Some(shape) = shape_of(&value, self.now_s, &self.sent)
                        && (shape == Shape::Time || !may_be_a_key)
                    {
                        all.entry((location.clone(), column, shape)).or_default().insert(value);
                    }
                }
            }
        }
        all
    }

    fn is_exact(&self, location: &Location, column: &str, value: &str) -> bool {
        let is_it = |(own_location, own_column, shape): &Nominee| {
            own_column == column
                && own_location == location
                && shape_of(value, self.now_s, &self.sent) == Some(*shape)
        };
        self.exact.iter().any(is_it)
    }

    /// What a request has in it is not random, however it looks.
    pub(crate) fn note_sent(&mut self, text: &str) {
        self.sent.push_str(text);
    }

    /// Whether each column that differs has values that nobody has drawn: a request has sent one in a field of that name,
    /// and the other too, unless the column had it before.
    pub(crate) fn is_typed(&self, change: &Change) -> bool {
        let sent = self.sent.replace("\": ", "\":").replace('}', ",");
        let is_typed = |column: &String| {
            let name = column.rsplit('.').next().unwrap_or(column);
            let is_sent = |value: &String| {
                let in_a_form = format!("{name}={}", value.trim_matches('"').replace(' ', "+"));
                sent.contains(&format!("\"{name}\":{value},")) || sent.split('&').any(|it| it == in_a_form)
            };
            let values = Vec::from_iter(
                [&change.got, &change.wanted].into_iter().flatten().filter_map(|it| it.get(column)),
            );
            values.iter().any(|it| is_sent(it))
                && values
                    .iter()
                    .all(|it| is_sent(it) || !self.is_new(&change.location, &(column.clone(), (*it).clone())))
        };
        change.got.is_some() && change.wanted.is_some() && change.columns().into_iter().all(is_typed)
    }

    /// Whether each number that differs is above the wanted one, and in an old row above all that its column had. A time of
    /// waiting may be, but no total that has lost an update.
    pub(crate) fn is_above_all_others(&self, change: &Change, is_an_old_row: bool) -> bool {
        let number = |text: &String| {
            let mut words = text.split(|it: char| !it.is_ascii_digit() && it != '.');
            words.find_map(|it| it.parse::<f64>().ok()).unwrap_or_default()
        };
        let Some((got, wanted)) = change.got.as_ref().zip(change.wanted.as_ref()) else { return false };
        change.columns().into_iter().all(|column| {
            let old = self
                .old
                .get(&change.location)
                .into_iter()
                .flatten()
                .filter(|it| is_an_old_row && it.0 == *column)
                .map(|it| &it.1);
            got.get(column)
                .is_some_and(|got| old.chain(wanted.get(column)).all(|it| number(it) < number(got)))
        })
    }

    pub(crate) fn leave_out(&mut self, location: &Location, column: &str) {
        self.columns.entry(location.clone()).or_default().insert(column.to_owned(), Mask::Whole);
    }

    pub(crate) fn ignore(&mut self, names: &[String]) {
        self.ignored.extend_from_slice(names);
    }

    /// A name stands for all that is inside it.
    fn is_ignored(&self, location: &Location, column: &str) -> bool {
        let is_inside = |rest: &str| rest.is_empty() || rest.starts_with([' ', '.', '[']);
        // A report has `*` where the pattern of a key has `?`.
        let plain = |text: &str| text.replace('?', MASK);
        let fits = |name: &String| {
            plain(&format!("{location} {column}")).strip_prefix(&plain(name)).is_some_and(is_inside)
        };
        self.ignored.iter().any(fits)
    }

    fn old_size(&self, location: &Location) -> usize {
        self.old_sizes.get(location).copied().unwrap_or(0)
    }

    fn is_new(&self, location: &Location, cell: &(String, String)) -> bool {
        !is_empty_value(&cell.1) && self.old.get(location).is_none_or(|old| !old.contains(cell))
    }

    /// The rows of a `table` that the step has added or changed, each list entry as a row of its own.
    fn written_rows(&self, state: &State, table: &Table) -> Vec<(Location, Row)> {
        let rows = [state.rows(table), self.before.rows(table)];
        if rows[0] == rows[1] {
            return Vec::new();
        }
        let [written, _] = surplus(rows);
        let flat = written.into_iter().flat_map(|row| flatten(row));
        flat.map(|(list, row)| (Location::new(table, list), row)).collect()
    }

    fn masked(&self, location: &Location, row: Row) -> Row {
        let masks = self.columns.get(location);
        let mask = |cell: (String, String)| {
            let value =
                match (masks.and_then(|masks| masks.get(&cell.0)), steady(&cell.1, self.now_s, &self.sent)) {
                    (Some(Mask::Whole), _) => return None,
                    _ if self.is_ignored(location, &cell.0) => return None,
                    _ if self.is_reused(location, &cell) => MASK.to_owned(),
                    (Some(_), value) if value != cell.1 || self.is_new(location, &cell) => MASK.to_owned(),
                    (None, _) if self.is_exact(location, &cell.0, &cell.1) => cell.1,
                    (None, value)
                        if self.are_times_free
                            && is_a_date(&value)
                            && !self.sent.contains(cell.1.trim_matches('"'))
                            && self.is_new(location, &cell) =>
                    {
                        MASK.to_owned()
                    }
                    // A token that should have been replaced is not like a new one.
                    (None, value)
                        if value != cell.1
                            && !self.is_new(location, &cell)
                            && is_a_token(&cell.1, self.now_s) =>
                    {
                        cell.1
                    }
                    (_, value) => value,
                };
            Some((cell.0, value))
        };
        row.into_iter().filter_map(mask).collect()
    }

    /// The rows that only the one state has, and only the other.
    fn unmatched(&self, states: [&State; 2]) -> BTreeMap<Location, [Vec<Row>; 2]> {
        let mut all = BTreeMap::<Location, [Vec<Row>; 2]>::new();
        for table in BTreeSet::from_iter(states.iter().flat_map(|state| state.tables())) {
            let [one, other] = states.map(|state| state.rows(table));
            // A step that has failed has given no id, so a read that needs it could not be sent.
            let is_unsent = table.source() == Source::Read && one.len() != other.len();
            if one == other || is_unsent || states.iter().any(|state| state.hides(table)) {
                continue;
            }
            let rows = surplus([one, other]).map(|rows| {
                let flat = rows
                    .into_iter()
                    .flat_map(|row| flatten(row))
                    .map(|(list, row)| (Location::new(table, list), row));
                flat.filter(|(location, _)| {
                    !self.unchecked.contains(location) && !self.is_ignored(location, "")
                })
                .map(|(location, row)| (self.masked(&location, row), location))
            });
            for (side, rows) in surplus(rows).into_iter().enumerate() {
                rows.into_iter().for_each(|(row, location)| all.entry(location).or_default()[side].push(row));
            }
        }
        all
    }

    /// Masks as little as makes two reference runs of the same requests equal.
    pub(crate) fn learn(&mut self, states: [&State; 2]) {
        self.confirm_guesses(states);
        self.learn_with(&[Mask::New, Mask::Whole], states);
        self.learn_totals(states);
    }

    /// The same for two replies to one read with nothing in between, of which no value is worth keeping.
    pub(crate) fn learn_wholly(&mut self, states: [&State; 2]) {
        self.learn_with(&[Mask::Whole], states);
    }

    /// The same for a run that has taken longer. A duration may be zero, even if it is known to vary.
    pub(crate) fn learn_durations(&mut self, states: [&State; 2]) {
        let mut own = Masks { columns: BTreeMap::new(), ..self.clone() };
        own.learn_wholly(states);
        own.columns
            .into_iter()
            .for_each(|(location, columns)| self.columns.entry(location).or_default().extend(columns));
    }

    fn learn_with(&mut self, masks: &[Mask], states: [&State; 2]) {
        for mask in masks.iter().copied() {
            for (location, rows) in
                self.unmatched(states).into_iter().filter(|(_, [one, other])| one.len() == other.len())
            {
                let cells = surplus(rows.map(|rows| rows.into_iter().flatten())).concat();
                self.columns
                    .entry(location)
                    .or_default()
                    .extend(cells.into_iter().map(|(column, _)| (column, mask)));
            }
        }
        let rest = self.unmatched(states).into_keys();
        self.unchecked.extend(rest);
        for change in self.reorderings(states) {
            self.leave_out(&change.location, ORDER);
        }
    }

    pub(crate) fn difference(&self, got: &State, wanted: &State) -> Vec<Change> {
        self.compare([got, wanted], &Guesses::Trusted)
    }

    pub(crate) fn compare(&self, [got, wanted]: [&State; 2], guesses: &Guesses<'_>) -> Vec<Change> {
        let mut changes = Vec::new();
        for (location, [mut more, mut less]) in self.unmatched([got, wanted]) {
            let nearest = |row: &Row, others: &[Row]| {
                others.iter().take(MOST_CANDIDATES).map(|other| differing(row, other).count()).zip(0..).min()
            };
            more.sort_by_cached_key(|row| nearest(row, &less));
            for row in more {
                let wanted = nearest(&row, &less).map(|(_, index)| less.remove(index));
                changes.push(Change::new(&location, Some(row), wanted));
            }
            changes.extend(less.into_iter().map(|row| Change::new(&location, None, Some(row))));
        }
        self.account_for_counters(&mut changes, [got, wanted], guesses);
        changes.extend(self.wrong_totals([got, wanted]));
        changes.extend(self.reorderings([got, wanted]));
        changes
    }

    /// The columns that it has learned to mask.
    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        let tables = self.columns.iter().filter(|(location, _)| location.source() != Source::Files);
        let reused = self
            .reused
            .iter()
            .flat_map(|(location, cells)| cells.iter().map(move |(column, _)| column_name(location, column)));
        tables
            .flat_map(|(location, columns)| columns.keys().map(move |column| column_name(location, column)))
            .chain(reused)
    }

    /// The columns in which two states differ, and only the shapes of the values have hidden that.
    pub(crate) fn hidden_by_shapes(&self, states: [&State; 2]) -> BTreeSet<String> {
        let mut columns = BTreeMap::<_, [Vec<String>; 2]>::new();
        for table in states[0].tables().filter(|table| table.source() != Source::Files) {
            for (side, rows) in surplus(states.map(|state| state.rows(table))).into_iter().enumerate() {
                for (list, row) in rows.into_iter().flat_map(|row| flatten(row)) {
                    for (column, value) in row {
                        columns.entry((Location::new(table, list.clone()), column)).or_default()[side]
                            .push(value);
                    }
                }
            }
        }
        let is_hidden = |(location, column): &(Location, String), values: [Vec<String>; 2]| {
            let values = surplus(values);
            let masked = |value: &String| self.masked(location, Row::from([(column.clone(), value.clone())]));
            !values[0].is_empty()
                && !self.is_ignored(location, column)
                && surplus(values.each_ref().map(|side| side.iter().map(masked))).iter().all(Vec::is_empty)
        };
        let hidden = columns.into_iter().filter_map(|(key, values)| is_hidden(&key, values).then_some(key));
        hidden.map(|(location, column)| column_name(&location, &column)).collect()
    }

    /// The columns that it takes for noise, each with whether that holds for empty and old values too.
    pub(crate) fn noise(&self) -> impl Iterator<Item = (String, bool)> {
        self.columns.iter().flat_map(|(location, columns)| {
            let noisy = columns.iter().filter(|(_, mask)| !mask.counts());
            noisy.map(move |(column, mask)| (column_name(location, column), *mask == Mask::Whole))
        })
    }

    /// Whether equal runs have disagreed on the new values of a column.
    pub(crate) fn is_noise(&self, location: &Location, column: &str) -> bool {
        self.columns.get(location).and_then(|masks| masks.get(column)) == Some(&Mask::New)
    }

    /// The [noise](Self::noise) that would explain a change. None explains a whole row.
    pub(crate) fn noise_for(&self, change: &Change) -> Option<Vec<(String, bool)>> {
        let rows = [change.got.as_ref()?, change.wanted.as_ref()?];
        let needed = |column: &String| {
            let values = [rows[0].get(column)?, rows[1].get(column)?];
            let are_new =
                values.iter().all(|it| self.is_new(&change.location, &(column.clone(), (*it).clone())));
            Some((column_name(&change.location, column), !are_new))
        };
        change.columns().into_iter().map(needed).collect()
    }

    pub(crate) fn unchecked(&self) -> impl Iterator<Item = String> {
        self.unchecked.iter().filter(|location| location.source() != Source::Files).map(Location::to_string)
    }
}
