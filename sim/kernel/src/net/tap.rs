//! A tap on all TCP connections, those within a machine too, and on those that programs make to the path of a Unix
//! socket. It sees each write, and may hold it or break its connection.

use super::call::{CALLEE, CALLER};
use super::connection::Connection;
use super::endpoint::{Endpoint, Role, UnixEnd};
use crate::World;
use crate::machine::MachineId;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Where a server listens.
#[derive(Clone, Copy)]
pub enum Dialed<'a> {
    /// A port of TCP.
    Port(u16),
    /// A Unix socket.
    Path(&'a Path),
}

/// Which end of a tapped connection a Unix socket is.
pub(super) enum UnixSide {
    Caller(PathBuf),
    Callee,
}

/// One write.
pub struct Tapped<'a> {
    /// No other connection of the run has this number.
    pub connection: u64,
    /// The machine that has dialed, and the other.
    pub machines: [MachineId; 2],
    /// `None` if the write is the callee's.
    pub dialed: Option<Dialed<'a>>,
    /// With any secrets in them.
    pub bytes: &'a [u8],
}

/// What becomes of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// Nothing.
    Pass,
    /// It waits, with all that follows it, for [`World::let_go`].
    Hold,
    /// It is lost, and both ends are reset.
    Break,
}

/// It may look at the world, but must not use a socket.
pub type Tap = Arc<dyn Fn(&World, Tapped<'_>) -> Fate + Send + Sync>;

#[doc(hidden)]
impl World {
    /// Replaces the tap. One that lets everything pass changes nothing in a run.
    pub fn set_tap(&self, tap: Option<Tap>) {
        self.state().net.tap = tap;
    }

    /// Ends a [`Fate::Hold`].
    pub fn let_go(&self, connection: u64) {
        if let Some(connection) = self.connection(connection) {
            return self.unclog(&connection);
        }
        let endpoints = Vec::from_iter(self.state().net.endpoints.values().cloned());
        for endpoint in endpoints {
            if let Role::UnixStream(end) = &mut endpoint.lock().role
                && let Some(held) = end.held.take_if(|_| end.id == connection)
            {
                held.into_iter().for_each(|bytes| end.inbox.push(bytes));
                endpoint.readers.ring();
            }
        }
    }

    /// Resets both ends of a TCP connection. What is held, and what they send until they notice, is lost.
    pub fn break_off(&self, connection: u64) {
        let Some(connection) = self.connection(connection) else { return };
        for side in [CALLER, CALLEE] {
            connection.pipes[side].lock().is_clogged = true;
            self.reset_from_the_way(&connection, side);
        }
    }

    pub(super) fn unclog(&self, connection: &Connection) {
        for side in [CALLER, CALLEE] {
            if std::mem::take(&mut connection.pipes[side].lock().is_clogged) {
                self.release(connection, side);
            }
        }
    }

    /// End `side` is about to send `bytes` to `port`.
    pub(super) fn tap(&self, connection: &Connection, (side, port): (usize, u16), bytes: &[u8]) {
        let Some(tap) = self.state().net.tap.clone() else { return };
        let (machines, dialed) = (connection.machines, (side == CALLER).then_some(Dialed::Port(port)));
        match tap(self, Tapped { connection: connection.id, machines, dialed, bytes }) {
            Fate::Pass => {}
            Fate::Hold => connection.pipes[side].lock().is_clogged = true,
            Fate::Break => self.break_off(connection.id),
        }
    }

    /// The socket `sender`, whose end that is, is about to send `bytes`.
    pub(super) fn tap_unix(&self, sender: &Endpoint, end: &UnixEnd, bytes: &[u8]) -> Fate {
        let (machines, dialed) = match &end.side {
            None => return Fate::Pass,
            Some(UnixSide::Caller(path)) => ([sender.machine, end.peer.machine], Some(Dialed::Path(path))),
            Some(UnixSide::Callee) => ([end.peer.machine, sender.machine], None),
        };
        let tap = self.state().net.tap.clone();
        tap.map_or(Fate::Pass, |tap| tap(self, Tapped { connection: end.id, machines, dialed, bytes }))
    }
}
