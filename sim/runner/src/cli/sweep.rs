//! `sweep`: many seeds, or one machine's part of them.

use super::kept::Kept;
use super::payloads::Payloads;
use super::seeds::{Seeds, shard};
use super::trials::Trials;
use super::warnings::Warnings;
use crate::job;
use crate::report_files::{prepare, show_after, write_json};
use anyhow::{bail, ensure};
use clap::Args;
use reports::bundle::DATA;
use reports::model::Report;
use reports::shards::Shard;
use reports::verdict::Verdict;
use seedstorm::Strategy;
use seedstorm::campaign::{SweepOptions, Workers};
use seedstorm::scenario::{Program, Selection};
use seedstorm_console::{CancelToken, check_writable, eprintln};
use std::path::PathBuf;
use std::time::Duration;

/// The flags of `sweep`.
#[derive(Args)]
pub struct Sweep<const FILE: bool> {
    #[command(flatten)]
    seeds: Seeds<FILE>,
    /// Runs for this long, instead of for a number of seeds.
    #[arg(long = "for", value_name = "TIME", value_parser = humantime::parse_duration, conflicts_with = "seeds")]
    lasts: Option<Duration>,
    /// Only a part of the seeds: 2/8 is the second of eight. Leaves report.json in --out, for `merge`.
    #[arg(long, value_parser = shard)]
    shard: Option<(usize, usize)>,
    /// Writes the report as JSON to this file too.
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
    /// The directory for the files of failing seeds.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    out: PathBuf,
    /// Leaves failures as they are, instead of shrinking them for up to a minute.
    #[arg(long)]
    no_shrink: bool,
    /// Steers `--strategy guided` by the edge coverage of these packages, in a build of its own. Experimental.
    #[arg(long, value_name = "PACKAGE,…", value_delimiter = ',', hide = FILE)]
    edges: Vec<String>,
    #[command(flatten)]
    payloads: Payloads,
    #[command(flatten)]
    kept: Kept,
    #[command(flatten)]
    warnings: Warnings,
    #[command(flatten)]
    trials: Trials<FILE>,
}

impl<const FILE: bool> Sweep<FILE> {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        let program = &self.payloads.applied_to(program);
        let cancel = CancelToken::on_ctrl_c();
        let mut options = self.seeds.options(program, Some(&self.out))?;
        if let Some(shard) = self.shard {
            cut(&mut options, shard, self.lasts.is_some())?;
            prepare(&self.out)?;
        }
        if let Some(path) = &self.json {
            check_writable(path)?;
        }
        if !self.edges.is_empty() {
            count_edges(&mut options, &self.edges)?;
        }
        (options.lasts, options.cancel) = (self.lasts, cancel.clone().flag());
        let cases = self.kept.run(&mut options, false)?;
        let mut report = job::simulate(&options, !self.no_shrink, &cancel);
        self.kept.add_to(&mut report, cases);
        self.warnings.add_to(&mut report);
        self.trials.add_to(&mut report);
        let written = self.write(&report);
        if let Err(error) = &written {
            eprintln!("error: {error:#}");
        }
        show_after(&report, None, written.is_err());
        Ok(Verdict::of(&report).exit_code_after(written.is_err()))
    }

    fn write(&self, report: &Report) -> anyhow::Result<()> {
        self.shard.iter().for_each(|_| crate::stale::remove_failures(report, &self.out));
        let files = self.shard.map(|_| self.out.join(DATA)).into_iter().chain(self.json.clone());
        files.into_iter().try_for_each(|file| write_json(report, &file))
    }
}

/// Has the seeds run by a build of the program that tells which edges of `packages` they take.
fn count_edges(options: &mut SweepOptions, packages: &[String]) -> anyhow::Result<()> {
    let Selection { program, choice, .. } = &options.scenario;
    ensure!(choice.strategy == Strategy::Guided, "only guided search uses --edges: add --strategy guided");
    ensure!(
        program.system_file.is_none(),
        "the edges of stock programs cannot be counted: leave out --edges"
    );
    let Workers::Processes { program: worker, .. } = &mut options.workers else {
        bail!("--edges needs worker processes, and this program cannot tell where its file is");
    };
    *worker = crate::coverage::build_with_edges(program, packages)?;
    Ok(())
}

/// Cuts a campaign down to one shard. `goes_on`: it runs for a time, whatever the number of seeds.
pub(super) fn cut(
    options: &mut SweepOptions,
    (number, of): (usize, usize),
    goes_on: bool,
) -> anyhow::Result<()> {
    ensure!(
        options.scenario.choice.strategy != Strategy::Guided,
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
