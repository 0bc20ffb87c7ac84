//! Files that the release wrote still open, whole.

use super::file;
use reports::verdict::Verdict;
use seedstorm::Plan;
use serde_json::Value;
use storm::campaign::state::CampaignState;
use storm::scenario::{Knobs, Scenario};

/// Every key of `old` is in `new`, with the same value.
fn assert_kept(path: &str, old: &Value, new: &Value) {
    match old {
        Value::Object(keys) => {
            keys.iter().for_each(|(key, old)| assert_kept(&format!("{path}/{key}"), old, &new[key]))
        }
        Value::Array(items) => {
            items
                .iter()
                .enumerate()
                .for_each(|(at, old)| assert_kept(&format!("{path}/{at}"), old, &new[at]));
        }
        _ => assert_eq!(old, new, "{path}"),
    }
}

#[test]
fn a_report_keeps_every_key_and_renders() {
    let bytes = std::fs::read(file("report.json")).unwrap();
    let report = reports::json::from_bytes(&bytes).unwrap();
    let again = reports::json::to_bytes(&report).unwrap();
    assert_kept("", &serde_json::from_slice(&bytes).unwrap(), &serde_json::from_slice(&again).unwrap());
    assert!(report.simulation.is_some() && report.load.is_some());
    assert_eq!(Verdict::of(&report).exit_code(), 3, "its generator fell behind the schedule");

    let out = tempfile::tempdir().unwrap();
    let page = storm::job::write(&storm::job::read(&file("report.json")).unwrap(), out.path(), Some(&report));
    assert_eq!(page.unwrap(), out.path().join("index.html"));
    for name in ["report.json", "junit.xml", "findings.sarif", "summary.md"] {
        assert!(out.path().join(name).is_file(), "{name}");
    }
}

#[test]
fn case_files_load() {
    let read = |name| Plan::from_toml(&std::fs::read_to_string(file(name)).unwrap()).unwrap();
    let case = read("case.toml");
    assert!(Knobs::of(&case).is_ok() && !case.faults.is_empty());
    assert_eq!(read("test-case.toml").faults[0].kind.name(), "power_loss");
    let real = loadgen::FaultPlan::read(file("real-case.toml").to_str().unwrap()).unwrap();
    let kind = loadgen::FaultKind::Crash { nodes: vec!["worker-1".into()] };
    let second = std::time::Duration::from_secs(1);
    assert_eq!(real.faults, [loadgen::Fault { at: second, lasts: 2 * second, kind }]);
}

#[test]
fn a_campaign_goes_on_from_its_state() {
    let state = tempfile::tempdir().unwrap();
    std::fs::copy(file("campaigns.json"), state.path().join("campaigns.json")).unwrap();
    let scenario = Scenario::named("calm").unwrap();
    let mut state = CampaignState::open(state.path(), &scenario).unwrap();
    assert_eq!(state.next_seed(), 2);
    assert!(state.replay(&super::campaigns::options(scenario)).unwrap().is_empty() && state.page().is_file());
}
