//! How long a round waits for company. At low load a write leaves at once; at high load rounds fill: each costs a sync
//! and messages to all members, however little is in it.

use rt::time::{self, Instant};
use std::time::Duration;

/// After a round with this many events and commands the next one waits,
const BUSY: u32 = 8;
/// for this long by each of them. So waiting goes on only while they come at least that fast.
const ROOM_FOR_EACH: Duration = Duration::from_micros(60);
/// No round waits for longer than this from the beginning of the one before.
const LONGEST_ROUND: Duration = Duration::from_millis(2);

/// What the last round had.
#[derive(Default)]
pub(crate) struct Pacing {
    count: u32,
    since: Option<Instant>,
}

impl Pacing {
    pub(super) fn begin_round(&mut self) {
        self.since = Some(Instant::now());
    }

    /// Events were taken, or commands applied: to a follower, many of those are one event.
    pub(super) fn count(&mut self, more: usize) {
        self.count = self.count.saturating_add(u32::try_from(more).unwrap_or(u32::MAX));
    }

    /// Nothing went to the disk: reads, which only cost messages, do not wait for others.
    pub(super) fn was_cheap(&mut self) {
        self.count = 0;
    }

    /// Waits for company, if there was much.
    pub(super) async fn wait(&mut self) {
        let count = std::mem::take(&mut self.count);
        let next = self.since.map(|since| since + (ROOM_FOR_EACH * count).min(LONGEST_ROUND));
        if let Some(next) = next.filter(|next| count >= BUSY && Instant::now() < *next) {
            time::sleep_until(next).await;
        }
    }
}
