//! One failure of a user's scenario, looked into: replay, shrink, explain, debug.

use super::{User, example};
use std::process::Command;

/// A user with `case.toml`, in which a power loss comes between two faults that do not matter.
fn user_with_a_case() -> User {
    let user = User::new();
    let fault = |at_ms, what| format!("[[fault]]\nat_ms = {at_ms}\nfor_ms = 100\n{what}\n");
    let faults = [
        fault(500, "kind = \"pause\"\nnode = \"ledger\""),
        fault(2000, "kind = \"power_loss\"\nnodes = [\"ledger\"]"),
        fault(4000, "kind = \"crash\"\nnodes = [\"ledger\"]"),
    ];
    // Whether a power loss takes an unsynced write is up to the seed.
    let fails = |seed: &u64| {
        let head = format!("\u{feff}scenario = \"hasty_ledger\"\r\nseed = {seed}\r\nduration_ms = 5000\r\n");
        std::fs::write(user.path("case.toml"), head + &faults.concat()).unwrap();
        let replay = Command::new(example()).arg("replay").arg(user.path("case.toml")).output();
        replay.unwrap().status.code() == Some(1)
    };
    (0..50).find(fails).expect("a seed that loses the write");
    user
}

fn hash(output: &str) -> &str {
    output.split_once(" hash ").and_then(|(_, rest)| rest.lines().next()).unwrap()
}

#[test]
fn a_seed_and_its_printed_plan_are_the_same_run() {
    let user = User::new();
    let plan = user.run("plan --scenario sound_ledger --seed 3", 0);
    assert!(plan.contains("duration_ms = 5000") && plan.contains("[[fault]]"), "{plan}");
    std::fs::write(user.path("plan.toml"), plan).unwrap();
    let drawn = user.run("run --scenario sound_ledger --seed 3", 0);
    assert_eq!(hash(&user.run("run --plan plan.toml", 0)), hash(&drawn));
}

#[test]
fn a_case_shrinks_to_the_fault_that_matters() {
    let user = user_with_a_case();
    assert!(user.run("shrink case.toml", 0).contains("1 of 3 faults are left"));
    assert!(user.read("smallest.toml").contains("kind = \"power_loss\""));
    user.run("replay smallest.toml --save saved", 1);
    assert!(user.read("saved/timeline.html").contains("came after entry"));
}

#[test]
fn an_explanation_names_the_deciding_fault() {
    let user = user_with_a_case();
    let why: serde_json::Value = serde_json::from_str(&user.run("explain case.toml --json", 0)).unwrap();
    assert_eq!(why["divergence"]["fault"]["kind"], "power_loss");
    assert!(user.read("explained.html").contains("what decides: power_loss"));
}

#[test]
fn the_debugger_stops_shows_and_changes_nothing() {
    let user = user_with_a_case();
    let session = user.run_with_input("debug case.toml --at 1s", "to 2.05s\ns\non nobody\nc\n", 1);
    for words in ["\nat 1.", "\nledger     runs; disk: ", "killed so far: 1", "expected one of ledger"] {
        assert!(session.contains(words), "{words}: {session}");
    }
    assert_eq!(hash(&session), hash(&user.run("replay case.toml", 1)));
}

#[test]
fn logs_are_printed_once_in_simulated_time() {
    let user = user_with_a_case();
    let logs = user.run("replay case.toml --trace --node ledger --until 300ms", 1);
    assert_eq!(logs.matches("acknowledged number=").count(), 2, "{logs}");
    let refused = user.run("replay case.toml --trace --node legder", 2);
    assert!(refused.contains("unknown machine \"legder\"; expected one of ledger"), "{refused}");
}
