//! `seedstorm test`: the main job, with the flags of `sweep` as well.

use super::job::Job;
use super::kept::{Kept, has_failure};
use super::seeds::shard;
use super::sweep::cut;
use super::trials::Trials;
use super::unreached::Measurement;
use super::warnings::Warnings;
use crate::job::{JobOptions, simulate_until, swept_in};
use crate::report_files::{finish_after, prepare};
use clap::Args;
use reports::model::{Report, SeedVerdict};
use reports::verdict::Verdict;
use seedstorm::campaign::Wishes;
use seedstorm::scenario::Program;
use std::path::PathBuf;
use std::time::Duration;

/// The flags of `seedstorm test`.
#[derive(Args)]
pub struct Test<const FILE: bool> {
    #[command(flatten)]
    job: Job<FILE>,
    /// Runs for this long, instead of for a number of seeds.
    #[arg(long = "for", value_name = "TIME", value_parser = humantime::parse_duration, conflicts_with = "seeds")]
    lasts: Option<Duration>,
    /// Only a part of the seeds: 2/8 is the second of eight. `merge` puts the reports together.
    #[arg(long, value_parser = shard)]
    shard: Option<(usize, usize)>,
    /// Stops at the first case or seed that fails.
    #[arg(long, conflicts_with = "shard")]
    fail_fast: bool,
    /// Lists the functions that no run has reached, in unreached.txt beside the report.
    #[arg(long, conflicts_with = "shard")]
    coverage: bool,
    #[command(flatten)]
    kept: Kept,
    #[command(flatten)]
    warnings: Warnings,
    #[command(flatten)]
    trials: Trials<FILE>,
}

impl<const FILE: bool> Test<FILE> {
    /// Runs the campaign, writes its report, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage, or a directory that cannot be written.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        Ok(self.run_to_its_report(program)?.0)
    }

    /// The same, with the report and its directory.
    #[doc(hidden)]
    pub fn run_to_its_report(self, program: &Program) -> anyhow::Result<(u8, Report, PathBuf)> {
        let is_open = self.lasts.is_none() && !self.job.seeds.are_counted();
        let JobOptions { mut sweep, shrink, out, baseline, score, cancel } = self.job.options(program)?;
        (sweep.lasts, sweep.cancel) = (self.lasts, cancel.clone().flag());
        let wishes = Wishes {
            ends_with_the_sweep: is_open && sweep.has_an_agenda(),
            confirms_at_once: self.fail_fast,
            earlier: baseline.as_ref().and_then(swept_in),
            next_seed: 0,
        };
        if let Some(shard) = self.shard {
            cut(&mut sweep, shard, self.lasts.is_some() || wishes.ends_with_the_sweep)?;
        }
        prepare(&out)?;
        let cases = self.kept.run(&mut sweep, self.fail_fast)?;
        if self.fail_fast && has_failure(&cases) {
            (sweep.seeds, sweep.lasts) = (0, None);
        }
        let measurement = self.coverage.then(|| Measurement::begin(&out)).transpose()?;
        let report = simulate_until(&sweep, (shrink, wishes), &cancel, |seed| {
            self.fail_fast && seed.verdict == SeedVerdict::Violated
        });
        let mut report = report.with_score(score);
        self.kept.add_to(&mut report, cases);
        self.warnings.add_to(&mut report);
        self.trials.add_to(&mut report);
        report.compare_costs(baseline.as_ref());
        let measured = measurement.map(|it| it.finish(&mut report, &out)).transpose();
        let is_written = finish_after(&report, &out, baseline.as_ref(), measured.is_err());
        measured?;
        Ok((Verdict::of(&report).exit_code_after(!is_written), report, out))
    }
}
