//! Where a report goes: into files of several forms, and onto the screen.

use anyhow::Context;
use reports::bundle::{DATA, PAGE};
use reports::model::Report;
use reports::terminal::{self, Options as Screen};
use reports::verdict::Verdict;
use seedstorm_console::{check_writable, eprintln, error_line, print};
use std::fs;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

/// What the command line says about it.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct Output {
    /// Write the report as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,

    /// Write the report as JUnit XML
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,

    /// Write the report as an HTML page with charts
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,

    /// Write one CSV row per second
    #[arg(long, value_name = "FILE")]
    csv: Option<PathBuf>,

    /// Write the percentiles at the target rate, for HdrHistogram
    #[arg(long, value_name = "FILE")]
    hgrm: Option<PathBuf>,

    /// Print nothing but errors
    #[arg(long, short)]
    pub(crate) quiet: bool,
}

impl Output {
    /// The JSON report, the page and the JUnit file of a report directory.
    pub(crate) fn in_directory(directory: &Path) -> Self {
        let [json, page, junit] = [DATA, PAGE, "junit.xml"].map(|name| Some(directory.join(name)));
        Self { json, page, junit, ..Self::default() }
    }

    /// Makes sure that all of its files can be written, as [`check_writable`] does.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let files = [&self.json, &self.junit, &self.page, &self.csv, &self.hgrm];
        files.into_iter().flatten().try_for_each(|path| check_writable(path))
    }

    /// Writes and prints the report, and returns its exit code. `is_lost` says that a part of the results is missing
    /// already; so is what cannot be written, but the screen shows it.
    pub(crate) fn show(&self, report: &Report, is_lost: bool) -> u8 {
        let written = self.write(report);
        if let Err(error) = &written {
            eprintln!("error: {}", error_line(error));
        }
        if !self.quiet {
            let page = self.page.as_ref().filter(|_| written.is_ok()).map(|path| path.display().to_string());
            let screen = Screen { colour: std::io::stdout().is_terminal(), page };
            print!("{}", terminal::screen(report, &screen));
        }
        Verdict::of(report).exit_code_after(is_lost || written.is_err())
    }

    fn write(&self, report: &Report) -> anyhow::Result<()> {
        if let Some(path) = &self.json {
            write_file(path, &reports::json::to_bytes(report)?)?;
        }
        if let Some(path) = &self.junit {
            write_file(path, &reports::junit::to_bytes(report)?)?;
        }
        if let Some(path) = &self.page {
            write_file(path, reports::html::page(report).as_bytes())?;
        }
        let Some(load) = &report.load else { return Ok(()) };
        if let Some(path) = &self.csv {
            write_file(path, reports::csv::seconds(&load.seconds).as_bytes())?;
        }
        if let Some(path) = &self.hgrm {
            write_file(path, reports::hgrm::of_load(load).unwrap_or_default().as_bytes())?;
        }
        Ok(())
    }
}

/// Reads a JSON report.
///
/// # Errors
/// If it cannot be read or is not a report; the error names the file.
pub fn read_report(path: &Path) -> anyhow::Result<Report> {
    let name = path.display().to_string();
    let bytes = fs::read(path).with_context(|| format!("cannot read {name}"))?;
    reports::json::from_bytes(&bytes).context(name)
}

/// Writes a file.
///
/// # Errors
/// If it cannot; the error names the file.
pub fn write_file(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    fs::write(path, bytes).with_context(|| format!("cannot write {}", path.display()))
}
