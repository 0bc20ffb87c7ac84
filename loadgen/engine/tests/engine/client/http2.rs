//! Shared HTTP/2 connections, and requests that a server turns away.

use super::*;
use bytes::Bytes;
use futures::future::join_all;
use h2::Reason;
use http::Response;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::Barrier;

/// Answers with the method, the URI and the names of the headers, once the `barrier` opens. Reads no body.
async fn echo(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    streams: u32,
    barrier: Arc<Barrier>,
) -> anyhow::Result<()> {
    let mut connection = h2::server::Builder::new().max_concurrent_streams(streams).handshake(stream).await?;
    while let Some((request, mut respond)) = connection.accept().await.transpose()? {
        let barrier = barrier.clone();
        tokio::spawn(async move {
            barrier.wait().await;
            let names: Vec<_> = request.headers().keys().collect();
            let said = Bytes::from(format!("{} {} {names:?}", request.method(), request.uri()));
            respond.send_response(Response::new(()), false)?.send_data(said, true)
        });
    }
    Ok(())
}

async fn echo_server(streams: u32, at_once: usize) -> Listener {
    let barrier = Arc::new(Barrier::new(at_once));
    Listener::start(move |stream, _| echo(stream, streams, barrier.clone())).await
}

#[tokio::test]
async fn users_share_connections_as_far_as_both_sides_allow() {
    for (ours, theirs, connections) in [(None, 100, 1), (Some(3), 100, 2), (Some(1), 100, 6), (None, 2, 3)] {
        let server = echo_server(theirs, 6).await;
        let mut options = ClientOptions::default();
        options.streams = ours;
        let target = server.target_with("http", HTTP2, &options);
        let mut users: Vec<_> = (0..6).map(|_| Connections::new(PATIENCE)).collect();
        for _ in 0..3 {
            let outcomes = join_all(users.iter_mut().map(|user| ask(user, &target, GET))).await;
            assert_eq!(outcomes, vec![ok("GET http://shop.test/ []"); 6]);
        }
        assert_eq!(server.connections(), connections, "{ours:?} and {theirs} streams");
    }
}

#[tokio::test]
async fn host_becomes_the_authority_and_close_a_connection_of_its_own() {
    let acceptor = tls::acceptor("h2");
    let server = Listener::start(move |stream, _| {
        let handshake = acceptor.accept(stream);
        async move { echo(handshake.await?, 100, Arc::new(Barrier::new(1))).await }
    })
    .await;
    let (mut user, target) =
        (Connections::new(PATIENCE), server.target_with("https", HTTP2, &tls::trusting()));
    let request = "DELETE /a?b=c HTTP/1.1\r\nHost: shop.test:81\r\nConnection: close\r\nX-Mine: 1\r\n\r\n";
    for _ in 0..3 {
        assert_eq!(
            ask(&mut user, &target, request).await,
            ok(r#"DELETE https://shop.test:81/a?b=c ["x-mine"]"#)
        );
    }
    assert_eq!(server.connections(), 3);
}

#[tokio::test]
async fn an_answer_during_an_upload_counts_although_the_stream_is_reset() {
    let server = echo_server(100, 1).await;
    let (mut user, target) =
        (Connections::new(PATIENCE), server.target_with("http", HTTP2, &tls::trusting()));
    let outcome = ask(&mut user, &target, &http1::upload()).await;
    assert_eq!(outcome, ok(r#"POST http://shop.test/ ["content-length"]"#));
    assert_eq!(ask(&mut user, &target, GET).await, ok("GET http://shop.test/ []"));
}

/// What a server does with a request.
#[derive(Clone, Copy)]
enum Act {
    Answer,
    Reset(Reason),
    /// Says that this and all later streams are not processed.
    GoAway,
    /// Takes the request, says that it is the last, and closes without an answer.
    Die,
}

/// A server that does what the `script` says for the numbers of a connection and of a request on it, frame by frame
/// (RFC 9113, 4.1). With it comes the count of the requests that it has processed.
async fn scripted(script: fn(usize, u32) -> Act) -> (Target, Arc<AtomicUsize>) {
    const HEADERS: u8 = 1;
    const RST_STREAM: u8 = 3;
    const SETTINGS: u8 = 4;
    const GOAWAY: u8 = 7;
    /// END_STREAM and END_HEADERS; and `:status: 200` in HPACK.
    const WHOLE: u8 = 5;
    const STATUS_200: u8 = 0x88;
    fn frame(kind: u8, flags: u8, id: u32, payload: &[u8]) -> Vec<u8> {
        [&[0, 0, payload.len() as u8, kind, flags][..], &id.to_be_bytes(), payload].concat()
    }
    let go_away = |last: u32| frame(GOAWAY, 0, 0, &(u64::from(last) << 32).to_be_bytes());
    let processed = Arc::<AtomicUsize>::default();
    let count = processed.clone();
    let server = Listener::start(move |mut stream, connection| {
        let count = count.clone();
        async move {
            stream.read_exact(&mut [0; 24]).await?;
            stream.write_all(&frame(SETTINGS, 0, 0, &[])).await?;
            loop {
                let [_, high, low, kind] = stream.read_u32().await?.to_be_bytes();
                let (_flags, id) = (stream.read_u8().await?, stream.read_u32().await?);
                stream.read_exact(&mut vec![0; u16::from_be_bytes([high, low]).into()]).await?;
                if kind != HEADERS {
                    continue;
                }
                let act = script(connection, id / 2);
                let is_processed = !matches!(act, Act::GoAway | Act::Reset(Reason::REFUSED_STREAM));
                count.fetch_add(is_processed.into(), Ordering::SeqCst);
                let reply = match act {
                    Act::Answer => frame(HEADERS, WHOLE, id, &[STATUS_200]),
                    Act::Reset(reason) => frame(RST_STREAM, 0, id, &u32::from(reason).to_be_bytes()),
                    Act::GoAway => go_away(id.saturating_sub(2)),
                    Act::Die => go_away(id),
                };
                stream.write_all(&reply).await?;
                if matches!(act, Act::GoAway | Act::Die) {
                    stream.shutdown().await?;
                    return Ok(stream.read_to_end(&mut Vec::new()).await.map(drop)?);
                }
            }
        }
    })
    .await;
    (server.target_with("http", HTTP2, &ClientOptions::default()), processed)
}

#[tokio::test]
async fn a_write_that_was_not_processed_is_sent_again() {
    let scripts: [fn(usize, u32) -> Act; 3] = [
        |connection, _| if connection == 0 { Act::GoAway } else { Act::Answer },
        |connection, _| if connection == 0 { Act::Reset(Reason::REFUSED_STREAM) } else { Act::Answer },
        // nginx with `keepalive_requests 1`.
        |_, request| if request == 0 { Act::Answer } else { Act::GoAway },
    ];
    for script in scripts {
        let (target, processed) = scripted(script).await;
        assert_eq!(join_all((0..20).map(|_| ask_once(&target, POST))).await, vec![ok(""); 20]);
        assert_eq!(processed.load(Ordering::SeqCst), 20);
    }
}

#[tokio::test]
async fn a_write_that_is_always_refused_is_declined() {
    let (target, _) = scripted(|_, _| Act::Reset(Reason::REFUSED_STREAM)).await;
    assert_fails(ask_once(&target, POST).await, Failure::Declined, "refused stream");
}

#[tokio::test]
async fn a_write_that_may_have_been_processed_is_not_sent_again() {
    let scripts: [fn(usize, u32) -> Act; 2] = [
        |_, request| if request == 1 { Act::Die } else { Act::Answer },
        |_, request| if request == 1 { Act::Reset(Reason::INTERNAL_ERROR) } else { Act::Answer },
    ];
    for (script, words) in scripts.into_iter().zip(["closed the connection", "internal error"]) {
        let (target, processed) = scripted(script).await;
        let mut user = Connections::new(PATIENCE);
        assert_eq!(ask(&mut user, &target, POST).await, ok(""));
        assert_fails(ask(&mut user, &target, POST).await, Failure::Transport, words);
        assert_eq!(ask(&mut user, &target, POST).await, ok(""));
        assert_eq!(processed.load(Ordering::SeqCst), 3);
    }
}
