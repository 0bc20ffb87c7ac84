//! The faults of a file's triggers.

use crate::System;
use crate::spec::{TriggerSpec, TriggeredFault};
use seedstorm::plan::{Cue, When};
use seedstorm::{Fault, FaultKind, Plan};

/// The text of a trigger, and what it waits for.
fn cue(TriggerSpec { write, sync, rename, log, .. }: &TriggerSpec) -> Option<(&str, Cue)> {
    let all = [(write, Cue::Write as fn(_) -> _), (sync, Cue::Sync), (rename, Cue::Rename), (log, Cue::Log)];
    all.into_iter().find_map(|(text, cue)| text.as_deref().map(|text| (text, cue(text.to_owned()))))
}

/// The faults of each trigger, at its first occurrence. Each machine has its own.
pub(crate) fn triggers(system: &System) -> Vec<Vec<Fault>> {
    let strike = |spec: &TriggerSpec, machine: usize| {
        let node = system.machines[machine].name.clone();
        let when = When::new(cue(spec)?.1).on(&node);
        let kind = match spec.kind {
            TriggeredFault::Crash => FaultKind::Crash { nodes: vec![node] },
            TriggeredFault::PowerLoss => FaultKind::PowerLoss { nodes: vec![node] },
            TriggeredFault::Pause => FaultKind::Pause { node },
        };
        Some(Fault::strike(kind, &when))
    };
    let all = system.faults.triggers.iter();
    all.map(|(spec, machines)| machines.iter().filter_map(|machine| strike(spec, *machine)).collect())
        .collect()
}

/// Writes faults into a plan in place of the knobs of triggers, unless a case file would then hold a secret.
pub(crate) fn spell_out(system: &System, plan: &mut Plan) {
    let mut cues = system.faults.triggers.iter().filter_map(|(spec, _)| cue(spec));
    if cues.all(|(text, _)| system.secrets.hide(text) == text) {
        plan.spell_out(&triggers(system));
    }
}
