//! What queries without end do to everybody else: the p99 of unrelated writes while 200 clients ask for the
//! heaviest query over 1.5 million points, as a multiple of the same without them, on the same cluster.
//!
//! Writes are due at fixed times, whatever became of the earlier ones. No leader may change meanwhile.

use super::http::post;
use super::place::Place;
use super::table::{Bar, Row};
use super::{FiguresOptions, median, ours, query};
use anyhow::Context;
use bytes::Bytes;
use seedstorm_console::println;
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

const BAR: f64 = 2.0;
pub(super) const POINTS: u64 = 1_500_000;
const CLIENTS: usize = 200;
/// Quantiles of small steps over everything, all hosts together.
const HEAVIEST: &str = "agg=p99&step=1s&by=";
/// Between two writes.
const PACE: Duration = Duration::from_millis(5);
/// A run lasts this long at least: of fewer writes the p99 is luck.
pub(super) const LEAST: Duration = Duration::from_secs(10);
const DEADLINE: Duration = Duration::from_secs(10);
/// The first moments of the queries are left out.
const WARM_UP: Duration = Duration::from_secs(2);

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    println!();
    let cluster = ours::start(place)?;
    let apis: Vec<String> = cluster.targets(&place.http)?;
    let first = query::store(place, &apis[0], POINTS)?;
    let length = Duration::from_secs(options.seconds).max(LEAST);
    let (mut ratios, mut wrong) = (Vec::new(), Vec::new());
    for round in 1..=options.rounds {
        let before = terms(place, &apis)?;
        let writes = || write(place.http.client(), &apis, length);
        let calm = place.http.runtime().block_on(writes());
        let (beside, asked) = among_queries(place, &apis, first, writes());
        let changed = terms(place, &apis)? != before;
        let (calm_ms, beside_ms) = (p99_ms(&calm), p99_ms(&beside));
        println!(
            "beside     round {round}: p99 of writes {calm_ms:.1} ms alone, {beside_ms:.1} ms beside queries; \
             {} answered, {} refused; leaders {}",
            asked.answered.load(Ordering::Relaxed),
            asked.refused.load(Ordering::Relaxed),
            if changed { "CHANGED" } else { "stayed" }
        );
        if changed {
            wrong.push("a leader changed".to_owned());
        }
        let failed = calm.failed + beside.failed;
        if failed > 0 {
            wrong.push(format!("{failed} writes failed"));
        }
        if asked.answered.load(Ordering::Relaxed) == 0 {
            wrong.push("no query was answered".to_owned());
        }
        ratios.push(beside_ms / calm_ms);
    }
    Ok(Row {
        peer: "nobody publishes it",
        spoiled: (!wrong.is_empty()).then(|| wrong.join(", ")),
        ..Row::new("writes beside queries", "x of p99", median(ratios), Bar::AtMost(BAR))
    })
}

/// Does `work` while all clients ask for the points that begin at `first`.
pub(super) fn among_queries<T>(
    place: &Place,
    apis: &[String],
    first: u64,
    work: impl Future<Output = T>,
) -> (T, Arc<Queries>) {
    let path = query::path(first, HEAVIEST);
    place.http.runtime().block_on(async {
        let queries = Arc::new(Queries::default());
        for client in 0..CLIENTS {
            let (queries, http) = (queries.clone(), place.http.client());
            tokio::spawn(queries.ask(http, apis[client % apis.len()].clone(), path.clone()));
        }
        tokio::time::sleep(WARM_UP).await;
        let done = work.await;
        queries.over.store(true, Ordering::Relaxed);
        tokio::time::sleep(WARM_UP).await;
        (done, queries)
    })
}

/// What became of the writes of a run.
#[derive(Default)]
struct Writes {
    took: Vec<Duration>,
    failed: usize,
}

async fn write(http: rt::http::Client, apis: &[String], length: Duration) -> Writes {
    let mut ticks = tokio::time::interval(PACE);
    let (began, mut under_way) = (Instant::now(), Vec::new());
    for number in 0.. {
        ticks.tick().await;
        if began.elapsed() >= length {
            break;
        }
        let (http, api) = (http.clone(), apis[number % apis.len()].clone());
        under_way.push(tokio::spawn(async move {
            let body = format!("{{\"metric_name\":\"beside-{}\",\"value\":1.5}}", number % 100);
            let request = post("/metrics", Bytes::from(body)).ok()?;
            let began = Instant::now();
            let answer = http.send(&api, request, DEADLINE).await.ok()?;
            answer.status().is_success().then(|| began.elapsed())
        }));
    }
    let mut writes = Writes::default();
    for write in under_way {
        match write.await {
            Ok(Some(took)) => writes.took.push(took),
            _ => writes.failed += 1,
        }
    }
    writes.took.sort();
    writes
}

fn p99_ms(writes: &Writes) -> f64 {
    let place = writes.took.len() * 99 / 100;
    writes.took.get(place).map_or(f64::NAN, |took| took.as_secs_f64() * 1000.0)
}

/// Clients that ask without end.
#[derive(Default)]
pub(super) struct Queries {
    over: AtomicBool,
    pub answered: AtomicUsize,
    pub refused: AtomicUsize,
}

impl Queries {
    async fn ask(self: Arc<Self>, http: rt::http::Client, api: String, path: String) {
        while !self.over.load(Ordering::Relaxed) {
            let Ok(request) = ::http::Request::get(&path).body(Bytes::new()) else { return };
            let answer = http.send(&api, request, DEADLINE).await;
            let good = answer.is_ok_and(|answer| answer.status().is_success());
            let count = if good { &self.answered } else { &self.refused };
            count.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// The groups' terms: who becomes a leader begins one.
pub(super) fn terms(place: &Place, apis: &[String]) -> anyhow::Result<BTreeMap<u64, u64>> {
    let mut terms = BTreeMap::new();
    for api in apis {
        let answer: Value = serde_json::from_slice(&place.http.get(api, "/replicas")?)?;
        for group in answer["groups"].as_array().context("no groups in /replicas")? {
            let number = group["group"].as_u64().context("no number of a group in /replicas")?;
            let term = group["term"].as_u64().context("no term in /replicas")?;
            let known: &mut u64 = terms.entry(number).or_default();
            *known = (*known).max(term);
        }
    }
    Ok(terms)
}
