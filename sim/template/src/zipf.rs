//! Keys of which few are asked for often: the second half as often as the first, the third a third as often.

use crate::random::Random;
use std::f64::consts::EULER_GAMMA;
use std::sync::LazyLock;

/// Most keys.
pub(super) const KEYS_MAX: u64 = 1_000_000;
/// Keys whose shares are added up. Beyond, the harmonic number of n is ln(n + 1/2) + γ to eight digits.
const SUMMED: usize = 4_096;

/// By key: the shares of all keys up to it. One table serves every number of keys.
static SUMS: LazyLock<Vec<f64>> = LazyLock::new(|| {
    let add = |sum: &mut f64, key: usize| {
        *sum += 1.0 / key as f64;
        Some(*sum)
    };
    (1..=SUMMED).scan(0.0, add).collect()
});

/// Keys from 0, the most wanted first.
#[derive(Debug)]
pub(super) struct Zipf {
    last: usize,
    /// The shares of all keys.
    sum: f64,
}

impl Zipf {
    pub(super) fn new(keys: u64) -> Self {
        let last = keys.saturating_sub(1) as usize;
        Self { last, sum: SUMS.get(last).copied().unwrap_or_else(|| (keys as f64 + 0.5).ln() + EULER_GAMMA) }
    }

    pub(super) fn key(&self, random: &mut Random) -> usize {
        let point = random.share() * self.sum;
        let key = match SUMS.partition_point(|sum| *sum <= point) {
            SUMMED => ((point - EULER_GAMMA).exp() - 0.5) as usize,
            key => key,
        };
        key.min(self.last)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_key_is_wanted_twice_as_often_as_the_second() {
        let (zipf, mut random) = (Zipf::new(100), Random::new(1, 0));
        let mut counts = [0_u32; 100];
        for _ in 0..100_000 {
            counts[zipf.key(&mut random)] += 1;
        }
        // The hundredth harmonic number is 5.187.
        assert!(counts[0].abs_diff(19_277) < 600, "{counts:?}");
        assert!(counts[1].abs_diff(9_639) < 450, "{counts:?}");
        assert!(counts[99].abs_diff(193) < 70, "{counts:?}");
    }

    #[test]
    fn each_tenfold_of_many_keys_gets_the_same_share() {
        let (zipf, mut random) = (Zipf::new(KEYS_MAX), Random::new(1, 0));
        let mut counts = [0_u32; 6];
        for _ in 0..100_000 {
            counts[zipf.key(&mut random).max(1).ilog10() as usize] += 1;
        }
        // ln 10 of the millionth harmonic number, which is 14.393.
        assert!(counts[2..].iter().all(|count| count.abs_diff(15_998) < 500), "{counts:?}");
    }
}
