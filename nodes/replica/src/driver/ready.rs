//! What goes out: one round of raft's decisions, for all groups.

use super::election::fix_timeout;
use super::group::{Group, Loaded};
use super::readers::Cut;
use super::{Driver, DriverError, change, disk_space, transfer};
use crate::envelope::Batch;
use crate::frame::Frame;
use crate::members::Members;
use crate::observe::Step;
use crate::store::{Changes, GroupChanges, GroupLog, Position, SnapshotReader};
use crate::{GroupId, NodeId, codec};
use raft::eraftpb::{Entry, EntryType, HardState, Message, MessageType, Snapshot};
use raft::{Ready, SnapshotStatus, StateRole};

/// Ticks that what was applied, or appended, waits for the store at most,
const FLUSH_TICKS: u64 = 10;
/// and while a busy log waits for it to be cut. Else sooner is waste: a row is written once, however often it changed.
const CUT_FLUSH_TICKS: u64 = 2;
/// A round with more bytes of entries than this goes with a transaction, which writes them piece by piece.
const HEAVY_BYTES: usize = 8 << 20;
/// Entries from one state hash that the observer is shown to the next.
const HASH_EVERY: u64 = 16;

/// A group's part of a round, between `ready` and `advance`.
pub(super) struct Part {
    pub(super) group: GroupId,
    ready: Ready,
    pub(super) entries: Vec<Entry>,
    hard_state: Option<HardState>,
    snapshot: Option<(Position, Members)>,
}

impl Driver {
    /// One round over all groups. Returns false when there was nothing to do.
    pub(super) async fn round(&mut self) -> Result<bool, DriverError> {
        if rt::buggify!("driver: a round takes long", 0.01) {
            rt::time::sleep(self.options.tick).await;
        }
        self.groups.values_mut().for_each(tell_commit);
        let mut parts = Vec::new();
        let changes = Changes { groups: Vec::new(), staged: std::mem::take(&mut self.staged) };
        let mut must_write = !changes.staged.is_empty();
        let ids: Vec<GroupId> = self.groups.keys().copied().collect();
        for &id in &ids {
            must_write |= self.begin(id, &mut parts)?;
        }
        let flush = self.is_flush_due(must_write);
        if parts.is_empty() && !must_write && !flush {
            return Ok(false);
        }
        if self.is_urgent() || must_write && !self.is_light(&parts, &changes) {
            self.write(&parts, changes).await?;
        } else {
            if must_write {
                self.append(&parts).await?;
            }
            if flush {
                self.write_beside()?;
            }
        }
        for part in parts {
            self.finish(part).await?;
        }
        Ok(true)
    }

    /// Changes of members do not wait.
    fn is_urgent(&self) -> bool {
        self.groups.values().any(|group| group.urgent)
    }

    /// What was applied, or appended, waits for its tick, and for the transaction before it.
    fn is_flush_due(&mut self, busy: bool) -> bool {
        let waits = self.journaled || self.groups.values().any(|group| group.dirty);
        if !waits {
            self.none_waited = self.ticks;
        }
        let soon = busy && self.groups.values().any(|group| transfer::is_long(&self.options, group));
        let due = self.ticks >= self.none_waited + if soon { CUT_FLUSH_TICKS } else { FLUSH_TICKS }
            || self.store.wants_commit();
        let early = || rt::buggify!("driver: applied rows are written early", 0.05);
        self.is_urgent() || waits && self.writing.is_none() && (due || early())
    }

    /// True if a round only adds to logs: then it needs no transaction.
    fn is_light(&self, parts: &[Part], changes: &Changes) -> bool {
        let entries = parts.iter().flat_map(|part| &part.entries);
        (self.store.has_segments() || self.may_move_logs())
            && entries.map(|entry| entry.data.len()).sum::<usize>() < HEAVY_BYTES
            && changes.staged.is_empty()
            && parts.iter().all(|part| part.snapshot.is_none())
            // While a transaction is under way, no more is appended than a start may have to replay.
            && !(self.writing.is_some() && self.store.wants_commit())
    }

    /// True if logs can leave the store's table, which takes their room once more.
    fn may_move_logs(&self) -> bool {
        let bytes = self.groups.values().map(|group| group.raw.store().size_bytes()).sum();
        self.routes.everybody_speaks(crate::format::SEGMENTS)
            && !self.disk_space.status().read_only
            && self.disk_space.takes(bytes)
    }

    /// Takes a group's Ready: sends and applies what need not wait for the disk. True if it must be
    /// written.
    fn begin(&mut self, id: GroupId, parts: &mut Vec<Part>) -> Result<bool, DriverError> {
        let Some(group) = self.groups.get_mut(&id) else { return Ok(false) };
        if !group.raw.has_ready() {
            return Ok(false);
        }
        step_down_at_a_bad_moment(group);
        let mut ready = group.raw.ready();
        let messages = ready.take_messages();
        let role = ready.ss().map(|soft| soft.raft_state);
        let committed = ready.take_committed_entries();
        for state in ready.take_read_states() {
            let number = state.request_ctx.as_slice().try_into().map(u64::from_le_bytes);
            if let Some((reads, _)) = number.ok().and_then(|number| group.reads.asked.remove(&number)) {
                group.reads.ready.push((state.index, reads));
            }
        }
        let hard_state = ready.hs().cloned();
        let entries = ready.take_entries();
        let snapshot = described(ready.snapshot());
        let must_write = ready.must_sync() || !entries.is_empty() || snapshot.is_some();
        if let Some(role) = role {
            self.change_role(id, role);
        }
        self.send(id, messages)?;
        self.apply(id, committed);
        parts.push(Part { group: id, ready, entries, hard_state, snapshot });
        Ok(must_write)
    }

    fn change_role(&mut self, id: GroupId, role: StateRole) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        let was = std::mem::replace(&mut group.role, role);
        let term = group.raw.raft.term;
        if was == role {
            return;
        }
        self.routes.moved();
        let members: Vec<NodeId> = group.raw.raft.prs().iter().map(|(member, _)| *member).collect();
        group.readers.begin(members.into_iter(), group.ticks);
        if role == StateRole::Leader {
            tracing::info!(group = id, term, node = self.options.node, "elected leader");
            self.observe(id, Step::BecameLeader { term });
            self.routes.leads(id, self.options.node, term);
            self.transport.broadcast(&Frame::Leads { group: id, term });
        } else if was == StateRole::Leader {
            rt::sometimes!(
                !group.proposed.is_empty(),
                "driver: leadership went while proposals were under way"
            );
            group.refuse_reads();
            tracing::info!(group = id, term, node = self.options.node, "stepped down");
            self.observe(id, Step::SteppedDown { term });
        }
    }

    /// Applies committed entries and answers those who wait for them.
    fn apply(&mut self, id: GroupId, entries: Vec<Entry>) {
        let Some(group) = self.groups.get_mut(&id) else { return };
        if !entries.is_empty() {
            self.routes.moved();
        }
        for entry in entries {
            if entry.entry_type == EntryType::EntryConfChangeV2 {
                change::apply(group, &entry, self.options.node);
            }
            if let Some(own) = group.proposed.get(&entry.index).filter(|own| own.term == entry.term) {
                self.commit_latency.add(own.since.elapsed());
            }
            group.apply(&entry);
            if let Some(observer) = &self.options.observer {
                let node = self.options.node;
                observer.observe(
                    node,
                    id,
                    Step::Applied { index: entry.index, term: entry.term, hash: hash(&entry) },
                );
                if entry.index % HASH_EVERY == 0 {
                    observer.observe(node, id, Step::StateHash { index: entry.index, hash: group.hash() });
                }
            }
        }
        group.answer_ready_reads(&self.queries);
    }

    /// Puts everything that changed in any group into one transaction.
    pub(super) fn gather(&mut self, parts: &[Part], changes: &mut Changes) {
        let holding = self.groups.values().filter(|group| group.readers.hold).count();
        for group in self.groups.values_mut() {
            let part = parts.iter().find(|part| part.group == group.id);
            let Cut { to: compact_to, kept, .. } = transfer::cut(&self.options, group, holding);
            group.readers.hold = kept;
            if part.is_none() && !group.dirty && !group.urgent && compact_to == 0 {
                continue;
            }
            // A snapshot replaces the rows: what was changed in the old ones is void.
            let snapshot = part.and_then(|part| part.snapshot.as_ref());
            group.urgent = false;
            let rows = if snapshot.is_some() { Vec::new() } else { group.take_changes() };
            group.under_way = rows.into();
            let applied = group.applied;
            let log = group.raw.mut_store();
            let mut entries = Vec::new();
            let (first_index_before, last_index_before) = (log.first(), log.last());
            log.record.applied = applied;
            let (from, next) = (part.and_then(|part| part.entries.first()), last_index_before + 1);
            rt::sometimes!(from.is_some_and(|e| e.index < next), "driver: a conflicting suffix was cut off");
            rt::sometimes!(
                snapshot.is_some() && first_index_before < next,
                "driver: a snapshot was installed over a log with entries"
            );
            rt::sometimes!(
                snapshot.is_some() && parts.iter().any(|part| !part.entries.is_empty()),
                "driver: a snapshot was installed while entries were being appended"
            );
            rt::sometimes!(compact_to > 0, "driver: a log was compacted");
            if let Some(part) = part {
                if let Some((at, members)) = snapshot {
                    log.reset(*at, members.clone());
                }
                take_up(log, part);
                entries.clone_from(&part.entries);
            }
            log.record.commit = log.record.commit.max(log.record.applied.index);
            log.compact(compact_to);
            changes.groups.push(GroupChanges {
                record: log.record.clone(),
                install_snapshot: snapshot.is_some(),
                entries,
                last_index_before: if snapshot.is_some() { 0 } else { last_index_before },
                compact_to: if snapshot.is_some() { 0 } else { compact_to },
                first_index_before,
                rows: group.under_way.clone(),
            });
            rt::always!(
                names_those_that_count(group),
                "driver: a record names the members that raft counts",
                "{:?}",
                group.members()
            );
        }
    }

    /// After the write: what had to wait for it may go.
    async fn finish(&mut self, mut part: Part) -> Result<(), DriverError> {
        let id = part.group;
        if let Some((at, _)) = part.snapshot.take() {
            self.adopt_snapshot(id, at).await?;
        }
        self.send(id, part.ready.take_persisted_messages())?;
        let Some(group) = self.groups.get_mut(&id) else { return Ok(()) };
        let mut light = group.raw.advance(part.ready);
        if let Some(commit) = light.commit_index() {
            // Written with the next transaction: a commit index may lag behind.
            group.raw.mut_store().record.commit = commit;
        }
        let messages = light.take_messages();
        let committed = light.take_committed_entries();
        self.send(id, messages)?;
        self.apply(id, committed);
        if let Some(group) = self.groups.get_mut(&id) {
            group.raw.advance_apply();
            fix_timeout(&self.options, group);
        }
        Ok(())
    }

    /// The store holds a snapshot's rows: the state machine takes them over.
    async fn adopt_snapshot(&mut self, id: GroupId, at: Position) -> Result<(), DriverError> {
        let machine = self.new_machine(id);
        let Some(group) = self.groups.get_mut(&id) else { return Ok(()) };
        let Some(rows) = group.rows.clone() else { return Ok(()) };
        let loaded = rt::task::blocking(move || Loaded::from_rows(&rows, machine)).await?;
        group.adopt(loaded);
        group.incoming = None;
        group.forget_proposed(at.index);
        group.reach(at);
        *self.snapshots.entry(id).or_default() += 1;
        self.routes.moved();
        tracing::info!(group = id, index = at.index, node = self.options.node, "snapshot installed");
        Ok(())
    }

    fn send(&mut self, id: GroupId, mut messages: Vec<Message>) -> Result<(), DriverError> {
        if let Some(group) = self.groups.get(&id) {
            lose_first_entries(group, &mut messages);
        }
        let mut lost = Vec::new();
        for mut message in messages {
            disk_space::say(&mut message, &self.disk_space, &self.memory);
            if message.get_msg_type() == MessageType::MsgSnapshot {
                self.send_snapshot(id, message)?;
                continue;
            }
            let frame = Frame::Raft { group: id, message: codec::encode(&message) };
            // A dropped message is raft's daily bread: it is sent again.
            if !self.transport.send(message.to, &frame) && !message.entries.is_empty() {
                lost.push(message.to);
            }
        }
        if let Some(group) = self.groups.get_mut(&id) {
            // Entries are sent one after the other then, until the member has caught up.
            lost.into_iter().for_each(|member| group.raw.report_unreachable(member));
        }
        Ok(())
    }

    /// Starts to send the rows as they are on the disk now, then the message.
    ///
    /// raft-rs named the snapshot's index when it decided to send it, and hands the message out a write later
    /// if its sender has stepped down since. Rows under another index than theirs would be applied twice.
    fn send_snapshot(&mut self, id: GroupId, message: Message) -> Result<(), DriverError> {
        let Some(group) = self.groups.get_mut(&id) else { return Ok(()) };
        if group.raw.raft.state != StateRole::Leader || group.raw.raft.term != message.term {
            rt::reachable!("driver: a snapshot was not sent, because its sender had stepped down");
            return Ok(());
        }
        // Who has no room refuses every piece.
        let wanted = !group.readers.is_full(message.to) && is_durable(group, &message);
        let Some(rows) = group.rows.clone().filter(|_| wanted) else {
            group.raw.report_snapshot(message.to, SnapshotStatus::Failure);
            return Ok(());
        };
        let reader = SnapshotReader::new(rows, self.options.snapshot_chunk_bytes);
        self.start_sending(id, reader, message);
        Ok(())
    }
}

/// Followers learn what is committed with the entries that go to them in the same round, and in a message of its own
/// only where there are none. Each message costs an answer, and raft-rs would send one as soon as it commits.
pub(super) fn tell_commit(group: &mut Group) {
    let raft = &mut group.raw.raft;
    let committed = raft.raft_log.committed;
    let told = std::mem::replace(&mut group.told_commit, committed);
    if told == committed || raft.state != StateRole::Leader {
        return;
    }
    let node = raft.id;
    let members = raft.prs().iter().map(|(member, _)| *member);
    let others: Vec<NodeId> = members.filter(|member| *member != node).collect();
    for member in others {
        let tells = |message: &Message| {
            let appends = message.get_msg_type() == MessageType::MsgAppend;
            appends && message.to == member && message.commit == committed
        };
        if !raft.msgs.iter().any(tells) {
            raft.send_append(member);
        }
    }
}

/// The log takes up new entries and what raft says of itself.
pub(super) fn take_up(log: &mut GroupLog, part: &Part) {
    if let Some(state) = &part.hard_state {
        (log.record.term, log.record.vote, log.record.commit) = (state.term, state.vote, state.commit);
    }
    log.append(&part.entries);
}

/// In some simulations a leader gives up while it sends a snapshot: then raft-rs hands the message out a write later,
/// when the rows have gone on.
fn step_down_at_a_bad_moment(group: &mut Group) {
    let raft = &mut group.raw.raft;
    let sends_snapshot = raft.msgs.iter().any(|message| message.get_msg_type() == MessageType::MsgSnapshot);
    if sends_snapshot && rt::buggify!("driver: a leader steps down as it sends a snapshot", 0.3) {
        raft.become_follower(raft.term, raft::INVALID_ID);
        // That write takes the rows with it: a record of the log alone would leave them as they are.
        group.urgent = true;
    }
}

/// In some simulations what a new leader appends is lost again and again. Until it has committed an entry of its
/// term it knows less than its predecessor did, and must not act as if it knew.
fn lose_first_entries(group: &Group, messages: &mut Vec<Message>) {
    let raft = &group.raw.raft;
    if raft.state == StateRole::Leader && !raft.commit_to_current_term() {
        messages.retain(|message| {
            let appends = message.get_msg_type() == MessageType::MsgAppend;
            let is_lost = appends && rt::buggify!("driver: what a new leader appends is lost", 0.8);
            !is_lost
        });
    }
}

/// True if the rows on the disk are those that `message` announces.
fn is_durable(group: &Group, message: &Message) -> bool {
    let log = group.raw.store();
    let announced = described(message.get_snapshot());
    announced.is_some_and(|(at, members)| at == log.durable_applied && members == log.durable_members)
}

/// The format that a node must speak to read an entry, if not every one can.
pub(super) fn format_of(entry: &Entry) -> Option<u32> {
    Batch::needs(&entry.data)
}

fn names_those_that_count(group: &Group) -> bool {
    let counted = group.raw.raft.prs().conf().to_conf_state();
    *group.members() == Members::of(group.members().version, &counted)
}

/// Where a snapshot ends and who belonged to the group there; `None` if there is no snapshot.
fn described(snapshot: &Snapshot) -> Option<(Position, Members)> {
    let metadata = snapshot.get_metadata();
    if metadata.index == 0 {
        return None;
    }
    // Nodes before membership changes send no members of our own form.
    let members =
        Members::decode(&snapshot.data).unwrap_or_else(|| Members::of(0, metadata.get_conf_state()));
    Some((Position { index: metadata.index, term: metadata.term }, members))
}

pub(super) fn hash(entry: &Entry) -> u64 {
    xxhash_rust::xxh3::xxh3_64_with_seed(&entry.data, entry.entry_type as u64)
}
