//! What `storm` adds to the runner's command line: the load after the seeds, and commands for the real cluster.

mod abuse;
mod bench;
mod conform;
mod real;

use clap::{ArgMatches, Args, FromArgMatches, Subcommand};
use loadgen::{Bars, LoadOptions};
use seedstorm::scenario::Program;
use seedstorm_console::eprintln;
use seedstorm_runner::cli::{self as runner, Job};
use seedstorm_runner::job::JobOptions;
use std::ffi::OsString;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const EXAMPLES: &str = "\
Examples (`cargo storm` is short for `cargo run --release -p storm --features sim --`):
  cargo storm                                the main job: 100 seeds, then 200 to 10,000 requests/s
  cargo storm --seeds 200 --no-load          seeds only, with a report
  cargo storm sweep --for 30m                half an hour of seeds, without a page
  cargo storm campaign --state DIR           what failed before, then new seeds; a page over time
  cargo storm replay --seed 17 --trace --node worker-2 --from 3s --until 4s
  cargo storm explain reports/out/failures/seed-17/smallest.toml   which fault decides, and when
  cargo storm run --plan my-case.toml --real   a plan in the simulation, and on real processes
  cargo storm bench                          speed, repeatability, load, memory
  cargo storm conform --target URL           whether a cluster answers as its documents say
  cargo storm abuse --target URL             whether it survives hostile clients
  cargo storm list                           the scenarios; `list faults`, `list knobs`

Exit codes: 0 pass; 1 an invariant was violated (outranks all others); 2 wrong usage, a harness
fault, or inconclusive; 3 the load target was missed, the generator fell behind, or `bench` missed
a target.";

#[derive(Subcommand)]
enum Command {
    /// Measures speed, repeatability, load and memory against their targets.
    #[command(after_help = bench::EXAMPLES)]
    Bench(bench::Bench),
    /// Asks a running system for everything that its documents list, and compares every answer with a model.
    #[command(after_help = conform::EXAMPLES)]
    Conform(conform::Conform),
    /// Attacks a running service as hostile clients do, and says whether it survives.
    #[command(after_help = abuse::EXAMPLES)]
    Abuse(abuse::Abuse),
}

/// The load half of the main job.
#[derive(Args)]
struct Load {
    /// The load that has to be sustained, in requests a second.
    #[arg(long, default_value_t = 10_000.0)]
    rps: f64,
    /// The length of each load step.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = humantime::parse_duration)]
    duration: Duration,
    /// Leaves the load out.
    #[arg(long, conflicts_with_all = ["rps", "duration"])]
    no_load: bool,
}

/// The hidden command that is the binary `node`, for the processes of `run --real` and of benchmarks.
const NODE: &str = "node";

fn command(program: &Program) -> clap::Command {
    let node = clap::Arg::new("arguments").num_args(0..).trailing_var_arg(true).allow_hyphen_values(true);
    let node = clap::Command::new(NODE).hide(true).arg(node.value_parser(clap::value_parser!(OsString)));
    Command::augment_subcommands(Load::augment_args(runner::command_with_run_flags::<real::Flags>(program)))
        .subcommand(node)
        .about("Does the reference cluster stay correct when everything goes wrong, and how much load does it sustain?")
        .long_about(None)
        .after_help(EXAMPLES)
}

/// Whether `storm` understands a command line. Nothing is run.
///
/// # Errors
/// What is wrong, as it would be printed.
pub fn understands(arguments: impl IntoIterator<Item = OsString>) -> Result<(), String> {
    command(&scenarios::program())
        .try_get_matches_from(arguments)
        .map(drop)
        .map_err(|error| error.to_string())
}

/// Runs the command line.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let program = as_installed(scenarios::program());
    let matches = match runner::parse(command(&program), arguments) {
        Ok(matches) => matches,
        Err(code) => return code,
    };
    if let Some((NODE, node)) = matches.subcommand() {
        loadgen::end_with_parent();
        let arguments = node.get_many::<OsString>("arguments").into_iter().flatten().cloned();
        return server::cli::run(std::iter::once(OsString::from(NODE)).chain(arguments));
    }
    runner::exit_code(&program, dispatch(&program, &matches))
}

/// A binary from the archive has no checkout for `cargo storm`, so the commands that it prints name the binary itself.
fn as_installed(mut program: Program) -> Program {
    let own_path = || Some(shlex::try_quote(std::env::current_exe().ok()?.to_str()?).ok()?.into_owned());
    if !program.directory.is_dir() {
        program.alias = Some(own_path().map_or("storm", |path| path.leak()));
    }
    program
}

fn dispatch(program: &Program, matches: &ArgMatches) -> anyhow::Result<u8> {
    if let Some((seed, flags)) = runner::run_flags::<real::Flags>(matches)?.filter(|(_, flags)| flags.real) {
        return real::run(program, &seed, &flags);
    }
    match matches.subcommand() {
        None => {
            let Load { rps, duration, no_load } = Load::from_arg_matches(matches)?;
            let job = Job::from_arg_matches(matches)?.options(program)?;
            let (step_seconds, cancel) = (duration.as_secs_f64(), job.cancel.clone());
            main_job(
                job,
                (!no_load).then(|| LoadOptions { rps, step_seconds, cancel, ..LoadOptions::default() }),
            )
        }
        Some((name, _)) if Command::has_subcommand(name) => match Command::from_arg_matches(matches)? {
            Command::Bench(bench) => bench.run(),
            Command::Conform(conform) => conform.run(),
            Command::Abuse(abuse) => abuse.run(),
        },
        Some(_) => runner::dispatch(program, matches),
    }
}

/// Seeds, then load on a cluster in this process: one report with both verdicts.
pub(crate) fn main_job(job: JobOptions, load: Option<LoadOptions>) -> anyhow::Result<u8> {
    let (began, cancel) = (Instant::now(), job.cancel.clone());
    job.run(|report| {
        let Some(load) = load.filter(|_| !cancel.is_cancelled()) else { return true };
        // What the seeds have shown stays, whatever becomes of the load.
        let load = loadgen::run_embedded(load, &Bars::new());
        report.load = load.inspect_err(|error| eprintln!("error: the load run: {error}")).ok();
        report.elapsed_seconds = began.elapsed().as_secs_f64();
        report.interrupted = cancel.is_cancelled();
        report.load.is_some()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm_runner::cli::{Table, table};

    #[test]
    fn options_that_would_do_nothing_are_refused() {
        command(&scenarios::program()).debug_assert();
        let is_understood = |line: &str| understands(line.split(' ').map(OsString::from)).is_ok();
        for line in
            ["storm --no-load --rps 5", "storm run --seed 1 --html a", "storm replay a --scenario raft3d"]
        {
            assert!(!is_understood(line), "{line}");
        }
        assert!(is_understood("storm --no-load"));
    }

    #[test]
    fn the_documentation_has_the_tables_of_the_code() {
        let cluster = "nodes/docs/scenarios.md";
        for (what, page) in
            [(Table::Scenarios, cluster), (Table::Faults, "docs/faults.md"), (Table::Knobs, cluster)]
        {
            let text =
                std::fs::read_to_string(format!("{}/../../{page}", env!("CARGO_MANIFEST_DIR"))).unwrap();
            let table = table(&scenarios::program(), what);
            assert!(text.contains(&table), "{page} should contain:\n{table}");
        }
    }

    #[test]
    fn away_from_its_checkout_it_prints_commands_without_cargo() {
        let mut program = scenarios::program();
        assert_eq!(as_installed(program.clone()).alias, Some("cargo storm"));
        program.directory.push("elsewhere");
        let words = shlex::split(as_installed(program).alias.unwrap()).unwrap();
        assert_eq!(words, [std::env::current_exe().unwrap().to_str().unwrap()]);
    }
}
