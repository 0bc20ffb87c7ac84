//! `plan`, `run` and `replay`: one seed or case file, and what is printed about it.

use super::copy_out::CopyOut;
use super::logs::Trace;
use super::payloads::Payloads;
use super::seeds::{WallLimit, Which};
use super::worst;
use crate::report_files::has_colour;
use anyhow::Context;
use clap::Args;
use reports::model::{BuildInfo, OperationCounts, SeedVerdict};
use reports::story::Story;
use seedstorm::Fault;
use seedstorm::campaign::record::{Comparison, Record};
use seedstorm::campaign::story::{Told, story_of};
use seedstorm::campaign::{Limits, SweepOptions, Workers, failure_files};
use seedstorm::scenario::{Keep, Outcome, Program, Selection, Trial};
use seedstorm::stackless::from_any_stack;
use seedstorm::{Plan, PlanError};
use seedstorm_console::{CancelToken, eprintln, print, println, read_text};
use std::path::{Path, PathBuf};

/// Whoever has waited this long for a run is told that another one follows.
const WORTH_A_WORD_S: f64 = 5.0;

/// The flags of `run`.
#[derive(Args)]
pub struct RunSeed<const FILE: bool> {
    /// The seed; its plan is drawn from it.
    #[arg(long, required_unless_present = "plan")]
    seed: Option<u64>,
    /// A plan, as `plan` prints it.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["seed", "scenario", "faults", "strategy"])]
    plan: Option<PathBuf>,
    #[command(flatten)]
    wall: WallLimit,
    #[command(flatten)]
    which: Which<FILE>,
}

/// The flags of `replay`.
#[derive(Args)]
pub struct Replay<const FILE: bool> {
    /// A case file.
    #[arg(conflicts_with_all = ["seed", "scenario", "faults", "strategy"], required_unless_present = "seed")]
    case: Option<PathBuf>,
    /// The seed to run again, with the plan that it draws.
    #[arg(long)]
    seed: Option<u64>,
    #[command(flatten)]
    which: Which<FILE>,
    /// The commit at which the failure was found; warns at another one.
    #[arg(long, hide = FILE)]
    commit: Option<String>,
    /// The failure was found with uncommitted changes.
    #[arg(long, hide = FILE)]
    dirty: bool,
    /// The build profile with which the failure was found; warns with another one.
    #[arg(long, hide = FILE)]
    profile: Option<String>,
    #[command(flatten)]
    wall: WallLimit,
    /// Saves plan, history, events, timeline, and the output and core files of programs in this directory.
    #[arg(long, value_name = "DIR")]
    save: Option<PathBuf>,
    #[command(flatten)]
    trace: Trace,
    #[command(flatten)]
    copy_out: CopyOut,
    #[command(flatten)]
    payloads: Payloads,
}

/// The flags of `plan`.
#[derive(Args)]
pub struct PlanOf<const FILE: bool> {
    /// The seed whose plan is printed.
    #[arg(long)]
    seed: u64,
    #[command(flatten)]
    which: Which<FILE>,
}

impl<const FILE: bool> PlanOf<FILE> {
    /// Prints the plan.
    ///
    /// # Errors
    /// If no scenario is chosen, or it refuses its own plan.
    pub fn run(&self, program: &Program) -> anyhow::Result<u8> {
        print!("{}", self.which.select(program)?.written_plan(self.seed)?.to_toml());
        Ok(0)
    }
}

/// A plan that a command line names.
pub(super) struct Picked {
    pub(super) scenario: Selection,
    pub(super) plan: Plan,
    /// The command that runs it again.
    pub(super) replay: String,
    record: Record,
}

impl Picked {
    /// A case file, or else a seed.
    pub(super) fn of<const FILE: bool>(
        program: &Program,
        case: Option<&Path>,
        seed: Option<u64>,
        which: &Which<FILE>,
    ) -> anyhow::Result<Self> {
        Picked::quietly(program, case, seed, which).inspect(|picked| warn(program, &picked.record))
    }

    fn quietly<const FILE: bool>(
        program: &Program,
        case: Option<&Path>,
        seed: Option<u64>,
        which: &Which<FILE>,
    ) -> anyhow::Result<Self> {
        let build = program.build_info();
        if let Some(case) = case {
            let (scenario, plan, record) = read_plan(program, case)?;
            return Ok(Picked { scenario, plan, replay: program.replay_case_line(case, &build), record });
        }
        let (seed, scenario) = (seed.context("name a case file or --seed")?, which.select(program)?);
        let (plan, replay) = (scenario.surveyed_plan(seed)?, scenario.replay_line(seed, &build));
        Ok(Picked { scenario, plan, replay, record: Record::default() })
    }

    pub(super) fn run(&self, keep: Keep) -> Result<Outcome, PlanError> {
        self.scenario.run(self.plan.clone(), keep, self.replay.clone())
    }
}

/// Reads a plan, and refuses it with file and line if it cannot be carried out.
pub(super) fn read_plan(program: &Program, file: &Path) -> anyhow::Result<(Selection, Plan, Record)> {
    let name = file.display().to_string();
    let text = read_text(file).with_context(|| format!("cannot read {name}"))?;
    let refuse = |error: PlanError| anyhow::anyhow!(error.in_file(&name, &text));
    let plan = Plan::from_toml(&text).map_err(refuse)?;
    let record = Record::in_case(&text).with_context(|| name.clone())?;
    Ok((program.select_for(&plan).map_err(refuse)?, plan, record))
}

/// Says what is known to differ from the recorded run before anything has run.
pub(super) fn warn(program: &Program, record: &Record) {
    record.warning(program.surroundings.as_ref()).iter().for_each(|warning| eprintln!("{warning}"));
}

/// Makes a harness fault of a replay that differs for no reason. Gives the lines that tell of other differences.
fn account_for(comparison: Comparison, outcome: &mut Outcome) -> Vec<String> {
    let mut lines = Vec::new();
    match comparison {
        Comparison::Other { recorded, reasons } if reasons.is_empty() => {
            let result = &mut outcome.result;
            (result.verdict, result.violations) = (SeedVerdict::HarnessFault, Vec::new());
            result.harness_fault = Some(format!(
                "This is not the recorded run, which was {recorded}, and none of its inputs differs.\n\
                 Something escapes the simulation; `check-determinism` looks for the first event that differs."
            ));
        }
        Comparison::Other { recorded, reasons } => {
            lines.push(format!("warning: this is not the recorded run, which was {recorded}. What differs:"));
            lines.extend(reasons.iter().map(|reason| format!("  {reason}")));
            let has_passed = outcome.result.verdict == SeedVerdict::Held && !outcome.result.is_set_aside();
            let has_begun = |fault: &Fault| {
                outcome.result.faults.iter().any(|count| count.kind == fault.kind.name() && count.fired > 0)
            };
            let mut at_stacks =
                outcome.plan.faults.iter().filter(|fault| from_any_stack(fault).is_some()).peekable();
            if recorded.starts_with("FAIL")
                && has_passed
                && at_stacks.peek().is_some()
                && !at_stacks.any(has_begun)
            {
                outcome.result.verdict = SeedVerdict::HarnessFault;
                outcome.result.harness_fault = Some(
                    "No fault has met its call site, so this run shows nothing. Another build of a program has other \
                     stacks: run `renew`, or remove the brackets from each site in the case."
                        .into(),
                );
            } else if recorded.starts_with("FAIL") && has_passed {
                lines.push("If none of that is a fix, `renew` searches for the failure again.".to_owned());
            }
        }
        _ => outcome.remarks.push("the same run as recorded".to_owned()),
    }
    lines
}

impl<const FILE: bool> super::NamesCase for RunSeed<FILE> {
    fn case(&self) -> Option<&Path> {
        self.plan.as_deref()
    }
}

impl<const FILE: bool> RunSeed<FILE> {
    fn picked(&self, program: &Program) -> anyhow::Result<Picked> {
        Picked::of(program, self.plan.as_deref(), self.seed, &self.which)
    }

    /// The plan that would be run.
    ///
    /// # Errors
    /// If its file cannot be read, or the scenario refuses it.
    pub fn plan(&self, program: &Program) -> anyhow::Result<Plan> {
        Ok(self.picked(program)?.plan)
    }

    /// Runs it. With `timeline`, the result has one even if the run passes.
    ///
    /// # Errors
    /// As [`RunSeed::plan`].
    pub fn run(&self, program: &Program, timeline: bool) -> anyhow::Result<Outcome> {
        let keep = Keep { wall_limit: Some(*self.wall.seed_wall_limit), timeline, ..Keep::default() };
        Ok(self.picked(program)?.run(keep)?)
    }
}

impl<const FILE: bool> super::NamesCase for Replay<FILE> {
    fn case(&self) -> Option<&Path> {
        self.case.as_deref()
    }
}

impl<const FILE: bool> Replay<FILE> {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(&self, program: &Program) -> anyhow::Result<u8> {
        let program = &self.payloads.applied_to(program);
        let build = program.build_info();
        self.warn_about_another_build(&build);
        let picked = Picked::quietly(program, self.case.as_deref(), self.seed, &self.which)?;
        if !picked.record.has_run() {
            warn(program, &picked.record);
        }
        let keep = Keep { wall_limit: Some(*self.wall.seed_wall_limit), ..Keep::default() };
        let strace = self.trace.install(&|| Ok(picked.run(keep)?.names))?;
        // A core file holds all that its program has had in memory.
        let cores = self.save.clone().filter(|_| program.payloads);
        // Only a run that is expected to fail pays for the events of a story.
        let events = self.save.is_some() || picked.record.violated().is_some() && !self.trace.is_asked_for();
        let trial = Trial::new(picked.plan.clone(), Keep { events, ..keep });
        let trial = trial.replayed_by(picked.replay.clone()).each_beginning_with(move || {
            strace();
            cores.clone().into_iter().for_each(seedstorm::guest::inspect::keep_cores);
        });
        let inputs = trial.inputs();
        let mut outcome = picked.scenario.run_trial(trial)?;
        let record = self.save.as_ref().map(|_| Record::of_run(program, &outcome, &inputs()));
        let differences = match picked.record.compare(program, &outcome, &inputs()) {
            Some(comparison) => account_for(comparison, &mut outcome),
            None if picked.record.has_run() => {
                Vec::from_iter(picked.record.warning(program.surroundings.as_ref()))
            }
            None => Vec::new(),
        };
        let code = print_outcome(&outcome);
        differences.iter().for_each(|line| eprintln!("{line}"));
        self.copy_out.run(&picked, keep, &outcome)?;
        let workers = Workers::here(Limits { wall: *self.wall.seed_wall_limit, ..Limits::default() });
        let mut options = SweepOptions { workers, ..SweepOptions::new(picked.scenario) };
        let runs_again = outcome.result.verdict == SeedVerdict::Violated && (self.save.is_some() || !events);
        if runs_again && outcome.result.wall_seconds >= WORTH_A_WORD_S {
            options.cancel = CancelToken::on_ctrl_c().flag();
            eprintln!("Its story takes further runs. Ctrl-C skips them, and keeps this verdict.");
        }
        let Some((directory, record)) = self.save.as_ref().zip(record) else {
            let story = match outcome.result.verdict {
                SeedVerdict::Violated if events => Some(Told::with_its_file(outcome, &options).account.story),
                SeedVerdict::Violated => story_of(&options, &picked.plan),
                _ => None,
            };
            story.iter().for_each(print_story);
            return Ok(code);
        };
        let told = Told::beside_its_twin(outcome, &options);
        print_story(&told.account.story);
        let with_record = |files| record.write_into(&directory.join(failure_files::CASE)).map(|()| files);
        match told.save(directory, program, &build).and_then(with_record) {
            Ok(files) => {
                files.iter().for_each(|file| println!("saved {file}"));
                Ok(code)
            }
            Err(error) => {
                eprintln!("error: cannot save in {}: {error}", directory.display());
                Ok(worst(code, 2))
            }
        }
    }

    fn warn_about_another_build(&self, build: &BuildInfo) {
        if let Some(commit) = self.commit.as_ref().filter(|commit| **commit != build.commit) {
            eprintln!(
                "warning: found at commit {commit}, this is {}: the run may go another way",
                build.commit
            );
        } else if self.dirty || (self.commit.is_some() && build.dirty) {
            eprintln!("warning: there were or are uncommitted changes: the run may go another way");
        }
        if let Some(profile) = self.profile.as_ref().filter(|profile| **profile != build.profile) {
            eprintln!("warning: found with a {profile} build, this is a {} build", build.profile);
        }
    }
}

/// Prints a story between empty lines, unless it is empty itself.
pub(super) fn print_story(story: &Story) {
    if !story.is_empty() {
        print!("\n{}\n", reports::terminal::story(story, has_colour()));
    }
}

/// Prints the outcome of a run, and returns its exit code.
pub fn print_outcome(Outcome { result, remarks, .. }: &Outcome) -> u8 {
    let (word, code) = match result.verdict {
        SeedVerdict::Held if result.is_set_aside() => ("SET ASIDE: all of its findings are known", 0),
        SeedVerdict::Held => ("PASS", 0),
        SeedVerdict::Violated => ("FAIL", 1),
        SeedVerdict::HarnessFault if result.is_undecided() => ("INCONCLUSIVE", 2),
        SeedVerdict::HarnessFault => ("HARNESS FAULT", 2),
    };
    println!("seed {} {word}", result.seed);
    println!("  {:.1} simulated seconds in {:.2} s", result.simulated_seconds, result.wall_seconds);
    println!("  {} events, hash {}", result.events, result.event_hash);
    let OperationCounts { ok, rejected, unknown } = result.operations;
    if ok + rejected + unknown + result.elections > 0 {
        let elections =
            if result.elections > 0 { format!("; {} elections", result.elections) } else { String::new() };
        println!("  operations: {ok} ok, {rejected} rejected, {unknown} unknown{elections}");
    }
    for fault in &result.faults {
        println!(
            "  {}: planned {}, injected {}, took effect {}",
            fault.kind, fault.armed, fault.fired, fault.bit
        );
    }
    remarks.iter().for_each(|remark| println!("  {remark}"));
    // A bisection reads these lines, also from the binaries of other commits.
    result.violations.iter().for_each(|found| println!("  violated {}: {}", found.judge, found.evidence));
    result.harness_fault.iter().flat_map(|fault| fault.lines()).for_each(|line| println!("  {line}"));
    if code != 0 {
        println!("  replay: {}", result.replay);
    }
    code
}
