//! What a version of the formats 6 to 9 had in its journal when it was killed is taken over.

use super::super::journal::{FILES, SEED};
use super::super::wal::record::{Head, Kind, encode};
use super::wal::{found, found_group};
use super::*;

/// A folder as such a version leaves it. Each of these records has one entry, and the files have taken turns.
fn killed(numbers: &[u64]) -> Folder {
    let folder = Folder::new();
    let store = folder.open().unwrap();
    found_group(&store);
    store.needs(9).unwrap();
    store.keep_first(SEED, 77).unwrap();
    for &number in numbers {
        let (entries, last_index_before) = (vec![entry(number)], number - 1);
        let round =
            Appended { group: GROUP, term: number, entries, last_index_before, ..Appended::default() };
        let record = encode(Head { number, commit: 1, kind: Kind::Round }, &[round], 77);
        let file = disk::open_existing(&folder.data.join(FILES[usize::from(number < 3)])).unwrap();
        file.write_at(file.size_bytes().unwrap(), &record).unwrap();
    }
    folder
}

#[test]
fn it_is_taken_over_once_and_the_way_back_stays_open() {
    let folder = killed(&[1, 2, 3]);
    let store = folder.open().unwrap();
    assert_eq!(found(&store), (vec![1, 1, 1], 3));
    step(&store, 4).unwrap();
    drop(store);
    let older = Store::open_speaking(&folder.data, 1, 64 << 10, 9).unwrap();
    assert_eq!(found(&older), (vec![1, 1, 1, 1], 1));
}

#[test]
fn a_record_or_a_file_that_is_missing_is_damage() {
    assert!(killed(&[1, 3]).open().map(drop).unwrap_err().is_damage());
    for name in FILES {
        let folder = killed(&[]);
        disk::remove(&folder.data.join(name)).unwrap();
        assert!(folder.open().map(drop).unwrap_err().is_damage(), "{name}");
    }
}
