//! The main job; see [`seedstorm_runner::job`].

use super::campaign::sweep::SweepOptions;
use super::selected;
use loadgen::{CancelToken, LoadOptions};
use reports::model::{DetectionScore, Report};
use seedstorm_runner::job;
pub use seedstorm_runner::job::{bar, endless_bar};
pub use seedstorm_runner::report_files::{finish, prepare, read, read_score, show, write};
use std::path::PathBuf;
use std::process::ExitCode;

/// What the main job is started with.
pub struct JobOptions {
    /// Which seeds are simulated, and how.
    pub sweep: SweepOptions,
    /// Shrinks what fails.
    pub shrink: bool,
    /// The load; `None` leaves it out.
    pub load: Option<LoadOptions>,
    /// The directory for the report.
    pub out: PathBuf,
    /// An earlier report, to compare with.
    pub baseline: Option<Report>,
    /// The detection score, to be shown.
    pub score: Option<DetectionScore>,
    /// Ctrl-C.
    pub cancel: CancelToken,
}

/// Runs seeds and load, writes the report and prints one screen.
pub fn run(options: JobOptions) -> anyhow::Result<ExitCode> {
    let JobOptions { sweep, shrink, load, out, baseline, score, cancel } = options;
    let job = job::JobOptions { sweep: selected(&sweep), shrink, out, baseline, score, cancel };
    crate::cli::main_job(job, load).map(ExitCode::from)
}

/// Sweeps, and shrinks what fails if that is wanted.
pub fn simulate(options: &SweepOptions, shrink: bool, cancel: &CancelToken) -> Report {
    job::simulate(&selected(options), shrink, cancel)
}

/// Shrinks what other machines have found.
pub fn shrink_merged(options: &SweepOptions, report: Report) -> Report {
    job::shrink_merged(&selected(options), report)
}
