//! Whoever reaches the peer port of a real node: forged writes and reads, huge frames, frames that never end.
//!
//! The first half speaks protocol 1, which needs nothing but a number that everybody knows.

use super::NODE;
use raft::eraftpb::{Message, MessageType};
use replica::frame::{self, Consistency, Frame, Request};
use replica::transport::PeerSession;
use replica::{Credentials, Envelope, codec};
use std::io::Read;
use std::net::TcpListener;
use std::time::Duration;
use tests::process::Fleet;
use tests::wait;
use tests::wire::{Connection, Request as Asked};

const SECOND: Duration = Duration::from_secs(1);

/// Three workers and a control node, with a metric in them.
fn fleet(folder: &std::path::Path) -> Fleet {
    let mut fleet = Fleet::new(NODE, folder, 3);
    fleet.start();
    fleet.client().write("/metrics", r#"{"metric_name":"forged","value":1}"#, "first");
    fleet
}

/// What the API says of the metric that strangers try to write.
fn values(fleet: &Fleet) -> String {
    fleet.client().get("/metrics/forged").text()
}

/// Sends bytes to a peer port; gives what comes back until the node ends the connection.
fn told(address: &str, bytes: &[u8]) -> Vec<u8> {
    let mut connection = Connection::open(address).unwrap();
    // The node may end the connection at any byte.
    let _ = connection.send(bytes);
    connection.rest().expect("the node ends the connection")
}

/// A write of RaftMetrics, as a node would forward it; `None` where the group is not its own.
fn forged_write() -> Vec<Request> {
    let command = apps::raftmetrics::command::Command::Record { name: "forged".into(), value: 666.0 };
    let payload = codec::to_bytes(&command);
    (1..=4).map(|group| Request::Propose { group, envelopes: vec![envelope(&payload)] }).collect()
}

fn envelope(payload: &[u8]) -> Envelope {
    Envelope { key: None, payload: payload.to_vec() }
}

fn read_of_everything() -> Request {
    let query = platform::meta::Query::View.encode();
    Request::Read { group: 0, query, consistency: Consistency::Stale }
}

/// A heartbeat of `from` that commits far more than any log holds: raft panics at it.
fn impossible_heartbeat(from: u64, to: u64) -> Vec<u8> {
    let mut message = Message { from, to, term: 1 << 20, commit: 1 << 40, ..Message::default() };
    message.set_msg_type(MessageType::MsgHeartbeat);
    codec::encode(&message)
}

fn who_proves_nothing_neither_writes_nor_reads(fleet: &Fleet) {
    let before = values(fleet);
    for (number, peer) in (1..).zip(fleet.peers()) {
        let other = number % 4 + 1;
        // A guest, and one that says it is another node.
        for (from, to) in [(0, 0), (other, number)] {
            let requests = forged_write().into_iter().chain([read_of_everything()]);
            let requests = requests.map(|request| Frame::Request { id: 1, request });
            let beats =
                (0..=4).map(|group| Frame::Raft { group, message: impossible_heartbeat(other, number) });
            let hello = Frame::Hello { protocol: 1, cluster: 1, from, to };
            let frames = [hello].into_iter().chain(requests).chain(beats);
            let bytes: Vec<u8> = frames.flat_map(|frame| frame::encode(&frame)).collect();
            let said = told(peer, &bytes);
            assert!(said.len() < 10, "node {number} answered somebody from {from}: {} bytes", said.len());
        }
    }
    assert_eq!(values(fleet), before);
}

fn a_huge_frame_before_the_handshake_costs_nothing(fleet: &Fleet) {
    let (node, peer) = (&fleet.nodes[0], &fleet.peers()[0]);
    let before = node.resident_bytes();
    let message = b"CONTENT-OF-A-STRANGER".repeat(1_500_000);
    let huge = frame::encode(&Frame::Raft { group: 1, message });
    for _ in 0..4 {
        told(peer, &huge);
    }
    let more = node.resident_bytes().saturating_sub(before);
    assert!(more < 40 << 20, "{} MiB more", more >> 20);
    let log = std::fs::read_to_string(node.log_file()).unwrap();
    assert!(log.len() < 100_000, "{} bytes of log", log.len());
    // Neither as text nor as the numbers that a list of bytes prints.
    assert!(!log.contains("CONTENT-OF") && !log.contains("67, 79, 78, 84"));
    assert!(log.matches("a stranger was sent away").count() <= 1, "{log}");
    wait::until("the node works on", || node.client().is_ready());
}

fn frames_that_never_end_hold_no_more_than_a_budget(fleet: &Fleet) {
    let (node, peer) = (&fleet.nodes[0], &fleet.peers()[0]);
    let before = node.resident_bytes();
    let length = 32usize << 20;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let mut sending = Vec::new();
        for _ in 0..16 {
            // Without a secret whoever is on this machine may say that it is a node.
            let mut session =
                PeerSession::enter(peer, &Credentials::new(None), 9, 1).await.expect("it is let in");
            sending.push(rt::task::spawn(async move {
                let piece = vec![0; 1 << 20];
                let _ = session.send_bytes(&(length as u32).to_le_bytes()).await;
                for _ in 0..31 {
                    // Who gets no memory is not read from, and waits.
                    let sent = rt::time::timeout(SECOND, session.send_bytes(&piece)).await;
                    if !matches!(sent, Ok(Ok(()))) {
                        break;
                    }
                }
                rt::time::sleep(2 * SECOND).await;
            }));
        }
        rt::time::sleep(2 * SECOND).await;
        let more = node.resident_bytes().saturating_sub(before);
        assert!(more < 150 << 20, "{} MiB more", more >> 20);
        for sending in sending {
            sending.await.unwrap();
        }
    });
    wait::until("the node works on", || node.client().is_ready());
}

fn guests_introduce_themselves_and_ask_to_join_and_nothing_else(fleet: &Fleet) {
    let before = values(fleet);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let own = Credentials::new(None);
        let wishes = forged_write().into_iter().chain([
            read_of_everything(),
            Request::Members { group: 1 },
            // A command of group 0 that is no wish to join.
            Request::Propose {
                group: 0,
                envelopes: vec![envelope(&platform::meta::Command::Leave { node: 2 }.encode())],
            },
            Request::Join { command: platform::meta::Command::Leave { node: 2 }.encode() },
        ]);
        for request in wishes {
            for peer in fleet.peers() {
                let session = PeerSession::enter(peer, &own, 0, 0).await.expect("guests are let in");
                let shown = format!("{request:?}");
                let answer = rt::time::timeout(wait::LONG, session.ask(request.clone())).await;
                let refused = matches!(&answer, Ok(Ok(frame::Response::Refused(_)) | Err(_)));
                assert!(refused, "{shown}: {answer:?}");
            }
        }
        for request in [Request::Introduce { node: 0, token: 0 }, Request::Who] {
            let session = PeerSession::enter(&fleet.peers()[0], &own, 0, 0).await.unwrap();
            let answer = session.ask(request).await.unwrap();
            assert!(
                matches!(answer, frame::Response::Introduced(_) | frame::Response::Holder(_)),
                "{answer:?}"
            );
        }
    });
    assert_eq!(values(fleet), before);
    let members = fleet.client().with_token(client::DEV_TOKEN).get("/cluster/members").text();
    assert!(!members.contains("leaving"), "{members}");
}

/// A node of an older version hangs up on a handshake that it does not know.
fn who_is_not_understood_by_the_others_says_why_it_is_not_ready(fleet: &mut Fleet) {
    fleet.kill_all();
    for peer in &fleet.peers()[1..] {
        let older = TcpListener::bind(peer).unwrap();
        std::thread::spawn(move || {
            for mut stream in older.incoming().flatten() {
                let _ = stream.read(&mut [0; 16]);
            }
        });
    }
    fleet.nodes[0].start();
    let asked = Asked::new("GET", "/readyz");
    let says_why = || {
        let answer = fleet.nodes[0].client().try_send(&asked);
        answer.is_ok_and(|answer| answer.status == 503 && answer.text().contains("accept_unproven_peers"))
    };
    wait::until("it says what would help", says_why);
}

#[test]
fn strangers_neither_read_nor_write_and_cost_little() {
    let folder = tempfile::tempdir().unwrap();
    let mut fleet = fleet(folder.path());
    // First of all, as it counts what is logged of strangers.
    a_huge_frame_before_the_handshake_costs_nothing(&fleet);
    frames_that_never_end_hold_no_more_than_a_budget(&fleet);
    who_proves_nothing_neither_writes_nor_reads(&fleet);
    guests_introduce_themselves_and_ask_to_join_and_nothing_else(&fleet);
    for node in &fleet.nodes {
        wait::until("every node works on", || node.client().is_ready());
    }
    who_is_not_understood_by_the_others_says_why_it_is_not_ready(&mut fleet);
}
