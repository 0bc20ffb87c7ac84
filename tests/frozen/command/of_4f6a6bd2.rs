//! What 4f6a6bd2 has added: `record`, further trials, the sweep, damage, costs, and what a load observes.

use crate::reports::{assert_kept, assert_keys};
use crate::{PATIENT, Project};
use serde_json::{Value, json};
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

const LINES: &str = "\
record
record db.toml --out checkout.toml --force --port 18080
test --require-sweep --all-notes
sweep --require-sweep --all-notes
campaign --require-sweep --all-notes
load http://127.0.0.1:1/ --events 5 --traceparent";

/// Each has a case in `desk/cases`. Those of `cold_cache`, `joint_start` and `more_data` were drawn for a
/// desk with replicas and Redis.
const TRIALS: &str = "job_crash job_outage job_race callback second_user interleaving brink cold_cache \
    joint_start crowd again slow_dependency deploy later more_data";

const GRID: &str = "/simulation/record/grid";
const DAMAGE: &str = "/simulation/causes/0/damage";

/// The stored reports, each with the parts that are new.
const REPORTS: [(&str, &[&str]); 4] = [
    ("failed", &[GRID, DAMAGE]),
    (
        "unfinished",
        &[
            GRID,
            "/simulation/record/search/swept",
            "/simulation/record/requires_the_sweep",
            "/simulation/record/shows_all_notes",
        ],
    ),
    ("load", &["/load/steps/0/usage", "/load/steps/0/bottleneck", "/load/steps/0/left_out"]),
    (
        "events",
        &[
            "/load/steps/0/slowest",
            "/load/steps/0/requests/0/first_event",
            "/load/steps/0/requests/0/event_gap",
        ],
    ),
];

fn read(project: &Project, name: &str) -> String {
    fs::read_to_string(project.path(&format!("4f6a6bd2/{name}"))).unwrap()
}

/// Changes the copy of a file of the desk.
#[track_caller]
fn edit(project: &Project, name: &str, from: &str, to: &str) {
    let text = read(project, &format!("desk/{name}"));
    assert!(text.contains(from), "{name} lacks {from}");
    fs::write(project.path(&format!("4f6a6bd2/desk/{name}")), text.replace(from, to)).unwrap();
}

fn report(project: &Project, name: &str) -> Value {
    project.json(&format!("4f6a6bd2/reports/{name}.json"))
}

#[track_caller]
fn answer(project: &Project, line: &str, code: i32) -> Value {
    serde_json::from_str(&project.run(&format!("{line} --json"), &[code])).unwrap()
}

#[track_caller]
fn list<'a>(json: &'a Value, pointer: &str) -> &'a [Value] {
    json.pointer(pointer).and_then(Value::as_array).unwrap_or_else(|| panic!("{pointer} is no list: {json}"))
}

/// Answers with three server-sent events on the loopback interface until the tests end.
fn serve_events() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let head = "HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\nconnection: close\r\n\r\n";
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            std::thread::spawn(move || {
                if BufReader::new(&stream).lines().map_while(Result::ok).any(|line| line.is_empty()) {
                    drop(write!(&stream, "{head}{}", "data: news\n\n".repeat(3)));
                }
            });
        }
    });
    url
}

#[test]
fn every_flag_is_understood() {
    let project = Project::new();
    for line in LINES.lines() {
        project.run(&format!("{line} --help"), &[0]);
    }
}

/// The desk refuses the cookie of the recording, so the visit repeats only if that is linked.
#[test]
fn a_visit_is_recorded_and_named_in_the_system_file() {
    let project = Project::new();
    let client = "python3 -S 4f6a6bd2/desk/client.py";
    let line = |flags| format!("record 4f6a6bd2/desk --port 0 --out sellout.toml {flags} -- {client}");
    edit(&project, "seedstorm.toml", "callbacks = [\"paid\"]\n", "");
    project.run(&line(""), &[2]);
    project.run(&line("--force"), &[0]);
    let file: Value = toml::from_str(&read(&project, "desk/seedstorm.toml")).unwrap();
    assert_eq!(file["workload"]["scenario"], "sellout.toml");

    let text = read(&project, "desk/sellout.toml");
    assert!(!text.contains("made-up-Passw0rd"), "{text}");
    let [old, new] =
        [read(&project, "desk/visit.toml"), text].map(|it| toml::from_str::<Value>(&it).unwrap());
    assert_keys(&old, &new, &["/recording"]);
    let paths = Vec::from_iter(list(&new, "/flow/0/step").iter().map(|step| &step["path"]));
    assert_eq!(paths, ["/signup", "/seats", "/show"]);
}

/// It has two users, a reply with only errors, a step for another port, and messages on a WebSocket.
#[test]
fn every_step_of_a_recorded_visit_still_works() {
    let project = Project::new();
    for (step, user) in [("GET /me", "ann"), ("GET /me #2", "bob")] {
        let name = format!("name = \"{step}\"\n");
        edit(&project, "visit.toml", &name, &format!("{name}contains = \"{user}\"\n"));
    }
    let answer = answer(&project, "test 4f6a6bd2/desk/recorded.toml --dry-run", 0);
    let works = list(&answer, "/requests").iter().map(|it| it.as_str().unwrap().starts_with("ok"));
    assert_eq!(Vec::from_iter(works), [true; 10], "{answer}");
    project.run("scenario 4f6a6bd2/desk/visit.toml", &[0]);
}

#[test]
fn every_case_is_a_plan_that_is_written_back_whole() {
    let project = Project::new();
    for how in TRIALS.split(' ').chain(["race"]) {
        let text = read(&project, &format!("desk/cases/{how}.toml"));
        let again = seedstorm_plan::Plan::from_toml(&text).unwrap().to_toml();
        let [old, new] = [text, again].map(|it| toml::from_str::<Value>(&it).unwrap());
        assert_eq!(new["fault"][0]["how"], how);
        assert_kept(how, &old, &new);
    }
}

#[test]
fn a_case_runs_to_a_verdict_with_each_choice_of_aims() {
    let project = Project::new();
    for (how, aims) in [("deploy", 1), ("later", 2), ("crowd", 3)] {
        edit(&project, &format!("cases/{how}.toml"), "aims = 3", &format!("aims = {aims}"));
        let line = format!("replay 4f6a6bd2/desk/cases/{how}.toml --file 4f6a6bd2/desk/seedstorm.toml");
        project.run(&format!("{line} --seed-wall-limit 1h"), &[0, 1]);
    }
}

/// The lost update needs no luck.
#[test]
fn a_cause_has_its_headline_its_source_and_its_fix() {
    let project = Project::new();
    let line = "replay 4f6a6bd2/desk/cases/race.toml --file 4f6a6bd2/desk/seedstorm.toml";
    let new = answer(&project, &format!("{line} --seed-wall-limit 1h"), 1);
    assert_keys(
        &project.json("4f6a6bd2/answers/replay.json"),
        &new,
        &["", "/causes/0", "/causes/0/sources/0"],
    );
    let (cause, source) = (&new["causes"][0], &new["causes"][0]["sources"][0]);
    assert!(cause["headline"].is_string() && cause["fix"].is_string() && source["line"].is_u64(), "{cause}");
}

#[test]
fn a_report_keeps_its_new_records() {
    let project = Project::new();
    for (name, pointers) in REPORTS {
        let text = read(&project, &format!("reports/{name}.json"));
        let (parsed, requests) = reports::json::from_bytes_by_request(text.as_bytes()).unwrap();
        let again = reports::json::to_bytes_by_request(&parsed, &requests).unwrap();
        let (old, new) = (report(&project, name), serde_json::from_slice::<Value>(&again).unwrap());
        for pointer in pointers.iter().chain(&["/verdict"]) {
            let kept = new.pointer(pointer).unwrap_or_else(|| panic!("{name}: {pointer} is gone"));
            assert_kept(&format!("{name}: {pointer}"), old.pointer(pointer).unwrap(), kept);
        }
    }
}

#[test]
fn a_merge_keeps_the_line_of_a_cause_and_the_demand_for_a_sweep() {
    let project = Project::new();
    project.run("merge 4f6a6bd2/reports/unfinished.json --out unfinished", &[2]);
    project.run("merge 4f6a6bd2/reports/failed.json --out failed", &[1]);
    assert_keys(&report(&project, "failed"), &project.json("failed/report.json"), &[GRID, DAMAGE]);
    let sarif = project.json("failed/findings.sarif");
    let place = json!({ "artifactLocation": { "uri": "desk.py" }, "region": { "startLine": 49 } });
    for key in ["locations", "relatedLocations"] {
        assert_kept(key, &place, &sarif["runs"][0]["results"][0][key][0]["physicalLocation"]);
    }
}

#[test]
fn a_step_with_more_statements_than_in_the_baseline_fails() {
    let project = Project::new();
    let mut baseline = report(&project, "unfinished");
    for cost in baseline.pointer_mut(&format!("{GRID}/costs")).unwrap().as_array_mut().unwrap() {
        cost["statements"] = 0.into();
    }
    fs::write(project.path("baseline.json"), baseline.to_string()).unwrap();
    let line =
        format!("test 4f6a6bd2/desk/brief.toml --seeds 1 --baseline baseline.json --out out {PATIENT}");
    let answer = answer(&project, &line, 1);
    assert!(list(&answer, "/warnings").iter().any(|it| it["checker"] == "cost-limit"), "{answer}");
    assert_keys(&baseline, &project.json("out/report.json"), &[GRID, &format!("{GRID}/costs/0")]);
}

#[test]
fn a_campaign_finishes_the_sweep_of_its_state() {
    let (project, state) = (Project::new(), "4f6a6bd2/desk/state");
    let files = || ["campaigns", "swept"].map(|name| project.json(&format!("{state}/{name}.json")));
    let before = files();
    let line =
        format!("campaign --file 4f6a6bd2/desk/brief.toml --state {state} --require-sweep --all-notes");
    project.run(&format!("{line} {PATIENT}"), &[0]);
    let after = files();
    before.iter().zip(&after).for_each(|(old, new)| assert_keys(old, new, &[""]));
    assert_eq!(list(&after[0], "/campaigns").len(), 2);
}

#[test]
fn a_load_times_events_and_lists_its_slowest_traces() {
    let (project, flags) = (Project::new(), "--rps 20 -n 3 --timeout 1m --allow-late --json new.json");
    // 3 is a missed rate, which a busy host may cause.
    project.run(&format!("load {} --events 2 --traceparent {flags}", serve_events()), &[0, 3]);
    let parts = ["slowest/0", "requests/0/first_event", "requests/0/event_gap"];
    for pointer in parts.map(|part| format!("/load/steps/0/{part}")) {
        assert_keys(&report(&project, "events"), &project.json("new.json"), &[&pointer]);
    }
}

#[test]
fn a_load_of_a_visit_says_what_the_machines_did_and_what_it_left_out() {
    let project = Project::new();
    edit(&project, "seedstorm.toml", "\"steps.toml\"\ncallbacks = [\"paid\"]", "\"sellout.toml\"");
    let flags = "--rps 20 -n 10 --timeout 1m --allow-late --json new.json";
    project.run(&format!("load 4f6a6bd2/desk/seedstorm.toml {flags}"), &[0, 3]);
    let (old, new) = (report(&project, "load"), project.json("new.json"));
    assert_keys(&old, &new, &["/load/steps/0/usage", "/load/steps/0/usage/machines/0"]);
    assert_eq!(list(&new, "/load/steps/0/left_out"), list(&old, "/load/steps/0/left_out"));
}
