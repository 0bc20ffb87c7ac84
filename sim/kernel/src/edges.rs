//! Which edges of the control flow a run has taken, and when it first took each.
//!
//! Code that is compiled with LLVM's SanitizerCoverage has a word, its guard, for each edge, and hands it to a callback
//! whenever it takes the edge. Here a guard holds the moment of the first time. The guards belong to the process, so it
//! must have one run at a time, as a campaign's worker has. Other builds have no guards, and nothing is counted.
//!
//! The callbacks have their names only under `--cfg seedstorm_edges`: libFuzzer defines the same ones.

use std::sync::OnceLock;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU32, AtomicU64};

/// An edge by its number in this build, and when it was first taken: in milliseconds as a plan's faults count them,
/// and 0 if earlier.
pub type Edge = (u32, u32);

static GUARDS: OnceLock<&'static [AtomicU32]> = OnceLock::new();
static CLOCK: Clock = Clock::new();

/// The time of the run, where a callback can read it without a lock: it may be called under any.
struct Clock {
    origin_ns: AtomicU64,
    /// One more than the milliseconds, for a guard of 0 is an edge that was not taken.
    stamp: AtomicU32,
}

impl Clock {
    const fn new() -> Self {
        Clock { origin_ns: AtomicU64::new(u64::MAX), stamp: AtomicU32::new(1) }
    }

    fn set(&self, now_ns: u64) {
        let ms = now_ns.saturating_sub(self.origin_ns.load(Relaxed)) / 1_000_000;
        self.stamp.store(u32::try_from(ms + 1).unwrap_or(u32::MAX), Relaxed);
    }

    #[inline]
    fn mark(&self, guard: &AtomicU32) {
        if guard.load(Relaxed) == 0 {
            guard.store(self.stamp.load(Relaxed), Relaxed);
        }
    }

    fn take(&self, guards: &[AtomicU32]) -> Vec<Edge> {
        self.origin_ns.store(u64::MAX, Relaxed);
        self.stamp.store(1, Relaxed);
        let taken = (0..).zip(guards).filter(|(_, guard)| guard.load(Relaxed) > 0);
        taken.map(|(edge, guard)| (edge, guard.swap(0, Relaxed) - 1)).collect()
    }
}

/// The faults of a plan count their time from now. Only the first call of a run matters.
pub fn count_from(now_ns: u64) {
    CLOCK.origin_ns.fetch_min(now_ns, Relaxed);
}

pub(crate) fn tick(now_ns: u64) {
    if cfg!(seedstorm_edges) {
        CLOCK.set(now_ns);
    }
}

/// The edges that were taken since the last call.
pub fn take() -> Vec<Edge> {
    CLOCK.take(GUARDS.get().copied().unwrap_or_default())
}

#[allow(unsafe_code, reason = "what the compiler's instrumentation calls")]
#[cfg_attr(not(seedstorm_edges), allow(dead_code, reason = "only instrumented code calls them"))]
mod callbacks {
    use super::{AtomicU32, CLOCK, GUARDS};

    /// Called before `main`, perhaps several times, with the guards of the whole executable.
    #[cfg_attr(seedstorm_edges, unsafe(no_mangle))]
    unsafe extern "C" fn __sanitizer_cov_trace_pc_guard_init(start: *const AtomicU32, end: *const AtomicU32) {
        if start < end {
            // SAFETY: they are the bounds of one writable section of 32-bit words, which lives as long as the process.
            GUARDS.get_or_init(|| unsafe {
                std::slice::from_raw_parts(start, end.offset_from_unsigned(start))
            });
        }
    }

    #[cfg_attr(seedstorm_edges, unsafe(no_mangle))]
    extern "C" fn __sanitizer_cov_trace_pc_guard(guard: &AtomicU32) {
        CLOCK.mark(guard);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edge_keeps_its_first_moment_until_the_run_ends() {
        let (clock, guards) = (Clock::new(), [const { AtomicU32::new(0) }; 3]);
        clock.set(5_000_000_000);
        clock.mark(&guards[0]);
        clock.origin_ns.store(6_000_000_000, Relaxed);
        for now_ns in [6_250_000_000, 9_000_000_000] {
            clock.set(now_ns);
            clock.mark(&guards[2]);
        }
        assert_eq!(clock.take(&guards), [(0, 0), (2, 250)]);
        clock.mark(&guards[1]);
        assert_eq!(clock.take(&guards), [(1, 0)]);
    }
}
