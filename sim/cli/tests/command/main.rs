//! The binary `seedstorm`, driven as a user drives it. One module for each subcommand.

#![cfg(target_os = "linux")]
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod budget;
mod check;
mod completions;
mod docs;
mod doctor;
mod exec;
mod help;
mod images;
mod init;
mod load;
mod manual;
mod merge;
mod real;
#[cfg(feature = "second-tier")]
mod reference;
mod scenario;
mod server;
mod system;

use std::path::PathBuf;
use std::process::{Command, Stdio};
use tempfile::TempDir;

/// An empty working directory.
struct Sandbox(TempDir);

impl Sandbox {
    fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, contents: impl AsRef<[u8]>) {
        let path = self.path(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, contents).unwrap();
    }

    fn report(&self, name: &str) -> reports::model::Report {
        reports::json::from_bytes(&std::fs::read(self.path(name)).unwrap()).unwrap()
    }

    /// `seedstorm` with no environment and no terminal, so that neither can change its output.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seedstorm"));
        command.args(arguments).current_dir(self.0.path()).env_clear().stdin(Stdio::null());
        command
    }

    fn run(&self, arguments: &[&str]) -> Outcome {
        Outcome::of(&mut self.command(arguments))
    }
}

/// How a command ended.
#[derive(Debug)]
struct Outcome {
    code: Option<i32>,
    stdout: String,
    stderr: String,
}

impl Outcome {
    fn of(command: &mut Command) -> Self {
        let output = command.output().unwrap();
        let text = |bytes| String::from_utf8(bytes).unwrap();
        let outcome =
            Self { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) };
        budget::charge(command, &outcome);
        outcome
    }

    /// Whether the command has ended with an error, and with nothing else.
    fn is_refusal(&self) -> bool {
        self.code == Some(2) && self.stderr.starts_with("error: ") && self.stdout.is_empty()
    }

    /// The standard output of a command that must have ended with `code`.
    #[track_caller]
    fn exits_with(self, code: i32) -> String {
        assert_eq!(self.code, Some(code), "{self:#?}");
        self.stdout
    }

    /// 3 is a missed rate, which a busy machine may cause at any time.
    #[track_caller]
    fn assert_load_ran(&self) {
        assert!(matches!(self.code, Some(0 | 3)), "{self:#?}");
    }

    #[track_caller]
    fn assert_error(&self, words: &str) {
        assert!(self.is_refusal() && self.stderr.contains(words), "{words:?}: {self:#?}");
    }
}
