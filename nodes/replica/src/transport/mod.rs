//! Connections between nodes: one dialled to each peer, kept up while there is something to say.
//!
//! Queues are bounded. A raft message that finds its queue full is dropped (raft sends it again); a
//! request is refused at once. A connection over which no byte comes for [`SILENCE`] is closed, so a peer
//! that vanished without a word is noticed. Who may say what: `acceptor`; how it is proven: [`crate::trust`].

mod acceptor;
pub mod bootstrap;
mod dial;
mod listen;
mod quiet;
mod reader;
mod reply;
mod session;
mod slots;
mod unsent;

use crate::clock::Clock;
use crate::directory::Directory;
use crate::event::Event;
use crate::frame::{self, Frame, Request, Response};
use crate::trust::Credentials;
use crate::trust::handshake::{Denied, RefusalReason};
use crate::trust::incarnations::Incarnations;
use crate::{NodeId, ReplicaOptions};
use parking_lot::{Mutex, MutexGuard};
use rt::task::TaskGroup;
use rt::time;
use std::collections::BTreeMap;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};

pub(crate) use listen::{listen, submit};
pub(crate) use reader::{Budget, FrameReader};
pub(crate) use reply::ReadyReply;
pub use reply::{Answer, ReplyTo};
pub use session::PeerSession;
pub(crate) use unsent::Unsent;

/// Each side of a connection says at least this often that it lives, or every [`ALIVE_TICKS`] ticks of raft if that
/// is longer: whoever gives others more time asks after them less often.
const ALIVE_EVERY: Duration = Duration::from_secs(1);
const ALIVE_TICKS: u32 = 10;
/// After this long without a byte a connection counts as dead.
pub const SILENCE: Duration = silence(ALIVE_EVERY);
/// Longest time in which not a byte can be written, to a peer that is heard: it is busy, or its link is thin.
const STALL: Duration = Duration::from_secs(30);
/// Frames that may wait for a peer.
const FRAMES: usize = 4096;
/// Bytes of raft messages that may wait for a peer; beyond them only small ones are taken, heartbeats above all.
const WAITING_BYTES: usize = 16 << 20;
/// A small message.
const SMALL_BYTES: usize = 4 << 10;
/// Bytes gathered into one write at most.
const WRITE_BYTES: usize = 1 << 20;
/// Longest wait for a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

/// How long a connection may be silent whose sides speak this often.
const fn silence(alive_every: Duration) -> Duration {
    alive_every.saturating_mul(4)
}

/// Why a request to a peer has no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// It was never sent.
    #[error("not sent")]
    NotSent,
    /// It was sent, or perhaps sent, and the connection broke.
    #[error("sent, but the connection broke before the answer")]
    Lost,
}

type Waiting = oneshot::Sender<Result<Response, Failure>>;

/// Connections to all peers of a node.
pub struct Transport {
    node: NodeId,
    credentials: Credentials,
    /// Addresses that somebody wrote down by hand go before those that the cluster remembers: who moves
    /// machines tells every node so.
    configured: BTreeMap<NodeId, String>,
    events: mpsc::WeakSender<Event>,
    clock: Clock,
    known: Mutex<Known>,
    /// Which process lives under each id.
    incarnations: Incarnations,
    /// How often each side of a connection says that it lives.
    alive_every: Duration,
    /// Peers that answer and cannot be talked to.
    unusable: Mutex<BTreeMap<NodeId, UnusablePeer>>,
    /// Memory for what comes in.
    budget: Budget,
    /// For the connections, which share all this.
    own: Weak<Transport>,
    /// Stops the connections with the transport.
    links: TaskGroup,
}

#[derive(Default)]
struct Known {
    directory: Directory,
    peers: BTreeMap<NodeId, Peer>,
}

struct Peer {
    address: String,
    queue: mpsc::Sender<Outgoing>,
    pending: Arc<Pending>,
    /// False while nobody is met at the address.
    reached: Arc<AtomicBool>,
    /// Bytes of raft messages in the queue.
    waiting: Unsent,
}

/// Why a peer that answers cannot be talked to.
struct UnusablePeer {
    /// It takes this node for a second process under its id.
    doubt: Option<RefusalReason>,
    /// It says that this node was removed.
    dismisses: bool,
    text: String,
}

/// A frame on its way to a connection.
#[derive(Default)]
struct Outgoing {
    bytes: Vec<u8>,
    /// Number of the request in it, if it is one.
    request: Option<u64>,
    /// Told when it has gone into the connection; dropped when it never will.
    gone: Option<oneshot::Sender<()>>,
    /// What it weighs among those that wait for the peer.
    _weight: Option<unsent::Weight>,
}

/// Requests without an answer.
#[derive(Default)]
struct Pending(Mutex<PendingState>);

#[derive(Default)]
struct PendingState {
    next: u64,
    waiting: BTreeMap<u64, (Waiting, bool)>,
}

impl Pending {
    fn lock(&self) -> MutexGuard<'_, PendingState> {
        self.0.lock()
    }

    fn add(&self, waiting: Waiting) -> u64 {
        let mut state = self.lock();
        // Those who gave up waiting are not kept.
        if state.waiting.len() >= 1024 {
            state.waiting.retain(|_, (waiting, _)| !waiting.is_closed());
        }
        let id = state.next;
        state.next += 1;
        state.waiting.insert(id, (waiting, false));
        id
    }

    fn mark_sent(&self, id: u64) {
        if let Some((_, sent)) = self.lock().waiting.get_mut(&id) {
            *sent = true;
        }
    }

    fn settle(&self, id: u64, result: Result<Response, Failure>) {
        let waiting = self.lock().waiting.remove(&id);
        if let Some((waiting, _)) = waiting {
            // Nobody waits any more: the answer has no taker.
            let _ = waiting.send(result);
        }
    }

    /// The connection broke: whatever went over it has no answer any more.
    fn lose_sent(&self) {
        let sent: Vec<u64> =
            self.lock().waiting.iter().filter(|(_, (_, sent))| *sent).map(|(id, _)| *id).collect();
        for id in sent {
            self.settle(id, Err(Failure::Lost));
        }
    }
}

impl Transport {
    /// Starts a task for each peer; news of unreachable peers go to `events`.
    pub fn start(options: &ReplicaOptions, events: &mpsc::Sender<Event>) -> Arc<Self> {
        let alive_every = ALIVE_EVERY.max(options.tick * ALIVE_TICKS);
        let transport = Arc::new_cyclic(|own| Transport {
            node: options.node,
            credentials: options.credentials.clone(),
            configured: options.peers.clone(),
            events: events.downgrade(),
            clock: Clock::new(options.node, options.format, alive_every),
            known: Mutex::default(),
            incarnations: Incarnations::new(alive_every),
            alive_every,
            unusable: Mutex::default(),
            budget: Budget::default(),
            own: own.clone(),
            links: TaskGroup::default(),
        });
        let configured = Directory::configured(options.peers.clone());
        transport.connect(&mut transport.lock(), configured);
        transport
    }

    /// Where `node` is thought to be.
    pub(crate) fn address_of(&self, node: NodeId) -> Option<String> {
        self.lock().directory.addresses.get(&node).cloned()
    }

    /// True if a process under that id was heard just now, and proved that it belongs to the cluster.
    pub fn hears(&self, node: NodeId) -> bool {
        self.incarnations.hears(node)
    }

    /// `peer` answers and cannot be talked to, or can again.
    fn estrange(&self, peer: NodeId, denied: Option<&Denied>) {
        let mut unusable = self.unusable();
        let Some(denied) = denied else {
            unusable.remove(&peer);
            return;
        };
        let doubt = match denied {
            Denied::Refused(why @ (RefusalReason::Double | RefusalReason::OldData)) => Some(*why),
            _ => None,
        };
        let dismisses = matches!(denied, Denied::Refused(RefusalReason::Removed));
        unusable.insert(peer, UnusablePeer { doubt, dismisses, text: denied.to_string() });
    }

    /// Why others refuse this node, if they take it for a second process under its id.
    pub fn doubts(&self) -> Option<RefusalReason> {
        self.unusable().values().find_map(|unusable| unusable.doubt)
    }

    /// True if a peer refuses this node because it was removed.
    pub fn is_dismissed(&self) -> bool {
        self.unusable().values().any(|unusable| unusable.dismisses)
    }

    /// A peer that answers and cannot be talked to, and why: the first of them.
    pub fn unusable_peer(&self) -> Option<(NodeId, String)> {
        self.unusable().iter().next().map(|(peer, unusable)| (*peer, unusable.text.clone()))
    }

    fn unusable(&self) -> MutexGuard<'_, BTreeMap<NodeId, UnusablePeer>> {
        self.unusable.lock()
    }

    fn lock(&self) -> MutexGuard<'_, Known> {
        self.known.lock()
    }

    /// The cluster's time, as it is known here.
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// The nodes as they are known now.
    pub fn directory(&self) -> Directory {
        self.lock().directory.clone()
    }

    /// True if `node` was removed from the cluster.
    pub fn is_removed(&self, node: NodeId) -> bool {
        self.lock().directory.removed.contains(&node)
    }

    /// True if `node` can be sent to.
    pub fn knows(&self, node: NodeId) -> bool {
        self.lock().peers.contains_key(&node)
    }

    /// True if `node` can be sent to, and was met where it is thought to be when it was last looked for.
    pub fn reaches(&self, node: NodeId) -> bool {
        self.lock().peers.get(&node).is_some_and(|peer| peer.reached.load(Ordering::Relaxed))
    }

    /// What another node says of the nodes' addresses, from its table of that version. The table itself,
    /// when it comes, says more: it goes before what was heard, even if it is newer by one only.
    pub fn hear(&self, version: u64, addresses: BTreeMap<NodeId, String>) {
        let mut known = self.lock();
        if version <= known.directory.version {
            return;
        }
        let (started, removed) = (addresses.keys().copied().collect(), known.directory.removed.clone());
        self.connect(&mut known, Directory { version: version - 1, addresses, started, removed });
    }

    /// Newer news of the nodes: connections to new ones begin, those to others end.
    pub fn learn(&self, directory: Directory) {
        let mut known = self.lock();
        if directory.version > known.directory.version {
            self.connect(&mut known, directory);
        }
    }

    fn connect(&self, known: &mut Known, mut directory: Directory) {
        for (node, address) in &mut directory.addresses {
            if let Some(configured) = self.configured.get(node) {
                address.clone_from(configured);
            }
        }
        let addresses = &directory.addresses;
        self.clock.count(addresses.keys().copied().collect());
        known.peers.retain(|node, peer| addresses.get(node) == Some(&peer.address));
        self.unusable().retain(|node, _| addresses.contains_key(node));
        for (&node, address) in addresses.iter().filter(|(node, _)| **node != self.node) {
            known.peers.entry(node).or_insert_with(|| self.dial(node, address));
        }
        known.directory = directory;
    }

    fn dial(&self, node: NodeId, address: &str) -> Peer {
        let (queue, receiver) = mpsc::channel(FRAMES);
        let pending = Arc::new(Pending::default());
        let reached = Arc::new(AtomicBool::new(true));
        self.links.spawn(dial::run(dial::Link {
            node: self.node,
            peer: node,
            address: address.to_owned(),
            credentials: self.credentials.clone(),
            transport: self.own.clone(),
            warned: None,
            queue: receiver,
            pending: pending.clone(),
            reached: reached.clone(),
            events: self.events.clone(),
            clock: self.clock.clone(),
            alive_every: self.alive_every,
        }));
        Peer { address: address.to_owned(), queue, pending, reached, waiting: Unsent::default() }
    }

    /// Sends a frame to `peer`, if there is room for it now. False if it was dropped.
    pub fn send(&self, peer: NodeId, frame: &Frame) -> bool {
        let known = self.lock();
        let Some(peer) = known.peers.get(&peer) else { return false };
        let bytes = frame::encode(frame);
        if bytes.len() > SMALL_BYTES && peer.waiting.bytes() > WAITING_BYTES {
            return false;
        }
        let _weight = Some(peer.waiting.add(bytes.len()));
        peer.queue.try_send(Outgoing { bytes, _weight, ..Outgoing::default() }).is_ok()
    }

    /// Sends a frame to all peers that have room for it now.
    pub fn broadcast(&self, frame: &Frame) {
        let bytes = frame::encode(frame);
        for peer in self.lock().peers.values() {
            // Dropped where there is no room: what is broadcast is said again.
            let _ = peer.queue.try_send(Outgoing { bytes: bytes.clone(), ..Outgoing::default() });
        }
    }

    /// Sends a frame to `peer` and waits for room in its queue. What is given tells when the frame has gone
    /// into the connection, and fails when it never will.
    pub(crate) async fn send_tracked(&self, peer: NodeId, frame: &Frame) -> Option<oneshot::Receiver<()>> {
        let queue = self.lock().peers.get(&peer).map(|peer| peer.queue.clone())?;
        let (gone, told) = oneshot::channel();
        let outgoing = Outgoing { bytes: frame::encode(frame), gone: Some(gone), ..Outgoing::default() };
        queue.send(outgoing).await.ok().map(|()| told)
    }

    /// Asks `peer`. What is given brings its answer, without a deadline; if it ends without one, that is
    /// [`Failure::Lost`].
    pub fn request(&self, peer: NodeId, request: Request) -> oneshot::Receiver<Result<Response, Failure>> {
        let peer = self.lock().peers.get(&peer).map(|peer| (peer.queue.clone(), peer.pending.clone()));
        let (waiting, answer) = oneshot::channel();
        let Some((queue, pending)) = peer else {
            // Its receiver is still here.
            let _ = waiting.send(Err(Failure::NotSent));
            return answer;
        };
        // The sender lives in `pending` until it is settled, or the connection ends.
        let id = pending.add(waiting);
        let bytes = frame::encode(&Frame::Request { id, request });
        if queue.try_send(Outgoing { bytes, request: Some(id), ..Outgoing::default() }).is_err() {
            pending.settle(id, Err(Failure::NotSent));
        }
        answer
    }
}

/// A buffer for the next frames: one that has held a large frame does not keep its memory.
fn emptied(buffer: &mut Vec<u8>) {
    if buffer.capacity() > 2 * WRITE_BYTES { *buffer = Vec::new() } else { buffer.clear() }
}

/// Writes all `bytes`, however long it takes, as long as some go out.
pub(crate) async fn write_all<W: AsyncWrite + Unpin>(writer: &mut W, mut bytes: &[u8]) -> io::Result<()> {
    while !bytes.is_empty() {
        match time::timeout(STALL, writer.write(bytes)).await {
            Ok(Ok(0)) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(Ok(written)) => bytes = bytes.get(written..).unwrap_or_default(),
            Ok(Err(error)) => return Err(error),
            Err(time::Elapsed) => return Err(io::ErrorKind::TimedOut.into()),
        }
    }
    // TLS keeps the last few KiB until it is told that nothing follows.
    time::timeout(STALL, writer.flush())
        .await
        .unwrap_or_else(|time::Elapsed| Err(io::ErrorKind::TimedOut.into()))
}
