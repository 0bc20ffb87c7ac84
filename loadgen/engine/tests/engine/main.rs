//! `seedstorm load` and `seedstorm merge`, against a loopback server that records what it gets.
//!
//! Runs in one process go one after the other, so each is short. No test depends on a run being on time.
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

mod client;
mod import;
mod merge;
mod protocols;
mod requests;
mod server;
mod usage;

use clap::Parser;
use reports::model::LoadReport;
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
    /// Its files, and the summary that it would print.
    text: String,
}

/// Sends five requests.
fn load(arguments: &[&str]) -> Finished {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let files = ["json", "junit", "page"].map(|name| directory.path().join(name).display().to_string());
    let mut all =
        vec!["--duration", "100ms", "--settle", "0s", "--timeout", "60s", "--users", "5", "--quiet"];
    all.extend(["--json", &files[0], "--junit", &files[1], "--page", &files[2]]);
    all.extend(arguments);
    let code = parse(&all).expect("valid arguments").run().expect("the load runs");
    let texts = files.map(|file| fs::read_to_string(file).expect("every file is written"));
    let report = reports::json::from_bytes(texts[0].as_bytes()).expect("a report");
    let screen =
        reports::terminal::screen(&report, &reports::terminal::Options { colour: false, page: None });
    Finished { code, load: report.load.expect("a load"), text: texts.concat() + &screen }
}

/// The error of a command that parses, with its causes.
fn refusal(arguments: &[&str]) -> String {
    let command = parse(&[arguments, &["--quiet"]].concat()).expect("the arguments parse");
    format!("{:#}", command.run().expect_err("it is refused"))
}
