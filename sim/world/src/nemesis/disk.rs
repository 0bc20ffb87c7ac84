//! Faults of disks.

use super::{Effect, Nemesis};
use crate::plan::model::{Property, Restart};
use crate::plan::{Kind, Order};
use rt::sim::disk::DiskFault;
use rt::sim::machine::MachineId;
use rt::time;
use std::time::Duration;

/// How long a process that is restarted to read its disk again stays down.
const RESTART: Duration = Duration::from_millis(100);

impl Nemesis {
    pub(super) async fn fill_disks(
        &self,
        machines: Vec<MachineId>,
        free_bytes: u64,
        pause: Duration,
    ) -> Effect {
        let fill = |machine: &_| self.world.injure_disk(*machine, DiskFault::Full { free_bytes });
        let injections = machines.iter().map(fill).collect();
        self.for_a_while(machines, injections, pause).await
    }

    pub(super) async fn disturb_disk(
        &self,
        kind: Kind,
        machine: Option<MachineId>,
        fault: DiskFault,
        pause: Duration,
    ) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let injection = self.world.injure_disk(machine, fault);
        let slow = kind.has(Property::SlowsDisk);
        if !slow && !kind.has(Property::FillsDisk) {
            self.may_fail(machine, injection);
        }
        if kind.restart() == Some(Restart::Beforehand) {
            // A process that runs reads little: its cache holds what it needs.
            self.restart(machine, RESTART).await;
        }
        if kind.restart() == Some(Restart::Afterwards) {
            self.last(pause).await;
            self.restart(machine, RESTART).await;
            // What is damaged stays damaged; a write that has not yet gone astray will not any more.
            self.world.mend(injection);
            return Effect { hit: vec![machine], injections: vec![injection], ..Effect::default() };
        }
        if slow {
            self.hinder(machine);
        }
        let effect = self.for_a_while(vec![machine], vec![injection], pause).await;
        if slow {
            self.unhinder(machine);
        }
        Effect { away: kind.has(Property::Freezes), ..effect }
    }

    /// Ruins disks beyond what is promised to be survived: the atlas is not asked.
    pub(super) async fn ruin(&self, mut machines: Vec<MachineId>, how: Order, pause: Duration) -> Effect {
        machines.sort_unstable();
        machines.dedup();
        let together = how == Order::Together;
        let turns = if together { 1 } else { machines.len().max(1) };
        let turn = pause / u32::try_from(turns).unwrap_or(u32::MAX);
        let mut injections = Vec::new();
        for batch in machines.chunks(if together { machines.len().max(1) } else { 1 }) {
            for &machine in batch {
                self.hold_down(machine);
                self.world.crash(machine);
                let rot = DiskFault::Rot { sectors: RUINED_SECTORS };
                let mut damage = || {
                    let injection = self.world.injure_disk(machine, rot);
                    self.may_fail(machine, injection);
                    injections.push(injection);
                };
                self.hooks.ruin(&self.name_of(machine).unwrap_or_default(), &mut damage);
            }
            time::sleep(turn).await;
            batch.iter().for_each(|machine| self.let_go(*machine));
        }
        Effect { hit: machines, injections, ..Effect::default() }
    }
}

/// Of every disk that is ruined; most are smaller.
const RUINED_SECTORS: u64 = 4096;
