//! The bytes of a connection: as they are, or under TLS.

use super::Target;
use super::failure::Failure;
use super::tls::{HTTP2, connector};
use rustls::pki_types::ServerName;
use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::client::TlsStream;

/// A connection that was opened.
pub(super) enum Stream {
    Plain(TcpStream),
    Encrypted(Box<TlsStream<TcpStream>>),
}

impl Stream {
    /// The error comes with its class.
    pub(super) async fn open(target: &Target) -> Result<Self, (Failure, io::Error)> {
        let unreachable = |error| (Failure::Connect, error);
        let address = (target.host.as_str(), target.port);
        let stream = TcpStream::connect(address).await.map_err(unreachable)?;
        stream.set_nodelay(true).map_err(unreachable)?;
        if !target.wire.tls {
            return Ok(Self::Plain(stream));
        }
        let refused = |error| (Failure::Handshake, error);
        let name = ServerName::try_from(target.host.clone());
        let name = name.map_err(|error| refused(io::Error::other(error)))?;
        let stream = connector(target.wire).connect(name, stream).await.map_err(refused)?;
        if target.wire.http2 && stream.get_ref().1.alpn_protocol() != Some(HTTP2) {
            return Err(refused(io::Error::other("the service does not offer HTTP/2")));
        }
        Ok(Self::Encrypted(Box::new(stream)))
    }

    /// False if the server closed it, or sent what nobody asked for. No system call while nothing came.
    pub(super) fn is_idle(&mut self) -> bool {
        match self {
            Self::Plain(stream) => {
                let nothing = stream.try_read(&mut [0]);
                nothing.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
            }
            // What belongs to TLS itself may have come; only reading tells.
            Self::Encrypted(stream) => {
                let mut context = Context::from_waker(Waker::noop());
                let mut byte = [0];
                Pin::new(stream).poll_read(&mut context, &mut ReadBuf::new(&mut byte)).is_pending()
            }
        }
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_read(context, buffer),
            Self::Encrypted(stream) => Pin::new(stream).poll_read(context, buffer),
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_write(context, bytes),
            Self::Encrypted(stream) => Pin::new(stream).poll_write(context, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_flush(context),
            Self::Encrypted(stream) => Pin::new(stream).poll_flush(context),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream) => Pin::new(stream).poll_shutdown(context),
            Self::Encrypted(stream) => Pin::new(stream).poll_shutdown(context),
        }
    }
}
