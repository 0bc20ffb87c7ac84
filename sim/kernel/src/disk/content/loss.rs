//! What a power loss or a failed sync leaves of the changes of a file that were not durable.
//!
//! The seed proposes a fate for each sector of each write, and the model of the file system has the last word.

use super::{Change, Content, Pending, covered, touched};
use crate::disk::cache::Cache;
use crate::disk::pages::{SECTOR_BYTES, Written};
use crate::rng::Rng;
use std::collections::BTreeSet;
use std::ops::Range;

/// What the seed proposes for the changes of one file.
#[derive(Clone, Copy)]
enum Luck {
    Nothing,
    /// So many are kept, and the next is torn.
    InOrder(usize),
    AnyOrder,
}

/// What it proposes for one change.
#[derive(Clone, Copy)]
enum Fate {
    Kept,
    Lost,
    /// So many of its first sectors are kept.
    Cut(u64),
    /// Each sector has its own luck.
    Scattered,
}

impl Luck {
    fn draw(changes: usize, must_tear: bool, rng: &mut Rng) -> Luck {
        if !must_tear && rng.chance(0.5) {
            Luck::Nothing
        } else if rng.chance(0.4) {
            Luck::InOrder(usize::try_from(rng.below(changes as u64)).unwrap_or(0))
        } else {
            Luck::AnyOrder
        }
    }

    fn fate(self, number: usize, sectors: usize, rng: &mut Rng) -> Fate {
        match self {
            Luck::InOrder(whole) if number < whole => Fate::Kept,
            Luck::InOrder(whole) if number == whole => Fate::Cut(rng.below(sectors as u64 + 1)),
            Luck::AnyOrder if rng.chance(0.5) => Fate::Scattered,
            Luck::AnyOrder if rng.chance(0.5) => Fate::Kept,
            _ => Fate::Lost,
        }
    }
}

impl Fate {
    /// Whether the change's sector of this number, counted from its first, is kept.
    fn keeps(self, number: u64, rng: &mut Rng) -> bool {
        match self {
            Fate::Kept => true,
            Fate::Lost => false,
            Fate::Cut(kept) => number < kept,
            Fate::Scattered => rng.chance(0.5),
        }
    }
}

/// The rules of ext4's ordered mode, over the changes of one file from the oldest on.
struct Ordered {
    /// The journal survives up to here.
    committed: u64,
    /// A sector is written as the cache holds it: one that missed a write has no later one either.
    stale: BTreeSet<usize>,
    /// The length never covers an append that was lost.
    has_lost_an_append: bool,
    /// Behind a truncation that was lost, writes went to blocks that the file does not have.
    reach: usize,
}

impl Ordered {
    fn keeps_resize(&mut self, len: usize, position: u64) -> bool {
        if position > self.committed {
            self.reach = self.reach.min(len);
            return false;
        }
        self.stale.split_off(&len.div_ceil(SECTOR_BYTES));
        self.has_lost_an_append = false;
        true
    }

    /// Where the part of a write within one sector ends on the disk, which has `len` bytes of the file.
    fn end(&mut self, (start, end): (usize, usize), is_lucky: bool, position: u64, len: usize) -> usize {
        let sector = start / SECTOR_BYTES;
        // A new length is in the journal, behind all that came before the write.
        let may_grow = position <= self.committed && !self.has_lost_an_append;
        let kept = match is_lucky && !self.stale.contains(&sector) {
            true if may_grow => end,
            true => end.min(len).min(self.reach).max(start),
            false => start,
        };
        if kept < end {
            self.stale.insert(sector);
            self.has_lost_an_append |= end > len;
        }
        kept
    }
}

/// `committed` is how much of an ordered journal survives; `None` where nothing is ordered.
impl Content {
    /// A sync that failed: a random part of the writes is durable, and none of them counts as unsynced.
    pub(in crate::disk) fn fail_to_sync(
        &mut self,
        pages: &Range<usize>,
        committed: Option<u64>,
        rng: &mut Rng,
    ) {
        self.syncing(pages, |content| {
            // POSIX does not promise that pages are written as a whole.
            if committed.is_some() {
                content.note_unsaved();
            }
            content.keep_some(committed, false, rng);
            content.settle(touched(pages.start, pages.len()), content.age_now());
        });
    }

    /// Goes back to what is durable and a random part of the unsynced writes; returns how many were lost
    /// or torn. With `must_tear`, it does not propose to lose them all.
    pub(in crate::disk) fn lose(&mut self, committed: Option<u64>, must_tear: bool, rng: &mut Rng) -> u64 {
        let lost = self.keep_some(committed, must_tear, rng);
        self.live = Cache::of(self.durable.clone());
        // What is longer than before was to be cut off.
        self.ages.resize(self.live.len().div_ceil(SECTOR_BYTES), self.age_now());
        self.settle(0..self.ages.len(), self.age_now());
        self.strays.clear();
        self.unsaved.clear();
        self.writeback_ns = None;
        lost
    }

    /// The age of what becomes durable now; before the first sync, too, it is not that of a hole.
    fn age_now(&self) -> u32 {
        self.syncs.max(1)
    }

    /// Makes a random part of the changes durable. Returns how many were lost or torn.
    fn keep_some(&mut self, committed: Option<u64>, must_tear: bool, rng: &mut Rng) -> u64 {
        let pending = std::mem::take(&mut self.pending);
        self.clean();
        self.has_changed_since_sync = false;
        if pending.is_empty() {
            return 0;
        }
        let luck = Luck::draw(pending.len(), must_tear, rng);
        let mut rules = committed.map(|committed| Ordered {
            committed,
            stale: BTreeSet::new(),
            has_lost_an_append: false,
            reach: usize::MAX,
        });
        // The length that the program saw.
        let (mut lost, mut seen_len) = (0, self.durable.len());
        for (number, Pending { position, change, .. }) in pending.into_iter().enumerate() {
            let is_whole = match change {
                Change::SetLen(len) => {
                    let is_within =
                        (self.durable.len() + 1..=std::mem::replace(&mut seen_len, len)).contains(&len);
                    let is_kept = match &mut rules {
                        // A cut within appends that were lost does not put zeros in their place.
                        Some(rules) if rules.has_lost_an_append && is_within => false,
                        Some(rules) => rules.keeps_resize(len, position),
                        None => luck.fate(number, 1, rng).keeps(0, rng),
                    };
                    if is_kept {
                        self.set_durable_len(len);
                    }
                    is_kept
                }
                Change::Write(written) => {
                    seen_len = seen_len.max(written.offset() + written.len());
                    let fate = luck.fate(number, touched(written.offset(), written.len()).len(), rng);
                    self.tear(&written, position, fate, rules.as_mut(), rng)
                }
            };
            lost += u64::from(!is_whole);
        }
        lost
    }

    /// Makes some of the file's sectors that a write touches durable. True if that is all of the write.
    fn tear(
        &mut self,
        written: &Written,
        position: u64,
        fate: Fate,
        mut rules: Option<&mut Ordered>,
        rng: &mut Rng,
    ) -> bool {
        let (offset, bytes, mut is_whole) = (written.offset(), written.to_vec(), true);
        for (number, sector) in (0..).zip(touched(offset, bytes.len())) {
            let start = offset.max(sector * SECTOR_BYTES);
            let end = (offset + bytes.len()).min((sector + 1) * SECTOR_BYTES);
            let is_lucky = fate.keeps(number, rng);
            let kept = match &mut rules {
                Some(rules) => rules.end((start, end), is_lucky, position, self.durable.len()),
                None if is_lucky => end,
                None => start,
            };
            self.durable.write(start, &bytes[start - offset..kept - offset]);
            self.heal(covered(start, kept - start));
            is_whole &= kept == end;
        }
        is_whole
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Purpose;

    #[test]
    fn what_a_power_loss_leaves_takes_space() {
        let mut left = 0;
        for (seed, committed) in (0..100).zip([None, Some(0)].into_iter().cycle()) {
            let mut rng = Rng::new(seed, Purpose::Disk);
            let (mut never_synced, mut cut) = (Content::default(), Content::default());
            never_synced.write(0, &[7; 4 * SECTOR_BYTES], 0);
            cut.write(0, &[7; 4 * SECTOR_BYTES], 0);
            cut.sync();
            cut.set_len(0, 1);
            for mut content in [never_synced, cut] {
                content.lose(committed, false, &mut rng);
                assert!(content.live.len() <= content.space(), "seed {seed}");
                left += content.space();
            }
        }
        assert!(left > 0);
    }

    #[test]
    fn an_append_that_is_cut_short_leaves_a_prefix_on_ext4() {
        for seed in 0..100 {
            let mut log = Content::default();
            log.write(0, &[7; 100], 0);
            log.sync();
            log.write(100, &[7; 60], 0);
            log.set_len(150, 1);
            log.write(150, &[7; 20], 1);
            log.lose(Some(1), false, &mut Rng::new(seed, Purpose::Disk));
            assert!(log.live.to_vec().iter().all(|byte| *byte == 7), "seed {seed}");
        }
    }
}
