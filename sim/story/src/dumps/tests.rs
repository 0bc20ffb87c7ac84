//! Errors and stacks, in texts such as the runtimes print.

use super::*;

const GO: &str = "starting\nfatal error: concurrent map writes\n\ngoroutine 7 [running]:\n\
    internal/runtime/maps.fatal({0x6d, 0x15})\n\t/go/src/runtime/panic.go:1058 +0x18\n\
    go.uber.org/zap.(*Logger).Info(0xc0)\n\t/m/go.uber.org/zap@v1.2.0/logger.go:9 +0x1\n\
    main.(*Store).add(...)\n\t/src/stock/main.go:88\ncreated by main.main in goroutine 1\n\t/src/stock/main.go:9 +0x2\n\n\
    goroutine 1 [chan receive]:\nmain.main()\n\t/src/stock/main.go:12 +0x4\n\
    created by net/http.(*Server).Serve in goroutine 1\n\t/go/src/net/http/server.go:3 +0x2";
const PYTHON: &str = "Traceback (most recent call last):\n  File \"/app/a.py\", line 1, in f\nKeyError: 'old'\n\n\
    During handling of the above exception, another exception occurred:\n\nTraceback (most recent call last):\n  \
    File \"/app/main.py\", line 7, in load\n    json.load(file)\n  \
    File \"/usr/lib/python3.11/json/decoder.py\", line 355, in raw_decode\n    raise Error()\n\
    json.decoder.JSONDecodeError: Expecting value\n\nAborted!";
const JAVA: &str = "Exception in thread \"main\" java.lang.IllegalStateException: cannot start\n\
    \tat org.db.Main.main(Main.java:3)\nCaused by: java.io.EOFException: the log is cut\n\
    \tat java.base/java.io.DataInputStream.readInt(DataInputStream.java:398)\n\tat org.db.Log.read(Log.java:17)\n\
    \t... 1 more\n12:00 FATAL exiting with code 1";
const NODE: &str = "/app/main.js:7\n    throw error;\n    ^\n\nSyntaxError: Unexpected end of JSON input\n    \
    at JSON.parse (<anonymous>)\n    at load (/app/main.js:7:11)\n    at node:internal/main:1:2\n\nNode.js v20.1.0";
const RUST: &str = "thread 'main' panicked at src/log.rs:17:5:\nindex 7 is gone\nnote: run with a backtrace\n\
    thread 'main' panicked at library/core/src/panicking.rs:218:5:\npanic in a function that cannot unwind";
const C: &str = "db: log.c:17: append: Assertion `end > 0' failed.\ndb (pid 100) crashed with SIGABRT\n  #0 ?? (libc.so.6+0x1)";
const SIGNAL: &str = "db (pid 100) crashed with SIGSEGV\n  #0 memcpy (libc.so.6+0x1)\n  #1 append (log.c:17)";
const REDIS: &str = "=== REDIS BUG REPORT START ===\n1:M 12:00 # === ASSERTION FAILED ===\n\
    1:M 12:00 # ==> db.c:12 'de != NULL' is not true\n1:M 12:00 # Redis 6.0 crashed by signal: 11\nerrors_total:0";
const CLICKHOUSE: &str = "12:00 [ 7 ] {} <Error> Application: Code: 76. DB::Exception: the part is broken, Stack trace:\n\n\
    0. DB::Exception::Exception(int) @ 0x0c\n1. DB::loadParts() @ 0x0d";
const JSON: &str = r#"{"level":"error","msg":"the journal is cut"}"#;
const LOGS: [&str; 10] = [GO, PYTHON, JAVA, NODE, RUST, C, SIGNAL, REDIS, CLICKHOUSE, JSON];

#[test]
fn the_error_is_found_far_above_the_end() {
    let expected = [
        ("fatal error: concurrent map writes", Some("main.(*Store).add (stock/main.go:88)")),
        ("json.decoder.JSONDecodeError: Expecting value", Some("load (app/main.py:7)")),
        ("Caused by: java.io.EOFException: the log is cut", Some("org.db.Log.read (Log.java:17)")),
        ("SyntaxError: Unexpected end of JSON input", Some("load (app/main.js:7:11)")),
        ("panicked at src/log.rs:17:5:", Some("src/log.rs:17:5")),
        ("log.c:17: append: Assertion `end >", None),
        ("crashed with SIGSEGV", Some("append (log.c:17)")),
        ("# ==> db.c:12 'de != NULL' is not true", None),
        ("DB::Exception: the part is broken, Stack trace:", None),
        ("the journal is cut", None),
    ];
    for (log, (words, place)) in LOGS.into_iter().zip(expected) {
        let log = format!("12:00 ERROR an early one\n{log}\n{}", "12:01 INFO shutting down\n".repeat(50));
        let lines = Vec::from_iter(log.lines());
        let error = error_of(&lines).unwrap();
        assert!(lines[error.headline].contains(words), "{words}: {error:?}");
        assert_eq!(error.place.as_deref(), place);
        assert!(lines[1..=error.headline].iter().any(|line| opens_an_error(line)), "{words}");
        let said = reason(&lines, 0, true, |_| false).unwrap();
        assert!(error.kind == ErrorKind::Signal || said.contains(words), "{words}: {said}");
    }
}

#[test]
fn a_line_of_another_thread_does_not_end_a_traceback() {
    let log = PYTHON.replace("    raise", "payout 7, try 1: status 401\nINFO:root:paid\n    raise");
    let said = reason(&Vec::from_iter(log.lines()), 0, true, |_| false);
    assert_eq!(said, Some("json.decoder.JSONDecodeError: Expecting value"));
}

#[test]
fn a_word_in_a_message_is_no_level() {
    let lines = ["12:00 INFO no ERROR was seen", r#"{"level":"warn","error":"fatal"}"#, "an error rate of 0"];
    assert_eq!(error_of(&lines), None);
}

#[test]
fn an_exception_that_the_program_has_survived_gives_way_to_its_last_words() {
    let log = format!("{PYTHON}\n{}cannot bind the port", "serving a request\n".repeat(9));
    let lines = Vec::from_iter(log.lines());
    assert_eq!(reason(&lines, 0, false, |_| false), Some("cannot bind the port"));
    assert_eq!(reason(&lines[..lines.len() - 1], 15, false, |_| false), None);
}

const GOROUTINES: &str = "SIGSTKFLT: stack fault\nPC=0x4 m=0 sigcode=128\n\ngoroutine 0 gp=0x1 m=0 [idle]:\n\
    runtime.futex(0x1)\n\t/go/src/runtime/sys.s:1 +0x1\n\n\
    goroutine 1 gp=0x2 m=nil [sleep]:\ntime.Sleep(0x1)\n\t/go/src/runtime/time.go:1 +0x1\nmain.main()\n\t/s/app/main.go:5\n\n\
    goroutine 2 [force gc (idle)]:\nruntime.gopark(0x0?)\n\t/go/src/runtime/proc.go:4 +0x1\n\n\
    goroutine 8 [sync.Mutex.Lock]:\nsync.(*Mutex).Lock(...)\n\t/go/src/sync/mutex.go:4\nmain.get(0x1)\n\t/s/app/main.go:9\n\n\
    goroutine 9 [sync.Mutex.Lock]:\nsync.(*Mutex).Lock(...)\n\t/go/src/sync/mutex.go:4\nmain.get(0x2)\n\t/s/app/main.go:9\n\n\
    goroutine 7 [IO wait, 2 minutes]:\ninternal/poll.runtime_pollWait(0x7f0000001200, 0x72)\n\t/go/src/runtime/netpoll.go:3\n\
    main.ask()\n\t/s/app/main.go:20 +0x1 fp=0x1\n";
const JVM: &str = "Full thread dump:\n\n\"a\" #12 prio=5 tid=0x7 nid=0x65 waiting for monitor entry\n   \
    java.lang.Thread.State: BLOCKED (on object monitor)\n\tat Bank.pay(Bank.java:7)\n\
    \t- waiting to lock <0x1> (a java.lang.Object)\n\n\"b\" #13 prio=5 tid=0x8 nid=102 runnable\n   \
    java.lang.Thread.State: RUNNABLE\n\tat sun.nio.ch.Net.poll(java.base@17/Native Method)\n\tat Bank.ask(Bank.java:9)\n\
    \t- locked <0x1> (a java.lang.Object)\n\n\"VM Thread\" tid=0x9 nid=0x67 runnable\n";
const INTERPRETER: &str = "Fatal Python error: <message not set>\n\nThread 0x0000000000000065 (most recent call first):\n  \
    File \"/app/main.py\", line 7 in pay\n\nThread 0x0000000000000066 (most recent call first):\n  \
    File \"/usr/lib/python3.11/socket.py\", line 706 in readinto\n  File \"/app/main.py\", line 9 in ask\n";
const DUMPS: [(Language, &str); 3] =
    [(Language::Go, GOROUTINES), (Language::Java, JVM), (Language::Python, INTERPRETER)];

fn process(language: Language, dump: &str) -> Process {
    let reply =
        Wait { kind: WaitKind::Reply, words: "a reply from supplier:80".into(), for_ns: 58_000_000_000 };
    let futex = Wait { kind: WaitKind::Other, words: Wait::FUTEX.into(), for_ns: 0 };
    let thread = |id: u32, wait| {
        let (name, frames, own_frame) = Default::default();
        NativeThread { id, name, pointer: id.into(), wait, frames, own_frame }
    };
    let other = Wait { words: "a reply from another".into(), ..reply.clone() };
    Process {
        watched: vec![(0x7f00_0000_1300 << 16, other), (0x7f00_0000_1200 << 16 | 3, reply.clone())],
        threads: vec![thread(101, futex), thread(102, reply)],
        dump: Some((language, dump.to_owned())),
        ..Process::default()
    }
}

#[test]
fn the_thread_that_waits_for_a_reply_comes_before_those_that_wait_for_its_lock() {
    let expected: [&[&str]; 3] = [
        &[
            "1 a reply from supplier:80, for 58 s in main.ask (app/main.go:20)",
            "2 sync.Mutex.Lock in main.get (app/main.go:9)",
            "1 time.Sleep (sleep) in main.main (app/main.go:5)",
        ],
        &[
            "1 a reply from supplier:80, for 58 s in Bank.ask (Bank.java:9)",
            "1 a lock (java.lang.Object) held by \"b\" in Bank.pay (Bank.java:7)",
        ],
        &[
            "1 a reply from supplier:80, for 58 s in ask (app/main.py:9)",
            "1 a lock or a condition (a futex) in pay (app/main.py:7)",
        ],
    ];
    for ((language, dump), expected) in DUMPS.into_iter().zip(expected) {
        let stacks = stacks_of(&[process(language, dump)], 0).remove(0);
        let threads = stacks.own_threads.iter();
        let shown = threads
            .map(|it| format!("{} {} in {}", it.count, it.waits_for, it.frames[it.own_frame.unwrap()]));
        assert_eq!(Vec::from_iter(shown), expected);
    }
}

#[test]
fn the_socket_of_a_goroutine_is_found_in_each_version_of_go() {
    for data in [0x7f00_0000_1200, 0x7f00_0000_1200 << 15 | 7] {
        let mut process = process(Language::Go, GOROUTINES);
        process.watched[1].0 = data;
        assert!(stacks_of(&[process], 0)[0].own_threads[0].waits_for.starts_with("a reply from supplier"));
    }
}

#[test]
fn deep_stacks_and_many_threads_are_cut_and_keep_their_own_frames() {
    let goroutine = |depth: usize| {
        let inner = "sort.f()\n\t/go/src/sort/a.go:1\n".repeat(depth);
        format!("goroutine {depth} [select]:\n{inner}{}\n", "main.f()\n\t/app/a.go:2\n".repeat(9))
    };
    let stacks =
        stacks_of(&[process(Language::Go, &String::from_iter((15..115).map(goroutine)))], 0).remove(0);
    assert_eq!((stacks.own_threads.len(), stacks.own_threads.iter().map(|it| it.count).sum()), (33, 100u32));
    for thread in &stacks.own_threads[..32] {
        assert!(thread.frames.len() <= 32);
        assert_eq!(thread.frames[thread.own_frame.unwrap()], "main.f (app/a.go:2)");
    }
}

/// Lines of all samples, shuffled, cut and spliced.
#[test]
fn whatever_is_printed_the_results_lie_within_it() {
    let all = Vec::from_iter(LOGS.into_iter().chain(DUMPS.map(|(_, dump)| dump)).flat_map(str::lines));
    let mut state = 1u64;
    let mut below = |bound: usize| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) as usize % bound
    };
    for _ in 0..2000 {
        let (mut text, mut at) = (String::new(), 0);
        for _ in 0..below(30) {
            at = if below(4) == 0 { below(all.len()) } else { (at + 1) % all.len() };
            let kept = if below(6) == 0 { below(40) } else { usize::MAX };
            text.extend(all[at].chars().take(kept).chain((below(9) == 0).then_some('é')));
            text.extend((below(12) > 0).then_some('\n'));
        }
        let lines = Vec::from_iter(text.lines());
        if let Some(error) = error_of(&lines) {
            assert!(error.lines.contains(&error.headline) && error.lines.is_sorted(), "{text}");
            assert!(error.lines.iter().all(|index| *index < lines.len()), "{text}");
        }
        let dumped = DUMPS.map(|(it, _)| calls_in_dump(it, &text, (1, 1))).concat();
        assert!(dumped.iter().all(|it| text.contains(&it.file)), "{text}");
        assert!(calls_of_error(&text, &["error"]).len() <= text.len());
        assert!(reason(&lines, below(9), true, |_| false).is_none_or(|words| text.contains(words)));
        for thread in
            stacks_of(&DUMPS.map(|(it, _)| process(it, &text)), 0).iter().flat_map(|it| &it.own_threads)
        {
            assert!(thread.own_frame.is_none_or(|own| own < thread.frames.len()), "{text}");
        }
    }
}
