//! `plan` and `run`: one seed or case file, and what is printed about it.

use super::seeds::{WallLimit, Which};
use crate::report_files::has_colour;
use anyhow::Context;
use clap::Args;
use reports::model::{OperationCounts, SeedResult};
use reports::story::Story;
use reports::verdict::{HalfVerdict, of_run};
use seedstorm::campaign::record::Record;
use seedstorm::plan::shortcuts::{KEPT_DISKS, REUSE_STARTS};
use seedstorm::scenario::{Keep, Outcome, Program, Selection, Trial};
use seedstorm::{Plan, PlanError};
use seedstorm_console::{eprintln, print, println, read_text};
use std::path::{Path, PathBuf};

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
    wall: WallLimit<FILE>,
    #[command(flatten)]
    which: Which<FILE>,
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
        let scenario = self.which.select(program)?;
        match scenario.draw_after_its_survey(self.seed)? {
            (plan, Some(origin)) => print!("# {}\n{}", origin.sentence(), plan.to_toml()),
            _ => print!("{}", scenario.written_plan(self.seed)?.to_toml()),
        }
        Ok(0)
    }
}

/// A plan that a command line names.
pub(super) struct Picked {
    pub(super) scenario: Selection,
    pub(super) plan: Plan,
    /// The command that runs it again.
    pub(super) replay: String,
    pub(super) record: Record,
}

impl Picked {
    /// A case file, or else a seed.
    pub(super) fn of<const FILE: bool>(
        program: &Program,
        case: Option<&Path>,
        seed: Option<u64>,
        which: &Which<FILE>,
    ) -> anyhow::Result<Self> {
        let mut picked = Picked::quietly(program, case, seed, which)?;
        warn(program, &picked.record);
        // Only a run tells with which of its shortcuts a campaign reports a seed.
        if case.is_none() && [REUSE_STARTS, KEPT_DISKS].iter().any(|knob| picked.plan.has(knob)) {
            let keep = Keep::default();
            let knobs =
                picked.scenario.run_to_a_verdict(picked.plan.clone(), |it| Trial::new(it, keep))?.plan.knobs;
            picked.plan.knobs.retain(|name, _| knobs.contains_key(name));
        }
        Ok(picked)
    }

    pub(super) fn quietly<const FILE: bool>(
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
    Ok((program.select_for(&plan).map_err(refuse)?, program.concealing(plan), record))
}

/// Says what is known to differ from the recorded run before anything has run.
pub(super) fn warn(program: &Program, record: &Record) {
    record.warning(program.surroundings.as_ref()).iter().for_each(|warning| eprintln!("{warning}"));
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
        let keep = Keep { wall_limit: Some(self.wall.limit()), timeline, ..Keep::default() };
        Ok(self.picked(program)?.run(keep)?)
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
    let verdict = of_run(result, false);
    print_run(result, remarks, verdict);
    verdict.exit_code()
}

pub(super) fn print_run(result: &SeedResult, remarks: &[String], verdict: HalfVerdict) {
    let is_set_aside = verdict.exit_code() == 0 && result.is_set_aside();
    let word = if is_set_aside { "SET ASIDE: all of its findings are known" } else { verdict.label() };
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
    // The bisection of an earlier release reads these lines.
    result.violations.iter().for_each(|found| println!("  violated {}: {}", found.judge, found.evidence));
    result.harness_fault.iter().flat_map(|fault| fault.lines()).for_each(|line| println!("  {line}"));
    if verdict.exit_code() != 0 {
        println!("  replay: {}", result.replay);
    }
}
