//! Plans as files: what is written is what was run, and what cannot be carried out is refused.

use loadgen::FaultPlan;
use reports::recording::{MomentKind, What};
use seedstorm::{Fault, FaultKind, Plan, PlanError};
use std::collections::BTreeSet;
use storm::artifacts;
use storm::build_info;
use storm::catalogue::scenarios;
use storm::run::{Keep, run};
use storm::scenario::Scenario;

fn storm(seed: u64) -> Plan {
    Scenario::named("storm").unwrap().plan(seed)
}

#[test]
fn plans_survive_the_way_through_toml() {
    for scenario in scenarios() {
        for seed in 0..200 {
            let plan = scenario.plan(seed);
            assert_eq!(plan, scenario.plan(seed));
            assert_eq!(Plan::from_toml(&plan.to_toml()), Ok(plan));
        }
    }
}

#[test]
fn real_nodes_take_the_same_plans_or_refuse_them_by_name() {
    let mut taken = BTreeSet::new();
    for seed in 0..300 {
        let drawn = storm(seed);
        for fault in &drawn.faults {
            let (name, alone) = (fault.kind.name(), Plan { faults: vec![fault.clone()], ..drawn.clone() });
            match FaultPlan::parse(&alone.to_toml()) {
                Ok(plan) => {
                    let [read] = &plan.faults[..] else { panic!("one fault: {plan:?}") };
                    let times = (read.at.as_millis() as u64, read.lasts.as_millis() as u64);
                    assert_eq!((read.kind.name(), times), (name, (fault.at_ms, fault.for_ms)));
                    taken.insert(name);
                }
                Err(reason) => assert!(reason.ends_with("can only be simulated"), "{name}: {reason}"),
            }
        }
    }
    let real = ["crash", "cut_symmetric", "isolate", "pause", "slow_link", "terminate"];
    let disks = ["disk_full", "disks_full", "slow_disk", "stalled_disk", "sync_error", "write_error"];
    assert_eq!(taken, real.into_iter().chain(disks).chain(["clock_jump", "clock_offset"]).collect());
}

#[test]
#[cfg(feature = "second-tier")]
fn a_saved_case_holds_the_plan_and_every_event() {
    let folder = tempfile::tempdir().unwrap();
    let mut plan = storm(3);
    plan.duration_ms = 2000;
    plan.faults.retain(|fault| fault.at_ms <= 2000);
    let outcomes = run(plan.clone(), Keep { events: true, ..Keep::default() }, String::new()).unwrap();
    let files = artifacts::save(folder.path(), &outcomes, &build_info::current()).unwrap();
    let read = |name: &str| {
        let path = files.iter().find(|file| file.ends_with(name)).unwrap();
        std::fs::read_to_string(path).unwrap()
    };
    assert_eq!(Plan::from_toml(&read("case.toml")), Ok(plan));
    assert_eq!(read("events.log").lines().count() as u64, outcomes.result.events);
    let history: Vec<check::history::Operation> =
        read("history.jsonl").lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let times = history.iter().map(|operation| (operation.begin_ns, operation.end_ns));
    assert!(times.eq(outcomes.operations.iter().map(|operation| (operation.begin_ns, operation.end_ns))));
    assert!(read("timeline.html").contains("worker-1"));
}

#[test]
fn a_recording_has_everything_that_a_timeline_draws() {
    let mut plan = storm(3);
    plan.duration_ms = 2000;
    plan.faults.clear();
    let outcomes = run(plan, Keep { events: true, ..Keep::default() }, String::new()).unwrap();
    let events = &outcomes.recording.events;
    assert!(events.is_sorted_by_key(|event| event.at_ns));
    let count = |is_meant: fn(&What) -> bool| events.iter().filter(|event| is_meant(&event.what)).count();
    assert_eq!(count(|what| matches!(what, What::Operation { .. })), outcomes.operations.len());
    assert!(count(|what| matches!(what, What::Message { arrives_ns: Some(_), .. })) > 100);
    assert!(
        count(|what| matches!(what, What::Replica { state, .. } if state.term > 0 && state.last > 0)) > 10
    );
    let synced: fn(&What) -> bool =
        |what| matches!(what, What::Moment { kind: MomentKind::Sync, text } if text.contains('/'));
    assert!(count(synced) > 10, "files have names");
    assert!(count(|what| matches!(what, What::Moment { text, .. } if text.starts_with("leads group"))) > 0);
}

#[test]
fn plans_that_cannot_be_carried_out_are_refused() {
    let refused = |change: fn(&mut Plan)| {
        let mut plan = storm(4);
        change(&mut plan);
        run(plan, Keep::default(), String::new()).err().expect("it should be refused")
    };
    let unknown_knob = refused(|plan| {
        plan.knobs.insert("wrokers".into(), 3);
    });
    assert!(matches!(unknown_knob, PlanError::UnknownKnob { name, .. } if name == "wrokers"));
    let no_partition = refused(|plan| {
        plan.knobs.insert("partitions".into(), 0);
    });
    assert!(matches!(no_partition, PlanError::Range { key, .. } if key.path == "knobs.partitions"));
    let unknown_machine = refused(|plan| {
        let kind = FaultKind::Pause { node: "worker-99".into() };
        plan.faults = vec![Fault { at_ms: 1, for_ms: 1, kind }];
    });
    assert!(matches!(unknown_machine, PlanError::UnknownMachine { number: 1, .. }));
    let too_late = refused(|plan| {
        let kind = FaultKind::Pause { node: "worker-1".into() };
        plan.faults = vec![Fault { at_ms: plan.duration_ms + 1, for_ms: 1, kind }];
    });
    assert!(matches!(too_late, PlanError::Range { found: 8001.., .. }));
}
