//! Processor time of a request at 10,000/s: the cluster's and the generator's, both as `loadgen` counts them.

use super::place::Place;
use super::table::{Bar, Peer, Row};
use super::{FiguresOptions, median};
use anyhow::Context;
use reports::model::{LoadStep, Validity};
use seedstorm_console::println;
use serde::Deserialize;
use std::path::Path;
use std::process::{Command, Stdio};

pub(super) const RPS: f64 = 10_000.0;
/// Processors that cluster and generator may keep busy together: of two, 0.8 stay idle.
const BUSY: f64 = 1.2;

/// The part of a load report that is read here, as `loadgen` of every version writes it.
#[derive(Deserialize)]
struct Written {
    load: Option<Load>,
}

#[derive(Deserialize)]
struct Load {
    steps: Vec<LoadStep>,
}

pub(super) fn measure(place: &Place, options: &FiguresOptions) -> anyhow::Result<Vec<Row>> {
    println!();
    let program = place.beside("loadgen")?;
    let (mut cluster, mut generator, mut busy, mut spoiled) = (Vec::new(), Vec::new(), Vec::new(), None);
    for round in 1..=options.rounds {
        let step = drive(&program, &place.fresh_folder("load")?, options.seconds, &[])?;
        let each = |cpus: f64| cpus * 1e6 * step.duration_seconds / step.sent.max(1) as f64;
        let cluster_cpus = step.cluster_cpus.context("processor use is not known on this system")?;
        let of_cluster = each(cluster_cpus);
        let of_generator = each(step.client_cpus);
        println!(
            "requests   round {round}: cluster {of_cluster:.1} us, generator {of_generator:.1} us a request; \
             p50 {:.2} ms, p99 {:.2} ms",
            step.intended.p50_us as f64 / 1000.0,
            step.intended.p99_us as f64 / 1000.0
        );
        cluster.push(of_cluster);
        generator.push(of_generator);
        busy.push(cluster_cpus + step.client_cpus);
        spoiled = spoiled.or_else(|| complaint(&step));
    }
    let row = |name, ours, most| Row {
        spoiled: spoiled.clone(),
        ..Row::new(name, "us", median(ours), Bar::AtMostTimes(most, Peer::Other))
    };
    let busy = Row::new("CPUs busy at 10,000/s", "processors", median(busy), Bar::AtMost(BUSY));
    Ok(vec![
        row("CPU a request, cluster", cluster, 0.5),
        row("CPU a request, generator", generator, 0.3),
        Row { spoiled: spoiled.clone(), ..busy },
    ])
}

/// One step of this `loadgen` against these addresses; without any, against a cluster in its own process.
pub(super) fn drive(
    program: &Path,
    folder: &Path,
    seconds: u64,
    apis: &[String],
) -> anyhow::Result<LoadStep> {
    let file = folder.join("load.json");
    let mut load = Command::new(program);
    load.args(["--once", "--quiet", "--rps", &RPS.to_string()])
        .args(["--duration", &format!("{seconds}s")])
        .args(apis.iter().map(|api| format!("--target=http://{api}")))
        .arg("--json")
        .arg(&file)
        .stdout(Stdio::null());
    let status = load.status().with_context(|| format!("running {}", program.display()))?;
    let text = std::fs::read(&file).with_context(|| format!("loadgen ended with {status}"))?;
    let written: Written = serde_json::from_slice(&text).context("a report that cannot be read")?;
    written.load.and_then(|mut load| load.steps.pop()).context("a report without a step")
}

/// Why the step's figures are worth nothing, if they are.
fn complaint(step: &LoadStep) -> Option<String> {
    match &step.validity {
        Validity::Invalid(reason) => Some(reason.clone()),
        Validity::Valid => step.missed.clone().filter(|_| !step.carried),
    }
}
