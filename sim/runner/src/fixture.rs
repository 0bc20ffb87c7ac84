//! A small program for the tests of this crate.

use seedstorm::campaign::{SweepOptions, Workers};
use seedstorm::scenario::{Choice, Program, Staged, Target};
use seedstorm::{Scenario, Stage};
use std::sync::Arc;
use std::time::Duration;

/// `storm`, with one scenario whose machines do nothing.
pub(crate) fn program() -> Program {
    let idle = Staged::new("idle", "crash".parse().unwrap(), async |stage: Stage| {
        for name in ["a", "b"] {
            stage.machine(name, async || Ok::<(), String>(()));
        }
        stage.inject_faults(Duration::from_secs(1)).await;
    });
    let scenarios: Vec<Arc<dyn Scenario>> = vec![Arc::new(idle)];
    Program::new("mine", env!("CARGO_MANIFEST_DIR"), Target::Bin("storm"), scenarios)
}

/// One seed of it, on a thread.
pub(crate) fn options(choice: Choice) -> SweepOptions {
    let scenario = program().select(None, choice).unwrap();
    SweepOptions { seeds: 1, jobs: 1, workers: Workers::Threads, ..SweepOptions::new(scenario) }
}
