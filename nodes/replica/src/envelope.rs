//! A command on its way through the log.

use crate::codec::{append_to, to_bytes};
use crate::format::{BUDGETS, CLOCKS, FULL_MEMBERS, SERIES_EXPIRE};
use crate::room::Room;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A command, and what makes its retries harmless. Prints its size: what it holds is nobody's but its app's.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The client's idempotency key.
    pub key: Option<String>,
    /// The command, in its app's encoding.
    #[serde(with = "serde_bytes")]
    pub payload: Vec<u8>,
}

impl fmt::Debug for Envelope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Envelope({} bytes, keyed: {})", self.payload.len(), self.key.is_some())
    }
}

impl Envelope {
    /// What tells a retry from another command under the same key.
    pub fn fingerprint(&self) -> u64 {
        xxhash_rust::xxh3::xxh3_64(&self.payload)
    }
}

/// How long a group remembers keys: it travels with the entries, so that all replicas forget alike, whatever
/// their nodes are set to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyMemory {
    /// How long, in milliseconds of the log's time.
    pub ms: u64,
    /// Bytes that keys and answers may take. Beyond that, new keys are refused.
    pub bytes: u64,
}

impl Default for KeyMemory {
    fn default() -> Self {
        KeyMemory { ms: 600_000, bytes: 64 << 20 }
    }
}

/// How old keys are: a clock of the group's own, which only runs while somebody leads it. Whatever becomes of
/// the cluster's time, while all nodes are down or when it is corrected, no key is older for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyClock {
    /// Milliseconds since the group's first entry of format 5.
    pub at_ms: u64,
    /// How long keys are remembered.
    pub memory: KeyMemory,
}

/// One log entry: commands that arrived together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// Milliseconds since the Unix epoch: the cluster's time, or in an older entry the leader's wall clock.
    pub at_ms: u64,
    /// How old keys are; `None` in entries of formats before 5, whose time is the leader's own.
    pub keys: Option<KeyClock>,
    /// What the states may take in memory: bounded for good as soon as all members speak [`BUDGETS`], and full for this
    /// entry only, if they speak [`FULL_MEMBERS`]. Goes with `keys`.
    pub room: Room,
    /// The commands, in order.
    pub envelopes: Vec<Envelope>,
}

/// In front of a batch of format 5: what older ones begin with, a number in its shortest form, never looks
/// like this.
const TIMED: [u8; 2] = [0x80, 0x00];
/// The same in front of one of format 7,
const BOUNDED: [u8; 2] = [0x81, 0x00];
/// and of one of format 8 for members without memory.
const FULL: [u8; 2] = [0x82, 0x00];
/// In place of these two since format 9, whose commands an older version would skip as invalid.
const BOUNDED_9: [u8; 2] = [0x83, 0x00];
const FULL_9: [u8; 2] = [0x84, 0x00];

/// What a batch takes in front of its commands, and each of these beside its key and payload, as a rule.
const HEAD_BYTES: usize = 32;
const AROUND_COMMAND_BYTES: usize = 6;

/// What a batch says of memory, if it is none of an older form, and what follows.
fn begun(bytes: &[u8]) -> Option<(Room, &[u8])> {
    let forms = [
        (TIMED, Room::Unbounded),
        (BOUNDED, Room::Bounded),
        (FULL, Room::Full),
        (BOUNDED_9, Room::Bounded),
        (FULL_9, Room::Full),
    ];
    forms.into_iter().find_map(|(begin, room)| Some((room, bytes.strip_prefix(&begin)?)))
}

impl Batch {
    /// The entry's bytes.
    pub fn encode(&self) -> Vec<u8> {
        self.encode_for(|_| false)
    }

    /// The same in the newest form that every member `speaks`.
    pub(crate) fn encode_for(&self, speaks: impl Fn(u32) -> bool) -> Vec<u8> {
        let Batch { at_ms, keys, room, envelopes } = self;
        match keys {
            None => to_bytes(&(at_ms, envelopes)),
            Some(keys) => {
                let begin = match room {
                    Room::Unbounded => TIMED,
                    Room::Bounded if speaks(SERIES_EXPIRE) => BOUNDED_9,
                    Room::Full if speaks(SERIES_EXPIRE) => FULL_9,
                    Room::Bounded => BOUNDED,
                    Room::Full => FULL,
                };
                // Large commands are not copied again as the entry grows.
                let size = |envelope: &Envelope| {
                    envelope.payload.len()
                        + envelope.key.as_ref().map_or(0, String::len)
                        + AROUND_COMMAND_BYTES
                };
                let mut bytes = Vec::with_capacity(HEAD_BYTES + envelopes.iter().map(size).sum::<usize>());
                bytes.extend_from_slice(&begin);
                append_to(bytes, &(at_ms, keys, envelopes))
            }
        }
    }

    /// The format that a node must speak to read an entry's bytes, if not every one can.
    pub fn needs(bytes: &[u8]) -> Option<u32> {
        if bytes.starts_with(&BOUNDED_9) || bytes.starts_with(&FULL_9) {
            return Some(SERIES_EXPIRE);
        }
        begun(bytes).map(|(room, _)| match room {
            Room::Unbounded => CLOCKS,
            Room::Bounded => BUDGETS,
            Room::Full => FULL_MEMBERS,
        })
    }

    /// The batch in an entry's bytes.
    ///
    /// # Errors
    /// If the bytes are not a batch.
    pub fn decode(bytes: &[u8]) -> Result<Self, postcard::Error> {
        match begun(bytes) {
            None => {
                let (at_ms, envelopes) = postcard::from_bytes(bytes)?;
                Ok(Batch { at_ms, keys: None, room: Room::Unbounded, envelopes })
            }
            Some((room, bytes)) => {
                let (at_ms, keys, envelopes) = postcard::from_bytes(bytes)?;
                Ok(Batch { at_ms, keys: Some(keys), room, envelopes })
            }
        }
    }
}

/// The answer to a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    /// What the state machine answered, now or the first time.
    Applied(#[serde(with = "serde_bytes")] Vec<u8>),
    /// The idempotency key was used for another command before. Nothing was done.
    KeyReused,
    /// There is no room to remember one more key. Nothing was done. Since format 5.
    NoRoomForKey {
        /// The first key is forgotten after this time.
        retry_after_ms: u64,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_forms_are_told_apart_whatever_the_time() {
        let envelope = Envelope { key: Some("k".into()), payload: vec![1, 2] };
        for at_ms in [0, 1, 127, 128, 1 << 14, 1_800_000_000_000, u64::MAX] {
            let timed = Some(KeyClock { at_ms: 7, ..KeyClock::default() });
            for (keys, room, needs) in [
                (None, Room::Unbounded, None),
                (timed, Room::Unbounded, Some(CLOCKS)),
                (timed, Room::Bounded, Some(BUDGETS)),
                (timed, Room::Full, Some(FULL_MEMBERS)),
            ] {
                let batch = Batch { at_ms, keys, room, envelopes: vec![envelope.clone()] };
                assert_eq!(Batch::needs(&batch.encode()), needs);
                let newest = batch.encode_for(|_| true);
                let needs = if room == Room::Unbounded { needs } else { Some(SERIES_EXPIRE) };
                assert_eq!((Batch::needs(&newest), Batch::decode(&newest)), (needs, Ok(batch.clone())));
                assert_eq!(Batch::decode(&batch.encode()), Ok(batch));
            }
        }
        // As format 4 wrote it: at 300, one command without a key.
        let old = [0xAC, 0x02, 1, 0, 1, 9];
        let envelopes = vec![Envelope { key: None, payload: vec![9] }];
        let batch = Batch { at_ms: 300, keys: None, room: Room::Unbounded, envelopes };
        assert_eq!((Batch::decode(&old), batch.encode()), (Ok(batch.clone()), old.to_vec()));
        assert!(Batch::decode(&TIMED).is_err());
    }
}
