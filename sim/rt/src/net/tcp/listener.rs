//! TCP listeners.

use super::stream::TcpStream;
use crate::net::address::first;
use crate::net::backend::{Backend, either};
use crate::net::{ToSocketAddrs, lookup_host};
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};

/// Connections that may wait to be accepted. tokio allows 128; the kernel drops the SYNs of a larger burst, and
/// their senders try again only after a second.
const BACKLOG: u32 = 1024;

/// Waits for connections.
pub struct TcpListener(pub(super) Backend<tokio::net::TcpListener>);

impl std::fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TcpListener").field("address", &self.local_addr().ok()).finish_non_exhaustive()
    }
}

impl TcpListener {
    /// Binds `addr` (port 0 picks a free one), with room for 1,024 connections that wait to be accepted.
    ///
    /// # Errors
    /// As the operating system says, most often `AddrInUse`.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<TcpListener> {
        first(lookup_host(addr).await?, |address| Self::listen(address, BACKLOG))
    }

    /// Like [`TcpListener::bind`], on an address with an IP, with room for about `backlog` connections that
    /// wait to be accepted. Requests beyond that are not answered, and sent again by their kernels.
    ///
    /// # Errors
    /// As the operating system says, most often `AddrInUse`.
    pub async fn bind_with_backlog(address: &str, backlog: u32) -> io::Result<Self> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            return Self::listen(world.look_up(address)?, backlog);
        }
        let invalid = |_| io::Error::new(io::ErrorKind::InvalidInput, format!("{address:?} is not IP:port"));
        Self::listen(address.parse().map_err(invalid)?, backlog)
    }

    fn listen(address: SocketAddr, backlog: u32) -> io::Result<Self> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            return Ok(TcpListener(world.open_listener(address, backlog)?.into()));
        }
        let v4 = address.is_ipv4();
        let socket = if v4 { tokio::net::TcpSocket::new_v4()? } else { tokio::net::TcpSocket::new_v6()? };
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        Ok(TcpListener(Backend::Real(socket.listen(backlog)?)))
    }

    /// Waits for the next connection.
    ///
    /// # Errors
    /// As the operating system says; most are passing (out of file handles), so try again after a pause.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        let (stream, peer) = match &self.0 {
            Backend::Real(listener) => {
                listener.accept().await.map(|(stream, peer)| (Backend::Real(stream), peer))?
            }
            #[cfg(feature = "sim")]
            Backend::Sim(_) => return std::future::poll_fn(|cx| self.poll_accept(cx)).await,
        };
        Ok((TcpStream::without_delay(stream)?, peer))
    }

    /// Polls for [`Self::accept`].
    pub fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let (stream, peer) = ready!(either!(&self.0, socket =>
            socket.poll_accept(cx).map_ok(|(stream, peer)| (Backend::Real(stream), peer)),
            socket.poll_accept(cx).map_ok(|(stream, peer)| (stream.into(), peer))))?;
        Poll::Ready(Ok((TcpStream::without_delay(stream)?, peer)))
    }

    /// For threads that have runtimes of their own: the operating system's listener, which waits for its
    /// next runtime. The simulated one as it is.
    pub(crate) fn detach(self) -> io::Result<Detached> {
        match self.0 {
            Backend::Real(listener) => Ok(Detached::Real(listener.into_std()?)),
            #[cfg(feature = "sim")]
            Backend::Sim(_) => Ok(Detached::Sim(self)),
        }
    }

    /// A listener of the runtime that this is called on.
    pub(crate) fn attach(listener: std::net::TcpListener) -> io::Result<Self> {
        Ok(TcpListener(Backend::Real(tokio::net::TcpListener::from_std(listener)?)))
    }

    /// The address it is bound to. In a simulation the machine's own address stands in for a wildcard.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        either!(&self.0, socket => socket.local_addr(), socket.own_addr())
    }

    /// Takes the pending error (`SO_ERROR`).
    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        either!(&self.0, socket => socket.take_error())
    }

    /// How many routers its packets may pass (`IP_TTL`).
    pub fn ttl(&self) -> io::Result<u32> {
        either!(&self.0, socket => socket.ttl(), Ok(socket.settings().ttl))
    }

    /// Sets [`Self::ttl`].
    pub fn set_ttl(&self, ttl: u32) -> io::Result<()> {
        either!(&self.0, socket => socket.set_ttl(ttl), socket.configure(|own| own.ttl = ttl))
    }
}

/// A listener without a runtime.
pub(crate) enum Detached {
    Real(std::net::TcpListener),
    #[cfg(feature = "sim")]
    Sim(TcpListener),
}
