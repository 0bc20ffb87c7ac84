//! The server that generators are measured against: it answers every request with the same few bytes, and counts.
//!
//! It runs in a process of its own, so that it can be stopped, and takes no processor time in the generator's name.

use crate::faults::Process;
use crate::os::Signal;
use anyhow::{Context, bail};
use parking_lot::Mutex;
use seedstorm_console::println;
use seedstorm_load::connection::{Answer, Connections, Target};
use seedstorm_load::os;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::sync::mpsc::{Sender, channel};
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

/// The hidden subcommand that makes a process this server.
const AS_ECHO: &str = "echo";

const ANSWER: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok";
/// Asks what was seen, and is not counted itself.
const ASK: &str = "GET /seen HTTP/1.1\r\nhost: echo\r\n\r\n";

/// Is answered and not counted: a later step of a flow.
pub(super) const UNCOUNTED: &str = "/uncounted";

/// Longest wait for the server to start, and for an answer.
const PATIENCE: Duration = Duration::from_secs(10);
/// How long it is stopped.
const FROZEN: Duration = Duration::from_secs(1);

/// Requests since somebody last asked.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Seen {
    pub(super) requests: u64,
    /// From the first to the last.
    pub(super) seconds: f64,
}

/// The same while it is counted.
#[derive(Default)]
struct Count {
    requests: u64,
    first_and_last: Option<(Instant, Instant)>,
}

impl Count {
    fn add(&mut self, now: Instant) {
        self.requests += 1;
        let first = self.first_and_last.map_or(now, |(first, _)| first);
        self.first_and_last = Some((first, now));
    }

    fn seen(&self) -> Seen {
        let seconds = self.first_and_last.map(|(first, last)| (last - first).as_secs_f64());
        Seen { requests: self.requests, seconds: seconds.unwrap_or_default() }
    }
}

/// Serves until the process is killed, and says on standard output where.
///
/// # Errors
/// As the operating system says.
pub(crate) fn serve() -> io::Result<()> {
    let _limit = os::raise_open_files();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(os::worker_threads())
        .enable_all()
        .build()?;
    runtime.block_on(accept())
}

async fn accept() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    println!("{}", listener.local_addr()?);
    let count = Arc::<Mutex<Count>>::default();
    loop {
        let (stream, _) = listener.accept().await?;
        let count = count.clone();
        // An error is the client's end.
        tokio::spawn(async move { answer(stream, &count).await });
    }
}

/// Answers requests without a body, one after the other.
async fn answer(mut stream: TcpStream, count: &Mutex<Count>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut request = Vec::with_capacity(1 << 10);
    while stream.read_buf(&mut request).await? > 0 {
        if !request.ends_with(b"\r\n\r\n") {
            continue;
        }
        if request == ASK.as_bytes() {
            let Seen { requests, seconds } = std::mem::take(&mut *count.lock()).seen();
            let body = format!("{requests} {seconds}");
            let answer = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
            stream.write_all(answer.as_bytes()).await?;
        } else {
            if !request[b"GET ".len()..].starts_with(UNCOUNTED.as_bytes()) {
                count.lock().add(Instant::now());
            }
            stream.write_all(ANSWER).await?;
        }
        request.clear();
    }
    Ok(())
}

/// The server, from outside. It ends with this.
pub(super) struct Echo {
    process: Mutex<Process>,
    address: SocketAddr,
    /// To ask it.
    runtime: Runtime,
}

impl Echo {
    /// Starts this program once more, as the server. Its log goes into `folder`.
    pub(super) fn start(folder: &Path) -> anyhow::Result<Self> {
        let mut command = Command::new(std::env::current_exe()?);
        command.arg(AS_ECHO);
        let mut process = Process::new(command, &folder.join("echo.log"))?;
        process.start().context("cannot start the echo server")?;
        let give_up = Instant::now() + PATIENCE;
        let address = loop {
            let words = process.last_words();
            if let Ok(address) = words.parse::<SocketAddr>() {
                break address;
            }
            if process.has_ended() || Instant::now() >= give_up {
                bail!("the echo server did not start: {words}");
            }
            std::thread::sleep(Duration::from_millis(10));
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        Ok(Self { process: Mutex::new(process), address, runtime })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}/", self.address)
    }

    /// What came since this was last asked.
    pub(super) fn seen(&self) -> anyhow::Result<Seen> {
        let (host, port) = (self.address.ip().to_string(), self.address.port());
        let target = Target { host, port, ..Target::default() };
        let answer = self.runtime.block_on(async {
            Connections::new(PATIENCE).ask(&target, ASK.as_bytes(), Instant::now()).await
        });
        let Answer { body, .. } =
            answer.map_err(|failure| anyhow::anyhow!("the echo server does not answer: {failure}"))?;
        let body = String::from_utf8_lossy(&body);
        let (requests, seconds) = body.split_once(' ').context("unexpected response from the echo server")?;
        Ok(Seen { requests: requests.parse()?, seconds: seconds.parse()? })
    }

    /// Does `work`, and stops the server for a second, so long `after` the work has said that it begins. With the
    /// result, for how many seconds the server stood still.
    pub(super) fn freeze_during<T>(
        &self,
        after: Duration,
        work: impl FnOnce(Sender<()>) -> anyhow::Result<T>,
    ) -> anyhow::Result<(T, f64)> {
        let (begins, begun) = channel();
        std::thread::scope(|scope| {
            let frozen = scope.spawn(move || {
                begun.recv().context("the work did not begin")?;
                std::thread::sleep(after);
                self.freeze().context("cannot stop the echo server")
            });
            let result = work(begins);
            let frozen =
                frozen.join().map_err(|_| anyhow::anyhow!("the thread that stops the server panicked"));
            // The work's own error says more.
            Ok((result?, frozen??))
        })
    }

    fn freeze(&self) -> io::Result<f64> {
        let mut process = self.process.lock();
        process.signal(Signal::Stop)?;
        let since = Instant::now();
        std::thread::sleep(FROZEN);
        process.signal(Signal::Continue)?;
        Ok(since.elapsed().as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn it_answers_and_counts_what_is_not_about_itself() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let port = listener.local_addr().expect("the socket is bound").port();
        tokio::spawn(async move {
            let (stream, _) = listener.accept().await.expect("one client");
            answer(stream, &Mutex::default()).await
        });
        let target = Target { host: "127.0.0.1".to_owned(), port, ..Target::default() };
        let mut connections = Connections::new(PATIENCE);
        let mut bodies = Vec::new();
        for request in ["GET / HTTP/1.1\r\n\r\n", "GET /a HTTP/1.1\r\nb: c\r\n\r\n", ASK, ASK] {
            let answer = connections.ask(&target, request.as_bytes(), Instant::now()).await;
            let answer = answer.expect("an answer on the same connection");
            bodies.push(String::from_utf8_lossy(&answer.body).into_owned());
        }
        assert_eq!((bodies[0].as_str(), bodies[1].as_str(), bodies[3].as_str()), ("ok", "ok", "0 0"));
        assert!(bodies[2].starts_with("2 0."), "{bodies:?}");
    }
}
