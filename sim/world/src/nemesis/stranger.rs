//! Processes that do not belong: a second one under a living id, a peer that lies, an older version.

use super::{Effect, Nemesis};
use crate::plan::Folder;
use crate::plan::model::Action;
use rt::sim::machine::MachineId;
use rt::time;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn bring_in(&self, action: &Action, pause: Duration) -> Effect {
        let name = action.machines().first().and_then(|name| self.resolved(name));
        let Some((name, machine)) = name.and_then(|name| self.find(&name).map(|machine| (name, machine)))
        else {
            return Effect::default();
        };
        let strangers = self.hooks.strangers(&action.clone().into(), &name);
        if strangers.is_empty() {
            return Effect::default();
        }
        let copied = matches!(action, Action::Impostor { folder: Folder::Copied, .. });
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

    pub(super) async fn roll_back(&self, machine: Option<MachineId>, pause: Duration) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let name = &self.name_of(machine).unwrap_or_else(|| self.world.host(machine).0);
        self.hold_down(machine);
        self.world.crash(machine);
        let older = self.hooks.older(name);
        self.let_go(machine);
        if !older {
            return Effect::default();
        }
        self.strike.note(true);
        time::sleep(pause).await;
        self.hold_down(machine);
        self.world.crash(machine);
        self.hooks.own_again(name);
        self.let_go(machine);
        Effect { hit: vec![machine], bit: true, ..Effect::default() }
    }
}
