//! System files that together have every key. Each describes a correct system.

use crate::{PATIENT, Project, copy};
use serde_json::Value;
use std::path::Path;
use std::process::Command;

impl Project {
    #[track_caller]
    fn passes(&self, file: &str) {
        self.run(&format!("test {file} --seeds 1 --faults calm --no-shrink {PATIENT}"), &[0]);
    }

    /// A few of this host's programs with their libraries.
    fn with_image(self) -> Self {
        for program in ["/bin/sh", "/bin/bash", "/bin/sleep"] {
            let needs = String::from_utf8(Command::new("ldd").arg(program).output().unwrap().stdout).unwrap();
            for file in needs.split_whitespace().filter(|word| word.starts_with('/')).chain([program]) {
                let place = self.path(&format!("root{file}"));
                if !place.exists() {
                    copy(Path::new(file), &place);
                }
            }
        }
        std::fs::write(self.path("root/only-here"), "").unwrap();
        self
    }
}

#[test]
fn every_kind_of_workload_runs() {
    let project = Project::new();
    for kind in
        "register set counter queue mutex bank list-append rw-register watch lease availability".split(' ')
    {
        project.passes(&format!("workloads/{kind}.toml"));
        let seed = &project.json("reports/out/report.json")["simulation"]["seeds"][0];
        assert!(seed["operations"]["ok"].as_u64() > Some(0), "{kind}: {seed}");
    }
}

#[test]
fn the_keys_of_a_machine_and_the_placeholders_keep_their_meaning() {
    Project::new().passes("machines.toml");
}

#[test]
fn a_client_and_test_commands_run_in_an_image() {
    let project = Project::new().with_image();
    project.passes("images.toml");
    project.passes("antithesis.toml");
}

#[test]
fn every_kind_and_group_of_faults_can_be_named() {
    let project = Project::new();
    project.passes("kinds.toml");
    for profile in "calm swarm network disk clock upgrade long".split(' ') {
        for strategy in ["random", "swarm", "guided"] {
            project.run(
                &format!("plan --file kinds.toml --seed 1 --faults {profile} --strategy {strategy}"),
                &[0],
            );
        }
    }
}

#[test]
fn a_system_runs_for_real() {
    let project = Project::new();
    let line = "load store.toml -z 1s --settle 100ms --fault 'at 0s crash store for 100ms' --save saved";
    // 3 is a missed rate, which a busy host may cause.
    project.run(line, &[0, 3]);
    project.assert_has("saved", "history.jsonl store.log");
    project.run("check saved/history.jsonl --model set", &[0]);
}

#[test]
fn a_load_scenario_with_every_key_is_accepted() {
    Project::new().run("scenario scenarios/every-key.toml", &[0]);
}

#[test]
fn init_writes_a_file_that_passes_and_prints_its_schema() {
    let project = Project::new();
    project.run("init --example", &[0]);
    project.run("init --example", &[2]);
    project.run("init --example --force", &[0]);
    project.passes("");
    let schema: Value = serde_json::from_str(&project.run("init --schema", &[0])).unwrap();
    for key in "name extends variables machine workload invariant antithesis faults".split(' ') {
        assert!(schema["properties"].get(key).is_some(), "{key}");
    }
}
