//! Distributed Analytics in the storm: it holds, and averages that lack something are met and say so.

use seedstorm::FaultProfile;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

#[test]
fn on_a_calm_day_nothing_is_missing() {
    let plan = Scenario::named("analytics").unwrap().with_faults(FaultProfile::Calm).plan(5000);
    let outcomes = run(plan, Keep { events: true, ..Keep::default() }, String::new()).unwrap();
    assert_eq!(outcomes.history.len(), outcomes.operations.len());
    assert!(outcomes.history.len() >= 100, "{} operations", outcomes.history.len());
    for part in ["\"insert\"", "\"is_partial\":false", "\"nodes\":[3,3]"] {
        assert!(outcomes.history.iter().any(|line| line.contains(part)), "no {part} in the history");
    }
    assert!(!outcomes.history.iter().any(|line| line.contains("\"is_partial\":true")));
}

#[cfg(feature = "nightly")]
mod nightly {
    use crate::scenarios::swept::hold_and_reach;

    #[test]
    fn seeds_hold_and_reach_its_own_states() {
        hold_and_reach("analytics", 5000, &["analytics: an average lacks a partition"]);
    }
}
