//! Latencies over time: a column a second, a row for each range, the darker the more requests.

use crate::latency::{Latencies, by_range};
use std::collections::VecDeque;

/// Ends of the ranges. What took longer than the last is in a range of its own.
const BOUNDS_US: [u64; 8] = [300, 1_000, 3_000, 10_000, 30_000, 100_000, 300_000, 1_000_000];
/// As wide as a terminal may be.
const MOST_SECONDS: usize = 500;
/// Letters before the first column.
const LABEL: usize = 10;

/// The latest seconds.
#[derive(Default)]
pub(super) struct Heat(VecDeque<Vec<u64>>);

impl Heat {
    /// Adds a second, and forgets one that no terminal shows.
    pub(super) fn push(&mut self, latencies: &Latencies) {
        if self.0.len() == MOST_SECONDS {
            self.0.pop_front();
        }
        self.0.push_back(by_range(latencies, &BOUNDS_US));
    }

    /// A line for each range, the slowest first, of so many letters at most.
    pub(super) fn lines(&self, width: usize) -> impl Iterator<Item = String> {
        let before = self.0.len().saturating_sub(width.saturating_sub(LABEL));
        (0..=BOUNDS_US.len()).rev().map(move |range| {
            let label = match BOUNDS_US.get(range) {
                Some(end) => format!("{} ms", *end as f64 / 1_000.0),
                None => "more".to_owned(),
            };
            let cells: String = self.0.iter().skip(before).map(|second| shade(second, range)).collect();
            format!("{label:>8} |{cells}")
        })
    }
}

/// Even a single slow request is seen.
fn shade(second: &[u64], range: usize) -> char {
    let all: u64 = second.iter().sum();
    match (second[range], second[range] as f64 / all as f64) {
        (0, _) => ' ',
        (_, share) if share < 0.01 => '·',
        (_, share) if share < 0.1 => '░',
        (_, share) if share < 0.3 => '▒',
        (_, share) if share < 0.6 => '▓',
        _ => '█',
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::latency::latencies;

    #[test]
    fn the_latest_seconds_are_shown_and_a_single_request_is_seen() {
        let (mut heat, mut quick, mut slow) = (Heat::default(), latencies(), latencies());
        quick.saturating_record(200);
        slow.saturating_record_n(800, 999);
        slow.saturating_record(2_000_000);
        for _ in 0..2 * MOST_SECONDS {
            heat.push(&quick);
        }
        heat.push(&slow);
        assert_eq!(heat.0.len(), MOST_SECONDS);
        let lines: Vec<String> = heat.lines(LABEL + 3).collect();
        assert_eq!([&lines[0], &lines[7], &lines[8]], ["    more |  ·", "    1 ms |  █", "  0.3 ms |██ "]);
    }
}
