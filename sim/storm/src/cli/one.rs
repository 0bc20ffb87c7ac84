//! One run: of a seed, of a plan, of a case file; and what is said about it.

use super::campaign::worst;
use super::real::Real;
use super::seeds::Which;
use super::{Replay, RunSeed};
use crate::artifacts;
use crate::build_info::{self, replay_case_line, replay_line};
use crate::run::{Keep, Outcomes};
use anyhow::Context;
use reports::model::{BuildInfo, SeedVerdict};
use seedstorm::Plan;
use server::{eprintln, print, println};
use std::path::Path;
use std::process::ExitCode;

pub(super) fn run_seed(seed: &RunSeed) -> anyhow::Result<ExitCode> {
    let (plan, line) = picked(seed.plan.as_deref(), seed.seed, seed.which, &build_info::current())?;
    // Before the simulation: faults that are refused need not be waited for.
    let real = if seed.real { Some(Real::of(&plan, seed.html.as_deref())?) } else { None };
    let wall_limit = Some(*seed.wall.seed_wall_limit);
    let keep = Keep { wall_limit, timeline: real.is_some(), ..Keep::default() };
    let outcomes = crate::run::run(plan, keep, line)?;
    let code = print_outcome(&outcomes);
    let code = match real {
        Some(real) => worst(code, real.beside(&outcomes.result)),
        None => code,
    };
    Ok(ExitCode::from(code))
}

/// The plan of a case file, or else of a seed, and the command that runs it again.
pub(super) fn picked(
    case: Option<&Path>,
    seed: Option<u64>,
    which: Which,
    build: &BuildInfo,
) -> anyhow::Result<(Plan, String)> {
    match (case, seed) {
        (Some(case), _) => Ok((read_plan(case)?, replay_case_line(case, build))),
        (None, Some(seed)) => {
            let scenario = which.scenario();
            Ok((scenario.plan(seed), replay_line(&scenario, seed, build)))
        }
        (None, None) => anyhow::bail!("name a case file or --seed"),
    }
}

/// Reads a plan and refuses it with file and line if it cannot be carried out.
pub(super) fn read_plan(file: &Path) -> anyhow::Result<Plan> {
    let name = file.display().to_string();
    let text = loadgen::read_text(file).with_context(|| format!("cannot read {name}"))?;
    let refuse = |error: seedstorm::PlanError| anyhow::anyhow!(error.in_file(&name, &text));
    let plan = Plan::from_toml(&text).map_err(refuse)?;
    crate::scenario::Knobs::of(&plan).map_err(refuse)?;
    Ok(plan)
}

fn outcome_text(outcomes: &Outcomes) -> String {
    let result = &outcomes.result;
    let word = match result.verdict {
        SeedVerdict::Held => "held",
        SeedVerdict::Violated => "VIOLATED",
        SeedVerdict::HarnessFault => "HARNESS FAULT",
    };
    let reports::model::OperationCounts { ok, rejected, unknown } = result.operations;
    let mut lines = vec![
        format!("seed {} {word}", result.seed),
        format!("  {:.1} simulated seconds in {:.2} s", result.simulated_seconds, result.wall_seconds),
        format!("  {} events, hash {}", result.events, result.event_hash),
        format!(
            "  operations: {ok} ok, {rejected} rejected, {unknown} unknown; {} elections",
            result.elections
        ),
    ];
    lines.extend(
        result
            .faults
            .iter()
            .map(|f| format!("  {}: armed {}, fired {}, bit {}", f.kind, f.armed, f.fired, f.bit)),
    );
    if !outcomes.memory.is_empty() {
        let mib = |bytes: u64| bytes as f64 / f64::from(1 << 20);
        let most = outcomes.memory.iter().map(|(node, bytes)| format!("{node} {:.1}", mib(*bytes)));
        lines.push(format!("  most memory held, in MiB: {}", most.collect::<Vec<_>>().join(", ")));
    }
    lines.extend(outcomes.latency.map(|latency| format!("  a well-behaved client under attack: {latency}")));
    // A bisection reads these lines, also from the programs of other commits.
    lines.extend(result.violations.iter().map(|v| format!("  violated {}: {}", v.judge, v.evidence)));
    lines.extend(result.harness_fault.iter().map(|fault| format!("  {fault}")));
    if result.verdict != SeedVerdict::Held {
        lines.push(format!("  replay: {}", result.replay));
    }
    lines.join("\n") + "\n"
}

/// Says what came of a run; gives its exit code.
pub(super) fn print_outcome(outcomes: &Outcomes) -> u8 {
    print!("{}", outcome_text(outcomes));
    match outcomes.result.verdict {
        SeedVerdict::Held => 0,
        SeedVerdict::Violated => 1,
        SeedVerdict::HarnessFault => 2,
    }
}

pub(super) fn run_replay(replay: Replay) -> anyhow::Result<ExitCode> {
    let build = build_info::current();
    warn_if_another_program(&replay, &build);
    let (plan, line) = picked(replay.file.as_deref(), replay.seed, replay.which, &build)?;
    if replay.trace.trace {
        super::logs::install(&replay.trace, &plan)?;
    }
    let wall_limit = Some(*replay.wall.seed_wall_limit);
    let keep = Keep { events: replay.save.is_some(), wall_limit, ..Keep::default() };
    let outcomes = crate::run::run(plan, keep, line)?;
    let code = print_outcome(&outcomes);
    let Some(folder) = &replay.save else { return Ok(ExitCode::from(code)) };
    match artifacts::save(folder, &outcomes, &build) {
        Ok(files) => {
            files.iter().for_each(|file| println!("saved {file}"));
            Ok(ExitCode::from(code))
        }
        Err(error) => {
            eprintln!("error: cannot save in {}: {error}", folder.display());
            Ok(ExitCode::from(worst(code, 2)))
        }
    }
}

fn warn_if_another_program(replay: &Replay, build: &BuildInfo) {
    if let Some(commit) = replay.commit.as_ref().filter(|commit| **commit != build.commit) {
        eprintln!("warning: found at commit {commit}, this is {}: the run may go another way", build.commit);
    } else if replay.dirty || (replay.commit.is_some() && build.dirty) {
        eprintln!("warning: there were or are uncommitted changes: the run may go another way");
    }
    if let Some(profile) = replay.profile.as_ref().filter(|profile| **profile != build.profile) {
        eprintln!("warning: found with a {profile} build, this is a {} build", build.profile);
    }
}
