//! HDR histograms of latencies, and the figures taken from them.

use hdrhistogram::Histogram;
use hdrhistogram::iterators::IterationValue;
use reports::model::LatencySummary;
use std::time::Duration;

/// Latencies in microseconds.
pub type Latencies = Histogram<u64>;

/// Longest latency that is told apart from a longer one: two days, in microseconds. No step lasts as long, with what is
/// waited for after it.
const LONGEST_US: u64 = 172_800_000_000;

/// An empty histogram.
pub fn latencies() -> Latencies {
    Histogram::new_with_bounds(1, LONGEST_US, 3).expect("constant bounds that the crate documents as good")
}

/// An empty histogram that takes only the memory that its longest latency needs.
pub(super) fn growing() -> Latencies {
    Histogram::new(3).expect("a precision that the crate documents as good")
}

/// Adds one latency.
pub fn record(histogram: &mut Latencies, latency: Duration) {
    let us = latency.as_micros().min(u128::from(LONGEST_US)) as u64;
    // `saturating_record` alone would not let a histogram grow.
    if histogram.record(us).is_err() {
        histogram.saturating_record(us);
    }
}

/// How long requests took, of which not all count.
///
/// Without its slow failures a struggling service would look fast, and with its quick refusals a broken one would.
#[derive(Clone)]
pub(crate) struct Waits {
    /// Successes and timeouts.
    certain: Latencies,
    other_failures: Option<Latencies>,
}

impl Default for Waits {
    fn default() -> Self {
        Self { certain: growing(), other_failures: None }
    }
}

impl Waits {
    /// `is_certain`: it was a success or a timeout.
    pub(crate) fn record(&mut self, latency: Duration, is_certain: bool) {
        let histogram =
            if is_certain { &mut self.certain } else { self.other_failures.get_or_insert_with(growing) };
        record(histogram, latency);
    }

    pub(crate) fn add(&mut self, other: &Self) {
        add(&mut self.certain, &other.certain);
        if let Some(failures) = &other.other_failures {
            add(self.other_failures.get_or_insert_with(growing), failures);
        }
    }

    /// Successes and timeouts that took at least so many microseconds.
    pub(crate) fn at_least(&self, us: u64) -> u64 {
        let slow = self.certain.iter_recorded().filter(|point| point.value_iterated_to() >= us);
        slow.map(|point| point.count_at_value()).sum()
    }

    /// Successes, timeouts, and the other failures that took at least as long as their median.
    pub(crate) fn counted(&self) -> Latencies {
        let mut all = self.certain.clone();
        let median = self.certain.value_at_quantile(0.5);
        for point in self.other_failures.iter().flat_map(Histogram::iter_recorded) {
            if point.value_iterated_to() >= median {
                all.record_n(point.value_iterated_to(), point.count_at_value()).expect("it grows as needed");
            }
        }
        all
    }
}

/// The figures of a histogram.
pub fn summary(histogram: &Latencies) -> LatencySummary {
    if histogram.is_empty() {
        return LatencySummary::default();
    }
    let curve =
        histogram.iter_quantiles(5).map(|point| (100.0 * point.quantile(), point.value_iterated_to()));
    LatencySummary {
        count: histogram.len(),
        min_us: histogram.min(),
        mean_us: histogram.mean(),
        p50_us: histogram.value_at_quantile(0.5),
        p90_us: histogram.value_at_quantile(0.9),
        p99_us: histogram.value_at_quantile(0.99),
        p999_us: histogram.value_at_quantile(0.999),
        max_us: histogram.max(),
        curve: curve.collect(),
    }
}

/// How many latencies fell into each range. `ends_us` are those of all ranges but the last, which has none.
#[doc(hidden)]
pub fn by_range(histogram: &Latencies, ends_us: &[u64]) -> Vec<u64> {
    let mut counts = vec![0; ends_us.len() + 1];
    for point in histogram.iter_recorded() {
        counts[ends_us.partition_point(|end| *end < point.value_iterated_to())] += point.count_at_value();
    }
    counts
}

/// Every value with its count, so that nothing is lost: `412:3 413:9`.
#[doc(hidden)]
pub fn to_text(histogram: &Latencies) -> String {
    let pair =
        |point: IterationValue<u64>| format!("{}:{}", point.value_iterated_to(), point.count_at_value());
    histogram.iter_recorded().map(pair).collect::<Vec<String>>().join(" ")
}

/// The histogram that [`to_text`] wrote; `None` if it is none.
#[doc(hidden)]
pub fn from_text(text: &str) -> Option<Latencies> {
    let mut histogram = latencies();
    for pair in text.split_whitespace() {
        let (value, count) = pair.split_once(':')?;
        histogram.saturating_record_n(value.parse().ok()?, count.parse().ok()?);
    }
    Some(histogram)
}

/// Adds the latencies of `one` to `all`. Both must come from this module.
pub fn add(all: &mut Latencies, one: &Latencies) {
    all.add(one).expect("it has room for the longest latency, or grows");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_histogram_comes_back_from_its_text() {
        let mut histogram = latencies();
        for value in (0..5_000).map(|k: u64| k * k * 7) {
            record(&mut histogram, Duration::from_micros(value));
        }
        record(&mut histogram, Duration::from_secs(3_600));
        let back = from_text(&to_text(&histogram)).expect("its own text");
        assert_eq!(summary(&back), summary(&histogram));
        assert_eq!(from_text("").expect("an empty one").len(), 0);
        assert!(from_text("412").is_none() && from_text("412:x").is_none());
    }

    #[test]
    fn slow_failures_count_and_quick_ones_do_not() {
        let mut waits = Waits::default();
        for (ms, is_certain) in [(10, true), (20, true), (30, true), (1, false), (900, false)] {
            waits.record(Duration::from_millis(ms), is_certain);
        }
        let counted = summary(&waits.counted());
        assert_eq!((counted.count, counted.min_us / 1_000, counted.max_us / 1_000), (4, 10, 900));
        assert_eq!(waits.at_least(15_000), 2);
    }

    #[test]
    fn a_range_holds_its_end() {
        let mut histogram = latencies();
        for (us, times) in [(300, 2), (301, 3), (1_500_000, 4)] {
            histogram.saturating_record_n(us, times);
        }
        assert_eq!(by_range(&histogram, &[300, 1_000, 3_000]), [2, 3, 0, 4]);
    }

    #[test]
    fn the_longest_timeout_is_told_as_it_is() {
        let mut histogram = latencies();
        record(&mut histogram, Duration::from_secs(600));
        let longest = summary(&histogram).max_us;
        assert!(longest.abs_diff(600_000_000) < 600_000, "{longest}");
    }
}
