//! The rate of built-in clients where the file names none: the default, or less for a system that it would overwhelm.
//!
//! Its cost is measured in system calls, and not in CPU time, so that a seed gets the same rate on every host.

use super::context::Context;
use crate::system::Load;
use rt::time::sleep;
use seedstorm::guest::inspect::usage;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;

/// The knob in which a case records a rate that was lowered.
pub(super) const RATE: &str = "rate";

/// Calls in a simulated second that keep a run of usual length within some seconds of CPU time.
const BEARABLE_CALLS: u64 = 12_000;
const LEAST_RATE: u32 = 2;
const LOOK: Duration = Duration::from_millis(500);
const LOOKS_IN_A_SECOND: u64 = 2;
/// After the first, in which programs load what they need for their first requests.
const LOOKS: usize = 3;

/// What the clients of a workload share.
#[derive(Default)]
pub(super) struct Pace {
    /// Operations a second, of all clients together.
    pub(super) rate: AtomicU32,
    pub(super) operations: AtomicU32,
}

/// What the machines did in one look.
#[derive(Clone, Copy)]
struct Sample {
    calls: u64,
    operations: u32,
    deaths: u32,
}

impl Context {
    /// Lowers the rate during the first seconds of the workload, for as long as that helps. Gives the new one.
    pub(super) async fn find_a_rate(&self, load: &Load, pace: &Pace) -> Option<u32> {
        let usual = pace.rate.load(Relaxed);
        let mut before_lowering = None;
        sleep(LOOK).await;
        for _ in 0..LOOKS {
            let Sample { calls, operations, deaths } = self.look(pace).await;
            // A start costs more than any load.
            if deaths > 0 {
                continue;
            }
            match before_lowering {
                // The calls are the system's own, whatever its clients do.
                Some((rate, calls_then)) if calls * 4 > calls_then * 3 => pace.rate.store(rate, Relaxed),
                _ if calls > BEARABLE_CALLS && operations > 0 => {
                    let bearable = u64::from(operations) * BEARABLE_CALLS / calls;
                    let rate = pace.rate.load(Relaxed);
                    pace.rate.store((bearable as u32).min(rate / 2).max(LEAST_RATE), Relaxed);
                    before_lowering = Some((rate, calls));
                    continue;
                }
                _ => {}
            }
            break;
        }
        // A case keeps its rate when the system has become lighter or heavier.
        self.knobs.get(&load.knob(RATE)).inspect(|rate| pace.rate.store(**rate as u32, Relaxed));
        Some(pace.rate.load(Relaxed)).filter(|rate| *rate != usual)
    }

    /// Calls and operations a second.
    async fn look(&self, pace: &Pace) -> Sample {
        let now = || Sample {
            calls: usage().iter().map(|machine| machine.calls).sum(),
            operations: pace.operations.load(Relaxed),
            deaths: self.stage.machines().into_values().map(|id| self.stage.world().deaths(id)).sum(),
        };
        let before = now();
        sleep(LOOK).await;
        let after = now();
        Sample {
            calls: (after.calls - before.calls) * LOOKS_IN_A_SECOND,
            operations: (after.operations - before.operations) * LOOKS_IN_A_SECOND as u32,
            deaths: after.deaths - before.deaths,
        }
    }
}
