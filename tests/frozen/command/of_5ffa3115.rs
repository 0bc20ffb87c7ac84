//! What 5ffa3115 has added: flows and their trials, containers, kept cases, warnings, records and `--json`.

use crate::reports::assert_kept;
use crate::{PATIENT, Project};
use serde_json::{Value, json};
use std::fs;
use std::mem::discriminant;
use std::process::{Command, Stdio};

const LINES: &str = "\
init --json
test --cases cases --nearby 9 --deny-warnings --json
test --dry-run
sweep --cases cases --nearby 9 --deny-warnings
campaign --cases cases --nearby 9 --deny-warnings
replay c.toml --nearby 9 --deny-warnings --json report.json
replay c.toml --json
shrink c.toml --json
export c.toml --with-secrets
load db.toml --deny-warnings
scenario --postman shop.json
docs";

const KNOBS: &str =
    "answer_us keep_starts kept_disks lull_calls new_randomness on_trial reuse_starts settled_ms";

/// The cases in `shop/cases` that fail on the flawed shop, each with its checker.
const TRIALS: [(&str, &str); 6] = [
    ("race", "serializability"),
    ("outage", "atomicity"),
    ("lost_reply", "atomicity"),
    ("crash", "atomicity"),
    ("power_loss", "lost-write"),
    ("edge_values", "no-stop"),
];

/// Keys of a report that keep their values. `*` stands for each item of a list.
const FACTS: &str = "\
/verdict/{result,exit_code}
/load/warnings/*/signature/checker
/simulation/causes/*/{seeds,signature/checker}
/simulation/warnings/*/{runs,seed,signature/checker}
/simulation/record/cases/*/{file,outcome,result/verdict}
/simulation/record/search/techniques/*/{name,runs,runs_as_companion}
/simulation/seeds/*/record/origin/{technique,companion}
/simulation/seeds/*/record/{faults/*/kind,checks/*/checker,ends/*/machine,no_result/kind}
/simulation/seeds/*/record/findings/*/{signature/checker,excuse/kind}
/simulation/seeds/*/record/warnings/*/signature/checker
/simulation/seeds/*/record/rates/*/{offered,delivered}";

/// Keys of a report that keep only their types.
const KEYS: &str = "\
/load/warnings/*/text
/simulation/{causes,also_found,warnings,notes,gaps,record/cases}
/simulation/causes/*/{title,evidence,needs,story,case,replay,known_entry}
/simulation/warnings/*/{text,replay}
/simulation/record/cases/*/reason
/simulation/record/search/{kinds,untried_sites,techniques/*/seconds}
/simulation/seeds/*/record/{faults,checks,ends,findings,warnings,omissions,cut_short,no_result}
/simulation/seeds/*/story/{lines,notes}";

/// `/a/{b,c}` stands for `/a/b` and `/a/c`.
fn pointers(lines: &str) -> Vec<String> {
    let each = |line: &str| {
        let (head, tails) = line.split_once('{').unwrap_or((line, ""));
        Vec::from_iter(tails.trim_end_matches('}').split(',').map(|tail| format!("{head}{tail}")))
    };
    lines.lines().flat_map(each).collect()
}

fn all<'a>(json: &'a Value, pointer: &str) -> Vec<&'a Value> {
    let Some((list, rest)) = pointer.split_once("/*") else { return Vec::from_iter(json.pointer(pointer)) };
    let items = json.pointer(list).and_then(Value::as_array).into_iter().flatten();
    items.flat_map(|item| all(item, rest)).collect()
}

/// Null fits every type.
fn is_alike(old: &Value, new: &Value) -> bool {
    old.is_null() || new.is_null() || discriminant(old) == discriminant(new)
}

/// Every key of `old` is in `new`, with the same type. Of a list, the first items are compared.
fn assert_shape(path: &str, old: &Value, new: &Value) {
    assert!(is_alike(old, new), "{path} was {old}, and is {new}");
    for (key, old) in old.as_object().into_iter().flatten() {
        let path = format!("{path}/{key}");
        assert_shape(&path, old, new.get(key).unwrap_or_else(|| panic!("{path} is gone: {new}")));
    }
    if let Some((old, new)) = old.get(0).zip(new.get(0)) {
        assert_shape(&format!("{path}/0"), old, new);
    }
}

/// Where `old` has one of `FACTS` or `KEYS`, `new` has it too, with the same type.
#[track_caller]
fn assert_report_keys(name: &str, old: &Value, new: &Value, prefix: &str) {
    for pointer in [FACTS, KEYS].into_iter().flat_map(pointers).filter(|it| it.starts_with(prefix)) {
        if let Some(old) = all(old, &pointer).first() {
            assert!(all(new, &pointer).iter().any(|new| is_alike(old, new)), "{name}: {pointer} is gone");
        }
    }
}

impl Project {
    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// As `run`, in a directory and with a variable.
    #[track_caller]
    fn run_in(&self, directory: &str, variable: Option<(&str, &str)>, line: &str, code: i32) -> String {
        let mut command = Command::new(env!("CARGO_BIN_EXE_seedstorm"));
        command.args(line.split(' ')).current_dir(self.path(directory)).stdin(Stdio::null());
        let output = command.env_clear().env("PATH", "/usr/bin:/bin").envs(variable).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "seedstorm {line}: {output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// What a line prints with `--json`, which has the keys of the answer `like`.
    #[track_caller]
    fn answer(&self, line: &str, code: i32, like: &str) -> Value {
        let answer: Value = serde_json::from_str(&self.run(&format!("{line} --json"), &[code])).unwrap();
        assert_shape(like, &self.json(&format!("5ffa3115/answers/{like}.json")), &answer);
        assert_eq!(answer["exit_code"], code, "{answer}");
        answer
    }

    /// Copies cases of the shop into the directory `kept`.
    fn keep<'a>(&self, cases: impl IntoIterator<Item = &'a str>) {
        fs::create_dir(self.path("kept")).unwrap();
        for case in cases {
            let from = self.path(&format!("5ffa3115/shop/cases/{case}.toml"));
            fs::copy(from, self.path(&format!("kept/{case}.toml"))).unwrap();
        }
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
fn the_manual_and_the_schema_of_answers_are_printed() {
    let project = Project::new();
    for topic in ["", "flows", "skill", "compute_limit"] {
        assert!(!project.run(&format!("docs {topic}"), &[0]).is_empty(), "{topic}");
    }
    project.run("docs no-page-has-this-word", &[2]);
    let old = project.json("5ffa3115/answers/schema.json");
    let new: Value = serde_json::from_str(&project.run("docs schema", &[0])).unwrap();
    for key in old["properties"].as_object().unwrap().keys() {
        assert!(new["properties"].get(key).is_some(), "{key}");
    }
}

#[test]
fn every_key_keeps_its_meaning() {
    let project = Project::new();
    for file in ["containers", "forms", "signatures"] {
        project.run(&format!("test 5ffa3115/{file}.toml --seeds 1 {PATIENT}"), &[0]);
    }
    let line = format!("test flows.toml --seeds 1 {PATIENT}");
    project.run_in("5ffa3115", Some(("SEEDSTORM_MEMORY_MIB", "4096")), &line, 0);
}

#[test]
fn further_words_knobs_and_the_keys_of_load_scenarios_are_accepted() {
    let project = Project::new();
    project.run("list knobs --file 5ffa3115/unserved/words.toml", &[0]);
    let knobs = String::from_iter(KNOBS.split(' ').map(|knob| format!("{knob} = 1\n")));
    let case =
        project.read("5ffa3115/shop/cases/lag.toml").replace("keep_starts = 1\non_trial = 1\n", &knobs);
    fs::write(project.path("knobs.toml"), case).unwrap();
    project.run("replay knobs.toml --file 5ffa3115/shop/mended.toml --seed-wall-limit 1h", &[0]);
    let requests = project.run("scenario 5ffa3115/scenarios/every-key.toml", &[0]);
    assert!(requests.contains("colour-red=on") || requests.contains("colour-green=on"), "{requests}");
}

/// The shop refuses the token and the id of the recording, so they have to be linked.
#[test]
fn every_source_of_a_flow_works_in_a_dry_run() {
    let project = Project::new();
    let file = project.read("5ffa3115/shop/mended.toml");
    let sources = "visit.toml visit.har visit.curl postman.json openapi.json swagger.json".split(' ');
    let served = file.replace("scenario = \"recordings/visit.toml\"", "");
    for text in sources.map(|source| file.replace("visit.toml", source)).chain([served]) {
        fs::write(project.path("5ffa3115/shop/seedstorm.toml"), &text).unwrap();
        let answer = project.answer("test 5ffa3115/shop/seedstorm.toml --dry-run", 0, "dry-run");
        let requests = all(&answer, "/requests/*");
        let is_ok = |request: &&Value| request.as_str().unwrap().starts_with("ok");
        assert!(requests.len() > 1 && requests.iter().all(is_ok), "{text}{answer}");
    }
}

#[test]
fn a_dry_run_with_a_step_that_fails_ends_with_2() {
    let (project, name) = (Project::new(), "5ffa3115/shop/recordings/visit.toml");
    fs::write(project.path(name), project.read(name).replace("/sales", "/nowhere")).unwrap();
    let answer = project.answer("test 5ffa3115/shop/mended.toml --dry-run", 2, "dry-run");
    assert!(
        all(&answer, "/requests/*").iter().any(|it| it.as_str().unwrap().starts_with("FAILED")),
        "{answer}"
    );
}

#[test]
fn postman_and_swagger_become_load_scenarios() {
    let project = Project::new();
    for (flag, file) in [("postman", "postman"), ("openapi", "swagger")] {
        let draft = project.run(&format!("scenario --{flag} 5ffa3115/shop/recordings/{file}.json"), &[0]);
        assert!(toml::from_str::<Value>(&draft).unwrap().to_string().contains("/articles"), "{draft}");
    }
}

#[test]
fn a_draft_has_a_flow_and_an_error_is_an_answer_too() {
    let project = Project::new();
    let answer = project.run_in("5ffa3115/shop/recordings", None, "init --host-programs --json", 0);
    let answer: Value = serde_json::from_str(&answer).unwrap();
    assert_shape("init", &project.json("5ffa3115/answers/init.json"), &answer);
    assert!(all(&answer, "/files/*").contains(&&json!("seedstorm.toml")), "{answer}");
    let draft: Value = toml::from_str(&project.read("5ffa3115/shop/recordings/seedstorm.toml")).unwrap();
    assert!(draft["workload"].to_string().contains(r#""kind":"flows""#), "{draft}");
    assert!(project.answer("replay none.toml", 2, "error")["error"].is_string());
}

#[test]
fn every_case_is_a_plan_that_is_written_back_whole() {
    let project = Project::new();
    let trials = TRIALS.iter().map(|it| it.0).chain(["lag"]).map(|case| format!("shop/cases/{case}"));
    for case in trials.chain(["cases/kinds".into()]) {
        let text = project.read(&format!("5ffa3115/{case}.toml"));
        let again = seedstorm_plan::Plan::from_toml(&text).unwrap().to_toml();
        assert_kept(&case, &toml::from_str(&text).unwrap(), &toml::from_str(&again).unwrap());
    }
}

#[test]
fn every_kind_of_fault_is_carried_out() {
    let project = Project::new();
    project.run("replay 5ffa3115/cases/kinds.toml --seed-wall-limit 1h --save saved --json new.json", &[0]);
    let report = project.json("new.json");
    let faults = all(&report, "/simulation/seeds/0/record/faults/*");
    for kind in ["oom_kill", "new_address", "repetition", "open_load", "surge"] {
        assert!(faults.iter().any(|it| it["kind"] == kind && it["met_ns"].is_u64()), "{kind}: {faults:?}");
    }
    let output = project.read("saved/output.log");
    let hosts = Vec::from_iter(output.lines().filter_map(|it| Some(it.split_once("helper starts at ")?.1)));
    assert!(hosts.len() > 2 && hosts.first() != hosts.last(), "{output}");
}

/// The flaws need no luck, so a case that no longer shows its own would call a bug fixed.
#[test]
fn the_case_of_a_trial_finds_its_system_and_its_flaw() {
    let project = Project::new();
    for (case, checker) in TRIALS {
        let line = format!("replay 5ffa3115/shop/cases/{case}.toml --seed-wall-limit 1h");
        let answer = project.answer(&line, 1, "replay");
        assert_eq!([&answer["verdict"], &answer["causes"][0]["checker"]], ["FAIL", checker], "{case}");
    }
}

#[test]
fn a_kept_case_fails_until_it_is_fixed() {
    let project = Project::new();
    project.keep(["edge_values"]);
    let line = format!("--cases kept --nearby 1 --seeds 1 --faults calm --no-shrink --out out {PATIENT}");
    let answer = project.answer(&format!("test 5ffa3115/shop/flawed.toml {line}"), 1, "kept");
    assert_eq!(answer["kept_cases"][0]["outcome"], "fails", "{answer}");
    let old = project.json("5ffa3115/reports/kept.json");
    assert_report_keys("kept", &old, &project.json("out/report.json"), "/simulation/record/cases");

    let answer = project.answer(&format!("test 5ffa3115/shop/mended.toml {line}"), 0, "kept");
    assert_eq!(answer["kept_cases"][0]["outcome"], "fixed", "{answer}");
}

#[test]
fn a_known_failure_passes_and_a_replay_reports_what_differs() {
    let project = Project::new();
    let line = "replay 6911aa84/cases/smallest.toml --file 5ffa3115/excused.toml --nearby 0 --json new.json";
    project.run(&format!("{line} --seed-wall-limit 1h"), &[0]);
    let replay = &project.json("new.json")["replay"];
    assert_shape("replay", &project.json("5ffa3115/reports/replay.json")["replay"], replay);
    let differences = all(replay, "/differences/*");
    assert!(differences.iter().any(|it| it["kind"] == "build"), "{replay}");
    assert!(differences.iter().any(|it| it["kind"] == "changed" && it["path"].is_string()), "{replay}");
}

#[test]
fn a_kept_case_that_does_not_fit_ends_with_2() {
    let project = Project::new();
    project.keep(["race"]);
    project.run(&format!("test store.toml --cases kept --seeds 1 --faults calm {PATIENT}"), &[2]);
}

#[test]
fn a_trial_is_found_minimized_and_exported() {
    let project = Project::new();
    let line =
        format!("test 5ffa3115/shop/flawed.toml --seeds 200 --fail-fast --no-shrink --out out {PATIENT}");
    let answer = project.answer(&line, 1, "kept");
    assert!(answer["causes"][0]["case"].as_str().is_some_and(|it| project.path(it).is_file()), "{answer}");
    let (old, new) = (project.json("5ffa3115/reports/trials.json"), project.json("out/report.json"));
    for prefix in ["/verdict", "/simulation/causes", "/simulation/record", "/simulation/seeds/*/record"] {
        assert_report_keys("trials", &old, &new, prefix);
    }

    let line = "shrink 5ffa3115/shop/cases/edge_values.toml --for 1h --out small.toml";
    assert_eq!(project.answer(line, 0, "shrink")["causes"][0]["case"], "small.toml");
    let case: Value = toml::from_str(&project.read("small.toml")).unwrap();
    assert_eq!([&case["fault"][0]["kind"], &case["fault"][0]["step"]], ["flow_trial", "describe"]);
    let text = project.read("small.toml");
    let record = Vec::from_iter(text.lines().filter_map(|line| line.strip_prefix("#:"))).join("\n");
    assert_eq!(toml::from_str::<Value>(&record).unwrap()["signature"]["checker"], "no-stop");

    project
        .run("export 5ffa3115/shop/cases/outage.toml --out export --with-secrets --seed-wall-limit 1h", &[0]);
    let mut script = Command::new("/usr/bin/python3");
    let help = script.args(["-B", "export/real/reproduce.py", "--help"]).current_dir(project.path(""));
    let help = String::from_utf8(help.output().unwrap().stdout).unwrap();
    assert!(help.contains("--pid") && help.contains("--calm"), "{help}");
}

#[test]
fn a_warning_fails_only_if_it_is_denied() {
    let project = Project::new();
    let line = format!("test 5ffa3115/warned.toml --seeds 1 --out out {PATIENT}");
    assert_eq!(project.answer(&line, 0, "warned")["warnings"][0]["checker"], "failing-requests");
    project.answer(&format!("{line} --deny-warnings"), 1, "warned");
    let old = project.json("5ffa3115/reports/warned.json");
    assert_report_keys("warned", &old, &project.json("out/report.json"), "");
}

#[test]
fn a_report_keeps_its_records_and_its_verdict() {
    let project = Project::new();
    let mut unseen = [pointers(FACTS), pointers(KEYS)].concat();
    for name in "companions excused inconclusive kept load replay trials warned".split(' ') {
        let file = format!("5ffa3115/reports/{name}.json");
        let old = project.json(&file);
        let new = if all(&old, "/simulation/shard").iter().any(|shard| !shard.is_null()) {
            let code = old["verdict"]["exit_code"].as_i64().unwrap();
            project.run(&format!("merge {file} --out {name}"), &[code as i32]);
            project.json(&format!("{name}/report.json"))
        } else {
            let (report, requests) =
                reports::json::from_bytes_by_request(project.read(&file).as_bytes()).unwrap();
            serde_json::from_slice(&reports::json::to_bytes_by_request(&report, &requests).unwrap()).unwrap()
        };
        assert_report_keys(name, &old, &new, "");
        for pointer in pointers(FACTS) {
            let (old, new) = (all(&old, &pointer), all(&new, &pointer));
            assert!(
                old.iter().all(|fact| new.contains(fact)),
                "{name}: {pointer} was {old:?}, and is {new:?}"
            );
        }
        unseen.retain(|pointer| all(&old, pointer).is_empty());
    }
    assert!(unseen.is_empty(), "no report has {unseen:?}");
}

#[test]
fn a_campaign_goes_on_from_its_state_and_finds_its_trials_fixed() {
    let (project, name) = (Project::new(), "5ffa3115/shop/state/campaigns.json");
    let before = project.json(name);
    let line = "campaign --file 5ffa3115/shop/mended.toml --state 5ffa3115/shop/state --nearby 0 --no-bisect";
    project.run(&format!("{line} --seeds 1 {PATIENT}"), &[0]);
    let after = project.json(name);
    assert_shape("state", &before, &after);
    assert_eq!(after["next_seed"], before["next_seed"].as_u64().unwrap() + 1);
    assert_eq!(all(&after, "/cases/*/state"), ["fixed", "fixed"]);
}
