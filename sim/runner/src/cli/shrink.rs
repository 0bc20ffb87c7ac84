//! `shrink`.

use super::one::{print_story, read_plan, warn};
use super::payloads::Payloads;
use crate::progress::timed_bar;
use anyhow::Context;
use clap::Args;
use reports::model::SeedResult;
use seedstorm::Plan;
use seedstorm::campaign::failure_files::SMALLEST;
use seedstorm::campaign::shrink::{Smaller, save_another, smaller};
use seedstorm::campaign::story::write_told_case;
use seedstorm::campaign::{SweepOptions, Task, run_all};
use seedstorm::scenario::{Program, is_open};
use seedstorm::shrink::Shrunk;
use seedstorm_console::{CancelToken, eprintln, println};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// After the search: for a control, for the run without the deciding fault, and for the record.
const LAST_RUNS: u32 = 3;

/// The flags of `shrink`.
#[derive(Args)]
pub struct ShrinkCase {
    /// A case file that fails.
    case: PathBuf,
    /// Wall time for all of it.
    #[arg(long = "for", value_name = "TIME", default_value = "60s", value_parser = humantime::parse_duration)]
    lasts: Duration,
    /// The file for the smallest plan [default: smallest.toml beside the case file].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    payloads: Payloads,
}

/// What `shrink` has found.
#[doc(hidden)]
pub struct Minimized {
    pub file: PathBuf,
    /// Of that case, with its story and the command that replays it.
    pub result: SeedResult,
    /// How far it has come, and then any remarks.
    pub sentences: Vec<String>,
}

/// The plan of a case file, and options that run its variations on all processors until Ctrl-C.
pub(super) fn read_case(program: &Program, file: &Path) -> anyhow::Result<(Plan, SweepOptions)> {
    let (scenario, plan, record) = read_plan(program, file)?;
    warn(program, &record);
    let plan = if is_open(&plan) { scenario.written_plan(plan.seed)? } else { plan };
    Ok((plan, SweepOptions { cancel: CancelToken::on_ctrl_c().flag(), ..SweepOptions::new(scenario) }))
}

/// `a.html` for `a.toml`, and never the case file itself.
fn page_beside(case: &Path) -> PathBuf {
    case.with_extension(if case.extension().is_some_and(|it| it == "html") { "page.html" } else { "html" })
}

/// `a-WORDS.toml` for `a.toml`.
pub(super) fn case_beside(case: &Path, words: &str) -> PathBuf {
    let words = words.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    case.with_file_name(format!(
        "{}-{words:.60}.toml",
        case.file_stem().unwrap_or_default().to_string_lossy()
    ))
}

/// Saves a plan of another cause beside the smallest `case`, and gives what is to be said of it.
pub(super) fn tell_of_another(
    another: Option<&Plan>,
    case: &Path,
    result: &SeedResult,
    options: &SweepOptions,
) -> Option<String> {
    let file = case_beside(case, "another");
    let saved = save_another(&file, another?, result, options);
    Some(
        saved.unwrap_or_else(|error| format!("A case of another cause is lost: {}: {error}", file.display())),
    )
}

/// What to say of a case that does not fail only because its findings are known.
pub(super) fn set_aside(options: &SweepOptions, plan: &Plan) -> Option<String> {
    options.scenario.program.system_file.as_ref()?;
    let result = run_all(options, &[Task::bare(options, plan.clone())]).into_values().next()?;
    let entries = result.is_set_aside().then(|| result.set_aside().join("; "))?;
    Some(format!(
        "has only findings that [[known]] sets aside ({entries}); remove that entry to look into them"
    ))
}

/// What is to be said of a search for a plan smaller than `given` that has found none, or has not come to its end.
pub(super) fn shortfall(given: &Plan, shrunk: &Shrunk, options: &SweepOptions) -> Option<String> {
    let (ended, advice) = match options.cancel.load(Ordering::Relaxed) {
        true => ("was interrupted", ""),
        false => ("ran out of time", " `--for` gives it more."),
    };
    match (shrunk.is_complete, shrunk.plan == *given) {
        (true, true) => {
            Some("No smaller plan that was tried fails this way: the case stays as it is.".to_owned())
        }
        (true, false) => None,
        (false, true) => Some(format!("Shrinking {ended} before it had found a smaller plan.{advice}")),
        (false, false) => Some(format!("Shrinking {ended}: there may be a smaller plan.{advice}")),
    }
}

impl super::NamesCase for ShrinkCase {
    fn case(&self) -> Option<&Path> {
        Some(&self.case)
    }
}

impl ShrinkCase {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        self.run_to_its_result(program).map(|_| 0)
    }

    /// The same, with what it has found.
    #[doc(hidden)]
    pub fn run_to_its_result(self, program: &Program) -> anyhow::Result<Minimized> {
        let program = &self.payloads.applied_to(program);
        let (plan, options) = read_case(program, &self.case)?;
        let (began, bar) = (Instant::now(), timed_bar("plans", self.lasts));
        let found = smaller(&options, &plan, self.lasts, LAST_RUNS, || bar.inc(1));
        bar.finish_and_clear();
        let Smaller { shrunk: smallest, mut result, another, run_takes, .. } = found.with_context(|| {
            let why = set_aside(&options, &plan)
                .unwrap_or_else(|| "does not fail, or not in time: there is nothing to shrink".into());
            format!("{} {why}", self.case.display())
        })?;
        let file = self.out.unwrap_or_else(|| self.case.with_file_name(SMALLEST));
        let page = page_beside(&file);
        let for_the_twin = self.lasts.saturating_sub(began.elapsed() + run_takes);
        if for_the_twin.is_zero() {
            let seconds = run_takes.as_secs_f64();
            eprintln!(
                "The time is up, and a run takes about {seconds:.1} s. One more records the case and tells its story."
            );
        }
        let story = write_told_case([&file, &page], (&smallest, &result), &options, for_the_twin)
            .with_context(|| format!("cannot write {}", file.display()))?;
        let (left, before) = (smallest.plan.faults.len(), plan.faults.len());
        let (law, tries) = (&smallest.law, smallest.tries);
        let mut sentences = vec![format!("{law}: {left} of {before} faults are left after {tries} runs")];
        sentences.extend(shortfall(&plan, &smallest, &options));
        sentences.extend(tell_of_another(another.as_ref(), &file, &result, &options));
        sentences.iter().for_each(|sentence| println!("{sentence}"));
        if let Some(story) = story {
            print_story(&story);
            result.set_story(&story);
            match &story.page {
                Some(page) => println!("page: {page}"),
                None => eprintln!("warning: cannot write {}", page.display()),
            }
        }
        result.replay = program.replay_case_line(&file, &options.build);
        println!("saved {}\nreplay: {}", file.display(), result.replay);
        Ok(Minimized { file, result, sentences })
    }
}
