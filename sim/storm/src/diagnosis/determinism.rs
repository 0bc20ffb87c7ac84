//! One seed, one history: each seed is run in the middle of a sweep and again in a fresh process.
//!
//! Says how `storm` runs a seed again, and what must be equal. [`seedstorm::determinism`] compares.

use crate::campaign::sweep::{SweepOptions, sweep};
use crate::run::{Keep, run};
use crate::scenario::Scenario;
use anyhow::{Context, anyhow, ensure};
use reports::model::{SeedResult, SeedVerdict};
use seedstorm::artifacts::{event_lines, write_lines};
pub use seedstorm::determinism::Checked;
use seedstorm::determinism::{Rerun, check_in_fresh_processes};
use server::println;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Runs every seed twice; calls `done` after each seed's second run.
pub fn check(options: &SweepOptions, done: impl Fn() + Sync) -> Checked {
    let mut first = Vec::new();
    // The report of a long sweep does not keep every seed.
    sweep(options, |result| first.push((result.seed, known_fingerprint(result))));
    check_in_fresh_processes(&first, options.jobs, &Again(options.scenario), done)
}

/// Runs the seeds of a scenario once more.
struct Again(Scenario);

impl Rerun for Again {
    fn fingerprint_in_fresh_process(&self, seed: u64) -> Result<String, String> {
        fingerprint_in_fresh_process(self.0, seed, None).map_err(|error| format!("{error:#}"))
    }

    fn events_in_fresh_process(&self, seed: u64) -> Result<Vec<String>, String> {
        events_in_fresh_process(self.0, seed).map_err(|error| format!("{error:#}"))
    }

    fn events_in_used_process(&self, seed: u64) -> Result<Vec<String>, String> {
        let outcomes = run(self.0.plan(seed), Keep { events: true, ..Keep::default() }, String::new())
            .map_err(|error| format!("{error:#}"))?;
        Ok(event_lines(&outcomes.events).collect())
    }
}

/// The fingerprint of a run; why there is none, if it was killed for instance.
fn known_fingerprint(result: &SeedResult) -> Result<String, String> {
    match result.verdict {
        SeedVerdict::HarnessFault => Err(result.harness_fault.clone().unwrap_or_default()),
        SeedVerdict::Held | SeedVerdict::Violated => Ok(fingerprint(result)),
    }
}

/// What must be equal: seed, hash, number of events, operations, verdict.
pub fn fingerprint(result: &SeedResult) -> String {
    let SeedResult { seed, event_hash, events, operations, verdict, .. } = result;
    let reports::model::OperationCounts { ok, rejected, unknown } = operations;
    format!("{seed} {event_hash} {events} {ok}/{rejected}/{unknown} {verdict:?}")
}

/// Runs a seed in a process of its own; with `events`, all its events go to that file.
fn fingerprint_in_fresh_process(
    scenario: Scenario,
    seed: u64,
    events: Option<&Path>,
) -> anyhow::Result<String> {
    let program = std::env::current_exe().context("this program's own path")?;
    let mut command = Command::new(program);
    command.args(["fingerprint", "--seed", &seed.to_string()]).args(scenario.arguments());
    if let Some(events) = events {
        command.arg("--events").arg(events);
    }
    let output = command.output().context("starting this program again")?;
    ensure!(
        output.status.success(),
        "the fresh process ended with {}: {}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// What the fresh process does.
///
/// # Errors
/// If the plan or the file is no good, or the run has no result.
pub fn print_fingerprint(scenario: Scenario, seed: u64, events: Option<&Path>) -> anyhow::Result<()> {
    let keep = Keep { events: events.is_some(), ..Keep::default() };
    let outcomes = run(scenario.plan(seed), keep, String::new())?;
    if let Some(path) = events {
        write_lines(path, event_lines(&outcomes.events))?;
    }
    println!("{}", known_fingerprint(&outcomes.result).map_err(|reason| anyhow!("{reason}"))?);
    Ok(())
}

fn events_in_fresh_process(scenario: Scenario, seed: u64) -> anyhow::Result<Vec<String>> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("events.log");
    fingerprint_in_fresh_process(scenario, seed, Some(&file))?;
    Ok(fs::read_to_string(&file)?.lines().map(str::to_owned).collect())
}
