//! A benchmark that wrk measures, for the cluster and for another system in turn.

use super::cluster::Cluster;
use super::place::Place;
use super::table::{self, Rival};
use super::wrk::{Load, Round, run};
use super::{FiguresOptions, median, ours};
use seedstorm_console::println;

/// Seconds of the same load before each run.
const WARM_UP: u64 = 2;

/// The same work for both, each in its own words.
pub(super) struct Work {
    pub name: &'static str,
    pub connections: usize,
    /// Metrics in a request.
    pub each: f64,
    pub ours: &'static str,
    /// Fills a new cluster before the load comes.
    pub fill: Option<&'static str>,
    pub rival: Option<Rivalry>,
    /// Looks whether ours holds what was acknowledged.
    pub check: fn(&Place, &Cluster, Round) -> anyhow::Result<()>,
}

/// The same of another system.
pub(super) struct Rivalry {
    pub name: &'static str,
    /// `None` where there is no such program.
    pub start: fn(&Place) -> anyhow::Result<Option<Cluster>>,
    pub script: &'static str,
    pub fill: Option<&'static str>,
}

/// Medians of the runs: work a second, and the answers' times.
pub(super) struct Medians {
    pub ours: f64,
    pub rival: Option<Rival>,
    pub ours_p50_ms: f64,
    pub rival_p50_ms: Option<Rival>,
    pub ours_p99_ms: f64,
    pub rival_p99_ms: Option<Rival>,
    /// Context switches of our nodes for a good answer.
    pub ours_switches: f64,
    pub spoiled: Option<String>,
}

pub(super) fn measure(place: &Place, options: &FiguresOptions, work: &Work) -> anyhow::Result<Medians> {
    println!();
    let (mut of_ours, mut of_rival, mut errors) = (Vec::new(), Vec::new(), 0);
    let mut switches = Vec::new();
    for round in 1..=options.rounds {
        let cluster = ours::start(place)?;
        let (found, switched) = under_load(place, options, work, &cluster, work.fill, work.ours)?;
        (work.check)(place, &cluster, found)?;
        drop(cluster);
        say(work, round, "ours", found);
        errors += found.errors;
        of_ours.push(found);
        switches.push(switched);
        if let Some(rival) = &work.rival
            && let Some(cluster) = (rival.start)(place)?
        {
            let (found, _) = under_load(place, options, work, &cluster, rival.fill, rival.script)?;
            say(work, round, rival.name, found);
            of_rival.push(found);
        }
    }
    let middle = |rounds: &[Round], of: fn(&Round) -> f64| median(rounds.iter().map(of).collect());
    let speed = |rounds: &[Round]| middle(rounds, |round| round.per_second) * work.each;
    let p50_ms = |rounds: &[Round]| middle(rounds, |round| round.p50_ms);
    let p99_ms = |rounds: &[Round]| middle(rounds, |round| round.p99_ms);
    let beside = |of: &dyn Fn(&[Round]) -> f64| {
        let rival = work.rival.as_ref().filter(|_| !of_rival.is_empty())?;
        Some(Rival { name: rival.name, figure: of(&of_rival) })
    };
    Ok(Medians {
        ours: speed(&of_ours),
        rival: beside(&speed),
        ours_p50_ms: p50_ms(&of_ours),
        rival_p50_ms: beside(&p50_ms),
        ours_p99_ms: p99_ms(&of_ours),
        rival_p99_ms: beside(&p99_ms),
        ours_switches: median(switches),
        spoiled: (errors > 0).then(|| format!("{errors} requests to ours failed")),
    })
}

/// Fills, warms up, measures; also gives the context switches for a good answer.
fn under_load(
    place: &Place,
    options: &FiguresOptions,
    work: &Work,
    cluster: &Cluster,
    fill: Option<&str>,
    script: &str,
) -> anyhow::Result<(Round, f64)> {
    let targets = cluster.targets(&place.http)?;
    let load = |script, seconds| Load { script, targets: &targets, connections: work.connections, seconds };
    if let Some(fill) = fill {
        run(place, &load(fill, WARM_UP))?;
    }
    run(place, &load(script, WARM_UP))?;
    let before = cluster.switches();
    let found = run(place, &load(script, options.seconds))?;
    let switches = cluster.switches().zip(before).and_then(|(after, before)| after.checked_sub(before));
    Ok((found, switches.map_or(f64::NAN, |switches| switches as f64 / found.good as f64)))
}

fn say(work: &Work, round: usize, who: &str, found: Round) {
    println!(
        "{:<10} round {round} {who}: {:>9}/s, p50 {:.2} ms, p99 {:.2} ms, {} errors",
        work.name,
        table::number(found.per_second * work.each),
        found.p50_ms,
        found.p99_ms,
        found.errors
    );
}
