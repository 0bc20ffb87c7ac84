//! SQL of users: one question, within limits, and nothing else.
//!
//! The text becomes part of a `SELECT … FROM (text) LIMIT n` and must hold no semicolon, so whatever it says,
//! it is one statement, and that statement reads; and it runs in a transaction that only reads. Files and
//! extensions are out of reach for the whole engine (see `config` above).
//!
//! Leaves out a limit of memory that holds for everything DuckDB does: that is the process's.

use super::{Duck, EngineError};
use crate::sql::{Cell, Column, Cut, Limits, MAX_ANSWER_BYTES, Table};
use duckdb::Connection;
use duckdb::types::Value;
use rustix::time::{ClockId, clock_gettime};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// Types that arrive as they are; all others become text on the way.
const PLAIN: [&str; 12] = [
    "BOOLEAN",
    "TINYINT",
    "SMALLINT",
    "INTEGER",
    "BIGINT",
    "HUGEINT",
    "UTINYINT",
    "USMALLINT",
    "UINTEGER",
    "UBIGINT",
    "DOUBLE",
    "VARCHAR",
];
const STOPPED: &str = "nobody waits for the query any more";
/// Pause between two looks at a query.
const LOOK: Duration = Duration::from_millis(10);

/// DuckDB counts no work, so this stands for it. The process does one thing at a time: all of it is the query's,
/// on whatever thread.
fn processor_time() -> Duration {
    Duration::try_from(clock_gettime(ClockId::ProcessCPUTime)).unwrap_or_default()
}

/// Why a query must end that has `used` so much of a processor while so much time `passed`.
fn excess(limits: Limits, used: Duration, passed: Duration) -> Option<String> {
    let (budget, backstop) = (Duration::from_millis(limits.timeout_ms), limits.backstop());
    if used >= budget {
        return Some(format!("the query took more than {budget:?} of processor time"));
    }
    (passed >= backstop).then(|| format!("the query took longer than {backstop:?} on a busy machine"))
}

/// The first line; the others advise on settings that nobody can change here.
fn memory(error: &duckdb::Error) -> String {
    let text = error.to_string();
    let first = text.lines().next().unwrap_or_default();
    format!("the query takes more memory than it may: {first}")
}

fn refused(error: &duckdb::Error) -> EngineError {
    EngineError::Refused(error.to_string())
}

impl Duck {
    /// What `text`, a single `SELECT`, comes to.
    ///
    /// # Errors
    /// [`EngineError::Refused`] if it is wrong or not allowed, [`EngineError::Limit`] if it takes too long,
    /// [`EngineError::Memory`] if it takes too much of that.
    pub fn ask(&self, text: &str, limits: Limits) -> Result<Table, EngineError> {
        self.ask_until(text, limits, &AtomicBool::new(false))
    }

    /// The same, given up when `stop` is set.
    ///
    /// # Errors
    /// As [`Duck::ask`]; [`EngineError::Limit`] if it was given up.
    pub fn ask_until(&self, text: &str, limits: Limits, stop: &AtomicBool) -> Result<Table, EngineError> {
        let text = text.trim().trim_end_matches(';').trim_end();
        if text.is_empty() {
            return Err(EngineError::Refused("there is no query".into()));
        }
        if text.contains([';', '\0']) {
            let detail = "a query is one statement; a semicolon in a text is written as chr(59)";
            return Err(EngineError::Refused(detail.into()));
        }
        // Its own, so that an interruption hits no other query.
        let connection = self.connection.try_clone().map_err(|error| refused(&error))?;
        let handle = connection.interrupt_handle();
        let (done, waiting) = mpsc::channel::<()>();
        let (used_before, began) = (processor_time(), Instant::now());
        std::thread::scope(|scope| {
            let watch = scope.spawn(move || {
                let mut reason: Option<String> = None;
                while waiting.recv_timeout(LOOK) == Err(RecvTimeoutError::Timeout) {
                    let used = processor_time().saturating_sub(used_before);
                    let stopped = stop.load(Ordering::Relaxed).then(|| STOPPED.to_owned());
                    reason = reason.or(stopped).or_else(|| excess(limits, used, began.elapsed()));
                    // Again and again: DuckDB forgets an interruption when a statement begins.
                    if reason.is_some() {
                        handle.interrupt();
                    }
                }
                reason
            });
            let table = answer(&connection, text, limits.rows as usize);
            drop(done);
            let reason = watch.join().unwrap_or_default();
            table.map_err(|error| match reason {
                Some(reason) => EngineError::Limit(reason),
                None if error.to_string().contains("Out of Memory") => EngineError::Memory(memory(&error)),
                None => refused(&error),
            })
        })
    }
}

fn answer(connection: &Connection, text: &str, most: usize) -> Result<Table, duckdb::Error> {
    connection.execute_batch("BEGIN TRANSACTION READ ONLY")?;
    let columns = columns(connection, text)?;
    let wanted: Vec<String> =
        columns.iter().enumerate().map(|(place, column)| wanted(place, column)).collect();
    let names: Vec<String> = (0..columns.len()).map(|place| format!("c{place}")).collect();
    let (wanted, names, limit) = (wanted.join(", "), names.join(", "), most + 1);
    let sql = format!("SELECT {wanted} FROM (\n{text}\n) AS answer({names}) LIMIT {limit}");
    let mut statement = connection.prepare(&sql)?;
    let mut found = statement.query([])?;
    let (mut table, mut bytes) = (Table { columns, ..Table::default() }, 0);
    while let Some(row) = found.next()? {
        let cells = (0..table.columns.len()).map(|place| row.get(place).map(cell));
        let cells = cells.collect::<Result<Vec<Cell>, _>>()?;
        bytes += cells.iter().map(size).sum::<usize>();
        let cut = if table.rows.len() == most { Some(Cut::Rows) } else { None };
        table.cut = cut.or((bytes > MAX_ANSWER_BYTES).then_some(Cut::Bytes));
        if table.cut.is_some() {
            break;
        }
        table.rows.push(cells);
    }
    Ok(table)
}

fn columns(connection: &Connection, text: &str) -> Result<Vec<Column>, duckdb::Error> {
    let mut statement = connection.prepare(&format!("DESCRIBE SELECT * FROM (\n{text}\n)"))?;
    let columns = statement.query_map([], |row| Ok(Column { name: row.get(0)?, kind: row.get(1)? }))?;
    columns.collect()
}

fn wanted(place: usize, column: &Column) -> String {
    if PLAIN.contains(&column.kind.as_str()) {
        return format!("c{place}");
    }
    // A float goes over its own digits: 0.1 stays 0.1.
    format!("CAST(c{place} AS VARCHAR)")
}

fn cell(value: Value) -> Cell {
    let whole = |number: i128| match (i64::try_from(number), u64::try_from(number)) {
        (Ok(number), _) => Cell::Int(number),
        (_, Ok(number)) => Cell::UInt(number),
        _ => Cell::Text(number.to_string()),
    };
    match value {
        Value::Null => Cell::Null,
        Value::Boolean(value) => Cell::Bool(value),
        Value::TinyInt(number) => whole(number.into()),
        Value::SmallInt(number) => whole(number.into()),
        Value::Int(number) => whole(number.into()),
        Value::BigInt(number) => whole(number.into()),
        Value::HugeInt(number) => whole(number),
        Value::UTinyInt(number) => whole(number.into()),
        Value::USmallInt(number) => whole(number.into()),
        Value::UInt(number) => whole(number.into()),
        Value::UBigInt(number) => whole(number.into()),
        Value::Double(number) if number.is_finite() => Cell::Double(number),
        Value::Double(number) => Cell::Text(number.to_string()),
        Value::Text(text) => Cell::Text(text),
        other => Cell::Text(format!("{other:?}")),
    }
}

fn size(cell: &Cell) -> usize {
    16 + if let Cell::Text(text) = cell { text.len() } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_a_processor_costs_nothing_up_to_the_backstop() {
        let limits = Limits { rows: 1, timeout_ms: 1000 };
        let ms = Duration::from_millis;
        assert_eq!(excess(limits, ms(999), ms(2999)), None);
        assert!(excess(limits, ms(1000), ms(1000)).unwrap().contains("1s of processor time"));
        assert!(excess(limits, ms(1), ms(3000)).unwrap().contains("3s on a busy machine"));
    }
}
