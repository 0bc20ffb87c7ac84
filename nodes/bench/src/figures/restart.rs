//! Memory at the start of a worker that holds 14 million points, against what it held while it ran; the time
//! until it answers; and what it holds once the start has settled.

use super::failover::KEY;
use super::http::Http;
use super::place::Place;
use super::table::{Bar, Row};
use super::{FiguresOptions, cluster::Cluster, median, ours};
use anyhow::Context;
use bytes::Bytes;
use seedstorm_console::println;
use std::time::{Duration, Instant};

const POINTS: u64 = 14_000_000;
const BATCH: u64 = 10_000;
const BAR: f64 = 1.3;
const ANSWER_S: f64 = 5.0;
const READY_S: f64 = 2.0;
const SETTLED_MIB: f64 = 100.0;
/// For what was applied to be written, and for memory to settle.
const SETTLE: Duration = Duration::from_secs(5);
const PATIENCE: Duration = Duration::from_secs(60);

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Vec<Row>> {
    println!();
    let mut cluster = ours::start(place)?;
    let leader = cluster.wait_ready(&place.http)?;
    fill(&cluster, &place.http)?;
    std::thread::sleep(SETTLE);
    let away = (1..cluster.members.len()).find(|place| *place != leader).context("no other worker")?;
    let running = cluster.memory_kib(away, "VmRSS")? / 1024;
    let (mut ratios, mut times, mut resident) = (Vec::new(), Vec::new(), Vec::new());
    for round in 1..=options.rounds {
        cluster.members[away].kill();
        let began = Instant::now();
        cluster.members[away].start()?;
        let host = cluster.members[away].api.clone();
        while place.http.get(&host, "/readyz").is_err() {
            anyhow::ensure!(began.elapsed() < PATIENCE, "not ready after {PATIENCE:?}");
            std::thread::sleep(Duration::from_millis(20));
        }
        let seconds = began.elapsed().as_secs_f64();
        let peak = cluster.memory_kib(away, "VmHWM")? / 1024;
        std::thread::sleep(SETTLE);
        let settled = cluster.memory_kib(away, "VmRSS")? as f64 / 1024.0;
        println!(
            "restart    round {round}: {peak} MiB at most, {running} MiB before, {settled:.0} MiB settled, \
             ready after {seconds:.2} s"
        );
        ratios.push(peak as f64 / running as f64);
        times.push(seconds);
        resident.push(settled);
    }
    let slowest = times.iter().copied().fold(0.0, f64::max);
    let ratio = Row {
        peer: "etcd reads its whole keyspace's index and maps its file",
        spoiled: (slowest > ANSWER_S).then(|| format!("{slowest:.1} s until it was ready")),
        ..Row::new("memory of a restart", "x", median(ratios), Bar::LessThan(BAR))
    };
    Ok(vec![
        ratio,
        Row::new("restart, until ready", "s", median(times), Bar::LessThan(READY_S)),
        Row::new("restart, memory settled", "MiB", median(resident), Bar::LessThan(SETTLED_MIB)),
    ])
}

fn fill(cluster: &Cluster, http: &Http) -> anyhow::Result<()> {
    let metric = format!("{{\"name\":\"{KEY}\",\"value\":1.5}}");
    let body = Bytes::from(format!("{{\"metrics\":[{}]}}", vec![metric; BATCH as usize].join(",")));
    for _ in 0..POINTS / BATCH {
        http.post(&cluster.members[0].api, "/metrics", body.clone())?;
    }
    Ok(())
}
