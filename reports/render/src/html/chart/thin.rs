//! Fewer points where there are more than a drawing can show.

use crate::model::LoadSecond;

/// `seconds` down to `most` points, each of the same number of seconds: the mean of the rates, the worst
/// of failures and latencies. Returns that number too.
pub(in crate::html) fn seconds(seconds: &[LoadSecond], most: usize) -> (Vec<LoadSecond>, usize) {
    let width = seconds.len().div_ceil(most.max(1)).max(1);
    (seconds.chunks(width).map(merge).collect(), width)
}

fn merge(chunk: &[LoadSecond]) -> LoadSecond {
    let mean = |rate: fn(&LoadSecond) -> u64| {
        let sum: u128 = chunk.iter().map(|second| u128::from(rate(second))).sum();
        u64::try_from(sum / chunk.len().max(1) as u128).unwrap_or(u64::MAX)
    };
    let worst = |latency: fn(&LoadSecond) -> u64| chunk.iter().map(latency).max().unwrap_or(0);
    LoadSecond {
        at_seconds: chunk.first().map_or(0.0, |second| second.at_seconds),
        warm_up: chunk.iter().any(|second| second.warm_up),
        offered: mean(|second| second.offered),
        sent: mean(|second| second.sent),
        ok: mean(|second| second.ok),
        // The mean of a few is none.
        failed: worst(|second| second.failed),
        intended_p50_us: worst(|second| second.intended_p50_us),
        intended_p99_us: worst(|second| second.intended_p99_us),
        service_p50_us: worst(|second| second.service_p50_us),
        service_p99_us: worst(|second| second.service_p99_us),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spike_survives_and_a_rate_is_a_mean() {
        let mut all: Vec<LoadSecond> = (0..1_201)
            .map(|at| LoadSecond { at_seconds: f64::from(at), offered: 100, ..LoadSecond::default() })
            .collect();
        (all[700].intended_p99_us, all[700].failed) = (9_999, 2);
        all[0].offered = 400;
        let (thin, width) = seconds(&all, 600);
        assert_eq!((thin.len(), width), (401, 3));
        assert_eq!(thin[0].offered, 200);
        assert!(thin.iter().any(|second| (second.intended_p99_us, second.failed) == (9_999, 2)));
        assert_eq!(seconds(&[], 600), (Vec::new(), 1));
    }
}
