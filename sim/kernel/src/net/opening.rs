//! The usual ways to open a socket, each a few system calls in a row.

use super::address::{Address, Family, Kind, canonical, is_group};
use super::descriptor::Descriptor;
use super::endpoint::fail;
use super::hosts::no_host;
use super::readiness::Direction;
use crate::{World, timer};
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;

impl World {
    /// A TCP socket that listens at `address` with `SO_REUSEADDR`, as tokio and the standard library open one.
    ///
    /// # Errors
    /// `AddrInUse`, `AddrNotAvailable`.
    pub fn open_listener(&self, address: SocketAddr, backlog: u32) -> io::Result<Descriptor> {
        let socket = self.socket(Family::of(address.ip()), Kind::Stream)?;
        socket.configure(|settings| settings.reuse_address = true)?;
        socket.bind(&Address::Ip(address))?;
        socket.listen(backlog)?;
        Ok(socket)
    }

    /// A socket that is bound to `address`.
    ///
    /// # Errors
    /// `AddrInUse`, `AddrNotAvailable`, or what the disk says of a path.
    pub fn open_bound(&self, kind: Kind, address: &Address) -> io::Result<Descriptor> {
        let socket = self.socket(family_of(address), kind)?;
        socket.bind(address)?;
        Ok(socket)
    }

    /// A stream that is connected to `address`.
    ///
    /// # Errors
    /// As [`Descriptor::dial`]; `NotFound` at once for an IP address that no machine has, which is a mistake in a test
    /// more often than not.
    pub async fn open_stream(&self, address: &Address) -> io::Result<Descriptor> {
        let socket = self.socket(family_of(address), Kind::Stream)?;
        let ip = self.forwarded(socket.endpoint().machine, canonical(address.ip()).ip());
        if !is_group(ip) && self.owner_of(socket.endpoint().machine, ip).is_none() {
            return Err(no_host(ip));
        }
        socket.dial(address).await?;
        Ok(socket)
    }

    /// A connection to the first address of `host:port` that takes one.
    ///
    /// # Errors
    /// That of the last address.
    pub async fn open_stream_to(&self, address: &str) -> io::Result<Descriptor> {
        let mut last = fail(libc::EINVAL);
        for address in self.look_up_all(address)? {
            last = self.open_stream(&Address::Ip(address)).await;
            if last.is_ok() {
                break;
            }
        }
        last
    }
}

fn family_of(address: &Address) -> Family {
    if let Address::Ip(address) = address { Family::of(address.ip()) } else { Family::Unix }
}

impl Descriptor {
    /// Connects a stream and waits for the outcome.
    ///
    /// # Errors
    /// As Linux would say: `ConnectionRefused`, `TimedOut` after two minutes, …
    pub async fn dial(&self, address: &Address) -> io::Result<()> {
        match self.connect(address) {
            Err(error) if error.raw_os_error() == Some(libc::EINPROGRESS) => {}
            Err(error) => return Err(error),
            Ok(()) => {
                // A loop that does nothing but connect must let time pass.
                let way = (self.endpoint().machine, self.endpoint().machine);
                let at = |world: &World| world.clock().now_instant() + world.state().net.calm_latency(way);
                if let Some(at) = crate::with_current(at) {
                    timer::Sleep::new(at).await;
                }
                return Ok(());
            }
        }
        poll_fn(|cx| self.poll_io(cx, Direction::Write, Descriptor::handshake_outcome)).await
    }

    /// The address that others reach a TCP or UDP socket by: its own, with the machine's in place of a wildcard.
    pub fn reachable_address(&self) -> SocketAddr {
        let own = self.local_address().ip();
        let machine = self.endpoint().machine;
        let stand_in = |world: &World| match self.family() {
            Family::Ipv6 if !self.settings().v6_only => world.given_address(machine),
            family => world.address_of(machine, family),
        };
        let is_wildcard = own.ip().is_unspecified() && own.port() != 0;
        let ip = is_wildcard.then(|| crate::with_current(stand_in)).flatten();
        SocketAddr::new(ip.unwrap_or(own.ip()), own.port())
    }
}
