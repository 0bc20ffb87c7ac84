//! Small services with the mistakes that a network kinder than Linux would hide. A sweep catches each, and passes its
//! twin without the mistake.

use rt::net::{TcpListener, TcpStream};
use rt::time::sleep;
use seedstorm::prelude::*;
use std::io;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};

const SEEDS: u64 = 100;
const MS: Duration = Duration::from_millis(1);

/// Sweeps a scenario with its mistake and without. The failures must be the scenario's own `complaint`.
fn is_caught<F>(scenario: fn(Stage, bool) -> F, complaint: &str)
where
    F: Future<Output = Result<(), &'static str>> + 'static,
{
    let buggy = sweep(0..SEEDS, move |stage| scenario(stage, true));
    assert!(buggy.failures().count() > 0 && buggy.to_string().contains(complaint), "{buggy}");
    let mended = sweep(0..SEEDS, move |stage| scenario(stage, false));
    assert!(mended.held(), "{mended}");
}

/// Counts the commands of a connection, one to a line, and answers with their number.
async fn count_commands(stream: TcpStream, takes_a_read_for_one: bool) -> io::Result<()> {
    let (mut stream, mut count) = (BufReader::new(stream), 0);
    loop {
        let len = match takes_a_read_for_one {
            true => stream.read(&mut [0; 16_384]).await?,
            false => stream.read_until(b'\n', &mut Vec::new()).await?,
        };
        if len == 0 {
            return stream.write_u32(count).await;
        }
        count += 1;
    }
}

/// Sends five commands of `len` bytes, `pause` apart.
async fn counting(stage: Stage, is_buggy: bool, len: usize, pause: Duration) -> Result<(), &'static str> {
    stage.machine("server", move || async move {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        count_commands(listener.accept().await?.0, is_buggy).await
    });
    sleep(100 * MS).await;
    let counted = stage.client(async move {
        let mut stream = TcpStream::connect("server:80").await?;
        for _ in 0..5 {
            stream.write_all(format!("{}\n", "x".repeat(len)).as_bytes()).await?;
            sleep(pause).await;
        }
        stream.shutdown().await?;
        stream.read_u32().await
    });
    if counted.await.unwrap().unwrap() == 5 { Ok(()) } else { Err("the count is wrong") }
}

#[test]
fn one_read_taken_for_one_message_when_writes_are_joined() {
    // One byte each, which nothing can split.
    is_caught(|stage, is_buggy| counting(stage, is_buggy, 0, MS / 10), "the count is wrong");
}

#[test]
fn one_read_taken_for_one_message_when_a_write_is_split() {
    is_caught(|stage, is_buggy| counting(stage, is_buggy, 4000, 200 * MS), "the count is wrong");
}

/// The server sends its length and then a list, item by item, and is killed at some moment.
async fn downloading(stage: Stage, trusts_the_end: bool) -> Result<(), &'static str> {
    const ITEMS: u8 = 20;
    stage.machine("server", async || {
        let listener = TcpListener::bind("0.0.0.0:80").await?;
        let (mut stream, _) = listener.accept().await?;
        stream.write_u8(ITEMS).await?;
        for item in 0..ITEMS {
            sleep(10 * MS).await;
            stream.write_u8(item).await?;
        }
        drop(stream);
        std::future::pending::<io::Result<()>>().await
    });
    sleep(100 * MS).await;
    let download = stage.client(async move {
        let (mut stream, mut list) = (TcpStream::connect("server:80").await?, Vec::new());
        let announced = stream.read_u8().await?;
        stream.read_to_end(&mut list).await?;
        let is_complete = trusts_the_end || list.len() == usize::from(announced);
        if is_complete { Ok(list) } else { Err(io::Error::from(io::ErrorKind::UnexpectedEof)) }
    });
    sleep(stage.rng(0).duration(Duration::ZERO, 400 * MS)).await;
    stage.crash("server");
    match download.await.unwrap() {
        Ok(list) if list.len() < usize::from(ITEMS) => Err("part of the list was taken for all of it"),
        _ => Ok(()),
    }
}

#[test]
fn the_end_of_the_stream_after_a_crash_taken_for_a_complete_answer() {
    is_caught(downloading, "part of the list was taken for all of it");
}

async fn reaching(stage: Stage, binds_loopback: bool) -> Result<(), &'static str> {
    stage.machine("server", move || async move {
        let _listener = TcpListener::bind(if binds_loopback { "127.0.0.1:80" } else { "0.0.0.0:80" }).await?;
        std::future::pending::<io::Result<()>>().await
    });
    sleep(100 * MS).await;
    stage
        .client(TcpStream::connect("server:80"))
        .await
        .unwrap()
        .map(drop)
        .or(Err("the server is out of reach"))
}

#[test]
fn a_listener_bound_to_loopback() {
    is_caught(reaching, "the server is out of reach");
}
