//! The command line of `storm`: what can be asked for. What is said about a single run is in `one`.

mod abuse;
mod campaign;
mod conform;
mod debug;
mod explain;
mod figures;
mod judge;
mod list;
mod logs;
mod merge;
mod mutants;
mod one;
mod real;
mod seeds;
mod shrink;
mod sweep;

use crate::bench;
use crate::build_info;
use crate::campaign::sweep::SweepOptions;
use crate::diagnosis::determinism::{self, Checked};
use crate::job::{self, JobOptions};
use crate::scenario::Scenario;
use anyhow::Context;
use clap::{Args, Parser, Subcommand};
use list::List;
use loadgen::{CancelToken, LoadOptions};
use one::{run_replay, run_seed};
use seeds::{Seeds, WallLimit, Which, sweep_options};
use seedstorm::Strategy;
use seedstorm::campaign::{Limits, MIB};
use server::{eprintln, print, println};
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use sweep::Sweep;

const EXAMPLES: &str = "\
Examples (cargo storm … is short for cargo run --release -p storm --features sim -- …):
  cargo storm                                the main job: 100 seeds, then 200 to 10,000 requests/s
  cargo storm --seeds 1000                   more seeds
  cargo storm --seeds 200 --no-load          seeds only, with a report
  cargo storm sweep --seeds 200              seeds only, without a page
  cargo storm sweep --for 30m                half an hour of seeds
  cargo storm sweep --faults disk            only faults of disks; `sweep --help` lists the others
  cargo storm sweep --strategy guided --for 1h   varies the plans that led to rare states
  cargo storm sweep --shard 2/8 --seeds 9999 one machine's part; `merge --help` puts all together
  cargo storm campaign --state DIR           what failed before, then new seeds; a page over time
  cargo storm --no-load --baseline old.json  the summary says what changed since that report.json
  cargo storm run --seed 17                  one seed
  cargo storm replay --seed 17 --trace --node worker-2 --from 3s --until 4s
  cargo storm replay reports/out/failures/seed-17/case.toml
  cargo storm shrink reports/out/failures/seed-17/case.toml   the smallest plan that fails alike
  cargo storm explain reports/out/failures/seed-17/smallest.toml   which fault decides, and when
  cargo storm debug --seed 17 --at 3.5s      stops there, and shows how everything is
  cargo storm plan --seed 17 > my-case.toml  a plan to edit, and
  cargo storm run --plan my-case.toml        to run; --real does the same to real processes as well
  cargo storm check-determinism --seeds 20   one seed, one history
  cargo storm bench                          speed, repeatability, load, memory
  cargo storm bench --figures                the cluster's speed, beside etcd and VictoriaMetrics
  cargo storm mutants                        which known bugs the simulation finds, and how soon
  cargo storm conform --target URL           whether a cluster answers as its documents say
  cargo storm abuse --target URL             whether it withstands hostile clients
  cargo storm judge history.edn              whether a history of Jepsen is linearizable
  cargo storm list                           the scenarios; `list faults`, `list knobs`

Exit codes: 0 held; 1 a law was violated (before all others); 2 wrong usage, a fault of the harness, or
nothing was shown; 3 load target missed, INVALID because of the generator, or a figure of `bench` missed.";

/// Does the cluster stay correct when everything goes wrong, and how much load does it carry?
#[derive(Parser)]
#[command(name = "storm", version, after_help = EXAMPLES)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,
    #[command(flatten)]
    job: Job,
}

#[derive(Subcommand)]
enum Command {
    /// Runs many seeds and reports.
    #[command(after_help = EXAMPLES)]
    Sweep(Sweep),
    /// Remembers what failed, goes on with new seeds, and shares them out among machines.
    #[command(after_help = campaign::EXAMPLES)]
    Campaign(campaign::Campaign),
    /// Makes one report out of those of a campaign's shards.
    #[command(after_help = merge::EXAMPLES)]
    Merge(merge::Merge),
    /// Runs one seed.
    #[command(after_help = EXAMPLES)]
    Run(RunSeed),
    /// Runs a seed or a case file again, with logs in simulated time on request.
    #[command(after_help = EXAMPLES)]
    Replay(Replay),
    /// Looks for the smallest plan that fails as a case file does.
    #[command(after_help = shrink::EXAMPLES)]
    Shrink(shrink::ShrinkCase),
    /// Says why a case file fails: which fault decides, when it is too late, and what is seen only then.
    #[command(after_help = explain::EXAMPLES)]
    Explain(explain::ExplainCase),
    /// Stops a run at an event, shows the state of all machines, and goes on step by step.
    #[command(after_help = debug::EXAMPLES)]
    Debug(debug::DebugRun),
    /// Prints the plan of a seed as TOML, to be edited and replayed.
    #[command(after_help = EXAMPLES)]
    Plan(PlanOf),
    /// Runs seeds twice, in a sweep and in fresh processes, and compares every event.
    #[command(after_help = EXAMPLES)]
    CheckDeterminism(Determinism),
    /// Measures what this project promises: speed, repeatability, load, memory.
    #[command(after_help = figures::EXAMPLES)]
    Bench {
        /// Seeds for the speed of the simulation.
        #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
        seeds: u64,
        /// Seeds that are run twice and compared; 0 leaves this out.
        #[arg(long, default_value_t = 100)]
        determinism: u64,
        /// Leaves out the real cluster: load and idle memory.
        #[arg(long)]
        no_real: bool,
        #[command(flatten)]
        figures: figures::Figures,
    },
    /// Runs a node; the same as the binary `node`.
    #[command(hide = true)]
    Node {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        arguments: Vec<OsString>,
    },
    /// Puts known bugs back, one at a time, and says which are found, and how soon.
    #[command(after_help = mutants::EXAMPLES)]
    Mutants(mutants::Mutants),
    /// Asks a running system for everything that its documents list, and compares every answer with a model.
    #[command(after_help = conform::EXAMPLES)]
    Conform(conform::Conform),
    /// Attacks a running service as hostile clients do, and says whether it withstands that.
    #[command(after_help = abuse::EXAMPLES)]
    Abuse(abuse::Abuse),
    /// Judges whether a history of Jepsen, or one like it, is linearizable.
    #[command(after_help = judge::EXAMPLES)]
    Judge(judge::JudgeFile),
    /// Lists the scenarios, the kinds of faults, or the knobs of a plan.
    #[command(after_help = EXAMPLES)]
    List(List),
    /// Runs seeds that a campaign hands over; see `storm::campaign`.
    #[command(hide = true)]
    Worker,
    /// Prints what must be equal in every run of a seed.
    #[command(hide = true)]
    Fingerprint {
        #[arg(long)]
        seed: u64,
        #[command(flatten)]
        which: Which,
        #[arg(long)]
        events: Option<PathBuf>,
    },
}

#[derive(Args)]
struct Job {
    #[command(flatten)]
    seeds: Seeds,
    /// Load that has to be carried, in requests a second.
    #[arg(long, default_value_t = 10_000.0)]
    rps: f64,
    /// Length of each load step.
    #[arg(long, default_value = "10s", value_parser = humantime::parse_duration)]
    duration: Duration,
    /// Leaves the load out.
    #[arg(long, conflicts_with_all = ["rps", "duration"])]
    no_load: bool,
    /// Leaves failures as they are, instead of looking for smaller ones for a minute at most.
    #[arg(long)]
    no_shrink: bool,
    /// Folder for the report.
    #[arg(long, default_value = "reports/out")]
    out: PathBuf,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long)]
    baseline: Option<PathBuf>,
    /// The mutants.json of `storm mutants`: the summary shows its detection score.
    #[arg(long, value_name = "FILE")]
    score: Option<PathBuf>,
}

#[derive(Args)]
struct RunSeed {
    /// The seed; its plan is drawn from it.
    #[arg(long, required_unless_present = "plan")]
    seed: Option<u64>,
    /// A plan as `storm plan` prints it.
    #[arg(long, conflicts_with_all = ["seed", "scenario", "faults", "strategy"])]
    plan: Option<PathBuf>,
    /// Brings its faults about in real processes under load as well, and compares what they cost.
    #[arg(long)]
    real: bool,
    /// The page that shows both side by side [default: reports/out/side-by-side.html].
    #[arg(long, value_name = "FILE", requires = "real")]
    html: Option<PathBuf>,
    #[command(flatten)]
    wall: WallLimit,
    #[command(flatten)]
    which: Which,
}

#[derive(Args)]
struct PlanOf {
    /// Seed whose plan is printed.
    #[arg(long)]
    seed: u64,
    #[command(flatten)]
    which: Which,
}

#[derive(Args)]
struct Replay {
    /// A case file.
    #[arg(conflicts_with_all = ["seed", "scenario", "faults", "strategy"], required_unless_present = "seed")]
    file: Option<PathBuf>,
    /// Seed to run again, with the plan that it draws.
    #[arg(long)]
    seed: Option<u64>,
    #[command(flatten)]
    which: Which,
    /// Commit that the failure was found at; another one warns.
    #[arg(long)]
    commit: Option<String>,
    /// The failure was found with uncommitted changes.
    #[arg(long)]
    dirty: bool,
    /// Build profile that the failure was found with; another one warns.
    #[arg(long)]
    profile: Option<String>,
    #[command(flatten)]
    wall: WallLimit,
    /// Saves plan, history and every event in this folder.
    #[arg(long)]
    save: Option<PathBuf>,
    #[command(flatten)]
    trace: Trace,
}

#[derive(Args, Clone)]
pub(crate) struct Trace {
    /// Prints the nodes' logs in simulated time.
    #[arg(long)]
    trace: bool,
    /// Only of this node, for example worker-2.
    #[arg(long, requires = "trace")]
    node: Option<String>,
    /// Only from this simulated time on, for example 3s.
    #[arg(long, requires = "trace", value_parser = humantime::parse_duration)]
    from: Option<Duration>,
    /// Only until this simulated time.
    #[arg(long, requires = "trace", value_parser = humantime::parse_duration)]
    until: Option<Duration>,
}

#[derive(Args)]
struct Determinism {
    #[command(flatten)]
    seeds: Seeds,
}

/// Whether `storm` understands a command line; if not, why. Nothing is run.
///
/// # Errors
/// What is wrong, as it would be printed.
pub fn understands(arguments: impl IntoIterator<Item = OsString>) -> Result<(), String> {
    Cli::try_parse_from(arguments).map(|_| ()).map_err(|error| error.to_string())
}

/// Runs the command line.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let cli = match Cli::try_parse_from(arguments) {
        Ok(cli) => cli,
        Err(error) => {
            // Nowhere is left to say that the terminal is gone.
            let _ = error.print();
            return ExitCode::from(if error.use_stderr() { 2 } else { 0 });
        }
    };
    let result = match cli.command {
        None => main_job(cli.job),
        Some(Command::Sweep(sweep)) => sweep.run(),
        Some(Command::Campaign(campaign)) => campaign.run(),
        Some(Command::Merge(merge)) => merge.run(),
        Some(Command::Run(seed)) => run_seed(&seed),
        Some(Command::Replay(replay)) => run_replay(replay),
        Some(Command::Shrink(case)) => case.run(),
        Some(Command::Explain(case)) => case.run(),
        Some(Command::Debug(debug)) => debug.run(),
        Some(Command::Plan(seed)) => {
            print!("{}", seed.which.scenario().plan(seed.seed).to_toml());
            Ok(ExitCode::SUCCESS)
        }
        Some(Command::CheckDeterminism(check)) => check_determinism(&check),
        Some(Command::Bench { figures, .. }) if figures.asked() => figures.run(),
        Some(Command::Bench { seeds, determinism, no_real, .. }) => run_bench(seeds, determinism, !no_real),
        Some(Command::Node { arguments }) => {
            // It may be one of `run --real`.
            loadgen::end_with_parent();
            Ok(server::cli::run(std::iter::once(OsString::from("node")).chain(arguments)))
        }
        Some(Command::Mutants(mutants)) => mutants.run(),
        Some(Command::Conform(conform)) => conform.run(),
        Some(Command::Abuse(abuse)) => abuse.run(),
        Some(Command::Judge(file)) => file.run(),
        Some(Command::List(list)) => {
            print!("{}", list.text());
            Ok(ExitCode::SUCCESS)
        }
        Some(Command::Worker) => {
            let input = std::io::BufReader::new(std::io::stdin());
            crate::campaign::serve(input, std::io::stdout()).map(|()| ExitCode::SUCCESS).map_err(Into::into)
        }
        Some(Command::Fingerprint { seed, which, events }) => {
            determinism::print_fingerprint(which.scenario(), seed, events.as_deref())
                .map(|()| ExitCode::SUCCESS)
        }
    };
    result.unwrap_or_else(|error| {
        eprintln!("error: {}\nSee `storm --help` for examples.", server::cli::explain(&error));
        ExitCode::from(2)
    })
}

fn main_job(job: Job) -> anyhow::Result<ExitCode> {
    let baseline = job.baseline.as_deref().map(job::read).transpose()?;
    let score = job.score.as_deref().map(job::read_score).transpose()?;
    let cancel = CancelToken::on_ctrl_c();
    let load = LoadOptions {
        rps: job.rps,
        step_seconds: job.duration.as_secs_f64(),
        cancel: cancel.clone(),
        ..LoadOptions::default()
    };
    let sweep = sweep_options(&job.seeds, &job.out, build_info::current());
    let load = (!job.no_load).then_some(load);
    job::run(JobOptions { sweep, shrink: !job.no_shrink, load, out: job.out, baseline, score, cancel })
}

fn run_bench(seeds: u64, determinism: u64, real: bool) -> anyhow::Result<ExitCode> {
    let scenario = Scenario::named("storm").context("the scenario `storm` is gone")?;
    let which = Which { scenario, faults: None, strategy: Strategy::Swarm };
    let Limits { wall, memory_bytes } = Limits::default();
    let all = Seeds {
        seeds: determinism.max(1),
        first_seed: 0,
        jobs: None,
        wall: WallLimit { seed_wall_limit: wall.into() },
        seed_memory_limit_mib: memory_bytes / MIB,
        which,
    };
    let sweep = SweepOptions {
        artifacts: None,
        ..sweep_options(&all, std::path::Path::new("."), build_info::current())
    };
    let score = bench::bench(&bench::BenchOptions { seeds, determinism, real, sweep })?;
    Ok(ExitCode::from(match score {
        bench::Score { repeats: false, .. } => 1,
        bench::Score { reached: false, .. } => 3,
        _ => 0,
    }))
}

fn check_determinism(check: &Determinism) -> anyhow::Result<ExitCode> {
    anyhow::ensure!(
        check.seeds.which.strategy != Strategy::Guided,
        "only plans that their seeds draw are checked: leave out --strategy guided"
    );
    let options = SweepOptions {
        artifacts: None,
        ..sweep_options(&check.seeds, std::path::Path::new("."), build_info::current())
    };
    let bar = job::bar(options.seeds);
    let Checked { differences, unknown } = determinism::check(&options, || bar.inc(1));
    bar.finish_and_clear();
    for difference in &differences {
        println!("seed {} is not deterministic: {}", difference.seed, difference.first);
    }
    unknown.iter().for_each(|reason| println!("{reason}"));
    let compared = options.seeds.saturating_sub(unknown.len() as u64);
    println!("{compared} seeds run twice, {} differences", differences.len());
    Ok(ExitCode::from(match (differences.is_empty(), unknown.is_empty()) {
        (false, _) => 1,
        (true, false) => 2,
        (true, true) => 0,
    }))
}

impl Trace {
    pub(crate) fn node(&self) -> Option<&str> {
        self.node.as_deref()
    }

    pub(crate) fn window_ns(&self) -> std::ops::RangeInclusive<u64> {
        let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        self.from.map_or(0, nanos)..=self.until.map_or(u64::MAX, nanos)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_that_would_do_nothing_are_refused() {
        let is_understood = |line: &str| understands(line.split(' ').map(OsString::from)).is_ok();
        for line in [
            "storm replay a.toml --scenario raft3d",
            "storm debug a.toml --at 1 --faults disk",
            "storm --no-load --rps 5",
            "storm campaign --state a --range 5",
            "storm campaign --queue a --work --strategy random",
        ] {
            assert!(!is_understood(line), "{line}");
        }
        for line in ["storm replay a.toml", "storm --no-load", "storm campaign --queue a --work --jobs 1"] {
            assert!(is_understood(line), "{line}");
        }
    }
}
