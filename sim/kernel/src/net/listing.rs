//! A machine's open sockets, as `ss` and `/proc/net` list them. Connections that outlive their socket are left out.

use super::address::{Address, Family, Kind};
use super::descriptor::peer_of;
use super::endpoint::{Endpoint, EndpointState, Role};
use crate::World;
use crate::machine::MachineId;

/// The states of TCP as Linux numbers them. It lends them to the other protocols.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SocketState {
    /// Connected.
    Established = 1,
    /// It waits for the answer to its request.
    SynSent = 2,
    /// It has ended its stream.
    FinWait = 5,
    /// Not connected.
    Closed = 7,
    /// The peer has ended its stream.
    CloseWait = 8,
    /// Both have, and not everything is acknowledged.
    LastAck = 9,
    /// It listens.
    Listening = 10,
}

/// One socket.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListedSocket {
    /// As [`super::Descriptor::number`].
    pub number: u64,
    /// Its address family.
    pub family: Family,
    /// What it carries.
    pub kind: Kind,
    /// Its state.
    pub state: SocketState,
    /// Its own address. The port is 0 if it holds none.
    pub local: Address,
    /// The address that it is connected to.
    pub peer: Option<Address>,
    /// As [`super::Descriptor::unix_peer`].
    pub unix_peer: Option<u64>,
    /// Bytes that wait to be read; for a listener, connections that wait to be accepted.
    pub receive_queue: usize,
    /// Bytes that have not reached the peer; for a listener, the size of its backlog.
    pub send_queue: usize,
}

impl World {
    /// The open sockets of a machine, oldest first.
    pub fn sockets(&self, machine: MachineId) -> Vec<ListedSocket> {
        let endpoints: Vec<_> = self.state().net.endpoints_of(machine).cloned().collect();
        endpoints.iter().map(|endpoint| self.list_socket(endpoint)).collect()
    }

    pub(super) fn list_socket(&self, endpoint: &Endpoint) -> ListedSocket {
        let mut own = endpoint.lock();
        own.catch_up(self.clock().now_instant());
        let (peer, (receive_queue, send_queue)) = (peer_of(endpoint, &own), queues(&own));
        let state = match &own.role {
            Role::Listening(_) => SocketState::Listening,
            Role::Dialing(_) => SocketState::SynSent,
            Role::Tcp(end) if end.is_over => SocketState::Closed,
            Role::Tcp(end) if end.sent_end && end.received_end => SocketState::LastAck,
            Role::Tcp(end) if end.sent_end => SocketState::FinWait,
            Role::Tcp(end) if end.received_end => SocketState::CloseWait,
            _ if peer.is_some() => SocketState::Established,
            _ => SocketState::Closed,
        };
        let local = match endpoint.family {
            Family::Unix => own.unix_address.clone(),
            family => family.show((own.local.ip(), if own.holds_port { own.local.port() } else { 0 }).into()),
        };
        let Endpoint { id: number, family, kind, .. } = *endpoint;
        let unix_peer = own.role.unix_peer();
        ListedSocket { number, family, kind, state, local, peer, unix_peer, receive_queue, send_queue }
    }
}

fn queues(state: &EndpointState) -> (usize, usize) {
    match &state.role {
        Role::Listening(backlog) => (backlog.waiting.len(), backlog.room),
        Role::Tcp(end) => {
            let unread = end.connection.pipes[1 - end.side].lock().inbox.len();
            let out = end.connection.pipes[end.side].lock();
            (unread, out.unread_bytes.saturating_sub(out.inbox.len()))
        }
        Role::UnixStream(end) => (end.inbox.len(), 0),
        Role::Udp(port) => (port.mailbox.used_bytes(), 0),
        Role::UnixDatagram(port) => (port.mailbox.first().map_or(0, |letter| letter.bytes.len()), 0),
        Role::Idle | Role::Dialing(_) | Role::Closed => (0, 0),
    }
}
