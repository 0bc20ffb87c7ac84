//! What back-ups are made of: who gets it, from whom, and what becomes of those who ask and never read.

use crate::site::{Peers, Site, assert_problem, json_of};
use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use http::{StatusCode, Uri};
use platform::backup::{Parser, PartCheck};
use serde_json::Value;
use server::ListenerProfile;
use server::backup::{BackupOptions, take};
use std::time::Duration;
use tests::wait;
use tests::wire::{Answer, Connection, Request};

/// The part of a group, if all of it is there.
fn is_whole(answer: &Answer, group: u64) -> bool {
    let (mut parser, mut check) = (Parser::default(), PartCheck::of(group));
    parser.push(&answer.body);
    while let Some(piece) = parser.next_piece().unwrap() {
        check.take(&piece).unwrap();
    }
    parser.is_empty() && check.whole().is_some()
}

fn every_group_is_had_from_those_who_have_it(site: &Site) {
    let refused = site.client().get("/cluster/backup/0");
    assert_problem("without the token", &refused, 401, "unauthorized");
    let mut control = site.client().with_token(client::DEV_TOKEN);
    wait::until("all members have said where they are", || {
        let manifest = control.get("/cluster/backup");
        let holders = |held: &Value| held["holders"].as_array().is_some_and(|holders| holders.len() == 3);
        manifest.status == 200 && json_of(&manifest)["groups"].as_array().unwrap().iter().all(holders)
    });
    let manifest = json_of(&control.get("/cluster/backup"));
    let groups = manifest["groups"].as_array().unwrap();
    assert_eq!(groups.len(), 5, "{manifest}");
    for held in groups {
        let group = held["group"].as_u64().unwrap();
        let holders = held["holders"].as_array().unwrap();
        for holder in holders {
            let mut client =
                tests::client::Client::new(holder.as_str().unwrap()).with_token(client::DEV_TOKEN);
            let answer = client.get(&format!("/cluster/backup/{group}"));
            assert!(
                answer.status == 200 && is_whole(&answer, group),
                "{group} from {holder}: {}",
                answer.status
            );
        }
    }
    // The control node has no partitions, and knows who has.
    let elsewhere = control.get("/cluster/backup/1");
    assert_problem("a partition", &elsewhere, 421, "not-here");
    assert_eq!(json_of(&elsewhere)["holders"], groups[1]["holders"]);
    assert_problem("no such group", &control.get("/cluster/backup/77"), 404, "unknown-group");
    assert_problem("no number", &control.get("/cluster/backup/x"), 400, "invalid-group");
}

fn who_never_reads_is_given_up(site: &Site) {
    let mut client = site.client().with_token(client::DEV_TOKEN);
    let mut add = |service: &str, body: String| {
        let answer = client.post(&format!("/distri/{service}"), body);
        assert_eq!(answer.status, 200, "{}", answer.text());
    };
    add("CreateCollection", "large".into());
    // More than the connections' own buffers take.
    for _ in 0..500 {
        add("AddDocument/large", format!(r#"{{"text":"{}"}}"#, "x".repeat(30_000)));
    }
    let path = "/cluster/backup/0";
    wait::until("there is a table of members", || client.get(path).status == 200);
    let request = Request::new("GET", path).with("Authorization", format!("Bearer {}", client::DEV_TOKEN));
    let request = request.with("Connection", "close");
    let mut asleep: Vec<Connection> =
        (0..2).map(|_| Connection::open(&site.addresses()[0]).unwrap()).collect();
    for connection in &mut asleep {
        connection.send(&request.to_bytes()).unwrap();
        assert!(connection.hears_within(Duration::from_secs(10)), "it begins");
    }
    let full = client.get(path);
    assert_problem("a third one", &full, 503, "too-many-backups");
    assert!(full.header("retry-after").is_some());
    // A place is free again, although both are still connected.
    wait::until("one is given up", || client.get(path).status == 200);
    // The other one may have until now.
    let late: Vec<usize> = asleep.iter_mut().map(|connection| connection.rest().unwrap().len()).collect();
    assert!(late.iter().any(|bytes| *bytes < 15_000_000), "the rest is not sent: {late:?} bytes");
}

#[test]
fn a_cluster_without_an_id_has_no_backups_yet() {
    // What its only member speaks knows no ids.
    let site = Peers::start(1, |options| options.tuning.format = replica::format::TRUST - 1);
    let mut client = site.clients().remove(0).with_token(client::DEV_TOKEN);
    wait::until("there is a table of members", || client.get("/cluster/members").status == 200);
    for path in ["/cluster/backup", "/cluster/backup/0"] {
        let refused = client.get(path);
        let detail = assert_problem(path, &refused, 503, "no-cluster-id");
        assert!(detail.contains("speak format 5"), "{detail}");
        assert!(refused.header("retry-after").is_some());
    }
}

/// An address that tells what the first cluster is made of, and then belongs to the second one.
#[derive(Clone)]
struct TakenOver {
    own: String,
    clusters: [String; 2],
}

async fn forward(State(address): State<TakenOver>, uri: Uri) -> Response {
    let [first, second] = &address.clusters;
    let host = if uri.path() == "/cluster/backup" { first } else { second };
    let request = http::Request::get(uri).header("Authorization", format!("Bearer {}", client::DEV_TOKEN));
    let request = request.body(Bytes::new()).unwrap();
    let client = rt::http::Client::new(rt::http::ClientOptions::default());
    let Ok(answer) = client.send(host, request, Duration::from_secs(10)).await else {
        return StatusCode::BAD_GATEWAY.into_response();
    };
    let (mut head, mut body) = answer.into_parts();
    if let Ok(text) = std::str::from_utf8(&body) {
        body = text.replace(first, &address.own).into();
    }
    head.headers.remove(http::header::CONTENT_LENGTH);
    head.headers.remove(http::header::TRANSFER_ENCODING);
    Response::from_parts(head, body.into())
}

#[test]
fn parts_of_two_clusters_are_not_mixed() {
    let sites = [(); 2].map(|()| Peers::start(1, |_| ()));
    for site in &sites {
        let mut client = site.clients().remove(0).with_token(client::DEV_TOKEN);
        wait::until("it can be backed up", || {
            let manifest = client.get("/cluster/backup");
            manifest.status == 200 && json_of(&manifest)["cluster"].is_string()
        });
    }
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("mixed.backup");
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let taken = runtime.block_on(async {
        let listener = rt::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let own = listener.local_addr().unwrap().to_string();
        let address =
            TakenOver { own: own.clone(), clusters: [&sites[0], &sites[1]].map(|s| s.api[0].clone()) };
        let router = Router::new().fallback(forward).with_state(address);
        let _server = rt::http::serve(listener, router, rt::http::ServeOptions::default()).unwrap();
        let options = BackupOptions { apis: vec![own], token: client::DEV_TOKEN.into(), tls: None, file };
        take(&options, &mut |_| ()).await
    });
    let refused = taken.expect_err("its parts are another cluster's").to_string();
    assert!(
        refused.contains("belongs to cluster") && refused.contains("name only nodes of one"),
        "{refused}"
    );
    assert_eq!(folder.path().read_dir().unwrap().count(), 0, "nothing is left");
}

#[test]
#[cfg(feature = "second-tier")]
fn parts_are_for_those_who_may_have_them_and_read_them() {
    let site = Site::start(ListenerProfile::Unified);
    every_group_is_had_from_those_who_have_it(&site);
    who_never_reads_is_given_up(&site);
}
