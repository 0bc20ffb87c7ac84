//! Toys: a run is a function of its plan.

use super::Shrink;
use crate::draw::one_of_each;
use crate::plan::{Fault, FaultKind, Knob, Plan, PlanError, WorldKnobs};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

/// One fault of each kind, a second apart.
fn large() -> Plan {
    let machines = ["a", "b", "c"].map(str::to_owned);
    let faults = one_of_each(&machines).into_iter().zip(1..);
    Plan {
        scenario: "toy".into(),
        seed: 1_000_007,
        duration_ms: 100_000,
        world: WorldKnobs { buggify: true, short_io_percent: 17, ..WorldKnobs::default() },
        knobs: [("machines", 3), ("colour", 9)].map(|(name, value)| (name.to_owned(), value)).into(),
        faults: faults.map(|(kind, at)| Fault { at_ms: at * 1000, for_ms: 4000, kind }).collect(),
    }
}

fn names(plan: &Plan) -> Vec<&'static str> {
    plan.faults.iter().map(|fault| fault.kind.name()).collect()
}

fn has(plan: &Plan, kinds: &[&str]) -> bool {
    kinds.iter().all(|kind| names(plan).contains(kind))
}

fn broken(law: &str, is_broken: bool) -> Vec<String> {
    is_broken.then(|| law.to_owned()).into_iter().collect()
}

#[test]
fn an_aimed_fault_keeps_its_moment_and_waits_for_an_earlier_occurrence() {
    use crate::plan::{Cue, THERE, When};
    let (when, names) =
        (When::new(Cue::Sync("*.wal".into())), |all: &[&str]| all.iter().map(|it| (*it).into()).collect());
    let crash = |nodes, nth| Fault::strike(FaultKind::Crash { nodes: names(nodes) }, &when.clone().nth(nth));
    let faults = vec![crash(&["a", "b", THERE], 40)];
    let (scenario, world, knobs) = Default::default();
    let attempt = |plan: &Plan| {
        let decides = |fault: &Fault| {
            fault.when().is_some_and(|when| when.nth >= 10) && fault.unaimed().kind.machines().contains(&"b")
        };
        Vec::from_iter(plan.faults.iter().any(decides).then(|| "lost".to_owned()))
    };
    let plan = Plan { scenario, seed: 1, duration_ms: 50, world, knobs, faults };
    let smallest = Shrink::default().run(&plan, attempt).unwrap().plan.faults;
    assert_eq!(smallest, [Fault { for_ms: 15, ..crash(&["b"], 10) }]);
}

#[test]
fn only_what_is_needed_is_left() {
    let most = large().faults.len() as u64;
    let found = Shrink::default().run(&large(), |plan| broken("a", has(plan, &["pause", "slow_disk"])));
    let found = found.unwrap();
    assert_eq!((names(&found.plan), found.law.as_str()), (vec!["pause", "slow_disk"], "a"));
    assert!(found.is_complete && found.tries < 2 * most, "{} tries for {most} faults", found.tries);
    let Plan { duration_ms, world, knobs, faults, .. } = &found.plan;
    assert!(*duration_ms <= 200 && faults.iter().all(|fault| fault.for_ms <= 50), "{}", found.plan.to_toml());
    assert_eq!((*world, knobs.len()), (WorldKnobs::default(), 0));
    assert!(found.plan.to_toml().lines().filter(|line| !line.is_empty()).count() <= 15);
}

#[test]
fn another_law_does_not_count() {
    let attempt = |plan: &Plan| {
        let both = has(plan, &["crash", "wipe"]);
        [broken("a", both), broken("b", !both)].concat()
    };
    let found = Shrink::default().run(&large(), attempt).unwrap();
    assert_eq!((names(&found.plan), found.law.as_str()), (vec!["crash", "wipe"], "a"));
    assert_eq!(Shrink::default().run(&large(), |_| Vec::new()), None, "nothing fails");
}

#[test]
fn what_is_unusual_leaves_with_the_seed_that_needed_it() {
    // Seed 2 fails without the knob that the other one needs.
    let attempt = |plan: &Plan| {
        let is_helped = plan.seed == large().seed && plan.knobs.contains_key("colour");
        broken("a", has(plan, &["crash"]) && (is_helped || plan.seed == 2))
    };
    let found = Shrink::default().run(&large(), attempt).unwrap();
    assert_eq!((found.plan.seed, found.plan.knobs.len(), found.plan.world), (2, 0, WorldKnobs::default()));
    assert!(found.is_complete);
}

/// Broken by three faults that are far apart.
fn needs_three(plan: &Plan) -> Vec<String> {
    broken("a", has(plan, &["rollback", "isolate", "bit_rot"]))
}

#[test]
fn a_number_of_tries_gives_one_result() {
    for tries in [1, 2, 9, 30, u64::MAX] {
        let found = |jobs| Shrink { jobs, tries, ..Shrink::default() }.run(&large(), needs_three).unwrap();
        let (alone, beside) = (found(1), found(4));
        assert_eq!(alone, beside, "{tries} tries");
        assert!(alone.tries <= tries && !needs_three(&alone.plan).is_empty());
        assert_eq!(alone.is_complete, tries == u64::MAX);
    }
}

#[test]
fn who_ends_the_search_gets_the_smallest_so_far() {
    let (cancel, ran) = (Arc::new(AtomicBool::new(false)), AtomicU64::new(0));
    let search = Shrink { jobs: 1, cancel: cancel.clone(), ..Shrink::default() };
    let found = search.run(&large(), |plan| {
        cancel.store(ran.fetch_add(1, Ordering::Relaxed) == 20, Ordering::Relaxed);
        needs_three(plan)
    });
    let found = found.unwrap();
    assert!(!found.is_complete && found.tries == 21 && ran.into_inner() == 21, "{}", found.tries);
    assert!(found.plan.faults.len() < large().faults.len() && !needs_three(&found.plan).is_empty());
    let no_time = Shrink { lasts: Duration::ZERO, ..Shrink::default() }.run(&large(), needs_three).unwrap();
    assert_eq!((no_time.plan, no_time.tries), (large(), 1));
}

#[test]
fn a_fault_is_not_needed_because_the_seed_has_no_luck_without_it() {
    // Every other history hides the bug.
    let lucky = |plan: &Plan| !(plan.seed + plan.faults.len() as u64).is_multiple_of(2);
    let attempt = |plan: &Plan| broken("a", has(plan, &["crash"]) && lucky(plan));
    let mut plan = large();
    plan.seed += u64::from(!lucky(&plan));
    let found = Shrink::default().run(&plan, attempt).unwrap();
    assert_eq!(names(&found.plan), ["crash"]);
}

#[test]
fn an_aimed_fault_that_strikes_last_decides_and_is_tried_alone() {
    use crate::plan::{Cue, When};
    let aimed =
        Fault::strike(FaultKind::Crash { nodes: vec!["a".into()] }, &When::new(Cue::Sync("*".into())));
    let pause = |at_ms| Fault { at_ms, for_ms: 10, kind: FaultKind::Pause { node: "a".into() } };
    let plan = Plan { faults: vec![aimed, pause(100), pause(200)], ..large() };
    // The pauses have only brought luck, as few other seeds do.
    let attempt = |it: &Plan| {
        let is_lucky = it.seed == plan.seed && it.faults.len() == 3 || it.seed == 6;
        broken("a", it.faults.iter().any(|fault| fault.when().is_some()) && is_lucky)
    };
    let (found, _) =
        Shrink::default().run_noting_another(&plan, &[Some(9), Some(1), Some(2)], attempt).unwrap();
    assert_eq!((found.plan.faults.len(), found.plan.seed), (1, 6));
}

#[test]
fn machines_leave_with_their_faults() {
    let machines = |plan: &Plan| {
        let count = plan.knobs.get("machines").map_or(3, |count| *count as usize);
        ["a", "b", "c"].map(str::to_owned)[..count].to_vec()
    };
    let check = |plan: &Plan| -> Result<(), PlanError> { plan.check(&machines(plan)) };
    let counts = [Knob { name: "machines", low: 2, high: 3, about: "" }];
    let search = Shrink { counts: &counts, check: &check, ..Shrink::default() };
    let mut plan = large();
    let kind = FaultKind::Crash { nodes: machines(&plan) };
    plan.faults = vec![Fault { at_ms: 500, for_ms: 700, kind }];
    // It wants two machines to crash.
    let attempt = |plan: &Plan| {
        assert_eq!(plan.check(&machines(plan)), Ok(()), "{}", plan.to_toml());
        let crashed: BTreeSet<&str> = plan.faults.iter().flat_map(|fault| fault.kind.machines()).collect();
        broken("a", crashed.len() >= 2)
    };
    let found = search.run(&plan, attempt).unwrap();
    assert_eq!(found.plan.knobs, [("machines".to_owned(), 2)].into());
    assert_eq!(found.plan.faults[0].kind, FaultKind::Crash { nodes: vec!["a".into(), "b".into()] });
}
