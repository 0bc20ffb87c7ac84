//! Reads a copy of SQLite's files in memory.

use super::recovery::recovered;
use crate::stores::table::{MOST_ROWS, StoreError, Table, blob, text};
use rusqlite::types::ValueRef;
use rusqlite::{Connection, MAIN_DB, Params, Row};
use serde_json::Value;

/// Of a full-text index only the texts count: the rest depends on the order in which they came.
const TABLES: &str = "SELECT name FROM pragma_table_list WHERE schema = 'main' AND name NOT GLOB 'sqlite_*' \
    AND (type = 'table' OR type = 'shadow' AND name GLOB '*_content') ORDER BY name";
/// A primary key counts only if it is a single column.
const IDS: &str = "SELECT min(name) FROM pragma_table_info(?1) WHERE pk HAVING count(*) = 1 \
    UNION SELECT \"from\" FROM pragma_foreign_key_list(?1)";
/// A declaration may spell names in another case, and leave out the primary key that it refers to.
const FOREIGN_KEYS: &str = "SELECT ?1, k.\"from\", t.name, c.name FROM pragma_foreign_key_list(?1) k \
    JOIN sqlite_schema t ON t.type = 'table' AND t.name = k.\"table\" COLLATE NOCASE \
    JOIN pragma_table_info(t.name) c ON coalesce(c.name = k.\"to\" COLLATE NOCASE, c.pk = k.seq + 1)";

/// What SQLite would see after opening these files: with the log's commits, and with a hot journal rolled back.
///
/// # Errors
/// If they are damaged, encrypted, or larger than 512 MiB.
pub fn tables(database: &[u8], wal: Option<&[u8]>, journal: Option<&[u8]>) -> Result<Vec<Table>, StoreError> {
    of_each_table(&recovered(database, wal.unwrap_or_default(), journal.unwrap_or_default())?, table)
}

/// The name of each of those [`tables`], with the columns that it declares as its primary key or as foreign keys.
///
/// # Errors
/// As [`tables`].
#[doc(hidden)]
pub fn id_columns(
    database: &[u8],
    wal: Option<&[u8]>,
    journal: Option<&[u8]>,
) -> Result<Vec<(String, Vec<String>)>, StoreError> {
    let image = recovered(database, wal.unwrap_or_default(), journal.unwrap_or_default())?;
    of_each_table(&image, |connection, name| names(connection, IDS, [&name]).map(|columns| (name, columns)))
}

/// Each foreign key of those [`tables`]: its table, its column, and those that it refers to.
///
/// # Errors
/// As [`tables`].
#[doc(hidden)]
pub fn foreign_keys(
    database: &[u8],
    wal: Option<&[u8]>,
    journal: Option<&[u8]>,
) -> Result<Vec<[String; 4]>, StoreError> {
    let image = recovered(database, wal.unwrap_or_default(), journal.unwrap_or_default())?;
    let of_one = |connection: &Connection, name: String| {
        let mut keys = connection.prepare(FOREIGN_KEYS)?;
        keys.query_map([name], |row| Ok([row.get(0)?, row.get(1)?, row.get(2)?, row.get(3)?]))?.collect()
    };
    of_each_table::<Vec<_>>(&image, of_one).map(|tables| tables.concat())
}

fn of_each_table<T>(
    image: &[u8],
    read: fn(&Connection, String) -> rusqlite::Result<T>,
) -> Result<Vec<T>, StoreError> {
    if image.is_empty() {
        return Ok(Vec::new());
    }
    let all = open(image).and_then(|connection| {
        names(&connection, TABLES, [])?.into_iter().map(|name| read(&connection, name)).collect()
    });
    all.map_err(|error| StoreError::Unreadable(error.to_string()))
}

fn open(image: &[u8]) -> rusqlite::Result<Connection> {
    let mut connection = Connection::open_in_memory()?;
    connection.deserialize_read_exact(MAIN_DB, image, image.len(), true)?;
    // Any order will do in place of the application's own, since nothing is looked up.
    connection.collation_needed(|connection, name| connection.create_collation(name, str::cmp))?;
    Ok(connection)
}

fn table(connection: &Connection, name: String) -> rusqlite::Result<Table> {
    let source = quoted(&name);
    let count: u32 = connection.query_row(&format!("SELECT count(*) FROM {source}"), [], |row| row.get(0))?;
    match count as usize {
        0 => return Ok(Table::new(name, [])),
        1..=MOST_ROWS => {}
        count => return Ok(Table::counted(name, count)),
    }
    // Unlike `*`, this leaves out generated columns, which may call the application's own functions.
    let columns = names(connection, "SELECT name FROM pragma_table_info(?)", [&name])?;
    let list = Vec::from_iter(columns.iter().map(|it| quoted(it))).join(",");
    let object = |row: &Row<'_>| {
        columns.iter().enumerate().map(|(at, name)| Ok((name, value(row.get_ref(at)?)))).collect()
    };
    let mut query = connection.prepare(&format!("SELECT {list} FROM {source}"))?;
    let rows: Vec<Value> = query.query_map([], object)?.collect::<Result<_, _>>()?;
    Ok(Table::new(name, rows))
}

fn names(connection: &Connection, sql: &str, parameters: impl Params) -> rusqlite::Result<Vec<String>> {
    connection.prepare(sql)?.query_map(parameters, |row| row.get(0))?.collect()
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn value(value: ValueRef<'_>) -> Value {
    match value {
        ValueRef::Null => Value::Null,
        ValueRef::Integer(number) => number.into(),
        ValueRef::Real(number) => number.into(),
        ValueRef::Text(bytes) => text(bytes),
        ValueRef::Blob(bytes) => blob(bytes),
    }
}
