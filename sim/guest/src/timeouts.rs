//! The timeouts that programs set, as far as their waits show them. Looking at them changes nothing in a run.
//!
//! A runtime with many timers waits for what is left of the earliest one. So only round lengths count.

use kernel::machine::MachineId;
use std::cell::RefCell;
use std::collections::BTreeMap;

/// So much of a timeout may have passed before its wait begins.
const SPENT_MS: u64 = 3;

thread_local! {
    /// `None` unless they are recorded.
    static WAITS: RefCell<Option<BTreeMap<(MachineId, u64), u64>>> = const { RefCell::new(None) };
}

/// Keeps the timeouts of this run from now on.
pub fn record() {
    WAITS.set(Some(BTreeMap::new()));
}

/// By a machine and a length in milliseconds, how often it has waited with that.
pub fn recorded() -> BTreeMap<(MachineId, u64), u64> {
    WAITS.with_borrow(|waits| waits.clone().unwrap_or_default())
}

pub(crate) fn note(machine: MachineId, span_ns: impl FnOnce() -> u64) {
    WAITS.with_borrow_mut(|waits| {
        if let Some(waits) = waits
            && let Some(ms) = round(span_ns() / 1_000_000)
        {
            *waits.entry((machine, ms)).or_default() += 1;
        }
    });
}

/// The length that a person would have written, if `ms` is one. Shorter waits are ticks and polls.
fn round(ms: u64) -> Option<u64> {
    let unit = match ms {
        150..1000 => 100,
        1000..3000 => 500,
        3000..16_000 => 1000,
        16_000..60_000 => 5000,
        60_000..=3_600_000 => 15_000,
        _ => return None,
    };
    // Some runtimes add a millisecond, so as never to wake early.
    Some((ms - 1).next_multiple_of(unit)).filter(|round| *round <= ms + SPENT_MS)
}
