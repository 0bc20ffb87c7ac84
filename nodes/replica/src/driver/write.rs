//! How a round becomes durable.
//!
//! What adds to logs goes to the write-ahead log, and the loop waits for its sync ([`Driver::append`]). What was applied goes to
//! the store in a transaction beside the loop ([`Driver::write_beside`]), of which there is one at a time: until it has
//! returned, rows and the index they belong to are as they were, for snapshots, for the compaction of logs, and for the
//! next start. For snapshots and changes of members the loop waits for a transaction ([`Driver::write`]).

use super::ready::{Part, format_of, hash, take_up};
use super::{Driver, DriverError};
use crate::GroupId;
use crate::observe::Step;
use crate::store::{Appended, Changes, GroupChanges, Position, RowChanges, Store, StoreError, Taken, View};
use raft::eraftpb::Entry;
use rt::disk::Space;
use rt::task::{JoinError, JoinHandle};
use rt::time::Instant;
use std::io;
use std::path::{Path, PathBuf};

/// A transaction that is being written.
pub(crate) struct Writing(JoinHandle<Result<Written, StoreError>>);

#[cfg(test)]
impl Writing {
    pub(super) fn has_ended(&self) -> bool {
        self.0.is_finished()
    }
}

/// One that is durable.
pub(super) struct Written {
    changes: Changes,
    /// What the store holds with it.
    view: View,
    /// Room on the disk after it.
    space: io::Result<Space>,
}

/// Waits for the end of `writing`; for ever if there is none.
pub(super) async fn written(writing: &mut Option<Writing>) -> Result<Written, DriverError> {
    let Some(Writing(task)) = writing else { return std::future::pending().await };
    let ended = task.await;
    *writing = None;
    match ended {
        Ok(written) => Ok(written?),
        Err(JoinError::Panicked(text)) => Err(DriverError::Panicked(text)),
        // The runtime is shutting down, and this task with it.
        Err(JoinError::Stopped) => std::future::pending().await,
    }
}

/// Blocks the calling thread.
fn write(
    store: &Store,
    data: &Path,
    taken: &Taken,
    changes: Changes,
    needs: Option<u32>,
) -> Result<Written, StoreError> {
    // First the sign for older versions, then what they could not read.
    needs.map_or(Ok(()), |format| store.needs(format))?;
    store.commit_taken(taken, &changes)?;
    Ok(Written { changes, view: store.view()?, space: rt::disk::space(data) })
}

impl Driver {
    /// The format of rows that apps may write by now, which no snapshot shows from outside.
    fn apps_need(&self) -> Option<u32> {
        let format = crate::format::SERIES_EXPIRE;
        self.routes.everybody_speaks(format).then_some(format)
    }

    /// Adds new entries and hard states to the write-ahead log. What was applied meanwhile stays in memory.
    pub(super) async fn append(&mut self, parts: &[Part]) -> Result<(), DriverError> {
        let since = Instant::now();
        let mut appended = Vec::with_capacity(parts.len());
        for part in parts {
            let Some(group) = self.groups.get_mut(&part.group) else { continue };
            let log = group.raw.mut_store();
            let last_index_before = log.last();
            take_up(log, part);
            let entries = part.entries.clone();
            appended.push(Appended { entries, last_index_before, ..Appended::of(&log.record) });
        }
        let shown = self.options.observer.is_some().then(|| appended.clone());
        let store = self.store.clone();
        let needs = appended.iter().flat_map(|group| &group.entries).filter_map(format_of).max();
        let needs = needs.max(self.apps_need());
        rt::task::blocking(move || {
            needs.map_or(Ok(()), |format| store.needs(format))?;
            store.append(appended)
        })
        .await?;
        self.commits += 1;
        self.journaled = true;
        self.fsync_latency.add(since.elapsed());
        for Appended { group, term, vote, commit, entries, .. } in shown.into_iter().flatten() {
            self.observe_entries(group, &entries);
            self.observe(group, Step::HardState { term, vote, commit });
        }
        Ok(())
    }

    /// Puts everything that changed in any group into one transaction, with `changes`. Afterwards it is durable, and
    /// said so to the observer.
    pub(super) async fn write(&mut self, parts: &[Part], mut changes: Changes) -> Result<(), DriverError> {
        self.settle().await?;
        let since = Instant::now();
        self.gather(parts, &mut changes);
        let entries = changes.groups.iter().flat_map(|group| &group.entries);
        let needs = entries.filter_map(format_of).chain(self.rows_need).max().max(self.apps_need());
        let (store, data) = self.place();
        let written = rt::task::blocking(move || {
            let taken = store.take_appended()?;
            write(&store, &data, &taken, changes, needs)
        })
        .await?;
        (self.journaled, self.none_waited) = (false, self.ticks);
        self.rows_need = None;
        self.staged_room.clear();
        self.fsync_latency.add(since.elapsed());
        written.changes.groups.iter().for_each(|group| self.observe_written(group));
        self.wrote(written);
        Ok(())
    }

    /// The same for what was applied or appended, while the loop goes on.
    pub(super) fn write_beside(&mut self) -> Result<(), DriverError> {
        let mut changes = Changes::default();
        self.gather(&[], &mut changes);
        let taken = self.store.take_appended()?;
        let (store, data) = self.place();
        self.writing = Some(Writing(rt::task::spawn(rt::task::blocking(move || {
            write(&store, &data, &taken, changes, None)
        }))));
        (self.journaled, self.none_waited) = (false, self.ticks);
        Ok(())
    }

    fn place(&self) -> (Store, PathBuf) {
        (self.store.clone(), self.options.data.clone())
    }

    /// Waits for a transaction that is written beside the loop.
    pub(super) async fn settle(&mut self) -> Result<(), DriverError> {
        if self.writing.is_some() {
            let written = written(&mut self.writing).await?;
            self.wrote(written);
        }
        Ok(())
    }

    /// A transaction is durable.
    pub(super) fn wrote(&mut self, Written { changes, view, space }: Written) {
        self.commits += 1;
        self.room_is(space);
        // All of them, not only those written: an old view keeps the store from using space again.
        for group in self.groups.values_mut() {
            group.rows = Some(view.of(group.id));
            group.under_way = RowChanges::default();
        }
        for written in changes.groups {
            let Some(group) = self.groups.get_mut(&written.record.spec.group) else { continue };
            let log = group.raw.mut_store();
            log.durable_applied = written.record.applied;
            if log.durable_members != written.record.members {
                log.durable_members = written.record.members;
            }
        }
    }

    fn observe_entries(&self, group: GroupId, entries: &[Entry]) {
        for entry in entries {
            self.observe(group, Step::Appended { index: entry.index, term: entry.term, hash: hash(entry) });
        }
    }

    fn observe_written(&self, written: &GroupChanges) {
        if self.options.observer.is_none() {
            return;
        }
        let record = &written.record;
        let id = record.spec.group;
        if written.install_snapshot {
            let Position { index, term } = record.truncated;
            self.observe(id, Step::SnapshotInstalled { index, term });
        }
        self.observe_entries(id, &written.entries);
        self.observe(id, Step::HardState { term: record.term, vote: record.vote, commit: record.commit });
    }

    /// Writes what is applied but not yet written.
    pub(super) async fn flush(&mut self) -> Result<(), DriverError> {
        let waits = self.journaled || self.groups.values().any(|group| group.dirty || group.urgent);
        if waits { self.write(&[], Changes::default()).await } else { self.settle().await }
    }
}
