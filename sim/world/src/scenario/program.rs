//! A binary's scenarios, how cargo builds it, and the commands that run a failure again.

use super::{Choice, Scenario, Selection};
use crate::campaign::record::Surroundings;
use crate::mutants::MUTANT;
use crate::{Plan, PlanError};
use reports::model::BuildInfo;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

/// The running binary and its scenarios. Clones share the scenarios.
#[derive(Clone)]
#[non_exhaustive]
pub struct Program {
    /// Its Cargo package.
    pub package: &'static str,
    /// The directory of that package's manifest.
    pub directory: PathBuf,
    /// Which target of the package it is.
    pub target: Target,
    /// The features that it is built with, with commas between them.
    pub features: &'static str,
    /// Further features for the test suites that judge its mutants, in the same form.
    #[doc(hidden)]
    pub test_features: &'static str,
    /// A Cargo alias that runs its release build, such as `cargo storm`.
    pub alias: Option<&'static str>,
    /// What it can run.
    pub scenarios: Vec<Arc<dyn Scenario>>,
    /// The scenario that runs where none is named. A program with only one needs no default.
    pub default: Option<&'static str>,
    /// For known bugs that a test finds: the test suite that has a top-level module, if patches leave the suite out.
    pub suites: &'static [(&'static str, &'static str)],
    /// The `seedstorm.toml` that its scenario comes from. Cargo does not build such a program: `alias` runs it, and
    /// workers and replays of seeds get the file as `--file`.
    pub system_file: Option<PathBuf>,
    /// What that file takes from this host. Cases record it, and workers are given it.
    pub surroundings: Option<Surroundings>,
    /// The flags with which a case was given, and which the commands that run it again keep.
    pub case_flags: Vec<String>,
    /// Whether what programs send, store and print may be shown and saved. It may unless `SEEDSTORM_NO_PAYLOADS` is set.
    pub payloads: bool,
}

/// A target of a Cargo package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Target {
    /// A binary of this name, with the runner's command line.
    Bin(&'static str),
    /// An example of this name, with the runner's command line.
    Example(&'static str),
    /// A test of this name, as libtest calls it. Environment variables control it.
    Test(&'static str),
}

/// No scenario has the name that was asked for.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UnknownScenario {
    /// There is no such scenario.
    #[error("unknown scenario {name:?}; expected one of {known}")]
    Name {
        /// The name.
        name: String,
        /// All names.
        known: String,
    },
    /// There are several, and none was named.
    #[error("choose a scenario with --scenario; expected one of {0}")]
    Unnamed(String),
}

impl Program {
    /// A program without features, alias or default scenario.
    pub fn new(
        package: &'static str,
        directory: impl Into<PathBuf>,
        target: Target,
        scenarios: Vec<Arc<dyn Scenario>>,
    ) -> Self {
        let directory = directory.into();
        Program {
            package,
            directory,
            target,
            features: "",
            test_features: "",
            alias: None,
            scenarios,
            default: None,
            suites: &[],
            system_file: None,
            surroundings: None,
            case_flags: Vec::new(),
            payloads: super::payloads::are_wanted(),
        }
    }

    /// The scenario of this name, or else the default one.
    ///
    /// # Errors
    /// If there is none.
    pub fn select(&self, name: Option<&str>, choice: Choice) -> Result<Selection, UnknownScenario> {
        let scenario = match (name.or(self.default), &self.scenarios[..]) {
            (None, [only]) => only,
            (None, _) => return Err(UnknownScenario::Unnamed(self.names())),
            (Some(name), all) => all
                .iter()
                .find(|scenario| scenario.name() == name)
                .ok_or_else(|| UnknownScenario::Name { name: name.to_owned(), known: self.names() })?,
        };
        Ok(Selection { program: self.clone(), scenario: scenario.clone(), choice })
    }

    /// The scenario that `plan` names, once it has checked the plan.
    ///
    /// # Errors
    /// If there is no such scenario, or it refuses the plan.
    pub fn select_for(&self, plan: &Plan) -> Result<Selection, PlanError> {
        let unknown = |_| PlanError::UnknownScenario { name: plan.scenario.clone(), known: self.names() };
        let selection = self.select(Some(&plan.scenario), Choice::default()).map_err(unknown)?;
        selection.scenario.check(plan).map(|()| selection)
    }

    fn names(&self) -> String {
        self.scenarios.iter().map(|scenario| scenario.name()).collect::<Vec<_>>().join(", ")
    }

    /// Commit, profile and machine. A replay with another build may go another way.
    pub fn build_info(&self) -> BuildInfo {
        // Beside a system file lie its own reports.
        let untracked = if self.system_file.is_some() { "-uno" } else { "-unormal" };
        BuildInfo {
            commit: self
                .git(&["rev-parse", "--short=10", "HEAD"])
                .or_else(|| std::env::var("SEEDSTORM_COMMIT").ok())
                // Shards are merged only if they say that they ran the same thing.
                .or_else(|| {
                    Some(format!("file-{:08x}", guest::fingerprint(self.system_file.as_ref()?).ok()? as u32))
                })
                .unwrap_or_else(|| "unknown".into()),
            dirty: self.git(&["status", "--porcelain", untracked]).is_some_and(|changes| !changes.is_empty()),
            profile: if cfg!(debug_assertions) { "debug" } else { "release" }.into(),
            features: vec!["sim".into()],
            cpus: rt::sim::processors(),
            platform: format!("{} {}", std::env::consts::OS, std::env::consts::ARCH),
        }
    }

    /// Cargo rebuilds before it runs, so what git says now is what was built. A binary that was copied elsewhere gets
    /// no answer.
    fn git(&self, arguments: &[&str]) -> Option<String> {
        let mut git = Command::new("git");
        // Tests ask side by side, and must not take the index from the user's own git.
        git.arg("--no-optional-locks").arg("-C").arg(&self.directory).args(arguments);
        let output = git.output().ok()?;
        let text = String::from_utf8(output.stdout).ok()?;
        output.status.success().then(|| text.trim().to_owned())
    }

    /// The arguments with which cargo builds or runs it, in any profile.
    pub fn cargo_arguments(&self) -> Vec<&'static str> {
        let mut arguments = vec!["-p", self.package];
        if !self.features.is_empty() {
            arguments.extend(["--features", self.features]);
        }
        match self.target {
            Target::Bin(name) => arguments.extend(["--bin", name]),
            Target::Example(name) => arguments.extend(["--example", name]),
            Target::Test(_) => {}
        }
        arguments
    }

    /// The command that runs this build, before its own arguments.
    pub fn command(&self, build: &BuildInfo) -> String {
        let cargo = self.cargo_arguments().join(" ");
        if let Target::Test(name) = self.target {
            return format!("cargo test {cargo} -- --exact {name}");
        }
        if let Some((mutant, binary)) = std::env::var(MUTANT).ok().zip(std::env::current_exe().ok()) {
            // Cargo would build the sources without the bug.
            return format!("{MUTANT}={mutant} {}", quoted(&binary));
        }
        match (build.profile.as_str(), self.alias) {
            (profile, Some(alias)) if profile == "release" || self.system_file.is_some() => alias.to_owned(),
            ("release", None) => format!("cargo run --release {cargo} --"),
            _ => format!("cargo run {cargo} --"),
        }
    }

    /// The command that runs a case file again.
    pub fn replay_case_line(&self, case: &Path, build: &BuildInfo) -> String {
        match self.target {
            Target::Test(_) => format!("SEEDSTORM_PLAN={} {}", quoted(case), self.command(build)),
            _ => self.replay_line(&self.with_flags(case), build),
        }
    }

    /// The command that says why a case file fails.
    pub fn explain_line(&self, case: &Path, build: &BuildInfo) -> String {
        match self.target {
            Target::Test(_) => format!("SEEDSTORM_EXPLAIN=1 {}", self.replay_case_line(case, build)),
            _ => format!("{} explain {}", self.command(build), self.with_flags(case)),
        }
    }

    fn with_flags(&self, case: &Path) -> String {
        let words = [case].into_iter().chain(self.case_flags.iter().map(Path::new));
        words.map(quoted).collect::<Vec<_>>().join(" ")
    }

    pub(super) fn replay_line(&self, what: &str, build: &BuildInfo) -> String {
        if self.system_file.is_some() {
            // What it depends on are the files that a case lists, and no commit.
            return format!("{} replay {what}", self.command(build));
        }
        let BuildInfo { commit, profile, .. } = build;
        let dirty = if build.dirty { " --dirty" } else { "" };
        format!("{} replay {what} --commit {commit}{dirty} --profile {profile}", self.command(build))
    }
}

/// A path as one word of a shell command.
pub(super) fn quoted(path: &Path) -> String {
    let text = path.to_string_lossy();
    // It fails only for a NUL byte, which no path has.
    shlex::try_quote(&text).unwrap_or_default().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixture::{program, staged};

    #[test]
    fn one_of_several_scenarios_has_to_be_named() {
        let mut program = program(staged("one", async |_| ()));
        let name = |program: &Program, name| program.select(name, Choice::default()).map(|it| it.name());
        assert_eq!(name(&program, None), Ok("one"));
        program.scenarios.push(Arc::new(staged("two", async |_| ())));
        assert_eq!(name(&program, None), Err(UnknownScenario::Unnamed("one, two".into())));
        assert_eq!(name(&program, Some("two")), Ok("two"));
        let error = name(&program, Some("tow")).unwrap_err().to_string();
        assert_eq!(error, "unknown scenario \"tow\"; expected one of one, two");
    }

    #[test]
    fn a_path_stays_one_word_of_a_command() {
        let build = BuildInfo { profile: "debug".into(), ..BuildInfo::default() };
        let line = program(staged("one", async |_| ())).explain_line(Path::new("my out/$x.toml"), &build);
        assert_eq!(line, "cargo run -p mine --example storm -- explain 'my out/$x.toml'");
    }
}
