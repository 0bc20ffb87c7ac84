//! A story shows the cause, and nothing in its place that only looks like one.

use crate::Sandbox;
use seedstorm::story::Telling;
use seedstorm::story::facts::{Bytes, Fact, Facts, Fault, Machine, Operation, Violation, What};

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";

/// It keeps its items in memory, shows them `sys.argv[1]` seconds late, and takes no more once a write has failed.
/// `/health` says whether a worker asks for jobs.
const SERVER: &str = r#"
import _socket as socket, os, sys, time
log, items, asked, is_broken = os.open("/data/log", os.O_WRONLY | os.O_CREAT | os.O_APPEND), {}, 0, False
os.fsync(os.open("/data", 0))
listener = socket.socket()
listener.bind(("", 80)), listener.listen(64)
while True:
    peer, request, status = listener._accept()[0], b"", 200
    try:
        while not request.endswith(b"\r\n\r\n") and (more := os.read(peer, 999)):
            request += more
        asked = time.monotonic() if b"/job" in request else asked
        if request.startswith(b"PUT") and not is_broken:
            try: os.write(log, b"some item\n")
            except OSError: is_broken = True
            try: os.fsync(log)
            except OSError: pass
            items[int(request.split()[1][1:])] = time.monotonic()
        if is_broken or b"/health" in request and time.monotonic() > asked + 0.5:
            status = 503
        body = str([it for it in items if items[it] + int(sys.argv[1]) <= time.monotonic()]).encode()
        if b"HTTP" in request:
            os.write(peer, b"HTTP/1.1 %d -\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (status, len(body), body))
    except OSError: pass
    os.close(peer)"#;

/// It sends `sys.argv[1]` again and again, until it has once had to wait. Then it ends after `sys.argv[2]` seconds.
const WORKER: &str = r#"
import _socket as socket, sys, time
try:
    while True:
        peer = socket.socket()
        peer.settimeout(0.3), peer.connect(("db", 80)), peer.send(sys.argv[1].encode() + b"\r\n\r\n")
        while peer.recv(999): pass
        peer.close(), time.sleep(0.1)
except TimeoutError:
    print("ERROR the consumer gives up")
time.sleep(int(sys.argv[2]))"#;

fn db(delay_s: u32) -> String {
    format!(
        "name = 'db'\nfaults = {{ recovery = '4s' }}\n[[machine]]\nname = 'db'\nready.tcp = 80\n\
         command = ['/usr/bin/python3', '-ISu', 'server.py', '{delay_s}']\n"
    )
}

fn worker(request: &str, lasts_s: u32) -> String {
    format!(
        "[[machine]]\nname = 'worker'\nafter = ['db']\n\
         command = ['/usr/bin/python3', '-ISu', 'worker.py', '{request}', '{lasts_s}']\n"
    )
}

const SET: &str = "[workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /${value}'\nread = '/'\nrate = 10\nclients = 1\n";

/// The screen of a failing replay with these faults, with its lines joined.
#[track_caller]
fn replayed(file: &str, faults: &[&str]) -> String {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", SERVER);
    sandbox.write("worker.py", WORKER);
    sandbox.write("seedstorm.toml", file);
    let faults = Vec::from_iter(faults.iter().map(|fault| format!("{{ {fault} }}"))).join(", ");
    sandbox.write("plan.toml", format!("scenario = 'db'\nseed = 0\nduration_ms = 2500\nfault = [{faults}]"));
    let screen = sandbox.line("replay plan.toml --save saved --seed-wall-limit 1h", 1);
    Vec::from_iter(screen.split_whitespace()).join(" ")
}

#[track_caller]
pub(super) fn assert_has(screen: &str, has: &[&str], lacks: &[&str]) {
    let wrong =
        has.iter().filter(|it| !screen.contains(**it)).chain(lacks.iter().filter(|it| screen.contains(**it)));
    assert_eq!(Vec::from_iter(wrong), [&""; 0], "{screen}");
}

fn ending(script: &str) -> String {
    format!("name = 'db'\n[[machine]]\nname = 'db'\nready.log = 'is up'\ncommand = '''{script}'''\n{TRUE}")
}

#[test]
fn an_unfinished_line_counts_where_it_was_printed() {
    let start = "printf 'there is no such flag' >&2; echo is up; sleep 1";
    let screen = replayed(&ending(&format!("{start}; echo the format is odd; exit 1")), &[]);
    let has = ["seems to be: the format is odd", "s db the format is odd", "| there is no such flag | is up"];
    assert_has(&screen, &has, &["s db there is no such flag"]);
    assert_has(&replayed(&ending(&format!("{start}; exit 1")), &[]), &[], &["Its reason"]);

    let screen =
        replayed(&ending("echo is up; sleep 1; echo a line; printf 'my last words' >&2; exit 1"), &[]);
    assert_has(&screen, &["seems to be: my last words", "s db my last words"], &[]);
}

#[test]
fn a_reason_keeps_its_code_and_a_program_has_its_last_name_while_earlier_entries_match() {
    let file = ending("echo is up; sleep 1; echo \"[$$] server in bad state: 11\"; exec false");
    let has = ["seems to be: server in bad state: 11", "by itself: false (pid 100) exited with code 1"];
    assert_has(&replayed(&file, &[]), &has, &[]);

    let linked =
        file.replace("exec false", "exec /lib64/ld-linux-x86-64.so.2 --library-path /lib /bin/false");
    assert_has(&replayed(&linked, &[]), &has, &[]);

    let sandbox = Sandbox::new();
    sandbox.write("plan.toml", "scenario = 'db'\nseed = 0\nduration_ms = 1500");
    for (keys, is_known) in [
        ("evidence = 'db ended by itself: sh (pid 100) exited'\nlog = 'server in bad state:'", true),
        ("evidence = 'itself: false (pid 100) exited'", true),
        ("evidence = 'itself: true (pid 100) exited'", false),
    ] {
        sandbox.write(
            "seedstorm.toml",
            format!("{file}[[known]]\nchecker = 'no-stop'\nreason = 'seen'\n{keys}"),
        );
        let outcome = sandbox.run(&["replay", "plan.toml", "--seed-wall-limit", "1h"]);
        assert_eq!(outcome.stdout.contains("set aside as known (seen)"), is_known, "{outcome:?}");
    }
}

#[test]
fn a_system_that_does_not_recover_is_told_with_its_stuck_machine_and_all_its_faults() {
    let workload = "[workload]\nkind = 'availability'\nprotocol = 'http'\nmachines = ['db']\nclients = 1\n\
        rate = 10\nrequests = ['GET /health']";
    let faults = [
        "at_ms = 100, for_ms = 50, kind = 'time_passes', ms = 7200000",
        "at_ms = 200, for_ms = 50, kind = 'clock_offset', node = 'worker', ms = 3000",
        "at_ms = 200, for_ms = 50, kind = 'clock_offset', node = 'db', ms = 5000",
        "at_ms = 300, for_ms = 50, kind = 'pause', node = 'worker'",
        "at_ms = 900, for_ms = 900, kind = 'pause', node = 'db'",
    ];
    let screen = replayed(&(db(0) + &worker("GET /job HTTP/1.1", 9999) + workload), &faults);
    let has = [
        "The last error of worker: | ERROR the consumer gives up",
        "worker → db GET /job",
        "like it: none follows in",
        "On worker, ",
        "all clocks jump ahead by 2 h",
        "worker its clock jumps ahead by 3 s",
        "db its clock jumps ahead by 5 s",
        "worker stands still for 50 ms",
        "db stands still for 900 ms",
    ];
    assert_has(&screen, &has, &["On db, "]);
}

#[test]
fn a_call_fault_is_told_with_the_call_that_it_has_hit_and_not_at_all_without_one() {
    let faults = [
        "at_ms = 300, for_ms = 2000, kind = 'lost_reply', from = ['db', 'worker'], to = [], nth = 1",
        "at_ms = 500, for_ms = 100, kind = 'held_request', from = ['db', 'worker'], to = [], nth = 9",
    ];
    let screen = replayed(&(db(0) + &worker("cancel it", 0) + TRUE), &faults);
    assert_has(
        &screen,
        &["worker → db cancel it", "db closes the connection, and that is lost"],
        &["is to be"],
    );
}

#[test]
fn a_lost_write_is_told_with_whatever_has_stopped_its_program() {
    let of_the_disk = |kind: &str| format!("at_ms = 900, for_ms = 500, kind = '{kind}', node = 'db'");
    let screen = replayed(&(db(0) + SET), &[&(of_the_disk("write_error") + ", after = 1")]);
    assert_has(
        &screen,
        &["is killed and started again by Seedstorm, as an operator would do after the write_error"],
        &[],
    );
    let screen = replayed(&(db(0) + SET), &[&of_the_disk("failed_sync")]);
    assert_has(&screen, &["sync of /data/log: Input/output error", "starts again after a power loss"], &[]);
    // Reads have lacked the value since before the fault.
    let screen = replayed(&(db(1) + SET), &["at_ms = 300, for_ms = 50, kind = 'crash', nodes = ['db']"]);
    assert_has(&screen, &["db is killed, and stays down"], &["by Seedstorm"]);
}

#[test]
fn a_preemption_is_told_with_the_last_stall_before_the_harm_in_which_another_thread_got_ahead() {
    const MS: u64 = 1_000_000;
    let at = |ms: u64, thread, what| Fact { at_ns: ms * MS, machine: 0, thread: Some(thread), what };
    let stall = |ms, thread, for_ms: u64, place: &str| {
        at(ms, thread, What::Stalls { for_ns: for_ms * MS, place: place.into() })
    };
    let write = |ms, thread| {
        let bytes = Bytes { length: 32, kept: Vec::new() };
        at(ms, thread, What::Writes { file: 1, path: "/data/log".into(), offset: 0, bytes })
    };
    let operation = |id: u64, ms: u64, call: &str| Operation {
        name: Some((1, id)),
        begin_ns: ms * MS,
        end_ns: Some((ms + 40) * MS),
        is_ok: Some(true),
        line: format!(r#"{{"id":{id},"call":{call}}}"#),
        ..Operation::default()
    };
    let run = Facts {
        machines: vec![Machine { name: "db".into(), ..Machine::default() }],
        facts: vec![
            stall(100, 2, 30, "long_before"),
            write(110, 1),
            stall(420, 2, 20, "read_header"),
            write(430, 1),
            stall(490, 1, 10, "alone"),
            stall(530, 1, 60, "too_late"),
            write(570, 2),
        ],
        operations: vec![operation(0, 480, r#"{"f":"add","value":7}"#), operation(1, 560, r#"{"f":"read"}"#)],
        faults: vec![Fault {
            kind: "preemption".into(),
            machines: vec![0],
            to_ns: 900 * MS,
            ..Fault::default()
        }],
        violations: vec![Violation {
            checker: "lost-write".into(),
            operations: vec![(1, 0), (1, 1)],
            ..Violation::default()
        }],
        end_ns: 900 * MS,
        ..Facts::default()
    };
    let story = format!("{:?}", Telling { run: &run, twin: None, payloads: true }.tell().story);
    let has =
        ["in read_header, while another one writes 32 bytes to /data/log", "in alone", "preempted 4 times"];
    assert_has(&story, &has, &["too_late", "long_before"]);
}
