//! The kernel's side of a socket: its addresses, its options, what it is used for, and what has happened to it.

use super::address::{Address, Claim, Family, Kind, Name};
use super::connection::Connection;
use super::inbox::Inbox;
use super::mailbox::Mailbox;
use super::readiness::{Readiness, Waiters};
use super::settings::Settings;
use super::tap::UnixSide;
use crate::acts::What;
use crate::machine_id::MachineId;
use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Weak};
use std::time::Instant;

/// `net.core.somaxconn`.
const MAX_BACKLOG: u32 = 4096;

/// Fails with an error number of Linux.
pub(super) fn fail<T>(errno: i32) -> io::Result<T> {
    Err(io::Error::from_raw_os_error(errno))
}

pub(super) struct Endpoint {
    pub(super) id: u64,
    pub(super) machine: MachineId,
    pub(super) family: Family,
    pub(super) kind: Kind,
    pub(super) readers: Arc<Waiters>,
    pub(super) writers: Arc<Waiters>,
    /// See [`super::Descriptor::hand_to_program`].
    of_program: AtomicBool,
    state: Mutex<EndpointState>,
}

pub(super) struct EndpointState {
    pub(super) role: Role,
    pub(super) settings: Settings,
    /// What the machine's table has it under.
    pub(super) name: Option<Name>,
    /// Of a Unix socket.
    pub(super) unix_address: Address,
    /// Of a TCP or UDP socket. A port that was given back is still shown.
    pub(super) local: SocketAddr,
    pub(super) holds_port: bool,
    /// `bind` named them: they outlast a connection.
    pub(super) ip_is_pinned: bool,
    pub(super) port_is_pinned: bool,
    pub(super) progress: Progress,
    /// `SO_ERROR`: it is said once.
    pub(super) error: Option<i32>,
    pub(super) read_shut: bool,
    pub(super) write_shut: bool,
}

/// What the caller of TCP's `connect` has been told, which lags behind the handshake.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    Unconnected,
    Connecting,
    Connected,
    /// It was shut down after its connection had failed, and before `connect` said so. It is of no more use.
    Abandoned,
}

pub(super) enum Role {
    /// A stream socket that neither listens nor is connected.
    Idle,
    Listening(Backlog),
    /// A TCP socket in the handshake of the connection with this number.
    Dialing(u64),
    Tcp(TcpEnd),
    Udp(UdpPort),
    UnixStream(UnixEnd),
    UnixDatagram(UnixPort),
    Closed,
}

/// Connections that are open, and that nobody has accepted yet.
pub(super) struct Backlog {
    pub(super) waiting: VecDeque<Arc<Endpoint>>,
    pub(super) room: usize,
}

pub(super) struct TcpEnd {
    pub(super) connection: Arc<Connection>,
    pub(super) side: usize,
    pub(super) peer: SocketAddr,
    pub(super) sent_end: bool,
    pub(super) received_end: bool,
    /// Both directions have ended, or the connection broke. The inbox can still be read.
    pub(super) is_over: bool,
    /// Counts changes of the keep-alive options: a timer from before the last one is void.
    pub(super) keep_alive_round: u32,
}

#[derive(Default)]
pub(super) struct UdpPort {
    pub(super) mailbox: Mailbox,
    pub(super) peer: Option<SocketAddr>,
    /// The multicast groups that it has joined.
    pub(super) groups: Vec<IpAddr>,
}

pub(super) struct UnixEnd {
    /// The number of the connection in the trace.
    pub(super) id: u64,
    pub(super) peer: Arc<Endpoint>,
    pub(super) inbox: Inbox,
    /// `None` if the tap does not hear the connection.
    pub(super) side: Option<UnixSide>,
    /// What the peer has sent since the tap began to hold its writes.
    pub(super) held: Option<Vec<Bytes>>,
}

#[derive(Default)]
pub(super) struct UnixPort {
    pub(super) mailbox: Mailbox,
    pub(super) peer: Option<Arc<Endpoint>>,
    /// Senders that found the mailbox full.
    pub(super) blocked: Vec<Weak<Endpoint>>,
    pub(super) has_sent: bool,
}

impl Endpoint {
    pub(super) fn new(id: u64, machine: MachineId, family: Family, kind: Kind) -> Self {
        let role = match (kind, family) {
            (Kind::Stream, _) => Role::Idle,
            (Kind::Datagram, Family::Unix) => Role::UnixDatagram(UnixPort::default()),
            (Kind::Datagram, _) => Role::Udp(UdpPort::default()),
        };
        let state = Mutex::new(EndpointState {
            role,
            settings: Settings::new(family, kind),
            name: None,
            unix_address: Address::Unnamed,
            local: SocketAddr::new(family.any(), 0),
            holds_port: false,
            ip_is_pinned: false,
            port_is_pinned: false,
            progress: Progress::Unconnected,
            error: None,
            read_shut: false,
            write_shut: false,
        });
        let (readers, writers, of_program) = Default::default();
        Endpoint { id, machine, family, kind, readers, writers, of_program, state }
    }

    pub(super) fn is_of_program(&self) -> bool {
        self.of_program.load(Relaxed)
    }

    pub(super) fn set_of_program(&self, is_of_program: bool) {
        self.of_program.store(is_of_program, Relaxed);
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, EndpointState> {
        self.state.lock()
    }

    /// Wakes everybody who waits on it.
    pub(super) fn ring(&self) {
        self.readers.ring();
        self.writers.ring();
    }
}

impl EndpointState {
    pub(super) fn claim(&self) -> Claim {
        let Settings { v6_only, reuse_address, reuse_port, .. } = self.settings;
        let reuse_address = reuse_address && !matches!(self.role, Role::Listening(_));
        Claim { address: self.local, v6_only, reuse_address, reuse_port }
    }

    /// Fails with the pending error, if there is one.
    pub(super) fn report_error(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), fail)
    }

    /// What `poll` says of every kind of socket.
    pub(super) fn readiness(&self, has_data: bool, has_room: bool) -> Readiness {
        Readiness {
            readable: has_data || self.read_shut,
            writable: has_room,
            read_closed: self.read_shut,
            hung_up: self.read_shut && self.write_shut,
            error: self.error.is_some(),
        }
    }

    /// True for a TCP socket that listens, dials or has a live connection.
    pub(super) fn is_active(&self) -> bool {
        match &self.role {
            Role::Listening(_) | Role::Dialing(_) => true,
            Role::Tcp(end) => !end.is_over,
            _ => false,
        }
    }

    /// A TCP socket's connection, or its attempt at one, is over.
    pub(super) fn finish(&mut self, error: Option<i32>) {
        (self.read_shut, self.write_shut, self.error) = (true, true, error);
        self.holds_port &= self.port_is_pinned;
    }

    /// Brings a TCP connection up to date with what has arrived by `now`.
    pub(super) fn catch_up(&mut self, now: Instant) {
        let Role::Tcp(end) = &mut self.role else { return };
        if end.is_over {
            return;
        }
        let out = end.connection.pipes[end.side].lock();
        let mut incoming = end.connection.pipes[1 - end.side].lock();
        let failure = out.failure(now);
        incoming.take_in(failure.map_or(now, |(at, _)| at));
        end.received_end = incoming.has_ended;
        self.read_shut |= end.received_end;
        let is_acknowledged = || !out.is_outstanding(now) && out.reset_at.is_none();
        let error = match failure {
            // The peer had said that it sends no more, so its reset only says that it reads no more either.
            Some((_, libc::ECONNRESET)) if end.received_end && !end.sent_end => Some(libc::EPIPE),
            Some((_, errno)) => Some(errno),
            None if end.received_end && end.sent_end && is_acknowledged() => None,
            None => return,
        };
        if let Some((reader, (at, errno))) = incoming.reader.as_ref().zip(failure) {
            reader.note(at, What::Breaks { end: reader.end, errno });
        }
        incoming.segments.clear();
        incoming.reader_gone |= error.is_some();
        drop((out, incoming));
        end.is_over = true;
        self.finish(error);
    }
}

impl Role {
    pub(super) fn unix_peer(&self) -> Option<u64> {
        match self {
            Role::UnixStream(end) => Some(end.peer.id),
            Role::UnixDatagram(port) => port.peer.as_ref().map(|peer| peer.id),
            _ => None,
        }
    }

    pub(super) fn mailbox(&mut self) -> Option<&mut Mailbox> {
        match self {
            Role::Udp(UdpPort { mailbox, .. }) | Role::UnixDatagram(UnixPort { mailbox, .. }) => {
                Some(mailbox)
            }
            _ => None,
        }
    }
}

impl Backlog {
    pub(super) fn new(room: u32) -> Self {
        let mut backlog = Backlog { waiting: VecDeque::new(), room: 0 };
        backlog.resize(room);
        backlog
    }

    pub(super) fn resize(&mut self, room: u32) {
        self.room = room.min(MAX_BACKLOG) as usize;
    }

    /// True if no more can wait: as on Linux, one more than was asked for may.
    pub(super) fn is_full(&self) -> bool {
        self.waiting.len() > self.room
    }
}

impl TcpEnd {
    pub(super) fn new(connection: Arc<Connection>, side: usize, peer: SocketAddr) -> Self {
        let (sent_end, received_end, is_over) = (false, false, false);
        TcpEnd { connection, side, peer, sent_end, received_end, is_over, keep_alive_round: 0 }
    }
}
