//! JSON that the command wrote still opens, whole, and what it writes has the same keys.

use crate::{PATIENT, Project};
use serde_json::Value;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

/// Every key of `old` is in `new`, with the same value.
pub fn assert_kept(path: &str, old: &Value, new: &Value) {
    match old {
        Value::Object(keys) => {
            keys.iter().for_each(|(key, old)| assert_kept(&format!("{path}/{key}"), old, &new[key]))
        }
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(at, old)| assert_kept(&format!("{path}/{at}"), old, &new[at]))
        }
        _ => assert_eq!(old, new, "{path}"),
    }
}

/// The object at each of these pointers has the keys that it had.
#[track_caller]
pub fn assert_keys(old: &Value, new: &Value, pointers: &[&str]) {
    for pointer in pointers {
        for key in old.pointer(pointer).unwrap().as_object().unwrap().keys() {
            assert!(new.pointer(&format!("{pointer}/{key}")).is_some(), "{pointer}/{key} is gone: {new}");
        }
    }
}

/// Answers 200 on the loopback interface until the tests end.
pub fn serve() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for stream in listener.incoming().map_while(Result::ok) {
            std::thread::spawn(move || {
                let ends = BufReader::new(&stream).lines().map_while(Result::ok).filter(String::is_empty);
                ends.for_each(|_| drop((&stream).write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n")));
            });
        }
    });
    url
}

#[test]
fn a_report_keeps_every_key_and_its_verdict() {
    let project = Project::new();
    for name in ["passed", "failed", "load", "real"].map(|name| format!("reports/{name}.json")) {
        let bytes = std::fs::read(project.path(&name)).unwrap();
        let (report, requests) = reports::json::from_bytes_by_request(&bytes).unwrap();
        let again = reports::json::to_bytes_by_request(&report, &requests).unwrap();
        let again = serde_json::from_slice(&again).unwrap();
        assert_kept(&name, &project.json(&name), &again);
    }
    project.run(
        "merge reports/shard-1.json reports/shard-2.json --baseline reports/passed.json --out merged",
        &[1],
    );
    project.assert_has("merged", "index.html summary.md report.json junit.xml findings.sarif");
}

#[test]
fn a_campaign_writes_the_keys_that_it_wrote() {
    let project = Project::new();
    project.run(&format!("test store.toml --seeds 3 --baseline reports/failed.json {PATIENT}"), &[0]);
    let pointers = ["", "/simulation", "/simulation/seeds/0", "/simulation/seeds/0/operations"];
    assert_keys(&project.json("reports/passed.json"), &project.json("reports/out/report.json"), &pointers);
}

#[test]
fn a_load_that_misses_its_limit_ends_with_3_and_writes_its_files() {
    let (project, forms) = (Project::new(), "json junit page csv requests-csv markdown sarif hgrm hlog");
    let files = String::from_iter(forms.split(' ').map(|form| format!(" --{form} {form}")));
    project
        .run(&format!("load {} --rps 10 -z 1s --settle 0s --timeout 1m --slo p50<1us{files}", serve()), &[3]);
    project.assert_has("", forms);
    let pointers = ["", "/load/steps/0/intended", "/load/steps/0/requests/0", "/load/steps/0/limits/0"];
    assert_keys(&project.json("reports/load.json"), &project.json("json"), &pointers);
}

#[test]
fn check_and_doctor_print_the_keys_that_they_printed() {
    let project = Project::new();
    let print = |line, codes: &[i32]| serde_json::from_str(&project.run(line, codes)).unwrap();
    assert_keys(&project.json("reports/check.json"), &print("check histories/stale.edn --json", &[1]), &[""]);
    let area = &print("doctor --json", &[0, 1, 2])["areas"][0];
    assert!(area["name"].is_string() && area["status"].is_string(), "{area}");
}
