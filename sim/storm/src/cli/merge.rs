//! `storm sweep --shard` and `storm merge`: one campaign on several machines.

use crate::campaign::sweep::{KEPT_SEEDS, SweepOptions};
use crate::job;
use anyhow::{Context, ensure};
use clap::Args;
use reports::model::Report;
use reports::shards::{self, Shard};
use reports::verdict::Verdict;
use seedstorm::Strategy;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo storm sweep --seeds 10000 --shard 1/2 --out one      on one machine
  cargo storm sweep --seeds 10000 --shard 2/2 --out two      on another one
  cargo storm merge one/report.json two/report.json          where both files are
  cargo storm merge shards/*/report.json --baseline main.json --out merged

All shards run the same program with the same arguments, but for --shard and --out.

Exit codes: as of one sweep over all seeds; 2 if a shard is missing or does not belong to the others.";

#[derive(Args)]
pub(super) struct Merge {
    /// The report.json of every shard, in any order.
    #[arg(required = true)]
    reports: Vec<PathBuf>,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long)]
    baseline: Option<PathBuf>,
    /// The mutants.json of `storm mutants`: the summary shows its detection score.
    #[arg(long, value_name = "FILE")]
    score: Option<PathBuf>,
    /// Folder for the report.
    #[arg(long, default_value = "reports/out")]
    out: PathBuf,
}

impl Merge {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let before = self.baseline.as_deref().map(job::read).transpose()?;
        let score = self.score.as_deref().map(job::read_score).transpose()?;
        let mut parts = Vec::new();
        for path in &self.reports {
            parts.push((path.display().to_string(), job::read(path)?));
        }
        let report = shards::merge(parts, KEPT_SEEDS)?.with_score(score);
        let is_written = job::finish(&report, &self.out, before.as_ref());
        Ok(ExitCode::from(Verdict::of(&report).exit_code_after(!is_written)))
    }
}

/// Leaves of a campaign what `--shard` means; `goes_on`: for a time, whatever the number of seeds.
pub(super) fn cut(
    options: &mut SweepOptions,
    (number, of): (usize, usize),
    goes_on: bool,
) -> anyhow::Result<()> {
    ensure!(
        options.scenario.strategy != Strategy::Guided,
        "a guided campaign learns from all its runs and has no shards: give each machine a --first-seed of its own"
    );
    let seeds = (!goes_on).then_some(options.seeds);
    let shard = Shard { number: number as u64, of: of as u64, seeds };
    ensure!(
        seeds.is_none_or(|seeds| seeds >= shard.of),
        "{of} shards are too many for {} seeds: some would be empty",
        options.seeds
    );
    options.seeds = shard.share(options.seeds);
    options.shard = Some(shard);
    Ok(())
}

/// Leaves a shard's report where `storm merge` is told to find it.
pub(super) fn write(report: &Report, out: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    let path = out.join("report.json");
    std::fs::write(&path, reports::json::to_bytes(report)?)
        .with_context(|| format!("cannot write {}", path.display()))
}
