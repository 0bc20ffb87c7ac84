//! Time that a worker which was away for 1.5 s takes to catch up, while 500,000 points a second come in for
//! one metric without a break, in batches of 10,000.
//!
//! Batches are due at their time, whatever becomes of the earlier ones. The worker has caught up when it has
//! applied what its leader had committed half a second ago.

use super::cluster::Cluster;
use super::failover::KEY;
use super::http::{Http, post};
use super::place::Place;
use super::table::{Bar, Row};
use super::{FiguresOptions, median, ours};
use anyhow::Context;
use bytes::Bytes;
use seedstorm_console::println;
use serde_json::Value;
use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

const BATCH: u64 = 10_000;
const BATCHES_PER_SECOND: u32 = 50;
/// What there is before it goes.
const BEFORE: u64 = 4_000_000;
const AWAY: Duration = Duration::from_millis(1500);
const BAR_S: f64 = 10.0;
const SNAPSHOTS: u64 = 2;
/// Longest wait for it.
const PATIENCE: Duration = Duration::from_secs(60);
const DEADLINE: Duration = Duration::from_secs(10);
const UNDER_WAY: u64 = 64;
/// Looks back: half a second.
const LOOK: Duration = Duration::from_millis(100);
const BACK: usize = 5;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    println!();
    let (mut times, mut most) = (Vec::new(), 0);
    for round in 1..=options.rounds {
        let mut cluster = ours::start(place)?;
        let (seconds, snapshots, rate) = once(&mut cluster, &place.http)?;
        println!(
            "catch-up   round {round}: {seconds:.2} s, {snapshots} snapshots, {rate:.0} points/s stored"
        );
        times.push(seconds);
        most = most.max(snapshots);
    }
    Ok(Row {
        peer: "etcd keeps the last 5,000 entries and begins a snapshot anew if they do not reach",
        spoiled: (most > SNAPSHOTS).then(|| format!("{most} snapshots, {SNAPSHOTS} at most are good")),
        ..Row::new("catch-up under load", "s", median(times), Bar::LessThan(BAR_S))
    })
}

/// The batches, and what became of them.
#[derive(Default)]
struct Load {
    stop: AtomicBool,
    under_way: AtomicU64,
    stored: AtomicU64,
}

impl Load {
    async fn run(self: Arc<Self>, client: rt::http::Client, hosts: Vec<String>) -> anyhow::Result<()> {
        let metric = format!("{{\"name\":\"{KEY}\",\"value\":1.5}}");
        let metrics = vec![metric; BATCH as usize].join(",");
        let body = Bytes::from(format!("{{\"metrics\":[{metrics}]}}"));
        let mut tick = tokio::time::interval(Duration::from_secs(1) / BATCHES_PER_SECOND);
        for number in 0.. {
            tick.tick().await;
            if self.stop.load(Ordering::Relaxed) {
                break;
            }
            if self.under_way.load(Ordering::Relaxed) >= UNDER_WAY {
                continue;
            }
            let (load, client) = (self.clone(), client.clone());
            let (request, host) = (post("/metrics", body.clone())?, hosts[number % hosts.len()].clone());
            load.under_way.fetch_add(1, Ordering::Relaxed);
            tokio::spawn(async move {
                let answer = client.send(&host, request, DEADLINE).await;
                if answer.is_ok_and(|answer| answer.status().is_success()) {
                    load.stored.fetch_add(BATCH, Ordering::Relaxed);
                }
                load.under_way.fetch_sub(1, Ordering::Relaxed);
            });
        }
        Ok(())
    }
}

/// Commit index, applied index and snapshots of the group that is written to.
async fn standing(client: &rt::http::Client, host: &str, group: &Value) -> Option<(u64, u64, u64)> {
    let request = ::http::Request::get("/replicas").body(Bytes::new()).ok()?;
    let answer = client.send(host, request, DEADLINE).await.ok()?;
    let answer: Value = serde_json::from_slice(answer.body()).ok()?;
    let found = answer["groups"].as_array()?.iter().find(|found| found["group"] == *group)?;
    let number = |name: &str| found[name].as_u64();
    Some((number("commit_index")?, number("applied_index")?, number("snapshots")?))
}

/// Seconds until it had caught up, the snapshots that it took, points stored a second meanwhile.
fn once(cluster: &mut Cluster, http: &Http) -> anyhow::Result<(f64, u64, f64)> {
    let leader = cluster.wait_ready(http)?;
    let away = (1..cluster.members.len()).find(|place| *place != leader).context("no other worker")?;
    let group = serde_json::to_value(platform::partition::group_of(KEY, ours::PARTITIONS))?;
    let hosts: Vec<String> = (0..cluster.members.len())
        .filter(|place| *place != away)
        .map(|p| cluster.members[p].api.clone())
        .collect();
    let (leads, behind) = (cluster.members[leader].api.clone(), cluster.members[away].api.clone());
    let load = Arc::<Load>::default();
    http.runtime().block_on(async {
        let loading = tokio::spawn(load.clone().run(http.client(), hosts));
        while load.stored.load(Ordering::Relaxed) < BEFORE {
            anyhow::ensure!(!loading.is_finished(), "the load ended");
            tokio::time::sleep(LOOK).await;
        }
        cluster.members[away].kill();
        tokio::time::sleep(AWAY).await;
        cluster.members[away].start().context("starting it again")?;
        let (began, before) = (Instant::now(), load.stored.load(Ordering::Relaxed));
        let mut commits = VecDeque::new();
        loop {
            anyhow::ensure!(began.elapsed() < PATIENCE, "not caught up after {PATIENCE:?}");
            tokio::time::sleep(LOOK).await;
            let committed = standing(&http.client(), &leads, &group).await;
            commits.extend(committed.map(|(commit, ..)| commit));
            if commits.len() <= BACK {
                continue;
            }
            let goal = commits.pop_front().unwrap_or(u64::MAX);
            if let Some((_, applied, snapshots)) = standing(&http.client(), &behind, &group).await
                && applied >= goal
            {
                let seconds = began.elapsed().as_secs_f64();
                let stored = load.stored.load(Ordering::Relaxed) - before;
                load.stop.store(true, Ordering::Relaxed);
                return Ok((seconds, snapshots, stored as f64 / seconds));
            }
        }
    })
}
