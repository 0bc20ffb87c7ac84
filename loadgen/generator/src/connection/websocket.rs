//! A request as a message on a WebSocket. Its path and headers make the handshake; the next message is its answer.

use super::address::Target;
use super::answer::Answer;
use super::failure::Failure;
use super::fields::{self, is};
use super::problem::Problem;
use super::request::{Parts, without_secrets};
use super::session::Heartbeat;
use super::stream::Stream;
use super::{BODY_BYTES_MAX, Progress};
use bytes::Bytes;
use futures::future::{AbortHandle, Abortable};
use futures::lock::Mutex;
use futures::stream::{SplitSink, SplitStream};
use futures::{FutureExt, SinkExt, StreamExt};
use std::sync::Arc;
use tokio::sync::broadcast::{self, error::RecvError};
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error, Message, Utf8Bytes};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

/// Messages that wait for a request; beyond that, the oldest are dropped.
const WAITING_MAX: usize = 64;
/// tungstenite's default is 128 KiB for each socket, which it fills with zeros for every read.
const READ_BYTES: usize = 8 << 10;
/// Headers that are about the message, or that the handshake sets itself.
const LEFT_OUT: [&str; 6] = [
    "prefer",
    "content-length",
    "content-type",
    "sec-websocket-key",
    "sec-websocket-version",
    "sec-websocket-extensions",
];

type Sink = Arc<Mutex<SplitSink<WebSocketStream<Stream>, Message>>>;

/// An open WebSocket of one user.
pub(super) struct Socket {
    /// The path and headers that it was opened with.
    opened_with: Vec<u8>,
    /// The headers of the handshake's answer, for the first request.
    lines: Bytes,
    sink: Sink,
    messages: broadcast::Receiver<Result<Bytes, Problem>>,
    /// Reads between requests too, or pings would go unanswered.
    listener: AbortHandle,
}

/// One attempt at a request that belongs to no session. It goes over the socket that is `kept`, if that was opened alike.
pub(super) async fn ask(
    kept: &mut Option<Socket>,
    target: &Target,
    request: &[u8],
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let parts = Parts::of(request);
    let usable =
        kept.take().filter(|socket| socket.is_open_for(&parts) && socket.opened_with == identity(&parts));
    let mut socket = match usable {
        Some(socket) => socket,
        None => match Socket::open(target, &parts, Vec::new()).await? {
            Ok(socket) => socket,
            Err(refusal) => return Ok(refusal),
        },
    };
    let answer = socket.exchange(&parts, progress).await?;
    *kept = Some(socket);
    Ok(answer)
}

/// The path and the headers of a handshake. Each request has a trace of its own, which asks for no other socket.
fn identity(parts: &Parts<'_>) -> Vec<u8> {
    let mut all = [parts.path, b"\n"].concat();
    let headers =
        fields::fields(parts.lines).filter(|(name, _)| is_for_handshake(name) && !is(name, "traceparent"));
    headers.for_each(|(name, value)| fields::push(&mut all, name, value));
    all
}

impl Socket {
    /// A request without a body only waits, so a message that has come before the end will do.
    pub(super) fn is_open_for(&self, parts: &Parts<'_>) -> bool {
        if parts.body.is_empty() { self.can_receive() } else { !self.is_lost() }
    }

    pub(super) fn is_lost(&self) -> bool {
        self.listener.is_aborted()
    }

    /// Sends the body of a request, and takes the next message unless the request prefers not to wait.
    pub(super) async fn exchange(
        &mut self,
        parts: &Parts<'_>,
        progress: &mut Progress,
    ) -> Result<Answer, Problem> {
        progress.sent = true;
        if !parts.body.is_empty() {
            // What came before the message cannot be the answer to it.
            self.messages = self.messages.resubscribe();
            self.sink.lock().await.send(message(parts)).await.map_err(problem)?;
        }
        if fields::values(parts.lines, "prefer").any(|value| is(value, "respond-async")) {
            return Ok(Answer::new(202, ""));
        }
        let body = loop {
            match self.messages.recv().await {
                Ok(Ok(body)) => break body,
                Ok(Err(problem)) => {
                    return Err(Problem { reason: without_secrets(&problem.reason, parts), ..problem });
                }
                Err(RecvError::Lagged(_)) => {}
                Err(RecvError::Closed) => return Err(problem(Error::ConnectionClosed)),
            }
        };
        Ok(Answer { lines: std::mem::take(&mut self.lines), ..Answer::new(200, body) })
    }

    pub(super) fn can_receive(&self) -> bool {
        // The last that a listener leaves behind is why it ended.
        !self.is_lost() || self.messages.len() > 1
    }

    /// The socket, or the answer with which the server refused it.
    pub(super) async fn open(
        target: &Target,
        parts: &Parts<'_>,
        heartbeats: Vec<Heartbeat>,
    ) -> Result<Result<Self, Answer>, Problem> {
        let (ours, ()) =
            parts.head(if target.wire.tls { "wss" } else { "ws" }, is_for_handshake)?.into_parts();
        let mut head =
            ours.uri.into_client_request().map_err(|error| Problem::new(Failure::Invalid, error))?;
        head.headers_mut().extend(ours.headers);
        let config = WebSocketConfig::default()
            .read_buffer_size(READ_BYTES)
            .max_message_size(Some(BODY_BYTES_MAX))
            .max_frame_size(Some(BODY_BYTES_MAX));
        let stream = Stream::open(target).await?;
        let (socket, response) = match client_async_with_config(head, stream, Some(config)).await {
            Ok(opened) => opened,
            // As an answer it would pass for a message.
            Err(Error::Http(response)) if response.status().is_success() => {
                let failure = Failure::Status(response.status().as_u16());
                return Err(Problem::new(failure, "the service answered the handshake without a WebSocket"));
            }
            Err(Error::Http(response)) => {
                let (head, body) = response.into_parts();
                let answer = Answer::new(head.status.as_u16(), body.unwrap_or_default());
                return Ok(Err(Answer { lines: fields::written(&head.headers).into(), ..answer }));
            }
            // Its text would quote the header.
            Err(Error::Utf8(_)) => {
                return Err(Problem::new(
                    Failure::Invalid,
                    "a header of the WebSocket handshake is not ASCII",
                ));
            }
            Err(error) => return Err(problem(error).before_sending()),
        };
        let (sink, source) = socket.split();
        let sink = Arc::new(Mutex::new(sink));
        let (sender, messages) = broadcast::channel(WAITING_MAX);
        let (listener, registration) = AbortHandle::new_pair();
        let listen = listen(source, sender, listener.clone(), (heartbeats, sink.clone()));
        let task = Abortable::new(listen, registration).map(drop);
        match target.network() {
            Some(network) => network.spawn(task.boxed()),
            None => drop(tokio::spawn(task)),
        }
        let lines = fields::written(response.headers()).into();
        Ok(Ok(Self { opened_with: identity(parts), lines, sink, messages, listener }))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // Servers log an error for a socket that ends without a close frame.
        let _said = self.sink.try_lock().and_then(|mut sink| sink.close().now_or_never());
        self.listener.abort();
    }
}

/// Passes messages on, and at last why there are no more. It answers heartbeats, and tungstenite pings.
async fn listen(
    mut source: SplitStream<WebSocketStream<Stream>>,
    messages: broadcast::Sender<Result<Bytes, Problem>>,
    own: AbortHandle,
    (heartbeats, sink): (Vec<Heartbeat>, Sink),
) {
    let end = loop {
        match source.next().await.unwrap_or(Err(Error::ConnectionClosed)) {
            Ok(Message::Close(frame)) => {
                // Sends the reply that tungstenite has queued.
                let _replied = source.next().now_or_never();
                let why = frame.map(|frame| format!(" with code {} {}", frame.code, frame.reason));
                let reason = format!("the server closed the WebSocket{}", why.unwrap_or_default());
                break Problem::new(Failure::Transport, reason.trim_end());
            }
            Ok(message @ (Message::Text(_) | Message::Binary(_))) => {
                let text = message.to_text().ok();
                match heartbeats.iter().find_map(|heartbeat| heartbeat.reply_to(text?)) {
                    Some(reply) if reply.is_empty() => {}
                    // If the socket is broken, the next read says why.
                    Some(reply) => drop(sink.lock().await.send(Message::text(reply)).await),
                    None => drop(messages.send(Ok(message.into_data()))),
                }
                // One read may bring more messages than are kept, and a user may be waiting for one of them.
                if messages.len() > WAITING_MAX / 4 {
                    tokio::task::yield_now().await;
                }
            }
            Ok(_) => {}
            Err(error) => break problem(error),
        }
    };
    let _heard = messages.send(Err(end));
    own.abort();
}

fn is_for_handshake(name: &[u8]) -> bool {
    !LEFT_OUT.iter().any(|left_out| is(name, left_out))
}

/// Text, unless it cannot be or is said not to be.
fn message(parts: &Parts<'_>) -> Message {
    let body = Bytes::copy_from_slice(parts.body);
    let is_binary =
        fields::values(parts.lines, "content-type").any(|value| is(value, "application/octet-stream"));
    match Utf8Bytes::try_from(body.clone()) {
        Ok(text) if !is_binary => Message::Text(text),
        _ => Message::Binary(body),
    }
}

fn problem(error: Error) -> Problem {
    match error {
        Error::Io(error) => Problem::broken(&error),
        Error::Capacity(error) => Problem::new(Failure::TooLong, error),
        Error::ConnectionClosed | Error::AlreadyClosed => {
            Problem::new(Failure::Transport, "the server closed the WebSocket")
        }
        Error::Utf8(_) => Problem::new(Failure::Transport, "a text message is not UTF-8"),
        error => Problem::new(Failure::Transport, error),
    }
}
