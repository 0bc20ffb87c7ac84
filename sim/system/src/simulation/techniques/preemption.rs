//! Threads that are stalled between system calls.

use super::Setting;
use crate::System;
use rt::sim::rng::Rng;
use seedstorm::plan::model::{Action, Step};

/// The longest stalls of a seed. Built-in clients send a request every 20 ms, and Go looks for one that nobody has
/// noticed after 10 ms. Longer stalls meet more rivals, but fewer of them fit into a run.
const STALLS_MS: [u64; 4] = [40, 60, 60, 150];
const MOST_MACHINES: usize = 3;

/// For all the time that faults have, since each stall tries only one place.
pub(super) fn draw(rng: &mut Rng, Setting { system, input, .. }: &Setting<'_>) -> Vec<Step> {
    let mut machines = Vec::from_iter(system.machines.iter().filter(|machine| {
        input.machines.contains(&machine.name) && !machine.is_external && !machine.limits.host_processor
    }));
    let count = machines.len().min(MOST_MACHINES);
    let max_ms = STALLS_MS[rng.below(STALLS_MS.len() as u64) as usize];
    let fault = |_| {
        let node = machines.swap_remove(rng.below(machines.len() as u64) as usize).name.clone();
        let action =
            Action::Preemption { node, choice: rng.below(1 << 32), max_ms, part: 1, stalled_in: Vec::new() };
        Step::new(0, input.duration_ms, action)
    };
    (0..count).map(fault).collect()
}

pub(super) fn omissions(system: &System) -> Vec<String> {
    let spared = system.machines.iter().filter(|it| it.limits.host_processor && !it.is_external);
    spared
        .map(|it| format!("no thread of {} was preempted, because it has the host's processor", it.group))
        .collect()
}
