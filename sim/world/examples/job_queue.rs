//! A job queue over gRPC, with tonic at both ends: each job is paid for once.
//!
//! Workers take a job, do it, and report it. An answer may be lost on its way; then a worker reports again, as it must,
//! for the job may not have been booked. The bug: the queue books every report.
//!
//!     cargo run --release -p seedstorm --features sim --example job_queue

use bytes::{Buf, BufMut};
use http::uri::PathAndQuery;
use rt::http::{Connector, Executor, serve_http2};
use rt::net::TcpListener;
use rt::time::{Instant, sleep, timeout};
use seedstorm::{Stage, Verdict};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::future::{Ready, ready};
use std::io;
use std::pin::Pin;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;
use tonic::body::Body;
use tonic::codec::{Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tonic::server::{NamedService, UnaryService};
use tonic::transport::Endpoint;
use tonic::{Request, Response, Status};

/// A message is a job's number: 0 asks for one, and says that there is none. prost would do for more than that.
#[derive(Clone, Copy, Default)]
struct Number;

impl Codec for Number {
    type Encode = u64;
    type Decode = u64;
    type Encoder = Number;
    type Decoder = Number;
    fn encoder(&mut self) -> Number {
        Number
    }
    fn decoder(&mut self) -> Number {
        Number
    }
}

impl Encoder for Number {
    type Item = u64;
    type Error = Status;
    fn encode(&mut self, number: u64, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_u64(number);
        Ok(())
    }
}

impl Decoder for Number {
    type Item = u64;
    type Error = Status;
    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<u64>, Status> {
        buffer.try_get_u64().map(Some).map_err(|_| Status::invalid_argument("a message is a number"))
    }
}

/// What the queue does with a report.
#[derive(Clone, Copy, PartialEq)]
enum Book {
    Once,
    Always,
}

#[derive(Clone)]
struct Queue {
    book: Book,
    waiting: Arc<Mutex<BTreeSet<u64>>>,
    /// How often each job was paid for.
    paid: Arc<Mutex<BTreeMap<u64, u64>>>,
}

impl NamedService for Queue {
    const NAME: &'static str = "jobs.Queue";
}

impl UnaryService<u64> for Queue {
    type Response = u64;
    type Future = Ready<Result<Response<u64>, Status>>;
    fn call(&mut self, request: Request<u64>) -> Self::Future {
        let mut waiting = self.waiting.lock().unwrap();
        let done = request.into_inner();
        if done == 0 {
            return ready(Ok(Response::new(waiting.first().copied().unwrap_or(0))));
        }
        if waiting.remove(&done) || self.book == Book::Always {
            *self.paid.lock().unwrap().entry(done).or_default() += 1;
        }
        ready(Ok(Response::new(done)))
    }
}

/// What `tonic-build` would write.
impl tower::Service<http::Request<Body>> for Queue {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;
    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }
    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let queue = self.clone();
        Box::pin(async move { Ok(tonic::server::Grpc::new(Number).unary(queue, request).await) })
    }
}

async fn serve(queue: Queue) -> io::Result<()> {
    let router = tonic::service::Routes::new(queue).prepare().into_axum_router();
    let _server = serve_http2(TcpListener::bind("0.0.0.0:50051").await?, router)?;
    std::future::pending().await
}

/// Asks until there is an answer.
async fn ask(number: u64) -> u64 {
    loop {
        let endpoint = Endpoint::from_static("http://queue:50051").executor(Executor);
        let mut client = tonic::client::Grpc::new(endpoint.connect_with_connector_lazy(Connector));
        let path = PathAndQuery::from_static("/jobs.Queue/Next");
        let answer = async {
            client.ready().await.ok()?;
            client.unary(Request::new(number), path, Number).await.ok()
        };
        if let Ok(Some(answer)) = timeout(Duration::from_millis(300), answer).await {
            return answer.into_inner();
        }
        sleep(Duration::from_millis(50)).await;
    }
}

async fn worker() -> io::Result<()> {
    loop {
        let job = ask(0).await;
        // That is the work.
        sleep(Duration::from_millis(20 + job % 30)).await;
        if job != 0 {
            ask(job).await;
        }
    }
}

async fn scenario(stage: Stage, book: Book) -> Verdict {
    let queue = Queue { book, waiting: Arc::new(Mutex::new((1..=100).collect())), paid: Arc::default() };
    let paid = queue.paid.clone();
    stage.machine("queue", move || serve(queue.clone()));
    stage.machine("worker", worker);
    let stage = stage.with_faults("reset_connections, cut_one_way, clog, lossy_link".parse().expect("kinds"));
    stage.inject_faults(Duration::from_secs(10)).await;
    sleep(Duration::from_secs(10)).await;
    let paid = paid.lock().unwrap();
    let twice: Vec<String> =
        paid.iter().filter(|(_, times)| **times != 1).map(|(job, _)| job.to_string()).collect();
    match (twice.is_empty(), paid.len()) {
        (true, 100) => Ok(()),
        (true, done) => Err(format!("{done} of 100 jobs were done")),
        _ => Err(format!("paid for more than once: {}", twice.join(", "))),
    }
    .into()
}

fn main() -> ExitCode {
    ExitCode::from(u8::from(!only_the_bug_is_caught(200)))
}

/// Runs the sound version, and the one with the bug until a seed finds it.
fn only_the_bug_is_caught(seeds: u64) -> bool {
    let sound = seedstorm::sweep(0..seeds, |stage| scenario(stage, Book::Once));
    println!("as it should be: {sound}\n");
    let began = Instant::now();
    let found = seedstorm::hunt(0..2000, |stage| scenario(stage, Book::Always));
    println!(
        "with the bug, after {} seeds and {:.2} s: {found}",
        found.runs.len(),
        began.elapsed().as_secs_f64()
    );
    sound.held() && !found.held()
}

/// `.ci/nightly` runs the program itself, with all of its seeds.
#[test]
fn the_bug_is_caught_and_nothing_else() {
    assert!(only_the_bug_is_caught(10));
}
