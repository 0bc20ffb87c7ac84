//! Right answers pass, and each kind of wrong one is found.

use super::Distri;
use crate::document::Document;
use crate::draw::Draw;
use crate::model::{Answer, Model};
use crate::request::{Body, Request};
use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const ID: &str = "3f0e8a10-0000-4000-8000-000000000001";
const NEXT: &str = "a0000000-0000-4000-8000-000000000002";

/// The operations, as far as a model looks at them.
fn document() -> Document {
    let body = json!({"content": {"application/octet-stream": {"schema": {"type": "string"}}}});
    let operation = |names: &[&str]| {
        let parameter =
            |name: &&str| json!({"name": name, "in": "path", "required": true, "schema": {"type": "string"}});
        let parameters: Vec<Value> = names.iter().map(parameter).collect();
        json!({"post": {"tags": ["distri"], "parameters": parameters, "requestBody": body}})
    };
    let paths = json!({
        "/distri/{service}": operation(&["service"]),
        "/distri/{service}/{collection}": operation(&["service", "collection"]),
    });
    Document::new(&json!({"paths": paths})).unwrap()
}

/// What the model says to this answer. `service` may name a collection, too: `ReadDocument/a`.
fn judge_answer(model: &mut Distri, service: &str, body: &[u8], answer: Answer) -> Result<(), String> {
    let document = document();
    let (service, collection) = service.split_once('/').map_or((service, None), |(a, b)| (a, Some(b)));
    let mut request = Request::new(&document.operations[usize::from(collection.is_some())]);
    request.values.insert("service".into(), json!(service));
    if let Some(collection) = collection {
        request.values.insert("collection".into(), json!(collection));
    }
    let bytes = Bytes::copy_from_slice(body);
    request.body = Some(Body { media: "application/octet-stream".into(), value: Value::Null, bytes });
    model.judge(&request, &answer)
}

fn answer(status: u16, body: &[u8], between_ms: (u64, u64)) -> Answer {
    let load = (HeaderName::from_static("x-distri-load"), HeaderValue::from_static("0"));
    Answer { status, headers: HeaderMap::from_iter([load]), body: Bytes::copy_from_slice(body), between_ms }
}

fn judge(model: &mut Distri, service: &str, body: &str, right: &str) -> Result<(), String> {
    judge_answer(model, service, body.as_bytes(), answer(200, right.as_bytes(), (0, 1)))
}

fn refuse(model: &mut Distri, service: &str, body: &str, status: u16, code: &str) -> Result<(), String> {
    let problem = json!({"code": code}).to_string();
    judge_answer(model, service, body.as_bytes(), answer(status, problem.as_bytes(), (0, 1)))
}

/// A collection with two documents.
fn filled() -> Distri {
    let mut model = Distri::new("x-");
    judge(&mut model, "CreateCollection", "x-a", "created").unwrap();
    judge(&mut model, "AddDocument/x-a", r#"{"n":1}"#, ID).unwrap();
    judge(&mut model, "AddDocument/x-a", r#"{"n":"b"}"#, NEXT).unwrap();
    model
}

#[test]
fn documents_are_found_as_they_were_written() {
    let (one, two) = (json!({"UUID": ID, "_id": ID, "n": 1}), json!({"UUID": NEXT, "_id": NEXT, "n": "b"}));
    let cases = [
        ("ReadDocument/x-a", ID.to_owned(), one.clone()),
        ("ReadDocument/x-a", r#"{"n":{"$lte":1}}"#.into(), json!([one])),
        ("ReadDocument/x-a", json!({"UUID": ID, "n": 1}).to_string(), json!([one])),
        ("ReadDocument/x-a", r#"{"$all":true}"#.into(), json!([one, two])),
        ("ReadCollection/x-a", String::new(), json!({"documents": [one, two], "next": null})),
        ("ReadCollection/x-a", r#"{"limit":1}"#.into(), json!({"documents": [one], "next": ID})),
        (
            "ReadCollection/x-a",
            json!({"limit": 1, "after": ID}).to_string(),
            json!({"documents": [two], "next": null}),
        ),
        ("DeleteDocument/x-a", r#"{"n":{"$gt":"a"}}"#.into(), json!({"deleted": 1})),
    ];
    for (service, body, right) in cases {
        judge(&mut filled(), service, &body, &right.to_string()).unwrap();
        for wrong in
            [json!([]), json!([two]), json!({"documents": [one], "next": null}), json!({"deleted": 2})]
        {
            let is_right = judge(&mut filled(), service, &body, &wrong.to_string()).is_ok();
            assert_eq!(is_right, wrong == right, "{service} {body}: {wrong}");
        }
        refuse(&mut filled(), service, &body, 404, "unknown-document").unwrap_err();
    }
}

#[test]
fn what_was_changed_stays_changed() {
    let mut model = filled();
    let new = json!({"UUID": ID, "_id": ID, "m": 2}).to_string();
    judge(&mut model, "UpdateDocument/x-a", &new, ID).unwrap();
    judge(&mut model, "ReadDocument/x-a", ID, &new).unwrap();
    let by_uuid = json!({"UUID": ID, "m": 2}).to_string();
    judge(&mut model, "UpdateDocument/x-a", &by_uuid, ID).unwrap();
    refuse(&mut model, "DeleteDocument/x-a", &by_uuid, 400, "invalid-value").unwrap();
    judge(&mut model, "DeleteDocument/x-a", r#"{"n":"b"}"#, r#"{"deleted":1}"#).unwrap();
    refuse(&mut model, "ReadDocument/x-a", NEXT, 404, "unknown-document").unwrap();
    judge(&mut model, "AddDocument/x-a", "{}", ID).unwrap_err();
    judge(&mut model, "DeleteCollection", "x-a", "deleted").unwrap();
    refuse(&mut model, "ReadDocument/x-a", ID, 404, "unknown-collection").unwrap();
}

#[test]
fn nonsense_has_to_be_refused() {
    let long = json!({"n": "x".repeat(32 << 10)}).to_string();
    let cases = [
        ("AddDocument/x-a", "[]", 400, "invalid-value"),
        ("AddDocument/x-a", long.as_str(), 400, "invalid-value"),
        ("AddDocument/x-b", "{}", 404, "unknown-collection"),
        ("UpdateDocument/x-a", "{}", 400, "invalid-value"),
        ("ReadCollection/x-a", r#"{"limit":0}"#, 400, "invalid-value"),
        ("Stats/x-a", "", 404, "unknown-service"),
        ("CreateCollection", "x-a", 409, "known"),
        ("CreateCollection", "x-\u{fc}", 400, "invalid-name"),
        ("DeleteCollection", "users", 409, "fixed-collection"),
        ("Decrypt", "x", 400, "invalid-data"),
        ("Heartbeat", r#"{"peer":"x-a"}"#, 400, "invalid-value"),
        ("UpdateInfo", "", 403, "nodes-only"),
        ("Other", "", 404, "unknown-service"),
    ];
    for (service, body, status, code) in cases {
        refuse(&mut filled(), service, body, status, code).unwrap();
        refuse(&mut filled(), service, body, status, "other").unwrap_err();
        judge(&mut filled(), service, body, "").unwrap_err();
    }
}

#[test]
fn stats_know_how_many_documents_there_are() {
    let stats = |data: &str| {
        format!(
            "Server Stats:\nRequests Recieved: 9\nAccepted Requests: 9\nCompleted Tasks: 8\nServer Fails: 0\n\
             Total Task Time: 0.1s\nAvg Completion Time: 0.0s\nDB Data: {data}\n"
        )
    };
    judge(&mut filled(), "Stats", "", &stats("users: 0 entries, x-a: 2 entries, y: 1 entries")).unwrap();
    for wrong in ["x-a: 1 entries", "users: 0 entries", "x-a: 2 entries, x-b: 0 entries", "x-a: 2"] {
        judge(&mut filled(), "Stats", "", &stats(wrong)).unwrap_err();
    }
}

#[test]
fn only_what_was_encrypted_is_decrypted() {
    let image = [7_u8; 20];
    let encrypted: Vec<u8> = (0..48).collect();
    let encrypt =
        |model: &mut Distri, body: &[u8]| judge_answer(model, "Encrypt", &image, answer(200, body, (0, 1)));
    let mut model = Distri::new("x-");
    encrypt(&mut model, &encrypted[1..]).unwrap_err();
    encrypt(&mut model, &[&[0_u8; 12][..], &image, &[0; 16]].concat()).unwrap_err();
    encrypt(&mut model, &encrypted).unwrap();
    assert_eq!(encrypt(&mut model, &encrypted), Err("a nonce of its own".into()));
    judge_answer(&mut model, "Decrypt", &encrypted, answer(200, &image, (0, 1))).unwrap();
    judge_answer(&mut model, "Decrypt", &encrypted, answer(200, &[7; 19], (0, 1))).unwrap_err();
    judge_answer(&mut model, "Decrypt", &encrypted[1..], answer(200, &image, (0, 1))).unwrap_err();
}

#[test]
fn a_peer_is_listed_as_long_as_it_lives() {
    let peers = |model: &Distri, list: Value, now_ms: u64| {
        judge_answer(
            &mut model.clone(),
            "Peers",
            b"",
            answer(200, list.to_string().as_bytes(), (now_ms, now_ms)),
        )
    };
    let (here, there) = (json!({"peer": "x-a", "address": "h:1"}), json!({"peer": "x-a", "address": "h:2"}));
    let other = json!({"peer": "y", "address": "h:3"});
    let mut model = Distri::new("x-");
    peers(&model, json!([here]), 9).unwrap_err();
    judge(&mut model, "Heartbeat", &here.to_string(), "").unwrap();
    peers(&model, json!([other, here]), 9).unwrap();
    peers(&model, json!([there]), 9).unwrap_err();
    peers(&model, json!([other]), 9).unwrap_err();
    peers(&model, json!([other]), 20_000).unwrap();
    // Sent more than once: the other try may come at any time.
    let slow = answer(200, b"", (10, 2_000));
    judge_answer(&mut model, "Heartbeat", there.to_string().as_bytes(), slow).unwrap();
    judge(&mut model, "Leave", "x-a", "").unwrap();
    peers(&model, json!([]), 9).unwrap();
    peers(&model, json!([there]), 9).unwrap();
    peers(&model, json!([here]), 9).unwrap_err();
}

#[test]
fn what_is_drawn_means_something() {
    let (document, model, mut draw) = (document(), filled(), Draw::new(3));
    let mut seen = BTreeSet::new();
    for _ in 0..600 {
        let mut request = Request::draw(&document.operations[1], &model, &mut draw, "key");
        for service in ["AddDocument", "ReadDocument", "UpdateDocument", "DeleteDocument", "ReadCollection"] {
            request.values.insert("service".into(), json!(service));
            let body = model.suggest(&request, "body", &mut draw).unwrap_or_default();
            let bytes = if body.is_null() { Bytes::new() } else { model.encode(&request, "", &body) };
            request.body = Some(Body { media: String::new(), value: body, bytes });
            let refused = answer(400, br#"{"code":"invalid-value"}"#, (0, 1));
            if request.text("collection").is_some_and(|name| name == "x-a") {
                seen.insert((service, model.clone().judge(&request, &refused).is_err()));
            }
        }
    }
    assert_eq!(seen.len(), 10, "each service is asked for sense and nonsense: {seen:?}");
}
