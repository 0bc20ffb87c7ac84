//! What requests come to, against a loopback server that plays back replies.

use super::*;
use crate::Workload;
use crate::journal::{Call, Journal};
use check::history::Outcome;
use futures::future::join;
use serde_json::json;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

struct Unrecorded;

impl Journal for Unrecorded {
    fn invoke(&self, _: u32, _: Call) -> u64 {
        0
    }

    fn complete(&self, _: u64, _: Outcome<Value>) {}
}

/// What a request of a counter comes to: its result in JSON, or else the kind of its failure.
async fn outcome(protocol: &str, (name, request): (&str, &str), replies: &[Vec<u8>]) -> String {
    let listener = rt::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let spec = format!(
        "kind = 'counter'\nprotocol = '{protocol}'\nport = {}\ntimeout = '1m'\n{name} = {request}\n{} = '/'",
        address.port(),
        if name == "add" { "read" } else { "add" }
    );
    let workload = Arc::new(Workload::new(&toml::from_str(&spec).unwrap()).unwrap());
    let run =
        Run::new(workload, vec![Target { name: "db".into(), host: address.ip() }], 1, Arc::new(Unrecorded));
    let serve = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        for reply in replies {
            assert_ne!(stream.read(&mut [0; 4096]).await.unwrap(), 0);
            stream.write_all(reply).await.unwrap();
        }
    };
    match join(Session::new(&run, 1).send(name), serve).await.0 {
        Ok(result) => json!(result).to_string(),
        Err(failure) => format!("{failure:?}").split('(').next().unwrap().to_owned(),
    }
}

#[test]
fn a_reply_succeeds_only_if_nothing_in_it_says_otherwise() {
    let reply = json!({ "error": "not leader", "code": 0 });
    let outcome = |spec: &str, reply: &Value| check_expectations(&toml::from_str(spec).unwrap(), reply);
    assert!(matches!(outcome("", &reply), Err(Failure::Unknown(_))));
    assert!(matches!(outcome("json.'/code' = 1", &reply), Err(Failure::Unknown(_))));
    assert!(matches!(outcome("fail = 'not leader'", &reply), Err(Failure::Refused(_))));
    assert!(matches!(outcome("unknown = 'queued'", &json!("queued")), Err(Failure::Unknown(_))));
    assert_eq!(outcome("contains = '\"code\": 0'", &reply), Ok(()));
    assert_eq!(outcome("fail = 503", &json!({ "errors": [], "value": 503 })), Ok(()));
}

#[tokio::test]
async fn a_status_is_read_as_the_file_says_or_else_as_http_does() {
    for (status, more, expected) in [
        (429, "", "Unknown"),
        (429, ", fail = 429", "Refused"),
        (429, ", fail = 'slow down'", "Refused"),
        (409, "", "Declined"),
        (409, ", unknown = 409", "Unknown"),
        (202, "", "\"slow down\""),
        (202, ", unknown = 202", "Unknown"),
        (202, ", status = 200", "Unknown"),
        (302, ", status = 302", "\"slow down\""),
    ] {
        let reply = format!("HTTP/1.1 {status} X\r\ncontent-length: 9\r\n\r\nslow down");
        let request = format!("{{ path = '/'{more} }}");
        assert_eq!(outcome("http", ("add", &request), &[reply.into()]).await, expected, "{status}{more}");
    }
}

#[tokio::test]
async fn a_wait_confirms_the_reply_before_it_or_nothing() {
    for (wait, reply, expected) in [
        ("'WAIT 1 10'", ":0", "Unknown"),
        ("'WAIT 1 10'", ":1", "7"),
        ("'WAITAOF 1 1 10'", "*2\r\n:1\r\n:0", "Unknown"),
        ("{ command = ['WAIT', 2, 10], json.'' = 1 }", ":1", "1"),
    ] {
        let (request, replies) =
            (format!("['INCR n', {wait}]"), [":7\r\n".into(), format!("{reply}\r\n").into()]);
        assert_eq!(outcome("resp", ("add", &request), &replies).await, expected, "{wait}: {reply}");
    }
}

#[tokio::test]
async fn jetstream_declines_a_wrong_sequence_and_leaves_other_errors_open() {
    for (code, expected) in [(10071, "Declined"), (10037, "null"), (10077, "Unknown")] {
        let body = json!({ "error": { "err_code": code } }).to_string();
        let replies = ["PONG\r\n".into(), format!("MSG inbox 1 {}\r\n{body}\r\n", body.len()).into()];
        assert_eq!(outcome("nats", ("add", "'subject'"), &replies).await, expected, "{code}");
    }
}

/// PostgreSQL's messages, from words: `rows`, `void`, an SQLSTATE after `!`, a warning after `?`, the status of a
/// transaction, or the tag of a statement.
fn messages(script: &str) -> Vec<u8> {
    let message =
        |kind: u8, body: &[u8]| [&[kind], &(body.len() as u32 + 4).to_be_bytes()[..], body].concat();
    let column =
        |oid: u32| message(b'T', &[&b"\0\x01v\0"[..], &[0; 6], &oid.to_be_bytes(), &[0; 8]].concat());
    let one = |word: &str| match (word, word.split_at(1)) {
        ("rows", _) => {
            [column(20), message(b'D', b"\0\x01\0\0\0\x017"), message(b'C', b"SELECT 1\0")].concat()
        }
        ("void", _) => {
            [column(2278), message(b'D', b"\0\x01\0\0\0\0"), message(b'C', b"SELECT 1\0")].concat()
        }
        ("I" | "T", _) => message(b'Z', word.as_bytes()),
        (_, ("!", code)) => message(b'E', format!("VERROR\0C{code}\0Mno\0\0").as_bytes()),
        (_, ("?", text)) => message(b'N', format!("M{text}\0\0").as_bytes()),
        _ => message(b'C', format!("{word}\0").as_bytes()),
    };
    script.split(", ").flat_map(one).collect()
}

#[tokio::test]
async fn several_statements_have_one_result_and_one_outcome() {
    for (request, script, expected) in [
        (("add", "'sql'"), "BEGIN, rows, UPDATE 0, COMMIT, I", "0"),
        (("add", "'sql'"), "UPDATE 1, void, I", "1"),
        (("add", "'sql'"), "UPDATE 0, rows, I", "[[\"7\"]]"),
        (("read", "'sql'"), "rows, UPDATE 2, DELETE 3, I", "[[\"7\"]]"),
        (("add", "{ sql = 'sql', result = '/0/0' }"), "rows, UPDATE 2, I", "\"7\""),
        (("add", "'sql'"), "UPDATE 1, !23505, I", "Declined"),
        (("add", "'sql'"), "BEGIN, UPDATE 1, COMMIT, !23505, I", "Unknown"),
        (("add", "'sql'"), "BEGIN, UPDATE 1, PREPARE TRANSACTION, !42704, I", "Unknown"),
        (("add", "['one', 'two']"), "BEGIN, UPDATE 1, T; !23505, I", "Declined"),
        (("add", "['one', 'two']"), "BEGIN, UPDATE 1, COMMIT, BEGIN, T; !23505, I", "Unknown"),
        (("add", "'call pay()'"), "!P0001, I", "Unknown"),
        (("add", "{ sql = 'call pay()', fail = 'P0001' }"), "!P0001, I", "Refused"),
        (
            ("add", "'sql'"),
            "?canceling wait for synchronous replication due to user request, UPDATE 1, I",
            "Unknown",
        ),
    ] {
        let replies = Vec::from_iter(["I"].into_iter().chain(script.split("; ")).map(messages));
        assert_eq!(outcome("postgres", request, &replies).await, expected, "{request:?}: {script}");
    }
}
