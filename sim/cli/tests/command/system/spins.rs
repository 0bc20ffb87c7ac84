//! Loops that count while they wait: the run goes on, and its seed decides the count.

use crate::{Outcome, Sandbox};
use std::fs::File;
use std::process::Command;

fn spins() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("spins.c", include_str!("spins.c"));
    let mut cc = Command::new("cc");
    cc.args(["-O1", "-pthread", "spins.c", "-o", "spins"]).current_dir(sandbox.path(""));
    assert!(cc.status().unwrap().success());
    sandbox
}

#[track_caller]
fn assert_has_counted(ended: Outcome) {
    let count: u64 = ended.exits_with(0).trim().parse().unwrap();
    assert!((1..100_000).contains(&count), "{count}");
}

#[test]
#[cfg(feature = "second-tier")]
fn the_count_is_the_same_whenever_the_loop_is_found() {
    let sandbox = spins();
    // The first waits more often than a run may begin again.
    for way in ["thread", "random"] {
        let [late, early] = ["20s", "60ms"]
            .map(|limit| sandbox.run(&["exec", "--compute-limit", limit, "--", "./spins", way]));
        assert_eq!((&late.stdout, &late.stderr), (&early.stdout, &early.stderr));
        assert_has_counted(late);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_loop_may_wait_for_a_signal_look_up_seldom_or_be_interpreted() {
    let sandbox = spins();
    assert_has_counted(sandbox.run(&["exec", "--", "./spins", "signal"]));
    assert_eq!(sandbox.line("exec -- ./spins seldom", 0), "4096\n");
    let script = "import threading\ndone, n = [], 0\nthreading.Timer(0.002, done.append, [1]).start()\n\
        while not done: n += 1\nprint(n)";
    assert_has_counted(sandbox.run(&["exec", "--", "/usr/bin/python3", "-S", "-c", script]));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_computation_is_not_stopped_for_a_flag_and_an_endless_loop_ends_the_run() {
    let sandbox = spins();
    assert_eq!(sandbox.line("exec --compute-limit 1h -- ./spins bounded", 0), "500000000\n");
    let endless = sandbox.run(&["exec", "--compute-limit", "100ms", "--", "./spins", "endless"]);
    endless.assert_error("ran for 100ms of CPU time without a system call");
}

#[test]
fn what_came_before_the_loop_is_read_and_printed_once() {
    let sandbox = spins();
    sandbox.write("input", "one\ntwo\n");
    let script = "read a; echo $a; ./spins random >/dev/null; read b; echo $a $b";
    let mut exec = sandbox.command(&["exec", "--strace", "--", "/bin/sh", "-c", script]);
    let ended = Outcome::of(exec.stdin(File::open(sandbox.path("input")).unwrap()));
    assert_eq!(ended.stderr.matches("execve(\"./spins\"").count(), 1, "{ended:?}");
    assert_eq!(ended.exits_with(0), "one\none two\n");
}

fn server(arguments: &str) -> Sandbox {
    let sandbox = spins();
    let faults = "faults = { kinds = ['pause'], duration = '1s' }";
    let machine =
        format!("[[machine]]\nname = 'box'\ncommand = ['./spins', {arguments}]\nready.log = 'is up'");
    sandbox.write(
        "seedstorm.toml",
        format!("{faults}\n{machine}\n[[invariant]]\nname = 'true'\ncommand = 'true'"),
    );
    sandbox
}

#[test]
#[cfg(feature = "second-tier")]
fn a_fork_gets_past_a_loop_as_a_run_from_the_start_does() {
    let sandbox = server("'serve'");
    let hashes = ["on", "off"].map(|switch| {
        sandbox.line_with_snapshots(switch, "test --seeds 2 --jobs 1 --seed-wall-limit 1h --out out", 0);
        Vec::from_iter(sandbox.seeds().into_iter().map(|seed| seed.event_hash))
    });
    assert_eq!(hashes[0], hashes[1]);
}

#[test]
fn a_case_records_its_loop() {
    let sandbox = server("'serve', 'and fail'");
    sandbox.line("test --first-seed 1 --seeds 1 --jobs 1 --no-shrink --seed-wall-limit 1h --out out", 1);
    let seed = sandbox.seeds().remove(0);
    let file = seed.artifacts.iter().find(|file| file.ends_with("case.toml")).unwrap();
    let case = sandbox.read(file);
    assert_eq!(case.matches("\"spin at 0x").count(), 1, "{case}");
    assert!(sandbox.line(&format!("replay {file}"), 1).contains(&seed.event_hash));

    sandbox.write(file, case.replace("spin at 0x", "spin at "));
    let damaged = sandbox.run(&["replay", file]);
    assert!(damaged.code == Some(2) && damaged.stderr.contains("0xADDRESS after call"), "{damaged:?}");
}
