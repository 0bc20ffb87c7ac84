//! One step of a bisection: builds `storm` from a worktree, and replays a case with it.

use super::bisect::Probed;
use super::sweep::SweepOptions;
use anyhow::{Context, bail};
use std::ffi::OsStr;
use std::fs::File;
use std::io::{Read as _, Seek as _, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Whether `judge` finds `case` violated with the sources in `tree`. Build and replay print to `log`.
pub(super) fn probe(
    options: &SweepOptions,
    cargo: &OsStr,
    tree: &Path,
    (case, judge): (&Path, &str),
    mut log: &File,
) -> anyhow::Result<Probed> {
    // It outlives the worktree, as a cache. In a shared one, cargo would replace the program that runs this.
    let target = tree.with_file_name("target");
    let mut build = Command::new(cargo);
    build.args(["build", "--quiet", "-p", "storm", "--features", "sim", "--bin", "storm"]);
    build.args((options.build.profile == "release").then_some("--release"));
    build.env("CARGO_TARGET_DIR", &target).current_dir(tree);
    if exit_code(&mut build, log, &options.cancel)? != Some(0) {
        return Ok(Probed::Skipped);
    }
    let mut replay = Command::new(target.join(&options.build.profile).join("storm"));
    let (mut output, mut said) = (tempfile::tempfile()?, Vec::new());
    let code = exit_code(replay.arg("replay").arg(case), &output, &options.cancel)?;
    output.rewind()?;
    output.read_to_end(&mut said)?;
    log.write_all(&said)?;
    let wanted = format!("  violated {judge}: ");
    let is_same = String::from_utf8_lossy(&said).lines().any(|line| line.starts_with(&wanted));
    Ok(match code {
        Some(0) => Probed::Holds,
        Some(1) if is_same => Probed::Fails,
        // Another judge may see another bug, which hides this one, or this one in another way.
        _ => Probed::Skipped,
    })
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
