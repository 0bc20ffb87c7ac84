//! `seedstorm load` and `seedstorm merge`, against a loopback server that records what it gets.
//!
//! Runs in one process go one after the other, so each is short. No test depends on a run being on time.
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod client;
mod flows;
mod goose_scenarios;
mod highest;
mod import;
mod merge;
mod protocols;
mod requests;
mod server;
mod shop;
mod usage;
mod verify;

use clap::Parser;
use reports::model::{LoadReport, RequestFigures, StepBreakdown};
use seedstorm_load::cli::{LOAD_EXAMPLES, LoadCommand};
use std::fs;

#[derive(Debug, Parser)]
#[command(name = "seedstorm load", after_help = LOAD_EXAMPLES)]
struct Line {
    #[command(flatten)]
    load: LoadCommand,
}

fn parse(arguments: &[&str]) -> Result<LoadCommand, clap::Error> {
    Line::try_parse_from(["load"].iter().chain(arguments)).map(|line| line.load)
}

/// What a run left behind.
struct Finished {
    code: u8,
    load: LoadReport,
    breakdown: StepBreakdown,
    /// Its files, and the summary that it would print.
    text: String,
}

impl Finished {
    #[track_caller]
    fn row(&self, name: &str) -> &RequestFigures {
        let rows = &self.breakdown.requests;
        rows.iter().find(|row| row.name == name).unwrap_or_else(|| panic!("no {name} in {rows:?}"))
    }
}

/// Sends five requests.
fn load(arguments: &[&str]) -> Finished {
    finish(&[&["--duration", "100ms", "--users", "5"], arguments].concat(), LoadCommand::run)
}

/// Runs a command that has no warm-up and much patience.
fn finish(arguments: &[&str], run: impl FnOnce(&LoadCommand) -> anyhow::Result<u8>) -> Finished {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let files = ["json", "junit", "page"].map(|name| directory.path().join(name).display().to_string());
    let mut all = vec!["--settle", "0s", "--timeout", "60s", "--quiet"];
    all.extend(["--json", &files[0], "--junit", &files[1], "--page", &files[2]]);
    all.extend(arguments);
    let code = run(&parse(&all).expect("valid arguments")).expect("the load runs");
    let texts = files.map(|file| fs::read_to_string(file).expect("every file is written"));
    let (report, mut breakdowns) =
        reports::json::from_bytes_by_request(texts[0].as_bytes()).expect("a report");
    let screen = reports::terminal::Options { colour: false, page: None };
    let text = texts.concat() + &reports::terminal::screen_by_request(&report, &breakdowns, &screen);
    Finished { code, load: report.load.expect("a load"), breakdown: breakdowns.remove(0), text }
}

/// The error of a command that parses, with its causes.
fn refusal(arguments: &[&str]) -> String {
    let command = parse(&[arguments, &["--quiet"]].concat()).expect("the arguments parse");
    format!("{:#}", command.run().expect_err("it is refused"))
}
