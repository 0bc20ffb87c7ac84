//! JSON in and out of gRPC calls, and where their descriptors come from.

use super::shop;
use crate::client::{Listener, PATIENCE, ask, ask_once, assert_fails, ok, tls};
use prost::Message;
use prost_reflect::prost_types::{FileDescriptorProto, FileDescriptorSet};
use seedstorm_load::connection::{Client, ClientOptions, Connections, Failure, Wire, prepare};
use tempfile::NamedTempFile;

fn call(method: &str, body: &str) -> String {
    let headers = "host: shop.test\r\nauthorization: Bearer sesame\r\ncontent-type: application/json";
    format!("POST /shop.Shop/{method} HTTP/1.1\r\n{headers}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn set_of(files: &[FileDescriptorProto]) -> Vec<u8> {
    FileDescriptorSet { file: files.to_vec() }.encode_to_vec()
}

fn with_protoset(bytes: &[u8]) -> (ClientOptions, NamedTempFile) {
    let (mut options, file) = (tls::trusting(), NamedTempFile::new().expect("a temporary file"));
    std::fs::write(&file, bytes).expect("it is written");
    options.protoset = Some(file.path().into());
    (options, file)
}

#[tokio::test]
async fn json_goes_in_and_comes_out_by_either_version_of_reflection() {
    for version in ["v1", "v1alpha"] {
        let server = Listener::start(move |stream, _| shop::serve(stream, version)).await;
        let (mut user, target) = (Connections::new(PATIENCE), server.target("grpc"));
        for (method, body, reply) in [
            ("Double", r#"{"itemName": "tea", "count": 2}"#, r#"{"itemName":"tea","count":4}"#),
            ("Double", r#"{"item_name": "tea"}"#, r#"{"itemName":"tea","count":0}"#),
            ("Double", "", r#"{"itemName":"","count":0}"#),
            (
                "DoubleAll",
                r#"[{"count": 1}, {}]"#,
                r#"[{"itemName":"","count":2},{"itemName":"","count":0}]"#,
            ),
            ("DoubleAll", "[]", "[]"),
        ] {
            assert_eq!(ask(&mut user, &target, &call(method, body)).await, ok(reply), "{version}");
        }
        assert_eq!(server.connections(), 1);
    }
}

#[tokio::test]
async fn the_command_loads_a_method_and_lists_them_for_one_that_is_not_there() {
    const HEADERS: [&str; 2] = ["-Hauthorization: Bearer sesame", "-Hhost: shop.test"];
    let server = Listener::start(move |stream, _| shop::serve(stream, "v1")).await;
    let url = format!("grpc://127.0.0.1:{}/shop.Shop", server.target("grpc").port);
    let commands = move || {
        let finished =
            crate::load(&[&format!("{url}/Double"), "-d", r#"{"count": 2}"#, HEADERS[0], HEADERS[1]]);
        (finished.load.steps[0].ok, crate::refusal(&[&format!("{url}/Treble"), HEADERS[0], HEADERS[1]]))
    };
    let (answered, refusal) = tokio::task::spawn_blocking(commands).await.expect("no panic");
    assert_eq!(answered, 5);
    assert!(refusal.contains("DoubleAll"), "{refusal}");
}

#[tokio::test]
async fn a_service_without_reflection_needs_a_protoset() {
    let acceptor = tls::acceptor("h2");
    let server = Listener::start(move |stream, _| {
        let handshake = acceptor.accept(stream);
        async move { shop::serve(handshake.await?, "none").await }
    })
    .await;
    let request = call("Double", r#"{"count": 3}"#);
    let without = server.target_with("grpcs", Wire::default(), &tls::trusting());
    let refusal = prepare(&without, request.as_bytes(), PATIENCE).await.expect_err("no descriptors");
    assert!(refusal.contains("no server reflection") && refusal.contains("--protoset"), "{refusal}");
    let (options, _file) = with_protoset(&set_of(&shop::files()));
    let with = server.target_with("grpcs", Wire::default(), &options);
    assert_eq!(ask_once(&with, &request).await, ok(r#"{"itemName":"","count":6}"#));
}

#[tokio::test]
async fn a_status_is_a_failure_with_the_servers_words_but_no_token() {
    let server = Listener::start(|stream, _| shop::serve(stream, "v1")).await;
    let target = server.target("grpc");
    let stranger = call("Double", "").replace("sesame", "barley");
    assert_fails(
        ask_once(&target, &stranger).await,
        Failure::Invalid,
        "reflection failed: gRPC status UNAUTH",
    );
    let late = call("DoubleAll", r#"[{"count": 1}, {"count": -1}]"#);
    assert_fails(ask_once(&target, &late).await, Failure::Grpc(11), "no d\u{e9}bts");
    assert_fails(ask_once(&target, &stranger).await, Failure::Grpc(16), r#"who is Some("***")"#);
}

#[tokio::test]
async fn a_call_that_cannot_be_made_is_refused_before_the_load() {
    let target = Listener::start(|stream, _| shop::serve(stream, "v1")).await.target("grpc");
    for (method, body, words) in [
        ("Triple", "", "there are /shop.Shop/Double, /shop.Shop/DoubleAll"),
        ("Double", r#"{"amount": 1}"#, "its fields: itemName, count"),
        ("Double", r#"{"count": "hunter2"}"#, "not a shop.Item"),
        ("Double", r#""hunter2""#, "not a shop.Item"),
        ("Double", "{} {}", "trailing characters"),
    ] {
        let refusal = prepare(&target, call(method, body).as_bytes(), PATIENCE).await.expect_err(words);
        assert!(refusal.contains(words) && !refusal.contains("hunter2"), "{refusal}");
    }
    assert_eq!(prepare(&target, call("Double", "{}").as_bytes(), PATIENCE).await, Ok(()));
}

#[test]
fn a_file_that_is_no_protoset_is_refused_with_the_command_that_makes_one() {
    let [item, shop] = shop::files();
    for (bytes, words) in [
        (b"syntax = \"proto3\";".to_vec(), "is not a descriptor set"),
        (set_of(&[shop]), "is not a complete descriptor set"),
        (set_of(&[item]), "describes no service"),
    ] {
        let (options, _file) = with_protoset(&bytes);
        let error = Client::new(Wire::default(), &options).expect_err(words).to_string();
        assert!(error.contains(words) && error.contains("protoc --include_imports"), "{error}");
    }
}
