//! Questions in SQL, and what DuckDB should say.

use super::rows::Rows;
use crate::draw::Draw;
use serde_json::{Value, json};

/// A query that is longer than any may be.
const TOO_LONG: usize = 16 * 1024 + 1;

/// How many rows there are under a prefix, and the ends of their values.
fn summary(prefix: &str) -> String {
    format!(
        "SELECT count(*) AS n, min(value) AS least, max(value) AS most \
         FROM rows WHERE starts_with(partition_key, '{prefix}')"
    )
}

/// The rows under a prefix.
pub fn all(prefix: &str) -> String {
    format!(
        "SELECT partition_key, value, at_ms \
         FROM rows WHERE starts_with(partition_key, '{prefix}') ORDER BY partition_key, seq"
    )
}

/// A query about keys that begin with `prefix`, or one that is refused and would change no others if it were not.
pub fn draw(prefix: &str, draw: &mut Draw) -> String {
    match draw.below(20) {
        0 => "SELECT 1; SELECT 2".into(),
        1 => "SELECT nothing FROM rows".into(),
        2 => "SELECT * FROM read_csv('/etc/hostname')".into(),
        3 => format!("INSERT INTO rows VALUES (0, 0, '{prefix}', 0, 0)"),
        4 => format!("{:TOO_LONG$}", "SELECT 1"),
        5..=12 => all(prefix),
        _ => summary(prefix),
    }
}

/// What is right for a query: an answer, or `None` if it has to be refused.
pub fn judge(query: &str, rows: &mut Rows, found: &Value) -> Option<Result<(), String>> {
    let prefix = query.split('\'').nth(1).unwrap_or_default();
    if query == summary(prefix) {
        return Some(judge_summary(&rows.under(prefix), found));
    }
    (query == all(prefix)).then(|| judge_all(prefix, rows, found))
}

fn has_columns(found: &Value, names: [&str; 3]) -> bool {
    let columns = found["columns"].as_array().into_iter().flatten();
    columns.map(|column| &column["name"]).eq(names.iter())
}

fn judge_summary(rows: &[(String, usize, f64)], found: &Value) -> Result<(), String> {
    let values = || rows.iter().map(|(_, _, value)| *value);
    let expected = json!([[rows.len(), values().reduce(f64::min), values().reduce(f64::max)]]);
    // Of a partial answer, the newest rows may be missing.
    if has_columns(found, ["n", "least", "most"])
        && (found["is_partial"] == true || found["rows"] == expected)
    {
        return Ok(());
    }
    Err(format!("n, least and most: {expected}"))
}

fn judge_all(prefix: &str, rows: &mut Rows, found: &Value) -> Result<(), String> {
    let expected = rows.under(prefix);
    let told = found["rows"].as_array().map(Vec::as_slice).unwrap_or_default();
    if !has_columns(found, ["partition_key", "value", "at_ms"]) {
        return Err("the columns partition_key, value and at_ms".into());
    }
    if found["is_partial"] == true {
        return Ok(());
    }
    if told.len() > expected.len() || told.len() < expected.len() && found["truncated"] != true {
        return Err(format!("{} rows", expected.len()));
    }
    for (row, (key, place, value)) in told.iter().zip(&expected) {
        if row[0] != key.as_str() || row[1].as_f64() != Some(*value) {
            return Err(format!("{value} under {key:?} instead of {row}"));
        }
        rows.learn(key, *place, row[2].as_u64().unwrap_or(0))?;
    }
    Ok(())
}
