//! What a failing seed leaves behind: its plan as a case file, the history, every event, and the timeline.

use super::record::Record;
use super::{SweepOptions, attempt};
use crate::Plan;
use crate::artifacts::{event_lines, write_lines};
use crate::scenario::{Outcome, Program};
use reports::model::{BuildInfo, SeedResult};
use reports::recording::{Event, Recording};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The name of a case file.
pub const CASE: &str = "case.toml";
/// Beside it, the smallest plan that fails the same way.
pub const SMALLEST: &str = "smallest.toml";
/// Beside it, the operations of clients.
pub const HISTORY: &str = "history.jsonl";
/// Beside it, every event.
pub const EVENTS: &str = "events.log";
/// Beside it, what stock programs have printed, if anything.
pub const OUTPUT: &str = "output.log";
/// Beside it, the timeline.
pub const TIMELINE: &str = "timeline.html";

/// The directory below `directory` in which `plan` leaves its files.
fn directory_of(directory: &Path, plan: &Plan) -> PathBuf {
    directory.join(format!("seed-{}", plan.seed))
}

/// The file of this name among those that a seed has left.
pub fn among<'a>(artifacts: &'a [String], name: &str) -> Option<&'a Path> {
    artifacts.iter().map(Path::new).find(|path| path.ends_with(name))
}

/// The case file that `plan` leaves below `directory` when it fails.
pub fn case_of(directory: &Path, plan: &Plan) -> PathBuf {
    directory_of(directory, plan).join(CASE)
}

/// Saves what a run leaves in a directory of its own below `directory`, and returns the files.
///
/// # Errors
/// If a file cannot be written.
pub fn keep(
    directory: &Path,
    outcome: &Outcome,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<Vec<String>> {
    let directory = directory_of(directory, &outcome.plan);
    // Those of an earlier campaign would pass for this one's. Usually there are none.
    for stale in [SMALLEST, "explained.toml", "explained.html"] {
        let _ = fs::remove_file(directory.join(stale));
    }
    save(&directory, outcome, program, build)
}

/// Saves only the plan of a run that left nothing else.
///
/// # Errors
/// If the file cannot be written.
pub fn keep_plan(
    directory: &Path,
    plan: &Plan,
    result: &SeedResult,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<String> {
    let case = case_of(directory, plan);
    fs::create_dir_all(directory_of(directory, plan))?;
    write_case(&case, plan, result, program, build)?;
    Ok(case.display().to_string())
}

/// Gives a seed that ran on another machine a case file on this one. Its other files stay where they are.
///
/// # Errors
/// If the file cannot be written.
pub fn adopt(
    directory: &Path,
    plan: &Plan,
    result: &mut SeedResult,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<()> {
    let case = keep_plan(directory, plan, result, program, build)?;
    result.artifacts.retain(|path| !Path::new(path).ends_with(CASE));
    result.artifacts.insert(0, case);
    Ok(())
}

/// Writes a case file with the [`Record`] of its run. `plan` has run with this `result`, and runs once more for that.
///
/// # Errors
/// If the file cannot be written.
pub fn write_complete_case(
    file: &Path,
    plan: &Plan,
    result: &SeedResult,
    options: &SweepOptions,
) -> io::Result<()> {
    let write = |plan| write_case(file, plan, result, &options.scenario.program, &options.build);
    write(plan)?;
    let Some((record, as_run)) =
        Record::can_hold(result).then(|| attempt::record_of(options, plan)).flatten()
    else {
        return Ok(());
    };
    write(&as_run).and_then(|()| record.write_into(file))
}

/// Writes a case file: the plan, under comments that say where it comes from and what it violated, and what `program`
/// takes from the environment.
///
/// # Errors
/// If the file cannot be written.
pub fn write_case(
    file: &Path,
    plan: &Plan,
    result: &SeedResult,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<()> {
    let mut text = String::new();
    let dirty = if build.dirty { ", with uncommitted changes" } else { "" };
    let _ = writeln!(text, "# Found at commit {}{dirty}, {} build.", comment(&build.commit), build.profile);
    for violation in result.violations.iter().take(3) {
        let _ = writeln!(text, "# {}: {}", comment(&violation.judge), comment(&violation.evidence));
    }
    if let more @ 1.. = result.violations.len().saturating_sub(3) {
        let _ = writeln!(text, "# And {more} more.");
    }
    if let Some(fault) = &result.harness_fault {
        let _ = writeln!(text, "# harness fault: {}", comment(fault));
    }
    let _ = writeln!(text, "# Replay: {}", comment(&program.replay_case_line(Path::new("THIS_FILE"), build)));
    text.extend(program.system_file.as_ref().and_then(|system| super::system_file::line(file, system)));
    fs::write(file, text + &plan.to_toml() + &Record::without_run(program).comments())
}

/// Saves plan, history, events and timeline in `directory`.
///
/// # Errors
/// If a file cannot be written.
pub fn save(
    directory: &Path,
    outcome: &Outcome,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<Vec<String>> {
    fs::create_dir_all(directory)?;
    let [case, history, events, timeline] =
        [CASE, HISTORY, EVENTS, TIMELINE].map(|name| directory.join(name));
    write_case(&case, &outcome.plan, &outcome.result, program, build)?;
    write_lines(&history, &outcome.history)?;
    write_lines(&events, event_lines(&outcome.events))?;
    fs::write(&timeline, reports::html::recording::page(&outcome.result, &outcome.recording))?;
    let (output, lines) = (directory.join(OUTPUT), output_lines(&outcome.recording));
    let output = (!lines.is_empty()).then(|| write_lines(&output, &lines).map(|()| output)).transpose()?;
    Ok([case, history, events, timeline]
        .into_iter()
        .chain(output)
        .map(|path| path.display().to_string())
        .collect())
}

fn output_lines(Recording { machines, events, .. }: &Recording) -> Vec<String> {
    let line = |event: &Event| {
        Some(format!(
            "{:11.6} {} {}",
            event.at_ns as f64 / 1e9,
            machines.get(event.machine)?,
            event.what.output()?
        ))
    };
    events.iter().filter_map(line).collect()
}

/// A control character in a comment would make the plan below it unreadable.
fn comment(text: &str) -> String {
    text.chars().map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixture::{fragile, options, staged};
    use reports::model::ViolationReport;

    /// The plan that `result` gets as its case file, read back; and the one that was written.
    fn adopted(result: &mut SeedResult) -> (Plan, Plan) {
        let (directory, options) = (tempfile::tempdir().unwrap(), options(staged("fragile", fragile)));
        let plan = options.scenario.written_plan(3).unwrap();
        adopt(directory.path(), &plan, result, &options.scenario.program, &options.build).unwrap();
        let text = fs::read_to_string(among(&result.artifacts, CASE).unwrap()).unwrap();
        (Plan::from_toml(&text).unwrap(), plan)
    }

    #[test]
    fn a_case_file_can_be_read_whatever_was_seen() {
        let evidence = "a line\r\nseed = 4\u{1b}[31m and \u{7f}".to_owned();
        let harness_fault = Some(evidence.clone());
        let violations = vec![ViolationReport { evidence, ..ViolationReport::default() }];
        let (read, written) = adopted(&mut SeedResult { violations, harness_fault, ..SeedResult::default() });
        assert_eq!(read, written);
    }

    #[test]
    fn a_seed_of_another_machine_gets_a_case_to_shrink() {
        let artifacts = vec!["elsewhere/case.toml".to_owned(), "elsewhere/events.log".to_owned()];
        let mut result = SeedResult { artifacts, ..SeedResult::default() };
        let (read, written) = adopted(&mut result);
        assert!(read == written && !read.faults.is_empty(), "{read:?}");
        assert_eq!(result.artifacts[1..], ["elsewhere/events.log"]);
    }
}
