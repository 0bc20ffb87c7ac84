//! Waiting, and trying again.

use rt::time::{Instant, sleep};
use std::time::Duration;

/// How often a condition is looked at.
pub(super) const GLANCE: Duration = Duration::from_millis(50);

pub(crate) async fn until(holds: impl Fn() -> bool) {
    while !holds() {
        sleep(GLANCE).await;
    }
}

/// Growing pauses between tries, within a limit of time.
pub(crate) struct Backoff {
    began: Instant,
    limit: Duration,
}

impl Backoff {
    pub(crate) fn new(limit: Duration) -> Self {
        Backoff { began: Instant::now(), limit }
    }

    /// Waits for the next try; false if the time is up.
    pub(crate) async fn again(&self) -> bool {
        let spent = self.began.elapsed();
        sleep((spent / 3).max(GLANCE).min(self.limit.saturating_sub(spent))).await;
        spent < self.limit
    }
}
