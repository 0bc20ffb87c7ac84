//! Distri: the byte protocol and its clients. Its services over HTTP are judged by `conform`.

use crate::site::{Peers, assert_problem};
use client::distri::{
    Client as Bytes, ClientOptions, Handler, Peer, Request as Frame, SendError, Transport, prove,
};
use serde_json::json;
use server::ListenerProfile;
use std::io::{Read, Write};
use std::net::TcpStream;
use tests::{ports, wait};

const SECRET: [u8; 32] = [7; 32];

fn peers() -> (Peers, Vec<String>) {
    let addresses: Vec<String> = (0..3).map(|_| ports::free_address()).collect();
    let allowed: String = prove::public(&SECRET).iter().map(|byte| format!("{byte:02x}")).collect();
    let site = Peers::start(3, |options| {
        options.profile = ListenerProfile::Distri;
        let place = usize::try_from(options.id).unwrap() - 1;
        let settings = json!({ "listen": addresses[place], "nodes": [allowed] });
        options.settings.insert("distri".into(), settings);
    });
    (site, addresses)
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap()
}

fn the_byte_protocol_serves_what_http_serves(addresses: &[String]) {
    let options = ClientOptions::new(addresses.to_vec());
    let client = Bytes::new(options.clone());
    let node = Bytes::new(ClientOptions { secret: Some(SECRET), ..options.clone() });
    let stranger = ClientOptions { secret: Some([8; 32]), ..options };
    let stranger = ClientOptions { deadline: std::time::Duration::from_millis(100), ..stranger };
    let stranger = Bytes::new(stranger);
    runtime().block_on(async {
        for size in [0, 1, 100_000, 8 << 20] {
            let image: Vec<u8> = (0..size).map(|n: usize| n as u8).collect();
            let sealed = client.send_data(image.clone(), "Encrypt").await.unwrap();
            assert_eq!(sealed.len(), size + 28);
            assert_eq!(client.send_data(sealed, "Decrypt").await.unwrap(), image, "by any node");
        }
        let id = client.send_data(br#"{"a":1}"#.into(), "AddDocument<users>").await.unwrap();
        let read = client.send_data(id, "ReadDocument<users>").await.unwrap();
        assert_eq!(serde_json::from_slice::<serde_json::Value>(&read).unwrap()["a"], 1);
        for (_, stats) in client.collect_stats().await {
            let stats = stats.unwrap();
            assert!(stats.contains("Server Fails: 0\n"), "{stats}");
            let data = "DB Data: catalog: 0 entries, permissions: 0 entries, users: 1 entries\n";
            assert!(
                stats.starts_with("Server Stats:\nRequests Recieved: ") && stats.ends_with(data),
                "{stats}"
            );
        }
        node.send_data(vec![], "UpdateInfo").await.unwrap();
        let refused = client.send_data(vec![], "UpdateInfo").await;
        assert!(matches!(refused, Err(SendError::Refused { status: 403, .. })), "{refused:?}");
        stranger.send_data(vec![], "UpdateInfo").await.unwrap_err();
    });
}

#[test]
fn nodes_find_each_other_and_trust_the_keys_that_nodes_told() {
    let addresses: Vec<String> = (0..3).map(|_| ports::free_address()).collect();
    let _site = Peers::start(3, |options| {
        options.profile = ListenerProfile::Distri;
        let place = usize::try_from(options.id).unwrap() - 1;
        options.settings.insert("distri".into(), json!({ "listen": addresses[place] }));
    });
    let client = Bytes::new(ClientOptions::new(vec![addresses[0].clone()]));
    let stranger = ClientOptions { secret: Some(SECRET), ..ClientOptions::new(addresses.clone()) };
    let stranger = Bytes::new(stranger);
    wait::until("all nodes are known", || {
        runtime().block_on(async { client.learn_nodes().await.is_ok_and(|nodes| nodes.len() == 3) })
    });
    let mut known = client.addresses();
    known.sort();
    let mut expected = addresses.clone();
    expected.sort();
    assert_eq!(known, expected, "one address was enough");
    // One try for each node: a request that is repeated ends with a timeout if its deadline cuts the last try short.
    for (address, answer) in runtime().block_on(stranger.collect_stats()) {
        let refusal = answer.unwrap_err().to_string();
        assert!(refusal.contains("not-a-node"), "{address}: {refusal}");
    }
}

fn http_and_bytes_are_the_same_services(site: &Peers) {
    let options = ClientOptions::new(site.api.clone());
    let client = Bytes::new(ClientOptions { transport: Transport::Http, ..options });
    runtime().block_on(async {
        let sealed = client.send_data(vec![7; 8 << 20], "Encrypt").await.unwrap();
        assert!(client.send_data(sealed, "Decrypt").await.unwrap() == vec![7; 8 << 20]);
        let id = client.send_data(br#"{"a":1}"#.into(), "AddDocument<users>").await.unwrap();
        client.send_data(id, "ReadDocument<users>").await.unwrap();
        let refused = client.send_data(vec![], "No such/service").await;
        assert!(matches!(refused, Err(SendError::Refused { status: 404, .. })), "{refused:?}");
        assert_eq!(client.collect_stats().await.len(), site.api.len());
    });
    let mut client = site.clients().remove(0);
    let answer = client.post("/distri/Stats?params=0", "");
    assert_problem("half a byte", &answer, 400, "invalid-query");
    let answer = client.post("/distri/Stats?other=00", "");
    assert_problem("another parameter", &answer, 400, "invalid-query");
}

#[test]
fn the_byte_protocol_wants_the_token_where_everybody_is_asked() {
    let address = ports::free_address();
    let _site = Peers::start(1, |options| {
        options.profile = ListenerProfile::Distri;
        options.auth = platform::Auth::Strict;
        options.settings.insert("distri".into(), json!({ "listen": address }));
    });
    let options = |token: Option<&str>| ClientOptions {
        token: token.map(str::to_owned),
        deadline: std::time::Duration::from_secs(2),
        ..ClientOptions::new(vec![address.clone()])
    };
    runtime().block_on(async {
        Bytes::new(options(Some(client::DEV_TOKEN))).send_data(vec![1], "Encrypt").await.unwrap();
        let refused = Bytes::new(options(None)).send_data(vec![1], "Encrypt").await;
        assert!(matches!(refused, Err(SendError::Refused { status: 401, .. })), "{refused:?}");
        let refused = Bytes::new(options(Some("wrong-token"))).send_data(vec![1], "Encrypt").await;
        assert!(refused.unwrap_err().to_string().contains("unauthorized"));
    });
}

#[test]
fn settings_that_make_no_sense_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("key");
    std::fs::write(&file, "not a key").unwrap();
    for (settings, part) in [
        (json!({ "listen": 3000 }), "string"),
        (json!({ "listen": "127.0.0.1" }), "host:port"),
        (json!({ "listen": "0.0.0.0:0" }), "development token"),
        (json!({ "address": "x" }), "host:port"),
        (json!({ "nodes": ["00"] }), "64 hexadecimal digits"),
        (json!({ "key_file": file }), "64 hexadecimal digits"),
        (json!({ "key_file": "/no/such/file" }), "/no/such/file"),
        (json!({ "other": 1 }), "other"),
    ] {
        let peers = std::collections::BTreeMap::from([(1, "127.0.0.1:0".to_owned())]);
        let data = folder.path().to_path_buf();
        let mut options = server::NodeOptions::new(1, server::Role::All, "127.0.0.1:0", peers, data);
        options.settings.insert("distri".into(), settings.clone());
        let error = runtime().block_on(server::start(options)).err().expect("a refusal").to_string();
        assert!(error.contains("distri") && error.contains(part), "{settings}: {error}");
    }
}

fn peers_find_each_other_and_talk_directly(addresses: &[String]) {
    let cloud = Bytes::new(ClientOptions::new(addresses.to_vec()));
    let echo: Handler = std::sync::Arc::new(|request: Frame| {
        Box::pin(async move {
            if request.service == "Echo" { Ok(request.data) } else { Err("there is only Echo".into()) }
        })
    });
    runtime().block_on(async {
        let ada = Peer::join(cloud.clone(), "ada", "127.0.0.1:0", echo.clone()).await.unwrap();
        let bob = Peer::join(cloud.clone(), "bob", &ports::free_address(), echo.clone()).await.unwrap();
        let names: Vec<String> = ada.peers().await.unwrap().into_iter().map(|info| info.peer).collect();
        assert_eq!(names, ["ada", "bob"]);
        assert_eq!(ada.send("bob", b"hello".into(), "Echo").await.unwrap(), b"hello");
        let refused = ada.send("bob", vec![], "Other").await;
        assert!(matches!(refused, Err(SendError::Refused { status: 400, .. })), "{refused:?}");
        // Bob moves: his old address answers no more, and the registry knows the new one.
        drop(bob);
        let bob = Peer::join(cloud.clone(), "bob", "127.0.0.1:0", echo).await.unwrap();
        assert_eq!(ada.send("bob", b"again".into(), "Echo").await.unwrap(), b"again");
        bob.leave().await.unwrap();
        assert!(matches!(ada.send("carl", vec![], "Echo").await, Err(SendError::Unreached(_))));
        assert_eq!(ada.peers().await.unwrap().len(), 1);
    });
}

fn broken_frames_cost_no_more_than_their_connection(address: &str) {
    let open = || TcpStream::connect(address).unwrap();
    let end = |mut stream: TcpStream| {
        let mut rest = Vec::new();
        let _ = stream.read_to_end(&mut rest);
        rest
    };
    for bytes in [&b"GET / HTTP/1.1\r\n\r\n"[..], &[0xff; 4], &[0xff; 64]] {
        let mut stream = open();
        stream.write_all(bytes).unwrap();
        assert!(end(stream).is_empty(), "too long a frame closes the connection");
    }
    // Cut off within the length and within the frame.
    for bytes in [&b"\0"[..], b"\0\0\0\x10abc"] {
        let mut stream = open();
        stream.write_all(bytes).unwrap();
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        assert!(end(stream).is_empty());
    }
    // A frame of nonsense is answered, and the connection goes on.
    let mut stream = open();
    for payload in [&b""[..], b"\xff\xff", b"\0\x02\xff\xff\0\0\0\0\0\0", b"\0\x01a\0\0\xff\xff\xff\xff"] {
        stream.write_all(&u32::try_from(payload.len()).unwrap().to_be_bytes()).unwrap();
        stream.write_all(payload).unwrap();
        let mut head = [0; 6];
        stream.read_exact(&mut head).unwrap();
        assert_eq!(head[4..], 400_u16.to_be_bytes());
        let length = u32::from_be_bytes(head[..4].try_into().unwrap()) as usize;
        stream.read_exact(&mut vec![0; length - 2]).unwrap();
    }
}

fn who_announces_much_and_sends_nothing_holds_up_nobody(address: &str) {
    let largest = u32::try_from(client::distri::frame::MAX_FRAME_BYTES).unwrap();
    let silent: Vec<TcpStream> = (0..16)
        .map(|_| {
            let mut stream = TcpStream::connect(address).unwrap();
            stream.write_all(&largest.to_be_bytes()).unwrap();
            stream
        })
        .collect();
    let client = Bytes::new(ClientOptions::new(vec![address.to_owned()]));
    let sealed = runtime().block_on(client.send_data(vec![7; 1 << 20], "Encrypt")).unwrap();
    assert_eq!(sealed.len(), (1 << 20) + 28);
    drop(silent);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_byte_protocol_serves_and_stands_what_is_sent_to_it() {
    let (site, addresses) = peers();
    // First of all, as it counts the documents that there are.
    the_byte_protocol_serves_what_http_serves(&addresses);
    http_and_bytes_are_the_same_services(&site);
    peers_find_each_other_and_talk_directly(&addresses);
    broken_frames_cost_no_more_than_their_connection(&addresses[0]);
    who_announces_much_and_sends_nothing_holds_up_nobody(&addresses[0]);
}
