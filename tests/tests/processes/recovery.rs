//! Damage beyond what a replicated log survives: nothing serves, nothing is founded anew, and the operator's command
//! is the way on.

use super::NODE;
use serde_json::json;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};
use tests::process::{Fleet, NodeProcess, run};
use tests::wait;
use tests::wire::Request;

const SERIES: usize = 12;
const PATIENCE: Duration = Duration::from_secs(20);

/// Flips a bit in every block of a store.
fn damage(store: &Path) {
    let mut bytes = fs::read(store).unwrap();
    bytes.iter_mut().skip(100).step_by(512).for_each(|byte| *byte ^= 1);
    fs::write(store, bytes).unwrap();
}

/// How many values a node's own replica of a series holds.
fn stale_count(node: &NodeProcess, series: usize) -> Option<u64> {
    let path = format!("/metrics/series-{series}/aggregate?consistency=stale");
    node.json(&path)["count"].as_u64()
}

/// Writes a value, once in a round however often it is sent; gives the status of the answer, if there is one.
fn record(node: &NodeProcess, series: usize, round: u32) -> Option<u16> {
    let body = json!({ "metric_name": format!("series-{series}"), "value": 1.0 }).to_string();
    let request = Request::post("/metrics", body).with("Idempotency-Key", format!("{series}/{round}"));
    node.client().try_send(&request).ok().map(|answer| answer.status)
}

#[test]
#[cfg(feature = "second-tier")]
fn what_is_left_after_a_lost_quorum_goes_on_by_the_operators_command_only() {
    let folder = tempfile::tempdir().unwrap();
    let mut fleet = Fleet::new(NODE, folder.path(), 3);
    fleet.start();
    for series in 0..SERIES {
        wait::until("a write is done", || record(&fleet.nodes[0], series, 1) == Some(200));
    }
    let survivor = 1;
    for series in 0..SERIES {
        wait::until("the survivor has everything", || stale_count(&fleet.nodes[survivor], series) == Some(1));
    }
    fleet.kill_all();
    let others: Vec<usize> = (0..fleet.nodes.len()).filter(|node| *node != survivor).collect();
    let data = |node: usize| folder.path().join((node + 1).to_string());
    for node in &others {
        damage(&data(*node).join("replica.store"));
    }

    // One member of four is whole: nobody serves, for as long as nobody decides.
    fleet.nodes.iter_mut().for_each(NodeProcess::start);
    for node in &others {
        let ready = || fleet.nodes[*node].client().try_send(&Request::new("GET", "/readyz"));
        wait::until("it says why it is not ready", || {
            ready().is_ok_and(|answer| answer.text().contains("node recover"))
        });
    }
    wait::until("the survivor answers", || {
        fleet.nodes[survivor].client().try_send(&Request::new("GET", "/readyz")).is_ok()
    });
    let began = Instant::now();
    while began.elapsed() < Duration::from_secs(4) {
        for node in &fleet.nodes {
            assert_eq!(node.client().get("/readyz").status, 503, "{}", node.log());
        }
        std::thread::sleep(Duration::from_millis(200));
    }
    assert!(matches!(record(&fleet.nodes[survivor], 0, 2), Some(503 | 504)));
    fleet.kill_all();
    for node in &others {
        assert!(data(*node).join("replica.store.damaged-1").exists(), "the original is kept");
    }

    // Shown first, and done when told twice.
    let path = data(survivor).display().to_string();
    let shown = run(NODE, &["recover", "--data", &path], PATIENCE);
    assert_eq!(shown.code, Some(0), "{shown:?}");
    let next = format!("node recover --data {path} --accept-data-loss");
    assert!(shown.stdout.contains("Nothing was changed") && shown.stdout.contains(&next), "{shown:?}");
    let wrong = run(NODE, &["recover", "--data", &path, "--accept-data-loss", "--lose", "2"], PATIENCE);
    assert_eq!(wrong.code, Some(2), "{wrong:?}");
    assert!(wrong.stderr.contains("nothing was changed") && wrong.stderr.contains(&next), "{wrong:?}");
    let done = run(NODE, &["recover", "--data", &path, "--accept-data-loss"], PATIENCE);
    assert_eq!(done.code, Some(0), "{done:?}");

    // The survivor alone has everything and takes more; the others join it as new members.
    fleet.nodes[survivor].start();
    fleet.nodes[survivor].wait_ready();
    for series in 0..SERIES {
        // A write that was refused before may have waited in the log of whoever would have led.
        wait::until("it has everything", || stale_count(&fleet.nodes[survivor], series) >= Some(1));
        wait::until("it takes writes", || record(&fleet.nodes[survivor], series, 2) == Some(200));
    }
    fleet.start();
    for series in 0..SERIES {
        let everywhere = || fleet.nodes.iter().skip(1).all(|node| stale_count(node, series) == Some(2));
        wait::until("the others have caught up", everywhere);
    }
    let shared = |node: &NodeProcess| {
        let groups = node.json("/replicas")["groups"].as_array().cloned().unwrap_or_default();
        !groups.is_empty()
            && groups.iter().all(|group| {
                // As long as an old set of voters has a say, its death would be everybody's.
                let count = |name: &str| group[name].as_array().map_or(0, Vec::len);
                (count("voters"), count("voters_outgoing")) == (3, 0)
            })
    };
    wait::until("every group has three voters again", || fleet.nodes.iter().all(&shared));
    // None of them lives on the survivor's word alone.
    fleet.nodes[survivor].kill();
    wait::until("the others go on without it", || record(&fleet.nodes[0], 0, 3) == Some(200));
}

#[test]
fn nothing_is_recovered_from_a_folder_that_holds_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let nowhere = folder.path().join("nowhere").display().to_string();
    let missing = run(NODE, &["recover", "--data", &nowhere], PATIENCE);
    assert_eq!(missing.code, Some(2));
    assert!(missing.stderr.contains("there is no directory"), "{missing:?}");
    let empty = folder.path().display().to_string();
    let nobody = run(NODE, &["recover", "--data", &empty, "--accept-data-loss"], PATIENCE);
    assert_eq!(nobody.code, Some(2));
    assert!(nobody.stderr.contains("holds no member's data"), "{nobody:?}");
    assert!(fs::read_dir(folder.path()).unwrap().next().is_none(), "nothing is made in an empty folder");
}
