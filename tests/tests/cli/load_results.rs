//! `loadgen` loses no result, and claims none that it does not have.

use super::LOADGEN;
use axum::Router;
use axum::http::StatusCode;
use axum::routing::post;
use reports::histograms::ExactLatencies;
use reports::model::{LoadReport, LoadStep, Report, SCHEMA_VERSION};
use reports::shards::Shard;
use std::fs;
use std::time::Duration;
use tests::process::{Finished, run};

const PATIENCE: Duration = Duration::from_secs(90);

/// A second of load on a server that acknowledges every write, and fails every read.
fn drive_unreadable(more: &[&str]) -> Finished {
    drive(StatusCode::INTERNAL_SERVER_ERROR, more)
}

/// The same, where every read is answered with `status`.
fn drive(status: StatusCode, more: &[&str]) -> Finished {
    let router = Router::new()
        .route("/metrics", post(async |_body: String| r#"{"success":true}"#))
        .fallback(move || async move { status });
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let server = runtime.block_on(async {
        let listener = rt::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        rt::http::serve(listener, router, rt::http::ServeOptions::default()).unwrap()
    });
    let url = format!("http://{}", server.local_addr());
    let mut arguments = vec!["--target", url.as_str(), "--rps", "40", "--once", "--duration", "1s"];
    arguments.extend(more);
    run(LOADGEN, &arguments, PATIENCE)
}

#[test]
fn writes_that_cannot_be_read_back_are_no_verdict() {
    let finished = drive_unreadable(&[]);
    assert!(finished.code == Some(2) && finished.stdout.contains("Could not verify"), "{finished:?}");
}

#[test]
fn a_file_that_cannot_be_written_is_refused_before_the_run() {
    let finished = drive_unreadable(&["--json", "/dev/null/x.json"]);
    assert_eq!((finished.code, finished.stdout.as_str()), (Some(2), ""), "{finished:?}");
    assert!(finished.stderr.contains("cannot write /dev/null/x.json"), "{finished:?}");
}

#[test]
fn a_violation_outlasts_a_full_disk() {
    // It has none of the writes that it acknowledged.
    let finished = drive(StatusCode::NOT_FOUND, &["--json", "/dev/full"]);
    assert_eq!(finished.code, Some(1), "{finished:?}");
    assert!(finished.stderr.contains("cannot write /dev/full"), "{finished:?}");
}

#[test]
fn a_latency_of_ten_minutes_is_kept() {
    let exact = ExactLatencies { intended: "600000000:1".into(), ..ExactLatencies::default() };
    let step = LoadStep { offered: 1, ok: 1, exact: Some(exact), ..LoadStep::default() };
    let shard = Some(Shard { number: 1, of: 1, seeds: None });
    let load = Some(LoadReport { steps: vec![step], shard, ..LoadReport::default() });
    let report = Report { schema_version: SCHEMA_VERSION, load, ..Report::default() };
    let folder = tempfile::tempdir().unwrap();
    let [part, whole] =
        ["part.json", "whole.json"].map(|name| folder.path().join(name).display().to_string());
    fs::write(&part, reports::json::to_bytes(&report).unwrap()).unwrap();
    let finished = run(LOADGEN, &["merge", &part, "--json", &whole], PATIENCE);
    let bytes = fs::read(&whole).unwrap_or_else(|error| panic!("{error}: {finished:?}"));
    let load = reports::json::from_bytes(&bytes).unwrap().load.unwrap();
    assert_eq!(load.steps[0].intended.max_us / 1_000_000, 600);
}
