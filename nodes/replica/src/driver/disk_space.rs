//! Room on the disk: writes are refused before there is none.
//!
//! Below the first mark a node takes no new writes: its leaderships go to members with room, and where no
//! majority has any, writes are refused with a word for it. What is under way already, elections, hard states
//! and compaction have what lies below the mark. Below the second one a node takes no entries and no pieces
//! of snapshots that others send it either: it does not acknowledge what it cannot store. There is a reserve
//! besides, a file that is given up when the disk is full all the same (see [`crate::store::reserve`]). When
//! there is room again, and the reserve is back, writes are taken as before; nobody has to do anything.
//!
//! Members tell their leaders in a field of raft's messages that nothing else uses in answers; also that they have no
//! memory left ([`super::memory`]).

use super::Driver;
use super::group::Group;
use crate::NodeId;
use crate::options::ReplicaOptions;
use crate::status::{MemoryStatus, RoomStatus};
use crate::store::reserve;
use raft::StateRole;
use raft::eraftpb::{Message, MessageType};
use std::io;

/// Ticks between two looks at a disk that nothing is written to.
const LOOK_TICKS: u64 = 5;
/// In the field `priority` of an answer: no room here,
const FULL: i64 = -1;
/// or room on the disk, and none in memory.
const NO_MEMORY: i64 = -2;
/// What a byte of an entry or a piece may need on the disk: in the log, in the rows, and in pages around it.
const SPREAD: u64 = 4;

/// What is known of the room on the disk.
#[derive(Debug, Default)]
pub(crate) struct DiskSpace {
    status: RoomStatus,
    /// Taken since it was looked at last.
    taken: u64,
    /// The reserve lies on the disk.
    reserved: bool,
}

/// What a member has too little of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lack {
    Nothing,
    Disk,
    /// For more data.
    Memory,
}

/// What a leader does with a proposal, as far as room goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    /// There is room.
    Enough,
    /// Here is none, and a member has some.
    HandOver,
    /// No majority has any.
    NoRoom,
}

impl DiskSpace {
    pub(super) fn status(&self) -> RoomStatus {
        self.status
    }

    fn left(&self) -> u64 {
        self.status.free_bytes.map_or(u64::MAX, |free| free.saturating_sub(self.taken))
    }

    /// True if `bytes` from a leader can be stored.
    pub(super) fn takes(&self, bytes: usize) -> bool {
        self.left() >= self.status.mark_bytes / 4 + bytes as u64 * SPREAD
    }

    /// Counts them as stored.
    pub(super) fn take(&mut self, bytes: usize) {
        self.taken += bytes as u64 * SPREAD;
    }

    /// False if a message brings entries that the disk has no room for. The leader sends them again.
    pub(super) fn has_for(&mut self, message: &Message) -> bool {
        if message.get_msg_type() != MessageType::MsgAppend || message.entries.is_empty() {
            return true;
        }
        let bytes = message.entries.iter().map(|entry| entry.data.len()).sum();
        // What has no content, a new leader's first entry, is next to nothing: reads wait for it.
        let fits = bytes == 0 || self.takes(bytes);
        if fits {
            self.take(bytes);
        }
        fits
    }

    /// What to do with a proposal to a group that is led here.
    pub(super) fn standing(&self, group: &Group) -> Standing {
        let raft = &group.raw.raft;
        let full = |member: NodeId| match member == raft.id {
            true => self.status.read_only,
            false => group.readers.is_full(member),
        };
        if raft.state != StateRole::Leader {
            return Standing::Enough;
        }
        let majority = |voters: &[NodeId]| {
            let room = voters.iter().filter(|voter| !full(**voter)).count();
            voters.is_empty() || room > voters.len() / 2
        };
        let members = group.members();
        if !majority(&members.voters) || !majority(&members.voters_outgoing) {
            return Standing::NoRoom;
        }
        if full(raft.id) { Standing::HandOver } else { Standing::Enough }
    }
}

/// What the sender has too little of, if the message is one that says so.
pub(super) fn said(message: &Message) -> Option<Lack> {
    is_answer(message).then_some(match message.priority {
        FULL => Lack::Disk,
        NO_MEMORY => Lack::Memory,
        _ => Lack::Nothing,
    })
}

/// Says in an answer what there is too little of here. Who has no room on the disk takes little into memory either.
pub(super) fn say(message: &mut Message, room: &DiskSpace, memory: &MemoryStatus) {
    if is_answer(message) {
        message.priority = match (room.status.read_only, memory.is_full) {
            (true, _) => FULL,
            (false, true) => NO_MEMORY,
            (false, false) => 0,
        };
    }
}

fn is_answer(message: &Message) -> bool {
    matches!(message.get_msg_type(), MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse)
}

/// The mark of a disk that holds this much: the option's, and no more than a tenth of it.
fn mark(options: &ReplicaOptions, total_bytes: u64) -> u64 {
    options.read_only_below_bytes.min(total_bytes / 10)
}

impl Driver {
    /// Looks at the disk now and then, and lays the reserve on it where there is room for it.
    pub(super) async fn look_for_room(&mut self) {
        if !self.ticks.is_multiple_of(LOOK_TICKS) {
            return;
        }
        let (data, reserve) = (self.options.data.clone(), self.options.reserve_bytes);
        let low = self.options.read_only_below_bytes;
        let (store, is_scarce) = (self.store.clone(), self.disk_space.status.read_only);
        let look = move || {
            store.room_is_scarce(is_scarce)?;
            let space = rt::disk::space(&data)?;
            let enough = space.free_bytes >= reserve.saturating_add(low.min(space.total_bytes / 10) * 2);
            let laid = reserve::is_laid(&data, reserve) || enough && reserve::lay(&data, reserve).is_ok();
            Ok((rt::disk::space(&data)?, laid))
        };
        let found: io::Result<_> = rt::task::blocking(look).await;
        match found {
            Ok((space, laid)) => {
                self.disk_space.reserved = laid;
                self.room_is(Ok(space));
            }
            Err(error) => self.room_is(Err(error)),
        }
    }

    /// News of the disk.
    pub(super) fn room_is(&mut self, space: io::Result<rt::disk::Space>) {
        let room = &mut self.disk_space;
        // Whatever cannot be told changes nothing.
        let Ok(space) = space else { return };
        let status = &mut room.status;
        status.free_bytes = Some(space.free_bytes);
        status.mark_bytes = mark(&self.options, space.total_bytes);
        room.taken = 0;
        let was = status.read_only;
        // Not back and forth at the mark.
        let enough = if was { status.mark_bytes / 2 * 3 } else { status.mark_bytes };
        let reserved = room.reserved || self.options.reserve_bytes == 0;
        status.read_only = space.free_bytes < enough || !reserved;
        let (free_bytes, mark_bytes) = (space.free_bytes, status.mark_bytes);
        if status.read_only && !was {
            rt::reachable!("driver: a node takes no writes, for its disk is nearly full");
            tracing::error!(node = self.options.node, free_bytes, mark_bytes, "disk nearly full: read-only");
        } else if was && !status.read_only {
            rt::reachable!("driver: there was room again, and a node took writes");
            tracing::info!(node = self.options.node, free_bytes, "room on the disk again");
        }
    }
}
