//! The data files of a scenario: CSV and JSON Lines, as spreadsheets and people save them.
//!
//! Cells stay text, and may be passwords: no error and no `Debug` output shows one.
//!
//! | file | holds |
//! |---|---|
//! | `error` | why a file is refused, and the limits on its size |
//! | `text` | from bytes to text, and the lines of that |
//! | `json` | JSON Lines, or one array of objects |
//! | `records` | the records of CSV, given its delimiter |
//! | `dialect` | which delimiter a file has, and where its header is |
//! | `margins` | rows of units and of totals |
//! | `delimited` | from those to a table |

mod delimited;
mod dialect;
mod error;
mod json;
mod margins;
mod records;
#[cfg(test)]
mod tests;
mod text;

pub use error::{Cause, DataError, MAX_BYTES, MAX_CELLS, MAX_COLUMNS};

use std::fmt;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// The contents of a data file.
#[derive(Clone, PartialEq, Eq)]
pub struct Table {
    /// The names of the columns: distinct, and none is empty.
    pub columns: Vec<String>,
    /// At least one, each as long as `columns`.
    pub rows: Vec<Vec<String>>,
}

/// What a scenario says about a file. Whatever it leaves out is inferred.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Layout {
    /// The character between cells.
    pub delimiter: Option<char>,
    /// The names of the columns of a file without a header.
    pub columns: Option<Vec<String>>,
    /// The number of lines before the header, or before the first row if there is none.
    pub skip: Option<usize>,
}

impl Table {
    /// Reads a file. Its contents decide the format, not its name.
    ///
    /// # Errors
    /// If it cannot be read, and those of [`Table::parse`]. The error names the file.
    pub fn read(path: &Path, layout: &Layout) -> Result<Self, DataError> {
        let mut bytes = Vec::new();
        // A pipe or a device has no length to check beforehand.
        File::open(path)
            .and_then(|file| file.take(MAX_BYTES as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| Cause::Unreadable(error.to_string()).into())
            .and_then(|_| Self::parse(&bytes, layout))
            .map_err(|error| DataError { file: Some(path.to_owned()), ..error })
    }

    /// Parses the contents of a file.
    ///
    /// # Errors
    /// If they are broken, ambiguous, too large or without rows.
    pub fn parse(bytes: &[u8], layout: &Layout) -> Result<Self, DataError> {
        let text = text::decode(bytes)?;
        let start = text::after_lines(&text, layout.skip.unwrap_or(0));
        if json::is_at(&text, start) {
            let table = json::table(&text, start);
            if layout.delimiter.is_none() && layout.columns.is_none() {
                return table;
            }
            // Otherwise it may be CSV with JSON in its first column.
            if table.is_ok() {
                return Err(Cause::NotCsv.into());
            }
        }
        delimited::table(&text, start, layout)
    }
}

impl fmt::Debug for Table {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Not even the names: they are cells if the file lacks a header.
        write!(formatter, "Table({} columns, {} rows)", self.columns.len(), self.rows.len())
    }
}
