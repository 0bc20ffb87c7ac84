//! A well-behaved client, and how it is served meanwhile.

use super::Options;
use bytes::Bytes;
use http::{Request, header};
use rt::http::{Client, ClientOptions};
use rt::time::{self, Instant};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(10);
const PATIENCE: Duration = Duration::from_secs(10);
/// Requests below which a percentile says nothing.
const LEAST: u64 = 20;

/// How the probe was served.
#[derive(Clone, Copy, Debug, Default)]
pub struct Probe {
    /// Requests that it sent.
    pub asked: u64,
    /// Those without an answer, or without success.
    pub unserved: u64,
    /// 99 of 100 answers came within this time.
    pub p99: Duration,
}

/// Asks once, over a connection of its own: newcomers are who can be kept out. Gives the time that it took.
pub(super) async fn ask(options: &Options) -> Option<Duration> {
    let begin = Instant::now();
    let mut request = Request::get(&options.path);
    if !options.token.is_empty() {
        request = request.header(header::AUTHORIZATION, format!("Bearer {}", options.token).into_bytes());
    }
    let client = Client::new(ClientOptions::default());
    let answer = client.send(&options.target, request.body(Bytes::new()).ok()?, PATIENCE).await;
    answer.is_ok_and(|answer| answer.status().is_success()).then(|| begin.elapsed())
}

/// Asks again and again until it is `over`. Percentiles need some answers, unless one is missing anyway.
pub(super) async fn go_on(options: Arc<Options>, over: Arc<AtomicBool>) -> Probe {
    let (mut times, mut asked) = (Vec::new(), 0);
    while !over.load(Ordering::Relaxed) || asked < LEAST && times.len() as u64 == asked {
        asked += 1;
        times.extend(ask(&options).await);
        time::sleep(PAUSE).await;
    }
    times.sort_unstable();
    let p99 = times.get(times.len() * 99 / 100).copied().unwrap_or_default();
    Probe { asked, unserved: asked - times.len() as u64, p99 }
}
