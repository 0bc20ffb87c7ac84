//! Connections against a server that says exactly what it is told to.

use crate::connection::{Answer, BODY_BYTES_MAX, Connections, Failure, Target, reach};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

const REQUEST: &[u8] = b"GET / HTTP/1.1\r\nhost: a\r\n\r\n";
const GOOD: &str = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ngood";

/// What the server does with the first request. It answers all others well.
#[derive(Clone, Copy)]
enum First {
    /// Says these words, one packet each.
    Say(&'static [&'static str]),
    /// The same, and closes the connection.
    SayAndClose(&'static [&'static str]),
    /// Says a head, and then body for as long as somebody listens.
    Flood,
    /// Answers with twice as much as is kept.
    Long,
    /// Answers well, and closes the connection when the next request has come.
    CloseAtNext,
}

struct Server {
    target: Target,
    connections: Arc<AtomicUsize>,
    requests: Arc<AtomicUsize>,
}

impl Server {
    async fn start(first: First) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("the socket is bound").port();
        let (connections, requests) = (Arc::<AtomicUsize>::default(), Arc::<AtomicUsize>::default());
        let (connected, asked) = (connections.clone(), requests.clone());
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                connected.fetch_add(1, Ordering::SeqCst);
                tokio::spawn(serve(stream, first, asked.clone()));
            }
        });
        let target = Target { host: "127.0.0.1".to_owned(), port, ..Target::default() };
        Self { target, connections, requests }
    }

    /// Connections and requests that came.
    fn seen(&self) -> (usize, usize) {
        (self.connections.load(Ordering::SeqCst), self.requests.load(Ordering::SeqCst))
    }
}

/// Ends when the client has gone, or the script says so.
async fn serve(mut stream: TcpStream, first: First, requests: Arc<AtomicUsize>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut heard = Vec::new();
    loop {
        while !heard.ends_with(b"\r\n\r\n") {
            if stream.read_buf(&mut heard).await? == 0 {
                return Ok(());
            }
        }
        heard.clear();
        let first = if requests.fetch_add(1, Ordering::SeqCst) == 0 { first } else { First::Say(&[GOOD]) };
        match first {
            First::Say(words) => say(&mut stream, words).await?,
            First::SayAndClose(words) => return say(&mut stream, words).await,
            First::Long => {
                let length = 2 * BODY_BYTES_MAX;
                let answer =
                    format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n{}", "a".repeat(length));
                say(&mut stream, &[&answer]).await?;
            }
            First::CloseAtNext => {
                say(&mut stream, &[GOOD]).await?;
                return stream.read_buf(&mut heard).await.map(drop);
            }
            First::Flood => {
                say(&mut stream, &["HTTP/1.1 200 OK\r\ncontent-length: 999999999999\r\n\r\n"]).await?;
                loop {
                    stream.write_all(&[b'a'; 4096]).await?;
                }
            }
        }
    }
}

async fn say(stream: &mut TcpStream, words: &[&str]) -> io::Result<()> {
    for word in words {
        stream.write_all(word.as_bytes()).await?;
        // Usually enough for the client to read this much alone; the property tests make sure of every cut.
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    Ok(())
}

type Outcome = Result<(u16, String), Failure>;

async fn ask(connections: &mut Connections, server: &Server) -> Outcome {
    let answer = connections.ask(&server.target, REQUEST, Instant::now()).await?;
    Ok((answer.status, String::from_utf8(answer.body).expect("text")))
}

fn good() -> Outcome {
    Ok((200, "good".to_owned()))
}

#[tokio::test]
async fn an_answer_decides_whether_its_connection_is_used_again() {
    let busy = Ok((503, "busy".to_owned()));
    let table = [
        ("an answer", First::Say(&[GOOD]), good(), 1),
        (
            "in pieces",
            First::Say(&["HTTP/1.1 200 O", "K\r\ncontent-length: 4\r\n\r", "\ngo", "od"]),
            good(),
            1,
        ),
        (
            "in chunks",
            First::Say(&[
                "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\ng",
                "o\r\n2\r\nod\r\n0\r\n\r\n",
            ]),
            good(),
            1,
        ),
        ("a refusal", First::Say(&["HTTP/1.1 503 X\r\ncontent-length: 4\r\n\r\nbusy"]), busy, 1),
        (
            "the last answer",
            First::SayAndClose(&["HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 4\r\n\r\ngood"]),
            good(),
            2,
        ),
        ("until the end", First::SayAndClose(&["HTTP/1.1 200 OK\r\n\r\ngo", "od"]), good(), 2),
        (
            "an answer too many",
            First::Say(&["HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ngoodHTTP/1.1 200 OK\r\n\r\n"]),
            good(),
            2,
        ),
        (
            "two lengths",
            First::Say(&["HTTP/1.1 200 OK\r\ncontent-length: 9\r\ncontent-length: 4\r\n\r\ngood"]),
            good(),
            2,
        ),
        ("HTTP/1.0", First::Say(&["HTTP/1.0 200 OK\r\ncontent-length: 4\r\n\r\ngood"]), good(), 2),
        (
            "HTTP/1.0 that stays",
            First::Say(&["HTTP/1.0 200 OK\r\nConnection: Keep-Alive\r\ncontent-length: 4\r\n\r\ngood"]),
            good(),
            1,
        ),
        ("no HTTP", First::Say(&["220 mail.example.org ESMTP\r\n"]), Err(Failure::Transport), 2),
        ("an answer cut short", First::SayAndClose(&["HTTP/1.1 200 OK\r\n"]), Err(Failure::Transport), 2),
        ("no answer, and closed", First::SayAndClose(&[]), Err(Failure::Transport), 2),
        ("no end", First::Flood, Err(Failure::Timeout), 2),
        ("silence", First::Say(&[]), Err(Failure::Timeout), 2),
        ("half an answer", First::Say(&["HTTP/1.1 200 OK\r\n"]), Err(Failure::Timeout), 2),
    ];
    for (name, first, expected, connected) in table {
        let server = Server::start(first).await;
        let mut connections = Connections::new(Duration::from_millis(500));
        assert_eq!(ask(&mut connections, &server).await, expected, "{name}");
        assert_eq!(ask(&mut connections, &server).await, good(), "after {name}");
        // Two requests were made: nothing was sent twice, whatever became of the first.
        assert_eq!(server.seen(), (connected, 2), "{name}");
    }
}

#[tokio::test]
async fn what_happens_to_an_idle_connection_sends_the_next_request_to_a_fresh_one() {
    // The second word comes when its response is read already.
    for first in [First::SayAndClose(&[GOOD]), First::Say(&[GOOD, "HTTP/1.1 408 Request Timeout\r\n\r\n"])] {
        let server = Server::start(first).await;
        let mut connections = Connections::new(Duration::from_secs(5));
        assert_eq!(ask(&mut connections, &server).await, good());
        while connections.kept[0].http1.as_mut().is_some_and(|kept| kept.stream.is_idle()) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        assert_eq!(ask(&mut connections, &server).await, good());
        assert_eq!(server.seen(), (2, 2));
    }
}

#[tokio::test]
async fn nobody_there_is_told_from_no_answer() {
    let server = Server::start(First::Say(&[GOOD])).await;
    // A socket that is bound and does not listen refuses connections, and keeps its port from others.
    let reservation = tokio::net::TcpSocket::new_v4().expect("a socket");
    reservation.bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    let port = reservation.local_addr().expect("the socket is bound").port();
    let mut connections = Connections::new(Duration::from_secs(5));
    let nobody = Target { number: 1, port, ..server.target.clone() };
    let answer = connections.ask(&nobody, REQUEST, Instant::now()).await;
    assert_eq!(answer, Err(Failure::Connect));
    assert!(reach(&nobody).await.is_err_and(|reason| reason.contains("refused")));
    assert_eq!(reach(&server.target).await, Ok(()));
    assert_eq!(ask(&mut connections, &server).await, good());
}

#[tokio::test]
async fn a_request_has_its_whole_time_whatever_the_timer_was_set_to() {
    let server = Server::start(First::Say(&[])).await;
    let timeout = Duration::from_millis(300);
    let mut connections = Connections::new(timeout);
    tokio::time::sleep(timeout / 2).await;
    let sent = Instant::now();
    assert_eq!(ask(&mut connections, &server).await, Err(Failure::Timeout));
    assert!(sent.elapsed() >= timeout);
}

#[tokio::test]
async fn the_first_byte_is_timed_before_the_answer_is_whole() {
    let server = Server::start(First::SayAndClose(&["HTTP/1.1 200 OK\r\n\r\ngood"])).await;
    let mut connections = Connections::new(Duration::from_secs(30));
    assert_eq!(ask(&mut connections, &server).await, good());
    assert!(connections.first_byte().is_some(), "only the end of the connection ended the body");
    assert_eq!(ask(&mut connections, &server).await, good());
    assert_eq!(connections.first_byte(), None, "in one piece");
}

#[tokio::test]
async fn no_body_is_waited_for_after_head() {
    let server = Server::start(First::Say(&["HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\n"])).await;
    let mut connections = Connections::new(Duration::from_secs(30));
    let answer = connections.ask(&server.target, b"HEAD / HTTP/1.1\r\nhost: a\r\n\r\n", Instant::now()).await;
    assert_eq!(answer.map(|Answer { status, body, .. }| (status, body)), Ok((200, Vec::new())));
    assert_eq!((ask(&mut connections, &server).await, server.seen()), (good(), (1, 2)));
}

#[tokio::test]
async fn a_long_body_is_read_to_its_end_and_its_beginning_is_kept() {
    let server = Server::start(First::Long).await;
    let mut connections = Connections::new(Duration::from_secs(30));
    let answer = connections.ask(&server.target, REQUEST, Instant::now()).await.expect("an answer");
    assert_eq!((answer.body.len(), answer.decoded().err()), (BODY_BYTES_MAX, Some(Failure::TooLong)));
    assert_eq!((ask(&mut connections, &server).await, server.seen()), (good(), (1, 2)));
}

#[tokio::test]
async fn a_request_that_meets_a_closing_connection_is_sent_again_only_if_that_does_no_harm() {
    for (request, expected) in [
        ("GET / HTTP/1.1\r\n\r\n", Ok(200)),
        ("POST / HTTP/1.1\r\nIdempotency-Key: 7\r\n\r\n", Ok(200)),
        ("POST / HTTP/1.1\r\n\r\n", Err(Failure::Transport)),
        ("PUT / HTTP/1.1\r\n\r\n", Err(Failure::Transport)),
    ] {
        let server = Server::start(First::CloseAtNext).await;
        let mut connections = Connections::new(Duration::from_secs(30));
        assert_eq!(ask(&mut connections, &server).await, good());
        let answer = connections.ask(&server.target, request.as_bytes(), Instant::now()).await;
        assert_eq!(answer.map(|answer| answer.status), expected, "{request}");
        let reason = expected.is_err().then_some("the server closed the connection without an answer");
        assert_eq!((connections.reason(), server.seen().0), (reason, 1 + usize::from(expected.is_ok())));
    }
}

#[tokio::test]
async fn a_request_that_says_close_gets_a_connection_each_time() {
    let server = Server::start(First::Say(&[GOOD])).await;
    let mut connections = Connections::new(Duration::from_secs(30));
    for _ in 0..3 {
        let request = b"GET / HTTP/1.1\r\nConnection: Close\r\n\r\n";
        connections.ask(&server.target, request, Instant::now()).await.expect("an answer");
    }
    assert_eq!(server.seen(), (3, 3));
}

#[tokio::test]
async fn a_user_keeps_only_so_many_connections() {
    let server = Server::start(First::Say(&[GOOD])).await;
    let mut connections = Connections::new(Duration::from_secs(30));
    for number in 0..70 {
        let target = Target { number, ..server.target.clone() };
        connections.ask(&target, REQUEST, Instant::now()).await.expect("an answer");
    }
    assert_eq!(connections.kept.len(), crate::connection::KEPT_MAX);
}
