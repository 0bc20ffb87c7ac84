//! The call sites that one run has visited, for a search that aims the faults of an older case at a new build.

use crate::plan::model::CallSite;
use guest::masking::Mask;
use rt::sim::World;
use serde::{Deserialize, Serialize};
use std::cell::Cell;

thread_local! {
    static IS_WANTED: Cell<bool> = const { Cell::new(false) };
    static LOAD_MS: Cell<Option<u64>> = const { Cell::new(None) };
}

/// A call site of one machine.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Visited {
    pub(crate) machine: String,
    pub(crate) call: CallSite,
    pub(crate) is_before_the_load: bool,
    /// The later visits. Times count as those of faults do.
    pub(crate) at_ms: Vec<u64>,
}

impl Visited {
    pub(crate) fn at_any_stack(&self) -> CallSite {
        CallSite { stack: None, ..self.call.clone() }
    }
}

/// Within a run, before its programs start.
pub(crate) fn keep() {
    IS_WANTED.set(true);
    guest::sites::record();
}

/// The times of faults count from now.
pub(crate) fn note_load(world: &World) {
    LOAD_MS.set(LOAD_MS.get().or(Some(world.now_ns() / 1_000_000)));
}

/// In the order of their first visits, and without those whose names have a secret. Empty unless they were kept.
pub(crate) fn so_far(world: &World) -> Vec<Visited> {
    if !IS_WANTED.get() {
        return Vec::new();
    }
    let (names, mask, load_ms) = (world.machine_names(), Mask::of_this_run(), LOAD_MS.get().unwrap_or(0));
    let visited = |site: guest::sites::Site| {
        Some(Visited {
            machine: names.iter().find(|name| world.machine_named(name) == Some(site.machine))?.clone(),
            is_before_the_load: site.visits_ms.first().is_some_and(|ms| *ms < load_ms),
            at_ms: site.visits_ms.iter().filter_map(|ms| ms.checked_sub(load_ms)).collect(),
            call: (mask.secrets().hide(&site.name) == site.name).then_some(site.call)?,
        })
    };
    guest::sites::recorded().into_iter().filter_map(visited).collect()
}
