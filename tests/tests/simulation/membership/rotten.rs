//! A disk that rots under a running node: it is noticed, nothing of it is ever served, and the node stands
//! aside, says why, and is rebuilt from the others.

use super::cluster::{CHANGE, SECOND, TestCluster, stories};
use rt::sim::disk::DiskFault;
use rt::time::{self, Instant};
use serde_json::json;
use std::path::Path;

/// Longest time until a small store has been looked at wholly.
const NOTICED: std::time::Duration = SECOND.saturating_mul(10);

/// Rots sectors under a node, once a second, and waits until it says that its data are damaged, or that it
/// is on its way back as another member.
async fn rot(cluster: &TestCluster, name: &str, sectors: u64, times: usize) -> String {
    let member = &cluster.members[name];
    let (begin, mut rots) = (Instant::now(), Vec::new());
    loop {
        let elapsed = begin.elapsed();
        assert!(elapsed < NOTICED, "{name}: nothing is noticed");
        if rots.len() < times && elapsed >= SECOND * rots.len() as u32 {
            rots.push(cluster.world.injure_disk(member.machine, DiskFault::Rot { sectors }));
        }
        if let Some((503, ready)) = cluster.ask("GET", member.number, "/readyz", json!(null)).await {
            let said = ready.to_string();
            if said.contains("damaged") || said.contains("new member") {
                assert!(
                    rots.iter().any(|rot| cluster.world.bites(*rot) > 0),
                    "{name} read what has rotted: {said}"
                );
                assert!(member.ended.lock().is_none(), "it stays, to be asked");
                return said;
            }
        }
        time::sleep(SECOND / 100).await;
    }
}

/// What a machine's data folder holds of a store that was set aside.
async fn set_aside(cluster: &TestCluster, name: &str) -> usize {
    let list = || rt::disk::list(Path::new("/data"));
    let listing = cluster.world.spawn_on(cluster.members[name].machine, rt::task::blocking(list));
    let files = listing.await.expect("it lives").expect("it has a data folder");
    files.iter().filter(|file| file.to_string_lossy().contains(".damaged-")).count()
}

#[test]
fn rot_in_an_idle_store_is_found_and_the_node_rebuilt() {
    stories(0..3, 3, |cluster| async move {
        // Nobody writes and nobody reads: only who looks for damage finds it.
        cluster.ready().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(SECOND).await;
        assert_eq!(set_aside(&cluster, "worker-1").await, 0);
        rot(&cluster, "worker-1", 8, 1).await;
        cluster.settled(&[1, 3, 4, 5], CHANGE).await;
        assert_eq!(cluster.node_on("worker-1").await, 5);
        assert!(set_aside(&cluster, "worker-1").await > 0, "the old store can be looked at");
        cluster.work();
        time::sleep(5 * SECOND).await;
        cluster.close().await;
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn rot_under_load_is_never_served_and_the_node_rebuilt() {
    stories(0..4, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(3 * SECOND).await;
        // Every sector that damage may hit, and again: a small store under load is soon written anew, rot and all.
        rot(&cluster, "worker-1", 100_000, 10).await;
        cluster.settled(&[1, 3, 4, 5], CHANGE).await;
        assert_eq!(cluster.node_on("worker-1").await, 5);
        // And another one, once the first is whole again.
        rot(&cluster, "worker-2", 100_000, 10).await;
        cluster.settled(&[1, 4, 5, 6], CHANGE).await;
        assert_eq!(cluster.node_on("worker-2").await, 6);
        cluster.close().await;
    });
}
