//! The columns that count their rows, as ids and order numbers do. A failed request may use up such a value, and two
//! racing ones may get theirs in either order.

use super::{Location, State, Table};
use std::collections::{BTreeMap, BTreeSet};

/// How many rows a location has, and the values of each column.
#[derive(Default)]
struct Summary {
    rows: usize,
    columns: BTreeMap<String, BTreeSet<String>>,
}

/// What stands before the last number of a value, and that number.
pub(crate) fn split(value: &str) -> Option<(&str, u64)> {
    let text = value.trim_matches('"');
    let end = text.rfind(|it: char| it.is_ascii_digit())? + 1;
    let prefix = text[..end].trim_end_matches(|it: char| it.is_ascii_digit());
    Some((prefix, text[prefix.len()..end].parse().ok()?))
}

fn summaries(state: &State, table: &Table) -> BTreeMap<Location, Summary> {
    let mut all = BTreeMap::<Location, Summary>::new();
    for (location, row) in state.flat(table) {
        let summary = all.entry(location).or_default();
        summary.rows += 1;
        row.into_iter()
            .for_each(|(column, value)| _ = summary.columns.entry(column).or_default().insert(value));
    }
    all
}

/// From the states before a request, after it, and after a second one like it. Its reply has `given` those values to
/// later steps. Times count too, so only values that are `plain` do.
pub(super) fn find(
    states: [&State; 3],
    given: &[&str],
    is_plain: &dyn Fn(&Location, &str, &str) -> bool,
) -> Vec<(Location, String)> {
    let (mut found, empty, none) = (Vec::new(), Summary::default(), BTreeSet::new());
    for table in states[1].tables().filter(|it| states[0].rows(it) != states[1].rows(it)) {
        let all = states.map(|state| summaries(state, table));
        for location in all[1].keys() {
            let [before, once, twice] = all.each_ref().map(|it| it.get(location).unwrap_or(&empty));
            for column in once.columns.keys().filter(|_| once.rows > before.rows) {
                let values = [before, once, twice].map(|it| it.columns.get(column).unwrap_or(&none));
                if values[1].iter().all(|it| is_plain(location, column, it))
                    && counts(values, twice.rows > once.rows, given) == Some(true)
                {
                    found.push((location.clone(), column.clone()));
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
pub(crate) fn is_renumbered(values: [&str; 2], renumbering: &BTreeSet<(u64, u64)>) -> bool {
    let [got, wanted] = values
        .map(|it| Vec::from_iter(it.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit())));
    let number = |digits: &[u8]| str::from_utf8(digits).ok()?.parse::<u64>().ok();
    let fits = |(one, other): (&&[u8], &&[u8])| {
        one == other || number(one).zip(number(other)).is_some_and(|it| renumbering.contains(&it))
    };
    got.len() == wanted.len() && got.iter().zip(&wanted).all(fits)
}
