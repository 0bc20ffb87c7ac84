//! The state machine. It lives in memory, and starts from its last snapshot, which is durable.

use std::collections::BTreeSet;
use std::io::{self, Cursor};
use std::path::PathBuf;
use std::sync::Arc;

use openraft::storage::RaftStateMachine;
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, RaftSnapshotBuilder, Snapshot, SnapshotMeta, StorageError,
    StorageIOError, StoredMembership,
};
use serde::{Deserialize, Serialize};
use tokio::sync::{Mutex, watch};

use crate::log::name;
use crate::{Types, disk};

type Stored<T> = Result<T, StorageError<u64>>;

/// All that a snapshot holds.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct State {
    pub applied: Option<LogId<u64>>,
    members: StoredMembership<u64, BasicNode>,
    numbers: BTreeSet<u64>,
}

impl State {
    fn snapshot(&self) -> Snapshot<Types> {
        // The same last entry means the same bytes, so it can serve as the id.
        let snapshot_id = name(self.applied);
        let meta =
            SnapshotMeta { last_log_id: self.applied, last_membership: self.members.clone(), snapshot_id };
        Snapshot { meta, snapshot: Box::new(Cursor::new(self.bytes())) }
    }

    fn bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("all keys are numbers")
    }
}

#[derive(Clone)]
pub struct Machine {
    current: watch::Sender<State>,
    saved: watch::Sender<State>,
    path: Arc<Mutex<PathBuf>>,
}

impl Machine {
    pub fn open(path: PathBuf) -> io::Result<Self> {
        let bytes = disk::read(&path)?;
        let state = if bytes.is_empty() { State::default() } else { serde_json::from_slice(&bytes)? };
        println!("the snapshot ends at {}", name(state.applied));
        let (current, saved) = (watch::Sender::new(state.clone()), watch::Sender::new(state));
        Ok(Self { current, saved, path: Arc::new(Mutex::new(path)) })
    }

    pub fn numbers(&self) -> BTreeSet<u64> {
        self.current.borrow().numbers.clone()
    }

    /// The last snapshot that is durable.
    pub fn snapshots(&self) -> watch::Receiver<State> {
        self.saved.subscribe()
    }

    async fn save(&self, state: State) -> Stored<()> {
        let lock = self.path.lock().await;
        // The leader's snapshot may overtake one that is being built.
        if state.applied > self.saved.borrow().applied {
            let (path, bytes) = (lock.clone(), state.bytes());
            let written = tokio::task::spawn_blocking(move || disk::replace(&path, &bytes)).await;
            let written = written.map_err(io::Error::other).and_then(|result| result);
            written.map_err(|error| StorageIOError::write_snapshot(None, &error))?;
            println!("saved the snapshot at {}", name(state.applied));
            self.saved.send_replace(state);
        }
        Ok(())
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let state = self.current.borrow().clone();
        let snapshot = state.snapshot();
        self.save(state).await.map(|()| snapshot)
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        let state = self.current.borrow();
        Ok((state.applied, state.members.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<()>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let apply = |entry: Entry<Types>| {
            self.current.send_modify(|state| {
                state.applied = Some(entry.log_id);
                match entry.payload {
                    EntryPayload::Blank => {}
                    EntryPayload::Normal(number) => state.numbers.extend([number]),
                    EntryPayload::Membership(new) => {
                        state.members = StoredMembership::new(state.applied, new)
                    }
                }
            })
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        bytes: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        println!("installing the snapshot at {} with {}", name(meta.last_log_id), meta.last_membership);
        let state: State = serde_json::from_slice(bytes.get_ref())
            .map_err(|error| StorageIOError::read_snapshot(Some(meta.signature()), &error))?;
        self.save(state.clone()).await?;
        self.current.send_replace(state);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        let saved = self.saved.borrow();
        Ok(saved.applied.map(|_| saved.snapshot()))
    }
}
