//! Why a data file is refused. Errors give positions and never contents, not even a header's: a file may lack one.

use std::fmt;
use std::path::PathBuf;

/// The size of the largest file, in bytes.
pub const MAX_BYTES: usize = 64 << 20;
/// The most cells in a table.
pub const MAX_CELLS: usize = 5_000_000;
/// The most cells in a row, which is Excel's limit too.
pub const MAX_COLUMNS: usize = 16_384;

/// A data file that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataError {
    /// The file, if the data came from one.
    pub file: Option<PathBuf>,
    /// The line, counted from 1.
    pub line: Option<usize>,
    /// What is wrong.
    pub cause: Cause,
}

/// What is wrong with a data file, and what settles it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the messages say it")]
pub enum Cause {
    #[error("cannot be read: {0}")]
    Unreadable(String),
    #[error("this is {0}, not text; save it as CSV in UTF-8")]
    NotText(&'static str),
    #[error("the text is not in UTF-8, UTF-16 or Windows-1252, or mixes them; save it in UTF-8")]
    Encoding,
    #[error("more than {limit} {unit}; use a part of the file")]
    TooLarge { limit: usize, unit: &'static str },
    #[error("no rows of data; if the file has no header, name its columns with `columns` in [[data]]")]
    NoRows,
    #[error("both {0:?} and {1:?} could be the delimiter; set `delimiter` in [[data]]")]
    TwoDelimiters(char, char),
    #[error(
        "this could be the header, or a title or comment above it; in [[data]], set `skip = {if_header}` if it is \
         the header and `skip = {if_title}` if not"
    )]
    TwoHeaders { if_header: usize, if_title: usize },
    #[error(
        "{found} cell(s) separated by {delimiter:?}, but the table has {expected} column(s); add what is missing, \
         put cells that contain {delimiter:?} in double quotes, or set `delimiter` or `skip` in [[data]]"
    )]
    Ragged { found: usize, expected: usize, delimiter: char },
    #[error(
        "columns {0} and {1} have the same name; rename one, or name them all with `columns` in [[data]] and \
         `skip` the header"
    )]
    DuplicateColumn(usize, usize),
    #[error(
        "column {0} has values but no name in the header; name it, or set `skip` in [[data]] if the header is \
         further down"
    )]
    UnnamedColumn(usize),
    #[error("this is a row of totals; delete it, or if it is data, move it above the last row")]
    Totals,
    #[error("this is a row of units; delete it, or if it is data, move it below the next row")]
    Units,
    #[error("a double quote opens a cell and is never closed; write a quote inside a quoted cell as \"\"")]
    OpenQuote,
    #[error(
        "a quoted cell goes on after its closing quote; quote the whole cell and write each quote inside it as \
         \"\", or set `delimiter` in [[data]]"
    )]
    TextAfterQuote,
    #[error("`delimiter` in [[data]] must be an ASCII character other than a double quote or a line break")]
    BadDelimiter,
    #[error("`columns` in [[data]] must list distinct names, none of them empty")]
    BadColumns,
    #[error("this is JSON, which names its own columns; remove `delimiter` and `columns` from [[data]]")]
    NotCsv,
    #[error("invalid JSON: {0}")]
    Json(String),
    #[error("a row must be a JSON object, such as {{\"user\": \"ann\"}}")]
    NotAnObject,
    #[error("key {0} of this object is empty or repeats an earlier one; rename it")]
    BadKey(usize),
}

impl From<Cause> for DataError {
    fn from(cause: Cause) -> Self {
        Self { file: None, line: None, cause }
    }
}

impl fmt::Display for DataError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(file) = &self.file {
            write!(formatter, "{}: ", file.display())?;
        }
        if let Some(line) = self.line {
            write!(formatter, "line {line}: ")?;
        }
        self.cause.fmt(formatter)
    }
}

impl std::error::Error for DataError {}

/// Refuses a table of this size if it is past a limit.
pub(super) fn check_size(rows: usize, columns: usize) -> Result<(), Cause> {
    if columns > MAX_COLUMNS {
        return Err(Cause::TooLarge { limit: MAX_COLUMNS, unit: "columns" });
    }
    if rows.saturating_mul(columns) > MAX_CELLS {
        return Err(Cause::TooLarge { limit: MAX_CELLS, unit: "cells" });
    }
    Ok(())
}
