//! A cluster that moves from an older format to today's, node by node, while it serves.

use super::cluster::{CHANGE, SECOND, stories};
use rt::time;
use serde_json::{Value, json};

#[test]
#[cfg(feature = "second-tier")]
fn members_change_only_once_every_node_speaks_the_new_format() {
    stories(0..3, 3, |cluster| async move {
        let names: Vec<String> = cluster.members.keys().cloned().collect();
        // Started anew at once, before anything has happened.
        for name in &names {
            cluster.world.crash(cluster.members[name].machine);
            cluster.speaks(name, 1);
            cluster.world.start(cluster.members[name].machine);
        }
        cluster.open().await;
        for name in &names {
            let (status, problem) = refused(&cluster).await;
            assert_eq!((status, &problem["code"]), (503, &json!("too-early")), "{problem}");
            cluster.world.crash(cluster.members[name].machine);
            cluster.speaks(name, 2);
            time::sleep(SECOND / 2).await;
            cluster.world.start(cluster.members[name].machine);
            time::sleep(3 * SECOND).await;
        }
        cluster.settled(&[1, 2, 3, 4], CHANGE).await;
        cluster.wipe("worker-1");
        time::sleep(SECOND).await;
        cluster.settled(&[1, 3, 4, 5], CHANGE).await;
        cluster.close().await;
    });
}

async fn refused(cluster: &super::cluster::TestCluster) -> (u16, Value) {
    for _ in 0..50 {
        if let Some(answer) = cluster.ask("DELETE", 1, "/cluster/members/2", Value::Null).await
            && answer.1["code"] != "no-leader"
        {
            return answer;
        }
        time::sleep(SECOND / 5).await;
    }
    panic!("nobody answers");
}
