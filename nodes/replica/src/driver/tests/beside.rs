//! Transactions that are written while the loop goes on.

use super::*;
use std::time::Duration;

/// This many messages, each of which is something to write.
async fn flood(events: mpsc::Sender<Event>, messages: u64) {
    for term in 1..=messages {
        events.send(said(LEADER, MessageType::MsgHeartbeat, term, 0)).await.unwrap();
    }
}

#[test]
fn a_transaction_that_has_ended_is_noticed_however_much_comes() {
    run(async {
        // No other one begins meanwhile.
        let slow = |options: &mut ReplicaOptions| options.tick = Duration::from_secs(3600);
        let mut follower = Follower::with(vec![LEADER, FOLLOWER], vec![], slow).await;
        follower.driver.routes.speak(crate::format::SEGMENTS);
        follower.driver.write_beside().unwrap();
        while !follower.driver.writing.as_ref().unwrap().has_ended() {
            rt::task::yield_now().await;
        }
        let events = follower._events.clone();
        rt::select! {
            () = flood(events, 300) => {}
            ended = follower.driver.drive() => panic!("{ended:?}"),
        }
        assert!(follower.driver.writing.is_none());
    });
}
