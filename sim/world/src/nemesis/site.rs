//! Faults that are made for the call site that they have waited for.

use super::{Effect, Nemesis};
use rt::sim::disk::DiskFault;
use rt::sim::machine::{MachineId, StopKind};
use rt::time;
use std::time::Duration;

/// How long a machine stays down after a sync has failed.
const DOWN: Duration = Duration::from_millis(100);

impl Nemesis {
    pub(super) async fn pause_thread(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine.filter(|it| guest::pause_caller(*it, pause)) else {
            return Effect::default();
        };
        self.strike.note(true);
        self.hinder(machine);
        time::sleep(pause).await;
        self.unhinder(machine);
        Effect { hit: vec![machine], bit: true, ..Effect::default() }
    }

    pub(super) async fn tear(
        &self,
        machine: Option<MachineId>,
        keeps_journal: bool,
        pause: Duration,
    ) -> Effect {
        let machine = machine.inspect(|it| self.world.tear_next_power_loss(*it, keeps_journal));
        self.stop(Vec::from_iter(machine), StopKind::Power, pause).await
    }

    pub(super) async fn fail_sync(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let injection = self.world.injure_disk(machine, DiskFault::SyncError { after: 1 });
        self.may_fail(machine, injection);
        let failed = self.for_a_while(vec![machine], vec![injection], pause).await;
        Effect { bit: self.stop(vec![machine], StopKind::Power, DOWN).await.bit, away: true, ..failed }
    }

    pub(super) async fn restart_container(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let bit = self.world.crash(machine);
        self.strike.note(bit);
        if bit {
            guest::repeat_process_ids(&self.world, machine);
        }
        Effect { bit, ..self.stop(vec![machine], StopKind::Crash, pause).await }
    }
}
