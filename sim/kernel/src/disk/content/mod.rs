//! One file: what is durable, what is live, the changes between them, and which sectors are bad.
//!
//! | module | what it holds |
//! |---|---|
//! | `ages` | which sync vouches for each sector |
//! | `loss` | what a power loss or a failed sync leaves of the changes |
//! | `unsaved` | what a failed sync has left in the cache |
//! | `range` | a sync of a part of the file |
//! | `damage` | rot, unreadable sectors, misdirected writes |

mod ages;
mod damage;
mod loss;
mod range;
mod unsaved;

pub(super) use damage::{Used, nth_of};
pub(super) use range::{WHOLE, pages_of};

use super::cache::Cache;
use super::pages::{Pages, SECTOR_BYTES, Written};
use super::store::Store;
use crate::injection::Injection;
use crate::rng::Rng;
use ages::{Ages, HOLE, RESERVED, UNSYNCED};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::sync::Arc;

/// How a sector is bad.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Bad {
    /// It reads as something else.
    Rotten,
    /// It cannot be read.
    Unreadable,
}

#[derive(Clone, Default)]
pub(super) struct Content {
    live: Cache,
    durable: Pages,
    pending: Vec<Pending>,
    /// For each page, the bytes of writes whose sync has failed.
    unsaved: BTreeMap<usize, Vec<Range<usize>>>,
    /// Something pending changes the length or fills a hole, which takes the journal.
    allocates: bool,
    /// When background writeback takes what is pending.
    pub(super) writeback_ns: Option<u64>,
    /// Of the live image.
    ages: Ages,
    /// Syncs that had something to vouch for. Writeback is none: the program does not know of it.
    syncs: u32,
    has_changed_since_sync: bool,
    bad: BTreeMap<usize, (Injection, Bad)>,
    strays: Vec<Stray>,
}

#[derive(Clone)]
struct Pending {
    /// How far the journal had come with this change.
    position: u64,
    /// It changes the length or fills a hole.
    allocates: bool,
    change: Change,
}

#[derive(Clone)]
enum Change {
    Write(Written),
    SetLen(usize),
}

/// A write that went elsewhere, as long as the page cache hides it.
#[derive(Clone)]
struct Stray {
    injection: Injection,
    offset: usize,
    bytes: Vec<u8>,
    /// What stood there before.
    before: Vec<u8>,
    /// The sync that is to blame, once it has happened.
    synced: Option<u32>,
    rng: Rng,
}

/// The sectors that bytes lie in.
fn touched(offset: usize, len: usize) -> Range<usize> {
    if len == 0 { 0..0 } else { offset / SECTOR_BYTES..(offset + len).div_ceil(SECTOR_BYTES) }
}

/// The sectors that bytes replace wholly.
fn covered(offset: usize, len: usize) -> Range<usize> {
    let end = (offset + len) / SECTOR_BYTES;
    offset.div_ceil(SECTOR_BYTES).min(end)..end
}

/// What programs do.
impl Content {
    /// As if it had been written at once and synced, so it has no holes.
    pub(super) fn of(durable: Pages) -> Self {
        let mut ages = Ages::default();
        ages.resize(durable.len().div_ceil(SECTOR_BYTES), 1);
        Content { live: Cache::of(durable.clone()), durable, ages, syncs: 1, ..Content::default() }
    }

    pub(super) fn live(&self) -> &Cache {
        &self.live
    }

    pub(super) fn durable(&self) -> &Pages {
        &self.durable
    }

    /// How many bytes of space it takes.
    pub(super) fn space(&self) -> usize {
        self.ages.taken() * SECTOR_BYTES
    }

    /// How many of `len` bytes at `offset` can be written when `free` bytes are left, and what they take.
    pub(super) fn fits(&self, offset: usize, len: usize, free: u64) -> (usize, usize) {
        let mut taken = 0;
        for (holes, _) in self.ages.runs(touched(offset, len)).filter(|(_, age)| *age == HOLE) {
            let room = usize::try_from(free - taken as u64).unwrap_or(usize::MAX) / SECTOR_BYTES;
            taken += holes.len().min(room) * SECTOR_BYTES;
            if room < holes.len() {
                return (((holes.start + room) * SECTOR_BYTES).saturating_sub(offset), taken);
            }
        }
        (len, taken)
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8], position: u64) {
        let written = Written::new(offset, bytes);
        let grows = written.end() > self.live.len();
        self.live.write(&written);
        self.dirty(written, position, grows);
    }

    fn dirty(&mut self, written: Written, position: u64, grows: bool) {
        self.dirty_unsaved(written.offset()..written.end(), position);
        self.queue(written, position, grows);
    }

    fn queue(&mut self, written: Written, position: u64, grows: bool) {
        let (mut allocates, sectors) = (grows, touched(written.offset(), written.len()));
        self.ages.reach(sectors.end);
        self.ages.change(sectors, |age| {
            allocates |= matches!(age, HOLE | RESERVED);
            UNSYNCED
        });
        self.allocates |= allocates;
        self.has_changed_since_sync = true;
        self.pending.push(Pending { position, allocates, change: Change::Write(written) });
    }

    /// Gives how many bytes of space are free with that.
    pub(super) fn set_len(&mut self, len: usize, position: u64) -> usize {
        let (sectors, before) = (len.div_ceil(SECTOR_BYTES), self.space());
        // A file that grows keeps what is reserved behind its end.
        if len <= self.live.len() {
            self.ages.resize(sectors.min(self.ages.len()), HOLE);
        }
        let freed = before - self.space();
        if len != self.live.len() {
            let is_cut = len < self.live.len();
            self.ages.reach(sectors);
            self.live.set_len(len);
            if is_cut {
                self.cut_unsaved(len, position);
            }
            (self.allocates, self.has_changed_since_sync) = (true, true);
            self.pending.push(Pending { position, allocates: true, change: Change::SetLen(len) });
        }
        freed
    }

    /// Takes the space for bytes that are written later.
    pub(super) fn reserve(&mut self, offset: usize, len: usize) {
        self.ages.reach(touched(offset, len).end);
        self.ages.change(touched(offset, len), |age| if age == HOLE { RESERVED } else { age });
    }

    /// Makes bytes read as zeros. Gives how many bytes of space are free with that.
    pub(super) fn punch(&mut self, offset: usize, len: usize, position: u64) -> usize {
        let before = self.space();
        let holes = self.ages.runs(touched(offset, len)).filter(|(_, age)| *age == HOLE);
        let holes = Vec::from_iter(holes.map(|(sectors, _)| sectors));
        let within = self.live.len().saturating_sub(offset).min(len);
        if within > 0 {
            self.write(offset, &vec![0; within], position);
        }
        for sectors in holes.into_iter().chain([covered(offset, len)]) {
            self.ages.change(sectors, |_| HOLE);
        }
        before.saturating_sub(self.space())
    }

    /// The memory that holds the live image from now on.
    pub(super) fn share(&mut self, is_writable: bool) -> io::Result<Arc<OwnedFd>> {
        self.live.share(is_writable)
    }

    pub(super) fn fill(&mut self, memory: &Arc<OwnedFd>, bytes: Range<usize>) {
        self.live.fill(memory, bytes);
    }

    pub(super) fn unshare(&mut self) {
        self.live.unshare();
    }

    /// Takes stores through mappings of these pages for writes. Gives how many bytes of space they took, if there
    /// were any.
    pub(super) fn collect_stores(
        &mut self,
        pages: &Range<usize>,
        position: u64,
        mut found: impl FnMut(&Written),
    ) -> Option<usize> {
        let mut taken = None;
        for written in self.live.take_stores(pages) {
            *taken.get_or_insert(0) += self.fits(written.offset(), written.len(), u64::MAX).1;
            found(&written);
            self.dirty(written, position, false);
        }
        taken
    }
}

/// What becomes durable.
impl Content {
    pub(super) fn allocates(&self) -> bool {
        self.allocates
    }

    /// Makes everything durable. Gives the injections of stray writes that show now.
    pub(super) fn sync(&mut self) -> Vec<Injection> {
        if !std::mem::take(&mut self.has_changed_since_sync) {
            return Vec::new();
        }
        self.write_back(u64::MAX);
        self.syncs += 1;
        self.show_strays()
    }

    /// Makes durable what changed before the journal came to `position`.
    pub(super) fn write_back(&mut self, position: u64) {
        let mut pending = std::mem::take(&mut self.pending);
        let count = pending.partition_point(|pending| pending.position < position);
        for Pending { change, .. } in pending.drain(..count) {
            match change {
                Change::SetLen(len) => self.set_durable_len(len),
                Change::Write(written) => {
                    self.durable.share(&written);
                    self.heal(covered(written.offset(), written.len()));
                    self.settle(touched(written.offset(), written.len()), self.syncs + 1);
                }
            }
        }
        if pending.is_empty() {
            self.clean();
        } else {
            self.pending = pending;
        }
    }

    /// Makes what was written durable, and moves it out of memory. What a failed sync has left is saved with it.
    pub(super) fn spill(&mut self, store: &Store) -> io::Result<()> {
        // Both images are to be the same, and a base can change only while one holds it.
        self.durable = Pages::default();
        let spilled = self.live.spill(store);
        self.durable = self.live.pages().clone();
        if !std::mem::take(&mut self.pending).is_empty() {
            self.settle(0..self.ages.len(), self.syncs + 1);
        }
        spilled
    }

    /// Nothing is pending any more.
    fn clean(&mut self) {
        self.allocates = false;
        // A mapping may be stored to at any time.
        if !self.live.is_shared() {
            self.writeback_ns = None;
        }
    }

    fn set_durable_len(&mut self, len: usize) {
        self.durable.set_len(len);
        self.bad.split_off(&len.div_ceil(SECTOR_BYTES));
    }

    /// Sectors of the live image with a write that is no longer unsynced.
    fn settle(&mut self, sectors: Range<usize>, now: u32) {
        self.ages.change(sectors, |age| if age == UNSYNCED { now } else { age });
    }

    fn heal(&mut self, sectors: Range<usize>) {
        if !self.bad.is_empty() {
            self.bad.retain(|sector, _| !sectors.contains(sector));
        }
    }
}
