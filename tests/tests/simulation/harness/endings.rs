//! How a simulation itself ends: with its result, or with an error that says what went wrong; and that it
//! leaves nothing behind.

use crate::stage::{MS, SECOND, connect, idle, listen, pair, pass, run, work};
use rt::disk;
use rt::sim::{Options, Simulation, SimulationError, World};
use rt::task::{LocalSet, spawn_local};
use rt::time::sleep;
use seedstorm::nemesis::FaultSpan;
use seedstorm::{Fault, FaultKind, Run, Verdict};
use std::future::pending;
use std::path::Path;
use std::sync::Arc;

fn fails<F: Future<Output = ()> + 'static>(main: fn(Arc<World>) -> F) -> SimulationError {
    Simulation::run(1, Options::default(), main).expect_err("it should not end well")
}

#[test]
fn a_panic_is_an_error_with_its_text() {
    let in_main = fails(|_| async { panic!("in main: {}", 1) });
    assert!(in_main.to_string().starts_with("panic inside the simulation: in main: 1 (at "), "{in_main}");
    let on_a_machine = fails(|world| async move {
        // Destructors of what others hold must not turn the panic into an abort.
        let mut pair = pair(&world).await;
        pass(&mut pair.at_one, &mut pair.at_other, "busy").await;
        let open = work(&world, pair.one, || {
            disk::create_dir_all(Path::new("/data"))?;
            disk::open(Path::new("/data/file"))
        });
        let farewell = LateWriter(open.await);
        drop(world.spawn_on(pair.one, async move {
            let _held = (farewell, pair.at_one, pair.listener);
            loop {
                sleep(MS).await;
            }
        }));
        let panicking = world.spawn_on(pair.other, async { panic!("on a machine") });
        let _ = panicking.await;
    });
    let SimulationError::Panicked(panic) = on_a_machine else { panic!("{on_a_machine}") };
    assert_eq!(panic.text, "on a machine");
    assert!(panic.place.contains("simulation/harness/endings.rs:"), "{panic}");
}

#[test]
fn a_panic_of_a_local_task_is_one_of_its_process() {
    let ended = fails(|world| async move {
        let service = async || {
            let tasks = LocalSet::new();
            // Nobody waits for it.
            let serving = async {
                spawn_local(async { panic!("beside the service") });
                pending::<()>().await
            };
            tasks.run_until(serving).await
        };
        world.add_machine("node", [10, 0, 0, 1].into(), service);
        sleep(SECOND).await;
    });
    let SimulationError::Panicked(panic) = ended else { panic!("{ended}") };
    assert_eq!((&*panic.text, panic.machine.as_deref()), ("beside the service", Some("node")));
}

#[test]
fn a_panic_of_a_service_is_a_violation_and_names_its_place() {
    let run = seedstorm::run(1, async |stage| {
        stage.machine("node", async || -> Result<(), String> { panic!("out of luck") });
        sleep(SECOND).await;
        Verdict::Held
    });
    let Verdict::Violated(found) = &run.verdict else { panic!("{run}") };
    assert_eq!(found[0].judge.as_deref(), Some("no-panic"));
    assert!(
        found[0]
            .evidence
            .starts_with("node, 0.000 s: out of luck (at tests/tests/simulation/harness/endings.rs:"),
        "{run}"
    );
}

#[test]
fn a_panic_hides_nothing_that_was_before_it() {
    let run = seedstorm::check_determinism(1, async |stage: seedstorm::Stage| {
        stage.machine("node", async || Ok::<(), String>(()));
        stage.crash("node");
        stage.start("node");
        rt::sometimes!(true, "endings: a state before a panic");
        drop(rt::task::spawn(async {
            sleep(3 * SECOND).await;
            assert_eq!(1 + 1, 3, "out of luck");
        }));
        let kind = FaultKind::Pause { node: "node".into() };
        stage.nemesis().carry_out(&[Fault { at_ms: 1000, for_ms: 9000, kind }]).await;
    });
    let Run { verdict, events, simulated, faults, reached, .. } = run.unwrap();
    let Verdict::Violated(found) = verdict else { panic!("{verdict:?}") };
    assert!(found.len() == 1 && found[0].evidence.contains("out of luck"), "{found:?}");
    assert_eq!((simulated.as_secs(), reached["endings: a state before a panic"]), (3, 1));
    assert!(events > 0);
    assert_eq!((faults.counts["crash"].bit, faults.counts["pause"].fired), (1, 1));
    // It was under way.
    let FaultSpan { kind, from_ns, to_ns, .. } = faults.spans[0];
    assert_eq!((kind, from_ns / 1_000_000_000, to_ns / 1_000_000_000), ("pause", 1, 3));
}

#[test]
fn who_asks_tokio_itself_is_told_what_to_do() {
    let around = fails(|_| async { drop(tokio::spawn(pending::<()>())) });
    let said = around.to_string();
    assert!(said.contains("this code asks tokio itself") && said.contains("endings.rs:"), "{said}");
}

#[test]
fn tokio_is_not_blamed_for_its_caller() {
    // No async function is `#[track_caller]`: the panic lies in tokio.
    let said = || fails(|_| async { drop(tokio::fs::metadata("/").await) }).to_string();
    let (first, again) = (said(), said());
    assert!(first.contains("(at tokio-"), "{first}");
    let with_lines = first.contains("this code asks tokio itself") && first.contains("endings.rs:");
    assert!(with_lines || first.contains("the crate simulation asks tokio itself"), "{first}");
    assert_eq!(first, again);
}

/// Writes when it is dropped, as databases do.
struct LateWriter(disk::File);

impl Drop for LateWriter {
    fn drop(&mut self) {
        let _ = self.0.write_at(0, b"farewell").and_then(|()| self.0.sync());
        let _ = disk::open(Path::new("/data/farewell"));
    }
}

#[test]
fn waiting_for_ever_is_an_error() {
    let stuck = fails(|world| async move {
        let machine = idle(&world, 1);
        let _ = world.spawn_on(machine, pending::<()>()).await;
    });
    assert!(
        matches!(&stuck, SimulationError::Panicked(panic) if panic.text.contains("block forever")),
        "{stuck}"
    );
}

#[test]
fn a_simulation_that_hangs_is_given_up() {
    let wall_limit = 50 * MS;
    let options = Options { wall_limit, ..Options::default() };
    // Stands for an endless loop: no simulated time passes, and the thread cannot be stopped.
    let hung = Simulation::run(1, options, |_| async { std::thread::sleep(400 * MS) });
    assert_eq!(hung, Err(SimulationError::Hung(wall_limit)));
}

#[test]
fn a_simulation_that_does_not_end_is_ended() {
    let simulated_limit = Some(3600 * SECOND);
    let options = Options { simulated_limit, ..Options::default() };
    let endless = Simulation::run(1, options.clone(), |_| async {
        loop {
            sleep(SECOND).await;
        }
    });
    assert_eq!(endless, Err::<(), _>(SimulationError::Endless(3600 * SECOND)));
    let ends = Simulation::run(1, options, |_| async { sleep(3599 * SECOND).await });
    assert_eq!(ends, Ok(()));
}

#[test]
fn tasks_that_go_on_do_not_keep_it_from_ending() {
    for seed in 0..4 {
        let result = run(seed, Options::default(), |world| async move {
            let mut pair = pair(&world).await;
            pass(&mut pair.at_one, &mut pair.at_other, "hello").await;
            let open = work(&world, pair.one, || {
                disk::create_dir_all(Path::new("/data"))?;
                disk::open(Path::new("/data/file"))
            });
            let farewell = LateWriter(open.await);
            drop(world.spawn_on(pair.one, async move {
                let _held = (farewell, pair.at_one, pair.listener);
                let group = rt::task::TaskGroup::default();
                group.spawn(pending());
                loop {
                    sleep(MS).await;
                }
            }));
            // One of the supervisor's own.
            drop(rt::task::spawn(async { sleep(3600 * SECOND).await }));
            sleep(SECOND).await;
            "result"
        });
        assert_eq!(result, "result");
    }
}

#[test]
fn nothing_is_left_behind() {
    let witness = Arc::new(());
    let held = witness.clone();
    run(7, Options::default(), move |world| async move {
        let (started, tasked, connected) = (held.clone(), held.clone(), held);
        let own_world = world.clone();
        let machine = world.add_machine("holder", "10.0.0.1".parse().unwrap(), move || {
            // A node that knows its world, as ours do through their observer.
            let held = (started.clone(), own_world.clone());
            async move {
                let _held = held;
                pending::<()>().await;
            }
        });
        let other = idle(&world, 2);
        let listener = listen(&world, machine, 7000).await;
        let stream = connect(&world, other, &listener).await;
        drop(world.spawn_on(machine, async move {
            let _held = (tasked, listener);
            pending::<()>().await;
        }));
        drop(world.spawn_on(other, async move {
            let mut stream = stream;
            let _held = connected;
            let _ = tokio::io::AsyncReadExt::read_u8(&mut stream).await;
            pending::<()>().await;
        }));
        sleep(SECOND).await;
        world.pause(other);
    });
    assert_eq!(Arc::strong_count(&witness), 1, "a simulation's memory outlives it");
}
