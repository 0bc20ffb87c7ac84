//! The generator's client against loopback servers that misbehave as real ones do.

mod agreement;
mod host;
mod http1;
mod http2;
pub(crate) mod tls;

use seedstorm_load::connection::{Client, ClientOptions, Connections, Failure, Target, Wire};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::net::{TcpListener, TcpStream};

/// No test waits for this, unless it fails.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
const GET: &str = "GET / HTTP/1.1\r\nhost: shop.test\r\n\r\n";
const POST: &str = "POST / HTTP/1.1\r\nhost: shop.test\r\ncontent-length: 0\r\n\r\n";
const GOOD: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ngood";
const HTTP2: Wire = Wire { tls: false, http2: true, insecure: false };

/// Serves for as long as the test's runtime lasts.
pub(crate) struct Listener {
    pub(crate) port: u16,
    connections: Arc<AtomicUsize>,
}

impl Listener {
    /// Gives each connection to `serve`, with its number.
    pub(crate) async fn start<F>(serve: impl Fn(TcpStream, usize) -> F + Send + 'static) -> Self
    where
        F: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("the socket is bound").port();
        let connections = Arc::<AtomicUsize>::default();
        let count = connections.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                stream.set_nodelay(true).expect("a TCP socket");
                tokio::spawn(serve(stream, count.fetch_add(1, Ordering::SeqCst)));
            }
        });
        Self { port, connections }
    }

    pub(crate) fn connections(&self) -> usize {
        self.connections.load(Ordering::SeqCst)
    }

    pub(crate) fn target(&self, scheme: &str) -> Target {
        self.target_with(scheme, Wire::default(), &ClientOptions::default())
    }

    pub(crate) fn target_with(&self, scheme: &str, wire: Wire, options: &ClientOptions) -> Target {
        let url = format!("{scheme}://127.0.0.1:{}", self.port).parse().expect("a URL");
        Client::new(wire, options).expect("valid options").address(&url).expect("an address").target
    }
}

/// The status and the body, or the failure and its reason.
pub(crate) type Outcome = Result<(u16, String), (Failure, String)>;

pub(crate) async fn ask(user: &mut Connections, target: &Target, request: &str) -> Outcome {
    match user.ask(target, request.as_bytes(), Instant::now()).await {
        Ok(answer) => Ok((answer.status, String::from_utf8_lossy(&answer.body).into_owned())),
        Err(failure) => Err((failure, user.reason().expect("every failure has a reason").to_owned())),
    }
}

/// As a new user.
pub(crate) async fn ask_once(target: &Target, request: &str) -> Outcome {
    ask(&mut Connections::new(PATIENCE), target, request).await
}

pub(crate) fn ok(body: &str) -> Outcome {
    Ok((200, body.to_owned()))
}

#[track_caller]
pub(crate) fn assert_fails(outcome: Outcome, expected: Failure, words: &str) {
    let fits = matches!(&outcome, Err((failure, reason)) if *failure == expected && reason.contains(words));
    assert!(fits, "{outcome:?} is not {expected:?} with `{words}`");
}

/// Reads the head of a request, and no more.
pub(crate) async fn read_head(stream: &mut (impl AsyncRead + Unpin)) -> anyhow::Result<String> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        head.push(stream.read_u8().await?);
    }
    Ok(String::from_utf8(head)?)
}
