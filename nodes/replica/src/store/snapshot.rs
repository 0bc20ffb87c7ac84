//! Snapshots as chunks of rows: read from one moment of the store, staged by the receiver as they come,
//! installed in one transaction.

use super::{GroupRows, Position, STAGING, STATE, StoreError};
use crate::GroupId;
use crate::chunk::Chunk;
use crate::codec::to_bytes;
use crate::machine::Row;
use redb::{ReadableTable, WriteTransaction};
use serde_bytes::{ByteBuf, Bytes};
use std::ops::Bound;

/// Reads the rows of a group chunk by chunk.
pub struct SnapshotReader {
    rows: GroupRows,
    after: Option<Vec<u8>>,
    chunk_bytes: usize,
}

impl SnapshotReader {
    /// Reads from `rows`.
    pub fn new(rows: GroupRows, chunk_bytes: usize) -> Self {
        SnapshotReader { rows, after: None, chunk_bytes }
    }

    /// The index that the rows belong to.
    pub fn position(&self) -> Result<Position, StoreError> {
        self.rows.position()
    }

    /// The next chunk.
    pub fn next_chunk(&mut self) -> Result<Chunk, StoreError> {
        let from = match &self.after {
            None => Bound::Unbounded,
            Some(key) => Bound::Excluded(key.as_slice()),
        };
        let rows = self.rows.range(from, Bound::Unbounded, usize::MAX, self.chunk_bytes)?;
        let last = rows.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>() < self.chunk_bytes;
        self.after = rows.last().map(|(key, _)| key.clone()).or(self.after.take());
        let rows = encode_rows(&rows);
        rt::task::work(rows.len() as u64);
        Ok(Chunk { checksum: crc32c::crc32c(&rows), rows, last })
    }
}

/// Keys and values as bytes: as sequences of numbers they would be the same, and take far longer.
fn encode_rows(rows: &[Row]) -> Vec<u8> {
    let rows: Vec<_> = rows.iter().map(|(key, value)| (Bytes::new(key), Bytes::new(value))).collect();
    to_bytes(&rows)
}

/// The rows in a chunk.
///
/// # Errors
/// If the bytes are not rows.
pub fn decode_rows(bytes: &[u8]) -> Result<Vec<Row>, postcard::Error> {
    let rows: Vec<(ByteBuf, ByteBuf)> = postcard::from_bytes(bytes)?;
    Ok(rows.into_iter().map(|(key, value)| (key.into_vec(), value.into_vec())).collect())
}

/// Replaces the rows of a group by what is staged.
pub(super) fn install(transaction: &WriteTransaction, group: GroupId) -> Result<(), StoreError> {
    let mut staging = transaction.open_table(STAGING)?;
    let mut state = transaction.open_table(STATE)?;
    state.retain_in(rows_of(group), |_, _| false)?;
    for chunk in staging.range((group, 0)..=(group, u64::MAX))? {
        let (_, chunk) = chunk?;
        let rows = decode_rows(chunk.value())
            .map_err(|error| StoreError::Unreadable { group, reason: format!("staged snapshot: {error}") })?;
        for (key, value) in rows {
            state.insert((group, key.as_slice()), value.as_slice())?;
        }
    }
    staging.retain_in((group, 0)..=(group, u64::MAX), |_, _| false)?;
    Ok(())
}

fn rows_of(group: GroupId) -> std::ops::Range<(u64, &'static [u8])> {
    (group, &[][..])..(group + 1, &[][..])
}

/// Deletes rows and staged chunks of a group.
pub(super) fn clear(transaction: &WriteTransaction, group: GroupId) -> Result<(), StoreError> {
    transaction.open_table(STATE)?.retain_in(rows_of(group), |_, _| false)?;
    transaction.open_table(STAGING)?.retain_in((group, 0)..=(group, u64::MAX), |_, _| false)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::members::GroupSpec;
    use crate::store::{Changes, GroupChanges, GroupRecord, Store};

    fn key(number: u8) -> Vec<u8> {
        vec![1, number]
    }

    /// A piece of a snapshot that holds these rows.
    fn piece(number: u64, rows: &[u8]) -> (u64, u64, Vec<u8>) {
        let rows: Vec<_> = rows.iter().map(|row| (key(*row), vec![*row; 9])).collect();
        (7, number, postcard::to_stdvec(&rows).unwrap())
    }

    fn changes(install_snapshot: bool, rows: &[u8]) -> GroupChanges {
        let spec = GroupSpec { group: 7, voters: vec![2], learners: vec![], home: 2 };
        let rows = rows.iter().map(|row| (key(*row), Some(vec![*row; 9]))).collect::<Vec<_>>().into();
        GroupChanges { install_snapshot, rows, ..GroupChanges::of(GroupRecord::new(spec)) }
    }

    #[test]
    fn rows_are_written_as_they_always_were() {
        let rows = vec![(vec![1, 200], vec![]), (vec![], vec![7; 300])];
        let bytes = super::encode_rows(&rows);
        assert_eq!(bytes, postcard::to_stdvec(&rows).unwrap());
        assert_eq!(super::decode_rows(&bytes), Ok(rows));
    }

    #[test]
    fn what_is_installed_is_the_last_snapshot_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(folder.path(), 1, 64 << 10).unwrap();
        let write = |groups, staged| store.commit(&Changes { groups, staged }).unwrap();
        // Rows from before; then a snapshot of three pieces that is given up, and a shorter one that is whole.
        write(vec![changes(false, &[1, 2])], Vec::new());
        write(Vec::new(), vec![piece(0, &[3]), piece(1, &[4]), piece(2, &[5])]);
        write(Vec::new(), vec![piece(0, &[6, 7])]);
        write(vec![changes(true, &[])], Vec::new());
        let installed = || -> Vec<Vec<u8>> {
            let rows = store.view().unwrap().of(7).all().unwrap();
            rows.into_iter().map(|(key, _)| key).collect()
        };
        assert_eq!(installed(), [key(6), key(7)]);
        // Nothing stays behind for the next one.
        write(vec![changes(true, &[])], Vec::new());
        assert!(installed().is_empty());
    }
}
