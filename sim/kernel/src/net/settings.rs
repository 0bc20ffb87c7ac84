//! Socket options: plain data, with the defaults of Linux.

use super::WINDOW_BYTES;
use super::address::{Family, Kind};
use std::time::Duration;

/// `net.core.rmem_default` and its three siblings.
const BUFFER_BYTES: usize = 212_992;

/// The options of a socket. An accepted connection starts with those of its listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Settings {
    /// `SO_REUSEADDR`.
    pub reuse_address: bool,
    /// `SO_REUSEPORT`.
    pub reuse_port: bool,
    /// `IPV6_V6ONLY`; fixed once the socket is bound.
    pub v6_only: bool,
    /// `SO_LINGER`. With zero, closing resets the connection; with any other time it does not wait.
    pub linger: Option<Duration>,
    /// `SO_KEEPALIVE`.
    pub keep_alive: bool,
    /// `TCP_KEEPIDLE`: the silence before the first probe.
    pub keep_alive_idle: Duration,
    /// `TCP_KEEPINTVL`: the time between probes.
    pub keep_alive_interval: Duration,
    /// `TCP_KEEPCNT`: the unanswered probes that end the connection.
    pub keep_alive_probes: u32,
    /// `TCP_USER_TIMEOUT`, in place of [`crate::Options::retransmission_limit`].
    pub user_timeout: Option<Duration>,
    /// `TCP_SYNCNT`: how often a request to connect is sent again. With Linux's 6, it fails after 127 seconds.
    pub connect_retries: u32,
    /// `SO_BROADCAST`.
    pub broadcast: bool,
    /// `IP_MULTICAST_LOOP`.
    pub multicast_loop_v4: bool,
    /// `IPV6_MULTICAST_LOOP`.
    pub multicast_loop_v6: bool,
    /// `IP_MULTICAST_TTL`. With zero, a datagram stays on its machine.
    pub multicast_ttl_v4: u32,
    /// `TCP_NODELAY`. Only remembered: writes always leave at once.
    pub no_delay: bool,
    /// `TCP_QUICKACK`. Only remembered.
    pub quick_ack: bool,
    /// `IP_TTL`. No packet runs out of it: all machines are one hop apart.
    pub ttl: u32,
    /// `IP_TOS`. Datagrams carry it, and all classes are treated alike.
    pub type_of_service: u8,
    /// `IPV6_TCLASS`, likewise.
    pub traffic_class: u8,
    send_buffer_bytes: usize,
    receive_buffer_bytes: usize,
}

impl Settings {
    pub(super) fn new(family: Family, kind: Kind) -> Self {
        let is_tcp = family != Family::Unix && kind == Kind::Stream;
        let buffer_bytes = if is_tcp { WINDOW_BYTES / 2 } else { BUFFER_BYTES };
        Settings {
            reuse_address: false,
            reuse_port: false,
            v6_only: false,
            linger: None,
            keep_alive: false,
            keep_alive_idle: Duration::from_secs(7200),
            keep_alive_interval: Duration::from_secs(75),
            keep_alive_probes: 9,
            user_timeout: None,
            connect_retries: 6,
            broadcast: false,
            multicast_loop_v4: true,
            multicast_loop_v6: true,
            multicast_ttl_v4: 1,
            no_delay: false,
            quick_ack: true,
            ttl: 64,
            type_of_service: 0,
            traffic_class: 0,
            send_buffer_bytes: buffer_bytes,
            receive_buffer_bytes: buffer_bytes,
        }
    }

    /// `SO_SNDBUF`.
    pub fn send_buffer_bytes(&self) -> usize {
        self.send_buffer_bytes
    }

    /// Sets `SO_SNDBUF`, which Linux doubles and keeps within its limits.
    pub fn set_send_buffer_bytes(&mut self, bytes: usize) {
        self.send_buffer_bytes = (2 * bytes.min(BUFFER_BYTES)).max(4608);
    }

    /// `SO_RCVBUF`.
    pub fn receive_buffer_bytes(&self) -> usize {
        self.receive_buffer_bytes
    }

    /// Sets `SO_RCVBUF`, which Linux doubles and keeps within its limits.
    pub fn set_receive_buffer_bytes(&mut self, bytes: usize) {
        self.receive_buffer_bytes = (2 * bytes.min(BUFFER_BYTES)).max(2304);
    }

    /// False if Linux would refuse one of the values.
    pub(super) fn is_valid(&self) -> bool {
        let seconds = Duration::from_secs(1)..=Duration::from_secs(32_767);
        (1..=255).contains(&self.ttl)
            && self.multicast_ttl_v4 <= 255
            && seconds.contains(&self.keep_alive_idle)
            && seconds.contains(&self.keep_alive_interval)
            && (1..=127).contains(&self.keep_alive_probes)
            && (1..=127).contains(&self.connect_retries)
            && self.user_timeout.is_none_or(|timeout| i32::try_from(timeout.as_millis()).is_ok())
    }
}
