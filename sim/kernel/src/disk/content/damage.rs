//! Damage to a file: sectors that rot or cannot be read, and writes that land elsewhere.

use super::{Bad, Content, HOLE, Stray, UNSYNCED, covered, touched};
use crate::disk::pages::{Pages, SECTOR_BYTES, Written};
use crate::injection::Injection;
use crate::rng::Rng;
use std::ops::Range;

/// The number at this place of some runs of numbers.
pub(in crate::disk) fn nth_of<T>(
    runs: impl IntoIterator<Item = (T, Range<usize>)>,
    mut place: usize,
) -> Option<(T, usize)> {
    runs.into_iter().find_map(|(owner, run)| {
        let found = (place < run.len()).then(|| (owner, run.start + place));
        place = place.saturating_sub(run.len());
        found
    })
}

/// The old sectors of a file that hold more than zeros, the newest first. They are counted, and not listed.
pub(in crate::disk) struct Used<'a> {
    pages: &'a Pages,
    /// Some sectors, their age, and how many of them are used.
    parts: Vec<(Range<usize>, u32, usize)>,
}

impl Used<'_> {
    pub(in crate::disk) fn count(&self) -> usize {
        self.parts.iter().map(|(.., count)| count).sum()
    }

    pub(in crate::disk) fn get(&self, place: usize) -> Option<usize> {
        let (sectors, place) =
            nth_of(self.parts.iter().map(|(sectors, _, count)| (sectors, 0..*count)), place)?;
        self.pages.used(sectors.clone()).get(place).copied()
    }
}

impl Content {
    /// A write that lands elsewhere, which shows later.
    pub(in crate::disk) fn misdirect(
        &mut self,
        offset: usize,
        bytes: &[u8],
        position: u64,
        fault: (Injection, Rng),
    ) {
        let ((injection, rng), mut before) = (fault, vec![0; bytes.len()]);
        self.live.read(offset, &mut before);
        self.write(offset, bytes, position);
        self.strays.push(Stray { injection, offset, bytes: bytes.to_vec(), before, synced: None, rng });
    }

    pub(in crate::disk) fn forget_stray(&mut self, injection: Injection) {
        self.strays.retain(|stray| stray.injection != injection);
    }

    fn old_runs(&self) -> impl Iterator<Item = (Range<usize>, u32)> {
        self.ages.runs(0..self.ages.len()).filter(|(_, age)| self.is_old(*age))
    }

    /// The runs of sectors whose content became durable before the last sync. None touches the next.
    pub(in crate::disk) fn old_sectors(&self) -> Vec<Range<usize>> {
        let mut runs: Vec<Range<usize>> = Vec::new();
        for (run, _) in self.old_runs() {
            match runs.last_mut() {
                Some(last) if last.end == run.start => last.end = run.end,
                _ => runs.push(run),
            }
        }
        runs
    }

    pub(in crate::disk) fn used_sectors(&self) -> Used<'_> {
        let counted = |(run, age)| self.durable.count_used(run).map(move |(part, count)| (part, age, count));
        let mut parts = Vec::from_iter(self.old_runs().flat_map(counted));
        parts.sort_by_key(|(_, age, _)| std::cmp::Reverse(*age));
        Used { pages: &self.durable, parts }
    }

    /// True for what became durable before the last sync.
    fn is_old(&self, age: u32) -> bool {
        age != HOLE && age < self.syncs
    }

    /// Flips bits in a sector.
    pub(in crate::disk) fn rot(&mut self, sector: usize, injection: Injection, rng: &mut Rng) {
        let bytes = sector * SECTOR_BYTES..self.durable.len().min((sector + 1) * SECTOR_BYTES);
        for _ in 0..rng.between(1, 8) {
            let place = bytes.start + usize::try_from(rng.below(bytes.len() as u64)).unwrap_or(0);
            let bit = 1u8 << rng.below(8);
            let mut byte = [0];
            if place < self.durable.len() {
                self.durable.read(place, &mut byte);
                self.durable.write(place, &[byte[0] ^ bit]);
            }
            if place < self.live.len() {
                self.live.read(place, &mut byte);
                self.live.write(&Written::new(place, &[byte[0] ^ bit]));
            }
        }
        self.bad.insert(sector, (injection, Bad::Rotten));
    }

    /// Makes a sector unreadable.
    pub(in crate::disk) fn make_unreadable(&mut self, sector: usize, injection: Injection) {
        self.bad.insert(sector, (injection, Bad::Unreadable));
    }

    /// What is bad about reading `len` bytes at `offset`.
    pub(in crate::disk) fn bad(&self, offset: usize, len: usize) -> impl Iterator<Item = (Injection, Bad)> {
        let bad = self.bad.range(touched(offset, len));
        bad.filter(|(sector, _)| self.ages.get(**sector) != UNSYNCED).map(|(_, bad)| *bad)
    }

    /// The unreadable sector that a write of `len` bytes at `offset` would have to be merged with.
    pub(in crate::disk) fn unmergeable(&self, offset: usize, len: usize) -> Option<Injection> {
        let wholly = covered(offset, len);
        let bad = self.bad.range(touched(offset, len)).filter(|(sector, _)| !wholly.contains(sector));
        bad.filter(|(sector, _)| self.ages.get(**sector) != UNSYNCED)
            .find_map(|(_, (injection, bad))| (*bad == Bad::Unreadable).then_some(*injection))
    }

    /// Lets stray writes show whose sync was not the last one.
    pub(super) fn show_strays(&mut self) -> Vec<Injection> {
        let mut shown = Vec::new();
        for mut stray in std::mem::take(&mut self.strays) {
            let mut home = touched(stray.offset, stray.bytes.len());
            // The sync was of other pages.
            if stray.synced.is_none() && home.any(|sector| self.ages.get(sector) == UNSYNCED) {
                self.strays.push(stray);
                continue;
            }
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
        for sector in home.clone().filter(|sector| self.ages.get(*sector) == synced).collect::<Vec<_>>() {
            let start = (sector * SECTOR_BYTES).max(stray.offset);
            let end = ((sector + 1) * SECTOR_BYTES).min(stray.offset + stray.bytes.len());
            let part = start - stray.offset..end - stray.offset;
            changed |= stray.before[part.clone()] != stray.bytes[part.clone()];
            self.spoil(sector, start, &stray.before[part], stray.injection);
        }
        let elsewhere = self
            .old_sectors()
            .into_iter()
            .flat_map(|run| [run.start..run.end.min(home.start), run.start.max(home.end)..run.end]);
        let starts = Vec::from_iter(elsewhere.map(|run| run.start..(run.end + 1).saturating_sub(home.len())));
        let place = stray.rng.below(starts.iter().map(|run| run.len() as u64).sum()) as usize;
        if let Some(((), start)) = nth_of(starts.into_iter().map(|run| ((), run)), place) {
            for (sector, bytes) in (start..).zip(stray.bytes.chunks(SECTOR_BYTES)) {
                self.spoil(sector, sector * SECTOR_BYTES, bytes, stray.injection);
            }
            changed = true;
        }
        changed
    }

    fn spoil(&mut self, sector: usize, offset: usize, bytes: &[u8], injection: Injection) {
        let within = |len: usize| &bytes[..len.saturating_sub(offset).min(bytes.len())];
        self.durable.write(offset, within(self.durable.len()));
        self.live.write(&Written::new(offset, within(self.live.len())));
        self.bad.insert(sector, (injection, Bad::Rotten));
    }
}
