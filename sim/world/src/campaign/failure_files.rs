//! What a failing seed leaves behind: its plan as a case file, the history, every event, and the timeline.

use super::order::Wish;
use super::record::Record;
use super::story::{Told, facts_of};
use super::{SweepOptions, Task, attempt};
use crate::Plan;
use crate::artifacts::write_lines;
use crate::scenario::{Outcome, Program};
use reports::model::{BuildInfo, SeedResult};
use reports::record::Origin;
use reports::recording::{Event, Recording};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The name of a case file.
pub const CASE: &str = "case.toml";
/// Beside it, the smallest plan that fails the same way.
pub const SMALLEST: &str = "smallest.toml";
/// Beside it, a plan that has failed the same check with other faults.
pub const ANOTHER: &str = "another.toml";
/// Beside it, the operations of clients.
pub const HISTORY: &str = "history.jsonl";
/// Beside it, every event.
pub const EVENTS: &str = "events.log";
/// Beside it, what stock programs have printed, if anything.
pub const OUTPUT: &str = "output.log";
/// Beside it, the timeline.
pub const TIMELINE: &str = "timeline.html";
/// The files that show a run. Beside a smallest plan, they are of that.
pub(super) const OF_THE_RUN: [&str; 4] = [HISTORY, EVENTS, TIMELINE, OUTPUT];

/// If this variable is set, a run also leaves what its story is made of: its facts, those of its twin, and the place of
/// the fault that the twin lacks.
const KEEP_FACTS: &str = "SEEDSTORM_FACTS";
const FACTS: [&str; 3] = ["facts.bin", "twin.bin", "twin.txt"];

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
    keep_told(directory, &Told::alone(outcome.clone(), program), program, build)
}

pub(super) fn keep_told(
    directory: &Path,
    told: &Told,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<Vec<String>> {
    let directory = directory_of(directory, &told.outcome.plan);
    // Those of an earlier campaign would pass for this one's. Usually there are none.
    for stale in [SMALLEST, ANOTHER, "smallest.html", "explained.toml", "explained.html"] {
        let _ = fs::remove_file(directory.join(stale));
    }
    save_told(&directory, told, program, build)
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
    write_recorded_case(file, plan, result, options, None).map(drop)
}

/// The same, where that run also grants a wish, unless its events exceed the limits. Gives its result.
pub(super) fn write_recorded_case(
    file: &Path,
    plan: &Plan,
    result: &SeedResult,
    options: &SweepOptions,
    wish: Option<Wish>,
) -> io::Result<Option<SeedResult>> {
    let (program, build) = (&options.scenario.program, &options.build);
    let write = |plan| write_case(file, plan, result, program, build);
    write(plan)?;
    if !Record::can_hold(result) {
        return Ok(None);
    }
    let task = Task { replay: program.replay_case_line(file, build), ..Task::bare(options, plan.clone()) };
    let run = |wish| attempt::record_of(options, task.clone(), result, wish);
    let granted = wish.and_then(|wish| run(Some(wish))).filter(|answer| Record::can_hold(&answer.result));
    let Some(answer) = granted.or_else(|| run(None)) else { return Ok(None) };
    if let Some((record, as_run)) = answer.record.as_ref().zip(answer.plan.as_ref()) {
        write(as_run).and_then(|()| record.write_into(file))?;
    }
    Ok(Some(answer.result))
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
    let origin = match build.system_file_hash() {
        Some(hash) => format!("with the system file of hash {hash}"),
        None => format!("at commit {}{dirty}", build.commit),
    };
    let _ = writeln!(text, "# Found {}, {} build.", comment(&origin), build.profile);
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

/// Names the techniques of a seed in its result and in its case files. The worker that has run it knows only its plan.
pub(super) fn attribute(result: &mut SeedResult, origin: Option<Origin>) {
    let Some(origin) = origin else { return };
    for file in [CASE, SMALLEST].into_iter().filter_map(|name| among(&result.artifacts, name)) {
        if let Some(mut record) = fs::read_to_string(file).ok().and_then(|text| Record::in_case(&text).ok()) {
            record.origin = Some(origin.clone());
            // The case replays without it.
            let _ = record.write_into(file);
        }
    }
    result.amend(|record| record.origin = Some(origin));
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
    save_told(directory, &Told::alone(outcome.clone(), program), program, build)
}

pub(super) fn save_told(
    directory: &Path,
    told: &Told,
    program: &Program,
    build: &BuildInfo,
) -> io::Result<Vec<String>> {
    fs::create_dir_all(directory)?;
    let case = directory.join(CASE);
    write_case(&case, &told.outcome.plan, &told.outcome.result, program, build)?;
    Ok([vec![case.display().to_string()], save_run(directory, told, program)?].concat())
}

/// Saves the files that show a run, in place of those of another.
pub(super) fn save_run(directory: &Path, told: &Told, program: &Program) -> io::Result<Vec<String>> {
    // What may exceed a limit comes before anything is removed.
    let (outcome, page) = (&told.outcome, told.page());
    for stale in OF_THE_RUN.iter().chain(&FACTS) {
        let _ = fs::remove_file(directory.join(stale));
    }
    let files = OF_THE_RUN.map(|name| directory.join(name));
    let [history, events, timeline, output] = &files;
    if program.payloads {
        write_lines(history, &outcome.history)?;
    }
    write_lines(events, outcome.named_event_lines())?;
    fs::write(timeline, page)?;
    let lines = output_lines(&outcome.recording);
    if !lines.is_empty() {
        write_lines(output, &lines)?;
    }
    if program.payloads && std::env::var_os(KEEP_FACTS).is_some() {
        let [run, twin, lacking] = FACTS.map(|name| directory.join(name));
        fs::write(run, facts_of(outcome).to_bytes())?;
        if let Some((facts, fault)) = &told.twin {
            fs::write(twin, facts.to_bytes()).and(fs::write(lacking, fault.to_string()))?;
        }
    }
    Ok(files.iter().filter(|path| path.is_file()).map(|path| path.display().to_string()).collect())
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
