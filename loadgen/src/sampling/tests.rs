//! Whole runs against servers with one known flaw each. The first turn of each client, which always runs, finds it.

use crate::{LoadOptions, Silent, run};
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use parking_lot::Mutex;
use reports::model::Report;
use reports::verdict::Verdict;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// Stores a keyed write and answers 503 at first, which is legal.
    AmbiguousAnswers,
    /// Stores the first value of a series again in place of the second: the count is right.
    LosesAndDoubles,
    IgnoresKeys,
    /// The first read of a sampled series sees nothing.
    StaleReads,
}

#[derive(Default)]
struct Store {
    series: BTreeMap<String, Vec<f64>>,
    keys: BTreeSet<Vec<u8>>,
    read: BTreeSet<String>,
}

type Server = State<(Flaw, Arc<Mutex<Store>>)>;
type Reply = (StatusCode, Json<Value>);

async fn write(State((flaw, store)): Server, headers: HeaderMap, Json(body): Json<Value>) -> Reply {
    let mut store = store.lock();
    let is_new = headers.get("idempotency-key").map(|key| store.keys.insert(key.as_bytes().to_vec()));
    if is_new != Some(false) || flaw == Flaw::IgnoresKeys {
        let values = store.series.entry(body["metric_name"].as_str().unwrap().to_owned()).or_default();
        let is_lost = flaw == Flaw::LosesAndDoubles && values.len() == 1;
        let value = if is_lost { values[0] } else { body["value"].as_f64().unwrap() };
        values.push(value);
    }
    if flaw == Flaw::AmbiguousAnswers && is_new == Some(true) {
        return (StatusCode::SERVICE_UNAVAILABLE, Json(json!({})));
    }
    (StatusCode::OK, Json(json!({ "success": true, "message": "recorded" })))
}

async fn read(State((flaw, store)): Server, Path(name): Path<String>) -> Reply {
    let mut store = store.lock();
    let is_stale = flaw == Flaw::StaleReads && name.contains("sample") && store.read.insert(name.clone());
    let Some(values) = store.series.get(&name).filter(|_| !is_stale) else {
        return (StatusCode::NOT_FOUND, Json(json!({ "code": "unknown-metric" })));
    };
    (
        StatusCode::OK,
        Json(json!({ "values": values, "count": values.len(), "sum": check::exact_sum(values) })),
    )
}

/// The report of a short load, and the judges that object.
fn load(flaw: Flaw, sampling: bool) -> (Report, BTreeSet<String>) {
    let app: Router = Router::new()
        .route("/metrics", post(write))
        .route("/metrics/{name}", get(read))
        .route("/metrics/{name}/aggregate", get(read))
        .with_state((flaw, Arc::new(Mutex::new(Store::default()))));
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
    let targets = vec![format!("http://{}", listener.local_addr().unwrap())];
    runtime.spawn(async move { axum::serve(listener, app).await });
    let options = LoadOptions {
        targets,
        sampling,
        rps: 50.0,
        step_seconds: 0.2,
        settle_seconds: 0.0,
        ladder: false,
        series: 1,
        users: Some(1),
        ..LoadOptions::default()
    };
    let load = run(options, &Silent).unwrap();
    let judges = load.judged.violations.iter().map(|found| found.judge.clone()).collect();
    (Report { load: Some(load), ..Report::default() }, judges)
}

#[test]
fn ambiguous_answers_and_retries_are_no_violation() {
    let (report, judges) = load(Flaw::AmbiguousAnswers, true);
    let load = report.load.unwrap();
    assert!(judges.is_empty() && load.judged.operations >= 4, "{:?}", load.judged);
    assert_eq!((load.judged.judges.len(), load.unchecked), (5, None));
}

#[test]
fn a_doubled_write_does_not_hide_a_lost_one() {
    let (_, judges) = load(Flaw::LosesAndDoubles, true);
    assert!(judges.contains("durability") && judges.contains("exactly-once"), "{judges:?}");
    // The sums of the load itself show it, too.
    let (report, judges) = load(Flaw::LosesAndDoubles, false);
    assert_eq!(judges, BTreeSet::from(["conservation".to_owned()]));
    let found = report.load.unwrap().consistency.unwrap();
    assert!(found.stored == found.acknowledged && !found.held, "{found:?}");
}

#[test]
fn a_retry_that_is_applied_again_is_found() {
    let (_, judges) = load(Flaw::IgnoresKeys, true);
    assert!(judges.contains("exactly-once"), "{judges:?}");
}

#[test]
fn a_stale_read_fails_the_run_with_its_evidence() {
    let (report, judges) = load(Flaw::StaleReads, true);
    assert_eq!(judges, BTreeSet::from(["real-time-reads".to_owned()]));
    let verdict = Verdict::of(&report);
    assert_eq!(verdict.exit_code(), 1);
    let junit = String::from_utf8(reports::junit::to_bytes(&report).unwrap()).unwrap();
    for text in [verdict.load.sentence, junit, reports::html::page(&report)] {
        assert!(text.contains("real-time-reads") && text.contains("saw 0 values and missed"), "{text}");
    }
}
