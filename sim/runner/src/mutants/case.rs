//! The first failing case of a known bug: how small it becomes, and how much of its cause is found.

use reports::model::SeedResult;
use reports::mutants::{ExplainedCase, ShrunkCase};
use seedstorm::campaign::SweepOptions;
use seedstorm::campaign::shrink::smallest;
use seedstorm::mutants::MUTANT;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

/// The file with the smallest case of a failing seed, and its size.
pub(super) fn shrunk(
    search: &SweepOptions,
    failing: &SeedResult,
    lasts: Duration,
) -> Option<(PathBuf, ShrunkCase)> {
    let (file, case) = smallest(search, failing, lasts, || ())?;
    let text = std::fs::read_to_string(&file).ok()?;
    Some((file, ShrunkCase::of(case.faults_before, case.faults.len() as u64, &text)))
}

/// What `explain` finds out. It compares events in its own process, so it is the `program` with the bug that runs.
/// Where it fails, nothing was found out.
pub(super) fn explained(program: &Path, mutant: &str, case: &Path, lasts: Duration) -> ExplainedCase {
    let began = Instant::now();
    let mut explain = Command::new(program);
    explain.env(MUTANT, mutant).arg("explain").arg(case);
    explain.args(["--no-shrink", "--json", "--for", &humantime::format_duration(lasts).to_string()]);
    let said = explain.output().ok().and_then(|output| serde_json::from_slice(&output.stdout).ok());
    let said: Value = said.unwrap_or_default();
    ExplainedCase {
        decided_by: said["divergence"]["fault"]["kind"].as_str().map(str::to_owned),
        too_late_seconds: said["point_of_no_return"]["at_ns"].as_f64().map(|ns| ns / 1e9),
        signs: said["signs"].as_array().map_or(0, |signs| signs.len() as u64),
        wall_seconds: began.elapsed().as_secs_f64(),
    }
}
