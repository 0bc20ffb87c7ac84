//! Stream processing: what the points of a block sum up to, for each series and pane of time.
//!
//! A *pane* is [`PANE_MS`] long and aligned to the Unix epoch. Every block leaves one row of panes when it
//! is sealed. A tumbling window is some panes next to each other, a sliding one too, with the next window
//! beginning before the last one ends: both are put together from panes when they are asked for. A point
//! that comes late is in the panes of a later block, and so in its window all the same.
//!
//! Where many points fall into each, a second row holds them with quantiles, which is still far less than the points.
//!
//! All of it follows from the log: a retry that the table of keys answers adds nothing, and a replica that
//! was rebuilt from a snapshot has the same panes.

use super::accumulator::{Accumulator, Need, Stored};
use super::columns::{Columns, Point};
use super::index::Index;

/// Length of a pane; part of the format.
pub const PANE_MS: u64 = 10_000;

/// Series, start of the pane, and what its points sum up to.
pub type Panes = Vec<(u32, u64, Stored)>;

/// What a pane holds of a series.
pub fn need(is_set: bool) -> Need {
    Need { sum: !is_set, quantiles: false, members: is_set }
}

/// Points of a pane, on average over a block, from which on its panes are kept with quantiles too.
const MANY_POINTS: usize = 32;
/// Bits of a series' number that one round of sorting looks at, and how many values these have.
const DIGIT_BITS: usize = 11;
const DIGITS: usize = 1 << DIGIT_BITS;

/// The panes of a block whose first point has the number `first`; with quantiles, if they are worth a row.
pub fn of(block: &Columns, first: u64, index: &Index) -> Panes {
    let mut places = by_series(&block.series);
    let runs = by_pane(block, &mut places);
    let are_many = block.len() >= MANY_POINTS * runs.len();
    let sum_up = |places: &[u32]| {
        let series = block.series[places[0] as usize];
        let is_set = index.is_set(series);
        let mut sum = Accumulator::new(Need { quantiles: are_many && !is_set, ..need(is_set) });
        for place in places.iter().map(|place| *place as usize) {
            let point = Point { series, at_ms: block.times[place], bits: block.bits[place] };
            add(&mut sum, block, first + place as u64, point, is_set);
        }
        (series, pane_of(block, places[0]), sum.into_stored())
    };
    runs.into_iter().map(sum_up).collect()
}

/// Start of the pane of the point at a place.
fn pane_of(block: &Columns, place: u32) -> u64 {
    let at_ms = block.times[place as usize];
    at_ms - at_ms % PANE_MS
}

/// The places of points by their series, then as they came. A radix sort, which as a rule takes one round.
fn by_series(series: &[u32]) -> Vec<u32> {
    let lowest = series.iter().copied().min().unwrap_or(0);
    let span = series.iter().copied().max().unwrap_or(0) - lowest;
    let mut places: Vec<u32> = (0..series.len() as u32).collect();
    let mut sorted = vec![0; places.len()];
    for shift in (0..u32::BITS - span.leading_zeros()).step_by(DIGIT_BITS) {
        let digit = |place: u32| ((series[place as usize] - lowest) >> shift) as usize % DIGITS;
        // How many have each digit, and then where the next one of them goes.
        let mut next = vec![0usize; ((span >> shift) as usize).min(DIGITS - 1) + 1];
        places.iter().for_each(|place| next[digit(*place)] += 1);
        let mut before = 0;
        for count in &mut next {
            before += std::mem::replace(count, before);
        }
        for place in &places {
            let to = &mut next[digit(*place)];
            sorted[*to] = *place;
            *to += 1;
        }
        std::mem::swap(&mut places, &mut sorted);
    }
    places
}

/// Cuts places that are sorted [`by_series`] into those of each pane, each in the order of arrival.
fn by_pane<'p>(block: &Columns, places: &'p mut [u32]) -> Vec<&'p [u32]> {
    let mut runs = Vec::new();
    for own in places.chunk_by_mut(|a, b| block.series[*a as usize] == block.series[*b as usize]) {
        // Times mostly rise.
        if !own.is_sorted_by_key(|place| block.times[*place as usize]) {
            own.sort_by_key(|place| pane_of(block, *place));
        }
        let own: &'p [u32] = own;
        runs.extend(own.chunk_by(|a, b| pane_of(block, *a) == pane_of(block, *b)));
    }
    runs
}

/// Leaves out of panes what most do not ask for.
pub fn drop_quantiles(panes: &mut Panes) {
    panes.iter_mut().for_each(|(_, _, sum)| sum.drop_quantiles());
}

/// Adds a point of `block`.
pub fn add(sum: &mut Accumulator, block: &Columns, number: u64, point: Point, is_set: bool) {
    if is_set {
        let place = usize::try_from(point.bits).unwrap_or(usize::MAX);
        let member = block.members.get(place).map_or("", String::as_str);
        sum.add_member(number, point.at_ms, xxhash_rust::xxh3::xxh3_64(member.as_bytes()));
    } else {
        sum.add(number, point.at_ms, f64::from_bits(point.bits));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn points_are_summed_up_by_series_then_pane_then_arrival(
            points in proptest::collection::vec((0usize..6, 0u64..40_000), 0..200),
            numbers in proptest::collection::vec(prop_oneof![0u32..9, 0u32..5_000, any::<u32>()], 6),
        ) {
            let block = Columns {
                series: points.iter().map(|point| numbers[point.0]).collect(),
                times: points.iter().map(|point| point.1).collect(),
                bits: vec![0; points.len()],
                members: Vec::new(),
            };
            let key = |place: &u32| (block.series[*place as usize], pane_of(&block, *place));
            let mut expected: Vec<u32> = (0..points.len() as u32).collect();
            expected.sort_by_key(key);
            let expected: Vec<&[u32]> = expected.chunk_by(|a, b| key(a) == key(b)).collect();
            let mut places = by_series(&block.series);
            prop_assert_eq!(by_pane(&block, &mut places), expected);
        }
    }
}
