//! Campaigns of the reference cluster, run from code.

use reports::model::SeedVerdict;
use seedstorm::{FaultProfile, Strategy};
use std::sync::Arc;
use storm::campaign::{Task, Workers};
use storm::run::{Keep, run};
use storm::scenario::{Knobs, Scenario};
use storm::sweep::{SweepOptions, run_all, sweep};

pub fn options(scenario: Scenario) -> SweepOptions {
    SweepOptions {
        scenario,
        first_seed: 1,
        seeds: 1,
        shard: None,
        lasts: None,
        jobs: 1,
        workers: Workers::Threads,
        artifacts: None,
        cancel: Arc::default(),
        build: storm::build_info::current(),
    }
}

#[test]
fn a_seed_is_the_same_in_a_sweep_in_a_task_and_alone() {
    let scenario =
        Scenario::named("storm").unwrap().with_faults(FaultProfile::Calm).with_strategy(Strategy::Swarm);
    let (options, plan) = (options(scenario), scenario.plan(1));
    assert!(Knobs::of(&plan).is_ok() && options.scenario.name == "storm");
    let report = sweep(&options, |_| ());
    assert_eq!(report.seeds[0].verdict, SeedVerdict::Held);
    assert!(report.seeds[0].replay.contains("replay --seed 1 --faults calm"));

    let build = options.build.clone();
    let task = Task {
        plan: plan.clone(),
        replay: String::new(),
        timeline: false,
        continued: None,
        artifacts: None,
        build,
    };
    assert_eq!(run_all(&options, &[task])[&0].event_hash, report.seeds[0].event_hash);

    let outcomes = run(plan, Keep { events: true, ..Keep::default() }, String::new()).unwrap();
    assert_eq!(outcomes.result.event_hash, report.seeds[0].event_hash);
    assert!(!outcomes.operations.is_empty() && outcomes.names.contains(&"control".to_owned()));
    let directory = tempfile::tempdir().unwrap();
    let files = storm::artifacts::save(directory.path(), &outcomes, &options.build).unwrap();
    assert_eq!(storm::artifacts::case_among(&files), Some(&*directory.path().join("case.toml")));
    for name in ["history.jsonl", "events.log", "timeline.html"] {
        assert!(directory.path().join(name).is_file(), "{name}");
    }
}
