//! Waking tasks at a moment of the simulated clock: what every timer is made of.

use madsim::time::TimeHandle;
use std::pin::pin;
use std::task::{Context, Waker};
use std::time::Instant;

/// Wakes `target` at `deadline` (of the simulated clock), once. The wake happens inside the timer
/// queue's lock: it may only mark and wake tasks, never add a timer.
pub(crate) fn wake_at(clock: &TimeHandle, deadline: Instant, target: Waker) {
    let mut sleep = pin!(clock.sleep_until(deadline));
    // `reset` knows no least duration, unlike the constructor.
    sleep.as_mut().reset(deadline);
    if sleep.as_mut().poll(&mut Context::from_waker(&target)).is_ready() {
        target.wake();
    }
}
