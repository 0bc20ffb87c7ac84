//! Messages on a WebSocket, its handshake and its end.

use crate::client::{Listener, PATIENCE, ask, ask_once, assert_fails, ok, read_head, tls};
use futures::{SinkExt, StreamExt};
use seedstorm_load::connection::{Connections, Failure, Wire};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::sync::Notify;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::handshake::server::{Request, Response};
use tokio_tungstenite::tungstenite::protocol::CloseFrame;
use tokio_tungstenite::{accept_async, accept_hdr_async};

fn request(path: &str, body: &str) -> String {
    let headers =
        format!("host: chat.test\r\nauthorization: Bearer sesame\r\ncontent-length: {}", body.len());
    format!("POST {path} HTTP/1.1\r\n{headers}\r\n\r\n{body}")
}

/// Repeats messages, but for a few words that it obeys.
#[allow(clippy::result_large_err, reason = "tungstenite chooses the callback's error")]
async fn chat(stream: impl AsyncRead + AsyncWrite + Unpin) -> anyhow::Result<()> {
    let mut who = String::new();
    let mut socket = accept_hdr_async(stream, |request: &Request, mut response: Response| {
        who = format!(
            "{} {:?} {:?}",
            request.uri(),
            request.headers()["host"],
            request.headers()["authorization"]
        );
        response.headers_mut().insert("set-cookie", "a=b".parse().expect("a header"));
        Ok(response)
    })
    .await?;
    while let Some(message) = socket.next().await.transpose()? {
        match message {
            Message::Binary(bytes) => socket.send(format!("{} bytes", bytes.len()).into()).await?,
            Message::Text(text) => match text.as_str() {
                "who" => socket.send(who.clone().into()).await?,
                "twice" => {
                    socket.send("one".into()).await?;
                    socket.send("two".into()).await?;
                }
                "leave" => {
                    socket.close(Some(CloseFrame { code: 1008.into(), reason: "not sesame".into() })).await?
                }
                "hush" => {}
                _ => socket.send(Message::Text(text)).await?,
            },
            _ => {}
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_user_keeps_its_socket_while_path_and_headers_stay() {
    let server = Listener::start(|stream, _| chat(stream)).await;
    let (mut user, target) = (Connections::new(PATIENCE), server.target("ws"));
    let first =
        user.ask(&target, request("/a?b", "hello").as_bytes(), Instant::now()).await.expect("an answer");
    assert_eq!((&first.body[..], first.headers("set-cookie").next()), (&b"hello"[..], Some(&b"a=b"[..])));
    for (body, answer) in [("who", r#"/a?b "chat.test" "Bearer sesame""#), ("twice", "one"), ("", "two")] {
        assert_eq!(ask(&mut user, &target, &request("/a?b", body)).await, ok(answer));
    }
    let binary = request("/a?b", "abc").replace("host:", "content-type: application/octet-stream\r\nhost:");
    assert_eq!((ask(&mut user, &target, &binary).await, server.connections()), (ok("3 bytes"), 1));
    assert_eq!((ask(&mut user, &target, &request("/c", "hi")).await, server.connections()), (ok("hi"), 2));
}

#[tokio::test]
async fn wss_is_the_same_under_tls() {
    let acceptor = tls::acceptor("http/1.1");
    let server = Listener::start(move |stream, _| {
        let handshake = acceptor.accept(stream);
        async move { chat(handshake.await?).await }
    })
    .await;
    let target = server.target_with("wss", Wire::default(), &tls::trusting());
    assert_eq!(ask_once(&target, &request("/", "hello")).await, ok("hello"));
}

#[tokio::test]
async fn a_close_is_a_failure_with_its_code_and_the_next_request_opens_another_socket() {
    let server = Listener::start(|stream, _| chat(stream)).await;
    let (mut user, target) = (Connections::new(PATIENCE), server.target("ws"));
    assert_fails(
        ask(&mut user, &target, &request("/", "leave")).await,
        Failure::Transport,
        "code 1008 not ***",
    );
    assert_eq!((ask(&mut user, &target, &request("/", "back")).await, server.connections()), (ok("back"), 2));
    // It began so long ago that its time is nearly over.
    let began = Instant::now().checked_sub(PATIENCE - Duration::from_millis(20)).expect("a minute of uptime");
    assert_eq!(user.ask(&target, request("/", "hush").as_bytes(), began).await, Err(Failure::Timeout));
}

#[tokio::test]
async fn a_greeting_can_be_waited_for_and_pings_are_answered_between_requests() {
    let ponged = Arc::new(Notify::new());
    let told = ponged.clone();
    let server = Listener::start(move |stream, _| {
        let told = told.clone();
        async move {
            let mut socket = accept_async(stream).await?;
            socket.send("welcome".into()).await?;
            for _ in 0..2 {
                socket.send(Message::Ping("there?".into())).await?;
                anyhow::ensure!(socket.next().await.transpose()? == Some(Message::Pong("there?".into())));
            }
            told.notify_one();
            Ok(())
        }
    })
    .await;
    let mut user = Connections::new(PATIENCE);
    assert_eq!(ask(&mut user, &server.target("ws"), &request("/", "")).await, ok("welcome"));
    tokio::time::timeout(PATIENCE, ponged.notified()).await.expect("two pongs");
}

#[tokio::test]
async fn a_refused_handshake_shows_its_status() {
    let server = Listener::start(|mut stream, _| async move {
        let status = if read_head(&mut stream).await?.starts_with("GET /page ") { 200 } else { 401 };
        Ok(stream.write_all(format!("HTTP/1.1 {status} X\r\ncontent-length: 0\r\n\r\n").as_bytes()).await?)
    })
    .await;
    let target = server.target("ws");
    assert_eq!(ask_once(&target, &request("/", "hi")).await, Ok((401, String::new())));
    assert_fails(
        ask_once(&target, &request("/page", "hi")).await,
        Failure::Status(200),
        "without a WebSocket",
    );
}
