//! The time of a log: part of a group's replicated state and of its snapshots.
//!
//! Since format 5 an entry carries the cluster's time. It never goes back: an entry that brings an earlier
//! one has the latest that came, so that time stands still while a log is ahead. What older entries carry,
//! one machine's clock, has no say any more from the first such entry on: a log that was stamped a month
//! ahead goes on with the right time.
//!
//! Beside it runs the clock that keys age by ([`KeyClock`]): a leader adds what has passed on its own monotonic
//! clock since the last entry that it applied, so that it never runs ahead of what has really passed. It leaves out
//! the time in which it knew no leader.

use crate::codec::to_bytes;
use crate::dedup::ROW_PREFIX;
use crate::envelope::{Batch, KeyClock, KeyMemory};
use crate::format::{BUDGETS, CLOCKS};
use crate::machine::{Room, Row, RowChange};
use rt::time::Instant;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What keys may age by beyond the ticks that had a leader: entries come between two ticks.
const BETWEEN_TICKS: Duration = Duration::from_secs(1);

/// What is replicated of it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Passed {
    at_ms: u64,
    keys: KeyClock,
}

/// The cluster's time as a group's log has it, and the clock that keys age by.
#[derive(Debug, Default)]
pub struct LogTime {
    /// `None` in a log that no entry of format 5 is in.
    passed: Option<Passed>,
    /// An entry of format 7 is in the log.
    bounded: bool,
    changed: bool,
    /// When the newest time came, on this node's monotonic clock. Not replicated.
    since: Option<Instant>,
    /// For how long the group has had a leader since then, as far as this node knows. Not replicated.
    led: Duration,
}

impl LogTime {
    /// The row's key.
    pub const ROW: [u8; 2] = [ROW_PREFIX, b't'];

    /// The latest time, if the log has the cluster's.
    pub fn at_ms(&self) -> Option<u64> {
        self.passed.map(|passed| passed.at_ms)
    }

    /// True from the entry on with which the memory of states is bounded: every replica comes to it at the same place.
    pub fn is_bounded(&self) -> bool {
        self.bounded
    }

    /// How old keys are, if they age by time.
    pub fn keys(&self) -> Option<KeyClock> {
        self.passed.map(|passed| passed.keys)
    }

    /// The same for an entry that is proposed now by a node that remembers keys for this long.
    pub fn keys_now(&self, memory: KeyMemory) -> KeyClock {
        let before_ms = self.keys().map_or(0, |keys| keys.at_ms);
        let led_ms = u64::try_from((self.led + BETWEEN_TICKS).as_millis()).unwrap_or(u64::MAX);
        KeyClock { at_ms: before_ms.saturating_add(self.since_ms().min(led_ms)), memory }
    }

    /// A tick has passed in which the group had a leader.
    pub fn was_led_for(&mut self, tick: Duration) {
        self.led += tick;
    }

    /// What it must be at least by now, as far as this node can tell without any other.
    pub fn least_ms(&self) -> Option<u64> {
        Some(self.at_ms()?.saturating_add(self.since_ms()))
    }

    fn since_ms(&self) -> u64 {
        let since = self.since.map_or(0, |since| since.elapsed().as_millis());
        u64::try_from(since).unwrap_or(u64::MAX)
    }

    /// The time of a batch.
    pub fn pass(&mut self, batch: &Batch) -> u64 {
        match (batch.keys, self.passed) {
            (None, None) => batch.at_ms,
            // Of a leader that had not heard yet that everybody speaks format 5: its clock has no say.
            (None, Some(passed)) => passed.at_ms,
            (Some(mut keys), before) => {
                let before_ms = before.map_or(0, |before| before.at_ms);
                keys.at_ms = keys.at_ms.max(before.map_or(0, |before| before.keys.at_ms));
                rt::sometimes!(batch.at_ms < before_ms, "group: the log's time stood still");
                let at_ms = batch.at_ms.max(before_ms);
                let now = Some(Passed { at_ms, keys });
                let bounded = self.bounded || batch.room != Room::Unbounded;
                self.changed |= now != self.passed || bounded != self.bounded;
                (self.passed, self.bounded) = (now, bounded);
                (self.since, self.led) = (Some(Instant::now()), Duration::ZERO);
                at_ms
            }
        }
    }

    /// The row, if it changed since the last call.
    pub fn take_change(&mut self) -> Option<RowChange> {
        let passed = self.passed.filter(|_| std::mem::take(&mut self.changed))?;
        // Older versions read no further than the time, and none of them is left.
        let row = if self.bounded { to_bytes(&(passed, self.bounded)) } else { to_bytes(&passed) };
        Some((Self::ROW.to_vec(), Some(row)))
    }

    /// The format that a node must speak to go on from such a row.
    pub fn needs(row: &[u8]) -> u32 {
        let rest = postcard::take_from_bytes::<Passed>(row).map(|(_, rest)| rest);
        if rest.is_ok_and(|rest| !rest.is_empty()) { BUDGETS } else { CLOCKS }
    }

    /// Takes the row back at a restart.
    ///
    /// # Errors
    /// If the row does not decode.
    pub fn restore(&mut self, (_, value): &Row) -> Result<(), String> {
        let read = postcard::take_from_bytes(value);
        let (passed, rest) = read.map_err(|error| format!("the log's time: {error}"))?;
        (self.passed, self.since) = (Some(passed), Some(Instant::now()));
        self.bounded = !rest.is_empty();
        Ok(())
    }

    /// Hash over it; 0 in a log without it.
    pub fn hash(&self) -> u64 {
        self.passed.map_or(0, |passed| {
            let KeyClock { at_ms, memory: KeyMemory { ms, bytes } } = passed.keys;
            let words = [passed.at_ms, at_ms, ms, bytes].map(u64::to_le_bytes).concat();
            xxhash_rust::xxh3::xxh3_64_with_seed(&words, u64::from(self.bounded))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(at_ms: u64, timed: bool) -> Batch {
        let keys = timed.then(KeyClock::default);
        Batch { at_ms, keys, room: Room::Unbounded, envelopes: Vec::new() }
    }

    #[test]
    fn it_heals_with_the_first_agreed_time_and_never_goes_back_after_it() {
        let mut time = LogTime::default();
        let month = 31 * 86_400_000;
        assert_eq!(time.pass(&batch(1_000 + month, false)), 1_000 + month);
        assert_eq!((time.at_ms(), time.take_change(), time.hash()), (None, None, 0));
        assert_eq!(time.pass(&batch(2_000, true)), 2_000, "what was stamped before is over");
        assert_eq!(time.pass(&batch(3_000 + month, false)), 2_000, "and stays so");
        assert_eq!(time.pass(&batch(1_500, true)), 2_000);
        assert_eq!(time.pass(&batch(2_500, true)), 2_500);
        let (key, value) = time.take_change().unwrap();
        assert_eq!(time.take_change(), None);
        let mut again = LogTime::default();
        again.restore(&(key, value.unwrap())).unwrap();
        assert_eq!((again.at_ms(), again.hash()), (Some(2_500), time.hash()));
        assert!(again.least_ms() >= Some(2_500));
        assert!(again.restore(&(Vec::new(), vec![0x80])).is_err());
    }

    #[test]
    fn memory_is_bounded_from_one_entry_on_and_after_a_restart() {
        let mut time = LogTime::default();
        time.pass(&batch(1, true));
        let (_, before) = time.take_change().unwrap();
        let hash = time.hash();
        time.pass(&Batch { room: Room::Bounded, ..batch(1, true) });
        assert!(time.is_bounded() && time.hash() != hash);
        let (key, after) = time.take_change().unwrap();
        // Of a leader that has not heard of it yet.
        time.pass(&batch(1, true));
        assert!(time.is_bounded());
        for (row, bounded, needs) in [(before, false, CLOCKS), (after, true, BUDGETS)] {
            let row = row.unwrap();
            assert_eq!(LogTime::needs(&row), needs);
            let mut again = LogTime::default();
            again.restore(&(key.clone(), row)).unwrap();
            assert_eq!((again.is_bounded(), again.at_ms()), (bounded, Some(1)));
        }
    }

    #[test]
    fn keys_age_by_what_passes_while_somebody_leads_and_by_nothing_else() {
        let mut time = LogTime::default();
        let entry = |at_ms, keys| Batch { keys: Some(keys), ..batch(at_ms, true) };
        let first = time.keys_now(KeyMemory::default());
        assert_eq!(first.at_ms, 0);
        time.pass(&entry(1_000, first));
        // All nodes were down for a day, or a clock was put right: the log's time jumps.
        let next = time.keys_now(KeyMemory::default());
        time.pass(&entry(86_400_000, next));
        assert!(time.keys().unwrap().at_ms < 60_000, "{:?}", time.keys());
        // A leader that is behind does not turn it back.
        time.pass(&entry(86_400_001, KeyClock { at_ms: 5_000_000, memory: KeyMemory::default() }));
        time.pass(&entry(86_400_002, next));
        assert_eq!(time.keys().unwrap().at_ms, 5_000_000);
    }
}
