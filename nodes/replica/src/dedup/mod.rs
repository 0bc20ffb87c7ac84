//! First answers by idempotency key: part of a group's replicated state and of its snapshots.
//!
//! Since format 5 a key is remembered for [`KeyMemory::ms`](crate::envelope::KeyMemory::ms), by the clock of
//! its group ([`KeyClock`]), whatever else comes. What that takes is counted, keys and answers, and bounded: when
//! there is no room, new keys are refused and nothing is done under them; no key is forgotten early. All of that
//! comes with the entries: replicas must forget, and refuse, at the same one.
//!
//! Before, the newest [`CAPACITY`] keys were remembered. Those that are left when the clock begins count
//! as having come at its start.
//!
//! Keys are numbered by the place of their commands in the log, so that replicas have the same rows whatever they
//! have been through. (By count, before format 5: there the newest key is always in the table.)

use crate::codec::to_bytes;
use crate::envelope::{Answer, KeyClock};
use crate::machine::{Row, RowChange};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Keys that a group remembers before format 5.
pub const CAPACITY: u64 = 32_768;
/// Bits of a number that count within an entry: there are fewer commands in a frame.
const PLACE_BITS: u32 = 24;

/// Rows of the table begin with this byte; rows of a state machine never do.
pub const ROW_PREFIX: u8 = 0;
/// The second byte of rows of keys that are remembered for a time.
const TIMED: u8 = b'k';
/// What a key takes beside its own bytes, twice, and its answer's: entries of two trees, and what allocations
/// cost.
const OVERHEAD_BYTES: u64 = 160;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Remembered {
    key: String,
    fingerprint: u64,
    #[serde(with = "serde_bytes")]
    answer: Vec<u8>,
}

impl Remembered {
    fn size_bytes(&self) -> u64 {
        2 * self.key.len() as u64 + self.answer.len() as u64 + OVERHEAD_BYTES
    }
}

/// The table.
#[derive(Debug, Default)]
pub struct Dedup {
    /// In the order in which they came, with their times by the group's clock; `None`: before it began.
    by_number: BTreeMap<u64, (Remembered, Option<u64>)>,
    number_of: BTreeMap<String, u64>,
    /// What they take.
    bytes: u64,
    /// Rows to be written.
    changed: BTreeSet<Vec<u8>>,
}

impl Dedup {
    /// An empty table.
    pub fn new() -> Self {
        Dedup::default()
    }

    /// The answer to a command that came before under `key`, if any.
    pub fn lookup(&self, key: &str, fingerprint: u64) -> Option<Answer> {
        let (remembered, _) = self.by_number.get(self.number_of.get(key)?)?;
        if remembered.fingerprint == fingerprint {
            Some(Answer::Applied(remembered.answer.clone()))
        } else {
            Some(Answer::KeyReused)
        }
    }

    /// When the oldest key is over, by the group's clock.
    fn over_ms(&self, keys: KeyClock) -> Option<u64> {
        let (_, (_, came_ms)) = self.by_number.first_key_value()?;
        Some(came_ms.unwrap_or(0).saturating_add(keys.memory.ms))
    }

    /// Forgets what is over.
    pub fn pass(&mut self, keys: KeyClock) {
        while self.over_ms(keys).is_some_and(|over_ms| over_ms <= keys.at_ms) {
            rt::reachable!("dedup: a key was forgotten because its time was over");
            self.forget_oldest();
        }
    }

    /// How long it is at least until there is room for one more key; `None` if there is.
    pub fn full_for_ms(&self, keys: KeyClock) -> Option<u64> {
        let over_ms = self.over_ms(keys).filter(|_| self.bytes >= keys.memory.bytes)?;
        Some(over_ms.saturating_sub(keys.at_ms))
    }

    /// Remembers the first answer to the command with this number, under `key`, for its time.
    pub fn remember(&mut self, key: &str, fingerprint: u64, answer: &[u8], number: u64, keys: KeyClock) {
        let remembered = Remembered { key: key.to_owned(), fingerprint, answer: answer.to_vec() };
        self.changed.insert(row_key(number, true));
        self.insert(number, remembered, Some(keys.at_ms));
    }

    /// The same before format 5: until this many others have come.
    pub fn remember_by_count(&mut self, key: &str, fingerprint: u64, answer: &[u8]) {
        let number = self.by_number.last_key_value().map_or(0, |(newest, _)| newest + 1);
        let remembered = Remembered { key: key.to_owned(), fingerprint, answer: answer.to_vec() };
        self.changed.insert(row_key(number, false));
        self.insert(number, remembered, None);
        while self.by_number.first_key_value().is_some_and(|(oldest, _)| oldest + CAPACITY <= number) {
            self.forget_oldest();
        }
    }

    fn insert(&mut self, number: u64, remembered: Remembered, came_ms: Option<u64>) {
        self.bytes += remembered.size_bytes();
        self.number_of.insert(remembered.key.clone(), number);
        self.by_number.insert(number, (remembered, came_ms));
    }

    fn forget_oldest(&mut self) {
        let Some((number, (remembered, came_ms))) = self.by_number.pop_first() else { return };
        self.number_of.remove(&remembered.key);
        self.changed.insert(row_key(number, came_ms.is_some()));
        self.bytes = self.bytes.saturating_sub(remembered.size_bytes());
    }

    /// Keys remembered now.
    pub fn len(&self) -> usize {
        self.by_number.len()
    }

    /// True if no key is remembered.
    pub fn is_empty(&self) -> bool {
        self.by_number.is_empty()
    }

    /// What they take.
    pub fn size_bytes(&self) -> u64 {
        self.bytes
    }

    /// Rows changed since the last call.
    pub fn take_changes(&mut self) -> Vec<RowChange> {
        let changed = std::mem::take(&mut self.changed);
        let row = |key: Vec<u8>| {
            let entry = number_in(&key).and_then(|(number, _)| self.by_number.get(&number));
            let value = entry.map(|(remembered, at_ms)| match at_ms {
                None => to_bytes(remembered),
                Some(at_ms) => to_bytes(&(at_ms, remembered)),
            });
            (key, value)
        };
        changed.into_iter().map(row).collect()
    }

    /// Takes one row back at a restart.
    ///
    /// # Errors
    /// If the row does not decode.
    pub fn restore(&mut self, (key, value): &Row) -> Result<(), String> {
        let (number, timed) = number_in(key).ok_or("a dedup row with a key of the wrong size")?;
        let broken = |error: postcard::Error| format!("dedup row {number}: {error}");
        let (at_ms, remembered) = if timed {
            let (at_ms, remembered) = postcard::from_bytes(value).map_err(broken)?;
            (Some(at_ms), remembered)
        } else {
            (None, postcard::from_bytes(value).map_err(broken)?)
        };
        self.insert(number, remembered, at_ms);
        Ok(())
    }

    /// Hash over the table.
    pub fn hash(&self) -> u64 {
        self.by_number.iter().fold(0, |hash: u64, (number, (remembered, at_ms))| {
            let key = xxhash_rust::xxh3::xxh3_64_with_seed(remembered.key.as_bytes(), *number);
            let time = at_ms.map_or(0, |at_ms| at_ms.rotate_left(17).wrapping_add(1));
            hash.wrapping_add(key ^ remembered.fingerprint ^ time)
        })
    }
}

/// Numbers of the commands in the entry `index`, in their order: greater than those of all entries before.
pub fn numbers(index: u64) -> impl Iterator<Item = u64> {
    index.wrapping_shl(PLACE_BITS)..
}

fn row_key(number: u64, timed: bool) -> Vec<u8> {
    let kind = if timed { &[ROW_PREFIX, TIMED][..] } else { &[ROW_PREFIX] };
    [kind, &number.to_be_bytes()].concat()
}

/// The number in a row's key, and whether it came with a time.
fn number_in(key: &[u8]) -> Option<(u64, bool)> {
    let (kind, number) = key.split_last_chunk::<8>()?;
    let timed = match kind {
        [ROW_PREFIX] => false,
        [ROW_PREFIX, TIMED] => true,
        _ => return None,
    };
    Some((u64::from_be_bytes(*number), timed))
}

#[cfg(test)]
mod tests;
