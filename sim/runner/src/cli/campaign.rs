//! `campaign`: campaigns that remember, and campaigns on any number of machines.

use super::any_scenario;
use super::kept::Kept;
use super::payloads::Payloads;
use super::seeds::Seeds;
use super::trials::Trials;
use super::warnings::Warnings;
use crate::job;
use crate::memory::{self, CampaignState};
use crate::queue::{self, Queued};
use crate::report_files::{finish_after, prepare, read, read_score};
use anyhow::ensure;
use clap::Args;
use reports::verdict::Verdict;
use seedstorm::campaign::{SweepOptions, Wishes};
use seedstorm::scenario::Program;
use seedstorm_console::{CancelToken, eprintln, println};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// The flags of `campaign`.
#[derive(Args)]
pub struct Campaign<const FILE: bool> {
    #[command(flatten)]
    seeds: Seeds<FILE>,
    /// Runs for this long, instead of for a number of seeds.
    #[arg(long = "for", value_name = "TIME", value_parser = humantime::parse_duration, conflicts_with_all = ["seeds", "queue"])]
    lasts: Option<Duration>,
    /// The directory that remembers: known cases run first, new seeds follow the last ones, and new failures are bisected.
    #[arg(long, value_name = "DIR", required_unless_present = "queue")]
    state: Option<PathBuf>,
    /// Does not look for the commit that made a case fail, which takes a build for each step.
    #[arg(long, requires = "state")]
    no_bisect: bool,
    /// A shell command that builds the programs, run beside the system file at each commit that a bisection tries.
    #[arg(long, value_name = "COMMAND", requires = "state", conflicts_with = "no_bisect", hide = !FILE)]
    build: Option<String>,
    /// NATS server over which workers get their seeds, such as nats://10.0.0.1:4222.
    #[arg(long, value_name = "URL")]
    queue: Option<String>,
    /// Works for the campaign in the queue until it ends. That campaign says what is run.
    #[arg(long, requires = "queue", conflicts_with_all = [
        "state", "seeds", "first_seed", "scenario", "faults", "strategy", "range", "lost_after", "baseline",
        "score", "cases", "nearby", "deny_warnings"
    ])]
    work: bool,
    /// Seeds that a worker takes from the queue at a time.
    #[arg(long, requires = "queue", default_value_t = 50, value_parser = clap::value_parser!(u64).range(1..))]
    range: u64,
    /// Seeds of a worker that has been silent for this long go to another one.
    #[arg(long, requires = "queue", default_value = "30s", value_parser = humantime::parse_duration)]
    lost_after: Duration,
    /// Leaves failures as they are, instead of shrinking them for up to a minute.
    #[arg(long, conflicts_with = "work")]
    no_shrink: bool,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long)]
    baseline: Option<PathBuf>,
    /// The mutants.json of `mutants`: the summary and the page of --state show its detection score.
    #[arg(long, value_name = "FILE", hide = FILE)]
    score: Option<PathBuf>,
    /// The directory for the report.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    out: PathBuf,
    #[command(flatten)]
    payloads: Payloads,
    #[command(flatten)]
    kept: Kept,
    #[command(flatten)]
    warnings: Warnings,
    #[command(flatten)]
    trials: Trials<FILE>,
}

impl<const FILE: bool> Campaign<FILE> {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        ensure!(
            self.build.is_none() || program.system_file.is_some(),
            "--build is for a system file, and Cargo builds this program: leave it out"
        );
        let program = &self.payloads.applied_to(program);
        let before = self.baseline.as_deref().map(read).transpose()?;
        let score = self.score.as_deref().map(read_score).transpose()?;
        let cancel = CancelToken::on_ctrl_c();
        let scenario = if self.work { any_scenario(program) } else { self.seeds.which.select(program) }?;
        let mut options = SweepOptions {
            lasts: self.lasts,
            cancel: cancel.clone().flag(),
            ..self.seeds.options_of(scenario, Some(&self.out))
        };
        prepare(&self.out)?;
        let queued = self.queue.map(|url| Queued { url, range: self.range, lost_after: self.lost_after });
        if let Some(queued) = queued.as_ref().filter(|_| self.work) {
            queue::work(queued, &options, &cancel)?;
            return Ok(0);
        }
        let _lock = self.state.as_deref().map(memory::lock).transpose()?;
        let mut memory =
            self.state.map(|directory| CampaignState::open(&directory, &options.scenario)).transpose()?;
        let mut cases = self.kept.run(&mut options, false)?;
        let goes_on = queued.is_none() && !self.seeds.are_counted() && options.has_an_agenda();
        let mut wishes = Wishes {
            ends_with_the_sweep: goes_on && self.lasts.is_none(),
            earlier: before.as_ref().and_then(job::swept_in),
            ..Wishes::default()
        };
        if let Some(memory) = &mut memory {
            memory.nearby = self.kept.nearby;
            let began = Instant::now();
            cases.extend(memory.retest(&options, cases.len())?.into_iter().map(|(case, _)| case));
            options = crate::cases::rest_of(&options, began);
            // The first trials have the first seeds, and the state knows which of them are still to run.
            match memory.swept().filter(|_| goes_on) {
                Some(swept) => (wishes.earlier, wishes.next_seed) = (Some(swept), memory.next_seed()),
                None => options.first_seed = options.first_seed.max(memory.next_seed()),
            }
        }
        let report = match &queued {
            Some(queued) if self.no_shrink => queue::hand_out(queued, &options, &cancel)?,
            Some(queued) => job::shrink_cases(&options, queue::hand_out(queued, &options, &cancel)?),
            None => job::simulate_until(&options, (!self.no_shrink, wishes), &cancel, |_| false),
        };
        let mut report = report.with_score(score);
        self.kept.add_to(&mut report, cases);
        self.warnings.add_to(&mut report);
        self.trials.add_to(&mut report);
        let has_worked =
            |done: anyhow::Result<()>| done.inspect_err(|error| eprintln!("error: {error:#}")).is_ok();
        let is_saved = memory.as_mut().is_none_or(|it| has_worked(it.add(&report, &options.scenario)));
        let mut has_all = finish_after(&report, &self.out, before.as_ref(), !is_saved);
        if let Some(memory) = memory.as_mut().filter(|_| is_saved) {
            // A build takes as long as it takes.
            options.lasts = None;
            let told = |line: &str| println!("{line}");
            if self.no_bisect || has_worked(memory.bisect_with(self.build.as_deref(), &options, told)) {
                println!("all campaigns: {}", memory.page().display());
            } else {
                has_all = false;
                println!("after that error, the exit code is {}", Verdict::of(&report).exit_code_after(true));
            }
        }
        Ok(Verdict::of(&report).exit_code_after(!has_all))
    }
}
