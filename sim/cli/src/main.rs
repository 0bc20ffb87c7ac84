//! The `seedstorm` command: everything that works without compiling the system under test.
//!
//! | subcommand | implemented in |
//! |---|---|
//! | `init` | [`init`]; its example runs `example_server` |
//! | `test`, `replay`, `shrink` and their kin | [`system`], on `seedstorm_runner::cli` |
//! | `exec` | [`exec`] |
//! | `load` | [`load`], on `seedstorm_load::cli` and `seedstorm_system::real` |
//! | `scenario` | `seedstorm_load::cli` |
//! | `check` | `seedstorm_runner::check` |
//! | `merge` | [`merge`], which chooses between the runner and the load engine |
//! | `docs` | [`docs`] |
//! | `doctor` | [`doctor`] |
//! | `completions` | [`completions`] |

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]

mod answer;
#[cfg(stock_programs)]
mod child;
mod completions;
mod docs;
mod doctor;
#[cfg(stock_programs)]
mod example_server;
mod exec;
mod groups;
mod init;
mod load;
mod merge;
mod system;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use completions::CompletionsCommand;
use doctor::DoctorCommand;
use exec::ExecCommand;
use seedstorm_console::{eprintln, error_line};
use seedstorm_load::cli::ScenarioCommand;
use seedstorm_runner::check::{self, CheckCommand};
use seedstorm_runner::merge::MergeCommand;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Exit code of a command that reached no verdict. clap uses the same one for wrong usage.
const ERROR: u8 = 2;

/// Follows the panic's own words.
const PANICKED: &str = "harness fault: Seedstorm itself has panicked, which says nothing about your system";

const EXAMPLES: &str = "\
Examples:
  seedstorm init --demo && seedstorm test           finds two bugs in a small web application
  seedstorm init                                    describes your Compose stack
  seedstorm record                                  serves it, while you click through it
  seedstorm test --for 10m                          finds the bugs in that visit
  seedstorm docs skill                              the same, for a coding agent
  seedstorm load http://127.0.0.1:8080/ --rps 500   500 requests/s against your service
  seedstorm exec --seed 7 -- python3 race.py        any Linux program, the same run every time
  seedstorm test --help                             a command's options and examples

Exit codes: 0 PASS; 1 FAIL, a violation was found; 2 wrong usage, an error, or no verdict;
3 a load test missed its target.";

/// Finds races, lost writes and half-done requests by deterministic simulation, and runs load tests
#[derive(Parser)]
#[command(name = "seedstorm", bin_name = "seedstorm", version, after_help = EXAMPLES)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Write a seedstorm.toml that describes your system
    #[command(after_help = init::EXAMPLES)]
    Init(init::InitCommand),
    #[command(flatten)]
    System(Box<system::SystemCommand>),
    /// Serve the example of `init`
    #[cfg(stock_programs)]
    #[command(hide = true)]
    ExampleServer(example_server::ExampleServer),
    /// Run an unmodified program on a simulated machine, deterministically
    #[command(after_help = exec::EXAMPLES)]
    Exec(Box<ExecCommand>),
    /// Put load and faults on a URL, or on the real programs of a seedstorm.toml
    #[command(after_help = load::examples())]
    Load(Box<load::Load>),
    /// Preview a load scenario, or draft one from OpenAPI, curl, Postman or HAR
    #[command(after_help = seedstorm_load::scenario_examples!("seedstorm"))]
    Scenario(Box<ScenarioCommand>),
    /// Check a Jepsen history: registers, transactions, sets, queues and more
    #[command(after_help = check::examples("seedstorm check"), alias = "judge")]
    Check(CheckCommand),
    /// Merge the shards of a campaign or a load test into one report
    #[command(after_help = merge::EXAMPLES)]
    Merge(MergeCommand),
    /// Print the manual, or search it
    #[command(after_help = docs::EXAMPLES)]
    Docs(docs::DocsCommand),
    /// Show what this host can and cannot do, and how to fix it
    #[command(after_help = doctor::EXAMPLES)]
    Doctor(DoctorCommand),
    /// Make a machine of namespaces, for `doctor`
    #[command(name = doctor::namespaces::TRIAL, hide = true)]
    TryNamespaces,
    /// Print a completion script for a shell
    #[command(after_help = completions::EXAMPLES)]
    Completions(CompletionsCommand),
}

fn run(command: Command) -> anyhow::Result<u8> {
    match command {
        Command::System(command) => command.run(),
        Command::Init(command) => command.run(),
        #[cfg(stock_programs)]
        Command::ExampleServer(server) => server.run(),
        Command::Exec(command) => command.run(),
        Command::Load(command) => command.run(),
        Command::Scenario(command) => command.run("seedstorm load"),
        Command::Check(command) => command.run(),
        Command::Merge(command) => merge::run(&command),
        Command::Docs(command) => command.run(),
        Command::Doctor(command) => command.run(),
        Command::TryNamespaces => Ok(doctor::namespaces::try_them()),
        Command::Completions(command) => command.run(Arguments::command()),
    }
}

fn main() -> ExitCode {
    #[cfg(target_os = "linux")]
    if let Some(code) = seedstorm_system::real::serve_as_helper() {
        return code;
    }
    #[cfg(stock_programs)]
    child::end_with_the_parent();
    let matches = groups::grouped(Arguments::command()).try_get_matches();
    let command = match matches.and_then(|it| Arguments::from_arg_matches(&it)) {
        Ok(arguments) => arguments.command,
        Err(error) => return seedstorm_runner::usage::print(error),
    };
    let ended =
        catch_unwind(AssertUnwindSafe(|| run(command))).unwrap_or_else(|_| Err(anyhow::anyhow!(PANICKED)));
    ExitCode::from(ended.unwrap_or_else(|error| {
        eprintln!("error: {}", error_line(&error));
        ERROR
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_arguments_are_well_formed() {
        Arguments::command().debug_assert();
    }
}
