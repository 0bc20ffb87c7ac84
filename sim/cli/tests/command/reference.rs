//! The verdicts of `test`, `load` and `check` on a server with planted flaws. `.ci/nightly` runs all of them.

use crate::{Outcome, Sandbox};
use std::process::Command;

#[test]
fn each_flaw_fails_with_its_checker_and_a_saved_history_with_the_same() {
    let sandbox = Sandbox::new();
    let mut run = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/reference/run"));
    run.args(["--slice", "--jobs", "2"]).env_clear().env("PATH", "/usr/bin:/bin");
    run.env("SEEDSTORM", env!("CARGO_BIN_EXE_seedstorm")).env("TMPDIR", sandbox.path(""));
    let screen = Outcome::of(&mut run).exits_with(0);
    for cell in ["set eventual backlog built-in test", "counter eventual replica-sticks own load"] {
        assert!(screen.contains(&format!("right {cell}\n")), "{screen}");
    }
}
