//! The generator against a small server of known behaviour: that it sends what it says, measures what
//! happens, and blames the right side.
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use loadgen::schedule::parse;
use loadgen::{CancelToken, LoadOptions, Progress, Request, ScenarioBuilder, Silent, Slo, run};
use parking_lot::Mutex;
use reports::model::{ErrorCount, LoadReport, LoadStep, Report, Validity};
use reports::verdict::Verdict;
use serde_json::{Value, json};
use std::cell::Cell;
use std::collections::HashMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

#[allow(dead_code, reason = "its `main` is not called here")]
#[path = "../examples/shop.rs"]
mod shop;

/// How the server behaves, besides counting.
#[derive(Clone, Copy, Default)]
struct Behaviour {
    /// Every answer due in the first 300 ms after this moment waits until they are over.
    stall_at: Option<Duration>,
    /// Every so many writes, one is refused with 503.
    refuse_each: Option<u64>,
    /// Every so many writes, one is acknowledged and forgotten.
    lose_each: Option<u64>,
    /// Every so many writes, one is stored twice.
    double_each: Option<u64>,
    /// Each answer takes this long.
    delay: Duration,
    /// Reads are answered with 500.
    unreadable: bool,
}

const STALL: Duration = Duration::from_millis(300);

/// Values by the name of their series.
type Series = HashMap<String, Vec<f64>>;

#[derive(Clone)]
struct Server {
    behaviour: Behaviour,
    begin: Arc<Mutex<Option<Instant>>>,
    stored: Arc<Mutex<(u64, Series)>>,
}

impl Server {
    /// Serves on a thread of its own until the process ends.
    fn start(behaviour: Behaviour) -> String {
        let server = Self { behaviour, begin: Arc::default(), stored: Arc::default() };
        let app = Router::new()
            .route("/metrics", post(write))
            .route("/metrics/{name}/aggregate", get(read))
            .with_state(server);
        let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
        let address: SocketAddr = listener.local_addr().expect("the socket is bound");
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_multi_thread()
                .worker_threads(1)
                .thread_name("node-test")
                .enable_all()
                .build()
                .expect("a runtime");
            runtime.block_on(async move {
                listener.set_nonblocking(true).expect("a fresh socket");
                let listener = tokio::net::TcpListener::from_std(listener).expect("a runtime is there");
                axum::serve(listener, app).await.expect("the server runs as long as the process");
            });
        });
        format!("http://{address}")
    }

    /// What is left of the stall, counted from the first request.
    fn stall(&self) -> Duration {
        let Some(at) = self.behaviour.stall_at else { return Duration::ZERO };
        let mut begin = self.begin.lock();
        let since = begin.get_or_insert_with(Instant::now).elapsed();
        if since < at { Duration::ZERO } else { (at + STALL).saturating_sub(since) }
    }
}

async fn write(
    State(server): State<Server>,
    headers: HeaderMap,
    Json(body): Json<Value>,
) -> (StatusCode, Json<Value>) {
    assert_eq!(headers["authorization"], "Bearer local-dev-token-123");
    tokio::time::sleep(server.stall() + server.behaviour.delay).await;
    let name = body["metric_name"].as_str().expect("a metric name").to_owned();
    assert!(name.starts_with("load_") && body["value"].is_f64(), "{body}");
    let (all, series) = &mut *server.stored.lock();
    *all += 1;
    let hits = |each: Option<u64>| each.is_some_and(|each| *all % each == 0);
    if hits(server.behaviour.refuse_each) {
        return (StatusCode::SERVICE_UNAVAILABLE, Json(json!({ "success": false })));
    }
    if hits(server.behaviour.double_each) {
        series.entry(name.clone()).or_default().extend(body["value"].as_f64());
    }
    if !hits(server.behaviour.lose_each) {
        series.entry(name).or_default().extend(body["value"].as_f64());
    }
    (StatusCode::OK, Json(json!({ "success": true, "message": "Metric recorded on worker 1" })))
}

async fn read(State(server): State<Server>, Path(name): Path<String>) -> (StatusCode, Json<Value>) {
    if server.behaviour.unreadable {
        return (StatusCode::INTERNAL_SERVER_ERROR, Json(json!({})));
    }
    let stored = server.stored.lock();
    match stored.1.get(&name) {
        Some(all) => {
            let sum: f64 = all.iter().sum();
            (StatusCode::OK, Json(json!({ "metric_name": name, "count": all.len(), "sum": sum })))
        }
        None => (StatusCode::NOT_FOUND, Json(json!({ "success": false }))),
    }
}

fn once(target: String, rps: f64, seconds: f64) -> LoadOptions {
    LoadOptions {
        targets: vec![target],
        rps,
        step_seconds: seconds,
        settle_seconds: 0.2,
        ladder: false,
        ..LoadOptions::default()
    }
}

/// 200 requests, of which 20 are refused. Without a settle window: requests may overtake each other, and a refusal
/// would cross its end.
fn a_tenth_refused() -> LoadOptions {
    let behaviour = Behaviour { refuse_each: Some(10), ..Behaviour::default() };
    LoadOptions { settle_seconds: 0.0, ..once(Server::start(behaviour), 200.0, 1.0) }
}

/// Runs on a machine that others use, too, may be INVALID: the generator was kept from its schedule, and says so. Such a
/// run proves nothing and is repeated, as its user would; a generator that never keeps its schedule still fails.
fn drive(options: impl Fn() -> LoadOptions) -> LoadReport {
    let again = || run(options(), &Silent).expect("the harness works");
    let mut report = again();
    for _ in 0..29 {
        if report.steps[0].validity == Validity::Valid {
            break;
        }
        report = again();
    }
    report
}

#[test]
fn five_hundred_a_second_all_ok() {
    let report = drive(|| once(Server::start(Behaviour::default()), 500.0, 2.0));
    let step = &report.steps[0];
    assert_eq!((step.offered, step.sent, step.ok), (1_000, 1_000, 1_000));
    assert_eq!(step.errors, []);
    assert_eq!(step.validity, Validity::Valid);
    assert!(step.carried, "{:?}", step.missed);
    assert_eq!((step.intended.count, step.service.count, step.queue.count), (1_000, 1_000, 1_000));
    assert!(step.intended.p50_us >= step.service.p50_us);
    let ok: u64 = report.seconds.iter().map(|second| second.ok).sum();
    let offered: u64 = report.seconds.iter().map(|second| second.offered).sum();
    assert_eq!((ok, offered), (1_100, 1_100));
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.stored, consistency.unknown), (1_100, 1_100, 0));
    assert!(consistency.held);
    if cfg!(target_os = "linux") {
        assert!(step.client_cpus > 0.0);
        assert!(step.cluster_cpus.is_some_and(|cpus| cpus > 0.0));
    }
}

#[test]
fn a_stall_shows_from_the_due_time_and_not_in_the_median_of_service() {
    let behaviour = Behaviour { stall_at: Some(Duration::from_millis(800)), ..Behaviour::default() };
    // So few users that most arrivals of the stall cannot even be sent: only the due time tells.
    let options = || LoadOptions { users: Some(10), ..once(Server::start(behaviour), 500.0, 2.0) };
    let step = drive(options).steps.remove(0);
    assert_eq!(step.ok, 1_000);
    assert!(step.intended.p99_us > 200_000, "{:?}", step.intended);
    assert!(step.service.p50_us < 50_000, "{:?}", step.service);
    assert!(step.service.p90_us < 50_000, "{:?}", step.service);
    // The generator kept its schedule; the cluster kept its users waiting.
    assert_eq!(step.validity, Validity::Valid);
    assert!(!step.carried);
    assert!(step.missed.as_ref().is_some_and(|reason| reason.contains("all 10 users")), "{:?}", step.missed);
}

#[test]
fn refusals_are_counted_by_class() {
    let report = drive(a_tenth_refused);
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (200, 180));
    let [class, stage, cause] = ["status 503", "answer", "shed"].map(String::from);
    assert_eq!(step.errors, [ErrorCount { class, stage, cause, count: 20 }]);
    assert!(!step.carried);
    // A 503 may have been stored, as far as anybody can tell.
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.unknown, consistency.stored), (180, 20, 180));
    assert!(consistency.held);
}

#[test]
fn goose_reports_the_same_requests() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("goose.json");
    let behaviour = Behaviour { refuse_each: Some(10), ..Behaviour::default() };
    let options =
        || LoadOptions { goose_report: Some(path.clone()), ..once(Server::start(behaviour), 200.0, 1.0) };
    let found = drive(options).consistency.expect("the server can be read");
    assert_eq!(found.acknowledged, 216);
    let report = std::fs::read(path).expect("goose wrote its report");
    let report: Value = serde_json::from_slice(&report).expect("goose's report is JSON");
    let requests = &report["raw_metrics"]["requests"]["POST /metrics"];
    // The settle window is in both.
    assert_eq!((&requests["success_count"], &requests["fail_count"]), (&json!(216), &json!(24)), "{report}");
}

#[test]
fn a_lost_write_breaks_consistency() {
    let behaviour = Behaviour { lose_each: Some(40), ..Behaviour::default() };
    let report = drive(|| once(Server::start(behaviour), 200.0, 0.5));
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.stored), (140, 137));
    assert!(!consistency.held);
}

#[test]
fn writes_that_nobody_can_read_do_not_hold() {
    let behaviour = Behaviour { unreadable: true, ..Behaviour::default() };
    let report = drive(|| once(Server::start(behaviour), 200.0, 0.5));
    assert!(report.steps[0].carried, "{:?}", report.steps[0].missed);
    assert!(report.unchecked.as_ref().is_some_and(|reason| reason.contains("status 500")), "{report:?}");
    let report = Report { load: Some(report), ..Report::default() };
    assert_eq!(Verdict::of(&report).exit_code(), 2);
}

#[test]
fn nobody_there_fails_every_request_and_ends_in_time() {
    let free = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let address = free.local_addr().expect("the socket is bound");
    drop(free);
    let begin = Cell::new(Instant::now());
    let report = drive(|| {
        begin.set(Instant::now());
        once(format!("http://{address}"), 500.0, 1.0)
    });
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (500, 0));
    let [class, stage, cause] = ["connect", "connect", "unreachable"].map(String::from);
    assert_eq!(step.errors, [ErrorCount { class, stage, cause, count: 500 }]);
    assert!(step.missed.as_ref().is_some_and(|reason| reason.contains("connect")), "{:?}", step.missed);
    assert_eq!((report.consistency, report.unchecked), (None, None));
    assert!(begin.get().elapsed() < Duration::from_secs(10), "{:?}", begin.get().elapsed());
}

#[test]
fn a_server_too_slow_for_its_users_sheds_and_is_not_carried() {
    let behaviour = Behaviour { delay: Duration::from_millis(400), ..Behaviour::default() };
    let options = || LoadOptions {
        users: Some(20),
        request_timeout_seconds: 1.0,
        ..once(Server::start(behaviour), 3_000.0, 1.0)
    };
    let step = drive(options).steps.remove(0);
    assert_eq!(step.offered, 3_000);
    assert_eq!(step.validity, Validity::Valid);
    assert!(!step.carried);
    let failed: u64 = step.errors.iter().map(|error| error.count).sum();
    assert_eq!(step.ok + failed, step.offered);
    assert!(step.errors.iter().any(|error| error.class == "never sent"), "{:?}", step.errors);
}

#[test]
fn limits_take_the_place_of_no_errors_at_all() {
    let with = |slo: &str| {
        let slo: Slo = slo.parse().expect("good limits");
        drive(|| LoadOptions { slo: slo.clone(), ..a_tenth_refused() }).steps.remove(0)
    };
    let step = with("errors<10.1%,max<10s");
    assert!(step.carried, "{:?}", step.missed);
    let step = with("errors<10%");
    let missed = step.missed.expect("the limit is reached");
    assert!(missed.contains("10.000 % errors, `errors<10%` asked"), "{missed}");
}

#[test]
fn a_breach_aborts_the_step_and_the_ladder() {
    let report = drive(|| LoadOptions {
        slo: "max<1us".parse().expect("a limit"),
        abort_on_breach: true,
        ladder: true,
        first_rps: 2.0,
        ..once(Server::start(Behaviour::default()), 4.0, 60.0)
    });
    let [step] = &report.steps[..] else { panic!("{:?}", report.steps) };
    assert!(report.aborted && !step.carried && step.offered < 120, "{step:?}");
    assert_eq!(report.slo[0].text, "max<1us");
}

#[test]
fn a_scenario_sends_what_its_file_says() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("scenario.toml");
    let text = r#"
        headers.authorization = "Bearer ${token}"
        [[setup]]
        path = "/metrics"
        body = '{"metric_name":"load_${counter}","value":0.5}'
        repeat = 5
        [[request]]
        path = "/metrics/load_${uniform:5}/aggregate"
        extract.name = "/metric_name"
        [[request]]
        path = "/metrics"
        body = '{"metric_name":"${name}","value":${int:1..9}.5}'
        json."/success" = true
    "#;
    std::fs::write(&path, text).expect("written");
    let options = |target| LoadOptions {
        scenarios: vec![path.clone().into()],
        schedule: Some(parse("poisson:ramp:100..300").expect("a schedule")),
        ..once(target, 1.0, 1.0)
    };
    let report = drive(|| options(Server::start(Behaviour::default())));
    let step = &report.steps[0];
    assert!(step.offered.abs_diff(200) < 80 && step.ok == step.offered, "{step:?}");
    assert_eq!((report.consistency, report.target_rps), (None, 200.0));
    assert!(report.target.ends_with("scenario.toml, schedule poisson:ramp:100..300"), "{}", report.target);
    // Without its setup there is nothing to write to, and the load does not begin.
    std::fs::write(&path, text.replace("0.5}", "}")).expect("written");
    let error = run(options(Server::start(Behaviour::default())), &Silent).expect_err("no JSON");
    assert!(error.to_string().starts_with("setup failed: POST /metrics: status 400: "), "{error}");
}

#[test]
fn the_example_shop_answers_the_scenario_of_the_documentation() {
    assert!(include_str!("../../docs/load-scenarios.md").contains(include_str!("../examples/shop.toml")));
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).expect("a free port");
    let target = format!("http://{}", listener.local_addr().expect("it is bound"));
    runtime.spawn(shop::serve(listener));
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("examples/shop.toml");
    let options = LoadOptions { scenarios: vec![path.into()], ..once(target, 200.0, 0.5) };
    let report = run(options, &Silent).expect("the harness works");
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (100, 100), "{:?}", step.errors);
    assert!(report.consistency.is_some_and(|found| found.held && found.stored > 0));
}

/// 40 writes to two series, which hold three values before, and a `[[verify]]` of their counts.
fn verified(behaviour: Behaviour) -> LoadReport {
    let write = || Request::new("/metrics").body(r#"{"metric_name":"load_${uniform:2}","value":0.5}"#);
    let count = Request::new("/metrics/load_${counter}/aggregate").repeat(2).status(&[200, 404]);
    let scenario = ScenarioBuilder::default()
        .header("authorization", "Bearer ${token}")
        .setup(write().repeat(3))
        .request(write().name("write"))
        .verify(count.count("/count").missing(0).writes("write", 1));
    let scenarios = vec![scenario.build().expect("a good scenario")];
    let options = LoadOptions { scenarios, ..once(Server::start(behaviour), 100.0, 0.2) };
    run(options, &Silent).expect("the harness works")
}

#[test]
fn a_scenario_finds_lost_and_doubled_writes() {
    let honest = Behaviour::default();
    for (behaviour, expected) in [
        (honest, (40, 0, 40, true)),
        (Behaviour { refuse_each: Some(10), ..honest }, (36, 4, 36, true)),
        (Behaviour { lose_each: Some(10), ..honest }, (40, 0, 36, false)),
        (Behaviour { double_each: Some(10), ..honest }, (40, 0, 44, false)),
    ] {
        let load = verified(behaviour);
        let found = load.consistency.clone().expect("the server can be read");
        assert_eq!((found.acknowledged, found.unknown, found.stored, found.held), expected);
        assert_eq!(load.judged.violations.is_empty(), found.held);
        let code = Verdict::of(&Report { load: Some(load), ..Report::default() }).exit_code();
        assert_eq!(code != 1, found.held);
    }
}

#[test]
fn a_number_that_nobody_can_read_is_no_verdict() {
    let load = verified(Behaviour { unreadable: true, ..Behaviour::default() });
    assert_eq!(load.consistency, None);
    assert_eq!(load.unchecked.as_deref(), Some("GET /metrics/load_${counter}/aggregate: status 500"));
}

/// Cancels after the first step.
struct Impatient(CancelToken);

impl Progress for Impatient {
    fn step_done(&self, _step: &LoadStep) {
        self.0.cancel();
    }
}

#[test]
fn a_cancelled_ladder_returns_what_ran() {
    let mut options = once(Server::start(Behaviour::default()), 500.0, 0.5);
    options.ladder = true;
    let impatient = Impatient(options.cancel.clone());
    let report = run(options, &impatient).expect("the harness works");
    assert_eq!(report.steps.len(), 1);
    assert_eq!((report.steps[0].target_rps, report.target_rps), (200.0, 500.0));
    // Whether it was carried, this machine decides.
    assert_eq!(report.steps[0].offered, 100);
}

#[test]
fn two_generators_share_a_load() {
    let program = env!("CARGO_BIN_EXE_loadgen");
    let target = Server::start(Behaviour::default());
    let folder = tempfile::tempdir().expect("a temporary folder");
    // Time for both to get ready, also on a busy machine.
    let start_at = humantime::format_rfc3339_seconds(SystemTime::now() + Duration::from_secs(10)).to_string();
    let files = ["1.json", "2.json"].map(|name| folder.path().join(name));
    let start = |(file, number): (&PathBuf, u64)| {
        let mut command = Command::new(program);
        command.args(["--once", "--quiet", "--rps", "200", "--duration", "1s", "--settle", "200ms"]);
        command.args(["--shard", &format!("{number}/2"), "--start-at", &start_at, "--target", &target]);
        command.arg("--json").arg(file).spawn().expect("the program can be started")
    };
    let generators: Vec<Child> = files.iter().zip(1..).map(start).collect();
    for mut generator in generators {
        generator.wait().expect("it was started");
    }
    let merged = folder.path().join("merged.json");
    let mut merge = Command::new(program);
    merge.args(["merge", "--quiet", "--json"]).arg(&merged).args(&files);
    merge.status().expect("the program can be started");
    let report = std::fs::read(&merged).expect("both generators have written a report");
    let load = reports::json::from_bytes(&report).expect("a report").load.expect("a load");
    let step = &load.steps[0];
    assert_eq!((step.offered, step.ok, step.intended.count), (200, 200, 200), "{:?}", step.errors);
    let consistency = load.consistency.expect("the server can be read");
    assert!(consistency.held && consistency.acknowledged == 240, "{consistency:?}");
}
