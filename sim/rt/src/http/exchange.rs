//! What happens on a served connection, as its stream, its requests and their bodies tell each other.

use super::hang_up::noting_reads;
use crate::guard::{Limits, Usage};
use crate::time;
use axum::response::Response;
use axum::routing::future::RouteFuture;
use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, header};
use http_body_util::BodyExt;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use parking_lot::Mutex;
use pin_project_lite::pin_project;
use std::convert::Infallible;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

/// Longest body that nobody wanted which is read all the same, so that another request can follow it,
const REST_BYTES: u64 = 64 << 10;
/// and how long it is waited for.
const REST_WAIT: Duration = Duration::from_millis(50);

static KEEP_ALIVE: HeaderName = HeaderName::from_static("keep-alive");

/// Requests and answers of a connection.
pub(super) struct Exchange {
    pub(super) usage: Arc<Usage>,
    /// What clients are told of how long they may be quiet.
    keep_alive: Option<HeaderValue>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// A request's head has come, and its answer's has not left.
    answering: bool,
    answered: u64,
    /// The last request changes nothing: its method or its handler says so.
    is_read: bool,
    /// The body of the last request has not been read to its end.
    unread: bool,
    /// Somebody has it, and may read on: an answer can leave before the body has come.
    held: bool,
    rest: Rest,
}

/// What is left of a request when its answer is there.
#[derive(Default)]
enum Rest {
    /// Nothing, or somebody still reads it.
    #[default]
    None,
    /// A body that nobody wants.
    Unwanted(Incoming),
    /// A body that broke off, or made no sense.
    Broken,
}

impl Exchange {
    /// A connection that has said nothing yet; `keeps_alive` if it may ask more than once.
    pub(super) fn new(usage: Arc<Usage>, limits: &Limits, keeps_alive: bool) -> Arc<Self> {
        // A little less than what holds: a request that leaves in time should also come in time.
        let seconds = (limits.idle - limits.idle / 10).as_secs();
        let told = (keeps_alive && seconds > 0).then(|| format!("timeout={seconds}"));
        let keep_alive = told.and_then(|text| HeaderValue::try_from(text).ok());
        Arc::new(Exchange { usage, keep_alive, state: Mutex::default() })
    }

    /// Whether a request is being answered, or its body still read; and how many were answered.
    pub(super) fn progress(&self) -> (bool, u64) {
        let state = self.state.lock();
        (state.answering || state.held, state.answered)
    }

    /// The number of the request that is being answered, if it is a read and all of it has come.
    pub(super) fn running_read(&self) -> Option<u64> {
        let state = self.state.lock();
        (state.answering && state.is_read && !state.unread).then_some(state.answered)
    }

    /// True if more of the last request may come.
    pub(super) fn is_unread(&self) -> bool {
        self.state.lock().unread
    }

    /// The body of a request whose head has come.
    pub(super) fn begin(self: &Arc<Self>, body: Incoming, is_read: bool) -> Watched {
        let unread = !body.is_end_stream();
        let mut state = self.state.lock();
        (state.answering, state.unread, state.held, state.rest) = (true, unread, unread, Rest::None);
        state.is_read = is_read;
        drop(state);
        self.usage.set_at_work(!unread);
        Watched { body: Some(body), exchange: self.clone() }
    }

    /// All of the last request has come. True if it still waits for its answer.
    fn has_come(&self) -> bool {
        let mut state = self.state.lock();
        (state.unread, state.held) = (false, false);
        state.answering
    }

    fn end(&self) {
        let mut state = self.state.lock();
        state.answering = false;
        state.answered += 1;
    }
}

/// A body that says whether it was read to its end.
pub(super) struct Watched {
    /// Gone when it is at its end, or given back.
    body: Option<Incoming>,
    exchange: Arc<Exchange>,
}

impl Body for Watched {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, hyper::Error>>> {
        let this = &mut *self;
        let Some(body) = this.body.as_mut() else { return Poll::Ready(None) };
        let frame = ready!(Pin::new(&mut *body).poll_frame(cx));
        if matches!(frame, Some(Err(_))) {
            this.body = None;
            let mut state = this.exchange.state.lock();
            (state.held, state.rest) = (false, Rest::Broken);
        } else if frame.is_none() || body.is_end_stream() {
            this.body = None;
            // Nothing more is wanted from the client: it holds its place for as long as it waits for its answer.
            this.exchange.usage.set_at_work(this.exchange.has_come());
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.as_ref().is_none_or(Body::is_end_stream)
    }

    fn size_hint(&self) -> SizeHint {
        self.body.as_ref().map_or_else(|| SizeHint::with_exact(0), Body::size_hint)
    }
}

impl Drop for Watched {
    fn drop(&mut self) {
        let Some(body) = self.body.take() else { return };
        let mut state = self.exchange.state.lock();
        state.held = false;
        // After the answer nobody looks for it any more.
        if state.answering && state.unread {
            state.rest = Rest::Unwanted(body);
            self.exchange.usage.set_at_work(true);
        }
    }
}

pin_project! {
    /// An answer that says so if nothing can follow it on its connection.
    pub(super) struct Answering {
        #[pin]
        routed: RouteFuture<Infallible>,
        exchange: Arc<Exchange>,
        // The client sends its body only when it is told to.
        asks_first: bool,
        last: Option<Pin<Box<dyn Future<Output = Response> + Send>>>,
    }
}

impl Answering {
    pub(super) fn new(routed: RouteFuture<Infallible>, exchange: Arc<Exchange>, asks_first: bool) -> Self {
        Answering { routed, exchange, asks_first, last: None }
    }
}

impl Future for Answering {
    type Output = Result<Response, Infallible>;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        if let Some(last) = this.last {
            return last.as_mut().poll(cx).map(Ok);
        }
        let routed = this.routed;
        let (polled, only_reads) = noting_reads(|| routed.poll(cx));
        if only_reads {
            this.exchange.state.lock().is_read = true;
        }
        let mut answer = ready!(polled)?;
        this.exchange.usage.set_at_work(false);
        let rest = std::mem::take(&mut this.exchange.state.lock().rest);
        match rest {
            Rest::Unwanted(body) if !*this.asks_first && !says_close(answer.headers()) => {
                let last = this.last.insert(Box::pin(after_rest(answer, body, this.exchange.clone())));
                return last.as_mut().poll(cx).map(Ok);
            }
            Rest::Unwanted(_) | Rest::Broken => say_close(&mut answer),
            Rest::None => say_keep_alive(&mut answer, this.exchange),
        }
        this.exchange.end();
        Poll::Ready(Ok(answer))
    }
}

/// The answer to a request whose body nobody wanted. Another one can follow if the body is short and comes at once.
async fn after_rest(mut answer: Response, body: Incoming, exchange: Arc<Exchange>) -> Response {
    let is_short = body.size_hint().lower() <= REST_BYTES;
    if is_short && time::timeout(REST_WAIT, is_read_to_the_end(body)).await == Ok(true) {
        exchange.has_come();
        say_keep_alive(&mut answer, &exchange);
    } else {
        say_close(&mut answer);
    }
    exchange.end();
    answer
}

async fn is_read_to_the_end(mut body: Incoming) -> bool {
    let mut bytes = 0;
    while let Some(frame) = body.frame().await {
        let Ok(frame) = frame else { return false };
        bytes += frame.data_ref().map_or(0, Bytes::len) as u64;
        if bytes > REST_BYTES {
            return false;
        }
    }
    true
}

fn says_close(headers: &HeaderMap) -> bool {
    headers.get(header::CONNECTION).is_some_and(|value| value.as_bytes().eq_ignore_ascii_case(b"close"))
}

fn say_close(answer: &mut Response) {
    answer.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
}

fn say_keep_alive(answer: &mut Response, exchange: &Exchange) {
    if let Some(told) = exchange.keep_alive.clone().filter(|_| !says_close(answer.headers())) {
        answer.headers_mut().insert(&KEEP_ALIVE, told);
    }
}
