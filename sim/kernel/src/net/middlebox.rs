//! Injections into single calls: what a proxy or a network between two machines does to one connection.

use super::LinkId;
use super::call::{CALLEE, CALLER, Call, Mishap, Snare, Trap, Write};
use super::connection::{Connection, Content, HEADERS_BYTES, Held};
use super::request::{Dialect, error_reply, request_line, request_name};
use crate::injection::Injection;
use crate::machine::MachineId;
use crate::{State, World};
use bytes::Bytes;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

impl World {
    /// Lets `mishap` befall the `nth` call from now on one of `ways`, each from a caller to a callee. Calls of one
    /// [sort](request_name) count once in half a second. If one of the first machines has written to one of the second
    /// at this very moment, that write is the first, whichever of them has dialed.
    ///
    /// Bites, and gives the call, as soon as an end could notice.
    pub fn trap_call(
        &self,
        ways: &[(MachineId, MachineId)],
        nth: u64,
        mishap: Mishap,
    ) -> (Injection, UnboundedReceiver<Call>) {
        let (now, (hits, hit)) = (self.clock().now_instant(), unbounded_channel());
        let round = (now, Default::default());
        let trap = Trap { ways: ways.to_vec(), mishap, left: nth, round, connections: Vec::new(), hits };
        let injection = self.state().bites.begin();
        self.state().net.traps.insert(injection, trap);
        let last = self.state().net.last_write.filter(|write| write.at == now);
        if let Some((write, connection)) = last.and_then(|it| Some((it, self.connection(it.connection)?))) {
            self.offer(&connection, write, &[injection]);
        }
        (injection, hit)
    }

    /// Ends an injection of [`Mishap::LoseReply`] so that the callee forgets the connection, and nobody tells the
    /// caller. As after a power loss of the callee, the caller is reset if it sends more or has keep-alive, and otherwise
    /// waits for ever. With `answers_probes`, keep-alive does not help it.
    pub fn hang_call(&self, injection: Injection, answers_probes: bool) {
        for connection in self.end_trap(injection) {
            let has_spoken = connection.talk.lock().snare.as_ref().is_some_and(|it| it.has_caller_spoken);
            let probes = {
                let mut out = connection.pipes[CALLER].lock();
                (out.reader_gone, out.answers_probes) = (true, answers_probes);
                out.keeps_alive && !answers_probes
            };
            self.reset_from_the_way(&connection, CALLEE);
            // Its first probe may be hours away, and a program that relies on it is right.
            if has_spoken || probes {
                self.reset_from_the_way(&connection, CALLER);
            }
        }
    }

    /// Ends a call's injection, if it is one.
    pub(crate) fn mend_calls(&self, injection: Injection) {
        for connection in self.end_trap(injection) {
            [CALLER, CALLEE].into_iter().for_each(|side| self.reset_from_the_way(&connection, side));
        }
    }

    /// Lets go of what it holds. Gives the connections whose replies it has lost.
    fn end_trap(&self, injection: Injection) -> Vec<Arc<Connection>> {
        let snared = self.state().net.traps.remove(&injection).map(|trap| trap.connections);
        let mut silent = Vec::new();
        for connection in snared.into_iter().flatten().filter_map(|id| self.connection(id)) {
            let snare = connection.talk.lock().snare.as_ref().map(|it| (it.mishap, it.has_bitten));
            match snare {
                Some((Mishap::LoseReply, true)) => silent.push(connection),
                Some((Mishap::Hold, _) | (_, false)) => {
                    connection.talk.lock().snare = None;
                    self.unclog(&connection);
                }
                _ => {}
            }
        }
        silent
    }

    pub(super) fn connection(&self, id: u64) -> Option<Arc<Connection>> {
        self.state().net.connections.get(&id).and_then(Weak::upgrade)
    }

    /// Sends `content` from end `side` of a connection between two machines.
    pub(super) fn relay(&self, connection: &Connection, side: usize, content: Content) {
        let (begins_call, is_snared) = {
            let mut talk = connection.talk.lock();
            talk.is_closing |= !content.is_data();
            (matches!(&content, Content::Data(bytes) if talk.hear(side, bytes)), talk.snare.is_some())
        };
        if is_snared && self.swallows(connection, side, content.is_data()) {
            return self.forgive(connection, side, &content);
        }
        let (count, is_data) = (|| connection.pipes[side].lock().segments.len(), content.is_data());
        let before = count();
        self.launch(connection, side, content, Duration::ZERO);
        let (at, segments) = (self.clock().now_instant(), count().saturating_sub(before));
        let write = Write { connection: connection.id, side, at, segments, begins_call };
        let traps = {
            let net = &mut self.state().net;
            net.last_write = (is_data && segments > 0).then_some(write);
            Vec::from_iter(net.traps.keys().copied().filter(|_| begins_call && segments > 0))
        };
        if !traps.is_empty() {
            self.offer(connection, write, &traps);
        }
    }

    /// End `side` of a snared connection sends something. True if that goes no further.
    fn swallows(&self, connection: &Connection, side: usize, is_data: bool) -> bool {
        let is_reply = connection.talk.lock().snare.as_mut().is_some_and(|snare| {
            snare.has_caller_spoken |= snare.has_bitten && side == CALLER && is_data;
            !snare.has_bitten && side == CALLEE
        });
        if is_reply {
            self.bite(connection);
        }
        connection.swallows(side)
    }

    /// What is swallowed has been acknowledged, and takes no room.
    fn forgive(&self, connection: &Connection, side: usize, content: &Content) {
        connection.pipes[side].lock().unread_bytes -= content.size_bytes() - HEADERS_BYTES;
    }

    /// Shows a write to these traps, of which one at most gets it.
    fn offer(&self, connection: &Connection, write: Write, traps: &[Injection]) {
        let Some(bytes) = connection.pipes[write.side].lock().under_way(write.segments, write.at) else {
            return;
        };
        let request = if write.begins_call { bytes } else { Bytes::new() };
        let mut talk = connection.talk.lock();
        if talk.snare.is_some() || talk.is_closing {
            return;
        }
        let is_http = talk.dialect == Some(Dialect::Http) && request_line(&request).is_some();
        let sort = (connection.link(write.side), request_name(&request));
        let Some((injection, mishap)) = self.spring(connection, traps, sort, is_http) else { return };
        let ([caller, callee], is_web) =
            (connection.machines, talk.dialect.is_some_and(|it| it != Dialect::Other));
        let call = Call { caller, callee, request, is_web };
        talk.snare = Some(Snare { injection, mishap, call, has_bitten: false, has_caller_spoken: false });
        drop(talk);
        match mishap {
            Mishap::Answer { is_applied: true, .. } => return,
            Mishap::LoseReply if write.side == CALLER => return,
            Mishap::HangUp => {}
            Mishap::Hold => {
                let held = self.recall(connection, write).map(|content| Held { content, clogged: true });
                let mut out = connection.pipes[write.side].lock();
                out.held.extend(held);
                out.is_clogged = true;
            }
            Mishap::LoseReply | Mishap::Answer { .. } => {
                self.recall(connection, write)
                    .for_each(|content| self.forgive(connection, write.side, &content));
            }
        }
        self.bite(connection);
    }

    /// The first of these traps that has waited for a call of this sort.
    fn spring(
        &self,
        connection: &Connection,
        traps: &[Injection],
        (way, name): (LinkId, String),
        is_http: bool,
    ) -> Option<(Injection, Mishap)> {
        let now = self.clock().now_instant();
        let State { net, bites, .. } = &mut *self.state();
        traps.iter().find_map(|injection| {
            let trap = net.traps.get_mut(injection).filter(|trap| trap.ways.contains(&way))?;
            let is_caught = match trap.mishap {
                Mishap::Answer { .. } => is_http && (bites.of(*injection) > 0 || trap.count(way, &name, now)),
                _ => trap.count(way, &name, now),
            };
            trap.connections.extend(is_caught.then_some(connection.id));
            is_caught.then_some((*injection, trap.mishap))
        })
    }

    /// Takes a write off the wire again.
    fn recall(&self, connection: &Connection, write: Write) -> impl Iterator<Item = Content> + use<> {
        let segments = connection.pipes[write.side].lock().take_last(write.segments);
        segments.iter().for_each(|segment| self.note_change(connection.id, segment.arrives, None));
        segments.into_iter().map(|segment| segment.content)
    }

    /// The snare of a connection takes effect.
    fn bite(&self, connection: &Connection) {
        let bitten = connection.talk.lock().snare.as_mut().map(|snare| {
            snare.has_bitten = true;
            (snare.injection, snare.mishap, snare.call.clone())
        });
        let Some((injection, mishap, call)) = bitten else { return };
        let kind = match mishap {
            Mishap::LoseReply => "lose_reply",
            Mishap::Hold => "hold_call",
            Mishap::Answer { .. } => "answer_call",
            Mishap::HangUp => "hang_up",
        };
        self.record(call.caller.number(), kind, connection.id, call.callee.number().into());
        self.note_mishap(connection, mishap);
        if let Mishap::Answer { status, .. } = mishap {
            let reply = Bytes::from(error_reply(&call.request, status));
            self.note_invented(connection, &reply);
            connection.pipes[CALLEE].lock().unread_bytes += reply.len();
            for (side, content) in
                [(CALLEE, Content::Data(reply)), (CALLEE, Content::End), (CALLER, Content::End)]
            {
                self.launch(connection, side, content, Duration::ZERO);
            }
        } else if mishap == Mishap::HangUp {
            self.launch(connection, CALLER, Content::End, Duration::ZERO);
            connection.pipes[CALLEE].lock().reader_gone = true;
            // Not at once: a caller that is killed for this must not see it.
            self.reset_from_the_way(connection, CALLER);
        }
        self.state().bites.bite(injection);
        let hits = self.state().net.traps.get(&injection).map(|trap| trap.hits.clone());
        // Nobody has to listen.
        let _ = hits.map(|hits| hits.send(call));
    }
}
