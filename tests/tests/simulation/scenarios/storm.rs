//! Our cluster in the storm: it holds, and the storm is one.

use super::swept::{assert_held, swept};
use seedstorm::FaultProfile;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

#[test]
fn a_calm_day_refuses_and_loses_nothing() {
    for result in &swept("calm", FaultProfile::Calm, 1000, 3) {
        assert_held(result);
        assert_eq!((result.operations.rejected, result.operations.unknown), (0, 0), "seed {}", result.seed);
        assert!(result.operations.ok >= 100, "seed {}: {} operations", result.seed, result.operations.ok);
        assert!(result.faults.is_empty(), "seed {}: {:?}", result.seed, result.faults);
        assert!(result.elections >= 1);
    }
}

#[test]
fn histories_hold_what_the_results_count() {
    let scenario = Scenario::named("storm").unwrap();
    let keep = Keep { events: true, timeline: true, ..Keep::default() };
    let outcomes = run(scenario.plan(2), keep, "replay it so".into()).unwrap();
    assert_held(&outcomes.result);
    let counts = outcomes.result.operations;
    assert_eq!(outcomes.operations.len() as u64, counts.ok + counts.rejected + counts.unknown);
    assert_eq!(outcomes.events.len() as u64, outcomes.result.events);
    assert_eq!(outcomes.result.replay, "replay it so");
    let timeline = outcomes.result.timeline.unwrap();
    assert_eq!(timeline.operations.len(), outcomes.operations.len());
    // A fault that waits for a coverage point in vain never begins.
    let fired: u64 = outcomes.result.faults.iter().map(|count| count.fired).sum();
    assert!(fired > 0);
    assert_eq!(timeline.faults.len() as u64, fired);
    assert!(!timeline.leaderships.is_empty());
}

#[cfg(feature = "nightly")]
mod nightly {
    use super::*;
    use reports::model::SeedResult;
    use std::collections::BTreeMap;
    use std::sync::LazyLock;

    /// Seeds 0 to 99, run once for all tests that look at them.
    static SWEPT: LazyLock<Vec<SeedResult>> = LazyLock::new(|| swept("storm", FaultProfile::Swarm, 0, 100));

    #[test]
    fn seeds_of_the_storm_hold() {
        assert!(SWEPT.iter().map(|result| result.seed).eq(0..100));
        SWEPT.iter().for_each(assert_held);
    }

    #[test]
    fn every_kind_of_fault_fires_and_bites() {
        let mut counts: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
        for fault in SWEPT.iter().flat_map(|result| &result.faults) {
            let (fired, bit) = counts.entry(&fault.kind).or_default();
            *fired += fault.fired;
            *bit += fault.bit;
        }
        for kind in FaultProfile::Swarm.kinds() {
            let (fired, bit) = counts.get(kind).copied().unwrap_or_default();
            assert!(bit >= 1, "{kind} fired {fired} times and bit {bit} times");
            assert!(bit <= fired, "{kind} fired {fired} times and bit {bit} times");
        }
        // A tenth of the storm's seeds go to the profiles of these.
        counts.retain(|kind, _| !["impostor", "liar", "rollback", "ruin"].contains(kind));
        assert_eq!(counts.len(), FaultProfile::Swarm.kinds().len());
    }

    #[test]
    fn the_storm_is_felt_by_clients_and_replicas() {
        let sum = |number: fn(&SeedResult) -> u64| SWEPT.iter().map(number).sum::<u64>();
        assert!(sum(|result| result.operations.ok) >= 100 * 100);
        assert!(sum(|result| result.operations.unknown) >= 100, "no operation was ever in doubt");
        // More than the first leader of each group.
        assert!(sum(|result| result.elections) >= 100 * 5);
        assert!(SWEPT.iter().all(|result| result.simulated_seconds >= 8.0 && result.events > 1000));
        let installed = "driver: a snapshot was installed over a log with entries";
        assert!(SWEPT.iter().any(|result| result.reached.contains_key(installed)), "never: {installed}");
    }
}
