//! Groups coming up: found on the disk at the start, or created by placement.

use super::election::fix_timeout;
use super::group::{Group, Loaded, Reads};
use super::pacing::Applied;
use super::transfer::Readers;
use super::{Driver, DriverError};
use crate::clock::log_time::LogTime;
use crate::dedup::Dedup;
use crate::members::GroupSpec;
use crate::observe::Step;
use crate::store::{Changes, GroupChanges, GroupLog, GroupRecord, GroupRows, RowChanges, StoreError};
use crate::{GroupId, ReplicaOptions};
use raft::eraftpb::Entry;
use raft::{Config, RawNode, StateRole};
use std::collections::BTreeMap;

/// raft's own log lines are left out: observations and our events tell more.
fn silent_logger() -> slog::Logger {
    slog::Logger::root(slog::Discard, slog::o!())
}

fn raft_config(options: &ReplicaOptions, applied: u64) -> Config {
    Config {
        id: options.node,
        election_tick: options.election_ticks,
        heartbeat_tick: options.heartbeat_ticks,
        applied,
        pre_vote: true,
        check_quorum: true,
        max_size_per_msg: 1 << 20,
        max_inflight_msgs: 256,
        max_uncommitted_size: 16 << 20,
        max_committed_size_per_ready: 16 << 20,
        // The driver says it, see `tell_commit`.
        skip_bcast_commit: true,
        ..Config::default()
    }
}

impl Driver {
    pub(super) async fn open_found(&mut self) -> Result<(), DriverError> {
        let store = self.store.clone();
        let (groups, view) =
            rt::task::blocking(move || -> Result<_, StoreError> { Ok((store.groups()?, store.view()?)) })
                .await?;
        // One after the other: while the rows of one are loaded, none of the next are in memory.
        for found in groups {
            let id = found.record.spec.group;
            let (rows, machine) = (view.of(id), self.new_machine(id));
            let (rows, loaded) = rt::task::blocking(move || -> Result<_, StoreError> {
                let loaded = Loaded::from_rows(&rows, machine)?;
                Ok((rows, loaded))
            })
            .await?;
            if found.record.removed {
                // Said again: the node may have died before it could say so.
                self.observe(id, Step::Removed);
                self.tombstones.insert(id, found.record);
                continue;
            }
            self.add(found.record, found.entries, rows, loaded, false)?;
        }
        Ok(())
    }

    /// Starts an empty replica of `spec`, durably, unless there is one. Where the node is no part of
    /// `spec`, the replica waits until a leader takes it in.
    pub(super) async fn create(&mut self, spec: GroupSpec) -> Result<(), DriverError> {
        let group = spec.group;
        if self.groups.contains_key(&group) {
            return Ok(());
        }
        let tombstone = self.tombstones.remove(&group);
        let kept = tombstone.clone();
        let again = tombstone.is_some();
        let record = match tombstone {
            None => GroupRecord::new(spec),
            Some(tombstone) => tombstone.revived(spec),
        };
        if let Some(kept) = &kept {
            rt::always!(
                (record.term, record.vote, record.promise) == (kept.term, kept.vote, kept.promise),
                "create: who comes back to a group keeps its vote and its promise",
                "group {group}: {record:?} after {kept:?}"
            );
        }
        let rows = self.write_record(&record).await?;
        let loaded = Loaded::empty(self.new_machine(group));
        self.add(record, Vec::new(), rows, loaded, !again)
    }

    /// Writes the record of a group that has nothing else.
    async fn write_record(&mut self, record: &GroupRecord) -> Result<GroupRows, DriverError> {
        let group = record.spec.group;
        self.settle().await?;
        let changes = Changes { groups: vec![GroupChanges::of(record.clone())], staged: Vec::new() };
        let store = self.store.clone();
        let rows = rt::task::blocking(move || -> Result<_, StoreError> {
            store.commit(&changes)?;
            Ok(store.view()?.of(group))
        })
        .await?;
        self.commits += 1;
        Ok(rows)
    }

    /// Deletes this replica's data: the group's leader in `term`, whose log ended at `last_index`, said
    /// that this node is no part of the group.
    ///
    /// It may meanwhile have become one again, which it cannot without having answered a leader since: then
    /// its term or its log is ahead of what was said, and nothing is deleted. What stays is the term, the
    /// vote, and how far the log reached, see [`GroupRecord::promise`].
    pub(super) async fn remove(
        &mut self,
        id: GroupId,
        term: u64,
        last_index: u64,
    ) -> Result<(), DriverError> {
        let Some(group) = self.groups.get(&id) else { return Ok(()) };
        let raft = &group.raw.raft;
        if raft.term > term || raft.raft_log.last_index() > last_index || raft.state == StateRole::Leader {
            return Ok(());
        }
        let Some(mut group) = self.groups.remove(&id) else { return Ok(()) };
        group.refuse_all();
        let log = group.raw.store();
        let tombstone = log.record.clone().tombstone(log.end());
        drop(group);
        self.write_record(&tombstone).await?;
        self.tombstones.insert(id, tombstone);
        tracing::info!(group = id, node = self.options.node, "replica removed");
        self.observe(id, Step::Removed);
        Ok(())
    }

    fn add(
        &mut self,
        record: GroupRecord,
        entries: Vec<Entry>,
        rows: GroupRows,
        loaded: Loaded,
        fresh: bool,
    ) -> Result<(), DriverError> {
        let id = record.spec.group;
        let applied = record.applied;
        let mut log = GroupLog::new(record, entries);
        // Rows may be written ahead of the commit index, never ahead of the log.
        log.record.commit = log.record.commit.max(applied.index);
        let record = &log.record;
        let started = Step::Started {
            term: record.term,
            vote: record.vote,
            commit: record.commit,
            applied: applied.index,
            last_index: log.last(),
            last_term: log.end().term,
        };
        let home = record.spec.home;
        // A fresh replica at home need not wait for others.
        let leads_first = fresh && home == self.options.node && record.members.voters.contains(&home);
        let raw = RawNode::new(&raft_config(&self.options, applied.index), log, &silent_logger())?;
        let mut group = Group {
            id,
            raw,
            machine: self.new_machine(id),
            dedup: Dedup::new(),
            time: LogTime::default(),
            applied,
            in_round: Applied::default(),
            role: StateRole::Follower,
            arrived: Vec::new(),
            arrived_waiting: Vec::new(),
            timeless: None,
            proposed: BTreeMap::new(),
            reads: Reads::default(),
            incoming: None,
            dirty: false,
            urgent: false,
            told_commit: 0,
            home,
            target: None,
            rows: Some(rows),
            under_way: RowChanges::default(),
            stands_at: leads_first.then_some(0),
            ticks: 0,
            look_home: false,
            readers: Readers::default(),
        };
        group.adopt(loaded);
        fix_timeout(&self.options, &mut group);
        self.groups.insert(id, group);
        self.observe(id, started);
        Ok(())
    }
}
