//! JUnit XML for continuous integration: one suite a half, one case a seed, a load step, a request or a limit.
//!
//! The file agrees with the exit code: it holds a failure or an error exactly when the code is not 0.
//! So a step that was missed or invalid while the target was carried elsewhere is *skipped* with its
//! reason, and the target itself is a case of its own. Leaves out the time of the run, which JUnit
//! wants as a calendar type; it is a property instead.

mod load;

use crate::causes::{causes, likeness};
use crate::format::{inert, instant};
use crate::known::{KEEP, PASTE};
use crate::marks::Topic;
use crate::model::{Report, SeedResult, SeedVerdict, SimulationReport, StepBreakdown};
use crate::record::CaseOutcome;
use crate::verdict::{Half, HalfVerdict, Verdict};
use quick_junit::{NonSuccessKind, Property, Report as Document, TestCase, TestCaseStatus, TestSuite};
use std::collections::{HashMap, HashSet};
use std::time::Duration;
use thiserror::Error;

/// Why a report could not be written as JUnit XML.
#[derive(Debug, Error)]
#[error("cannot write JUnit XML: {0}")]
pub struct JunitError(#[from] quick_junit::SerializeError);

/// The report as JUnit XML.
pub fn to_bytes(report: &Report) -> Result<Vec<u8>, JunitError> {
    to_bytes_by_request(report, &[])
}

/// The same with a case for each request and limit.
pub fn to_bytes_by_request(report: &Report, breakdowns: &[StepBreakdown]) -> Result<Vec<u8>, JunitError> {
    let verdict = Verdict::of(report);
    let mut document = Document::new("seedstorm");
    document.set_time(wall(report.elapsed_seconds));
    if let Some(simulation) = &report.simulation {
        document.add_test_suite(simulation_suite(report, simulation, &verdict.simulation));
    }
    if let Some(load) = &report.load {
        document.add_test_suite(load::load_suite(report, load, breakdowns, &verdict.load));
    }
    if verdict.overall() == HalfVerdict::NotRun {
        let mut suite = TestSuite::new("run");
        suite.add_test_case(TestCase::new("a half was judged", error("nothing ran", "NotRun")));
        document.add_test_suite(suite);
    }
    document.test_suites.iter_mut().for_each(number_repeated_names);
    let mut bytes = Vec::new();
    document.serialize(&mut bytes)?;
    // The library only takes care of control characters.
    Ok(inert(&String::from_utf8_lossy(&bytes)).into_bytes())
}

/// GitLab keeps one case of each class and name, so that a repeat that passed would hide one that failed.
fn number_repeated_names(suite: &mut TestSuite) {
    let mut taken = HashSet::new();
    for case in &mut suite.test_cases {
        let class = case.classname.as_ref().map(|class| class.as_str().to_owned());
        let (mut name, mut number) = (case.name.as_str().to_owned(), 1);
        while !taken.insert((class.clone(), name.clone())) {
            number += 1;
            name = format!("{} ({number})", case.name.as_str());
        }
        case.name = name.into();
    }
}

fn simulation_suite(report: &Report, simulation: &SimulationReport, half: &Half) -> TestSuite {
    let mut suite = suite("simulation", report, simulation.elapsed_seconds);
    suite.add_property(Property::new("scenario", simulation.scenario.as_str()));
    let causes = causes(simulation);
    // By address: in a guided campaign, runs may share their seed.
    let mut of_cause = HashMap::new();
    for cause in &causes {
        let entry = cause.entry().map(|entry| format!("{PASTE}:\n{entry}"));
        let keep = cause.keep_command(simulation).map(|command| format!("{KEEP}:\n{command}"));
        let story = cause.story().map(|story| format!("\n{}", story.text()));
        let own = Vec::from_iter(story.into_iter().chain(cause.circumstances()).chain(keep).chain(entry));
        of_cause.insert(std::ptr::from_ref(cause.shown), own);
        let same =
            |seed| format!("Like seed {}, it fails {}.", cause.shown.seed, likeness([seed].into_iter()));
        of_cause.extend(cause.others.iter().map(|seed| (std::ptr::from_ref(*seed), vec![same(*seed)])));
    }
    for seed in &simulation.seeds {
        let cause = of_cause.remove(&std::ptr::from_ref(seed)).unwrap_or_default();
        suite.add_test_case(seed_case(&simulation.scenario, seed, cause));
    }
    suite.add_test_cases(beside_seeds(simulation));
    let remarks = simulation.remarks().into_iter().map(|remark| remark.text);
    let remarks = Vec::from_iter(simulation.ages_text().into_iter().chain(remarks));
    if !remarks.is_empty() {
        suite.set_system_out(remarks.join("\n"));
    }
    if simulation.seeds.is_empty() && half.verdict == HalfVerdict::HarnessFault {
        suite.add_test_case(TestCase::new("seeds ran", error(&half.sentence, "HarnessFault")));
    }
    if !simulation.missing_shards.is_empty() {
        suite.add_test_case(TestCase::new("every shard reported", error(&half.sentence, "HarnessFault")));
    }
    if half.verdict == HalfVerdict::Vacuous {
        let has_gaps = simulation.expected.gaps().next().is_some();
        let is_cut_short = report.interrupted || simulation.ran() < simulation.seeds_requested;
        let is_all_known = simulation.held_with(Topic::CutShort) == simulation.ran();
        let name = if simulation.record().count(CaseOutcome::Unproven) > 0
            || has_gaps
            || !simulation.record().grid.is_empty()
            || is_cut_short
            || is_all_known
        {
            "the campaign is conclusive"
        } else {
            "every fault bit"
        };
        suite.add_test_case(TestCase::new(name, error(&half.sentence, "Vacuous")));
    }
    suite
}

/// A case for each kept case and each warning.
fn beside_seeds(simulation: &SimulationReport) -> Vec<TestCase> {
    let (record, mut cases) = (simulation.record(), Vec::new());
    for kept in &record.cases {
        let mut status = match kept.outcome {
            CaseOutcome::Fails => non_success(NonSuccessKind::Failure, &kept.text(), "KeptCase"),
            CaseOutcome::Unproven => error(&kept.text(), "Vacuous"),
            CaseOutcome::Outdated | CaseOutcome::SetAside => skipped(&kept.text()),
            CaseOutcome::Fixed => TestCaseStatus::success(),
        };
        if let Some(run) = kept.telling_run() {
            status.set_description(failure_text(run, Vec::new()));
        }
        cases.push(TestCase::new(format!("kept case {}", kept.file), status));
    }
    for seen in simulation.warnings() {
        let status = match record.denies(&seen.warning) {
            true => non_success(NonSuccessKind::Failure, &seen.text(), "Warning"),
            false => skipped(&seen.text()),
        };
        cases.push(TestCase::new(format!("warning {}", seen.warning.signature), status));
    }
    cases.iter_mut().for_each(|case| _ = case.set_classname(format!("simulation.{}", simulation.scenario)));
    cases
}

fn seed_case(scenario: &str, seed: &SeedResult, of_cause: Vec<String>) -> TestCase {
    let status = match seed.verdict {
        SeedVerdict::Held if seed.is_set_aside() => {
            skipped(&format!("set aside as known: {}", seed.set_aside().join("; ")))
        }
        SeedVerdict::Held => TestCaseStatus::success(),
        SeedVerdict::Violated => {
            let first = seed.violations.first();
            let message = first.map_or("failed", |violation| violation.evidence.as_str());
            let mut status = TestCaseStatus::non_success(NonSuccessKind::Failure);
            status.set_type(first.map_or("violated", |violation| violation.judge.as_str()));
            status.set_message(message).set_description(failure_text(seed, of_cause));
            status
        }
        SeedVerdict::HarnessFault => {
            let reason = seed.harness_fault.as_deref().unwrap_or("no reason given");
            let mut status = error(reason, "HarnessFault");
            status.set_description(failure_text(seed, of_cause));
            status
        }
    };
    let mut case = TestCase::new(format!("seed {}", seed.seed), status);
    case.set_classname(format!("simulation.{scenario}")).set_time(wall(seed.wall_seconds));
    case.add_property(Property::new("event_hash", seed.event_hash.as_str()));
    case.add_property(Property::new("replay", seed.replay.as_str()));
    case
}

/// Evidence of every violation, the files, the story and what else is known of the cause, and the way back.
fn failure_text(seed: &SeedResult, of_cause: Vec<String>) -> String {
    let mut lines = Vec::new();
    for violation in &seed.violations {
        let at = violation.at_seconds.map(|at| format!(" at {}", instant(at))).unwrap_or_default();
        lines.push(format!("{}{at}: {}", violation.judge, violation.evidence));
    }
    lines.extend(seed.harness_fault.iter().map(|reason| format!("harness fault: {reason}")));
    lines.extend(seed.artifacts.iter().map(|path| format!("saved: {path}")));
    lines.extend(seed.smallest.iter().map(|case| format!("{}: {}", case.text(), case.replay)));
    lines.extend(of_cause);
    lines.push(format!("replay: {}", seed.replay));
    lines.join("\n")
}

fn suite(name: &str, report: &Report, seconds: f64) -> TestSuite {
    let mut suite = TestSuite::new(name);
    suite.set_time(wall(seconds));
    suite.add_property(Property::new("commit", report.build.commit.as_str()));
    suite.add_property(Property::new("started_at", report.started_at.as_str()));
    suite
}

fn error(message: &str, kind: &str) -> TestCaseStatus {
    non_success(NonSuccessKind::Error, message, kind)
}

fn non_success(kind: NonSuccessKind, message: &str, type_name: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::non_success(kind);
    status.set_message(message).set_type(type_name);
    status
}

fn skipped(message: &str) -> TestCaseStatus {
    let mut status = TestCaseStatus::skipped();
    status.set_message(message);
    status
}

/// A length of time as JUnit takes it; what is not one counts as nothing.
fn wall(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}

#[cfg(test)]
mod tests;
