//! One step of a bisection: builds the program from a worktree, and replays a case with it.

use super::bisect::{Probed, git};
use anyhow::{Context, bail};
use reports::trend::kind_of_failure;
use seedstorm::campaign::SweepOptions;
use seedstorm::mutants::anchored;
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Whether `case` fails as `reason` says in `tree`, a worktree of the repository that has the workspace at `source`.
/// Build and replay print to `log`.
pub(super) fn probe(
    options: &SweepOptions,
    cargo: &OsStr,
    (source, tree): (&Path, &Path),
    (case, reason): (&Path, &str),
    mut log: &File,
) -> anyhow::Result<Probed> {
    // It outlives the worktree, as a cache. In a shared one, cargo would replace the program that runs this.
    let target = tree.with_file_name("target");
    let workspace = tree.join(git(source, &["rev-parse", "--show-prefix"])?);
    if !workspace.is_dir() {
        return Ok(Probed::Skipped);
    }
    anchor_manifests(source, tree)?;
    let mut build = Command::new(cargo);
    let program = &options.scenario.program;
    build.args(["build", "--quiet"]).args(program.cargo_arguments());
    build.args((options.build.profile == "release").then_some("--release"));
    build.env("CARGO_TARGET_DIR", &target).current_dir(&workspace);
    if exit_code(&mut build, log, &options.cancel)? != Some(0) {
        return Ok(Probed::Skipped);
    }
    let mut replay = Command::new(crate::mutants::binary(program, &target, &options.build.profile));
    let (mut output, mut said) = (tempfile::tempfile()?, Vec::new());
    let code = exit_code(replay.arg("replay").arg(case), &output, &options.cancel)?;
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
