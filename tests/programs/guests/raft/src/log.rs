//! The log store: one file with a line of JSON for each change. One thread writes and syncs them, in their order.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, mpsc};
use std::time::Duration;

use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, StorageError, StorageIOError, Vote};
use serde::{Deserialize, Serialize};
use tokio::sync::{oneshot, watch};

use crate::{Types, disk, machine};

type Stored<T> = Result<T, StorageError<u64>>;
type Done = Box<dyn FnOnce(io::Result<()>) + Send>;

#[derive(Clone, Default, Serialize, Deserialize)]
struct State {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

#[derive(Clone, Serialize, Deserialize)]
enum Change {
    /// It begins a new file.
    All(State),
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    Append(Vec<Entry<Types>>),
    Truncate(u64),
}

impl Change {
    fn apply(self, state: &mut State) {
        match self {
            Self::All(all) => *state = all,
            Self::Vote(vote) => state.vote = Some(vote),
            Self::Committed(id) => state.committed = id,
            Self::Append(entries) => {
                state.entries.extend(entries.into_iter().map(|it| (it.log_id.index, it)))
            }
            Self::Truncate(since) => drop(state.entries.split_off(&since)),
        }
    }

    fn line(&self) -> io::Result<Vec<u8>> {
        Ok((serde_json::to_string(self)? + "\n").into())
    }
}

#[derive(Clone)]
pub struct Log {
    state: Arc<Mutex<State>>,
    writer: mpsc::Sender<(Change, Done)>,
    /// If this is set, a purge waits for its snapshot.
    snapshots: Option<watch::Receiver<machine::State>>,
}

impl Log {
    pub fn open(path: PathBuf, snapshots: Option<watch::Receiver<machine::State>>) -> io::Result<Self> {
        let mut state = State::default();
        // Only the last line can be torn, because each one is synced before the next is written.
        for line in disk::read(&path)?.split(|&byte| byte == b'\n') {
            let Ok(change) = serde_json::from_slice::<Change>(line) else { break };
            change.apply(&mut state);
        }
        // This drops a torn line, and makes durable what a killed process has left unsynced in the directory.
        let mut file = disk::replace(&path, &Change::All(state.clone()).line()?)?;
        let last = state.entries.values().last().map(|entry| entry.log_id);
        println!("the log is purged up to {}, and its last entry is {}", name(state.purged), name(last));

        let (writer, changes) = mpsc::channel::<(Change, Done)>();
        std::thread::spawn(move || {
            for (change, done) in changes {
                let result = change.line().and_then(|line| match change {
                    Change::All(_) => disk::replace(&path, &line).map(|new| file = new),
                    _ => file.write_all(&line).and_then(|()| file.sync_data()),
                });
                let failed = result.is_err();
                done(result);
                // Nothing may follow a change that has failed.
                if failed {
                    break;
                }
            }
        });
        Ok(Self { state: Arc::new(Mutex::new(state)), writer, snapshots })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no holder of the lock panics")
    }

    /// Readers see the change at once, and `done` is called when it is durable.
    fn submit(&self, change: Change, done: Done) {
        change.clone().apply(&mut self.state());
        if let Err(mpsc::SendError((_, done))) = self.writer.send((change, done)) {
            done(Err(io::Error::other("an earlier write has failed")));
        }
    }

    async fn store(&self, change: Change) -> Stored<()> {
        let (sender, receiver) = oneshot::channel();
        self.submit(change, Box::new(|result| drop(sender.send(result))));
        let result = receiver.await.map_err(io::Error::other).and_then(|result| result);
        Ok(result.map_err(|error| StorageIOError::write_logs(&error))?)
    }
}

/// An entry's id as the logs show it.
pub fn name(id: Option<LogId<u64>>) -> String {
    id.map_or("none".into(), |id| id.to_string())
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64> + Clone + Debug + Send,
    {
        Ok(self.state().entries.values().filter(|it| range.contains(&it.log_id.index)).cloned().collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let state = self.state();
        let last = state.entries.values().last().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: state.purged, last_log_id: last.or(state.purged) })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.store(Change::Vote(*vote)).await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.state().vote)
    }

    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Stored<()> {
        self.store(Change::Committed(id)).await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId<u64>>> {
        Ok(self.state().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let change = Change::Append(entries.into_iter().collect());
        self.submit(change, Box::new(|result| callback.log_io_completed(result)));
        Ok(())
    }

    async fn truncate(&mut self, since: LogId<u64>) -> Stored<()> {
        println!("truncating the log from {since}");
        self.store(Change::Truncate(since.index)).await
    }

    async fn purge(&mut self, upto: LogId<u64>) -> Stored<()> {
        if let Some(snapshots) = &mut self.snapshots {
            // If the snapshot cannot be written, the library would not notice while it waits here.
            let covered = snapshots.wait_for(|saved| saved.applied >= Some(upto));
            let covered = tokio::time::timeout(Duration::from_secs(30), covered).await;
            covered.map(drop).map_err(|error| StorageIOError::write_logs(&error))?;
        }
        println!("purging the log up to {upto}");
        let mut state = self.state().clone();
        state.entries.retain(|&index, _| index > upto.index);
        state.purged = Some(upto);
        self.store(Change::All(state)).await
    }
}
