//! Right answers pass, and each kind of wrong one does not.

use super::MetricStream;
use super::clock::{DAY_MS, HOUR_MS};
use crate::ACCEPT;
use crate::KEY;
use crate::document::{Document, Operation};
use crate::draw::Draw;
use crate::model::{Answer, Model};
use crate::request::{Body, JSON, Request};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, header};
use serde_json::{Value, json};
use std::sync::Arc;

/// The time of all requests: the start of a day.
const NOW_MS: u64 = 20_000 * DAY_MS;

fn operation(method: &str, path: &str) -> Arc<Operation> {
    let text = json!({"type": "string", "minLength": 1});
    let fields = json!({
        "name": text,
        "value": {"type": ["number", "string"]},
        "type": {"enum": ["counter", "gauge", "histogram", "summary", "set"]},
        "tags": {"maxProperties": 32, "additionalProperties": {"type": "string"}, "propertyNames": text},
        "timestamp": {"type": "integer", "minimum": 0},
    });
    let metric = json!({"required": ["name", "value"], "properties": fields, "additionalProperties": false});
    let body = json!({"properties": {"metrics": {"items": metric}}});
    let operation = json!({"requestBody": {"content": {JSON: {"schema": body}}}});
    let document = json!({"paths": {path: {method: operation}}});
    Document::new(&document).unwrap().operations[0].clone()
}

fn answer(status: u16, media: &'static str, body: &str) -> Answer {
    let headers = HeaderMap::from_iter([(header::CONTENT_TYPE, HeaderValue::from_static(media))]);
    Answer { status, headers, body: Bytes::from(body.to_owned()), between_ms: (NOW_MS, NOW_MS + 5) }
}

/// What a model says to a question of `/query`, `/rollups` or another path, and this answer.
fn judged(model: &MetricStream, path: &str, values: Value, status: u16, body: Value) -> Result<(), String> {
    let mut request = Request::new(&operation("get", path));
    request.values.extend(values.as_object().unwrap().clone());
    model.clone().judge(&request, &answer(status, JSON, &body.to_string()))
}

fn post(model: &mut MetricStream, key: &str, metrics: Value, status: u16, body: Value) -> Result<(), String> {
    let mut request = Request::new(&operation("post", "/metrics"));
    request.values.insert(KEY.into(), key.into());
    let value = json!({ "metrics": metrics });
    request.body = Some(Body { media: JSON.into(), bytes: Bytes::from(value.to_string()), value });
    model.judge(&request, &answer(status, JSON, &body.to_string()))
}

/// The error of a metric that is too old, where points are kept for thirty days.
fn too_old(place: usize) -> Value {
    let (from_ms, to_ms) = (NOW_MS - 30 * DAY_MS, NOW_MS + HOUR_MS);
    json!({"index": place, "error": format!("too old; allowed are {from_ms} to {to_ms}, milliseconds")})
}

/// A model that knows how long points are kept, and has these.
fn model(mut metrics: Vec<Value>) -> MetricStream {
    let mut model = MetricStream::new("p-");
    let accepted = metrics.len();
    metrics.push(json!({"name": "p-old", "value": 1, "timestamp": 1}));
    let body = json!({"success": true, "accepted": accepted, "rejected": 1, "errors": [too_old(accepted)]});
    post(&mut model, "first", Value::Array(metrics), 200, body).unwrap();
    model
}

/// Three gauges of two hosts in an hour that is over.
fn gauges() -> MetricStream {
    let gauge = |host: &str, at_ms: u64, value: f64| {
        let (tags, at_ms) = (json!({ "host": host }), NOW_MS - HOUR_MS + at_ms);
        json!({"name": "p-a", "value": value, "tags": tags, "timestamp": at_ms})
    };
    model(vec![gauge("a", 12_000, 5.0), gauge("b", 3_000, 2.5), gauge("a", 3_000, 1.0)])
}

fn series(kind: &str, host: &str, field: &str, listed: Value) -> Value {
    json!({"type": kind, "tags": {"host": host}, field: listed})
}

#[test]
fn a_batch_is_taken_but_for_what_breaks_a_rule() {
    let good = json!({"name": "p-a", "value": 1});
    let bad =
        json!([good, {"name": "p-a", "value": "text"}, {"name": "p-a", "value": -1, "type": "counter"}]);
    let errors = json!([{"index": 1, "error": "no number"}, {"index": 2, "error": "below zero"}]);
    let body = |accepted: u64, errors: &Value| {
        let rejected = errors.as_array().unwrap().len();
        json!({"success": true, "accepted": accepted, "rejected": rejected, "errors": errors})
    };
    let mut model = model(vec![good.clone()]);
    post(&mut model, "a", bad.clone(), 200, body(1, &errors)).unwrap();
    for (accepted, errors) in [(2, errors.clone()), (3, json!([])), (2, json!([errors[0]]))] {
        assert!(post(&mut model.clone(), "b", bad.clone(), 200, body(accepted, &errors)).is_err());
    }
    let refused = json!({"code": "invalid-batch", "accepted": 0, "rejected": 1, "errors": [too_old(0)]});
    let old = json!([{"name": "p-a", "value": 1, "timestamp": 5}]);
    assert_eq!(post(&mut model, "c", old.clone(), 422, refused.clone()), Ok(()));
    assert!(post(&mut model, "d", old, 200, body(1, &json!([]))).is_err(), "it is too old");
    assert!(
        post(&mut model, "e", json!([good]), 422, refused).is_err(),
        "it has no time that could be too old"
    );
}

#[test]
fn a_key_is_for_one_batch() {
    let mut model = gauges();
    let other = json!([{"name": "p-a", "value": 7}]);
    let stored = json!({"success": true, "accepted": 1, "rejected": 0, "errors": []});
    assert!(post(&mut model, "first", other.clone(), 200, stored.clone()).is_err());
    assert_eq!(post(&mut model, "first", other.clone(), 422, json!({"code": "key-reused"})), Ok(()));
    assert!(post(&mut model, "second", other.clone(), 422, json!({"code": "key-reused"})).is_err());
    assert_eq!(post(&mut model, "second", other, 200, stored), Ok(()));
}

#[test]
fn pages_follow_arrival_and_lists_time() {
    let (model, at) = (gauges(), |ms: u64| NOW_MS - HOUR_MS + ms);
    let a = series("gauge", "a", "points", json!([[at(3_000), 1.0], [at(12_000), 5.0]]));
    let b = series("gauge", "b", "points", json!([[at(3_000), 2.5]]));
    let ask = |values: Value, body: Value| judged(&model, "/query", values, 200, body);
    assert_eq!(ask(json!({"name": "p-a"}), json!({"series": [a, b]})), Ok(()));
    assert!(ask(json!({"name": "p-a"}), json!({"series": [a]})).is_err(), "one is missing");
    let late = series("gauge", "a", "points", json!([[at(12_000), 5.0], [at(3_000), 1.0]]));
    assert!(ask(json!({"name": "p-a"}), json!({"series": [late, b]})).is_err(), "not by time");
    // The first two to come are of two series.
    let first = series("gauge", "a", "points", json!([[at(12_000), 5.0]]));
    let page = json!({"series": [first, b], "next_after": 9});
    assert_eq!(ask(json!({"name": "p-a", "limit": 2}), page), Ok(()));
    assert!(ask(json!({"name": "p-a", "limit": 2}), json!({"series": [first, b]})).is_err(), "there is more");
    let whole = json!({"series": [a, b], "next_after": 9});
    assert!(ask(json!({"name": "p-a"}), whole).is_err(), "nothing is left");
    let span = json!({"name": "p-a", "from": at(3_000).to_string(), "to": at(12_000).to_string()});
    let early = series("gauge", "a", "points", json!([[at(3_000), 1.0]]));
    assert_eq!(ask(span.clone(), json!({"series": [early, b]})), Ok(()));
    assert!(ask(span, json!({"series": [a, b]})).is_err(), "`to` is not part of the range");
    let nothing = json!({"name": "p-a", "from": "5", "to": "5"});
    assert_eq!(judged(&model, "/query", nothing, 400, json!({"code": "invalid-query"})), Ok(()));
}

#[test]
fn a_time_that_the_cluster_gave_stays() {
    let mut model = model(vec![json!({"name": "p-a", "value": 1}), json!({"name": "p-a", "value": 2})]);
    let mut ask = |times: [u64; 2]| {
        let points = json!([[times[0], 1.0], [times[1], 2.0]]);
        let body = json!({"series": [{"type": "gauge", "tags": {}, "points": points}]});
        let mut request = Request::new(&operation("get", "/query"));
        request.values.insert("name".into(), "p-a".into());
        model.judge(&request, &answer(200, JSON, &body.to_string()))
    };
    assert!(ask([NOW_MS, NOW_MS + 1]).is_err(), "they came together");
    assert!(ask([NOW_MS - HOUR_MS; 2]).is_err(), "nobody had written them");
    assert_eq!(ask([NOW_MS + 2; 2]), Ok(()));
    assert!(ask([NOW_MS + 3; 2]).is_err(), "it was another time before");
}

#[test]
fn aggregates_go_by_step_and_group() {
    let model = gauges();
    let ask = |values: Value, step_ms: Option<u64>, found: Value| {
        let series = json!([{"type": "gauge", "tags": {}, "points": found}]);
        let mut body = json!({"agg": values["agg"], "series": series});
        if let Some(step_ms) = step_ms {
            body["step_ms"] = json!(step_ms);
        }
        judged(&model, "/query", values, 200, body)
    };
    let right = [("sum", 8.5), ("avg", 8.5 / 3.0), ("max", 5.0), ("min", 1.0), ("count", 3.0), ("p50", 2.5)];
    // Of the two that are first, one came first; the range is 9 s long.
    for (agg, value) in right.into_iter().chain([("first", 2.5), ("last", 5.0), ("rate", 8.5 / 9.0)]) {
        let values = json!({"name": "p-a", "agg": agg, "by": ""});
        assert_eq!(ask(values.clone(), None, json!([[0, value]])), Ok(()));
        assert!(ask(values, None, json!([[0, value + 0.1]])).is_err(), "{agg}");
    }
    let begin_ms = NOW_MS - HOUR_MS;
    let values = json!({"name": "p-a", "agg": "rate", "step": "10s", "by": ""});
    let steps = json!([[begin_ms, 0.35], [begin_ms + 10_000, 0.5]]);
    assert_eq!(ask(values.clone(), Some(10_000), steps.clone()), Ok(()));
    assert!(ask(values.clone(), None, steps).is_err(), "it has steps");
    assert!(ask(values, Some(10_000), json!([[begin_ms, 0.85]])).is_err());
    let unsuited = json!({"name": "p-a", "agg": "unique"});
    assert_eq!(judged(&model, "/query", unsuited, 400, json!({"code": "invalid-query"})), Ok(()));
}

#[test]
fn windows_hold_what_lies_in_them() {
    let member =
        |value: Value| json!({"name": "p-s", "value": value, "type": "set", "timestamp": NOW_MS - 5});
    let model = model(vec![member(json!(7)), member(json!("7")), member(json!("red"))]);
    let window = |back: u64, unique: u64| {
        let start = NOW_MS - 10_000 * back;
        json!({"start": start, "end": start + 20_000, "count": 3, "unique": unique, "closed": false})
    };
    let ask = |values: Value, windows: Value| {
        let series = json!([{"type": "set", "tags": {}, "windows": windows}]);
        judged(
            &model,
            "/rollups",
            values,
            200,
            json!({"window_ms": 20_000, "slide_ms": 10_000, "series": series}),
        )
    };
    let values = json!({"name": "p-s", "window": "20s", "slide": "10s"});
    assert_eq!(ask(values.clone(), json!([window(2, 2), window(1, 2)])), Ok(()));
    assert!(ask(values.clone(), json!([window(2, 3), window(1, 3)])).is_err(), "7 is \"7\"");
    assert!(ask(values.clone(), json!([window(1, 2)])).is_err(), "one is missing");
    assert!(ask(values, json!([window(2, 2), window(1, 2), window(0, 2)])).is_err(), "the last one is empty");
    let span = json!({"name": "p-s", "window": "20s", "slide": "10s", "from": (NOW_MS - 19_999).to_string()});
    assert_eq!(ask(span.clone(), json!([window(1, 2)])), Ok(()));
    assert!(ask(span, json!([window(2, 2), window(1, 2)])).is_err(), "it begins before `from`");
    let unusual = json!({"name": "p-s", "window": "15s"});
    assert_eq!(judged(&model, "/rollups", unusual, 400, json!({"code": "invalid-query"})), Ok(()));
}

#[test]
fn a_window_closes_once() {
    let mut model = gauges();
    let mut ask = |closed: bool| {
        let start = NOW_MS - HOUR_MS;
        let numbers = json!({"start": start, "end": start + 60_000, "count": 3, "closed": closed,
            "sum": 8.5, "min": 1.0, "max": 5.0, "avg": 8.5 / 3.0});
        let series = json!([{"type": "gauge", "tags": {}, "windows": [numbers]}]);
        let body = json!({"window_ms": 60_000, "slide_ms": 60_000, "series": series});
        let mut request = Request::new(&operation("get", "/rollups"));
        request.values.extend([("name".into(), "p-a".into()), ("by".into(), "".into())]);
        model.judge(&request, &answer(200, JSON, &body.to_string()))
    };
    assert_eq!([ask(false), ask(true)], [Ok(()), Ok(())]);
    assert!(ask(false).is_err());
}

#[test]
fn series_of_others_say_nothing() {
    let model = gauges();
    let entry = |name: &str, host: &str, count: u64| {
        let tags = json!({ "host": host });
        json!({"name": name, "type": "gauge", "tags": tags, "count": count})
    };
    let ask = |entries: Value| judged(&model, "/series", json!({}), 200, json!({ "series": entries }));
    assert_eq!(ask(json!([entry("p-a", "a", 2), entry("p-a", "b", 1), entry("q", "a", 9)])), Ok(()));
    assert!(ask(json!([entry("p-a", "a", 3), entry("p-a", "b", 1)])).is_err());
    assert!(ask(json!([entry("p-a", "a", 2)])).is_err());
}

#[test]
fn series_may_expire_where_points_do() {
    let mut model = gauges();
    model.clock.kept_ms = super::clock::Fact::known(HOUR_MS);
    let entry = |count: u64| json!([{"name": "p-a", "type": "gauge", "tags": {"host": "a"}, "count": count}]);
    let ask = |entries: Value| judged(&model, "/series", json!({}), 200, json!({ "series": entries }));
    assert_eq!([ask(json!([])), ask(entry(1))], [Ok(()), Ok(())]);
    assert!(ask(entry(3)).is_err());
}

#[test]
fn statistics_never_go_back() {
    let mut model = gauges();
    let mut ask = |received: u64, batches: u64| {
        let body = json!({"metrics_received": received, "batches_processed": batches,
            "validation_errors": 1, "rate_limited_requests": 0});
        model.judge(&Request::new(&operation("get", "/stats")), &answer(200, JSON, &body.to_string()))
    };
    assert!(ask(2, 1).is_err(), "three were stored");
    assert_eq!(ask(30, 5), Ok(()));
    assert!(ask(29, 5).is_err());
    assert_eq!(ask(u64::MAX, u64::MAX), Ok(()));
    let stored = json!({"success": true, "accepted": 1, "rejected": 0, "errors": []});
    assert_eq!(post(&mut model, "next", json!([{"name": "p-a", "value": 7}]), 200, stored), Ok(()));
    let mut request = Request::new(&operation("get", "/metrics"));
    request.values.insert(ACCEPT.into(), "text/plain".into());
    let mut ask = |media, text| model.judge(&request, &answer(200, media, text));
    assert_eq!(ask("text/plain", "# TYPE a counter\na_total 1\n# EOF\n"), Ok(()));
    assert!(ask("text/plain", "# TYPE a counter\na_to").is_err());
    assert!(ask(JSON, "{}").is_err());
}

#[test]
fn points_are_not_compared_where_they_may_be_forgotten() {
    let mut model = MetricStream::new("p-");
    let error = format!("too old; allowed are {} to {}", NOW_MS - HOUR_MS, NOW_MS + HOUR_MS);
    let body =
        json!({"success": true, "accepted": 1, "rejected": 1, "errors": [{"index": 0, "error": error}]});
    let metrics = json!([{"name": "p-old", "value": 1, "timestamp": 1}, {"name": "p-a", "value": 1}]);
    post(&mut model, "first", metrics, 200, body).unwrap();
    assert_eq!(judged(&model, "/query", json!({"name": "p-a"}), 200, json!({"series": []})), Ok(()));
    let request = Request::new(&operation("get", "/query"));
    assert!(!model.can_tell(&request, &answer(200, JSON, "{}")));
    assert!(gauges().can_tell(&request, &answer(200, JSON, "{}")));
}

#[test]
fn most_batches_that_are_suggested_have_no_mistake() {
    let (model, mut draw) = (gauges(), Draw::new(1));
    let request = Request::new(&operation("post", "/metrics"));
    let mut is_valid = || {
        let metrics = model.suggest(&request, "body", &mut draw).unwrap()["metrics"].clone();
        let accepted = metrics.as_array().unwrap().len();
        let body = json!({"success": true, "accepted": accepted, "rejected": 0, "errors": []});
        post(&mut model.clone(), "new", metrics, 200, body).is_ok()
    };
    let valid = (0..300).filter(|_| is_valid()).count();
    assert!((210..270).contains(&valid), "{valid} of 300");
}
