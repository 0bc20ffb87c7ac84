//! Definitions of series, each once: their bytes one after the other, found by what they are.
//!
//! A partition finds the places of its series so, and a batch numbers those that it brings.

use super::command::Kind;
use hashbrown::HashTable;
use replica::codec::append_to;
use serde::{Serialize, Serializer};
use serde_bytes::Bytes;
use std::hash::{BuildHasher, RandomState};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// What a definition with a tag or two takes, as a rule.
const USUAL_BYTES: usize = 48;

/// Definitions, numbered in the order in which they came.
pub(super) struct Definitions {
    bytes: Vec<u8>,
    /// Where each ends.
    ends: Vec<usize>,
    /// Their numbers, by hashes of their bytes. Only looked up, never walked through: its order is random.
    numbers: HashTable<u32>,
    /// Keeps clients from choosing definitions that meet in one hash.
    seed: u64,
}

impl Default for Definitions {
    fn default() -> Self {
        Definitions::with_capacity(0)
    }
}

/// Has the bytes of a [`super::command::DefinitionRef`], whose tags need not be gathered for it.
#[derive(Serialize)]
struct Definition<'a, T: Iterator<Item = (&'a str, &'a str)> + Clone> {
    kind: Kind,
    name: &'a str,
    #[serde(serialize_with = "pairs")]
    tags: T,
}

fn pairs<'a, T, S>(tags: &T, serializer: S) -> Result<S::Ok, S::Error>
where
    T: Iterator<Item = (&'a str, &'a str)> + Clone,
    S: Serializer,
{
    serializer.collect_seq(tags.clone())
}

impl Definitions {
    /// None yet, and room for this many.
    pub(super) fn with_capacity(count: usize) -> Self {
        Definitions {
            bytes: Vec::with_capacity(count * USUAL_BYTES),
            ends: Vec::with_capacity(count),
            numbers: HashTable::with_capacity(count),
            seed: RandomState::new().hash_one(0u8),
        }
    }

    /// The number of the definition with these bytes.
    pub(super) fn number(&self, bytes: &[u8]) -> Option<u32> {
        self.find(self.hash(bytes), bytes)
    }

    /// The same, and without a search if `guess` is right.
    pub(super) fn number_guessing(&self, guess: u32, bytes: &[u8]) -> Option<u32> {
        let is_right = (guess as usize) < self.ends.len() && at(&self.bytes, &self.ends, guess) == bytes;
        if is_right { Some(guess) } else { self.number(bytes) }
    }

    /// Takes in one that is new; gives its number.
    pub(super) fn push(&mut self, bytes: &[u8]) -> u32 {
        let hash = self.hash(bytes);
        self.bytes.extend_from_slice(bytes);
        self.take_in(hash)
    }

    /// The number of a series with its tags in the order of their keys. A new one is taken in.
    pub(super) fn number_of<'a, T>(&mut self, kind: Kind, name: &'a str, tags: T) -> u32
    where
        T: ExactSizeIterator<Item = (&'a str, &'a str)> + Clone,
    {
        let begin = self.bytes.len();
        self.bytes = append_to(std::mem::take(&mut self.bytes), &Definition { kind, name, tags });
        let new = self.bytes.get(begin..).unwrap_or_default();
        let hash = self.hash(new);
        match self.find(hash, new) {
            Some(number) => {
                self.bytes.truncate(begin);
                number
            }
            None => self.take_in(hash),
        }
    }

    /// All of them.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Bytes> {
        (0..self.ends.len() as u32).map(|number| Bytes::new(at(&self.bytes, &self.ends, number)))
    }

    fn hash(&self, bytes: &[u8]) -> u64 {
        xxh3_64_with_seed(bytes, self.seed)
    }

    fn find(&self, hash: u64, wanted: &[u8]) -> Option<u32> {
        self.numbers.find(hash, |number| at(&self.bytes, &self.ends, *number) == wanted).copied()
    }

    /// What was written behind the last definition is one.
    fn take_in(&mut self, hash: u64) -> u32 {
        let Definitions { bytes, ends, numbers, seed } = self;
        // A partition holds far fewer series than 32 bits can number, and so does a batch.
        let number = ends.len() as u32;
        ends.push(bytes.len());
        numbers.insert_unique(hash, number, |number| xxh3_64_with_seed(at(bytes, ends, *number), *seed));
        number
    }
}

fn at<'b>(bytes: &'b [u8], ends: &[usize], number: u32) -> &'b [u8] {
    let number = number as usize;
    let begin = if number == 0 { 0 } else { ends[number - 1] };
    &bytes[begin..ends[number]]
}

#[cfg(test)]
mod tests {
    use super::super::command::DefinitionRef;
    use super::*;
    use proptest::prelude::*;
    use replica::codec::to_bytes;

    proptest! {
        #[test]
        fn each_is_there_once_with_the_bytes_that_logs_hold(
            series in proptest::collection::vec(("[ab]{1,2}", proptest::collection::vec(("[a-c]", "[a-c]?"), 0..3)), 1..80),
        ) {
            let mut definitions = Definitions::default();
            let mut expected: Vec<Vec<u8>> = Vec::new();
            for (name, tags) in &series {
                let tags: Vec<(&str, &str)> = tags.iter().map(|(key, value)| (&**key, &**value)).collect();
                let number = definitions.number_of(Kind::Gauge, name, tags.iter().copied()) as usize;
                let bytes = to_bytes(&DefinitionRef { kind: Kind::Gauge, name, tags });
                let known = expected.iter().position(|known| *known == bytes);
                prop_assert_eq!(number, known.unwrap_or(expected.len()));
                prop_assert_eq!(definitions.number(&bytes), Some(number as u32));
                for guess in [0, number as u32, number as u32 + 1, u32::MAX] {
                    prop_assert_eq!(definitions.number_guessing(guess, &bytes), Some(number as u32));
                    prop_assert_eq!(definitions.number_guessing(guess, b"none"), None);
                }
                if known.is_none() {
                    expected.push(bytes);
                }
            }
            prop_assert!(definitions.iter().map(|bytes| bytes.to_vec()).eq(expected));
        }
    }
}
