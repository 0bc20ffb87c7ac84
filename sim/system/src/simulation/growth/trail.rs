//! Counts at quiet moments. Each comes after about twice as many repetitions as the last. A leak keeps its pace, and a
//! pool or a cache does not. Pure.

use seedstorm::guest::census::{Resource, Stock};
use std::collections::{BTreeMap, BTreeSet};

/// With the index of a machine. What explains other growth comes first, as a thread explains its memory.
pub(super) type Key = (Resource, usize);
pub(super) type Census = BTreeMap<Key, Stock>;

/// Less memory than this, or than half of what there was, may be a heap that finds its size.
const LEAST_BYTES: u64 = 8 << 20;

pub(super) struct Trail {
    /// Each with the repetitions before it.
    counts: Vec<(u64, Census)>,
    /// Those that have not levelled off.
    pub(super) leads: BTreeSet<Key>,
}

impl Trail {
    pub(super) fn new(at: u64, first: Census, is_wanted: impl Fn(&Key) -> bool) -> Self {
        Trail { leads: first.keys().copied().filter(is_wanted).collect(), counts: vec![(at, first)] }
    }

    pub(super) fn repetitions(&self) -> u64 {
        self.counts[self.windows()].0 - self.counts[0].0
    }

    pub(super) fn windows(&self) -> usize {
        self.counts.len() - 1
    }

    /// So many counts before the last.
    pub(super) fn stock(&self, key: Key, back: usize) -> Stock {
        self.counts[self.windows().saturating_sub(back)].1.get(&key).copied().unwrap_or_default()
    }

    pub(super) fn first(&self, key: Key) -> u64 {
        self.stock(key, usize::MAX).amount
    }

    pub(super) fn growth(&self, key: Key) -> u64 {
        self.stock(key, 0).amount.saturating_sub(self.first(key))
    }

    /// In the window that has ended so many counts before the last: the growth, and the repetitions.
    pub(super) fn step(&self, key: Key, back: usize) -> [u64; 2] {
        let [earlier, later] =
            [back + 1, back].map(|back| self.counts[self.windows().saturating_sub(back)].0);
        [self.stock(key, back).amount.saturating_sub(self.stock(key, back + 1).amount), later - earlier]
    }

    /// After a window that was cut short, all leads stay.
    pub(super) fn add(&mut self, at: u64, census: Census, is_whole: bool) {
        self.counts.push((at, census));
        let goes_on = |key: &Key| match is_whole {
            true => {
                let [growth, times] = self.step(*key, 0);
                self.windows() < 2
                    || growth > 0 && growth * self.repetitions() * 5 >= self.growth(*key) * times * 3
            }
            false => self.growth(*key) > 0,
        };
        self.leads = self.leads.iter().copied().filter(goes_on).collect();
    }

    /// Memory is no lead if it has grown by no more than this in the last window.
    pub(super) fn excuse_memory(&mut self, bytes: u64) {
        let goes_on = |key: &Key| key.0 != Resource::Memory || self.step(*key, 0)[0] > bytes;
        self.leads = self.leads.iter().copied().filter(goes_on).collect();
    }

    /// `fewest` things are more than a pool is expected to hold.
    pub(super) fn is_evident(&self, key: Key, fewest: u64) -> bool {
        let ([last, last_times], [earlier, earlier_times]) = (self.step(key, 0), self.step(key, 1));
        let least = if key.0 == Resource::Memory { LEAST_BYTES.max(self.first(key) / 2) } else { fewest };
        self.windows() >= 4
            && self.growth(key) >= least
            && earlier > 0
            && last * earlier_times * 3 >= earlier * last_times * 2
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether it is still a lead after 6,300 repetitions, and whether it is evident then.
    fn followed(resource: Resource, amount: impl Fn(u64) -> u64) -> [bool; 2] {
        let census = |at| Census::from([((resource, 0), Stock { amount: amount(at), room: None })]);
        let mut trail = Trail::new(0, census(0), |_| true);
        for window in (0..6).map(|power| 100 << power) {
            let at = trail.repetitions() + window;
            trail.add(at, census(at), true);
        }
        [!trail.leads.is_empty(), trail.is_evident((resource, 0), 300)]
    }

    #[test]
    fn steady_growth_is_evident_also_in_steps() {
        assert_eq!(followed(Resource::Threads, |at| 5 + at / 10), [true, true]);
        assert_eq!(followed(Resource::Memory, |at| (10 + at / 250) << 20), [true, true]);
    }

    #[test]
    fn a_pool_a_cache_and_a_heap_that_finds_its_size_are_not() {
        assert_eq!(followed(Resource::Connections, |at| at.min(2000)), [false, false]);
        assert_eq!(followed(Resource::Memory, |at| u64::from((at + 1).ilog2()) << 22), [false, false]);
        assert_eq!(followed(Resource::Memory, |at| (500 << 20) + at * 4000), [true, false]);
        assert_eq!(followed(Resource::Descriptors, |_| 20), [false, false]);
    }
}
