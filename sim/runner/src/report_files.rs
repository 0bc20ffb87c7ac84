//! Reports on the disk and on the screen.

use anyhow::Context;
use reports::model::{DetectionScore, Report};
use reports::mutants::MutantReport;
use reports::{bundle, terminal};
use seedstorm_console::{check_writable, eprintln, print};
use std::fs;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

/// Checks that a report can be written, before there is one.
///
/// # Errors
/// If the directory cannot be created, or takes no file.
pub fn prepare(out: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    check_writable(&out.join(bundle::DATA))
}

/// Writes a report in place of an earlier one and its failures, and shows it. If it cannot be written it is still shown,
/// with an error, and the result is false.
pub fn finish(report: &Report, out: &Path, before: Option<&Report>) -> bool {
    finish_after(report, out, before, false)
}

/// The same where a part of the results may be lost already. The screen has the exit code that follows from that.
pub(crate) fn finish_after(report: &Report, out: &Path, before: Option<&Report>, is_lost: bool) -> bool {
    crate::stale::remove_failures(report, out);
    let page = write(report, out, before);
    if let Err(error) = &page {
        eprintln!("error: {error:#}");
    }
    show_after(report, page.as_deref().ok(), is_lost || page.is_err());
    page.is_ok() && !is_lost
}

/// Reads a `report.json`.
///
/// # Errors
/// If it cannot be read, or is of another version.
pub fn read(path: &Path) -> anyhow::Result<Report> {
    let text =
        seedstorm_console::read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    reports::json::from_bytes(text.as_bytes()).with_context(|| format!("cannot use {}", path.display()))
}

/// Reads a `mutants.json`.
///
/// # Errors
/// If it cannot be read, or is another kind of file.
pub fn read_mutants(path: &Path) -> anyhow::Result<MutantReport> {
    let text =
        seedstorm_console::read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    serde_json::from_str(&text).with_context(|| format!("{} is not a mutants.json", path.display()))
}

/// Reads the score of a `mutants.json`.
///
/// # Errors
/// As [`read_mutants`].
pub fn read_score(path: &Path) -> anyhow::Result<DetectionScore> {
    Ok(DetectionScore::from(&read_mutants(path)?))
}

/// Writes the report in all forms, the summary with what changed since `before`, and returns the page.
///
/// # Errors
/// If a file cannot be written.
pub fn write(report: &Report, out: &Path, before: Option<&Report>) -> anyhow::Result<PathBuf> {
    fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    for (name, bytes) in bundle::files(report, before, &|path| out.join(path).is_file())? {
        put(&out.join(name), &bytes)?;
    }
    Ok(out.join(bundle::PAGE))
}

/// Writes only the JSON of a report.
///
/// # Errors
/// If the file cannot be written.
pub fn write_json(report: &Report, file: &Path) -> anyhow::Result<()> {
    put(file, &reports::json::to_bytes(report)?)
}

pub(crate) fn put(file: &Path, bytes: &[u8]) -> anyhow::Result<()> {
    fs::write(file, bytes).with_context(|| format!("cannot write {}", file.display()))
}

pub(crate) fn has_colour() -> bool {
    std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none()
}

/// Prints one screen, and in a GitHub workflow the annotations that it shows beside the code.
pub fn show(report: &Report, page: Option<&Path>) {
    show_after(report, page, false);
}

pub(crate) fn show_after(report: &Report, page: Option<&Path>, is_lost: bool) {
    let options =
        terminal::Options { colour: has_colour(), page: page.map(|page| page.display().to_string()) };
    print!("{}", terminal::screen_after(report, &[], &options, is_lost));
    if std::env::var("GITHUB_ACTIONS").is_ok_and(|value| value == "true") {
        print!("{}", reports::annotations::lines(report));
    }
}
