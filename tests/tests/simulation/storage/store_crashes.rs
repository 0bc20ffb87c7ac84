//! The store dies at every single disk operation of a run, one run after the other, by a crash and by a
//! power loss; and once more while it recovers. What it had acknowledged is there, of what it was doing either
//! all or nothing, and nothing that is left of the rest counts as damage.

use super::on_posix;
use crate::stage::{SECOND, run, work};
use flate2::read::GzDecoder;
use raft::eraftpb::Entry;
use replica::GroupSpec;
use replica::machine::{Row, RowChange};
use replica::store::{
    Appended, Changes, GroupChanges, GroupRecord, Position, SnapshotReader, Store, StoreError, Taken,
};
use rt::disk;
use rt::sim::machine::{MachineId, StopKind};
use rt::sim::{Options, World};
use rt::time::timeout;
use std::io::{Error, Read, Result};
use std::path::Path;
use std::sync::{Arc, LazyLock};

const DATA: &str = "/data/store";
/// The group under test, and one whose rows are sent as a snapshot to it.
const GROUP: u64 = 7;
const SOURCE: u64 = 8;

/// More than a store has here.
const ALL_BLOCKS: u64 = 100_000;

type Outcome<T> = std::result::Result<T, StoreError>;

/// Everything that a store holds.
type Content = Vec<(GroupRecord, Vec<Entry>, Vec<Row>)>;

fn open() -> Outcome<Store> {
    Store::open(Path::new(DATA), 1, 256 << 10)
}

fn content(store: &Store) -> Outcome<Content> {
    let view = store.view()?;
    let found = store.groups()?.into_iter();
    found
        .map(|found| {
            let rows = view.of(found.record.spec.group).all()?;
            Ok((found.record, found.entries, rows))
        })
        .collect()
}

/// The same, when every block was looked at: what a death has torn belongs to nobody, and is no damage.
fn sound(store: &Store) -> Outcome<Content> {
    store.scrub(ALL_BLOCKS)?;
    content(store)
}

fn record(group: u64, term: u64, truncated: Position, applied: u64) -> GroupRecord {
    let spec = GroupSpec { group, voters: vec![1, 2, 3], learners: vec![], home: 2 };
    let applied = Position { index: applied, term };
    GroupRecord { term, vote: 2, commit: applied.index, truncated, applied, ..GroupRecord::new(spec) }
}

fn entries(term: u64, indices: std::ops::RangeInclusive<u64>) -> Vec<Entry> {
    let data = |index: u64| vec![index as u8; 700].into();
    indices.map(|index| Entry { index, term, data: data(index), ..Entry::default() }).collect()
}

fn rows(numbers: std::ops::Range<u8>, value: u8) -> Vec<RowChange> {
    numbers.map(|number| (vec![1, number], Some(vec![value; 400]))).collect()
}

fn change(record: GroupRecord) -> GroupChanges {
    GroupChanges::of(record)
}

fn commit(store: &Store, changes: GroupChanges) -> Outcome<()> {
    store.commit(&Changes { groups: vec![changes], staged: Vec::new() })
}

fn stage(store: &Store, number: usize) -> Outcome<()> {
    let mut reader = SnapshotReader::new(store.view()?.of(SOURCE), 4000);
    let mut chunk = reader.next_chunk()?;
    for _ in 0..number {
        chunk = reader.next_chunk()?;
    }
    assert_eq!(chunk.last, number == 2, "three chunks");
    store.commit(&Changes { groups: Vec::new(), staged: vec![(GROUP, number as u64, chunk.rows)] })
}

/// Step `number` of a life; `None` after the last one.
fn step(store: &Store, number: usize) -> Option<Outcome<()>> {
    let start = Position::default();
    let cut = Position { index: 3, term: 1 };
    let snapshot = Position { index: 20, term: 3 };
    Some(match number {
        0 => commit(store, change(record(GROUP, 1, start, 0))),
        1 => {
            commit(store, GroupChanges { rows: rows(0..25, 9).into(), ..change(record(SOURCE, 1, start, 0)) })
        }
        2 => commit(store, GroupChanges { entries: entries(1, 1..=5), ..change(record(GROUP, 1, start, 0)) }),
        3 => commit(
            store,
            GroupChanges {
                entries: entries(1, 6..=8),
                last_index_before: 5,
                rows: rows(0..6, 1).into(),
                ..change(record(GROUP, 1, start, 3))
            },
        ),
        // Another leader's entries replace four that were not committed.
        4 => commit(
            store,
            GroupChanges {
                entries: entries(2, 5..=6),
                last_index_before: 8,
                ..change(record(GROUP, 2, start, 3))
            },
        ),
        5 => {
            let mut rows = rows(2..9, 2);
            rows.push((vec![1, 0], None));
            commit(store, GroupChanges { rows: rows.into(), ..change(record(GROUP, 2, start, 6)) })
        }
        6 => commit(store, GroupChanges { compact_to: 3, ..change(record(GROUP, 2, cut, 6)) }),
        7..=9 => stage(store, number - 7),
        10 => {
            commit(store, GroupChanges { install_snapshot: true, ..change(record(GROUP, 3, snapshot, 20)) })
        }
        11 => commit(
            store,
            GroupChanges {
                entries: entries(3, 21..=22),
                last_index_before: 20,
                first_index_before: 21,
                ..change(record(GROUP, 3, snapshot, 20))
            },
        ),
        // In between comes what is appended.
        16 => commit(
            store,
            GroupChanges { rows: rows(3..5, 4).into(), ..change(record(GROUP, 4, snapshot, 24)) },
        ),
        _ => return None,
    })
}

/// What step `number` appends: entries, some of which replace others, and votes. With the first, the logs leave their
/// table.
fn appended(number: usize) -> Option<Appended> {
    let (term, indices, last_index_before) = match number {
        12..=14 => (3, number as u64 + 11..=number as u64 + 11, number as u64 + 10),
        15 => (4, 24..=30, 25),
        17..=18 => return Some(Appended { term: number as u64 - 12, ..Appended::of(&raft(4)) }),
        BESIDE => (6, 29..=33, 30),
        22 => (7, 33..=34, 33),
        24 => (7, 35..=35, 34),
        _ => return None,
    };
    Some(Appended { entries: entries(term, indices), last_index_before, ..Appended::of(&raft(term)) })
}

fn raft(term: u64) -> GroupRecord {
    record(GROUP, term, Position { index: 20, term: 3 }, 20)
}

/// What a store holds with what was appended, as the next start finds it.
fn with(mut content: Content, appended: &Appended) -> Content {
    let (record, entries, _) = content.iter_mut().find(|(record, ..)| record.spec.group == GROUP).unwrap();
    (record.term, record.vote, record.commit) = (appended.term, appended.vote, appended.commit);
    if let Some(first) = appended.entries.first() {
        entries.retain(|entry| entry.index < first.index);
        entries.extend(appended.entries.iter().cloned());
    }
    content
}

/// The step between the start of a transaction and its end.
const BESIDE: usize = 20;

/// What that transaction writes beside what was taken: rows, and where they stand.
fn applied() -> GroupChanges {
    let record = GroupRecord { commit: 28, ..record(GROUP, 6, Position { index: 20, term: 3 }, 28) };
    GroupChanges { rows: rows(0..4, 5).into(), ..change(record) }
}

/// The same as the next start finds it, whatever was appended meanwhile.
fn with_applied(mut content: Content) -> Content {
    let (record, _, rows) = content.iter_mut().find(|(record, ..)| record.spec.group == GROUP).unwrap();
    let GroupChanges { record: written, rows: changed, .. } = applied();
    record.applied = written.applied;
    for (key, value) in changed.iter() {
        rows.retain(|(other, _)| other != key);
        rows.extend(value.map(|value| (key.to_vec(), value.to_vec())));
    }
    rows.sort();
    content
}

/// What the store held at its opening and after each step, and how many disk operations that took.
type Contents = Vec<(Content, u64)>;

/// Opens the store and does all steps, the later ones in a second opening; tells what it holds each time.
fn live(mut tell: impl FnMut(Content)) -> Outcome<()> {
    let mut store = open()?;
    let mut held = content(&store)?;
    let mut transaction: Option<Taken> = None;
    tell(held.clone());
    for number in 0.. {
        if number == 5 || number == 14 {
            drop(store);
            store = open()?;
        }
        held = match (appended(number), &mut transaction) {
            (Some(appended), _) => {
                store.append(vec![appended.clone()])?;
                with(held, &appended)
            }
            (None, None) if number == BESIDE - 1 || number == BESIDE + 3 => {
                transaction = Some(store.take_appended()?);
                held
            }
            (None, Some(taken)) if number == BESIDE + 1 => {
                store.commit_taken(taken, &Changes { groups: vec![applied()], staged: Vec::new() })?;
                transaction = None;
                with_applied(held)
            }
            _ => match step(&store, number) {
                None => break,
                Some(done) => done.and_then(|()| content(&store))?,
            },
        };
        tell(held.clone());
    }
    Ok(())
}

/// The diary of a life that nothing happens to.
fn undisturbed(prepare: fn() -> Result<()>) -> Contents {
    run(0, Options::default(), move |world| async move {
        let machine = on_posix(&world);
        work(&world, machine, prepare).await;
        let (before, clock) = (world.disk_counters(machine).operations, world.clone());
        work(&world, machine, move || {
            let mut diary = Contents::new();
            live(|content| diary.push((content, clock.disk_counters(machine).operations - before)))
                .map_err(Error::other)?;
            Ok(diary)
        })
        .await
    })
}

/// Begins something on a machine that dies at disk operation `operation`, or by a power loss after it.
pub(super) async fn dies_at<T: Send + 'static>(
    world: &World,
    machine: MachineId,
    (operation, stop_kind): (u64, StopKind),
    doing: impl FnOnce() -> Outcome<T> + Send + 'static,
) {
    world.arm_crash_point(machine, operation, stop_kind);
    let doomed = world.spawn_on(machine, rt::task::blocking(move || doing().map(drop)));
    if let Ok(result) = timeout(60 * SECOND, doomed).await.expect("it ends") {
        result.expect("what is not cut short succeeds");
        world.power_loss(machine);
    }
    world.start(machine);
}

/// One life that dies at `operation`, dies again while it recovers, and then has to give account.
async fn account(
    world: Arc<World>,
    operation: u64,
    stop_kind: StopKind,
    prepare: fn() -> Result<()>,
) -> Content {
    let machine = on_posix(&world);
    work(&world, machine, prepare).await;
    dies_at(&world, machine, (operation, stop_kind), || live(drop)).await;
    dies_at(&world, machine, (1 + operation % 31, StopKind::Power), open).await;
    work(&world, machine, || open().and_then(|store| sound(&store)).map_err(Error::other)).await
}

/// Dies at every operation of the first steps, or of all.
fn exhaust(prepare: fn() -> Result<()>, steps: Option<usize>, draws: u64) {
    let diary = undisturbed(prepare);
    let whole = diary.last().unwrap().1;
    assert!(whole > 60, "{whole} operations");
    // Its first part is the opening.
    let last = steps.map_or(whole, |steps| diary[steps].1);
    for operation in 1..=last {
        // The operation that it dies at does not happen.
        let acknowledged = diary.iter().rposition(|(_, operations)| *operations < operation);
        let deaths = [(StopKind::Crash, 1), (StopKind::Power, draws)];
        for (stop_kind, seed) in
            deaths.into_iter().flat_map(|(stop_kind, draws)| (0..draws).map(move |seed| (stop_kind, seed)))
        {
            let found =
                run(seed, Options::default(), move |world| account(world, operation, stop_kind, prepare));
            let at = diary.iter().rposition(|(content, _)| *content == found);
            let at = at
                .unwrap_or_else(|| panic!("{stop_kind:?} at {operation}, seed {seed}: half-done: {found:?}"));
            assert!(
                Some(at) >= acknowledged,
                "{stop_kind:?} at {operation}, seed {seed}: step {at} of {acknowledged:?} that were acknowledged"
            );
        }
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_new_store_survives_a_death_at_every_operation() {
    exhaust(|| Ok(()), None, 3);
}

/// A worker's file as version 0.1 wrote it.
#[cfg_attr(not(feature = "nightly"), allow(dead_code, reason = "its sweep runs nightly"))]
fn format_1() -> Result<()> {
    static BYTES: LazyLock<Vec<u8>> = LazyLock::new(|| {
        let packed = include_bytes!("../../../golden/format-1/worker-1.replica.redb.gz");
        let mut bytes = Vec::new();
        GzDecoder::new(&packed[..]).read_to_end(&mut bytes).expect("a whole file");
        bytes
    });
    disk::create_durable_dir(Path::new(DATA))?;
    let file = disk::open(&Path::new(DATA).join("replica.redb"))?;
    file.write_at(0, &BYTES)?;
    file.sync()?;
    disk::sync_dir(Path::new(DATA))
}

#[cfg(feature = "nightly")]
#[test]
fn nightly_a_store_of_format_1_survives_a_death_at_every_operation() {
    // As far as the second opening: from then on it is a store like the others.
    exhaust(format_1, Some(6), 2);
}
