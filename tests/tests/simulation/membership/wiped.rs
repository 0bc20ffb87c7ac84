//! Disks that are gone: the id is never used again, and the node comes back as a new member.

use super::cluster::{CHANGE, SECOND, stories};
use rt::sim::rng::{Purpose, Rng};
use rt::time::{self, Instant};

#[test]
#[cfg(feature = "second-tier")]
fn a_wiped_worker_comes_back_as_a_new_member() {
    stories(0..4, 3, |cluster| async move {
        cluster.open().await;
        time::sleep(2 * SECOND).await;
        cluster.wipe("worker-2");
        time::sleep(SECOND).await;
        cluster.settled(&[1, 2, 4, 5], CHANGE).await;
        // A restart keeps the new id.
        let machine = cluster.members["worker-2"].machine;
        cluster.world.power_loss(machine);
        time::sleep(SECOND).await;
        cluster.world.start(machine);
        time::sleep(2 * SECOND).await;
        cluster.settled(&[1, 2, 4, 5], CHANGE).await;
        assert_eq!(cluster.node_on("worker-2").await, 5);
        // And once more, under the id of its configuration, which is gone by now.
        cluster.wipe("worker-2");
        time::sleep(SECOND).await;
        cluster.settled(&[1, 2, 4, 6], CHANGE).await;
        cluster.close().await;
    });
}

#[test]
fn who_was_away_while_the_leader_was_replaced_finds_the_new_one() {
    stories(0..3, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        // It only listens to the meta group: the others get along without it, and it never hears of node 5.
        let away = cluster.members["worker-3"].machine;
        cluster.world.crash(away);
        cluster.wipe("control");
        let deadline = Instant::now() + CHANGE;
        while cluster.ids().await != [2, 3, 4, 5].into() || cluster.leader_of(0).await != "control" {
            assert!(Instant::now() < deadline, "{:#}", cluster.table().await);
            time::sleep(SECOND / 5).await;
        }
        let table = cluster.table().await;
        let member = table["members"].as_array().unwrap().iter().find(|member| member["id"] == 5).unwrap();
        assert_eq!(member["role"], "control");
        cluster.world.start(away);
        cluster.close().await;
    });
}

#[test]
fn a_node_with_damaged_data_is_rebuilt_from_the_others() {
    stories(0..3, 3, |cluster| async move {
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        time::sleep(SECOND).await;
        cluster.spoil("worker-1");
        time::sleep(SECOND).await;
        cluster.settled(&[1, 3, 4, 5], CHANGE).await;
        assert_eq!(cluster.node_on("worker-1").await, 5);
        cluster.close().await;
    });
}

#[test]
fn wiped_while_the_cluster_forms() {
    stories(0..6, 3, |cluster| async move {
        // At any moment of the forming: before, while and after ids are claimed.
        let mut rng = Rng::numbered(cluster.seed, Purpose::Plan, 3);
        time::sleep(rng.duration(SECOND / 100, 2 * SECOND)).await;
        cluster.wipe("worker-1");
        time::sleep(6 * SECOND).await;
        cluster.open().await;
        time::sleep(SECOND).await;
        let node = cluster.node_on("worker-1").await;
        assert!(node == 5 || node == 2, "{node}");
        cluster.settled(&[1, node, 3, 4], CHANGE).await;
        time::sleep(2 * SECOND).await;
        cluster.close().await;
    });
}

#[test]
fn a_late_beginner_still_comes_up_under_its_own_id() {
    stories(0..3, 3, |cluster| async move {
        cluster.world.crash(cluster.members["worker-3"].machine);
        time::sleep(8 * SECOND).await;
        cluster.world.start(cluster.members["worker-3"].machine);
        cluster.open().await;
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        assert_eq!(cluster.node_on("worker-3").await, 4);
        time::sleep(2 * SECOND).await;
        cluster.close().await;
    });
}
