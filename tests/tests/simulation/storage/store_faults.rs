//! A store whose disk is full or fails says that, whoever asks first and whatever is left of the write. Lost data
//! is another thing: a node that believes in it gives up its own.

use crate::stage::{idle, on, run};
use replica::GroupSpec;
use replica::store::{Changes, GroupChanges, GroupRecord, Position, Store, StoreError};
use rt::sim::Options;
use rt::sim::disk::DiskFault;
use std::path::Path;

const GROUP: u64 = 7;

fn open() -> Result<Store, StoreError> {
    Store::open(Path::new("/data/store"), 1, 64 << 10)
}

/// Changes this many rows in one transaction.
fn change(store: &Store, rows: u16, value: u8) -> Result<(), StoreError> {
    let spec = GroupSpec { group: GROUP, voters: vec![1], learners: vec![], home: 1 };
    let applied = Position { index: value.into(), term: 1 };
    let record = GroupRecord { term: 1, commit: applied.index, applied, ..GroupRecord::new(spec) };
    let rows: Vec<_> = (0..rows).map(|row| (row.to_be_bytes().to_vec(), Some(vec![value; 300]))).collect();
    let group = GroupChanges { rows: rows.into(), ..GroupChanges::of(record) };
    store.commit(&Changes { groups: vec![group], staged: Vec::new() })
}

/// What a node does with its store until it learns that a write has failed, and what comes after that.
fn live_on(store: &Store) -> Result<(), StoreError> {
    let all = 1 << 20;
    let looks =
        [store.scrub(all), store.view().and_then(|view| view.of(GROUP).all()).map(drop), store.scrub(all)];
    looks.into_iter().find(|look| look.as_ref().is_err_and(StoreError::is_damage)).unwrap_or(Ok(()))
}

/// True if the fault met a write.
fn meets(fault: DiskFault) -> bool {
    run(0, Options::default(), move |world| async move {
        let machine = idle(&world, 1);
        let blocking = |work: fn() -> Result<bool, StoreError>| on(&world, machine, rt::task::blocking(work));
        let prepare = || open().and_then(|store| change(&store, 400, 1)).map(|()| true);
        blocking(prepare).await.unwrap();
        let store = on(&world, machine, rt::task::blocking(open)).await.unwrap();
        let injection = world.injure_disk(machine, fault);
        let failed = on(
            &world,
            machine,
            rt::task::blocking(move || {
                let Err(error) = change(&store, 800, 2) else { return false };
                assert!(!error.is_damage(), "{fault:?}: {error}");
                live_on(&store).unwrap_or_else(|error| panic!("{fault:?}: {error}"));
                true
            }),
        )
        .await;
        world.mend(injection);
        let whole = || open()?.view()?.of(GROUP).all().map(|rows| [400, 800].contains(&rows.len()));
        assert!(blocking(whole).await.unwrap(), "{fault:?}");
        failed
    })
}

#[test]
#[cfg(feature = "second-tier")]
fn a_write_that_failed_is_never_taken_for_lost_data() {
    let full = (0..60).map(|pages| DiskFault::Full { free_bytes: pages * 5000 });
    assert!(full.filter(|fault| meets(*fault)).count() > 20);
    let errors = (1..150).flat_map(|after| [DiskFault::WriteError { after }, DiskFault::SyncError { after }]);
    assert!(errors.filter(|fault| meets(*fault)).count() > 50);
}
