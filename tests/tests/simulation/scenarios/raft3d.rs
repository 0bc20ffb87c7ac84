//! Raft3D in the storm: it holds, and everything that its clients may meet is met.

use super::swept::{assert_held, swept};
use seedstorm::FaultProfile;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

#[test]
#[cfg(feature = "second-tier")]
fn on_a_calm_day_all_is_said_and_done() {
    for result in swept("raft3d", FaultProfile::Calm, 3000, 3) {
        assert_held(&result);
        assert_eq!(result.operations.unknown, 0, "seed {}", result.seed);
        assert!(result.operations.ok >= 100, "seed {}: {} operations", result.seed, result.operations.ok);
    }
}

#[test]
fn histories_say_what_was_asked_and_answered() {
    let mut plan = Scenario::named("raft3d").unwrap().plan(3000);
    plan.knobs.insert("models".into(), 0);
    let outcomes = run(plan, Keep { events: true, ..Keep::default() }, String::new()).unwrap();
    assert_eq!(outcomes.history.len(), outcomes.operations.len());
    for part in ["AddPrinter", "AddFilament", "AddJob", "\"Done\"", "TooHeavy", "NotNext", "\"Filament\""] {
        assert!(outcomes.history.iter().any(|line| line.contains(part)), "no {part} in the history");
    }
}

#[cfg(feature = "nightly")]
mod nightly {
    use crate::scenarios::swept::hold_and_reach;

    #[test]
    fn seeds_hold_and_reach_its_own_states() {
        let states = [
            "raft3d: a readable snapshot was written",
            "raft3d: a job was refused for want of filament",
            "raft3d: leadership was moved on request",
        ];
        hold_and_reach("raft3d", 3000, &states);
    }
}
