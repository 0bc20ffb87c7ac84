//! A table from CSV.

use super::dialect::{Dialect, dialect};
use super::error::{Cause, DataError, check_size};
use super::margins::{is_totals, is_units};
use super::records::{Record, check, records};
use super::text::error_at;
use super::{Layout, Table};
use std::collections::HashMap;

/// The table at or below `start`.
pub(super) fn table(text: &str, start: usize, layout: &Layout) -> Result<Table, DataError> {
    if layout.columns.as_ref().is_some_and(|names| {
        names.is_empty() || names.iter().any(String::is_empty) || duplicate(names).is_some()
    }) {
        return Err(Cause::BadColumns.into());
    }
    let Dialect { delimiter, start, is_spaced } = dialect(text, start, layout)?;
    check(text, start, delimiter)?;
    let mut records = records(text, start, delimiter).peekable();
    let names = match &layout.columns {
        Some(names) => {
            records.next_if(|first| is_header(first, names));
            names.clone()
        }
        None => header(&records.next().ok_or(Cause::NoRows)?),
    };
    if let Some((first, second)) = duplicate(&names) {
        return Err(error_at(text, start, Cause::DuplicateColumn(first + 1, second + 1)));
    }
    let (mut rows, mut first, mut last) = (Vec::new(), None, 0);
    for record in records {
        // A note between the rows, or the header again where files were joined.
        let is_note = record.cells.len() == 1 && record.cells[0].starts_with('#');
        if names.len() > 1 && (is_note || is_header(&record, &names)) {
            continue;
        }
        let refuse = |cause| error_at(text, record.offset, cause);
        check_size(rows.len() + 1, names.len()).map_err(refuse)?;
        rows.push(row(&record, &names, delimiter, is_spaced).map_err(refuse)?);
        (first, last) = (first.or(Some(record.offset)), record.offset);
    }
    match rows.as_slice() {
        [row, next, ..] if is_units(row, next) => {
            return Err(error_at(text, first.unwrap_or(0), Cause::Units));
        }
        [_, .., row] if is_totals(row) => return Err(error_at(text, last, Cause::Totals)),
        _ => {}
    }
    let columns: Vec<String> = names.into_iter().filter(|name| !name.is_empty()).collect();
    if rows.is_empty() || columns.is_empty() {
        return Err(Cause::NoRows.into());
    }
    Ok(Table { columns, rows })
}

/// The names in a header; an empty one where a column has none.
fn header(record: &Record) -> Vec<String> {
    let mut names: Vec<String> = record.cells.iter().take(record.width()).map(name).collect();
    // A header that is written as a comment.
    if let Some(first) = names.first_mut()
        && let Some(rest) = first.strip_prefix('#').filter(|rest| !rest.is_empty())
    {
        *first = rest.trim().to_owned();
    }
    names
}

fn name(cell: &str) -> String {
    unpadded(cell).trim_matches(|letter: char| letter.is_whitespace() || letter == '\u{feff}').to_owned()
}

fn is_header(record: &Record, names: &[String]) -> bool {
    record.fits(names.len()) && record.cells.iter().zip(names).all(|(cell, expected)| name(cell) == *expected)
}

/// The places of the first two equal names.
fn duplicate(names: &[String]) -> Option<(usize, usize)> {
    let mut places = HashMap::new();
    let mut named = names.iter().enumerate().filter(|(_, name)| !name.is_empty());
    named.find_map(|(place, name)| Some((places.insert(name, place)?, place)))
}

/// The cells of the named columns. Those before the first name are a margin or row numbers, as pandas writes them.
fn row(record: &Record, names: &[String], delimiter: u8, is_spaced: bool) -> Result<Vec<String>, Cause> {
    if !record.fits(names.len()) {
        let found = if record.cells.len() < names.len() { record.cells.len() } else { record.width() };
        return Err(Cause::Ragged { found, expected: names.len(), delimiter: delimiter.into() });
    }
    let mut row = Vec::with_capacity(names.len());
    for (place, (cell, name)) in record.cells.iter().zip(names).enumerate() {
        if !name.is_empty() {
            row.push(if is_spaced { unpadded(cell) } else { cell.to_owned() });
        } else if !row.is_empty() && !cell.trim().is_empty() {
            return Err(Cause::UnnamedColumn(place + 1));
        }
    }
    Ok(row)
}

/// A cell without the spaces around it, and without the quotes that a leading space hid from the CSV reader.
fn unpadded(cell: &str) -> String {
    let bare = cell.trim_matches(' ');
    let quoted = bare.strip_prefix('"').and_then(|rest| rest.strip_suffix('"'));
    quoted
        .filter(|_| cell.starts_with(' '))
        .map_or_else(|| bare.to_owned(), |inside| inside.replace("\"\"", "\""))
}
