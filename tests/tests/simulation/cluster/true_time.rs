//! What one machine's wall clock that is wrong by a month may do to a cluster of three: nothing.

use crate::stage::{MS, SECOND, on, run, simulate_seeds};
use crate::trio::{TOKEN, Trio, trio};
use bytes::Bytes;
use rt::sim::clock::ClockFault;
use rt::sim::{Options, World};
use rt::time::sleep;
use serde_json::{Value, json};
use std::sync::atomic::Ordering;

const MONTH_MS: i64 = 31 * 86_400_000;
/// By how much a stamp may be off.
const BOUND_MS: u64 = 5_000;
/// More than a block holds.
const BATCH: usize = 9_000;

/// Asks any of the nodes until one answers.
async fn ask(trio: &Trio, world: &World, method: &'static str, path: String, body: Bytes) -> Value {
    let key = format!("key-{}", rt::random::u64());
    on(world, trio.client, async move {
        let http = rt::http::Client::new(rt::http::ClientOptions::default());
        for turn in 0.. {
            let request = http::Request::builder().method(method).uri(&path);
            let request = request.header("content-type", "application/json");
            let request = request.header("authorization", format!("Bearer {TOKEN}"));
            let request = request.header("idempotency-key", key.as_str());
            let request = request.body(body.clone()).unwrap();
            let answer = http.send(&format!("10.0.0.{}:8080", 1 + turn % 3), request, 5 * SECOND).await;
            match answer {
                Ok(answer) if answer.status().is_success() => {
                    return serde_json::from_slice(answer.body()).unwrap();
                }
                Ok(answer) if answer.status().as_u16() < 500 => {
                    panic!("{}", String::from_utf8_lossy(answer.body()))
                }
                _ if turn > 40 => panic!("{path} has no answer"),
                _ => sleep(SECOND / 4).await,
            }
        }
        unreachable!("it asks until it is answered")
    })
    .await
}

/// Stores points of `count` series, so that every partition gets some.
async fn store(trio: &Trio, world: &World, count: usize, value: u64) {
    let metric = |n: usize| json!({"name": format!("m{}", n % 16), "value": value});
    let metrics: Vec<Value> = (0..count).map(metric).collect();
    let body = Bytes::from(serde_json::to_vec(&json!({ "metrics": metrics })).unwrap());
    let answer = ask(trio, world, "POST", "/metrics".into(), body).await;
    assert_eq!(answer["accepted"], json!(count), "{answer}");
}

/// Times of the points with that value.
async fn times(trio: &Trio, world: &World, value: u64) -> Vec<u64> {
    let mut found = Vec::new();
    for series in 0..16 {
        let mut after = 0;
        loop {
            let path = format!("/query?name=m{series}&limit=5000&after={after}");
            let page = ask(trio, world, "GET", path, Bytes::new()).await;
            for series in page["series"].as_array().unwrap() {
                let points = series["points"].as_array().unwrap().iter();
                let own = points.filter(|point| point[1].as_f64() == Some(value as f64));
                found.extend(own.map(|point| point[0].as_u64().unwrap()));
            }
            match page["next_after"].as_u64() {
                Some(next) => after = next,
                None => break,
            }
        }
    }
    found
}

fn check_stamps(times: &[u64], count: usize, (from, to): (u64, u64), what: &str) {
    assert_eq!(times.len(), count, "{what}: points are lost");
    let off = times.iter().find(|at| !(from - BOUND_MS..=to + BOUND_MS).contains(*at));
    assert_eq!(off, None, "{what}: a stamp is not within {from}..={to}");
}

#[test]
#[cfg(feature = "second-tier")]
fn one_clock_a_month_ahead_loses_no_point_and_changes_no_stamp() {
    simulate_seeds(2, |world| async move {
        let trio = trio(&world, |options| options.partitions = 1).await;
        let mut stored = Vec::new();
        for value in 0..6 {
            let from = rt::time::wall_ms();
            // Each of them once: one of them leads.
            let wrong = trio.nodes[value as usize / 2];
            let fault =
                (value % 2 == 1).then(|| world.disturb_clock(wrong, ClockFault::Offset { ms: MONTH_MS }));
            sleep(SECOND).await;
            store(&trio, &world, BATCH, value).await;
            stored.push((value, from, rt::time::wall_ms()));
            if let Some(fault) = fault {
                // Retention runs once a minute.
                sleep(65 * SECOND).await;
                world.mend(fault);
            }
        }
        for (value, from, to) in stored {
            check_stamps(&times(&trio, &world, value).await, BATCH, (from, to), &format!("batch {value}"));
        }
    });
}

/// What a node says of its own clock.
async fn offset_ms(trio: &Trio, world: &World, node: usize) -> Option<i64> {
    on(world, trio.client, async move {
        let http = rt::http::Client::new(rt::http::ClientOptions::default());
        let request = http::Request::get("/replicas").header("authorization", format!("Bearer {TOKEN}"));
        let request = request.body(Bytes::new()).unwrap();
        let answer = http.send(&format!("10.0.0.{}:8080", node + 1), request, 5 * SECOND).await.unwrap();
        serde_json::from_slice::<Value>(answer.body()).unwrap()["clock_offset_ms"].as_i64()
    })
    .await
}

/// Stores a small batch now, and checks its stamps.
async fn store_and_check(trio: &Trio, world: &World, value: u64, what: &str) {
    let from = rt::time::wall_ms();
    store(trio, world, 50, value).await;
    let written = (from, rt::time::wall_ms());
    check_stamps(&times(trio, world, value).await, 50, written, what);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_clock_that_is_wrong_when_its_node_or_all_nodes_start_changes_no_stamp() {
    for (seed, ms) in [MONTH_MS, -MONTH_MS, MONTH_MS, -MONTH_MS, 20_000, -20_000].into_iter().enumerate() {
        let wrong = seed % 3;
        run(seed as u64, Options::default(), move |world| async move {
            let early = world.clone();
            // Before any node has asked any clock anything.
            rt::task::spawn(async move {
                sleep(MS).await;
                let machine = early.machine_named(&format!("node-{}", wrong + 1)).unwrap();
                early.disturb_clock(machine, ClockFault::Offset { ms });
            });
            let trio = trio(&world, |_| {}).await;
            store_and_check(&trio, &world, 1, "a new cluster").await;
            let offset = offset_ms(&trio, &world, wrong).await.expect("it knows the time");
            assert!((offset - ms).abs() < 2_000, "{offset} of {ms}");
            for (value, down) in [(2, 0..3), (3, wrong..wrong + 1), (4, 0..3)] {
                down.clone().for_each(|node| assert!(world.crash(trio.nodes[node])));
                sleep(7 * SECOND).await;
                down.for_each(|node| world.start(trio.nodes[node]));
                store_and_check(&trio, &world, value, &format!("after restart {value}")).await;
            }
            // Two of three: nobody can tell which of them is right, and time goes on.
            let other = (wrong + 1) % 3;
            assert!(world.crash(trio.nodes[other]));
            sleep(20 * SECOND).await;
            store_and_check(&trio, &world, 5, "with one node down").await;
        });
    }
}

#[test]
fn what_a_wrong_clock_left_in_a_log_of_format_4_heals_and_loses_nothing() {
    simulate_seeds(2, |world| async move {
        let trio = trio(&world, |options| (options.partitions, options.tuning.format) = (1, 4)).await;
        store(&trio, &world, BATCH, 1).await;
        let leader = usize::try_from(trio.elections.leader()).unwrap() - 1;
        let wrong = world.disturb_clock(trio.nodes[leader], ClockFault::Offset { ms: MONTH_MS });
        store(&trio, &world, 40, 2).await;
        let month = u64::try_from(MONTH_MS).unwrap();
        let stamped = times(&trio, &world, 2).await;
        assert!(stamped.iter().all(|at| *at > rt::time::wall_ms() + month / 2), "so it was before");
        sleep(70 * SECOND).await;
        trio.speaks.store(replica::format::FORMAT, Ordering::Relaxed);
        for node in &trio.nodes {
            assert!(world.crash(*node));
            sleep(SECOND).await;
            world.start(*node);
            sleep(8 * SECOND).await;
        }
        // The clock is still wrong.
        store_and_check(&trio, &world, 3, "after the upgrade").await;
        world.mend(wrong);
        sleep(130 * SECOND).await;
        store_and_check(&trio, &world, 4, "later").await;
        for (value, count) in [(1, BATCH), (2, 40), (3, 50)] {
            assert_eq!(times(&trio, &world, value).await.len(), count, "batch {value} lost points");
        }
    });
}
