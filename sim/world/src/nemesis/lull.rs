//! Faults that last for minutes. Their first seconds are like those of any other, and the rest is a *lull*: the scenario
//! slows its clients down, so that waiting costs little. Programs that are busy all the same end the fault early.
//!
//! That cost is counted in system calls, so a fault ends at the same moment on every host.

use super::Nemesis;
use rt::time::{Instant, sleep};
use std::time::Duration;

/// The knob of a plan that may have lulls.
pub const LULL_CALLS: &str = "lull_calls";
/// For so long a fault meets the full load, at least.
pub const FULL_LOAD_MS: u64 = 12_000;
/// Between two looks at the cost.
const LOOK: Duration = Duration::from_secs(1);
/// A run may take so many times its limit of wall time from the beginning of a lull.
const WALL_TIMES: u32 = 5;

/// When a fault turns into a lull, and how many system calls that may cost.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    after: Duration,
    calls: u64,
}

/// The lulls of a run so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lulls {
    /// When the first one began.
    pub since_ns: Option<u64>,
    /// How many have not ended.
    pub open: u32,
    /// How long the longest of their faults has lasted.
    pub longest: Duration,
    /// One has ended early.
    pub was_cut: bool,
}

fn calls_so_far() -> u64 {
    guest::inspect::usage().iter().map(|machine| machine.calls).sum()
}

#[doc(hidden)]
impl Nemesis {
    /// Without a number of `calls`, no fault turns into a lull.
    pub fn with_lulls(mut self, after: Duration, calls: Option<u64>) -> Self {
        self.lull = calls.map(|calls| Terms { after, calls });
        self
    }

    /// Those so far.
    pub fn lulls(&self) -> Lulls {
        self.state().lulls
    }

    /// Waits for the end of a fault of this length.
    pub(super) async fn last(&self, length: Duration) {
        let Some(Terms { after, calls }) = self.lull.filter(|it| length > it.after) else {
            return sleep(length).await;
        };
        let began = Instant::now();
        sleep(after).await;
        self.world.allow_wall_time(WALL_TIMES);
        self.state().lulls.since_ns.get_or_insert(self.world.now_ns());
        self.state().lulls.open += 1;
        let most = calls_so_far().saturating_add(calls);
        while began.elapsed() < length && calls_so_far() < most {
            sleep(LOOK.min(length.saturating_sub(began.elapsed()))).await;
        }
        let (lasted, mut state) = (began.elapsed(), self.state());
        state.lulls.open -= 1;
        state.lulls.longest = state.lulls.longest.max(lasted);
        if lasted < length {
            state.lulls.was_cut = true;
            state
                .lanes
                .note(format!("a fault ends after {} s, because waiting is not cheap", lasted.as_secs()));
        }
    }
}
