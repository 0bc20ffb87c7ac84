//! What only a scenario can do, because it knows what its machines run.

use super::Nemesis;
use crate::plan::{FaultKind, LaterKind};
use rt::sim::machine::MachineId;
use std::pin::Pin;
use std::time::Duration;

/// What an operator does. It ends with whether that has changed anything.
pub type Operating = Pin<Box<dyn Future<Output = bool> + Send>>;

/// Helps the [`super::Nemesis`] with faults that need a program. Every part may be left out: the fault then
/// does not fire.
pub trait FaultHooks: Send + Sync {
    /// Machines on which nothing runs, and which run what `fault` says about `machine` once they are started.
    /// They are crashed when the fault ends.
    fn strangers(&self, fault: &FaultKind, machine: &str) -> Vec<MachineId> {
        let _ = (fault, machine);
        Vec::new()
    }

    /// True if what ran on that machine was noticed by anybody.
    fn was_noticed(&self, stranger: MachineId) -> bool {
        let _ = stranger;
        true
    }

    /// From its next start on, `machine`, on which nothing runs now, runs an older version of its program.
    /// False: there is none.
    fn older(&self, machine: &str) -> bool {
        let _ = machine;
        false
    }

    /// Does `damage` to the disk of `machine`: whoever knows what lay there before must not blame the program.
    fn ruin(&self, machine: &str, damage: &mut dyn FnMut()) {
        let _ = machine;
        damage();
    }

    /// The older version on `machine` has been stopped; its own is started next.
    fn own_again(&self, machine: &str) {
        let _ = machine;
    }

    /// Carries out an upgrade, a downgrade or an operation, which names its machines and no selectors. A program that it
    /// restarts stays down for `pause`.
    fn operate(&self, nemesis: &Nemesis, kind: &LaterKind, pause: Duration) -> Option<Operating> {
        let _ = (nemesis, kind, pause);
        None
    }
}

/// None of these faults fires.
pub struct NoHooks;

impl FaultHooks for NoHooks {}
