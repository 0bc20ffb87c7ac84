//! HTTP/1.1 on a connection of one user. As a rule one system call sends a request, and one reads its answer.

mod overheard;
mod reader;

pub(crate) use overheard::{Overheard, overhear};
pub use reader::read_answer;

use super::Progress;
use super::address::Target;
use super::answer::Answer;
use super::failure::Failure;
use super::problem::{Problem, Retry};
use super::request::wants_close;
use super::stream::Stream;
use bytes::BytesMut;
use reader::Reader;
use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};
use std::time::Instant;
use tokio::io::{AsyncReadExt, AsyncWrite};

/// Room for one read: at first, and once answers have filled it.
const ROOM_BYTES_MIN: usize = 2 << 10;
const ROOM_BYTES_MAX: usize = 64 << 10;

pub(super) struct Connection {
    stream: Stream,
    /// Empty between requests; kept for its memory, which it has back when the last answer is dropped.
    buffer: BytesMut,
    room: usize,
}

/// One attempt, on the `kept` connection if the server has left it alone.
pub(super) async fn ask(
    kept: &mut Option<Box<Connection>>,
    target: &Target,
    request: &[u8],
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let idle = kept.take().and_then(|mut connection| connection.stream.is_idle().then_some(connection));
    let was_kept = idle.is_some();
    let mut connection = match idle {
        Some(connection) => connection,
        None => {
            // In a box: it has room for a handshake of TLS, which would be copied with every request's future.
            let stream = Box::pin(Stream::open(target)).await?;
            Box::new(Connection { stream, buffer: BytesMut::new(), room: ROOM_BYTES_MIN })
        }
    };
    progress.sent = true;
    let mut upload = Upload { rest: request, ended: None };
    let mut reader = Reader::new(request.starts_with(b"HEAD "));
    let read = poll_fn(|context| {
        // The answer is read meanwhile: a server may refuse an upload without taking it.
        let _ended = upload.poll(&mut connection.stream, context);
        connection.poll_answer(&mut reader, progress, context)
    });
    if let Err(problem) = read.await {
        let retry = if was_kept { Retry::Stale } else { Retry::Never };
        return Err(match upload.ended {
            _ if problem.failure != Failure::Transport || reader.has_begun() => problem,
            Some(Err(_)) if upload.rest.len() == request.len() => {
                problem.before_sending().with_retry(if was_kept { Retry::Unprocessed } else { retry })
            }
            _ => problem.with_retry(retry),
        });
    }
    let (answer, stays_open) = reader.finish();
    if upload.ended.is_none() && stays_open && answer.status < 300 {
        // The server has agreed early, and still expects the rest.
        poll_fn(|context| upload.poll(&mut connection.stream, context)).await;
    }
    if stays_open
        && matches!(upload.ended, Some(Ok(())))
        && connection.buffer.is_empty()
        && !wants_close(request)
    {
        *kept = Some(connection);
    }
    Ok(answer)
}

impl Connection {
    fn poll_answer(
        &mut self,
        reader: &mut Reader,
        progress: &mut Progress,
        context: &mut Context<'_>,
    ) -> Poll<Result<(), Problem>> {
        let garbage = |reason| Problem::new(Failure::Transport, reason);
        loop {
            self.buffer.reserve(self.room);
            let read = ready!(pin!(self.stream.read_buf(&mut self.buffer)).poll(context));
            let read = read.map_err(|error| Problem::broken(&error))?;
            if read == 0 {
                return Poll::Ready(reader.end().map_err(garbage));
            }
            if read >= self.room {
                self.room = ROOM_BYTES_MAX.min(4 * self.room);
            }
            let is_whole = reader.read(&mut self.buffer).map_err(garbage)?;
            if reader.has_enough(&mut progress.events) || is_whole {
                return Poll::Ready(Ok(()));
            }
            progress.first_byte.get_or_insert_with(Instant::now);
        }
    }
}

/// A request on its way out.
struct Upload<'a> {
    rest: &'a [u8],
    /// After an error the answer may still be there to read; if not, reading says why.
    ended: Option<io::Result<()>>,
}

impl Upload<'_> {
    fn poll(&mut self, stream: &mut Stream, context: &mut Context<'_>) -> Poll<()> {
        while self.ended.is_none() {
            if self.rest.is_empty() {
                self.ended = Some(ready!(Pin::new(&mut *stream).poll_flush(context)));
                break;
            }
            match ready!(Pin::new(&mut *stream).poll_write(context, self.rest)) {
                Ok(0) => self.ended = Some(Err(io::ErrorKind::WriteZero.into())),
                Ok(written) => self.rest = &self.rest[written..],
                Err(error) => self.ended = Some(Err(error)),
            }
        }
        Poll::Ready(())
    }
}

#[cfg(test)]
mod tests;
