//! `loadgen` as a library and as a program, against servers on loopback.
//!
//! Runs in one process go one after the other. So a test that mostly waits starts the program instead, and waits side
//! by side with the others.
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod against_axum;
mod echo;
mod embedded;
mod files;
#[cfg(unix)]
mod process;
mod scenarios;
mod strangers;
mod stub;

use reports::model::{LoadReport, Validity};
use std::process::Command;

const LOADGEN: &str = env!("CARGO_BIN_EXE_loadgen");

/// The load that the program reports, with these words and arguments.
fn report_of(words: &str, more: &[&str]) -> LoadReport {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let json = directory.path().join("load.json");
    let mut command = Command::new(LOADGEN);
    command.args(words.split(' ')).args(more).arg("--quiet").arg("--json").arg(&json);
    let output = command.output().expect("the program can be started");
    let report = std::fs::read(json).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    reports::json::from_bytes(&report).expect("a report").load.expect("a load")
}

/// On a busy machine a run may be INVALID: the generator was kept from its schedule, and says so. Such a run proves
/// nothing and is repeated, as its user would; a generator that never keeps its schedule still fails.
fn until_valid(run: impl Fn() -> LoadReport) -> LoadReport {
    let mut report = run();
    for _ in 0..29 {
        if report.steps[0].validity == Validity::Valid {
            break;
        }
        report = run();
    }
    report
}

/// A URL that refuses connections.
fn nobody() -> String {
    format!("http://{}", loadgen::reserve_address().expect("a free port"))
}
