//! `--cases` and `--nearby`, for the campaigns that run kept cases before their seeds.

use crate::cases;
use clap::Args;
use reports::model::Report;
use reports::record::{CaseOutcome, KeptCase};
use seedstorm::campaign::SweepOptions;
use seedstorm::campaign::kept::NEARBY;
use std::path::PathBuf;
use std::time::Instant;

#[derive(Args)]
pub(super) struct Kept {
    /// Runs the cases in this directory first, as regression tests.
    #[arg(long, value_name = "DIR")]
    cases: Option<PathBuf>,
    /// Runs near a kept case that must pass too, before it counts as fixed.
    #[arg(long, value_name = "RUNS", default_value_t = NEARBY)]
    pub(super) nearby: u64,
}

impl Kept {
    /// Runs the cases of the directory, or a shard's share of them. With `fail_fast`, a failure leaves the rest unproven.
    /// The seeds get what is left of the time.
    pub(super) fn run(&self, options: &mut SweepOptions, fail_fast: bool) -> anyhow::Result<Vec<KeptCase>> {
        let Some(directory) = &self.cases else { return Ok(Vec::new()) };
        let all = cases::read_all(directory, &options.scenario.program)?;
        let (first, step) = options.shard.map_or((1, 1), |shard| (shard.number as usize, shard.of as usize));
        let (mut kept, began) = (Vec::new(), Instant::now());
        for (number, case) in (1..).zip(&all).skip(first - 1).step_by(step) {
            let mut ran = if fail_fast && has_failure(&kept) {
                let (file, reason) = (case.file.display().to_string(), "--fail-fast left it out".to_owned());
                KeptCase { file, outcome: CaseOutcome::Unproven, reason, result: None }
            } else {
                cases::run(&cases::their_share(options, began), case, number, self.nearby)
            };
            // A renamed machine must not switch a committed test off.
            if ran.outcome == CaseOutcome::Outdated {
                ran.outcome = CaseOutcome::Unproven;
            }
            kept.push(ran);
        }
        *options = cases::rest_of(options, began);
        Ok(kept)
    }

    /// Adds what came of them to a report.
    pub(super) fn add_to(&self, report: &mut Report, cases: Vec<KeptCase>) {
        let Some(simulation) = &mut report.simulation else { return };
        let directory = self.cases.as_ref().map(|directory| directory.display().to_string());
        let is_empty = cases.is_empty() && simulation.shard.is_none_or(|shard| shard.number == 1);
        if let Some(directory) = directory.as_ref().filter(|_| is_empty) {
            simulation
                .expected
                .add_note(&format!("No kept case was run, since {directory} has no .toml file."));
        }
        simulation.amend(|record| (record.cases, record.cases_directory) = (cases, directory));
    }
}

pub(super) fn has_failure(cases: &[KeptCase]) -> bool {
    cases.iter().any(|case| case.outcome == CaseOutcome::Fails)
}
