//! Who gets a snapshot, and who still reads the log.
//!
//! A snapshot is over when its receiver answers for its index, not when the last piece was sent: until then
//! raft sends it nothing else, and the log is kept from that index on (see [`super::readers`]). It is given
//! up when the receiver answers other things long after the end and not that, when it is silent for long,
//! when a connection breaks under it, or with the leadership. There is one transfer to a member at a time.

use super::disk_space::Lack;
use super::group::Group;
use super::readers::{self, Cut, Held, Limits};
use super::{Driver, Event, label};
use crate::NodeId;
use crate::frame::Frame;
use crate::options::ReplicaOptions;
use crate::store::SnapshotReader;
use crate::transport::Transport;
use crate::{GroupId, codec};
use raft::eraftpb::Message;
use raft::{Progress, ProgressState, SnapshotStatus, StateRole};
use rt::task::JoinHandle;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::oneshot;

/// Pieces of a snapshot that wait for a connection at a time: enough to keep it busy, and no more than fits
/// between two heartbeats.
const PIECES_UNDER_WAY: usize = 2;
/// Log bytes that make a group compact its log.
const COMPACT_AFTER_BYTES: usize = 4 << 20;
/// Election timeouts after which a receiver that answers has not got a snapshot that was sent.
const ANSWERED: u64 = 4;
/// Election timeouts of silence after which a receiver is given up,
const SILENT: u64 = 10;
/// and after which one is that has got everything: it says nothing while it installs the rows.
const INSTALLS: u64 = 120;

/// Ticks of silence after which a member counts as down.
const DOWN_TICKS: u64 = 30;

/// A snapshot on its way to a member. The task that sends it ends with this.
pub(crate) struct Sending {
    pub(crate) number: u64,
    task: JoinHandle<()>,
    /// Tick of the last sign that it goes on.
    since: u64,
    /// All of it was sent.
    sent: bool,
}

impl Drop for Sending {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// What a leader knows of its group's readers.
#[derive(Default)]
pub(crate) struct Readers {
    /// Tick at which each member was heard last.
    heard: BTreeMap<NodeId, u64>,
    /// What members said last that they have too little of.
    lacks: BTreeMap<NodeId, Lack>,
    sending: BTreeMap<NodeId, Sending>,
    /// The log is longer than it would be without them.
    pub(super) hold: bool,
}

impl Readers {
    /// A member said something, and perhaps what it has too little of.
    pub(super) fn hear(&mut self, from: NodeId, lack: Option<Lack>, tick: u64) {
        self.heard.insert(from, tick);
        self.lacks.extend(lack.map(|lack| (from, lack)));
    }

    /// True if the member said last that its disk has no room.
    pub(super) fn is_full(&self, member: NodeId) -> bool {
        self.lacks.get(&member) == Some(&Lack::Disk)
    }

    /// True if the member said last that it has no memory for more data, and that not long before `tick`: the others
    /// do not wait for one that is down.
    pub(super) fn lacks_memory(&self, member: NodeId, tick: u64) -> bool {
        self.lacks.get(&member) == Some(&Lack::Memory) && self.silence(member, tick) <= DOWN_TICKS
    }

    /// Leadership began or ended at `tick`: nobody has been silent yet.
    pub(super) fn begin(&mut self, members: impl Iterator<Item = NodeId>, tick: u64) {
        self.sending.clear();
        self.lacks.clear();
        self.heard = members.map(|member| (member, tick)).collect();
    }

    fn silence(&self, member: NodeId, tick: u64) -> u64 {
        self.heard.get(&member).map_or(u64::MAX, |heard| tick.saturating_sub(*heard))
    }
}

/// The first entries that members still need who live, or are sent a snapshot.
fn needs(options: &ReplicaOptions, group: &Group) -> Vec<u64> {
    let raft = &group.raw.raft;
    if raft.state != StateRole::Leader {
        return Vec::new();
    }
    let last = raft.raft_log.last_index();
    let others = raft.prs().iter().filter(|(member, _)| **member != raft.id);
    let next = others.filter_map(|(member, progress)| {
        let alive = group.readers.silence(*member, group.ticks) <= options.keep_for_readers_ticks;
        let has = match progress.state {
            ProgressState::Snapshot => progress.matched.max(progress.pending_snapshot),
            _ => progress.matched,
        };
        (has < last && (alive || group.readers.sending.contains_key(member))).then_some(has + 1)
    });
    next.collect()
}

/// True if a group's log is one to be cut, which only a transaction does.
pub(super) fn is_long(options: &ReplicaOptions, group: &Group) -> bool {
    let log = group.raw.store();
    log.len() >= options.compact_after_entries || log.size_bytes() >= COMPACT_AFTER_BYTES
}

/// How far a group's log may be cut, when this many groups of the node keep theirs for readers.
pub(super) fn cut(options: &ReplicaOptions, group: &Group, holding: usize) -> Cut {
    let log = group.raw.store();
    let held = Held {
        first: log.first(),
        entries: log.len(),
        bytes: log.size_bytes(),
        durable: log.durable_applied.index,
    };
    let early = rt::buggify!("driver: a log is cut right now");
    let limits = Limits {
        after_entries: if early { 0 } else { options.compact_after_entries },
        after_bytes: COMPACT_AFTER_BYTES,
        trailing: options.trailing_entries,
        keep_entries: options.keep_for_readers_entries,
        // Of the whole node: a log lies in memory.
        keep_bytes: options.keep_for_readers_bytes / holding.max(1),
    };
    let cut = readers::cut(&limits, &held, needs(options, group));
    rt::sometimes!(cut.kept, "driver: a log was kept for a member that reads it");
    rt::sometimes!(cut.given_up, "driver: a member that reads the log was given up");
    cut
}

/// Looks at a leader's transfers: those that are over go, those that have failed are told to raft.
pub(super) fn look_after(group: &mut Group, election_ticks: u64) {
    let raft = &group.raw.raft;
    if raft.state != StateRole::Leader {
        group.readers.sending.clear();
        return;
    }
    let (tick, readers) = (group.ticks, &mut group.readers);
    let waits = |progress: &Progress| progress.state == ProgressState::Snapshot;
    readers.sending.retain(|member, _| raft.prs().get(*member).is_some_and(waits));
    let failed = raft.prs().iter().filter(|(member, progress)| {
        // Without a task nothing is sent: the message was dropped, or could not be sent.
        let lost = readers.sending.get(member).is_none_or(|sending| {
            let heard = readers.heard.get(member).copied().unwrap_or(0);
            let ignored = sending.sent && heard >= sending.since + ANSWERED * election_ticks;
            let patience = if sending.sent { INSTALLS } else { SILENT };
            ignored || tick >= heard.max(sending.since) + patience * election_ticks
        });
        waits(progress) && lost
    });
    let failed: Vec<NodeId> = failed.map(|(member, _)| *member).collect();
    for member in failed {
        rt::reachable!("driver: a snapshot was given up, for it did not arrive");
        group.readers.sending.remove(&member);
        group.raw.report_snapshot(member, SnapshotStatus::Failure);
    }
}

impl Driver {
    /// Starts a task that sends a snapshot in pieces, then the message that announces it.
    pub(super) fn start_sending(&mut self, id: GroupId, reader: SnapshotReader, message: Message) {
        let (transport, sender) = (self.transport.clone(), self.sender.clone());
        let (number, peer) = (rt::random::u64(), message.to);
        let Some(group) = self.groups.get_mut(&id) else { return };
        *self.snapshots.entry(id).or_default() += 1;
        let task = rt::task::spawn(async move {
            let sent = stream(&transport, id, number, reader, message).await;
            if let Some(sender) = sender.upgrade() {
                // The driver is gone: nobody waits for the news.
                let _ = sender.send(Event::SnapshotSent { group: id, peer, transfer: number, sent }).await;
            }
        });
        // In place of an older one, which ends.
        let sending = Sending { number, task, since: group.ticks, sent: false };
        group.readers.sending.insert(peer, sending);
    }

    /// A transfer's task has ended.
    pub(super) fn sent(&mut self, id: GroupId, peer: NodeId, transfer: u64, sent: bool) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        let tick = group.ticks;
        let Some(sending) = group.readers.sending.get_mut(&peer) else { return };
        if sending.number != transfer {
            return;
        }
        if sent {
            (sending.sent, sending.since) = (true, tick);
        } else {
            group.readers.sending.remove(&peer);
            group.raw.report_snapshot(peer, SnapshotStatus::Failure);
        }
    }
}

/// Sends all pieces and the end; true when everything has gone into the connection. A few pieces wait for it
/// at a time, so that what else goes to that member goes between them.
async fn stream(
    transport: &Arc<Transport>,
    group: GroupId,
    transfer: u64,
    mut reader: SnapshotReader,
    mut message: Message,
) -> bool {
    let peer = message.to;
    let mut under_way: VecDeque<oneshot::Receiver<()>> = VecDeque::new();
    // In some simulations: the first piece, with which one begins that is given up.
    let mut again = None;
    for number in 0.. {
        let (back, read) = rt::task::blocking(move || {
            let read = reader.next_chunk().and_then(|chunk| Ok((chunk, reader.position()?)));
            (reader, read)
        })
        .await;
        reader = back;
        if rt::buggify!("driver: a snapshot is given up while it is sent") {
            return false;
        }
        let (chunk, position) = match read {
            Ok(read) => read,
            Err(error) => {
                tracing::error!(group, %error, "cannot read the snapshot");
                return false;
            }
        };
        if number == 0 && rt::buggify!("driver: another snapshot begins right behind the last one", 0.5) {
            again = Some(chunk.clone());
        }
        let last = chunk.last;
        let mut frames = vec![Frame::SnapshotChunk { group, transfer, number, chunk }];
        if last {
            label::put(&mut message, position);
            let message = codec::encode(&message);
            frames.push(Frame::SnapshotEnd { group, transfer, chunks: number + 1, message });
            let transfer = transfer.wrapping_add(1);
            frames.extend(again.take().map(|chunk| Frame::SnapshotChunk {
                group,
                transfer,
                number: 0,
                chunk,
            }));
        }
        for frame in &frames {
            match transport.send_tracked(peer, frame).await {
                Some(gone) => under_way.push_back(gone),
                None => return false,
            }
        }
        let most = if last { 0 } else { PIECES_UNDER_WAY - 1 };
        while under_way.len() > most
            && let Some(gone) = under_way.pop_front()
        {
            if gone.await.is_err() {
                return false;
            }
        }
        if last {
            return true;
        }
    }
    false
}
