//! The copy of the sources that has the bugs: compiling it, and running its tests.

use super::test_of;
use anyhow::{Context, bail, ensure};
use reports::mutants::MutantCampaign;
use seedstorm::mutants::{Ended, Mutant, Workshop};
use seedstorm::scenario::{Program, Target};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

/// The root of the Cargo workspace that `program` was built from.
pub(crate) fn workspace_root(program: &Program) -> anyhow::Result<PathBuf> {
    ensure!(program.directory.is_dir(), "the sources that this program was built from are gone");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo
        .args(["locate-project", "--workspace", "--message-format", "plain"])
        .current_dir(&program.directory);
    let output = cargo.output().context("cannot run cargo")?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim());
    let manifest = PathBuf::from(String::from_utf8(output.stdout)?.trim_end());
    Ok(manifest.parent().context("cargo names no workspace")?.to_owned())
}

/// Where cargo puts `program` in a target directory.
pub(crate) fn binary(program: &Program, target: &Path, profile: &str) -> PathBuf {
    match program.target {
        Target::Example(name) => target.join(profile).join("examples").join(name),
        Target::Bin(name) | Target::Test(name) => target.join(profile).join(name),
    }
}

/// Where a batch of mutants is compiled.
pub(super) struct Build<'a> {
    pub(super) workshop: Workshop,
    pub(super) program: &'a Program,
    /// Seeds run in the profile of the program that hunts; tests always in `debug`.
    pub(super) profile: &'a str,
}

impl Build<'_> {
    /// The program with the bugs.
    pub(super) fn binary(&self) -> PathBuf {
        binary(self.program, self.workshop.target(), self.profile)
    }

    /// Cargo for a test suite, in whichever package of the workspace it is.
    fn cargo_test(&self, suites: &[&str]) -> Command {
        let mut cargo = self.workshop.cargo("test");
        cargo
            .args(["--features", self.program.features, "--features", self.program.test_features])
            .args(suites.iter().flat_map(|suite| ["--test", suite]));
        cargo
    }

    /// Compiles everything that hunts these mutants: what does not compile is known before the first hunt, and no hunt
    /// lasts longer for it.
    pub(super) fn compile(&self, batch: &[Mutant]) -> anyhow::Result<()> {
        let mut program = self.workshop.cargo("build");
        program.args(self.program.cargo_arguments()).args((self.profile == "release").then_some("--release"));
        self.build(&mut program)?;
        let suites: Vec<&str> =
            batch.iter().filter_map(|it| test_of(self.program, it)).map(|(suite, _)| suite).collect();
        if suites.is_empty() { Ok(()) } else { self.build(self.cargo_test(&suites).arg("--no-run")) }
    }

    fn build(&self, cargo: &mut Command) -> anyhow::Result<()> {
        let Ended { has_passed, output } = self.workshop.run(cargo, None)?;
        let errors: Vec<&str> = output.lines().filter(|line| !line.trim().is_empty()).take(60).collect();
        ensure!(has_passed || !errors.is_empty(), "the build of the mutants was killed or interrupted");
        ensure!(has_passed, "the mutants do not compile:\n{}", errors.join("\n"));
        Ok(())
    }

    /// Runs a test, or the determinism check, if one of them is to find the mutant: a simulator that lies is found by
    /// its tests. A failure counts only if the same passes without the bug.
    pub(super) fn test(&self, mutant: &Mutant) -> anyhow::Result<Option<MutantCampaign>> {
        let mut command = match test_of(self.program, mutant) {
            Some((suite, name)) => {
                let mut cargo = self.cargo_test(&[suite]);
                cargo.args(["--", "--exact", name]);
                cargo
            }
            None if mutant.judge == "determinism check" => {
                let mut program = Command::new(self.binary());
                let scenario = super::scenario(self.program, mutant)?;
                program.args(["check-determinism", "--seeds", "5"]).args(scenario.arguments());
                program
            }
            None => return Ok(None),
        };
        let began = Instant::now();
        let is_found = fails(&self.workshop.run(&mut command, Some(mutant))?, mutant)?;
        let core_seconds = began.elapsed().as_secs_f64();
        let mut campaign = MutantCampaign { seeds: 1, core_seconds, ..MutantCampaign::default() };
        if is_found && mutant.is_switch() && fails(&self.workshop.run(&mut command, None)?, mutant)? {
            campaign.mistaken_for.insert("a test that fails without it, too".into());
        } else if is_found {
            campaign.found_by = Some(mutant.judge.clone());
        }
        Ok(Some(campaign))
    }
}

fn fails(Ended { has_passed, output }: &Ended, mutant: &Mutant) -> anyhow::Result<bool> {
    // A bug may end the whole process, which then says nothing more about its test.
    let fails = !has_passed && output.contains("running 1 test") || output.contains("is not deterministic");
    // A test that does not exist would pass for ever.
    if !fails && (!has_passed || output.contains("running 0 tests")) {
        bail!("{}: {} gives no answer: {output}", mutant.name, mutant.judge);
    }
    Ok(fails)
}
