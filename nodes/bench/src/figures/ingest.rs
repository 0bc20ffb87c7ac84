//! Metrics a second in batches of 1,000, all of them on the disks of a quorum when they are acknowledged.

use super::cluster::Cluster;
use super::place::Place;
use super::replicated::{self, Work};
use super::table::{Bar, Peer, Row};
use super::wrk::Round;
use super::{FiguresOptions, victoria};
use anyhow::Context;
use serde_json::Value;

/// To a single VictoriaMetrics, which neither replicates nor syncs what it acknowledges.
const TIMES: f64 = 0.6;
/// Where that is not at hand.
const BAR: f64 = 200_000.0;
const BATCH: u64 = 1000;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    let work = Work {
        name: "ingest",
        connections: 16,
        each: BATCH as f64,
        ours: include_str!("scripts/ingest.lua"),
        fill: None,
        rival: Some(victoria::rivalry(include_str!("scripts/ingest_victoria.lua"))),
        check,
    };
    let found = replicated::measure(place, options, &work)?;
    Ok(Row {
        rival: found.rival,
        peer: "VictoriaMetrics as a cluster: about 33,000/s a core",
        spoiled: found.spoiled,
        ..Row::new(
            "batch ingest, by 1,000",
            "metrics/s",
            found.ours,
            if found.rival.is_some() { Bar::AtLeastTimes(TIMES, Peer::Rival) } else { Bar::AtLeast(BAR) },
        )
    })
}

/// The cluster's own count must hold what was acknowledged.
fn check(place: &Place, cluster: &Cluster, found: Round) -> anyhow::Result<()> {
    let answer = place.http.get(&cluster.members[0].api, "/stats")?;
    let counts: Value = serde_json::from_slice(&answer)?;
    let received = counts["metrics_received"].as_u64().context("no metrics_received in /stats")?;
    anyhow::ensure!(
        received >= found.good * BATCH,
        "{} metrics were acknowledged, and the cluster counts {received}",
        found.good * BATCH
    );
    Ok(())
}
