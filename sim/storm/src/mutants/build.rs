//! The copy of the sources that has the bugs: compiling it, and running its tests.

use anyhow::{Context, bail};
use reports::mutants::MutantCampaign;
use seedstorm::mutants::{MUTANT, Mutant, Tree};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

/// Suites in `tests/tests` whose tests a mutant names with the suite in front; all others are of `simulation`.
const SUITES: [&str; 4] = ["api", "cli", "conformance", "processes"];

/// The suite and the name of the test that is to find a mutant, if a test is.
pub fn test_of(mutant: &Mutant) -> Option<(&str, &str)> {
    let path = mutant.judge.strip_prefix("test ")?;
    Some(path.split_once("::").filter(|(suite, _)| SUITES.contains(suite)).unwrap_or(("simulation", path)))
}

/// Where a batch of mutants is compiled.
pub(super) struct Build {
    pub(super) tree: Tree,
    /// A target folder of its own: cargo takes what was compiled from one checkout for that of another, and would hand
    /// out programs with bugs.
    target: PathBuf,
    /// Seeds run in the profile of the program that hunts; tests always in `debug`.
    is_release: bool,
}

impl Build {
    pub(super) fn new(source: &Path, folder: &Path, is_release: bool) -> Self {
        Build { tree: Tree::new(source, &folder.join("tree")), target: folder.join("target"), is_release }
    }

    /// `storm` with the bugs.
    pub(super) fn program(&self) -> PathBuf {
        self.target.join(if self.is_release { "release/storm" } else { "debug/storm" })
    }

    fn cargo(&self, command: &str) -> Command {
        let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo.args([command, "--quiet", "--features", "sim"]);
        cargo.env("CARGO_TARGET_DIR", &self.target).current_dir(self.tree.path());
        cargo
    }

    /// Compiles everything that hunts these mutants: what does not compile is known before the first hunt, and no hunt
    /// lasts longer for it.
    pub(super) fn compile(&self, batch: &[Mutant]) -> anyhow::Result<()> {
        let mut debug: Vec<&str> =
            batch.iter().filter_map(test_of).flat_map(|(suite, _)| ["--test", suite]).collect();
        if self.is_release {
            self.build(&["--release", "-p", "storm"])?;
        } else {
            // With the tests: alone it has other features, for which all would be compiled once more.
            debug.extend(["--bin", "storm"]);
        }
        if debug.is_empty() { Ok(()) } else { self.build(&debug) }
    }

    fn build(&self, targets: &[&str]) -> anyhow::Result<()> {
        let built = self.cargo("build").args(targets).output().context("cargo does not run")?;
        if !built.status.success() {
            let text = String::from_utf8_lossy(&built.stderr);
            let errors: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).take(60).collect();
            bail!("the mutants do not compile:\n{}", errors.join("\n"));
        }
        Ok(())
    }

    /// Runs a test, or the determinism check, where a mutant's judge is one of them: a simulator that lies is found by
    /// its tests. One that fails counts only if it passes without the bug.
    pub(super) fn test(&self, mutant: &Mutant) -> anyhow::Result<Option<MutantCampaign>> {
        let mut command = match test_of(mutant) {
            Some((suite, name)) => {
                let mut cargo = self.cargo("test");
                cargo.args(["--test", suite, "--", "--exact", name]);
                cargo
            }
            None if mutant.judge == "determinism check" => {
                let mut storm = Command::new(self.program());
                storm.args(["check-determinism", "--seeds", "5"]);
                storm
            }
            None => return Ok(None),
        };
        let began = Instant::now();
        let is_found = fails(command.env(MUTANT, &mutant.name), mutant)?;
        let core_seconds = began.elapsed().as_secs_f64();
        let mut campaign = MutantCampaign { seeds: 1, core_seconds, ..MutantCampaign::default() };
        if is_found && mutant.is_switch() && fails(command.env_remove(MUTANT), mutant)? {
            campaign.mistaken_for.insert("a test that fails without it, too".into());
        } else if is_found {
            campaign.found_by = Some(mutant.judge.clone());
        }
        Ok(Some(campaign))
    }
}

fn fails(judge: &mut Command, mutant: &Mutant) -> anyhow::Result<bool> {
    let output = judge.output().context("the mutant's judge does not run")?;
    let (has_passed, said) = (output.status.success(), String::from_utf8_lossy(&output.stdout));
    // A bug may end the whole process, which then says nothing more of its test.
    let fails = !has_passed && said.contains("running 1 test") || said.contains("is not deterministic");
    // A test that there is not would pass for ever.
    if !fails && (!has_passed || said.contains("running 0 tests")) {
        let Mutant { name, judge, .. } = mutant;
        bail!("{name}: {judge} gives no answer: {}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(fails)
}
