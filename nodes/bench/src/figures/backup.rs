//! What a back-up of 10 million points costs running writes: by how much their rate is lower while back-ups are made,
//! one after the other, than without them, on the same cluster.

use super::place::Place;
use super::table::{Bar, Row};
use super::wrk::{self, Load};
use super::{FiguresOptions, median, ours, query};
use anyhow::Context;
use seedstorm_console::println;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

const BAR_PERCENT: f64 = 20.0;
const POINTS: u64 = 10_000_000;
const CONNECTIONS: usize = 64;

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Row> {
    println!();
    let cluster = ours::start(place)?;
    let targets = cluster.targets(&place.http)?;
    query::store(place, &targets[0], POINTS)?;
    let folder = place.fresh_folder("backups")?;
    let load = Load {
        script: include_str!("scripts/writes_ours.lua"),
        targets: &targets,
        connections: CONNECTIONS,
        seconds: options.seconds,
    };
    let (mut costs, mut errors) = (Vec::new(), 0);
    for round in 1..=options.rounds {
        let alone = wrk::run(place, &load)?;
        let over = AtomicBool::new(false);
        let (node, api) = (place.node.as_path(), targets[0].as_str());
        let (beside, made) = std::thread::scope(|scope| {
            let making = scope.spawn(|| back_up_until(&over, node, api, &folder));
            let beside = wrk::run(place, &load);
            over.store(true, Ordering::Relaxed);
            let made =
                making.join().map_err(|_| anyhow::anyhow!("the thread that makes back-ups panicked"))?;
            anyhow::Ok((beside?, made?))
        })?;
        let cost = 100.0 * (1.0 - beside.per_second / alone.per_second);
        println!(
            "backup     round {round}: {:.0} writes/s alone, {:.0} beside back-ups ({cost:.1} % less); each took \
             {:.1} s, {} MiB",
            alone.per_second,
            beside.per_second,
            median(made.seconds),
            made.bytes >> 20
        );
        costs.push(cost);
        errors += alone.errors + beside.errors;
    }
    Ok(Row {
        peer: "nobody publishes it",
        spoiled: (errors > 0).then(|| format!("{errors} writes failed")),
        ..Row::new("cost of a back-up", "% of writes", median(costs), Bar::AtMost(BAR_PERCENT))
    })
}

/// Back-ups that were made.
struct Made {
    seconds: Vec<f64>,
    bytes: u64,
}

/// Makes back-ups until it is over; the last one is made whole.
fn back_up_until(over: &AtomicBool, node: &Path, api: &str, folder: &Path) -> anyhow::Result<Made> {
    let mut made = Made { seconds: Vec::new(), bytes: 0 };
    let file = folder.join("points.backup");
    while !over.load(Ordering::Relaxed) {
        let began = Instant::now();
        let mut command = Command::new(node);
        command.args(["backup", "--api", api, "--out"]).arg(&file).stdin(Stdio::null());
        let output = command.output().context("starting node backup")?;
        anyhow::ensure!(output.status.success(), "node backup: {}", String::from_utf8_lossy(&output.stderr));
        made.seconds.push(began.elapsed().as_secs_f64());
        made.bytes = std::fs::metadata(&file)?.len();
        std::fs::remove_file(&file)?;
    }
    Ok(made)
}
