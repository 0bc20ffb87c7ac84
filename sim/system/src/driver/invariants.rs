//! Business rules: when they are checked, and those that are commands.

use super::findings::{Control, Found};
use super::patience::{Backoff, until};
use super::{Driver, Halt, Host, Output, Phase, Purpose};
use crate::spec::When;
use crate::system::Invariant;
use reports::record::Clues;
use rt::time::sleep;
use std::time::Duration;

/// `EX_TEMPFAIL` of sysexits.h: the command cannot tell.
const CANNOT_TELL: i32 = 75;
const INTERVAL: Duration = Duration::from_secs(1);

impl Invariant {
    pub(crate) fn checker(&self) -> String {
        format!("invariant {}", self.name)
    }
}

impl<H: Host> Driver<'_, H> {
    fn must_skip(&self, Invariant { name, machine, .. }: &Invariant) -> bool {
        let is_away = machine.is_some_and(|index| self.may_refuse(index));
        let omission = || {
            format!("the invariant \"{name}\" was skipped while its machine was damaged or out of service")
        };
        self.notes().record.omissions.extend(is_away.then(omission));
        is_away
    }

    fn is_suspected(&self, invariant: &Invariant) -> bool {
        matches!(self.host.control(), Some(Control::Invariant(name)) if *name == invariant.name)
    }

    fn fails_as_before(&self, invariant: &Invariant, output: &Output) -> bool {
        let notes = self.notes();
        self.is_suspected(invariant)
            && !notes.have_held.contains(&invariant.name)
            && notes.early_failure.as_ref() == Some(&output.ending)
    }

    /// In the control of an invariant, before the workload. One that holds here works, and the control is over.
    pub(super) async fn try_the_suspected_invariant(&self) -> Result<(), Halt> {
        for Invariant { name, machine, words, .. } in
            self.system.invariants.iter().filter(|it| self.is_suspected(it))
        {
            match self.host.run_command(Purpose::Look, name, *machine, words, self.recovery()).await {
                Some(output) if output.code != Some(0) => self.notes().early_failure = Some(output.ending),
                _ => return Err(Halt::Inconclusive("the invariant works".into())),
            }
        }
        Ok(())
    }

    /// False if it cannot tell.
    async fn check_invariant(&self, invariant: &Invariant) -> Result<bool, Halt> {
        let Invariant { name, machine, words, .. } = invariant;
        if self.must_skip(invariant) {
            return Ok(true);
        }
        if let Some((query, index)) = invariant.query.as_ref().zip(*machine) {
            return self.query_once((invariant, query, index)).await.map(|()| true);
        }
        let is_under_faults = self.phase() == Phase::Faults;
        let Some(output) = self.host.run_command(Purpose::Look, name, *machine, words, self.recovery()).await
        else {
            return Ok(false);
        };
        let place = machine.map(|index| format!(" on {}", self.system.machines[index].name));
        let mut evidence = format!("the invariant \"{name}\"{} {}", place.unwrap_or_default(), output.ending);
        self.notes().count(&invariant.checker(), u64::from(output.code != Some(CANNOT_TELL)), 0);
        match output.code {
            Some(0) => {
                self.notes().have_held.insert(name.clone());
                self.notes().has_checked = true;
                Ok(true)
            }
            Some(CANNOT_TELL) => Ok(false),
            // What a shell exits with if it cannot run a program.
            Some(126 | 127) => Err(Halt::Inconclusive(evidence)),
            _ if self.fails_as_before(invariant, &output) => {
                let reason = format!(
                    "without any fault, and just as before the workload began, {evidence}\n\
                     It checks nothing, so correct its `command`."
                );
                Err(Halt::Inconclusive(self.notes().broken_invariant.insert(reason).clone()))
            }
            _ => {
                if self.is_any_down() {
                    evidence +=
                        "\nA machine is down, after a known finding or an operation that was left half done.";
                }
                if is_under_faults && self.host.has_had_faults() || self.is_any_down() {
                    evidence += "\nIf it only could not reach the system, let it exit with 75.";
                }
                // An interpreter that cannot run its script complains, and a plain `test` does not.
                let may_be_broken = output.has_complained && !self.notes().have_held.contains(name);
                let control = may_be_broken.then(|| Control::Invariant(name.clone()));
                self.unless_known(self.violation(Found {
                    machine: *machine,
                    control,
                    clues: Clues {
                        output: output.last_lines,
                        check: Some(invariant.checker()),
                        ..Clues::default()
                    },
                    ..self.found(&invariant.checker(), evidence)
                }))?;
                self.notes().has_checked = true;
                Ok(true)
            }
        }
    }

    /// Until the faults have ended.
    pub(super) async fn watch_invariants(&self) -> Result<(), Halt> {
        let watch = async |invariant| {
            let halt = loop {
                match self.check_invariant(invariant).await {
                    Ok(_) => sleep(INTERVAL).await,
                    Err(halt) => break halt,
                }
                self.host.rest().await;
            };
            self.notes().halt(halt);
        };
        let always = self.system.invariants.iter().filter(|invariant| invariant.when == When::Always);
        rt::select! {
            _ = futures::future::join_all(always.map(watch)) => Ok(()),
            () = until(|| self.phase() >= Phase::Recovery) => Ok(()),
        }
    }

    pub(super) async fn check_invariants_finally(&self) -> Result<(), Halt> {
        let limit = self.recovery();
        if self.system.loads.is_empty() {
            // No client has shown that it serves, and many a server listens while it still reads its log.
            sleep(INTERVAL).await;
        }
        for invariant in &self.system.invariants {
            if let Some((query, index)) = invariant.query.as_ref().zip(invariant.machine) {
                if !self.must_skip(invariant) {
                    self.query_finally((invariant, query, index), invariant.when == When::Finally).await?;
                }
                continue;
            }
            let backoff = Backoff::new(limit);
            while !self.check_invariant(invariant).await? {
                if !backoff.again().await {
                    let name = &invariant.name;
                    let reason =
                        format!("the invariant \"{name}\" exited with 75, or not at all, for {limit:?}");
                    return Err(self.suspect(self.unanswered(&invariant.checker(), reason)));
                }
            }
        }
        Ok(())
    }
}
