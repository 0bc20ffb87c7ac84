//! What is to be looked at, and where: for forms that point into the sources.
//!
//! A violation points at the mark, the panic or the judge that speaks, and else at the case file that replays it. A
//! state that a large campaign never reached points at its mark.

use crate::by_request::{decisive, found_text};
use crate::causes::{Cause, causes};
use crate::format::clip;
use crate::model::{CodePlace, LoadReport, SeedResult, SeedVerdict, SimulationReport, StepBreakdown};
use crate::record::{CaseOutcome, Damage, Warning};
use crate::totals::Campaign;
use crate::verdict::{Half, HalfVerdict};

/// What is found by no judge has these names.
const HARNESS_FAULT: &str = "harness-fault";
pub(crate) const NEVER_REACHED: &str = "never-reached";

/// Letters of an evidence where others bound the size of a file; `report.json` has all of it.
pub(crate) const MOST_LETTERS: usize = 2_000;

/// One thing to look at.
pub(crate) struct Located<'a> {
    /// The judge, or what stands for it.
    pub rule: String,
    /// It fails nothing.
    pub is_warning: bool,
    /// What it is known by from one campaign to the next.
    pub signature: Option<String>,
    /// In the words of who found it, as far as there is room for them.
    pub text: String,
    /// `None` if nothing was saved.
    pub place: Option<CodePlace>,
    /// The seed that shows it; `None` for what no seed shows.
    pub seed: Option<&'a SeedResult>,
}

impl Located<'_> {
    fn error(rule: &str, text: &str, place: Option<CodePlace>) -> Self {
        let (rule, text) = (rule.to_owned(), clip(text, MOST_LETTERS));
        Located { rule, is_warning: false, signature: None, text, place, seed: None }
    }
}

/// Everything, in the order in which it matters, each with the number of its cause.
pub(crate) fn located(simulation: &SimulationReport) -> Vec<(Option<usize>, Located<'_>)> {
    let mut found = Vec::new();
    for (number, cause) in causes(simulation).into_iter().enumerate() {
        let all = of_shown(&cause).into_iter().chain(cause.others.into_iter().flat_map(of_seed));
        found.extend(all.map(|finding| (Some(number), finding)));
    }
    found.extend(beside_causes(simulation).into_iter().map(|finding| (None, finding)));
    found
}

/// The findings of the seed that stands for a cause. The first says what that needed.
fn of_shown<'a>(cause: &Cause<'a>) -> Vec<Located<'a>> {
    let mut found = of_seed(cause.shown);
    if let Some((first, needs)) = found.first_mut().zip(cause.needs_text()) {
        first.text += &format!("\n{needs}");
    }
    found
}

/// The same with one entry per cause: the first finding of the seed that stands for it.
pub(crate) fn by_cause(simulation: &SimulationReport) -> Vec<Located<'_>> {
    let firsts = causes(simulation).into_iter().filter_map(|cause| {
        let mut first = of_shown(&cause).into_iter().next()?;
        first.text.extend(cause.others_text(10).map(|others| format!("\n{others}.")));
        Some(Located { signature: cause.title(), ..first })
    });
    let later = crate::overview::overshadowed(simulation).into_iter().filter_map(|(signature, seed)| {
        let place = seed.record().violations().position(|it| it.signature == signature)?;
        Some(Located { signature: Some(signature.to_string()), ..of_seed(seed).into_iter().nth(place)? })
    });
    firsts.chain(later).chain(beside_causes(simulation)).collect()
}

/// What a load says about the service: why it has failed, and its warnings.
pub(crate) fn of_load(load: &LoadReport, breakdowns: &[StepBreakdown], half: &Half) -> Vec<Located<'static>> {
    let warnings = load.judged.warnings().into_iter().map(|Warning { signature, text }| Located {
        is_warning: true,
        signature: Some(signature.to_string()),
        ..Located::error(&signature.checker, &text, None)
    });
    of_failed_load(load, breakdowns, half).into_iter().chain(warnings).collect()
}

/// Its verdict, and the limits and requests behind a miss.
fn of_failed_load(load: &LoadReport, breakdowns: &[StepBreakdown], half: &Half) -> Vec<Located<'static>> {
    let rule = match half.verdict {
        HalfVerdict::Violated => "load-consistency",
        HalfVerdict::LoadMissed => "load-target",
        HalfVerdict::LoadWorse => "load-baseline",
        _ => return Vec::new(),
    };
    let mut found = vec![(rule, half.sentence.clone())];
    if let Some(view) = decisive(load, breakdowns).filter(|_| half.verdict == HalfVerdict::LoadMissed) {
        let at = view.pace();
        for limit in view.limits().iter().filter(|limit| !limit.held) {
            found.push(("load-limit", format!("{} is breached at {at}: {}.", limit.text, found_text(limit))));
        }
        for failed in view.failures() {
            found.push(("load-errors", format!("At {at}: {}.", view.failure_text(&failed))));
        }
    }
    found.into_iter().map(|(rule, text)| Located::error(rule, &text, None)).collect()
}

/// Kept cases, warnings, and coverage points that were never reached.
fn beside_causes(simulation: &SimulationReport) -> Vec<Located<'_>> {
    let (record, mut found) = (simulation.record(), Vec::new());
    for case in record.cases.iter().filter(|case| case.outcome <= CaseOutcome::Unproven) {
        let first = case.telling_run().and_then(|run| run.violations.first());
        let details =
            first.map(|it| &it.evidence).into_iter().chain(case.telling_run().map(|run| &run.replay));
        let text = details.fold(case.text(), |text, line| text + "\n" + line);
        let place = CodePlace { file: case.file.clone(), line: 1 };
        found.push(Located::error(first.map_or("kept-case", |it| &it.judge), &text, Some(place)));
    }
    for seen in simulation.warnings() {
        let (signature, is_warning) = (&seen.warning.signature, !record.denies(&seen.warning));
        let error = Located::error(&signature.checker, &seen.text(), None);
        found.push(Located { is_warning, signature: Some(signature.to_string()), seed: seen.seed, ..error });
    }
    let expected = &simulation.expected;
    for state in Campaign::of(simulation).missing.counted().states {
        let text = format!("No seed reached this coverage point: {state}");
        let place = expected.places.get(&state).cloned();
        found.push(Located { is_warning: true, ..Located::error(NEVER_REACHED, &text, place) });
    }
    found
}

fn of_seed(seed: &SeedResult) -> Vec<Located<'_>> {
    let saved = || {
        let case = seed.artifacts.iter().find(|path| path.ends_with(".toml"))?;
        Some(CodePlace { file: case.clone(), line: 1 })
    };
    if seed.verdict == SeedVerdict::HarnessFault {
        let text = seed.harness_fault.as_deref().unwrap_or("no reason given");
        return vec![Located { seed: Some(seed), ..Located::error(HARNESS_FAULT, text, saved()) }];
    }
    // The fix must not be cut off, and the statements make no sense in a proportional font.
    let brief = seed.damage().map(|it| Damage { statements: Vec::new(), ..it }.to_string());
    let violations = seed.violations.iter().enumerate().map(|(place, it)| Located {
        seed: Some(seed),
        ..Located::error(
            &it.judge,
            brief.as_ref().filter(|_| place == 0).unwrap_or(&it.evidence),
            it.place.clone().or_else(saved),
        )
    });
    violations.collect()
}
