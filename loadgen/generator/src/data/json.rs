//! A table from JSON objects, one after the other or in one array. The columns are the keys in the order in which they
//! first appear; an object that lacks one has an empty cell there.

use super::Table;
use super::error::{Cause, DataError, check_size};
use super::text::{after_lines, error_at};
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::collections::HashMap;
use std::fmt;

/// Whether the text at `start` is JSON. A brace alone does not say so: GUIDs are written in braces.
pub(super) fn is_at(text: &str, start: usize) -> bool {
    let rest = after_blanks(&text[start..]);
    let opens = |bracket, next: &[char]| {
        rest.strip_prefix(bracket).is_some_and(|inside| after_blanks(inside).starts_with(next))
    };
    opens('{', &['"', '\'', '}']) || opens('[', &['{', '[', '"', ']'])
}

/// The table that begins at `start`.
pub(super) fn table(text: &str, start: usize) -> Result<Table, DataError> {
    let offset = |rest: &str| text.len() - rest.len();
    let mut rest = after_blanks(&text[start..]);
    let array = rest.strip_prefix('[');
    rest = after_blanks(array.unwrap_or(rest));
    let mut rows = Rows::default();
    while !(rest.is_empty() || array.is_some() && rest.starts_with(']')) {
        let at = offset(rest);
        if !rest.starts_with('{') {
            return Err(error_at(text, at, Cause::NotAnObject));
        }
        let mut stream = serde_json::Deserializer::from_str(rest).into_iter::<Entries>();
        let Some(entries) = stream.next() else { break };
        let entries = entries.map_err(|error| {
            // An object that is never closed is wrong where it begins, not at the end of the file.
            let lines = if error.is_eof() { 0 } else { error.line().saturating_sub(1) };
            error_at(text, at + after_lines(rest, lines), syntax(&error))
        })?;
        rows.push(entries).map_err(|cause| error_at(text, at, cause))?;
        rest = after_blanks(&rest[stream.byte_offset()..]);
        rest = after_blanks(rest.strip_prefix(',').unwrap_or(rest));
    }
    if array.is_some() && !rest.strip_prefix(']').is_some_and(|after| after_blanks(after).is_empty()) {
        let cause = Cause::Json("the array must end where the file does".to_owned());
        return Err(error_at(text, offset(rest), cause));
    }
    rows.finish()
}

/// What follows white space and comment lines.
fn after_blanks(mut text: &str) -> &str {
    loop {
        // Files that were joined with `cat` have a byte order mark each.
        text = text.trim_start_matches(|letter: char| letter.is_whitespace() || letter == '\u{feff}');
        if !text.starts_with('#') && !text.starts_with("//") {
            return text;
        }
        text = &text[after_lines(text, 1)..];
    }
}

/// serde_json quotes values only in errors of type, and none can occur here. Its position is not that in the file.
fn syntax(error: &serde_json::Error) -> Cause {
    let message = error.to_string();
    Cause::Json(message.split(" at line ").next().unwrap_or_default().to_owned())
}

/// A table as it grows.
#[derive(Default)]
struct Rows {
    columns: Vec<String>,
    places: HashMap<String, usize>,
    rows: Vec<Vec<String>>,
}

impl Rows {
    fn push(&mut self, Entries(entries): Entries) -> Result<(), Cause> {
        if entries.is_empty() {
            return Ok(());
        }
        check_size(1, entries.len())?;
        let mut row: Vec<Option<String>> = vec![None; self.columns.len()];
        for (number, (key, value)) in (1..).zip(entries) {
            let key = key.trim();
            let place = self.places.get(key).copied().unwrap_or_else(|| {
                self.places.insert(key.to_owned(), row.len());
                self.columns.push(key.to_owned());
                row.push(None);
                row.len() - 1
            });
            if key.is_empty() || row[place].replace(cell(value)?).is_some() {
                return Err(Cause::BadKey(number));
            }
        }
        self.rows.push(row.into_iter().map(Option::unwrap_or_default).collect());
        check_size(self.rows.len(), self.columns.len())
    }

    fn finish(self) -> Result<Table, DataError> {
        let Self { columns, mut rows, .. } = self;
        if rows.is_empty() {
            return Err(Cause::Json("it holds no object with a key".to_owned()).into());
        }
        rows.iter_mut().for_each(|row| row.resize(columns.len(), String::new()));
        Ok(Table { columns, rows })
    }
}

/// A string's text, or any other value as it is written, so that `1.10` and long numbers keep their digits.
fn cell(value: &RawValue) -> Result<String, Cause> {
    match value.get() {
        string if string.starts_with('"') => serde_json::from_str(string).map_err(|error| syntax(&error)),
        other => Ok(other.to_owned()),
    }
}

/// An object's entries in their order, with repeated keys.
struct Entries<'a>(Vec<(String, &'a RawValue)>);

impl<'de> Deserialize<'de> for Entries<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Entries(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Entries<'de> {
    type Value = Self;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(entry) = map.next_entry()? {
            // One past the limit is enough to refuse it.
            if check_size(1, self.0.len()).is_ok() {
                self.0.push(entry);
            }
        }
        Ok(self)
    }
}
