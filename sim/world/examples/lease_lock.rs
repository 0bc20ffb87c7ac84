//! A lock with leases, and a store that it guards.
//!
//! Whoever has the lease may change the store: reads a number, adds one, writes it back. A process that is stopped for
//! longer than its lease lasts does not know that, and writes when somebody else has the lease. So each lease has a
//! higher *fencing token*, and the store refuses whoever comes with an older one than it has seen. The bug: it does not
//! look.
//!
//!     cargo run --release -p seedstorm --features sim --example lease_lock

use axum::Router;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::routing::{get, post, put};
use rt::http::Client;
use rt::net::TcpListener;
use rt::time::{Instant, sleep};
use seedstorm::{Stage, Verdict};
use std::io;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const LEASE: Duration = Duration::from_secs(1);

/// Whether the store looks at fencing tokens.
#[derive(Clone, Copy, PartialEq)]
enum Fence {
    Checked,
    Ignored,
}

async fn serve(router: Router) -> io::Result<()> {
    let _server = rt::http::serve(TcpListener::bind("0.0.0.0:80").await?, router, Default::default())?;
    std::future::pending().await
}

/// Gives a lease to whoever asks while nobody has one. It ends when it is given back, or by itself.
async fn lock() -> io::Result<()> {
    let leases = Arc::new(Mutex::new((0_u64, None::<Instant>)));
    let kept = leases.clone();
    let take = post(async move || {
        let (token, until) = &mut *leases.lock().unwrap();
        if until.is_some_and(|until| Instant::now() < until) {
            return Err(StatusCode::CONFLICT);
        }
        (*token, *until) = (*token + 1, Some(Instant::now() + LEASE));
        Ok(token.to_string())
    });
    let give_back = post(async move |Path(given): Path<u64>| {
        let (token, until) = &mut *kept.lock().unwrap();
        *until = until.filter(|_| given != *token);
    });
    serve(Router::new().route("/take", take).route("/back/{token}", give_back)).await
}

/// Keeps a number.
async fn store(fence: Fence) -> io::Result<()> {
    let held = Arc::new(Mutex::new((0_u64, 0_u64)));
    let written = held.clone();
    let may = move |seen: &mut u64, token: u64| {
        let older = token < *seen;
        *seen = token.max(*seen);
        if older && fence == Fence::Checked { Err(StatusCode::PRECONDITION_FAILED) } else { Ok(()) }
    };
    let read = get(async move |Path(token): Path<u64>| {
        let (number, seen) = &mut *held.lock().unwrap();
        may(seen, token).map(|()| number.to_string())
    });
    let write = put(async move |Path(token): Path<u64>, body: String| {
        let (number, seen) = &mut *written.lock().unwrap();
        may(seen, token)?;
        *number = body.parse().map_err(|_| StatusCode::BAD_REQUEST)?;
        Ok::<_, StatusCode>(())
    });
    serve(Router::new().route("/{token}", read.merge(write))).await
}

/// An answer, unless it is a refusal or none at all.
async fn ask(method: &str, host: &str, path: String, body: String) -> Option<String> {
    let request = http::Request::builder().method(method).uri(path).body(body.into()).ok()?;
    let answer = Client::new(Default::default()).send(host, request, LEASE / 4).await.ok()?;
    answer.status().is_success().then(|| String::from_utf8_lossy(answer.body()).into_owned())
}

/// What was acknowledged, and what may have been done.
type Tally = Arc<Mutex<(u64, u64)>>;

async fn worker(tally: Tally) -> io::Result<()> {
    loop {
        sleep(Duration::from_millis(20)).await;
        let Some(token) = ask("POST", "lock:80", "/take".into(), String::new()).await else { continue };
        let number = ask("GET", "store:80", format!("/{token}"), String::new()).await;
        if let Some(number) = number.and_then(|number| number.parse::<u64>().ok()) {
            tally.lock().unwrap().1 += 1;
            if ask("PUT", "store:80", format!("/{token}"), (number + 1).to_string()).await.is_some() {
                tally.lock().unwrap().0 += 1;
            }
        }
        ask("POST", "lock:80", format!("/back/{token}"), String::new()).await;
    }
}

/// No acknowledged change is lost, whatever happens to the workers.
async fn scenario(stage: Stage, fence: Fence) -> Verdict {
    let tally = Tally::default();
    stage.machine("lock", lock);
    stage.machine("store", move || store(fence));
    for name in ["ada", "bob", "eve"] {
        let tally = tally.clone();
        stage.machine(name, move || worker(tally.clone()));
    }
    let stage = stage.with_faults("pause, isolate, clog".parse().expect("kinds of faults"));
    stage.inject_faults(Duration::from_secs(20)).await;
    sleep(2 * LEASE).await;
    let read = ask("GET", "store:80", format!("/{}", u64::MAX), String::new());
    let number: u64 = stage.client(read).await.ok().flatten().and_then(|text| text.parse().ok()).unwrap_or(0);
    let (done, tried) = *tally.lock().unwrap();
    let fits = (done..=tried).contains(&number);
    if fits { Ok(()) } else { Err(format!("{done} changes were acknowledged, and the number is {number}")) }
        .into()
}

fn main() -> ExitCode {
    ExitCode::from(u8::from(!only_the_bug_is_caught(200)))
}

/// Runs the sound version, and the one with the bug until a seed finds it.
fn only_the_bug_is_caught(seeds: u64) -> bool {
    let sound = seedstorm::sweep(0..seeds, |stage| scenario(stage, Fence::Checked));
    println!("as it should be: {sound}\n");
    let began = Instant::now();
    let found = seedstorm::hunt(0..2000, |stage| scenario(stage, Fence::Ignored));
    println!(
        "with the bug, after {} seeds and {:.2} s: {found}",
        found.runs.len(),
        began.elapsed().as_secs_f64()
    );
    sound.held() && !found.held()
}

/// `.ci/nightly` runs the program itself, with all of its seeds.
#[test]
#[cfg(feature = "second-tier")]
fn the_bug_is_caught_and_nothing_else() {
    assert!(only_the_bug_is_caught(10));
}
