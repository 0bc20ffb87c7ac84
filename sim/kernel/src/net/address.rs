//! What sockets are called, and which of them may share a port.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};

/// The address family of a socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Family {
    /// `AF_INET`.
    Ipv4,
    /// `AF_INET6`. It speaks IPv4 too, unless [`super::Settings::v6_only`] is set.
    Ipv6,
    /// `AF_UNIX`.
    Unix,
}

/// What a socket carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Kind {
    /// `SOCK_STREAM`: TCP, or a Unix stream.
    Stream,
    /// `SOCK_DGRAM`: UDP, or Unix datagrams.
    Datagram,
}

/// The address of a socket.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Address {
    /// Of a TCP or UDP socket.
    Ip(SocketAddr),
    /// Of a Unix socket with a file: the path as it was when the socket was bound.
    Path(PathBuf),
    /// Of a Unix socket in the abstract namespace of its machine, without the leading zero byte.
    Abstract(Vec<u8>),
    /// Of a Unix socket that is not bound.
    Unnamed,
}

impl Family {
    /// The family of an IP address.
    pub fn of(ip: IpAddr) -> Self {
        if ip.is_ipv4() { Family::Ipv4 } else { Family::Ipv6 }
    }

    /// The wildcard address.
    pub(super) fn any(self) -> IpAddr {
        if self == Family::Ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() }
    }

    /// An address as sockets of this family report it. Inside the kernel, IPv4 addresses are never mapped.
    pub(super) fn show(self, address: SocketAddr) -> Address {
        match (self, address.ip()) {
            (Family::Ipv6, IpAddr::V4(ip)) => Address::Ip((ip.to_ipv6_mapped(), address.port()).into()),
            _ => Address::Ip(address),
        }
    }
}

impl Address {
    /// The IP address and port; the unspecified ones for a Unix socket.
    pub fn ip(&self) -> SocketAddr {
        match self {
            Address::Ip(address) => *address,
            _ => (Ipv4Addr::UNSPECIFIED, 0).into(),
        }
    }

    /// The path; an empty one for a socket without a file.
    pub fn path(&self) -> &Path {
        match self {
            Address::Path(path) => path,
            _ => Path::new(""),
        }
    }
}

/// Without the mapping of IPv4 into IPv6.
pub(super) fn canonical(address: SocketAddr) -> SocketAddr {
    SocketAddr::new(address.ip().to_canonical(), address.port())
}

/// True for an address that stands for several machines.
pub(super) fn is_group(ip: IpAddr) -> bool {
    ip.is_multicast() || ip == Ipv4Addr::BROADCAST
}

/// What a bound socket is found by on its machine.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Name {
    Port(Kind, u16),
    /// A TCP connection that a listener on this port has accepted, with the number of its socket.
    Accepted(u16, u64),
    /// The inode of a Unix socket's file, which may be renamed.
    File(u64),
    Abstract(Kind, Vec<u8>),
}

/// A socket's hold on a port.
#[derive(Clone, Copy)]
pub(super) struct Claim {
    pub(super) address: SocketAddr,
    pub(super) v6_only: bool,
    /// `SO_REUSEADDR`, which counts for nothing once a socket listens.
    pub(super) reuse_address: bool,
    pub(super) reuse_port: bool,
}

impl Claim {
    /// True if what is sent to `ip` may reach this socket.
    pub(super) fn covers(&self, ip: IpAddr) -> bool {
        match self.address.ip() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => ip.is_ipv4(),
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => ip.is_ipv6() || !self.v6_only,
            own => own == ip,
        }
    }

    /// True if a socket of `family` cannot make this claim beside `other`.
    pub(super) fn conflicts_with(&self, family: Family, other: &Claim) -> bool {
        // IPv4's wildcard also clashes with a socket that took both families before it got an IPv6 peer.
        let takes_all = family == Family::Ipv4 && self.address.ip().is_unspecified() && !other.v6_only;
        let overlap = takes_all || self.covers(other.address.ip()) || other.covers(self.address.ip());
        let shared = self.reuse_address && other.reuse_address || self.reuse_port && other.reuse_port;
        self.address.port() == other.address.port() && overlap && !shared
    }
}
