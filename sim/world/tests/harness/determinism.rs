//! Runs that differ in time, and in no event.

use super::cargo_test;
use rt::time::sleep;
use seedstorm::prelude::*;
use std::sync::atomic::{AtomicU64, Ordering};

fn longer_each_time(runs: &AtomicU64) -> Duration {
    Duration::from_secs(runs.fetch_add(1, Ordering::Relaxed))
}

#[seedstorm::test(seeds = 6)]
async fn sleeps_longer_in_each_run(stage: Stage) {
    static RUNS: AtomicU64 = AtomicU64::new(0);
    stage.client(sleep(longer_each_time(&RUNS))).await.unwrap();
}

#[test]
fn a_fresh_process_shows_another_end() {
    let variables = [("SEEDSTORM_CHECK_DETERMINISM", "1"), ("SEEDSTORM_JOBS", "1")];
    let (passed, said) = cargo_test("determinism::sleeps_longer_in_each_run", &variables);
    assert!(!passed && said.contains("5 of 6 seeds differ in a fresh process"), "{said}");
    assert!(said.contains("ends at 1.0") && said.contains("ends at 0.0"), "{said}");
}

#[test]
fn another_end_is_a_difference() {
    static RUNS: AtomicU64 = AtomicU64::new(1);
    let difference = check_determinism(1, async |_| sleep(longer_each_time(&RUNS)).await).unwrap_err();
    assert!(difference.contains("it ends first at 1") && difference.contains("then at 2"), "{difference}");
}

#[test]
fn a_task_that_wakes_at_another_time_is_a_difference() {
    static RUNS: AtomicU64 = AtomicU64::new(1);
    let difference = check_determinism(1, async |stage: Stage| {
        stage.client(sleep(longer_each_time(&RUNS)));
        sleep(Duration::from_secs(10)).await;
    });
    assert!(difference.as_ref().is_err_and(|it| it.contains("Look for a sleep")), "{difference:?}");
}
