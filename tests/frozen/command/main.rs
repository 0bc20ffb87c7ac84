//! What a user of the command `seedstorm` relies on: files that were written for it or by it, flags and exit codes.

#![cfg(all(madsim, target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(warnings, clippy::all, reason = "it cannot follow later advice")]

mod cases;
mod flags;
mod of_4f6a6bd2;
mod of_5ffa3115;
mod of_6911aa84;
mod reports;
mod systems;

use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// No limit of wall time decides, and one processor is enough.
const PATIENT: &str = "--jobs 1 --seed-wall-limit 1h";

/// A copy of `files` to work in.
struct Project(tempfile::TempDir);

fn copy(from: &Path, to: &Path) {
    if from.is_dir() {
        for entry in fs::read_dir(from).unwrap().map(Result::unwrap) {
            copy(&entry.path(), &to.join(entry.file_name()));
        }
    } else {
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        fs::copy(from, to).unwrap();
    }
}

impl Project {
    fn new() -> Self {
        let project = Self(tempfile::tempdir().unwrap());
        copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/frozen/files"), project.0.path());
        project
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn json(&self, name: &str) -> Value {
        serde_json::from_slice(&fs::read(self.path(name)).unwrap()).unwrap()
    }

    /// The standard output of a command line, which must end with one of `codes`.
    #[track_caller]
    fn run(&self, line: &str, codes: &[i32]) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seedstorm"));
        command.args(shlex::split(line).unwrap()).current_dir(self.0.path()).stdin(Stdio::null());
        let output = command.env_clear().env("PATH", "/usr/bin:/bin").env("FROZEN_WORD", "given").output();
        let output = output.unwrap();
        let [stdout, stderr] = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
        let is_expected = output.status.code().is_some_and(|code| codes.contains(&code));
        assert!(
            is_expected,
            "seedstorm {line}: {}, and not one of {codes:?}\n{stdout}{stderr}",
            output.status
        );
        stdout.into_owned()
    }

    #[track_caller]
    fn assert_has(&self, directory: &str, files: &str) {
        for file in files.split(' ') {
            assert!(self.path(directory).join(file).is_file(), "{directory}/{file}");
        }
    }
}
