//! One file: what is durable, what is live, the writes between them, and which sectors are bad.

use super::SECTOR_BYTES;
use super::pages::{Pages, Written};
use crate::injection::Injection;
use crate::rng::Rng;
use std::collections::BTreeMap;
use std::ops::Range;

/// The age of a sector that holds nothing.
const HOLE: u32 = 0;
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
    live: Pages,
    durable: Pages,
    pending: Vec<Pending>,
    /// The number of the sync that made each sector of the live image durable.
    ages: Vec<u32>,
    /// Syncs that made something durable.
    syncs: u32,
    bad: BTreeMap<usize, (Injection, Bad)>,
    strays: Vec<Stray>,
}

#[derive(Clone)]
enum Pending {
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

impl Content {
    pub(super) fn live(&self) -> &Pages {
        &self.live
    }

    /// How many bytes of space it takes.
    pub(super) fn space(&self) -> usize {
        space(&self.ages)
    }

    /// How many of `len` bytes at `offset` can be written when `free` bytes are left, and what they take.
    pub(super) fn fits(&self, offset: usize, len: usize, free: u64) -> (usize, u64) {
        let mut taken = 0;
        for sector in touched(offset, len) {
            if self.ages.get(sector).copied().unwrap_or(HOLE) == HOLE {
                if taken + SECTOR_BYTES as u64 > free {
                    return ((sector * SECTOR_BYTES).saturating_sub(offset), taken);
                }
                taken += SECTOR_BYTES as u64;
            }
        }
        (len, taken)
    }

    pub(super) fn write(&mut self, offset: usize, bytes: &[u8]) {
        let written = Written::new(offset, bytes);
        self.live.share(&written);
        self.age(touched(offset, bytes.len()), UNSYNCED);
        self.pending.push(Pending::Write(written));
    }

    /// A write that lands elsewhere, which shows later.
    pub(super) fn misdirect(&mut self, offset: usize, bytes: &[u8], injection: Injection, rng: Rng) {
        let mut before = vec![0; bytes.len()];
        self.live.read(offset, &mut before);
        self.write(offset, bytes);
        self.strays.push(Stray { injection, offset, bytes: bytes.to_vec(), before, synced: None, rng });
    }

    pub(super) fn forget_stray(&mut self, injection: Injection) {
        self.strays.retain(|stray| stray.injection != injection);
    }

    /// Gives how many bytes of space are free with that.
    pub(super) fn set_len(&mut self, len: usize) -> usize {
        let sectors = len.div_ceil(SECTOR_BYTES);
        let freed = self.ages.get(sectors..).map_or(0, space);
        self.live.set_len(len);
        self.ages.resize(sectors, HOLE);
        self.pending.push(Pending::SetLen(len));
        freed
    }

    fn age(&mut self, sectors: Range<usize>, age: u32) {
        if self.ages.len() < sectors.end {
            self.ages.resize(sectors.end, HOLE);
        }
        self.ages[sectors].fill(age);
    }

    /// Makes everything durable. Gives the injections of stray writes that show now.
    pub(super) fn sync(&mut self) -> Vec<Injection> {
        if self.pending.is_empty() {
            return Vec::new();
        }
        self.syncs += 1;
        for pending in std::mem::take(&mut self.pending) {
            match pending {
                Pending::SetLen(len) => {
                    self.durable.set_len(len);
                    self.bad.split_off(&len.div_ceil(SECTOR_BYTES));
                }
                Pending::Write(written) => {
                    self.durable.share(&written);
                    self.heal(covered(written.offset(), written.len()));
                    self.settle(touched(written.offset(), written.len()));
                }
            }
        }
        self.show_strays()
    }

    /// Sectors of the live image with a write that is no longer unsynced.
    fn settle(&mut self, sectors: Range<usize>) {
        let (end, now) = (sectors.end.min(self.ages.len()), self.age_now());
        for age in self.ages.get_mut(sectors.start..end).into_iter().flatten() {
            if *age == UNSYNCED {
                *age = now;
            }
        }
    }

    /// The age of what becomes durable now; before the first sync, too, it is not that of a hole.
    fn age_now(&self) -> u32 {
        self.syncs.max(1)
    }

    fn heal(&mut self, sectors: Range<usize>) {
        if !self.bad.is_empty() {
            self.bad.retain(|sector, _| !sectors.contains(sector));
        }
    }

    /// A sync that failed: a random part of the writes is durable, and none of them counts as unsynced.
    pub(super) fn fail_to_sync(&mut self, rng: &mut Rng) {
        self.keep_some(rng);
        self.settle(0..self.ages.len());
    }

    /// Goes back to what is durable and a random part of the unsynced writes; returns how many were lost
    /// or torn.
    pub(super) fn lose(&mut self, rng: &mut Rng) -> u64 {
        let lost = self.keep_some(rng);
        self.live.clone_from(&self.durable);
        // What is longer than before was to be cut off.
        self.ages.resize(self.live.len().div_ceil(SECTOR_BYTES), self.age_now());
        self.settle(0..self.ages.len());
        self.strays.clear();
        lost
    }

    /// Makes a random part of the unsynced writes durable: none; those up to some moment; or any, in no
    /// order. Returns how many were lost or torn.
    fn keep_some(&mut self, rng: &mut Rng) -> u64 {
        let pending = std::mem::take(&mut self.pending);
        let none = rng.chance(0.5);
        if none {
            return pending.len() as u64;
        }
        let in_order = rng.chance(0.4);
        let whole = usize::try_from(rng.below(pending.len() as u64 + 1)).unwrap_or(0);
        let mut lost = 0;
        for (number, pending) in pending.into_iter().enumerate() {
            let (keep, torn) = match in_order {
                true => (number < whole, number == whole),
                false => (rng.chance(0.5), rng.chance(0.3)),
            };
            match pending {
                Pending::SetLen(len) if keep => self.durable.set_len(len),
                Pending::SetLen(_) => lost += 1,
                Pending::Write(written) => {
                    let (offset, bytes) = (written.offset(), written.to_vec());
                    lost += u64::from(!keep || torn);
                    let sectors = bytes.len().div_ceil(SECTOR_BYTES) as u64;
                    let torn_at = if torn && in_order { rng.below(sectors + 1) } else { 0 };
                    for (number, sector) in (0..).zip(bytes.chunks(SECTOR_BYTES)) {
                        let kept = match (torn, in_order) {
                            (false, _) => keep,
                            (true, true) => number < torn_at,
                            (true, false) => rng.chance(0.5),
                        };
                        if kept {
                            let offset = offset + usize::try_from(number).unwrap_or(0) * SECTOR_BYTES;
                            self.durable.write(offset, sector);
                            self.heal(covered(offset, sector.len()));
                        }
                    }
                }
            }
        }
        lost
    }
}

/// Damage.
impl Content {
    /// Sectors whose content became durable before the last sync.
    pub(super) fn old_sectors(&self) -> impl Iterator<Item = usize> {
        (0..self.ages.len()).filter(move |sector| self.is_old(self.ages[*sector]))
    }

    /// True for what became durable before the last sync.
    fn is_old(&self, age: u32) -> bool {
        age != HOLE && age < self.syncs
    }

    /// Flips bits in a sector.
    pub(super) fn rot(&mut self, sector: usize, injection: Injection, rng: &mut Rng) {
        let bytes = sector * SECTOR_BYTES..self.durable.len().min((sector + 1) * SECTOR_BYTES);
        for _ in 0..rng.between(1, 8) {
            let place = bytes.start + usize::try_from(rng.below(bytes.len() as u64)).unwrap_or(0);
            let bit = 1u8 << rng.below(8);
            for image in [&mut self.durable, &mut self.live] {
                if place < image.len() {
                    let mut byte = [0];
                    image.read(place, &mut byte);
                    image.write(place, &[byte[0] ^ bit]);
                }
            }
        }
        self.bad.insert(sector, (injection, Bad::Rotten));
    }

    /// Makes a sector unreadable.
    pub(super) fn make_unreadable(&mut self, sector: usize, injection: Injection) {
        self.bad.insert(sector, (injection, Bad::Unreadable));
    }

    /// What is bad about reading `len` bytes at `offset`.
    pub(super) fn bad(&self, offset: usize, len: usize) -> impl Iterator<Item = (Injection, Bad)> {
        let bad = self.bad.range(touched(offset, len));
        bad.filter(|(sector, _)| self.ages.get(**sector) != Some(&UNSYNCED)).map(|(_, bad)| *bad)
    }

    /// The unreadable sector that a write of `len` bytes at `offset` would have to be merged with.
    pub(super) fn unmergeable(&self, offset: usize, len: usize) -> Option<Injection> {
        let wholly = covered(offset, len);
        let bad = self.bad.range(touched(offset, len)).filter(|(sector, _)| !wholly.contains(sector));
        bad.filter(|(sector, _)| self.ages.get(**sector) != Some(&UNSYNCED))
            .find_map(|(_, (injection, bad))| (*bad == Bad::Unreadable).then_some(*injection))
    }

    /// Lets stray writes show whose sync was not the last one.
    fn show_strays(&mut self) -> Vec<Injection> {
        let mut shown = Vec::new();
        for mut stray in std::mem::take(&mut self.strays) {
            let synced = *stray.synced.get_or_insert(self.syncs);
            if !self.is_old(synced) {
                self.strays.push(stray);
            } else if self.show(stray.clone(), synced) {
                shown.push(stray.injection);
            }
        }
        shown
    }

    /// The place where a write should be has its old content, but for sectors written since, and as much
    /// of the file elsewhere has the write's. False if nothing changed.
    fn show(&mut self, mut stray: Stray, synced: u32) -> bool {
        let home = touched(stray.offset, stray.bytes.len());
        let mut changed = false;
        for sector in
            home.clone().filter(|sector| self.ages.get(*sector) == Some(&synced)).collect::<Vec<_>>()
        {
            let start = (sector * SECTOR_BYTES).max(stray.offset);
            let end = ((sector + 1) * SECTOR_BYTES).min(stray.offset + stray.bytes.len());
            let part = start - stray.offset..end - stray.offset;
            changed |= stray.before[part.clone()] != stray.bytes[part.clone()];
            self.spoil(sector, start, &stray.before[part], stray.injection);
        }
        let sectors = home.len();
        let old: Vec<usize> = self.old_sectors().filter(|sector| !home.contains(sector)).collect();
        let runs: Vec<usize> = old
            .windows(sectors.max(1))
            .filter(|run| run[run.len() - 1] - run[0] + 1 == sectors)
            .map(|run| run[0])
            .collect();
        if let Some(&start) = stray.rng.pick(&runs) {
            for (sector, bytes) in (start..).zip(stray.bytes.chunks(SECTOR_BYTES)) {
                self.spoil(sector, sector * SECTOR_BYTES, bytes, stray.injection);
            }
            changed = true;
        }
        changed
    }

    fn spoil(&mut self, sector: usize, offset: usize, bytes: &[u8], injection: Injection) {
        for image in [&mut self.durable, &mut self.live] {
            let there = image.len().saturating_sub(offset).min(bytes.len());
            image.write(offset, &bytes[..there]);
        }
        self.bad.insert(sector, (injection, Bad::Rotten));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::Purpose;

    #[test]
    fn what_a_power_loss_leaves_takes_space() {
        let mut left = 0;
        for seed in 0..50 {
            let mut rng = Rng::new(seed, Purpose::Disk);
            let (mut never_synced, mut cut) = (Content::default(), Content::default());
            never_synced.write(0, &[7; 4 * SECTOR_BYTES]);
            cut.write(0, &[7; 4 * SECTOR_BYTES]);
            cut.sync();
            cut.set_len(0);
            for mut content in [never_synced, cut] {
                content.lose(&mut rng);
                assert!(content.live.len() <= content.space(), "seed {seed}");
                left += content.space();
            }
        }
        assert!(left > 0);
    }
}
