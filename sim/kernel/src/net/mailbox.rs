//! The receive buffer of a datagram socket.

use super::address::Address;
use super::readiness::Waiters;
use bytes::Bytes;
use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

/// Headers of a datagram: Ethernet, IP and UDP. Counted in queues as well.
pub(super) const HEADERS_BYTES: usize = 42;

/// What a datagram carries beside its bytes and ports. What its sender leaves out comes from the socket.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Envelope {
    /// The address of this machine that it is sent from, or the one that it was received at (`IP_PKTINFO`).
    pub local: Option<IpAddr>,
    /// `IP_TTL` or `IPV6_HOPLIMIT`.
    pub hop_limit: Option<u8>,
    /// `IP_TOS` or `IPV6_TCLASS`.
    pub class: Option<u8>,
    /// Between Unix sockets: a number of the sender's choice, for what it passes along.
    pub tag: u64,
}

/// A UDP datagram on its way.
#[derive(Clone)]
pub(super) struct Datagram {
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    pub(super) envelope: Envelope,
    pub(super) bytes: Bytes,
}

/// A datagram that has arrived.
pub(super) struct Letter {
    pub(super) from: Address,
    /// The number and the writers of the socket that sent it, if that is a Unix socket.
    pub(super) sender: Option<(u64, Arc<Waiters>)>,
    pub(super) envelope: Envelope,
    pub(super) bytes: Bytes,
}

#[derive(Default)]
pub(super) struct Mailbox {
    waiting: VecDeque<Letter>,
    used_bytes: usize,
}

impl Mailbox {
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    pub(super) fn used_bytes(&self) -> usize {
        self.used_bytes
    }

    pub(super) fn first(&self) -> Option<&Letter> {
        self.waiting.front()
    }

    pub(super) fn push(&mut self, letter: Letter) {
        self.used_bytes += HEADERS_BYTES + letter.bytes.len();
        self.waiting.push_back(letter);
    }

    pub(super) fn pop(&mut self) {
        if let Some(letter) = self.waiting.pop_front() {
            self.used_bytes -= HEADERS_BYTES + letter.bytes.len();
            // Linux charges it to its sender until now.
            letter.sender.inspect(|(_, writers)| writers.ring());
        }
    }

    pub(super) fn rename_sender(&mut self, sender: u64, address: &Address) {
        let letters =
            self.waiting.iter_mut().filter(|letter| matches!(letter.sender, Some((id, _)) if id == sender));
        letters.for_each(|letter| letter.from = address.clone());
    }
}
