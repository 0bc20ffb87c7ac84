//! The command line without a subcommand: a campaign, and its report in all forms.

use super::payloads::Payloads;
use super::seeds::Seeds;
use crate::job::JobOptions;
use crate::report_files::{read, read_score};
use clap::Args;
use seedstorm::scenario::Program;
use seedstorm_console::CancelToken;
use std::path::PathBuf;

/// The flags of the main job.
#[derive(Args)]
pub struct Job<const FILE: bool> {
    #[command(flatten)]
    pub(super) seeds: Seeds<FILE>,
    /// Leaves failures as they are, instead of shrinking them for up to a minute.
    #[arg(long)]
    no_shrink: bool,
    /// The directory for the report.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    out: PathBuf,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,
    /// The mutants.json of `mutants`: the summary shows its detection score.
    #[arg(long, value_name = "FILE", hide = FILE)]
    score: Option<PathBuf>,
    #[command(flatten)]
    payloads: Payloads,
}

impl<const FILE: bool> Job<FILE> {
    /// What these flags ask of `program`. From now on, Ctrl-C cancels the job.
    ///
    /// # Errors
    /// If no scenario is chosen, or a file cannot be read.
    pub fn options(self, program: &Program) -> anyhow::Result<JobOptions> {
        Ok(JobOptions {
            baseline: self.baseline.as_deref().map(read).transpose()?,
            score: self.score.as_deref().map(read_score).transpose()?,
            sweep: self.seeds.options(&self.payloads.applied_to(program), Some(&self.out))?,
            shrink: !self.no_shrink,
            out: self.out,
            cancel: CancelToken::on_ctrl_c(),
        })
    }
}
