//! SQLite has no server: it is heard by its changes to its files, and read from a copy of those.
//!
//! `recovery` applies a log or a journal to the copy, and `dump` reads its tables.

#[cfg(feature = "stores")]
mod dump;
#[cfg(feature = "stores")]
mod recovery;

#[cfg(feature = "stores")]
pub use dump::{foreign_keys, id_columns, tables};

/// How every database begins, whatever it is called.
pub const MAGIC: &[u8] = b"SQLite format 3\0";
/// What SQLite adds to the name of a database for its write-ahead log.
pub const LOG: &str = "-wal";
/// The same for its rollback journal.
pub const JOURNAL: &str = "-journal";
/// The same for the index of its log.
pub const INDEX: &str = "-shm";

/// Whether a writer locks this byte: 120 of the index of a log, or the `RESERVED` byte of a database with a journal.
pub fn is_the_write_lock(start: u64, path: &dyn Fn() -> std::path::PathBuf) -> bool {
    start == 0x4000_0001 || start == 120 && path().to_string_lossy().ends_with(INDEX)
}

/// Whether a shared lock on this byte begins a read: one of the read marks in the index of a log, or the `PENDING` byte
/// of a database with a journal.
#[doc(hidden)]
pub fn begins_a_read(start: u64, path: &str) -> bool {
    start == 0x4000_0000 || (123..=127).contains(&start) && path.ends_with(INDEX)
}

/// The database that a file belongs to, if it is one of SQLite's.
pub fn database_of(path: &str) -> &str {
    [LOG, JOURNAL, INDEX].iter().find_map(|end| path.strip_suffix(end)).unwrap_or(path)
}
