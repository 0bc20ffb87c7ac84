//! Which delimiter a CSV file has, and where its table begins. The first rows are read with each delimiter in turn, and
//! the one that most of them agree with wins.

use super::Layout;
use super::error::{Cause, DataError};
use super::records::{NO_DELIMITER, Record, records};
use super::text::{after_lines, error_at, line_at};
use std::cmp::Reverse;

const DELIMITERS: [u8; 4] = *b",;\t|";
const SAMPLE_BYTES: usize = 1 << 20;
const SAMPLE_RECORDS: usize = 200;
/// More lines of one cell than this are a table of one column.
const MAX_TITLES: usize = 10;

/// How a file is to be read.
pub(super) struct Dialect {
    pub(super) delimiter: u8,
    /// The offset of the header, or of the first row if there is none.
    pub(super) start: usize,
    /// A space follows each delimiter, and is no part of the cells.
    pub(super) is_spaced: bool,
}

/// Infers what `layout` leaves out. `start` is the offset after its `skip`.
pub(super) fn dialect(text: &str, start: usize, layout: &Layout) -> Result<Dialect, DataError> {
    let declared = excel_delimiter(text);
    let start = if declared.is_some() { start.max(after_lines(text, 1)) } else { start };
    let end = (0..=text.len().min(start + SAMPLE_BYTES)).rfind(|end| text.is_char_boundary(*end));
    let read = |delimiter| Reading::new(&text[..end.unwrap_or(start)], start, delimiter, layout);
    let reading = match layout.delimiter.or(declared) {
        Some(given) if given.is_ascii() && !matches!(given, '"' | '\r' | '\n') => read(given as u8),
        Some(_) => return Err(Cause::BadDelimiter.into()),
        None => match layout.columns.as_ref().map(Vec::len) {
            Some(1) => read(NO_DELIMITER),
            Some(_) => best(text, DELIMITERS.map(read))?.unwrap_or_else(|| read(b',')),
            None => best(text, DELIMITERS.map(read))?.unwrap_or_else(|| read(NO_DELIMITER)),
        },
    };
    let first = reading.table.first().ok_or(Cause::NoRows)?;
    if layout.skip.is_none()
        && layout.columns.is_none()
        && let Some((upper, lower)) = reading.rival_headers(text)
    {
        let [if_header, if_title] = [upper, lower].map(|record| line_at(text, record.offset) - 1);
        return Err(error_at(text, upper.offset, Cause::TwoHeaders { if_header, if_title }));
    }
    // A cell that holds a delimiter is quoted, and a quote opens a cell only where no space is before it.
    let is_quoted = |cell: &str| cell.as_bytes().contains(&reading.delimiter);
    let may_be_spaced = |record: &Record| record.is_spaced() || record.cells.iter().any(is_quoted);
    let is_spaced = reading.columns > 1 && first.is_spaced() && reading.table.iter().all(may_be_spaced);
    Ok(Dialect { delimiter: reading.delimiter, start: first.offset, is_spaced })
}

/// The delimiter of a first line such as `sep=;`.
fn excel_delimiter(text: &str) -> Option<char> {
    let line = text[..after_lines(text, 1)].trim_end_matches(['\r', '\n']).trim_start_matches('"');
    let mut rest = line.strip_prefix("sep=").or_else(|| line.strip_prefix("SEP="))?.chars();
    rest.next().filter(|delimiter| rest.all(|letter| letter == *delimiter || letter == '"' || letter == ' '))
}

/// `None` if no delimiter makes a table of the file.
fn best(text: &str, readings: [Reading; 4]) -> Result<Option<Reading>, DataError> {
    let mut readings: Vec<Reading> = readings.into_iter().filter(Reading::is_plausible).collect();
    let rank = |reading: &Reading| (Reverse(reading.fitting()), reading.table[0].offset);
    readings.sort_by_key(rank);
    if let [first, second, ..] = &readings[..]
        && rank(first) == rank(second)
    {
        let cause = Cause::TwoDelimiters(first.delimiter.into(), second.delimiter.into());
        return Err(error_at(text, first.table[0].offset, cause));
    }
    Ok(readings.into_iter().next())
}

/// The beginning of a file, read with one delimiter.
struct Reading {
    delimiter: u8,
    comments: Vec<Record>,
    titles: Vec<Record>,
    /// The header, if there is one, and rows.
    table: Vec<Record>,
    columns: usize,
}

impl Reading {
    fn new(text: &str, start: usize, delimiter: u8, layout: &Layout) -> Self {
        let mut table: Vec<Record> = records(text, start, delimiter).take(SAMPLE_RECORDS).collect();
        let is_comment = |record: &Record| match (&layout.columns, &text[record.offset..]) {
            // Without a header, `#fff` is a value.
            (Some(_), line) => line.starts_with("# "),
            // A column of row numbers is often named `#`.
            (None, _) if record.cells[0].trim() == "#" => record.width() == 1,
            (None, line) => line.starts_with('#') || line.starts_with("//"),
        };
        let leading_comments = table.iter().take_while(|record| is_comment(record)).count();
        let above = match (layout.skip, &layout.columns) {
            (Some(_), _) => 0,
            (None, Some(_)) => leading_comments,
            (None, None) => below_titles(&table, is_comment).unwrap_or(leading_comments),
        };
        let (comments, titles) = table.drain(..above).partition(is_comment);
        let columns =
            layout.columns.as_ref().map_or_else(|| table.first().map_or(0, Record::width), Vec::len);
        Self { delimiter, comments, titles, table, columns }
    }

    fn fitting(&self) -> usize {
        self.table.iter().filter(|record| record.fits(self.columns)).count()
    }

    /// Below titles it takes more than one line with the delimiter: that could be a value in a file of one column.
    fn is_plausible(&self) -> bool {
        let is_cut = self.table.first().is_some_and(|first| first.cells.len() > 1);
        is_cut && (self.titles.is_empty() || self.fitting() > (self.table.len() / 2).max(1))
    }

    /// Two records that could each be the header.
    fn rival_headers(&self, text: &str) -> Option<(&Record, &Record)> {
        let header = self.table.first()?;
        let line = |record: &Record| line_at(text, record.offset);
        if let [_, second, third, ..] = &self.table[..]
            && header.cells.len() == 1
            && line(second) > line(header) + 1
            && line(third) == line(second) + 1
        {
            // One column, whose first line stands apart.
            return Some((header, second));
        }
        // `#user,password` rather than `# Exported by Ann, 2027`.
        let comment = self.comments.last().filter(|comment| {
            self.columns > 1 && comment.filled().eq(header.filled()) && !comment.is_spaced()
        });
        // `address` above `1 Main St, Springfield`.
        let title = self.titles.first().filter(|title| {
            title.cells.len() == 1
                && !title.cells[0].contains(char::is_uppercase)
                && line(header) == line(title) + self.titles.len()
        });
        comment.or(title).map(|upper| (upper, header))
    }
}

/// The place of the first record with several cells, if only comments and titles are above it. A title is one cell in
/// the table's first column.
fn below_titles(records: &[Record], is_comment: impl Fn(&Record) -> bool) -> Option<usize> {
    let place = records.iter().position(|record| !is_comment(record) && record.filled().count() > 1)?;
    let titles: Vec<&Record> = records[..place].iter().filter(|record| !is_comment(record)).collect();
    let first_column = records[place].filled().next();
    let are_titles = titles.iter().all(|title| title.filled().next() <= first_column);
    (are_titles && titles.len() <= MAX_TITLES).then_some(place)
}
