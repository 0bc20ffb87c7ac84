//! HTTP, and bodies, that make no sense.

use super::wire::{Heard, head, say};
use super::{Options, Seen};
use crate::draw::Draw;
use std::sync::Arc;

const RANDOM: usize = 300;

/// Sends each, and says which was not treated as it should be.
async fn each(options: &Options, cases: Vec<(&'static str, Vec<u8>)>, is_right: fn(&Heard) -> bool) -> Seen {
    let count = cases.len();
    let mut wrong = Vec::new();
    for (what, bytes) in cases {
        let heard = say(options, &bytes).await;
        if !is_right(&heard) {
            wrong.push(format!("{what}: {}", heard.shown()));
        }
    }
    let seen = if wrong.is_empty() { format!("as expected in all {count} cases") } else { wrong.join("; ") };
    (seen, wrong.is_empty())
}

pub(super) async fn http(options: Arc<Options>) -> Seen {
    let get = head(&options, "GET", &options.path);
    let post = head(&options, "POST", "/metrics");
    let bytes = |text: String| text.into_bytes();
    let cases = vec![
        ("no request line", b"GARBAGE\r\n\r\n".to_vec()),
        ("another version", bytes(get.replacen("HTTP/1.1", "HTTP/9.9", 1) + "\r\n")),
        ("another protocol", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03".to_vec()),
        ("an unnegotiated HTTP/2 preface", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec()),
        ("a header without a colon", bytes(format!("{get}Colon x\r\n\r\n"))),
        ("a space in a header's name", bytes(format!("{get}Sp ace: x\r\n\r\n"))),
        ("a length that is not a number", bytes(format!("{post}Content-Length: ten\r\n\r\n"))),
        ("two lengths", bytes(format!("{post}Content-Length: 2\r\nContent-Length: 9\r\n\r\n{{}}"))),
        ("a negative length", bytes(format!("{post}Content-Length: -1\r\n\r\n"))),
        ("a huge header", bytes(format!("{get}X-Huge: {}\r\n\r\n", "h".repeat(2 << 20)))),
        ("two thousand headers", bytes(format!("{get}{}\r\n", "X-One: 1\r\n".repeat(2000)))),
        ("a one-megabyte path", bytes(head(&options, "GET", &format!("/{}", "p".repeat(1 << 20))) + "\r\n")),
    ];
    each(&options, cases, Heard::is_refusal).await
}

pub(super) async fn lengths(options: Arc<Options>) -> Seen {
    let body = r#"{"metric_name":"abuse","value":1}"#;
    let post = |length: &str, body: &str| {
        let head = head(&options, "POST", "/metrics");
        format!("{head}Content-Type: application/json\r\n{length}\r\n\r\n{body}").into_bytes()
    };
    let cases = vec![
        ("more announced than sent", post("Content-Length: 500", body)),
        ("less announced than sent", post("Content-Length: 9", body)),
        ("a hundred gigabytes announced", post("Content-Length: 99999999999", body)),
        ("a chunk without a length", post("Transfer-Encoding: chunked", "zz\r\n{}\r\n0\r\n\r\n")),
        ("a chunk that is too short", post("Transfer-Encoding: chunked", "ffff\r\n{}\r\n0\r\n\r\n")),
        ("no last chunk", post("Transfer-Encoding: chunked", "2\r\n{}\r\n")),
    ];
    each(&options, cases, Heard::is_refusal).await
}

pub(super) async fn types(options: Arc<Options>) -> Seen {
    let post = |kind: &str, body: &[u8]| {
        let head = head(&options, "POST", "/metrics");
        let head = format!("{head}Content-Type: {kind}\r\nContent-Length: {}\r\n\r\n", body.len());
        [head.as_bytes(), body].concat()
    };
    let json = |body: &str| post("application/json", body.as_bytes());
    let cases = vec![
        ("nothing", json("")),
        ("null", json("null")),
        ("a list", json("[1,2,3]")),
        ("a number for a name", json(r#"{"metric_name":7,"value":1}"#)),
        ("a string for a number", json(r#"{"metric_name":"abuse","value":"1"}"#)),
        ("a number out of range", json(r#"{"metric_name":"abuse","value":1e999}"#)),
        ("nested a thousand levels deep", json(&format!("{}{}", "[".repeat(1000), "]".repeat(1000)))),
        ("a megabyte", json(&format!(r#"{{"metric_name":"{}","value":1}}"#, "n".repeat(1 << 20)))),
        ("no UTF-8", post("application/json", b"{\"metric_name\":\"\xff\xfe\",\"value\":1}")),
        ("a picture", post("image/png", b"\x89PNG\r\n\x1a\n")),
    ];
    each(&options, cases, |heard| heard.is_refusal() && !heard.statuses().is_empty()).await
}

pub(super) async fn bytes(options: Arc<Options>) -> Seen {
    let mut draw = Draw::new(options.seed);
    let cases = (0..RANDOM).map(|_| ("random bytes", random(&options, &mut draw))).collect();
    each(&options, cases, |heard| heard.ended && heard.statuses().iter().all(|status| *status < 500)).await
}

/// Random bytes, alone, as a body, or in the place of some of a request.
fn random(options: &Options, draw: &mut Draw) -> Vec<u8> {
    let count = draw.below(2000) + 1;
    let noise: Vec<u8> = (0..count).map(|_| draw.below(256) as u8).collect();
    let (get, post) = (head(options, "GET", "/metrics/abuse?limit=3"), head(options, "POST", "/metrics"));
    let whole = match draw.below(4) {
        0 => return noise,
        1 => return [format!("{post}Content-Length: {count}\r\n\r\n").as_bytes(), &noise].concat(),
        2 => format!("{get}Accept: application/json\r\n\r\n"),
        _ => format!(
            "{post}Idempotency-Key: k\r\nContent-Length: 33\r\n\r\n{{\"metric_name\":\"abuse\",\"value\":1}}"
        ),
    };
    mutated(whole.into_bytes(), draw)
}

/// Some of its bytes changed, cut out, doubled or cut off.
fn mutated(mut bytes: Vec<u8>, draw: &mut Draw) -> Vec<u8> {
    for _ in 0..=draw.below(5) {
        if bytes.len() < 2 {
            break;
        }
        let (place, other) =
            (draw.below(bytes.len() as u64) as usize, draw.below(bytes.len() as u64) as usize);
        match draw.below(5) {
            0 => bytes[place] = draw.below(256) as u8,
            1 => drop(bytes.remove(place)),
            2 => bytes.insert(place, bytes[other]),
            3 => bytes[place] ^= 1 << draw.below(8),
            _ => bytes.truncate(place.max(1)),
        }
    }
    bytes
}
