//! What a node keeps on its disk. The entries of all its groups go to one write-ahead log (`wal`): a round of raft is one
//! write and one fsync. Hard states and the rows of state machines, with the applied index, go to one redb file: one
//! [`Changes`] is one transaction. Beneath redb lie blocks with checksums (`blocks`): what has rotted is noticed, never
//! served. Stores of older formats have their logs in redb too (`log_table`, `journal`).

mod appended;
mod aside;
mod backend;
mod blocks;
mod changes;
mod commit;
mod error;
pub(crate) mod fuzz;
mod head;
mod journal;
mod latest;
mod log;
mod log_table;
mod open;
mod pages;
pub mod reserve;
mod restoring;
mod snapshot;
mod sole_member;
#[cfg(test)]
mod tests;
mod view;
mod wal;

pub use crate::chunk::Chunk;
use crate::members::GroupSpec;
use crate::trust::Incarnation;
use crate::{GroupId, NodeId};
pub use aside::{has_set_aside, set_aside};
use blocks::Blocks;
pub use changes::{Changes, GroupChanges, GroupRecord, Position};
pub use error::StoreError;
pub use latest::{LatestRows, RowChanges};
pub use log::GroupLog;
pub use pages::Pages;
use parking_lot::Mutex;
use raft::eraftpb::Entry;
use redb::{
    Database, ReadTransaction, ReadableDatabase, ReadableTable, ReadableTableMetadata, TableDefinition,
};
pub use restoring::Restoring;
pub use snapshot::{SnapshotReader, decode_rows};
pub use sole_member::{empty_group, from_backup, last_index, sole_member};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
pub use view::{GroupRows, View};
pub use wal::Taken;
pub use wal::record::Appended;
pub(crate) use wal::record::again as record_again;
use wal::{Index, Wal};

/// Version of everything below; a file of another version is not opened.
pub const FORMAT: u64 = 2;

/// The same, where the first checksum block tells which cluster format a node must speak to open the file, see
/// [`Store::needs`]. Versions that do not look there know no such number, and leave the file alone.
const NEEDS_FORMAT: u64 = 3;

/// Key in [`META`]: whose data these are.
const NODE: &str = "node";
/// Key in [`META`]: how often the folder was opened.
const LIVES: &str = "lives";
/// Key in [`META`]: the cluster's id, see [`crate::trust`].
const IDENTITY: &str = "identity";

const META: TableDefinition<'_, &str, u64> = TableDefinition::new("meta");
const GROUPS: TableDefinition<'_, u64, &[u8]> = TableDefinition::new("groups");
const LOG: TableDefinition<'_, (u64, u64), &[u8]> = TableDefinition::new("log");
const STATE: TableDefinition<'_, (u64, &[u8]), &[u8]> = TableDefinition::new("state");
/// The key in [`GROUPS`] under which the number of the newest commit stands. No group has this number.
const NEWEST_COMMIT: u64 = u64::MAX;
/// The one under which the [`Index`] stands, once the logs lie in segments.
const LOG_INDEX: u64 = u64::MAX - 1;
const STAGING: TableDefinition<'_, (u64, u64), &[u8]> = TableDefinition::new("staging");

/// The files. Clones share them. Every method blocks: call it inside `rt::task::blocking`.
#[derive(Clone)]
pub struct Store {
    database: Arc<Database>,
    blocks: Arc<Blocks>,
    data: Arc<Path>,
    /// As it is durable; `None` while the logs lie in their table. Held throughout a transaction, and taken before `wal`.
    index: Arc<Mutex<Option<Index>>>,
    wal: Arc<Mutex<Wal>>,
    incarnation: Incarnation,
}

/// A group as found on the disk.
#[derive(Clone, Debug, PartialEq)]
pub struct FoundGroup {
    /// What raft must remember, who belongs to it, and how far log and rows reach.
    pub record: GroupRecord,
    /// Its log after the compaction point.
    pub entries: Vec<Entry>,
}

impl Store {
    /// Opens the store in the folder `data`, creating it if it is missing.
    pub fn open(data: &Path, cluster: u64, cache_bytes: usize) -> Result<Self, StoreError> {
        Store::open_speaking(data, cluster, cache_bytes, crate::format::FORMAT)
    }

    /// The same for a node that speaks cluster formats up to `speaks`.
    ///
    /// # Errors
    /// [`StoreError`]; [`StoreError::Newer`] before anything is touched.
    pub fn open_speaking(
        data: &Path,
        cluster: u64,
        cache_bytes: usize,
        speaks: u32,
    ) -> Result<Self, StoreError> {
        let (database, blocks) = open::open(data, cache_bytes, speaks)?;
        let mut store = Store::new(data, database, blocks);
        store.judged(store.check_newest_commit())?;
        let number = store.judged(store.identify(cluster))?;
        store.incarnation = Incarnation { number, token: rt::random::u64() };
        Ok(store)
    }

    fn new(data: &Path, database: Database, blocks: Arc<Blocks>) -> Self {
        let (index, wal) = (Arc::default(), Arc::new(Mutex::new(Wal::unused(data))));
        let (database, incarnation) = (Arc::new(database), Incarnation::default());
        Store { database, blocks, data: data.into(), index, wal, incarnation }
    }

    /// True if there is a store in the folder `data`. Nothing is made there.
    pub fn is_in(data: &Path) -> Result<bool, StoreError> {
        open::is_in(data)
    }

    /// redb falls back one commit if the newest one is torn. It must not if that one was durable once.
    fn check_newest_commit(&self) -> Result<(), StoreError> {
        let found = match self.database.begin_read()?.open_table(GROUPS) {
            Ok(groups) => newest_commit(&groups)?,
            Err(redb::TableError::TableDoesNotExist(_)) => 0,
            Err(error) => return Err(error.into()),
        };
        let expected = self.blocks.marker();
        if found < expected {
            let reason = format!("commit {expected} was durable, and the newest one is {found}");
            return Err(StoreError::DamagedFile { reason });
        }
        Ok(())
    }

    /// redb tells damage and failed writes once, and then only that something is wrong: whoever asks again hears the same.
    fn judged<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        judged(&self.blocks, result)
    }

    /// Looks at the next `blocks` blocks of redb and of the log, and begins anew after the last. Tells as well of
    /// damage that anybody else has found.
    ///
    /// # Errors
    /// [`StoreError`]; the node must stop then.
    pub fn scrub(&self, blocks: u64) -> Result<(), StoreError> {
        self.judged(self.blocks.scrub(blocks).map_err(StoreError::from))?;
        self.wal.lock().scrub(blocks)?;
        match self.blocks.damage() {
            None => Ok(()),
            Some(reason) => Err(StoreError::DamagedFile { reason: reason.to_owned() }),
        }
    }

    /// Checks whose store it is, recovers its log, and counts a start: gives its number.
    fn identify(&self, cluster: u64) -> Result<u64, StoreError> {
        let transaction = self.database.begin_write()?;
        let number;
        {
            let mut meta = transaction.open_table(META)?;
            number = meta.get(LIVES)?.map_or(0, |value| value.value()).saturating_add(1);
            meta.insert(LIVES, number)?;
            for (what, expected, newer) in [("format", FORMAT, NEEDS_FORMAT), ("cluster", cluster, cluster)] {
                let found = meta.get(what)?.map(|value| value.value());
                match found {
                    None => drop(meta.insert(what, expected)?),
                    Some(found) if found != expected && found != newer => {
                        return Err(StoreError::Foreign { what, found, expected });
                    }
                    Some(_) => {}
                }
            }
            transaction.open_table(GROUPS)?;
            transaction.open_table(STATE)?;
            // A snapshot that was being received when the node stopped is begun anew by its sender.
            let unfinished = transaction.open_table(STAGING)?.len()? > 0;
            rt::sometimes!(unfinished, "store: a start found the pieces of an unfinished snapshot");
            transaction.delete_table(STAGING)?;
            transaction.open_table(STAGING)?;
        }
        self.recover(transaction)?;
        Ok(number)
    }

    /// This run of the process on the folder: counted durably before anybody is told.
    pub fn incarnation(&self) -> Incarnation {
        self.incarnation
    }

    /// The cluster's id; `None` as long as it was not learnt.
    pub fn identity(&self) -> Result<Option<u64>, StoreError> {
        self.number(IDENTITY)
    }

    /// Keeps the cluster's id, unless one is known; gives the one that is.
    pub fn keep_identity(&self, cluster: u64) -> Result<u64, StoreError> {
        self.keep_first(IDENTITY, cluster)
    }

    /// The node that the data belong to; `None` as long as nobody has said so.
    pub fn node(&self) -> Result<Option<NodeId>, StoreError> {
        self.number(NODE)
    }

    /// From now on the data belong to `node`.
    ///
    /// # Errors
    /// [`StoreError::Foreign`] if they belong to another one.
    pub fn adopt(&self, node: NodeId) -> Result<(), StoreError> {
        let found = self.keep_first(NODE, node)?;
        let foreign = StoreError::Foreign { what: NODE, found, expected: node };
        if found == node { Ok(()) } else { Err(foreign) }
    }

    /// Names this data folder: drawn once, kept for ever.
    pub fn token(&self) -> Result<u64, StoreError> {
        match self.number("token")? {
            Some(token) => Ok(token),
            None => self.keep_first("token", rt::random::u64()),
        }
    }

    /// The data folder `token` claims the id `node`. Gives the token that claimed it first, durably.
    pub fn claim(&self, node: NodeId, token: u64) -> Result<u64, StoreError> {
        self.keep_first(&format!("claim/{node}"), token)
    }

    /// Where a group here began to live; `None` if there is none, or none any more.
    pub fn spec(&self, group: GroupId) -> Result<Option<GroupSpec>, StoreError> {
        Ok(self.view()?.record(group)?.map(|record| record.spec))
    }

    fn number(&self, key: &str) -> Result<Option<u64>, StoreError> {
        read_number(&self.database.begin_read()?.open_table(META)?, key)
    }

    /// Keeps `value` under `key`, durably, unless there is one; gives what is there.
    fn keep_first(&self, key: &str, value: u64) -> Result<u64, StoreError> {
        self.judged(self.keep_first_unjudged(key, value))
    }

    fn keep_first_unjudged(&self, key: &str, value: u64) -> Result<u64, StoreError> {
        if let Some(found) = self.number(key)? {
            return Ok(found);
        }
        let transaction = self.database.begin_write()?;
        transaction.open_table(META)?.insert(key, value)?;
        self.seal(transaction)?;
        Ok(value)
    }

    /// From now on only who speaks cluster format `format` may open this, durably: what comes next would be
    /// taken for damage by others.
    pub fn needs(&self, format: u32) -> Result<(), StoreError> {
        if self.blocks.needs() >= format {
            return Ok(());
        }
        let write = || {
            if (crate::format::JOURNAL..crate::format::SEGMENTS).contains(&format) {
                journal::create(&self.data)?;
            }
            let transaction = self.database.begin_write()?;
            transaction.open_table(META)?.insert("format", NEEDS_FORMAT)?;
            self.blocks.set_needs(format);
            self.seal(transaction)
        };
        self.judged(write())
    }

    /// Numbers of all groups on the disk, those that were removed too.
    fn find_ids(&self) -> Result<Vec<GroupId>, StoreError> {
        let groups = self.database.begin_read()?.open_table(GROUPS)?;
        let mut ids = Vec::new();
        for group in groups.iter()? {
            ids.push(group?.0.value());
        }
        ids.retain(|id| ![NEWEST_COMMIT, LOG_INDEX].contains(id));
        Ok(ids)
    }

    /// A group on the disk.
    ///
    /// # Errors
    /// [`StoreError`]; also if there is none.
    pub fn group(&self, group: GroupId) -> Result<FoundGroup, StoreError> {
        let missing = || StoreError::Unreadable { group, reason: "it has no record".into() };
        self.judged(self.find_groups(|id| id == group))?.pop().ok_or_else(missing)
    }

    /// All groups on the disk, those that were removed too.
    pub fn groups(&self) -> Result<Vec<FoundGroup>, StoreError> {
        self.judged(self.find_groups(|_| true))
    }

    fn find_groups(&self, wanted: impl Fn(GroupId) -> bool) -> Result<Vec<FoundGroup>, StoreError> {
        let index = self.index.lock();
        let transaction = self.database.begin_read()?;
        let mut logs = match &*index {
            Some(index) => wal::entries(&self.data, index, &wanted)?,
            None => BTreeMap::new(),
        };
        let mut found = Vec::new();
        for group in self.find_ids()?.into_iter().filter(|group| wanted(*group)) {
            let Some(record) = find_record(&transaction, group)? else { continue };
            let entries = match *index {
                Some(_) => logs.remove(&group).unwrap_or_default(),
                None => log_table::read(&transaction, group)?,
            };
            let mut indexes = (record.truncated.index + 1..).zip(entries.iter().map(|entry| entry.index));
            if let Some((expected, index)) = indexes.find(|(expected, index)| expected != index) {
                let reason = format!("group {group}: entry {index} stands where {expected} should");
                return Err(StoreError::DamagedFile { reason });
            }
            found.push(FoundGroup { record, entries });
        }
        Ok(found)
    }

    /// The rows as last written, for queries and snapshots; later writes do not show in it. While it
    /// lives, the space of what is overwritten cannot be used again: do not keep it longer than needed.
    pub fn view(&self) -> Result<View, StoreError> {
        let transaction = self.judged(self.database.begin_read().map_err(StoreError::from))?;
        Ok(View::new(transaction, &self.blocks))
    }
}

fn judged<T>(blocks: &Blocks, result: Result<T, StoreError>) -> Result<T, StoreError> {
    result.map_err(|error| match (blocks.damage(), &error) {
        (Some(_), StoreError::DamagedFile { .. }) => error,
        (Some(reason), _) => StoreError::DamagedFile { reason: reason.to_owned() },
        (None, StoreError::Redb(other)) if matches!(**other, redb::Error::PreviousIo) => {
            blocks.failure().map_or(error, StoreError::Io)
        }
        (None, _) => error,
    })
}

fn find_record(transaction: &ReadTransaction, group: GroupId) -> Result<Option<GroupRecord>, StoreError> {
    let groups = transaction.open_table(GROUPS)?;
    let Some(record) = groups.get(group)? else { return Ok(None) };
    let broken = |error| StoreError::Unreadable { group, reason: format!("record: {error}") };
    GroupRecord::decode(record.value()).map(Some).map_err(broken)
}

fn read_number(meta: &impl ReadableTable<&'static str, u64>, key: &str) -> Result<Option<u64>, StoreError> {
    Ok(meta.get(key)?.map(|value| value.value()))
}

fn newest_commit(groups: &impl ReadableTable<u64, &'static [u8]>) -> Result<u64, StoreError> {
    let Some(number) = groups.get(NEWEST_COMMIT)? else { return Ok(0) };
    let number = number.value().try_into().map(u64::from_le_bytes);
    number.map_err(|_| StoreError::DamagedFile { reason: "the number of the newest commit".into() })
}
