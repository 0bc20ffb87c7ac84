//! Simulated clients follow a schedule of the load generator, but only where a plan asks for it.

use reports::model::SeedVerdict;
use storm::catalogue::scenarios;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

#[test]
fn a_spike_brings_most_operations_into_a_fifth_of_the_run() {
    let mut plan = Scenario::named("bench").unwrap().plan(1);
    plan.faults.clear();
    plan.duration_ms = 10_000;
    plan.knobs.extend([("schedule".to_owned(), 4), ("operations_per_second".to_owned(), 10)]);
    let outcomes = run(plan, Keep::default(), String::new()).unwrap();
    assert_eq!(outcomes.result.verdict, SeedVerdict::Held, "{:?}", outcomes.result.violations);
    let begins = || outcomes.operations.iter().map(|operation| operation.begin_ns);
    let first = begins().min().unwrap();
    let counts =
        [0, 1, 2, 3].map(|fifth| begins().filter(|ns| (ns - first) / 2_000_000_000 == fifth).count());
    assert!(counts[2] >= 50 && counts[2] > counts[0] + counts[1] + counts[3], "{counts:?}");
}

#[test]
fn no_seed_draws_a_schedule() {
    for scenario in scenarios() {
        assert!((0..20).all(|seed| !scenario.plan(seed).knobs.contains_key("schedule")));
    }
}
