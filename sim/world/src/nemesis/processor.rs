//! Faults of processors.

use super::{Effect, Nemesis};
use rt::sim::machine::MachineId;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn slow_processor(
        &self,
        machine: Option<MachineId>,
        times: u64,
        pause: Duration,
    ) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let injection = self.world.slow_processor(machine, times);
        self.hinder(machine);
        let effect = self.for_a_while(vec![machine], vec![injection], pause).await;
        self.unhinder(machine);
        effect
    }
}
