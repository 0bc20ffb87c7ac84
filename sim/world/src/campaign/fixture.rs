//! Small scenarios for the tests of this crate.

use super::{SweepOptions, Workers};
use crate::scenario::{Choice, Program, Staged, Target};
use crate::{Stage, Verdict};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// `body` under crashes and pauses.
pub(crate) fn staged<F, Fut, V>(name: &'static str, body: F) -> Staged
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    Staged::new(name, "crash, pause".parse().unwrap(), body)
}

pub(crate) fn program(scenario: Staged) -> Program {
    Program::new("mine", env!("CARGO_MANIFEST_DIR"), Target::Example("storm"), vec![Arc::new(scenario)])
}

/// Twenty seeds on threads.
pub(crate) fn options(scenario: Staged) -> SweepOptions {
    let selection = program(scenario).select(None, Choice::default()).unwrap();
    SweepOptions { seeds: 20, workers: Workers::Threads, ..SweepOptions::new(selection) }
}

pub(crate) fn idle(stage: &Stage, names: &[&str]) {
    for name in names {
        stage.machine(name, async || Ok::<(), String>(()));
    }
}

/// Machines that do not survive a restart.
pub(crate) async fn fragile(stage: Stage) {
    for name in ["a", "b", "c"] {
        let started = AtomicBool::new(false);
        stage.machine(name, move || {
            let again = started.swap(true, Ordering::Relaxed);
            async move { if again { Err("its file is half written") } else { std::future::pending().await } }
        });
    }
    stage.inject_faults(Duration::from_secs(10)).await;
    rt::time::sleep(Duration::from_secs(1)).await;
}
