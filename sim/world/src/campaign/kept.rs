//! A kept case as a regression test. `--cases`, a campaign's state, `replay` and bisection all ask [`retest`].
//!
//! That a case passes proves little after a rebuild. It is fixed only if each of its faults was met or waits for something
//! that is gone, and a [search nearby](super::renew) has found nothing.

use super::attempt::{is_over, run_next};
use super::failure_files::{self, CASE};
use super::record::{Record, RecordError, has_met};
use super::renew::{Fate, Search, is_harmless};
use super::story::story_of;
use super::task::slot;
use super::{SweepOptions, Task, system_file};
use crate::plan::Kind;
use crate::scenario::Program;
use crate::stackless::from_any_stack;
use crate::{Plan, PlanError};
use reports::model::{SeedResult, SeedVerdict};
use reports::record::{CaseOutcome, Excuse, KeptCase};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::Instant;

/// The runs near a case that passes, unless the user asks for another number.
pub const NEARBY: u64 = 64;

const NO_TIME: &str = "the time was up; raise --for, or lower --nearby";

/// A case file that has been read.
#[derive(Clone, Debug)]
pub struct Case {
    /// Where it is.
    pub file: PathBuf,
    /// Its plan.
    pub plan: Plan,
    /// Its recorded run.
    pub record: Record,
    /// The checker that it has failed, if it says so.
    pub checker: Option<String>,
    system_file: Option<PathBuf>,
}

/// A file is no case.
#[derive(Debug, thiserror::Error)]
pub enum CaseError {
    /// Its plan cannot be read.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// Its record cannot.
    #[error(transparent)]
    Record(#[from] RecordError),
}

impl Case {
    /// The one in `text`, the contents of `file`.
    ///
    /// # Errors
    /// If it is none.
    pub fn parse(file: &Path, text: &str) -> Result<Self, CaseError> {
        let (plan, record) = (Plan::from_toml(text)?, Record::in_case(text)?);
        let checker = record.violated().or_else(|| commented_checker(text)).map(str::to_owned);
        Ok(Case {
            file: file.to_owned(),
            plan,
            record,
            checker,
            system_file: system_file::named_in(file, text),
        })
    }

    /// Whether a run of it that has passed may only have missed its failure. Whoever edits a plan wants to know what that
    /// plan does, unless it aims at the stacks of another build.
    pub fn may_have_missed(&self, passed: &SeedResult) -> bool {
        let faults = self.plan.faults.iter().enumerate();
        let mut at_stacks = faults.filter(|(_, fault)| from_any_stack(fault).is_some()).peekable();
        let is_astray =
            at_stacks.peek().is_some() && !at_stacks.any(|(place, it)| has_met(passed, place, it));
        self.record.violated().is_some() && (self.record.is_of(&self.plan) || is_astray)
    }

    /// The command that runs it as `options` do, although it may name another system file and other variables.
    fn replay_line(&self, options: &SweepOptions) -> String {
        let mut program = options.scenario.program.clone();
        let Program { system_file, surroundings, case_flags, .. } = &mut program;
        if case_flags.is_empty() {
            let real = |file: &PathBuf| file.canonicalize().ok();
            let other = system_file.iter().filter(|it| self.system_file.as_ref().and_then(real) != real(it));
            case_flags.extend(other.flat_map(|file| ["--file".to_owned(), file.display().to_string()]));
            let differences = self.record.other_variables(surroundings.as_ref());
            case_flags.extend(differences.first().map(|_| "--current-env".to_owned()));
        }
        program.replay_case_line(&self.file, &options.build)
    }
}

/// A case of the first release has its violation only in its second line: `# lost-write: …`.
fn commented_checker(text: &str) -> Option<&str> {
    let second = text.lines().nth(1).filter(|_| text.starts_with("# Found "))?;
    let (name, _) = second.strip_prefix("# ")?.split_once(": ")?;
    (!["Replay", "harness fault"].contains(&name)).then_some(name)
}

/// Runs a case, and up to `nearby` plans near it if it passes. One of those that fails leaves its files as a seed does.
/// Calls `tried` after each run.
pub fn retest(options: &SweepOptions, case: &Case, nearby: u64, tried: impl Fn()) -> KeptCase {
    let file = case.file.display().to_string();
    let scenario = match options.scenario.program.select_for(&case.plan) {
        Ok(scenario) => scenario,
        Err(error) => {
            let reason = format!("it does not fit the system, so edit or delete it: {error}");
            return KeptCase { file, outcome: CaseOutcome::Outdated, reason, result: None };
        }
    };
    // Such a case has only stopped the harness, and other seeds are not near it.
    let nearby = if case.checker.is_none() && case.plan.faults.is_empty() { 0 } else { nearby };
    let options = &SweepOptions { scenario, seeds: nearby.saturating_add(1), ..options.clone() };
    let Some((outcome, mut reason, result)) = examine(options, case, &tried) else {
        return KeptCase {
            file,
            outcome: CaseOutcome::Unproven,
            reason: if options.cancel.load(Ordering::Relaxed) { "it was interrupted" } else { NO_TIME }
                .into(),
            result: None,
        };
    };
    let differences = case.record.other_variables(options.scenario.program.surroundings.as_ref());
    reason.extend(differences.iter().map(|difference| format!("; {difference}")));
    KeptCase { file, outcome, reason, result: Some(result) }
}

/// `None` if it was cancelled, or the time is up.
fn examine(
    options: &SweepOptions,
    case: &Case,
    tried: &dyn Fn(),
) -> Option<(CaseOutcome, String, SeedResult)> {
    let began = Instant::now();
    let mut search = Search::new(options, &case.plan, case.checker.as_deref(), tried);
    search.signature = case.record.signature().map(|it| it.of_one_run());
    let own = SeedResult { replay: case.replay_line(options), ..search.run_the_case()? };
    if own.verdict == SeedVerdict::Violated {
        return Some((
            CaseOutcome::Fails,
            format!("it {}", violates(case, &own)),
            told(options, &case.plan, own),
        ));
    }
    if let Some(obstacle) = own.record().no_result {
        let summary = obstacle.reason.lines().next().unwrap_or_default();
        return Some((CaseOutcome::Unproven, format!("its run has no verdict: {summary}"), own));
    }
    let record = own.record();
    // The name of a check begins with that of its workload, if the file has several.
    let lacks = |check: &&str| record.checks.iter().all(|it| !it.checker.ends_with(check));
    if let Some(check) = case.record.check().filter(lacks).filter(|_| record.cut_short.is_none()) {
        let reason =
            format!("`{check}` has found its failure, and no longer runs: restore that, or delete the case");
        return Some((CaseOutcome::Unproven, reason, own));
    }
    let is_its_own = record.findings.iter().any(|it| Some(&it.signature) == search.signature.as_ref());
    if search.excuse.is_none() || !is_its_own {
        search.run_nearby();
    }
    let Some((plan, found)) = search.renewal.found.iter().chain(search.renewal.other_cases.values()).next()
    else {
        let (outcome, reason) = weigh(case, &search);
        let is_whole = search.renewal.tries >= options.seeds || !is_over(options, began);
        return (is_whole && !options.cancel.load(Ordering::Relaxed)).then_some((outcome, reason, own));
    };
    let replay = format!("{} --nearby {}", own.replay, options.seeds - 1);
    let task = || Task { replay: replay.clone(), ..Task::of_seed(options, plan.clone(), false) };
    let again = run_next(options, Instant::now(), &mut slot(options), task);
    let mut result = again.map_or_else(|| SeedResult { replay, ..found.clone() }, |it| it.result);
    if result.verdict != SeedVerdict::Violated {
        return Some((CaseOutcome::Unproven, "a plan near it has failed, but not again".into(), result));
    }
    if let Some(saved) = failure_files::among(&result.artifacts, CASE) {
        result.replay = options.scenario.program.replay_case_line(saved, &options.build);
    }
    let reason = format!("its own run passes, but a plan near it {}", violates(case, &result));
    Some((CaseOutcome::Fails, reason, told(options, plan, result)))
}

fn told(options: &SweepOptions, plan: &Plan, mut result: SeedResult) -> SeedResult {
    result.story().or_else(|| story_of(options, plan)).iter().for_each(|story| result.set_story(story));
    result
}

fn violates(case: &Case, result: &SeedResult) -> String {
    let mut checkers = result.violations.iter().map(|found| found.judge.as_str());
    let first = checkers.clone().next().unwrap_or_default();
    match &case.checker {
        Some(own) if checkers.any(|it| it == own) => format!("violates {own}"),
        Some(own) => format!("violates {first}, where it was kept for {own}"),
        None => format!("violates {first}"),
    }
}

/// What a search that has found nothing proves.
fn weigh(case: &Case, search: &Search<'_>) -> (CaseOutcome, String) {
    if let Some(excuse) = &search.excuse {
        let reason = match excuse {
            Excuse::Known { entries } => format!("what it finds is known: {}", entries.join(", ")),
            other => format!("what it finds does not count, because {other}"),
        };
        return (CaseOutcome::SetAside, reason);
    }
    let (nearby, lost) = (search.renewal.tries - 1, search.renewal.tries - search.passes);
    if lost >= search.passes {
        return (
            CaseOutcome::Unproven,
            format!("{lost} of its {} runs ended before their checks", nearby + 1),
        );
    }
    let (mut clauses, mut met) = (Vec::new(), 0);
    for (place, (fault, fate)) in search.plan.faults.iter().zip(&search.fates).enumerate() {
        let is_idle = case.record.has_missed(&case.plan, place) || is_harmless(fault);
        let moment = from_any_stack(fault).as_ref().unwrap_or(fault).when();
        let moment = moment.map_or_else(|| format!("{} ms", fault.at_ms), |when| when.nth(1).to_string());
        match fate {
            Fate::Met => met += 1,
            _ if is_idle => {}
            Fate::Gone => clauses.push(format!("{moment} is gone")),
            Fate::Missed if case.plan.is_a_trial() => {
                return (CaseOutcome::Unproven, "the flow has no such step, or it has no injection point: edit the case's `step`, `other` and `how`".into());
            }
            Fate::Missed if fault.kind.kind() == Kind::Operation => {
                return (
                    CaseOutcome::Unproven,
                    format!("its operation at {moment} has succeeded in no run: mend that"),
                );
            }
            Fate::Missed => {
                let (kind, advice) = (fault.kind.name(), "raise --nearby, or edit the case");
                return (CaseOutcome::Unproven, format!("no run has met its {kind} at {moment}: {advice}"));
            }
        }
    }
    clauses.push(match met {
        0 => "it passes".to_owned(),
        1 => "it passes although its fault was injected".to_owned(),
        _ => format!("it passes although {met} faults were injected"),
    });
    clauses.push(match (nearby, lost) {
        (0, _) => "and nothing near it was tried".to_owned(),
        (1, 0) => "and the one run near it passes".to_owned(),
        (_, 0) => format!("and none of {nearby} runs near it fails"),
        _ => format!("and none of {nearby} runs near it fails, though {lost} ended before their checks"),
    });
    (CaseOutcome::Fixed, clauses.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_older_case_names_its_checker_in_a_comment() {
        assert_eq!(commented_checker("# Found at abc.\n# lost-write: 3 of 9: gone\n"), Some("lost-write"));
        for text in [
            "# Found at abc.\n# Replay: storm",
            "# Found at abc.\n# harness fault: stuck",
            "# Mine.\n# Note: x",
        ] {
            assert_eq!(commented_checker(text), None);
        }
    }
}
