//! The records of CSV with a known delimiter.

use super::error::{Cause, DataError, check_size};
use super::text::error_at;
use csv::{ReaderBuilder, StringRecord};

/// The delimiter of a file with one column: no text contains it.
pub(super) const NO_DELIMITER: u8 = 0;

/// A row as it is written.
pub(super) struct Record {
    /// Where it begins in the text.
    pub(super) offset: usize,
    pub(super) cells: StringRecord,
}

impl Record {
    /// The places of the cells that hold more than white space.
    pub(super) fn filled(&self) -> impl Iterator<Item = usize> {
        self.cells.iter().enumerate().filter(|(_, cell)| !cell.trim().is_empty()).map(|(place, _)| place)
    }

    /// The number of its cells, without trailing empty ones.
    pub(super) fn width(&self) -> usize {
        self.filled().last().map_or(0, |last| last + 1)
    }

    /// Whether it is a row of a table with this many columns.
    pub(super) fn fits(&self, columns: usize) -> bool {
        (self.width()..=self.cells.len()).contains(&columns)
    }

    /// Whether a space follows each delimiter, as people type.
    pub(super) fn is_spaced(&self) -> bool {
        self.cells.iter().skip(1).all(|cell| cell.is_empty() || cell.starts_with(' '))
    }
}

/// The records from `start` on, without those that are empty or hold only delimiters.
pub(super) fn records(text: &str, start: usize, delimiter: u8) -> impl Iterator<Item = Record> {
    let bytes = &text.as_bytes()[start..];
    let reader =
        ReaderBuilder::new().has_headers(false).flexible(true).delimiter(delimiter).from_reader(bytes);
    // A flexible reader of valid UTF-8 in memory has no errors.
    let records = reader.into_records().map_while(Result::ok).map(move |cells| {
        // The reader's position is the end of the previous record.
        let after = cells.position().map_or(0, |position| position.byte() as usize);
        let breaks = bytes[after..].iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
        Record { offset: start + after + breaks, cells }
    });
    records.filter(|record| record.filled().next().is_some())
}

/// Refuses what the `csv` crate reads without complaint: an open quote, which swallows the rows after it, text after a
/// closing quote, and a row of any length.
pub(super) fn check(text: &str, start: usize, delimiter: u8) -> Result<(), DataError> {
    let bytes = text.as_bytes();
    let cell_end = |from: usize| {
        memchr::memchr3(delimiter, b'\r', b'\n', &bytes[from..]).map_or(bytes.len(), |length| from + length)
    };
    let (mut cell, mut columns) = (start, 1);
    while cell < bytes.len() {
        let refuse = |cause| error_at(text, cell, cause);
        check_size(1, columns).map_err(refuse)?;
        let mut end = cell;
        // A doubled quote closes the cell and opens it again.
        while bytes.get(end) == Some(&b'"') {
            end += 2 + memchr::memchr(b'"', &bytes[end + 1..]).ok_or_else(|| refuse(Cause::OpenQuote))?;
        }
        let next = cell_end(end);
        if end > cell && !bytes[end..next].trim_ascii().is_empty() {
            return Err(refuse(Cause::TextAfterQuote));
        }
        columns = if bytes.get(next) == Some(&delimiter) { columns + 1 } else { 1 };
        cell = next + 1;
    }
    Ok(())
}
