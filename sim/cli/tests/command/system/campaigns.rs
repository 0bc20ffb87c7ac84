//! `campaign` and `list`. The queue needs a NATS server, so `.ci/queue` runs it.

use super::{STORE, forgetful};
use crate::{Outcome, Sandbox};
use std::process::Command;

const WORKLOAD: &str = r#"
[workload]
kind = "set"
protocol = "http"
add = "PUT /items/${value}"
read = "GET /items"

[faults]
kinds = ["power_loss"]
duration = "1s"
"#;

impl Sandbox {
    pub(super) fn git(&self, line: &str) {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]).args(line.split(' '));
        git.current_dir(self.path("")).env_clear().env("PATH", "/usr/bin:/bin");
        Outcome::of(&mut git).exits_with(0);
    }

    fn commit(&self, subject: &str, file: &str) {
        self.write("seedstorm.toml", file);
        self.git("add seedstorm.toml");
        self.git(&format!("commit --allow-empty -m {subject}"));
    }

    #[track_caller]
    fn night(&self, code: i32) -> String {
        let line =
            "campaign --state nights --seeds 2 --nearby 1 --jobs 1 --no-shrink --seed-wall-limit 1h --build";
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        command.arg("test -f seedstorm.toml && echo built here").env("PATH", "/usr/bin:/bin");
        Outcome::of(&mut command).exits_with(code)
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_new_failure_is_bisected_among_the_commits_of_a_system_file() {
    let (sandbox, file) = (Sandbox::new(), format!("{STORE}{WORKLOAD}"));
    sandbox.git("init");
    sandbox.commit("first", &file);
    sandbox.night(0);
    sandbox.commit("harmless", &file);
    sandbox.commit("no-sync", &forgetful(&file));
    sandbox.commit("later", &forgetful(&file));
    let screen = sandbox.night(1);
    let blamed = screen.lines().find(|line| line.contains("first bad commit"));
    assert!(blamed.is_some_and(|line| line.ends_with("(no-sync)")), "{screen}");
    assert!(sandbox.read("nights/index.html").contains("(no-sync)"));
    let mut logs = sandbox.path("nights/bisect").read_dir().unwrap().map(|log| log.unwrap().path());
    assert!(logs.any(|log| std::fs::read_to_string(log).is_ok_and(|text| text.contains("built here"))));
}

#[test]
fn faults_are_listed_anywhere_and_knobs_for_a_file() {
    let sandbox = Sandbox::new();
    assert!(sandbox.line("list", 0).lines().any(|line| line.starts_with("power_loss ")));
    sandbox.run(&["list", "knobs"]).assert_error("no seedstorm.toml here");
    sandbox.write("seedstorm.toml", format!("{STORE}{WORKLOAD}"));
    assert!(sandbox.line("list knobs", 0).starts_with("clients "));
}

#[test]
fn sweep_and_run_are_understood() {
    let sandbox = Sandbox::new();
    sandbox.write("db.toml", format!("{STORE}{WORKLOAD}"));
    let calm = "--file db.toml --faults calm --seed-wall-limit 1h";
    sandbox.line(&format!("sweep --seeds 1 --jobs 1 --json all.json {calm}"), 0);
    let swept = sandbox.report("all.json").simulation.unwrap().seeds.remove(0);
    assert!(sandbox.line(&format!("run --seed 0 {calm}"), 0).contains(&swept.event_hash));
}

#[test]
fn the_password_of_a_queue_is_not_in_an_error() {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", format!("{STORE}{WORKLOAD}"));
    for (line, words) in [
        ("campaign nats://me:sesame@127.0.0.1:1 --work", "nats://127.0.0.1:1"),
        ("campaign --seeds nats://me:sesame@127.0.0.1:1", "nats://127.0.0.1:1"),
        ("campaign --queue nats://me:sesame --work", "USER:PASSWORD@HOST"),
        ("campaign --queue http://me:sesame@127.0.0.1:1", "begins with nats://"),
    ] {
        let outcome = sandbox.run(&Vec::from_iter(line.split(' ')));
        outcome.assert_error(words);
        assert!(!outcome.stderr.contains("sesame"), "{outcome:#?}");
    }
}
