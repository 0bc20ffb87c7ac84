//! The write-ahead log: the entries of all groups of a node, in one sequence of records. One write and one sync a round.
//!
//! Records ([`record`]) go to the end of a segment, a file that is filled with zeros beforehand and used again
//! afterwards ([`segments`]). Entries stay there: redb holds only where they lie ([`index`]) and up to which record it
//! knows of them, the *checkpoint*. A start replays the records behind the checkpoint ([`recover`]). A segment is free
//! when all its entries are compacted away; the last few are copied, so that a quiet group does not hold it ([`read`]).
//!
//! Records are numbered without gaps while a process lives. Their sums are seeded by a number that the store has drawn,
//! so that nobody else's record counts, nor bytes that somebody has sent. What can go wrong, and what comes of it:
//!
//! - **A torn record at the end** was never acknowledged, for its sync had not returned. It is left out, and its number
//!   is never used again: whatever becomes of its bytes, they count for nothing.
//! - **A record that is missing before others** was durable, for each is written after the sync of the one before it.
//!   It has rotted: the store is damaged. So it is if an entry is not where the index says, or if a scrub finds a
//!   record that is not whole.
//! - **A write that went astray** is a missing record where it should be, and a rotten one where it landed. What is
//!   left in its place from the segment's earlier use has a number that nobody asks for.
//! - **A sync that failed** may leave bytes that can be read and are not on the platter. Nothing is written after it,
//!   so that can be the youngest record only, and a start writes that one again before it counts.
//! - **A segment's name** is synced before anything is written to it, and again at each start. Segments are emptied
//!   and never removed, and the index says how many there are: one that is gone is damage.
//! - **A commit of redb that has rotted** makes redb fall back to the one before. Each record names the newest commit
//!   that was durable when it was written, so that is noticed.
//!
//! What remains: damage to the youngest record cannot be told from a torn one, nor the loss of a segment that was made
//! since the last transaction from a log that ends before it. The next transaction ends both, within a second.

mod index;
mod read;
pub(super) mod record;
mod recover;
mod segments;

pub(super) use index::Index;
pub(super) use read::{entries, entries_in};
pub(super) use segments::{Filling, is_segment};

use super::blocks::BLOCK;
use super::error::StoreError;
use index::{Run, Span};
use record::{Appended, Head, Kind};
use segments::{SegmentId, Segments};
use std::io::{self, ErrorKind};
use std::path::Path;

/// Beyond this many bytes behind the checkpoint it is time for a transaction.
const LONG: u64 = 4 << 20;
/// Bytes that are filled with zeros ahead of the records, at least and at most.
const AHEAD: (u64, u64) = (128 << 10, 4 << 20);
/// Bytes of spare segments that are kept; the others are emptied.
const SPARE_BYTES: u64 = 64 << 20;
/// Zeros spare a sync the file system's own journal. Beside records of this size, they cost more than it does.
const LARGE_RECORD: u64 = 8 * BLOCK as u64;

/// What a round has added to a group.
#[derive(Debug)]
pub(super) struct Added {
    /// Without its entries.
    pub(super) state: Appended,
    /// Where those lie.
    run: Option<Run>,
}

/// What lies behind the checkpoint, for a transaction that moves it.
#[derive(Debug, Default)]
pub struct Taken {
    pub(super) added: Vec<Added>,
    /// Number of the last record.
    number: u64,
    records: u64,
    bytes: u64,
}

/// The end of the log.
pub(super) struct Wal {
    segments: Segments,
    seed: u64,
    /// Of the last record.
    number: u64,
    pending: Taken,
    /// A transaction is under way.
    is_taken: bool,
    /// It takes rounds: the entries of this store lie here.
    is_in_use: bool,
    /// The disk is nearly full.
    is_scarce: bool,
    /// How a write has failed.
    failure: Option<(ErrorKind, String)>,
}

impl Wal {
    /// That of a store in the folder `data` which has none yet.
    pub(super) fn unused(data: &Path) -> Self {
        Wal {
            segments: Segments::new(data),
            seed: 0,
            number: 0,
            pending: Taken::default(),
            is_taken: false,
            is_in_use: false,
            is_scarce: false,
            failure: None,
        }
    }

    /// Empties what an earlier try to begin it has left.
    pub(super) fn discard(&mut self) -> Result<(), StoreError> {
        self.segments.discard()
    }

    /// Begins it. Nothing of it counts until the index is in the store.
    pub(super) fn begin(&mut self) -> Index {
        self.seed = rt::random::u64();
        Index::new(self.seed)
    }

    pub(super) fn room_is_scarce(&mut self, is_scarce: bool) -> io::Result<()> {
        self.is_scarce = is_scarce;
        self.segments.keep_spare(if is_scarce { AHEAD.0 } else { SPARE_BYTES })
    }

    pub(super) fn is_in_use(&self) -> bool {
        self.is_in_use
    }

    /// Appends a round, durably. `commit`: the store's newest one.
    pub(super) fn append(&mut self, round: Vec<Appended>, commit: u64) -> Result<(), StoreError> {
        let (span, bytes) = self.write(Kind::Round, &round, commit)?;
        self.pending.added.extend(round.into_iter().map(|appended| Added::at(span, appended)));
        self.pending.records += 1;
        self.pending.bytes += bytes;
        Ok(())
    }

    /// Writes entries, durably, that count when a transaction says where they lie.
    pub(super) fn attach(&mut self, parts: &[Appended], commit: u64) -> Result<Span, StoreError> {
        self.write(Kind::Attached, parts, commit).map(|(span, _)| span)
    }

    fn write(&mut self, kind: Kind, parts: &[Appended], commit: u64) -> Result<(Span, u64), StoreError> {
        if let Some((kind, text)) = &self.failure {
            return Err(io::Error::new(*kind, text.clone()).into());
        }
        let number = self.number + 1;
        let record = record::encode(Head { number, commit, kind }, parts, self.seed);
        let written = self.segments.write(number, &record);
        let segment = written.inspect_err(|error| self.failure = Some((error.kind(), error.to_string())))?;
        self.number = number;
        Ok((Span::of(segment, number), record.len() as u64))
    }

    /// True if much lies behind the checkpoint.
    pub(super) fn is_long(&self) -> bool {
        self.pending.bytes >= LONG
    }

    /// What lies behind the checkpoint, for a transaction: until [`Wal::committed`] there can be no other one.
    pub(super) fn take(&mut self) -> Result<Taken, StoreError> {
        if std::mem::replace(&mut self.is_taken, true) {
            return Err(io::Error::new(ErrorKind::ResourceBusy, "another transaction is under way").into());
        }
        Ok(Taken { number: self.number, ..std::mem::take(&mut self.pending) })
    }

    /// The transaction is durable.
    pub(super) fn committed(&mut self) {
        self.is_taken = false;
    }

    /// Segments of which so little is needed that it should be copied.
    pub(super) fn sparse(&self, index: &Index) -> Vec<SegmentId> {
        if self.is_scarce && !self.segments.has_filled_spare() {
            return Vec::new();
        }
        index.sparse(self.segments.closed(index.checkpoint), self.is_scarce)
    }

    /// How many segments there are.
    pub(super) fn count(&self) -> usize {
        self.segments.count()
    }

    /// `index` is durable: what it does not need is free.
    pub(super) fn follow(&mut self, index: &Index) -> Result<(), StoreError> {
        self.is_in_use = true;
        let live = index.live_bytes();
        let closed = self.segments.closed(index.checkpoint);
        let free: Vec<SegmentId> = closed.map(|(id, _)| id).filter(|id| !live.contains_key(id)).collect();
        self.segments.release(&free)?;
        Ok(self.room_is_scarce(self.is_scarce)?)
    }

    /// A segment that is to be filled with zeros, if rounds like those `taken` would soon find none.
    pub(super) fn begin_filling(&mut self, index: &Index, taken: &Taken) -> io::Result<Option<Filling>> {
        if taken.bytes > taken.records * LARGE_RECORD || self.is_scarce || self.failure.is_some() {
            return Ok(None);
        }
        let (least, most) = AHEAD;
        let wanted = (2 * taken.bytes).clamp(least, most);
        // Long logs get larger segments, so that there are few.
        let live: u64 = index.live_bytes().values().sum();
        self.segments.begin_filling(wanted, (live / 8).clamp(wanted, most).next_multiple_of(BLOCK as u64))
    }

    /// It is filled, as far as there was room.
    pub(super) fn filled(&mut self, filling: &Filling) {
        self.segments.filled(filling);
    }

    /// Looks at the records in the next `blocks` blocks, and begins anew after the last.
    pub(super) fn scrub(&mut self, blocks: u64) -> Result<(), StoreError> {
        if self.failure.is_some() { Ok(()) } else { self.segments.scrub(self.seed, blocks) }
    }
}

impl Added {
    fn at(span: Span, mut state: Appended) -> Self {
        let run = Run::of(span, &std::mem::take(&mut state.entries)).map(Run::open);
        Added { state, run }
    }
}

fn damaged(reason: impl std::fmt::Display) -> StoreError {
    StoreError::DamagedFile { reason: format!("the log: {reason}") }
}
