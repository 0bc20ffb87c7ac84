//! A connection that notices when the client of a long read has gone.
//!
//! A client that has gone and one that has only closed its side look the same. So a read is given [`GRACE`]
//! either way; after that the end of the stream ends the connection, which drops the handler. Leaves out
//! writes, which run to their end. A read is what has a safe method, or what its handler calls one.

use super::exchange::Exchange;
use crate::time::{self, Instant, Sleep};
use std::cell::Cell;
use std::future::Future;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// How long a read runs before its socket is watched.
const GRACE: Duration = Duration::from_secs(1);

thread_local! {
    /// What the handler that is being polled has said. An extension would cost every request an allocation.
    static ONLY_READS: Cell<bool> = const { Cell::new(false) };
}

/// Says that the request which this task handles changes nothing, whatever its method. Like a `GET`, it is
/// then cancelled if it has run for a second and its client has gone. Outside a handler of HTTP/1.1 it has no
/// effect.
pub fn only_reads() {
    ONLY_READS.set(true);
}

/// Polls a handler. Gives what came of that, and whether it called [`only_reads`].
pub(super) fn noting_reads<T>(poll: impl FnOnce() -> T) -> (T, bool) {
    ONLY_READS.set(false);
    let polled = poll();
    (polled, ONLY_READS.get())
}

/// Fails a flush if nobody waits for the answer. hyper does not read while a handler runs, but it flushes
/// whenever its task is woken.
pub(super) struct HangUp<S> {
    stream: S,
    exchange: Arc<Exchange>,
    /// The last read that had to wait, and the end of its grace.
    waiting: Option<(u64, Instant)>,
    /// Ends then or before: it is moved only when it has ended, so that quick reads set no timer each.
    sleep: Option<Sleep>,
    /// What came instead of the end: the first byte of the next request.
    ahead: Option<u8>,
}

impl<S: AsyncRead + Unpin> HangUp<S> {
    pub(super) fn new(stream: S, exchange: Arc<Exchange>) -> Self {
        HangUp { stream, exchange, waiting: None, sleep: None, ahead: None }
    }

    fn is_long(&mut self, read: u64, cx: &mut Context<'_>) -> bool {
        self.waiting = self.waiting.filter(|(known, _)| *known == read);
        let (_, deadline) = *self.waiting.get_or_insert_with(|| (read, Instant::now().after(GRACE)));
        let sleep = self.sleep.get_or_insert_with(|| time::sleep_until(deadline));
        while Pin::new(&mut *sleep).poll(cx).is_ready() {
            if sleep.deadline() >= deadline {
                return true;
            }
            Pin::new(&mut *sleep).reset(deadline);
        }
        false
    }

    fn watch(&mut self, cx: &mut Context<'_>) -> io::Result<()> {
        let Some(read) = self.exchange.running_read() else { return Ok(()) };
        if self.ahead.is_some() || !self.is_long(read, cx) {
            return Ok(());
        }
        let mut byte = [0];
        let mut next = ReadBuf::new(&mut byte);
        if let Poll::Ready(result) = Pin::new(&mut self.stream).poll_read(cx, &mut next) {
            result?;
            self.ahead = Some(*next.filled().first().ok_or(io::ErrorKind::ConnectionAborted)?);
        }
        Ok(())
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for HangUp<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Some(byte) = self.ahead.take_if(|_| bytes.remaining() > 0) {
            bytes.put_slice(&[byte]);
            return Poll::Ready(Ok(()));
        }
        Pin::new(&mut self.stream).poll_read(cx, bytes)
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for HangUp<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(cx, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, pieces)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        // Earlier answers leave first.
        ready!(Pin::new(&mut self.stream).poll_flush(cx))?;
        Poll::Ready(self.watch(cx))
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
