//! Unix datagram sockets. Nothing is lost: a sender waits while its receiver's queue is full.

use super::address::Address;
use super::endpoint::{Endpoint, EndpointState, Role, UnixPort, fail};
use super::mailbox::{Envelope, Letter, Mailbox};
use super::readiness::Readiness;
use crate::World;
use bytes::Bytes;
use std::io;
use std::sync::{Arc, Weak};

/// `net.unix.max_dgram_qlen`. One more than this may wait, and any number from the receiver's own peer or itself.
const QUEUE_LENGTH: usize = 10;
/// What a datagram leaves free of its sender's buffer.
const RESERVE_BYTES: usize = 32;

/// Looks at `other`, which may be the very socket whose state the caller holds.
fn visit<T>(
    (endpoint, state): (&Endpoint, &mut EndpointState),
    other: &Endpoint,
    look: impl FnOnce(&mut EndpointState) -> T,
) -> T {
    if other.id == endpoint.id { look(state) } else { look(&mut other.lock()) }
}

fn peer_of(state: &EndpointState) -> Option<Arc<Endpoint>> {
    if let Role::UnixDatagram(port) = &state.role { port.peer.clone() } else { None }
}

impl UnixPort {
    fn is_connected_to(&self, other: &Endpoint) -> bool {
        self.peer.as_ref().is_some_and(|peer| peer.id == other.id)
    }

    fn refuses(&self, sender: &Endpoint) -> bool {
        self.peer.is_some() && !self.is_connected_to(sender)
    }

    /// True if `sender` has to wait; then it is woken when there is room.
    fn blocks(&mut self, own: &Endpoint, sender: &Arc<Endpoint>, buffer_bytes: usize) -> bool {
        let is_full = self.mailbox.used_bytes() >= buffer_bytes
            || self.mailbox.len() > QUEUE_LENGTH && !self.is_connected_to(sender) && own.id != sender.id;
        if is_full && !self.blocked.iter().any(|known| known.as_ptr() == Arc::as_ptr(sender)) {
            self.blocked.push(Arc::downgrade(sender));
        }
        is_full
    }

    pub(super) fn wake_senders(&mut self) {
        let blocked = std::mem::take(&mut self.blocked);
        blocked.iter().filter_map(Weak::upgrade).for_each(|sender| sender.writers.ring());
    }
}

/// Gives a socket another peer, or none. What the old one had sent is dropped, and that one is told.
fn change_peer(endpoint: &Endpoint, state: &mut EndpointState, peer: Option<Arc<Endpoint>>) {
    let Role::UnixDatagram(port) = &mut state.role else { return };
    let old = std::mem::replace(&mut port.peer, peer);
    let Some(old) = old.filter(|old| !port.is_connected_to(old) && port.mailbox.len() > 0) else { return };
    port.mailbox = Mailbox::default();
    port.wake_senders();
    visit((endpoint, state), &old, |theirs| {
        if matches!(&theirs.role, Role::UnixDatagram(port) if port.is_connected_to(endpoint)) {
            theirs.error = Some(libc::ECONNRESET);
            old.ring();
        }
    });
}

impl World {
    pub(super) fn connect_unix_datagram(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        address: &Address,
    ) -> io::Result<()> {
        let other = self.find_unix(endpoint, address)?;
        let refuses = |theirs: &mut EndpointState| match &theirs.role {
            Role::UnixDatagram(port) => port.refuses(endpoint),
            _ => false,
        };
        if visit((endpoint, state), &other, refuses) {
            return fail(libc::EPERM);
        }
        change_peer(endpoint, state, Some(other));
        endpoint.writers.ring();
        Ok(())
    }

    pub(super) fn send_unix_datagram(
        &self,
        endpoint: &Arc<Endpoint>,
        state: &mut EndpointState,
        bytes: &[u8],
        to: Option<&Address>,
        tag: u64,
    ) -> io::Result<usize> {
        let buffer_bytes = state.settings.send_buffer_bytes();
        if bytes.len() > buffer_bytes - RESERVE_BYTES {
            return fail(libc::EMSGSIZE);
        }
        state.report_error()?;
        if state.write_shut {
            return fail(libc::EPIPE);
        }
        let receiver = match to {
            Some(address) => self.find_unix(endpoint, address)?,
            None => peer_of(state).map_or_else(|| fail(libc::ENOTCONN), Ok)?,
        };
        let from = state.unix_address.clone();
        let refusal = visit((endpoint, state), &receiver, |theirs| {
            let Role::UnixDatagram(port) = &mut theirs.role else { return Some(libc::ECONNREFUSED) };
            if port.refuses(endpoint) {
                Some(libc::EPERM)
            } else if theirs.read_shut {
                Some(libc::EPIPE)
            } else if port.blocks(&receiver, endpoint, buffer_bytes) {
                Some(libc::EAGAIN)
            } else {
                port.mailbox.push(Letter {
                    from,
                    sender: Some((endpoint.id, endpoint.writers.clone())),
                    envelope: Envelope { tag, ..Envelope::default() },
                    bytes: Bytes::copy_from_slice(bytes),
                });
                None
            }
        });
        if refusal == Some(libc::ECONNREFUSED) {
            change_peer(endpoint, state, None);
        }
        refusal.map_or(Ok(()), fail)?;
        if let Role::UnixDatagram(port) = &mut state.role {
            port.has_sent = true;
        }
        let machine = endpoint.machine.number();
        self.record(machine, "send_to", u64::from(machine), bytes.len() as u64);
        self.wake_reader_soon(&receiver);
        Ok(bytes.len())
    }

    pub(super) fn unix_datagram_readiness(
        &self,
        endpoint: &Arc<Endpoint>,
        state: &mut EndpointState,
    ) -> Readiness {
        let buffer_bytes = state.settings.send_buffer_bytes();
        let is_blocked = peer_of(state).is_some_and(|peer| {
            visit((endpoint, state), &peer, |theirs| match &mut theirs.role {
                Role::UnixDatagram(port) => port.blocks(&peer, endpoint, buffer_bytes),
                _ => false,
            })
        });
        let has_data = matches!(&state.role, Role::UnixDatagram(port) if port.mailbox.len() > 0);
        state.readiness(has_data, !is_blocked)
    }
}
