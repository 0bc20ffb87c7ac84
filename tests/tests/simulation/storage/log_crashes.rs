//! The store's log through a life in which segments are filled, closed, copied and used again: the machine dies at every
//! disk operation, every write and sync fails, every write goes astray. What was acknowledged is there afterwards, or,
//! where the disk has lost it, the store says so.

use super::on_posix;
use super::store_crashes::dies_at;
use crate::stage::{run, work};
use raft::eraftpb::Entry;
use replica::GroupSpec;
use replica::store::{Appended, Changes, GroupChanges, GroupRecord, Store, StoreError};
use rt::sim::Options;
use rt::sim::disk::DiskFault;
use rt::sim::machine::StopKind;
use std::path::Path;

const DATA: &str = "/data/store";
/// A group that gets little and keeps it, and one that gets much and compacts.
const QUIET: u64 = 1;
const BUSY: u64 = 2;
const ROUNDS: u64 = 24;
/// Rounds from one transaction to the next.
const BETWEEN: u64 = 4;

fn open() -> Result<Store, StoreError> {
    Store::open(Path::new(DATA), 1, 256 << 10)
}

/// A group after this many rounds, each of which has a term of its own.
fn record(group: u64, round: u64) -> GroupRecord {
    let spec = GroupSpec { group, voters: vec![1], learners: vec![], home: 1 };
    GroupRecord { term: round, ..GroupRecord::new(spec) }
}

/// Five rounds fill a segment.
fn entry(group: u64, round: u64) -> Entry {
    let data = vec![round as u8; if group == BUSY { 22_000 } else { 40 }];
    Entry { index: round, term: round, data: data.into(), ..Entry::default() }
}

/// A store with both groups.
fn founded() -> Result<Store, StoreError> {
    let store = open()?;
    let groups = [QUIET, BUSY].map(|group| GroupChanges::of(record(group, 0))).into();
    store.commit(&Changes { groups, staged: Vec::new() })?;
    Ok(store)
}

fn append(store: &Store, round: u64) -> Result<(), StoreError> {
    let part = |group| Appended { entries: vec![entry(group, round)], ..Appended::of(&record(group, round)) };
    store.append([QUIET, BUSY].map(part).into())
}

/// Tells when a round has returned.
fn live(mut acknowledge: impl FnMut()) -> Result<(), StoreError> {
    let store = founded()?;
    let commit = |groups| store.commit(&Changes { groups, staged: Vec::new() });
    for round in 1..=ROUNDS {
        append(&store, round)?;
        acknowledge();
        if round % BETWEEN == 0 {
            let mut record = record(BUSY, round);
            record.truncated.index = round - 1;
            commit(vec![GroupChanges { compact_to: round - 1, ..GroupChanges::of(record) }])?;
        }
    }
    Ok(())
}

/// The rounds that a start finds, each of them whole.
fn rounds() -> Result<u64, StoreError> {
    let store = open()?;
    let groups = store.groups()?;
    store.scrub(100_000)?;
    let rounds = groups.first().map_or(0, |found| found.record.term);
    for found in groups {
        let GroupRecord { spec, term, truncated, .. } = found.record;
        let expected: Vec<Entry> =
            (truncated.index + 1..=rounds).map(|round| entry(spec.group, round)).collect();
        assert!(term == rounds && found.entries == expected, "group {} after {rounds} rounds", spec.group);
    }
    Ok(rounds)
}

/// The disk operations of a life that nothing happens to: up to the end of each round, and all.
fn undisturbed() -> (Vec<u64>, u64) {
    run(0, Options::default(), |world| async move {
        let (machine, counted) = (on_posix(&world), world.clone());
        let life = work(&world, machine, move || {
            let mut rounds = Vec::new();
            live(|| rounds.push(counted.disk_counters(machine).operations)).unwrap();
            Ok((rounds, rt::disk::list(Path::new(DATA))?))
        });
        let (rounds, files) = life.await;
        let segments = files.iter().filter(|file| file.to_string_lossy().contains("log-")).count();
        assert!((2..=3).contains(&segments), "segments are used again, and there are {segments}");
        (rounds, world.disk_counters(machine).operations)
    })
}

fn operations() -> u64 {
    undisturbed().1
}

#[test]
#[cfg(feature = "second-tier")]
fn the_log_survives_a_death_at_every_operation() {
    let (ends, operations) = undisturbed();
    for operation in 1..=operations {
        // The operation that it dies at does not happen.
        let acknowledged = ends.partition_point(|end| *end < operation) as u64;
        for (stop_kind, seed) in [(StopKind::Crash, 0), (StopKind::Power, 0), (StopKind::Power, operation)] {
            let found = run(seed, Options::default(), move |world| async move {
                let machine = on_posix(&world);
                dies_at(&world, machine, (operation, stop_kind), || live(|| ())).await;
                dies_at(&world, machine, (1 + operation % 47, StopKind::Power), open).await;
                work(&world, machine, || Ok(rounds())).await
            });
            assert!(
                found.as_ref().is_ok_and(|found| (acknowledged..=acknowledged + 1).contains(found)),
                "{stop_kind:?} at {operation}, seed {seed}: {found:?} of {acknowledged} rounds"
            );
        }
    }
}

#[test]
fn a_segment_that_was_filled_beside_a_transaction_is_not_free() {
    let life = || {
        let store = founded()?;
        // The first segment has a record and no entry that a transaction knows of, and a second one is ready.
        store.append(vec![Appended::of(&record(QUIET, 0))])?;
        store.commit(&Changes::default())?;
        let taken = store.take_appended()?;
        (1..=7).try_for_each(|round| append(&store, round))?;
        store.commit_taken(&taken, &Changes::default())?;
        (8..=14).try_for_each(|round| append(&store, round))?;
        drop(store);
        rounds()
    };
    let found = run(0, Options::default(), move |world| async move {
        work(&world, on_posix(&world), move || Ok(life())).await
    });
    assert_eq!(found.unwrap(), 14);
}

/// A life with `fault`, a start, a loss of power and another start: rounds that were acknowledged, and those that the
/// starts found.
fn injured(seed: u64, fault: DiskFault) -> (u64, [Result<u64, StoreError>; 2]) {
    run(seed, Options::default(), move |world| async move {
        let machine = on_posix(&world);
        let injection = world.injure_disk(machine, fault);
        let acknowledged = work(&world, machine, || {
            let mut acknowledged = 0;
            // It ends with the fault, if it notices.
            let _ = live(|| acknowledged += 1);
            Ok(acknowledged)
        });
        let acknowledged = acknowledged.await;
        world.mend(injection);
        let first = work(&world, machine, || Ok(rounds())).await;
        world.power_loss(machine);
        world.start(machine);
        (acknowledged, [first, work(&world, machine, || Ok(rounds())).await])
    })
}

#[test]
fn what_a_start_finds_after_a_failure_is_durable() {
    let errors = (1..operations()).map(|after| DiskFault::WriteError { after });
    let syncs = (1..70).map(|after| DiskFault::SyncError { after });
    let full = (0..40).map(|step| DiskFault::Full { free_bytes: step * 17_000 });
    let mut cut_short = 0;
    for (seed, fault) in (0..).zip(errors.chain(syncs).chain(full)) {
        let (acknowledged, found) = injured(seed, fault);
        let [first, second] = found.map(|found| found.unwrap_or_else(|error| panic!("{fault:?}: {error}")));
        assert!(first >= acknowledged && second == first, "{fault:?}: {acknowledged}, {first}, {second}");
        cut_short += u32::from(acknowledged < ROUNDS);
    }
    assert!(cut_short > 100, "{cut_short}");
}

#[test]
fn a_write_that_went_astray_is_harmless_or_said() {
    let mut said = 0;
    for after in 1..operations() {
        let (acknowledged, found) = injured(after, DiskFault::MisdirectedWrite { after });
        for found in found {
            match found {
                Ok(found) => {
                    assert!(found >= acknowledged, "write {after}: {found} of {acknowledged} rounds")
                }
                Err(error) => {
                    assert!(error.is_damage(), "write {after}: {error}");
                    said += u32::from(error.to_string().contains("the log"));
                }
            }
        }
    }
    assert!(said > 0);
}
