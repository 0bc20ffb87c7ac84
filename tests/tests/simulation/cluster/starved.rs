//! Queries that look through much, from many clients and without end: they get what there is room for, and
//! nobody else notices.
//!
//! Processors are slow here, so that few points cost as much as many do elsewhere.

use crate::stage::{MS, SECOND, idle, on, run};
use crate::trio::{TOKEN, Trio, trio};
use bytes::Bytes;
use client::{Client, ClientOptions};
use http::HeaderMap;
use rt::http::{Client as Http, ClientOptions as HttpOptions};
use rt::sim::machine::MachineId;
use rt::sim::{Options, World};
use rt::time::{Instant, sleep};
use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Points that every query looks through.
const POINTS: usize = 80_000;
const BATCH: usize = 10_000;
/// With it a query takes about a fifth of a second.
const TIMES_SLOWER: u64 = 50;
/// No sums are kept of such steps: every point is looked at.
const HEAVY: &str = "/query?name=q&agg=p99&by=&step=3599s";

/// A status, the headers and the body, if there was an answer.
type Answer = Option<(u16, HeaderMap, Bytes)>;

async fn ask(http: &Http, node: usize, method: &str, path: &str, body: String) -> Answer {
    let request = http::Request::builder().method(method).uri(path);
    let request = request.header("authorization", format!("Bearer {TOKEN}"));
    let request = request.header("content-type", "application/json").body(body.into()).unwrap();
    let answer = http.send(&format!("10.0.0.{}:8080", node + 1), request, 8 * SECOND).await.ok()?;
    Some((answer.status().as_u16(), answer.headers().clone(), answer.into_body()))
}

/// Stores the points, and makes all processors slow.
async fn filled(world: &World, change: impl Fn(&mut server::NodeOptions)) -> Trio {
    let trio = trio(world, change).await;
    on(world, trio.client, async {
        let http = Http::new(HttpOptions::default());
        for batch in 0..POINTS / BATCH {
            let mut body = String::from("{\"metrics\":[");
            for number in 0..BATCH {
                let comma = if number == 0 { "" } else { "," };
                write!(body, "{comma}{{\"name\":\"q\",\"value\":{}}}", batch * number % 997).unwrap();
            }
            body.push_str("]}");
            let answer = ask(&http, batch % 3, "POST", "/metrics", body).await;
            assert_eq!(answer.map(|answer| answer.0), Some(200), "batch {batch}");
        }
    })
    .await;
    for node in &trio.nodes {
        world.slow_processor(*node, TIMES_SLOWER);
    }
    trio
}

/// Writes for ten seconds; gives how long each took, in rising order, and how many were not done.
async fn write(world: &World, machine: MachineId) -> (Vec<Duration>, usize) {
    on(world, machine, async {
        let writers = (0..5).map(|writer| {
            rt::task::spawn(async move {
                let endpoints = (1..=3).map(|id| format!("10.0.0.{id}:8080")).collect();
                let client =
                    Client::new(ClientOptions { endpoints, token: TOKEN.into(), deadline: 8 * SECOND });
                let (mut took, mut failed, begin) = (Vec::new(), 0, Instant::now());
                while begin.elapsed() < 10 * SECOND {
                    let asked = Instant::now();
                    let name = format!("series-{writer}-{}", took.len() % 7);
                    let key = format!("key-{}", rt::random::u64());
                    match client.record(&name, 1.0, Some(&key)).await {
                        Ok(_) => took.push(asked.elapsed()),
                        Err(_) => failed += 1,
                    }
                    sleep(20 * MS).await;
                }
                (took, failed)
            })
        });
        let (mut all, mut failures) = (Vec::new(), 0);
        for writer in writers.collect::<Vec<_>>() {
            let (took, failed) = writer.await.unwrap();
            all.extend(took);
            failures += failed;
        }
        all.sort();
        (all, failures)
    })
    .await
}

fn p99(took: &[Duration]) -> Duration {
    took[took.len() * 99 / 100]
}

/// Clients on a machine that ask without end, until they are told to stop; how often each answer came, by its
/// status and the code of its problem.
async fn ask_without_end(clients: usize, stop: Arc<AtomicBool>) -> BTreeMap<(u16, String), usize> {
    let asking = (0..clients).map(|client| {
        let stop = stop.clone();
        rt::task::spawn(async move {
            let http = Http::new(HttpOptions::default());
            let mut answers = Vec::new();
            while !stop.load(Ordering::Relaxed) {
                let answer = ask(&http, client % 3, "GET", HEAVY, String::new()).await;
                let Some((status, headers, body)) = answer else { continue };
                let body: serde_json::Value = serde_json::from_slice(&body).unwrap();
                let code = body["code"].as_str().unwrap_or_default().to_owned();
                assert!(status != 503 || headers["retry-after"] == "1", "{body}");
                answers.push((status, code));
            }
            answers
        })
    });
    let mut counts = BTreeMap::new();
    for client in asking.collect::<Vec<_>>() {
        client.await.unwrap().into_iter().for_each(|answer| *counts.entry(answer).or_default() += 1);
    }
    counts
}

fn reached(world: &World, name: &str) -> u64 {
    let sites = world.site_counts();
    sites.iter().find(|count| count.site.name() == name).unwrap_or_else(|| panic!("no site {name:?}")).reached
}

#[test]
#[cfg(feature = "second-tier")]
fn queries_without_end_starve_nobody() {
    run(7, Options::default(), |world| async move {
        let trio = filled(&world, |_| {}).await;
        let (calm, failed) = write(&world, trio.client).await;
        assert_eq!(failed, 0, "writes of a calm day");
        let elections = trio.elections.count();
        let stop = Arc::<AtomicBool>::default();
        let askers = idle(&world, 10);
        let asking = world.spawn_on(askers, ask_without_end(100, stop.clone()));
        let (busy, failed) = write(&world, trio.client).await;
        stop.store(true, Ordering::Relaxed);
        let answers = asking.await.unwrap();
        assert_eq!(trio.elections.count(), elections, "a leader changed while clients asked: {answers:?}");
        assert_eq!(failed, 0, "writes were not done: {answers:?}");
        assert!(busy.len() * 2 >= calm.len(), "{} writes instead of {}", busy.len(), calm.len());
        let (calm, busy) = (p99(&calm), p99(&busy));
        assert!(busy <= 2 * calm, "p99 of writes: {busy:?} while clients ask, {calm:?} before");
        // Some were answered, the others were told that they are too many for these machines.
        let (ok, too_many) = ((200, String::new()), (503, "too-many-queries".to_owned()));
        assert!(answers.get(&ok).is_some_and(|count| *count >= 10), "{answers:?}");
        assert!(answers.contains_key(&too_many), "{answers:?}");
        // Said by a replica of another node, as long as formats before 5 may be spoken.
        let busy = (503, "busy".to_owned());
        assert!(answers.keys().all(|answer| [&ok, &too_many, &busy].contains(&answer)), "{answers:?}");
        // And all places are free again.
        on(&world, trio.client, async {
            sleep(2 * SECOND).await;
            let http = Http::new(HttpOptions::default());
            for number in 0..6 {
                let answer = ask(&http, number % 3, "GET", HEAVY, String::new()).await;
                assert_eq!(answer.map(|answer| answer.0), Some(200));
            }
        })
        .await;
    });
}

#[test]
fn a_query_stops_at_its_deadline() {
    run(8, Options::default(), |world| async move {
        let trio = filled(&world, |options| options.request_deadline = 3 * SECOND).await;
        on(&world, trio.client, async {
            let http = Http::new(HttpOptions::default());
            let answer = ask(&http, 0, "GET", HEAVY, String::new()).await;
            assert_eq!(answer.map(|answer| answer.0), Some(200));
        })
        .await;
        // Twenty times slower than before, a query takes longer than anybody waits for one.
        for node in &trio.nodes {
            world.slow_processor(*node, 20);
        }
        let took = on(&world, trio.client, async {
            let http = Http::new(HttpOptions::default());
            let asked = Instant::now();
            for node in 0..3 {
                let answer = ask(&http, node, "GET", HEAVY, String::new()).await;
                assert_ne!(answer.map(|answer| answer.0), Some(200), "a slow machine is fast");
            }
            asked.elapsed()
        })
        .await;
        assert!(took < 12 * SECOND, "{took:?}");
        assert!(reached(&world, "reads: a query stopped at its deadline") >= 1);
    });
}

#[test]
fn a_query_whose_asker_is_gone_is_given_up() {
    run(9, Options::default(), |world| async move {
        let trio = filled(&world, |options| options.partitions = 1).await;
        // All ask through a node that does not lead, and dies.
        let leader = trio.elections.leader() as usize - 1;
        let asked = (leader + 1) % 3;
        on(&world, trio.client, async move {
            for _ in 0..12 {
                drop(rt::task::spawn(async move {
                    let http = Http::new(HttpOptions::default());
                    ask(&http, asked, "GET", HEAVY, String::new()).await
                }));
            }
        })
        .await;
        sleep(300 * MS).await;
        world.crash(trio.nodes[asked]);
        sleep(SECOND).await;
        let given_up = reached(&world, "reads: a query was dropped because nobody waits for it");
        assert!(given_up >= 1, "what nobody waits for is worked out");
    });
}
