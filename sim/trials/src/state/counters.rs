//! The columns that count their rows, as ids and order numbers do. A failed request may use up such a value, and two
//! racing ones may get theirs in either order.

use super::{Change, Location, State, Table};
use seedstorm_protocols::pattern::MASK;
use std::collections::{BTreeMap, BTreeSet};

/// How many rows a location has, and the values of each column.
#[derive(Default)]
pub(super) struct Summary {
    pub(super) rows: usize,
    pub(super) columns: BTreeMap<String, BTreeSet<String>>,
}

impl Summary {
    fn highest(&self, column: &str) -> Option<u64> {
        self.columns.get(column)?.iter().filter_map(|value| Some(split(value)?.1)).max()
    }
}

/// What stands before the last number of a value, and that number.
pub(crate) fn split(value: &str) -> Option<(&str, u64)> {
    let text = value.trim_matches('"');
    let end = text.rfind(|it: char| it.is_ascii_digit())? + 1;
    let prefix = text[..end].trim_end_matches(|it: char| it.is_ascii_digit());
    Some((prefix, text[prefix.len()..end].parse().ok()?))
}

/// Whether there are several values, which differ only in a last number that rises by one.
pub(super) fn are_successive(values: &[String]) -> bool {
    let Some(parts) = values.iter().map(|value| split(value)).collect::<Option<BTreeSet<_>>>() else {
        return false;
    };
    let mut pairs = parts.iter().zip(parts.iter().skip(1));
    parts.len() > 1 && pairs.all(|(one, next)| one.0 == next.0 && next.1 - one.1 == 1)
}

pub(super) fn summaries(state: &State, table: &Table) -> BTreeMap<Location, Summary> {
    let mut all = BTreeMap::<Location, Summary>::new();
    for (location, row) in state.flat(table) {
        let summary = all.entry(location).or_default();
        summary.rows += 1;
        row.into_iter()
            .for_each(|(column, value)| _ = summary.columns.entry(column).or_default().insert(value));
    }
    all
}

/// A column that seems to count its rows.
pub(super) struct Counter {
    pub(super) location: Location,
    pub(super) column: String,
    /// A second row has shown that.
    pub(super) is_proven: bool,
}

/// From the states before a request, after it, and after a second one like it. In a race, `with_a_rival` has those after
/// the rival and the request, and after the request, the rival and a second request. Its reply has `given` those values
/// to later steps. Times count too, so only values that are `plain` do.
pub(super) fn find(
    states: [&State; 3],
    with_a_rival: Option<[&State; 2]>,
    given: &[&str],
    is_plain: &dyn Fn(&Location, &str, &str) -> bool,
) -> Vec<Counter> {
    let (mut found, empty, none) = (Vec::new(), Summary::default(), BTreeSet::new());
    for table in states[1].tables().filter(|it| states[0].rows(it) != states[1].rows(it)) {
        let all = states.map(|state| summaries(state, table));
        let raced = with_a_rival.map(|both| both.map(|state| summaries(state, table))).unwrap_or_default();
        for location in all[1].keys() {
            let [before, once, twice] = all.each_ref().map(|it| it.get(location).unwrap_or(&empty));
            let [behind, later] = raced.each_ref().map(|it| it.get(location).unwrap_or(&empty));
            for column in once.columns.keys().filter(|_| once.rows > before.rows) {
                let values = [before, once, twice].map(|it| it.columns.get(column).unwrap_or(&none));
                let has_grown_again = twice.rows > once.rows;
                // In a single row, a quantity of 1 looks like the first id. Only an id rises with the number of rows.
                let stalls = |earlier: &Summary| {
                    later.rows > earlier.rows && later.highest(column) <= earlier.highest(column)
                };
                if values[1].iter().all(|it| is_plain(location, column, it))
                    && counts(values, has_grown_again, given) == Some(true)
                    && (has_grown_again || !stalls(once) && !stalls(behind))
                {
                    let is_proven = has_grown_again || later.rows > once.rows;
                    found.push(Counter { location: location.clone(), column: column.clone(), is_proven });
                }
            }
        }
    }
    found
}

/// A quantity changes in its row, and a count never does. If the second request has added no row, a count is known by
/// following the old values.
fn counts([old, once, twice]: [&BTreeSet<String>; 3], has_grown_again: bool, given: &[&str]) -> Option<bool> {
    let new: Vec<_> = twice.difference(old).map(|it| split(it)).collect::<Option<_>>()?;
    let (prefix, numbers) = (new.first()?.0, BTreeSet::from_iter(new.iter().map(|it| it.1)));
    let (first, last) = (*numbers.first()?, *numbers.last()?);
    let is_consecutive = last - first == new.len() as u64 - 1 && new.iter().all(|it| it.0 == prefix);
    let is_given = once.difference(old).all(|it| given.contains(&it.trim_matches('"')));
    let latest = old.iter().filter_map(|it| split(it)).map(|it| it.1).max().unwrap_or(0);
    let goes_on = match has_grown_again {
        true => twice.len() > once.len() && (is_consecutive || is_given),
        false => is_given || is_consecutive && first.checked_sub(1) == Some(latest),
    };
    Some(goes_on && once.len() > old.len() && old.is_subset(once) && once.is_subset(twice))
}

/// Whether two values differ only in numbers, and each of those by a pair of the `renumbering`.
pub(super) fn is_renumbered(values: [&str; 2], renumbering: &BTreeSet<(u64, u64)>) -> bool {
    differ_in_numbers(values, |pair| renumbering.contains(&pair))
}

fn differ_in_numbers(values: [&str; 2], is_allowed: impl Fn((u64, u64)) -> bool) -> bool {
    let [got, wanted] = values
        .map(|it| Vec::from_iter(it.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit())));
    let number = |digits: &[u8]| str::from_utf8(digits).ok()?.parse::<u64>().ok();
    let fits = |(one, other): (&&[u8], &&[u8])| {
        one == other || number(one).zip(number(other)).is_some_and(&is_allowed)
    };
    got.len() == wanted.len() && got.iter().zip(&wanted).all(fits)
}

/// The ids of the new rows of a scene that has skipped some, each with the id of the same rank in a reference run.
#[derive(Default)]
pub(crate) struct SkippedIds {
    pub(super) pairs: BTreeSet<(u64, u64)>,
    pub(super) columns: BTreeSet<(Location, String)>,
}

impl SkippedIds {
    pub(crate) fn are_in(&self, location: &Location) -> bool {
        self.columns.iter().any(|(own, _)| own == location)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pairs.is_empty()
    }

    /// Whether two links name the entry of the same rank.
    pub(crate) fn lead_alike(&self, links: [&str; 2]) -> bool {
        is_renumbered(links, &self.pairs)
    }

    /// Whether two values differ only in these ids, of whatever rank. A mask may cover one of them: a page that lists
    /// the ids of two tables may have the other among its old values.
    pub(crate) fn explain(&self, [got, wanted]: [&str; 2]) -> bool {
        let is_own = |id: u64| self.pairs.iter().any(|pair| pair.0 == id);
        let is_usual = |id: u64| self.pairs.iter().any(|pair| pair.1 == id);
        got == MASK && split(wanted).is_some_and(|it| is_usual(it.1))
            || wanted == MASK && split(got).is_some_and(|it| is_own(it.1))
            || differ_in_numbers([got, wanted], |(own, usual)| is_own(own) && is_usual(usual))
    }

    /// Whether other numbers are as far ahead as one of the ids, as the counter that gives them is.
    pub(crate) fn may_come_from(&self, change: &Change) -> bool {
        let is_as_far_ahead = |values: [&str; 2]| {
            let [Some((_, got)), Some((_, wanted))] = values.map(split) else { return false };
            got > wanted
                && self.pairs.iter().any(|(own, usual)| own.checked_sub(*usual) == Some(got - wanted))
        };
        let is_an_id = |column: &String| self.columns.contains(&(change.location.clone(), column.clone()));
        change.is_only_in(is_as_far_ahead) && !change.columns().into_iter().any(is_an_id)
    }
}
