//! What a service that is not ours gets from `loadgen`, and what it does not.

use crate::LOADGEN;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};
use tokio::runtime::Runtime;

/// Knows `/health` and nothing else.
pub(crate) struct Stranger {
    pub(crate) url: String,
    /// Of each request: method, path and authorization.
    pub(crate) seen: Receiver<String>,
    _runtime: Runtime,
}

impl Stranger {
    pub(crate) fn start() -> Self {
        let (tell, seen) = channel();
        let answer = move |method: Method, uri: Uri, headers: HeaderMap| {
            let authorization = headers.get("authorization").map_or("-", |value| value.to_str().unwrap());
            tell.send(format!("{method} {uri} {authorization}")).unwrap();
            std::future::ready(if uri == "/health" { StatusCode::OK } else { StatusCode::NOT_FOUND })
        };
        let runtime =
            tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let listener = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0")).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let router: axum::Router = axum::Router::new().fallback(answer);
        runtime.spawn(async move { axum::serve(listener, router).await });
        Self { url, seen, _runtime: runtime }
    }
}

/// The exit code of a short run, and all that it printed.
fn loadgen(arguments: &[&str]) -> (i32, String) {
    let mut command = Command::new(LOADGEN);
    command.args(arguments).args(["--duration", "100ms", "--settle", "0s", "--timeout", "60s"]);
    let output = command.env_remove("LOADGEN_TOKEN").output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_stranger_gets_no_stream_of_writes_with_our_token() {
    let stranger = Stranger::start();
    let (code, said) = loadgen(&["--target", &stranger.url]);
    let seen: Vec<String> = stranger.seen.try_iter().collect();
    assert_eq!(seen, ["GET /metrics/load/aggregate -", "POST /metrics Bearer local-dev-token-123"]);
    assert!(
        code == 2 && said.contains("is not a RaftMetrics cluster") && said.contains("--scenario"),
        "{said}"
    );
}

#[test]
fn a_bare_url_gets_fifty_plain_requests_a_second() {
    let stranger = Stranger::start();
    let (_, said) = loadgen(&["-k", &format!("{}/health", stranger.url)]);
    assert_eq!(stranger.seen.try_iter().collect::<Vec<_>>(), ["GET /health -"; 5], "{said}");
}

#[test]
fn a_password_is_sent_and_not_shown_and_an_unused_token_is_named() {
    let (stranger, scenario) = (Stranger::start(), tempfile::NamedTempFile::new().unwrap());
    std::fs::write(&scenario, "request = [{ path = '/health' }]").unwrap();
    let (url, file) = (stranger.url.replace("//", "//ann:made-up@"), scenario.path().to_str().unwrap());
    let run = |more: &[&str]| {
        loadgen(&[&["--target", &url, "--scenario", file, "--rps", "10", "--once"], more].concat()).1
    };
    let (plain, with_token) = (run(&[]), run(&["--token", "made-up-too"]));
    assert_eq!(stranger.seen.try_iter().collect::<Vec<_>>(), ["GET /health Basic YW5uOm1hZGUtdXA="; 2]);
    assert!(!plain.contains("--token") && with_token.contains("--token is not sent"), "{plain}{with_token}");
    assert!(!(plain + &with_token).contains("made-up"));
}
