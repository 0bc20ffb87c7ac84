//! The HTTP/2 connections to one origin, and which user has a seat on which.
//!
//! A user has one request under way at a time, so a connection with so many seats has no more streams. It closes
//! when its last user leaves.

use super::HEAD_BYTES_MAX;
use super::address::Target;
use super::failure::Failure;
use super::problem::Problem;
use super::stream::Stream;
use bytes::Bytes;
use h2::client::{Builder, SendRequest};
use parking_lot::Mutex;
use std::future::poll_fn;
use std::pin::Pin;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, Waker};
use tokio::sync::OnceCell;

/// Streams on one connection, unless the user says otherwise.
const STREAMS: usize = 100;
/// Windows so wide that the generator does not slow the server down. What arrives is taken at once.
const STREAM_WINDOW_BYTES: u32 = 8 << 20;
const CONNECTION_WINDOW_BYTES: u32 = 64 << 20;

pub(super) struct Pool {
    streams: usize,
    /// What the server allowed on the latest connection.
    allowed: AtomicUsize,
    links: Mutex<Vec<Weak<Link>>>,
}

/// One connection. The first of its users opens it.
#[derive(Default)]
struct Link {
    sender: OnceCell<SendRequest<Bytes>>,
    seats: AtomicUsize,
    /// Streams that the server has ended.
    ended: AtomicU64,
    /// It takes no more requests.
    is_retired: AtomicBool,
}

/// A link, and one count among its seats.
struct Claim(Arc<Link>);

impl Drop for Claim {
    fn drop(&mut self) {
        self.0.seats.fetch_sub(1, Relaxed);
    }
}

impl Default for Pool {
    fn default() -> Self {
        Self::new(STREAMS)
    }
}

impl Pool {
    pub(super) fn new(streams: usize) -> Self {
        Self { streams, allowed: AtomicUsize::new(usize::MAX), links: Mutex::default() }
    }

    /// A place on a link that has room, or on a new one; and how many were there before.
    fn claim(&self) -> (Claim, usize) {
        let room = self.streams.min(self.allowed.load(Relaxed));
        let mut links = self.links.lock();
        links.retain(|link| link.upgrade().is_some_and(|link| !link.is_retired.load(Relaxed)));
        let free = links.iter().filter_map(Weak::upgrade).find(|link| link.seats.load(Relaxed) < room);
        let link = free.unwrap_or_else(|| {
            let link = Arc::default();
            links.push(Arc::downgrade(&link));
            link
        });
        let before = link.seats.fetch_add(1, Relaxed);
        (Claim(link), before)
    }
}

/// A user's right to one stream at a time.
pub(super) struct Seat {
    pub(super) sender: SendRequest<Bytes>,
    claim: Claim,
    /// How many had a seat before this one.
    number: usize,
    /// While a request is under way: the streams that had ended when it began.
    waiting_since: Option<u64>,
}

impl Seat {
    /// On a connection with others.
    pub(super) async fn shared(target: &Target) -> Result<Self, Problem> {
        let pool = &target.origin.0.pool;
        loop {
            let (claim, number) = pool.claim();
            let seat = Self::open(target, claim, number).await?;
            // Seats were given out before the server said how many it allows.
            let allowed = seat.sender.current_max_send_streams().max(1);
            pool.allowed.store(allowed, Relaxed);
            if number < allowed {
                return Ok(seat);
            }
        }
    }

    /// On a connection of its own.
    pub(super) async fn alone(target: &Target) -> Result<Self, Problem> {
        Self::open(target, Claim(Arc::new(Link { seats: 1.into(), ..Link::default() })), 0).await
    }

    async fn open(target: &Target, claim: Claim, number: usize) -> Result<Self, Problem> {
        let sender = claim.0.sender.get_or_try_init(|| Box::pin(connect(target))).await?.clone();
        Ok(Self { sender, claim, number, waiting_since: None })
    }

    /// `None` once the connection has ended, is about to, or allows fewer streams than it did.
    pub(super) fn if_usable(mut self) -> Option<Self> {
        if let Poll::Ready(Err(_)) = self.sender.poll_ready(&mut Context::from_waker(Waker::noop())) {
            self.retire();
        }
        let fits = self.number < self.sender.current_max_send_streams();
        (fits && !self.claim.0.is_retired.load(Relaxed)).then_some(self)
    }

    /// A request begins. True if the connection has served others.
    pub(super) fn begin(&mut self) -> bool {
        *self.waiting_since.insert(self.claim.0.ended.load(Relaxed)) > 0
    }

    /// The server has ended the stream.
    pub(super) fn end(&mut self) {
        self.waiting_since = None;
        self.claim.0.ended.fetch_add(1, Relaxed);
    }

    /// Sends all users to another connection, each after its current request.
    pub(super) fn retire(&self) {
        self.claim.0.is_retired.store(true, Relaxed);
    }
}

impl Drop for Seat {
    /// A connection on which nobody got an answer for a whole timeout may be dead, and TCP takes minutes to say so.
    fn drop(&mut self) {
        if self.waiting_since == Some(self.claim.0.ended.load(Relaxed)) {
            self.retire();
        }
    }
}

/// Opens a connection, and waits for the server's settings.
async fn connect(target: &Target) -> Result<SendRequest<Bytes>, Problem> {
    let failed = |cause: String| {
        let advice = if target.wire.tls {
            "it may want a client certificate"
        } else {
            "it may expect TLS or HTTP/1.1"
        };
        Problem::new(Failure::Connect, format!("the service did not begin HTTP/2 ({cause}); {advice}"))
    };
    let stream = Stream::open(target).await?;
    let handshake = Builder::new()
        .initial_max_send_streams(0)
        .initial_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_header_list_size(HEAD_BYTES_MAX as u32)
        .enable_push(false)
        .handshake(stream);
    let (sender, mut connection) = handshake.await.map_err(|error| failed(error.to_string()))?;
    poll_fn(|context| match Pin::new(&mut connection).poll(context) {
        Poll::Ready(Ok(())) => Poll::Ready(Err(failed("it closed the connection".to_owned()))),
        Poll::Ready(Err(error)) => Poll::Ready(Err(failed(error.to_string()))),
        Poll::Pending if connection.max_concurrent_send_streams() > 0 => Poll::Ready(Ok(())),
        Poll::Pending => Poll::Pending,
    })
    .await?;
    match target.network() {
        Some(network) => network.spawn(Box::pin(async { drop(connection.await) })),
        None => drop(tokio::spawn(connection)),
    }
    Ok(sender)
}
