//! `loadgen trend`: the reports of many runs as one page.

use reports::model::Report;
use seedstorm_load::cli::{read_report, write_file};
use std::path::PathBuf;

/// What the command line says.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct TrendArguments {
    /// The --json reports of the runs, in any order
    #[arg(value_name = "FILE", required = true)]
    reports: Vec<PathBuf>,

    /// The HTML page to write
    #[arg(long, value_name = "FILE")]
    page: PathBuf,
}

/// Writes the page, and returns the exit code.
pub(crate) fn trend(arguments: &TrendArguments) -> anyhow::Result<u8> {
    let reports = arguments.reports.iter().map(|path| read_report(path));
    let mut reports = reports.collect::<anyhow::Result<Vec<Report>>>()?;
    // All are in UTC, so that texts have the order of their times.
    reports.sort_by(|one, other| one.started_at.cmp(&other.started_at));
    write_file(&arguments.page, reports::html::loads::page(&reports).as_bytes())?;
    Ok(0)
}
