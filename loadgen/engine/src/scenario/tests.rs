//! Tests of scenarios: what a file says is what is sent, and what is wrong in it is told with its line.

use super::*;
use crate::connection::{Address, Answer, Failure, Wire};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

const SHOP: &str = r#"
headers.authorization = "Bearer ${token}"
values.customer = "c${zipf:1000}"

[[setup]]
path = "/customers"
body = '{"id": "c${counter}"}'
repeat = 1000

[[request]]
path = "/orders?customer=${customer}"
body = '{"customer": "${customer}", "number": ${counter}}'
status = 201
extract.order = "/id"

[[request]]
path = "/orders/${order}"
weight = 9
status = [200, 404]
json."/paid" = false
"#;

fn session(text: &str, seed: u64) -> Session {
    let scenario = Scenario::parse(text).unwrap_or_else(|fault| panic!("{}", fault.in_file("x.toml", text)));
    let url = reqwest::Url::parse("http://shop:81/v1/").expect("a good address");
    let addresses = Address::all(&[url], Wire::default()).expect("a host");
    Session::new(Arc::new(scenario), addresses, "7f", "secret", seed)
}

fn answer(status: u16, body: &str) -> Answer {
    Answer::new(status, body)
}

fn text(request: (usize, Vec<u8>)) -> String {
    String::from_utf8(request.1).expect("text")
}

#[test]
fn a_request_is_what_the_file_says() {
    let session = session(SHOP, 1);
    // There is no order yet, so each arrival makes one, whatever the weights say.
    let all: Vec<_> = (0..50).map(|seq| session.request(seq)).collect();
    assert!(all.iter().all(|(number, _)| *number == 0));
    let request = text(session.request(17));
    let customer = request.split_once("customer=").and_then(|(_, rest)| rest.split(' ').next());
    let customer = customer.expect("a customer in the path");
    let body = format!("{{\"customer\": \"{customer}\", \"number\": 17}}");
    let expected = format!(
        "POST /v1/orders?customer={customer} HTTP/1.1\r\nhost: shop:81\r\nauthorization: Bearer secret\r\n\
         content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    assert_eq!(request, expected);
    assert_eq!(session.check(0, &answer(201, "{\"id\": \"a/b\"}")), Ok(()));
    // Now they count, and the value is what was answered.
    let mut counts = BTreeMap::new();
    for seq in 0..10_000 {
        *counts.entry(session.request(seq).0).or_insert(0_u64) += 1;
    }
    assert!(counts[&0].abs_diff(1_000) < 200, "{counts:?}");
    let read = (0..).map(|seq| session.request(seq)).find(|(number, _)| *number == 1).expect("nine of ten");
    let expected = "GET /v1/orders/a%2Fb HTTP/1.1\r\nhost: shop:81\r\nauthorization: Bearer secret\r\n\r\n";
    assert_eq!(text(read), expected);
}

#[test]
fn one_seed_sends_the_same() {
    let all = |seed| {
        let session = session(SHOP, seed);
        (0..100).map(|seq| text(session.request(seq))).collect::<Vec<_>>()
    };
    assert_eq!(all(1), all(1));
    assert_ne!(all(1), all(2));
}

#[test]
fn an_answer_is_judged_by_status_and_body() {
    let session = session(SHOP, 1);
    let table = [
        (0, answer(201, "{\"id\":7}"), Ok(())),
        (0, answer(200, "{\"id\":7}"), Err(Failure::Status(200))),
        (0, answer(201, "{\"id\":null}"), Err(Failure::Unexpected)),
        (0, answer(201, "created"), Err(Failure::Unexpected)),
        (1, answer(404, "{\"paid\":false}"), Ok(())),
        (1, answer(200, "{\"paid\":true}"), Err(Failure::Unexpected)),
    ];
    for (number, answer, expected) in table {
        let body = String::from_utf8_lossy(&answer.body);
        assert_eq!(session.check(number, &answer), expected, "{number}: {body}");
    }
    let first = session.first_failure().expect("there were some");
    assert_eq!(first, "POST /orders?customer=${customer}: status 200: {\"id\":7}");
    // Without a word about it, every 2xx will do; a text is found in any body, and may be kept whole.
    let plain = self::session("[[request]]\npath = \"/\"\ncontains = \"ell\"\nextract.all = \"\"\n", 1);
    assert_eq!(plain.check(0, &answer(204, "hello")), Ok(()));
    assert_eq!(plain.check(0, &answer(204, "help")), Err(Failure::Unexpected));
    assert_eq!(plain.check(0, &answer(302, "hello")), Err(Failure::Status(302)));
}

#[test]
fn checks_see_the_unpacked_body() {
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    std::io::Write::write_all(&mut packer, b"{\"id\": 7}").expect("memory");
    let packed = Answer::new(200, packer.finish().expect("memory")).with_header("content-encoding", "gzip");
    let session = session("[[request]]\npath = '/'\ncontains = 'id'\njson.'/id' = 7\n", 1);
    assert_eq!(session.check(0, &packed), Ok(()));
    let damaged = answer(200, "{\"id\": 7}").with_header("content-encoding", "gzip");
    assert_eq!(session.check(0, &damaged), Err(Failure::Undecodable));
}

#[test]
fn what_is_wrong_is_told_with_its_line_and_what_is_allowed() {
    let with = |line: &str| format!("[[request]]\npath = \"/\"\n{line}\n");
    let alone = str::to_owned;
    let table = [
        (alone(""), "x.toml:1: no request; a scenario needs at least `[[request]]`"),
        (alone("[[request]]\npath = \"/"), "x.toml:2: "),
        (alone("[[request]]\nmethod = \"GET\"\n"), "missing field `path`"),
        (with("wieght = 3"), "x.toml:3: unknown field `wieght`, expected one of `path`, `method`"),
        (with("method = \"get\""), "x.toml:3: method is `get`; allowed are GET, POST"),
        (with("think = \"2\""), "x.toml:3: `2` is not a duration: "),
        (with("think = \"2s\""), "x.toml:3: `think` is the time since a value was extracted"),
        (with("status = [200, 99]"), "x.toml:3: status is [200,99]; allowed are numbers"),
        (with("status = \"ok\""), "x.toml:3: status is \"ok\"; allowed are"),
        (with("weight = 0"), "x.toml:3: 0 is not within 1 to 1000000"),
        (with("repeat = 5"), "x.toml:3: `repeat` is for setup and teardown"),
        (with("body = \"${cuonter}\""), "x.toml:3: `${cuonter}`: allowed are ${counter}, "),
        (with("extract.id = \"id\""), "x.toml:3: `id` is not a JSON pointer; for example"),
        (with("extract.run = \"/id\""), "x.toml:3: `run` is not a valid name"),
        (with("headers.host = \"a\""), "x.toml:3: `host` is set automatically"),
        (with("headers.\"a b\" = \"a\""), "x.toml:3: `a b` is not a valid header name"),
        (format!("values.id = \"1\"\n{}", with("extract.id = \"/id\"")), "x.toml:4: `id` is already defined"),
        (alone("[[request]]\npath = \"a\"\n"), "x.toml:2: a path must begin with `/`"),
        (alone("[[request]]\npath = \"/a b\"\n"), "x.toml:2: a path must begin with `/`"),
        (with("count = '/n'"), "x.toml:2: `count`, `missing` and `writes` are for `[[verify]]`"),
        (with("[[verify]]\npath = '/'"), "x.toml:4: `[[verify]]` needs `count = "),
        (with("[[verify]]\npath = '/'\ncount = ''\nwrites.a = 1"), "x.toml:6: no `[[request]]` has `name = "),
        (
            with("name = 'a'\nextract.id = ''\n[[verify]]\npath = '/${id}'\ncount = ''\nwrites.a = 1"),
            "x.toml:6: `${id}` is not available before the load",
        ),
        // It would wait for itself.
        (
            alone("[[request]]\npath = \"/${id}\"\nextract.id = \"/id\"\n"),
            "x.toml:2: `${id}` is not extracted by any earlier request",
        ),
    ];
    for (text, expected) in table {
        let fault = Scenario::parse(&text).expect_err(&text).in_file("x.toml", &text);
        assert!(fault.contains(expected), "{text}\n{fault}\n{expected}");
    }
}

#[test]
fn who_thinks_uses_only_values_of_that_age() {
    let session = |think: &str| {
        let text = "[[request]]\npath = \"/a\"\nextract.a = \"/a\"\n\
                    [[request]]\npath = \"/b/${a}\"\nweight = 9\n";
        self::session(&format!("{text}think = \"{think}\"\n"), 1)
    };
    let extract = |session: &Session, value: u64| {
        assert_eq!(session.check(0, &answer(200, &format!("{{\"a\":{value}}}"))), Ok(()));
    };
    let (patient, quick) = (session("1h"), session("200ms"));
    extract(&patient, 0);
    extract(&quick, 0);
    std::thread::sleep(Duration::from_millis(201));
    assert!((0..50).all(|seq| patient.request(seq).0 == 0));
    // Many new values do not push out the one that may be used.
    (1..=1_500).for_each(|value| extract(&quick, value));
    let read = (0..50).map(|seq| quick.request(seq)).find(|(number, _)| *number == 1);
    assert!(text(read.expect("nine of ten")).starts_with("GET /v1/b/"));
}

#[test]
fn a_request_may_wait_for_one_that_waits_for_another() {
    let text = "[[request]]\npath = \"/c/${b}\"\n[[request]]\npath = \"/b/${a}\"\nextract.b = \"/b\"\n\
                [[request]]\npath = \"/a\"\nextract.a = \"/a\"\n";
    let session = session(text, 1);
    assert!((0..30).all(|seq| session.request(seq).0 == 2));
    assert_eq!(session.check(2, &answer(200, "{\"a\":1}")), Ok(()));
    assert!((0..30).all(|seq| session.request(seq).0 != 0));
    assert_eq!(session.check(1, &answer(200, "{\"b\":1}")), Ok(()));
    assert!((0..30).any(|seq| session.request(seq).0 == 0));
}

#[test]
fn code_builds_what_a_file_says() {
    let body = r#"{"customer": "${customer}", "number": ${counter}}"#;
    let order = Request::new("/orders?customer=${customer}").body(body);
    let built = ScenarioBuilder::default()
        .header("authorization", "Bearer ${token}")
        .value("customer", "c${zipf:1000}")
        .setup(Request::new("/customers").body(r#"{"id": "c${counter}"}"#).repeat(1000))
        .request(order.status(&[201]).extract("order", "/id"))
        .request(Request::new("/orders/${order}").weight(9).status(&[200, 404]).json("/paid", false));
    let built = built.build().and_then(|source| source.read()).expect("a good scenario");
    assert_eq!(format!("{built:?}"), format!("{:?}", Scenario::parse(SHOP).expect("a good scenario")));
    let error = ScenarioBuilder::default().request(Request::new("orders")).build().expect_err("no path");
    assert!(error.to_string().contains("a path must begin with `/`"), "{error}");
}

#[test]
fn scenarios_are_mixed_by_weight() {
    let one = session("request = [{ path = '/a' }, { path = '/b' }]", 1);
    let other = session("request = [{ path = '/c' }, { path = '/d', status = 404 }]", 1);
    let mix = Mix::new(vec![(one, 3), (other, 1)], 1);
    let mut counts = [0_u32; 4];
    for seq in 0..4_000 {
        let request = mix.request(seq);
        counts[request.0] += 1;
        let (_, path) = mix.label(request.0);
        assert!(text(request).starts_with(&format!("GET /v1{path} ")));
    }
    for (count, expected) in counts.into_iter().zip([1_500, 1_500, 500, 500]) {
        assert!(count.abs_diff(expected) < 130, "{counts:?}");
    }
    assert_eq!([1, 3].map(|number| mix.check(number, &answer(404, "")).is_ok()), [false, true]);
}

#[test]
fn a_request_may_ask_for_a_connection_of_its_own() {
    let session = session("request = [{ path = '/a', headers.connection = 'close' }]", 1);
    assert_eq!(text(session.request(0)), "GET /v1/a HTTP/1.1\r\nhost: shop:81\r\nconnection: close\r\n\r\n");
}

#[test]
fn head_is_sent_without_a_length() {
    let session = session("request = [{ path = '/a', method = 'HEAD' }]", 1);
    assert_eq!(text(session.request(0)), "HEAD /v1/a HTTP/1.1\r\nhost: shop:81\r\n\r\n");
}
