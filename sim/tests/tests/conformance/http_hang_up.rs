//! Clients that close their connection, or their side of it, before the answer.

use crate::arms::Place;
use crate::http_client::serving;
use axum::Router;
use axum::http::Uri;
use axum::routing::{any, get};
use rt::net::TcpStream;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};

both_arms! {
    only_long_reads_end_with_their_clients,
}

async fn ask(stream: &mut TcpStream, line: &str) {
    stream.write_all(format!("{line} HTTP/1.1\r\nhost: x\r\n\r\n").as_bytes()).await.unwrap();
}

async fn only_long_reads_end_with_their_clients(place: Place) {
    // Each handler hands out the way to finish it, which closes when the handler is dropped.
    let (begin, mut begun) = mpsc::unbounded_channel::<oneshot::Sender<()>>();
    let long = any(move |uri: Uri| {
        if uri.query() == Some("reads") {
            rt::http::only_reads();
        }
        let (finish, finished) = oneshot::channel();
        begin.send(finish).unwrap();
        async move { finished.await.map_or("lost", |()| "done") }
    });
    let router = Router::new().route("/long", long).route("/quick", get(async || "hello"));
    let (_server, address) = serving(&place, router).await;

    let mut writer = TcpStream::connect(&address).await.unwrap();
    // What is said of one request does not hold for the next.
    ask(&mut writer, "POST /long?reads").await;
    begun.recv().await.unwrap().send(()).unwrap();
    let mut first = Vec::new();
    while !first.ends_with(b"done") {
        first.push(writer.read_u8().await.unwrap());
    }
    ask(&mut writer, "POST /long").await;
    writer.shutdown().await.unwrap();
    let write = begun.recv().await.unwrap();

    let mut patient = TcpStream::connect(&address).await.unwrap();
    ask(&mut patient, "GET /long").await;
    let awaited = begun.recv().await.unwrap();
    ask(&mut patient, "GET /quick").await;
    patient.shutdown().await.unwrap();

    for line in ["GET /long", "POST /long?reads"] {
        let mut gone = TcpStream::connect(&address).await.unwrap();
        ask(&mut gone, line).await;
        let mut abandoned = begun.recv().await.unwrap();
        drop(gone);
        rt::time::timeout(Duration::from_secs(30), abandoned.closed()).await.expect(line);
    }

    // The others have run for longer still.
    for (mut stream, finish, last) in [(writer, write, "done"), (patient, awaited, "hello")] {
        finish.send(()).expect("it is not cancelled");
        let mut said = String::new();
        stream.read_to_string(&mut said).await.unwrap();
        assert!(said.contains("done") && said.ends_with(last), "{said:?}");
    }
}
