//! Which sends begin a call to another machine, and which an answer. [`crate::work`] counts and prices them.

use crate::files::Socket;
use crate::tasks::Thread;
use crate::work;
use kernel::net::Address;

impl Thread {
    /// Before it sends. On a stream, only the first bytes after those of the other side begin a call or an answer.
    pub(super) async fn work_for(&self, socket: &Socket, to: Option<&Address>, bytes: &[u8]) {
        let begins = || !socket.is_unix() && (socket.heard_ns.get().is_some() || !socket.is_stream());
        if !work::is_counting() || !begins() || self.process.is_spared() {
            return;
        }
        let Some(peer) = to.cloned().or_else(|| socket.inner.peer_address().ok()) else { return };
        if !socket.is_sought.get() {
            return self.count_call(&peer);
        }
        let (system, cores) = (&self.system, self.system.hardware.cores as usize);
        if self.is_far(&peer)
            && let Some(ns) =
                work::note_answer(system.machine, cores, self.tid(), system.world.now_ns(), bytes)
        {
            system.clock.sleep(ns).await;
        }
    }

    fn is_far(&self, address: &Address) -> bool {
        let ip = address.ip().ip().to_canonical();
        !ip.is_loopback() && !ip.is_unspecified() && ip != self.system.address
    }

    /// A new connection stands for the first call on it, so that one which is never accepted counts too.
    pub(super) fn count_call(&self, to: &Address) {
        if work::is_counting() && self.is_far(to) && !self.process.is_spared() {
            work::note_call(self.system.machine, to.ip().ip().to_canonical());
        }
    }
}
