//! One file: what is durable, what is live, the changes between them, and which sectors are bad.
//!
//! | module | what it holds |
//! |---|---|
//! | `loss` | what a power loss or a failed sync leaves of the changes |
//! | `unsaved` | what a failed sync has left in the cache |
//! | `range` | a sync of a part of the file |
//! | `damage` | rot, unreadable sectors, misdirected writes |

mod damage;
mod loss;
mod range;
mod unsaved;

pub(super) use range::{WHOLE, pages_of};

use super::cache::Cache;
use super::pages::{Pages, SECTOR_BYTES, Written};
use crate::injection::Injection;
use crate::rng::Rng;
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::sync::Arc;

/// The age of a sector that holds nothing.
const HOLE: u32 = 0;
/// The age of a sector that takes space and was never written.
const RESERVED: u32 = u32::MAX - 1;
/// The age of a sector with a write that is not durable.
const UNSYNCED: u32 = u32::MAX;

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
    /// The number of the sync that vouches for each sector of the live image.
    ages: Vec<u32>,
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

/// How many bytes of space sectors of these ages take.
fn space(ages: &[u32]) -> usize {
    ages.iter().filter(|age| **age != HOLE).count() * SECTOR_BYTES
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
    pub(super) fn live(&self) -> &Cache {
        &self.live
    }

    pub(super) fn durable(&self) -> &Pages {
        &self.durable
    }

    /// How many bytes of space it takes.
    pub(super) fn space(&self) -> usize {
        space(&self.ages)
    }

    /// How many of `len` bytes at `offset` can be written when `free` bytes are left, and what they take.
    pub(super) fn fits(&self, offset: usize, len: usize, free: u64) -> (usize, usize) {
        let mut taken = 0;
        for sector in touched(offset, len) {
            if self.ages.get(sector).copied().unwrap_or(HOLE) == HOLE {
                if (taken + SECTOR_BYTES) as u64 > free {
                    return ((sector * SECTOR_BYTES).saturating_sub(offset), taken);
                }
                taken += SECTOR_BYTES;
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
        let mut allocates = grows;
        for age in self.ages_of(touched(written.offset(), written.len())) {
            allocates |= matches!(std::mem::replace(age, UNSYNCED), HOLE | RESERVED);
        }
        self.allocates |= allocates;
        self.has_changed_since_sync = true;
        self.pending.push(Pending { position, allocates, change: Change::Write(written) });
    }

    /// Gives how many bytes of space are free with that.
    pub(super) fn set_len(&mut self, len: usize, position: u64) -> usize {
        let (sectors, mut freed) = (len.div_ceil(SECTOR_BYTES), 0);
        // A file that grows keeps what is reserved behind its end.
        if len <= self.live.len() {
            freed = self.ages.get(sectors..).map_or(0, space);
            self.ages.truncate(sectors);
        }
        if len != self.live.len() {
            let is_cut = len < self.live.len();
            self.ages_of(0..sectors);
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
        let holes = self.ages_of(touched(offset, len)).iter_mut().filter(|age| **age == HOLE);
        holes.for_each(|age| *age = RESERVED);
    }

    /// Makes bytes read as zeros. Gives how many bytes of space are free with that.
    pub(super) fn punch(&mut self, offset: usize, len: usize, position: u64) -> usize {
        let before = self.space();
        let holes: Vec<usize> = touched(offset, len).filter(|at| self.ages.get(*at) == Some(&HOLE)).collect();
        let within = self.live.len().saturating_sub(offset).min(len);
        if within > 0 {
            self.write(offset, &vec![0; within], position);
        }
        for sector in covered(offset, len).chain(holes) {
            self.ages.get_mut(sector).into_iter().for_each(|age| *age = HOLE);
        }
        before.saturating_sub(self.space())
    }

    fn ages_of(&mut self, sectors: Range<usize>) -> &mut [u32] {
        if self.ages.len() < sectors.end {
            self.ages.resize(sectors.end, HOLE);
        }
        &mut self.ages[sectors]
    }

    /// The memory that holds the live image from now on.
    pub(super) fn share(&mut self, is_writable: bool) -> io::Result<Arc<OwnedFd>> {
        self.live.share(is_writable)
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
        let end = sectors.end.min(self.ages.len());
        for age in self.ages.get_mut(sectors.start..end).into_iter().flatten() {
            if *age == UNSYNCED {
                *age = now;
            }
        }
    }

    fn heal(&mut self, sectors: Range<usize>) {
        if !self.bad.is_empty() {
            self.bad.retain(|sector, _| !sectors.contains(sector));
        }
    }
}
