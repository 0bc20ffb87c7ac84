//! What goes over a connection between nodes: length-prefixed postcard frames.
//!
//! A connection begins with a handshake ([`crate::trust`]), after which frames go sealed. Raft messages,
//! requests and snapshot chunks go the dialling side's way; answers come back. Both sides send
//! [`Frame::Alive`] when they have nothing else to say. What a frame holds is never shown in a log: frames
//! and answers print their sizes.

use crate::chunk::Chunk;
use crate::codec::append_to;
use crate::envelope::{Answer, Envelope};
use crate::members::{Members, Target};
use crate::trust::Incarnation;
use crate::{GroupId, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;

/// Nodes of this format (see [`crate::format::FORMAT`]) know [`Request::ReadWithin`].
pub const READS_WITHIN: u32 = 5;

/// Frames beyond this are refused and the connection closed.
pub const MAX_FRAME_BYTES: usize = 32 << 20;

/// Frames of guests beyond this are refused.
pub const MAX_GUEST_FRAME_BYTES: usize = 64 << 10;

/// One frame.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Serialize, Deserialize)]
pub enum Frame {
    /// Who calls whom: how protocol 1 began a connection.
    Hello {
        /// Always 1.
        protocol: u32,
        cluster: u64,
        from: NodeId,
        /// Whom it believes to have called.
        to: NodeId,
    },
    /// A raft message, see [`crate::codec`].
    Raft {
        group: GroupId,
        #[serde(with = "serde_bytes")]
        message: Vec<u8>,
    },
    /// Asks for something.
    Request {
        /// Number of the request on this connection's caller.
        id: u64,
        request: Request,
    },
    /// Answers a request.
    Response { id: u64, response: Response },
    /// A piece of a snapshot.
    SnapshotChunk {
        group: GroupId,
        transfer: u64,
        /// Counts from 0.
        number: u64,
        chunk: Chunk,
    },
    /// All pieces were sent; the raft message that announces the snapshot.
    SnapshotEnd {
        group: GroupId,
        transfer: u64,
        chunks: u64,
        #[serde(with = "serde_bytes")]
        message: Vec<u8>,
    },
    /// The sender leads a group, so that requests find it at once.
    Leads { group: GroupId, term: u64 },
    /// The connection lives.
    Alive,
    /// What does your wall clock show? Sent only when all members are known to speak format 5.
    ClockAsked {
        /// When, on the asker's monotonic clock.
        asked_ms: u64,
    },
    /// What it shows.
    ClockShows {
        asked_ms: u64,
        /// Milliseconds since the Unix epoch.
        wall_ms: u64,
        /// The cluster's time, if the one that was asked knows it.
        agreed_ms: Option<u64>,
    },
}

/// What a node asks another.
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Put commands into a group's log.
    Propose { group: GroupId, envelopes: Vec<Envelope> },
    /// Ask a group's state machine.
    Read {
        group: GroupId,
        /// The query, in its app's encoding.
        #[serde(with = "serde_bytes")]
        query: Vec<u8>,
        /// What the answer must have seen.
        consistency: Consistency,
    },
    /// Asks a group's leader to work towards these members, and how far it is. Asked again, it goes on.
    Reconfigure(Target),
    /// Asks a group's leader who belongs to it.
    Members { group: GroupId },
    /// Asks a node, whoever it is, what it knows of the cluster; and may claim an id, see
    /// [`crate::bootstrap`].
    Introduce {
        /// The id that the caller claims; 0 to ask only.
        node: NodeId,
        /// Names the data folder that claims it.
        token: u64,
    },
    /// Asks the leader of group 0 to take a node in. The only command that a guest may bring. (Since protocol
    /// 2; before, it was put into the log like any other.)
    Join {
        /// What the newcomer says of itself, in the encoding of that group's app.
        #[serde(with = "serde_bytes")]
        command: Vec<u8>,
    },
    /// Asks whose data the process there lives on. (Since protocol 2.)
    Who,
    /// As [`Request::Read`], with a time limit, by an asker that knows all refusals. Only for nodes of
    /// [`READS_WITHIN`].
    ReadWithin {
        group: GroupId,
        /// The query, in its app's encoding.
        #[serde(with = "serde_bytes")]
        query: Vec<u8>,
        /// What the answer must have seen.
        consistency: Consistency,
        /// Nobody waits for the answer after this many milliseconds.
        within_ms: u64,
    },
}

impl Request {
    /// The group it is for, if it is for one.
    pub fn group(&self) -> Option<GroupId> {
        match self {
            Request::Join { .. } => Some(0),
            Request::Propose { group, .. }
            | Request::Read { group, .. }
            | Request::ReadWithin { group, .. }
            | Request::Members { group }
            | Request::Reconfigure(Target { group, .. }) => Some(*group),
            Request::Introduce { .. } | Request::Who => None,
        }
    }
}

/// What the answer to a read must have seen. Clients of the API name it in lower case; between nodes it has no name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Consistency {
    /// Every write acknowledged before the read began.
    #[default]
    Linearizable,
    /// Whatever the asked replica has applied.
    Stale,
}

/// The answer to a [`Request`].
#[allow(missing_docs, reason = "the names say it")]
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    /// One answer per command, and the index of their entry.
    Proposed {
        index: u64,
        /// In the order of the commands.
        answers: Vec<Answer>,
    },
    /// The state machine's answer.
    Read {
        /// Index the state had applied.
        applied: u64,
        #[serde(with = "serde_bytes")]
        answer: Vec<u8>,
    },
    /// Not done.
    Refused(Refusal),
    /// Who belongs to a group, as its leader has applied it.
    Members {
        members: Members,
        /// Nothing is under way, and they are what was asked for.
        settled: bool,
        term: u64,
        /// The last index of its log.
        last_index: u64,
    },
    /// The answer to an introduction.
    Introduced(Introduction),
    /// Whose data the process lives on. (Since protocol 2.)
    Holder(Holder),
}

/// Whose data a process lives on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holder {
    /// The id that it shows.
    pub node: NodeId,
    /// Its data folder belongs to that id; it does not only claim it.
    pub holds: bool,
    /// Which of the starts on that folder it is.
    pub incarnation: Incarnation,
}

/// What a node says to one that introduces itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Introduction {
    /// The newest format that the node speaks, see [`crate::format::FORMAT`].
    pub format: u32,
    /// The claimed id belongs to another data folder, or has never been given out: never use it.
    pub taken: bool,
    /// Version of what the node knows of the cluster's members, 0 for nothing.
    pub version: u64,
    /// Peer addresses of the cluster's nodes; empty as long as no cluster is known.
    pub nodes: Vec<(NodeId, String)>,
}

/// Why a request was not done, or perhaps not done.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Refusal {
    /// This replica does not lead. Nothing was done.
    NotLeader {
        /// Who does, if known.
        leader: Option<NodeId>,
    },
    /// No replica of the group here. Nothing was done.
    NoReplica,
    /// Too much to do. Nothing was done.
    Busy,
    /// The entry lost its place in the log to another leader's. Nothing was done, nor will be.
    Overwritten,
    /// It is in the log, but what became of it this replica cannot tell.
    Unknown,
    /// Another change of members is under way, or a newer one was asked for. Nothing was done.
    ChangeUnderWay,
    /// Fewer than a majority of the asked voters answer. Nothing was done yet.
    NoQuorum,
    /// No voters, or a node twice. Nothing was done, nor will be.
    Nonsense,
    /// A majority's disks have no room for more. Nothing was done.
    NoRoom,
    /// Too many queries wait already. Answers a [`Request::ReadWithin`] only.
    Overloaded,
}

/// The bytes of a frame, with its length before it.
pub fn encode(frame: &Frame) -> Vec<u8> {
    // Frequent frames are not copied again as they grow; 8 bytes are for what stands around a command, or a reply.
    let content = match frame {
        Frame::Raft { message, .. } => message.len(),
        Frame::Request { request: Request::Propose { envelopes, .. }, .. } => {
            let room = |envelope: &Envelope| {
                envelope.payload.len() + envelope.key.as_ref().map_or(0, String::len) + 8
            };
            envelopes.iter().map(room).sum::<usize>()
        }
        Frame::Request { request: Request::ReadWithin { query, .. }, .. } => query.len(),
        Frame::Response { response: Response::Proposed { answers, .. }, .. } => 8 * answers.len(),
        Frame::Response { response: Response::Read { answer, .. }, .. } => answer.len(),
        _ => 0,
    };
    let mut bytes = Vec::with_capacity(content + 64);
    bytes.extend([0; 4]);
    let mut bytes = append_to(bytes, frame);
    let length = u32::try_from(bytes.len().saturating_sub(4)).unwrap_or(u32::MAX);
    if let Some(prefix) = bytes.first_chunk_mut::<4>() {
        *prefix = length.to_le_bytes();
    }
    bytes
}

/// The frame in bytes without their length.
///
/// # Errors
/// If there is none.
pub fn decode(bytes: &[u8]) -> Result<Frame, postcard::Error> {
    rt::task::work(bytes.len() as u64);
    postcard::from_bytes(bytes)
}

impl fmt::Debug for Frame {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Frame({} bytes)", encode(self).len())
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Request(group {:?})", self.group())
    }
}

impl fmt::Debug for Response {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Response::Proposed { index, answers } => {
                write!(f, "Proposed(index {index}, {} answers)", answers.len())
            }
            Response::Read { applied, answer } => {
                write!(f, "Read(applied {applied}, {} bytes)", answer.len())
            }
            Response::Refused(refusal) => write!(f, "Refused({refusal:?})"),
            Response::Members { members, settled, term, last_index } => {
                write!(f, "Members({members:?}, settled {settled}, term {term}, last index {last_index})")
            }
            Response::Introduced(introduction) => write!(f, "Introduced({introduction:?})"),
            Response::Holder(holder) => write!(f, "{holder:?}"),
        }
    }
}
