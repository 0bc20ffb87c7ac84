//! Which constant rates a run drives, one after the other.

/// A rung closer than this to the target would only repeat it.
const NEAR_TARGET: f64 = 1.25;

/// Rates from `first` to `target` in the steps 1, 2, 5, 10, ...; the target is always the last.
pub fn ladder(first: f64, target: f64) -> Vec<f64> {
    let mut rungs = Vec::new();
    let mut decade = 10_f64.powf(first.log10().floor());
    if first < target {
        rungs.push(first);
    }
    while decade < target {
        for round in [1.0, 2.0, 5.0] {
            let rate = round * decade;
            if rate > first && rate * NEAR_TARGET <= target {
                rungs.push(rate);
            }
        }
        decade *= 10.0;
    }
    rungs.push(target);
    rungs
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ladder_ends_with_the_target() {
        assert_eq!(ladder(200.0, 10_000.0), [200.0, 500.0, 1_000.0, 2_000.0, 5_000.0, 10_000.0]);
        assert_eq!(ladder(200.0, 12_000.0), [200.0, 500.0, 1_000.0, 2_000.0, 5_000.0, 12_000.0]);
        assert_eq!(ladder(200.0, 200.0), [200.0]);
        assert_eq!(ladder(200.0, 150.0), [150.0]);
        assert_eq!(ladder(300.0, 700.0), [300.0, 500.0, 700.0]);
        assert_eq!(ladder(1.0, 3.0), [1.0, 2.0, 3.0]);
    }
}
