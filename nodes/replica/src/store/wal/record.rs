//! A record of the log. It has its blocks to itself, so that no write touches what is durable already.
//!
//! ```text
//! sum of all that follows · number · newest commit · kind and length · what is added to each group · padding
//! ```

use crate::GroupId;
use crate::codec::{self, WireEntry};
use crate::store::blocks::{BLOCK, read_again, word};
use crate::store::error::StoreError;
use raft::eraftpb::Entry;
use rt::disk::File;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind};
use std::ops::Range;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Four words of eight bytes.
const HEAD: usize = 32;
/// What a group takes in a record beside its entries' content, and an entry, at most.
const AROUND: usize = 64;
/// The bit beside the length that tells the kind.
const ATTACHED: u64 = 1 << 63;

/// What is added to a group's log.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Appended {
    pub group: GroupId,
    /// Raft's term.
    pub term: u64,
    /// Whom this replica voted for in that term, 0 for nobody.
    pub vote: u64,
    /// Raft's commit index.
    pub commit: u64,
    /// New entries; the first one replaces everything from its index on.
    pub entries: Vec<Entry>,
    /// Last index of the log before this, to know what the first new entry replaces.
    pub last_index_before: u64,
}

/// When what a record holds counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// As soon as it is durable: what a round of raft has added.
    Round,
    /// When a transaction says so: entries that come with one, and copies.
    Attached,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Head {
    pub(crate) number: u64,
    /// The newest commit of redb that was durable.
    pub(crate) commit: u64,
    pub(crate) kind: Kind,
}

/// A group's part of a record.
#[derive(Serialize, Deserialize)]
struct Part<'a> {
    group: GroupId,
    term: u64,
    vote: u64,
    commit: u64,
    last_index_before: u64,
    #[serde(borrow)]
    entries: Vec<WireEntry<'a>>,
}

pub(crate) fn encode(head: Head, appended: &[Appended], seed: u64) -> Vec<u8> {
    let size = |group: &Appended| AROUND + group.entries.iter().map(|e| AROUND + e.data.len()).sum::<usize>();
    let size = HEAD + appended.iter().map(size).sum::<usize>();
    let parts = appended.iter().map(|appended| {
        let Appended { group, term, vote, commit, last_index_before, ref entries } = *appended;
        let entries = entries.iter().map(codec::wire_entry).collect();
        Part { group, term, vote, commit, last_index_before, entries }
    });
    let parts: Vec<Part<'_>> = parts.collect();
    let mut record = Vec::with_capacity(size.next_multiple_of(BLOCK));
    record.resize(HEAD, 0);
    record = codec::append_to(record, &parts);
    let length = (record.len() - HEAD) as u64 | if head.kind == Kind::Attached { ATTACHED } else { 0 };
    for (place, word) in [head.number, head.commit, length].into_iter().enumerate() {
        record[(place + 1) * 8..(place + 2) * 8].copy_from_slice(&word.to_le_bytes());
    }
    let sum = xxh3_64_with_seed(&record[8..], seed);
    record[..8].copy_from_slice(&sum.to_le_bytes());
    record.resize(record.len().next_multiple_of(BLOCK), 0);
    record
}

/// Where the body ends of a record that begins with these bytes, if it is one.
fn body_end(bytes: &[u8]) -> Option<usize> {
    usize::try_from(word(bytes, 3) & !ATTACHED).ok()?.checked_add(HEAD)
}

/// The bytes that such a record takes.
pub(super) fn size(bytes: &[u8]) -> Option<usize> {
    body_end(bytes)?.checked_next_multiple_of(BLOCK)
}

/// A record that is whole.
pub(crate) struct Record<'a> {
    pub(crate) head: Head,
    body: &'a [u8],
}

impl<'a> Record<'a> {
    /// The one at the beginning of `bytes`, if there is one.
    pub(super) fn at(bytes: &'a [u8], seed: u64) -> Option<Self> {
        let (bytes, end) = (bytes.get(..size(bytes)?)?, body_end(bytes)?);
        let kind = if word(bytes, 3) & ATTACHED == 0 { Kind::Round } else { Kind::Attached };
        let head = Head { number: word(bytes, 1), commit: word(bytes, 2), kind };
        let whole = xxh3_64_with_seed(&bytes[8..end], seed) == word(bytes, 0);
        whole.then(|| Record { head, body: &bytes[HEAD..end] })
    }

    pub(crate) fn appended(&self) -> Result<Vec<Appended>, StoreError> {
        let unreadable = |reason: String| StoreError::Unreadable {
            group: 0,
            reason: format!("record {} of the log: {reason}", self.head.number),
        };
        let parts: Vec<Part<'_>> =
            postcard::from_bytes(self.body).map_err(|error| unreadable(error.to_string()))?;
        let parts = parts.into_iter().map(|part| {
            let Part { group, term, vote, commit, last_index_before, entries } = part;
            let entries = entries.iter().map(codec::entry_of).collect::<Result<_, _>>();
            let entries = entries.map_err(|error| unreadable(error.to_string()))?;
            Ok(Appended { group, term, vote, commit, entries, last_index_before })
        });
        parts.collect()
    }

    /// Fails if it was written after a commit that is newer than `newest`.
    pub(crate) fn check_commit(&self, newest: u64) -> Result<(), StoreError> {
        let durable = self.head.commit;
        if durable > newest {
            return Err(super::damaged(format!(
                "commit {durable} was durable, and the newest one is {newest}"
            )));
        }
        Ok(())
    }
}

/// The whole records among the bytes of a file, and where they lie.
pub(crate) fn records(bytes: &[u8], seed: u64) -> impl Iterator<Item = (Range<usize>, Record<'_>)> {
    let mut next = 0;
    std::iter::from_fn(move || {
        while next < bytes.len() {
            let (start, found) = (next, Record::at(&bytes[next..], seed));
            next += found.as_ref().map_or(BLOCK, |record| (HEAD + record.body.len()).next_multiple_of(BLOCK));
            if let Some(record) = found {
                return Some((start..next, record));
            }
        }
        None
    })
}

/// Fails unless `numbers` follow `checkpoint` without a gap. Records were synced one after the other, whichever file
/// took them.
pub(crate) fn check_numbers(checkpoint: u64, numbers: impl Iterator<Item = u64>) -> Result<(), StoreError> {
    match (checkpoint + 1..).zip(numbers).find(|(expected, number)| expected != number) {
        Some((expected, number)) => {
            Err(super::damaged(format!("record {number} stands where {expected} should")))
        }
        None => Ok(()),
    }
}

/// All bytes of a file.
pub(crate) fn read_all(file: &File) -> io::Result<Vec<u8>> {
    let length = usize::try_from(file.size_bytes()?).map_err(|_| io::Error::from(ErrorKind::FileTooLarge))?;
    read(file, 0, length)
}

pub(super) fn read(file: &File, offset: u64, length: usize) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; length];
    read_again(file, offset, &mut bytes, offset / BLOCK as u64)?;
    Ok(bytes)
}

/// What a record with this body appends, as the body of a record; `None` if it makes no sense. See [`crate::fuzz`].
pub(crate) fn again(body: &[u8]) -> Option<Vec<u8>> {
    let head = Head { number: 1, commit: 0, kind: Kind::Round };
    let written = encode(head, &Record { head, body }.appended().ok()?, 0);
    // What was just written is a record; if not, its body is empty, which no other one's is.
    Some(Record::at(&written, 0).map_or_else(Vec::new, |record| record.body.to_vec()))
}
