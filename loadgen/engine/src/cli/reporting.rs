//! From a run to its report and exit code: limits, repeats, the baseline, the live view and the output files.

use super::output::Output;
use super::repeat::{Baseline, repeat};
use super::simulated::Simulated;
use crate::live::{Live, LiveArguments};
use crate::{CancelToken, LoadError, Progress, Slo, os};
use reports::model::{BuildInfo, LoadResults, Report, SCHEMA_VERSION};
use seedstorm_console::{eprintln, error_line};
use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime};

/// The flags that say how a load is evaluated, watched and reported.
#[derive(Clone, Debug, clap::Args)]
pub struct Reporting {
    /// Limits to meet, such as `p99<50ms,errors<0.1%,checkout:p95<200ms` [default: no errors]
    #[arg(long, value_name = "LIMITS")]
    slo: Option<Slo>,

    /// Run the whole load this many times
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=10))]
    repeat: u8,

    /// Compare with an earlier --json report; make both with --repeat 3
    #[arg(long, value_name = "FILE")]
    baseline: Option<PathBuf>,

    #[command(flatten)]
    output: Output,

    #[command(flatten)]
    live: LiveArguments,
}

impl Reporting {
    /// The limits of `--slo`.
    pub fn slo(&self) -> Slo {
        self.slo.clone().unwrap_or_default()
    }

    /// The same, with the file that describes the load: the results of `--sarif` point at it.
    #[must_use]
    pub fn with_source(&self, file: Option<&Path>) -> Self {
        let mut reporting = self.clone();
        reporting.output.source = file.map(Path::to_owned);
        reporting
    }

    /// The same, with a simulated case that the page and the screen show beside the load.
    #[must_use]
    pub fn beside(&self, simulated: Simulated) -> Self {
        let mut reporting = self.clone();
        reporting.output.simulated = Some(simulated);
        reporting
    }

    /// Calls `drive` once for each repeat, writes and prints the report, and returns its exit code. `features` are the
    /// Cargo features that the report names.
    ///
    /// This overwrites the file of `--hlog`, so check the load's options first.
    ///
    /// # Errors
    /// Those of `drive`; and, before it is called, a baseline that cannot be used or a file that cannot be written.
    pub fn run<R: Into<LoadResults>>(
        &self,
        cancel: &CancelToken,
        features: &[&str],
        drive: impl Fn(&dyn Progress) -> Result<R, LoadError>,
    ) -> anyhow::Result<u8> {
        let times = usize::from(self.repeat);
        let baseline = self.baseline.as_deref().map(|path| Baseline::read(path, times)).transpose()?;
        self.output.check()?;
        let live = Live::open(&self.live, self.output.quiet)?;
        let started_at = humantime::format_rfc3339_seconds(SystemTime::now()).to_string();
        let begin = Instant::now();
        let LoadResults { mut load, breakdowns, .. } =
            repeat(times, cancel, || drive(&live).map(Into::into))?;
        let logged = live.end();
        let baseline = baseline.filter(|_| !cancel.is_cancelled() && !load.aborted);
        let compared = baseline.map_or(Ok(()), |baseline| baseline.compare(&mut load, &breakdowns));
        let report = Report {
            schema_version: SCHEMA_VERSION,
            build: build_info(features),
            started_at,
            elapsed_seconds: begin.elapsed().as_secs_f64(),
            interrupted: cancel.is_cancelled(),
            simulation: None,
            load: Some(load),
        };
        for error in [&compared, &logged].into_iter().filter_map(|result| result.as_ref().err()) {
            eprintln!("error: {}", error_line(error));
        }
        Ok(self.output.show(&report, &breakdowns, compared.is_err() || logged.is_err()))
    }
}

/// What is known of this build. The commit comes from `SEEDSTORM_COMMIT` at compile time.
fn build_info(features: &[&str]) -> BuildInfo {
    BuildInfo {
        commit: option_env!("SEEDSTORM_COMMIT").unwrap_or("unknown").to_owned(),
        dirty: false,
        profile: if cfg!(debug_assertions) { "debug" } else { "release" }.to_owned(),
        features: features.iter().map(|feature| (*feature).to_owned()).collect(),
        cpus: os::cpus(),
        platform: format!("{} {}", std::env::consts::OS, std::env::consts::ARCH),
    }
}
