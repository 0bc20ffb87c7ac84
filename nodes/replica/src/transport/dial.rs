//! The dialling side of a connection: one task a peer.

use super::quiet::Quiet;
use super::reader::FrameReader;
use super::{
    CONNECT_TIMEOUT, Failure, Outgoing, Pending, Transport, WRITE_BYTES, emptied, silence, write_all,
};
use crate::NodeId;
use crate::clock::Clock;
use crate::event::Event;
use crate::frame::{self, Frame, MAX_FRAME_BYTES};
use crate::trust::Credentials;
use crate::trust::handshake::{self, Denied, HANDSHAKE_TIMEOUT, Host, Seals};
use crate::trust::incarnations::LastHeard;
use crate::trust::seal::Seal;
use rt::net::TcpStream;
use rt::time::{self, Instant};
use rt::tls::Connection;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::sync::{mpsc, oneshot};

const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LONGEST_PAUSE: Duration = Duration::from_millis(500);
/// Between two warnings that a peer cannot be talked to.
const WARN_EVERY: Duration = Duration::from_secs(60);

pub(super) struct Link {
    pub(super) node: NodeId,
    pub(super) peer: NodeId,
    pub(super) address: String,
    pub(super) credentials: Credentials,
    /// What all connections share.
    pub(super) transport: Weak<Transport>,
    pub(super) queue: mpsc::Receiver<Outgoing>,
    pub(super) pending: Arc<Pending>,
    pub(super) reached: Arc<AtomicBool>,
    pub(super) events: mpsc::WeakSender<Event>,
    pub(super) warned: Option<Instant>,
    pub(super) clock: Clock,
    pub(super) alive_every: Duration,
}

/// A connection that is greeted.
struct Open {
    stream: Connection,
    seals: Seals,
    last_heard: Option<Arc<LastHeard>>,
    /// To be sent before all else.
    first: Vec<u8>,
}

/// Keeps a connection up until the queue closes.
pub(super) async fn run(mut link: Link) {
    let mut pause = FIRST_PAUSE;
    let mut redial = false;
    loop {
        // One that had held and broke is dialled again at once: whether anybody is there tells whether the
        // peer lives.
        let first = match std::mem::take(&mut redial) {
            true => None,
            false => match link.queue.recv().await {
                Some(first) => Some(first),
                None => return,
            },
        };
        let opened = link.open().await;
        link.reached.store(opened.is_ok(), Ordering::Relaxed);
        match opened {
            Ok(open) => {
                pause = FIRST_PAUSE;
                let began = Instant::now();
                let error = talk(&mut link, open, first).await;
                tracing::debug!(peer = link.peer, ?error, "connection to peer ended");
                link.pending.lose_sent();
                redial = began.elapsed() >= link.alive_every && !link.queue.is_closed();
            }
            Err(denied) => {
                let refused =
                    matches!(&denied, Denied::Io(e) if e.kind() == io::ErrorKind::ConnectionRefused);
                tracing::debug!(peer = link.peer, ?pause, %denied, "peer cannot be reached");
                drop_queued(&mut link, first);
                // A full event queue means the driver is behind; it learns of it the next time.
                if let Some(events) = link.events.upgrade() {
                    let _ = events.try_send(Event::Unreachable { peer: link.peer, refused });
                }
                time::sleep(pause).await;
                pause = (pause * 2).min(LONGEST_PAUSE);
                drop_all(&mut link);
            }
        }
    }
}

impl Link {
    /// Connects and greets; in the words of protocol 1 where nobody understands others.
    async fn open(&mut self) -> Result<Open, Denied> {
        let stream = self.connect().await?;
        if self.credentials.protocol < crate::format::PROTOCOL {
            return Ok(self.unproven(stream));
        }
        let greeting = time::timeout(HANDSHAKE_TIMEOUT, self.greet(stream));
        let greeted =
            greeting.await.unwrap_or_else(|time::Elapsed| Err(Denied::Io(io::ErrorKind::TimedOut.into())));
        let said = match greeted {
            Ok((stream, seals, host)) => self.met(host.incarnation).map(|last_heard| Open {
                stream,
                seals,
                last_heard: Some(last_heard),
                first: Vec::new(),
            }),
            Err(Denied::Unheard) if self.credentials.accept_unproven => {
                let stream = self.connect().await?;
                // Whatever it refused before: in this protocol nobody looks whose life it is.
                self.doubted(None);
                return Ok(self.unproven(stream));
            }
            Err(denied) => Err(denied),
        };
        self.doubted(said.as_ref().err());
        said
    }

    async fn greet(&self, stream: TcpStream) -> Result<(Connection, Seals, Host), Denied> {
        let mut stream = match self.credentials.dialled(stream).await {
            // Perhaps it has no certificate yet.
            Err(_) if self.credentials.tls_optional => self.connect().await?.into(),
            stream => stream?,
        };
        let (seals, host) = handshake::dial(&mut stream, &self.credentials, self.node, self.peer).await?;
        Ok((stream, seals, host))
    }

    async fn connect(&self) -> Result<TcpStream, Denied> {
        let connecting = time::timeout(CONNECT_TIMEOUT, TcpStream::connect(&self.address));
        let late = |time::Elapsed| Err(io::Error::from(io::ErrorKind::TimedOut));
        let stream = connecting.await.unwrap_or_else(late)?;
        if !self.credentials.allows(stream.peer_addr()?) {
            let text =
                "it is on another machine, and this node has neither a cluster secret nor certificates";
            return Err(Denied::Io(io::Error::new(io::ErrorKind::PermissionDenied, text)));
        }
        Ok(stream)
    }

    fn unproven(&self, stream: TcpStream) -> Open {
        let (cluster, from, to) = (self.credentials.number, self.node, self.peer);
        let hello = Frame::Hello { protocol: 1, cluster, from, to };
        Open { stream: stream.into(), seals: Seals::open(), last_heard: None, first: frame::encode(&hello) }
    }

    /// The peer's life is the one that answers at its address, unless that has gone back to old data.
    fn met(&self, incarnation: crate::trust::Incarnation) -> Result<Arc<LastHeard>, Denied> {
        match self.transport.upgrade() {
            Some(transport) => transport.incarnations.met(self.peer, incarnation).map_err(Denied::Refused),
            None => Ok(LastHeard::new(self.alive_every)),
        }
    }

    /// Keeps why the peer cannot be talked to although it answers, and says it once in a while.
    fn doubted(&mut self, denied: Option<&Denied>) {
        let denied = denied.filter(|denied| !matches!(denied, Denied::Io(_)));
        if let Some(transport) = self.transport.upgrade() {
            transport.estrange(self.peer, denied);
        }
        // A peer that ends while it is greeted is unheard as well: no reason to warn.
        if let Some(reason) = denied.filter(|denied| !matches!(denied, Denied::Unheard))
            && self.warned.is_none_or(|warned| warned.elapsed() >= WARN_EVERY)
        {
            self.warned = Some(Instant::now());
            let (node, peer, address) = (self.node, self.peer, &self.address);
            tracing::warn!(node, peer, address, %reason, "a peer cannot be talked to");
        }
    }
}

fn drop_queued(link: &mut Link, first: Option<Outgoing>) {
    if let Some(id) = first.and_then(|first| first.request) {
        link.pending.settle(id, Err(Failure::NotSent));
    }
    drop_all(link);
}

fn drop_all(link: &mut Link) {
    while let Ok(outgoing) = link.queue.try_recv() {
        if let Some(id) = outgoing.request {
            link.pending.settle(id, Err(Failure::NotSent));
        }
    }
}

/// Runs one connection until it breaks; says why it did.
async fn talk(link: &mut Link, open: Open, first: Option<Outgoing>) -> io::Error {
    let Open { stream, seals, last_heard, first: bytes } = open;
    let (reader, mut writer) = tokio::io::split(stream);
    let mut seal = seals.out;
    let mut buffer = Buffer { bytes, gone: Vec::new() };
    if link.clock.is_spoken() {
        // Before anything else, so that whoever hears from this node knows as much of formats as this one.
        seal.seal(&mut buffer.bytes, &frame::encode(&link.clock.question()));
    }
    if let Some(first) = first {
        buffer.take(link, &mut seal, first);
    }
    let budget = link.transport.upgrade().map(|transport| transport.budget.clone()).unwrap_or_default();
    let frames = FrameReader::new(reader, seals.into, MAX_FRAME_BYTES, silence(link.alive_every), budget)
        .with_last_heard(last_heard);
    let (pending, clock, peer) = (link.pending.clone(), link.clock.clone(), link.peer);
    let hear = |asked_ms, wall_ms, agreed_ms| clock.hear(peer, asked_ms, wall_ms, agreed_ms);
    let reading = read_answers(frames, &pending, hear);
    let writing = write_queue(link, &mut writer, seal, buffer);
    rt::select! {
        error = reading => error,
        error = writing => error,
    }
}

/// What is written next, and who wants to know when it is.
struct Buffer {
    bytes: Vec<u8>,
    gone: Vec<oneshot::Sender<()>>,
}

impl Buffer {
    fn take(&mut self, link: &Link, seal: &mut Seal, outgoing: Outgoing) {
        seal.seal(&mut self.bytes, &outgoing.bytes);
        self.gone.extend(outgoing.gone);
        if let Some(id) = outgoing.request {
            link.pending.mark_sent(id);
        }
    }

    fn written(&mut self) {
        emptied(&mut self.bytes);
        for gone in self.gone.drain(..) {
            // Whoever wanted to know has given up meanwhile.
            let _ = gone.send(());
        }
    }
}

async fn write_queue(
    link: &mut Link,
    writer: &mut WriteHalf<Connection>,
    mut seal: Seal,
    mut buffer: Buffer,
) -> io::Error {
    let mut quiet = Quiet::new(link.alive_every);
    loop {
        // Whatever else can run now may have more to send: each write is a system call here and a wake there.
        rt::task::yield_now().await;
        while buffer.bytes.len() < WRITE_BYTES
            && let Ok(outgoing) = link.queue.try_recv()
        {
            buffer.take(link, &mut seal, outgoing);
        }
        if rt::buggify!("transport: a connection is dropped before sending", 0.005) {
            return io::ErrorKind::ConnectionAborted.into();
        }
        match write_all(writer, &buffer.bytes).await {
            Ok(()) if rt::buggify!("transport: a connection is dropped after sending", 0.005) => {
                return io::ErrorKind::ConnectionAborted.into();
            }
            Ok(()) => buffer.written(),
            Err(error) => return error,
        }
        rt::select! {
            outgoing = link.queue.recv() => match outgoing {
                Some(outgoing) => buffer.take(link, &mut seal, outgoing),
                None => return io::ErrorKind::ConnectionAborted.into(),
            },
            () = quiet.too_long() => seal.seal(&mut buffer.bytes, &frame::encode(&Frame::Alive)),
        }
    }
}

async fn read_answers(
    mut frames: FrameReader<ReadHalf<Connection>>,
    pending: &Pending,
    hear: impl Fn(u64, u64, Option<u64>),
) -> io::Error {
    loop {
        match frames.next().await {
            Ok(Some(Frame::Response { id, response })) => pending.settle(id, Ok(response)),
            Ok(Some(Frame::ClockShows { asked_ms, wall_ms, agreed_ms })) => {
                hear(asked_ms, wall_ms, agreed_ms);
            }
            Ok(Some(Frame::Alive)) => {}
            Ok(Some(_)) => return io::Error::new(io::ErrorKind::InvalidData, "not an answer"),
            Ok(None) => return io::ErrorKind::UnexpectedEof.into(),
            Err(error) => return error,
        }
    }
}
