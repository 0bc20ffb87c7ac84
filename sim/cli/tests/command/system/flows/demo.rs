//! The demo, and what a new user may make of it.

use crate::Sandbox;
use std::io::{BufRead, BufReader};
use std::process::Stdio;

/// The demo with only the trials of one technique. Each edit replaces a text of one of its files.
fn demo(technique: &str, edits: &[[&str; 3]]) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.line("init --demo", 0);
    let faults = format!("\n[faults]\nkinds = [{technique:?}]\n");
    sandbox.write("seedstorm.toml", sandbox.read("seedstorm.toml") + &faults);
    for [file, old, new] in edits {
        assert!(sandbox.read(file).contains(old), "{old}");
        sandbox.write(file, sandbox.read(file).replace(old, new));
    }
    sandbox
}

const OPTIONS: &str = "--jobs 1 --no-shrink --seed-wall-limit 1h --out out";

/// Only `deposit` takes the lock, so it can still erase a purchase.
const LOCKED_DEPOSIT: [[&str; 3]; 2] = [
    ["app.py", "PRICE = 3\n", "PRICE = 3\nLOCK = __import__('threading').Lock()\n"],
    [
        "app.py",
        "as db:\n            action(db)",
        "as db, LOCK if action is deposit else memoryview(b''):\n            action(db)",
    ],
];
/// A purchase without money gets an error status.
const REFUSAL: [&str; 3] = [
    "app.py",
    "action(db)\n",
    "action(db)\n            if not db.total_changes:\n                return self.reply(402, 'No money.')\n",
];
/// A purchase without money still writes to the only table that one with money changes.
const ATTEMPTS: [[&str; 3]; 2] = [
    ["app.py", "SELECT 0 AS balance;", "SELECT 0 AS balance, 0 AS attempts;"],
    [
        "app.py",
        "db.execute(\"INSERT INTO coffee (price) VALUES (?)\", [PRICE])",
        "pass\n    db.execute('UPDATE card SET attempts = attempts + 1')",
    ],
];
const ATOMIC_DEPOSIT: [&str; 3] =
    ["app.py", "balance = ?\", [balance + DEPOSIT]", "balance = balance + ?\", [DEPOSIT]"];

#[test]
fn with_a_limit_of_time_damage_is_confirmed_before_the_sweep_goes_on() {
    let sandbox = demo("races", &[]);
    let line = format!("test --for 1h {OPTIONS}");
    let mut command = sandbox.command(&Vec::from_iter(line.split(' ')));
    let mut campaign = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let lines = BufReader::new(campaign.stderr.take().unwrap()).lines().map(Result::unwrap);
    let news = Vec::from_iter(lines.filter(|line| line.contains("violated serializability")).take(2));
    campaign.kill().unwrap();
    campaign.wait().unwrap();
    assert!(news[0].starts_with("unconfirmed: seed 1 ") && news[1].starts_with("seed 1 "), "{news:?}");
}

#[test]
fn the_race_shows_both_requests() {
    let screen = demo("races", &[]).line(&format!("test --fail-fast {OPTIONS}"), 1);
    assert!(screen.contains("[is held]") && screen.contains("[starts meanwhile]"), "{screen}");
}

#[test]
fn a_rival_that_needs_the_step_races_with_its_repetition() {
    for refusal in [&[][..], &[REFUSAL], &ATTEMPTS] {
        let sandbox = demo("races", &[&LOCKED_DEPOSIT, refusal].concat());
        let screen = sandbox.line(&format!("test --fail-fast {OPTIONS}"), 1);
        assert!(screen.contains("`POST /buy`") && screen.contains("had already been sent once"), "{screen}");
        let seed = sandbox.seeds().iter().find(|it| !it.violations.is_empty()).unwrap().seed;
        sandbox.line(&format!("replay out/failures/seed-{seed}/case.toml"), 1);
    }
}

#[test]
fn the_same_race_passes_if_the_deposit_is_atomic() {
    let screen = demo("races", &[ATOMIC_DEPOSIT, REFUSAL]).line(&format!("test {OPTIONS}"), 0);
    assert!(screen.contains("3 passed"), "{screen}");
}

#[test]
fn no_message_has_the_path_at_which_a_machine_sees_the_project() {
    let sandbox = demo("interruptions", &[["seedstorm.toml", "${data}", "${dir}"]]);
    let screen = sandbox.line(&format!("test --fail-fast {OPTIONS}"), 1);
    assert!(screen.contains("writes to card.db") && !screen.contains("/simulation/"), "{screen}");
}
