//! What a TCP socket does with its connection: sending, receiving, and the ways to end it.

use super::connection::{Connection, Content, SEGMENT_BYTES};
use super::endpoint::{Endpoint, EndpointState, Progress, Role, fail};
use super::readiness::Readiness;
use super::{TIME_WAIT, TimeWait};
use crate::World;
use crate::acts::{Payload, What};
use bytes::Bytes;
use std::io;
use std::net::Shutdown;
use std::time::Duration;
use tokio::io::ReadBuf;

impl World {
    /// A read or write of at most `possible` bytes: all of them, or fewer if the world wants it so. Stock programs count
    /// on Linux never to cut what fits into one segment, as Erlang does with the six bytes of a reply from `epmd`.
    pub(super) fn amount(&self, endpoint: &Endpoint, possible: usize) -> usize {
        let (state, least) = (&mut *self.state(), if endpoint.is_of_program() { SEGMENT_BYTES } else { 1 });
        let (chance, rng) = (state.short_io_chance, &mut state.net.short_io);
        if chance > 0.0 && possible > least && rng.chance(chance) {
            return usize::try_from(rng.between(least as u64, possible as u64 - 1)).unwrap_or(possible);
        }
        possible
    }

    /// Says once why the connection broke.
    fn report_break(&self, endpoint: &Endpoint, state: &mut EndpointState) -> io::Result<()> {
        if let (Some(errno), Role::Tcp(end)) = (state.error, &state.role) {
            let kind = if errno == libc::ETIMEDOUT { "timed_out" } else { "reset" };
            self.record(endpoint.machine.number(), kind, end.connection.id, 0);
        }
        state.report_error()
    }

    pub(super) fn send_tcp(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        bytes: &[u8],
    ) -> io::Result<usize> {
        let end = match &state.role {
            Role::Tcp(end) if !state.write_shut => end,
            Role::Dialing(_) => return fail(libc::EAGAIN),
            _ => return self.report_break(endpoint, state).and(fail(libc::EPIPE)),
        };
        if bytes.is_empty() {
            return Ok(0);
        }
        let mut out = end.connection.pipes[end.side].lock();
        let count = self.amount(endpoint, out.room_bytes().min(bytes.len()));
        if count == 0 {
            return fail(libc::EAGAIN);
        }
        out.unread_bytes += count;
        let here = (end.connection.id, end.side);
        if count < bytes.len() && out.room_bytes() > 0 {
            self.note_act(endpoint.machine, || What::SendsLess {
                end: here,
                taken: count,
                given: bytes.len(),
            });
            // A caller may take a short write for a full buffer, and wait for the next edge.
            endpoint.writers.ring();
        }
        drop(out);
        let sent = Bytes::copy_from_slice(&bytes[..count]);
        self.record(endpoint.machine.number(), "send", end.connection.id, xxhash_rust::xxh3::xxh3_64(&sent));
        self.note_act(endpoint.machine, || What::Sends { end: here, bytes: Payload::sent(&sent) });
        self.tap(&end.connection, (end.side, end.peer.port()), &sent);
        self.transmit(&end.connection, end.side, Content::Data(sent));
        Ok(count)
    }

    /// Hands out what has arrived, even after a reset; then the end of the stream, or why there is none.
    pub(super) fn receive_tcp(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        buffer: &mut ReadBuf<'_>,
        peek: bool,
    ) -> io::Result<usize> {
        if let Role::Tcp(end) = &state.role {
            let pipe = &end.connection.pipes[1 - end.side];
            let mut incoming = pipe.lock();
            let possible = incoming.inbox.len().min(buffer.remaining());
            if !incoming.inbox.is_empty() {
                let count = if peek { possible } else { self.amount(endpoint, possible) };
                incoming.inbox.copy_to(buffer, count);
                if peek || count == 0 {
                    return Ok(count);
                }
                let was_full = incoming.room_bytes() == 0;
                let now = self.clock().now_instant();
                let more_is_due = incoming.segments.front().is_some_and(|next| next.arrives <= now);
                incoming.inbox.consume(count);
                incoming.unread_bytes -= count;
                drop(incoming);
                if was_full {
                    pipe.room.ring();
                }
                // A caller may take a short read for an empty buffer, and wait for the next edge.
                if count < possible || more_is_due {
                    pipe.arrival.ring();
                }
                self.record(endpoint.machine.number(), "recv", end.connection.id, count as u64);
                let here = (end.connection.id, end.side);
                self.note_act(endpoint.machine, || What::Reads { end: here, count: count as u64 });
                return Ok(count);
            }
            if end.received_end {
                return Ok(0);
            }
        }
        if matches!(state.role, Role::Listening(_)) {
            return fail(libc::ENOTCONN);
        }
        self.report_break(endpoint, state)?;
        match (state.read_shut, state.is_active()) {
            (true, _) => Ok(0),
            (false, true) => fail(libc::EAGAIN),
            (false, false) => fail(libc::ENOTCONN),
        }
    }

    pub(super) fn shut_tcp(
        &self,
        endpoint: &Endpoint,
        state: &mut EndpointState,
        how: Shutdown,
    ) -> io::Result<()> {
        match state.role {
            Role::Listening(_) if how == Shutdown::Write => return Ok(()),
            Role::Listening(_) | Role::Dialing(_) => {
                self.disconnect(endpoint, state);
                return Ok(());
            }
            _ => {}
        }
        // Linux takes note even where it fails.
        state.read_shut |= how != Shutdown::Write;
        state.write_shut |= how != Shutdown::Read;
        endpoint.ring();
        if !state.is_active() {
            if state.progress == Progress::Connecting {
                state.progress = Progress::Abandoned;
            }
            return fail(libc::ENOTCONN);
        }
        state.progress = Progress::Connected;
        if how != Shutdown::Read {
            self.end_stream(endpoint, state);
        }
        if let Role::Tcp(end) = &state.role
            && end.sent_end
            && state.read_shut
        {
            self.refuse_data(&end.connection, end.side);
        }
        Ok(())
    }

    /// Sends the end of the stream. The end that does so first keeps its port for a while after it is closed.
    fn end_stream(&self, endpoint: &Endpoint, state: &mut EndpointState) {
        let claim = state.claim();
        let Role::Tcp(end) = &mut state.role else { return };
        if std::mem::replace(&mut end.sent_end, true) {
            return;
        }
        if !end.received_end {
            let now = self.clock().now_instant();
            let left = TimeWait { machine: endpoint.machine, claim, until: now + TIME_WAIT };
            self.state().net.add_time_wait((end.connection.id, end.side), left, now);
        }
        self.transmit(&end.connection, end.side, Content::End);
    }

    /// Closes a connection: in order, unless data lies unread or the socket asks for a reset.
    pub(super) fn close_tcp(&self, endpoint: &Endpoint, state: &mut EndpointState, abort: bool) {
        let now = self.clock().now_instant();
        state.catch_up(now);
        let Role::Tcp(end) = &state.role else { return };
        let (connection, side, is_over) = (end.connection.clone(), end.side, end.is_over);
        self.note_act(endpoint.machine, || What::Closes((connection.id, side)));
        let unread = std::mem::take(&mut connection.pipes[1 - side].lock().inbox);
        if is_over {
            // Nothing is left to say.
        } else if abort || !unread.is_empty() || state.settings.linger == Some(Duration::ZERO) {
            self.abort(&connection, side);
        } else {
            if let Some(left) = self.state().net.time_wait.get_mut(&(connection.id, side)) {
                (left.claim, left.until) = (state.claim(), now + TIME_WAIT);
            }
            self.end_stream(endpoint, state);
            self.refuse_data(&connection, side);
        }
        connection.pipes[side].lock().writer_closed = true;
    }

    /// Closes the dialer's end of a connection that came about after the dialer had given up.
    pub(super) fn abandon(&self, connection: &Connection) {
        if !connection.pipes[0].lock().writer_closed {
            self.transmit(connection, 0, Content::End);
            self.refuse_data(connection, 0);
            connection.pipes[0].lock().writer_closed = true;
        }
    }

    pub(super) fn tcp_readiness(&self, state: &EndpointState) -> Readiness {
        let (has_data, has_room) = match &state.role {
            Role::Listening(backlog) => {
                return Readiness { readable: !backlog.waiting.is_empty(), ..Readiness::default() };
            }
            Role::Tcp(end) => {
                let has_data = !end.connection.pipes[1 - end.side].lock().inbox.is_empty();
                (has_data, state.write_shut || end.connection.pipes[end.side].lock().room_bytes() > 0)
            }
            Role::Dialing(_) => (false, false),
            _ => (false, true),
        };
        let readiness = state.readiness(has_data, has_room);
        Readiness { hung_up: readiness.hung_up || !state.is_active(), ..readiness }
    }
}
