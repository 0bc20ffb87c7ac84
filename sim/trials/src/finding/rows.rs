//! The rows that differ, in words.

use super::{WIDTH, Wording, clip, unmasked};
use crate::state::{Change, STATUS, Source};
use reports::record::Difference;
use seedstorm_protocols::pattern::MASK;
use seedstorm_template::secrets::{self, is_secret};
use std::collections::{BTreeMap, BTreeSet};

/// Of the reads, and of the stores.
const MOST_CHANGES: usize = 5;
/// Of one row.
const MOST_COLUMNS: usize = 3;

type Row = BTreeMap<String, String>;

/// A column named `key` is mostly a name, as is a `sort_key`. An `api_key` is a secret by more than its last word.
fn holds_a_secret(column: &str) -> bool {
    let name = column.rsplit('.').next().unwrap_or(column);
    is_secret(column) && (!name.ends_with("key") || name != "key" && is_secret(&name.replace(['_', '-'], "")))
}

impl Wording<'_> {
    fn value(&self, row: &Row, column: &str) -> String {
        match row.get(column).map(String::as_str) {
            Some(_) if holds_a_secret(column) => secrets::MASK.to_owned(),
            Some(MASK) => "a new value".to_owned(),
            value => (self.hide)(value.unwrap_or("absent")),
        }
    }

    /// Some values that a row is known by.
    pub(super) fn telling(&self, row: &Row, without: &BTreeSet<&String>, most: usize) -> String {
        let is_telling = |(column, value): &(&String, &String)| {
            let is_a_success = column.starts_with('(') && value.starts_with('2');
            !without.contains(column)
                && !is_a_success
                && !value.contains('*')
                && !["null", "\"\"", "false", "0"].contains(&value.as_str())
        };
        let mut cells = Vec::from_iter(row.iter().filter(is_telling));
        cells.sort_by_key(|(column, _)| (!["id", "name", "title"].contains(&column.as_str()), column.len()));
        let cell =
            |(column, _): (&String, _)| format!("{column} {}", clip(&self.value(row, column), WIDTH / 3));
        Vec::from_iter(cells.into_iter().take(most).map(|it| cell(it).trim().to_owned())).join(", ")
    }

    /// Found and expected. A long beginning that both have is left out.
    pub(super) fn values(&self, rows: [&Row; 2], column: &str) -> [String; 2] {
        let [got, wanted] = rows.map(|row| self.value(row, column));
        let same = got.chars().zip(wanted.chars()).take_while(|(one, other)| one == other).count();
        [got, wanted].map(|text| match same.checked_sub(WIDTH / 6) {
            Some(skipped @ 1..) => {
                clip(&String::from_iter(['…'].into_iter().chain(text.chars().skip(skipped))), WIDTH / 3)
            }
            _ if text.starts_with('"') && text.chars().count() > WIDTH / 3 => clip(&text, WIDTH / 3) + "\"",
            _ => clip(&text, WIDTH / 3),
        })
    }

    /// Those of the stores, and then those that users see.
    pub(super) fn differences(&self, changes: &[&Change]) -> Vec<Difference> {
        let of = |change: &Change| {
            let columns = change.columns();
            let row = change.got.iter().chain(&change.wanted).map(|it| self.telling(it, &columns, 5)).next();
            let own = Difference {
                place: match change.source() {
                    Source::Read => format!("the reply to {}", unmasked(&change.location.to_string())),
                    _ => unmasked(&change.location.to_string()),
                },
                row: row.unwrap_or_default(),
                ..Difference::default()
            };
            let Some((got, wanted)) = change.got.as_ref().zip(change.wanted.as_ref()) else {
                let [found, expected] =
                    [&change.got, &change.wanted].map(|it| it.as_ref().map(|_| own.row.clone()));
                return vec![Difference { found, expected, ..own }];
            };
            let cell = |column: &&String| {
                let [found, expected] = self.values([got, wanted], column).map(Some);
                let column = match column.as_str() {
                    "" => "its content",
                    STATUS => "its status",
                    other => other,
                };
                Difference { column: column.to_owned(), found, expected, ..own.clone() }
            };
            // With another status, all the rest of a reply differs too.
            let has_another_status = columns.iter().any(|it| *it == STATUS);
            columns
                .iter()
                .filter(|it| !has_another_status || **it == STATUS)
                .take(MOST_COLUMNS)
                .map(cell)
                .collect()
        };
        let (shown, stored): (Vec<_>, Vec<_>) = changes.iter().partition(|it| it.source().is_shown());
        let section = |all: Vec<&Change>| {
            let rest = (all.len() > MOST_CHANGES).then(|| format!("… and {} more", all.len() - MOST_CHANGES));
            let rest = rest.map(|row| Difference { row, ..Difference::default() });
            Vec::from_iter(all.into_iter().take(MOST_CHANGES).flat_map(of).chain(rest))
        };
        [section(stored), section(shown)].concat()
    }
}
