//! A request as a message on a WebSocket. Its path and headers make the handshake; the next message is its answer.

use super::address::Target;
use super::answer::Answer;
use super::failure::Failure;
use super::fields::{self, is};
use super::problem::Problem;
use super::request::{Parts, without_secrets};
use super::stream::Stream;
use super::{BODY_BYTES_MAX, Progress};
use bytes::Bytes;
use futures::future::{AbortHandle, Abortable};
use futures::stream::{SplitSink, SplitStream};
use futures::{FutureExt, SinkExt, StreamExt};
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

/// An open WebSocket of one user.
pub(super) struct Socket {
    /// The path and headers that it was opened with.
    opened_with: Vec<u8>,
    /// The headers of the handshake's answer, for the first request.
    lines: Bytes,
    sink: SplitSink<WebSocketStream<Stream>, Message>,
    messages: broadcast::Receiver<Result<Bytes, Problem>>,
    /// Reads between requests too, or pings would go unanswered.
    listener: AbortHandle,
}

/// One attempt.
pub(super) async fn ask(
    kept: &mut Option<Socket>,
    target: &Target,
    request: &[u8],
    progress: &mut Progress,
) -> Result<Answer, Problem> {
    let parts = Parts::of(request);
    let mut opened_with = [parts.path, b"\n"].concat();
    for (name, value) in fields::fields(parts.lines).filter(|(name, _)| is_for_handshake(name)) {
        fields::push(&mut opened_with, name, value);
    }
    let only_waits = parts.body.is_empty();
    let usable = kept.take().filter(|socket| {
        let is_open = if only_waits { socket.can_receive() } else { !socket.listener.is_aborted() };
        is_open && socket.opened_with == opened_with
    });
    let mut socket = match usable {
        Some(socket) => socket,
        None => match Socket::open(target, &parts, opened_with).await? {
            Ok(socket) => socket,
            Err(refusal) => return Ok(refusal),
        },
    };
    progress.sent = true;
    if !only_waits {
        // What came before the message cannot be the answer to it.
        socket.messages = socket.messages.resubscribe();
        socket.sink.send(message(&parts)).await.map_err(problem)?;
    }
    if fields::values(parts.lines, "prefer").any(|value| is(value, "respond-async")) {
        *kept = Some(socket);
        return Ok(Answer::new(202, ""));
    }
    let body = loop {
        match socket.messages.recv().await {
            Ok(Ok(body)) => break body,
            Ok(Err(problem)) => {
                return Err(Problem { reason: without_secrets(&problem.reason, &parts), ..problem });
            }
            Err(RecvError::Lagged(_)) => {}
            Err(RecvError::Closed) => return Err(problem(Error::ConnectionClosed)),
        }
    };
    let answer = Answer { lines: std::mem::take(&mut socket.lines), ..Answer::new(200, body) };
    *kept = Some(socket);
    Ok(answer)
}

impl Socket {
    pub(super) fn can_receive(&self) -> bool {
        // The last that a listener leaves behind is why it ended.
        !self.listener.is_aborted() || self.messages.len() > 1
    }

    /// The socket, or the answer with which the server refused it.
    async fn open(
        target: &Target,
        parts: &Parts<'_>,
        opened_with: Vec<u8>,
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
        let (sender, messages) = broadcast::channel(WAITING_MAX);
        let (listener, registration) = AbortHandle::new_pair();
        let task = Abortable::new(listen(source, sender, listener.clone()), registration).map(drop);
        match target.network() {
            Some(network) => network.spawn(task.boxed()),
            None => drop(tokio::spawn(task)),
        }
        let lines = fields::written(response.headers()).into();
        Ok(Ok(Self { opened_with, lines, sink, messages, listener }))
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        // Servers log an error for a socket that ends without a close frame.
        let _said = self.sink.close().now_or_never();
        self.listener.abort();
    }
}

/// Passes messages on, and at last why there are no more. tungstenite answers pings as it reads.
async fn listen(
    mut source: SplitStream<WebSocketStream<Stream>>,
    messages: broadcast::Sender<Result<Bytes, Problem>>,
    own: AbortHandle,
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
                drop(messages.send(Ok(message.into_data())));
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
