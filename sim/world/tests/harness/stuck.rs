//! What a test, a sweep and a campaign make of runs that do not end.

use super::campaigns::options;
use super::{failure, idle};
use rt::time::sleep;
use seedstorm::campaign::shrink::shrink_failures;
use seedstorm::campaign::{self, SweepOptions};
use seedstorm::prelude::*;
use seedstorm::reports::terminal;
use seedstorm::scenario::{Choice, Program, Staged, Target};
use std::fs::read_to_string;
use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::SystemTime;

const HERE: &str = concat!("spawned at ", file!());
const SECOND: Duration = Duration::from_secs(1);

/// The file that a failing test names after `label`: in the rest of the line, or quoted before a command.
fn file(message: &str, label: &str) -> String {
    let line = message.lines().find_map(|line| line.strip_prefix(label));
    let line = line.unwrap_or_else(|| panic!("{label}: {message}"));
    read_to_string(line.rsplit_once(" cargo test ").map_or(line, |(path, _)| path.trim_matches('\'')))
        .unwrap()
}

/// Its client waits for ever if the server was started twice.
async fn stuck_after_a_restart(stage: Stage) {
    let starts = Arc::new(AtomicU32::new(0));
    let counted = starts.clone();
    stage.machine("server", move || {
        counted.fetch_add(1, Ordering::Relaxed);
        async { Ok::<(), String>(()) }
    });
    stage.inject_faults(10 * SECOND).await;
    sleep(SECOND).await;
    if starts.load(Ordering::Relaxed) > 1 {
        stage.client(pending::<()>()).await.unwrap();
    }
}

#[test]
fn a_client_that_waits_beside_a_timer_is_named() {
    let path = concat!(module_path!(), "::a_client_that_waits_beside_a_timer_is_named");
    let message = failure(path, "", |stage| async move {
        stage.machine::<_, _, String>("server", async || {
            loop {
                sleep(SECOND / 10).await
            }
        });
        stage.world().record(0, "mark", 1, 2);
        stage.client(pending::<()>()).await.unwrap();
    });
    let summary = message.lines().next().unwrap();
    assert!(summary.contains("stuck: ") && summary.contains(&format!("on client-1 {HERE}")), "{message}");
    assert!(message.contains("the task on server") && message.contains("seeds were not run"), "{message}");
    assert!(message.contains("\nreplay: SEEDSTORM_SEED=0 "), "{message}");
    assert!(
        file(&message, "timeline: ").contains("client-1") && file(&message, "events: ").contains(" mark ")
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_spinning_thread_leaves_its_backtrace_its_plan_and_its_events() {
    #[inline(never)]
    fn busy_waiting() {
        while std::hint::black_box(true) {
            std::hint::spin_loop();
        }
    }
    let path = concat!(module_path!(), "::a_spinning_thread_leaves_its_backtrace_its_plan_and_its_events");
    let message = failure(path, "crash", |stage| async move {
        stage.world().set_turn_limit(SECOND / 5);
        idle(&stage, &["server"]);
        stage.inject_faults(SECOND).await;
        stage.client(async { busy_waiting() }).await.unwrap();
    });
    assert!(message.contains(" spins") && message.contains("busy_waiting"), "{message}");
    assert!(file(&message, "faults: SEEDSTORM_PLAN=").contains("kind = \"crash\""));
    assert!(file(&message, "events: ").contains(" crash "));
}

#[test]
fn a_sweep_stops_early() {
    let sweep = sweep(0..100_000, async |stage: Stage| stage.client(pending::<()>()).await.unwrap());
    assert!(sweep.runs.len() < 1000 && sweep.exit_code() == 2, "{sweep}");
    assert!(sweep.to_string().contains("deadlock") && sweep.to_string().contains(HERE), "{sweep}");
}

#[test]
fn a_campaign_shows_the_diagnosis_and_shrinks_the_plan() {
    let directory = tempfile::tempdir().unwrap();
    let scenario = Staged::new("stuck", "crash".parse().unwrap(), stuck_after_a_restart);
    let options = SweepOptions { seeds: 1000, artifacts: Some(directory.path().into()), ..options(scenario) };
    let mut simulation = campaign::sweep(&options, |_| ());
    assert!(simulation.ran() < 1000);
    shrink_failures(&options, &mut simulation, 600 * SECOND, || ());
    let smallest: Vec<_> = simulation.seeds.iter().filter_map(|seed| seed.smallest.as_ref()).collect();
    assert!(smallest.len() == 1 && smallest[0].faults == ["crash"], "{smallest:?}");
    let report = campaign::report(options.build.clone(), SystemTime::now(), simulation);
    let screen = terminal::screen(&report, &terminal::Options::default());
    assert!(screen.contains("the scenario and what it waits for:") && screen.contains(HERE), "{screen}");
}

/// Also the worker of the next test, whose seeds spin.
#[seedstorm::test(seeds = 1)]
async fn late_seeds_spin(stage: Stage) {
    if stage.seed() >= 1000 {
        stage.world().set_turn_limit(SECOND / 5);
        let spin = async {
            while std::hint::black_box(true) {
                std::hint::spin_loop();
            }
        };
        stage.client(spin).await.unwrap();
    }
}

#[test]
fn a_worker_with_a_spinning_thread_is_replaced() {
    let name = "stuck::late_seeds_spin";
    let scenario = Staged::new(name, Default::default(), async |_| ());
    let program = Program::new("mine", ".", Target::Test(name), vec![Arc::new(scenario)]);
    let usual = SweepOptions::new(program.select(None, Choice::default()).unwrap());
    let report = campaign::sweep(&SweepOptions { first_seed: 1000, seeds: 2, jobs: 1, ..usual }, |_| ());
    assert!(report.seeds.iter().all(|seed| seed.law.starts_with("stuck at ")), "{report:?}");
    assert_eq!((report.ran(), report.memory.unwrap().worker_deaths), (2, 2));
}
