//! Business rules as commands.

use super::cluster::{Cluster, Halt, USUAL_USER};
use super::host::Exit;
use crate::common::patience::Backoff;
use crate::spec::When;
use crate::system::{Invariant, Process};
use futures::future::join_all;
use std::time::Duration;

/// `EX_TEMPFAIL` of sysexits.h: the command cannot tell.
const CANNOT_TELL: Exit = Exit::Code(75);
const INTERVAL: Duration = Duration::from_secs(1);

impl Invariant {
    pub(super) fn checker(&self) -> String {
        format!("invariant {}", self.name)
    }
}

impl Cluster {
    /// False if it cannot tell.
    async fn check_invariant(&self, invariant: &Invariant) -> Result<bool, Halt> {
        let (Invariant { name, words, machine, .. }, system) = (invariant, &*self.system);
        let output = match (*machine, &self.observer) {
            (Some(index), _) => self.execute_on(index, words, system.faults.recovery).await,
            (None, Some(observer)) => {
                let process = Process { directory: system.directory.clone(), ..Process::default() };
                self.execute(observer, &self.launch(&process, words, USUAL_USER), system.faults.recovery)
                    .await
            }
            (None, None) => None,
        };
        let Some(output) = output.filter(|output| output.exit != CANNOT_TELL) else { return Ok(false) };
        let place = machine.map(|index| format!(" on {}", system.machines[index].name)).unwrap_or_default();
        let evidence = format!("the invariant \"{name}\"{place} {}", output.ending);
        match output.exit {
            Exit::Code(0) => Ok(true),
            // What a shell exits with if it cannot run a program.
            Exit::Code(126 | 127) => Err(Halt::Inconclusive(evidence)),
            _ => Err(Halt::violation(&invariant.checker(), evidence)),
        }
    }

    /// For as long as the load lasts.
    pub(super) async fn watch_invariants(&self) {
        let watch = async |invariant: &Invariant| {
            while self.check_invariant(invariant).await.map_err(|halt| self.halt(halt)).is_ok()
                && self.wait(INTERVAL).await
            {}
        };
        join_all(self.system.invariants.iter().filter(|it| it.when == When::Always).map(watch)).await;
    }

    pub(super) async fn check_invariants_finally(&self) -> Result<(), Halt> {
        let limit = self.system.faults.recovery;
        for invariant in &self.system.invariants {
            let backoff = Backoff::new(limit);
            while !self.check_invariant(invariant).await? {
                if !backoff.again().await {
                    let name = &invariant.name;
                    let reason =
                        format!("the invariant \"{name}\" exited with 75, or not at all, for {limit:?}");
                    return Err(Halt::Inconclusive(reason));
                }
            }
        }
        Ok(())
    }
}
