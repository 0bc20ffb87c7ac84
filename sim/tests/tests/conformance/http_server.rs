//! The HTTP server: its limits, and how it ends.

use crate::arms::Place;
use crate::http_client::{DEADLINE, client, get_request, serving};
use axum::Router;
use axum::body::Body;
use axum::http::StatusCode;
use axum::routing::{get, post};
use rt::guard::{Admission, Guard, Limits, Reason};
use rt::http::{ServeOptions, Server, serve, serve_behind};
use rt::net::{TcpListener, TcpStream};
use rt::task::spawn;
use rt::time::{Instant, sleep, timeout};
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::Notify;

both_arms! {
    half_a_head_does_not_hold_a_connection,
    nonsense_is_answered_as_such,
    an_answer_before_the_end_of_a_body_is_heard,
    who_sends_for_ever_is_left,
    requests_on_one_connection_are_answered_in_turn,
    who_says_nothing_makes_room,
    who_waits_for_an_answer_keeps_its_place,
    who_never_reads_loses_the_connection,
    a_pause_between_requests_is_no_slow_head,
    a_body_that_goes_on_after_the_answer_has_begun_is_no_slow_head,
    a_body_that_nobody_wants_is_skipped_or_ends_the_connection,
    a_graceful_end_waits_for_requests_under_way,
    a_graceful_end_closes_idle_connections,
    a_graceful_end_does_not_wait_for_ever,
    a_graceful_end_frees_the_address,
    a_dropped_server_ends,
}

fn hello() -> Router {
    Router::new().route("/hello", get(async || "hello"))
}

async fn serving_with(place: &Place, router: Router, options: ServeOptions) -> (Server, String) {
    let server = serve(place.listen().await, router, options).unwrap();
    let address = server.local_addr().to_string();
    (server, address)
}

/// A server behind a guard with these limits, and its admission, which counts.
async fn guarded(place: &Place, router: Router, limits: Limits) -> (Server, String, Admission) {
    let admission = Guard::new(limits).admission("test");
    let server = serve_behind(&admission, place.listen().await, router, DEADLINE, None).unwrap();
    let address = server.local_addr().to_string();
    (server, address, admission)
}

/// How many connections the server has ended for that reason.
fn ended(admission: &Admission, reason: Reason) -> u64 {
    let counts = admission.guard().counts().remove("test").unwrap_or_default();
    counts.ended.get(&reason).copied().unwrap_or_default()
}

/// Everything that comes until the connection ends; a reset ends it as well.
async fn rest(stream: &mut TcpStream) -> String {
    let mut bytes = Vec::new();
    let _ = timeout(DEADLINE, stream.read_to_end(&mut bytes)).await.expect("the connection stays open");
    String::from_utf8(bytes).unwrap()
}

/// Waits until nobody listens at `address` any more.
async fn until_refused(address: &str) {
    for _ in 0..1000 {
        match TcpStream::connect(address).await {
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => return,
            // Accepted by the kernel or the server, and closed or reset, in its last moments.
            Ok(_) | Err(_) => sleep(Duration::from_millis(5)).await,
        }
    }
    panic!("connections to an ended server are still accepted");
}

async fn half_a_head_does_not_hold_a_connection(place: Place) {
    // Who sends a whole head has this long for it, on a busy machine too.
    let limits = Limits { head: Duration::from_millis(300), ..Limits::default() };
    let (_server, address, admission) = guarded(&place, hello(), limits).await;
    let begin = Instant::now();
    let mut slow = TcpStream::connect(&address).await.unwrap();
    slow.write_all(b"GET /hello HTTP/1.1\r\nhost: x\r\nx-head").await.unwrap();
    // Others are served meanwhile.
    client().send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    let said = rest(&mut slow).await;
    assert!(begin.elapsed() >= limits.head);
    // While the server waits for what may still come, there is no second reason.
    sleep(2 * limits.head).await;
    assert_eq!(ended(&admission, Reason::SlowHead), 1);
    assert!(!said.contains("hello"), "half a request was answered: {said:?}");
}

async fn nonsense_is_answered_as_such(place: Place) {
    let (_server, address) = serving(&place, hello()).await;
    let mut stream = TcpStream::connect(&address).await.unwrap();
    stream.write_all(b"\x01\x02 not HTTP\r\n\r\n").await.unwrap();
    let said = rest(&mut stream).await;
    assert!(said.starts_with("HTTP/1.1 400"), "{said:?}");
    client().send(&address, get_request("/hello"), DEADLINE).await.unwrap();
}

/// A router that refuses without a look at the body.
fn refusing() -> Router {
    Router::new().route("/refused", post(async || (StatusCode::PAYLOAD_TOO_LARGE, [("connection", "close")])))
}

async fn an_answer_before_the_end_of_a_body_is_heard(place: Place) {
    let (_server, address) = serving(&place, refusing()).await;
    for len in [100_000, 3 << 20] {
        let mut stream = TcpStream::connect(&address).await.unwrap();
        let head = format!("POST /refused HTTP/1.1\r\nhost: x\r\ncontent-length: {len}\r\n\r\n");
        stream.write_all(head.as_bytes()).await.unwrap();
        // Sent in pieces, long after the answer, as by somebody who looks only when all is sent.
        for piece in vec![b'x'; len].chunks(64 << 10) {
            stream.write_all(piece).await.unwrap();
            sleep(Duration::from_millis(2)).await;
        }
        let said = rest(&mut stream).await;
        assert!(said.starts_with("HTTP/1.1 413"), "{len} bytes: {said:?}");
    }
}

async fn who_sends_for_ever_is_left(place: Place) {
    let (_server, address) = serving(&place, refusing()).await;
    let mut stream = TcpStream::connect(&address).await.unwrap();
    let head = "POST /refused HTTP/1.1\r\nhost: x\r\ntransfer-encoding: chunked\r\n\r\n";
    stream.write_all(head.as_bytes()).await.unwrap();
    let forever = async {
        while stream.write_all(b"1\r\nx\r\n").await.is_ok() {
            sleep(Duration::from_millis(50)).await
        }
    };
    timeout(DEADLINE, forever).await.expect("the connection stays open");
}

async fn requests_on_one_connection_are_answered_in_turn(place: Place) {
    let slow = get(async || {
        sleep(Duration::from_millis(20)).await;
        "slow"
    });
    let (_server, address) = serving(&place, hello().route("/slow", slow)).await;
    let mut stream = TcpStream::connect(&address).await.unwrap();
    let requests = "GET /slow HTTP/1.1\r\nhost: x\r\n\r\n\
                    GET /hello HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    stream.write_all(requests.as_bytes()).await.unwrap();
    let said = rest(&mut stream).await;
    let (slow, hello) = (said.find("\r\n\r\nslow").unwrap(), said.find("\r\n\r\nhello").unwrap());
    assert!(slow < hello, "{said:?}");
}

async fn who_says_nothing_makes_room(place: Place) {
    let limits = Limits { connections: 1, ..Limits::default() };
    let (_server, address, admission) = guarded(&place, hello(), limits).await;
    let mut silent = TcpStream::connect(&address).await.unwrap();
    client().send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    assert_eq!(rest(&mut silent).await, "");
    assert_eq!(ended(&admission, Reason::Crowded), 1);
}

/// For real both would have the same address, and share what is its.
#[cfg(feature = "sim")]
#[test]
fn a_flood_from_one_machine_keeps_no_other_out() {
    crate::arms::run_simulated(|place| Box::pin(flood(place)));
}

#[cfg(feature = "sim")]
async fn flood(place: Place) {
    let limits = Limits { connections: 8, per_address: 6, ..Limits::default() };
    let (_server, address, admission) = guarded(&place, hello(), limits).await;
    let asked = address.clone();
    let polite = place.elsewhere(async move {
        let client = client();
        for _ in 0..20 {
            client.send(&asked, get_request("/hello"), DEADLINE).await.expect("an answer");
            sleep(Duration::from_millis(5)).await;
        }
    });
    let flood = spawn(async move {
        let mut held = Vec::new();
        while held.len() < 100_000 {
            // The server may end it before it has said anything.
            if let Ok(mut stream) = TcpStream::connect(&address).await {
                let _ = stream.write_all(b"GET /hello HTTP/1.1\r\n").await;
                held.push(stream);
            }
            sleep(Duration::from_millis(1)).await;
        }
    });
    polite.await;
    flood.abort();
    assert!(ended(&admission, Reason::Crowded) > 0);
}

async fn who_never_reads_loses_the_connection(place: Place) {
    let limits = Limits { stall: Duration::from_millis(200), ..Limits::default() };
    let router = hello().route("/large", get(async || vec![7; 32 << 20]));
    let (_server, address, admission) = guarded(&place, router, limits).await;
    let mut unreading = TcpStream::connect(&address).await.unwrap();
    unreading.write_all(b"GET /large HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    let noticed = async {
        while ended(&admission, Reason::Unread) == 0 {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(DEADLINE, noticed).await.expect("it keeps its connection");
    // It was still there.
    drop(unreading);
}

async fn a_pause_between_requests_is_no_slow_head(place: Place) {
    let (head, idle) = (Duration::from_millis(300), Duration::from_millis(1500));
    let (_server, address, admission) =
        guarded(&place, hello(), Limits { head, idle, ..Limits::default() }).await;
    let mut stream = TcpStream::connect(&address).await.unwrap();
    let mut said = vec![0; 4096];
    for _ in 0..2 {
        stream.write_all(b"GET /hello HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
        let mut count = 0;
        while !said[..count].ends_with(b"hello") {
            let read = timeout(DEADLINE, stream.read(&mut said[count..])).await.unwrap().unwrap();
            assert!(read > 0, "the connection ended");
            count += read;
        }
        let text = String::from_utf8_lossy(&said[..count]);
        assert!(text.contains("keep-alive: timeout=1\r\n"), "{text}");
        sleep(2 * head).await;
    }
    assert_eq!(rest(&mut stream).await, "");
    assert_eq!((ended(&admission, Reason::Idle), ended(&admission, Reason::SlowHead)), (1, 0));
}

async fn a_body_that_goes_on_after_the_answer_has_begun_is_no_slow_head(place: Place) {
    let limits = Limits { head: Duration::from_millis(200), ..Limits::default() };
    let router = Router::new().route("/echo", post(async |body: Body| body));
    let (_server, address, admission) = guarded(&place, router, limits).await;
    let mut stream = TcpStream::connect(&address).await.unwrap();
    let head = "POST /echo HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 8\r\n\r\n";
    stream.write_all(head.as_bytes()).await.unwrap();
    for letter in b"bit by b" {
        sleep(limits.head / 2).await;
        stream.write_all(&[*letter]).await.expect("the connection ended");
    }
    let said = rest(&mut stream).await;
    assert!(said.ends_with("\r\n\r\nbit by b"), "{said:?}");
    assert_eq!(ended(&admission, Reason::SlowHead), 0);
}

async fn a_body_that_nobody_wants_is_skipped_or_ends_the_connection(place: Place) {
    let (_server, address) = serving(&place, hello()).await;
    let head = "POST /nowhere HTTP/1.1\r\nhost: x\r\ncontent-length: 4\r\n";
    let next = "GET /hello HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
    let mut stream = TcpStream::connect(&address).await.unwrap();
    stream.write_all(format!("{head}\r\nbody{next}").as_bytes()).await.unwrap();
    let said = rest(&mut stream).await;
    assert!(said.starts_with("HTTP/1.1 404") && said.ends_with("hello"), "{said:?}");
    // It comes late, or only when somebody asks for it.
    for more in ["", "expect: 100-continue\r\n"] {
        let mut stream = TcpStream::connect(&address).await.unwrap();
        stream.write_all(format!("{head}{more}\r\n").as_bytes()).await.unwrap();
        let said = rest(&mut stream).await;
        assert!(said.starts_with("HTTP/1.1 404") && said.contains("connection: close\r\n"), "{said:?}");
    }
}

async fn who_waits_for_an_answer_keeps_its_place(place: Place) {
    let (begun, goes_on) = <(Arc<Notify>, Arc<Notify>)>::default();
    let (begin, go_on) = (begun.clone(), goes_on.clone());
    let slow = get(async move || {
        begin.notify_one();
        goes_on.notified().await;
        "done"
    });
    let limits = Limits { connections: 1, ..Limits::default() };
    let (_server, address, admission) = guarded(&place, Router::new().route("/slow", slow), limits).await;
    let mut waiting = TcpStream::connect(&address).await.unwrap();
    // Nobody reads its body.
    let request = "GET /slow HTTP/1.1\r\nhost: x\r\nconnection: close\r\ncontent-length: 4\r\n\r\nbody";
    waiting.write_all(request.as_bytes()).await.unwrap();
    begun.notified().await;
    // The server may end it before it has begun.
    let late = TcpStream::connect(&address).await;
    let decided = async {
        while ended(&admission, Reason::Full) + ended(&admission, Reason::Crowded) == 0 {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(DEADLINE, decided).await.expect("there is one place for two");
    go_on.notify_one();
    let said = rest(&mut waiting).await;
    assert!(said.ends_with("done"), "{said:?}");
    drop(late);
}

/// A router whose `/slow` tells when it has begun, and takes `length`.
fn slow(length: Duration) -> (Router, Arc<Notify>) {
    let begun = Arc::new(Notify::new());
    let notify = begun.clone();
    let slow = get(async move || {
        notify.notify_one();
        sleep(length).await;
        "done"
    });
    (hello().route("/slow", slow), begun)
}

async fn a_graceful_end_waits_for_requests_under_way(place: Place) {
    let (router, begun) = slow(Duration::from_millis(120));
    let (server, address) = serving(&place, router).await;
    let asked = address.clone();
    let asking = place.elsewhere(async move { client().send(&asked, get_request("/slow"), DEADLINE).await });
    begun.notified().await;
    let ending = spawn(server.shutdown());
    // While it ends, it takes no one new.
    until_refused(&address).await;
    assert_eq!(&asking.await.expect("it was under way").body()[..], b"done");
    timeout(DEADLINE, ending).await.expect("nothing is left to wait for").unwrap();
    until_refused(&address).await;
}

async fn a_graceful_end_closes_idle_connections(place: Place) {
    let (server, address) = serving(&place, hello()).await;
    let mut fresh = TcpStream::connect(&address).await.unwrap();
    let mut used = TcpStream::connect(&address).await.unwrap();
    used.write_all(b"GET /hello HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    let mut answer = [0; 15];
    used.read_exact(&mut answer).await.unwrap();
    assert_eq!(&answer, b"HTTP/1.1 200 OK");
    sleep(Duration::from_millis(10)).await;
    // Its patience is five seconds; idle connections need none of it.
    server.shutdown().await;
    rest(&mut fresh).await;
    assert!(rest(&mut used).await.ends_with("hello"));
}

async fn a_graceful_end_does_not_wait_for_ever(place: Place) {
    let (router, begun) = slow(Duration::from_secs(3600));
    let drain = Duration::from_millis(40);
    let (server, address) =
        serving_with(&place, router, ServeOptions { drain, ..ServeOptions::default() }).await;
    let asking = place.elsewhere(async move {
        client().send(&address, get_request("/slow"), Duration::from_millis(300)).await
    });
    begun.notified().await;
    let begin = Instant::now();
    timeout(DEADLINE, server.shutdown()).await.expect("it waits for a request that never ends");
    assert!(begin.elapsed() >= drain);
    assert!(asking.await.unwrap_err().may_have_arrived());
}

async fn a_graceful_end_frees_the_address(place: Place) {
    let (mut server, address) = serving(&place, hello()).await;
    for _ in 0..50 {
        server.shutdown().await;
        let listener = TcpListener::bind(&address).await.expect("nobody else listens there");
        server = serve(listener, hello(), ServeOptions::default()).unwrap();
    }
    client().send(&address, get_request("/hello"), DEADLINE).await.unwrap();
}

async fn a_dropped_server_ends(place: Place) {
    let (server, address) = serving(&place, hello()).await;
    client().send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    drop(server);
    until_refused(&address).await;
}
