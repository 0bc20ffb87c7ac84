//! Two processes under one id: the one that lives stays, whatever the other one holds.

use super::cluster::{CHANGE, SECOND, TestCluster, stories};
use rt::time;
use serde_json::Value;

/// What a machine says of itself at `/readyz`.
async fn readiness(cluster: &TestCluster, number: u64) -> String {
    let answer = cluster.ask("GET", number, "/readyz", Value::Null).await;
    answer.map_or_else(String::new, |(status, said)| format!("{status} {said}"))
}

/// Nobody but the members that there were, each where it was, and none of them on the other machine.
async fn nothing_has_changed(cluster: &TestCluster) {
    let table = cluster.table().await;
    let members = table["members"].as_array().unwrap();
    assert_eq!(members.len(), 4, "{table:#}");
    for member in members {
        assert_eq!(member["state"], "active", "{table:#}");
        let peer = format!("10.0.0.{}:9090", member["id"]);
        assert_eq!(member["peer"], *peer, "{table:#}");
    }
    assert_eq!(cluster.node_on("worker-2").await, 3);
    assert!(cluster.members["worker-2"].ended.lock().is_none(), "it was sent away");
}

#[test]
fn an_empty_folder_does_not_take_the_place_of_a_node_that_lives() {
    stories(0..3, 3, |mut cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        cluster.impostor("impostor", 3, 50, false);
        time::sleep(8 * SECOND).await;
        nothing_has_changed(&cluster).await;
        let said = readiness(&cluster, 50).await;
        assert!(said.starts_with("503") && said.contains("keeps its place"), "{said}");
        // It goes on waiting, and comes in when the place is free.
        cluster.world.crash(cluster.members["worker-2"].machine);
        cluster.forget("worker-2");
        cluster.settled(&[1, 2, 4, 5], CHANGE).await;
        assert_eq!(cluster.node_on("impostor").await, 5);
        cluster.close().await;
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn a_copied_folder_does_not_live_beside_the_original() {
    stories(0..3, 3, |mut cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        // Copied while it was down; then both are started, the original first.
        let original = cluster.members["worker-2"].machine;
        cluster.world.crash(original);
        cluster.copies("worker-2");
        cluster.world.start(original);
        time::sleep(2 * SECOND).await;
        cluster.impostor("copy", 3, 50, true);
        time::sleep(8 * SECOND).await;
        nothing_has_changed(&cluster).await;
        let said = readiness(&cluster, 50).await;
        assert!(said.starts_with("503") && said.contains("refuse it as node 3"), "{said}");
        // An old copy stays out even while the original is down.
        cluster.world.crash(original);
        time::sleep(SECOND).await;
        cluster.world.start(original);
        time::sleep(3 * SECOND).await;
        cluster.world.crash(original);
        time::sleep(5 * SECOND).await;
        let said = readiness(&cluster, 50).await;
        assert!(said.starts_with("503") && said.contains("older than what its id has had"), "{said}");
        cluster.world.start(original);
        time::sleep(3 * SECOND).await;
        nothing_has_changed(&cluster).await;
        cluster.forget("copy");
        cluster.close().await;
    });
}

#[test]
fn the_cluster_gets_an_id_that_is_kept_and_shown() {
    stories(0..2, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(2 * SECOND).await;
        let id = cluster.identity("control").await;
        assert!(id.is_some_and(|id| id > 1), "drawn: {id:?}");
        for name in ["worker-1", "worker-2", "worker-3"] {
            assert_eq!(cluster.identity(name).await, id, "{name}");
        }
        cluster.close().await;
    });
}
