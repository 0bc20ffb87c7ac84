//! Business rules as commands.

use super::context::{Context, Halt, Phase};
use crate::common::patience::{Backoff, until};
use crate::spec::When;
use crate::system::{Invariant, Process};
use check::history::Outcome;
use rt::sim::machine::MachineId;
use rt::time::sleep;
use seedstorm::guest::{Command, Exit, Output};
use std::time::Duration;

/// `EX_TEMPFAIL` of sysexits.h: the command cannot tell.
const CANNOT_TELL: Exit = Exit::Code(75);
/// What a shell exits with if it cannot run a program.
const NOT_RUN: [Exit; 2] = [Exit::Code(126), Exit::Code(127)];
const INTERVAL: Duration = Duration::from_secs(1);

impl Context {
    /// Runs a command as an operation that the report counts and the timeline shows.
    pub(super) async fn run_check(
        &self,
        name: &str,
        machine: MachineId,
        command: Command,
        limit: Duration,
    ) -> Option<Output> {
        let (checks, name) = (self.checks.clone(), name.to_owned());
        let id = self.on(self.observer(), async move { checks.call(0, name) }).await?;
        let output = self.execute(machine, command, limit).await;
        let outcome = match &output {
            Some(output) if output.exit.success() => Outcome::Ok(()),
            Some(output) => Outcome::Rejected(output.exit.to_string()),
            None => Outcome::Unknown("it did not end".into()),
        };
        self.checks.answer(id, outcome);
        output
    }

    /// False if it cannot tell.
    async fn check_invariant(
        &self,
        Invariant { name, words, machine, .. }: &Invariant,
    ) -> Result<bool, Halt> {
        let system = &*self.system;
        let (place, command) = match *machine {
            Some(index) if self.is_damaged(index) => return Ok(true),
            Some(index) => (self.machine(index), self.command_on(&system.machines[index], words)),
            None => (
                self.observer(),
                self.command(&Process { directory: system.directory.clone(), ..Process::default() }, words),
            ),
        };
        let has_faults = self.phase() == Phase::Faults && !self.plan.faults.is_empty();
        let output = self.run_check(name, place, command, system.faults.recovery).await;
        let Some(output) = output.filter(|output| output.exit != CANNOT_TELL) else { return Ok(false) };
        let place = machine.map(|index| format!(" on {}", system.machines[index].name)).unwrap_or_default();
        let evidence = format!("the invariant \"{name}\"{place} {}", self.ending(&output));
        match output.exit {
            exit if exit.success() => Ok(true),
            exit if NOT_RUN.contains(&exit) => Err(Halt::Inconclusive(evidence)),
            _ => {
                let advice = if has_faults {
                    "\nIf it only could not reach the system, let it exit with 75."
                } else {
                    ""
                };
                Err(self.violation(&format!("invariant {name}"), evidence + advice))
            }
        }
    }

    /// Until the faults have ended.
    pub(super) async fn watch_invariants(&self) -> Result<(), Halt> {
        let watch = async |invariant| loop {
            self.check_invariant(invariant).await?;
            sleep(INTERVAL).await;
        };
        let always = self.system.invariants.iter().filter(|invariant| invariant.when == When::Always);
        rt::select! {
            ended = futures::future::try_join_all(always.map(watch)) => ended.map(|_: Vec<()>| ()),
            () = until(|| self.phase() >= Phase::Recovery) => Ok(()),
        }
    }

    pub(super) async fn check_invariants_finally(&self) -> Result<(), Halt> {
        let limit = self.system.faults.recovery;
        if self.system.load.is_none() {
            // No client has shown that it serves, and many a server listens while it still reads its log.
            sleep(INTERVAL).await;
        }
        for invariant in &self.system.invariants {
            let backoff = Backoff::new(limit);
            while !self.check_invariant(invariant).await? {
                if !backoff.again().await {
                    let reason = format!(
                        "the invariant \"{}\" exited with 75, or not at all, for {limit:?}",
                        invariant.name
                    );
                    return Err(self.doubt("recovery", reason));
                }
            }
        }
        Ok(())
    }
}
