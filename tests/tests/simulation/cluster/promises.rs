//! Promises of the manual that no checker holds: each needs a course of its own. See nodes/docs/promises.md.

use crate::stage::{MS, SECOND, on, simulate};
use crate::trio::{TOKEN, Trio, trio};
use bytes::Bytes;
use http::{Request, Response, StatusCode};
use rt::sim::World;
use rt::time::{Instant, sleep};
use serde_json::{Value, json};

/// What that node answers: to a POST with a body, else to a GET.
async fn ask(world: &World, trio: &Trio, node: u64, path: &str, body: Option<Value>) -> Response<String> {
    let request = if body.is_some() { Request::post(path) } else { Request::get(path) };
    let key = body.as_ref().and_then(|body| body["metric_name"].as_str()).filter(|name| *name == "keyed");
    let request = key.into_iter().fold(request, |request, key| request.header("idempotency-key", key));
    let body = body.map_or_else(Bytes::new, |body| body.to_string().into());
    let request = request.header("authorization", format!("Bearer {TOKEN}")).body(body).unwrap();
    let sent = on(world, trio.client, async move {
        let http = rt::http::Client::new(rt::http::ClientOptions::default());
        http.send(&format!("10.0.0.{node}:8080"), request, 10 * SECOND).await.unwrap()
    });
    sent.await.map(|body| String::from_utf8_lossy(&body).into_owned())
}

/// The metric `keyed` is written under an idempotency key, always the same.
async fn record(world: &World, trio: &Trio, node: u64, name: &str, value: f64) -> StatusCode {
    ask(world, trio, node, "/metrics", Some(json!({ "metric_name": name, "value": value }))).await.status()
}

async fn count(world: &World, trio: &Trio, name: &str) -> Value {
    let answer = ask(world, trio, 1, &format!("/metrics/{name}/aggregate"), None).await;
    serde_json::from_str::<Value>(answer.body()).unwrap()["count"].clone()
}

#[test]
#[cfg(feature = "second-tier")]
fn keys_age_only_while_their_partition_has_a_leader() {
    simulate(|world| async move {
        let trio = trio(&world, |options| options.tuning.key_memory.ms = 20_000).await;
        assert!(record(&world, &trio, 1, "keyed", 1.0).await.is_success());
        for node in &trio.nodes[1..] {
            world.crash(*node);
        }
        sleep(60 * SECOND).await;
        trio.nodes[1..].iter().for_each(|node| world.start(*node));
        sleep(5 * SECOND).await;
        trio.write(&world, 2 * SECOND).await;
        assert!(record(&world, &trio, 1, "keyed", 1.0).await.is_success());
        assert_eq!(count(&world, &trio, "keyed").await, 1);

        trio.write(&world, 30 * SECOND).await;
        assert!(record(&world, &trio, 1, "keyed", 1.0).await.is_success());
        assert_eq!(count(&world, &trio, "keyed").await, 2, "with a leader, the key's time runs out");
    });
}

#[test]
fn a_killed_leader_is_replaced_at_once_and_leads_again_when_it_is_back() {
    simulate(|world| async move {
        let trio = trio(&world, |_| {}).await;
        let leader = trio.elections.leader();
        let (machine, begin) = (trio.nodes[usize::try_from(leader).unwrap() - 1], Instant::now());
        world.crash(machine);
        while trio.elections.leader() == leader {
            assert!(begin.elapsed() < 300 * MS, "the others wait for a timeout, though the process is gone");
            sleep(10 * MS).await;
        }
        sleep(3 * SECOND).await;
        world.start(machine);
        sleep(10 * SECOND).await;
        assert_eq!(trio.elections.leader(), leader);
    });
}

#[test]
fn a_node_that_is_alone_lists_the_members_and_acknowledges_no_write() {
    simulate(|world| async move {
        let trio = trio(&world, |_| {}).await;
        for node in &trio.nodes {
            world.crash(*node);
        }
        world.start(trio.nodes[0]);
        sleep(3 * SECOND).await;

        let members = ask(&world, &trio, 1, "/discovery?health=all", None).await.into_body();
        assert!((1..=3).all(|node| members.contains(&format!("10.0.0.{node}:8080"))), "{members}");
        assert!(matches!(record(&world, &trio, 1, "alone", 1.0).await.as_u16(), 503 | 504));
    });
}

#[test]
fn nobody_replaces_a_member_that_still_answers() {
    simulate(|world| async move {
        let trio = trio(&world, |_| {}).await;
        let rival = json!({ "name": "rival", "peer": "10.0.0.7:9090", "api": "10.0.0.7:8080", "replaces": 2, "token": 7 });
        let answer = ask(&world, &trio, 1, "/cluster/members", Some(rival)).await;
        assert!(answer.status() == 409 && answer.body().contains("holder-lives"), "{answer:?}");
    });
}

#[test]
#[cfg(feature = "second-tier")]
fn quantiles_over_many_decades_are_marked_as_upper_bounds() {
    simulate(|world| async move {
        let trio = trio(&world, |_| {}).await;
        // Each value has a bucket of its own. The median of the wide series is among those beyond the 1,024 buckets.
        for (name, values, mark) in [("narrow", 20, None), ("wide", 2100, Some("upper-bounds"))] {
            for power in 0..values {
                assert!(record(&world, &trio, 1, name, 1.1_f64.powi(power)).await.is_success());
            }
            let answer = ask(&world, &trio, 2, &format!("/metrics/{name}/aggregate"), None).await;
            assert_eq!(answer.headers().get("x-quantiles").map(|value| value.to_str().unwrap()), mark);
        }
    });
}
