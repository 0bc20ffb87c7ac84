//! What somebody with their own service gets, tried on the example `ledger`.
//!
//! | module | what it holds |
//! |---|---|
//! | `campaigns` | reports, shards, memory, determinism |
//! | `failures` | replay, shrink, explain, debug |
//! | `failing_test` | what `#[seedstorm::test]` leaves behind |
//! | `stock` | the same for an unmodified binary |
//! | `help` | snapshots of `--help` |

#![allow(clippy::disallowed_methods, reason = "tests look at a program from the outside")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod campaigns;
mod failing_test;
mod failures;
mod help;
mod stock;

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// A user in an empty directory, and the example that they run.
struct User(TempDir, PathBuf);

impl User {
    fn new() -> Self {
        User::of("ledger")
    }

    fn of(name: &str) -> Self {
        User(tempfile::tempdir().unwrap(), example().with_file_name(name))
    }

    /// Runs the example with these words as its arguments, checks its exit code, and returns all that it printed.
    #[track_caller]
    fn run(&self, line: &str, code: i32) -> String {
        self.run_with_input(line, "", code)
    }

    #[track_caller]
    fn run_with_input(&self, line: &str, input: &str, code: i32) -> String {
        let mut command = Command::new(&self.1);
        command.args(shlex::split(line).unwrap()).current_dir(&self.0).env("COLUMNS", "100");
        command.env_remove("GITHUB_ACTIONS").env_remove("RUST_LOG");
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = child.expect("cargo builds the example unless it is told to test only this suite");
        child.stdin.take().unwrap().write_all(input.as_bytes()).unwrap();
        let ended = child.wait_with_output().unwrap();
        let output = String::from_utf8([ended.stdout, ended.stderr].concat()).unwrap();
        assert_eq!(ended.status.code(), Some(code), "{line}:\n{output}");
        output
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    #[track_caller]
    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    fn seeds(&self, report: &str) -> Vec<reports::model::SeedResult> {
        reports::json::from_bytes(self.read(report).as_bytes()).unwrap().simulation.unwrap().seeds
    }
}

fn example() -> PathBuf {
    // A test is in `build/PACKAGE/HASH/out`.
    std::env::current_exe().unwrap().ancestors().nth(5).unwrap().join("examples/ledger")
}

/// The arguments of a command that the example has printed.
fn arguments(command: &str) -> &str {
    let (cargo, arguments) = command.split_once(" -- ").unwrap();
    assert!(cargo.ends_with(" -p seedstorm-runner --features sim --example ledger"), "{command}");
    arguments
}
