//! Machines that stand for somebody else's service. Faults hit the way to them, and nothing else.

use super::Nemesis;
use crate::plan::model::Action;
use crate::plan::{Family, NOBODY};
use rt::sim::machine::MachineId;
use std::sync::Arc;

impl Nemesis {
    /// Spares the processes, disks and clocks of the machines with these names, and lets calls to them get errors.
    pub fn with_external(mut self, names: impl IntoIterator<Item = String>) -> Self {
        self.external = Arc::new(names.into_iter().collect());
        self
    }

    pub(super) fn is_external(&self, machine: MachineId) -> bool {
        self.external.iter().any(|name| self.machines.get(name) == Some(&machine))
    }

    /// Takes out what it would do to one of them.
    pub(super) fn spare_external(&self, action: &mut Action) {
        if action.kind().family() != Family::Network {
            self.external.iter().for_each(|name| action.rename(name, NOBODY));
        }
    }
}
