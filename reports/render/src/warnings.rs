//! The warnings of a campaign, each once.

use crate::format::plural;
use crate::marks::Topic;
use crate::model::{SeedResult, SimulationReport};
use crate::record::{CaseOutcome, Signature, Warning};
use std::collections::BTreeSet;

/// A warning, and the runs that have it.
pub(crate) struct Seen<'a> {
    pub warning: Warning,
    pub runs: u64,
    /// The first of them; `None` if it is about the whole campaign.
    pub seed: Option<&'a SeedResult>,
}

impl Seen<'_> {
    pub(crate) fn text(&self) -> String {
        let Warning { signature, text } = &self.warning;
        let runs = self.seed.map(|it| match self.runs - 1 {
            0 => format!(" in seed {}", it.seed),
            more => format!(" in seed {} and {}", it.seed, plural(more, "more run")),
        });
        format!("{}{}: {text}", signature.checker, runs.unwrap_or_default())
    }
}

impl SimulationReport {
    pub(crate) fn warnings(&self) -> Vec<Seen<'_>> {
        let of_seeds = self.runs_with(Topic::Warning, |_| true).into_iter().filter_map(|(name, runs)| {
            let seed = self.seeds.iter().find(|seed| seed.marks(Topic::Warning).any(|it| it == name))?;
            let warning = seed.record().warnings.into_iter().find(|it| it.signature.to_string() == name)?;
            Some(Seen { warning, runs, seed: Some(seed) })
        });
        let (mut all, record) = (Vec::from_iter(of_seeds), self.record());
        let mut seen = BTreeSet::from_iter(all.iter().map(|it| it.warning.signature.clone()));
        let mut others = record.warnings;
        for case in record.cases {
            let outdated = || Warning { signature: Signature::of("outdated-case"), text: case.text() };
            others.extend((case.outcome == CaseOutcome::Outdated).then(outdated));
            let own = case.result.iter().flat_map(|it| it.record().warnings);
            let new = own.filter(|it| seen.insert(it.signature.clone()));
            others.extend(new.map(|it| Warning { text: format!("{} ({})", it.text, case.file), ..it }));
        }
        all.extend(others.into_iter().map(|warning| Seen { warning, runs: 0, seed: None }));
        all
    }
}
