//! The rows that differ, in words.

use super::{WIDTH, Wording, clip};
use crate::state::Change;
use seedstorm_template::secrets::is_secret;
use std::collections::{BTreeMap, BTreeSet};

/// Of the reads, and of the stores.
const MOST_CHANGES: usize = 5;

impl Wording<'_> {
    pub(super) fn rows(&self, changes: &[Change]) -> Vec<String> {
        let value = |row: &BTreeMap<String, String>, column: &str| match row.get(column) {
            Some(_) if is_secret(column) && !column.ends_with("key") => "***".to_owned(),
            value => (self.hide)(value.map_or("absent", String::as_str)),
        };
        let telling = |row: &BTreeMap<String, String>, without: &BTreeSet<&String>| {
            let is_telling = |(column, value): &(&String, &String)| {
                !without.contains(column)
                    && !value.contains('*')
                    && !["null", "\"\"", "false", "0"].contains(&value.as_str())
            };
            let mut cells = Vec::from_iter(row.iter().filter(is_telling));
            cells.sort_by_key(|(column, _)| {
                (!["id", "name", "title"].contains(&column.as_str()), column.len())
            });
            Vec::from_iter(cells.into_iter().take(5).map(|(column, _)| {
                format!("{column} {}", clip(&value(row, column), WIDTH / 3)).trim().to_owned()
            }))
            .join(", ")
        };
        let lines = |change: &Change| {
            let (table, columns) = (&change.place.1, change.columns());
            let head = |what: &str, row| {
                clip(format!("{table}: {what}{}", telling(row, &columns)).trim_end_matches([':', ' ']), WIDTH)
            };
            match (&change.got, &change.wanted) {
                (Some(got), Some(wanted)) => {
                    let cell = |column: &&String| {
                        let [got, wanted] = [got, wanted].map(|row| value(row, column));
                        let same =
                            got.chars().zip(wanted.chars()).take_while(|(one, other)| one == other).count();
                        let [got, wanted] = [got, wanted].map(|text| match same.checked_sub(WIDTH / 6) {
                            Some(skipped @ 1..) => clip(
                                &String::from_iter(['…'].into_iter().chain(text.chars().skip(skipped))),
                                WIDTH / 3,
                            ),
                            _ => clip(&text, WIDTH / 3),
                        });
                        let column = if column.is_empty() { "its content" } else { column };
                        if got == wanted {
                            format!("    {column} differs")
                        } else {
                            format!("    {column} is {got}, not {wanted}")
                        }
                    };
                    [head("", got)].into_iter().chain(columns.iter().take(3).map(cell)).collect()
                }
                (Some(got), None) => vec![head("one more: ", got)],
                (None, wanted) => wanted.iter().map(|row| head("one less: ", row)).collect(),
            }
        };
        let (shown, stored): (Vec<_>, Vec<_>) = changes.iter().partition(|it| it.place.0.is_shown());
        let section = |all: Vec<&Change>| {
            let rest = (all.len() > MOST_CHANGES).then(|| format!("… and {} more", all.len() - MOST_CHANGES));
            Vec::from_iter(all.into_iter().take(MOST_CHANGES).flat_map(lines).chain(rest))
        };
        [section(stored), section(shown)].concat()
    }
}
