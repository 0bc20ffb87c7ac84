//! One step of a bisection: builds the program from a worktree, and replays a case with it.

use super::bisect::{Probed, git};
use crate::{cases, report_files};
use anyhow::{Context, bail};
use reports::model::SimulationReport;
use reports::record::{CaseOutcome, Finding};
use reports::trend::kind_of_failure;
use seedstorm::campaign::{SweepOptions, Workers, still_running};
use seedstorm::mutants::anchored;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// How a commit becomes something that runs a case.
#[derive(Clone, Copy)]
pub(super) enum Build<'a> {
    /// This cargo builds the program.
    Cargo(&'a OsStr),
    /// This program runs the commit's version of a system file, after a shell command if there is one.
    System(&'a Path, Option<&'a str>),
}

/// The failure that is looked for.
#[derive(Clone, Copy)]
pub(super) struct Wanted<'a> {
    pub(super) file: &'a Path,
    /// As the state has it.
    pub(super) reason: &'a str,
    pub(super) nearby: u64,
}

/// Whether a case fails in the `wanted` way in `tree`, a worktree of the repository that has the workspace at `source`.
/// Build and replay print to `log`.
pub(super) fn probe(
    options: &SweepOptions,
    build: Build<'_>,
    (source, tree): (&Path, &Path),
    wanted: Wanted<'_>,
    log: &File,
) -> anyhow::Result<Probed> {
    let workspace = tree.join(git(source, &["rev-parse", "--show-prefix"])?);
    if !workspace.is_dir() {
        return Ok(Probed::Skipped);
    }
    let replay = match build {
        Build::Cargo(cargo) => with_cargo(options, cargo, (source, tree), &workspace, log)?,
        Build::System(file, command) => with_system_file(options, file, command, &workspace, log)?,
    };
    let Some(mut replay) = replay else { return Ok(Probed::Skipped) };
    replay.arg(wanted.file);
    let (directory, mut thorough) = (tempfile::tempdir()?, Command::new(replay.get_program()));
    let json = directory.path().join("report.json");
    thorough.args(replay.get_args()).arg(format!("--nearby={}", wanted.nearby)).arg("--json").arg(&json);
    exit_code(&mut thorough, log, &options.cancel)?;
    match (report_files::read(&json).ok().and_then(|report| report.simulation), build) {
        (Some(simulation), _) => Ok(wanted.in_report(&simulation)),
        (None, Build::System(..)) => Ok(Probed::Skipped),
        (None, Build::Cargo(_)) => with_an_earlier_release(options, &mut replay, wanted.reason, log),
    }
}

impl Wanted<'_> {
    fn in_report(self, simulation: &SimulationReport) -> Probed {
        let kept = simulation.record().cases.pop();
        let nearby = kept.as_ref().and_then(|case| case.result.as_ref());
        let found = Vec::from_iter(simulation.seeds.iter().chain(nearby).flat_map(|it| it.record().findings));
        let kind =
            |it: &Finding| kind_of_failure(&format!("{}: {}", it.violation.judge, it.violation.evidence));
        let mut alike =
            found.iter().filter(|it| it.excuse.is_none() && kind(it) == kind_of_failure(self.reason));
        let has_alike = alike.clone().next().is_some();
        // A case that fails again may do so by another checker than it has recorded.
        let recorded =
            cases::read(self.file).ok().and_then(|case| Some(case.record.signature()?.of_one_run()));
        let is_same = |it: &Finding| {
            recorded.iter().all(|own| own.checker != it.signature.checker || *own == it.signature)
        };
        match kept.map(|case| case.outcome) {
            _ if alike.any(is_same) => Probed::Fails,
            // The whole search has run, and has found at most another bug beside the case.
            Some(CaseOutcome::Fixed | CaseOutcome::Fails) if !has_alike => Probed::Passes,
            _ => Probed::Skipped,
        }
    }
}

/// The program of such a commit has neither `--json` nor `--nearby`, so its screen is all that there is.
fn with_an_earlier_release(
    options: &SweepOptions,
    replay: &mut Command,
    reason: &str,
    mut log: &File,
) -> anyhow::Result<Probed> {
    let (mut output, mut said) = (tempfile::tempfile()?, Vec::new());
    let code = exit_code(replay, &output, &options.cancel)?;
    output.rewind()?;
    output.read_to_end(&mut said)?;
    log.write_all(&said)?;
    let said = String::from_utf8_lossy(&said);
    let mut reasons = said.lines().filter_map(|line| line.strip_prefix("  violated "));
    let is_same = reasons.any(|found| kind_of_failure(found) == kind_of_failure(reason));
    Ok(match code {
        Some(0) => Probed::Passes,
        Some(1) if is_same => Probed::Fails,
        // Another checker may see another bug, which hides this one, or this one in another way.
        _ => Probed::Skipped,
    })
}

/// The command that replays a case, which is to be added; `None` if the commit does not build.
fn with_cargo(
    options: &SweepOptions,
    cargo: &OsStr,
    (source, tree): (&Path, &Path),
    workspace: &Path,
    log: &File,
) -> anyhow::Result<Option<Command>> {
    // It outlives the worktree, as a cache. In a shared one, cargo would replace the program that runs this.
    let target = tree.with_file_name("target");
    anchor_manifests(source, tree)?;
    let mut build = Command::new(cargo);
    let program = &options.scenario.program;
    build.args(["build", "--quiet"]).args(program.cargo_arguments());
    build.args((options.build.profile == "release").then_some("--release"));
    build.env("CARGO_TARGET_DIR", &target).current_dir(workspace);
    let mut replay = Command::new(crate::mutants::binary(program, &target, &options.build.profile));
    replay.arg("replay");
    Ok((exit_code(&mut build, log, &options.cancel)? == Some(0)).then_some(replay))
}

/// The same for a system file. A case names its programs from the file's directory, so it takes those of the worktree.
fn with_system_file(
    options: &SweepOptions,
    file: &Path,
    build: Option<&str>,
    directory: &Path,
    log: &File,
) -> anyhow::Result<Option<Command>> {
    if let Some(build) = build
        && exit_code(Command::new("sh").args(["-c", build]).current_dir(directory), log, &options.cancel)?
            != Some(0)
    {
        return Ok(None);
    }
    let mut replay = Command::new(still_running(&std::env::current_exe()?));
    replay.args(["replay", "--file"]).arg(directory.join(file.file_name().unwrap_or_default()));
    if let Workers::Processes { limits, .. } = &options.workers {
        // To the nanosecond, which tells the default from a chosen minute.
        replay.arg(format!("--seed-wall-limit={}", humantime::format_duration(limits.wall)));
    }
    Ok(Some(replay))
}

/// Makes paths that lead out of the repository lead to the same place from its worktree.
fn anchor_manifests(source: &Path, tree: &Path) -> anyhow::Result<()> {
    let repository = PathBuf::from(git(source, &["rev-parse", "--show-toplevel"])?);
    for name in git(tree, &["ls-files", "-z", "*Cargo.toml"])?.split_terminator('\0') {
        let (manifest, original) = (tree.join(name), repository.join(name));
        let directory = original.parent().unwrap_or(&repository);
        std::fs::write(&manifest, anchored(std::fs::read_to_string(&manifest)?, directory, &repository)?)?;
    }
    Ok(())
}

/// An interruption is an error: it must not pass for a commit that does not build.
fn exit_code(command: &mut Command, log: &File, cancel: &AtomicBool) -> anyhow::Result<Option<i32>> {
    command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log.try_clone()?);
    let mut child =
        command.spawn().with_context(|| format!("{} does not run", command.get_program().display()))?;
    loop {
        let ended = child.try_wait()?;
        // Also after its end: Ctrl-C may reach the child first.
        std::thread::sleep(Duration::from_millis(100));
        if cancel.load(Ordering::Relaxed) {
            child.kill()?;
            child.wait()?;
            bail!("interrupted");
        }
        if let Some(status) = ended {
            return Ok(status.code());
        }
    }
}
