//! What was recorded is what is sent.

use super::replay::{har, send};
use super::seeded;
use http::HeaderMap;
use proptest::collection::{btree_map, vec};
use proptest::prelude::*;
use seedstorm_load::{Capture, Script};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::thread;

const REPLY: &[u8] =
    b"HTTP/1.1 200 OK\r\ncontent-type: text/html\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";
const BOUNDARY: &str = "recorded-boundary";

/// With the recorded host, and with the recorded boundary, which each sender draws.
#[derive(Clone, Debug, PartialEq)]
struct Request {
    line: String,
    headers: Vec<(String, Vec<u8>)>,
    body: Vec<u8>,
}

impl Request {
    fn bytes(&self) -> Vec<u8> {
        let mut all = format!("{} HTTP/1.1\r\n", self.line).into_bytes();
        for (name, value) in &self.headers {
            all.extend([name.as_bytes(), b": ", value, b"\r\n"].concat());
        }
        [&all[..], b"\r\n", &self.body].concat()
    }

    fn read(stream: &mut impl BufRead) -> Self {
        let mut lines = stream.split(b'\n').map(|line| line.unwrap().trim_ascii_end().to_vec());
        let line = String::from_utf8(lines.next().unwrap()).unwrap().replace(" HTTP/1.1", "");
        let header = |line: Vec<u8>| {
            let (name, value) = line.split_at(line.iter().position(|byte| *byte == b':').unwrap());
            (String::from_utf8(name.to_vec()).unwrap(), value[1..].trim_ascii().to_vec())
        };
        let mut headers = Vec::from_iter(lines.take_while(|line| !line.is_empty()).map(header));
        let place = |name: &str| headers.iter().position(|(own, _)| own.eq_ignore_ascii_case(name));
        let (host, length, content_type) = (place("host"), place("content-length"), place("content-type"));
        let text =
            |place: Option<usize>| place.map(|place| String::from_utf8_lossy(&headers[place].1).into_owned());
        let (mut body, media_type) =
            (vec![0; text(length).map_or(0, |text| text.parse().unwrap())], text(content_type));
        stream.read_exact(&mut body).unwrap();
        headers[host.unwrap()].1 = "localhost".into();
        if let Some((start, boundary)) = media_type.unwrap_or_default().split_once("boundary=") {
            let letters = String::from_iter(body.iter().copied().map(char::from)).replace(boundary, BOUNDARY);
            body = letters.chars().map(|letter| letter as u8).collect();
            headers[content_type.unwrap()].1 = format!("{start}boundary={BOUNDARY}").into();
            headers[length.unwrap()].1 = body.len().to_string().into();
        }
        Request { line, headers, body }
    }
}

/// A content type, and a body of that.
fn bodies() -> impl Strategy<Value = (String, Vec<u8>)> {
    let typed = |media_type: &'static str| move |body: String| (media_type.to_owned(), body.into_bytes());
    let field = "[a-d]{1,2}=([a-z*~@.+-]|%20|%C3%A4|%E4){0,6}";
    let more = "(; filename=\"[aä ;]{1,3}\\.txt\"(; filename\\*=utf-8''%C3%A4)?)?(\r\nContent-Type: text/plain)?(\r\nX-Part: 1)?";
    let part = ("[a-d]", more, vec(any::<u8>(), 0..9)).prop_map(|(name, more, contents)| {
        let head = format!("--{BOUNDARY}\r\nContent-Disposition: form-data; name=\"{name}\"{more}\r\n\r\n");
        [head.as_bytes(), &contents, b"\r\n"].concat()
    });
    prop_oneof![
        r#"\{ ?"[a-d]": ?(1\.50|-0|"\\u00e4 \$\{a\}"|\[ \]),"a":null\}"#.prop_map(typed("application/json")),
        vec(field, 1..5)
            .prop_map(|fields| fields.join("&"))
            .prop_map(typed("application/x-www-form-urlencoded")),
        field.prop_map(typed("application/x-www-form-urlencoded; charset=UTF-8")),
        "[ -~ä\r\n]{1,20}".prop_map(typed("text/plain")),
        vec(any::<u8>(), 1..20).prop_map(|bytes| ("application/octet-stream".to_owned(), bytes)),
        vec(part, 1..4).prop_map(|parts| {
            let body = [parts.concat(), format!("--{BOUNDARY}--\r\n").into()].concat();
            (format!("multipart/form-data; boundary={BOUNDARY}"), body)
        }),
    ]
}

fn requests() -> impl Strategy<Value = Request> {
    let name = "priority(-class)?|cache-control|pragma|dnt|sec-fetch-site|sec-ch-ua|content-encoding|if-match|x-[a-c]";
    let value = prop_oneof![
        "[a-z]([a-z=;,\" ä]{0,6}[a-z])?".prop_map(|text| format!("v{text}").into_bytes()),
        vec(0xa1..=0xff_u8, 1..4),
    ];
    let path = "(/[a-z]{1,4}(\\.js|\\.png|%20x)?){1,3}(\\?[a-c]=(\\+|%2B|[a-z]){0,3}(&[a-c]=?)?)?";
    let spellings = vec((any::<u8>(), any::<bool>()), 6);
    ("GET|POST|PUT|DELETE", path, btree_map(name, value, 0..4), bodies(), spellings).prop_map(
        |(method, path, mut headers, (content_type, mut body), spellings)| {
            headers.insert("host".into(), "localhost".into());
            if method == "GET" {
                body.clear();
            } else {
                headers.insert("content-type".into(), content_type.into());
                headers.insert("content-length".into(), body.len().to_string().into());
            }
            let spelled = |((name, value), (rank, is_in_capitals)): ((String, _), _)| {
                (rank, (if is_in_capitals { name.to_uppercase() } else { name }, value))
            };
            let ranked = BTreeSet::from_iter(headers.into_iter().zip(spellings).map(spelled));
            let headers = ranked.into_iter().map(|(_, header)| header).collect();
            Request { line: format!("{method} {path}"), headers, body }
        },
    )
}

/// What a server receives of a `script` with so many requests.
fn replayed(script: &Script, count: usize) -> Vec<Request> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let server = thread::spawn(move || {
        let serve = |stream: std::io::Result<std::net::TcpStream>| {
            let mut stream = BufReader::new(stream.unwrap());
            let request = Request::read(&mut stream);
            stream.get_mut().write_all(REPLY).unwrap();
            request
        };
        listener.incoming().take(count).map(serve).collect()
    });
    send(script, &url).unwrap();
    server.join().unwrap()
}

#[test]
fn random_traffic_is_replayed_in_the_same_bytes() {
    let result = seeded(200).run(&vec(requests(), 1..4), |recorded| {
        let exchange = |(connection, request): (u64, &Request)| {
            [(connection, true, request.bytes()), (connection, false, REPLY.to_vec())]
        };
        let traffic = Vec::from_iter((0..).zip(&recorded).flat_map(exchange));
        let script = Script::of_traffic(&traffic, &HeaderMap::new()).unwrap();
        prop_assert_eq!(script.steps().count(), recorded.len());
        prop_assert_eq!(replayed(&script, recorded.len()), recorded);
        Ok(())
    });
    result.expect("it holds");
}

#[test]
fn a_reply_without_a_length_has_ended_only_if_its_server_has_closed_first() {
    for (closers, is_kept) in [(&[false][..], true), (&[], false), (&[true, false], false)] {
        let mut capture = Capture::new(vec![80]);
        capture.add((0, 80), true, b"POST /notes HTTP/1.1\r\nhost: localhost\r\n\r\n".to_vec(), 0);
        capture.add((0, 80), false, REPLY.to_vec(), 1);
        capture.add((1, 80), true, b"GET /feed HTTP/1.1\r\nhost: localhost\r\n\r\n".to_vec(), 2);
        capture.add((1, 80), false, b"HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n{}\n".to_vec(), 3);
        closers.iter().for_each(|is_the_client| capture.add((1, 80), *is_the_client, Vec::new(), 4));
        let visit = capture.visit(&Default::default()).unwrap().text;
        assert_eq!((visit.contains("/feed"), visit.contains("Left out")), (is_kept, !is_kept), "{visit}");
    }
}

#[test]
fn a_known_secret_in_a_binary_body_becomes_a_variable_and_is_sent_as_it_was() {
    let secret = "Velvet ötter 77";
    let packed = [b"\x81\xa2pw\xb0", secret.as_bytes(), b"\xc3"].concat();
    let head = format!("--{BOUNDARY}\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\n");
    let form = [head.as_bytes(), &packed, format!("\r\n--{BOUNDARY}--\r\n").as_bytes()].concat();
    for (media_type, body) in [
        ("application/msgpack".to_owned(), packed),
        (format!("multipart/form-data; boundary={BOUNDARY}"), form),
    ] {
        let headers = [
            ("host", "localhost".to_owned()),
            ("content-type", media_type),
            ("content-length", body.len().to_string()),
        ];
        let headers = headers.map(|(name, value)| (name.to_owned(), value.into_bytes())).into();
        let request = Request { line: "POST /login".into(), headers, body };
        let mut capture = Capture::new(vec![80]);
        capture.look_for([secret.to_owned(), "not sent at all".to_owned()].into_iter());
        capture.add((0, 80), true, request.bytes(), 0);
        capture.add((0, 80), false, REPLY.to_vec(), 1);
        let visit = capture.visit(&Default::default()).unwrap();
        assert!(visit.text.contains("\"gaJwd7A=${env:SECRET}ww==\""), "{}", visit.text);
        assert_eq!(visit.secrets, [("SECRET".to_owned(), secret.to_owned())].into());
        let script = super::replay::read(&visit.text, &[("SECRET", secret)]).unwrap();
        assert_eq!(replayed(&script, 1), [request]);
    }
}

#[test]
fn a_body_may_be_in_a_file_directly_beside_its_har_file() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("0a1b.json"), r#"{"text":"milk"}"#).unwrap();
    let read = |name: &str| {
        let data = json!({"mimeType": "application/json", "text": "", "_file": name});
        let request = json!({"method": "POST", "url": "http://localhost/notes", "postData": data});
        std::fs::write(folder.path().join("visit.har"), har(&[json!({"request": request})])).unwrap();
        Script::read(&folder.path().join("visit.har"), &BTreeMap::new(), &HeaderMap::new())
    };
    assert_eq!(replayed(&read("0a1b.json").unwrap(), 1)[0].body, br#"{"text":"milk"}"#);
    for (name, words) in [("../0a1b.json", "directly beside"), ("gone.json", "keep the files")] {
        assert!(read(name).err().unwrap().to_string().contains(words), "{name}");
    }
}

#[test]
fn the_date_of_a_recording_may_have_an_offset_and_needs_no_quotes() {
    for date in ["\"2030-01-31T17:30:00+05:30\"", "2030-01-31T12:00:00Z", "2030-01-31 12:00:00"] {
        let text = format!("[recording]\ndate = {date}\n[[flow]]\n[[flow.step]]\npath = '/'");
        assert_eq!(
            super::replay::read(&text, &[]).unwrap().recorded_at_ms(),
            Some(1_896_091_200_000),
            "{date}"
        );
    }
}
