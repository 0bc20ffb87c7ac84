//! A campaign with progress bars, and its report.

use crate::progress::{SeedsBar, timed_bar};
pub use crate::progress::{bar, endless_bar};
use crate::report_files::{finish_after, prepare};
use reports::model::{DetectionScore, Report, SeedResult, SeedVerdict, SimulationReport};
use reports::record::Swept;
use reports::verdict::Verdict;
use seedstorm::campaign::{self, Campaign, SweepOptions, Wishes, failure_files};
use seedstorm::scenario::results::laws;
use seedstorm_console::{CancelToken, eprintln};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

/// Wall time for shrinking all failures of a sweep.
const SHRINKING: Duration = Duration::from_secs(60);

/// What the main job is started with.
pub struct JobOptions {
    /// Which seeds are simulated, and how.
    pub sweep: SweepOptions,
    /// Shrinks what fails.
    pub shrink: bool,
    /// The directory for the report.
    pub out: PathBuf,
    /// An earlier report, to compare with.
    pub baseline: Option<Report>,
    /// The detection score, to be shown.
    pub score: Option<DetectionScore>,
    /// Ctrl-C.
    pub cancel: CancelToken,
}

impl JobOptions {
    /// Runs the seeds, writes the report, prints one screen, and returns the exit code. Before the report is written,
    /// `add` may add to it; it returns false if results were lost.
    ///
    /// # Errors
    /// If it is known beforehand that the report cannot be written.
    pub fn run(self, add: impl FnOnce(&mut Report) -> bool) -> anyhow::Result<u8> {
        prepare(&self.out)?;
        let mut report = simulate(&self.sweep, self.shrink, &self.cancel).with_score(self.score);
        let is_lost = !add(&mut report);
        let has_all = finish_after(&report, &self.out, self.baseline.as_ref(), is_lost);
        Ok(Verdict::of(&report).exit_code_after(!has_all))
    }
}

/// Sweeps, with a bar on standard error, and shrinks what fails if that is wanted.
pub fn simulate(options: &SweepOptions, shrink: bool, cancel: &CancelToken) -> Report {
    simulate_until(options, (shrink, Wishes::default()), cancel, |_| false)
}

/// How far the trials of flows have come in a report, if it has any.
pub(crate) fn swept_in(report: &Report) -> Option<Swept> {
    Some(report.simulation.as_ref()?.record().search.swept).filter(|it| !it.is_empty())
}

/// The same as [`simulate`], where a seed may be the last.
pub(crate) fn simulate_until(
    options: &SweepOptions,
    (shrink, wishes): (bool, Wishes),
    cancel: &CancelToken,
    is_last: impl Fn(&SeedResult) -> bool,
) -> Report {
    let began = SystemTime::now();
    // It also ends seeds that are under way.
    let options = SweepOptions { cancel: cancel.clone().flag(), ..options.clone() };
    let campaign = if shrink { Campaign::new(&options).learning() } else { Campaign::new(&options) };
    let progress = SeedsBar::new(&options, wishes.ends_with_the_sweep);
    let listener = progress.clone();
    let campaign = campaign.with_trials(wishes, move |news| listener.hear(news));
    let mut simulation = sweep_with_progress(&campaign, (&options, &progress), &is_last);
    if shrink {
        let bar = endless_bar("runs");
        bar.set_message("looking into failures");
        campaign.look_behind_until(&mut simulation, is_last, || bar.inc(1));
        bar.finish_and_clear();
        shrink_with_progress(&campaign, &mut simulation);
    }
    campaign.replay_what_is_shown(&mut simulation);
    campaign.complete_stories(&mut simulation);
    drop(campaign);
    Report { interrupted: cancel.is_cancelled(), ..campaign::report(options.build, began, simulation) }
}

fn sweep_with_progress(
    campaign: &Campaign<'_>,
    (options, bar): (&SweepOptions, &SeedsBar),
    is_last: impl Fn(&SeedResult) -> bool,
) -> SimulationReport {
    let mut has_stopped = false;
    let (mut violated, mut faults, mut known, mut invariants) = (0, 0, 0, BTreeSet::new());
    let done = |_: &_, result: &SeedResult| {
        match result.verdict {
            SeedVerdict::Held => known += u64::from(result.is_set_aside()),
            SeedVerdict::Violated => violated += 1,
            SeedVerdict::HarnessFault => faults += 1,
        }
        // One bug would fill the screen with lines that all say the same.
        if let Some(first) = result.violations.first().filter(|_| invariants.insert(result.law.clone())) {
            let news = format!(
                "seed {} violated {}: {}",
                result.seed,
                first.judge,
                first.evidence.lines().next().unwrap_or_default()
            );
            bar.say(&news);
        }
        let known = if known > 0 { format!(", {known} known") } else { String::new() };
        bar.count_a_seed(format!("{violated} failed, {faults} without result{known}"));
        has_stopped |= is_last(result) && !options.cancel.swap(true, Ordering::Relaxed);
    };
    let mut report = campaign.sweep(done);
    if has_stopped {
        // That was not Ctrl-C, so shrinking may go ahead.
        options.cancel.store(false, Ordering::Relaxed);
        report.seeds_requested = report.ran();
    }
    bar.finish();
    report
}

/// Shrinks what other machines have found. Only the merged report tells which failures share a cause.
pub fn shrink_merged(options: &SweepOptions, mut report: Report) -> Report {
    let (Some(simulation), Some(directory)) = (&mut report.simulation, &options.artifacts) else {
        return report;
    };
    let mut violated = simulation.seeds.iter_mut().filter(|seed| seed.verdict == SeedVerdict::Violated);
    if let Err(error) = violated.try_for_each(|seed| draw_case(seed, directory, options)) {
        eprintln!("warning: nothing is shrunk: cannot write to {}: {error}", directory.display());
        return report;
    }
    shrink_cases(options, report)
}

/// Gives a seed that ran on another machine a case file here, with the plan that it draws.
pub(crate) fn draw_case(
    seed: &mut SeedResult,
    directory: &Path,
    options: &SweepOptions,
) -> anyhow::Result<()> {
    let plan = options.scenario.written_plan(seed.seed)?;
    Ok(failure_files::adopt(directory, &plan, seed, &options.scenario.program, &options.build)?)
}

/// Shrinks the failures of a merged report whose case files are on this machine.
pub(crate) fn shrink_cases(options: &SweepOptions, mut report: Report) -> Report {
    let began = Instant::now();
    if let Some(simulation) = &mut report.simulation {
        shrink_with_progress(&Campaign::new(options), simulation);
    }
    report.elapsed_seconds += began.elapsed().as_secs_f64();
    report
}

/// Looks for the smallest cases of what a sweep has found, with a bar on standard error.
fn shrink_with_progress(campaign: &Campaign<'_>, report: &mut SimulationReport) {
    if report.seeds.iter().all(|seed| laws(seed).is_empty()) {
        return;
    }
    let bar = timed_bar("plans", SHRINKING);
    bar.set_message("shrinking failures");
    campaign.shrink(report, SHRINKING, || bar.inc(1));
    bar.finish_and_clear();
}
