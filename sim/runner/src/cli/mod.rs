//! The command line: what can be asked for, and which file does it.
//!
//! A program with commands or flags of its own adds them to [`command`], takes the matches from [`parse`], and hands
//! what is not its own to [`dispatch`].

mod campaign;
mod copy_out;
mod coverage;
mod crash_points;
mod debug;
mod determinism;
mod explain;
mod help;
mod job;
mod kept;
mod list;
mod logs;
mod mutants;
mod named;
mod one;
mod payloads;
mod renew;
mod replay;
mod seeds;
mod shrink;
mod sweep;
mod test;
mod trials;
mod unreached;
mod warnings;

use crate::check::CheckCommand;
use crate::merge::MergeCommand;
use clap::{ArgMatches, Args, FromArgMatches, Subcommand};
pub use determinism::print_fingerprint;
pub use list::{Table, table};
pub use one::print_outcome;
pub use payloads::Payloads;
pub use replay::Replayed;
use reports::model::BuildInfo;
use seeds::SCENARIO;
use seedstorm::scenario::{Choice, Program, Selection, Target, UnknownScenario};
use seedstorm_console::{eprintln, error_line, print};
pub use shrink::Minimized;
use std::ffi::OsString;
use std::io::{BufReader, stdin, stdout};
use std::path::Path;
use std::process::ExitCode;

/// The flags of each command, for a command line with subcommands of its own. With `FILE` they are those for a system
/// file: what is only about scenarios that Cargo builds is still understood, and left out of the help.
pub mod flags {
    pub use super::campaign::Campaign;
    pub use super::crash_points::CrashPoints;
    pub use super::debug::DebugRun;
    pub use super::determinism::Determinism;
    pub use super::explain::ExplainCase;
    pub use super::job::Job;
    pub use super::list::List;
    pub use super::named::NamedRun;
    pub use super::one::{PlanOf, RunSeed};
    pub use super::renew::RenewCase;
    pub use super::replay::Replay;
    pub use super::shrink::ShrinkCase;
    pub use super::sweep::Sweep;
    pub use super::test::Test;
}

#[derive(Subcommand)]
enum Command {
    /// Runs many seeds, and prints a summary.
    Sweep(flags::Sweep<false>),
    /// Remembers what failed, goes on with new seeds, and shares them out among machines.
    Campaign(flags::Campaign<false>),
    /// Makes one report from the shards of a campaign.
    Merge(MergeCommand),
    /// Runs one seed.
    #[command(name = RUN)]
    Run(RunSeed),
    /// Runs a seed or a case file again, with logs in simulated time on request.
    Replay(flags::Replay<false>),
    /// Looks for the smallest plan that fails as a case file does.
    Shrink(flags::ShrinkCase),
    /// Searches near the faults of an older case file for a run that fails as it did.
    Renew(flags::RenewCase),
    /// Says why a case file fails: which fault decides, and from when on it is too late.
    Explain(flags::ExplainCase),
    /// Stops a run at an event, prints the state of every machine, and goes on step by step.
    Debug(flags::DebugRun<false>),
    /// Runs one seed once for each change that a stock program makes to its disk, with a power loss there.
    CrashPoints(flags::CrashPoints<false>),
    /// Prints the plan of a seed as TOML, to be edited and replayed.
    Plan(flags::PlanOf<false>),
    /// Runs seeds twice, in a sweep and in fresh processes, and compares every event.
    CheckDeterminism(flags::Determinism<false>),
    /// Puts known bugs back, one at a time, and says which are found, and how soon.
    Mutants(mutants::Mutants),
    /// Measures which code the seeds run, and lists the paths that never ran.
    Coverage(coverage::Coverage),
    /// Checks a history of Jepsen, or one like it.
    #[command(visible_alias = "judge")]
    Check(CheckCommand),
    /// Lists the scenarios, the kinds of faults, or the knobs of a plan.
    List(flags::List<false>),
    /// Runs the seeds that a campaign hands over.
    #[command(hide = true)]
    Worker,
    /// Prints what must be equal in every run of a seed.
    #[command(hide = true)]
    Fingerprint(determinism::Fingerprint),
}

/// A command that may be given a case file.
pub trait NamesCase {
    /// That file, unless a seed was named.
    fn case(&self) -> Option<&Path>;
}

/// The flags of the main job.
pub type Job = flags::Job<false>;
/// A case file, or a seed.
pub type NamedRun = flags::NamedRun<false>;
/// The flags of `run`.
pub type RunSeed = flags::RunSeed<false>;
/// The main job, with the flags of `sweep` as well.
pub type Test = flags::Test<false>;

const RUN: &str = "run";

/// The commands and flags that every program has.
pub fn command(program: &Program) -> clap::Command {
    let (Target::Bin(name) | Target::Example(name) | Target::Test(name)) = program.target;
    // The alias if there is one, and the same text in every build.
    let profile = if program.alias.is_some() { "release" } else { "debug" }.to_owned();
    let spelled = program.command(&BuildInfo { profile, ..BuildInfo::default() });
    let finish = |command: clap::Command, subcommand: Option<&str>| {
        let command = command.after_help(help::epilogue(subcommand, &spelled));
        command.mut_args(|flag| if flag.get_id() == SCENARIO { scenario_flag(flag, program) } else { flag })
    };
    let all = Command::augment_subcommands(Job::augment_args(clap::Command::new(name)));
    let all = all.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        finish(command, Some(&name))
    });
    let about =
        "Does the system stay correct when everything goes wrong? Runs its scenarios under seeded faults.";
    finish(all, None).about(about).long_about(None).version(env!("CARGO_PKG_VERSION"))
}

/// The same, where `run` also has the flags `More`; see [`run_flags`].
pub fn command_with_run_flags<More: Args>(program: &Program) -> clap::Command {
    command(program).mut_subcommand(RUN, More::augment_args)
}

/// The flags of `run` and those that were added to it; `None` if the matches are of another command.
///
/// # Errors
/// If the matches are not of [`command_with_run_flags`].
pub fn run_flags<More: Args>(matches: &ArgMatches) -> Result<Option<(RunSeed, More)>, clap::Error> {
    let both = |run| Ok((RunSeed::from_arg_matches(run)?, More::from_arg_matches(run)?));
    matches.subcommand_matches(RUN).map(both).transpose()
}

/// `--scenario`, which takes only the names of `program`.
fn scenario_flag(flag: clap::Arg, program: &Program) -> clap::Arg {
    let help = match program.default {
        Some(default) => format!("The scenario; `list` names them [default: {default}]"),
        None => "The scenario, if there are several; `list` names them".to_owned(),
    };
    let program = program.clone();
    let known = move |name: &str| program.select(Some(name), Choice::default()).map(|_| name.to_owned());
    flag.help(help).value_parser(known)
}

/// The matches of a command line. Help and mistakes are printed.
///
/// # Errors
/// The exit code, if nothing is left to do.
pub fn parse(
    command: clap::Command,
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<ArgMatches, ExitCode> {
    command.try_get_matches_from(arguments).map_err(crate::usage::print)
}

/// Does what the matches of [`command`] ask for, and returns the exit code.
///
/// # Errors
/// Wrong usage that only shows now, or a fault of the harness.
pub fn dispatch(program: &Program, matches: &ArgMatches) -> anyhow::Result<u8> {
    if matches.subcommand().is_none() {
        return Job::from_arg_matches(matches)?.options(program)?.run(|_| true);
    }
    match Command::from_arg_matches(matches)? {
        Command::Sweep(sweep) => sweep.run(program),
        Command::Campaign(campaign) => campaign.run(program),
        Command::Merge(merge) => merge.run(),
        Command::Run(seed) => Ok(print_outcome(&seed.run(program, false)?)),
        Command::Replay(replay) => replay.run(program),
        Command::Shrink(case) => case.run(program),
        Command::Renew(case) => case.run(program),
        Command::Explain(case) => case.run(program),
        Command::Debug(debug) => debug.run(program),
        Command::CrashPoints(points) => points.run(program),
        Command::Plan(plan) => plan.run(program),
        Command::CheckDeterminism(check) => check.run(program),
        Command::Mutants(mutants) => mutants.run(program),
        Command::Coverage(coverage) => coverage.run(program),
        Command::Check(history) => history.run(),
        Command::List(list) => {
            print!("{}", list.text(program));
            Ok(0)
        }
        Command::Worker => serve_as_worker(program),
        Command::Fingerprint(fingerprint) => fingerprint.run(program),
    }
}

/// Runs the seeds that a campaign hands over on standard input.
///
/// # Errors
/// If the campaign cannot be heard or answered.
pub fn serve_as_worker(program: &Program) -> anyhow::Result<u8> {
    seedstorm::campaign::serve_tasks(&any_scenario(program)?, BufReader::new(stdin()), stdout())?;
    Ok(0)
}

/// For a worker: a plan names its own scenario, so any will do to run it.
fn any_scenario(program: &Program) -> Result<Selection, UnknownScenario> {
    program.select(program.scenarios.first().map(|scenario| scenario.name()), Choice::default())
}

/// The exit code of a command; an error is printed, and is 2.
pub fn exit_code(program: &Program, result: anyhow::Result<u8>) -> ExitCode {
    ExitCode::from(result.unwrap_or_else(|error| {
        let command = program.command(&program.build_info());
        eprintln!("error: {}\nSee `{command} --help` for examples.", error_line(&error));
        2
    }))
}

/// Runs a command line, the program's name first.
pub fn run(program: &Program, arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    match parse(command(program), arguments) {
        Ok(matches) => exit_code(program, dispatch(program, &matches)),
        Err(code) => code,
    }
}

/// The exit code of two results together: a violation outranks everything else.
pub fn worst(one: u8, other: u8) -> u8 {
    if one == 1 || other == 1 { 1 } else { one.max(other) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_that_would_do_nothing_are_refused() {
        let command = command(&crate::fixture::program());
        command.clone().debug_assert();
        let is_understood = |line: &str| command.clone().try_get_matches_from(line.split(' ')).is_ok();
        for line in [
            "storm replay a.toml --scenario idle",
            "storm sweep --scenario busy",
            "storm debug a.toml --at 1 --faults disk",
            "storm campaign --state a --range 5",
            "storm campaign --queue a --work --strategy random",
        ] {
            assert!(!is_understood(line), "{line}");
        }
        for line in
            ["storm replay a.toml", "storm --scenario idle", "storm campaign --queue a --work --jobs 1"]
        {
            assert!(is_understood(line), "{line}");
        }
    }
}
