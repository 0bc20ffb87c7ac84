//! `kill -9`, and polite restarts, in the middle of a stream of writes. Nothing that was acknowledged may be
//! missing or double.

use super::NODE;
use super::regions::health;
use super::writers::{Account, Writers, check};
use std::collections::BTreeMap;
use std::time::Duration;
use tests::process::{Fleet, NodeProcess};
use tests::random::Random;
use tests::wait;

const WRITERS: usize = 8;

/// Every node, asked through its own door, agrees with the accounts; and every replica comes to the same
/// numbers.
fn check_everywhere(fleet: &Fleet, accounts: &[Account]) {
    for node in &fleet.nodes {
        check(&mut node.client(), accounts);
    }
    let count = |node: &NodeProcess, writer: usize, consistency: &str| {
        let path = format!("/metrics/writer-{writer}/aggregate?consistency={consistency}");
        node.json(&path)["count"].as_u64()
    };
    for writer in 0..WRITERS {
        let expected = count(&fleet.nodes[0], writer, "linearizable");
        assert!(expected.is_some());
        for node in &fleet.nodes[1..] {
            wait::until("every replica has caught up", || count(node, writer, "stale") == expected);
        }
    }
}

/// The place of a worker that leads a partition: another one each round, if it can be.
pub fn leading_worker(fleet: &Fleet, round: usize) -> usize {
    let workers = fleet.nodes.len() - 1;
    let mut found = None;
    wait::until("a worker leads a partition", || {
        let mut places = (0..workers).map(|turn| 1 + (round + turn) % workers);
        found = places.find(|place| fleet.nodes[*place].led().iter().any(|group| *group != 0));
        found.is_some()
    });
    found.expect("a worker")
}

#[test]
#[cfg(feature = "second-tier")]
fn nothing_acknowledged_is_lost_however_nodes_end() {
    let folder = tempfile::tempdir().unwrap();
    let mut fleet = Fleet::new(NODE, folder.path(), 3);
    fleet.start();
    let mut random = Random::new(20);
    let writers = Writers::start(WRITERS, &fleet.nodes[0].api);
    // One after the other, each while it leads.
    for round in 0..8 {
        writers.progress(20);
        std::thread::sleep(Duration::from_millis(random.between(0, 150)));
        let victim = leading_worker(&fleet, round);
        fleet.nodes[victim].kill();
        std::thread::sleep(Duration::from_millis(random.between(300, 800)));
        fleet.nodes[victim].start();
        fleet.nodes[victim].wait_ready();
    }
    // All at once.
    for _ in 0..3 {
        writers.progress(100);
        std::thread::sleep(Duration::from_millis(random.between(0, 500)));
        fleet.kill_all();
        std::thread::sleep(Duration::from_millis(random.between(0, 300)));
        fleet.start();
    }
    // A rolling restart.
    for place in [1, 2, 3, 0] {
        writers.progress(50);
        let node = &mut fleet.nodes[place];
        assert!(node.terminate().success(), "{}", node.log());
        node.start();
        node.wait_ready();
    }
    writers.progress(20);
    check_everywhere(&fleet, &writers.finish());

    // Two of three replicas are gone: no partition has a leader any more, so that nobody can work.
    fleet.nodes[2].kill();
    fleet.nodes[3].kill();
    let seen = [(1, "not-ready"), (2, "not-ready"), (3, "unreachable"), (4, "unreachable")];
    let seen: BTreeMap<u64, String> = seen.map(|(node, health)| (node, health.to_owned())).into();
    wait::until("everybody's state is seen", || health(&fleet.nodes[0], "?health=all") == seen);
}
