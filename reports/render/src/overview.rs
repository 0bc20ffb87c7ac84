//! What every form lists right below the verdict: the causes, the kept cases and the warnings.

use crate::causes::causes;
use crate::model::SimulationReport;
use crate::record::CaseOutcome;
use crate::verdict::HalfVerdict;

/// A line of that list.
pub(crate) struct Item {
    pub text: String,
    /// What it amounts to by itself; `None` for a warning that fails nothing.
    pub verdict: Option<HalfVerdict>,
    /// The seed whose failure is spelled out further down.
    pub seed: Option<u64>,
    /// For what is not spelled out: the evidence, and the command that shows it again.
    pub evidence: Option<String>,
    pub replay: Option<String>,
}

pub(crate) fn overview(simulation: &SimulationReport) -> Vec<Item> {
    let (record, mut items) = (simulation.record(), Vec::new());
    let item = |text, verdict| Item { text, verdict, seed: None, evidence: None, replay: None };
    for (number, cause) in (1..).zip(causes(simulation)) {
        let Some(title) = cause.title() else { continue };
        let text = format!("cause {number}: {title} ({})", cause.seeds_text());
        items.push(Item { seed: Some(cause.shown.seed), ..item(text, Some(HalfVerdict::Violated)) });
    }
    for case in &record.cases {
        let verdict = match case.outcome {
            CaseOutcome::Fails => HalfVerdict::Violated,
            CaseOutcome::Unproven => HalfVerdict::Vacuous,
            CaseOutcome::Outdated => continue,
            CaseOutcome::SetAside => HalfVerdict::NotRun,
            CaseOutcome::Fixed => HalfVerdict::Held,
        };
        let run = case.telling_run();
        let evidence =
            run.and_then(|run| run.violations.first()).map(|it| format!("{}: {}", it.judge, it.evidence));
        items.push(Item {
            evidence,
            replay: run.map(|run| run.replay.clone()),
            ..item(case.text(), Some(verdict))
        });
    }
    for seen in simulation.warnings() {
        let (text, replay) = (format!("warning {}", seen.text()), seen.seed.map(|seed| seed.replay.clone()));
        items.push(Item { replay, ..item(text, record.denies_warnings.then_some(HalfVerdict::Violated)) });
    }
    items.iter_mut().for_each(|item| drop(item.replay.take_if(|command| command.is_empty())));
    items
}
