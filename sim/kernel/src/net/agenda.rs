//! What the kernels of the machines do by themselves, whether a task waits for it or not, and when.

use super::LinkId;
use super::connection::Connection;
use super::endpoint::Endpoint;
use super::link::Connects;
use super::mailbox::Datagram;
use super::readiness::Waiters;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Instant;

pub(super) enum Job {
    /// The next step of a handshake.
    Dial(Attempt, Step),
    /// A datagram reaches its machine.
    Deliver(LinkId, Datagram),
    /// Word that nobody was there for a datagram reaches the machine that sent it.
    Bounce(LinkId, Datagram),
    /// A keep-alive timer runs out.
    Probe(Probe),
}

/// An attempt to connect.
pub(super) struct Attempt {
    pub(super) dialer: Arc<Endpoint>,
    /// The number that the connection will have.
    pub(super) id: u64,
    pub(super) way: LinkId,
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    /// Requests that went unanswered.
    pub(super) tries: u32,
    /// How often a request may be sent again.
    pub(super) retries: u32,
    /// Its packet waits in a clog, and was counted there.
    pub(super) is_clogged: bool,
}

pub(super) enum Step {
    /// The dialer sends a request.
    Request,
    /// The other machine answers it, unless a fault does.
    Reply(Option<Connects>),
    /// The dialer learns the outcome: a connection, or an error number.
    Outcome(Result<Arc<Connection>, i32>),
}

pub(super) struct Probe {
    pub(super) endpoint: Weak<Endpoint>,
    pub(super) round: u32,
    /// When the timer was set.
    pub(super) since: Instant,
    pub(super) unanswered: u32,
}

#[derive(Default)]
pub(super) struct Agenda {
    /// By time, and within one moment in the order of planning.
    jobs: BTreeMap<(Instant, u64), Job>,
    planned: u64,
    /// Wakes the task that does them.
    pub(super) worker: Arc<Waiters>,
}

impl Agenda {
    pub(super) fn add(&mut self, at: Instant, job: Job) {
        self.planned += 1;
        self.jobs.insert((at, self.planned), job);
    }

    pub(super) fn take_due(&mut self, now: Instant) -> Option<Job> {
        self.jobs.first_entry().filter(|first| first.key().0 <= now).map(|first| first.remove())
    }
}
