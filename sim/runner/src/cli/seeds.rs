//! The flags that many commands share: which seeds, under which faults, within which limits.

use clap::Args;
use seedstorm::campaign::{Limits, MIB, SweepOptions, Workers};
use seedstorm::scenario::{Choice, Program, Selection, UnknownScenario};
use seedstorm::{FaultProfile, Strategy};
use std::path::Path;
use std::str::FromStr;
use std::time::Duration;

pub(super) const SCENARIO: &str = "scenario";
const FAULTS: &str = "The faults to draw from: calm, swarm, disk, network, clock, upgrade, long, impostor, liar, \
                      hostile, rollback or ruin [default: the scenario's own]";
const FAULTS_OF_A_FILE: &str =
    "A profile in place of the file's kinds: calm, network, clock, disk, upgrade, long or swarm";
const SEEDS: &str = "The number of seeds [default: 100]";
const SEEDS_OF_A_FILE: &str = "The number of seeds [default: 100; a campaign on a flow runs its sweep]";
const MINUTE: Duration = Duration::from_secs(60);
const WALL: &str = "The wall time after which a seed is given up [default: 1m]";
const WALL_OF_A_FILE: &str =
    "The wall time after which a seed is given up [default: a CPU time that fits the boot]";
const MEMORY: &str = "The memory, in MiB, that a seed's process may hold before it is killed [default: 1024]";
const MEMORY_OF_A_FILE: &str =
    "The memory, in MiB, that a seed's process may hold before it is killed [default: half of the host's]";

#[derive(Args)]
pub(super) struct Seeds<const FILE: bool> {
    #[arg(help = if FILE { SEEDS_OF_A_FILE } else { SEEDS })]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: Option<u64>,
    /// The seed to begin with; the others follow it.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    /// Seeds at a time, each in a process of its own [default: one for each processor].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    #[command(flatten)]
    wall: WallLimit<FILE>,
    #[arg(help = if FILE { MEMORY_OF_A_FILE } else { MEMORY })]
    #[arg(long, value_name = "MIB", value_parser = clap::value_parser!(u64).range(32..=1 << 30))]
    seed_memory_limit_mib: Option<u64>,
    #[command(flatten)]
    pub(super) which: Which<FILE>,
}

#[derive(Args)]
pub(super) struct WallLimit<const FILE: bool> {
    #[arg(help = if FILE { WALL_OF_A_FILE } else { WALL })]
    #[arg(long, value_name = "TIME")]
    seed_wall_limit: Option<humantime::Duration>,
}

impl<const FILE: bool> WallLimit<FILE> {
    pub(super) fn limit(&self) -> Duration {
        self.seed_wall_limit.map_or(if FILE { Limits::default().wall } else { MINUTE }, Duration::from)
    }
}

// Which scenario, and which faults. A doc comment would become the help of the commands.
#[derive(Args)]
pub(super) struct Which<const FILE: bool> {
    // `super::scenario_flag` adds help and parser, which depend on the program.
    #[arg(id = SCENARIO, long = SCENARIO, value_name = "NAME", hide = FILE)]
    scenario: Option<String>,
    #[arg(help = if FILE { FAULTS_OF_A_FILE } else { FAULTS })]
    #[arg(long, value_name = "PROFILE", value_parser = FaultProfile::from_str)]
    faults: Option<FaultProfile>,
    /// How plans are chosen: random, swarm or guided.
    #[arg(long, default_value_t, value_parser = Strategy::from_str)]
    pub(super) strategy: Strategy,
}

impl<const FILE: bool> Which<FILE> {
    pub(super) fn select(&self, program: &Program) -> Result<Selection, UnknownScenario> {
        program.select(self.scenario.as_deref(), Choice { faults: self.faults, strategy: self.strategy })
    }
}

impl<const FILE: bool> Seeds<FILE> {
    /// Failing seeds leave their files below `out`, if there is one.
    pub(super) fn options(
        &self,
        program: &Program,
        out: Option<&Path>,
    ) -> Result<SweepOptions, UnknownScenario> {
        Ok(self.options_of(self.which.select(program)?, out))
    }

    pub(super) fn are_counted(&self) -> bool {
        self.seeds.is_some()
    }

    pub(super) fn options_of(&self, scenario: Selection, out: Option<&Path>) -> SweepOptions {
        let memory_bytes = self.seed_memory_limit_mib.map_or(Limits::default().memory_bytes, |mib| mib * MIB);
        let limits = Limits { wall: self.wall.limit(), memory_bytes };
        let usual = SweepOptions::new(scenario);
        SweepOptions {
            first_seed: self.first_seed,
            seeds: self.seeds.unwrap_or(usual.seeds),
            jobs: self.jobs.map_or(usual.jobs, usize::from),
            workers: Workers::here(limits),
            artifacts: out.map(|out| out.join("failures")),
            ..usual
        }
    }
}

/// `2/7` as (2, 7).
pub(super) fn shard(text: &str) -> Result<(usize, usize), String> {
    let parts = text.split_once('/').and_then(|(one, all)| Some((one.parse().ok()?, all.parse().ok()?)));
    let parts = parts.filter(|(one, all)| (1..=*all).contains(one));
    parts.ok_or_else(|| "expected a part and the number of parts: 2/7 is the second of seven".to_owned())
}
