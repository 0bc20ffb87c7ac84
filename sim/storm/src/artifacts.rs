//! What a failing seed leaves behind: its plan (a case file that `storm replay` takes), the smallest one that fails
//! alike, the history, every event, and a timeline to look at them.

use crate::run::Outcomes;
use reports::model::{BuildInfo, SeedResult};
use seedstorm::Plan;
use seedstorm::artifacts::{event_lines, write_lines};
use std::fmt::Write as _;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// Name of a case file.
const CASE: &str = "case.toml";

/// Name of the file beside it with the smallest plan that fails alike.
pub const SMALLEST: &str = "smallest.toml";

/// The folder below `folder` that `plan` leaves its files in.
fn folder_of(folder: &Path, plan: &Plan) -> PathBuf {
    folder.join(format!("seed-{}", plan.seed))
}

/// The case file among what a seed has left.
pub fn case_among(artifacts: &[String]) -> Option<&Path> {
    artifacts.iter().map(Path::new).find(|path| path.file_name().is_some_and(|name| name == CASE))
}

/// The case file that `plan` leaves below `folder` when it fails.
pub fn case_of(folder: &Path, plan: &Plan) -> PathBuf {
    folder_of(folder, plan).join(CASE)
}

/// Saves what a run leaves in a folder of its own below `folder`. Gives the files.
///
/// # Errors
/// If a file cannot be written.
pub fn keep(folder: &Path, outcomes: &Outcomes, build: &BuildInfo) -> io::Result<Vec<String>> {
    let folder = folder_of(folder, &outcomes.plan);
    // Those of an earlier campaign would pass for this one's; mostly there are none.
    for stale in [SMALLEST, "explained.toml", "explained.html"] {
        let _ = fs::remove_file(folder.join(stale));
    }
    save(&folder, outcomes, build)
}

/// Saves only the plan of a run that left nothing else behind.
///
/// # Errors
/// If the file cannot be written.
pub fn keep_plan(folder: &Path, plan: &Plan, build: &BuildInfo, result: &SeedResult) -> io::Result<String> {
    let case = case_of(folder, plan);
    fs::create_dir_all(folder_of(folder, plan))?;
    write_case(&case, plan, result, build)?;
    Ok(case.display().to_string())
}

/// Gives a seed that ran on another machine a case file on this one. Its other files stay where they are.
///
/// # Errors
/// If the file cannot be written.
pub fn adopt(folder: &Path, plan: &Plan, build: &BuildInfo, result: &mut SeedResult) -> io::Result<()> {
    let case = keep_plan(folder, plan, build, result)?;
    result.artifacts.retain(|path| !Path::new(path).ends_with(CASE));
    result.artifacts.insert(0, case);
    Ok(())
}

/// Writes a case file.
///
/// # Errors
/// If the file cannot be written.
pub fn write_case(file: &Path, plan: &Plan, result: &SeedResult, build: &BuildInfo) -> io::Result<()> {
    fs::write(file, case_file(plan, result, build))
}

/// Saves plan, history, events and timeline in `folder`.
///
/// # Errors
/// If a file cannot be written.
pub fn save(folder: &Path, outcomes: &Outcomes, build: &BuildInfo) -> io::Result<Vec<String>> {
    fs::create_dir_all(folder)?;
    let case = folder.join(CASE);
    fs::write(&case, case_file(&outcomes.plan, &outcomes.result, build))?;
    let history = folder.join("history.jsonl");
    write_lines(&history, &outcomes.history)?;
    let events = folder.join("events.log");
    write_lines(&events, event_lines(&outcomes.events))?;
    let timeline = folder.join("timeline.html");
    fs::write(&timeline, reports::html::recording::page(&outcomes.result, &outcomes.recording))?;
    Ok([case, history, events, timeline].map(|path| path.display().to_string()).to_vec())
}

/// The plan, under comments that say where it comes from and what it broke.
fn case_file(plan: &Plan, result: &SeedResult, build: &BuildInfo) -> String {
    let mut text = String::new();
    let dirty = if build.dirty { ", with uncommitted changes" } else { "" };
    let _ = writeln!(text, "# Found at commit {}{dirty}, {} build.", build.commit, build.profile);
    for violation in result.violations.iter().take(3) {
        let _ = writeln!(text, "# {}: {}", violation.judge, comment(&violation.evidence));
    }
    if let more @ 1.. = result.violations.len().saturating_sub(3) {
        let _ = writeln!(text, "# And {more} more.");
    }
    if let Some(fault) = &result.harness_fault {
        let _ = writeln!(text, "# harness fault: {}", comment(fault));
    }
    let _ = writeln!(text, "# Replay: cargo storm replay <this file>");
    text + &plan.to_toml()
}

/// Text of the run in a comment: with a control character in it, nobody could read the plan below.
fn comment(text: &str) -> String {
    text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::build_info;
    use crate::scenario::Scenario;
    use reports::model::ViolationReport;

    #[test]
    fn a_case_file_can_be_read_whatever_was_seen() {
        let plan = Scenario::named("storm").unwrap().plan(3);
        let evidence = "a line\r\nseed = 4\u{1b}[31m and \u{7f}".to_owned();
        let harness_fault = Some(evidence.clone());
        let violations = vec![ViolationReport { evidence, ..ViolationReport::default() }];
        let result = SeedResult { violations, harness_fault, ..SeedResult::default() };
        assert_eq!(Plan::from_toml(&case_file(&plan, &result, &build_info::current())), Ok(plan));
    }

    #[test]
    fn a_seed_of_another_machine_gets_a_case_to_shrink() {
        let (folder, plan) = (tempfile::tempdir().unwrap(), Scenario::named("storm").unwrap().plan(3));
        let artifacts = vec!["elsewhere/case.toml".to_owned(), "elsewhere/events.log".to_owned()];
        let mut result = SeedResult { artifacts, ..SeedResult::default() };
        adopt(folder.path(), &plan, &build_info::current(), &mut result).unwrap();
        let text = fs::read_to_string(case_among(&result.artifacts).unwrap()).unwrap();
        assert_eq!(Plan::from_toml(&text), Ok(plan));
        assert_eq!(result.artifacts[1..], ["elsewhere/events.log"]);
    }
}
