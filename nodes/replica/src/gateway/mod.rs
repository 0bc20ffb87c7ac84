//! Writes and reads from any node to the leader of any group.
//!
//! Writes to a group that wait together go together, as one batch. A batch goes to the node that was
//! last known to lead, and follows hints. It is sent again only when it certainly was not done; or when
//! it carries an idempotency key.

mod batch;
mod route;

use crate::envelope::{Answer, Envelope};
use crate::frame::{Consistency, READS_WITHIN, Refusal, Request, Response};
use crate::members::GroupSpec;
use crate::members::Target;
use crate::options::ANNOUNCE_TICKS;
use crate::options::ReplicaOptions;
use crate::transport::Transport;
pub use crate::trust::handshake::RefusalReason;
use crate::{GroupId, NodeId};
use batch::Batcher;
use parking_lot::Mutex;
use route::Attempt;
pub(crate) use route::Routes;
use rt::task::TaskGroup;
use rt::time::{self, Instant};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};

/// Writes of a group that wait here; one more is refused.
const QUEUE: usize = 8192;
/// How long a leader may take to take a node in: it asks others before.
const JOIN_PATIENCE: Duration = Duration::from_secs(5);

/// Why a write has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WriteError {
    /// Too much to do. Nothing was done.
    #[error("too many writes are waiting")]
    Busy,
    /// No leader was found in time. Nothing was done.
    #[error("no leader of the partition could be reached in time")]
    Unavailable,
    /// It may have been done, may still be, or never will.
    #[error("the outcome of the write is unknown")]
    Unknown,
    /// The idempotency key belongs to another write. Nothing was done.
    #[error("the idempotency key was used for another write")]
    KeyReused,
    /// There is no such group.
    #[error("no such partition")]
    NoGroup,
    /// There is no room to remember one more idempotency key. Nothing was done.
    #[error(
        "the partition remembers as many idempotency keys as it has room for; try again in {retry_after_ms} ms, \
         or without a key"
    )]
    NoRoomForKey {
        /// Until the first of them is forgotten.
        retry_after_ms: u64,
    },
    /// The disks of a majority are full. Nothing was done.
    #[error(
        "the partition's disks are nearly full, and it takes no writes until there is room; reads are answered"
    )]
    NoRoom,
}

/// Why a read has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    /// No replica that may answer was reached in time.
    #[error("no replica that may answer could be reached in time")]
    Unavailable,
    /// Too much to do.
    #[error("too many reads are waiting")]
    Busy,
    /// There is no such group.
    #[error("no such partition")]
    NoGroup,
    /// Too many queries that look through much.
    #[error("too many queries that look through much are under way; try again in a moment")]
    Overloaded,
}

/// A write's answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Written {
    /// Index of its entry in the group's log.
    pub index: u64,
    /// The state machine's answer.
    pub answer: Vec<u8>,
}

/// A read's answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadAnswer {
    /// Index that the answering replica had applied.
    pub applied: u64,
    /// The state machine's answer.
    pub answer: Vec<u8>,
}

/// A write on its way.
struct Write {
    envelope: Envelope,
    deadline: Instant,
    reply: oneshot::Sender<Result<Written, WriteError>>,
    /// Held until it is over, also if whoever sent it has gone.
    _room: OwnedSemaphorePermit,
}

/// The way to all groups. Clones share it.
#[derive(Clone)]
pub struct Gateway {
    shared: Arc<Shared>,
}

struct Shared {
    routes: Routes,
    options: ReplicaOptions,
    queues: Mutex<BTreeMap<GroupId, mpsc::Sender<Write>>>,
    /// Bytes that are left of [`ReplicaOptions::waiting_write_bytes`].
    room: Arc<Semaphore>,
    /// Stops the batchers with the replica.
    batchers: TaskGroup,
}

impl Gateway {
    pub(crate) fn new(options: &ReplicaOptions, routes: Routes) -> Self {
        let shared = Shared {
            routes,
            options: options.clone(),
            queues: Mutex::default(),
            room: Arc::new(Semaphore::new(options.waiting_write_bytes as usize)),
            batchers: TaskGroup::default(),
        };
        Gateway { shared: Arc::new(shared) }
    }

    /// Makes known where a group lives now.
    pub fn place_group(&self, spec: &GroupSpec) {
        let mut queues = self.shared.queues.lock();
        self.shared.routes.place(spec);
        if queues.contains_key(&spec.group) {
            return;
        }
        let (queue, receiver) = mpsc::channel(QUEUE);
        let batcher = Batcher::new(spec.group, self.shared.routes.clone(), &self.shared.options);
        self.shared.batchers.spawn(batcher.run(receiver));
        queues.insert(spec.group, queue);
    }

    /// Groups known here.
    pub fn groups(&self) -> Vec<GroupId> {
        self.shared.queues.lock().keys().copied().collect()
    }

    /// Puts a command into a group's log and waits for its answer until `deadline` at the latest.
    ///
    /// # Errors
    /// [`WriteError`]; only [`WriteError::Unknown`] leaves open whether it was done.
    pub async fn write(
        &self,
        group: GroupId,
        envelope: Envelope,
        deadline: Instant,
    ) -> Result<Written, WriteError> {
        let (reply, answer) = oneshot::channel();
        {
            let queues = self.shared.queues.lock();
            let queue = queues.get(&group).ok_or(WriteError::NoGroup)?;
            // One that is larger has to be alone.
            let most = self.waiting_budget_bytes();
            let bytes = u32::try_from(envelope.payload.len()).unwrap_or(u32::MAX).min(most);
            let room = self.shared.room.clone().try_acquire_many_owned(bytes);
            let room = room.map_err(|_| WriteError::Busy)?;
            queue.try_send(Write { envelope, deadline, reply, _room: room }).map_err(|_| WriteError::Busy)?;
        }
        match time::timeout_at(deadline, answer).await {
            Ok(Ok(result)) => result,
            // The batcher ended with it, or the time is up with the write somewhere on its way.
            Ok(Err(_)) | Err(time::Elapsed) => Err(WriteError::Unknown),
        }
    }

    /// Bytes of writes that wait here or are under way.
    pub fn waiting_bytes(&self) -> u64 {
        u64::from(self.waiting_budget_bytes()) - self.shared.room.available_permits() as u64
    }

    /// Bytes of them that there may be.
    pub fn waiting_budget_bytes(&self) -> u32 {
        self.shared.options.waiting_write_bytes
    }

    /// Asks a group's state machine, until `deadline` at the latest.
    pub async fn read(
        &self,
        group: GroupId,
        query: Vec<u8>,
        consistency: Consistency,
        deadline: Instant,
    ) -> Result<ReadAnswer, ReadError> {
        let routes = &self.shared.routes;
        let mut pause = route::FIRST_PAUSE;
        let mut nearest = consistency == Consistency::Stale;
        loop {
            let node = if nearest { routes.nearest(group) } else { routes.leader(group) };
            // A replica here that cannot answer is not asked twice.
            nearest = false;
            let node = node.ok_or(ReadError::NoGroup)?;
            // A read has no effect: whatever went wrong, it may be asked again.
            let patience = self.read_patience().min(deadline - Instant::now());
            let request = if node == self.shared.options.node || routes.everybody_speaks(READS_WITHIN) {
                // Rounded up: who is asked stops no earlier than the asker.
                let within_ms = u64::try_from(patience.as_millis()).unwrap_or(u64::MAX).saturating_add(1);
                Request::ReadWithin { group, query: query.clone(), consistency, within_ms }
            } else {
                Request::Read { group, query: query.clone(), consistency }
            };
            match routes.attempt(group, node, request, patience).await {
                Attempt::Answered(Response::Read { applied, answer }) => {
                    return Ok(ReadAnswer { applied, answer });
                }
                Attempt::Answered(Response::Refused(Refusal::Busy)) => return Err(ReadError::Busy),
                Attempt::Answered(Response::Refused(Refusal::Overloaded)) => {
                    return Err(ReadError::Overloaded);
                }
                Attempt::Answered(Response::Refused(Refusal::NotLeader { leader })) => {
                    routes.learn(group, node, leader);
                }
                _ => routes.learn(group, node, None),
            }
            // Each wait ends by the deadline, so no second timer has to be set for every read.
            time::sleep_until(deadline.min(Instant::now() + pause)).await;
            if Instant::now() >= deadline {
                return Err(ReadError::Unavailable);
            }
            pause = (pause * 2).min(route::LONGEST_PAUSE);
        }
    }

    /// Asks a group's leader for a change of its members, until `deadline` at the latest. Asked again it
    /// does nothing twice. `None` if no leader answered in time.
    pub async fn reconfigure(&self, target: Target, deadline: Instant) -> Option<Response> {
        self.ask_leader(target.group, Request::Reconfigure(target), self.read_patience(), deadline).await
    }

    /// Asks a group's leader who belongs to it, until `deadline` at the latest.
    pub async fn members(&self, group: GroupId, deadline: Instant) -> Option<Response> {
        self.ask_leader(group, Request::Members { group }, self.read_patience(), deadline).await
    }

    /// Asks group 0's leader to take a node in, until `deadline` at the latest. `None` if no leader answered in
    /// time: then it may have been taken in all the same.
    pub async fn join(&self, command: Vec<u8>, deadline: Instant) -> Option<Response> {
        self.ask_leader(0, Request::Join { command }, JOIN_PATIENCE, deadline).await
    }

    /// The connections to other nodes, and what is known of them and of the time.
    pub fn transport(&self) -> &Transport {
        self.shared.routes.transport()
    }

    async fn ask_leader(
        &self,
        group: GroupId,
        request: Request,
        patience: Duration,
        deadline: Instant,
    ) -> Option<Response> {
        let routes = &self.shared.routes;
        let asking = async {
            loop {
                let node = routes.leader(group)?;
                match routes.attempt(group, node, request.clone(), patience).await {
                    Attempt::Answered(Response::Refused(Refusal::NotLeader { leader })) => {
                        routes.learn(group, node, leader);
                    }
                    Attempt::Answered(Response::Refused(Refusal::NoReplica))
                    | Attempt::NotSent
                    | Attempt::Lost => routes.learn(group, node, None),
                    Attempt::Answered(response) => return Some(response),
                }
                time::sleep(route::LONGEST_PAUSE).await;
            }
        };
        time::timeout_at(deadline, asking).await.ok().flatten()
    }

    /// True if a group has a leader, as far as is known here: leaders say so again and again.
    pub fn hears_leader(&self, group: GroupId) -> bool {
        self.shared.routes.hears_leader(group, self.shared.options.tick * 3 * ANNOUNCE_TICKS)
    }

    /// A number that stays as it is while no replica here applies anything and no group gets another leader: whoever
    /// looks again and again need not ask the replicas then.
    pub fn moves(&self) -> u64 {
        self.shared.routes.moves()
    }

    /// Waits until [`Gateway::moves`] is not `since` any more.
    pub async fn move_since(&self, since: u64) {
        self.shared.routes.move_since(since).await;
    }

    /// Whoever has no replica here asks these before others, where an older answer will do.
    pub fn neighbours(&self, nodes: BTreeSet<NodeId>) {
        self.shared.routes.neighbours(nodes);
    }

    /// The format that every member has been heard to speak: what older ones do not know is not sent.
    pub fn everybody_speaks(&self, format: u32) {
        self.shared.routes.speak(format);
    }

    /// How long one replica may take for a read before another is asked.
    fn read_patience(&self) -> Duration {
        self.shared.options.tick * self.shared.options.election_ticks as u32
    }
}

/// What an answer to a proposal means for one of its writes.
fn written(index: u64, answer: Answer) -> Result<Written, WriteError> {
    match answer {
        Answer::Applied(answer) => Ok(Written { index, answer }),
        Answer::KeyReused => Err(WriteError::KeyReused),
        Answer::NoRoomForKey { retry_after_ms } => Err(WriteError::NoRoomForKey { retry_after_ms }),
    }
}

/// A node id as a hint.
type Hint = Option<NodeId>;

#[cfg(test)]
mod tests;
