//! Faults that wait for a coverage point, from the seed that draws them to the smallest case.

use super::campaigns::options;
use rt::time::sleep;
use seedstorm::campaign::shrink;
use seedstorm::plan::is_aimed;
use seedstorm::prelude::*;
use seedstorm::scenario::{Keep, Staged};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

/// A service whose recovery must not be interrupted, and takes a microsecond: no fault by time lands there.
async fn fragile_recovery(stage: Stage) -> Result<(), String> {
    let state = Arc::new((AtomicU32::new(0), AtomicBool::new(false), AtomicBool::new(false)));
    let shared = state.clone();
    stage.machine("store", move || {
        let shared = shared.clone();
        async move {
            let (starts, recovers, is_broken) = &*shared;
            if starts.fetch_add(1, Ordering::Relaxed) > 0 {
                is_broken.fetch_or(recovers.swap(true, Ordering::Relaxed), Ordering::Relaxed);
                rt::reachable!("aimed: a recovery is halfway");
                sleep(Duration::from_micros(1)).await;
                recovers.store(false, Ordering::Relaxed);
            }
            std::future::pending::<Result<(), String>>().await
        }
    });
    stage.aim_faults();
    stage.inject_faults(Duration::from_secs(10)).await;
    sleep(Duration::from_secs(1)).await;
    if state.2.load(Ordering::Relaxed) { Err("a recovery was interrupted".into()) } else { Ok(()) }
}

#[test]
fn a_failure_that_needs_one_is_drawn_replayed_and_shrunk() {
    let options = options(Staged::new("recovery", "crash".parse().unwrap(), fragile_recovery));
    let run = |plan| options.scenario.run(plan, Keep::default(), String::new()).unwrap();
    let mut outcomes = (0..100).map(|seed| run(options.scenario.plan(seed)));
    let failed = outcomes.find(|it| !it.result.violations.is_empty() && it.plan.faults.len() > 2).unwrap();
    let plan = Plan::from_toml(&failed.plan.to_toml()).unwrap();
    assert_eq!(run(plan.clone()).result.event_hash, failed.result.event_hash);

    let (shrunk, _) = shrink::shrink(&options, &plan, Duration::from_secs(600), || ()).unwrap();
    let aimed = shrunk.plan.faults.iter().filter(|fault| fault.kind.machines().into_iter().any(is_aimed));
    assert_eq!((shrunk.plan.faults.len(), aimed.count()), (2, 1), "{}", shrunk.plan.to_toml());
}
