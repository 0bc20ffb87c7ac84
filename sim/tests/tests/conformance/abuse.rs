//! Hostile clients at the HTTP server, on both arms.

use crate::arms::Place;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::StatusCode;
use axum::routing::{get, post};
use conform::abuse::{Options, run};
use rt::guard::Limits;
use rt::http::{ServeOptions, serve};
use std::time::Duration;

both_arms! {
    a_server_stands_hostile_clients,
}

/// Only simulated: for real it takes half a minute.
#[cfg(feature = "sim")]
#[test]
fn who_answers_nobody_any_more_is_left_alone() {
    crate::arms::run_simulated(|place| Box::pin(attack_who_answers_once(place)));
}

#[cfg(feature = "sim")]
async fn attack_who_answers_once(place: Place) {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let listener = place.listen_with_backlog(1).await;
    let target = listener.local_addr().unwrap().to_string();
    drop(rt::task::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        let _ = stream.read(&mut [0; 1024]).await;
        stream.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").await.unwrap();
        std::future::pending::<()>().await;
        drop(listener);
    }));
    let options = Options { anywhere: true, patience: Duration::from_millis(100), ..Options::new(&target) };
    let findings = place.elsewhere(run(options, |_| {})).await.unwrap();
    assert!(matches!(&findings[..], [first] if !first.is_stood()), "{findings:#?}");
}

/// Nothing that an attack sends is worth anything.
async fn refuse(body: Body) -> StatusCode {
    drop(to_bytes(body, 1 << 16).await);
    StatusCode::BAD_REQUEST
}

async fn a_server_stands_hostile_clients(place: Place) {
    let router = Router::new()
        .route("/readyz", get(async || "ready"))
        .route("/openapi.json", get(async || vec![b' '; 64 << 10]))
        .route("/metrics", post(refuse));
    let half = Duration::from_millis(500);
    let options = ServeOptions {
        limits: Limits { head: half, stall: half, ..Limits::default() },
        ..ServeOptions::default()
    };
    let server = serve(place.listen().await, router, options).unwrap();
    let p99 = Duration::from_secs(5);
    // In a simulation it is another machine.
    let options =
        Options { anywhere: true, connections: 200, p99, ..Options::new(&server.local_addr().to_string()) };
    let findings = place.elsewhere(run(options, |_| {})).await.unwrap();
    let failed: Vec<_> = findings.iter().filter(|finding| !finding.is_stood()).collect();
    assert!(failed.is_empty(), "{failed:#?}");
}
