//! Who sends or reads slowly, or not at all.

use super::wire::{Heard, connect, head, rest};
use super::{Options, Seen};
use rt::net::TcpStream;
use rt::time::{self, Instant};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const SILENT: usize = 50;
const DRIP: Duration = Duration::from_millis(50);

pub(super) async fn silence(options: Arc<Options>) -> Seen {
    let (begin, mut silent) = (Instant::now(), Vec::new());
    for _ in 0..SILENT {
        // Where one is not taken, all others would wait as long.
        let Ok(stream) = connect(&options).await else { break };
        silent.push(stream);
    }
    let mut ended = 0;
    for stream in &mut silent {
        ended += usize::from(rest(stream, &options).await.ended);
        if begin.elapsed() > options.patience {
            break;
        }
    }
    let seen = format!("{ended} of {SILENT} ended after {:.1} s", begin.elapsed().as_secs_f64());
    (seen, ended == SILENT)
}

/// Sends `first`, and then `more` again and again until the service has had enough.
pub(super) async fn drip(options: &Options, first: &[u8], more: &[u8]) -> Heard {
    let Ok(mut stream) = connect(options).await else { return Heard::default() };
    let mut heard = Heard::default();
    let (begin, mut piece) = (Instant::now(), [0; 4096]);
    let mut next = first;
    while !heard.ended && begin.elapsed() < options.patience {
        let sent = stream.write_all(next).await;
        next = more;
        match time::timeout(DRIP, stream.read(&mut piece)).await {
            Ok(Ok(count @ 1..)) => heard.bytes.extend_from_slice(&piece[..count]),
            Ok(_) => heard.ended = true,
            Err(time::Elapsed) => heard.ended = sent.is_err(),
        }
    }
    heard.after = begin.elapsed();
    heard
}

pub(super) async fn endless_head(options: Arc<Options>) -> Seen {
    let heard = drip(&options, head(&options, "GET", &options.path).as_bytes(), b"X-Slow: 1\r\n").await;
    (heard.shown(), heard.is_refusal())
}

pub(super) async fn body(options: Arc<Options>) -> Seen {
    let heard = stopped(&options, "/metrics").await;
    (heard.shown(), heard.is_refusal())
}

pub(super) async fn late_body(options: Arc<Options>) -> Seen {
    let heard = stopped(&options, "/no/such/path").await;
    let says =
        String::from_utf8_lossy(&heard.bytes).to_ascii_lowercase().contains("\r\nconnection: close\r\n");
    let seen = format!("{}; the answer {} so", heard.shown(), if says { "says" } else { "does not say" });
    (seen, heard.is_refusal() && says)
}

/// A request whose body has begun and does not go on.
async fn stopped(options: &Options, path: &str) -> Heard {
    let Ok(mut stream) = connect(options).await else { return Heard::default() };
    let head = head(options, "POST", path);
    let request = format!("{head}Content-Type: application/json\r\nContent-Length: 40\r\n\r\n{{");
    // Whatever became of it shows in what comes back.
    let _ = stream.write_all(request.as_bytes()).await;
    rest(&mut stream, options).await
}

pub(super) async fn reader(options: Arc<Options>) -> Seen {
    let Ok(mut stream) = connect(&options).await else { return ("no connection".into(), false) };
    let begin = Instant::now();
    let request = format!("{}\r\n", head(&options, "GET", "/openapi.json")).repeat(100);
    let ended = time::timeout(options.patience, until_refused(&mut stream, request.as_bytes())).await.is_ok();
    let seen = format!(
        "{} after {:.1} s",
        if ended { "ended" } else { "still served" },
        begin.elapsed().as_secs_f64()
    );
    (seen, ended)
}

/// Sends requests until the connection takes no more, because the service has ended it.
async fn until_refused(stream: &mut TcpStream, requests: &[u8]) {
    while stream.write_all(requests).await.is_ok() {}
}
