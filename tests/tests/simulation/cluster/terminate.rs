//! Processes that are asked to end: who listens is told, who does not is killed, who does not end is noticed;
//! and a leader of our cluster that is asked hands over.

use crate::stage::{MS, SECOND, simulate, simulate_seeds};
use crate::trio::TOKEN;
use check::{AvailabilityFacts, judge_availability};
use parking_lot::Mutex;
use reports::model::SeedVerdict;
use rt::net::TcpStream;
use rt::process::Termination;
use rt::sim::World;
use rt::sim::machine::{Asked, MachineId};
use rt::time::{Instant, sleep};
use seedstorm::plan::WorldKnobs;
use seedstorm::{Fault, FaultKind, Nemesis};
use server::{ListenerProfile, NodeOptions, Role};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use storm::run::{Keep, run};
use storm::scenario::Scenario;
use storm::scenario::workload::OutcomeKind;
use tokio::io::AsyncWriteExt;

/// A machine whose process takes this long to end, and counts its ends.
fn polite(world: &World, takes: Duration) -> (MachineId, Arc<AtomicU32>) {
    let ends = Arc::<AtomicU32>::default();
    let counted = ends.clone();
    let machine = world.add_machine("polite", "10.0.0.9".parse().unwrap(), move || {
        let ends = counted.clone();
        async move {
            let mut termination = Termination::listen().unwrap();
            termination.asked().await;
            sleep(takes).await;
            ends.fetch_add(1, Ordering::SeqCst);
        }
    });
    (machine, ends)
}

fn nemesis(world: &Arc<World>, machine: MachineId) -> Nemesis {
    let machines = BTreeMap::from([("polite".to_owned(), machine)]);
    Nemesis::new(world.clone(), machines, Arc::new(|_| None))
}

fn terminate(at_ms: u64, for_ms: u64) -> Fault {
    Fault { at_ms, for_ms, kind: FaultKind::Terminate { nodes: vec!["polite".into()] } }
}

#[test]
fn who_listens_is_told_and_ends_by_itself() {
    simulate(|world| async move {
        let (machine, ends) = polite(&world, SECOND);
        sleep(SECOND).await;
        assert!(!world.has_ended(machine));
        assert_eq!(world.terminate(machine), Asked::Told);
        sleep(SECOND / 2).await;
        assert!(!world.has_ended(machine) && ends.load(Ordering::SeqCst) == 0);
        sleep(SECOND).await;
        assert!(world.has_ended(machine) && ends.load(Ordering::SeqCst) == 1);
        assert_eq!(world.terminate(machine), Asked::Nobody);
        world.crash(machine);
        world.start(machine);
        // Longer than it would take to end.
        sleep(2 * SECOND).await;
        assert!(!world.has_ended(machine), "the next life was not asked");
    });
}

#[test]
fn who_was_asked_before_it_waits_hears_it() {
    simulate(|world| async move {
        let machine = world.add_machine("busy", "10.0.0.9".parse().unwrap(), async || {
            let mut termination = Termination::listen().unwrap();
            sleep(2 * SECOND).await;
            termination.asked().await;
            // It stays so.
            termination.asked().await;
        });
        sleep(SECOND).await;
        assert_eq!(world.terminate(machine), Asked::Told);
        sleep(2 * SECOND).await;
        assert!(world.has_ended(machine));
    });
}

#[test]
fn who_does_not_listen_is_killed() {
    simulate(|world| async move {
        let machine = world.add_machine("deaf", "10.0.0.9".parse().unwrap(), std::future::pending::<()>);
        sleep(MS).await;
        assert_eq!(world.terminate(machine), Asked::Killed);
        assert!(!world.is_running(machine) && world.has_ended(machine));
        assert_eq!(world.terminate(machine), Asked::Nobody);
    });
}

#[test]
fn who_does_not_end_in_time_is_killed_and_named() {
    simulate(|world| async move {
        let (machine, ends) = polite(&world, Duration::from_secs(60));
        let nemesis = nemesis(&world, machine).with_stop_bound(5 * SECOND);
        nemesis.carry_out(&[terminate(100, 1000)]).await;
        let fault_log = nemesis.fault_log();
        assert_eq!(fault_log.hangs.len(), 1, "{fault_log:?}");
        let said = fault_log.hangs[0].to_string();
        assert!(
            said.starts_with("polite was asked to end at t=0.1") && said.ends_with("5 s later"),
            "{said}"
        );
        assert!(!world.has_ended(machine), "it was started again");
        assert_eq!(ends.load(Ordering::SeqCst), 0);
    });
}

#[test]
fn who_is_paused_need_not_end_in_time() {
    simulate(|world| async move {
        let (machine, _) = polite(&world, SECOND);
        let nemesis = nemesis(&world, machine).with_stop_bound(5 * SECOND);
        let pause = Fault { at_ms: 50, for_ms: 10_000, kind: FaultKind::Pause { node: "polite".into() } };
        nemesis.carry_out(&[pause, terminate(100, 1000)]).await;
        assert!(nemesis.fault_log().hangs.is_empty(), "{:?}", nemesis.fault_log());
    });
}

#[test]
fn a_process_is_asked_waited_for_and_started_again() {
    simulate(|world| async move {
        let (machine, ends) = polite(&world, SECOND);
        let nemesis = nemesis(&world, machine);
        let kind = FaultKind::RollingTerminate { nodes: vec!["polite".into()], down_ms: 500 };
        nemesis.carry_out(&[terminate(100, 1000), Fault { at_ms: 4000, for_ms: 100, kind }]).await;
        let fault_log = nemesis.fault_log();
        assert_eq!(ends.load(Ordering::SeqCst), 2);
        assert!(fault_log.hangs.is_empty() && !world.has_ended(machine), "{fault_log:?}");
        assert_eq!((fault_log.counts["terminate"].bit, fault_log.counts["rolling_terminate"].bit), (1, 1));
    });
}

/// Longest time without a write while a leader is stopped in order: shorter than the shortest election
/// timeout (10 ticks of 100 ms), because its follower is told to stand.
const HAND_OVER: Duration = Duration::from_millis(900);
/// How long clients write.
const LOAD: Duration = Duration::from_secs(10);

#[test]
#[cfg(feature = "second-tier")]
fn a_leader_that_is_asked_to_end_hands_over() {
    for seed in 0..6 {
        let mut plan = Scenario::named("calm").unwrap().plan(seed);
        plan.world = WorldKnobs::default();
        plan.duration_ms = LOAD.as_millis() as u64;
        for (knob, value) in [
            ("workers", 3),
            ("partitions", 1),
            ("clients", 6),
            ("operations_per_second", 200),
            ("regions", 0),
            ("models", 0),
        ] {
            plan.knobs.insert(knob.into(), value);
        }
        plan.knobs.remove("regions");
        // With little room for keys, keyed writes are refused for seconds whoever leads.
        plan.knobs.remove("key_memory_bytes");
        let kind = FaultKind::Terminate { nodes: vec!["@leader:1".into()] };
        plan.faults = vec![Fault { at_ms: 4000, for_ms: 2000, kind }];
        let outcomes = run(plan, Keep::default(), String::new()).unwrap();
        assert_eq!(
            outcomes.result.verdict,
            SeedVerdict::Held,
            "seed {seed}: {:?}",
            outcomes.result.violations
        );
        assert_eq!(outcomes.result.faults[0].bit, 1, "seed {seed}");
        let from_ns = outcomes.operations.iter().map(|operation| operation.begin_ns).min().unwrap();
        let writes = outcomes
            .operations
            .iter()
            .filter(|operation| operation.write && operation.outcome == OutcomeKind::Ok);
        let mut successes_ns: Vec<u64> = writes.filter_map(|operation| operation.end_ns).collect();
        successes_ns.sort_unstable();
        let facts = AvailabilityFacts {
            from_ns,
            // A group that takes no write until then has a gap, too.
            to_ns: from_ns + LOAD.as_nanos() as u64,
            bound_ns: HAND_OVER.as_nanos() as u64,
            name: "writes while a leader is stopped in order".into(),
            successes_ns,
        };
        assert_eq!(judge_availability(&facts), [], "seed {seed}");
    }
}

#[test]
fn all_listeners_of_a_node_end_together() {
    simulate_seeds(2, |world| async move {
        let peers = BTreeMap::from([(1, "10.0.0.1:9090".to_owned())]);
        let mut options = NodeOptions::new(1, Role::All, "10.0.0.1:8080", peers, "/data".into());
        (options.token, options.secret) = (TOKEN.into(), Some(storm::scenario::secret()));
        options.request_deadline = 60 * SECOND;
        let listener = |port: u16| (ListenerProfile::Analytics, format!("10.0.0.1:{port}"));
        options.listeners = (8081..8084).map(listener).collect();
        let took = Arc::<Mutex<Duration>>::default();
        let told = took.clone();
        world.add_machine("node", "10.0.0.1".parse().unwrap(), move || {
            let (options, told) = (options.clone(), told.clone());
            async move {
                let node = server::start(options).await.expect("it starts");
                let mut open = Vec::new();
                for port in 8080..8084_u16 {
                    let mut stream = TcpStream::connect(("10.0.0.1", port)).await.unwrap();
                    let head = format!("authorization: Bearer {TOKEN}\r\ncontent-length: 9\r\n\r\n");
                    let request = format!("POST /metrics HTTP/1.1\r\nhost: node\r\n{head}");
                    stream.write_all(request.as_bytes()).await.unwrap();
                    open.push(stream);
                }
                sleep(SECOND).await;
                let begin = Instant::now();
                node.stop().await.expect("it ends well");
                *told.lock() = begin.elapsed();
            }
        });
        sleep(40 * SECOND).await;
        let took = *took.lock();
        assert!(took >= 5 * SECOND && took < 10 * SECOND, "{took:?}");
    });
}
