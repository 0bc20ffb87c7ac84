//! The bytes of a connection: as they are, or under TLS.

use super::address::Target;
use super::dial::dial;
use super::failure::Failure;
use super::network::Socket;
use super::problem::Problem;
use super::tls::{self, Alpn, HTTP2, Tls};
use super::wire_bytes::WireBytes;
use rustls::pki_types::ServerName;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// A connection that was opened.
pub(super) enum Stream {
    Plain(TcpStream, Arc<WireBytes>),
    /// Under TLS, or of a caller's network.
    Other(Box<dyn Socket>),
}

/// Does the client's part of a handshake with `host`.
pub(super) async fn encrypt<S: Socket>(
    stream: S,
    connector: Result<&TlsConnector, &str>,
    host: &str,
) -> Result<TlsStream<S>, Problem> {
    let refused = |reason: &str| Problem::new(Failure::Handshake, reason);
    let connector = connector.map_err(refused)?;
    let name = ServerName::try_from(host.to_owned());
    let name = name.map_err(|_| refused("no certificate can have this host name"))?;
    connector.connect(name, stream).await.map_err(|error| tls::problem(&error))
}

impl Stream {
    pub(super) async fn open(target: &Target) -> Result<Self, Problem> {
        let stream = match target.network() {
            Some(network) => {
                let dialled = network.dial(&target.host, target.port).await;
                Self::Other(dialled.map_err(|error| Problem::new(Failure::Connect, error))?)
            }
            None => Self::Plain(dial(target).await?, target.origin.0.bytes.clone()),
        };
        if !target.wire.tls {
            return Ok(stream);
        }
        let connector = Tls::of(target).connector(target.wire.insecure, Alpn::of(target.wire));
        let stream = encrypt(stream, connector, &target.host).await?;
        if target.wire.http2 && stream.get_ref().1.alpn_protocol() != Some(HTTP2) {
            return Err(Problem::new(Failure::Handshake, "the service does not offer HTTP/2"));
        }
        Ok(Self::Other(Box::new(stream)))
    }

    /// False if the server closed it, or sent what nobody asked for. No system call while nothing came.
    pub(super) fn is_idle(&mut self) -> bool {
        match self {
            Self::Plain(stream, _) => {
                let nothing = stream.try_read(&mut [0]);
                nothing.is_err_and(|error| error.kind() == io::ErrorKind::WouldBlock)
            }
            // What belongs to TLS itself may have come; only reading tells.
            Self::Other(stream) => {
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
            Self::Plain(stream, counts) => {
                let before = buffer.filled().len();
                Pin::new(stream)
                    .poll_read(context, buffer)
                    .map_ok(|()| counts.received(buffer.filled().len() - before))
            }
            // Many servers close without close_notify. Like curl, take it for the end: an answer that says how long
            // it is still shows when it was cut short.
            Self::Other(stream) => match Pin::new(stream).poll_read(context, buffer) {
                Poll::Ready(Err(error)) if error.kind() == io::ErrorKind::UnexpectedEof => {
                    Poll::Ready(Ok(()))
                }
                other => other,
            },
        }
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Self::Plain(stream, counts) => Pin::new(stream).poll_write(context, bytes).map_ok(|written| {
                counts.sent(written);
                written
            }),
            Self::Other(stream) => Pin::new(stream).poll_write(context, bytes),
        }
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream, _) => Pin::new(stream).poll_flush(context),
            Self::Other(stream) => Pin::new(stream).poll_flush(context),
        }
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Self::Plain(stream, _) => Pin::new(stream).poll_shutdown(context),
            Self::Other(stream) => Pin::new(stream).poll_shutdown(context),
        }
    }
}
