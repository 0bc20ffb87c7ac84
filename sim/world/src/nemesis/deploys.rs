//! What a platform does to the programs that it runs.

use super::{Effect, Nemesis};
use guest::census;
use rt::sim::machine::{MachineId, StopKind};
use std::time::Duration;

impl Nemesis {
    pub(super) async fn kill_the_largest(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let before = census::processes(&self.world, machine);
        if !census::kill_the_largest_child(&self.world, machine) {
            return self.stop(vec![machine], StopKind::Crash, pause).await;
        }
        self.strike.note(true);
        self.last(pause).await;
        // Not every parent is a supervisor. A platform's health check would end such a machine.
        if census::processes(&self.world, machine) < before {
            self.restart(machine, Duration::ZERO).await;
        }
        Effect { hit: vec![machine], bit: true, ..Effect::default() }
    }

    pub(super) async fn readdress(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let others = Vec::from_iter(self.machines.values().copied());
        let effect =
            self.terminate_and(vec![machine], pause, || self.world.readdress(machine, &others)).await;
        Effect { bit: true, ..effect }
    }
}
