//! Series whose points have all expired are forgotten, and make room for others. Since format 9.
//!
//! Writes note nothing for this. Each time that retention is applied, the totals tell which series got points
//! since the last time; those points are no later than the latest of the partition. A series goes when that
//! time has expired.
//!
//! Its number is never used again: blocks, pages of queries and copies may still hold it.

use super::ages::FUTURE_MS;
use super::definitions::Definitions;
use super::index::Index;
use super::state::{CENSUS_ROW, DEFINITION_ROW, Picture, State, TOTALS, TOTALS_ROW, row_key};
use replica::codec::to_bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

/// Series that one command forgets at most, for the driver waits; part of the format.
const AT_ONCE: usize = 4096;
/// What it costs to look at a series, and to forget one, in nanoseconds.
const LOOK_NS: u64 = 20;
const FORGET_NS: u64 = 2_000;

/// The series as they were when retention was last applied.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Census {
    /// Number of the first series that came later.
    pub next: u32,
    /// By their places: the total of points, and a time after which none of them lies.
    series: Vec<(u64, u64)>,
}

impl Census {
    /// True if the index has as many of its series as it has counted.
    pub(super) fn fits(&self, index: &Index) -> bool {
        index.numbers().partition_point(|number| *number < self.next) == self.series.len()
    }

    /// Hash over it; 0 before the first series.
    pub(super) fn digest(&self) -> u64 {
        if self.next == 0 { 0 } else { xxh3_64(&to_bytes(self)) }
    }
}

/// The items but for those at these places, which rise.
fn without<T>(items: impl Iterator<Item = T>, places: &[usize]) -> Vec<T> {
    items
        .enumerate()
        .filter(|(place, _)| places.binary_search(place).is_err())
        .map(|(_, item)| item)
        .collect()
}

impl State {
    /// Takes a census, and forgets series of which no point is kept.
    pub(super) fn expire_series(&mut self, at_ms: u64) {
        rt::task::work(LOOK_NS * self.totals.len() as u64);
        let Picture { blocks, open, meta, .. } = &self.held;
        let times = blocks.values().map(|head| head.last_ms).chain(open.times.iter().copied());
        // Later times are from before the log had the cluster's, and keep no block either.
        let latest_ms = times.fold(at_ms, u64::max).min(at_ms.saturating_add(FUTURE_MS));
        let series = self.totals.iter().enumerate().map(|(place, total)| {
            let unchanged = self.census.series.get(place).copied().filter(|(before, _)| before == total);
            unchanged.unwrap_or((*total, latest_ms))
        });
        let series: Vec<(u64, u64)> = series.collect();
        let expired = (0..series.len()).filter(|place| series[*place].1 < meta.retained_ms);
        let expired: Vec<usize> = expired.take(AT_ONCE).collect();
        if !expired.is_empty() {
            self.forget_series(&expired);
        }
        let census =
            Census { next: self.held.index.next_number(), series: without(series.into_iter(), &expired) };
        if census != self.census {
            self.changes.insert(row_key(CENSUS_ROW, 0), Some(to_bytes(&census)));
            self.census = census;
        }
    }

    fn forget_series(&mut self, places: &[usize]) {
        rt::reachable!("metricstream: a series was forgotten");
        rt::task::work(FORGET_NS * places.len() as u64);
        let numbers: Vec<u32> = places.iter().map(|place| self.held.index.numbers()[*place]).collect();
        // Open points need their definitions, to be restored and sealed. Blocks do not.
        if self.held.open.series.iter().any(|series| numbers.binary_search(series).is_ok()) {
            self.seal();
        }
        self.held.index.remove(&numbers);
        for number in numbers {
            self.changes.insert(row_key(DEFINITION_ROW, u64::from(number)), None);
        }
        let mut known = Definitions::default();
        for bytes in without(self.known.iter(), places) {
            known.push(bytes);
        }
        self.known = known;
        self.forget_totals(places);
    }

    /// The others move up, so all rows of totals are written anew. They count sealed points only.
    fn forget_totals(&mut self, places: &[usize]) {
        let rows_before = self.totals.len().div_ceil(TOTALS);
        let mut sealed = without(self.totals.iter().copied(), places);
        self.totals = Arc::new(sealed.clone());
        self.stale_totals = vec![false; sealed.len().div_ceil(TOTALS)];
        let Picture { index, open, .. } = &self.held;
        for place in open.series.iter().filter_map(|series| index.place(*series)) {
            sealed[place] -= 1;
            self.stale_totals[place / TOTALS] = true;
        }
        let mut rows = sealed.chunks(TOTALS).map(|totals| to_bytes(&totals));
        for row in 0..rows_before as u64 {
            self.changes.insert(row_key(TOTALS_ROW, row), rows.next());
        }
    }
}
