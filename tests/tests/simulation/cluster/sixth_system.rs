//! A sixth system: an app that this repository does not have, served and replicated like the others. All that it needs
//! is here, and one line in a catalogue.

use crate::stage::{SECOND, on, simulate_seeds};
use crate::trio::{TOKEN, trio};
use axum::extract::{Path, State};
use axum::routing::post;
use axum::{Json, Router};
use http::Request;
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::{App, Catalogue, Home};
use replica::StateMachine;
use replica::frame::Consistency;
use replica::machine::{Prepared, Row, RowChange};
use rt::http::{Client, ClientOptions};
use rt::time::sleep;
use std::collections::BTreeMap;

/// Counts votes for names.
#[derive(Default)]
struct Votes {
    counts: BTreeMap<String, u64>,
    changed: BTreeMap<String, u64>,
}

fn encode(number: u64) -> Vec<u8> {
    postcard::to_stdvec(&number).unwrap()
}

impl StateMachine for Votes {
    fn apply(&mut self, command: &[u8], _at_ms: u64) -> Vec<u8> {
        let Ok(name) = postcard::from_bytes::<String>(command) else { return encode(0) };
        let count = self.counts.entry(name.clone()).or_default();
        *count += 1;
        self.changed.insert(name, *count);
        encode(*count)
    }

    fn prepare(&self, query: &[u8]) -> Prepared {
        let name: String = postcard::from_bytes(query).unwrap_or_default();
        Prepared::Answer(encode(self.counts.get(&name).copied().unwrap_or(0)))
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        let changed = std::mem::take(&mut self.changed).into_iter();
        changed.map(|(name, count)| (name.into_bytes(), Some(encode(count)))).collect()
    }

    fn restore(&mut self, rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        for (name, count) in rows {
            let name = String::from_utf8(name).map_err(|error| error.to_string())?;
            let count = postcard::from_bytes(&count).map_err(|error| error.to_string())?;
            self.counts.insert(name, count);
        }
        Ok(())
    }

    fn hash(&self) -> u64 {
        self.counts.iter().fold(0, |hash, (name, count)| hash ^ count.rotate_left(name.len() as u32))
    }
}

async fn vote(State(cluster): State<Cluster>, Path(name): Path<String>) -> Result<Json<u64>, ApiError> {
    let group = cluster.group_of(&name)?;
    cluster.command(&VOTES, group, None, &name).await.map(Json)
}

async fn count(State(cluster): State<Cluster>, Path(name): Path<String>) -> Result<Json<u64>, ApiError> {
    let group = cluster.group_of(&name)?;
    let (count, _) = cluster.query(&VOTES, group, &name, Consistency::Linearizable).await?;
    Ok(Json(count))
}

static VOTES: App = App {
    name: "votes",
    number: 100,
    home: Home::Partitions,
    machine: |_| Box::new(Votes::default()),
    routes: || Router::new().route("/votes/{name}", post(vote).get(count)),
    budget_bytes: None,
    measure: None,
    bind: None,
    service: None,
    parts: None,
    check_settings: None,
    openapi: None,
};

static SIX: Catalogue = Catalogue {
    apps: &[
        &apps::raftmetrics::APP,
        &apps::analytics::APP,
        &apps::metricstream::APP,
        &apps::raft3d::APP,
        &apps::distri::APP,
        &VOTES,
    ],
    ..apps::CATALOGUE
};

async fn ask(node: u64, method: &str, name: &str) -> Option<u64> {
    let request = Request::builder().method(method).uri(format!("/votes/{name}"));
    let request =
        request.header("authorization", format!("Bearer {TOKEN}")).body(Default::default()).unwrap();
    let client = Client::new(ClientOptions::default());
    let answer = client.send(&format!("10.0.0.{node}:8080"), request, 5 * SECOND).await.ok()?;
    answer.status().is_success().then(|| serde_json::from_slice(answer.body()).unwrap())
}

#[test]
fn it_is_replicated_and_survives() {
    simulate_seeds(2, |world| async move {
        let trio = trio(&world, |options| options.catalogue = &SIX).await;
        on(&world, trio.client, async {
            for number in 1..=5 {
                assert_eq!(ask(1 + number % 3, "POST", "ada").await, Some(number));
            }
            assert_eq!(ask(2, "POST", "grace").await, Some(1));
        })
        .await;
        // Its rows are on every disk, beside those of the other five.
        for node in &trio.nodes {
            world.power_loss(*node);
        }
        trio.nodes.iter().for_each(|node| world.start(*node));
        sleep(10 * SECOND).await;
        on(&world, trio.client, async {
            assert_eq!((ask(3, "GET", "ada").await, ask(1, "GET", "grace").await), (Some(5), Some(1)));
        })
        .await;
        assert!(trio.ended.lock().is_empty());
    });
}
