//! Clients that are unusual: they pause, never read, compress, repeat a key, or come under many names.

use super::site::{Peers, body, values};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::json;
use server::ListenerProfile;
use std::io::Write;
use std::time::Duration;
use tests::client::Client;
use tests::wait;
use tests::wire::{Connection, Request};

#[test]
fn an_idle_connection_outlives_the_header_timeout() {
    let head = Duration::from_secs(2);
    let site = Peers::start(1, |options| options.http.limits.head = head);
    let mut connection = Connection::open(&site.api[0]).unwrap();
    connection.send(&Request::new("GET", "/livez").to_bytes()).unwrap();
    assert_eq!(connection.answer().unwrap().unwrap().status, 200);
    assert!(!connection.hears_within(2 * head), "the node closed it");
}

#[test]
fn a_burst_of_connections_waits_to_be_accepted() {
    // The first one keeps the only thread, so that no other one is accepted.
    let site = Peers::start(1, |options| options.mode = server::Mode::Sequential);
    let address = site.api[0].parse().unwrap();
    let connect = |number| {
        let connected = std::net::TcpStream::connect_timeout(&address, Duration::from_secs(5));
        connected.unwrap_or_else(|error| panic!("connection {number}: {error}"))
    };
    drop((0..200).map(connect).collect::<Vec<_>>());
}

#[test]
fn a_client_that_never_reads_is_disconnected() {
    let site = Peers::start(1, |options| options.http.limits.stall = Duration::from_millis(500));
    let mut connection = Connection::open(&site.api[0]).unwrap();
    // The requests fit into the buffers of a socket, and their answers do not.
    connection.send(&Request::new("GET", "/openapi.json").to_bytes().repeat(500)).unwrap();
    let is_counted = || {
        let text = Client::new(&site.api[0]).get("/prometheus").text();
        text.lines().any(|line| line.contains(r#"reason="unread""#) && !line.ends_with(" 0"))
    };
    assert!(wait::holds_within(Duration::from_secs(20), is_counted), "it still has its connection");
}

#[test]
fn invented_names_lock_no_newcomer_out() {
    let site = Peers::start(1, |options| {
        options.profile = ListenerProfile::MetricStream;
        options.settings.insert("metricstream".into(), json!({"rate_limit": "3/h"}));
    });
    let mut client = Client::new(&site.api[0]);
    // More than the limiter remembers. An empty batch counts, and waits for no disk.
    for number in 0..10_100 {
        let request =
            Request::post("/metrics", r#"{"metrics":[]}"#).with("Authorization", format!("c{number}"));
        assert_eq!(client.send(request).status, 400, "client {number}");
    }
}

#[test]
fn a_gzipped_body_is_accepted() {
    let site = Peers::start(1, |_| {});
    let mut client = Client::new(&site.api[0]);
    let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
    encoder.write_all(body("packed", 1.5).as_bytes()).unwrap();
    let answer =
        client.send(Request::post("/metrics", encoder.finish().unwrap()).with("Content-Encoding", "gzip"));
    assert_eq!(answer.status, 200, "{}", answer.text());
    assert_eq!(values(&mut client, "packed"), [1.5]);
}

#[test]
fn a_body_in_zstd_is_accepted() {
    let site = Peers::start(1, |_| {});
    let mut client = Client::new(&site.api[0]);
    let packed = zstd::encode_all(body("packed", 1.5).as_bytes(), 1).unwrap();
    let answer = client.send(Request::post("/metrics", packed).with("Content-Encoding", "zstd"));
    assert_eq!(answer.status, 200, "{}", answer.text());
    assert_eq!(values(&mut client, "packed"), [1.5]);
}

#[test]
fn a_document_with_a_duplicate_key_is_refused() {
    let site = Peers::start(1, |_| {});
    let answer = Client::new(&site.api[0]).post("/distri/AddDocument/users", r#"{"a":1,"a":2}"#);
    assert!(answer.status == 400 && answer.text().contains("comes twice"), "{}", answer.text());
}
