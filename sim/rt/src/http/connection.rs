//! One served connection, from its first request until nobody can miss an answer any more.

use super::exchange::{Answering, Exchange};
use super::hang_up::HangUp;
use super::read_timeout::ReadTimeout;
use super::server::PeerAddr;
use super::write_timeout::WriteTimeout;
use crate::guard::Limits;
use crate::net::{TcpStream, close};
use crate::tls::{Acceptor, Connection, Unaccepted};
use axum::Router;
use axum::response::Response;
use http::header::EXPECT;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::Service;
use hyper_util::rt::TokioIo;
use std::convert::Infallible;
use std::future::{Future, poll_fn};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _};
use tower::Service as _;

/// What whoever speaks plain HTTP where TLS is expected gets, before anything of its request is read.
const PLAIN: &str = concat!(
    "HTTP/1.1 400 Bad Request\r\ncontent-type: application/problem+json\r\nconnection: close\r\n\r\n",
    r#"{"type":"/problems/https-expected","title":"HTTPS is spoken here","status":400,"#,
    r#""detail":"this address speaks HTTPS: write https:// before it","code":"https-expected","success":false}"#,
);

/// The connection, after a handshake if there is to be one; `None` if that came to nothing.
pub(super) async fn encrypted(stream: TcpStream, tls: Option<&Acceptor>) -> Option<Connection> {
    let Some(tls) = tls else { return Some(stream.into()) };
    match tls.accept(stream).await {
        Ok(stream) => Some(stream),
        Err(Unaccepted::Plain(mut stream)) => {
            if stream.write_all(PLAIN.as_bytes()).await.is_ok() {
                close(stream, true).await;
            }
            None
        }
        Err(Unaccepted::Failed(_)) => None,
    }
}

/// Serves requests that come on `stream` until the connection ends; from `end` on no further ones.
pub(super) async fn serve_connection(
    http: &http1::Builder,
    stream: impl AsyncRead + AsyncWrite + Unpin,
    peer: SocketAddr,
    router: &Router,
    limits: &Limits,
    exchange: Arc<Exchange>,
    end: impl Future<Output = ()>,
) {
    let stream = WriteTimeout::new(stream, limits.stall, exchange.usage.clone());
    let stream = HangUp::new(stream, exchange.clone());
    let stream = ReadTimeout::new(stream, *limits, exchange.clone());
    let routed = Routed { router: router.clone(), peer, exchange: exchange.clone() };
    let mut connection = http.serve_connection(TokioIo::new(stream), routed);
    // An error is the peer's: a broken request or a lost connection. hyper has answered it.
    crate::select! {
        _ = poll_fn(|cx| connection.poll_without_shutdown(cx)) => {}
        () = end => {
            Pin::new(&mut connection).graceful_shutdown();
            let _ = poll_fn(|cx| connection.poll_without_shutdown(cx)).await;
        }
    }
    let parts = connection.into_parts();
    let still_sending = exchange.is_unread() || !parts.read_buf.is_empty();
    // Closing has limits of its own, and why the connection ended is counted already.
    close(parts.io.into_inner().into_inner(), still_sending).await;
}

/// The router, for one connection.
struct Routed {
    router: Router,
    peer: SocketAddr,
    exchange: Arc<Exchange>,
}

impl Service<hyper::Request<Incoming>> for Routed {
    type Response = Response;
    type Error = Infallible;
    type Future = Answering;

    fn call(&self, request: hyper::Request<Incoming>) -> Answering {
        let asks_first = request.headers().contains_key(EXPECT);
        let is_read = request.method().is_safe();
        let mut request = request.map(|body| self.exchange.begin(body, is_read));
        request.extensions_mut().insert(PeerAddr(self.peer));
        // Cloning a router copies one pointer; calling it needs it mutable.
        Answering::new(self.router.clone().call(request), self.exchange.clone(), asks_first)
    }
}
