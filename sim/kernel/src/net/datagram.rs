//! UDP: datagrams that may be lost, come twice, or overtake each other, and nobody is told.

use super::link_state::Barrier;
use super::mailbox::{Datagram, HEADERS_BYTES, Mailbox};
use super::{LinkId, Net};
use crate::machine::MachineId;
use crate::recording::{MessageKind, Sent};
use crate::{State, World};
use bytes::Bytes;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::Poll;
use std::time::Instant;

/// Largest payload of a datagram over IPv4.
const MAX_BYTES: usize = 65_507;

/// A datagram socket of a machine.
pub struct Socket {
    mailbox: Arc<Mailbox>,
    machine: MachineId,
    address: SocketAddr,
}

impl World {
    /// Binds a datagram socket on the current machine.
    ///
    /// # Errors
    /// `AddrInUse`, `AddrNotAvailable`, or that `address` is not `host:port`.
    pub fn bind_datagrams(&self, address: &str) -> io::Result<Socket> {
        let (machine, mut address) = self.resolve(address)?;
        if machine != self.current_machine()? {
            return Err(ErrorKind::AddrNotAvailable.into());
        }
        let mut state = self.state();
        if address.port() == 0 {
            address.set_port(state.net.ephemeral_port(machine));
        }
        let key = (machine, address.port());
        if state.net.mailboxes.contains_key(&key) {
            return Err(ErrorKind::AddrInUse.into());
        }
        let mailbox = Arc::new(Mailbox::default());
        state.net.mailboxes.insert(key, mailbox.clone());
        Ok(Socket { mailbox, machine, address })
    }

    /// Sends a datagram, or holds it in a clog.
    fn send_datagram(&self, way: LinkId, datagram: Datagram) {
        let now = self.clock().now_instant();
        let (bytes, kind) = (datagram.bytes.len(), MessageKind::Datagram);
        let sent = Sent { way, at: now, kind, connection: 0, bytes };
        let size = HEADERS_BYTES + bytes;
        let (arrivals, mailbox) = {
            let mut state = self.state();
            let State { net, bites, .. } = &mut *state;
            let calm = net.calm_latency(way);
            let deliveries = match net.link_states.get_mut(&way).filter(|_| way.0 != way.1) {
                None => [Some((calm, false)), None],
                Some(link_state) => match link_state.meet_barrier(bites) {
                    Some(Barrier::Cut) => return self.note_message(sent, None),
                    Some(Barrier::Clog) => {
                        net.clogged_datagrams.entry(way).or_default().push(datagram);
                        return self.note_message(sent, None);
                    }
                    None => {
                        let first = link_state.datagram(&mut net.draws, bites, now, size);
                        let twice = first.is_some() && link_state.duplicates(&mut net.draws, bites);
                        let second = twice.then(|| link_state.datagram(&mut net.draws, bites, now, size));
                        [first, second.flatten()]
                    }
                },
            };
            let arrivals = deliveries
                .map(|delivery| delivery.map(|(after, held_up)| net.keep_order(way, now + after, held_up)));
            let Some(mailbox) = net.mailboxes.get(&(way.1, datagram.to.port())).cloned() else {
                return self.note_message(sent, arrivals[0]);
            };
            (arrivals, mailbox)
        };
        if arrivals == [None, None] {
            self.note_message(sent, None);
        }
        for arrives in arrivals.into_iter().flatten() {
            self.note_message(sent, Some(arrives));
            mailbox.put(self.clock(), arrives, datagram.clone());
        }
    }

    /// Datagrams go on that waited in a clog, if it has ended.
    pub(super) fn release_datagrams(&self, way: LinkId) {
        if self.state().net.barrier(way) == Some(Barrier::Clog) {
            return;
        }
        let datagrams = self.state().net.clogged_datagrams.remove(&way).unwrap_or_default();
        datagrams.into_iter().for_each(|datagram| self.send_datagram(way, datagram));
    }
}

impl Net {
    /// A link is one queue: only what is held up is overtaken.
    fn keep_order(&mut self, way: LinkId, arrives: Instant, held_up: bool) -> Instant {
        if held_up {
            return arrives;
        }
        let last = self.last_datagrams.entry(way).or_insert(arrives);
        *last = arrives.max(*last);
        *last
    }
}

impl Socket {
    /// The address it is bound to.
    pub fn local_addr(&self) -> SocketAddr {
        self.address
    }

    /// Sends a datagram.
    ///
    /// # Errors
    /// It is too large, or `address` names no host.
    pub fn send_to(&self, bytes: &[u8], address: &str) -> io::Result<usize> {
        let Some(world) = crate::current() else { return Err(ErrorKind::NotConnected.into()) };
        let (to, to_address) = world.resolve(address)?;
        if bytes.len() > MAX_BYTES {
            return Err(io::Error::from_raw_os_error(libc::EMSGSIZE));
        }
        world.record(self.machine.number(), "send_to", u64::from(to.number()), bytes.len() as u64);
        let datagram = Datagram { from: self.address, to: to_address, bytes: Bytes::copy_from_slice(bytes) };
        world.send_datagram((self.machine, to), datagram);
        Ok(bytes.len())
    }

    /// Waits for the next datagram; what does not fit into `buffer` is cut off.
    ///
    /// # Errors
    /// Its machine is dead.
    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let datagram = std::future::poll_fn(|cx| {
            let Some(world) = crate::current() else {
                return Poll::Ready(Err(ErrorKind::NotConnected.into()));
            };
            let mut queue = self.mailbox.lock();
            if queue.closed {
                return Poll::Ready(Err(io::Error::from(ErrorKind::NotConnected)));
            }
            let Some(datagram) = queue.take(world.clock().now_instant()) else {
                self.mailbox.arrival.wait(cx.waker());
                return Poll::Pending;
            };
            world.record(self.machine.number(), "recv_from", 0, datagram.bytes.len() as u64);
            Poll::Ready(Ok(datagram))
        });
        let datagram = datagram.await?;
        // What does not fit is cut off, as the operating system does.
        let len = datagram.bytes.len().min(buffer.len());
        buffer[..len].copy_from_slice(&datagram.bytes[..len]);
        Ok((len, datagram.from))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        let Some(world) = crate::current() else { return };
        let mut state = world.state();
        let key = (self.machine, self.address.port());
        // After a crash the place may belong to the next incarnation.
        if state.net.mailboxes.get(&key).is_some_and(|known| Arc::ptr_eq(known, &self.mailbox)) {
            state.net.mailboxes.remove(&key);
        }
    }
}
