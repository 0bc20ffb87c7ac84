//! A store that is being filled from a back-up. It gets its name when it is whole: until then no node takes for data
//! what is in the folder.

use super::blocks::Blocks;
use super::{Store, StoreError, open};
use rt::disk;
use std::path::{Path, PathBuf};

/// A store without its name.
pub struct Restoring {
    store: Store,
    data: PathBuf,
}

impl Restoring {
    /// Name of the file until it is whole.
    pub const FILE: &str = "replica.restoring";

    /// Begins one in the folder `data`, over whatever an earlier try has left.
    ///
    /// # Errors
    /// [`StoreError`]; [`StoreError::InUse`] if somebody else is at it.
    pub fn begin(data: &Path, cluster: u64, cache_bytes: usize) -> Result<Self, StoreError> {
        disk::create_durable_dir(data)?;
        let file = disk::open(&data.join(Self::FILE))?;
        open::lock(&file)?;
        let (database, blocks) = open::database(Blocks::create(file)?, cache_bytes)?;
        let store = Store::new(data, database, blocks);
        store.judged(store.identify(cluster))?;
        Ok(Restoring { store, data: data.to_owned() })
    }

    /// The store, to be written to.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Everything is in it: from now on a node that is started on the folder finds it.
    ///
    /// # Errors
    /// [`StoreError`]; [`StoreError::InUse`] if a node has begun to live in the folder meanwhile.
    pub fn finish(self) -> Result<(), StoreError> {
        let Restoring { store, data } = self;
        drop(store);
        if Store::is_in(&data)? {
            return Err(StoreError::InUse);
        }
        disk::rename(&data.join(Self::FILE), &data.join(open::FILE))?;
        Ok(disk::sync_dir(&data)?)
    }

    /// It will never be whole.
    pub fn give_up(self) -> Result<(), StoreError> {
        let Restoring { store, data } = self;
        drop(store);
        Ok(disk::remove(&data.join(Self::FILE))?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::RowChange;
    use crate::store::{Changes, GroupChanges, Position, from_backup};

    #[test]
    fn it_is_no_store_before_it_is_whole() {
        let folder = tempfile::tempdir().unwrap();
        let begin = || Restoring::begin(folder.path(), 1, 64 << 10);
        let (key, value) = (vec![1], vec![2; 5000]);
        let group = |at, rows: Vec<RowChange>| GroupChanges { rows: rows.into(), ..from_backup(7, at, 4, 9) };
        let first = begin().unwrap();
        assert!(matches!(begin().map(|_| ()), Err(StoreError::InUse)), "one at a time");
        let write = |restoring: &Restoring, group| {
            restoring.store().commit(&Changes { groups: vec![group], staged: Vec::new() }).unwrap();
        };
        write(&first, group(Position { index: 3, term: 1 }, vec![(vec![9], Some(vec![9]))]));
        // Whoever does it is killed; the next one begins anew.
        drop(first);
        assert!(!Store::is_in(folder.path()).unwrap());
        let second = begin().unwrap();
        write(&second, group(Position { index: 8, term: 2 }, vec![(key.clone(), Some(value.clone()))]));
        second.store().adopt(4).unwrap();
        second.finish().unwrap();

        let store = Store::open(folder.path(), 1, 64 << 10).unwrap();
        assert_eq!(store.node().unwrap(), Some(4));
        let view = store.view().unwrap();
        assert_eq!(view.of(7).all().unwrap(), [(key, value)]);
        let record = view.record(7).unwrap().unwrap();
        assert_eq!((record.applied, record.truncated), (Position { index: 8, term: 2 }, record.applied));
        assert_eq!((record.term, record.members.version, record.members.voters), (3, 9, vec![4]));
        assert_eq!(view.record(8).unwrap(), None);
        drop((view, store));
        let late = begin().unwrap();
        assert!(matches!(late.finish(), Err(StoreError::InUse)), "nobody's data are overwritten");
    }
}
