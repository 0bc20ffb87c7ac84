//! MetricStream in the storm: it holds, its judges of time and of limits are in force, and it forgets.

use super::swept::{assert_held, swept};
use seedstorm::FaultProfile;

#[test]
#[cfg(feature = "second-tier")]
fn calm_days_hold() {
    for result in swept("metricstream", FaultProfile::Calm, 4000, 3) {
        assert_held(&result);
        assert!(result.operations.ok >= 50, "seed {}: {} operations", result.seed, result.operations.ok);
    }
}

#[cfg(feature = "nightly")]
mod nightly {
    use crate::scenarios::swept::hold_and_reach;

    #[test]
    fn seeds_hold_and_reach_its_own_states() {
        let states = [
            "metricstream: a block was forgotten",
            "metricstream: a series was forgotten",
            "metricstream: a time in the far future was refused",
            "metricstream: points were stamped beside a wrong clock",
            "metricstream: retention was judged by true time",
            "metricstream: series got points while their older ones expired",
        ];
        hold_and_reach("metricstream", 4000, &states);
    }
}
