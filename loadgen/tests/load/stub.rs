//! A small server with the API of RaftMetrics and known behaviour.

use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::{get, post};
use axum::{Json, Router};
use loadgen::LoadOptions;
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// How the server behaves, besides counting.
#[derive(Clone, Copy, Default)]
pub(crate) struct Behaviour {
    /// Every answer due in the first 300 ms after this moment waits until they are over.
    pub(crate) stall_at: Option<Duration>,
    /// Every so many writes, one is refused with 503.
    pub(crate) refuse_each: Option<u64>,
    /// Every so many writes, one is acknowledged and forgotten.
    pub(crate) lose_each: Option<u64>,
    /// Every so many writes, one is stored twice.
    pub(crate) double_each: Option<u64>,
    /// Each answer takes this long.
    pub(crate) delay: Duration,
    /// Reads are answered with 500.
    pub(crate) unreadable: bool,
}

const STALL: Duration = Duration::from_millis(300);

/// Values by the name of their series.
type Series = HashMap<String, Vec<f64>>;

#[derive(Clone)]
pub(crate) struct Server {
    behaviour: Behaviour,
    begin: Arc<Mutex<Option<Instant>>>,
    stored: Arc<Mutex<(u64, Series)>>,
}

impl Server {
    /// Serves on a thread of its own until the process ends.
    pub(crate) fn start(behaviour: Behaviour) -> String {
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

/// One short step at this rate.
pub(crate) fn once(target: String, rps: f64, seconds: f64) -> LoadOptions {
    LoadOptions {
        targets: vec![target],
        rps,
        step_seconds: seconds,
        settle_seconds: 0.2,
        ladder: false,
        ..LoadOptions::default()
    }
}
