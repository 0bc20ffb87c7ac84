//! Upgrades and operations. Only a scenario knows what they are, and it restarts machines through the nemesis, so that
//! other faults can overlap with them.

use super::{Effect, Nemesis};
use crate::plan::NOBODY;
use crate::plan::model::Action;
use rt::sim::machine::MachineId;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn operate(&self, action: &Action, pause: Duration) -> Effect {
        let mut resolved = action.clone();
        for name in action.machines().into_iter().filter(|name| *name != NOBODY) {
            let Some(machine) = self.resolved(name) else { return Effect::default() };
            resolved.rename(name, &machine);
        }
        let operating =
            resolved.clone().into_later_kind().and_then(|kind| self.hooks.operate(self, &kind, pause));
        let Some(operating) = operating else { return Effect::default() };
        self.strike.note(true);
        let hit = resolved.machines().into_iter().filter_map(|name| self.find(name)).collect();
        Effect { hit, bit: operating.await, ..Effect::default() }
    }

    /// Asks processes to end, calls `meanwhile` when all have, and starts them again after `pause`, unless a fault wants
    /// them down for longer.
    pub async fn restart_politely(
        &self,
        machines: Vec<MachineId>,
        pause: Duration,
        meanwhile: impl FnOnce(),
    ) {
        self.terminate_and(machines, pause, meanwhile).await;
    }
}
