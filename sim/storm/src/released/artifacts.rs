//! What a failing seed leaves behind; see [`seedstorm::campaign::failure_files`].

use reports::model::{BuildInfo, SeedResult};
use scenarios::program;
use scenarios::run::Outcomes;
use seedstorm::Plan;
use seedstorm::campaign::failure_files;
pub use seedstorm::campaign::failure_files::{SMALLEST, case_of};
use seedstorm::scenario::Outcome;
use std::io;
use std::path::Path;

/// The case file among what a seed has left.
pub fn case_among(artifacts: &[String]) -> Option<&Path> {
    failure_files::among(artifacts, failure_files::CASE)
}

/// Saves what a run leaves in a directory of its own below `directory`.
pub fn keep(directory: &Path, outcomes: &Outcomes, build: &BuildInfo) -> io::Result<Vec<String>> {
    failure_files::keep(directory, &outcome(outcomes), &program(), build)
}

/// Saves plan, history, events and timeline in `directory`.
pub fn save(directory: &Path, outcomes: &Outcomes, build: &BuildInfo) -> io::Result<Vec<String>> {
    failure_files::save(directory, &outcome(outcomes), &program(), build)
}

/// Saves only the plan of a run that left nothing else.
pub fn keep_plan(
    directory: &Path,
    plan: &Plan,
    build: &BuildInfo,
    result: &SeedResult,
) -> io::Result<String> {
    failure_files::keep_plan(directory, plan, result, &program(), build)
}

/// Gives a seed that ran on another machine a case file on this one.
pub fn adopt(directory: &Path, plan: &Plan, build: &BuildInfo, result: &mut SeedResult) -> io::Result<()> {
    failure_files::adopt(directory, plan, result, &program(), build)
}

/// Writes a case file.
pub fn write_case(file: &Path, plan: &Plan, result: &SeedResult, build: &BuildInfo) -> io::Result<()> {
    failure_files::write_case(file, plan, result, &program(), build)
}

fn outcome(outcomes: &Outcomes) -> Outcome {
    outcomes.clone().into()
}
