//! The two ways in which changes become durable: a record of the log, and a transaction of redb.

use super::wal::{self, Index, Taken, Wal};
use super::{
    Appended, Changes, GROUPS, LOG, LOG_INDEX, NEWEST_COMMIT, Store, StoreError, appended, journal,
    log_table, newest_commit,
};
use crate::format::{JOURNAL, SEGMENTS};
use crate::{GroupId, codec};
use raft::eraftpb::Entry;
use redb::{ReadableDatabase, ReadableTable, WriteTransaction};

/// Bytes of entries in one record, and one entry more, where they come with a transaction.
const PIECE_BYTES: usize = 4 << 20;

impl Store {
    /// Writes `changes` in one transaction, with everything that was appended before, and returns after the fsync.
    ///
    /// # Errors
    /// [`StoreError`]; the node must stop then.
    pub fn commit(&self, changes: &Changes) -> Result<(), StoreError> {
        self.commit_taken(&self.take_appended()?, changes)
    }

    /// What was appended, for a transaction that is written while more is: [`Store::commit_taken`] must follow, and
    /// before it has returned there can be no other one. Quick: it touches no disk.
    ///
    /// # Errors
    /// [`StoreError`] if there is another one.
    pub fn take_appended(&self) -> Result<Taken, StoreError> {
        self.wal.lock().take()
    }

    /// Writes `changes` in one transaction, with what was `taken` when they were put together, and returns after the
    /// fsync.
    ///
    /// # Errors
    /// [`StoreError`]; the node must stop then.
    pub fn commit_taken(&self, taken: &Taken, changes: &Changes) -> Result<(), StoreError> {
        let write = || {
            let mut durable = self.index.lock();
            let index = durable.clone().map(|index| self.next_index(index, taken, changes)).transpose()?;
            let transaction = self.database.begin_write()?;
            if index.is_none() {
                log_table::write(&transaction, &changes.groups)?;
            }
            let states = taken.added.iter().map(|added| &added.state);
            appended::write_hard_states(states, &changes.groups, &transaction)?;
            changes.write(&transaction)?;
            self.seal_with(transaction, index.as_ref())?;
            self.wal.lock().committed();
            *durable = index;
            durable.as_ref().map_or(Ok(()), |index| self.tidy(index, taken))
        };
        self.judged(write())
    }

    /// Makes durable what is added to logs, in less time than [`Store::commit`]. Views and whatever else reads the store
    /// see it after the next commit. From the first call on, the folder needs format 10.
    ///
    /// # Errors
    /// [`StoreError`]; the node must stop then.
    pub fn append(&self, appended: Vec<Appended>) -> Result<(), StoreError> {
        let write = || {
            if !self.has_segments() {
                self.move_logs()?;
            }
            self.wal.lock().append(appended, self.blocks.marker())
        };
        self.judged(write())
    }

    /// True if the logs lie in segments, and no longer in a table.
    pub fn has_segments(&self) -> bool {
        self.wal.lock().is_in_use()
    }

    /// True if so much was appended that it is time for a commit.
    pub fn wants_commit(&self) -> bool {
        self.wal.lock().is_long()
    }

    /// Says whether the disk is nearly full. While it is, the log gives back the room that it does not need.
    ///
    /// # Errors
    /// As the operating system says.
    pub fn room_is_scarce(&self, is_scarce: bool) -> std::io::Result<()> {
        self.wal.lock().room_is_scarce(is_scarce)
    }

    /// Where entries lie after a transaction. Writes to the log what has to be there before.
    fn next_index(&self, mut index: Index, taken: &Taken, changes: &Changes) -> Result<Index, StoreError> {
        index.take_up(taken);
        for changes in &changes.groups {
            let group = changes.record.spec.group;
            if changes.replaces_log() {
                index.clear(group);
            }
            self.attach(&mut index, group, &changes.entries)?;
            if changes.compact_to > 0 {
                index.compact(group, changes.compact_to);
            }
        }
        let sparse = self.wal.lock().sparse(&index);
        if !sparse.is_empty() {
            rt::reachable!("store: the last entries of a segment were copied");
            let parts = wal::entries_in(&self.data, &index, &sparse)?;
            index.moved(&sparse, self.wal.lock().attach(&parts, self.blocks.marker())?);
        }
        index.segments = self.wal.lock().count();
        Ok(index)
    }

    /// Adds entries to a log that count when `index` is durable.
    fn attach(&self, index: &mut Index, group: GroupId, entries: &[Entry]) -> Result<(), StoreError> {
        for piece in pieces(entries) {
            let part = Appended { group, entries: piece.to_vec(), ..Appended::default() };
            let span = self.wal.lock().attach(&[part], self.blocks.marker())?;
            index.append(group, span, piece);
        }
        Ok(())
    }

    /// `index` is durable: frees the segments that it does not need, and has one ready for rounds like those `taken`.
    fn tidy(&self, index: &Index, taken: &Taken) -> Result<(), StoreError> {
        self.wal.lock().follow(index)?;
        self.fill_ahead(index, taken)
    }

    fn fill_ahead(&self, index: &Index, taken: &Taken) -> Result<(), StoreError> {
        let filling = self.wal.lock().begin_filling(index, taken);
        match filling.map_err(StoreError::from) {
            Ok(Some(mut filling)) => {
                // Rounds go on meanwhile.
                filling.fill()?;
                self.wal.lock().filled(&filling);
                Ok(())
            }
            Err(error) if !error.is_full() => Err(error),
            _ => Ok(()),
        }
    }

    /// Moves the logs from their table to segments. Whoever dies on the way finds them in the table.
    fn move_logs(&self) -> Result<(), StoreError> {
        // First the sign for older versions, which would find empty logs.
        self.needs(SEGMENTS)?;
        let mut durable = self.index.lock();
        let mut index = self.wal.lock().begin();
        self.fill_ahead(&index, &Taken::default())?;
        for group in self.find_ids()? {
            let entries = log_table::read(&self.database.begin_read()?, group)?;
            self.attach(&mut index, group, &entries)?;
        }
        index.segments = self.wal.lock().count();
        let transaction = self.database.begin_write()?;
        transaction.delete_table(LOG)?;
        self.seal_with(transaction, Some(&index))?;
        // Makes that commit an old one. Else its rot would pass for a torn commit, and nobody would look at the segments.
        self.seal(self.database.begin_write()?)?;
        self.wal.lock().follow(durable.insert(index))?;
        journal::remove(&self.data)
    }

    /// Ends the first transaction of a life, with what the last one had appended since its last transaction.
    pub(super) fn recover(&self, transaction: WriteTransaction) -> Result<(), StoreError> {
        let (commit, index) = {
            let groups = transaction.open_table(GROUPS)?;
            let index = groups.get(LOG_INDEX)?.map(|row| postcard::from_bytes::<Index>(row.value()));
            (newest_commit(&groups)?, index.transpose())
        };
        let unreadable =
            |error| StoreError::Unreadable { group: 0, reason: format!("the log's index: {error}") };
        let Some(mut index) = index.map_err(unreadable)? else {
            transaction.open_table(LOG)?;
            let is_used = (JOURNAL..SEGMENTS).contains(&self.blocks.needs());
            journal::take_over(&self.data, &transaction, commit, is_used)?;
            self.wal.lock().discard()?;
            return self.seal(transaction);
        };
        let (wal, taken) = Wal::recover(&self.data, &index, commit)?;
        index.take_up(&taken);
        index.segments = wal.count();
        appended::write_hard_states(taken.added.iter().map(|added| &added.state), &[], &transaction)?;
        self.seal_with(transaction, Some(&index))?;
        *self.wal.lock() = wal;
        self.tidy(self.index.lock().insert(index), &taken)?;
        // Whoever moved the logs may have died before this.
        journal::remove(&self.data)
    }

    /// Gives a transaction its number and commits it.
    pub(super) fn seal(&self, transaction: WriteTransaction) -> Result<(), StoreError> {
        self.seal_with(transaction, None)
    }

    fn seal_with(&self, transaction: WriteTransaction, index: Option<&Index>) -> Result<(), StoreError> {
        let number = {
            let mut groups = transaction.open_table(GROUPS)?;
            if let Some(index) = index {
                groups.insert(LOG_INDEX, codec::to_bytes(index).as_slice())?;
            }
            let number = newest_commit(&groups)? + 1;
            groups.insert(NEWEST_COMMIT, number.to_le_bytes().as_slice())?;
            number
        };
        transaction.commit()?;
        self.blocks.mark_synced(number);
        Ok(())
    }
}

fn pieces(entries: &[Entry]) -> impl Iterator<Item = &[Entry]> {
    let mut bytes = 0;
    entries.split_inclusive(move |entry| {
        bytes += entry.data.len();
        let is_last = bytes >= PIECE_BYTES;
        if is_last {
            bytes = 0;
        }
        is_last
    })
}
