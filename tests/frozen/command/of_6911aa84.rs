//! What 6911aa84 has added: keys, kinds of faults, aims, knobs, records, commands, flags and variables.

use crate::reports::{assert_kept, assert_keys, serve};
use crate::{PATIENT, Project, copy};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const LINES: &str = "\
init -f a.yaml --file b.yaml --profile p --env-file e -p shop --no-pull
init --project-name shop --host-programs
test --coverage --no-payloads
campaign --state s --build make --no-shrink --no-payloads
replay c.toml --no-payloads --current-env
shrink c.toml --no-payloads --current-env
explain c.toml --no-payloads --current-env
crash-points c.toml --current-env
debug c.toml --gdb --on db --process redis --current-env
renew c.toml --checker no-stop --for 1m --seeds 9 --jobs 1 --seed-wall-limit 9s --out r --no-payloads
renew c.toml --file db.toml --current-env
shell c.toml --at end --on db --limit 9s --file db.toml --current-env
shell --seed 1 --faults calm --strategy random --at 1.2s
export c.toml --out o --files-limit-mib 1 --seed-wall-limit 9s --no-payloads --file db.toml --current-env
export --seed 1 --faults calm --strategy random
list --markdown
list knobs --file db.toml
sweep --seeds 5
run --seed 1
judge h.edn --model bank
exec --preemption never
exec --preemption always
load --target http://127.0.0.1:1/ --rps 200..10000 --highest --allow-late --goose-report g.html
load http://127.0.0.1:1/ --proto a.proto --import-path a --import-path b -n 9
load http://127.0.0.1:1/ --requests 9
load http://127.0.0.1:1/ --iterations 9
load db.toml --fault 'at 5s upgrade db-1' --fault 'at 6s full_upgrade db' --fault 'at 9s operation flush db-2'
load trend a.json b.json";

impl Project {
    fn text(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// As `run`, with variables written before the line as for a shell.
    #[track_caller]
    fn run_with(&self, variables: &str, line: &str, code: i32) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seedstorm"));
        command.args(line.split(' ')).current_dir(self.path("")).stdin(Stdio::null());
        let variables = variables.split(' ').filter_map(|it| it.split_once('='));
        let output = command.env_clear().env("PATH", "/usr/bin:/bin").envs(variables).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "seedstorm {line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// What the programs print in a case of a correct system.
    #[track_caller]
    fn output_of(&self, case: &str) -> String {
        self.run(&format!("replay 6911aa84/cases/{case}.toml --seed-wall-limit 1h --save {case}"), &[0]);
        self.text(&format!("{case}/output.log"))
    }
}

#[test]
fn every_flag_is_understood() {
    let project = Project::new();
    for line in LINES.lines() {
        project.run(&format!("{line} --help"), &[0]);
    }
}

#[test]
fn every_key_keeps_its_meaning() {
    let project = Project::new();
    let calm = "managed starts variables workloads".split(' ').map(|file| (file, "--faults calm"));
    for (file, flags) in
        "external jobs known limits operations replies without".split(' ').map(|file| (file, "")).chain(calm)
    {
        project.run(&format!("test 6911aa84/{file}.toml --seeds 1 {flags} {PATIENT}"), &[0]);
    }
}

#[test]
fn the_keys_of_protocols_images_and_load_scenarios_are_accepted() {
    let project = Project::new();
    let directory = project.path("6911aa84/unserved");
    copy(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/certificates"), &directory);
    let pack = r#"tar cf layer.tar images.toml
        printf '{"architecture": "amd64", "os": "linux", "config": {"Entrypoint": ["entry"]},
            "rootfs": {"type": "layers", "diff_ids": ["sha256:%.64s"]}}' "$(sha256sum layer.tar)" >config.json
        echo '[{"Config": "config.json", "Layers": ["layer.tar"]}]' >manifest.json
        tar cf app.tar manifest.json config.json layer.tar"#;
    assert!(Command::new("sh").args(["-ec", pack]).current_dir(directory).status().unwrap().success());
    let variables = format!(
        "SEEDSTORM_CACHE={} SEEDSTORM_PULL=never SEEDSTORM_IMAGES_MIB=9",
        project.path("cache").display()
    );
    for file in ["protocols", "images"] {
        project.run_with(&variables, &format!("list knobs --file 6911aa84/unserved/{file}.toml"), 0);
    }
    assert!(project.path("cache/images").is_dir());
    project.run("scenario 6911aa84/scenarios/every-key.toml", &[0]);
}

#[test]
fn every_case_is_a_plan_that_is_written_back_whole() {
    let project = Project::new();
    for case in "aims kinds versions smallest".split(' ') {
        let text = project.text(&format!("6911aa84/cases/{case}.toml"));
        let again = seedstorm_plan::Plan::from_toml(&text).unwrap().to_toml();
        assert_kept(case, &toml::from_str(&text).unwrap(), &toml::from_str(&again).unwrap());
    }
}

#[test]
fn every_kind_of_fault_and_every_aim_is_carried_out() {
    let project = Project::new();
    assert!(project.output_of("kinds").matches("db-1 runs one").count() > 1);
    assert_eq!(project.output_of("aims").matches("db-1 runs one").count(), 8);
    let output = project.output_of("versions");
    let lines = ["db-1 runs one", "db-1 runs two", "db-2 runs two", "db-2 is flushed"];
    assert_eq!(lines.map(|line| output.matches(line).count()), [2, 2, 2, 1]);
}

#[test]
fn a_recorded_failure_is_renewed_entered_and_exported() {
    let project = Project::new();
    project.run(&format!("renew 6911aa84/cases/smallest.toml --for 1h --out new.toml {PATIENT}"), &[0]);
    let record = |case| {
        let lines = project
            .text(case)
            .lines()
            .filter_map(|it| Some(format!("{}\n", it.strip_prefix("#:")?)))
            .collect::<String>();
        toml::from_str(&lines).unwrap()
    };
    assert_keys(&record("6911aa84/cases/smallest.toml"), &record("new.toml"), &["", "/run"]);
    for (command, code) in [("sh -c 'exit 42'", 42), ("sleep 9", 124), ("no-such-program", 127)] {
        project.run(&format!("shell new.toml --at 0.1s --limit 1s -- {command}"), &[code]);
    }
    project.run("export new.toml --seed-wall-limit 1h", &[0]);
    project.assert_has(
        "export",
        "README.md case.toml timeline.html output.log history.jsonl events.log files/store.toml",
    );
    project.run("replay export/case.toml --seed-wall-limit 1h", &[1]);
    project.run(&format!("renew new.toml --file store.toml --seeds 2 {PATIENT}"), &[2]);
}

#[test]
fn a_case_has_the_variables_that_it_has_recorded() {
    let project = Project::new();
    let line = "replay 6911aa84/cases/variables.toml --seed-wall-limit 1h";
    project.run_with("FROZEN_WORD=other", line, 0);
    project.run_with("FROZEN_WORD=other", &format!("{line} --current-env"), 1);
}

#[test]
fn a_report_keeps_every_key_and_its_verdict() {
    let project = Project::new();
    for name in ["failed", "known", "load"].map(|name| format!("6911aa84/reports/{name}.json")) {
        let (report, requests) =
            reports::json::from_bytes_by_request(project.text(&name).as_bytes()).unwrap();
        let again = reports::json::to_bytes_by_request(&report, &requests).unwrap();
        assert_kept(&name, &project.json(&name), &serde_json::from_slice(&again).unwrap());
    }
    for (name, code) in [("failed", 1), ("known", 0)] {
        project.run(&format!("merge 6911aa84/reports/{name}.json --out {name}"), &[code]);
    }
}

#[test]
fn a_campaign_goes_on_from_its_state_and_writes_the_keys_that_it_wrote() {
    let project = Project::new();
    let before = project.json("6911aa84/state/campaigns.json");
    let line =
        format!("campaign --file 6911aa84/careful.toml --state 6911aa84/state --seeds 3 --out out {PATIENT}");
    project.run_with("SEEDSTORM_COMMIT=c0ffee SEEDSTORM_SNAPSHOTS=off", &line, 0);
    let after = project.json("6911aa84/state/campaigns.json");
    assert_eq!(after["next_seed"], before["next_seed"].as_u64().unwrap() + 3);
    assert_keys(&before, &after, &[""]);
    assert!(project.text("out/report.json").contains("\"c0ffee\""));
    assert_keys(
        &project.json("6911aa84/reports/known.json"),
        &project.json("out/report.json"),
        &["", "/simulation", "/simulation/seeds/0"],
    );
}

#[test]
fn a_load_writes_the_keys_that_it_wrote() {
    let project = Project::new();
    project
        .run(&format!("load {} --rps 10 -n 5 --timeout 1m --allow-late --json new.json", serve()), &[0, 3]);
    assert_keys(
        &project.json("6911aa84/reports/load.json"),
        &project.json("new.json"),
        &["/load", "/load/steps/0"],
    );
}

#[test]
fn variables_leave_out_payloads_and_techniques() {
    let project = Project::new();
    let line = "replay 6911aa84/cases/versions.toml --seed-wall-limit 1h --save saved";
    project.run_with("SEEDSTORM_NO_PAYLOADS=1", line, 0);
    assert!(!project.text("saved/timeline.html").contains("db-1 runs two"));
    let plan =
        project.run_with("SEEDSTORM_TECHNIQUES=preemption", "plan --seed 1 --file 6911aa84/without.toml", 0);
    assert!(plan.contains("kind = \"preemption\""), "{plan}");
}
