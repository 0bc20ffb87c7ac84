//! Faults of clocks, and time that passes for everybody.

use super::{Effect, Nemesis};
use crate::plan::{Edge, Kind, Zone};
use rt::sim::clock::ClockFault;
use rt::sim::injection::Injection;
use rt::sim::machine::MachineId;
use std::time::Duration;

impl Nemesis {
    pub(super) async fn disturb_clock(
        &self,
        kind: Kind,
        machine: Option<MachineId>,
        fault: ClockFault,
        pause: Duration,
    ) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let injection = self.world.disturb_clock(machine, fault);
        self.keep_clocks_so(kind, vec![machine], injection, pause).await
    }

    pub(super) async fn let_time_pass(&self, kind: Kind, ms: u64, pause: Duration) -> Effect {
        let injection = self.world.let_time_pass(Duration::from_millis(ms));
        self.keep_clocks_so(kind, self.machines.values().copied().collect(), injection, pause).await
    }

    pub(super) async fn approach(&self, edge: Edge, zone: Zone, before_ms: u64, pause: Duration) -> Effect {
        // An edge that is nearer than that could only be reached by going back.
        let earliest_ms = self.world.date_ms().checked_add(before_ms);
        match earliest_ms.and_then(|ms| Some(edge.next_ms(zone, ms)? - ms)) {
            Some(ms) => self.let_time_pass(Kind::TimePassesUntil, ms, pause).await,
            None => Effect::default(),
        }
    }

    /// Its bites count from its start: a program that a clock brings down ends the run before the fault is over.
    async fn keep_clocks_so(
        &self,
        kind: Kind,
        hit: Vec<MachineId>,
        injection: Injection,
        pause: Duration,
    ) -> Effect {
        self.state().open.push((kind.name(), vec![injection]));
        Effect { injections: Vec::new(), ..self.for_a_while(hit, vec![injection], pause).await }
    }
}
