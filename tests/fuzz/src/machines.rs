//! What the state machines of all apps take: commands and queries of peers, rows of snapshots and back-ups.
//!
//! A command that ends a node would end every replica, and again after each restart. So whatever the bytes are, the
//! machine goes on, and its rows are all of it.

use crate::Target;
use apps::{CATALOGUE, analytics, distri, metricstream, raft3d, raftmetrics};
use client::raft3d::{Filament, JobStatus, PrintJob, Printer};
use metricstream::ingest;
use platform::app::mark;
use platform::meta::{self, Join, Member, MemberRole, MemberState, Placement};
use platform::{META_GROUP, Sizes, host};
use replica::codec::to_bytes;
use replica::machine::{Room, Row, RowMap};
use replica::{GroupId, GroupSpec, StateMachine};
use std::cell::RefCell;
use std::collections::BTreeMap;

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "command", run: apply, seeds: || GROUPS.into_iter().flat_map(commands).collect() },
    Target { name: "query", run: ask, seeds: queries },
    Target { name: "group_rows", run: restore, seeds: groups_rows },
];

/// The group of the members and of what is small, and a partition.
const GROUPS: [GroupId; 2] = [META_GROUP, 1];
/// Few points make a block, and few rows a chunk, so that there are some.
const SIZES: Sizes = Sizes { block_points: 16, chunk_rows: 2 };
const NOW_MS: u64 = 1_764_000_000_000;

fn empty(group: GroupId) -> Box<dyn StateMachine> {
    host::machine(&CATALOGUE, group, &SIZES)
}

/// A group that holds something of every app, and its rows.
fn filled(group: GroupId) -> (Box<dyn StateMachine>, RowMap) {
    let (mut machine, mut rows) = (empty(group), RowMap::default());
    machine.time_is_agreed(NOW_MS);
    machine.memory_is(Room::Bounded);
    for command in commands(group) {
        machine.apply(&command, NOW_MS);
    }
    rows.write(machine.take_changes());
    (machine, rows)
}

/// A group, after its hash.
type Hashed = (u64, Box<dyn StateMachine>);

thread_local! {
    /// Each group as it was filled. Nobody changes them.
    static FILLED: Vec<(Box<dyn StateMachine>, RowMap)> = GROUPS.into_iter().map(filled).collect();
    /// Restored groups that no command has changed: most inputs change nothing, and need no new one.
    static UNCHANGED: RefCell<BTreeMap<GroupId, Hashed>> = const { RefCell::new(BTreeMap::new()) };
}

/// Copies only the rows that are asked for: most restores end at one of the first.
fn rows_of(rows: &RowMap) -> impl Iterator<Item = Row> {
    rows.0.iter().map(|(key, value)| (key.clone(), value.clone()))
}

/// The group that these rows are.
fn restored(group: GroupId, rows: &RowMap) -> Box<dyn StateMachine> {
    let mut machine = empty(group);
    let taken = machine.restore(&mut rows_of(rows));
    assert_eq!(taken, Ok(()), "group {group} does not take its own rows back");
    machine
}

fn apply(bytes: &[u8]) {
    FILLED.with(|groups| {
        for (group, (_, rows)) in GROUPS.into_iter().zip(groups) {
            apply_to(group, rows, bytes);
        }
    });
}

fn apply_to(group: GroupId, rows: &RowMap, bytes: &[u8]) {
    let (hash, mut machine) = UNCHANGED.with_borrow_mut(|kept| kept.remove(&group)).unwrap_or_else(|| {
        let machine = restored(group, rows);
        (machine.hash(), machine)
    });
    machine.time_is_agreed(NOW_MS);
    machine.memory_is(Room::Bounded);
    machine.apply(bytes, NOW_MS + 1);
    let changes = machine.take_changes();
    if changes.is_empty() && machine.hash() == hash {
        UNCHANGED.with_borrow_mut(|kept| kept.insert(group, (hash, machine)));
        return;
    }
    let mut rows = rows.clone();
    rows.write(changes);
    assert_eq!(restored(group, &rows).hash(), machine.hash(), "the rows of group {group} are not all of it");
}

fn ask(bytes: &[u8]) {
    FILLED.with(|groups| {
        for (machine, rows) in groups {
            machine.query(bytes, rows);
        }
    });
}

fn restore(bytes: &[u8]) {
    let Ok(rows) = replica::store::decode_rows(bytes) else { return };
    let rows = RowMap(rows.into_iter().collect());
    for group in GROUPS {
        let mut machine = empty(group);
        if machine.restore(&mut rows_of(&rows)).is_ok() {
            machine.hash();
            for query in questions_to_metrics() {
                machine.query(&query, &rows);
            }
        }
    }
}

/// The rows of each group, as a snapshot has them.
fn groups_rows() -> Vec<Vec<u8>> {
    let rows = |group| filled(group).1.0.into_iter().collect::<Vec<Row>>();
    GROUPS.into_iter().map(|group| to_bytes(&rows(group))).collect()
}

/// Commands with which a group holds something.
fn commands(group: GroupId) -> Vec<Vec<u8>> {
    if group == META_GROUP { [members(), shop(), documents()].concat() } else { points() }
}

fn members() -> Vec<Vec<u8>> {
    let member = |id: u64| Member {
        name: format!("n{id}"),
        peer: format!("host-{id}:9090"),
        api: format!("host-{id}:8080"),
        role: MemberRole::Worker,
        state: MemberState::Active,
        token: id,
        replaces: None,
    };
    let join = Join {
        token: 9,
        name: "new".into(),
        peer: "host-9:9090".into(),
        api: "host-9:8080".into(),
        role: MemberRole::Worker,
        replaces: Some(2),
    };
    let spec = GroupSpec { group: META_GROUP, voters: vec![1, 2, 3], learners: Vec::new(), home: 1 };
    let commands = [
        meta::Command::Place(Placement::spread(&[1, 2, 3], &[], 2)),
        meta::Command::Enroll { members: (1..=3).map(|id| (id, member(id))).collect(), meta: spec },
        meta::Command::Speaks { format: replica::format::FORMAT },
        meta::Command::Identity { cluster: 77 },
        meta::Command::Region { node: 1, region: "eu".into() },
        meta::Command::Admit { join, gone: Some(2) },
        meta::Command::Started { node: 4, peer: "host-9:9090".into(), api: "host-9:8080".into() },
    ];
    commands.iter().map(meta::Command::encode).collect()
}

/// Raft3D: a printer, a roll, a job that runs.
fn shop() -> Vec<Vec<u8>> {
    use raft3d::command::Command;
    let printer = Printer { id: "p".into(), company: "Prusa".into(), model: "MK4".into() };
    let filament = Filament {
        id: "f".into(),
        material: "PLA".into(),
        color: "red".into(),
        total_weight_in_grams: 1000,
        remaining_weight_in_grams: 900,
    };
    let job = PrintJob {
        id: "j".into(),
        printer_id: "p".into(),
        filament_id: "f".into(),
        filepath: "a.gcode".into(),
        print_weight_in_grams: 100,
        status: JobStatus::Queued,
    };
    let commands = [
        Command::AddPrinter(printer),
        Command::AddFilament(filament),
        Command::AddJob(job),
        Command::SetStatus { id: "j".into(), status: JobStatus::Running },
    ];
    commands.iter().map(|command| mark(raft3d::APP.number, to_bytes(command))).collect()
}

/// Distri: a document, a peer, the key.
fn documents() -> Vec<Vec<u8>> {
    use distri::command::Command;
    let (collection, id) = ("users".to_owned(), "00000000-0000-4000-8000-000000000001".to_owned());
    let commands = [
        Command::Create("books".into()),
        Command::Add { collection: collection.clone(), id, body: r#"{"age":18}"#.into() },
        Command::Heartbeat { peer: "a".into(), address: "a:1".into() },
        Command::ProposeKey([7; 32]),
        Command::Delete { collection, selector: r#"{"age":{"$gt":65}}"#.into() },
    ];
    commands.iter().map(|command| mark(distri::APP.number, to_bytes(command))).collect()
}

/// A batch. Two of them make a block.
const BATCH: &str = r#"{"metrics":[
    {"name":"cpu","value":1,"tags":{"host":"a"}},{"name":"cpu","value":2,"tags":{"host":"b"}},
    {"name":"hits","value":3,"type":"counter"},{"name":"users","value":"ann","type":"set"},
    {"name":"users","value":7,"type":"set"},{"name":"took","value":0.5,"type":"histogram"},
    {"name":"cpu","value":4},{"name":"cpu","value":5},{"name":"cpu","value":6}]}"#;

/// The three systems whose data are spread over the partitions.
fn points() -> Vec<Vec<u8>> {
    use metricstream::command::{Command, Counts};
    let record = raftmetrics::command::Command::Record { name: "m".into(), value: 1.5 };
    let insert = analytics::command::Command::Insert { key: "sensor".into(), value: 2.5 };
    // In a cluster of one partition everything is in the first one.
    let sorted = ingest::sort(BATCH.as_bytes(), 1).unwrap_or_else(|error| panic!("{error}"));
    let part = || sorted.part(1, 7, Counts { batches: 1, ..Counts::default() });
    let streams = [
        Command::Ingest(part()),
        Command::Fed { source: "in:points", after: 0, upto: 3, part: part() },
        Command::Count(Counts { limited: 1, ..Counts::default() }),
        Command::Keep { for_ms: 3_600_000 },
        Command::Ingest(part()),
    ];
    let streams = streams.iter().map(|command| mark(metricstream::APP.number, to_bytes(command)));
    [to_bytes(&record), mark(analytics::APP.number, to_bytes(&insert))].into_iter().chain(streams).collect()
}

fn questions_to_metrics() -> [Vec<u8>; 3] {
    use raftmetrics::query::Query;
    [
        Query::Aggregate { name: "m".into() },
        Query::Values { name: "m".into(), after: 0, limit: 10 },
        Query::Export { after: None, limit: 10 },
    ]
    .map(|query| to_bytes(&query))
}

fn queries() -> Vec<Vec<u8>> {
    use metricstream::accumulator::Need;
    use metricstream::query::{Query, Select, Sum};
    let select = Select {
        name: Some("cpu".into()),
        tags: vec![("host".into(), "a".into())],
        from_ms: 0,
        to_ms: u64::MAX,
    };
    let need = Need { sum: true, quantiles: true, members: true };
    let by = Some(vec!["host".into()]);
    let sum = Sum { select: select.clone(), step_ms: 10_000, need, by, rolled_up: false, from: 0 };
    let streams = [
        Query::Series { select: select.clone(), from: 0, limit: 10 },
        Query::Points { select, from: 0, limit: 10 },
        Query::Sums(sum),
        Query::Taken { source: "in:points".into() },
        Query::Slice { from: 0, series: 0 },
    ];
    let rows = [
        analytics::query::Query::Partial { filter: Default::default(), first: 0, end: None },
        analytics::query::Query::Rows { first: 0 },
    ];
    let page = raft3d::query::Page { after: Some("a".into()), limit: 10 };
    let jobs = raft3d::query::Query::Jobs { page, status: Some(JobStatus::Running) };
    let (collection, selector) = ("users".into(), r#"{"age":{"$gte":18}}"#.into());
    let matching = distri::query::Query::Matching { collection, selector, limit: 10 };
    let marked = [
        mark(raft3d::APP.number, to_bytes(&jobs)),
        mark(distri::APP.number, to_bytes(&matching)),
        meta::Query::View.encode(),
    ];
    let streams = streams.iter().map(|query| mark(metricstream::APP.number, to_bytes(query)));
    let rows = rows.iter().map(|query| mark(analytics::APP.number, to_bytes(query)));
    questions_to_metrics().into_iter().chain(marked).chain(streams).chain(rows).collect()
}
