//! Unix sockets: their names, and streams between them.
//!
//! Both ends are in one kernel, so no fault of the network is between them, and each sees at once what the other did.
//! That also holds for two machines that share the volume on which a socket lies.

use super::address::{Address, Family, Kind, Name};
use super::endpoint::{Backlog, Endpoint, EndpointState, Role, UnixEnd, fail};
use super::inbox::Inbox;
use super::readiness::Readiness;
use super::tap::{Fate, UnixSide};
use crate::World;
use crate::disk::FIRST_SHARED_INODE;
use crate::machine::MachineId;
use crate::wake::wake_at;
use bytes::Bytes;
use std::io;
use std::net::Shutdown;
use std::path::Path;
use std::sync::Arc;
use tokio::io::ReadBuf;

/// The size of `sun_path`.
const MAX_NAME_BYTES: usize = 108;

fn check_length(endpoint: &Endpoint, address: &Address) -> io::Result<()> {
    match address {
        Address::Path(_) if endpoint.is_of_program() => Ok(()),
        Address::Path(path) if path.as_os_str().len() > MAX_NAME_BYTES => fail(libc::EINVAL),
        Address::Abstract(name) if name.len() >= MAX_NAME_BYTES => fail(libc::EINVAL),
        _ => Ok(()),
    }
}

/// Linux calls a Unix socket writable while three quarters of its send buffer are free.
fn is_roomy(queued_bytes: usize, sender: &EndpointState) -> bool {
    4 * queued_bytes <= sender.settings.send_buffer_bytes()
}

fn queued_bytes(receiver: &EndpointState) -> usize {
    if let Role::UnixStream(end) = &receiver.role { end.inbox.len() } else { 0 }
}

impl World {
    pub(super) fn bind_unix(
        &self,
        endpoint: &Arc<Endpoint>,
        state: &mut EndpointState,
        address: &Address,
    ) -> io::Result<()> {
        check_length(endpoint, address)?;
        let is_bound = state.unix_address != Address::Unnamed;
        let name = match address {
            Address::Unnamed if is_bound => return Ok(()),
            Address::Unnamed => {
                let chosen = Address::Abstract(format!("{:05x}", endpoint.id).into_bytes());
                return self.bind_unix(endpoint, state, &chosen);
            }
            Address::Path(path) if !is_bound => {
                Name::File(self.disk_at(path).and_then(|(disk, path)| disk.create_socket(&path))?)
            }
            Address::Path(path) => return self.refuse_second_path(path),
            Address::Abstract(name) if !is_bound => Name::Abstract(endpoint.kind, name.clone()),
            _ => return fail(libc::EINVAL),
        };
        let net = &mut self.state().net;
        if matches!(name, Name::Abstract(..)) && !net.named(endpoint.machine, name.clone()).is_empty() {
            return fail(libc::EADDRINUSE);
        }
        net.rename(endpoint, state, Some(name));
        state.unix_address = address.clone();
        if !matches!(&state.role, Role::UnixDatagram(port) if port.has_sent) {
            return Ok(());
        }
        // Linux looks up the sender of a datagram only when that is read.
        let is_other = |other: &&Arc<Endpoint>| other.id != endpoint.id && other.kind == Kind::Datagram;
        for other in net.endpoints_of(endpoint.machine).filter(is_other) {
            if let Some(mailbox) = other.lock().role.mailbox() {
                mailbox.rename_sender(endpoint.id, address);
            }
        }
        Ok(())
    }

    /// Linux finds fault with the path before it sees that the socket is bound already.
    fn refuse_second_path(&self, path: &Path) -> io::Result<()> {
        let disk = self.disk()?;
        if disk.number_of(path).is_ok() {
            return fail(libc::EADDRINUSE);
        }
        let directory = path.parent().filter(|directory| !directory.as_os_str().is_empty());
        directory.map(|directory| disk.number_of(directory)).transpose().and(fail(libc::EINVAL))
    }

    /// The socket at `address`, for `endpoint` to connect or send to.
    pub(super) fn find_unix(&self, endpoint: &Endpoint, address: &Address) -> io::Result<Arc<Endpoint>> {
        check_length(endpoint, address)?;
        let name = match address {
            Address::Path(path) => {
                Name::File(self.disk_at(path).and_then(|(disk, path)| disk.number_of(&path))?)
            }
            Address::Abstract(name) => Name::Abstract(endpoint.kind, name.clone()),
            _ => return fail(libc::EINVAL),
        };
        let (state, is_shared) = (self.state(), matches!(name, Name::File(FIRST_SHARED_INODE..)));
        let others = (0..if is_shared { state.machines.len() } else { 0 }).map(MachineId::from_index);
        let near =
            state.stack_of(endpoint.machine).take(if matches!(name, Name::File(_)) { 1 } else { usize::MAX });
        match others.chain(near).find_map(|it| state.net.named(it, name.clone()).last()) {
            Some(found) if found.kind == endpoint.kind => Ok(found.clone()),
            Some(_) => fail(libc::EPROTOTYPE),
            None => fail(libc::ECONNREFUSED),
        }
    }

    pub(super) fn listen_unix(&self, state: &mut EndpointState, backlog: u32) -> io::Result<()> {
        match &mut state.role {
            Role::Idle if state.name.is_some() => state.role = Role::Listening(Backlog::new(backlog)),
            Role::Listening(known) => known.resize(backlog),
            _ => return fail(libc::EINVAL),
        }
        Ok(())
    }

    pub(super) fn connect_unix(
        &self,
        endpoint: &Arc<Endpoint>,
        state: &mut EndpointState,
        address: &Address,
    ) -> io::Result<()> {
        let admits = |listener: &EndpointState| match &listener.role {
            Role::Listening(_) if listener.read_shut => fail(libc::ECONNREFUSED),
            Role::Listening(backlog) if backlog.is_full() => fail(libc::EAGAIN),
            Role::Listening(_) => Ok(()),
            _ => fail(libc::ECONNREFUSED),
        };
        let listener = self.find_unix(endpoint, address)?;
        if listener.id == endpoint.id {
            return admits(state).and(fail(libc::EINVAL));
        }
        let mut listening = listener.lock();
        admits(&listening)?;
        match state.role {
            Role::Idle => {}
            Role::UnixStream(_) => return fail(libc::EISCONN),
            _ => return fail(libc::EINVAL),
        }
        let accepted = self.state().net.new_endpoint(listener.machine, Family::Unix, Kind::Stream);
        accepted.lock().unix_address = listening.unix_address.clone();
        accepted.set_of_program(listener.is_of_program());
        let is_tapped = endpoint.is_of_program() && listener.is_of_program();
        let path = if let Address::Path(path) = address { Some(path.as_path()) } else { None };
        self.join_unix(endpoint, state, &accepted, path.filter(|_| is_tapped));
        if let Role::Listening(backlog) = &mut listening.role {
            backlog.waiting.push_back(accepted);
        }
        drop(listening);
        listener.readers.ring();
        endpoint.writers.ring();
        Ok(())
    }

    /// Makes two stream sockets the ends of one connection. The tap hears it if `one` has `dialed` a path.
    pub(super) fn join_unix(
        &self,
        one: &Arc<Endpoint>,
        state: &mut EndpointState,
        other: &Arc<Endpoint>,
        dialed: Option<&Path>,
    ) {
        let id = self.state().net.number_connection();
        let end = |peer: &Arc<Endpoint>, side| {
            Role::UnixStream(UnixEnd { id, peer: peer.clone(), inbox: Inbox::default(), side, held: None })
        };
        state.role = end(other, dialed.map(|path| UnixSide::Caller(path.to_owned())));
        other.lock().role = end(one, dialed.map(|_| UnixSide::Callee));
        self.record(one.machine.number(), "connect", id, u64::from(one.machine.number()));
    }

    /// The bytes are there at once, but a reader that sleeps takes a moment to wake. Without that, two tasks could
    /// talk for ever while hardly any simulated time passes. A stock program's calls take time of their own.
    pub(super) fn wake_reader_soon(&self, reader: &Endpoint) {
        if reader.is_of_program() {
            return reader.readers.ring();
        }
        let after = self.state().net.calm_latency((reader.machine, reader.machine));
        wake_at(self.clock(), self.clock().now_instant() + after, reader.readers.clone().into());
    }

    pub(super) fn send_unix(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        bytes: &[u8],
    ) -> io::Result<usize> {
        let Role::UnixStream(end) = &state.role else { return fail(libc::ENOTCONN) };
        if state.write_shut {
            return fail(libc::EPIPE);
        }
        if bytes.is_empty() {
            return Ok(0);
        }
        let mut peer = end.peer.lock();
        let is_deaf = peer.read_shut;
        let (Role::UnixStream(UnixEnd { inbox, held, .. }), false) = (&mut peer.role, is_deaf) else {
            return fail(libc::EPIPE);
        };
        let possible = state.settings.send_buffer_bytes().saturating_sub(inbox.len()).min(bytes.len());
        let count = if endpoint.is_of_program() { possible } else { self.amount(endpoint, possible) };
        if count == 0 {
            return fail(libc::EAGAIN);
        }
        let sent = Bytes::copy_from_slice(&bytes[..count]);
        match (self.tap_unix(endpoint, end, &sent), held) {
            (Fate::Pass, None) => inbox.push(sent),
            (Fate::Pass | Fate::Hold, held) => held.get_or_insert_default().push(sent),
            (Fate::Break, _) => {
                (peer.read_shut, peer.write_shut, peer.error) = (true, true, Some(libc::ECONNRESET));
                (state.read_shut, state.write_shut, state.error) = (true, true, Some(libc::ECONNRESET));
                end.peer.ring();
                endpoint.ring();
            }
        }
        drop(peer);
        if count < possible {
            endpoint.writers.ring();
        }
        self.record(endpoint.machine.number(), "send", end.id, xxhash_rust::xxh3::xxh3_64(&bytes[..count]));
        self.wake_reader_soon(&end.peer);
        Ok(count)
    }

    pub(super) fn receive_unix(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        buffer: &mut ReadBuf<'_>,
        peek: bool,
    ) -> io::Result<usize> {
        let Role::UnixStream(end) = &mut state.role else { return fail(libc::EINVAL) };
        let before = end.inbox.len();
        if before == 0 {
            state.report_error()?;
            return if state.read_shut { Ok(0) } else { fail(libc::EAGAIN) };
        }
        let possible = before.min(buffer.remaining());
        let count = if peek || endpoint.is_of_program() { possible } else { self.amount(endpoint, possible) };
        end.inbox.copy_to(buffer, count);
        if !peek {
            end.inbox.consume(count);
            self.record(endpoint.machine.number(), "recv", end.id, count as u64);
            let [was_roomy, is_roomy] =
                [before, before - count].map(|bytes| is_roomy(bytes, &end.peer.lock()));
            if is_roomy && !was_roomy {
                end.peer.writers.ring();
            }
            if count < possible {
                endpoint.readers.ring();
            }
        }
        Ok(count)
    }

    /// The peer of a stream sees the opposite directions shut.
    pub(super) fn shut_unix(&self, endpoint: &Endpoint, state: &mut EndpointState, how: Shutdown) {
        let (read, write) = (how != Shutdown::Write, how != Shutdown::Read);
        state.read_shut |= read;
        state.write_shut |= write;
        endpoint.ring();
        if let Role::UnixStream(end) = &state.role {
            let mut peer = end.peer.lock();
            peer.read_shut |= write;
            peer.write_shut |= read;
            drop(peer);
            end.peer.ring();
        }
    }

    pub(super) fn close_unix(&self, end: &UnixEnd, abort: bool) {
        let mut peer = end.peer.lock();
        if matches!(peer.role, Role::Closed) {
            return;
        }
        (peer.read_shut, peer.write_shut) = (true, true);
        if abort || !end.inbox.is_empty() {
            peer.error = Some(libc::ECONNRESET);
        }
        drop(peer);
        end.peer.ring();
    }

    pub(super) fn unix_readiness(&self, state: &EndpointState) -> Readiness {
        match &state.role {
            Role::Listening(backlog) => state.readiness(!backlog.waiting.is_empty(), false),
            Role::UnixStream(end) => {
                state.readiness(!end.inbox.is_empty(), is_roomy(queued_bytes(&end.peer.lock()), state))
            }
            _ => Readiness { hung_up: true, ..state.readiness(false, true) },
        }
    }
}
