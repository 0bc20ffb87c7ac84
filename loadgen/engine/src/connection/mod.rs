//! A user's own kept-alive connections, one to each target it spoke to: one system call sends a request,
//! one reads its response.
//!
//! The generator shares its machine with the target, so it matters what a request costs it. At 10,000/s
//! against a cluster in this process (release build, two virtual processors) that was 46 us with reqwest,
//! 27 us with hyper's connections polled by the user itself, and 18 us with these; two thirds of it are the
//! kernel's. Whatever else HTTP can do is left out. HTTP/2, where it is asked for, is hyper's (see `http2`).
//!
//! A request is never sent twice where it may have arrived. Only one of which not a byte left goes to a fresh
//! connection, when the server has closed the idle one.
//!
//! | file | holds |
//! |---|---|
//! | `address` | where requests go to |
//! | `stream`, `tls` | the bytes beneath a connection |
//! | `answer` | the bytes of an HTTP/1.1 answer: pure |
//! | `failure` | why a request counts as failed |
//! | `http2` | connections that speak HTTP/2 |

use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::Sleep;

mod address;
mod answer;
mod failure;
mod http2;
mod stream;
mod tls;

pub use address::Address;
pub use answer::Answer;
pub use failure::Failure;

use answer::parse;
use http2::Http2;
use stream::Stream;

/// Largest answer that is read. Tests send more than that, and have half a second.
const ANSWER_BYTES_MAX: usize = if cfg!(test) { 1 << 20 } else { 16 << 20 };
/// Longest wait for a connection.
const CONNECT: Duration = Duration::from_secs(2);
/// Room for a response, to begin with.
const BUFFER_BYTES: usize = 1 << 10;
/// Room that a connection keeps after a larger answer.
const BUFFER_BYTES_KEPT: usize = 1 << 18;

/// How a service is spoken to.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Wire {
    /// Under TLS.
    pub tls: bool,
    /// HTTP/2 in place of HTTP/1.1.
    pub http2: bool,
    /// Any certificate will do.
    pub insecure: bool,
}

/// Where requests go.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Target {
    /// From zero, without gaps.
    pub number: usize,
    /// Name or IP address.
    pub host: String,
    /// TCP port.
    pub port: u16,
    /// The protocol.
    pub wire: Wire,
}

/// Opens a connection and closes it again.
///
/// # Errors
/// Why there is none, in words.
pub async fn reach(target: &Target) -> Result<(), String> {
    match tokio::time::timeout(CONNECT, Stream::open(target)).await {
        Ok(Ok(_)) => Ok(()),
        Ok(Err((Failure::Handshake, error))) => {
            Err(format!("{}: {error}; --insecure accepts any certificate", Failure::Handshake))
        }
        Ok(Err((_, error))) => Err(error.to_string()),
        Err(_) => Err(format!("no connection within {} s", CONNECT.as_secs())),
    }
}

/// The connections of one user, by the number of their target.
pub struct Connections {
    kept: Vec<Option<Connection>>,
    request_timeout: Duration,
    /// One for all requests.
    timer: Pin<Box<Sleep>>,
    first_byte: Option<Instant>,
}

impl Connections {
    /// None yet. Needs a runtime around it.
    pub fn new(request_timeout: Duration) -> Self {
        let timer = Box::pin(tokio::time::sleep(request_timeout));
        Self { kept: Vec::new(), request_timeout, timer, first_byte: None }
    }

    /// When the latest response began to arrive. `None` if it came in one piece, which saves a clock read.
    pub(crate) fn first_byte(&self) -> Option<Instant> {
        self.first_byte
    }

    /// Sends `request`, head and body, to `target` and waits for the whole response, from `now` on for as long
    /// as a request may take.
    ///
    /// # Errors
    /// Why no complete response arrived. Any status is a response.
    pub async fn ask(&mut self, target: &Target, request: &[u8], now: Instant) -> Result<Answer, Failure> {
        self.first_byte = None;
        let kept = self.kept.get_mut(target.number).and_then(Option::take);
        let mut idle = kept.and_then(|mut connection| connection.is_idle().then_some(connection));
        loop {
            let is_fresh = idle.is_none();
            let mut connection = match idle.take() {
                Some(connection) => connection,
                None => self.open(target, now).await?,
            };
            let exchange = connection.exchange(request, &mut self.first_byte);
            let answer = until(&mut self.timer, now + self.request_timeout, exchange).await;
            match answer.unwrap_or(Err(Failure::Timeout)) {
                // The server had closed it.
                Err(Failure::Connect) if !is_fresh => {}
                Ok(answer) if answer.reusable => {
                    self.keep(target, connection);
                    return Ok(answer);
                }
                result => return result,
            }
        }
    }

    async fn open(&mut self, target: &Target, now: Instant) -> Result<Connection, Failure> {
        let patience = CONNECT.min(self.request_timeout);
        // In a box: it has room for a handshake of TLS, 2 kB that would be copied with the future of every request.
        let open = Box::pin(Connection::open(target));
        until(&mut self.timer, now + patience, open).await.unwrap_or(Err(Failure::Connect))
    }

    fn keep(&mut self, target: &Target, connection: Connection) {
        if self.kept.len() <= target.number {
            self.kept.resize_with(target.number + 1, || None);
        }
        self.kept[target.number] = Some(connection);
    }
}

/// What `work` comes to, or `None` if it is not done by the `deadline`.
///
/// A timer that ends sooner, as that of the request before does, is put off only when it has ended: that is once a
/// timeout, and not once a request.
async fn until<T>(
    timer: &mut Pin<Box<Sleep>>,
    deadline: Instant,
    work: impl Future<Output = T>,
) -> Option<T> {
    let deadline = tokio::time::Instant::from_std(deadline);
    if timer.deadline() > deadline {
        timer.as_mut().reset(deadline);
    }
    let mut work = pin!(work);
    poll_fn(|context| {
        if let Poll::Ready(done) = work.as_mut().poll(context) {
            return Poll::Ready(Some(done));
        }
        while timer.as_mut().poll(context).is_ready() {
            if timer.deadline() >= deadline {
                return Poll::Ready(None);
            }
            timer.as_mut().reset(deadline);
        }
        Poll::Pending
    })
    .await
}

enum Connection {
    Http1(Http1),
    Http2(Http2),
}

impl Connection {
    async fn open(target: &Target) -> Result<Self, Failure> {
        let stream = Stream::open(target).await.map_err(|(failure, _)| failure)?;
        if target.wire.http2 {
            return Http2::open(stream).await.map(Self::Http2);
        }
        Ok(Self::Http1(Http1 { stream, buffer: Vec::with_capacity(BUFFER_BYTES) }))
    }

    /// False if the server closed it.
    fn is_idle(&mut self) -> bool {
        match self {
            Self::Http1(connection) => connection.stream.is_idle(),
            Self::Http2(connection) => connection.is_idle(),
        }
    }

    /// [`Failure::Connect`] if the connection was closed before a byte of the request left.
    async fn exchange(
        &mut self,
        request: &[u8],
        first_byte: &mut Option<Instant>,
    ) -> Result<Answer, Failure> {
        match self {
            Self::Http1(connection) => connection.exchange(request, first_byte).await,
            // In a box, since it would make the future of every request larger.
            Self::Http2(connection) => Box::pin(connection.exchange(request, first_byte)).await,
        }
    }
}

struct Http1 {
    stream: Stream,
    /// Kept for its memory.
    buffer: Vec<u8>,
}

impl Http1 {
    async fn exchange(
        &mut self,
        request: &[u8],
        first_byte: &mut Option<Instant>,
    ) -> Result<Answer, Failure> {
        let sent = self.stream.write(request).await.map_err(|_| Failure::Connect)?;
        self.stream.write_all(&request[sent..]).await.map_err(|_| Failure::Transport)?;
        self.stream.flush().await.map_err(|_| Failure::Transport)?;
        self.buffer.clear();
        self.buffer.shrink_to(BUFFER_BYTES_KEPT);
        while self.buffer.len() < ANSWER_BYTES_MAX {
            let read = self.stream.read_buf(&mut self.buffer).await.map_err(|_| Failure::Transport)?;
            match parse(&self.buffer, read == 0, request.starts_with(b"HEAD ")) {
                Ok(Some(answer)) => return Ok(answer),
                Ok(None) if read > 0 => {
                    first_byte.get_or_insert_with(Instant::now);
                }
                _ => return Err(Failure::Transport),
            }
        }
        Err(Failure::TooLong)
    }
}

#[cfg(test)]
mod tests;
