//! What must not end a node, and what a node says that has to end. On real nodes: a panic ends a whole
//! simulation, so that nobody sees there what becomes of the node.

use super::site::Peers;
use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use platform::cluster::Cluster;
use platform::http::error::ApiError;
use platform::{App, Catalogue, Home};
use raft::eraftpb::{Message, MessageType};
use replica::frame::{Frame, Request, Response};
use replica::machine::{Prepared, Row, RowChange};
use replica::transport::PeerSession;
use replica::{Credentials, StateMachine, codec};
use tests::{wait, wire};

/// Term and last index of group 0, which the other side leads. Its driver has seen all earlier frames.
async fn term_and_last_index(session: &mut PeerSession) -> (u64, u64) {
    session.send(&Frame::Request { id: 1, request: Request::Members { group: 0 } }).await.unwrap();
    loop {
        match session.next().await.expect("the node lives").expect("the node lives") {
            Frame::Response { response: Response::Members { term, last_index, .. }, .. } => {
                return (term, last_index);
            }
            Frame::Response { response, .. } => panic!("it does not lead: {response:?}"),
            _ => {}
        }
    }
}

#[test]
fn an_impossible_heartbeat_ends_no_node() {
    let site = Peers::start(1, |_| {});
    let lying = async {
        // Without a secret whoever is on this machine may say that it is a node.
        let own = Credentials::new(None);
        let mut session = PeerSession::enter(&site.peer[0], &own, 4, 1).await.expect("it is let in");
        let (term, last_index) = term_and_last_index(&mut session).await;
        // Nothing but its commit index is impossible.
        let commit = last_index + 1_000_000;
        let mut message = Message { from: 4, to: 1, term: term + 1, commit, ..Message::default() };
        message.set_msg_type(MessageType::MsgHeartbeat);
        session.send(&Frame::Raft { group: 0, message: codec::encode(&message) }).await.unwrap();
        assert_eq!(term_and_last_index(&mut session).await.0, term, "the heartbeat was believed");
    };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    assert!(runtime.block_on(async { rt::time::timeout(wait::LONG, lying).await.is_ok() }), "no answer");
    site.clients()[0].write("/metrics", r#"{"metric_name":"alive","value":1}"#, "after");
}

/// A state machine with a bug: it panics at its first command.
struct Broken;

impl StateMachine for Broken {
    fn apply(&mut self, _command: &[u8], _at_ms: u64) -> Vec<u8> {
        panic!("a bug in an app")
    }

    fn prepare(&self, _query: &[u8]) -> Prepared {
        Prepared::Answer(Vec::new())
    }

    fn take_changes(&mut self) -> Vec<RowChange> {
        Vec::new()
    }

    fn restore(&mut self, _rows: &mut dyn Iterator<Item = Row>) -> Result<(), String> {
        Ok(())
    }

    fn hash(&self) -> u64 {
        0
    }
}

async fn command(State(cluster): State<Cluster>) -> Result<Json<u64>, ApiError> {
    let name = "broken".to_owned();
    let group = cluster.group_of(&name)?;
    cluster.command(&BROKEN, group, None, &name).await.map(Json)
}

static BROKEN: App = App {
    name: "broken",
    number: 100,
    home: Home::Partitions,
    machine: |_| Box::new(Broken),
    routes: || Router::new().route("/broken", post(command)),
    budget_bytes: None,
    measure: None,
    bind: None,
    service: None,
    parts: None,
    check_settings: None,
    openapi: None,
};

static WITH_BROKEN: Catalogue = Catalogue {
    apps: &[
        &apps::raftmetrics::APP,
        &apps::analytics::APP,
        &apps::metricstream::APP,
        &apps::raft3d::APP,
        &apps::distri::APP,
        &BROKEN,
    ],
    ..apps::CATALOGUE
};

#[test]
fn a_node_whose_driver_panics_ends_with_an_error() {
    let mut site = Peers::start(1, |options| options.catalogue = &WITH_BROKEN);
    let mut client = site.clients().remove(0).with_token(client::DEV_TOKEN);
    let answer = client.try_send(&wire::Request::post("/broken", "{}")).map(|answer| answer.status);
    let ended = site.ended(0).unwrap_or_else(|| panic!("it goes on, and has answered {answer:?}"));
    let error = ended.expect_err("it ends as if it had been removed").to_string();
    assert!(error.contains("the driver panicked"), "{error}");
}
