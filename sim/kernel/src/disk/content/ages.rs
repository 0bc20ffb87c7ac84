//! For each sector of a file, the number of the sync that vouches for it. Neighbours of one age are kept as one run, so
//! that a large file costs no more than a small one.

use std::collections::BTreeMap;
use std::ops::Range;

/// The age of a sector that holds nothing.
pub(super) const HOLE: u32 = 0;
/// The age of a sector that takes space and was never written.
pub(super) const RESERVED: u32 = u32::MAX - 1;
/// The age of a sector with a write that is not durable.
pub(super) const UNSYNCED: u32 = u32::MAX;

#[derive(Clone, Default)]
pub(super) struct Ages {
    /// By the first sector of each run. It lasts up to the next.
    runs: BTreeMap<usize, u32>,
    len: usize,
    /// How many are no holes.
    taken: usize,
}

impl Ages {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn taken(&self) -> usize {
        self.taken
    }

    /// Behind the end there are holes.
    pub(super) fn get(&self, sector: usize) -> u32 {
        self.runs.range(..=sector).next_back().filter(|_| sector < self.len).map_or(HOLE, |(_, age)| *age)
    }

    /// Those within `sectors`, in order. Behind the end there is one of holes.
    pub(super) fn runs(&self, sectors: Range<usize>) -> impl Iterator<Item = (Range<usize>, u32)> {
        let Range { start, end } = sectors;
        let inner = self.runs.range(start..end.max(start)).map(|(first, age)| (*first, *age));
        let behind = (start..end).contains(&self.len).then_some((self.len, HOLE));
        let mut firsts = [(start, self.get(start))].into_iter().chain(inner).chain(behind).peekable();
        let next = move || {
            let (first, age) = firsts.next()?;
            Some((first..firsts.peek().map_or(end, |(next, _)| *next), age))
        };
        std::iter::from_fn(next).filter(|(run, _)| !run.is_empty())
    }

    /// Cuts off what is behind `len`, or adds sectors of this age.
    pub(super) fn resize(&mut self, len: usize, age: u32) {
        self.change(len..self.len, |_| HOLE);
        self.runs.split_off(&len);
        let old = std::mem::replace(&mut self.len, len);
        if old < len {
            self.begin_run(old, HOLE);
            self.change(old..len, |_| age);
        }
    }

    /// Adds holes, so that it has these sectors.
    pub(super) fn reach(&mut self, len: usize) {
        if self.len < len {
            self.resize(len, HOLE);
        }
    }

    /// Gives a new age to those of these sectors that it has.
    pub(super) fn change(&mut self, sectors: Range<usize>, mut change: impl FnMut(u32) -> u32) {
        let (mut start, end) = (sectors.start, sectors.end.min(self.len));
        while start < end {
            let next = self.runs.range(start + 1..).next().map_or(end, |(next, _)| end.min(*next));
            let old = self.get(start);
            let new = change(old);
            if new != old {
                let after = self.get(next);
                self.begin_run(start, new);
                if next < self.len {
                    self.begin_run(next, after);
                }
                self.taken += usize::from(old == HOLE) * (next - start);
                self.taken -= usize::from(new == HOLE) * (next - start);
            }
            start = next;
        }
    }

    fn begin_run(&mut self, first: usize, age: u32) {
        if first > 0 && self.get(first - 1) == age {
            self.runs.remove(&first);
        } else {
            self.runs.insert(first, age);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Purpose, Rng};

    #[test]
    fn they_hold_what_a_vector_would_in_the_fewest_runs() {
        let mut rng = Rng::new(1, Purpose::Disk);
        let mut below = |most: usize| usize::try_from(rng.below(most as u64)).unwrap();
        let (mut ages, mut plain) = (Ages::default(), Vec::new());
        for round in 0..5000 {
            let (sectors, from, to) = (below(30)..below(40), below(3) as u32, below(3) as u32);
            if below(5) == 0 {
                ages.resize(sectors.end, to);
                plain.resize(sectors.end, to);
            } else {
                let change = |age| if age == from { age } else { to };
                ages.change(sectors.clone(), change);
                plain.iter_mut().take(sectors.end).skip(sectors.start).for_each(|age| *age = change(*age));
            }
            let listed = ages.runs(sectors.clone()).flat_map(|(run, age)| run.map(move |at| (at, age)));
            assert!(
                listed.eq(sectors.map(|at| (at, plain.get(at).copied().unwrap_or(HOLE)))),
                "round {round}"
            );
            assert_eq!(ages.taken(), plain.iter().filter(|age| **age != HOLE).count(), "round {round}");
            assert_eq!(ages.runs.len(), plain.chunk_by(u32::eq).count(), "round {round}");
        }
    }
}
