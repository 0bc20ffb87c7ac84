//! What was appended and not committed is there at the next start, or the store is damaged.

use super::*;

/// The segment that takes the first records.
const FIRST: &str = "replica.log-0";

impl Folder {
    fn segment(&self) -> disk::File {
        disk::open_existing(&self.data.join(FIRST)).unwrap()
    }

    /// Turns a bit in record `number` of the first ones; each takes one block.
    fn spoil(&self, number: u64) {
        let offset = number * blocks::BLOCK as u64 + 50;
        let mut byte = [0];
        self.segment().read_at(offset, &mut byte).unwrap();
        self.segment().write_at(offset, &[byte[0] ^ 1]).unwrap();
    }
}

/// Appends entries in place of all from the first one's index on.
fn append(store: &Store, term: u64, indices: std::ops::RangeInclusive<u64>, last_index_before: u64) {
    let commit = *indices.start();
    let entries = indices.map(|index| Entry { term, ..entry(index) }).collect();
    let appended = Appended { group: GROUP, term, vote: 0, commit, entries, last_index_before };
    store.append(vec![appended]).unwrap();
}

/// Terms of the entries, and the record's term.
pub(super) fn found(store: &Store) -> (Vec<u64>, u64) {
    let group = store.group(GROUP).unwrap();
    (group.entries.iter().map(|entry| entry.term).collect(), group.record.term)
}

/// A group that has done nothing yet.
pub(super) fn found_group(store: &Store) {
    let spec = GroupSpec { group: GROUP, voters: vec![2], learners: vec![], home: 2 };
    let group = GroupChanges::of(GroupRecord::new(spec));
    store.commit(&Changes { groups: vec![group], staged: Vec::new() }).unwrap();
}

/// Four records that nobody committed, the third of which replaces entries.
fn appended() -> Folder {
    let folder = Folder::new();
    let store = folder.open().unwrap();
    found_group(&store);
    append(&store, 1, 1..=4, 0);
    append(&store, 1, 5..=5, 4);
    append(&store, 2, 3..=3, 5);
    append(&store, 2, 4..=5, 3);
    folder
}

#[test]
fn what_was_appended_is_there_after_a_start() {
    let folder = appended();
    assert_eq!(found(&folder.open().unwrap()), (vec![1, 1, 2, 2, 2], 2));
    // Once it is behind the checkpoint it is not replayed, and its numbers go on.
    let store = folder.open().unwrap();
    append(&store, 3, 4..=4, 5);
    drop(store);
    assert_eq!(found(&folder.open().unwrap()), (vec![1, 1, 2, 3], 3));
}

#[test]
fn a_commit_takes_along_what_was_appended() {
    let folder = appended();
    let store = folder.open().unwrap();
    append(&store, 3, 4..=4, 5);
    append(&store, 3, 5..=6, 4);
    store.commit(&Changes::default()).unwrap();
    assert_eq!(found(&store), (vec![1, 1, 2, 3, 3, 3], 3));
    append(&store, 4, 2..=2, 6);
    store.commit(&Changes::default()).unwrap();
    assert_eq!(found(&store), (vec![1, 4], 4));
    drop(store);
    assert_eq!(found(&folder.open().unwrap()), (vec![1, 4], 4));
}

#[test]
fn a_torn_record_at_the_end_was_never_acknowledged() {
    let folder = appended();
    folder.spoil(3);
    assert_eq!(found(&folder.open().unwrap()), (vec![1, 1, 2], 2));
}

#[test]
fn a_record_that_is_missing_before_others_is_damage() {
    for number in 0..3 {
        let folder = appended();
        folder.spoil(number);
        let error = folder.open().map(|_| ()).unwrap_err();
        assert!(error.is_damage(), "record {number}: {error}");
    }
}

#[test]
fn a_segment_that_is_gone_is_damage() {
    let folder = appended();
    disk::remove(&folder.data.join(FIRST)).unwrap();
    assert!(folder.open().map(|_| ()).unwrap_err().is_damage());
}

/// A store whose entries all lie before the checkpoint, in the first segment.
fn committed() -> (Folder, Store) {
    let folder = Folder::new();
    let store = folder.open().unwrap();
    found_group(&store);
    // Enough in each record that none is copied.
    (0..4).for_each(|round| append(&store, 1, round * 10 + 1..=round * 10 + 10, round * 10));
    store.commit(&Changes::default()).unwrap();
    (folder, store)
}

#[test]
fn rot_before_the_checkpoint_is_noticed_by_a_scrub_and_by_a_start() {
    for number in 0..4 {
        let (folder, store) = committed();
        store.scrub(1000).unwrap();
        folder.spoil(number);
        assert!(store.scrub(1000).unwrap_err().is_damage(), "record {number}");
        drop(store);
        let error = folder.open().and_then(|store| store.groups()).unwrap_err();
        assert!(error.is_damage(), "record {number}: {error}");
    }
}

#[test]
fn a_record_in_another_ones_place_is_noticed() {
    let (folder, store) = committed();
    let mut record = vec![0; blocks::BLOCK];
    folder.segment().read_at(0, &mut record).unwrap();
    folder.segment().write_at(2 * blocks::BLOCK as u64, &record).unwrap();
    assert!(store.scrub(1000).unwrap_err().is_damage());
    assert!(store.groups().unwrap_err().is_damage());
}

#[test]
fn a_torn_record_that_becomes_whole_later_counts_for_nothing() {
    let folder = appended();
    folder.spoil(3);
    let mut torn = vec![0; blocks::BLOCK];
    folder.segment().read_at(3 * blocks::BLOCK as u64, &mut torn).unwrap();
    append(&folder.open().unwrap(), 3, 4..=4, 3);
    // In a segment that a start reads last.
    torn[50] ^= 1;
    let segments =
        disk::list(&folder.data).unwrap().iter().filter(|file| super::super::wal::is_segment(file)).count();
    disk::open(&folder.data.join(format!("replica.log-{segments}"))).unwrap().write_at(0, &torn).unwrap();
    assert_eq!(found(&folder.open().unwrap()), (vec![1, 1, 2, 3], 3));
}

#[test]
fn logs_leave_their_table_with_the_first_round_and_an_older_version_refuses_them() {
    let folder = filled();
    let store = folder.open().unwrap();
    store.needs(crate::format::JOURNAL).unwrap();
    let before = store.group(GROUP).unwrap().entries;
    append(&store, 1, 41..=41, 40);
    store.commit(&Changes::default()).unwrap();
    assert_eq!(store.group(GROUP).unwrap().entries, [before, vec![entry(41)]].concat());
    let table = store.database.begin_read().unwrap().open_table(LOG).map(drop);
    assert!(matches!(table, Err(redb::TableError::TableDoesNotExist(_))), "no entry is in redb");
    assert!(!folder.data.join("replica.journal").exists());
    drop(store);
    let refused = Store::open_speaking(&folder.data, 1, 64 << 10, 9).map(drop);
    assert!(matches!(refused, Err(StoreError::Newer { found: 10, known: 9 })), "{refused:?}");
}

/// What is appended while a transaction is being written, which takes `taken` and a row at `applied`.
fn beside(store: &Store, applied: u64) -> impl FnOnce() + use<> {
    let taken = store.take_appended().unwrap();
    let mut record = store.group(GROUP).unwrap().record;
    (record.term, record.applied) = (2, Position { index: applied, term: 2 });
    let store = store.clone();
    move || {
        let rows = vec![(row(applied), Some(vec![1]))].into();
        let group = GroupChanges { rows, ..GroupChanges::of(record) };
        store.commit_taken(&taken, &Changes { groups: vec![group], staged: Vec::new() }).unwrap();
    }
}

#[test]
fn what_is_appended_beside_a_transaction_stays_whether_that_ends_or_not() {
    for ends in [false, true] {
        let folder = appended();
        let store = folder.open().unwrap();
        append(&store, 2, 6..=6, 5);
        let transaction = beside(&store, 3);
        append(&store, 3, 6..=8, 6);
        if ends {
            transaction();
            append(&store, 4, 8..=8, 8);
        } else {
            // Whoever was writing it is killed.
            drop(transaction);
        }
        drop(store);
        let store = folder.open().unwrap();
        let (terms, term) =
            if ends { (vec![1, 1, 2, 2, 2, 3, 3, 4], 4) } else { (vec![1, 1, 2, 2, 2, 3, 3, 3], 3) };
        assert_eq!(found(&store), (terms, term));
        let applied = store.group(GROUP).unwrap().record.applied.index;
        let rows = store.view().unwrap().of(GROUP).all().unwrap().len();
        assert_eq!(
            (applied, rows),
            if ends { (3, 1) } else { (0, 0) },
            "where rows stand, only their transaction says"
        );
    }
}

#[test]
fn transactions_come_one_after_the_other() {
    let folder = appended();
    let store = folder.open().unwrap();
    let transaction = beside(&store, 3);
    assert!(store.commit(&Changes::default()).is_err());
    transaction();
    store.commit(&Changes::default()).unwrap();
}

#[test]
fn another_stores_log_does_not_count() {
    let (folder, other) = (appended(), appended());
    let mut bytes = vec![0; usize::try_from(other.segment().size_bytes().unwrap()).unwrap()];
    other.segment().read_at(0, &mut bytes).unwrap();
    folder.segment().write_at(0, &bytes).unwrap();
    assert_eq!(found(&folder.open().unwrap()), (vec![], 0));
}

#[test]
fn a_commit_that_has_rotted_since_is_noticed_by_the_next_record() {
    let folder = appended();
    let older = folder.bytes();
    let store = folder.open().unwrap();
    step(&store, 6).unwrap();
    append(&store, 3, 7..=7, 6);
    drop(store);
    // As if redb had fallen back to the commits of the start.
    folder.file().set_len(0).unwrap();
    folder.put(0, &older);
    let error = folder.open().map(|_| ()).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("was durable, and the newest one is"), "{error}");
}

#[test]
fn a_log_without_its_store_is_set_aside() {
    let folder = appended();
    disk::remove(&folder.data.join(FILE)).unwrap();
    assert!(folder.open().unwrap().groups().unwrap().is_empty());
    assert!(has_set_aside(&folder.data).unwrap() && !folder.data.join(FIRST).exists());
}
