//! Tables and their values, alike for every store.

use super::ClientError;
use crate::exact_json;
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// A larger table is only counted.
pub(crate) const MOST_ROWS: usize = 10_000;
const COUNT: &str = "count(*)";

/// A table, or the keys of one pattern.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Table {
    /// With its schema, unless that is the usual one.
    pub name: String,
    /// Sorted. Each is an object in JSON, by column.
    pub rows: Vec<String>,
}

impl Table {
    pub(crate) fn new(name: String, rows: impl IntoIterator<Item = Value>) -> Self {
        let mut rows = Vec::from_iter(rows.into_iter().map(|mut row| {
            row.sort_all_objects();
            exact_json::to_string(&row)
        }));
        rows.sort();
        Table { name, rows }
    }

    pub(crate) fn counted(name: String, count: usize) -> Self {
        Table::new(name, [json!({ COUNT: count })])
    }

    /// Whether it has more than 10,000 rows, and so shows only one with their count.
    pub fn is_capped(&self) -> bool {
        matches!(&self.rows[..], [row] if row.strip_prefix("{\"").is_some_and(|it| it.starts_with(COUNT)))
    }
}

/// What a store holds.
#[derive(Default)]
pub struct Contents {
    /// Sorted by name.
    pub tables: Vec<Table>,
    /// The tables that the user may not read.
    pub forbidden: Vec<String>,
    /// The server says that it only follows another.
    pub is_replica: bool,
}

/// Why a store was not read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// The server lets nobody in yet, or not with these passwords.
    #[error("cannot log in: {0}")]
    Login(String),
    /// The server cannot be reached, or has failed a query.
    #[error("{0}")]
    Unavailable(String),
    /// The server is silent, or a table is locked.
    #[error("it does not answer")]
    TimedOut,
    /// The files are damaged, encrypted or too large.
    #[error("cannot read the SQLite database: {0}")]
    Unreadable(String),
}

impl From<ClientError> for StoreError {
    fn from(failure: ClientError) -> Self {
        StoreError::Unavailable(failure.to_string())
    }
}

fn document(bytes: &[u8]) -> Option<Value> {
    matches!(bytes.trim_ascii_start(), [b'{' | b'[', ..])
        .then(|| exact_json::parse(str::from_utf8(bytes).ok()?))?
}

/// Nested JSON, or else a string, or else a hash.
pub(crate) fn text(bytes: &[u8]) -> Value {
    document(bytes).unwrap_or_else(|| name(bytes).into())
}

/// Nested JSON, or else a hash.
pub(crate) fn blob(bytes: &[u8]) -> Value {
    document(bytes).unwrap_or_else(|| hash(bytes).into())
}

/// A string, or else a hash.
pub(crate) fn name(bytes: &[u8]) -> String {
    str::from_utf8(bytes).ok().filter(|it| !it.contains('\0')).map_or_else(|| hash(bytes), str::to_owned)
}

/// What is empty stays so, since masks keep empty values.
fn hash(bytes: &[u8]) -> String {
    if bytes.is_empty() { String::new() } else { format!("blob:{}", short_hash(bytes)) }
}

pub(crate) fn short_hash(bytes: &[u8]) -> String {
    HEXLOWER.encode(&Sha256::digest(bytes)[..6])
}
