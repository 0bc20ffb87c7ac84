//! A copy that is taken while clients work and nodes die, and the new cluster that begins with it.

use super::cluster::{CHANGE, SECOND, TestCluster, stories};
use rt::sim::rng::{Purpose, Rng};
use rt::time::{self, Instant};
use server::restore::restore;
use std::path::Path;

/// Numbers of the machines that take copies, one after the other, and live on them.
const ELSEWHERE: std::ops::Range<u64> = 70..74;
const FILE: &str = "/monday.backup";

/// Kills one machine after the other, now and then one that leads, until the time is up.
async fn trouble(cluster: &TestCluster, length: std::time::Duration) {
    let mut rng = Rng::numbered(cluster.seed, Purpose::Plan, 7);
    let until = Instant::now() + length;
    while Instant::now() < until {
        let name = cluster.leader_of(rng.below(4)).await;
        let machine = cluster.members[&name].machine;
        cluster.world.crash(machine);
        time::sleep(rng.duration(SECOND / 10, 2 * SECOND)).await;
        cluster.world.start(machine);
        time::sleep(rng.duration(SECOND / 10, SECOND)).await;
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_backup_under_load_and_faults_holds_all_that_was_acknowledged() {
    stories(0..4, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(2 * SECOND).await;
        let machines: Vec<_> =
            ELSEWHERE.map(|number| cluster.idle(&format!("new-{number}"), number)).collect();
        let copying = async {
            let mut taken = Vec::new();
            for machine in &machines {
                taken.push(cluster.back_up(*machine, Path::new(FILE)).await);
                time::sleep(SECOND / 3).await;
            }
            taken
        };
        let troubled = async {
            if cluster.seed % 2 == 1 {
                trouble(&cluster, 3 * SECOND).await;
            }
        };
        let (taken, ()) = tokio::join!(copying, troubled);
        time::sleep(SECOND).await;
        for ((number, machine), moments) in ELSEWHERE.zip(machines).zip(taken) {
            let options = cluster.elsewhere(number);
            let restore = || restore(Path::new(FILE), Path::new("/new"), 1, &mut |_, _| ()).map(drop);
            let restored = cluster.world.spawn_on(machine, rt::task::blocking(restore)).await;
            restored.expect("it lives").unwrap_or_else(|error| panic!("seed {}: {error}", cluster.seed));
            drop(cluster.world.spawn_on(machine, async move {
                let mut node = server::start(options).await.expect("it starts");
                panic!("it ended: {:?}", node.ended().await);
            }));
            let found = cluster.judge_copy(number, moments).await;
            assert!(found.is_empty(), "seed {}, copy {number}: {found:#?}", cluster.seed);
        }
        // All know the same secret, and each goes on by itself.
        assert_eq!(cluster.ids().await, [1, 2, 3, 4].into());
        cluster.close().await;
    });
}

#[test]
fn nodes_that_start_at_the_same_time_join_the_restored_one() {
    stories(0..3, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(2 * SECOND).await;
        let numbers = [71, 72, 73];
        let machines = numbers.map(|number| cluster.idle(&format!("new-{number}"), number));
        let moments = cluster.back_up(machines[0], Path::new(FILE)).await;
        // The configurations of all three name all three.
        let mut options = numbers.map(|number| cluster.elsewhere(number));
        let peers = (1..).zip(&options).map(|(id, options)| (id, options.peer_listen.clone())).collect();
        for (id, options) in (1..).zip(&mut options) {
            (options.id, options.peers) = (id, Clone::clone(&peers));
        }
        let restore = || restore(Path::new(FILE), Path::new("/new"), 1, &mut |_, _| ()).map(drop);
        cluster.world.spawn_on(machines[0], rt::task::blocking(restore)).await.unwrap().unwrap();
        let mut rng = Rng::numbered(cluster.seed, Purpose::Plan, 8);
        for (machine, options) in machines.into_iter().zip(options) {
            let late = rng.duration(SECOND / 1000, SECOND / 2);
            drop(cluster.world.spawn_on(machine, async move {
                time::sleep(late).await;
                let mut node = server::start(options).await.expect("it starts");
                panic!("it ended: {:?}", node.ended().await);
            }));
        }
        let deadline = Instant::now() + 2 * CHANGE;
        for number in numbers {
            let voters = async || {
                let stats = cluster.ask("GET", number, "/replicas", serde_json::Value::Null).await;
                let groups = stats.map(|(_, stats)| stats["groups"].clone()).unwrap_or_default();
                let groups = groups.as_array().cloned().unwrap_or_default();
                groups.iter().filter(|group| group["voters"].as_array().is_some_and(|v| v.len() == 3)).count()
            };
            while voters().await < 4 {
                assert!(
                    Instant::now() < deadline,
                    "seed {}: machine {number} has no part in it",
                    cluster.seed
                );
                time::sleep(SECOND / 5).await;
            }
        }
        for number in numbers {
            let found = cluster.judge_copy(number, moments).await;
            assert!(found.is_empty(), "seed {}: {found:#?}", cluster.seed);
        }
        cluster.close().await;
    });
}
