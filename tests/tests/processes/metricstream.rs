//! MetricStream on processes of its own: `test_client`'s many clients, while whoever leads a partition is killed
//! by `kill -9` again and again. What was acknowledged is counted once, and found by queries.

use super::NODE;
use super::killed::leading_worker;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tests::process::{Fleet, run};

const TEST_CLIENT: &str = env!("CARGO_BIN_EXE_test-client-under-test");

#[test]
#[cfg(feature = "second-tier")]
fn every_batch_is_counted_once_while_leaders_die() {
    let folder = tempfile::tempdir().unwrap();
    let metrics = folder.path().display().to_string();
    let more = ["--profile", "metricstream", "--metrics-folder", &metrics];
    let mut fleet = Fleet::with(NODE, folder.path(), 3, &more);
    fleet.start();
    let url = format!("http://{}", fleet.nodes[0].api);
    let enough = Arc::new(AtomicBool::new(false));
    let (finished, url) = (enough.clone(), url.clone());
    let clients = std::thread::spawn(move || {
        let mut runs = Vec::new();
        while !finished.load(Ordering::SeqCst) {
            let arguments = ["--url", &url, "--clients", "100", "--batches", "30"];
            runs.push(run(TEST_CLIENT, &arguments, Duration::from_secs(120)));
        }
        runs
    });
    for round in 0..4 {
        std::thread::sleep(Duration::from_millis(700));
        let victim = leading_worker(&fleet, round);
        fleet.nodes[victim].kill();
        std::thread::sleep(Duration::from_millis(500));
        fleet.nodes[victim].start();
        fleet.nodes[victim].wait_ready();
    }
    enough.store(true, Ordering::SeqCst);
    let runs = clients.join().unwrap();
    for told in runs {
        assert_eq!(told.code, Some(0), "{told:?}");
        assert!(
            told.stdout.contains("unknown       0 batches"),
            "everybody is answered in the end: {told:?}"
        );
    }
}
