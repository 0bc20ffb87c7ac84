//! How long a round waits for company: each costs a sync and messages to all members, however little is in it.
//!
//! At low load a write leaves at once. At medium load rounds wait until they are fuller. At high load they are full
//! anyway, and clients that wait for their answers before they ask again would leave the processors idle.

use rt::time::{self, Instant};
use std::mem::{replace, take};
use std::time::Duration;

/// After a round with this many events and commands the next one waits,
const BUSY: u32 = 8;
/// for this long by each of them. So waiting goes on only while they come at least that fast.
const ROOM_FOR_EACH: Duration = Duration::from_micros(60);
/// No round waits for longer than this from the beginning of the one before.
const LONGEST_ROUND: Duration = Duration::from_millis(2);
/// Commands a millisecond from which on the load is high,
const HIGH: usize = 14;
/// and commands and events from which on the thread is not woken for each: below, a quick answer is worth more.
const CROWDED: usize = 5;
/// Both are counted over this long at least: single rounds differ too much.
const WINDOW: Duration = Duration::from_millis(50);
/// Bytes that count as a command more: a few large commands fill a round as well.
const COMMAND_BYTES: usize = 512;

/// What a round has applied.
#[derive(Clone, Copy, Default)]
pub(crate) struct Applied {
    commands: usize,
    bytes: usize,
}

impl Applied {
    pub(super) fn add(&mut self, commands: usize, bytes: usize) {
        *self = self.and(Applied { commands, bytes });
    }

    pub(super) fn and(self, more: Applied) -> Applied {
        let commands = self.commands.saturating_add(more.commands);
        Applied { commands, bytes: self.bytes.saturating_add(more.bytes) }
    }
}

/// What the last rounds had.
#[derive(Default)]
pub(crate) struct Pacing {
    /// Events and commands of the last round.
    count: u32,
    since: Option<Instant>,
    /// When the present window began,
    window: Option<Instant>,
    /// and what it has had.
    applied: Applied,
    events: usize,
    /// What the window before it came to.
    is_high: bool,
    is_crowded: bool,
}

impl Pacing {
    /// A round begins, with so many events after its first one.
    pub(super) fn begin_round(&mut self, events: u32, now: Instant) {
        (self.count, self.since) = (events, Some(now));
        self.events += 1 + events as usize;
        let lasted = now - *self.window.get_or_insert(now);
        if lasted >= WINDOW {
            self.window = Some(now);
            self.end_window(usize::try_from(lasted.as_millis()).unwrap_or(usize::MAX));
        }
    }

    fn end_window(&mut self, lasted_ms: usize) {
        let (Applied { commands, bytes }, events) = (take(&mut self.applied), take(&mut self.events));
        let commands = commands + bytes / COMMAND_BYTES;
        self.is_high = commands / lasted_ms >= HIGH;
        let is_crowded = (commands + events) / lasted_ms >= CROWDED;
        if replace(&mut self.is_crowded, is_crowded) != is_crowded {
            rt::task::gather_wakes(is_crowded);
        }
    }

    /// To a follower, many commands are one event.
    pub(super) fn end_round(&mut self, applied: Applied) {
        self.count = self.count.saturating_add(u32::try_from(applied.commands).unwrap_or(u32::MAX));
        self.applied = self.applied.and(applied);
    }

    /// Nothing went to the disk: reads, which only cost messages, do not wait for others.
    pub(super) fn was_cheap(&mut self) {
        self.count = 0;
    }

    /// When the next round begins at the earliest, if it is to wait.
    fn next(&self) -> Option<Instant> {
        let since = self.since.filter(|_| self.count >= BUSY && !self.is_high)?;
        Some(since + (ROOM_FOR_EACH * self.count).min(LONGEST_ROUND))
    }

    /// Waits for company, if there was much.
    pub(super) async fn wait(&self) {
        if let Some(next) = self.next().filter(|next| Instant::now() < *next) {
            time::sleep_until(next).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// After a hundred such rounds, one every 2 ms: microseconds to the next one, and whether wakes are gathered.
    fn after(events: u32, commands: usize, bytes: usize) -> (u128, bool) {
        let (mut pacing, mut now) = (Pacing::default(), Instant::now());
        for _ in 0..100 {
            now += Duration::from_millis(2);
            pacing.begin_round(events, now);
            pacing.end_round(Applied { commands, bytes });
        }
        (pacing.next().map_or(0, |next| (next - now).as_micros()), pacing.is_crowded)
    }

    #[test]
    fn rounds_wait_only_between_low_load_and_high() {
        assert_eq!(after(1, 1, 100), (0, false), "a client that is alone");
        assert_eq!(after(1, 1, 8 << 10), (0, true), "also one with large writes");
        assert_eq!(after(4, 4, 200), (480, false));
        assert_eq!(after(20, 20, 1_000), (2_000, true), "10,000 a second");
        assert_eq!(after(20, 50, 2_500), (0, true), "25,000 a second");
        assert_eq!(after(8, 8, 64 << 10), (0, true), "large batches");
    }
}
