//! Quantiles and histograms from logarithmic buckets.
//!
//! A bucket is named by a float's own top bits: sign, exponent and the first five bits of the fraction,
//! 32 buckets for each power of two (the layout of HDR histograms, on floats). That is exact integer
//! arithmetic, the same on every machine, which a logarithm is not; so replicas stay equal. A value is
//! told within 1.6 %, unless its bucket was merged to save room: see [`Sketch::may_overstate`].

use serde::{Deserialize, Serialize};

const FRACTION_BITS: u32 = 5;
const SHIFT: u32 = 52 - FRACTION_BITS;
/// Buckets kept; beyond it the two lowest become one.
const MAX_BUCKETS: usize = 1024;
/// The bucket of the largest number.
const HIGHEST: i32 = (f64::MAX.to_bits() >> SHIFT) as i32;

/// Counts by bucket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sketch {
    /// In the order of their buckets, none twice.
    #[serde(with = "as_map")]
    buckets: Vec<(i32, u64)>,
}

/// What is sent and stored is a map in the order of its keys.
mod as_map {
    use serde::de::{Deserializer, Error, MapAccess, Visitor};
    use serde::ser::Serializer;
    use std::fmt::{self, Formatter};

    pub fn serialize<S: Serializer>(buckets: &[(i32, u64)], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(buckets.iter().map(|(bucket, count)| (bucket, count)))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(i32, u64)>, D::Error> {
        deserializer.deserialize_map(Buckets)
    }

    struct Buckets;

    impl<'de> Visitor<'de> for Buckets {
        type Value = Vec<(i32, u64)>;

        fn expecting(&self, text: &mut Formatter<'_>) -> fmt::Result {
            text.write_str("buckets in rising order")
        }

        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            // Whoever sends it says how many there are: not to be believed.
            let mut buckets: Self::Value =
                Vec::with_capacity(map.size_hint().unwrap_or(0).min(super::MAX_BUCKETS));
            let mut all = 0_u64;
            while let Some((bucket, count)) = map.next_entry::<i32, u64>()? {
                if buckets.last().is_some_and(|(last, _)| *last >= bucket) {
                    return Err(A::Error::custom("buckets out of order"));
                }
                if !(-1 - super::HIGHEST..=super::HIGHEST).contains(&bucket) {
                    return Err(A::Error::custom("a bucket of no number"));
                }
                all = all.checked_add(count).ok_or_else(|| A::Error::custom("more than can be counted"))?;
                buckets.push((bucket, count));
            }
            Ok(buckets)
        }
    }
}

fn bucket_of(value: f64) -> i32 {
    // The top 17 bits of a float fit.
    let magnitude = (value.abs().to_bits() >> SHIFT) as i32;
    if value < 0.0 { -1 - magnitude } else { magnitude }
}

/// The bounds of a bucket, the smaller one first.
fn bounds(bucket: i32) -> (f64, f64) {
    // The last one ends with the largest number: half of infinity is no value.
    let edge = |magnitude: i32| f64::from_bits(u64::from(magnitude.unsigned_abs()) << SHIFT).min(f64::MAX);
    if bucket < 0 {
        let magnitude = -1 - bucket;
        (-edge(magnitude + 1), -edge(magnitude))
    } else {
        (edge(bucket), edge(bucket + 1))
    }
}

/// The value that is told for all in a bucket: its middle.
fn stands_for(bucket: i32) -> f64 {
    let (low, high) = bounds(bucket);
    // Zero is common, and no other number is within a percentage of it. What shares its bucket is below 1e-309.
    if low == 0.0 { 0.0 } else { low + (high - low) / 2.0 }
}

impl Sketch {
    /// Number of buckets.
    pub fn len(&self) -> usize {
        self.buckets.len()
    }

    /// True if nothing was counted.
    pub fn is_empty(&self) -> bool {
        self.buckets.is_empty()
    }

    /// True if a value takes no more memory.
    pub fn has_room_for(&self, value: f64) -> bool {
        let known = self.buckets.binary_search_by_key(&bucket_of(value), |(bucket, _)| *bucket).is_ok();
        known || self.buckets.len() >= MAX_BUCKETS
    }

    /// Counts a finite value.
    pub fn add(&mut self, value: f64) {
        let bucket = bucket_of(value);
        match self.buckets.binary_search_by_key(&bucket, |(bucket, _)| *bucket) {
            Ok(place) => self.buckets[place].1 += 1,
            Err(place) => self.buckets.insert(place, (bucket, 1)),
        }
        self.shrink();
    }

    /// Counts what another has counted.
    pub fn merge(&mut self, other: &Sketch) {
        if self.buckets.is_empty() {
            self.buckets.clone_from(&other.buckets);
        } else {
            // Both are in order: nothing is looked at twice.
            let mut place = 0;
            for &(bucket, count) in &other.buckets {
                while self.buckets.get(place).is_some_and(|(own, _)| *own < bucket) {
                    place += 1;
                }
                match self.buckets.get_mut(place) {
                    Some((own, sum)) if *own == bucket => *sum += count,
                    _ => self.buckets.insert(place, (bucket, count)),
                }
            }
        }
        self.shrink();
    }

    fn shrink(&mut self) {
        let above = self.buckets.len().saturating_sub(MAX_BUCKETS);
        if above > 0 {
            let lowest: u64 = self.buckets.drain(..above).map(|(_, count)| count).sum();
            self.buckets[0].1 += lowest;
        }
    }

    /// The value below which a share `quantile` of all values lies, about; 0 if there are none.
    pub fn quantile(&self, quantile: f64) -> f64 {
        let count: u64 = self.buckets.iter().map(|(_, count)| count).sum();
        let rank = ((quantile * count as f64).ceil() as u64).clamp(1, count.max(1));
        let mut seen = 0;
        for (bucket, n) in &self.buckets {
            seen += n;
            if seen >= rank {
                return stands_for(*bucket);
            }
        }
        0.0
    }

    /// True if that quantile may be too high by more than 1.6 %: it lies in the lowest bucket, which has taken in those
    /// down to `min`, the smallest value that was counted.
    pub fn may_overstate(&self, quantile: f64, min: f64) -> bool {
        self.buckets.first().is_some_and(|(lowest, _)| {
            bucket_of(min) < *lowest && self.quantile(quantile) <= stands_for(*lowest)
        })
    }

    /// Counts by upper bound, at powers of two, in rising order.
    pub fn powers_of_two(&self) -> Vec<(f64, u64)> {
        let mut found: Vec<(f64, u64)> = Vec::new();
        for (bucket, n) in &self.buckets {
            // All buckets of one power of two share the bits above the fraction.
            let group = bucket >> FRACTION_BITS;
            let upper = if *bucket < 0 {
                let magnitude = (-1 - group) << FRACTION_BITS;
                -f64::from_bits(u64::from(magnitude.unsigned_abs()) << SHIFT)
            } else {
                f64::from_bits(u64::from(((group + 1) << FRACTION_BITS).unsigned_abs()) << SHIFT)
            };
            match found.last_mut() {
                Some((last, count)) if *last == upper => *count += n,
                _ => found.push((upper, *n)),
            }
        }
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_value_lies_in_its_bucket(value in proptest::num::f64::NORMAL) {
            let (low, high) = bounds(bucket_of(value));
            prop_assert!(low <= value && value <= high, "{low} {value} {high}");
        }

        #[test]
        fn the_median_is_close(
            mut values in proptest::collection::vec(prop_oneof![-1e6f64..1e6, Just(0.0), Just(-0.0)], 1..200)
        ) {
            let mut sketch = Sketch::default();
            values.iter().for_each(|value| sketch.add(*value));
            values.sort_by(f64::total_cmp);
            let exact = values[values.len().div_ceil(2) - 1];
            prop_assert!((sketch.quantile(0.5) - exact).abs() <= exact.abs() * 0.016);
        }

        #[test]
        fn over_both_signs_and_twelve_decades_a_quantile_is_close_or_said_not_to_be(
            drawn in proptest::collection::vec((any::<bool>(), -6f64..6.0), 1..4000), cut in 0usize..4000,
        ) {
            let value = |(is_negative, decade): &(bool, f64)| {
                10f64.powf(*decade) * if *is_negative { -1.0 } else { 1.0 }
            };
            let mut values: Vec<f64> = drawn.iter().map(value).collect();
            let (mut sketch, mut rest) = (Sketch::default(), Sketch::default());
            for (place, value) in values.iter().enumerate() {
                if place < cut { sketch.add(*value) } else { rest.add(*value) }
            }
            sketch.merge(&rest);
            values.sort_by(f64::total_cmp);
            for quantile in [0.25, 0.5, 0.9, 0.95, 0.99] {
                let exact = values[(quantile * values.len() as f64).ceil() as usize - 1];
                let error = sketch.quantile(quantile) - exact;
                let is_said = sketch.may_overstate(quantile, values[0]);
                prop_assert!(error >= -exact.abs() * 0.016 && (is_said || error <= exact.abs() * 0.016), "{quantile}");
                prop_assert!(!is_said || (sketch.len() == MAX_BUCKETS && quantile < 0.9), "{quantile}: a false alarm");
            }
        }

        /// Cut anywhere, through bytes and back, the whole is the same.
        #[test]
        fn parts_make_the_whole(values in proptest::collection::vec(-1e3f64..1e3, 0..200), cut in 0usize..200) {
            let sketch = |values: &[f64]| {
                let mut sketch = Sketch::default();
                values.iter().for_each(|value| sketch.add(*value));
                sketch
            };
            let (left, right) = values.split_at(cut.min(values.len()));
            let (mut left, right) = (sketch(left), sketch(right));
            left.merge(&postcard::from_bytes(&postcard::to_stdvec(&right).unwrap()).unwrap());
            prop_assert_eq!(left, sketch(&values));
        }

        #[test]
        fn powers_of_two_count_everything_below_their_bound(
            values in proptest::collection::vec(-1e9f64..1e9, 0..100)
        ) {
            let mut sketch = Sketch::default();
            values.iter().for_each(|value| sketch.add(*value));
            let mut below = 0;
            for (upper, count) in sketch.powers_of_two() {
                below += count;
                let exact = values.iter().filter(|value| **value < upper).count() as u64;
                // A value on the very bound of a negative bucket may count on either side.
                let on_bound = values.iter().filter(|value| **value == upper).count() as u64;
                prop_assert!(below >= exact && below <= exact + on_bound, "{upper}: {below} {exact}");
            }
            prop_assert_eq!(below, values.len() as u64);
        }
    }

    #[test]
    fn the_largest_numbers_have_quantiles() {
        for value in [f64::MAX, f64::MIN] {
            let mut sketch = Sketch::default();
            sketch.add(value);
            assert!((sketch.quantile(0.5) / value - 1.0).abs() <= 0.016, "{value}");
        }
    }

    #[test]
    fn buckets_that_make_no_sense_are_refused() {
        for buckets in
            [vec![(i32::MAX, 1)], vec![(i32::MIN, 1)], vec![(2, 1), (1, 1)], vec![(1, u64::MAX), (2, 1)]]
        {
            let bytes = postcard::to_stdvec(&Sketch { buckets }).unwrap();
            assert!(postcard::from_bytes::<Sketch>(&bytes).is_err(), "{bytes:?}");
        }
    }

    #[test]
    fn it_stays_small() {
        let mut sketch = Sketch::default();
        (1..2000u64).for_each(|i| sketch.add(f64::from_bits(i << 52 | 1 << 51)));
        assert!(sketch.buckets.len() <= MAX_BUCKETS);
        assert_eq!(sketch.buckets.iter().map(|(_, count)| count).sum::<u64>(), 1999);
    }
}
