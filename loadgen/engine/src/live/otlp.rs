//! The same metrics for an OpenTelemetry collector: OTLP over HTTP, as JSON.
//!
//! All figures count from the beginning of the run, so that one that does not arrive is made up for by the next.

use super::figures::{COUNTERS, Figures, GAUGES, LATENCY, REQUEST, REQUEST_FAILED, REQUEST_LATENCY};
use anyhow::Context;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Client, Url};
use serde_json::{Value, json};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread::JoinHandle;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Seconds from one push to the next.
const PERIOD: u64 = 10;
/// How long the collector may take.
const PATIENCE: Duration = Duration::from_secs(5);
/// `AGGREGATION_TEMPORALITY_CUMULATIVE` in its protocol.
const CUMULATIVE: u8 = 2;

/// The thread that pushes.
pub(super) struct Pusher {
    begin: SystemTime,
    seconds: AtomicU64,
    bodies: SyncSender<String>,
    thread: JoinHandle<reqwest::Result<()>>,
}

impl Pusher {
    /// Starts it; `url` is the collector's, without the path of metrics.
    pub(super) fn start(url: &Url) -> anyhow::Result<Self> {
        let url = format!("{}/v1/metrics", url.as_str().trim_end_matches('/'));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let client = Client::builder().timeout(PATIENCE);
        // Loading the system's CA certificates fails on a host that has none, and plain HTTP needs none.
        let client = if url.starts_with("http:") { client.tls_certs_only([]) } else { client }.build()?;
        let (bodies, todo) = sync_channel(1);
        let run = move || {
            // Of the last push: it holds what those before it held.
            let mut outcome = Ok(());
            for body in todo {
                outcome = runtime.block_on(push(&client, &url, body));
            }
            outcome
        };
        let thread = std::thread::Builder::new().name("load-otlp".to_owned()).spawn(run)?;
        Ok(Self { begin: SystemTime::now(), seconds: AtomicU64::new(0), bodies, thread })
    }

    /// Pushes the figures if it is time again.
    pub(super) fn second(&self, figures: &Figures) {
        if self.seconds.fetch_add(1, Ordering::Relaxed) % PERIOD == PERIOD - 1 {
            // A collector that is slow gets the next ones.
            let _taken = self.bodies.try_send(body(figures, self.begin, SystemTime::now()));
        }
    }

    /// Pushes the last figures, and says whether they arrived.
    pub(super) fn end(self, figures: &Figures) -> anyhow::Result<()> {
        // Without its thread there is a panic, which is told below.
        let _taken = self.bodies.send(body(figures, self.begin, SystemTime::now()));
        drop(self.bodies);
        let outcome = self.thread.join().map_err(|_| anyhow::anyhow!("--otlp: its thread panicked"))?;
        outcome.context("--otlp")
    }
}

async fn push(client: &Client, url: &str, body: String) -> reqwest::Result<()> {
    let request = client.post(url).header(CONTENT_TYPE, "application/json").body(body);
    request.send().await?.error_for_status().map(drop)
}

fn body(figures: &Figures, begin: SystemTime, now: SystemTime) -> String {
    // 64-bit integers are strings in the JSON of protocol buffers.
    let nanos = |time: SystemTime| time.duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos().to_string();
    let dated = |mut point: Value| {
        point["startTimeUnixNano"] = nanos(begin).into();
        point["timeUnixNano"] = nanos(now).into();
        point
    };
    let count = |count: u64| dated(json!({ "asInt": count.to_string() }));
    let counter = |(name, help): (&str, &str), points: Vec<Value>| {
        let sum = json!({ "aggregationTemporality": CUMULATIVE, "isMonotonic": true, "dataPoints": points });
        json!({ "name": name, "description": help, "sum": sum })
    };
    let counters =
        COUNTERS.into_iter().zip(figures.counters).map(|(words, value)| counter(words, vec![count(value)]));
    let gauges = GAUGES.iter().zip(figures.gauges).map(|((name, help), value)| {
        let points = [dated(json!({ "asDouble": value }))];
        json!({ "name": name, "description": help, "gauge": { "dataPoints": points } })
    });
    let ranges = |counts: &[u64], seconds: f64| {
        dated(json!({
            "count": counts.iter().sum::<u64>().to_string(),
            "sum": seconds,
            "bucketCounts": Vec::from_iter(counts.iter().map(u64::to_string)),
            "explicitBounds": Figures::ends().collect::<Vec<f64>>(),
        }))
    };
    let histogram = |(name, help): (&str, &str), points: Vec<Value>| {
        let histogram = json!({ "aggregationTemporality": CUMULATIVE, "dataPoints": points });
        json!({ "name": name, "description": help, "unit": "s", "histogram": histogram })
    };
    let named = |name: &str, mut point: Value| {
        point["attributes"] = json!([{ "key": REQUEST, "value": { "stringValue": name } }]);
        point
    };
    let requests = || figures.requests.iter();
    let by_request = [
        counter(REQUEST_FAILED, requests().map(|(name, it)| named(name, count(it.failed))).collect()),
        histogram(
            REQUEST_LATENCY,
            requests().map(|(name, it)| named(name, ranges(&it.latencies, it.seconds))).collect(),
        ),
    ];
    let latency = histogram(LATENCY, vec![ranges(&figures.latencies, figures.latency_seconds)]);
    let by_request = by_request.into_iter().filter(|_| !figures.requests.is_empty());
    let metrics: Vec<Value> = counters.chain(gauges).chain([latency]).chain(by_request).collect();
    let name = json!({ "key": "service.name", "value": { "stringValue": "loadgen" } });
    let scope = json!({ "scope": { "name": "loadgen" }, "metrics": metrics });
    json!({ "resourceMetrics": [{ "resource": { "attributes": [name] }, "scopeMetrics": [scope] }] })
        .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_request_has_points_with_its_name() {
        let mut figures = Figures::default();
        figures.requests.entry("pay".into()).or_default().failed = 3;
        let body: Value = serde_json::from_str(&body(&figures, UNIX_EPOCH, UNIX_EPOCH)).expect("JSON");
        let metrics = &body["resourceMetrics"][0]["scopeMetrics"][0]["metrics"];
        let [failed, latency] = [&metrics[8]["sum"], &metrics[9]["histogram"]].map(|it| &it["dataPoints"][0]);
        let name = json!([{ "key": "request", "value": { "stringValue": "pay" } }]);
        assert_eq!(
            [&failed["asInt"], &failed["attributes"], &latency["attributes"]],
            [&json!("3"), &name, &name]
        );
    }

    #[test]
    fn a_collector_finds_its_fields() {
        let mut figures = Figures { counters: [1, 2, 3, 4], latency_seconds: 0.5, ..Figures::default() };
        figures.latencies[17] = 9;
        let begin = UNIX_EPOCH + Duration::from_secs(1);
        let text = body(&figures, begin, begin + Duration::from_secs(1));
        let body: Value = serde_json::from_str(&text).expect("JSON");
        let metrics = &body["resourceMetrics"][0]["scopeMetrics"][0]["metrics"];
        let sent = json!({ "asInt": "2", "startTimeUnixNano": "1000000000", "timeUnixNano": "2000000000" });
        assert_eq!(metrics[1]["sum"]["dataPoints"], json!([sent]));
        assert_eq!((&metrics[7]["name"], metrics.as_array().map(Vec::len)), (&json!(LATENCY.0), Some(8)));
        let latency = &metrics[7]["histogram"]["dataPoints"][0];
        let lengths = ["bucketCounts", "explicitBounds"].map(|key| latency[key].as_array().map(Vec::len));
        // The protocol wants one range more than ends.
        assert_eq!((lengths, &latency["bucketCounts"][17]), ([Some(18), Some(17)], &json!("9")));
    }
}
