//! Whether the harness and a guest yield their core to each other, or sleep. It changes only the speed of a run.
//!
//! A yield costs about half of a futex's wake and wait, but gives a whole time slice to any third party on the core.

use std::cell::RefCell;
use std::time::Duration;

/// Before either side sleeps. The first may go to the guest that ran last.
const YIELDS: u32 = 2;
/// Round trips that are timed together, since reading the clock takes a system call.
const BATCH: u64 = 4;
/// A batch that takes longer may have waited for somebody else.
const SLOW: Duration = Duration::from_micros(900);
/// Round trips without yields after a slow batch. The pause doubles if the next slow one comes within `SOON`.
/// A third party makes nearly every batch slow, and a guest that computes only one now and then.
const PAUSES: (u32, u32) = (16, 1 << 16);
const SOON: u64 = 12;

#[derive(Default)]
struct Pace {
    quick: u64,
    pause: u32,
    pause_left: u32,
    batch_began: Duration,
}

thread_local! {
    static PACE: RefCell<Pace> = RefCell::default();
}

/// Without the vDSO, whose `rdtsc` would undo [`kernel::task::trap_counter`].
fn now() -> Duration {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is valid to write.
    unsafe { libc::syscall(libc::SYS_clock_gettime, libc::CLOCK_MONOTONIC, &raw mut time) };
    Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec as u32)
}

/// Makes a round trip, which gets the number of yields to try.
pub(super) fn pace<T>(round_trip: impl FnOnce(u32) -> T) -> T {
    PACE.with_borrow_mut(|pace| {
        pace.pause_left = pace.pause_left.saturating_sub(1);
        if pace.pause_left > 0 {
            return round_trip(0);
        }
        if pace.quick == 0 {
            pace.batch_began = now();
        }
        let output = round_trip(YIELDS);
        pace.quick += 1;
        if pace.quick.is_multiple_of(BATCH) {
            let began = std::mem::replace(&mut pace.batch_began, now());
            if pace.batch_began.saturating_sub(began) > SLOW {
                pace.pause = if pace.quick < SOON { pace.pause * 2 } else { 0 }.clamp(PAUSES.0, PAUSES.1);
                (pace.pause_left, pace.quick) = (pace.pause, 0);
            }
        }
        output
    })
}
