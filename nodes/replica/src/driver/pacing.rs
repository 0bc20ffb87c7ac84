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
/// Commands that fill a round: no round waits for longer than it takes so many to come. Clients that wait for their
/// answers before they ask again would otherwise leave the processors idle.
const FULL: u32 = 32;

/// Bytes that count as a command more: a few large commands fill a round as well.
const COMMAND_BYTES: u32 = 512;

/// What a round has applied.
#[derive(Clone, Copy, Default)]
pub(crate) struct Applied {
    commands: u32,
    bytes: u32,
}

impl Applied {
    pub(super) fn add(&mut self, commands: usize, bytes: usize) {
        let small = |number| u32::try_from(number).unwrap_or(u32::MAX);
        *self = self.and(Applied { commands: small(commands), bytes: small(bytes) });
    }

    pub(super) fn and(self, more: Applied) -> Applied {
        let commands = self.commands.saturating_add(more.commands);
        Applied { commands, bytes: self.bytes.saturating_add(more.bytes) }
    }
}

/// What the last round had.
#[derive(Default)]
pub(crate) struct Pacing {
    events: u32,
    applied: Applied,
    since: Option<Instant>,
    /// From the beginning of the round before it to its own.
    gathered: Duration,
}

impl Pacing {
    pub(super) fn begin_round(&mut self, events: u32) {
        let now = Instant::now();
        self.gathered = self.since.replace(now).map_or(Duration::ZERO, |before| now - before);
        self.events = events;
    }

    /// To a follower, many commands are one event.
    pub(super) fn end_round(&mut self, applied: Applied) {
        self.applied = applied;
    }

    /// Nothing went to the disk: reads, which only cost messages, do not wait for others.
    pub(super) fn was_cheap(&mut self) {
        (self.events, self.applied) = (0, Applied::default());
    }

    /// How long after the last round's beginning the next one begins at the earliest.
    fn spacing(&self) -> Duration {
        let Applied { commands, bytes } = self.applied;
        let count = self.events.saturating_add(commands);
        if count < BUSY {
            return Duration::ZERO;
        }
        let filled = commands.saturating_add(bytes / COMMAND_BYTES);
        let until_full = self.gathered.saturating_mul(FULL).checked_div(filled);
        (ROOM_FOR_EACH * count).min(LONGEST_ROUND).min(until_full.unwrap_or(LONGEST_ROUND))
    }

    /// Waits for company, if there was much.
    pub(super) async fn wait(&self) {
        let spacing = self.spacing();
        let next = self.since.filter(|_| !spacing.is_zero()).map(|since| since + spacing);
        if let Some(next) = next.filter(|next| Instant::now() < *next) {
            time::sleep_until(next).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spacing_us(events: u32, commands: u32, bytes: u32, gathered_us: u64) -> u128 {
        let (applied, gathered) = (Applied { commands, bytes }, Duration::from_micros(gathered_us));
        Pacing { events, applied, since: None, gathered }.spacing().as_micros()
    }

    #[test]
    fn rounds_wait_only_between_little_load_and_much() {
        assert_eq!(spacing_us(1, 1, 8 << 10, 700), 0, "a client that is alone");
        assert_eq!(spacing_us(10, 0, 0, 2_000), 600);
        assert_eq!(spacing_us(20, 25, 1_000, 2_500), 2_000, "10,000 a second");
        assert_eq!(spacing_us(40, 92, 4_096, 2_500), 800, "some 40,000 a second");
        assert_eq!(spacing_us(8, 8, 124 << 10, 2_000), 250, "large batches");
    }
}
