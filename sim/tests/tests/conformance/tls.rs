//! TLS: files that cannot be used, who believes whom, HTTPS, and bounds on those who have proven nothing.

use crate::arms::Place;
use crate::http_client::{DEADLINE, client, get_request};
use axum::Router;
use axum::routing::{get, post};
use bytes::Bytes;
use http::{Request, StatusCode};
use rt::guard::{Guard, Limits};
use rt::http::{Client, RequestError, ServeOptions, Server, serve_tls, serve_with_threads};
use rt::net::{TcpListener, TcpStream};
use rt::task::spawn;
use rt::time::{Instant, timeout};
use rt::tls::{Acceptor, Connection, Connector, Distrust, Fault, Identity, Mutual, Pem, Unaccepted};
use sim_tests::certificates::{authorities, bundle, identity, mutual, pem};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};

both_arms! {
    files_that_cannot_be_used_are_named,
    https_is_served,
    a_pool_of_threads_serves_https,
    who_is_not_believed_gets_no_request,
    a_certificate_that_signed_itself_is_believed_by_whoever_names_it,
    plain_http_is_told_what_is_spoken,
    handshakes_hold_nobody_up_and_end,
    new_certificates_are_for_new_connections,
    peers_show_certificates_to_each_other,
    strangers_are_told_apart_from_peers,
    a_handshake_has_a_bound_in_bytes,
}

/// What is wrong with a certificate and a key, and which file is blamed.
fn fault(certificate: &Pem, key: &Pem) -> (String, Fault) {
    let bad = Identity::new(certificate, key).err().expect("a file that cannot be used");
    (bad.file, bad.fault)
}

async fn files_that_cannot_be_used_are_named(_: Place) {
    let empty = Pem::new("empty.pem", "");
    let cut = Pem::new("cut.pem", "-----BEGIN CERTIFICATE-----\nMIIBkTCC\n");
    let nonsense = Pem::new("x.pem", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n");
    let strange = Pem::new("k.pem", "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
    let (node, key) = (pem("node"), pem("node-key"));
    assert_eq!(fault(&empty, &key), ("empty.pem".into(), Fault::NoCertificate));
    assert_eq!(fault(&key, &key), ("node-key.pem".into(), Fault::NoCertificate));
    assert_eq!(fault(&cut, &key), ("cut.pem".into(), Fault::Broken));
    assert!(matches!(fault(&nonsense, &key), (file, Fault::Unsound(_)) if file == "x.pem"));
    assert_eq!(fault(&node, &node), ("node.pem".into(), Fault::NoKey));
    assert_eq!(fault(&node, &strange), ("k.pem".into(), Fault::StrangeKey));
    let other = fault(&node, &pem("renewed-key"));
    assert_eq!(other, ("renewed-key.pem".into(), Fault::OtherKey("node.pem".into())));
    let (file, expired) = fault(&pem("expired"), &pem("expired-key"));
    assert!(file == "expired.pem" && matches!(expired, Fault::Expired(_)), "{file}: {expired}");
    assert!(expired.to_string().contains("days ago, by the clock of this machine"), "{expired}");
    // Whoever believes the same authority would not believe this one.
    let foreign = Mutual::new(&identity("node"), &authorities("foreign-authority")).err().unwrap();
    assert_eq!(
        foreign.to_string(),
        "node.pem: its certificate was signed by none of the authorities in \
                                     foreign-authority.pem"
    );
}

fn routes() -> Router {
    let echo = post(async |body: Bytes| body).layer(axum::extract::DefaultBodyLimit::disable());
    Router::new().route("/hello", get(async || "hello")).route("/echo", echo)
}

/// Serves with a certificate; gives the address with `https://`.
async fn serving(place: &Place, certificate: &str, options: ServeOptions) -> (Server, Acceptor, String) {
    let acceptor = Acceptor::new(&identity(certificate));
    let server = serve_tls(place.listen().await, routes(), options, Some(acceptor.clone())).unwrap();
    let address = format!("https://{}", server.local_addr());
    (server, acceptor, address)
}

fn believing(authority: &str) -> Client {
    client().with_tls(Some(Connector::new(&authorities(authority))))
}

async fn https_is_served(place: Place) {
    let (server, _, address) = serving(&place, "node", ServeOptions::default()).await;
    let client = believing("authority");
    place
        .elsewhere(async move {
            let hello = client.send(&address, get_request("/hello"), DEADLINE).await.unwrap();
            assert_eq!((hello.status(), &hello.body()[..]), (StatusCode::OK, &b"hello"[..]));
            let body: Bytes = (0..3_000_000u32).map(|n| n as u8).collect::<Vec<u8>>().into();
            let request = Request::post("/echo").body(body.clone()).unwrap();
            let echo = client.send(&address, request, DEADLINE).await.unwrap();
            assert!(echo.body() == &body, "{} bytes came back", echo.body().len());
        })
        .await;
    server.shutdown().await;
}

async fn a_pool_of_threads_serves_https(place: Place) {
    let acceptor = Some(Acceptor::new(&identity("node")));
    let admission = Guard::default().admission("threads");
    let threads = serve_with_threads(&admission, place.listen().await, routes(), 2, acceptor).unwrap();
    let address = format!("https://{}", threads.local_addr());
    let client = believing("authority");
    for _ in 0..3 {
        let hello = client.send(&address, get_request("/hello"), DEADLINE).await.unwrap();
        assert_eq!(&hello.body()[..], b"hello");
    }
    threads.shutdown().await;
}

/// Why a client gets no answer; nothing was sent then.
async fn refusal(client: &Client, address: &str) -> Option<Distrust> {
    match client.send(address, get_request("/hello"), DEADLINE).await {
        Err(error @ RequestError::Connect { .. }) => {
            assert!(!error.may_have_arrived());
            let RequestError::Connect { source, .. } = error else { unreachable!() };
            Distrust::of(&source)
        }
        other => panic!("{other:?}"),
    }
}

async fn who_is_not_believed_gets_no_request(place: Place) {
    let (_server, _, address) = serving(&place, "node", ServeOptions::default()).await;
    assert_eq!(refusal(&believing("foreign-authority"), &address).await, Some(Distrust::UnknownAuthority));
    assert_eq!(refusal(&client(), &address).await, None, "nobody is believed without a word");
    let (_server, _, address) = serving(&place, "elsewhere", ServeOptions::default()).await;
    assert_eq!(refusal(&believing("authority"), &address).await, Some(Distrust::OtherName));
}

async fn a_certificate_that_signed_itself_is_believed_by_whoever_names_it(place: Place) {
    let (_server, _, address) = serving(&place, "itself", ServeOptions::default()).await;
    believing("itself").send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    assert!(refusal(&believing("authority"), &address).await.is_some());
}

async fn plain_http_is_told_what_is_spoken(place: Place) {
    let (_server, _, address) = serving(&place, "node", ServeOptions::default()).await;
    let address = address.trim_start_matches("https://");
    let answer = client().send(address, get_request("/hello"), DEADLINE).await.unwrap();
    assert_eq!(answer.status(), StatusCode::BAD_REQUEST);
    let text = String::from_utf8_lossy(answer.body());
    assert!(text.contains("https-expected") && !text.contains("hello"), "{text}");
}

async fn handshakes_hold_nobody_up_and_end(place: Place) {
    let limits = Limits { head: Duration::from_millis(500), ..Limits::default() };
    let options = ServeOptions { limits, ..ServeOptions::default() };
    let (_server, _, address) = serving(&place, "node", options).await;
    let begin = Instant::now();
    let mut silent = TcpStream::connect(address.trim_start_matches("https://")).await.unwrap();
    let mut slow = TcpStream::connect(address.trim_start_matches("https://")).await.unwrap();
    slow.write_all(&[22, 3, 1]).await.unwrap();
    believing("authority").send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    for stream in [&mut silent, &mut slow] {
        let mut said = Vec::new();
        // Closed or reset.
        let _ = timeout(DEADLINE, stream.read_to_end(&mut said)).await.expect("it is sent away");
        assert!(said.is_empty() && begin.elapsed() >= limits.head, "{said:?}");
    }
}

async fn new_certificates_are_for_new_connections(place: Place) {
    let (_server, acceptor, address) = serving(&place, "itself", ServeOptions::default()).await;
    let plain = address.trim_start_matches("https://").to_owned();
    let connector = Connector::new(&authorities("itself"));
    let stream = TcpStream::connect(&plain).await.unwrap();
    let mut old = connector.connect(stream, &plain).await.unwrap();
    acceptor.replace(&Acceptor::new(&identity("node")));
    assert!(refusal(&believing("itself"), &address).await.is_some());
    believing("authority").send(&address, get_request("/hello"), DEADLINE).await.unwrap();
    // The client too believes others from now on.
    connector.replace(&Connector::new(&authorities("authority")));
    let stream = TcpStream::connect(&plain).await.unwrap();
    connector.connect(stream, &plain).await.unwrap();
    old.write_all(b"GET /hello HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n").await.unwrap();
    old.flush().await.unwrap();
    let mut said = String::new();
    old.read_to_string(&mut said).await.unwrap();
    assert!(said.starts_with("HTTP/1.1 200") && said.ends_with("hello"), "{said}");
}

/// Both ends of a connection between two peers: what each has, or why it has nothing.
async fn meet(
    place: &Place,
    dialler: Connector,
    listener: &Mutual,
) -> (io::Result<Connection>, Result<Connection, Unaccepted>) {
    let socket = place.listen().await;
    let address = address_of(&socket);
    let dialling = place.elsewhere(async move {
        let stream = TcpStream::connect(&address).await?;
        let mut stream = dialler.connect(stream, &address).await?;
        // A word each way: only then the dialling end knows what the other one thinks of its certificate.
        stream.write_all(b"d").await?;
        stream.flush().await?;
        stream.read_u8().await?;
        Ok(stream)
    });
    let accepting = async {
        let (stream, _) = socket.accept().await.unwrap();
        let mut stream = listener.acceptor().accept(stream).await?;
        assert_eq!(stream.read_u8().await.unwrap(), b'd');
        stream.write_all(b"l").await.unwrap();
        stream.flush().await.unwrap();
        Ok(stream)
    };
    let accepted = timeout(DEADLINE, accepting).await.expect("an end of the handshake");
    (dialling.await, accepted)
}

fn address_of(listener: &TcpListener) -> String {
    listener.local_addr().unwrap().to_string().replace("0.0.0.0", "10.0.0.1")
}

async fn peers_show_certificates_to_each_other(place: Place) {
    // Whatever names are in them.
    let (one, other) = (mutual("elsewhere", "authority"), mutual("node", "authority"));
    let (dialled, accepted) = meet(&place, one.connector().clone(), &other).await;
    let (Ok(mut dialled), Ok(mut accepted)) = (dialled, accepted) else { panic!("both belong together") };
    let binding = dialled.binding();
    assert!(binding.is_some() && binding == accepted.binding());
    // More than one record, and than what TLS holds back.
    let bytes: Vec<u8> = (0..300_000u32).map(|n| (n % 251) as u8).collect();
    let sent = bytes.clone();
    let sending = spawn(async move {
        dialled.write_all(&sent).await.unwrap();
        dialled.shutdown().await.unwrap();
        dialled
    });
    assert!(everything(&mut accepted).await == bytes);
    drop(sending.await);
    let (again, _) = meet(&place, one.connector().clone(), &other).await;
    assert_ne!(again.unwrap().binding(), binding, "each connection has its own");
}

async fn everything(stream: &mut (impl AsyncRead + Unpin)) -> Vec<u8> {
    let mut bytes = Vec::new();
    stream.read_to_end(&mut bytes).await.unwrap();
    bytes
}

async fn strangers_are_told_apart_from_peers(place: Place) {
    let own = mutual("node", "authority");
    let foreign = mutual("foreign", "foreign-authority");
    let why = |accepted: Result<Connection, Unaccepted>| match accepted {
        Err(Unaccepted::Failed(error)) => Distrust::of(&error),
        Err(Unaccepted::Plain(_)) => Some(Distrust::Plain),
        Ok(_) => None,
    };
    let heard = |dialled: io::Result<Connection>| dialled.err().and_then(|error| Distrust::of(&error));
    // Of another cluster: it believes nobody here either.
    let (dialled, accepted) = meet(&place, foreign.connector().clone(), &own).await;
    assert_eq!((heard(dialled), why(accepted)), (Some(Distrust::UnknownAuthority), Some(Distrust::Refused)));
    // Without a certificate, believing the right ones.
    let guest = Connector::new(&authorities("authority"));
    let (dialled, accepted) = meet(&place, guest, &own).await;
    assert_eq!((heard(dialled), why(accepted)), (Some(Distrust::Refused), Some(Distrust::NoCertificate)));
    // With a foreign certificate, believing the right ones.
    let liar = Mutual::new(&identity("foreign"), &bundle(&["foreign-authority", "authority"])).unwrap();
    let (dialled, accepted) = meet(&place, liar.connector().clone(), &own).await;
    assert_eq!((heard(dialled), why(accepted)), (Some(Distrust::Refused), Some(Distrust::UnknownAuthority)));
    let socket = place.listen().await;
    let address = address_of(&socket);
    let plain = place.elsewhere(async move {
        let mut stream = TcpStream::connect(&address).await.unwrap();
        stream.write_all(b"\x60\0\0\0 a handshake without TLS").await.unwrap();
        stream
    });
    let (stream, _) = socket.accept().await.unwrap();
    assert_eq!(why(own.acceptor().accept(stream).await), Some(Distrust::Plain));
    drop(plain.await);
}

async fn a_handshake_has_a_bound_in_bytes(place: Place) {
    let own = mutual("node", "authority");
    let socket = place.listen().await;
    let address = address_of(&socket);
    let flood = place.elsewhere(async move {
        let mut stream = TcpStream::connect(&address).await.unwrap();
        // A client's hello of 60,000 bytes, in records of 1,000.
        let mut first = true;
        for _ in 0..60 {
            let mut record = vec![22, 3, 1, 3, 232];
            record.extend(if first { vec![1, 0, 234, 96] } else { vec![0; 4] });
            record.extend([0; 996]);
            first = false;
            if stream.write_all(&record).await.is_err() {
                break;
            }
        }
        let mut said = Vec::new();
        let _ = stream.read_to_end(&mut said).await;
    });
    let (stream, _) = socket.accept().await.unwrap();
    match timeout(DEADLINE, own.acceptor().accept(stream)).await.expect("it ends") {
        Err(Unaccepted::Failed(error)) => {
            assert_eq!(Distrust::of(&error), Some(Distrust::TooLong), "{error}")
        }
        _ => panic!("nonsense was accepted"),
    }
    flood.await;
}
