//! What every form lists right below the verdict: the causes, the kept cases, and the warnings unless a digest has them.

use crate::causes::causes;
use crate::model::{SeedResult, SimulationReport};
use crate::record::{CaseOutcome, Signature};
use crate::totals::failing;
use crate::verdict::HalfVerdict;
use std::collections::{BTreeMap, BTreeSet};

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
        let damage = cause.shown.damage();
        let text = match &damage {
            Some(it) => {
                format!("cause {number}{}: {}", if it.is_minor() { " (minor)" } else { "" }, it.headline)
            }
            None => format!("cause {number}: {title} ({})", cause.seeds_text()),
        };
        let evidence = damage.and_then(|it| it.line().map(|line| format!("at {line}")));
        items.push(Item {
            seed: Some(cause.shown.seed),
            evidence,
            ..item(text, Some(HalfVerdict::Violated))
        });
    }
    for (signature, seed) in overshadowed(simulation) {
        let text = format!("also found, after another violation: {signature} (seed {})", seed.seed);
        items.push(item(text, Some(HalfVerdict::Violated)));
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
        let evidence = run
            .and_then(|run| run.violations.first())
            .map(|it| format!("{}: {}", it.judge, it.evidence.lines().next().unwrap_or_default()));
        items.push(Item {
            evidence,
            replay: run.map(|run| run.replay.clone()),
            ..item(case.text(), Some(verdict))
        });
    }
    for seen in if simulation.digest().is_some() { Vec::new() } else { simulation.warnings() } {
        let (text, replay) = (format!("warning {}", seen.text()), seen.seed.map(|seed| seed.replay.clone()));
        items.push(Item {
            replay,
            ..item(text, record.denies(&seen.warning).then_some(HalfVerdict::Violated))
        });
    }
    items.iter_mut().for_each(|item| drop(item.replay.take_if(|command| command.is_empty())));
    items
}

/// A seed counts under the cause of its first violation. These come first in none. One bug often fails several
/// checkers, so one of the two has to be the end of a program.
pub(crate) fn overshadowed(simulation: &SimulationReport) -> BTreeMap<Signature, &SeedResult> {
    let (mut firsts, mut later) = (BTreeSet::new(), BTreeMap::new());
    for seed in failing(simulation).into_iter().rev() {
        let record = seed.record();
        let mut signatures = record.violations().map(|it| it.signature.clone());
        let Some(first) = signatures.next() else { continue };
        later.extend(signatures.filter(|it| it.is_exact() || first.is_exact()).map(|it| (it, seed)));
        firsts.insert(first);
    }
    later.retain(|signature, _| !firsts.contains(signature));
    later
}
