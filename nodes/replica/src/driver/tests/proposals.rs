//! Who waits for a proposal when its leader has lost the lead.

use super::changes::{THIRD, elected};
use super::*;
use crate::envelope::Envelope;
use crate::frame::{Refusal, Request};
use raft::eraftpb::Entry;

/// A write that becomes an entry of its own.
async fn write(node: &mut Follower) -> oneshot::Receiver<Response> {
    let (reply, answer) = oneshot::channel();
    let request =
        Request::Propose { group: GROUP, envelopes: vec![Envelope { key: None, payload: vec![1] }] };
    node.driver.take(Event::Request { request, reply: ReplyTo::Local(reply) }).await.unwrap();
    node.driver.propose_arrived();
    node.take([]).await;
    answer
}

/// The leader of term 3 has a log that goes on with its own first entry behind `index`, of term 2. Entries up to
/// `commit` are committed.
fn successor(index: u64, commit: u64) -> Event {
    let entries = vec![Entry { term: 3, index: index + 1, ..Entry::default() }].into();
    let place = Message { from: LEADER, term: 3, log_term: 2, index, commit, ..Message::default() };
    event_of(MessageType::MsgAppend, Message { entries, ..place })
}

#[test]
fn all_who_wait_for_overwritten_entries_hear_so_with_the_first_entry_of_the_next_leader() {
    run(async {
        let mut node = Follower::of(vec![LEADER, FOLLOWER, THIRD]).await;
        elected(&mut node).await;
        let mut answers = [write(&mut node).await, write(&mut node).await, write(&mut node).await];
        // The first of them has reached the next leader, and nothing else comes after its first entry.
        node.take([successor(2, 3)]).await;
        let answers = answers.each_mut().map(|answer| answer.try_recv().unwrap());
        let overwritten = Response::Refused(Refusal::Overwritten);
        assert!(matches!(answers[0], Response::Proposed { index: 2, .. }), "{answers:?}");
        assert_eq!(answers[1..], [overwritten.clone(), overwritten]);
        let status = node.driver.status();
        assert_eq!(status.commit_latency.count, 1, "what was overwritten is not timed");
        assert!(status.fsync_latency.count >= 3, "{status:?}");
    });
}

#[test]
fn a_node_that_stops_waits_until_its_successor_has_committed_what_it_was_told() {
    run(async {
        let mut node = Follower::of(vec![LEADER, FOLLOWER, THIRD]).await;
        elected(&mut node).await;
        let mut answer = write(&mut node).await;
        node.take([Event::Stop, successor(2, 1)]).await;
        assert!(!node.driver.stopped() && answer.try_recv().is_err());
        node.take([successor(2, 3)]).await;
        assert!(matches!(answer.try_recv(), Ok(Response::Proposed { index: 2, .. })));
        assert!(node.driver.stopped());
    });
}
