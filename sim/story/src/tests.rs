//! Stories of small runs that are written down here. Those of real programs are among the tests of the command.

use crate::Telling;
use crate::facts::{
    Bytes, Connection, End, Fact, Facts, Fault, LostRange, Machine, Operation, Violation, What,
};
use reports::story::Account;

const MS: u64 = 1_000_000;
const LOG: &str = "/data/log";
const DB: usize = 0;
const CLIENT: usize = 1;

/// A client that adds values to a store over one connection.
struct Store {
    facts: Facts,
    /// The bytes that each end has sent, and that the log has.
    totals: [u64; 3],
}

fn bytes(text: &str) -> Bytes {
    Bytes { length: text.len() as u64, kept: text.into() }
}

impl Store {
    fn new() -> Self {
        let machine = |name: &str| Machine { name: name.into(), address: None, is_client: name != "db" };
        let connections =
            vec![Connection { client: CLIENT, server: DB, address: ([10, 0, 0, 1], 6379).into() }];
        let machines = vec![machine("db"), machine("client-1")];
        Store {
            facts: Facts { machines, connections, end_ns: 9000 * MS, ..Facts::default() },
            totals: [0; 3],
        }
    }

    fn at(&mut self, ms: u64, machine: usize, what: What) {
        self.facts.facts.push(Fact { at_ns: ms * MS, machine, thread: None, what });
    }

    fn send(&mut self, ms: u64, from: usize, text: &str) {
        let end = |is_client| End { connection: 0, is_client };
        self.totals[from] += text.len() as u64;
        let (other, total) = (end(from != CLIENT), self.totals[from]);
        self.at(ms, from, What::Sends { end: end(from == CLIENT), bytes: bytes(text) });
        self.at(ms + 1, 1 - from, What::Arrives { end: other, total });
        self.at(ms + 1, 1 - from, What::Reads { end: other, total });
    }

    fn operation(&mut self, ms: u64, call: &str) {
        let id = self.facts.operations.len() as u64;
        let line = format!(r#"{{"id":{id},"client":1,"call":{call},"outcome":{{"ok":null}}}}"#);
        let (name, begin_ns, end_ns) = (Some((1, id)), ms * MS, Some((ms + 5) * MS));
        let text = String::new();
        self.facts.operations.push(Operation {
            machine: CLIENT,
            name,
            begin_ns,
            end_ns,
            is_ok: Some(true),
            text,
            line,
        });
    }

    /// At 100 ms for each unit of the value. Its record begins with a counter that is ahead of the values.
    fn add(&mut self, value: u64, syncs: bool) {
        let (ms, record) = (value * 100, format!("index={} member={value}\n", value + 3));
        self.operation(ms, &format!(r#"{{"f":"add","value":{value}}}"#));
        self.send(ms, CLIENT, &format!("*3\r\n$4\r\nSADD\r\n$1\r\ns\r\n$2\r\n{value}\r\n"));
        self.at(
            ms + 2,
            DB,
            What::Writes { file: 1, path: LOG.into(), offset: self.totals[2], bytes: bytes(&record) },
        );
        self.totals[2] += record.len() as u64;
        if syncs {
            self.at(ms + 3, DB, What::Syncs { file: 1, path: LOG.into(), began_ns: (ms + 3) * MS });
        }
        self.send(ms + 4, DB, ":1\r\n");
    }

    /// The values 10 to 19, of which a read lacks the last.
    fn losing_19(syncs: bool) -> Facts {
        let mut store = Store::new();
        (10..19).for_each(|value| store.add(value, true));
        let offset = store.totals[2];
        store.add(19, syncs);
        let (from_ns, to_ns) = (2000 * MS, 2100 * MS);
        store.facts.faults.push(Fault {
            kind: "power_loss".into(),
            machines: vec![DB],
            from_ns,
            to_ns,
            ..Fault::default()
        });
        if !syncs {
            let ranges = vec![LostRange { offset, bytes: bytes("index=22 member=19\n"), is_garbled: false }];
            store.at(
                2000,
                DB,
                What::LosesData { file: 1, path: LOG.into(), lengths: (store.totals[2], offset), ranges },
            );
        }
        store.at(2100, DB, What::Prints("WARNING: my-private-words were skipped".into()));
        store.operation(3000, r#"{"f":"read"}"#);
        store.send(3000, CLIENT, "*2\r\n$8\r\nSMEMBERS\r\n$1\r\ns\r\n");
        store.send(3004, DB, "*1\r\n$2\r\n18\r\n");
        let (checker, evidence) = ("lost-write".into(), "a story does not depend on these words".into());
        store.facts.violations.push(Violation {
            checker,
            at_ns: Some(3005 * MS),
            evidence,
            operations: vec![(1, 9), (1, 10)],
        });
        store.facts
    }
}

fn told(run: &Facts) -> Account {
    Telling { run, twin: None, payloads: true }.tell()
}

fn lines(account: &Account) -> Vec<String> {
    account.story.lines.iter().map(|it| format!("{} {}: {}", it.at_ns / MS, it.who, it.text)).collect()
}

#[test]
fn a_lost_write_is_followed_from_its_request_to_the_read_that_lacks_it() {
    let account = told(&Store::losing_19(false));
    let expected = [
        "1900 client-1 → db: SADD s 19",
        "1902 db: writes the value 19 to /data/log, and does not sync: index=22 member=19",
        "1904 db → client-1: 1 (acknowledged)",
        "2000 db: loses power: 19 unsynced bytes of /data/log are gone, from 171 on; its length goes from 190 to 171; 19 was there",
        "2100 db: WARNING: my-private-words were skipped",
        "3004 db → client-1: SMEMBERS s: 19 is missing",
    ];
    assert_eq!(lines(&account), expected);
    for line in &account.story.lines {
        assert_eq!(account.entries[line.entry.unwrap()].at_ns, line.at_ns);
    }
}

#[test]
fn a_counter_that_has_the_number_of_a_value_is_not_taken_for_it() {
    let account = told(&Store::losing_19(false));
    let counted = account.entries.iter().find(|it| it.text.contains("index=19 member=16")).unwrap();
    assert!(!counted.is_related);
}

#[test]
fn a_write_that_was_synced_is_said_to_be_still_there_unless_the_disk_was_damaged() {
    let mut facts = Store::losing_19(true);
    let account = told(&facts);
    assert!(lines(&account)[1].contains("and syncs it at 1.903 s"), "{:?}", lines(&account));
    assert_eq!(account.story.notes, ["When it is missed, 19 is still in /data/log on db."]);
    facts.faults[0].kind = "wipe".into();
    assert_eq!(told(&facts).story.notes, [""; 0]);
}

#[test]
fn a_sync_that_a_fault_has_prevented_is_not_held_against_the_program() {
    let mut facts = Store::losing_19(false);
    facts.faults[0].moment = Some("just before sync /data/log [0a1b2c3d]".into());
    let lines = lines(&told(&facts));
    assert_eq!(lines[1], "1902 db: writes the value 19 to /data/log: index=22 member=19");
    assert!(
        lines[3].starts_with("2000 db: loses power, just before sync /data/log: 19 unsynced"),
        "{lines:?}"
    );
}

#[test]
fn a_sync_is_neither_claimed_nor_denied_without_proof() {
    // A sync of another part of the file.
    let mut facts = Store::losing_19(false);
    let what = What::Syncs { file: 1, path: LOG.into(), began_ns: 1903 * MS };
    facts.facts.push(Fact { at_ns: 1903 * MS, machine: DB, thread: None, what });
    facts.facts.sort_by_key(|fact| fact.at_ns);
    assert!(lines(&told(&facts))[1].ends_with("/data/log: index=22 member=19"));

    // The thread that has written may be in its sync.
    let mut facts = Store::losing_19(false);
    let writes = facts.facts.iter_mut().filter(|fact| matches!(fact.what, What::Writes { .. }));
    writes.for_each(|write| write.thread = Some(7));
    assert!(lines(&told(&facts))[1].contains("/data/log, and has not yet synced when it stops"));
}

#[test]
fn a_long_line_is_not_quoted_from_the_middle_of_a_secret() {
    let mut facts = Store::losing_19(false);
    for fact in &mut facts.facts {
        if let What::Writes { bytes: written, .. } = &mut fact.what {
            let record = String::from_utf8_lossy(&written.kept).into_owned();
            *written = bytes(&format!(r#"{{"password":"{}"}} {record}"#, "sesame".repeat(40)));
        }
    }
    let lines = lines(&told(&facts));
    assert!(lines[1].contains("***") && !lines[1].contains("sesame"), "{lines:?}");
}

#[test]
fn a_reply_that_was_not_recorded_is_not_said_to_be_missing() {
    let mut store = Store::new();
    store.add(10, true);
    store.send(2000, CLIENT, "*1\r\n$4\r\nPING\r\n");
    let unanswered = |facts: &Facts| {
        let run = crate::run::Run::new(facts, &facts.secrets.0, true);
        run.all().filter(|id| run.is_unanswered(*id)).count()
    };
    assert_eq!(unanswered(&store.facts), 1);
    store.send(2004, DB, "? no RESP\r\n");
    assert_eq!(unanswered(&store.facts), 0);
}

#[test]
fn the_twin_parts_where_the_fault_first_shows_and_lacks_a_log_line() {
    let (run, mut twin) = (Store::losing_19(false), Store::losing_19(true));
    twin.facts.retain(|fact| !matches!(fact.what, What::Prints(_)));
    let twin = Telling { run: &run, twin: Some((&twin, 0)), payloads: true }.tell().twin.unwrap();
    assert_eq!((&*twin.without, twin.parts_at_ns), ("the power_loss of db", 2000 * MS));
    assert_eq!(twin.passing[0].text, "SMEMBERS s");
    assert_eq!(Vec::from_iter(twin.only_failing.iter().map(|it| it.at_ns)), [2100 * MS]);
}

#[test]
fn without_payloads_nothing_that_was_sent_stored_or_printed_is_quoted() {
    let (mut run, twin) = (Store::losing_19(false), Store::losing_19(true));
    run.faults[0].moment = Some("just after log my-private-words".into());
    let account = Telling { run: &run, twin: Some((&twin, 0)), payloads: false }.tell();
    let all = serde_json::to_string(&account).unwrap();
    assert!(all.contains("SADD (") && all.contains("does not sync"), "{all}");
    for payload in ["SADD s", "SMEMBERS s", "member=", "my-private-words"] {
        assert!(!all.contains(payload), "{payload} in {all}");
    }
}

#[test]
fn a_secret_is_hidden_wherever_a_message_reveals_it_or_decoding_brings_it_back() {
    let mut store = Store::new();
    store.send(1, CLIENT, "*2\r\n$4\r\nAUTH\r\n$12\r\nopen-sesame7\r\n");
    store.send(3, DB, "+hello, known-to-the-file\r\n");
    store.at(5, DB, What::Prints("somebody said open-sesame7".into()));
    store.at(6, DB, What::Writes { file: 1, path: LOG.into(), offset: 0, bytes: bytes("x open-sesame7") });
    store.facts.secrets.0.insert("known-to-the-file");
    let texts = Vec::from_iter(told(&store.facts).entries.into_iter().map(|it| it.text));
    assert_eq!(
        texts,
        ["AUTH ***1", "hello, ***", "somebody said ***1", "writes 14 bytes to /data/log at 0: x ***1"]
    );
    assert!(!String::from_utf8_lossy(&Facts { facts: vec![], ..store.facts }.to_bytes()).contains("known"));
}

#[test]
fn a_serial_number_that_takes_the_place_of_a_lost_value_is_not_taken_for_it() {
    let mut facts = Store::losing_19(true);
    for fact in &mut facts.facts {
        if let What::Writes { bytes: written, .. } = &mut fact.what {
            let id = fact.at_ns / MS / 100;
            // 19 is never stored, and the next order gets its serial number.
            *written = bytes(&format!("{{\"order\": {}, \"id\": {id}}}\n", if id == 19 { 18 } else { id }));
        }
    }
    let story = told(&facts).story;
    assert!(
        !format!("{story:?}").contains("the value 19") && !story.notes.concat().contains("still in"),
        "{story:?}"
    );
}

#[test]
fn of_several_damaged_files_none_is_named_without_an_experiment() {
    let mut facts = Store::losing_19(false);
    let what = What::LosesData { file: 2, path: "/data/index".into(), lengths: (9, 0), ranges: vec![] };
    facts.facts.push(Fact { at_ns: 2000 * MS, machine: DB, thread: None, what });
    facts.facts.sort_by_key(|fact| fact.at_ns);
    let story = told(&facts).story.text();
    assert!(story.contains("unsynced changes of 2 files are lost") && !story.contains("/data"), "{story}");
}

#[test]
fn a_file_is_not_blamed_for_a_value_that_was_missing_before_its_damage() {
    let mut run = Store::losing_19(false);
    run.facts.retain(|fact| !matches!(fact.what, What::Writes { .. }));
    let mut finding = reports::record::Finding::default();
    finding.clues.lacking_since_ns = Some(1950 * MS);
    let story =
        Telling { run: &run, twin: None, payloads: true }.tell_knowing(&[finding], None).0.story.text();
    assert!(story.contains("19 is missing") && !story.contains(LOG), "{story}");
}

#[test]
fn any_part_of_a_run_can_be_told() {
    let whole = Store::losing_19(false);
    for step in 1..whole.facts.len() {
        let mut facts = whole.clone();
        facts.facts = whole.facts.iter().step_by(step).cloned().collect();
        facts.operations.truncate(step);
        facts.violations[0].evidence.truncate(step * 3);
        assert!((1..=12).contains(&told(&facts).story.lines.len()), "{step}");
    }
}
