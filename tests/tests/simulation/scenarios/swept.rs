//! Sweeps of our cluster's systems, for the tests of each.

use reports::model::{SeedResult, SeedVerdict};
use seedstorm::FaultProfile;
use std::sync::Arc;
use storm::build_info;
use storm::campaign::Workers;
use storm::scenario::Scenario;
use storm::sweep::{SweepOptions, sweep};

/// Runs seeds of a scenario under other faults than its own.
pub fn swept(scenario: &str, faults: FaultProfile, first_seed: u64, seeds: u64) -> Vec<SeedResult> {
    let options = SweepOptions {
        scenario: Scenario::named(scenario).unwrap().with_faults(faults),
        first_seed,
        seeds,
        shard: None,
        lasts: None,
        jobs: 2,
        workers: Workers::Threads,
        artifacts: None,
        cancel: Arc::default(),
        build: build_info::current(),
    };
    sweep(&options, |_| {}).seeds
}

/// Fails with all that is known about a seed that did not hold.
pub fn assert_held(result: &SeedResult) {
    let SeedResult { seed, verdict, violations, harness_fault, replay, .. } = result;
    let held = SeedVerdict::Held;
    assert_eq!(*verdict, held, "seed {seed}: {violations:#?} {harness_fault:?}\nreplay: {replay}");
}

/// 25 seeds of the swarm hold, and some of them lead to each of `states`.
#[cfg(feature = "nightly")]
pub fn hold_and_reach(scenario: &str, first_seed: u64, states: &[&str]) {
    let seeds = swept(scenario, FaultProfile::Swarm, first_seed, 25);
    seeds.iter().for_each(assert_held);
    for state in states {
        let reached = |result: &SeedResult| result.reached.get(*state).is_some_and(|count| *count > 0);
        assert!(seeds.iter().any(reached), "never reached: {state}");
    }
}
