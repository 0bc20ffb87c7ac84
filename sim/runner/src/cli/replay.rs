//! `replay`: a run beside the recorded one. A case that has come to pass is tested as a kept case is.

use super::copy_out::CopyOut;
use super::logs::Trace;
use super::one::{Picked, print_run, print_story, warn};
use super::payloads::Payloads;
use super::seeds::{WallLimit, Which};
use super::warnings::Warnings;
use super::worst;
use crate::report_files::put;
use crate::{Waiting, cases};
use anyhow::Context;
use clap::Args;
use reports::model::{BuildInfo, SeedResult, SeedVerdict, SimulationReport};
use reports::record::{CaseOutcome, KeptCase, NoResult, Obstacle};
use reports::story::Story;
use reports::verdict::{HalfVerdict, of_run};
use seedstorm::campaign::kept::NEARBY;
use seedstorm::campaign::record::{Comparison, Record};
use seedstorm::campaign::story::{Told, story_of};
use seedstorm::campaign::{self, Limits, SweepOptions, Workers, failure_files};
use seedstorm::scenario::{Inputs, Keep, Outcome, Program, Trial};
use seedstorm_console::{CancelToken, check_writable, eprintln, println};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;

/// Whoever has waited this long for a run is told that another one follows.
const WORTH_A_WORD_S: f64 = 5.0;

/// The help of `--json`, for a scenario in Rust and for a system file.
const JSON: [&str; 2] = [
    "Writes a report of the run as JSON to this file",
    "Prints the result as JSON, and all text to standard error. With a file, writes the run's whole report there instead",
];

/// What a replay has shown.
#[doc(hidden)]
pub struct Replayed {
    pub exit_code: u8,
    pub verdict: HalfVerdict,
    /// The run that has the verdict, with its story.
    pub deciding: SeedResult,
    pub kept: Option<KeptCase>,
    /// `None` if no run is recorded.
    pub is_recorded_run: Option<bool>,
    pub differences: Vec<String>,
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
    wall: WallLimit<FILE>,
    /// Saves plan, history, events, timeline, and the output and core files of programs in this directory.
    #[arg(long, value_name = "DIR")]
    save: Option<PathBuf>,
    #[arg(long, value_name = "FILE", num_args = usize::from(!FILE)..=1, help = JSON[usize::from(FILE)])]
    json: Option<Option<PathBuf>>,
    /// Runs near the case that must pass too [default: 64 if it has failed, and passes with other inputs].
    #[arg(long, value_name = "RUNS", conflicts_with = "seed")]
    nearby: Option<u64>,
    #[command(flatten)]
    warnings: Warnings,
    #[command(flatten)]
    trace: Trace,
    #[command(flatten)]
    copy_out: CopyOut,
    #[command(flatten)]
    payloads: Payloads,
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
        Ok(self.run_to_its_result(program)?.exit_code)
    }

    /// Whether `--json` has no file.
    #[doc(hidden)]
    pub fn prints_json(&self) -> bool {
        self.json == Some(None)
    }

    /// The same as [`Replay::run`], with all that it has shown.
    #[doc(hidden)]
    pub fn run_to_its_result(&self, program: &Program) -> anyhow::Result<Replayed> {
        let program = &self.payloads.applied_to(program);
        let began = SystemTime::now();
        self.json.iter().flatten().try_for_each(|file| check_writable(file))?;
        self.warn_about_another_build(&program.build_info());
        let mut picked = Picked::quietly(program, self.case.as_deref(), self.seed, &self.which)?;
        if !picked.record.has_run() {
            warn(program, &picked.record);
        }
        let keep = Keep { wall_limit: Some(self.wall.limit()), ..Keep::default() };
        let strace = self.trace.install(&|| Ok(picked.run(keep)?.names))?;
        // A core file holds all that its program has had in memory.
        let cores = self.save.clone().filter(|_| program.payloads);
        // Only a run that is expected to fail pays for the events of a story.
        let events = self.save.is_some() || picked.record.violated().is_some() && !self.trace.is_asked_for();
        let begin = move || {
            strace();
            cores.clone().into_iter().for_each(seedstorm::guest::inspect::keep_cores);
        };
        let (mut outcome, inputs) = self.run_picked(&mut picked, Keep { events, ..keep }, begin)?;
        let inputs = || inputs.clone();
        let record = self.save.as_ref().map(|_| Record::of_run(program, &outcome, &inputs()));
        let comparison = picked.record.compare(program, &outcome, &inputs());
        let differences = match &comparison {
            Some(comparison) => account_for(comparison, &mut outcome),
            None if picked.record.has_run() => {
                Vec::from_iter(picked.record.warning(program.surroundings.as_ref()))
            }
            None => Vec::new(),
        };
        differences.iter().for_each(|line| eprintln!("{line}"));
        let workers = Workers::here(Limits { wall: self.wall.limit(), ..Limits::default() });
        let options = SweepOptions {
            workers,
            artifacts: self.save.clone(),
            ..SweepOptions::new(picked.scenario.clone())
        };
        let kept = self.retest(&options, &outcome.result)?;
        let (mut deciding, remarks) = deciding_run(&outcome, kept.as_ref());
        let verdict = of_run(&deciding, self.warnings.deny_warnings);
        print_run(&deciding, &remarks, verdict);
        deciding.story().iter().for_each(print_story);
        let is_recorded_run = comparison.map(|it| it == Comparison::Same);
        let differences = match is_recorded_run {
            Some(false) => picked.record.differences(program, &outcome, &inputs()),
            _ => Vec::new(),
        };
        let summary = || {
            json!({
                "verdict": verdict.label(),
                "exit_code": verdict.exit_code(),
                "violated": BTreeSet::from_iter(deciding.violations.iter().map(|found| &found.judge)),
                "is_recorded_run": is_recorded_run,
                "differences": differences,
            })
        };
        let written = self.write_json(&options, began, (&outcome.result, kept.clone()), summary);
        self.copy_out.run(&picked, keep, &outcome)?;
        let told = self.tell(options, outcome, events, record);
        let told = told.map(|story| story.iter().for_each(|story| deciding.set_story(story)));
        let errors = [written, told].into_iter().filter_map(Result::err);
        let exit_code = errors
            .inspect(|error| eprintln!("error: {error:#}"))
            .fold(verdict.exit_code(), |code, _| worst(code, 2));
        let differences = differences.into_iter().map(|it| it.text).collect();
        Ok(Replayed { exit_code, verdict, deciding, kept, is_recorded_run, differences })
    }

    /// A case is run as it is, and a seed as a campaign would. `picked` then has the plan that has decided.
    fn run_picked(
        &self,
        picked: &mut Picked,
        keep: Keep,
        begin: impl Fn() + Send + Sync + 'static,
    ) -> anyhow::Result<(Outcome, Inputs)> {
        let (Picked { scenario, plan, replay, .. }, begin, mut inputs) = (picked, Arc::new(begin), None);
        let is_of_a_system_file = scenario.program.system_file.is_some();
        let mut trial_of = |plan| {
            if inputs.is_some() && self.trace.is_asked_for() {
                eprintln!(
                    "That run has not passed, and has taken shortcuts. Here is the one without them, which counts."
                );
            }
            let begin = begin.clone();
            let trial =
                Trial::new(plan, keep).replayed_by(replay.clone()).each_beginning_with(move || begin());
            inputs = Some(trial.inputs());
            trial
        };
        // The nodes of a Rust scenario may print, and so does a trace.
        let _waiting = (is_of_a_system_file && !self.trace.is_asked_for()).then(|| Waiting::new("replaying"));
        let outcome = match self.case {
            Some(_) => scenario.run_trial(trial_of(plan.clone())),
            None => scenario.run_to_a_verdict(plan.clone(), trial_of),
        }?;
        plan.knobs.retain(|name, _| self.case.is_some() || outcome.plan.knobs.contains_key(name));
        Ok((outcome, inputs.map(|inputs| inputs()).unwrap_or_default()))
    }

    /// `None` unless the case has passed, and that needs evidence.
    fn retest(&self, options: &SweepOptions, own: &SeedResult) -> anyhow::Result<Option<KeptCase>> {
        let Some(file) = self.case.as_ref().filter(|file| own.verdict == SeedVerdict::Held && file.is_file())
        else {
            return Ok(None);
        };
        let case = cases::read(file)?;
        Ok(self.nearby.or(case.may_have_missed(own).then_some(NEARBY)).map(|nearby| {
            let options = SweepOptions { cancel: CancelToken::on_ctrl_c().flag(), ..options.clone() };
            cases::run(&options, &case, 1, nearby)
        }))
    }

    fn write_json(
        &self,
        options: &SweepOptions,
        began: SystemTime,
        (own, kept): (&SeedResult, Option<KeptCase>),
        summary: impl Fn() -> Value,
    ) -> anyhow::Result<()> {
        let Some(Some(file)) = &self.json else { return Ok(()) };
        let mut simulation = SimulationReport {
            scenario: options.scenario.name().into(),
            first_seed: own.seed,
            seeds_requested: 1,
            jobs: 1,
            elapsed_seconds: own.wall_seconds,
            seeds: vec![own.clone()],
            ..SimulationReport::default()
        };
        simulation.amend(|record| record.cases.extend(kept));
        let mut report = campaign::report(options.build.clone(), began, simulation);
        self.warnings.add_to(&mut report);
        let mut all: Value = serde_json::from_slice(&reports::json::to_bytes(&report)?)?;
        all["replay"] = summary();
        // One run is not asked for what a campaign has to show.
        all["verdict"] =
            json!({ "result": all["replay"]["verdict"], "exit_code": all["replay"]["exit_code"] });
        put(file, format!("{all:#}\n").as_bytes())
    }

    /// Prints the story of the run, and saves it with its `record` if that is asked for. `events`: the run has kept them.
    fn tell(
        &self,
        mut options: SweepOptions,
        outcome: Outcome,
        events: bool,
        record: Option<Record>,
    ) -> anyhow::Result<Option<Story>> {
        let program = &options.scenario.program;
        let runs_again = outcome.result.verdict == SeedVerdict::Violated && (self.save.is_some() || !events);
        if runs_again && outcome.result.wall_seconds >= WORTH_A_WORD_S {
            options.cancel = CancelToken::on_ctrl_c().flag();
            eprintln!("Its story takes further runs. Ctrl-C skips them, and keeps this verdict.");
        }
        let Some((directory, record)) = self.save.as_ref().zip(record) else {
            let story = match outcome.result.verdict {
                SeedVerdict::Violated if events => Some(Told::with_its_file(outcome, &options).account.story),
                SeedVerdict::Violated => story_of(&options, &outcome.plan),
                _ => None,
            };
            story.iter().for_each(print_story);
            return Ok(story);
        };
        let told = Told::beside_its_twin(outcome, &options);
        let story = told.account.story.clone();
        print_story(&story);
        let with_record = |files| record.write_into(&directory.join(failure_files::CASE)).map(|()| files);
        let files = told.save(directory, program, &options.build).and_then(with_record);
        let files = files.with_context(|| format!("cannot save in {}", directory.display()))?;
        files.iter().for_each(|file| println!("saved {file}"));
        Ok(Some(story))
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

/// Makes a harness fault of a replay that differs for no reason. Gives the lines that tell of other differences.
fn account_for(comparison: &Comparison, outcome: &mut Outcome) -> Vec<String> {
    let mut lines = Vec::new();
    match comparison {
        Comparison::Other { recorded, reasons } if reasons.is_empty() => outcome.result.amend(|record| {
            let reason = format!(
                "This is not the recorded run, which was {recorded}, and none of its inputs differs.\n\
                 Something escapes the simulation; `check-determinism` looks for the first event that differs."
            );
            (record.findings, record.no_result) = (Vec::new(), Some(NoResult { kind: Obstacle::Harness, reason }));
        }),
        Comparison::Other { recorded, reasons } => {
            lines.push(format!("warning: this is not the recorded run, which was {recorded}. What differs:"));
            lines.extend(reasons.iter().map(|reason| format!("  {reason}")));
        }
        _ => outcome.remarks.push("the same run as recorded".to_owned()),
    }
    lines
}

/// The run that has the verdict of a replay, and its remarks.
fn deciding_run(own: &Outcome, kept: Option<&KeptCase>) -> (SeedResult, Vec<String>) {
    let (mut result, mut remarks) = (own.result.clone(), own.remarks.clone());
    let Some(KeptCase { outcome, reason, result: nearby, .. }) = kept else { return (result, remarks) };
    match (outcome, nearby) {
        (CaseOutcome::Fails, Some(nearby)) => {
            let shown = "this is the run of that plan, which `renew` writes as a case".to_owned();
            return (nearby.clone(), vec![format!("the case fails: {reason}"), shown]);
        }
        (CaseOutcome::Fixed, _) => remarks.push(format!("the case is fixed: {reason}")),
        (CaseOutcome::SetAside, _) => remarks.push(format!("the case is set aside: {reason}")),
        _ => result.amend(|it| {
            it.no_result = Some(NoResult { kind: Obstacle::Inconclusive, reason: reason.clone() })
        }),
    }
    (result, remarks)
}
