//! The beginning of a day of abuse. `storm abuse --simulated 24h` runs all of it.

use reports::model::SeedVerdict;
use seedstorm::{Fault, Plan};
use server::options::Budgets;
use std::time::Duration;
use storm::run::{Keep, Outcomes, run};
use storm::scenario::{Knobs, abuse};

/// Runs a plan in which every attack has to reach its node, and every law has to hold.
fn withstood(plan: Plan) -> Outcomes {
    let outcomes = run(plan, Keep::default(), String::new()).unwrap();
    let result = &outcomes.result;
    assert_eq!(result.verdict, SeedVerdict::Held, "{:?} {:?}", result.violations, result.harness_fault);
    assert_eq!(result.faults[0].bit, result.faults[0].armed);
    outcomes
}

#[test]
fn nodes_of_the_day_have_the_budgets_of_256_mib() {
    let knobs = Knobs::of(&abuse::plan(0, 24 * 3_600_000)).unwrap();
    assert_eq!(knobs.node_options(2).memory, Budgets::of(256 << 20));
}

#[test]
fn one_attack_of_each_kind_leaves_memory_and_latency_within_bounds() {
    let outcomes = withstood(abuse::plan(0, 16 * 60_000));
    let latency = outcomes.latency.unwrap();
    assert!(latency.unjudged.is_none() && latency.p99 > Duration::ZERO, "{latency}");
    assert!((800..=1060).contains(&latency.requests), "ten a second, and only under attack: {latency}");
    assert_eq!(outcomes.memory.len(), 4);
    let events = outcomes.result.events;
    assert!(events < 500_000, "{events}: a client that was dropped for not reading could send on");
    let attackers = outcomes.names.iter().filter(|name| name.starts_with("hostile-"));
    assert_eq!(attackers.count(), 16, "the addresses of the flood");
}

#[test]
fn there_may_be_more_attacks_than_machines() {
    let mut plan = abuse::plan(0, 60_000);
    let kind = plan.faults[0].kind.clone();
    plan.faults =
        (0..260).map(|number| Fault { at_ms: number * 50, for_ms: 10, kind: kind.clone() }).collect();
    withstood(plan);
}
