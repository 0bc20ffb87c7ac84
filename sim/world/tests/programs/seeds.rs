//! The seed decides all that a program can see, and nothing else does.

use super::{assert_has, edges, output, play, sh};
use seedstorm::guest::{Command, inspect};
use seedstorm::{Stage, Verdict};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};

/// What it prints, which a second run repeats with the same hash.
#[track_caller]
fn repeated(seed: u64, command: Command) -> String {
    let [first, second] =
        [command.clone(), command].map(|it| play(seed, async |stage| stage.output(it).await));
    assert_eq!(first, second);
    assert!(first.0.exit.success(), "{first:?}");
    first.0.text()
}

#[test]
fn every_source_of_entropy_follows_the_seed() {
    let [one, other] = [1, 2].map(|seed| repeated(seed, edges("entropy")));
    assert_eq!(
        one.split(' ').zip(other.split(' ')).filter(|(one, other)| one != other).count(),
        6,
        "{one}\n{other}"
    );
}

#[test]
fn some_seeds_show_a_race_and_others_do_not() {
    let totals: BTreeSet<String> = (0..60).map(|seed| repeated(seed, edges("race"))).collect();
    assert_eq!(Vec::from_iter(totals), ["1", "2"]);
}

#[test]
fn a_spin_is_parked_in_the_same_state_whenever_it_is_found() {
    assert_eq!((0..5).map(|seed| repeated(seed, edges("spin"))).collect::<BTreeSet<_>>().len(), 1);
}

#[test]
fn a_loop_that_changes_memory_is_not_parked() {
    assert_eq!(repeated(1, edges("compute")), "0");
}

#[test]
fn a_thread_that_watches_the_clock_lets_others_run() {
    assert!(repeated(1, edges("watch_clock")).parse::<u64>().unwrap() > 1000);
}

#[test]
fn the_machine_is_the_same_on_every_host() {
    assert_eq!(output(1, edges("processor").cores(5)).text(), "Seedstorm virtual CPU @ 1.00GHz, 5 cores");
    assert!(!output(1, edges("processor").host_processor()).text().contains("Seedstorm"));
    let seen = repeated(
        1,
        sh("uname -nr; id -un; env; ls /tmp /run; cat /proc/meminfo /proc/self/maps").memory_mib(64),
    );
    assert_has(
        &seen,
        &["client-1 6.1.0-seedstorm\nguest\n", "/run:\n\n/tmp:\nMemTotal:          65536 kB", "[stack]"],
    );
    assert!(!seen.contains("CARGO"), "{seen}");
}

#[test]
fn showing_calls_changes_nothing() {
    let script = || sh("echo hello >note; mv note kept; cat kept missing | wc -c");
    let (sender, lines) = std::sync::mpsc::channel();
    let traced = play(3, async move |stage| {
        inspect::on_call(move |line| sender.send(format!("{line}\n")).unwrap());
        stage.output(script()).await
    });
    assert_eq!(traced, play(3, async move |stage| stage.output(script()).await));
    let calls = [
        r#"client-1 [100] write(1</data/note>, "hello\n", 6) = 6"#,
        "O_WRONLY|O_CREAT|O_TRUNC",
        "-1 ENOENT",
        "<waits>",
    ];
    assert_has(&lines.try_iter().collect::<String>(), &calls);
}

#[test]
fn a_failure_that_does_not_repeat_is_reported_as_that() {
    static RUNS: AtomicU32 = AtomicU32::new(0);
    let fickle = async |stage: Stage| {
        Err::<(), _>(
            stage.output(sh(&format!("echo run {}", RUNS.fetch_add(1, Ordering::Relaxed)))).await.text(),
        )
    };
    let Verdict::Fault(reason) = &seedstorm::sweep(0..1, fickle).runs[0].verdict else {
        panic!("it was believed")
    };
    assert_has(reason, &["did not repeat", "The first run found: run 0"]);

    use seedstorm::campaign::{SweepOptions, Workers, sweep};
    use seedstorm::scenario::{Program, Staged, Target};
    let program = Program::new(
        "",
        ".",
        Target::Bin(""),
        vec![std::sync::Arc::new(Staged::new("", Default::default(), fickle))],
    );
    let options = SweepOptions::new(program.select(None, Default::default()).unwrap());
    let report = sweep(&SweepOptions { seeds: 1, workers: Workers::Threads, ..options }, |_| ());
    assert_has(report.seeds[0].harness_fault.as_ref().unwrap(), &["did not repeat"]);
}

#[test]
fn a_short_read_or_write_never_cuts_one_segment() {
    let script = "
import socket
server = socket.create_server(('127.0.0.1', 80))
one, (other, _) = socket.create_connection(('127.0.0.1', 80)), server.accept()
print({(one.send(b'x' * 6), len(other.recv(99))) for _ in range(50)})
one.setblocking(False)
sent = [one.send(b'x' * 2000) for _ in range(50)]
print(1448 <= min(sent) < 2000)";
    let said = output(1, Command::new("/usr/bin/python3").args(["-c", script])).text();
    assert_eq!(said.trim(), "{(6, 6)}\nTrue");
}
