//! The scenarios of the five systems (`loadgen/scenarios`), in small, against a cluster that serves them all.

use super::LOADGEN;
use server::{Cluster, EmbeddedOptions};
use std::fs;
use std::time::Duration;
use tests::process::{Finished, run};

const PATIENCE: Duration = Duration::from_secs(90);
const SCENARIOS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../loadgen/scenarios");

/// Two seconds of a scenario.
fn drive(cluster: &Cluster, scenario: &str, more: &[&str]) -> Finished {
    let targets = cluster.api_urls();
    let mut arguments = vec!["--scenario", scenario, "--rps", "40", "--once", "--duration", "2s"];
    arguments.extend(more);
    arguments.push("--target");
    arguments.extend(targets.iter().map(String::as_str));
    run(LOADGEN, &arguments, PATIENCE)
}

#[test]
#[cfg(feature = "second-tier")]
fn every_system_answers_as_its_scenario_expects() {
    let folder = tempfile::tempdir().unwrap();
    let options = EmbeddedOptions { data: folder.path().join("data"), ..EmbeddedOptions::default() };
    let cluster = Cluster::start(options).unwrap();
    let json = folder.path().join("load.json").display().to_string();
    let files = fs::read_dir(SCENARIOS).unwrap().map(|entry| entry.unwrap().path().display().to_string());
    let files: Vec<String> = files.collect();
    assert_eq!(files.len(), 6, "{files:?}");
    for file in &files {
        let finished = drive(&cluster, file, &["--json", &json]);
        let report = fs::read(&json).unwrap_or_else(|error| panic!("{file}: {error}, {finished:?}"));
        let load = reports::json::from_bytes(&report).unwrap().load.unwrap();
        assert!(load.target.ends_with(&format!(", scenario {file}")), "{}", load.target);
        // Whether in time, this machine decides.
        assert_eq!((load.steps[0].offered, load.steps[0].ok), (80, 80), "{file}: {finished:?}");
        let held = load.consistency.map(|found| found.held);
        assert_eq!(held, (!file.ends_with("analytics.toml")).then_some(true), "{file}: {finished:?}");
        assert!(!finished.stderr.contains("teardown failed"), "{file}: {finished:?}");
        fs::remove_file(&json).unwrap();
    }
    let finished = drive(&cluster, &files[0], &["--slo", "p50<1us"]);
    assert_eq!(finished.code, Some(3), "{finished:?}");
    assert!(finished.stdout.contains("`p50<1us`") || finished.stdout.contains("INVALID"), "{finished:?}");
    cluster.stop();
}
