//! `storm bench`.

use ::bench::figures::{Figure, FiguresOptions, measure};
use ::bench::{BenchOptions, Score};
use anyhow::Context;
use clap::Args;
use scenarios::scenario::Scenario;
use seedstorm::campaign::SweepOptions;
use std::path::PathBuf;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo storm bench                                   speed, repeatability, load, memory
  cargo storm bench --no-real --determinism 0         the simulation's speed only
  cargo build --release --features sim --bin node     needed once for the figures, and wrk on PATH
  cargo storm bench --figures                         all figures of the real cluster
  cargo storm bench --figures writes,reads --rounds 5 --seconds 10
  cargo storm bench --figures failover --rounds 20    20 kills
  cargo storm bench --figures ingest --data /var/tmp  data on another disk
  cargo storm bench --figures --against ./old/node    in turn with another binary `node`

The cluster and its rivals run in turns: etcd, and VictoriaMetrics for ingest. The table shows medians.
What is not on PATH is left out.

Exit codes: 0 all was reached; 1 a seed did not repeat; 2 wrong usage, or something could not be
started; 3 a figure was missed.";

#[derive(Args)]
pub(super) struct Bench {
    /// Seeds for the speed of the simulation.
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Seeds that are run twice and compared; 0 leaves this out.
    #[arg(long, default_value_t = 100)]
    determinism: u64,
    /// Leaves out the real cluster: load and idle memory.
    #[arg(long)]
    no_real: bool,
    /// Measures only these figures of a real cluster of processes; all of them without a list.
    #[arg(long, value_delimiter = ',', num_args = 0.., conflicts_with_all = ["seeds", "determinism", "no_real"])]
    figures: Option<Vec<Figure>>,
    /// Runs of each figure, in turn with its rival's; failover makes at least 10.
    #[arg(long, requires = "figures", default_value_t = 3, value_parser = clap::value_parser!(u16).range(1..=1000))]
    rounds: u16,
    /// Seconds that a run under load lasts; those of beside and elections last 10 at least.
    #[arg(long, requires = "figures", default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=3600))]
    seconds: u16,
    /// The binary `node`. Without it: the one beside this program.
    #[arg(long, requires = "figures")]
    node: Option<PathBuf>,
    /// Another binary `node`, an older one for instance: each run is followed by the same with it.
    #[arg(long, requires = "figures")]
    against: Option<PathBuf>,
    /// The directory for the data, which is removed at the end. Without it: the system's temporary one.
    #[arg(long, requires = "figures")]
    data: Option<PathBuf>,
}

impl Bench {
    pub(super) fn run(self) -> anyhow::Result<u8> {
        if let Some(figures) = self.figures {
            let options = FiguresOptions {
                figures: if figures.is_empty() { Figure::ALL.to_vec() } else { figures },
                rounds: usize::from(self.rounds),
                seconds: u64::from(self.seconds),
                node: self.node,
                against: self.against,
                data: self.data,
            };
            return Ok(if measure(&options)? { 0 } else { 3 });
        }
        let scenario = Scenario::named("storm").context("the scenario `storm` is gone")?;
        let sweep = SweepOptions::new(scenario.into()).with_scenario(scenario);
        let Bench { seeds, determinism, no_real, .. } = self;
        Ok(match ::bench::bench(&BenchOptions { seeds, determinism, real: !no_real, sweep })? {
            Score { repeats: false, .. } => 1,
            Score { reached: false, .. } => 3,
            _ => 0,
        })
    }
}
