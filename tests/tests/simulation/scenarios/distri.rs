//! Distri in the storm: it holds, and its nodes know of each other.

use super::swept::{assert_held, swept};
use seedstorm::FaultProfile;

#[test]
#[cfg(feature = "second-tier")]
fn on_a_calm_day_every_request_is_answered() {
    for result in swept("distri", FaultProfile::Calm, 6000, 3) {
        assert_held(&result);
        assert_eq!(result.operations.unknown, 0, "seed {}", result.seed);
        assert!(result.operations.ok >= 100, "seed {}: {} operations", result.seed, result.operations.ok);
    }
}

#[cfg(feature = "nightly")]
mod nightly {
    use crate::scenarios::swept::hold_and_reach;

    #[test]
    fn seeds_hold_and_reach_its_own_states() {
        hold_and_reach("distri", 6000, &["distri: a node heard of another's load"]);
    }
}
