//! What is mapped where in an address space.

use crate::host::Blob;
use kernel::disk::Mapping;
use std::collections::BTreeMap;
use std::ops::{Deref, Range};
use std::path::PathBuf;
use std::rc::Rc;

/// What a region shows, other than private zeros.
#[derive(Default)]
pub(crate) struct Backing {
    pub(crate) name: PathBuf,
    /// `None` for zeros that have a name, such as the stack.
    pub(crate) blob: Option<Blob>,
    /// Unique on its machine. Futexes of different processes meet by it.
    pub(crate) ino: u64,
    /// Keeps a file of the simulated disk open.
    pub(crate) on_disk: Option<Mapping>,
    /// False if stores must never reach it.
    pub(crate) is_memory: bool,
}

#[derive(Clone, Default)]
pub(crate) struct Region {
    pub(crate) range: Range<u64>,
    pub(crate) protection: i32,
    pub(crate) is_shared: bool,
    pub(crate) backing: Option<Rc<Backing>>,
    /// Of its start within the backing.
    pub(crate) offset: u64,
    pub(crate) marks: Marks,
}

/// What flags and advice have said about a region.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Marks {
    /// It grows when the memory below it is touched.
    pub(crate) grows_down: bool,
    pub(crate) is_locked: bool,
    /// A forked child does not get it.
    pub(crate) stays_behind: bool,
    /// A forked child gets zeros.
    pub(crate) is_wiped: bool,
}

/// Linux's `stack_guard_gap`: so much stays free below a region that grows down.
pub(super) const GUARD_BYTES: u64 = 1 << 20;

impl Region {
    pub(crate) fn len(&self) -> u64 {
        self.range.end - self.range.start
    }

    pub(crate) fn offset_of(&self, address: u64) -> u64 {
        if self.backing.is_some() { self.offset + (address - self.range.start) } else { 0 }
    }

    /// How many of its bytes lie in `range`, which it overlaps.
    pub(crate) fn overlap(&self, range: &Range<u64>) -> u64 {
        self.range.end.min(range.end) - self.range.start.max(range.start)
    }

    /// What `RLIMIT_DATA` counts.
    pub(crate) fn is_data(&self) -> bool {
        self.protection & libc::PROT_WRITE != 0 && !self.is_shared && !self.marks.grows_down
    }

    fn is_continued_by(&self, next: &Region) -> bool {
        let kind =
            |region: &Region| (region.protection, region.is_shared, region.backing.as_ref().map(Rc::as_ptr));
        self.range.end == next.range.start
            && (kind(self), self.marks) == (kind(next), next.marks)
            && self.offset_of(self.range.end) == next.offset
    }
}

/// Those of an address space.
#[derive(Clone, Default)]
pub(crate) struct Regions {
    all: Layout,
    /// The same addresses with all neighbours joined, so that a search for room passes holes and not regions.
    outline: Layout,
}

impl Deref for Regions {
    type Target = Layout;

    fn deref(&self) -> &Layout {
        &self.all
    }
}

impl Regions {
    /// The highest place for `len` bytes within `bounds`.
    pub(crate) fn find_room(&self, bounds: Range<u64>, len: u64, alignment: u64) -> Option<u64> {
        let below = |end: u64| Some(end.checked_sub(len)? / alignment * alignment);
        let mut start = below(bounds.end)?;
        for region in self.outline.within(bounds.clone()) {
            if region.range.end <= start {
                break;
            }
            let guard = if region.marks.grows_down { GUARD_BYTES } else { 0 };
            start = start.min(below(region.range.start.saturating_sub(guard))?);
        }
        (start >= bounds.start).then_some(start)
    }

    /// Replaces whatever is in its way.
    pub(crate) fn insert(&mut self, region: Region) {
        let marks = Marks { grows_down: region.marks.grows_down, ..Marks::default() };
        self.outline.insert(Region { range: region.range.clone(), marks, ..Region::default() });
        self.all.insert(region);
    }

    /// Changes what lies within `range`, but not where.
    pub(crate) fn change(&mut self, range: Range<u64>, change: impl Fn(&mut Region)) {
        for mut region in self.remove(range) {
            change(&mut region);
            self.insert(region);
        }
    }

    pub(crate) fn remove(&mut self, range: Range<u64>) -> Vec<Region> {
        self.outline.remove(range.clone());
        self.all.remove(range)
    }
}

/// Regions by their starts. None overlap, and neighbours of one kind are joined.
#[derive(Clone, Default)]
pub(crate) struct Layout(BTreeMap<u64, Region>);

impl Layout {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Region> {
        self.0.values()
    }

    pub(crate) fn at(&self, address: u64) -> Option<&Region> {
        self.within(address..address.saturating_add(1)).next()
    }

    /// The first one that begins above `address`.
    pub(crate) fn above(&self, address: u64) -> Option<&Region> {
        self.0.range(address.checked_add(1)?..).next().map(|(_, region)| region)
    }

    /// Those that overlap `range`, from the highest down.
    pub(crate) fn within(&self, range: Range<u64>) -> impl Iterator<Item = &Region> {
        let below = self.0.range(..range.end).rev().map(|(_, region)| region);
        below.take_while(move |region| region.range.end > range.start)
    }

    pub(crate) fn is_free(&self, range: Range<u64>) -> bool {
        self.within(range).next().is_none()
    }

    pub(crate) fn covers(&self, range: Range<u64>) -> bool {
        self.within(range.clone()).map(|region| region.overlap(&range)).sum::<u64>()
            == range.end - range.start
    }

    fn insert(&mut self, mut region: Region) {
        self.remove(region.range.clone());
        if self.0.get(&region.range.end).is_some_and(|next| region.is_continued_by(next))
            && let Some(next) = self.0.remove(&region.range.end)
        {
            region.range.end = next.range.end;
        }
        match self.0.range_mut(..region.range.start).next_back() {
            Some((_, previous)) if previous.is_continued_by(&region) => previous.range.end = region.range.end,
            _ => drop(self.0.insert(region.range.start, region)),
        }
    }

    fn remove(&mut self, range: Range<u64>) -> Vec<Region> {
        self.split(range.start);
        self.split(range.end);
        let starts: Vec<u64> = self.0.range(range).map(|(start, _)| *start).collect();
        starts.iter().filter_map(|start| self.0.remove(start)).collect()
    }

    fn split(&mut self, at: u64) {
        if let Some((_, low)) = self.0.range_mut(..at).next_back().filter(|(_, low)| low.range.end > at) {
            let high = Region { range: at..low.range.end, offset: low.offset_of(at), ..low.clone() };
            low.range.end = at;
            self.0.insert(at, high);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::rng::{Purpose, Rng};

    #[test]
    fn regions_agree_with_a_table_of_pages() {
        let (mut rng, mut regions, mut pages) = (Rng::new(1, Purpose::Node), Regions::default(), [None; 64]);
        for _ in 0..5000 {
            let (start, len) = (rng.below(56), rng.between(1, 8));
            let (range, protection) = (start..start + len, rng.chance(0.6).then(|| rng.below(2) as i32));
            let span = start as usize..(start + len) as usize;
            assert_eq!(regions.covers(range.clone()), pages[span.clone()].iter().all(Option::is_some));
            let room = pages.windows(len as usize).rposition(|window| window.iter().all(Option::is_none));
            assert_eq!(regions.find_room(0..64, len, 1), room.map(|start| start as u64));
            match protection {
                Some(protection) => regions.insert(Region { range, protection, ..Region::default() }),
                None => drop(regions.remove(range)),
            }
            pages[span].fill(protection);
            assert!(
                (0..).zip(pages).all(|(page, wanted)| regions.at(page).map(|it| it.protection) == wanted)
            );
            assert_eq!(
                regions.iter().count(),
                pages.chunk_by(|a, b| a == b).filter(|run| run[0].is_some()).count()
            );
        }
    }
}
