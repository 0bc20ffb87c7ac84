//! A socket in the hands of a program: the system calls of Linux, none of which blocks.

use super::address::{Address, Family, Kind};
use super::endpoint::{Backlog, Endpoint, EndpointState, Progress, Role, fail};
use super::listing::ListedSocket;
use super::mailbox::{Envelope, Letter};
use super::readiness::{Direction, Readiness, Waiters};
use super::settings::Settings;
use crate::World;
use crate::afterlife::is_dead;
use crate::profile::{Section, span};
use crate::waits::{self, Wait};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Shutdown, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use tokio::io::ReadBuf;

/// An open socket. A clone is the same socket, as after `dup` or `fork`; the last one to be dropped closes it.
///
/// Its methods are the system calls of a non-blocking socket, and their errors carry Linux's `errno`. To wait for one,
/// pass it to [`Descriptor::poll_io`]. Once its process is dead, they fail with `ENOTCONN` and have no effect.
#[derive(Clone)]
pub struct Descriptor(Arc<Open>);

struct Open(Arc<Endpoint>);

/// What one call of [`Descriptor::receive`] found.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Received {
    /// The bytes that were copied. For a stream, 0 is its end.
    pub len: usize,
    /// The length of a datagram before it was cut to fit the buffer (`MSG_TRUNC`).
    pub full_len: usize,
    /// The sender of a datagram; unnamed for a stream.
    pub from: Address,
    /// What else a datagram has carried.
    pub envelope: Envelope,
}

impl World {
    /// `socket`: a new socket on the current machine.
    ///
    /// # Errors
    /// Outside of a machine.
    pub fn socket(&self, family: Family, kind: Kind) -> io::Result<Descriptor> {
        let machine = self.current_machine()?;
        Ok(Descriptor::new(self.state().net.new_endpoint(machine, family, kind)))
    }

    /// `socketpair`: two Unix sockets without names that are connected to each other.
    ///
    /// # Errors
    /// Outside of a machine.
    pub fn socket_pair(&self, kind: Kind) -> io::Result<(Descriptor, Descriptor)> {
        let pair = (self.socket(Family::Unix, kind)?, self.socket(Family::Unix, kind)?);
        let (one, other) = (pair.0.endpoint(), pair.1.endpoint());
        if kind == Kind::Stream {
            self.join_unix(one, &mut one.lock(), other, None);
        }
        for (own, peer) in [(one, other), (other, one)] {
            if let Role::UnixDatagram(port) = &mut own.lock().role {
                port.peer = Some(peer.clone());
            }
        }
        Ok(pair)
    }

    /// `close`; with `abort`, a connection is reset whatever state it is in.
    pub(super) fn close_endpoint(&self, endpoint: &Arc<Endpoint>, abort: bool) {
        let mut state = endpoint.lock();
        self.close_tcp(endpoint, &mut state, abort);
        let role = std::mem::replace(&mut state.role, Role::Closed);
        self.state().net.remove_endpoint(endpoint, &mut state);
        drop(state);
        match role {
            Role::Listening(backlog) => self.turn_away(backlog),
            Role::UnixStream(end) => self.close_unix(&end, abort),
            Role::UnixDatagram(mut port) => port.wake_senders(),
            _ => {}
        }
    }

    /// Nobody accepts these connections any more: whoever has opened them is reset.
    pub(super) fn turn_away(&self, backlog: Backlog) {
        backlog.waiting.iter().for_each(|endpoint| self.close_endpoint(endpoint, true));
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        crate::with_current(|world| world.close_endpoint(&self.0, false));
    }
}

impl std::fmt::Debug for Descriptor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mut shown = f.debug_struct("Descriptor");
        shown.field("kind", &self.kind()).field("address", &self.local_address()).finish_non_exhaustive()
    }
}

/// What a TCP or UDP socket was given for an address.
fn ip_of(address: &Address) -> io::Result<SocketAddr> {
    if let Address::Ip(address) = address { Ok(*address) } else { fail(libc::EAFNOSUPPORT) }
}

pub(super) fn peer_of(endpoint: &Endpoint, state: &EndpointState) -> Option<Address> {
    match &state.role {
        Role::Tcp(end) => Some(endpoint.family.show(end.peer)),
        Role::Udp(port) => port.peer.map(|peer| endpoint.family.show(peer)),
        Role::UnixStream(end) => Some(end.peer.lock().unix_address.clone()),
        Role::UnixDatagram(port) => port.peer.as_ref().map(|peer| match peer.id == endpoint.id {
            true => state.unix_address.clone(),
            false => peer.lock().unix_address.clone(),
        }),
        _ => None,
    }
}

impl Descriptor {
    fn new(endpoint: Arc<Endpoint>) -> Self {
        Descriptor(Arc::new(Open(endpoint)))
    }

    pub(super) fn endpoint(&self) -> &Arc<Endpoint> {
        &self.0.0
    }

    fn call<T>(
        &self,
        act: impl FnOnce(&World, &Arc<Endpoint>, &mut EndpointState) -> io::Result<T>,
    ) -> io::Result<T> {
        let _span = span(Section::Network);
        let outcome = crate::with_current(|world| {
            let mut state = self.endpoint().lock();
            if is_dead() || matches!(state.role, Role::Closed) {
                return fail(libc::ENOTCONN);
            }
            state.catch_up(world.clock().now_instant());
            act(world, self.endpoint(), &mut state)
        });
        outcome.unwrap_or_else(|| fail(libc::ENOTCONN))
    }

    /// A number that no other socket of the world has.
    pub fn number(&self) -> u64 {
        self.endpoint().id
    }

    /// The number of the Unix socket that this one is connected to.
    pub fn unix_peer(&self) -> Option<u64> {
        self.endpoint().lock().role.unix_peer()
    }

    /// The number of the Unix socket that this one would reach at `address`.
    pub fn unix_socket_at(&self, address: &Address) -> io::Result<u64> {
        self.call(|world, endpoint, _| Ok(world.find_unix(endpoint, address)?.id))
    }

    /// Says that a stock program holds it. As a Unix socket it then does what such programs rely on: it is woken at
    /// once, and no read or write falls short by chance. Its paths have been resolved, so they may be of any length.
    pub fn hand_to_program(&self) {
        self.endpoint().set_of_program(true);
    }

    /// Has a bound Unix socket go by `path`, which is how its program has spelled the path of its file.
    pub fn spell_path(&self, path: PathBuf) {
        self.endpoint().lock().unix_address = Address::Path(path);
    }

    /// Its row in [`World::sockets`]; `None` outside of a simulation.
    pub fn listed(&self) -> Option<ListedSocket> {
        crate::with_current(|world| world.list_socket(self.endpoint()))
    }

    /// `SO_DOMAIN`.
    pub fn family(&self) -> Family {
        self.endpoint().family
    }

    /// `SO_TYPE`.
    pub fn kind(&self) -> Kind {
        self.endpoint().kind
    }

    /// `bind`. Port 0 and [`Address::Unnamed`] leave the choice to the kernel.
    pub fn bind(&self, address: &Address) -> io::Result<()> {
        self.call(|world, endpoint, state| match endpoint.family {
            Family::Unix => world.bind_unix(endpoint, state, address),
            _ => world.bind_port(endpoint, state, ip_of(address)?),
        })
    }

    /// `listen`, with room for `backlog` connections that wait to be accepted, and one more.
    pub fn listen(&self, backlog: u32) -> io::Result<()> {
        self.call(|world, endpoint, state| match (endpoint.kind, endpoint.family) {
            (Kind::Datagram, _) => fail(libc::EOPNOTSUPP),
            (_, Family::Unix) => world.listen_unix(state, backlog),
            _ => world.listen_tcp(endpoint, state, backlog),
        })
    }

    /// `accept`: the next connection, and the address of its other end.
    pub fn accept(&self) -> io::Result<(Descriptor, Address)> {
        let accepted = self.call(|_, endpoint, state| match &mut state.role {
            Role::Listening(backlog) => backlog.waiting.pop_front().map_or_else(|| fail(libc::EAGAIN), Ok),
            _ => fail(if endpoint.kind == Kind::Stream { libc::EINVAL } else { libc::EOPNOTSUPP }),
        });
        let accepted = accepted.or_else(|error| match error.kind() {
            ErrorKind::NotConnected => fail(libc::ECONNABORTED),
            _ => Err(error),
        })?;
        let peer = peer_of(&accepted, &accepted.lock()).unwrap_or(Address::Unnamed);
        Ok((Descriptor::new(accepted), peer))
    }

    /// `connect`. For TCP it fails with `EINPROGRESS` and the handshake goes on by itself: the socket becomes writable
    /// when that is over, and [`Descriptor::take_error`] says how it ended. [`Address::Unnamed`] stands for
    /// `AF_UNSPEC`, which disconnects a UDP socket.
    pub fn connect(&self, address: &Address) -> io::Result<()> {
        self.call(|world, endpoint, state| match (endpoint.kind, endpoint.family) {
            (Kind::Stream, Family::Unix) => world.connect_unix(endpoint, state, address),
            (Kind::Datagram, Family::Unix) => world.connect_unix_datagram(endpoint, state, address),
            (Kind::Stream, _) => world.connect_tcp(endpoint, state, ip_of(address)?),
            (Kind::Datagram, _) if *address == Address::Unnamed => {
                world.disconnect_udp(endpoint, state);
                Ok(())
            }
            (Kind::Datagram, _) => world.connect_udp(endpoint, state, ip_of(address)?),
        })
    }

    /// What came of a TCP handshake. An error that came after it is left for the first read or write.
    pub(super) fn handshake_outcome(&self) -> io::Result<()> {
        self.call(|_, _, state| match state.role {
            Role::Dialing(_) => fail(libc::EAGAIN),
            Role::Tcp(_) => {
                state.progress = Progress::Connected;
                Ok(())
            }
            _ => state.report_error().and(fail(libc::ECONNABORTED)),
        })
    }

    /// `send`: gives how many of the bytes were taken.
    pub fn send(&self, bytes: &[u8]) -> io::Result<usize> {
        self.send_message(bytes, None, Envelope::default())
    }

    /// `sendto`.
    pub fn send_to(&self, bytes: &[u8], to: &Address) -> io::Result<usize> {
        self.send_message(bytes, Some(to), Envelope::default())
    }

    /// `sendmsg`. A stream has no use for the envelope.
    pub fn send_message(&self, bytes: &[u8], to: Option<&Address>, envelope: Envelope) -> io::Result<usize> {
        self.call(|world, endpoint, state| match (endpoint.kind, endpoint.family) {
            (Kind::Stream, Family::Unix) if to.is_none() => world.send_unix(endpoint, state, bytes),
            (Kind::Stream, Family::Unix) if matches!(state.role, Role::UnixStream(_)) => fail(libc::EISCONN),
            (Kind::Stream, Family::Unix) => fail(libc::EOPNOTSUPP),
            (Kind::Datagram, Family::Unix) => {
                world.send_unix_datagram(endpoint, state, bytes, to, envelope.tag)
            }
            (Kind::Stream, _) => world.send_tcp(endpoint, state, bytes),
            (Kind::Datagram, _) => {
                world.send_udp(endpoint, state, bytes, to.map(ip_of).transpose()?, envelope)
            }
        })
    }

    /// `recvfrom`: bytes of a stream, or one datagram, of which what does not fit is lost.
    pub fn receive(&self, buffer: &mut ReadBuf<'_>) -> io::Result<Received> {
        self.receive_message(buffer, false)
    }

    /// The same with `MSG_PEEK`: what it finds stays.
    pub fn peek(&self, buffer: &mut ReadBuf<'_>) -> io::Result<Received> {
        self.receive_message(buffer, true)
    }

    fn receive_message(&self, buffer: &mut ReadBuf<'_>, peek: bool) -> io::Result<Received> {
        self.call(|world, endpoint, state| {
            let len = match (endpoint.kind, endpoint.family) {
                (Kind::Stream, Family::Unix) => world.receive_unix(endpoint, state, buffer, peek)?,
                (Kind::Stream, _) => world.receive_tcp(endpoint, state, buffer, peek)?,
                (Kind::Datagram, _) => return receive_datagram(world, endpoint, state, buffer, peek),
            };
            Ok(Received { len, full_len: len, from: Address::Unnamed, envelope: Envelope::default() })
        })
    }

    /// `FIONREAD`: the bytes that wait in a stream, or those of the next datagram.
    pub fn available_bytes(&self) -> io::Result<usize> {
        self.call(|_, _, state| match &mut state.role {
            Role::Listening(_) => fail(libc::EINVAL),
            Role::Tcp(end) => Ok(end.connection.pipes[1 - end.side].lock().inbox.len()),
            Role::UnixStream(end) => Ok(end.inbox.len()),
            role => {
                Ok(role.mailbox().and_then(|mailbox| mailbox.first()).map_or(0, |letter| letter.bytes.len()))
            }
        })
    }

    /// `shutdown`.
    pub fn shutdown(&self, how: Shutdown) -> io::Result<()> {
        self.call(|world, endpoint, state| match (endpoint.kind, endpoint.family) {
            (Kind::Stream, Family::Ipv4 | Family::Ipv6) => world.shut_tcp(endpoint, state, how),
            _ => {
                // UDP takes note as Unix sockets do, even where it fails.
                world.shut_unix(endpoint, state, how);
                if matches!(&state.role, Role::Udp(port) if port.peer.is_none()) {
                    fail(libc::ENOTCONN)
                } else {
                    Ok(())
                }
            }
        })
    }

    /// `getsockname`.
    pub fn local_address(&self) -> Address {
        let state = self.endpoint().lock();
        if self.family() == Family::Unix {
            state.unix_address.clone()
        } else {
            self.family().show(state.local)
        }
    }

    /// `getpeername`. A TCP connection that is over has no peer.
    pub fn peer_address(&self) -> io::Result<Address> {
        self.call(|_, endpoint, state| {
            let is_over = matches!(&state.role, Role::Tcp(end) if end.is_over);
            peer_of(endpoint, state).filter(|_| !is_over).map_or_else(|| fail(libc::ENOTCONN), Ok)
        })
    }

    /// `SO_ERROR`: the pending error, which is cleared.
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        self.call(|_, _, state| Ok(state.report_error().err()))
    }

    /// `getsockopt`.
    pub fn settings(&self) -> Settings {
        self.endpoint().lock().settings
    }

    /// `setsockopt`. If Linux would refuse one of the changes, none is made.
    pub fn configure(&self, change: impl FnOnce(&mut Settings)) -> io::Result<()> {
        let old = self.settings();
        let mut new = old;
        change(&mut new);
        self.call(|world, endpoint, state| {
            if new.v6_only != old.v6_only && endpoint.family != Family::Ipv6 {
                return fail(libc::ENOPROTOOPT);
            }
            if !new.is_valid() || new.v6_only != old.v6_only && state.holds_port {
                return fail(libc::EINVAL);
            }
            state.settings = new;
            let restart = (new.keep_alive, new.keep_alive_idle) != (old.keep_alive, old.keep_alive_idle);
            world.apply_settings(endpoint, state, restart);
            if new.send_buffer_bytes() > old.send_buffer_bytes() {
                endpoint.writers.ring();
            }
            Ok(())
        })
    }

    /// `IP_ADD_MEMBERSHIP` and its sibling of IPv6, or with `member` false, `IP_DROP_MEMBERSHIP`.
    pub fn set_membership(&self, group: IpAddr, member: bool) -> io::Result<()> {
        self.call(|_, endpoint, state| {
            let Role::Udp(port) = &mut state.role else { return fail(libc::EPROTO) };
            match (member, port.groups.contains(&group)) {
                _ if group.is_ipv6() && endpoint.family == Family::Ipv4 => return fail(libc::ENOPROTOOPT),
                (true, false) if group.is_multicast() => port.groups.push(group),
                (true, false) => return fail(libc::EINVAL),
                (true, true) => return fail(libc::EADDRINUSE),
                (false, true) => port.groups.retain(|known| *known != group),
                (false, false) => return fail(libc::EADDRNOTAVAIL),
            }
            Ok(())
        })
    }

    /// `poll` without waiting. A socket of a dead process is ready for everything, because everything fails at once.
    pub fn readiness(&self) -> Readiness {
        let readiness = self.call(|world, endpoint, state| {
            Ok(match (&state.role, endpoint.family) {
                (Role::Udp(port), _) => state.readiness(port.mailbox.len() > 0, true),
                (Role::UnixDatagram(_), _) => world.unix_datagram_readiness(endpoint, state),
                (_, Family::Unix) => world.unix_readiness(state),
                _ => world.tcp_readiness(state),
            })
        });
        let dead =
            Readiness { readable: true, writable: true, read_closed: true, hung_up: true, error: true };
        readiness.unwrap_or(dead)
    }

    fn waiters(&self, direction: Direction) -> &Waiters {
        if direction == Direction::Read { &self.endpoint().readers } else { &self.endpoint().writers }
    }

    /// How often something has happened to a direction. An edge-triggered `epoll` reports a ready socket when this has
    /// grown since its last report. As on Linux, an edge may bring nothing new.
    pub fn edges(&self, direction: Direction) -> u64 {
        self.waiters(direction).edges()
    }

    /// Wakes `waker` at the next edge, with everybody else who waits for it.
    pub fn wake_at_edge(&self, direction: Direction, waker: &Waker) {
        self.waiters(direction).wait(waker);
        let on = if direction == Direction::Read { Wait::Read } else { Wait::Write };
        waits::note(match &self.endpoint().lock().role {
            Role::Tcp(end) => on(end.connection.id),
            Role::UnixStream(end) => on(end.id),
            Role::Listening(_) => Wait::Accept,
            Role::Udp(_) | Role::UnixDatagram(_) => Wait::Datagram,
            Role::Idle | Role::Dialing(_) | Role::Closed => Wait::Connect,
        });
    }

    /// Makes `call`; where that would block, the task is woken when it is worth another try.
    pub fn poll_io<T>(
        &self,
        cx: &Context<'_>,
        direction: Direction,
        call: impl FnOnce(&Self) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        match call(self) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => {
                self.wake_at_edge(direction, cx.waker());
                Poll::Pending
            }
            outcome => Poll::Ready(outcome),
        }
    }
}

fn receive_datagram(
    world: &World,
    endpoint: &Endpoint,
    state: &mut EndpointState,
    buffer: &mut ReadBuf<'_>,
    peek: bool,
) -> io::Result<Received> {
    state.report_error()?;
    let Some(mailbox) = state.role.mailbox() else { return fail(libc::ENOTCONN) };
    let Some(Letter { from, bytes, envelope, .. }) = mailbox.first() else { return fail(libc::EAGAIN) };
    let received = Received {
        len: bytes.len().min(buffer.remaining()),
        full_len: bytes.len(),
        from: from.clone(),
        envelope: *envelope,
    };
    buffer.put_slice(&bytes[..received.len]);
    if !peek {
        mailbox.pop();
        world.record(endpoint.machine.number(), "recv_from", 0, received.full_len as u64);
        if let Role::UnixDatagram(port) = &mut state.role {
            port.wake_senders();
        }
    }
    Ok(received)
}
