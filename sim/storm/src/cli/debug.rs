//! `storm debug`.

use super::one::{picked, print_outcome};
use super::seeds::Which;
use crate::build_info;
use crate::diagnosis::debug::{debug, until};
use clap::Args;
use rt::sim::stops::Until;
use std::path::PathBuf;
use std::process::ExitCode;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo storm debug --seed 17 --at 3.5s                                at a simulated time
  cargo storm debug reports/out/failures/seed-17/smallest.toml --at 12000   at an event, as events.log counts them
  cargo storm debug --seed 17 --at 12000 --gdb                         waits there for `gdb -p`
  printf 'n 100\\non worker-2\\ns\\n' | cargo storm debug --seed 17 --at 3s   without a person

At each stop it takes commands: `h` lists them.
Exit codes: 0 left, or the run held; 1 a law was violated; 2 wrong usage or a fault of the harness.";

#[derive(Args)]
pub(super) struct DebugRun {
    /// A case file.
    #[arg(conflicts_with_all = ["seed", "scenario", "faults", "strategy"], required_unless_present = "seed")]
    case: Option<PathBuf>,
    /// Seed to run, with the plan that it draws.
    #[arg(long)]
    seed: Option<u64>,
    #[command(flatten)]
    which: Which,
    /// Where it stops first: an event's number, or a simulated time such as 3.5s.
    #[arg(long, value_parser = until)]
    at: Until,
    /// Waits there for a debugger to attach, instead of for commands, and then runs on (Linux).
    #[arg(long)]
    gdb: bool,
}

impl DebugRun {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let build = build_info::current();
        let (plan, replay) = picked(self.case.as_deref(), self.seed, self.which, &build)?;
        Ok(ExitCode::from(print_outcome(&debug(plan, self.at, self.gdb, replay)?)))
    }
}
