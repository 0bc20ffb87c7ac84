//! What clients of the original systems send, as their own documents have it, each at a listener of its profile. Where the
//! description of a system says something else than a later client, the description holds, and the quick start says so.

use crate::site::{Site, assert_problem, json_of};
use serde_json::{Value, json};
use server::ListenerProfile;
use tests::client::Client;
use tests::wire::{Answer, Request};

fn posted(client: &mut Client, path: &str, body: &Value) -> Answer {
    client.post(path, body.to_string())
}

fn said(client: &mut Client, path: &str, body: &Value) -> Value {
    let answer = posted(client, path, body);
    assert!((200..300).contains(&answer.status), "{path} {body}: {}", answer.text());
    json_of(&answer)
}

#[test]
fn raftmetrics() {
    let site = Site::start(ListenerProfile::RaftMetrics);
    let mut client = site.client();
    said(&mut client, "/metrics", &json!({"metric_name": "cpu_usage", "value": 75.5, "worker": 2}));
    said(&mut client, "/insert", &json!({"partition_key": "cpu_usage", "value": 75.5, "worker": 2}));
    let read = json_of(&client.get("/metrics/cpu_usage"));
    assert_eq!(read["values"], json!([75.5]));
    let tagged = json!({"metric_name": "cpu_usage", "value": 1, "tags": {"host": "a"}});
    assert_problem("what would be lost", &posted(&mut client, "/metrics", &tagged), 400, "invalid-value");
}

#[test]
fn distributed_analytics() {
    let site = Site::start(ListenerProfile::Analytics);
    let mut client = site.client();
    said(&mut client, "/insert", &json!({"partition_key": "k", "value": 2.0, "source": "sensor"}));
    let all = said(&mut client, "/analytics", &json!({}));
    assert_eq!(all["average"], 2.0, "{all}");
}

#[test]
fn metricstream() {
    let site = Site::start(ListenerProfile::MetricStream);
    let mut client = site.client();
    let metrics: Vec<Value> = (0..1000).map(|n| json!({"name": "cpu_usage", "value": n})).collect();
    let stored = said(&mut client, "/metrics", &json!({ "metrics": metrics }));
    assert!(stored["accepted"] == 1000 && stored["metrics_processed"] == 1000, "{stored}");
    let refused = posted(&mut client, "/metrics", &json!({"metrics": []}));
    let detail = assert_problem("an empty batch", &refused, 400, "invalid-value");
    assert_eq!(json_of(&refused)["error"], detail);
    let unknown = json!({"metrics": [{"name": "a", "value": 1, "type": "rate"}, {"name": "a", "value": 1}]});
    assert_eq!(said(&mut client, "/metrics", &unknown)["rejected"], 1);
}

#[test]
fn raft3d() {
    let site = Site::start(ListenerProfile::Raft3d);
    let mut client = site.client();
    let printer = json!({"id": 1, "company": "Creality", "model": "Ender 3", "location": "lab"});
    assert_eq!(said(&mut client, "/api/v1/printers", &printer)["id"], "1");
    let filament = json!({
        "id": 1, "type": "PETG", "color": "Red",
        "total_weight_in_grams": 1000, "remaining_weight_in_grams": 1000
    });
    said(&mut client, "/api/v1/filaments", &filament);
    let job = |id: u64| {
        json!({
            "id": id, "printer_id": 1, "filament_id": 1, "filepath": "prints/sword/hilt.gcode",
            "print_weight_in_grams": 1000, "status": "running"
        })
    };
    for (id, statuses) in
        [(1, &["Cancelled"][..]), (2, &["running", "canceled"][..]), (3, &["RUNNING", "done"][..])]
    {
        assert_eq!(said(&mut client, "/api/v1/print_jobs", &job(id))["status"], "Queued");
        for status in statuses {
            let path = format!("/api/v1/print_jobs/{id}/status?status={status}");
            assert_eq!(client.send(Request::new("POST", &path)).status, 201, "{path}");
        }
    }
    let statuses = |client: &mut Client, query: &str| {
        let jobs = json_of(&client.get(&format!("/api/v1/print_jobs{query}")));
        jobs.as_array().unwrap().iter().map(|job| job["status"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(statuses(&mut client, "?status="), ["Canceled", "Canceled", "Done"]);
    assert_eq!(statuses(&mut client, "?status=done"), ["Done"]);
}

#[test]
fn distri() {
    let site = Site::start(ListenerProfile::Distri);
    let mut client = site.client();
    let add =
        |client: &mut Client, document: Value| posted(client, "/distri/AddDocument/users", &document).text();
    for (name, city) in [("Ada", "London"), ("Bob", "Bonn"), ("Eve", "Bonn")] {
        add(&mut client, json!({"doc": "1", "name": name, "city": city}));
    }
    let id = add(&mut client, json!({"doc": "2"}));
    let read = said(&mut client, "/distri/ReadDocument/users", &json!({"doc": "2"}));
    assert_eq!(read, json!([{"UUID": id, "_id": id, "doc": "2"}]));
    add(&mut client, json!({"doc": "3", "UUID": "its own"}));
    assert_eq!(said(&mut client, "/distri/ReadDocument/users", &json!({"doc": "3"}))[0]["UUID"], "its own");
    let mut seen = 0;
    let mut page = json!({"city": "Bonn", "limit": 1});
    while !page["limit"].is_null() {
        let found = said(&mut client, "/distri/ReadCollection/users", &page);
        let documents = found["documents"].as_array().unwrap();
        assert!(documents.iter().all(|document| document["city"] == "Bonn"), "{found}");
        seen += documents.len();
        let next = &found["next"];
        page = if next.is_null() { json!({}) } else { json!({"city": "Bonn", "limit": 1, "after": next}) };
    }
    assert_eq!(seen, 2);
    let deleted = |client: &mut Client, selector: Value| {
        said(client, "/distri/DeleteDocument/users", &selector)["deleted"].clone()
    };
    assert_eq!(deleted(&mut client, json!({"doc": "1"})), 3, "whatever else they have");
    assert_eq!(deleted(&mut client, json!({"UUID": id})), 1);
    let everything = posted(&mut client, "/distri/DeleteDocument/users", &json!({}));
    assert!(assert_problem("by accident", &everything, 400, "invalid-value").contains("$all"));
    assert!(posted(&mut client, "/distri/Stats", &json!(null)).text().starts_with("Server Stats:\n"));
}

#[test]
fn distri_takes_the_uuid_that_it_shows() {
    let site = Site::start(ListenerProfile::Distri);
    let mut client = site.client();
    let mut call =
        |service: &str, body: Value| posted(&mut client, &format!("/distri/{service}/users"), &body);
    let id = call("AddDocument", json!({"doc": "1"})).text();
    assert_eq!(call("UpdateDocument", json!({"UUID": id, "doc": "2"})).text(), id);
    let both = json!({"UUID": id, "doc": "2"});
    let shown = json!([{"UUID": id, "_id": id, "doc": "2"}]);
    assert_eq!(json_of(&call("ReadDocument", both.clone())), shown);
    assert_eq!(json_of(&call("ReadDocument", json!({"UUID": id, "doc": "1"}))), json!([]));
    assert_eq!(json_of(&call("ReadCollection", both.clone()))["documents"], shown);
    assert_eq!(json_of(&call("ReadCollection", json!({"UUID": id, "after": id})))["documents"], json!([]));
    assert_problem("an id and attributes", &call("DeleteDocument", both), 400, "invalid-value");

    let own = json!({"UUID": "00000000-0000-4000-8000-000000000001"});
    let other = call("AddDocument", own.clone()).text();
    assert_eq!(json_of(&call("ReadDocument", own))[0]["_id"], other);

    // The second delete finds no document of that id any more, and must not take this copy for it.
    call("AddDocument", json!({"UUID": id}));
    for deleted in [1, 0] {
        assert_eq!(json_of(&call("DeleteDocument", json!({"UUID": id})))["deleted"], deleted);
    }
    let left = said(&mut client, "/distri/ReadDocument/users", &json!({"UUID": id}));
    assert_eq!(left.as_array().map(Vec::len), Some(1), "{left}");
}
