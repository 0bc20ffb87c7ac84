//! DuckDB as the rival of a query: the same points in a cluster of its own, whose nodes copy them into it.

use super::ours;
use super::place::Place;
use super::query::{self, HOSTS, POINTS, SPAN_MS};
use super::table::Rival;
use anyhow::ensure;
use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const MINUTE_MS: u64 = 60_000;
/// Longest wait for the copies.
const PATIENCE: Duration = Duration::from_secs(120);
const PAUSE: Duration = Duration::from_millis(200);

/// Whether this binary `node` would start with DuckDB. Nothing is started or written.
pub(super) fn is_in(node: &Path) -> bool {
    let arguments = "config --engine duckdb --role all --id 1 --listen 127.0.0.1:0 \
                     --peers 1=127.0.0.1:0 --data unused";
    Command::new(node).args(arguments.split(' ')).output().is_ok_and(|output| output.status.success())
}

/// Milliseconds for the average of every series by minute.
pub(super) fn average(place: &Place) -> anyhow::Result<Rival> {
    let run = ["run", "--engine", "duckdb"];
    let cluster = ours::start_in(&place.fresh_folder("duckdb")?, &place.node, &run, 2, &place.http)?;
    let api = &cluster.members[1].api;
    let first = query::store(place, api, POINTS)?;
    // All of them: a node that still copies takes processor time from the one that is asked.
    for member in &cluster.members {
        wait_for_copy(place, &member.api)?;
    }
    // There are no other points, so DuckDB is spared the view `metrics`, which joins each with its tags.
    let text = format!(
        "SELECT part, series, at_ms // {MINUTE_MS}, avg(value) FROM points \
         WHERE at_ms >= {first} AND at_ms < {} GROUP BY ALL ORDER BY ALL",
        first + SPAN_MS
    );
    let averages = rows(place, api, &text)?.as_array().map_or(0, Vec::len) as u64;
    ensure!(averages == HOSTS * SPAN_MS / MINUTE_MS, "DuckDB gives {averages} averages");
    let body = json!({ "query": text }).to_string();
    let ask = || place.http.post(api, "/sql", body.clone()).map(drop);
    Ok(Rival { name: "DuckDB", figure: query::median_ms("DuckDB, average by minute", ask)? })
}

fn wait_for_copy(place: &Place, api: &str) -> anyhow::Result<()> {
    let (began, all) = (Instant::now(), json!([[POINTS]]));
    loop {
        let counted = rows(place, api, "SELECT count(*) FROM points");
        if counted.as_ref().is_ok_and(|counted| *counted == all) {
            return Ok(());
        }
        ensure!(began.elapsed() < PATIENCE, "of {POINTS} points DuckDB counts {counted:?}");
        std::thread::sleep(PAUSE);
    }
}

fn rows(place: &Place, api: &str, text: &str) -> anyhow::Result<Value> {
    let answer = place.http.post(api, "/sql", json!({ "query": text }).to_string())?;
    let answer: Value = serde_json::from_slice(&answer)?;
    Ok(answer["rows"].clone())
}
