//! Time of linearizable queries over a million points.

use super::place::Place;
use super::table::{Bar, Peer, Row};
use super::{duckdb, median, ours};
use anyhow::Context;
use seedstorm_console::println;
use serde_json::Value;
use std::fmt::Write;
use std::time::Instant;

pub(super) const POINTS: u64 = 1_000_000;
const BATCH: u64 = 1000;
pub(super) const HOSTS: u64 = 10;
/// The points are spread evenly over an hour.
pub(super) const SPAN_MS: u64 = 3_600_000;
const REPEATS: usize = 21;

/// What is asked, and how long it may take, in milliseconds: windows that sums are kept of, quantiles of those, and
/// steps so small that points are read.
const QUERIES: [(&str, &str, Bar); 3] = [
    ("query, average by minute", "agg=avg&step=1m", Bar::AtMost(5.0)),
    ("query, p99 by minute", "agg=p99&step=1m&by=", Bar::AtMost(15.0)),
    ("query, maximum by second", "agg=max&step=1s&by=", Bar::AtMostTimes(1.0, Peer::Other)),
];

pub(super) fn measure(place: &Place) -> anyhow::Result<Vec<Row>> {
    println!();
    let cluster = ours::start(place)?;
    let api = &cluster.members[1].api;
    let first = store(place, api, POINTS)?;
    let mut rows = Vec::new();
    for (name, options, bar) in QUERIES {
        let middle = median_ms(name, || place.http.get(api, &path(first, options)).map(drop))?;
        rows.push(Row::new(name, "ms", middle, bar));
    }
    drop(cluster);
    if let Some(first) = rows.first_mut() {
        first.peer = "DuckDB 2.0 in one process, 861,000 rows: avg 2.2 ms, one series 3.6 ms";
        first.rival = place.duckdb.then(|| duckdb::average(place)).transpose()?;
    }
    Ok(rows)
}

/// Asks again and again, and prints how long that took.
pub(super) fn median_ms(name: &str, ask: impl Fn() -> anyhow::Result<()>) -> anyhow::Result<f64> {
    let mut times = Vec::new();
    for _ in 0..REPEATS {
        let began = Instant::now();
        ask()?;
        times.push(began.elapsed().as_secs_f64() * 1000.0);
    }
    let worst = times.iter().copied().fold(0.0, f64::max);
    let middle = median(times);
    println!("{name}: median {middle:.1} ms, worst {worst:.1} ms of {REPEATS}, {POINTS} points");
    Ok(middle)
}

/// Stores this many points, spread evenly over an hour; gives the time of the first one.
pub(super) fn store(place: &Place, api: &str, count: u64) -> anyhow::Result<u64> {
    let first = rt::time::wall_ms() / SPAN_MS * SPAN_MS - SPAN_MS;
    let began = Instant::now();
    for batch in 0..count / BATCH {
        place.http.post(api, "/metrics", points(first, batch, count)?)?;
    }
    println!("query      {} points stored in {:.1} s", table_number(count), began.elapsed().as_secs_f64());
    let counted = sum(&place.http.get(api, &path(first, "agg=count&step=1m&by="))?)?;
    anyhow::ensure!(counted == count as f64, "of {count} points the cluster counts {counted}");
    Ok(first)
}

/// A query over all of them.
pub(super) fn path(first: u64, options: &str) -> String {
    format!("/query?name=bench-query&from={first}&to={}&{options}", first + SPAN_MS)
}

fn table_number(points: u64) -> String {
    super::table::number(points as f64)
}

fn points(first: u64, batch: u64, count: u64) -> anyhow::Result<String> {
    let mut body = String::from("{\"metrics\":[");
    for number in batch * BATCH..(batch + 1) * BATCH {
        let comma = if number % BATCH == 0 { "" } else { "," };
        let at = first + number * SPAN_MS / count;
        write!(
            body,
            "{comma}{{\"name\":\"bench-query\",\"value\":{}.25,\"type\":\"gauge\",\
             \"tags\":{{\"host\":\"server{}\"}},\"timestamp\":{at}}}",
            number * 7919 % 1000,
            number % HOSTS
        )?;
    }
    body.push_str("]}");
    Ok(body)
}

/// All values of an answer together.
fn sum(answer: &[u8]) -> anyhow::Result<f64> {
    let answer: Value = serde_json::from_slice(answer)?;
    let series = answer["series"].as_array().context("no series in the answer")?;
    let points = series.iter().filter_map(|series| series["points"].as_array()).flatten();
    Ok(points.filter_map(|point| point[1].as_f64()).sum())
}
