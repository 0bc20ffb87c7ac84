//! A tap on all TCP connections, those within a machine too. It sees each write, and may hold it or break its connection.

use super::call::{CALLEE, CALLER};
use super::connection::Connection;
use crate::World;
use crate::machine::MachineId;
use std::sync::Arc;

/// One write.
pub struct Tapped<'a> {
    /// No other connection of the run has this number.
    pub connection: u64,
    /// The machine that has dialed, and the other.
    pub machines: [MachineId; 2],
    /// The port that was dialed, if the write is the caller's.
    pub port: Option<u16>,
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
        self.connection(connection).iter().for_each(|connection| self.unclog(connection));
    }

    /// Resets both ends. What is held, and what they send until they notice, is lost.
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
        let (machines, port) = (connection.machines, (side == CALLER).then_some(port));
        match tap(self, Tapped { connection: connection.id, machines, port, bytes }) {
            Fate::Pass => {}
            Fate::Hold => connection.pipes[side].lock().is_clogged = true,
            Fate::Break => self.break_off(connection.id),
        }
    }
}
