//! Where known bugs are put into a copy of a project and compiled. [`super::Hunt`] and the runner's `mutants` share it.

use super::{MUTANT, Mutant, MutantError, Tree, next_batch};
use std::path::{Path, PathBuf};
use std::process::Command;

/// A copy of a project's sources, and a target directory of its own: in the project's, cargo would take binaries with
/// bugs for those without.
#[derive(Clone, Debug)]
pub struct Workshop {
    tree: Tree,
    target: PathBuf,
}

/// How a command ended.
#[derive(Clone, Debug)]
pub struct Ended {
    /// Its exit code was 0.
    pub has_passed: bool,
    /// Its standard output, then its standard error.
    pub output: String,
}

impl Workshop {
    /// For the git work tree at `sources`, which is copied to `tree` and compiled into `target`.
    pub fn new(sources: &Path, tree: &Path, target: &Path) -> Self {
        let target = std::path::absolute(target).unwrap_or_else(|_| target.into());
        Workshop { tree: Tree::new(sources, tree), target }
    }

    /// The target directory.
    pub fn target(&self) -> &Path {
        &self.target
    }

    /// Applies as many of `waiting` as can be compiled together, and takes them out. With none, the copy is as the
    /// sources are.
    ///
    /// # Errors
    /// If a patch does not apply even alone.
    pub fn next_batch(&self, waiting: &mut Vec<Mutant>) -> Result<Vec<Mutant>, MutantError> {
        next_batch(&self.tree, waiting)
    }

    /// `cargo SUBCOMMAND --quiet` in the copy.
    pub fn cargo(&self, subcommand: &str) -> Command {
        let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
        cargo
            .args([subcommand, "--quiet"])
            .env("CARGO_TARGET_DIR", &self.target)
            .current_dir(self.tree.path());
        cargo
    }

    /// Runs a command with one bug switched on, or with none, whatever the caller's environment says.
    ///
    /// # Errors
    /// If it does not start.
    pub fn run(&self, command: &mut Command, on: Option<&Mutant>) -> Result<Ended, MutantError> {
        let output = command.env_remove(MUTANT).envs(on.map(|mutant| (MUTANT, &mutant.name))).output();
        let output =
            output.map_err(|source| MutantError::File { path: command.get_program().into(), source })?;
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        Ok(Ended { has_passed: output.status.success(), output: text })
    }
}
