//! The speed of the real cluster: processes of the binary `node`, each with its own data directory and with
//! fsync, next to three nodes of etcd on the same machine.
//!
//! Ours are 1 control node and 2 workers: 4 partitions, 3 replicas of each, the leaders spread over the two
//! workers. Runs take turns, ours and etcd's, each on a fresh cluster, and medians are compared: a machine
//! that is busy is busy for both. Each is asked where it is fastest: our workers, and etcd's leader. Ingest is measured
//! beside one VictoriaMetrics.

mod against;
mod alone;
mod backup;
mod beside;
mod catch_up;
mod cluster;
mod distri;
mod duckdb;
mod elections;
mod etcd;
mod failover;
mod http;
pub(super) mod idle;
mod ingest;
mod ours;
mod place;
mod query;
mod reads;
mod replicated;
mod requests;
mod restart;
mod simulation;
mod table;
mod victoria;
mod writes;
mod wrk;

use place::Place;
use std::path::PathBuf;
use table::Row;

/// What can be measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Figure {
    /// Metrics a second in batches of 1,000.
    Ingest,
    /// Single metrics a second.
    Writes,
    /// Time that a client which is alone waits for a write.
    Alone,
    /// Linearizable reads a second.
    Reads,
    /// Time of a query over a million points.
    Query,
    /// The p99 of writes beside queries without end, as a multiple of that without them.
    Beside,
    /// Time from `kill -9` of a leader to the next acknowledged write.
    Failover,
    /// Elections under 10,000 writes a second and 200 heavy queries.
    Elections,
    /// Time that a worker which was away for a moment takes to catch up under load.
    CatchUp,
    /// Time and memory of the start of a worker with 14 million points.
    Restart,
    /// By how much running writes are fewer while 10 million points are backed up.
    Backup,
    /// Distri's two tests on clouds of 4 and of 6 nodes: images and documents that failed.
    Distri,
    /// Processor time of a request at 10,000/s: the cluster's and the generator's.
    Requests,
    /// The simulation: simulated seconds a second on one core, and the time of 100 seeds.
    Simulation,
}

impl Figure {
    /// All of them, in the order of the table.
    pub const ALL: [Figure; 14] = [
        Figure::Ingest,
        Figure::Writes,
        Figure::Alone,
        Figure::Reads,
        Figure::Query,
        Figure::Beside,
        Figure::Failover,
        Figure::Elections,
        Figure::CatchUp,
        Figure::Restart,
        Figure::Backup,
        Figure::Distri,
        Figure::Requests,
        Figure::Simulation,
    ];

    fn measure(self, place: &Place, options: &FiguresOptions) -> anyhow::Result<Vec<Row>> {
        let row = match self {
            Figure::Ingest => ingest::measure(place, options),
            Figure::Writes => return writes::measure(place, options),
            Figure::Alone => alone::measure(place, options),
            Figure::Reads => reads::measure(place, options),
            Figure::Query => return query::measure(place),
            Figure::Beside => beside::measure(place, options),
            Figure::Failover => return failover::measure(place, options),
            Figure::Elections => elections::measure(place, options),
            Figure::CatchUp => catch_up::measure(place, options),
            Figure::Restart => return restart::measure(place, options),
            Figure::Backup => backup::measure(place, options),
            Figure::Distri => distri::measure(place),
            Figure::Requests => return requests::measure(place, options),
            Figure::Simulation => return simulation::measure(place, options),
        };
        Ok(vec![row?])
    }
}

/// How to measure.
#[derive(Clone, Debug)]
pub struct FiguresOptions {
    /// What to measure.
    pub figures: Vec<Figure>,
    /// Runs of each figure, and of etcd's; `failover` makes at least 10.
    pub rounds: usize,
    /// Seconds that a run lasts.
    pub seconds: u64,
    /// The binary `node`; without it, the one beside this program.
    pub node: Option<PathBuf>,
    /// Another binary `node`, measured in turn with it, as are `loadgen` and `storm` beside it.
    pub against: Option<PathBuf>,
    /// Directory for the data; without it, the system's temporary one.
    pub data: Option<PathBuf>,
}

/// Measures and prints; whether every bar was reached.
///
/// # Errors
/// If a figure could not be measured; the others are printed before that.
pub fn measure(options: &FiguresOptions) -> anyhow::Result<bool> {
    let place = Place::new(options)?;
    place.describe()?;
    let (mut rows, mut missing) = (Vec::new(), Vec::new());
    for figure in Figure::ALL.into_iter().filter(|figure| options.figures.contains(figure)) {
        match against::measure(figure, &place, options, options.against.as_deref()) {
            Ok(measured) => rows.extend(measured),
            Err(error) => missing.push(format!("{figure:?}: {error:#}")),
        }
    }
    table::print(&rows);
    anyhow::ensure!(missing.is_empty(), "not measured:\n{}", missing.join("\n"));
    Ok(!rows.iter().any(Row::missed))
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    match values.len() {
        0 => f64::NAN,
        count if count % 2 == 1 => values[count / 2],
        count => f64::midpoint(values[count / 2 - 1], values[count / 2]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_median_lies_in_the_middle() {
        assert!(median(Vec::new()).is_nan());
        assert_eq!(median(vec![3.0]), 3.0);
        assert_eq!(median(vec![9.0, 1.0, 5.0]), 5.0);
        assert_eq!(median(vec![1.0, 2.0, 10.0, 4.0]), 3.0);
    }
}
