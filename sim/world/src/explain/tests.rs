//! An explanation of a bug that needs a crash at the wrong moment.

use super::*;
use crate::observe::observe;
use crate::plan::{FaultKind, WorldKnobs};
use crate::stage::Stage;
use rt::sim::Options;

/// Says that a write is done, and has it on its disk 20 to 200 ms later.
async fn hasty(stage: Stage) -> Result<(), String> {
    let (acknowledged, stored) = <(Arc<AtomicBool>, Arc<AtomicBool>)>::default();
    let (acknowledge, store) = (acknowledged.clone(), stored.clone());
    stage.machine("witness", async || Ok::<(), String>(()));
    stage.machine("store", move || {
        let (acknowledged, stored) = (acknowledge.clone(), store.clone());
        async move {
            if !acknowledged.load(Ordering::Relaxed) {
                rt::time::sleep(Duration::from_secs(1)).await;
                let (machine, _) = rt::sim::whereabouts().unwrap();
                rt::sim::current().unwrap().record(machine, "acknowledged_write", 17, 0);
                acknowledged.store(true, Ordering::Relaxed);
                rt::time::sleep(Duration::from_millis(20 + rt::random::u64() % 180)).await;
                stored.store(true, Ordering::Relaxed);
            } else if !stored.load(Ordering::Relaxed) {
                tracing::warn!("the log ends in the middle of entry 17");
            }
            Ok::<(), String>(())
        }
    });
    stage.inject_faults(Duration::from_secs(2)).await;
    rt::time::sleep(Duration::from_secs(1)).await;
    let is_lost = acknowledged.load(Ordering::Relaxed) && !stored.load(Ordering::Relaxed);
    if is_lost { Err("write 17 is gone".into()) } else { Ok(()) }
}

fn plan(seed: u64) -> Plan {
    let fault = |at_ms, for_ms, kind| Fault { at_ms, for_ms, kind };
    Plan {
        scenario: "hasty".into(),
        seed,
        duration_ms: 2000,
        world: WorldKnobs::default(),
        knobs: BTreeMap::new(),
        faults: vec![
            fault(1100, 300, FaultKind::Crash { nodes: vec!["store".into()] }),
            fault(1500, 100, FaultKind::Pause { node: "witness".into() }),
        ],
    }
}

fn text(moments: &[Moment]) -> Vec<String> {
    moments.iter().map(ToString::to_string).collect()
}

#[test]
fn a_lost_write_is_explained() {
    let runs = Threads::of(hasty);
    let fails = |plan: &Plan| !runs.run(plan, None).unwrap().findings.is_empty();
    let failing = (0..).map(plan).find(fails).unwrap();
    let explanation = Explain::default().run(&failing, &runs).unwrap();
    assert_eq!(explanation.finding.law(), "write is gone");

    let divergence = explanation.divergence.as_ref().unwrap();
    assert_eq!(divergence.fault, failing.faults[0], "the pause is not needed");
    assert_eq!(text(&divergence.before).last().unwrap(), "1.000 s  store: acknowledged write 17");
    assert_eq!(divergence.with.to_string(), "1.100 s  store: its process is killed");
    assert_eq!(text(&divergence.after_with)[0], "1.400 s  store: its process starts");
    assert_eq!(divergence.without.as_ref().unwrap().to_string(), "1.500 s  witness: its process is paused");

    // When it will be stored is drawn as soon as the write is acknowledged.
    let point = explanation.point_of_no_return.as_ref().unwrap();
    let (open_ms, lost_ms) = (point.open_ns.unwrap() / 1_000_000, point.at_ns / 1_000_000);
    assert!((990..=1000).contains(&open_ms) && (1000..1010).contains(&lost_ms), "{point:?}");
    assert_eq!(text(&point.between), ["1.000 s  store: acknowledged write 17"]);

    let sign = &explanation.signs[0];
    assert_eq!((sign.kind, sign.text.as_str()), (SignKind::LogLine, "the log ends in the middle of entry"));
    assert_eq!((sign.failed, sign.held), (explanation.failed, 0));

    let screen = explanation.to_string();
    assert!(screen.contains("What decides: crash of store, 1.100 s after"), "{screen}");
    assert!(screen.lines().count() < 50, "{screen}");
}

#[test]
fn no_run_for_signs_takes_time_from_the_point_of_no_return() {
    /// Keeps the plan of each continuation.
    struct Noting<R>(R, Mutex<Vec<Plan>>);
    impl<R: Runs> Runs for Noting<R> {
        fn run(&self, plan: &Plan, continued: Option<Continued>) -> Option<Account> {
            self.1.lock().extend(continued.map(|_| plan.clone()));
            self.0.run(plan, continued)
        }
        fn record(&self, plan: &Plan) -> Option<Recording> {
            self.0.record(plan)
        }
    }
    let runs = Noting(Threads::of(hasty), Mutex::default());
    let fails = |plan: &Plan| !runs.run(plan, None).unwrap().findings.is_empty();
    let failing = (0..).map(plan).find(fails).unwrap();
    let explanation = Explain { lasts: Duration::MAX, ..Explain::default() }.run(&failing, &runs).unwrap();
    assert_eq!(explanation.point_of_no_return.unwrap().continuations, 50);
    let continued = runs.1.into_inner();
    let for_signs: Vec<&Plan> = continued.iter().skip_while(|plan| **plan == failing).collect();
    assert!(!for_signs.is_empty() && !for_signs.contains(&&failing));
}

#[test]
fn what_holds_or_has_no_time_is_not_explained() {
    let runs = Threads::of(async |_: Stage| Ok::<(), String>(()));
    assert_eq!(Explain::default().run(&plan(1), &runs), None);
    let runs = Threads::of(async |_: Stage| Err::<(), _>("always"));
    let no_time = Explain { lasts: Duration::ZERO, ..Explain::default() }.run(&plan(1), &runs).unwrap();
    assert_eq!((no_time.divergence, no_time.point_of_no_return, no_time.signs), (None, None, Vec::new()));
    let explanation = Explain { continuations: 3, ..Explain::default() }.run(&plan(1), &runs).unwrap();
    assert_eq!(explanation.divergence, None, "no fault decides");
    assert_eq!(explanation.point_of_no_return.map(|point| (point.at_ns, point.open_ns)), Some((0, None)));
}

#[test]
fn other_laws_are_named() {
    struct Twice;
    impl Runs for Twice {
        fn run(&self, _: &Plan, _: Option<Continued>) -> Option<Account> {
            let findings =
                ["equality", "durability", "equality"].map(|law| Finding::of(law, None, "seen")).into();
            Some(Account { findings, ..Account::default() })
        }
        fn record(&self, _: &Plan) -> Option<Recording> {
            None
        }
    }
    let text = Explain::default().run(&plan(1), &Twice).unwrap().to_string();
    assert!(text.starts_with("equality: seen\nAlso broken: durability\n"), "{text}");
}

#[test]
fn another_seed_takes_over_in_the_middle() {
    let drawn = |continued: Option<Continued>| {
        let options = Options { keep_events: true, reseed: continued.map(Into::into), ..Options::default() };
        let observed = observe(7, options, async |stage: Stage| {
            let drawing = async {
                for _ in 0..20 {
                    rt::time::sleep(Duration::from_millis(100)).await;
                    rt::sim::current().unwrap().record(0, "drawn", rt::random::u64(), 0);
                }
            };
            stage.client(drawing).await.unwrap();
        });
        let events = observed.unwrap().events.into_iter().map(|(event, _)| event);
        events.filter(|event| event.kind == "drawn").map(|event| event.subject).collect::<Vec<_>>()
    };
    let continued = |seed| drawn(Some(Continued { from_ns: 1_050_000_000, seed }));
    let (own, other) = (drawn(None), continued(8));
    assert_eq!((&own[..10], own.len()), (&other[..10], 20));
    assert!(own[10..].iter().all(|number| !other.contains(number)));
    assert_eq!(continued(8), other, "one seed, one history");
    assert_ne!(continued(9), other);
}
