//! HTTP/1 and HTTP/2.

use super::{Conversation, at, client, facts, keeping, lines, server};
use crate::wire::messages;
use flate2::Compression;
use flate2::write::GzEncoder;
use std::io::Write;

const GET: &str = "GET /a HTTP/1.1\r\n\r\n";
const CHUNKED: &str = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

fn with_body(head: &str, body: impl AsRef<[u8]>) -> Vec<u8> {
    let body = body.as_ref();
    [format!("{head}\r\nContent-Length: {}\r\n\r\n", body.len()).as_bytes(), body].concat()
}

fn frame(kind: u8, flags: u8, stream: u8, payload: &[u8]) -> Vec<u8> {
    [&[0, 0, payload.len() as u8, kind, flags, 0, 0, 0, stream], payload].concat()
}

fn literal(name: &str, value: &str) -> Vec<u8> {
    [&[0, name.len() as u8], name.as_bytes(), &[value.len() as u8], value.as_bytes()].concat()
}

pub(super) fn all() -> Vec<Conversation> {
    vec![framings(), events(), secrets(), websocket(), grpc(), etcd()]
}

fn framings() -> Conversation {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(b"no such\norder").unwrap();
    Conversation {
        writes: vec![
            client(with_body("POST /orders HTTP/1.1\r\nHost: a\r\nIdempotency-Key: k-7", r#"{"id":7}"#)),
            client(format!("HEAD /a HTTP/1.1\r\n\r\n{GET}{GET}{GET}")),
            server("HTTP/1.1 100 Continue\r\n\r\n"),
            server(with_body("HTTP/1.1 201 Created\r\nLocation: /orders/7", "")),
            server("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n"),
            server(format!("{CHUNKED}2;x\r\nab\r\n1\r\nc\r\n0\r\nTrailer: 1\r\n\r\n")),
            server(with_body("HTTP/1.1 404 No\r\nContent-Encoding: gzip", gzip.finish().unwrap())),
            server("HTTP/1.0 503 Busy\r\nRetry-After: 2\r\n\r\nuntil the end"),
        ],
        lines: &[
            r#">? POST /orders [Idempotency-Key: k-7] {"id":7}"#,
            ">? HEAD /a",
            ">? GET /a",
            ">? GET /a",
            ">? GET /a",
            "< 100",
            "<0 201 [Location: /orders/7]",
            "<1 200",
            "<2 200 abc",
            "<3! 404 no such order",
            "<4! 503 [Retry-After: 2] until the end",
        ],
    }
}

fn events() -> Conversation {
    Conversation {
        writes: vec![
            client(GET),
            server(format!("{CHUNKED}3\r\none\r\n")),
            at(900, server("3\r\ntwo\r\n0\r\n\r\n")),
            at(901, client(GET)),
            at(902, server(format!("{CHUNKED}4\r\nopen\r\n"))),
        ],
        lines: &[
            ">? GET /a",
            "<0 200",
            "<0 one",
            "<0 two",
            "<0 (end of the body)",
            ">? GET /a",
            "<5 200",
            "<5 open",
        ],
    }
}

fn secrets() -> Conversation {
    Conversation {
        writes: vec![
            client(with_body("POST /login?api_key=made-up-1&key=row HTTP/1.1", "user=ann&password=sesame")),
            server(with_body(
                "HTTP/1.1 200 OK",
                r#"{"access_token":"made-up-2","key":"cmVnaXN0ZXIvMDAwMDE="}"#,
            )),
            client("GET /of/made-up-2 HTTP/1.1\r\nAuthorization: Bearer made-up-2\r\n\r\n"),
            server(with_body("HTTP/1.1 401 No", r#"{"error":"token expired","why":"invalid token: old"}"#)),
            client("GET /a HTTP/1.1\r\nAuthorization: Bearer *********\r\n\r\n"),
        ],
        lines: &[
            ">? POST /login?api_key=***1&key=row user=ann&password=***2",
            r#"<0 200 {"access_token":"***3","key":"cmVnaXN0ZXIvMDAwMDE="}"#,
            ">? GET /of/***3 [Authorization: Bearer ***3]",
            r#"<2! 401 {"error":"token expired","why":"invalid token: old"}"#,
            ">? GET /a [Authorization: Bearer ***]",
        ],
    }
}

fn etcd() -> Conversation {
    let answer = r#"{"header":{"cluster_id":"1","member_id":"2","revision":"3"},"kvs":[{"value":"/w=="}]}"#;
    Conversation {
        writes: vec![
            client(with_body("POST /v3/kv/put HTTP/1.1", r#"{"key": "aw==", "value": "MTM="}"#)),
            server(with_body("HTTP/1.1 200 OK", answer)),
        ],
        lines: &[
            r#">? POST /v3/kv/put {"key": base64(k), "value": base64(13)}"#,
            r#"<0 200 {"header":{…,"revision":"3"},"kvs":[{"value":"/w=="}]}"#,
        ],
    }
}

fn websocket() -> Conversation {
    Conversation {
        writes: vec![
            client(GET),
            server("HTTP/1.1 101 Switching\r\nUpgrade: websocket\r\n\r\n"),
            // The examples of RFC 6455, 5.7.
            client(b"\x81\x85\x37\xfa\x21\x3d\x7f\x9f\x4d\x51\x58"),
            server(b"\x89\x05Hello\x88\x02\x03\xe8"),
        ],
        lines: &[
            ">? GET /a",
            "<0 101",
            "> WebSocket Hello",
            "< WebSocket ping Hello",
            "< WebSocket close 1000",
        ],
    }
}

fn grpc() -> Conversation {
    // POST, and as the path the Huffman code of `www.example.com` from RFC 7541, C.4.1, which goes into the table.
    let path = b"\x83\x44\x8c\xf1\xe3\xc2\xe5\xf2\x3a\x6b\xa0\xab\x90\xf4\xff";
    let call = [&path[..], &literal("content-type", "application/grpc")].concat();
    let refusal = [literal("grpc-status", "14"), literal("grpc-message", "no leader")].concat();
    Conversation {
        writes: vec![
            client([&b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"[..], &frame(4, 0, 0, b"")].concat()),
            client(
                [frame(1, 4, 1, &call), frame(0, 1, 1, b"\0\0\0\0\x07\x0a\x01k\x12\x02\x08\x07")].concat(),
            ),
            server([frame(1, 4, 1, b"\x88"), frame(1, 5, 1, &refusal)].concat()),
            client(frame(1, 4, 3, b"\x82\xbe")),
            server(frame(3, 0, 3, b"\0\0\0\x08")),
        ],
        lines: &[
            "> HTTP/2",
            "> SETTINGS",
            r#">? gRPC www.example.com {1: "k", 2: {1: 7}}"#,
            "<2! 200 UNAVAILABLE no leader",
            ">? GET www.example.com",
            "<4! RST_STREAM CANCEL",
        ],
    }
}

#[test]
fn each_cookie_is_followed_from_where_it_is_set() {
    let all = messages(&facts(&[
        client(GET),
        server("HTTP/1.1 204 OK\r\nSet-Cookie: id=abc; Path=/\r\nX-Api-Key: xyz\r\n\r\n"),
        client("GET /a HTTP/1.1\r\nHost: a\r\nCookie: theme=dark; id=abc\r\n\r\n"),
    ]));
    assert_eq!(all[1].detail, "Set-Cookie: id=***1; Path=/\nX-Api-Key: ***2");
    assert_eq!(all[2].detail, "Host: a\nCookie: theme=***3; id=***1");
    assert_eq!(Vec::from_iter(all.iter().map(|message| &message.kind)), ["GET", "204", "GET"]);
}

#[test]
fn a_body_that_was_not_all_kept_says_so_and_the_next_message_is_read() {
    let writes =
        [client(with_body("PUT /a HTTP/1.1", "0123456789")), client(GET), server("HTTP/1.1 204 OK\r\n\r\n")];
    let expected = [">? PUT /a 0123… (6 of its 49 bytes not recorded)", ">? GET /a", "<0 204"];
    assert_eq!(lines(&keeping(facts(&writes), 0, 43)), expected);
}

#[test]
fn a_secret_that_is_cut_off_is_hidden_without_a_number() {
    let request = with_body("PUT /a HTTP/1.1", r#"{"password":"sesame"}"#);
    let expected = [r#">? PUT /a {"password":"***… (cut off after 56 bytes)"#];
    assert_eq!(lines(&facts(&[client(&request[..56])])), expected);
}
