//! Members come and go while cuts, crashes and slow links strike; and a rolling replacement of everybody, the
//! control node included, under the same. Nothing that was acknowledged is lost, and the change ends within
//! its time once the faults have.

use super::cluster::{CHANGE, SECOND, TestCluster, stories};
use rt::sim::injection::Injection;
use rt::sim::machine::MachineId;
use rt::sim::net::Link;
use rt::sim::rng::{Purpose, Rng};
use rt::time::{self, Instant};
use serde_json::Value;
use std::time::Duration;

/// Every link between `one` and the others, both ways.
fn around(cluster: &TestCluster, one: MachineId) -> Vec<(MachineId, MachineId)> {
    let others = cluster.members.values().map(|member| member.machine).filter(|other| *other != one);
    others.flat_map(|other| [(one, other), (other, one)]).collect()
}

/// Half of the time a machine that was drawn, else whoever leads some group.
async fn drawn(cluster: &TestCluster, rng: &mut Rng) -> String {
    if rng.chance(0.5) {
        return cluster.leader_of(rng.below(4)).await;
    }
    let names: Vec<String> = cluster.members.keys().cloned().collect();
    rng.pick(&names).unwrap().clone()
}

/// Slow and lossy links around somebody, then a cut of one way or both, or a crash of somebody; all is mended
/// at the end of each round. Returns how often the faults bit.
async fn strike(cluster: &TestCluster, rng: &mut Rng, rounds: u32) -> u64 {
    let mut bites = 0;
    for _ in 0..rounds {
        let slow = cluster.members[&drawn(cluster, rng).await].machine;
        let link = Link { jitter: Duration::from_millis(80), loss: 0.05, ..Link::default() };
        let mut under_way: Vec<Injection> = vec![cluster.world.degrade(&around(cluster, slow), link)];
        let struck = cluster.members[&drawn(cluster, rng).await].machine;
        time::sleep(rng.duration(Duration::from_millis(50), SECOND)).await;
        let crashes = rng.chance(0.5);
        if crashes {
            if rng.chance(0.5) {
                cluster.world.power_loss(struck);
            } else {
                cluster.world.crash(struck);
            }
        } else {
            let mut links = around(cluster, struck);
            if rng.chance(0.3) {
                links.retain(|(from, _)| *from == struck);
            }
            under_way.push(cluster.world.cut_links(&links));
        }
        time::sleep(rng.duration(Duration::from_millis(200), 2 * SECOND)).await;
        if crashes {
            cluster.world.start(struck);
            bites += 1;
        }
        for injection in under_way {
            bites += cluster.world.mend(injection);
        }
    }
    bites
}

/// Groups that `node` votes in, as the table wants them.
async fn places_of(cluster: &TestCluster, node: u64) -> usize {
    let table = cluster.table().await;
    let groups = table["groups"].as_array().unwrap();
    let votes = |group: &&Value| group["voters"].as_array().unwrap().contains(&node.into());
    groups.iter().filter(votes).count()
}

#[test]
#[cfg(feature = "second-tier")]
fn a_worker_joins_and_leaves_while_faults_strike() {
    stories(0..6, 3, |mut cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        let mut rng = Rng::numbered(cluster.seed, Purpose::Plan, 4);
        cluster.newcomer("worker-4", 5);
        let bites = strike(&cluster, &mut rng, 4).await;
        assert!(bites > 0, "no fault did anything");
        cluster.settled(&[1, 2, 3, 4, 5], 2 * CHANGE).await;
        assert!(
            places_of(&cluster, 5).await >= 2,
            "partitions are moved onto a newcomer: {:#}",
            cluster.table().await
        );
        // Asked for while everything works, and carried out while it does not.
        cluster.api("DELETE", "/cluster/members/5", Value::Null).await;
        strike(&cluster, &mut rng, 4).await;
        cluster.settled(&[1, 2, 3, 4], 2 * CHANGE).await;
        assert_eq!(places_of(&cluster, 5).await, 0);
        let deadline = Instant::now() + CHANGE;
        while cluster.members["worker-4"].ended.lock().is_none() {
            if Instant::now() >= deadline {
                panic!("it was removed and does not end: {}", cluster.all_stats().await);
            }
            time::sleep(SECOND / 5).await;
        }
        cluster.close().await;
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn everybody_is_replaced_while_faults_strike() {
    stories(0..5, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        let mut rng = Rng::numbered(cluster.seed, Purpose::Plan, 5);
        let replaced = [
            ("worker-1", [1, 3, 4, 5]),
            ("control", [3, 4, 5, 6]),
            ("worker-2", [4, 5, 6, 7]),
            ("worker-3", [5, 6, 7, 8]),
        ];
        for (name, ids) in replaced {
            cluster.wipe(name);
            strike(&cluster, &mut rng, 2).await;
            cluster.settled(&ids, 2 * CHANGE).await;
        }
        time::sleep(SECOND).await;
        cluster.close().await;
    });
}
