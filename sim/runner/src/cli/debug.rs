//! `debug`.

use super::one::{Picked, print_outcome};
use super::seeds::Which;
use crate::debug::{stopping, until};
use clap::Args;
use seedstorm::rt::sim::stops::Until;
use seedstorm::scenario::Program;
use std::path::PathBuf;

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
    pub(super) fn run(&self, program: &Program) -> anyhow::Result<u8> {
        let Picked { scenario, plan, replay, .. } =
            Picked::of(program, self.case.as_deref(), self.seed, &self.which)?;
        let trial = stopping(&scenario, plan, self.at, self.gdb).replayed_by(replay);
        Ok(print_outcome(&scenario.run_trial(trial)?))
    }
}
