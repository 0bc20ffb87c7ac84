//! Tasks that are scheduled by priorities reach orders that random scheduling does not.

use crate::stage::{MS, idle, on};
use parking_lot::Mutex;
use rt::sim::{Options, Simulation, World};
use rt::task::{spawn, yield_now};
use rt::time::sleep;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

const STEPS: usize = 30;

fn run<T: Send + 'static, F: Future<Output = T>>(
    seed: u64,
    priority_changes: Option<u32>,
    main: impl FnOnce(Arc<World>) -> F + Send + 'static,
) -> T {
    let options = Options { priority_changes, simulated_limit: Some(100 * MS), ..Options::default() };
    Simulation::run(seed, options, main).unwrap_or_else(|error| panic!("seed {seed}: {error}"))
}

/// In which order two tasks take their steps, such as `aabba…`.
fn order(seed: u64, priority_changes: Option<u32>) -> String {
    let steps = async || {
        let order = Arc::new(Mutex::new(String::new()));
        let tasks = ['a', 'b'].map(|name| {
            let order = order.clone();
            spawn(async move {
                for _ in 0..STEPS {
                    order.lock().push(name);
                    yield_now().await;
                }
            })
        });
        for task in tasks {
            task.await.unwrap();
        }
        order.lock().clone()
    };
    run(seed, priority_changes, move |world| async move { on(&world, idle(&world, 1), steps()).await })
}

fn switches(order: &str) -> usize {
    order.as_bytes().windows(2).filter(|pair| pair[0] != pair[1]).count()
}

#[test]
fn one_task_gets_far_ahead_of_another() {
    assert!((0..100).all(|seed| switches(&order(seed, None)) > 5), "random scheduling would have done");
    let orders: BTreeSet<String> = (0..100).map(|seed| order(seed, Some(0))).collect();
    let (a, b) = ("a".repeat(STEPS), "b".repeat(STEPS));
    assert_eq!(orders, [format!("{a}{b}"), format!("{b}{a}")].into());
}

#[test]
fn each_change_point_is_one_more_switch_at_most() {
    let found: BTreeSet<usize> = (0..200).map(|seed| switches(&order(seed, Some(2)))).collect();
    assert_eq!(found, [1, 2, 3].into());
    assert!((0..20).all(|seed| order(seed, Some(2)) == order(seed, Some(2))), "one seed, one order");
}

#[test]
fn a_task_that_spins_does_not_starve_the_one_that_it_waits_for() {
    for seed in 0..20 {
        run(seed, Some(0), |world| async move {
            let spin = async {
                let done = Arc::new(AtomicBool::new(false));
                let set = done.clone();
                let _setter = spawn(async move { set.store(true, Ordering::Relaxed) });
                while !done.load(Ordering::Relaxed) {
                    yield_now().await;
                }
            };
            on(&world, idle(&world, 1), spin).await;
        });
    }
}

#[test]
fn a_task_that_is_stopped_while_it_is_first_holds_nobody_up() {
    for seed in 0..50 {
        run(seed, Some(1), |world| async move {
            let stop = async {
                let (stopped, other) = (spawn(sleep(MS)), spawn(yield_now()));
                stopped.abort();
                other.await.unwrap();
            };
            on(&world, idle(&world, 1), stop).await;
        });
    }
}
