//! MetricStream: batches, limits, and its file of points. Queries are judged by `conform`.

use super::site::{Peers, Site, assert_problem, json_of};
use replica::envelope::KeyMemory;
use serde_json::{Value, json};
use server::{ListenerProfile, Mode};
use std::time::Duration;
use tests::client::Client;
use tests::wait;
use tests::wire::{Answer, Connection, Request};

const BATCH: &str =
    r#"{"metrics":[{"name":"cpu_usage","value":75.5,"type":"gauge","tags":{"host":"server1"}}]}"#;

fn posted(client: &mut Client, body: impl Into<Vec<u8>>) -> Answer {
    client.post("/metrics", body)
}

fn stats(client: &mut Client) -> Value {
    let answer = client.get("/stats");
    assert_eq!(answer.status, 200, "{}", answer.text());
    json_of(&answer)
}

#[track_caller]
fn found(client: &mut Client, target: &str) -> Value {
    let answer = client.get(target);
    assert_eq!(answer.status, 200, "{target}: {}", answer.text());
    assert!(answer.header("x-applied-index").is_some(), "{target}");
    json_of(&answer)
}

#[test]
fn in_every_profile_a_batch_is_a_batch_and_one_metric_is_one() {
    for profile in [ListenerProfile::Unified, ListenerProfile::RaftMetrics, ListenerProfile::MetricStream] {
        let site = Site::start(profile);
        let mut client = site.client();
        assert_eq!(
            posted(&mut client, BATCH).text(),
            r#"{"success":true,"accepted":1,"rejected":0,"errors":[],"metrics_processed":1}"#
        );
        let one = posted(&mut client, r#"{"metric_name":"cpu_usage","value":75.5}"#);
        assert!(
            one.text().starts_with(r#"{"success":true,"message":"Metric recorded on worker "#),
            "{}",
            one.text()
        );
        assert_eq!(stats(&mut client)["metrics_received"], 1, "one system's metrics are not the other's");
        assert_eq!(json_of(&client.get("/metrics/cpu_usage/aggregate"))["count"], 1);
        assert_eq!(found(&mut client, "/query?name=cpu_usage&agg=count")["series"][0]["points"][0][1], 1.0);
    }
}

#[test]
fn what_is_wrong_is_counted_and_named() {
    let site = Site::start(ListenerProfile::MetricStream);
    let mut client = site.client();
    let mixed = r#"{"metrics":[{"name":"a","value":1},{"name":"","value":1},{"name":"b","value":"x"},{"name":"c","value":3}]}"#;
    let answer = posted(&mut client, mixed);
    assert_eq!(answer.status, 200);
    let json = json_of(&answer);
    assert_eq!((&json["accepted"], &json["rejected"]), (&json!(2), &json!(2)));
    assert_eq!((&json["errors"][0]["index"], &json["errors"][1]["index"]), (&json!(1), &json!(2)));

    let all_wrong = posted(&mut client, r#"{"metrics":[{"name":"a"},{"value":1}]}"#);
    assert_problem("all wrong", &all_wrong, 422, "invalid-batch");
    let json = json_of(&all_wrong);
    assert_eq!(
        (&json["accepted"], &json["rejected"], &json["success"]),
        (&json!(0), &json!(2), &json!(false))
    );

    let many = format!(r#"{{"metrics":[{}]}}"#, vec![r#"{"name":"m","value":1}"#; 10_001].join(","));
    for (body, status, code) in [
        (r#"{"metrics":[]}"#.to_owned(), 400, "invalid-value"),
        (r#"{"metrics":5}"#.into(), 400, "invalid-value"),
        (r#"{"metrics":[{"name":"a","value":1}],"metrics":[]}"#.into(), 400, "invalid-value"),
        (r#"{"metrics":[],"metric_name":"a"}"#.into(), 400, "invalid-value"),
        (r#"{"metrics":[{"name":"a","value":1}"#.into(), 400, "invalid-json"),
        ("{}".into(), 400, "invalid-value"),
        ("".into(), 400, "invalid-json"),
        (many, 400, "invalid-value"),
    ] {
        let answer = posted(&mut client, body.clone());
        assert_problem(&body[..body.len().min(60)], &answer, status, code);
    }

    let text = Request::new("POST", "/metrics").with_body(BATCH).with("Content-Type", "text/csv");
    assert_problem("csv", &client.send(text), 415, "content-type");
    let huge = vec![b' '; (2 << 20) + 1];
    assert_problem("huge", &Client::new(&site.addresses()[0]).post("/metrics", huge), 413, "body-too-large");
    let expected = json!({"metrics_received":2,"batches_processed":1,"validation_errors":2 + 2 + 9,"rate_limited_requests":0});
    assert_eq!(stats(&mut client), expected);
    let empty = r#"{"metrics":[{"name":"a","value":1}]}"#;
    let bad_key = client.send(Request::post("/metrics", empty).with("Idempotency-Key", "x".repeat(201)));
    assert_problem("key", &bad_key, 400, "invalid-key");
}

#[test]
fn a_retried_batch_is_stored_once_on_all_partitions() {
    let site = Site::start(ListenerProfile::Unified);
    let mut metrics: Vec<Value> = (0..40).map(|n| json!({"name": format!("m{n}"), "value": n})).collect();
    metrics.push(json!({"name": "", "value": 0}));
    let body = json!({ "metrics": metrics }).to_string();
    for mut client in site.clients() {
        let answer = client.send(Request::post("/metrics", body.clone()).with("Idempotency-Key", "batch-1"));
        assert_eq!(answer.status, 200, "{}", answer.text());
        let json = json_of(&answer);
        assert_eq!((&json["accepted"], &json["rejected"]), (&json!(40), &json!(1)));
    }
    let mut client = site.client();
    let expected =
        json!({"metrics_received":40,"batches_processed":1,"validation_errors":1,"rate_limited_requests":0});
    assert_eq!(stats(&mut client), expected);
    // Another batch under the same key: nothing of it is stored, wherever its metrics live.
    for n in 0..20 {
        let other = json!({"metrics": [{"name": format!("other{n}"), "value": 1}]}).to_string();
        let answer = client.send(Request::post("/metrics", other).with("Idempotency-Key", "batch-1"));
        assert_problem("reused", &answer, 422, "key-reused");
    }
    assert_eq!(stats(&mut client), expected);
    let listed = found(&mut client, "/series");
    let counts: Vec<&Value> = listed["series"].as_array().unwrap().iter().map(|s| &s["count"]).collect();
    assert_eq!(counts, vec![&json!(1); 40]);
}

/// Nodes with a limit of three requests a second.
fn limited(rate: &str, profile: ListenerProfile) -> Peers {
    let table = json!({ "rate_limit": rate });
    Peers::start(1, |options| {
        options.profile = profile;
        options.settings.insert("metricstream".into(), table.clone());
    })
}

fn named(client: &mut Client, header: &str, name: &str) -> Answer {
    client.send(Request::post("/metrics", BATCH).with(header, name))
}

#[test]
fn each_client_has_its_own_limit_before_its_body_is_read() {
    let site = limited("3/h", ListenerProfile::MetricStream);
    let mut client = site.clients().remove(0);
    for name in ["ann", "bob"] {
        for _ in 0..3 {
            assert_eq!(named(&mut client, "Authorization", name).status, 200);
        }
        let over = named(&mut client, "Authorization", name);
        assert_problem("over the limit", &over, 429, "rate-limit");
        let wait: u64 = over.header("retry-after").unwrap().parse().unwrap();
        assert!((3000..=3600).contains(&wait), "{wait}");
    }
    // A token is no client's name: this is the address's share, whatever the token.
    for token in ["Bearer x", "bearer y", "Bearer z"] {
        assert_eq!(named(&mut client, "Authorization", token).status, 200);
    }
    assert_eq!(named(&mut client, "X-Client-Id", "eve").status, 429, "no name by this header, here");
    // Refused by its head: a body that never comes is not waited for.
    let mut raw = Connection::open(&site.api[0]).unwrap();
    raw.send(
        b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nAuthorization: ann\r\nContent-Length: 900\r\n\r\n",
    )
    .unwrap();
    assert_eq!(raw.answer().unwrap().unwrap().status, 429);
    // Reading is not limited.
    let expected =
        json!({"metrics_received":9,"batches_processed":9,"validation_errors":0,"rate_limited_requests":4});
    assert_eq!(stats(&mut client), expected);
}

#[test]
fn other_profiles_know_clients_by_another_header() {
    let site = limited("1/h", ListenerProfile::Unified);
    let mut client = site.clients().remove(0);
    for name in ["ann", "bob"] {
        assert_eq!(named(&mut client, "X-Client-Id", name).status, 200);
        assert_eq!(named(&mut client, "X-Client-Id", name).status, 429);
    }
    assert_eq!(named(&mut client, "Authorization", "x").status, 200, "the address's own");
    assert_eq!(named(&mut client, "Authorization", "y").status, 429);
}

#[test]
fn cat_metrics_jsonl_works() {
    let data = tempfile::tempdir().unwrap();
    let lines = || {
        let text = std::fs::read_to_string(data.path().join("control/metrics.jsonl")).unwrap_or_default();
        // A read can meet an append that is under way, so a line counts only with its end.
        let whole = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
        whole.map(|line| serde_json::from_str::<Value>(line).unwrap()).collect::<Vec<_>>()
    };
    {
        let site = Site::start_in(data.path(), ListenerProfile::MetricStream);
        let mut client = site.client();
        assert_eq!(posted(&mut client, BATCH).status, 200);
        wait::until("the first line is there", || lines().len() == 1);
        let mut line = lines().remove(0);
        assert!(line["timestamp"].as_u64().is_some_and(|at| at > 1_600_000_000_000), "{line}");
        assert!(line["partition"].as_u64().is_some_and(|group| (1..=4).contains(&group)), "{line}");
        line["timestamp"] = json!(0);
        line["partition"] = json!(0);
        let expected = json!({"name":"cpu_usage","value":75.5,"type":"gauge","tags":{"host":"server1"},"timestamp":0,"partition":0,"number":0});
        assert_eq!(line, expected);
        let many: Vec<Value> = (0..500)
            .map(|n| json!({"name": format!("m{n}"), "type": "set", "value": "a \"b\" \\ ü", "tags": {"k\"": "v"}}))
            .collect();
        assert_eq!(posted(&mut client, json!({ "metrics": many }).to_string()).status, 200);
        wait::until("all lines are there", || lines().len() == 501);
    }
    // A restart goes on where it was: nothing twice, nothing left out.
    let site = Site::start_in(data.path(), ListenerProfile::MetricStream);
    assert_eq!(posted(&mut site.client(), BATCH).status, 200);
    wait::until("the line after the restart is there", || lines().len() == 502);
    let ids: std::collections::BTreeSet<(u64, u64)> = lines()
        .iter()
        .map(|line| (line["partition"].as_u64().unwrap(), line["number"].as_u64().unwrap()))
        .collect();
    assert_eq!(ids.len(), 502, "each point once");
    for other in ["worker-1", "worker-2", "worker-3"] {
        assert!(!data.path().join(other).join("metrics.jsonl").exists(), "one node writes for all");
    }
}

#[test]
fn all_modes_serve_the_same_and_one_makes_others_wait() {
    for mode in [Mode::Sequential, Mode::Threads, Mode::Async] {
        let site = Peers::start(1, |options| options.mode = mode);
        let mut client = site.clients().remove(0);
        for _ in 0..5 {
            assert_eq!(
                posted(&mut client, BATCH).text(),
                r#"{"success":true,"accepted":1,"rejected":0,"errors":[],"metrics_processed":1}"#
            );
        }
        assert_eq!(stats(&mut client)["metrics_received"], 5, "{mode:?}");
        assert_eq!(found(&mut client, "/query?name=cpu_usage&agg=sum")["series"][0]["points"][0][1], 377.5);

        // Somebody who connects and says nothing yet: one after the other means that the next one waits.
        drop(client);
        let mut silent = Connection::open(&site.api[0]).unwrap();
        let mut other = Connection::open(&site.api[0]).unwrap();
        other.send(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        let waits = mode == Mode::Sequential;
        let patience = if waits { Duration::from_millis(500) } else { wait::LONG };
        assert_eq!(!other.hears_within(patience), waits, "{mode:?}");
        silent.send(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n").unwrap();
        assert_eq!(silent.answer().unwrap().unwrap().status, 200);
        assert_eq!(other.answer().unwrap().unwrap().status, 200);
    }
}

#[test]
fn times_too_far_away_are_refused_one_by_one_and_said() {
    let site = Site::with(json!({ "retention_hours": 10 }), KeyMemory::default());
    let mut client = site.client();
    let now = || std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let hour = 3_600_000;
    let metric = |at: u64| json!({"name":"a","value":1,"timestamp":at});
    // What is kept is said a moment after the start.
    wait::until("old times are refused", || {
        let body = json!({"metrics":[metric(now() - 11 * hour)]}).to_string();
        client.post("/metrics", body).status == 422
    });
    let times =
        [253_402_300_799_999, now() + 2 * hour, now() + hour / 2, now() - 9 * hour, now() - 11 * hour];
    let metrics: Vec<Value> = times.iter().map(|at| metric(*at)).collect();
    let answer = json_of(&posted(&mut client, json!({ "metrics": metrics }).to_string()));
    assert_eq!((&answer["accepted"], &answer["rejected"]), (&json!(2), &json!(3)), "{answer}");
    let errors: Vec<_> = answer["errors"].as_array().unwrap().iter().map(|e| e["index"].as_u64()).collect();
    assert_eq!(errors, [Some(0), Some(1), Some(4)]);
    let text = |place: usize| answer["errors"][place]["error"].as_str().unwrap().to_owned();
    assert!(text(0).starts_with("`timestamp` 253402300799999 lies too far in the future; allowed are 1"));
    assert!(text(2).contains(&format!("{} is older than what is kept", times[4])), "{}", text(2));
    // A retry under the same key gets the same answer, whatever the time is.
    let body = json!({"metrics":[metric(times[0]), metric(times[2])]}).to_string();
    let keyed = || Request::post("/metrics", body.clone()).with("Idempotency-Key", "far");
    let both = [(); 2].map(|()| client.send(keyed()).text());
    assert_eq!(both[0], both[1]);
    // Nothing accepted is no success, and says why.
    let body = json!({"metrics":[metric(times[0])]}).to_string();
    let answer = client.post("/metrics", body);
    assert_problem("all too far", &answer, 422, "invalid-batch");
    assert!(answer.text().contains("too far in the future"), "{}", answer.text());
}

#[test]
fn a_batch_counts_once_and_only_if_something_of_it_is_stored() {
    let site = Site::with(json!({ "retention_hours": 10 }), KeyMemory::default());
    let mut client = site.client();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let far = 253_402_300_799_999;
    let batch = |times: &[u64]| {
        // Names that lie in all partitions.
        let metric = |(n, at): (usize, &u64)| json!({"name": format!("m{n}"), "value": 1, "timestamp": at});
        json!({ "metrics": times.iter().enumerate().map(metric).collect::<Vec<_>>() }).to_string()
    };
    wait::until("the logs have the cluster's time", || {
        client.post("/metrics", batch(&[far; 20])).status == 422
    });
    let counts = |stats: Value| {
        ["metrics_received", "batches_processed", "validation_errors"]
            .map(|name| stats[name].as_u64().unwrap())
    };
    let [mut received, mut batches, mut refused] = counts(stats(&mut client));
    for key in [None, Some("a"), Some("b"), Some("c"), Some("d"), Some("e")] {
        // One metric at a time that is stored: wherever it lies, it makes the batch count.
        for stored in (0..20).map(Some).chain([None]) {
            let mut times = [far; 20];
            stored.into_iter().for_each(|place: usize| times[place] = now);
            let mut request = Request::post("/metrics", batch(&times));
            if let Some(key) = key {
                request = request.with("Idempotency-Key", format!("{key}{stored:?}"));
            }
            // A retry under the same key counts nothing.
            for _ in 0..if key.is_some() { 2 } else { 1 } {
                assert_eq!(client.send(request.clone()).status, if stored.is_some() { 200 } else { 422 });
            }
            let one = u64::from(stored.is_some());
            (received, batches, refused) = (received + one, batches + one, refused + 20 - one);
            assert_eq!(counts(stats(&mut client)), [received, batches, refused], "{key:?}, {stored:?}");
        }
    }
}

#[test]
fn a_long_list_of_series_comes_in_pages() {
    let site = Site::start(ListenerProfile::Unified);
    let mut client = site.client();
    for batch in 0..3 {
        let metric =
            |n: u32| json!({"name": "many", "value": 1, "tags": {"n": (batch * 500 + n).to_string()}});
        let metrics: Vec<Value> = (0..500).map(metric).collect();
        assert_eq!(posted(&mut client, json!({ "metrics": metrics }).to_string()).status, 200);
        let is_more_than_a_page = found(&mut client, "/series").get("next_after").is_some();
        assert_eq!(is_more_than_a_page, batch == 2, "a page holds exactly two of these batches");
    }
    let (mut seen, mut pages, mut path) = (std::collections::BTreeSet::new(), 0, "/series".to_owned());
    loop {
        let page = found(&mut client, &path);
        pages += 1;
        for series in page["series"].as_array().unwrap() {
            assert!(seen.insert(series["tags"]["n"].to_string()), "{series} is there twice");
        }
        let Some(next) = page["next_after"].as_u64() else { break };
        path = format!("/series?after={next}");
    }
    assert_eq!((seen.len(), pages), (1500, 2));
}

#[test]
fn sliding_windows_are_bounded_by_their_work() {
    let site = Site::start(ListenerProfile::Unified);
    let mut client = site.client();
    let end = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() / 10 * 10_000 - 7_200_000;
    let metric = |pane: u64| json!({"name": "w", "value": 1, "timestamp": end + pane * 10_000});
    let metrics: Vec<Value> = (0..400).map(metric).collect();
    assert_eq!(posted(&mut client, json!({ "metrics": metrics }).to_string()).status, 200);
    let target = |windows: u64| {
        format!("/rollups?name=w&window=7000d&slide=10s&from={}&to={end}", end - windows * 10_000)
    };
    let two = found(&mut client, &target(2));
    let windows = two["series"][0]["windows"].as_array().unwrap();
    assert!(windows.iter().map(|window| &window["count"]).eq([400, 400]), "{two}");
    assert_problem("400 panes in each of many windows", &client.get(&target(10_500)), 422, "too-many-steps");
}

#[test]
fn long_answers_are_streamed() {
    const BATCHES: usize = 30;
    const SIZE: usize = 10;
    let site = Site::start(ListenerProfile::Unified);
    let mut client = site.client();
    // Series of 4 KiB.
    let metric = |number: usize| {
        let tags = (0..16).map(|tag| (format!("t{tag}"), Value::from(format!("{number:0250}"))));
        json!({ "name": "wide", "value": 1, "tags": tags.collect::<serde_json::Map<String, Value>>() })
    };
    for batch in 0..BATCHES {
        let metrics: Vec<Value> = (batch * SIZE..).take(SIZE).map(metric).collect();
        let answer = posted(&mut client, json!({ "metrics": metrics }).to_string());
        assert_eq!(json_of(&answer)["accepted"], SIZE, "{}", answer.text());
    }
    for target in ["/series", "/query?name=wide", "/query?name=wide&agg=sum", "/rollups?name=wide"] {
        let answer = client.get(target);
        assert_eq!((answer.status, answer.header("transfer-encoding")), (200, Some("chunked")), "{target}");
        assert_eq!(json_of(&answer)["series"].as_array().unwrap().len(), BATCHES * SIZE, "{target}");
    }
    assert!(client.get("/query?name=wide&limit=10").header("content-length").is_some());
}
