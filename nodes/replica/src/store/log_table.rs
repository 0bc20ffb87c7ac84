//! Logs in a table of redb, a row for each entry: where they lie until every member speaks format 10, so that an older
//! program can still open the folder. A row is the entry's bytes after their checksum.

use super::{Appended, GroupChanges, LOG, StoreError};
use crate::{GroupId, codec};
use raft::eraftpb::Entry;
use redb::{ReadTransaction, Table, WriteTransaction};

type Rows<'a> = Table<'a, (u64, u64), &'static [u8]>;

pub(super) fn encode_log_row(entry: &Entry) -> Vec<u8> {
    let body = codec::encode_entry(entry);
    let mut row = crc32c::crc32c(&body).to_le_bytes().to_vec();
    row.extend(body);
    row
}

pub(super) fn decode_log_row(group: GroupId, index: u64, row: &[u8]) -> Result<Entry, StoreError> {
    let damaged =
        |what: &str| StoreError::DamagedFile { reason: format!("group {group}, entry {index}: {what}") };
    let (sum, body) = row.split_first_chunk::<4>().ok_or_else(|| damaged("too short"))?;
    if crc32c::crc32c(body) != u32::from_le_bytes(*sum) {
        return Err(damaged("its checksum does not match"));
    }
    let unreadable = |error| StoreError::Unreadable { group, reason: format!("entry {index}: {error}") };
    codec::decode_entry(body).map_err(unreadable)
}

/// A group's log.
pub(super) fn read(transaction: &ReadTransaction, group: GroupId) -> Result<Vec<Entry>, StoreError> {
    let mut entries = Vec::new();
    for row in transaction.open_table(LOG)?.range((group, 0)..=(group, u64::MAX))? {
        let (key, value) = row?;
        let index = key.value().1;
        let entry = decode_log_row(group, index, value.value())?;
        if entry.index != index {
            let reason = format!("group {group}: entry {} stands where {index} should", entry.index);
            return Err(StoreError::DamagedFile { reason });
        }
        entries.push(entry);
    }
    Ok(entries)
}

/// Writes what changes in logs.
pub(super) fn write(transaction: &WriteTransaction, groups: &[GroupChanges]) -> Result<(), StoreError> {
    let mut log = transaction.open_table(LOG)?;
    for changes in groups {
        let group = changes.record.spec.group;
        if changes.replaces_log() {
            log.retain_in((group, 0)..=(group, u64::MAX), |_, _| false)?;
        }
        write_entries(&mut log, group, &changes.entries, changes.last_index_before)?;
        for index in changes.first_index_before..=changes.compact_to {
            log.remove((group, index))?;
        }
    }
    Ok(())
}

/// Writes the entries of a round.
pub(super) fn append(transaction: &WriteTransaction, appended: &Appended) -> Result<(), StoreError> {
    let Appended { group, entries, last_index_before, .. } = appended;
    write_entries(&mut transaction.open_table(LOG)?, *group, entries, *last_index_before)
}

/// Puts `entries` into a log that ended at `last_index_before`, in place of everything from the first one's index on.
fn write_entries(
    log: &mut Rows<'_>,
    group: GroupId,
    entries: &[Entry],
    last_index_before: u64,
) -> Result<(), StoreError> {
    let Some(last) = entries.last() else { return Ok(()) };
    for entry in entries {
        log.insert((group, entry.index), encode_log_row(entry).as_slice())?;
    }
    for index in last.index + 1..=last_index_before {
        log.remove((group, index))?;
    }
    Ok(())
}
