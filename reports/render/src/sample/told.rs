//! An invented failure with its story: a store acknowledges a write that it has not synced, and loses power.

use crate::model::{
    FaultBand, Report, SeedResult, SeedVerdict, SimulationReport, SmallestCase, Timeline, ViolationReport,
};
use crate::recording::{Event, MessageKind, MomentKind, Recording, What};
use crate::story::{Account, Entry, EntryKind, Line, Stacks, Story, Thread, Tone, Twin};

const MS: u64 = 1_000_000;
const MACHINES: [&str; 3] = ["db", "client-1", "client-2"];
const FILE: &str = "appendonlydir/appendonly.aof.1.incr.aof";
const PAGE: &str = "out/failures/seed-3/timeline.html";
const REPLAY: &str = "seedstorm replay out/failures/seed-3/smallest.toml";

/// A campaign of the one seed of [`seed`].
pub fn report() -> Report {
    let simulation = SimulationReport {
        scenario: "store".to_owned(),
        seeds_requested: 1,
        first_seed: 3,
        seeds: vec![seed()],
        elapsed_seconds: 0.4,
        jobs: 1,
        ..SimulationReport::default()
    };
    Report { simulation: Some(simulation), ..super::bare::scenario() }
}

/// The result, with its story.
pub fn seed() -> SeedResult {
    let found = |judge: &str, at_seconds, evidence: &str| ViolationReport {
        judge: judge.to_owned(),
        at_seconds: Some(at_seconds),
        evidence: evidence.to_owned(),
        ..ViolationReport::default()
    };
    let lost = "1 of 211 acknowledged writes lost: 13. It was confirmed by operation 24 of client 1 on db.";
    let power_loss = FaultBand {
        kind: "power_loss".into(),
        nodes: vec!["db".into()],
        from_seconds: 1.48,
        to_seconds: 2.1,
    };
    let mut seed = SeedResult {
        seed: 3,
        verdict: SeedVerdict::Violated,
        violations: vec![
            found("lost-write", 67.191, lost),
            found(
                "counted-once",
                67.3,
                "the invariant has exited with code 1:\n  | count is 210, and not 211",
            ),
        ],
        smallest: Some(SmallestCase {
            faults: vec!["power_loss".into()],
            faults_before: 4,
            replay: REPLAY.into(),
            ..SmallestCase::default()
        }),
        replay: "seedstorm replay out/failures/seed-3/case.toml".into(),
        artifacts: vec![PAGE.into()],
        timeline: Some(Timeline { end_seconds: 68.0, faults: vec![power_loss], ..Timeline::default() }),
        ..SeedResult::default()
    };
    seed.set_story(&account(0).story);
    seed
}

/// The account, with so many writes of another client beside the story. Each takes three entries.
pub fn account(writes: u64) -> Account {
    let told = told();
    let mut entries: Vec<Entry> = told.iter().map(|(entry, _)| entry.clone()).chain(others(writes)).collect();
    entries.sort_by_key(|entry| entry.at_ns);
    let line = |entry: &Entry, tone| Line {
        at_ns: entry.at_ns,
        who: entry.to.iter().fold(entry.machine.clone(), |from, to| format!("{from} → {to}")),
        text: entry.text.clone(),
        tone,
        entry: entries.iter().position(|other| other == entry),
    };
    let lines: Vec<Line> = told.iter().map(|(entry, tone)| line(entry, *tone)).collect();
    let synced = entry(2_000 * MS, "db", None, EntryKind::Disk, &format!("syncs {FILE}"));
    let read =
        entry(67_191 * MS, "db", Some("client-1"), EntryKind::Message, "SMEMBERS s: 211 values, with 13");
    let log =
        entries.iter().filter(|entry| entry.text.contains("Truncating")).map(|it| line(it, Tone::Plain));
    let twin = Twin {
        without: "the power_loss of db".into(),
        parts_at_ns: 1_480 * MS,
        failing: lines[3..].to_vec(),
        passing: vec![line(&synced, Tone::Plain), line(&read, Tone::Plain)],
        only_failing: log.collect(),
    };
    let notes = vec!["Without the power_loss of db, the same run passes.".to_owned()];
    let story = Story { lacks_its_file: false, lines, notes, page: Some(PAGE.into()) };
    Account { story, entries, left_out: 0, twin: Some(twin), stacks: vec![stacks()] }
}

/// The timeline of the entries of an account.
pub fn recording(account: &Account) -> Recording {
    let lane = |name: &str| MACHINES.iter().position(|known| *known == name).unwrap_or(0);
    let event = |entry: &Entry| {
        let moment = |kind, text: String| What::Moment { kind, text };
        let what = match (&entry.to, entry.kind) {
            (Some(to), _) => What::Message {
                kind: MessageKind::Data,
                to: lane(to),
                arrives_ns: Some(entry.at_ns + MS / 2),
                bytes: entry.text.len() as u64,
            },
            (None, EntryKind::Disk) => moment(MomentKind::Write, FILE.into()),
            (None, EntryKind::Log) => {
                moment(MomentKind::Mark, format!("{}{}", crate::recording::OUTPUT, entry.text))
            }
            (None, _) => moment(MomentKind::Process, "power loss".into()),
        };
        Event { at_ns: entry.at_ns, machine: lane(&entry.machine), what }
    };
    let events = account.entries.iter().map(event).collect();
    Recording { machines: MACHINES.map(str::to_owned).into(), events, turning_points: Vec::new() }
}

fn entry(at_ns: u64, machine: &str, to: Option<&str>, kind: EntryKind, text: &str) -> Entry {
    Entry {
        at_ns,
        machine: machine.into(),
        to: to.map(str::to_owned),
        kind,
        text: text.into(),
        ..Entry::default()
    }
}

fn told() -> [(Entry, Tone); 5] {
    let (db, client) = (Some("db"), Some("client-1"));
    let written = format!("writes it to {FILE}, and does not sync");
    let lost = "loses power: 87 unsynced bytes of that file are gone";
    let request = entry(1_426 * MS, "client-1", db, EntryKind::Message, "SADD s 13");
    [
        (Entry { detail: "It arrives at 1.427 s.".into(), ..request }, Tone::Plain),
        (entry(1_428 * MS, "db", None, EntryKind::Disk, &written), Tone::Plain),
        (entry(1_429 * MS, "db", client, EntryKind::Message, "1 (acknowledged)"), Tone::Plain),
        (entry(1_480 * MS, "db", None, EntryKind::Fault, lost), Tone::Fault),
        (entry(67_191 * MS, "db", client, EntryKind::Message, "SMEMBERS s: 13 is missing"), Tone::Violation),
    ]
    .map(|(entry, tone)| (Entry { is_related: true, ..entry }, tone))
}

fn others(writes: u64) -> impl Iterator<Item = Entry> {
    let log = |at_ms: u64, text: &str| entry(at_ms * MS, "db", None, EntryKind::Log, text);
    let loading = (0..40).map(move |again| log(2_200 + again, "* Still loading the append only file"));
    let write = move |number: u64| {
        // None while the power is off.
        let at_ns = MS + number * (66_000 * MS / writes);
        let at_ns = if at_ns < 1_470 * MS { at_ns } else { at_ns + 900 * MS };
        [
            entry(at_ns, "client-2", Some("db"), EntryKind::Message, &format!("SADD s {}", 1_000 + number)),
            entry(at_ns + MS, "db", None, EntryKind::Disk, &format!("writes 29 bytes to {FILE}")),
            entry(at_ns + 2 * MS, "db", Some("client-2"), EntryKind::Message, "1"),
        ]
    };
    let truncating = log(2_150, &format!("# Truncating the AOF {FILE} at offset 4211"));
    loading.chain([truncating]).chain((0..writes).flat_map(write))
}

fn stacks() -> Stacks {
    let runtime =
        ["runtime.gopark", "runtime.goparkunlock", "runtime.semacquire1", "sync.runtime_Semacquire"];
    let runtime = runtime.into_iter().chain(["sync.(*Mutex).lockSlow", "sync.(*Mutex).Lock"]);
    let own = ["main.reserve (stock/main.go:88)", "main.handle (stock/main.go:41)", "net/http.(*conn).serve"];
    let thread = |name: &str, count, waits_for: &str| Thread {
        name: name.into(),
        count,
        waits_for: waits_for.into(),
        ..Thread::default()
    };
    let frames = runtime.chain(own).map(str::to_owned).collect();
    Stacks {
        at_ns: 67_000 * MS,
        machine: "db".into(),
        process: "stock (pid 4)".into(),
        threads: vec![
            thread("thread 4", 1, "a reply from supplier:80, for 58 s"),
            thread("thread 5", 3, "a futex"),
        ],
        language: Some("Go".into()),
        own_threads: vec![Thread {
            frames,
            own_frame: Some(6),
            ..thread("goroutine 12", 4, "sync.Mutex.Lock")
        }],
    }
}
