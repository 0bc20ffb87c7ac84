//! What comes in: ticks, messages and requests, turned into steps of raft.

use super::disk_space::{self, Standing};
use super::election::{fix_timeout, give_up_leader, leader_is_gone, stand_if_it_is_time};
use super::group::{Group, Incoming, Proposed};
use super::stamp::Stamp;
use super::{Driver, DriverError, Event, Joining, bounds, change, label, memory, transfer};
use crate::clock::log_time::LogTime;
use crate::envelope::{Batch, Envelope};
use crate::frame::{Frame, MAX_FRAME_BYTES, Refusal, Request, Response};
use crate::options::ANNOUNCE_TICKS;
use crate::transport::ReplyTo;
use crate::{GroupId, NodeId};
use raft::StateRole;
use raft::eraftpb::Message;
use raft::eraftpb::MessageType::{MsgRequestPreVote, MsgRequestVote, MsgTimeoutNow};
use rt::time::Instant;
use std::time::Duration;

/// Ticks between times at which a leader begins to look whether it could hand over to the group's home.
const HOME_CHECK_TICKS: u64 = 20;
/// Ticks a stopping node waits for its leaderships to be taken over.
const STOP_TICKS: u32 = 10;
/// Bytes of commands in one round of a group, and so in one entry, that take no more with them: an entry must
/// fit a frame.
const MAX_ARRIVED_BYTES: usize = 8 << 20;
/// Bytes of commands in an entry at most, so that it fits a frame with what goes around it.
const MAX_ENTRY_BYTES: usize = MAX_FRAME_BYTES - (1 << 20);
/// Entries proposed and not yet applied in a group at most.
const MAX_PROPOSED: usize = 1024;
/// Reads gather while the question for an index before theirs is under way, for each costs two messages for every
/// member. Behind a slow disk they ask after this time; if nothing else comes meanwhile, at the next tick.
const QUESTION_PATIENCE: Duration = Duration::from_millis(2);

impl Driver {
    pub(super) async fn take(&mut self, event: Event) -> Result<(), DriverError> {
        match event {
            Event::Raft { from, group, message, room: _ } => self.step(from, group, message),
            Event::Leads { node, group, term } => self.routes.leads(group, node, term),
            Event::Unreachable { peer, refused } => {
                if refused {
                    self.gone.insert(peer);
                }
                for group in self.groups.values_mut() {
                    if group.raw.raft.state == StateRole::Leader {
                        group.raw.report_unreachable(peer);
                    }
                }
            }
            Event::SnapshotChunk { from, group, transfer, number, chunk, room } => {
                if self.chunk(from, group, transfer, number, chunk) {
                    self.staged_room.extend(room);
                }
            }
            Event::SnapshotEnd { from, group, transfer, chunks, message } => {
                self.snapshot_end(from, group, transfer, chunks, message);
            }
            Event::SnapshotSent { group, peer, transfer, sent } => self.sent(group, peer, transfer, sent),
            Event::CreateGroup { spec } => self.create(spec).await?,
            Event::RemoveGroup { group, term, last_index } => self.remove(group, term, last_index).await?,
            Event::Home { group, home } => {
                if let Some(group) = self.groups.get_mut(&group)
                    && std::mem::replace(&mut group.home, home) != home
                    && self.stopping.is_none()
                {
                    group.look_home = !hand_over_to_home(group, self.options.node);
                    fix_timeout(&self.options, group);
                }
            }
            Event::Request { request: Request::Introduce { node, token }, reply } => {
                self.introduce(node, token, reply).await?;
            }
            Event::Request { request, reply } => self.request(request, reply),
            // Nobody waits any more: the answer has no taker.
            Event::Status { reply } => drop(reply.send(self.status())),
            Event::Stop => self.begin_stop(),
        }
        Ok(())
    }

    fn step(&mut self, from: NodeId, group: GroupId, message: Message) {
        if !self.disk_space.has_for(&message) {
            rt::reachable!("driver: entries were not taken, for the disk has no room");
            return;
        }
        let Some(group) = self.groups.get_mut(&group) else { return };
        // A snapshot's description alone is useless: its rows come beside it.
        let announces_snapshot = message.get_msg_type() == raft::eraftpb::MessageType::MsgSnapshot;
        if message.from != from || message.to != self.options.node || announces_snapshot {
            return;
        }
        if is_a_lie(&message, group) {
            return;
        }
        // A replica that was deleted and begins anew would forget what it has told others.
        let asks_for_vote =
            matches!(message.get_msg_type(), MsgRequestVote | MsgRequestPreVote | MsgTimeoutNow);
        if asks_for_vote && !group.keeps_promise() {
            return;
        }
        self.gone.remove(&from);
        group.readers.hear(from, disk_space::said(&message), group.ticks);
        if asks_for_vote && leader_is_gone(group, &self.gone) {
            give_up_leader(group, self.options.node, &self.gone);
        }
        if let Err(error) = group.raw.step(message) {
            tracing::debug!(group = group.id, %error, "message dropped");
        }
        fix_timeout(&self.options, group);
    }

    pub(super) fn tick(&mut self) {
        let retry_reads_after = self.options.tick * self.options.election_ticks as u32 / 2;
        for group in self.groups.values_mut() {
            group.ticks += 1;
            if leader_is_gone(group, &self.gone) {
                give_up_leader(group, self.options.node, &self.gone);
            }
            if group.keeps_promise() {
                group.raw.tick();
            }
            change::advance(group, self.options.node);
            transfer::look_after(group, self.options.election_ticks as u64);
            stand_if_it_is_time(group);
            ask_again(group, retry_reads_after);
            if group.raw.raft.leader_id != raft::INVALID_ID {
                group.time.was_led_for(self.options.tick);
            }
            if rt::buggify!("driver: leadership is handed over at an odd moment", 0.002) {
                hand_over(group, self.options.node);
            }
            // Who answers is forgotten every election timeout: one look at a bad moment must not decide.
            if self.stopping.is_some() && group.raw.raft.lead_transferee.is_none() {
                hand_over(group, self.options.node);
            } else if self.disk_space.standing(group) == Standing::HandOver {
                hand_over_for_room(group, self.options.node);
            } else if self.stopping.is_none() {
                group.look_home |= group.ticks % HOME_CHECK_TICKS == 0;
                group.look_home = group.look_home && !hand_over_to_home(group, self.options.node);
            }
            fix_timeout(&self.options, group);
        }
        self.announce();
        self.count_data();
        if let Some(left) = &mut self.stopping {
            *left = left.saturating_sub(1);
        }
    }

    /// Says again what leaders say when they are elected: not everybody may have heard it.
    fn announce(&self) {
        for group in self.groups.values() {
            if group.raw.raft.state == StateRole::Leader && group.ticks.is_multiple_of(ANNOUNCE_TICKS.into())
            {
                let term = group.raw.raft.term;
                self.transport.broadcast(&Frame::Leads { group: group.id, term });
            }
        }
    }

    fn request(&mut self, request: Request, reply: ReplyTo) {
        let Some((request, reply)) = self.take_read(request, reply) else { return };
        let group = request.group().and_then(|group| self.groups.get_mut(&group));
        let Some(group) = group else {
            return reply.send(Response::Refused(Refusal::NoReplica));
        };
        let leads = group.raw.raft.state == StateRole::Leader;
        match request {
            _ if !leads || self.stopping.is_some() => reply.send(group.not_leader()),
            Request::Propose { .. } if self.disk_space.standing(group) == Standing::NoRoom => {
                rt::reachable!("driver: a proposal was refused, for the disks have no room");
                reply.send(Response::Refused(Refusal::NoRoom));
            }
            Request::Propose { .. } if self.disk_space.standing(group) == Standing::HandOver => {
                reply.send(Response::Refused(Refusal::NotLeader { leader: None }));
            }
            Request::Propose { envelopes, .. } if bytes_of(&envelopes) > MAX_ENTRY_BYTES => {
                reply.send(Response::Refused(Refusal::Nonsense));
            }
            Request::Propose { envelopes, .. }
                if bytes_of(&group.arrived) + bytes_of(&envelopes) > MAX_ENTRY_BYTES =>
            {
                reply.send(Response::Refused(Refusal::Busy));
            }
            Request::Propose { .. }
                if group.proposed.len() >= MAX_PROPOSED
                    || bytes_of(&group.arrived) >= MAX_ARRIVED_BYTES
                    || rt::buggify!("driver: a proposal is refused as too much", 0.01) =>
            {
                rt::reachable!("driver: a proposal was refused as too much");
                reply.send(Response::Refused(Refusal::Busy));
            }
            Request::Propose { envelopes, .. } => {
                group.arrived_waiting.push((reply, envelopes.len()));
                group.arrived.extend(envelopes);
            }
            Request::Members { .. } => reply.send(change::members(group)),
            Request::Reconfigure(target) => {
                let answer = change::ask(group, target, self.options.node);
                fix_timeout(&self.options, group);
                reply.send(answer);
            }
            Request::Join { command } => {
                if let Err(error) = self.joins.try_send(Joining { command, reply }) {
                    error.into_inner().reply.send(Response::Refused(Refusal::Busy));
                }
            }
            // Introductions, questions who lives here, and reads do not come here.
            _ => reply.send(Response::Refused(Refusal::Nonsense)),
        }
    }

    /// Everything that arrived for a group in this round becomes one entry.
    pub(super) fn propose_arrived(&mut self) {
        for group in self.groups.values_mut().filter(|group| !group.arrived_waiting.is_empty()) {
            let stamp = Stamp::now(group, &self.clock, &self.options);
            if stamp == Stamp::Wait {
                continue;
            }
            let waiting = std::mem::take(&mut group.arrived_waiting);
            let envelopes = std::mem::take(&mut group.arrived);
            let Stamp::At { at_ms, mut keys } = stamp else {
                waiting.into_iter().for_each(|(reply, _)| reply.send(Response::Refused(Refusal::Busy)));
                continue;
            };
            let speaks = |format| self.routes.everybody_speaks(format);
            let room = memory::room(group, speaks, self.memory.is_full, &mut keys);
            let batch = Batch { at_ms, keys, room, envelopes };
            // Not even tried when leadership went in this same round: raft would forward it in silence.
            let refusal = if group.raw.raft.state != StateRole::Leader {
                Some(group.not_leader())
            } else {
                match group.raw.propose(Vec::new(), batch.encode_for(speaks)) {
                    Ok(()) => None,
                    // Leadership is being handed over: in a moment another one takes it.
                    Err(_) if group.raw.raft.lead_transferee.is_some() => {
                        Some(Response::Refused(Refusal::NotLeader { leader: None }))
                    }
                    // The limit of uncommitted bytes.
                    Err(_) => Some(Response::Refused(Refusal::Busy)),
                }
            };
            match refusal {
                Some(refusal) => waiting.into_iter().for_each(|(reply, _)| reply.send(refusal.clone())),
                None => {
                    let index = group.raw.raft.raft_log.last_index();
                    let term = group.raw.raft.term;
                    let since = Instant::now();
                    let before = group.proposed.insert(index, Proposed { since, term, waiting });
                    // What stood there once is gone from this log, and may come back from another one.
                    before.into_iter().for_each(|before| before.refuse(Refusal::Unknown));
                }
            }
        }
    }

    /// One question for an index answers all reads that wait in a group.
    pub(super) fn ask_for_read_indexes(&mut self) {
        for group in self.groups.values_mut().filter(|group| !group.reads.new.is_empty()) {
            // Before the first commit of its term a leader does not know what is committed; raft-rs
            // would drop the question in silence.
            if group.raw.raft.state != StateRole::Leader || !group.raw.raft.commit_to_current_term() {
                rt::reachable!("driver: a read waited for the first commit of its leader's term");
                continue;
            }
            if group.reads.is_asked_within(QUESTION_PATIENCE) {
                continue;
            }
            self.read_number += 1;
            let reads = std::mem::take(&mut group.reads.new);
            group.reads.asked.insert(self.read_number, (reads, Instant::now()));
            group.raw.read_index(self.read_number.to_le_bytes().to_vec());
        }
    }

    /// Takes a piece of a snapshot, to be written with the next transaction. False if it is not wanted.
    fn chunk(
        &mut self,
        from: NodeId,
        id: GroupId,
        transfer: u64,
        number: u64,
        chunk: crate::store::Chunk,
    ) -> bool {
        let fits = self.disk_space.takes(chunk.rows.len());
        let Some(group) = self.groups.get_mut(&id) else { return false };
        if group.raw.raft.raft_log.unstable.snapshot.is_some() {
            // The rows of a whole snapshot wait to be installed: another one's must not take their place
            // under its index.
            return false;
        }
        if number == 0 {
            group.incoming = Some(Incoming { from, transfer, next: 0, complete: false });
        }
        let Some(incoming) = &mut group.incoming else { return false };
        let expected = (incoming.from, incoming.transfer, incoming.next) == (from, transfer, number);
        let rows = if chunk.is_intact() { crate::store::decode_rows(&chunk.rows).ok() } else { None };
        if !expected
            || !fits
            || incoming.complete
            || rows.is_none()
            || rt::buggify!("driver: a chunk of a snapshot is refused")
        {
            rt::reachable!("driver: a chunk of a snapshot was refused");
            group.incoming = None;
            return false;
        }
        incoming.next += 1;
        incoming.complete = chunk.last;
        let time = rows.iter().flatten().find(|(key, _)| *key == LogTime::ROW);
        self.rows_need = self.rows_need.max(time.map(|(_, row)| LogTime::needs(row)));
        self.disk_space.take(chunk.rows.len());
        rt::reachable!("driver: a piece of a snapshot arrived");
        self.staged.push((id, number, chunk.rows));
        true
    }

    fn snapshot_end(&mut self, from: NodeId, id: GroupId, transfer: u64, chunks: u64, message: Message) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        let whole = group.incoming.as_ref().is_some_and(|incoming| {
            incoming.complete && (incoming.from, incoming.transfer, incoming.next) == (from, transfer, chunks)
        });
        if !whole || message.from != from || message.to != self.options.node {
            rt::reachable!("driver: a snapshot came to its end with pieces missing");
            return;
        }
        if is_a_lie(&message, group) {
            group.incoming = None;
            return;
        }
        if !label::fits(&message) {
            tracing::error!(group = id, from, "a snapshot was refused: its rows belong to another index");
            group.incoming = None;
            return;
        }
        if let Err(error) = group.raw.step(message) {
            tracing::debug!(group = group.id, %error, "snapshot dropped");
        }
        fix_timeout(&self.options, group);
    }

    fn begin_stop(&mut self) {
        self.stopping = Some(STOP_TICKS);
        for group in self.groups.values_mut() {
            hand_over(group, self.options.node);
            fix_timeout(&self.options, group);
        }
    }

    /// True when a stopping node leads nothing any more and has heard what became of all that it was told, or has
    /// waited long enough.
    pub(super) fn stopped(&self) -> bool {
        let leads = |group: &Group| group.raw.raft.state == StateRole::Leader;
        let alone = |group: &Group| group.members().voters.len() == 1;
        match self.stopping {
            None => false,
            Some(0) => true,
            Some(_) => {
                !self.groups.values().any(|group| leads(group) && !alone(group) || !group.proposed.is_empty())
            }
        }
    }
}

/// True, and said, if no honest peer can have sent `message`.
fn is_a_lie(message: &Message, group: &Group) -> bool {
    let Some(reason) = bounds::lie(message, &group.raw.raft) else { return false };
    rt::reachable!("liar: a message was dropped that no honest peer sends");
    let kind = message.get_msg_type();
    tracing::warn!(group = group.id, from = message.from, ?kind, reason, "dropped a message that cannot be");
    true
}

/// What commands take in an entry, at most.
fn bytes_of(envelopes: &[Envelope]) -> usize {
    let size =
        |envelope: &Envelope| envelope.payload.len() + envelope.key.as_ref().map_or(0, String::len) + 16;
    envelopes.iter().map(size).sum()
}

/// raft drops questions for an index in silence now and then; they are asked again under a new number.
fn ask_again(group: &mut Group, after: Duration) {
    let late: Vec<u64> = group
        .reads
        .asked
        .iter()
        .filter(|(_, (_, since))| {
            since.elapsed() >= after || rt::buggify!("driver: a read index is asked for again too early")
        })
        .map(|(number, _)| *number)
        .collect();
    for number in late {
        rt::reachable!("driver: a read index was asked for again");
        if let Some((reads, _)) = group.reads.asked.remove(&number) {
            group.reads.new.extend(reads);
        }
    }
}

/// Hands a leadership over to whoever is closest to taking it.
fn hand_over(group: &mut Group, node: NodeId) {
    if group.raw.raft.state == StateRole::Leader
        && let Some(heir) = heir(group, node)
    {
        group.raw.transfer_leader(heir);
    }
}

/// Hands a leadership over to a voter whose disk has room; none is asked twice at a time.
fn hand_over_for_room(group: &mut Group, node: NodeId) {
    let heir = heir(group, node).filter(|heir| !group.readers.is_full(*heir));
    if let Some(heir) = heir.filter(|_| group.raw.raft.lead_transferee.is_none()) {
        rt::reachable!("driver: leadership was handed over to a member whose disk has room");
        group.raw.transfer_leader(heir);
    }
}

/// The voter that has most of the log; one whose disk is full only if there is no other.
pub(super) fn heir(group: &Group, node: NodeId) -> Option<NodeId> {
    let progress = group.raw.raft.prs();
    let voters = group.members().voters.iter().filter(|voter| **voter != node);
    let known = voters.filter_map(|voter| Some((progress.get(*voter)?, *voter)));
    let has_room = |voter: &NodeId| !group.readers.is_full(*voter);
    known
        .filter(|(p, _)| p.recent_active)
        .max_by_key(|(p, voter)| (has_room(voter), p.matched, *voter))
        .map(|(_, voter)| voter)
}

/// Leaders stay where placement wants them, so that the load does. False if that would be right and the home is
/// not ready for it: then it is worth another look soon.
fn hand_over_to_home(group: &mut Group, node: NodeId) -> bool {
    let home = group.home;
    let raft = &group.raw.raft;
    if raft.state != StateRole::Leader || home == node || raft.lead_transferee.is_some() {
        return true;
    }
    // A change of members under way needs its leader.
    if group.target.is_some() || group.members().is_joint() || !group.members().voters.contains(&home) {
        return true;
    }
    if group.readers.is_full(home) {
        return true;
    }
    let ready = raft.prs().get(home).is_some_and(|p| p.recent_active && p.matched >= raft.raft_log.committed);
    if ready {
        rt::reachable!("driver: leadership was handed over to the group's home");
        group.raw.transfer_leader(home);
    }
    ready
}
