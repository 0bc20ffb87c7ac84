//! A kept case is a regression test. `tests/kept/run` has many more edits, in three languages.

use crate::{Outcome, Sandbox};
use reports::record::CaseOutcome::{self, Fails, Fixed, Unproven};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::process::Command;

const SERVER: &str = include_str!("../../../../../tests/kept/server.c");
const SYSTEM: &str = include_str!("../../../../../tests/kept/seedstorm.toml");
const BUILD: &str = "cc -w -o server server.c";
const FLAGS: &str = "--jobs 1 --seed-wall-limit 1h --out out";
const FLAW: &str = r#"need(!rename("log", "old"));"#;

/// It has no record, and no aim.
const CRASH: &str = "scenario = 'db'\nseed = 1\nduration_ms = 2500\n\
                     [[fault]]\nkind = 'crash'\nnodes = ['db']\nat_ms = 200\nfor_ms = 25\n";
const AIM: &str = "when = { site = 'rename /data/log to /data/old', on = 'db' }\n";

impl Sandbox {
    /// The flawed server, with its case in `cases/lost.toml`.
    fn with_a_kept_case() -> Self {
        let sandbox = Sandbox::new();
        sandbox.write("seedstorm.toml", SYSTEM);
        sandbox.rebuild(FLAW, FLAW);
        sandbox.write("plan.toml", [CRASH, AIM].concat());
        sandbox.line("replay plan.toml --seed-wall-limit 1h --save out/failures/seed-1", 1);
        sandbox.write("cases/lost.toml", sandbox.read("out/failures/seed-1/case.toml"));
        sandbox
    }

    fn rebuild(&self, old: &str, new: &str) {
        assert!(SERVER.contains(old));
        self.compile(&SERVER.replace(old, new));
    }

    fn compile(&self, source: &str) {
        self.write("server.c", source);
        Outcome::of(Command::new("sh").args(["-c", BUILD]).current_dir(self.path(""))).exits_with(0);
    }

    /// What a campaign with one calm seed makes of its cases.
    #[track_caller]
    fn outcomes(&self, line: &str, code: i32) -> Vec<CaseOutcome> {
        self.line(&format!("{line} --seeds 1 --faults calm {FLAGS}"), code);
        self.report("out/report.json")
            .simulation
            .unwrap()
            .record()
            .cases
            .iter()
            .map(|it| it.outcome)
            .collect()
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_case_fails_until_its_bug_is_fixed() {
    let sandbox = Sandbox::with_a_kept_case();
    for (old, new) in [("\"old\"", "\"backup\""), (FLAW, "unlink(\"log\");"), ("% 16", "% 70")] {
        sandbox.rebuild(old, new);
        assert_eq!(sandbox.outcomes("test --cases cases", 1), [Fails], "{new}");
    }
    assert!(sandbox.read("out/junit.xml").contains("<failure"));
    sandbox.rebuild(FLAW, "");
    assert_eq!(sandbox.outcomes("test --cases cases --nearby 0", 2), [Unproven], "its fault is never met");
    assert_eq!(sandbox.outcomes("test --cases cases --nearby 4", 0), [Fixed]);
    assert!(!sandbox.path("out/failures/kept-1").exists());
}

#[test]
#[cfg(feature = "second-tier")]
fn a_call_site_that_has_moved_to_the_start_is_not_gone() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.compile(&SERVER.replace("count % 16 == 0", "0").replace("load();", "load(); compact();"));
    assert_eq!(sandbox.outcomes("test --cases cases", 1), [Fails]);
}

#[test]
#[cfg(feature = "second-tier")]
fn an_operation_that_never_works_proves_nothing() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write(
        "plan.toml",
        CRASH.replace("'crash'\nnodes = ['db']", "'operation'\nname = 'tidy'\nnode = 'db'"),
    );
    for (program, code) in [("true", 0), ("false", 2)] {
        let operation = format!("[[operation]]\nname = 'tidy'\nmachine = 'db'\ncommand = ['{program}']");
        sandbox.write("seedstorm.toml", [SYSTEM, &operation].concat());
        sandbox.line("replay plan.toml --seed-wall-limit 1h --nearby 2", code);
    }
}

#[test]
fn a_replay_that_is_set_aside_has_one_verdict() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.rebuild("load();", "load(); need(!count);");
    sandbox.write("plan.toml", CRASH);
    sandbox.write("seedstorm.toml", format!("{SYSTEM}[[known]]\nchecker = 'no-stop'\nreason = 'reported'"));
    sandbox.line("replay plan.toml --seed-wall-limit 1h --json run.json", 0);
    assert_eq!(serde_json::from_str::<Value>(&sandbox.read("run.json")).unwrap()["verdict"]["exit_code"], 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_fault_without_an_aim_is_tried_at_the_call_sites() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write("plan.toml", CRASH);
    sandbox.line("replay plan.toml --seed-wall-limit 1h", 0);
    sandbox.line("replay plan.toml --seed-wall-limit 1h --nearby 20", 1);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_replay_searches_unless_its_plan_was_edited_and_reports_to_scripts() {
    let sandbox = Sandbox::with_a_kept_case();
    let replay = |code| {
        sandbox.line("replay cases/lost.toml --seed-wall-limit 1h --json run.json", code);
        assert_eq!(sandbox.report("run.json").simulation.unwrap().seeds.len(), 1);
        serde_json::from_str::<Value>(&sandbox.read("run.json")).unwrap()["replay"].take()
    };
    assert_eq!(replay(1)["is_recorded_run"], true);
    sandbox.rebuild("\"old\"", "\"backup\"");
    let said = replay(1);
    assert_eq!((&said["is_recorded_run"], &said["violated"]), (&json!(false), &json!(["lost-write"])));
    let difference = &said["differences"][0];
    assert!(difference["kind"] == "changed" && difference["path"].as_str().unwrap().ends_with("/server"));
    sandbox.write("cases/lost.toml", sandbox.read("cases/lost.toml").replace("at_ms = 200", "at_ms = 300"));
    assert_eq!(replay(0)["differences"][0]["kind"], "plan");
}

#[test]
#[cfg(feature = "second-tier")]
fn shards_share_the_cases_and_fail_fast_stops_at_one() {
    let sandbox = Sandbox::with_a_kept_case();
    let from_windows = format!("\u{feff}{}", sandbox.read("cases/lost.toml").replace('\n', "\r\n"));
    sandbox.write("cases/more/lost.toml", from_windows);
    assert_eq!(sandbox.outcomes("test --cases cases --fail-fast", 1), [Fails, Unproven]);
    assert!(sandbox.seeds().is_empty());
    sandbox.rebuild("\"old\"", "\"backup\"");
    for shard in ["1", "2"] {
        sandbox
            .line(&format!("test --cases cases --seeds 2 --faults calm --shard {shard}/2 {FLAGS}{shard}"), 1);
    }
    sandbox.line("merge out1/report.json out2/report.json --out all", 1);
    let cases = sandbox.report("all/report.json").simulation.unwrap().record().cases;
    assert_eq!(Vec::from_iter(cases.iter().map(|it| it.outcome)), [Fails, Fails]);
    let (_, found) = cases[1].result.as_ref().unwrap().replay.split_once(" replay all/").unwrap();
    assert!(sandbox.line(&format!("replay all/{found}"), 1).contains("the same run as recorded"));
}

#[test]
fn what_cannot_be_run_is_no_pass() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.run(&["test", "--cases", "empty"]).assert_error("there is no directory empty");
    sandbox.write("empty/README", "");
    assert_eq!(sandbox.outcomes("test --cases empty", 0), []);
    assert!(sandbox.read("out/summary.md").contains("No kept case was run"));
    sandbox.write("cases/lost.toml", CRASH.replace("['db']", "['gone']"));
    assert_eq!(sandbox.outcomes("test --cases cases", 2), [Unproven]);
    sandbox.write("cases/lost.toml", "seed = ");
    sandbox.run(&["test", "--cases", "cases"]).assert_error("cases/lost.toml");
}

#[test]
fn earlier_failures_are_removed_but_no_case_that_is_run_and_no_file_of_the_user() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write("out/failures/seed-1/notes.txt", "mine");
    sandbox.rebuild(FLAW, "");
    assert_eq!(sandbox.outcomes("test --cases out/failures --nearby 1", 0), [Fixed]);
    assert!(sandbox.path("out/failures/seed-1/case.toml").exists());
    sandbox.outcomes("test", 0);
    let left = fs::read_dir(sandbox.path("out/failures/seed-1")).unwrap().map(|it| it.unwrap().file_name());
    assert_eq!(Vec::from_iter(left), ["notes.txt"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_state_has_one_campaign_at_a_time_and_keeps_the_minimized_case() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write("busy/lock", "");
    let lock = File::open(sandbox.path("busy/lock")).unwrap();
    lock.lock().unwrap();
    sandbox.run(&["campaign", "--state", "busy"]).assert_error("another campaign is using busy");

    sandbox.rebuild("O_RDWR", "O_RDWR | O_TRUNC");
    sandbox.write("seedstorm.toml", format!("{SYSTEM}kinds = ['crash']\n"));
    sandbox.line(&format!("campaign --state state --seeds 3 {FLAGS}"), 1);
    let files = fs::read_dir(sandbox.path("state/cases")).unwrap();
    let cases = Vec::from_iter(files.map(|it| fs::read_to_string(it.unwrap().path()).unwrap()));
    let [case] = &cases[..] else { panic!("{cases:#?}") };
    assert!(case.matches("[[fault]]").count() == 1 && case.contains("#: fault = \"crash\""), "{case}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_commit_that_renames_a_call_site_is_not_blamed() {
    let sandbox = Sandbox::with_a_kept_case();
    let night = |backup: &str, code| {
        sandbox.rebuild("\"old\"", backup);
        sandbox.git("add server.c seedstorm.toml");
        sandbox.git("commit -m edited");
        let line = format!("campaign --state state --seeds 1 --faults calm {FLAGS} --build");
        let mut command = sandbox.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(command.arg(BUILD).env("PATH", "/usr/bin:/bin")).exits_with(code)
    };
    sandbox.git("init");
    night("\"backup\"", 0);
    sandbox.write("state/cases/lost.toml", sandbox.read("cases/lost.toml"));
    let screen = night("\"old\"", 1);
    assert!(screen.contains("already fails at") && !screen.contains("first bad commit"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_failing_case_that_no_longer_fits_leaves_no_pass() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write("state/cases/lost.toml", sandbox.read("cases/lost.toml"));
    assert_eq!(sandbox.outcomes("campaign --state state --no-bisect", 1), [Fails]);
    sandbox.write("seedstorm.toml", SYSTEM.replace("\"db\"", "\"store\""));
    assert_eq!(sandbox.outcomes("campaign --state state --no-bisect", 2), [Unproven]);
}

#[test]
fn the_last_line_has_the_exit_code_of_a_report_that_cannot_be_written() {
    let sandbox = Sandbox::with_a_kept_case();
    sandbox.write("out/junit.xml/taken", "");
    let screen = sandbox.line(&format!("test --seeds 1 --faults calm {FLAGS}"), 2);
    assert!(screen.contains("exit code 2") && !screen.contains("exit code 0"), "{screen}");
}
