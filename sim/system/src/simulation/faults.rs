//! The faults of the plan, and those of the file's triggers.

use super::LEADER;
use super::context::Context;
use crate::driver::Phase;
use crate::kinds::DISK;
use crate::spec::{TriggerSpec, TriggeredFault};
use rt::time::sleep;
use seedstorm::Nemesis;
use seedstorm::guest::Trigger;
use std::sync::Arc;
use std::time::Duration;

const TRIGGERED_FOR: Duration = Duration::from_secs(1);

/// The knob of a trigger. A plan without it does without that trigger, so shrinking can try that.
pub(super) fn knob(index: usize) -> String {
    format!("trigger_{}", index + 1)
}

fn moment(TriggerSpec { write, sync, rename, log, .. }: &TriggerSpec) -> Option<Trigger> {
    let on_disk = write.as_deref().map(Trigger::write).or(sync.as_deref().map(Trigger::sync));
    on_disk.or(rename.as_deref().map(Trigger::rename)).or(log.as_deref().map(Trigger::log))
}

impl Context {
    /// Once all machines are placed.
    pub(super) fn appoint_nemesis(&self) {
        let (system, shared) = (self.system.clone(), self.shared.clone());
        let resolve = Arc::new(move |selector: &str| {
            let leader = shared.notes.lock().leaders.latest().filter(|_| selector == LEADER)?;
            Some(system.machines[leader].name.clone())
        });
        self.stage.set_nemesis(
            Nemesis::new(self.stage.world().clone(), self.stage.machines(), resolve).with_slow_stops(),
        );
    }

    /// Returns when the last one has ended and every machine runs.
    pub(super) async fn carry_out_the_plan(&self) {
        self.arm_triggers();
        let duration = Duration::from_millis(self.plan.duration_ms);
        futures::future::join(self.stage.inject_faults(duration), sleep(duration)).await;
        // After a disk error, a store does right to stop writing until an operator has restarted it.
        let spans = self.stage.nemesis().fault_log().spans;
        for (name, machine) in self.stage.machines() {
            if spans.iter().any(|span| {
                (DISK.contains(&span.kind) || span.kind == "sync_error") && span.machines.contains(&name)
            }) {
                self.stage.world().crash(machine);
            }
        }
        self.stage.heal();
    }

    fn arm_triggers(&self) {
        for (index, (spec, machines)) in self.system.faults.triggers.iter().enumerate() {
            let Some((trigger, nth)) = moment(spec).zip(self.plan.knobs.get(&knob(index))) else { continue };
            let point = format!("trigger {} fired in no seed while faults lasted", index + 1);
            self.require(&point, false);
            for name in machines.iter().map(|machine| &self.system.machines[*machine].name) {
                let (context, kind, machine, point) = (self.clone(), spec.kind, name.clone(), point.clone());
                self.stage.when(name, trigger.clone().nth(*nth), move |_| {
                    if context.phase() == Phase::Faults {
                        context.require(point, true);
                        context.strike(kind, machine);
                    }
                });
            }
        }
    }

    fn strike(&self, kind: TriggeredFault, machine: String) {
        let (stage, observer) = (self.stage.clone(), self.observer());
        match kind {
            TriggeredFault::Crash => stage.crash(&machine),
            TriggeredFault::PowerLoss => stage.power_loss(&machine),
            TriggeredFault::Pause => stage.pause(&machine),
        }
        self.stage.world().spawn_on(observer, async move {
            sleep(TRIGGERED_FOR).await;
            stage.start(&machine);
        });
    }
}
