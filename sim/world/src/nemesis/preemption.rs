//! Threads that are stalled between system calls.

use super::{Effect, Nemesis};
use crate::plan::Plan;
use crate::plan::model::Action;
use guest::Preemption;
use rt::sim::machine::MachineId;
use rt::time;
use std::collections::BTreeMap;
use std::time::Duration;

/// Functions that a plan records for a fault.
const MOST_RECORDED: usize = 6;

/// By the `choice` of a fault, the functions in which it has stalled threads.
pub(crate) type Stalled = BTreeMap<u64, Vec<String>>;

impl Nemesis {
    pub(super) async fn preempt(
        &self,
        machine: Option<MachineId>,
        choice: u64,
        max_ms: u64,
        part: u64,
        pause: Duration,
    ) -> Effect {
        let Some(machine) = machine else { return Effect::default() };
        let preempting = Preemption::new(choice, Duration::from_millis(max_ms)).in_part(part).begin(machine);
        let stalls = preempting.counter();
        self.strike.probe(move |_| stalls() > 0);
        self.hinder(machine);
        time::sleep(pause).await;
        self.unhinder(machine);
        Effect { hit: vec![machine], bit: preempting.end() > 0, ..Effect::default() }
    }
}

/// The plan with a record of where its run has stalled threads.
pub(crate) fn with_stalls(mut plan: Plan, stalled: &Stalled) -> Plan {
    plan.change_steps(|step| {
        if let Action::Preemption { choice, stalled_in, .. } = &mut step.action {
            *stalled_in = stalled.get(choice).into_iter().flatten().take(MOST_RECORDED).cloned().collect();
        }
    });
    plan
}
