//! What is only suspicious stands beside the verdict.

use super::{Flawed, SET, entry, visits};
use crate::system::several::CRASH;
use reports::model::SeedVerdict;
use reports::record::{Excuse, RunRecord};

const CALM: &str = "test --faults calm --seeds 2 --jobs 1 --seed-wall-limit 1h";

#[track_caller]
fn warned(record: &RunRecord) -> Vec<String> {
    assert_eq!(record.verdict(), SeedVerdict::Held, "{record:?}");
    record.warnings.iter().map(|it| it.signature.to_string()).collect()
}

#[test]
fn errors_without_a_fault_warn_in_every_form_and_fail_if_they_are_denied() {
    let (server, file) = (Flawed::new(), visits("'/ok', '/flaky'"));
    server.describe("", &file);
    assert!(server.0.line(&format!("{CALM} --out out"), 0).contains("warning server-error in seed 0"));
    for name in ["index.html", "summary.md", "junit.xml", "findings.sarif", "report.json"] {
        assert!(server.0.read(&format!("out/{name}")).contains("500 Internal Server Error"), "{name}");
    }
    server.0.line(&format!("{CALM} --deny-warnings"), 1);
    server.describe("", &(file + &entry("server-error", "request = 'GET /flaky'")));
    let screen = server.0.line(&format!("{CALM} --deny-warnings"), 0);
    assert!(screen.contains("All 2 seeds passed.") && !screen.contains("matched no run"), "{screen}");
}

#[test]
fn a_workload_that_is_mostly_turned_away_says_so_with_the_status() {
    let server = Flawed::new();
    let record = server.run("", &visits("'/ok', '/private-a', '/private-b'"), "");
    assert!(
        warned(&record) == ["failing-requests"] && record.warnings[0].text.contains("`GET /private-a` (401")
    );
    let record = server.run("", &visits("'/ok', '/fine', '/private'"), CRASH);
    assert!(warned(&record).is_empty() && record.omissions.iter().any(|it| it.contains("GET /private")));
}

#[test]
fn a_loss_that_is_taken_for_an_expiry_is_named() {
    let (server, time) = (Flawed::new(), "{ kind = 'time_passes', ms = 3600000, at_ms = 2000, for_ms = 1 }");
    let record = server.run("sweep", SET, time);
    assert!(warned(&record) == ["expired-data"] && record.findings[0].excuse == Some(Excuse::Expired));
    assert!(warned(&server.run("", SET, time)).is_empty());
}

#[test]
fn a_test_command_with_a_misspelt_prefix_is_named() {
    use std::os::unix::fs::PermissionsExt;
    let server = Flawed::new();
    for name in
        ["singleton_driver_a", "eventualy_check", "helper_lib"].map(|name| format!("tests/main/{name}"))
    {
        server.0.write(&name, "#!/bin/sh\n");
        std::fs::set_permissions(server.0.path(&name), std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    assert_eq!(
        warned(&server.run("", "[antithesis]\ntests = 'tests'", "")),
        ["unused-command at main/eventualy_check"]
    );
}

#[test]
fn shards_of_two_system_files_are_not_merged() {
    let server = Flawed::new();
    for (shard, request) in [("1", "'/a'"), ("2", "'/b'")] {
        server.describe("", &visits(request));
        let line = format!("{CALM} --shard {shard}/2 --out {shard}");
        let mut command = server.0.command(&Vec::from_iter(line.split(' ')));
        crate::Outcome::of(command.env("SEEDSTORM_COMMIT", "abc")).exits_with(0);
    }
    server.0.run(&["merge", "1/report.json", "2/report.json"]).assert_error("the system file");
}

#[test]
fn a_crash_that_every_start_has_and_a_long_poll_prove_nothing() {
    let server = Flawed::new();
    assert_eq!(
        warned(&server.run("probe", SET, CRASH)),
        ["process-ends in find_session (flawed.c): crashed with SIGSEGV"]
    );
    assert_eq!(
        warned(&server.run("", &visits("'/ok', '/hangs-early'"), "")),
        ["no-answer at GET /hangs-early"]
    );
}

#[test]
fn errors_of_real_processes_warn_too_and_fail_if_they_are_denied() {
    let server = Flawed::new();
    server.describe("", &visits("'/ok', '/flaky'"));
    let load = |more: &str| {
        let line = format!("load --duration 2s --settle 100ms --json load.json --sarif load.sarif {more}");
        let ran = server.0.run(&Vec::from_iter(line.split_whitespace()));
        let sarif: serde_json::Value = serde_json::from_str(&server.0.read("load.sarif")).unwrap();
        let results = sarif["runs"][0]["results"].as_array().unwrap();
        let is_it = |it: &&serde_json::Value| it["message"]["text"].to_string().contains("server-error");
        let found = results.iter().find(|it| it["ruleId"] == "server-error").or(results.iter().find(is_it));
        (ran, found.map(|it| it["level"].clone()))
    };
    let (ran, level) = load("");
    ran.assert_load_ran();
    assert_eq!(level, Some("warning".into()));
    let report: serde_json::Value = serde_json::from_str(&server.0.read("load.json")).unwrap();
    assert_eq!(report["load"]["warnings"][0]["signature"]["request"], "GET /flaky");
    let (ran, level) = load("--deny-warnings");
    assert_eq!((ran.code, level), (Some(1), Some("error".into())), "{ran:?}");
}
