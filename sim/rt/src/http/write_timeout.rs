//! A connection whose peer has to read.

use crate::guard::{Reason, Usage};
use crate::time::{self, Sleep};
use std::future::Future;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// Fails a write that gets nowhere for too long. Else a client that never reads would hold its connection, and one of
/// the server's places, for ever.
pub(super) struct WriteTimeout<S> {
    stream: S,
    limit: Duration,
    usage: Arc<Usage>,
    /// Runs while a write waits for the peer.
    waiting: Option<Sleep>,
    has_stalled: bool,
}

impl<S> WriteTimeout<S> {
    pub(super) fn new(stream: S, limit: Duration, usage: Arc<Usage>) -> Self {
        WriteTimeout { stream, limit, usage, waiting: None, has_stalled: false }
    }

    fn in_time<T>(&mut self, cx: &mut Context<'_>, done: Poll<io::Result<T>>) -> Poll<io::Result<T>> {
        if done.is_ready() {
            self.waiting = None;
            self.usage.moved();
            return done;
        }
        let waiting = self.waiting.get_or_insert_with(|| time::sleep(self.limit));
        ready!(Pin::new(waiting).poll(cx));
        self.waiting = None;
        self.usage.ended(Reason::Unread);
        self.has_stalled = true;
        Poll::Ready(Err(io::ErrorKind::TimedOut.into()))
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for WriteTimeout<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, bytes)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for WriteTimeout<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, bytes);
        self.in_time(cx, written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, pieces);
        self.in_time(cx, written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let flushed = Pin::new(&mut self.stream).poll_flush(cx);
        // hyper flushes whenever it looks at the connection, mostly nothing: that is no use of it.
        if flushed.is_ready() && self.waiting.is_none() {
            return flushed;
        }
        self.in_time(cx, flushed)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // An orderly close reads on, so that the peer gets its answer. This one would only be free to send.
        if self.has_stalled {
            return Poll::Ready(Err(io::ErrorKind::TimedOut.into()));
        }
        let closed = Pin::new(&mut self.stream).poll_shutdown(cx);
        self.in_time(cx, closed)
    }
}
