//! The main job: does it stay correct, and how much load does it carry? One report with both verdicts.

use crate::artifacts;
use crate::campaign::sweep::{SweepOptions, sweep};
use crate::diagnosis::shrink::shrink_failures;
use anyhow::Context;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use loadgen::{Bars, CancelToken, LoadOptions};
use reports::model::{DetectionScore, Report, SCHEMA_VERSION, SeedResult, SeedVerdict, SimulationReport};
use reports::mutants::MutantReport;
use reports::terminal;
use reports::verdict::Verdict;
use server::{eprintln, print};
use std::collections::BTreeSet;
use std::fs;
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Wall time for the smallest cases of what a sweep has found, all together.
const SHRINKING: Duration = Duration::from_secs(60);

/// The report as data.
const REPORT: &str = "report.json";

/// What the main job is started with.
pub struct JobOptions {
    /// Which seeds are simulated, and how.
    pub sweep: SweepOptions,
    /// Looks for the smallest cases of what fails.
    pub shrink: bool,
    /// The load; `None` leaves this half out.
    pub load: Option<LoadOptions>,
    /// Folder for the report.
    pub out: PathBuf,
    /// An earlier report, to compare with.
    pub baseline: Option<Report>,
    /// The detection score, to be shown.
    pub score: Option<DetectionScore>,
    /// Ctrl-C.
    pub cancel: CancelToken,
}

/// Runs both halves, writes the report and prints one screen.
///
/// # Errors
/// If it is known beforehand that the report cannot be written.
pub fn run(options: JobOptions) -> anyhow::Result<ExitCode> {
    prepare(&options.out)?;
    let began = Instant::now();
    let mut report = simulate(&options.sweep, options.shrink, &options.cancel).with_score(options.score);
    let mut has_all = true;
    if let Some(load) = options.load.filter(|_| !options.cancel.is_cancelled()) {
        match loadgen::run_embedded(load, &Bars::new()) {
            Ok(load) => report.load = Some(load),
            // What the seeds have shown stays.
            Err(error) => {
                eprintln!("error: the load run: {error}");
                has_all = false;
            }
        }
        report.elapsed_seconds = began.elapsed().as_secs_f64();
        report.interrupted = options.cancel.is_cancelled();
    }
    has_all &= finish(&report, &options.out, options.baseline.as_ref());
    Ok(ExitCode::from(Verdict::of(&report).exit_code_after(!has_all)))
}

/// Makes sure that a report can be written, before there is one.
///
/// # Errors
/// If the folder cannot be created, or takes no file.
pub fn prepare(out: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    loadgen::check_writable(&out.join(REPORT))
}

/// Writes a report and shows it; false, and a line on standard error, if it could not be written. It is shown then, too.
pub fn finish(report: &Report, out: &Path, before: Option<&Report>) -> bool {
    let page = write(report, out, before);
    if let Err(error) = &page {
        eprintln!("error: {error:#}");
    }
    show(report, page.as_deref().ok());
    page.is_ok()
}

/// Sweeps, with a bar on standard error, and makes what fails smaller if that is wanted; a report without load.
pub fn simulate(options: &SweepOptions, shrink: bool, cancel: &CancelToken) -> Report {
    let began = Instant::now();
    let started_at = platform::http::timestamp::rfc3339(rt::time::wall_ms());
    // It ends seeds that are under way, too.
    let options = SweepOptions { cancel: cancel.clone().flag(), ..options.clone() };
    let mut simulation = sweep_with_progress(&options);
    if shrink {
        shrink_with_progress(&options, &mut simulation);
    }
    Report {
        schema_version: SCHEMA_VERSION,
        build: options.build.clone(),
        started_at,
        elapsed_seconds: began.elapsed().as_secs_f64(),
        interrupted: cancel.is_cancelled(),
        simulation: Some(simulation),
        load: None,
    }
}

fn sweep_with_progress(options: &SweepOptions) -> SimulationReport {
    let bar = if options.lasts.is_some() { endless_bar("seeds") } else { bar(options.seeds) };
    let (mut violated, mut faults, mut laws) = (0, 0, BTreeSet::new());
    let mut done = |result: &SeedResult| {
        match result.verdict {
            SeedVerdict::Held => {}
            SeedVerdict::Violated => violated += 1,
            SeedVerdict::HarnessFault => faults += 1,
        }
        // One bug would fill the screen with lines that all say the same.
        if let Some(first) = result.violations.first().filter(|_| laws.insert(result.law.clone())) {
            let news = format!("seed {} violated {}: {}", result.seed, first.judge, first.evidence);
            // A hidden bar would keep it to itself, and a job may be killed before its report.
            if bar.is_hidden() { eprintln!("{news}") } else { bar.println(news) }
        }
        bar.set_message(format!("{violated} violated, {faults} harness faults"));
        bar.inc(1);
    };
    let report = sweep(options, &mut done);
    bar.finish_and_clear();
    report
}

/// Shrinks what other machines have found. Only the merged report tells which failures share a cause.
pub fn shrink_merged(options: &SweepOptions, mut report: Report) -> Report {
    let (Some(simulation), Some(folder)) = (&mut report.simulation, &options.artifacts) else {
        return report;
    };
    let began = Instant::now();
    let mut violated = simulation.seeds.iter_mut().filter(|seed| seed.verdict == SeedVerdict::Violated);
    let adopted = violated.try_for_each(|seed| {
        artifacts::adopt(folder, &options.scenario.plan(seed.seed), &options.build, seed)
    });
    match adopted {
        Ok(()) => shrink_with_progress(options, simulation),
        Err(error) => eprintln!("warning: nothing is shrunk: cannot write to {}: {error}", folder.display()),
    }
    report.elapsed_seconds += began.elapsed().as_secs_f64();
    report
}

/// Looks for the smallest cases of what a sweep has found, with a bar on standard error.
fn shrink_with_progress(options: &SweepOptions, report: &mut SimulationReport) {
    if report.seeds.iter().all(|seed| seed.verdict != SeedVerdict::Violated) {
        return;
    }
    let bar = endless_bar("plans");
    bar.set_message("making failures smaller");
    shrink_failures(options, report, SHRINKING, || bar.inc(1));
    bar.finish_and_clear();
}

/// A bar for this many seeds; silent where nobody looks.
pub fn bar(seeds: u64) -> ProgressBar {
    let template = "{msg:32} [{bar:40}] {pos}/{len} seeds, {per_sec}, {eta} left";
    // A template that did not parse would still count.
    let style = ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar());
    let target = if std::io::stderr().is_terminal() {
        ProgressDrawTarget::stderr()
    } else {
        ProgressDrawTarget::hidden()
    };
    let bar = ProgressBar::with_draw_target(Some(seeds), target).with_style(style.progress_chars("=> "));
    bar.enable_steady_tick(Duration::from_millis(250));
    bar
}

/// A bar for as many seeds or plans as there will be.
pub fn endless_bar(what: &str) -> ProgressBar {
    let template = format!("{{msg:32}} {{spinner}} {{pos}} {what} in {{elapsed}}, {{per_sec}}");
    // A template that did not parse would still count.
    let style = ProgressStyle::with_template(&template).unwrap_or_else(|_| ProgressStyle::default_spinner());
    bar(0).with_style(style)
}

/// Reads a `report.json`.
///
/// # Errors
/// If it cannot be read, or is of another version.
pub fn read(path: &Path) -> anyhow::Result<Report> {
    let bytes = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    reports::json::from_bytes(&bytes).with_context(|| format!("{} cannot be used", path.display()))
}

/// Reads the score of a `mutants.json`.
///
/// # Errors
/// If it cannot be read, or is another kind of file.
pub fn read_score(path: &Path) -> anyhow::Result<DetectionScore> {
    let bytes = fs::read(path).with_context(|| format!("cannot read {}", path.display()))?;
    let report: MutantReport = serde_json::from_slice(&bytes)
        .with_context(|| format!("{} was not written by `storm mutants`", path.display()))?;
    Ok(DetectionScore::from(&report))
}

/// Writes the report in all forms, the summary with what changed since `before`; gives the page.
///
/// # Errors
/// If a file cannot be written.
pub fn write(report: &Report, out: &Path, before: Option<&Report>) -> anyhow::Result<PathBuf> {
    fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    let put = |name: &str, bytes: &[u8]| {
        let path = out.join(name);
        fs::write(&path, bytes).with_context(|| format!("cannot write {}", path.display()))
    };
    put(REPORT, &reports::json::to_bytes(report)?)?;
    put("junit.xml", &reports::junit::to_bytes(report)?)?;
    put("findings.sarif", &reports::sarif::to_bytes(report)?)?;
    put("summary.md", reports::markdown::summary(report, before).as_bytes())?;
    let page = reports::html::page_with_links(report, &|path| out.join(path).is_file());
    put("index.html", page.as_bytes())?;
    Ok(out.join("index.html"))
}

/// Prints one screen, and what GitHub shows beside the code where it runs this.
pub fn show(report: &Report, page: Option<&Path>) {
    let options = terminal::Options {
        colour: std::io::stdout().is_terminal() && std::env::var_os("NO_COLOR").is_none(),
        page: page.map(|page| page.display().to_string()),
    };
    print!("{}", terminal::screen(report, &options));
    if std::env::var("GITHUB_ACTIONS").is_ok_and(|value| value == "true") {
        print!("{}", reports::annotations::lines(report));
    }
}
