//! The one loop that drives all raft groups of a node.
//!
//! A round: take what came (ticks, messages, requests), let raft decide, send what may go before the
//! disk, apply what is committed, write everything of all groups with **one fsync** (of the log, as a rule),
//! then send what had to wait for it. What was applied goes to the store beside the loop, in a transaction now and
//! then. Only this folder calls raft-rs.

pub(crate) mod bounds;
mod change;
mod create;
mod disk_space;
mod election;
pub(crate) mod group;
mod label;
mod memory;
mod pacing;
mod readers;
mod reads;
mod ready;
mod stamp;
mod step;
#[cfg(test)]
mod tests;
mod transfer;
mod write;

use crate::clock::Clock;
pub use crate::event::{Event, Joining};
use crate::gateway::Routes;
use crate::machine::StateMachine;
use crate::observe::Step;
use crate::reads::QueryPool;
pub use crate::status::{GroupStatus, MemoryStatus, RoomStatus, Status, Timing};
use crate::store::{GroupRecord, Store, StoreError};
use crate::transport::Transport;
use crate::{GroupId, NodeId, ReplicaOptions};
pub(crate) use disk_space::DiskSpace;
use group::Group;
use pacing::{Applied, Pacing};
use rt::time::{self, Instant, MissedTickBehavior};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use tokio::sync::{OwnedSemaphorePermit, mpsc};

/// Events taken in one round at most, so that a flood does not keep raft from the disk.
const EVENTS_PER_ROUND: u32 = 4096;
/// Ticks between two looks for damage in the store.
const SCRUB_TICKS: u64 = 10;
/// Blocks of the store looked at each time.
const SCRUB_BLOCKS: u64 = 32;

/// Why the driver ended.
#[derive(Debug, thiserror::Error)]
pub enum DriverError {
    /// The store failed: what is on the disk is unknown, so this node must not go on.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// raft-rs refused to start a group.
    #[error("raft: {0}")]
    Raft(#[from] raft::Error),
    /// It panicked: a mistake in this program, and what it holds in memory is unknown.
    #[error("the driver panicked: {0}")]
    Panicked(String),
}

/// The state of the loop.
pub struct Driver {
    pub(crate) options: ReplicaOptions,
    pub(crate) store: Store,
    pub(crate) transport: Arc<Transport>,
    /// The cluster's time.
    pub(crate) clock: Clock,
    /// Where requests go: told as soon as a leader is known.
    pub(crate) routes: Routes,
    pub(crate) events: mpsc::Receiver<Event>,
    /// For tasks that report back.
    pub(crate) sender: mpsc::WeakSender<Event>,
    /// Takes those who ask to join, while this node leads group 0.
    pub(crate) joins: mpsc::Sender<Joining>,
    pub(crate) groups: BTreeMap<GroupId, Group>,
    /// What is left of removed replicas.
    pub(crate) tombstones: BTreeMap<GroupId, GroupRecord>,
    /// Chunks to write with the next transaction.
    pub(crate) staged: Vec<(GroupId, u64, Vec<u8>)>,
    /// Their places in memory, given back with that transaction.
    pub(crate) staged_room: Vec<OwnedSemaphorePermit>,
    pub(crate) disk_space: DiskSpace,
    pub(crate) memory: MemoryStatus,
    /// The format that a node must speak to read what came with a snapshot and is not installed yet.
    pub(crate) rows_need: Option<u32>,
    pub(crate) read_number: u64,
    pub(crate) commits: u64,
    pub(crate) commit_latency: Timing,
    pub(crate) fsync_latency: Timing,
    pub(crate) snapshots: BTreeMap<GroupId, u64>,
    pub(crate) stopping: Option<u32>,
    pub(crate) ticks: u64,
    /// The last tick at which nothing waited for the store.
    pub(crate) none_waited: u64,
    /// Something was appended since, see [`Store::append`].
    pub(crate) journaled: bool,
    /// A transaction that is written while the loop goes on.
    pub(crate) writing: Option<write::Writing>,
    pub(crate) pacing: Pacing,
    /// Where queries are worked out.
    pub(crate) queries: QueryPool,
    /// Peers whose machines refuse connections, until they are heard again.
    pub(crate) gone: BTreeSet<NodeId>,
}

impl Driver {
    /// Opens all groups found in `store`.
    pub(crate) async fn open(
        options: ReplicaOptions,
        store: Store,
        transport: Arc<Transport>,
        routes: Routes,
        events: mpsc::Receiver<Event>,
        sender: mpsc::WeakSender<Event>,
        joins: mpsc::Sender<Joining>,
    ) -> Result<Self, DriverError> {
        let mut driver = Driver {
            store,
            clock: transport.clock().clone(),
            transport,
            routes,
            events,
            sender,
            joins,
            groups: BTreeMap::new(),
            tombstones: BTreeMap::new(),
            staged: Vec::new(),
            staged_room: Vec::new(),
            disk_space: DiskSpace::default(),
            memory: MemoryStatus {
                data_budget_bytes: options.data_bytes,
                log_budget_bytes: options.keep_for_readers_bytes as u64,
                ..MemoryStatus::default()
            },
            rows_need: None,
            // Contexts of reads are never used twice, not even after a restart.
            read_number: rt::random::u64() & (u64::MAX >> 1),
            commits: 0,
            commit_latency: Timing::default(),
            fsync_latency: Timing::default(),
            snapshots: BTreeMap::new(),
            stopping: None,
            ticks: 0,
            none_waited: 0,
            journaled: false,
            writing: None,
            pacing: Pacing::default(),
            queries: QueryPool::new(&options),
            options,
            gone: BTreeSet::new(),
        };
        driver.open_found().await?;
        driver.look_for_room().await;
        driver.count_data();
        Ok(driver)
    }

    /// Runs until [`Event::Stop`] or an error.
    ///
    /// # Errors
    /// [`DriverError`]; the node must stop then.
    pub async fn run(mut self) -> Result<(), DriverError> {
        let ended = self.drive().await;
        // Whoever opens the store next finds it closed. What failed there may have come first.
        let settled = self.settle().await;
        settled.and(ended)
    }

    async fn drive(&mut self) -> Result<(), DriverError> {
        let tick = self.options.tick;
        let mut ticks = time::interval_at(Instant::now() + tick, tick);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            self.pacing.wait().await;
            rt::select! {
                // First, for something else is always there under load.
                written = write::written(&mut self.writing) => self.wrote(written?),
                _ = ticks.tick() => {
                    self.tick();
                    self.scrub().await?;
                    self.look_for_room().await;
                }
                event = self.events.recv() => match event {
                    Some(event) => self.take(event).await?,
                    None => return Ok(()),
                },
            }
            let mut events = 0;
            while events < EVENTS_PER_ROUND
                && let Ok(event) = self.events.try_recv()
            {
                self.take(event).await?;
                events += 1;
            }
            self.pacing.begin_round(events, Instant::now());
            let commits = self.commits;
            self.propose_arrived();
            self.ask_for_read_indexes();
            while self.round().await? {
                // Who has waited for the answer to the question before.
                self.ask_for_read_indexes();
            }
            let applied = self.groups.values_mut().map(|group| std::mem::take(&mut group.in_round));
            self.pacing.end_round(applied.fold(Applied::default(), Applied::and));
            if self.commits == commits {
                self.pacing.was_cheap();
            }
            if self.stopped() {
                self.queries.close().await;
                return self.flush().await;
            }
        }
    }

    /// Looks for damage in a little of the store now and then, so that none lies there for long.
    async fn scrub(&mut self) -> Result<(), DriverError> {
        self.ticks += 1;
        if self.ticks.is_multiple_of(SCRUB_TICKS) {
            let store = self.store.clone();
            rt::task::blocking(move || store.scrub(SCRUB_BLOCKS)).await?;
        }
        Ok(())
    }

    pub(crate) fn observe(&self, group: GroupId, step: Step) {
        if let Some(observer) = &self.options.observer {
            observer.observe(self.options.node, group, step);
        }
    }

    fn new_machine(&self, group: GroupId) -> Box<dyn StateMachine> {
        (self.options.machines)(group)
    }

    fn status(&self) -> Status {
        let groups = self.groups.values().map(|group| {
            let raft = &group.raw.raft;
            GroupStatus {
                group: group.id,
                leader: group.leader().filter(|_| !unheard(raft)),
                leads: raft.state == raft::StateRole::Leader,
                term: raft.term,
                commit: raft.raft_log.committed,
                applied: group.applied.index,
                last_index: raft.raft_log.last_index(),
                first_index: group.raw.store().first(),
                dedup_keys: group.dedup.len(),
                dedup_bytes: group.dedup.size_bytes(),
                state_bytes: group.machine.held_bytes(),
                log_bytes: group.raw.store().size_bytes() as u64,
                time_ms: group.time.at_ms(),
                snapshots: self.snapshots.get(&group.id).copied().unwrap_or(0),
                members: group.members().clone(),
            }
        });
        let (commits, room, memory) = (self.commits, self.disk_space.status(), self.memory);
        let (commit_latency, fsync_latency) = (self.commit_latency, self.fsync_latency);
        Status { groups: groups.collect(), commits, commit_latency, fsync_latency, room, memory }
    }
}

/// True if a replica that cannot stand for election has heard nothing for long. raft-rs lets it believe in its
/// leader for ever, while that leader is reached and no longer counts it in: one that was removed while it was
/// cut off would never ask around.
fn unheard(raft: &raft::Raft<crate::store::GroupLog>) -> bool {
    let patience = 3 * raft.election_timeout();
    raft.state == raft::StateRole::Follower && raft.election_elapsed > patience
}
