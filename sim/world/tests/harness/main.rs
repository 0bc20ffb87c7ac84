//! What a test's author gets from the harness: no pass without evidence, no failure without a place.
//!
//! | module | what it holds |
//! |---|---|
//! | [`inconclusive`] | sweeps and tests that show nothing |
//! | [`campaigns`] | the same in a report, and over shards |
//! | [`points`] | whose coverage points are whose |
//! | [`client_links`] | faults between a server and its clients |
//! | [`aimed`] | faults that wait for a coverage point |
//! | [`prefixes`] | a later fault changes nothing before it |
//! | [`stuck`] | runs that do not end |
//! | [`determinism`] | runs that differ only in time |
//! | [`torn_records`] | services with bugs that only a faithful disk shows |
//! | [`network_mistakes`] | services with mistakes that a kinder network would hide |

#![allow(clippy::disallowed_methods, reason = "tests look at the harness from outside the simulation")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod aimed;
mod campaigns;
mod client_links;
mod determinism;
mod inconclusive;
mod network_mistakes;
mod points;
mod prefixes;
mod stuck;
mod torn_records;

use seedstorm::Stage;
use seedstorm::testing::{self, Test};
use std::process::Command;

fn idle(stage: &Stage, names: &[&str]) {
    for name in names {
        stage.machine(name, async || Ok::<(), String>(()));
    }
}

/// Runs `scenario` as the `#[seedstorm::test]` at `path`, which must be the caller, and gives what it fails with.
fn failure<Fut: Future<Output = ()> + 'static>(
    path: &'static str,
    faults: &'static str,
    scenario: fn(Stage) -> Fut,
) -> String {
    let test = Test { path, package: "mine", seeds: 100, faults };
    *std::panic::catch_unwind(|| testing::run(&test, scenario)).unwrap_err().downcast().unwrap()
}

/// Runs a test of this binary as `cargo test` does. Gives whether it passed, and all that it printed.
fn cargo_test(name: &str, variables: &[(&str, &str)]) -> (bool, String) {
    let out = tempfile::tempdir().unwrap();
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", name]).env("SEEDSTORM_OUT", out.path()).env_remove("RUST_TEST_NOCAPTURE");
    let ended = command.envs(variables.iter().copied()).output().unwrap();
    let said = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
    assert!(said.contains("running 1 test"), "{said}");
    (ended.status.success(), said)
}
