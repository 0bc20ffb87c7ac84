//! What the clients of every system have written is read from a back-up in the end, and judged as always.

use reports::model::SeedVerdict;
use seedstorm::Plan;
use storm::catalogue::scenarios;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

/// What is wrong where a plan ends with such a new cluster, if anything is.
fn complaint(mut plan: Plan, restored: u64) -> Option<String> {
    plan.knobs.insert("restored".into(), restored);
    let name = format!("{} {}", plan.scenario, plan.seed);
    let result = run(plan, Keep::default(), String::new()).unwrap().result;
    let held = result.verdict == SeedVerdict::Held;
    (!held).then(|| format!("{name}: {:#?} {:?}", result.violations, result.harness_fault))
}

#[test]
#[cfg(feature = "second-tier")]
fn a_backup_holds_what_every_system_acknowledged() {
    let scenarios = scenarios().into_iter().filter(|scenario| scenario.name != "bench");
    let plans = scenarios.flat_map(|scenario| (300..303).map(move |seed| scenario.plan(seed)));
    let wrong: Vec<String> = plans.filter_map(|plan| complaint(plan, 1)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
#[cfg(feature = "second-tier")]
fn nodes_that_start_beside_a_restored_one_join_it() {
    let scenario = Scenario::named("calm").unwrap();
    let wrong: Vec<String> = (300..304).filter_map(|seed| complaint(scenario.plan(seed), 2)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
