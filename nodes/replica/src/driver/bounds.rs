//! What no honest peer says.
//!
//! raft-rs trusts its peers: it ends the process where a message breaks one of its invariants, and counts a
//! term of 0 as a word of its own. So each message is held against what is known here before raft-rs sees it,
//! and one that no correct peer can send is dropped. Leaves out lies that an honest peer could have told as
//! well, a vote for instance: peers are members that have proven it, and raft is not made for traitors.

use crate::members::Members;
use crate::options::MOST_ELECTIONS;
use crate::store::GroupLog;
use raft::eraftpb::Message;
use raft::eraftpb::MessageType::{
    MsgAppend, MsgAppendResponse, MsgHeartbeat, MsgReadIndex, MsgReadIndexResp,
};
use raft::{Raft, StateRole};

/// No index and no term of a real log is as high: at ten thousand entries a second it takes 890 years.
pub(crate) const HIGHEST: u64 = 1 << 48;

/// What is wrong with `message`, if no honest peer can have sent it to this replica.
pub(super) fn lie(message: &Message, raft: &Raft<GroupLog>) -> Option<&'static str> {
    if message.from == raft.id || message.from == 0 {
        return Some("it names no other node as its sender");
    }
    // Before the indexes: raft-rs takes a message without a term for its own.
    if message.term == 0 || message.term > raft.term.saturating_add(MOST_ELECTIONS) {
        return Some("a term that cannot be");
    }
    let numbers = [message.term, message.log_term, message.index, message.commit, message.commit_term];
    if numbers.iter().chain([&message.reject_hint, &message.request_snapshot]).any(|n| *n >= HIGHEST) {
        return Some("a term or an index that cannot be");
    }
    if message.snapshot.is_some() && !describes_a_snapshot(message) {
        return Some("a snapshot that cannot be");
    }
    match message.get_msg_type() {
        // Reads use our own request type, see `frame::Request`.
        MsgReadIndex | MsgReadIndexResp => Some("a kind of message that nodes do not send"),
        // A leader tells a follower to commit what it knows the follower to have.
        MsgHeartbeat if message.term >= raft.term && message.commit > raft.raft_log.last_index() => {
            Some("a commit index beyond the log")
        }
        MsgAppend => append(message, raft),
        // Raft-rs would wait for ever for one that no leader has.
        MsgAppendResponse if message.request_snapshot != 0 => Some("a snapshot that nodes do not ask for"),
        MsgAppendResponse
            if raft.state == StateRole::Leader
                && message.term == raft.term
                && message.index > raft.raft_log.last_index() =>
        {
            Some("an index beyond the leader's log")
        }
        _ => None,
    }
}

/// Entries follow on what they say they follow on, one after the other, and terms never fall.
fn append(message: &Message, raft: &Raft<GroupLog>) -> Option<&'static str> {
    if message.index > 0 && message.log_term == 0 {
        return Some("entries that follow on an index without a term");
    }
    let mut before = (message.index, message.log_term.max(1));
    for entry in &message.entries {
        if entry.index != before.0 + 1 || entry.term < before.1 || entry.term > message.term {
            return Some("entries out of order");
        }
        before = (entry.index, entry.term);
    }
    let log = &raft.raft_log;
    // What is committed is in the log of every later leader.
    let committed_term = log.term(log.committed).unwrap_or(0);
    if message.term >= raft.term && message.index >= log.committed && message.log_term < committed_term {
        return Some("a log that ends before what is committed");
    }
    None
}

fn describes_a_snapshot(message: &Message) -> bool {
    let snapshot = message.get_snapshot();
    let metadata = snapshot.get_metadata();
    let members =
        Members::decode(&snapshot.data).unwrap_or_else(|| Members::of(0, metadata.get_conf_state()));
    (1..HIGHEST).contains(&metadata.index)
        && (1..=message.term).contains(&metadata.term)
        && members.can_be()
        && Members::of(0, metadata.get_conf_state()) == Members { version: 0, ..members }
}
