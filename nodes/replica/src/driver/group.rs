//! One replica of one group: raft's node, the state machine, and who waits for what.
//!
//! Holds the data and what follows from applying entries. Everything that drives raft-rs is in
//! [`crate::driver`].

use super::pacing::Applied;
use super::transfer::Readers;
use crate::clock::log_time::LogTime;
use crate::dedup::{self, Dedup};
use crate::envelope::{Answer, Batch, Envelope};
use crate::frame::{Refusal, Response};
use crate::machine::{Room, RowChange, StateMachine};
use crate::members::{Members, Target};
use crate::reads::{QueryPool, Read};
use crate::store::{GroupLog, GroupRows, LatestRows, Position, RowChanges, StoreError};
use crate::transport::ReplyTo;
use crate::{GroupId, NodeId};
use raft::eraftpb::{Entry, EntryType};
use raft::{RawNode, StateRole};
use rt::time::Instant;
use std::collections::BTreeMap;
use std::time::Duration;

/// Bytes of rows read at a time when a group is loaded.
const PAGE_BYTES: usize = 1 << 20;
/// What it costs to apply a command, beside a nanosecond for each of its bytes.
const APPLY_NS: u64 = 2_000;

/// A proposal in the log whose fate is open.
pub(crate) struct Proposed {
    pub(crate) since: Instant,
    pub(crate) term: u64,
    /// Who waits, and how many of the entry's commands are theirs.
    pub(crate) waiting: Vec<(ReplyTo, usize)>,
}

impl Proposed {
    /// Tells all who wait.
    pub(crate) fn refuse(self, why: Refusal) {
        self.waiting.into_iter().for_each(|(reply, _)| reply.send(Response::Refused(why)));
    }
}

/// Linearizable reads on their way.
#[derive(Default)]
pub(crate) struct Reads {
    /// Not yet asked for an index.
    pub(crate) new: Vec<Read>,
    /// Asked for an index under a number that is never used twice.
    pub(crate) asked: BTreeMap<u64, (Vec<Read>, Instant)>,
    /// Have an index, wait until it is applied.
    pub(crate) ready: Vec<(u64, Vec<Read>)>,
}

impl Reads {
    /// How many wait for their index, or for it to be applied.
    pub(crate) fn len(&self) -> usize {
        let asked: usize = self.asked.values().map(|(reads, _)| reads.len()).sum();
        let ready: usize = self.ready.iter().map(|(_, reads)| reads.len()).sum();
        self.new.len() + asked + ready
    }

    /// True if an index was asked for in this time, and is not known yet.
    pub(crate) fn is_asked_within(&self, time: Duration) -> bool {
        self.asked.last_key_value().is_some_and(|(_, (_, since))| since.elapsed() < time)
    }

    fn take_all(&mut self) -> Vec<Read> {
        let asked = std::mem::take(&mut self.asked).into_values().flat_map(|(reads, _)| reads);
        let ready = std::mem::take(&mut self.ready).into_iter().flat_map(|(_, reads)| reads);
        std::mem::take(&mut self.new).into_iter().chain(asked).chain(ready).collect()
    }
}

/// A snapshot being received.
pub(crate) struct Incoming {
    pub(crate) from: NodeId,
    pub(crate) transfer: u64,
    pub(crate) next: u64,
    pub(crate) complete: bool,
}

pub(crate) struct Group {
    pub(crate) id: GroupId,
    pub(crate) raw: RawNode<GroupLog>,
    pub(crate) machine: Box<dyn StateMachine>,
    pub(crate) dedup: Dedup,
    pub(crate) time: LogTime,
    pub(crate) applied: Position,
    /// What was applied in this round.
    pub(crate) in_round: Applied,
    pub(crate) role: StateRole,
    /// Commands that came in this round.
    pub(crate) arrived: Vec<Envelope>,
    pub(crate) arrived_waiting: Vec<(ReplyTo, usize)>,
    /// Since when they wait for the cluster's time.
    pub(crate) timeless: Option<Instant>,
    pub(crate) proposed: BTreeMap<u64, Proposed>,
    pub(crate) reads: Reads,
    pub(crate) incoming: Option<Incoming>,
    /// Applied beyond what the rows on the disk hold, or will with the transaction that is under way.
    pub(crate) dirty: bool,
    pub(crate) rows: Option<GroupRows>,
    /// Rows that are being written.
    pub(crate) under_way: RowChanges,
    /// Its members changed: to be written at once.
    pub(crate) urgent: bool,
    /// Commit index that its followers were told.
    pub(crate) told_commit: u64,
    /// The voter that leads when all is well.
    pub(crate) home: NodeId,
    /// What a leader was asked to make of its group, and has not yet made.
    pub(crate) target: Option<Target>,
    /// Tick at which it stands for election without waiting for an election timeout: it is fresh and at home, or its
    /// leader's process has ended.
    pub(crate) stands_at: Option<u64>,
    pub(crate) ticks: u64,
    /// It is time to hand over to the home, as soon as that can be done.
    pub(crate) look_home: bool,
    /// Members that a leader keeps its log for, or sends a snapshot.
    pub(crate) readers: Readers,
}

impl Group {
    pub(crate) fn leader(&self) -> Option<NodeId> {
        Some(self.raw.raft.leader_id).filter(|leader| *leader != 0)
    }

    pub(crate) fn not_leader(&self) -> Response {
        Response::Refused(Refusal::NotLeader { leader: self.leader() })
    }

    /// Who belongs to the group, as applied here.
    pub(crate) fn members(&self) -> &Members {
        &self.raw.store().record.members
    }

    /// True if the log reaches what an earlier replica here has told others that it does.
    pub(crate) fn keeps_promise(&self) -> bool {
        let log = self.raw.store();
        log.end().reaches(log.record.promise)
    }

    /// Applies a committed entry and answers those who wait for it.
    pub(crate) fn apply(&mut self, entry: &Entry) {
        let (at, before) = (entry.index, self.applied.index);
        rt::always!(at == before + 1, "group: entries are applied one by one", "{at} after {before}");
        let answers = self.apply_batch(entry);
        self.reach(Position { index: entry.index, term: entry.term });
        self.dirty = true;
        let Some(proposed) = self.proposed.remove(&entry.index) else { return };
        if proposed.term != entry.term {
            return proposed.refuse(Refusal::Overwritten);
        }
        let mut answers = answers.into_iter();
        for (reply, count) in proposed.waiting {
            let answers = answers.by_ref().take(count).collect();
            reply.send(Response::Proposed { index: entry.index, answers });
        }
    }

    /// Everything up to `at` is applied. Terms never fall in a log: with the first entry of a term, all that was
    /// proposed in earlier ones and is not committed yet is overwritten, wherever it stood.
    pub(crate) fn reach(&mut self, at: Position) {
        let before = std::mem::replace(&mut self.applied, at);
        if at.term > before.term && !self.proposed.is_empty() {
            let proposed = std::mem::take(&mut self.proposed).into_iter();
            let (lost, left): (BTreeMap<_, _>, _) = proposed.partition(|(_, p)| p.term < at.term);
            self.proposed = left;
            rt::sometimes!(!lost.is_empty(), "group: a proposal was overwritten by another leader's entry");
            lost.into_values().for_each(|proposed| proposed.refuse(Refusal::Overwritten));
        }
    }

    fn apply_batch(&mut self, entry: &Entry) -> Vec<Answer> {
        // Changes of members are the driver's.
        if entry.data.is_empty() || entry.entry_type != EntryType::EntryNormal {
            return Vec::new();
        }
        match Batch::decode(&entry.data) {
            Ok(batch) => {
                let untimed = self.time.at_ms().is_none();
                let at_ms = self.time.pass(&batch);
                if untimed && self.time.at_ms().is_some() {
                    self.machine.time_is_agreed(at_ms);
                }
                // A leader may not have heard yet that everybody speaks that format.
                let is_bounded = batch.room == Room::Unbounded && self.time.is_bounded();
                self.machine.memory_is(if is_bounded { Room::Bounded } else { batch.room });
                if let Some(keys) = self.time.keys() {
                    self.dedup.pass(keys);
                }
                self.in_round.add(batch.envelopes.len(), entry.data.len());
                let numbered = batch.envelopes.iter().zip(dedup::numbers(entry.index));
                numbered.map(|(envelope, number)| self.apply_envelope(envelope, number, at_ms)).collect()
            }
            Err(error) => {
                // It was committed, so every replica skips it the same way.
                tracing::error!(group = self.id, index = entry.index, %error, "an entry that is no batch");
                Vec::new()
            }
        }
    }

    fn apply_envelope(&mut self, envelope: &Envelope, number: u64, at_ms: u64) -> Answer {
        rt::task::work(APPLY_NS + envelope.payload.len() as u64);
        let Some(key) = &envelope.key else {
            return Answer::Applied(self.machine.apply(&envelope.payload, at_ms));
        };
        let fingerprint = envelope.fingerprint();
        if let Some(answer) = self.dedup.lookup(key, fingerprint) {
            rt::reachable!("group: a retry was answered from the dedup table");
            return answer;
        }
        let keys = self.time.keys();
        if let Some(retry_after_ms) = keys.and_then(|keys| self.dedup.full_for_ms(keys)) {
            rt::reachable!("group: a keyed write was refused, as there was no room for its key");
            return Answer::NoRoomForKey { retry_after_ms };
        }
        let answer = self.machine.apply(&envelope.payload, at_ms);
        match keys {
            Some(keys) => self.dedup.remember(key, fingerprint, &answer, number, keys),
            None => self.dedup.remember_by_count(key, fingerprint, &answer),
        }
        Answer::Applied(answer)
    }

    /// Answers reads whose index is applied.
    pub(crate) fn answer_ready_reads(&mut self, queries: &QueryPool) {
        if self.reads.ready.is_empty() {
            return;
        }
        let ready = std::mem::take(&mut self.reads.ready);
        let (now, later): (Vec<_>, Vec<_>) =
            ready.into_iter().partition(|(index, _)| *index <= self.applied.index);
        self.reads.ready = later;
        for read in now.into_iter().flat_map(|(_, reads)| reads) {
            self.answer(read, queries);
        }
    }

    /// Takes what a read needs from what is applied; the answer is worked out beside the driver.
    pub(crate) fn answer(&self, read: Read, queries: &QueryPool) {
        if read.is_over() {
            rt::reachable!("group: a read was dropped because nobody waits for it any more");
            return;
        }
        match &self.rows {
            Some(rows) => {
                let rows = LatestRows { written: rows.clone(), under_way: self.under_way.clone() };
                queries.answer(self.machine.prepare(&read.query), read, rows, self.applied.index);
            }
            None => read.reply.send(Response::Refused(Refusal::NoReplica)),
        }
    }

    /// Leadership is gone: reads go elsewhere. Proposals keep their place until the log decides.
    pub(crate) fn refuse_reads(&mut self) {
        let response = self.not_leader();
        for read in self.reads.take_all() {
            read.reply.send(response.clone());
        }
    }

    /// The replica goes: who waits gets no answer from here.
    pub(crate) fn refuse_all(&mut self) {
        for read in self.reads.take_all() {
            read.reply.send(Response::Refused(Refusal::NoReplica));
        }
        for (reply, _) in std::mem::take(&mut self.arrived_waiting) {
            reply.send(Response::Refused(Refusal::NoReplica));
        }
        self.forget_proposed(u64::MAX - 1);
    }

    /// A snapshot jumped over entries that somebody waits for: what became of them is not known here.
    pub(crate) fn forget_proposed(&mut self, up_to: u64) {
        let later = self.proposed.split_off(&(up_to + 1));
        let known = std::mem::replace(&mut self.proposed, later);
        known.into_values().for_each(|proposed| proposed.refuse(Refusal::Unknown));
    }

    /// Changed rows of machine and dedup table since the last call.
    pub(crate) fn take_changes(&mut self) -> Vec<RowChange> {
        let mut rows = self.machine.take_changes();
        rows.extend(self.dedup.take_changes());
        rows.extend(self.time.take_change());
        self.dirty = false;
        rows
    }

    /// Takes over what was loaded from the rows on the disk.
    pub(crate) fn adopt(&mut self, Loaded { machine, dedup, time }: Loaded) {
        (self.machine, self.dedup, self.time) = (machine, dedup, time);
        self.dirty = false;
        if let Some(at_ms) = self.time.at_ms() {
            self.machine.time_is_agreed(at_ms);
        }
    }

    /// Hash over everything replicated.
    pub(crate) fn hash(&self) -> u64 {
        self.machine.hash() ^ self.dedup.hash().rotate_left(32) ^ self.time.hash().rotate_left(16)
    }
}

/// A machine and a dedup table, loaded from a group's rows.
pub(crate) struct Loaded {
    machine: Box<dyn StateMachine>,
    dedup: Dedup,
    time: LogTime,
}

impl Loaded {
    /// Those of a group that begins.
    pub(crate) fn empty(machine: Box<dyn StateMachine>) -> Self {
        Loaded { machine, dedup: Dedup::new(), time: LogTime::default() }
    }

    /// Loads them into the empty `machine`, row by row: no more than a page of rows is in memory beside what
    /// they make of it. Blocks.
    ///
    /// # Errors
    /// [`StoreError`]; [`StoreError::Unreadable`] names a row that makes no sense.
    pub(crate) fn from_rows(
        rows: &GroupRows,
        mut machine: Box<dyn StateMachine>,
    ) -> Result<Self, StoreError> {
        let (mut dedup, mut time) = (Dedup::new(), LogTime::default());
        let mut pages = rows.pages(PAGE_BYTES);
        let mut read = pages.by_ref().peekable();
        // The group's own rows come first: no machine's key is before theirs.
        let mut result = Ok(());
        while result.is_ok()
            && let Some(row) = read.next_if(|(key, _)| key.first() == Some(&dedup::ROW_PREFIX))
        {
            result = if row.0 == LogTime::ROW { time.restore(&row) } else { dedup.restore(&row) };
        }
        let result = result.and_then(|()| machine.restore(&mut read));
        // Rows that could not be read come before what was made of the others.
        pages.end()?;
        result.map_err(|reason| StoreError::Unreadable { group: rows.group(), reason })?;
        Ok(Loaded { machine, dedup, time })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::{Prepared, Row};
    use crate::members::GroupSpec;
    use crate::store::{Changes, GroupChanges, GroupRecord, Store};
    use parking_lot::Mutex;
    use std::sync::Arc;

    const GROUP: GroupId = 7;

    /// Keeps the rows that it was given, and refuses those with a certain key.
    struct RecordingMachine {
        seen: Arc<Mutex<Vec<Row>>>,
        refuses: Vec<u8>,
    }

    impl StateMachine for RecordingMachine {
        fn apply(&mut self, _command: &[u8], _at_ms: u64) -> Vec<u8> {
            Vec::new()
        }
        fn prepare(&self, _query: &[u8]) -> Prepared {
            Prepared::Answer(Vec::new())
        }
        fn take_changes(&mut self) -> Vec<RowChange> {
            Vec::new()
        }
        fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
            for (key, value) in rows {
                if key == self.refuses {
                    return Err(format!("row {key:?} makes no sense"));
                }
                self.seen.lock().push((key, value));
            }
            Ok(())
        }
        fn hash(&self) -> u64 {
            0
        }
    }

    /// Rows of a machine, of more bytes than two pages, and those of a dedup table.
    fn rows() -> (Vec<Row>, Vec<RowChange>) {
        let row = |number: u64| ([&[1u8][..], &number.to_be_bytes()].concat(), vec![number as u8; 3000]);
        let mut table = Dedup::new();
        (0..500).for_each(|number| table.remember_by_count(&format!("key {number}"), number, &[9; 4000]));
        ((0..900).map(row).collect(), table.take_changes())
    }

    fn load(refuses: Vec<u8>) -> (Result<Loaded, StoreError>, Vec<Row>) {
        let folder = tempfile::tempdir().unwrap();
        let store = Store::open(folder.path(), 1, 256 << 10).unwrap();
        let spec = GroupSpec { group: GROUP, voters: vec![2], learners: vec![], home: 2 };
        let (machine, mut changes) = rows();
        changes.extend(machine.iter().map(|(key, value)| (key.clone(), Some(value.clone()))));
        let group = GroupChanges { rows: changes.into(), ..GroupChanges::of(GroupRecord::new(spec)) };
        store.commit(&Changes { groups: vec![group], staged: Vec::new() }).unwrap();
        let seen = Arc::<Mutex<Vec<Row>>>::default();
        let recording = Box::new(RecordingMachine { seen: seen.clone(), refuses });
        let loaded = Loaded::from_rows(&store.view().unwrap().of(GROUP), recording);
        let seen = seen.lock().clone();
        (loaded, seen)
    }

    #[test]
    fn a_group_is_loaded_from_all_of_its_rows() {
        let (loaded, seen) = load(Vec::new());
        let (machine, _) = rows();
        assert!(seen == machine, "{} of {} rows", seen.len(), machine.len());
        let dedup = loaded.unwrap().dedup;
        assert_eq!(dedup.len(), 500);
        assert_eq!(dedup.lookup("key 499", 499), Some(Answer::Applied(vec![9; 4000])));
    }

    #[test]
    fn a_row_that_makes_no_sense_is_an_error_that_names_it() {
        let refused = rows().0[777].0.clone();
        let (loaded, seen) = load(refused.clone());
        assert_eq!(seen.len(), 777);
        let Err(StoreError::Unreadable { group: GROUP, reason }) = loaded.map(|_| ()) else {
            panic!("it was read")
        };
        assert_eq!(reason, format!("row {refused:?} makes no sense"));
    }
}
