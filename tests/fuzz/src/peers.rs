//! Bytes of other nodes: the handshake, frames, and what logs hold.
//!
//! Leaves out connections themselves: `tests/tests/api/garbage.rs` talks to real ports.

use crate::{Target, comes_back};
use raft::eraftpb::{Entry, Message, MessageType, Snapshot};
use replica::codec;
use replica::envelope::{Answer, Batch, KeyClock};
use replica::frame::{self, Consistency, Frame, Refusal, Request, Response};
use replica::machine::Room;
use replica::members::{Change, Members, Step};
use replica::store::Chunk;
use replica::{Envelope, fuzz};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "handshake", run: |bytes| comes_back(bytes, fuzz::handshake), seeds: greetings },
    Target { name: "frame", run: read_frame, seeds: frames },
    Target {
        name: "raft_message",
        run: read_message,
        seeds: || messages().iter().map(codec::encode).collect(),
    },
    Target { name: "log_entry", run: read_entry, seeds: || vec![codec::encode_entry(&entry())] },
    Target { name: "batch", run: read_batch, seeds: || vec![batch(true).encode(), batch(false).encode()] },
    Target { name: "members", run: read_members, seeds: || vec![members().encode(), change().encode()] },
];

/// Messages of the handshake, written by hand: nobody outside can make one.
fn greetings() -> Vec<Vec<u8>> {
    let nonce = &[7; 32][..];
    let (hello, accepted) = (&[0xA5, 0, 2, 1, 2, 0, 1, 9][..], &[0xA5, 3, 2, 0, 1, 9][..]);
    let heads = [hello, &[0xA5, 1, 2], &[0xA5, 2], accepted, &[0xA5, 4, 0]];
    heads.into_iter().map(|head| [head, nonce].concat()).collect()
}

fn read_frame(bytes: &[u8]) {
    comes_back(bytes, |bytes| {
        let frame = frame::decode(bytes).ok()?;
        assert!(!format!("{frame:?}").is_empty(), "logs show frames");
        // Without its length.
        Some(frame::encode(&frame)[4..].to_vec())
    });
}

fn read_message(bytes: &[u8]) {
    comes_back(bytes, |bytes| Some(codec::encode(&codec::decode(bytes).ok()?)));
}

fn read_entry(bytes: &[u8]) {
    comes_back(bytes, |bytes| Some(codec::encode_entry(&codec::decode_entry(bytes).ok()?)));
}

fn read_batch(bytes: &[u8]) {
    comes_back(bytes, |bytes| Some(Batch::decode(bytes).ok()?.encode()));
}

/// Members, and changes of them.
fn read_members(bytes: &[u8]) {
    comes_back(bytes, |bytes| {
        let members = Members::decode(bytes)?;
        let same = Members::of(members.version, &members.conf_state());
        assert!(!members.can_be() || same == members, "raft knows them as others: {members:?}");
        Some(members.encode())
    });
    comes_back(bytes, |bytes| {
        let change = Change::decode(bytes)?;
        assert_eq!(change.to_raft().changes.len(), change.steps.len());
        Some(change.encode())
    });
}

fn members() -> Members {
    Members {
        version: 4,
        voters: vec![1, 2, 7],
        learners: vec![9],
        voters_outgoing: vec![1, 2, 3],
        learners_next: vec![3],
    }
}

fn change() -> Change {
    Change { version: 4, steps: vec![Step::Vote(7), Step::Learn(3), Step::Leave(300)] }
}

fn envelope() -> Envelope {
    Envelope { key: Some("k-1".into()), payload: vec![0, 1, b'm', 0, 0, 0, 0, 0, 0, 0xf8, 0x3f] }
}

fn batch(is_timed: bool) -> Batch {
    let keys = is_timed.then(KeyClock::default);
    let room = if is_timed { Room::Bounded } else { Room::Unbounded };
    Batch { at_ms: 1_764_000_000_000, keys, room, envelopes: vec![envelope(), envelope()] }
}

pub(crate) fn entry() -> Entry {
    Entry { index: 7, term: 2, data: batch(true).encode().into(), ..Entry::default() }
}

/// One with an entry, and one that announces a snapshot.
fn messages() -> [Message; 2] {
    let mut append =
        Message { from: 1, to: 2, term: 2, index: 6, log_term: 2, commit: 6, ..Message::default() };
    append.set_msg_type(MessageType::MsgAppend);
    append.entries.push(entry());
    let mut snapshot = Snapshot { data: members().encode().into(), ..Snapshot::default() };
    snapshot.mut_metadata().index = 40;
    let mut announced = Message { from: 1, to: 2, term: 2, ..Message::default() };
    announced.set_msg_type(MessageType::MsgSnapshot);
    announced.set_snapshot(snapshot);
    [append, announced]
}

fn frames() -> Vec<Vec<u8>> {
    let read = Request::ReadWithin {
        group: 2,
        query: vec![1, 1, b'm'],
        consistency: Consistency::Stale,
        within_ms: 500,
    };
    let requests = [
        Request::Propose { group: 1, envelopes: vec![envelope()] },
        read,
        Request::Introduce { node: 4, token: 77 },
        Request::Join { command: vec![2, 7] },
    ];
    let responses = [
        Response::Proposed { index: 9, answers: vec![Answer::Applied(vec![0]), Answer::KeyReused] },
        Response::Refused(Refusal::NotLeader { leader: Some(2) }),
        Response::Members { members: members(), settled: true, term: 3, last_index: 12 },
    ];
    let [append, announced] = messages().map(|message| codec::encode(&message));
    let rows = vec![1, 1, b'k', 1, b'v'];
    let mut all = vec![
        Frame::Hello { protocol: 1, cluster: 1, from: 2, to: 1 },
        Frame::Raft { group: 1, message: append },
        Frame::SnapshotChunk {
            group: 1,
            transfer: 8,
            number: 0,
            chunk: Chunk { rows, checksum: 5, last: true },
        },
        Frame::SnapshotEnd { group: 1, transfer: 8, chunks: 1, message: announced },
        Frame::ClockShows { asked_ms: 5, wall_ms: 1_764_000_000_000, agreed_ms: Some(1_764_000_000_001) },
    ];
    all.extend(requests.map(|request| Frame::Request { id: 1, request }));
    all.extend(responses.map(|response| Frame::Response { id: 1, response }));
    all.iter().map(|frame| frame::encode(frame)[4..].to_vec()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn greetings_are_written_as_nodes_write_them() {
        for greeting in greetings() {
            assert_eq!(fuzz::handshake(&greeting), Some(greeting.clone()), "{greeting:?}");
        }
    }
}
