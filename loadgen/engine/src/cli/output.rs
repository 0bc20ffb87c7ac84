//! Where a report goes: into files of several forms, and onto the screen.

use super::simulated::Simulated;
use anyhow::Context;
use reports::bundle::{DATA, PAGE};
use reports::model::{Report, StepBreakdown};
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

    /// Write one CSV row per request and step
    #[arg(long, value_name = "FILE")]
    requests_csv: Option<PathBuf>,

    /// Write a Markdown summary, for a pull request
    #[arg(long, value_name = "FILE")]
    markdown: Option<PathBuf>,

    /// Write what failed as SARIF, for code scanning
    #[arg(long, value_name = "FILE")]
    sarif: Option<PathBuf>,

    /// Write the percentiles at the target rate, for HdrHistogram
    #[arg(long, value_name = "FILE")]
    hgrm: Option<PathBuf>,

    /// Print nothing but errors
    #[arg(long, short)]
    pub(crate) quiet: bool,

    /// The file that describes the load.
    #[arg(skip)]
    pub(crate) source: Option<PathBuf>,

    /// What is shown beside the load.
    #[arg(skip)]
    pub(crate) simulated: Option<Simulated>,
}

impl Output {
    /// The files of a report directory.
    pub(crate) fn in_directory(directory: &Path) -> Self {
        let names = [DATA, PAGE, "junit.xml", "summary.md", "findings.sarif", "requests.csv"];
        let [json, page, junit, markdown, sarif, requests_csv] = names.map(|name| Some(directory.join(name)));
        Self { json, page, junit, markdown, sarif, requests_csv, ..Self::default() }
    }

    /// Makes sure that all of its files can be written, as [`check_writable`] does.
    pub(crate) fn check(&self) -> anyhow::Result<()> {
        let Self { json, junit, page, csv, requests_csv, markdown, sarif, hgrm, .. } = self;
        let files = [json, junit, page, csv, requests_csv, markdown, sarif, hgrm];
        files.into_iter().flatten().try_for_each(|path| check_writable(path))
    }

    /// Writes and prints the report, and returns its exit code. `is_lost` says that a part of the results is missing
    /// already; so is what cannot be written, but the screen shows it.
    pub(crate) fn show(&self, report: &Report, breakdowns: &[StepBreakdown], is_lost: bool) -> u8 {
        let written = self.write(report, breakdowns);
        if let Err(error) = &written {
            eprintln!("error: {}", error_line(error));
        }
        if !self.quiet {
            let page = self.page.as_ref().filter(|_| written.is_ok()).map(|path| path.display().to_string());
            let screen = Screen { colour: std::io::stdout().is_terminal(), page };
            print!("{}", terminal::screen_after(report, breakdowns, &screen, is_lost || written.is_err()));
            if let Some(simulated) = &self.simulated {
                print!("{}", simulated.screen(report));
            }
        }
        Verdict::of(report).exit_code_after(is_lost || written.is_err())
    }

    fn write(&self, report: &Report, breakdowns: &[StepBreakdown]) -> anyhow::Result<()> {
        if let Some(path) = &self.json {
            write_file(path, &reports::json::to_bytes_by_request(report, breakdowns)?)?;
        }
        if let Some(path) = &self.junit {
            write_file(path, &reports::junit::to_bytes_by_request(report, breakdowns)?)?;
        }
        if let Some(path) = &self.page {
            let page = match &self.simulated {
                Some(simulated) => simulated.page(report, breakdowns),
                None => reports::html::page_by_request(report, breakdowns),
            };
            write_file(path, page.as_bytes())?;
        }
        if let Some(path) = &self.markdown {
            write_file(path, reports::markdown::summary_by_request(report, breakdowns, None).as_bytes())?;
        }
        if let Some(path) = &self.sarif {
            let source = relative(self.source.as_ref().or(self.json.as_ref()).unwrap_or(path));
            write_file(path, &reports::sarif::to_bytes_by_request(report, breakdowns, Some(&source))?)?;
        }
        let Some(load) = &report.load else { return Ok(()) };
        if let Some(path) = &self.requests_csv {
            write_file(path, reports::csv::requests(load, breakdowns).as_bytes())?;
        }
        if let Some(path) = &self.csv {
            write_file(path, reports::csv::seconds_by_request(load, breakdowns).as_bytes())?;
        }
        if let Some(path) = &self.hgrm {
            write_file(path, reports::hgrm::of_load(load).unwrap_or_default().as_bytes())?;
        }
        Ok(())
    }
}

/// Code scanning takes a path from the top of the repository. Outside of one, it is from the working directory.
fn relative(path: &Path) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let whole = path.canonicalize().unwrap_or_else(|_| here.join(path));
    let top = whole.ancestors().find(|directory| directory.join(".git").exists()).unwrap_or(&here);
    whole.strip_prefix(top).unwrap_or(path).display().to_string()
}

/// Reads a JSON report.
///
/// # Errors
/// If it cannot be read or is not a report; the error names the file.
pub fn read_report(path: &Path) -> anyhow::Result<Report> {
    read_by_request(path).map(|(report, _)| report)
}

/// The same with the breakdown of each step, if it has them.
pub(crate) fn read_by_request(path: &Path) -> anyhow::Result<(Report, Vec<StepBreakdown>)> {
    let name = path.display().to_string();
    let bytes = fs::read(path).with_context(|| format!("cannot read {name}"))?;
    reports::json::from_bytes_by_request(&bytes).context(name)
}

/// Writes a file.
///
/// # Errors
/// If it cannot; the error names the file.
pub fn write_file(path: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    fs::write(path, bytes).with_context(|| format!("cannot write {}", path.display()))
}
