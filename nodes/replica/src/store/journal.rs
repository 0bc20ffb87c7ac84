//! The journal of formats 6 to 9: two files with the records that had not reached the table of logs yet.
//!
//! It is only read here. Until every member speaks format 10, each round is a transaction of redb, which leaves the
//! files as an older program expects them after an orderly stop.

use super::wal::record;
use super::{Appended, META, StoreError, appended, log_table, read_number};
use redb::WriteTransaction;
use rt::disk;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

/// Names of the files in the data folder.
pub(super) const FILES: [&str; 2] = ["replica.journal", "replica.journal-2"];
/// Keys in [`META`]: what seeds the sums of records, and the last one that is in the tables.
pub(super) const SEED: &str = "journal/seed";
const NUMBER: &str = "journal/number";

/// Makes the files, durably: to those formats, one that is missing is damage.
pub(super) fn create(data: &Path) -> Result<(), StoreError> {
    for name in FILES {
        disk::open(&data.join(name))?;
    }
    Ok(disk::sync_dir(data)?)
}

/// Removes them, if they are there.
pub(super) fn remove(data: &Path) -> Result<(), StoreError> {
    for name in FILES {
        match disk::remove(&data.join(name)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}

/// Puts into the tables what was only in the journal when an older program ended. `commit`: the store's newest one.
/// `is_used`: there has to be a journal.
pub(super) fn take_over(
    data: &Path,
    transaction: &WriteTransaction,
    commit: u64,
    is_used: bool,
) -> Result<(), StoreError> {
    let mut meta = transaction.open_table(META)?;
    let Some(seed) = read_number(&meta, SEED)? else { return Ok(()) };
    let held = read_number(&meta, NUMBER)?.unwrap_or(0);
    let mut found: BTreeMap<u64, Vec<Appended>> = BTreeMap::new();
    for name in FILES {
        let bytes = match disk::open_existing(&data.join(name)) {
            Ok(file) => record::read_all(&file)?,
            Err(error) if error.kind() == ErrorKind::NotFound && !is_used => continue,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(StoreError::DamagedFile { reason: format!("{name} is gone") });
            }
            Err(error) => return Err(error.into()),
        };
        for (_, record) in record::records(&bytes, seed) {
            record.check_commit(commit)?;
            if record.head.number > held {
                found.insert(record.head.number, record.appended()?);
            }
        }
    }
    record::check_numbers(held, found.keys().copied())?;
    found.values().flatten().try_for_each(|appended| log_table::append(transaction, appended))?;
    appended::write_hard_states(found.values().flatten(), &[], transaction)?;
    meta.insert(NUMBER, held + found.len() as u64)?;
    Ok(())
}
