//! What program this is: commit, work tree, profile. A replay on another one may go another way.

use crate::scenario::Scenario;
use reports::model::BuildInfo;
use seedstorm::mutants::MUTANT;
use std::path::Path;
use std::process::Command;

/// The running program and its machine.
pub fn current() -> BuildInfo {
    BuildInfo {
        commit: git(&["rev-parse", "--short=10", "HEAD"])
            .or_else(|| std::env::var("SEEDSTORM_COMMIT").ok())
            .unwrap_or_else(|| "unknown".into()),
        dirty: git(&["status", "--porcelain"]).is_some_and(|changes| !changes.is_empty()),
        profile: if cfg!(debug_assertions) { "debug" } else { "release" }.into(),
        features: vec!["sim".into()],
        cpus: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
        platform: format!("{} {}", std::env::consts::OS, std::env::consts::ARCH),
    }
}

/// Asks git about the source that cargo built this from. Cargo rebuilds before it runs, so what git says
/// now is what was built; a program that was copied elsewhere is told by `SEEDSTORM_COMMIT`, or says `unknown`.
fn git(arguments: &[&str]) -> Option<String> {
    let source = Path::new(env!("CARGO_MANIFEST_DIR"));
    let output = Command::new("git").arg("-C").arg(source).args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

/// The command that runs a seed again.
pub fn replay_line(scenario: &Scenario, seed: u64, build: &BuildInfo) -> String {
    replayed(&format!("--seed {seed}{}", arguments(scenario)), build)
}

/// The command that runs a case file again.
pub fn replay_case_line(case: &Path, build: &BuildInfo) -> String {
    replayed(&case.display().to_string(), build)
}

/// The command that says why a case file fails.
pub fn explain_line(case: &Path, build: &BuildInfo) -> String {
    format!("{} explain {}", program(build), case.display())
}

fn replayed(what: &str, build: &BuildInfo) -> String {
    let BuildInfo { commit, profile, .. } = build;
    let dirty = if build.dirty { " --dirty" } else { "" };
    format!("{} replay {what} --commit {commit}{dirty} --profile {profile}", program(build))
}

/// The command that runs the first `seeds` runs of a guided campaign again.
pub fn campaign_line(scenario: &Scenario, first_seed: u64, seeds: u64, build: &BuildInfo) -> String {
    let (program, arguments) = (program(build), arguments(scenario));
    format!("{program} sweep{arguments} --strategy guided --first-seed {first_seed} --seeds {seeds}")
}

fn arguments(scenario: &Scenario) -> String {
    scenario.arguments().iter().map(|argument| format!(" {argument}")).collect()
}

/// The command that runs this build.
pub(crate) fn program(build: &BuildInfo) -> String {
    match std::env::var(MUTANT).ok().zip(std::env::current_exe().ok()) {
        // Cargo would build the sources without the bug.
        Some((mutant, program)) => format!("{MUTANT}={mutant} {}", program.display()),
        None if build.profile == "release" => "cargo storm".into(),
        None => "cargo run --features sim --bin storm --".into(),
    }
}
