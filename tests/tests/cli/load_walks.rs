//! `loadgen path` and `loadgen journey` in small, from the command line to their files.
//! Which rates are carried, this machine decides: only the shape of the reports is judged.

use super::LOADGEN;
use reports::journey::Stage;
use std::fs;
use std::time::Duration;
use tests::process::{Finished, run};

const PATIENCE: Duration = Duration::from_secs(180);

/// Walks from 10 requests/s to 20 and on. Gives its JSON and its page.
fn walk(command: &str) -> (Finished, Vec<u8>, String) {
    let folder = tempfile::tempdir().unwrap();
    let [json, page] = ["load.json", "load.html"].map(|name| folder.path().join(name).display().to_string());
    let mut arguments =
        vec![command, "--first-rps", "10", "--rps", "20", "--duration", "200ms", "--settle", "0s"];
    arguments.extend(["--json", json.as_str(), "--page", page.as_str()]);
    let finished = run(LOADGEN, &arguments, PATIENCE);
    assert!(matches!(finished.code, Some(0 | 3)), "{finished:?}");
    (finished, fs::read(&json).unwrap(), fs::read_to_string(&page).unwrap())
}

#[test]
fn a_path_climbs_and_names_its_knee() {
    let (finished, json, page) = walk("path");
    let load = reports::json::from_bytes(&json).unwrap().load.unwrap();
    let rates: Vec<f64> = load.steps.iter().map(|step| step.target_rps).collect();
    assert!(rates.len() >= 2 && rates[0] == 10.0 && rates.iter().all(|rate| *rate <= 80.0), "{rates:?}");
    assert_eq!(load.knees, reports::knee::knees(&load), "{finished:?}");
    assert!(load.consistency.is_some_and(|found| found.held), "{finished:?}");
    assert!(page.contains("Every acknowledged write is stored"));
}

#[test]
fn a_journey_has_four_modes_and_reads_each_back() {
    let (finished, json, page) = walk("journey");
    let stages: Vec<Stage> = serde_json::from_slice(&json).unwrap();
    let names: Vec<&str> = stages.iter().map(|stage| stage.name.as_str()).collect();
    assert_eq!(names, ["sequential", "threads", "async", "cluster"]);
    for Stage { name, load, .. } in &stages {
        assert!(load.steps.len() >= 2 && load.steps[0].target_rps == 10.0, "{name}: {:?}", load.steps);
        assert!(load.consistency.as_ref().is_some_and(|found| found.held), "{name}: {finished:?}");
        assert!(finished.stdout.contains(name.as_str()) && page.contains(name.as_str()), "{finished:?}");
    }
    assert_eq!(page.matches("Every acknowledged write is stored").count(), 4);
}
