//! What was appended to logs since the last transaction of redb: one write and one sync a round.
//!
//! A transaction in a B-tree costs far more than what a round of raft adds, a few entries and a vote. So
//! those go to the end of a file ([`super::Store::append`]), and to redb with the next transaction, which comes
//! when rows are written. Until then they are in memory, too: nobody reads the file but the next start.
//!
//! There are two files, which take turns: while a transaction takes over what one holds, the other one takes what is
//! appended meanwhile. When it has returned, the first one is empty as far as anybody cares.
//!
//! ```text
//! record, padded to whole blocks · record · …
//! record: sum of all that follows, number, newest commit, length · what is added to each group
//! ```
//!
//! Records are numbered without gaps, for as long as the store lives. The store keeps the number of the last
//! one that it holds. Sums are seeded by a number that the store has drawn, so that nobody else's record counts, nor
//! bytes that somebody has sent. At a start:
//!
//! - **Records that the store holds** count for nothing, whatever is left of them.
//! - **A torn one at the end** was never acknowledged, for its sync had not returned. It is left out.
//! - **One that is missing before others** was durable, for a record is written after the sync of the one
//!   before it. It has rotted, or went astray: the store is damaged. So it is if redb's newest commit is
//!   older than a record says: that commit has rotted.
//! - **What is found goes to the store, durably, before anything else**: a sync that failed in an earlier
//!   life may have left bytes that can be read and are not on the platter.
//!
//! What remains: damage to the youngest record cannot be told from a torn one. The next record or
//! transaction ends that, within a second.

use super::StoreError;
use super::appended::{self, Appended};
use super::blocks::{BLOCK, read_again, word};
use crate::GroupId;
use crate::codec::{self, WireEntry};
use rt::disk::{self, File};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// Names of the files in the data folder.
pub(super) const FILES: [&str; 2] = ["replica.journal", "replica.journal-2"];
/// Sum, number, newest commit, length of the body: eight bytes each.
const HEAD: usize = 32;
/// What a group takes in a record beside its entries' content, and an entry, at most.
const AROUND: usize = 64;
/// Beyond this many bytes it is time for a transaction.
const LONG: u64 = 4 << 20;

/// What the store knows of its journal.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Held {
    /// Seeds the sums.
    pub(super) seed: u64,
    /// The last record whose changes are in the store.
    pub(super) number: u64,
    /// The newest commit.
    pub(super) commit: u64,
}

/// What a transaction takes over.
#[derive(Debug, Default)]
pub struct Taken {
    pub(super) appended: Vec<Appended>,
    /// Number of the last record.
    pub(super) number: u64,
}

/// The files, and what is only there.
pub(super) struct Journal {
    folder: PathBuf,
    /// The one that takes records comes first.
    files: Option<[File; 2]>,
    seed: u64,
    /// Of the last record.
    number: u64,
    /// Where the next one begins.
    end: u64,
    pending: Vec<Appended>,
    /// The other file holds what a transaction takes over.
    taken: bool,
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

impl Journal {
    /// The journal of the store in the folder `data`, which holds all of it.
    pub(super) fn new(data: &Path, held: Held) -> Self {
        let Held { seed, number, .. } = held;
        let (folder, pending) = (data.to_owned(), Vec::new());
        Journal { folder, files: None, seed, number, end: 0, pending, taken: false }
    }

    /// Makes the files, durably, if there are none.
    pub(super) fn create(&mut self) -> Result<&File, StoreError> {
        let files = match self.files.take() {
            Some(files) => files,
            None => {
                let [first, second] = FILES.map(|name| disk::open(&self.folder.join(name)));
                let files = [first?, second?];
                disk::sync_dir(&self.folder)?;
                files
            }
        };
        Ok(&self.files.insert(files)[0])
    }

    /// Appends a record, durably. `commit`: the store's newest one.
    pub(super) fn append(&mut self, added: Vec<Appended>, commit: u64) -> Result<(), StoreError> {
        let record = encode(&added, self.seed, self.number + 1, commit);
        let end = self.end;
        let file = self.create()?;
        file.write_at(end, &record)?;
        file.sync()?;
        self.number += 1;
        self.end += record.len() as u64;
        appended::follow(&mut self.pending, added);
        Ok(())
    }

    /// True if there is much in it.
    pub(super) fn is_long(&self) -> bool {
        self.end >= LONG
    }

    /// What the store does not hold yet, for a transaction that takes it over: until [`Journal::held`] there can be no
    /// other one.
    pub(super) fn take(&mut self) -> Result<Taken, StoreError> {
        if self.taken {
            return Err(io::Error::new(ErrorKind::ResourceBusy, "another transaction is under way").into());
        }
        self.taken = true;
        if let Some(files) = self.files.as_mut().filter(|_| self.end > 0) {
            files.swap(0, 1);
            self.end = 0;
        }
        Ok(Taken { appended: std::mem::take(&mut self.pending), number: self.number })
    }

    /// The store holds what was taken.
    pub(super) fn held(&mut self) {
        self.taken = false;
    }
}

fn encode(appended: &[Appended], seed: u64, number: u64, commit: u64) -> Vec<u8> {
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
    let length = (record.len() - HEAD) as u64;
    for (place, word) in [number, commit, length].into_iter().enumerate() {
        record[(place + 1) * 8..(place + 2) * 8].copy_from_slice(&word.to_le_bytes());
    }
    let sum = xxh3_64_with_seed(&record[8..], seed);
    record[..8].copy_from_slice(&sum.to_le_bytes());
    record.resize(record.len().next_multiple_of(BLOCK), 0);
    record
}

/// A record that is whole.
struct Record<'a> {
    number: u64,
    commit: u64,
    body: &'a [u8],
}

impl<'a> Record<'a> {
    /// The one at the beginning of `bytes`, if there is one.
    fn at(bytes: &'a [u8], seed: u64) -> Option<Self> {
        let end = usize::try_from(word(bytes, 3)).ok()?.checked_add(HEAD)?;
        let rest = bytes.get(8..end)?;
        let whole = xxh3_64_with_seed(rest, seed) == word(bytes, 0);
        whole.then(|| Record { number: word(bytes, 1), commit: word(bytes, 2), body: &bytes[HEAD..end] })
    }

    fn blocks(&self) -> usize {
        (HEAD + self.body.len()).div_ceil(BLOCK)
    }

    fn appended(&self) -> Result<Vec<Appended>, StoreError> {
        let unreadable = |reason: String| StoreError::Unreadable {
            group: 0,
            reason: format!("record {} of the journal: {reason}", self.number),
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
}

/// What a record with this body appends, as the body of a record; `None` if it makes no sense. See [`crate::fuzz`].
pub(crate) fn again(body: &[u8]) -> Option<Vec<u8>> {
    let appended = Record { number: 1, commit: 0, body }.appended().ok()?;
    let written = encode(&appended, 0, 1, 0);
    // What was just written is a record; if not, its body is empty, which no other one's is.
    Some(Record::at(&written, 0).map_or_else(Vec::new, |record| record.body.to_vec()))
}

/// What the store in the folder `data` does not hold, in order. `is_used`: there was a journal.
pub(super) fn read(data: &Path, held: Held, is_used: bool) -> Result<Vec<Vec<Appended>>, StoreError> {
    let mut found = BTreeMap::new();
    for name in FILES {
        match disk::open_existing(&data.join(name)) {
            Ok(file) => read_file(&file, held, &mut found)?,
            Err(error) if error.kind() == ErrorKind::NotFound && !is_used => {}
            Err(error) if error.kind() == ErrorKind::NotFound => {
                return Err(damaged(format!("{name} is gone")));
            }
            Err(error) => return Err(error.into()),
        }
    }
    // Records were synced one after the other, whichever file took them.
    for (expected, number) in (held.number + 1..).zip(found.keys()) {
        if *number != expected {
            return Err(damaged(format!("record {number} stands where {expected} should")));
        }
    }
    Ok(found.into_values().collect())
}

fn read_file(file: &File, held: Held, found: &mut BTreeMap<u64, Vec<Appended>>) -> Result<(), StoreError> {
    let length = usize::try_from(file.size_bytes()?).map_err(|_| io::Error::from(ErrorKind::FileTooLarge))?;
    let mut bytes = vec![0; length];
    read_again(file, 0, &mut bytes, 0)?;
    let mut block = 0;
    while let Some(rest) = bytes.get(block * BLOCK..).filter(|rest| !rest.is_empty()) {
        let Some(record) = Record::at(rest, held.seed) else {
            block += 1;
            continue;
        };
        if record.commit > held.commit {
            let (durable, newest) = (record.commit, held.commit);
            return Err(damaged(format!("commit {durable} was durable, and the newest one is {newest}")));
        }
        if record.number > held.number {
            found.insert(record.number, record.appended()?);
        }
        block += record.blocks();
    }
    Ok(())
}

fn damaged(reason: String) -> StoreError {
    StoreError::DamagedFile { reason: format!("the journal: {reason}") }
}
