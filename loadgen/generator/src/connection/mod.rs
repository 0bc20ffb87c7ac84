//! The generator's client: a user's kept connections, and the protocols that are spoken on them.
//!
//! A request is always the bytes of an HTTP/1.1 request, and its result an [`Answer`], whichever protocol the
//! [`Target`] speaks. So scenarios and checks know nothing of HTTP/2, gRPC or WebSocket.
//!
//! The generator shares its machine with the target, so it matters what a request costs it. At 10,000/s
//! against a cluster in this process (release build, two virtual processors) that was 46 us with reqwest,
//! 27 us with hyper's connections polled by the user itself, and 18 us with one write and one read of our own; two
//! thirds of it are the kernel's. That is why HTTP/1.1 is ours. The other protocols are libraries'.
//!
//! A write is never sent twice where it may have arrived; see `Kept::ask`.
//!
//! | file | holds |
//! |---|---|
//! | `client`, `address` | the options of a run, where requests go, and what all users share of an origin |
//! | `dial`, `stream`, `tls`, `pool` | names, sockets, the bytes beneath a connection, and shared HTTP/2 connections |
//! | `wire_bytes` | how many bytes the sockets have carried |
//! | `network` | sockets, tasks and timers that a caller lends |
//! | `fields`, `request`, `answer`, `coding` | the parts of messages: pure |
//! | `events` | when the server-sent events of an answer come |
//! | `failure`, `problem` | why a request counts as failed: its class, and the words |
//! | `session` | a WebSocket that lasts for several steps of a flow |
//! | `http1`, `http2`, `grpc`, `websocket` | one attempt at a request, in each protocol |

use futures::future::{BoxFuture, Either, select};
use std::future::poll_fn;
use std::num::NonZeroUsize;
use std::pin::{Pin, pin};
use std::task::Poll;
use std::time::{Duration, Instant};
use tokio::task::coop::unconstrained;
use tokio::time::Sleep;

mod address;
mod answer;
mod client;
mod coding;
mod dial;
mod events;
mod failure;
mod fields;
mod grpc;
mod http1;
mod http2;
mod network;
mod pool;
mod problem;
mod request;
mod session;
mod stream;
mod tls;
mod websocket;
mod wire_bytes;

pub use address::{Address, Origin, Protocol, SCHEMES, Target, Wire};
pub use answer::Answer;
pub use client::{Client, ClientOptions};
pub use failure::Failure;
pub(crate) use grpc::status as grpc_status;
pub use http1::read_answer;
pub(crate) use http1::{Overheard, overhear};
pub use network::{Network, Socket};
pub(crate) use session::{Action, Heartbeat, Sessions, Turn};

use problem::{Problem, Retry};
use stream::Stream;

/// How much of a body is kept. Tests send more than that.
const BODY_BYTES_MAX: usize = if cfg!(test) { 1 << 20 } else { 16 << 20 };
/// Longest head of an answer; curl stops at 300 kB.
const HEAD_BYTES_MAX: usize = 1 << 20;
/// How long [`reach`] waits.
const REACH: Duration = Duration::from_secs(5);
/// Targets to which one user keeps a connection.
const KEPT_MAX: usize = 64;
/// How often a request is offered to a server that says it did not process it.
const ATTEMPTS_MAX: usize = 6;

/// Opens a connection and closes it again.
///
/// # Errors
/// Why there is none, in words.
pub async fn reach(target: &Target) -> Result<(), String> {
    match tokio::time::timeout(REACH, Stream::open(target)).await {
        Ok(opened) => opened.map(drop).map_err(Problem::into_sentence),
        Err(_) => Err(format!("no connection within {} s", REACH.as_secs())),
    }
}

/// Finds out before the load whether the request with the bytes `head` can be sent, without sending it. Only gRPC
/// has anything to find out: it fetches the descriptors, and holds the method and the body against them.
///
/// # Errors
/// What does not fit, in words.
pub async fn prepare(target: &Target, head: &[u8], timeout: Duration) -> Result<(), String> {
    if target.protocol != Protocol::Grpc {
        return Ok(());
    }
    match tokio::time::timeout(timeout, grpc::encode(&mut None, target, head)).await {
        Ok(call) => call.map(drop).map_err(Problem::into_sentence),
        Err(_) => Err(format!("server reflection gave no answer within {timeout:?}")),
    }
}

/// How far a request got. It outlives the attempt that a timeout ends.
#[derive(Default)]
struct Progress {
    /// The target may have seen it.
    sent: bool,
    first_byte: Option<Instant>,
    /// Attempts that have failed.
    attempts: usize,
    events: events::Events,
}

/// The connections of one user.
pub struct Connections {
    /// The oldest first.
    kept: Vec<Kept>,
    pub(crate) sessions: Sessions,
    request_timeout: Duration,
    /// One for all requests, but for those on a [`Network`].
    timer: Option<Pin<Box<Sleep>>>,
    progress: Progress,
    reason: Option<String>,
    most_events: Option<NonZeroUsize>,
    /// Every request is one for events, so with `most_events` a 2xx without any is no success.
    pub(crate) asks_only_for_events: bool,
    /// The trace of which its requests are a part.
    pub(crate) trace_id: Option<u128>,
    /// How many have been.
    spans: u64,
}

impl Connections {
    /// None yet.
    pub fn new(request_timeout: Duration) -> Self {
        let (kept, timer, progress, reason, most_events, trace_id, spans) = Default::default();
        Self {
            kept,
            sessions: Sessions::default(),
            request_timeout,
            timer,
            progress,
            reason,
            most_events,
            asks_only_for_events: false,
            trace_id,
            spans,
        }
    }

    /// A stream of server-sent events ends with so many.
    pub(crate) fn taking_events(self, most_events: Option<NonZeroUsize>) -> Self {
        Self { most_events, ..self }
    }

    /// When each server-sent event of the latest response has come.
    pub(crate) fn events(&self) -> &[Instant] {
        &self.progress.events.times
    }

    /// The request with a `traceparent` that asks for it to be sampled, in the place of any that it has.
    fn traced(&mut self, request: &[u8]) -> Option<Vec<u8>> {
        let trace = self.trace_id?;
        let (first, rest) = request.split_at(memchr::memchr(b'\n', request)? + 1);
        let (lines, body) = rest.split_at(memchr::memmem::find(rest, b"\r\n\r\n")? + 2);
        self.spans += 1;
        let span = (trace as u64).wrapping_add(self.spans).max(1);
        let mut traced =
            [first, format!("traceparent: 00-{trace:032x}-{span:016x}-01\r\n").as_bytes()].concat();
        let others = lines
            .split_inclusive(|byte| *byte == b'\n')
            .filter(|line| fields::value(line, "traceparent").is_none());
        others.chain([body]).for_each(|piece| traced.extend_from_slice(piece));
        Some(traced)
    }

    /// When the latest response began to arrive. `None` if it came in one piece, which saves a clock read.
    pub(crate) fn first_byte(&self) -> Option<Instant> {
        self.progress.first_byte
    }

    /// Sets how long a request may take, and gives the time that held before.
    pub(crate) fn replace_timeout(&mut self, timeout: Duration) -> Duration {
        std::mem::replace(&mut self.request_timeout, timeout)
    }

    /// The next request opens a connection of its own, unless it belongs to a session.
    pub(crate) fn hang_up(&mut self) {
        self.kept.clear();
    }

    /// Whether another message may come on the WebSocket of a session, or else on the one that is kept to `target`.
    pub(crate) fn can_receive(&self, target: &Target, turn: Option<&Turn>) -> bool {
        if let Some(turn) = turn {
            return self.sessions.can_receive(turn.session);
        }
        let kept = self.kept.iter().find(|kept| kept.target == *target);
        kept.and_then(|kept| kept.socket.as_ref()).is_some_and(websocket::Socket::can_receive)
    }

    /// Why the latest [`ask`](Self::ask) failed, in one line that quotes no header of the request.
    pub fn reason(&self) -> Option<&str> {
        self.reason.as_deref()
    }

    fn lacks_events(&self, answer: &Answer) -> bool {
        self.most_events.is_some()
            && self.asks_only_for_events
            && (200..300).contains(&answer.status)
            && self.events().is_empty()
            // Compressed ones are not timed.
            && answer.events().is_none_or(|stream| !events::has_any(&stream))
    }

    /// Sends `request`, head and body, to `target` and waits for the whole response, from `now` on for as long
    /// as a request may take.
    ///
    /// # Errors
    /// Why no complete response arrived. Any HTTP status is a response; a gRPC status other than OK is not.
    pub async fn ask(&mut self, target: &Target, request: &[u8], now: Instant) -> Result<Answer, Failure> {
        (self.progress, self.reason) = (Progress::default(), None);
        self.progress.events.most = self.most_events;
        let (place, traced) = (self.place(target), self.traced(request));
        let request = traced.as_deref().unwrap_or(request);
        let result = {
            let work = pin!(self.kept[place].ask(request, &mut self.progress));
            in_time(&mut self.timer, target, (now, self.request_timeout), work).await
        };
        self.conclude(result)
    }

    /// The same for a step in the session of a WebSocket.
    pub(crate) async fn take_a_turn(
        &mut self,
        turn: &Turn,
        (target, request): (&Target, &[u8]),
        now: Instant,
    ) -> Result<Answer, Failure> {
        (self.progress, self.reason) = (Progress::default(), None);
        let traced = self.traced(request);
        let request = traced.as_deref().unwrap_or(request);
        let result = {
            let work = pin!(self.sessions.ask(turn, (target, request), &mut self.progress));
            in_time(&mut self.timer, target, (now, self.request_timeout), work).await
        };
        self.conclude(result)
    }

    /// There is no `result` if the time was up.
    fn conclude(&mut self, result: Option<Result<Answer, Problem>>) -> Result<Answer, Failure> {
        let timeout = self.request_timeout;
        let problem = match result {
            Some(Ok(answer)) if self.lacks_events(&answer) => {
                Problem::new(Failure::Unexpected, "the answer has no server-sent event")
            }
            Some(Ok(answer)) => return Ok(answer),
            Some(Err(problem)) => problem,
            None if !self.progress.sent => {
                Problem::new(Failure::Connect, format!("no connection within {timeout:?}"))
            }
            None if !self.events().is_empty() && self.most_events.is_none() => Problem::new(
                Failure::Timeout,
                format!(
                    "the server-sent events did not end within {timeout:?}; --events says how many are enough"
                ),
            ),
            None if self.progress.events.are_unreadable() => Problem::new(
                Failure::Timeout,
                format!(
                    "no server-sent event within {timeout:?}; if the stream is compressed, send no `accept-encoding`"
                ),
            ),
            None if self.progress.first_byte.is_some() => Problem::new(
                Failure::Timeout,
                format!("the answer began, but did not end within {timeout:?}"),
            ),
            None => Problem::new(Failure::Timeout, format!("no answer within {timeout:?}")),
        };
        self.reason = Some(problem.reason);
        Err(problem.failure)
    }

    fn place(&mut self, target: &Target) -> usize {
        self.kept.iter().position(|kept| kept.target == *target).unwrap_or_else(|| {
            if self.kept.len() == KEPT_MAX {
                self.kept.remove(0);
            }
            self.kept.push(Kept { target: target.clone(), http1: None, seat: None, socket: None });
            self.kept.len() - 1
        })
    }
}

/// What a user keeps of one target: one connection at most.
///
/// An attempt takes the connection out, and puts it back when it is fit for the next. So one that is abandoned
/// leaves nothing half done behind.
struct Kept {
    target: Target,
    http1: Option<Box<http1::Connection>>,
    seat: Option<pool::Seat>,
    socket: Option<websocket::Socket>,
}

impl Kept {
    /// Tries again if the server certainly did not process the request; and once if a kept connection ended without
    /// a byte of the answer, provided that the request does no harm twice.
    async fn ask(&mut self, request: &[u8], progress: &mut Progress) -> Result<Answer, Problem> {
        let Self { target, http1, seat, socket } = self;
        let mut lost = None;
        loop {
            let result = match (target.protocol, target.wire.http2) {
                (Protocol::Http, false) => http1::ask(http1, target, request, progress).await,
                _ => ask_by_library((seat, socket), target, request, progress).await,
            };
            let Err(problem) = result else { return result };
            progress.attempts += 1;
            let is_repeatable = || {
                target.protocol == Protocol::Http
                    && target.network().is_none()
                    && request::is_repeatable(request)
            };
            match problem.retry {
                Retry::Unprocessed if progress.attempts < ATTEMPTS_MAX => progress.sent = lost.is_some(),
                Retry::Stale if lost.is_none() && is_repeatable() => lost = Some(problem),
                _ if problem.failure.may_have_taken_effect() => return Err(problem),
                // That the second attempt did not arrive says nothing about the first.
                _ => return Err(lost.unwrap_or(problem)),
            }
        }
    }
}

/// One attempt in a protocol other than HTTP/1.1. The box keeps the future of a plain request small, and the libraries'
/// code out of the crates that await it.
fn ask_by_library<'a>(
    (seat, socket): (&'a mut Option<pool::Seat>, &'a mut Option<websocket::Socket>),
    target: &'a Target,
    request: &'a [u8],
    progress: &'a mut Progress,
) -> BoxFuture<'a, Result<Answer, Problem>> {
    match target.protocol {
        Protocol::Http => Box::pin(http2::ask(seat, target, request, progress)),
        Protocol::Grpc => Box::pin(grpc::ask(seat, target, request, progress)),
        Protocol::WebSocket => Box::pin(websocket::ask(socket, target, request, progress)),
    }
}

/// What `work` comes to, or `None` if it takes longer than the `timeout` on the clock of its target.
async fn in_time<T>(
    timer: &mut Option<Pin<Box<Sleep>>>,
    target: &Target,
    (now, timeout): (Instant, Duration),
    work: Pin<&mut impl Future<Output = T>>,
) -> Option<T> {
    match target.network() {
        Some(network) => match select(work, network.sleep(timeout)).await {
            Either::Left((result, _)) => Some(result),
            Either::Right(_) => None,
        },
        None => {
            until(timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(timeout))), now + timeout, work)
                .await
        }
    }
}

/// What `work` comes to, or `None` if it is not done by the `deadline`.
///
/// A timer that ends sooner, as that of the request before does, is put off only when it has ended: that is once a
/// timeout, and not once a request.
fn until<T>(
    timer: &mut Pin<Box<Sleep>>,
    deadline: Instant,
    mut work: Pin<&mut impl Future<Output = T>>,
) -> impl Future<Output = Option<T>> {
    let deadline = tokio::time::Instant::from_std(deadline);
    if timer.deadline() > deadline {
        timer.as_mut().reset(deadline);
    }
    poll_fn(move |context| {
        if let Poll::Ready(done) = work.as_mut().poll(context) {
            return Poll::Ready(Some(done));
        }
        // An answer without end uses up the task's budget in every poll, and would keep the timer from ringing.
        while pin!(unconstrained(timer.as_mut())).poll(context).is_ready() {
            if timer.deadline() >= deadline {
                return Poll::Ready(None);
            }
            timer.as_mut().reset(deadline);
        }
        Poll::Pending
    })
}
