//! Case files and campaign state that the command wrote. They load and run, but need not fail again.

use crate::{PATIENT, Project};

#[test]
fn every_case_finds_its_system_and_runs_to_a_verdict() {
    let project = Project::new();
    for case in "plain smallest kinds point".split(' ') {
        project.run(&format!("replay cases/{case}.toml --seed-wall-limit 1h"), &[0, 1]);
    }
}

#[test]
fn a_crash_point_a_trigger_and_the_leader_still_name_a_machine_to_restart() {
    let project = Project::new();
    let starts = |case: &str, line: &str| {
        project.run(&format!("replay cases/{case}.toml --seed-wall-limit 1h --save {case}"), &[0, 1]);
        std::fs::read_to_string(project.path(case).join("output.log")).unwrap().matches(line).count()
    };
    assert_eq!(starts("crash-point", "listening on"), 2);
    assert_eq!([starts("leader", "db-1 is UP"), starts("leader", "db-2 is UP")], [1, 2]);
    assert!(starts("triggers", "db-1 is UP") > 1 && starts("triggers", "db-2 is UP") > 1);
}

#[test]
fn a_case_passes_on_the_mended_system() {
    let project = Project::new();
    for case in "plain smallest crash-point".split(' ') {
        project.run(&format!("replay cases/{case}.toml --file store.toml --seed-wall-limit 1h"), &[0]);
    }
}

#[test]
fn a_campaign_goes_on_from_its_state() {
    let project = Project::new();
    let before = project.json("state/campaigns.json")["next_seed"].as_u64().unwrap();
    project.run(&format!("campaign --file store.toml --state state --seeds 3 {PATIENT}"), &[0]);
    assert_eq!(project.json("state/campaigns.json")["next_seed"], before + 3);
    project.assert_has("state", "index.html");
}

#[test]
fn a_lost_write_is_found_kept_and_examined() {
    let project = Project::new();
    project
        .run(&format!("test forgetful.toml --seeds 200 --fail-fast --no-shrink --out out {PATIENT}"), &[1]);
    project.assert_has("out", "index.html summary.md report.json junit.xml findings.sarif");
    let seed = std::fs::read_dir(project.path("out/failures")).unwrap().next().unwrap().unwrap().file_name();
    let kept = format!("out/failures/{}", seed.to_str().unwrap());
    assert!(kept.starts_with("out/failures/seed-"), "{kept}");
    project.assert_has(&kept, "case.toml timeline.html output.log events.log history.jsonl");

    project.run(&format!("replay {kept}/case.toml --seed-wall-limit 1h --trace --copy-out disks"), &[1]);
    assert!(project.path("disks/store").is_dir());
    project.run(&format!("check {kept}/history.jsonl --model set"), &[1]);
    project.run(&format!("shrink {kept}/case.toml --for 1h --out small.toml"), &[0]);
    project.run("replay small.toml --seed-wall-limit 1h", &[1]);
}
