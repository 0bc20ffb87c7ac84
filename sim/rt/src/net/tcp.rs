//! TCP, with `TCP_NODELAY` on from the start.

use super::ToSocketAddrs;
#[cfg(feature = "sim")]
use super::address::first;
use super::halves::into_halves;
pub use super::halves::{OwnedReadHalf, OwnedWriteHalf};
use super::stream::{Stream, reads_and_writes};
use std::io;
use std::net::SocketAddr;

/// What comes in, for as long as a [`TcpStream`] is split. It knows no addresses.
pub type ReadHalf<'a> = tokio::io::ReadHalf<&'a mut TcpStream>;
/// What goes out, for as long as a [`TcpStream`] is split. It knows no addresses.
pub type WriteHalf<'a> = tokio::io::WriteHalf<&'a mut TcpStream>;

/// Connections that may wait to be accepted. tokio allows 128; the kernel drops the SYNs of a larger burst, and
/// their senders try again only after a second.
const BACKLOG: u32 = 1024;

/// Waits for connections.
pub struct TcpListener(Listener);

impl std::fmt::Debug for TcpListener {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TcpListener").field("address", &self.local_addr().ok()).finish_non_exhaustive()
    }
}

enum Listener {
    Real(tokio::net::TcpListener),
    #[cfg(feature = "sim")]
    Sim(kernel::net::Listener),
}

impl TcpListener {
    /// Binds `addr` (port 0 picks a free one), with room for 1,024 connections that wait to be accepted.
    ///
    /// # Errors
    /// As the operating system says, most often `AddrInUse`.
    pub async fn bind<A: ToSocketAddrs>(addr: A) -> io::Result<TcpListener> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            let listener = first(addr, |address| world.listen(address, BACKLOG))?;
            return Ok(TcpListener(Listener::Sim(listener)));
        }
        let mut bound = Err(io::Error::new(io::ErrorKind::InvalidInput, "there is no address"));
        for address in super::lookup_host(addr).await? {
            bound = Self::listen(address, BACKLOG);
            if bound.is_ok() {
                break;
            }
        }
        bound
    }

    /// Like [`TcpListener::bind`], on an address with an IP, with room for about `backlog` connections that
    /// wait to be accepted. Requests beyond that are not answered, and sent again by their kernels.
    ///
    /// # Errors
    /// As the operating system says, most often `AddrInUse`.
    pub async fn bind_with_backlog(address: &str, backlog: u32) -> io::Result<Self> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            return Ok(TcpListener(Listener::Sim(world.listen(address, backlog)?)));
        }
        let invalid = |_| io::Error::new(io::ErrorKind::InvalidInput, format!("{address:?} is not IP:port"));
        Self::listen(address.parse().map_err(invalid)?, backlog)
    }

    /// A listener of the operating system.
    fn listen(address: SocketAddr, backlog: u32) -> io::Result<Self> {
        let v4 = address.is_ipv4();
        let socket = if v4 { tokio::net::TcpSocket::new_v4()? } else { tokio::net::TcpSocket::new_v6()? };
        socket.set_reuseaddr(true)?;
        socket.bind(address)?;
        Ok(TcpListener(Listener::Real(socket.listen(backlog)?)))
    }

    /// Waits for the next connection.
    ///
    /// # Errors
    /// As the operating system says; most are passing (out of file handles), so try again after a pause.
    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        match &self.0 {
            Listener::Real(listener) => {
                let (stream, peer) = listener.accept().await?;
                stream.set_nodelay(true)?;
                Ok((TcpStream(Stream::Real(stream)), peer))
            }
            #[cfg(feature = "sim")]
            Listener::Sim(listener) => {
                let stream = listener.accept().await?;
                let peer = stream.peer_addr();
                Ok((TcpStream(Stream::Sim(stream)), peer))
            }
        }
    }

    /// For threads that have runtimes of their own: the operating system's listener, which waits for its
    /// next runtime. The simulated one as it is.
    pub(crate) fn detach(self) -> io::Result<Detached> {
        match self.0 {
            Listener::Real(listener) => Ok(Detached::Real(listener.into_std()?)),
            #[cfg(feature = "sim")]
            Listener::Sim(_) => Ok(Detached::Sim(self)),
        }
    }

    /// A listener of the runtime that this is called on.
    pub(crate) fn attach(listener: std::net::TcpListener) -> io::Result<Self> {
        Ok(TcpListener(Listener::Real(tokio::net::TcpListener::from_std(listener)?)))
    }

    /// The address it is bound to.
    ///
    /// # Errors
    /// As the operating system says.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match &self.0 {
            Listener::Real(listener) => listener.local_addr(),
            #[cfg(feature = "sim")]
            Listener::Sim(listener) => Ok(listener.local_addr()),
        }
    }
}

/// A listener without a runtime.
pub(crate) enum Detached {
    Real(std::net::TcpListener),
    #[cfg(feature = "sim")]
    Sim(TcpListener),
}

/// A connection.
pub struct TcpStream(Stream<tokio::net::TcpStream>);

reads_and_writes!(TcpStream);

impl std::fmt::Debug for TcpStream {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TcpStream").field("peer", &self.peer_addr().ok()).finish_non_exhaustive()
    }
}

impl TcpStream {
    /// Connects to `addr`. Sets no deadline: wrap it in [`crate::time::timeout`].
    ///
    /// # Errors
    /// As the operating system says: `ConnectionRefused`, `TimedOut`, …
    pub async fn connect<A: ToSocketAddrs>(addr: A) -> io::Result<TcpStream> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            let mut last = Err(io::Error::new(io::ErrorKind::InvalidInput, "there is no address"));
            for address in addr.texts() {
                last = world.connect(&address).await;
                if last.is_ok() {
                    break;
                }
            }
            return last.map(|stream| TcpStream(Stream::Sim(stream)));
        }
        #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
        let stream = tokio::net::TcpStream::connect(addr).await?;
        stream.set_nodelay(true)?;
        Ok(TcpStream(Stream::Real(stream)))
    }

    /// Address of the other end.
    ///
    /// # Errors
    /// As the operating system says, most often that the connection is gone.
    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        match &self.0 {
            Stream::Real(stream) => stream.peer_addr(),
            #[cfg(feature = "sim")]
            Stream::Sim(stream) => Ok(stream.peer_addr()),
        }
    }

    /// Address of this end.
    ///
    /// # Errors
    /// As the operating system says.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        match &self.0 {
            Stream::Real(stream) => stream.local_addr(),
            #[cfg(feature = "sim")]
            Stream::Sim(stream) => Ok(stream.local_addr()),
        }
    }

    /// Whether what is written leaves at once. It does from the start.
    ///
    /// # Errors
    /// As the operating system says.
    pub fn nodelay(&self) -> io::Result<bool> {
        match &self.0 {
            Stream::Real(stream) => stream.nodelay(),
            #[cfg(feature = "sim")]
            Stream::Sim(_) => Ok(true),
        }
    }

    /// Says whether what is written leaves at once. In a simulation it always does.
    ///
    /// # Errors
    /// As the operating system says.
    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        match &self.0 {
            Stream::Real(stream) => stream.set_nodelay(nodelay),
            #[cfg(feature = "sim")]
            Stream::Sim(_) => Ok(()),
        }
    }

    /// Both directions apart, for one task that does two things.
    pub fn split(&mut self) -> (ReadHalf<'_>, WriteHalf<'_>) {
        tokio::io::split(self)
    }

    /// Both directions apart, for two tasks. The connection is closed for sending when the second one is dropped.
    pub fn into_split(self) -> (OwnedReadHalf, OwnedWriteHalf) {
        into_halves(self)
    }
}
