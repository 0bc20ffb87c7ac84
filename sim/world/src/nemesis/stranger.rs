//! Processes that do not belong: a second one under a living id, a peer that lies, an older version.

use super::{Effect, Nemesis};
use crate::plan::{FaultKind, Folder};
use rt::sim::machine::MachineId;
use rt::time;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn bring_in(&self, kind: &FaultKind, pause: Duration) -> Effect {
        let name = kind.machines().first().and_then(|name| self.resolved(name));
        let Some((name, machine)) = name.and_then(|name| self.find(&name).map(|machine| (name, machine)))
        else {
            return Effect::default();
        };
        match kind {
            FaultKind::Rollback { .. } => self.roll_back(&name, machine, pause).await,
            _ => self.run_strangers(kind, &name, machine, pause).await,
        }
    }

    async fn run_strangers(
        &self,
        kind: &FaultKind,
        name: &str,
        machine: MachineId,
        pause: Duration,
    ) -> Effect {
        let strangers = self.hooks.strangers(kind, name);
        if strangers.is_empty() {
            return Effect::default();
        }
        let copied = matches!(kind, FaultKind::Impostor { folder: Folder::Copied, .. });
        let mut left = pause;
        if copied {
            // A back-up is older than what is there when it is restored.
            for stranger in &strangers {
                self.world.copy_disk(machine, *stranger);
            }
            time::sleep(pause / 2).await;
            left = pause / 2;
        }
        for stranger in &strangers {
            self.world.start(*stranger);
        }
        time::sleep(left).await;
        for stranger in &strangers {
            self.world.crash(*stranger);
        }
        let bit = strangers.iter().any(|stranger| self.hooks.was_noticed(*stranger));
        Effect { hit: vec![machine], bit, ..Effect::default() }
    }

    async fn roll_back(&self, name: &str, machine: MachineId, pause: Duration) -> Effect {
        self.hold_down(machine);
        self.world.crash(machine);
        let older = self.hooks.older(name);
        self.let_go(machine);
        if !older {
            return Effect::default();
        }
        time::sleep(pause).await;
        self.hold_down(machine);
        self.world.crash(machine);
        self.hooks.own_again(name);
        self.let_go(machine);
        Effect { hit: vec![machine], bit: true, ..Effect::default() }
    }
}
