//! The reports of shards become one report directory.

use reports::histograms::ExactLatencies;
use reports::model::{LoadReport, LoadStep, Report, SCHEMA_VERSION};
use reports::shards::Shard;
use seedstorm_load::cli::{merge_reports, read_report};
use std::path::{Path, PathBuf};

/// Writes the report of one of two shards, which sent one request.
fn shard(directory: &Path, number: u64, carried: bool) -> PathBuf {
    let exact = Some(ExactLatencies { intended: format!("{number}00:1"), ..ExactLatencies::default() });
    let missed = (!carried).then(|| "too slow".to_owned());
    let step = LoadStep { target_rps: 2.0, offered: 1, ok: 1, carried, missed, exact, ..LoadStep::default() };
    let shard = Some(Shard { number, of: 2, seeds: None });
    let load = Some(LoadReport { target_rps: 2.0, steps: vec![step], shard, ..LoadReport::default() });
    let report = Report { schema_version: SCHEMA_VERSION, load, ..Report::default() };
    let path = directory.join(format!("{number}.json"));
    std::fs::write(&path, reports::json::to_bytes(&report).expect("JSON")).expect("written");
    path
}

#[test]
fn shards_become_one_directory_with_the_exit_code_of_the_whole() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let out = directory.path().join("new/merged");
    for (sustained, code) in [(true, 0), (false, 3)] {
        let files = [shard(directory.path(), 1, true), shard(directory.path(), 2, sustained)];
        assert_eq!(merge_reports(&files, &out).expect("both shards"), code);
    }
    let load = read_report(&out.join("report.json")).expect("a report").load.expect("a load");
    assert_eq!((load.steps[0].ok, load.steps[0].intended.max_us), (2, 200));
    assert!(out.join("index.html").is_file() && out.join("junit.xml").is_file());
}

#[test]
fn a_missing_shard_is_refused_before_anything_is_written() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let out = directory.path().join("merged");
    let error = merge_reports(&[shard(directory.path(), 1, true)], &out).expect_err("one of two");
    assert!(error.to_string().ends_with("found 1/2") && !out.exists(), "{error}");
}
