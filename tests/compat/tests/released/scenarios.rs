//! Scenarios run from code: one seed, sweeps, plans, shrinking, guided search and known bugs.

use seedstorm::artifacts::run_recorded;
use seedstorm::draw::DrawInput;
use seedstorm::guided::{Guided, Met, Source};
use seedstorm::mutants::{Hunt, Mutant, MutantError, Score};
use seedstorm::plan::{Values, WorldKnobs};
use seedstorm::prelude::*;
use seedstorm::shrink::Shrink;
use seedstorm::stage::FaultSource;
use seedstorm::{Finding, Run, Sweep, hunt, observe, run_with};
use std::sync::atomic::{AtomicBool, Ordering};

/// Machines that do not survive a restart.
async fn fragile(stage: Stage) {
    for name in ["a", "b", "c"] {
        let started = AtomicBool::new(false);
        stage.machine(name, move || {
            let again = started.swap(true, Ordering::Relaxed);
            async move { if again { Err("its file is half written") } else { std::future::pending().await } }
        });
    }
    stage.inject_faults(Duration::from_secs(5)).await;
    rt::time::sleep(Duration::from_secs(1)).await;
}

fn input() -> DrawInput {
    DrawInput {
        machines: ["a", "b", "c"].map(str::to_owned).to_vec(),
        clients: Vec::new(),
        selectors: Vec::new(),
        duration_ms: 5000,
        max_faults: 12,
        kinds: vec!["isolate", "crash", "pause"],
    }
}

fn planned(plan: &Plan) -> Run {
    let faults = FaultSource::plan(plan.faults.clone());
    run_with(plan.seed, plan.world.options(), move |stage: Stage| fragile(stage.with_faults(faults)))
}

#[test]
fn a_scripted_crash_is_counted_and_repeats() {
    let scenario = async |stage: Stage| {
        stage.machine("counter", || compat::serve("0.0.0.0:80", "/data"));
        let kind = FaultKind::Crash { nodes: vec!["counter".into()] };
        stage.nemesis().carry_out(&[Fault { at_ms: 500, for_ms: 700, kind }]).await;
    };
    let once = run(7, scenario);
    let counts = once.faults.counts["crash"];
    assert_eq!((&once.verdict, counts.armed, counts.fired, counts.bit), (&Verdict::Held, 1, 1, 1));
    assert_eq!(check_determinism(7, scenario), Ok(once.clone()));
    assert_eq!(run_recorded(7, Default::default(), scenario).events.len() as u64, once.events);
    assert_eq!(observe(7, Default::default(), scenario).unwrap().event_hash, once.event_hash);
}

#[test]
fn sweeps_name_their_failures() {
    let odd = async |stage: Stage| if stage.seed() < 3 { Ok(()) } else { Err("too large") };
    let swept: Sweep = sweep(0..5, odd).replayed_by("mine --seed {seed}");
    assert_eq!((swept.held(), swept.exit_code(), swept.failures().count()), (false, 1, 2));
    assert!(swept.to_string().contains("mine --seed 3") && swept.faults().is_empty());
    let finding = Finding { judge: None, at_ns: None, evidence: "too large".into(), place: None };
    assert_eq!(swept.runs[3].verdict, Verdict::Violated(vec![finding]));
    assert_eq!(hunt(0..100, odd).runs.len(), 4);
}

#[test]
fn a_failing_plan_shrinks() {
    let attempt = |plan: &Plan| planned(plan).verdict.laws();
    let failing = (0..100).map(|seed| input().plan(seed)).find(|plan| !attempt(plan).is_empty()).unwrap();
    let smallest = Shrink::default().run(&failing, attempt).unwrap();
    assert_eq!((smallest.law.as_str(), smallest.plan.faults.len()), ("no-stop", 1));
}

#[test]
fn a_guided_campaign_gives_plans() {
    let mut campaign = Guided::new(input(), 0);
    for next in campaign.next_generation().into_iter().take(3) {
        assert_eq!(input().check(&next.plan), Ok(()));
        let met = Met::from(&planned(&next.plan));
        campaign.learn(next, &met);
    }
}

seedstorm::knobs! {
    /// Of a queue.
    pub struct QueueKnobs {
        /// Workers that take jobs
        workers: 1..=9 => 3,
    }
}

#[test]
fn a_plan_is_plain_data() {
    let knobs: Values = QueueKnobs::default().values();
    let world = WorldKnobs::of_seed(3);
    let plan = Plan { scenario: "queue".into(), seed: 3, duration_ms: 10, world, knobs, faults: Vec::new() };
    assert_eq!((plan.check_knobs(QueueKnobs::ALL), QueueKnobs::of(&plan.knobs).workers), (Ok(()), 3));
    assert_eq!(Plan::from_toml(&plan.to_toml()), Ok(plan));
}

#[test]
fn known_bugs_are_read_and_hunted() {
    let mutant = Mutant::read(&super::file("no-sync.patch")).unwrap();
    assert_eq!((&*mutant.name, &*mutant.judge, &*mutant.scenario), ("no-sync", "linearizability", "visits"));
    assert!(mutant.is_switch() && mutant.missing.is_none());
    let Hunt { sources, patches, target } = Hunt::new(env!("CARGO_MANIFEST_DIR"), "src");
    let hunted = Hunt { sources, patches, target }.run(|mutant| format!("--test {}", mutant.scenario));
    assert!(matches!(hunted, Err(MutantError::Empty(_))));
    assert_eq!(Score(Vec::new()).lost().count(), 0);
}
