//! Tests of scenarios: what a file says is what is sent, and what is wrong in it is told with its line.

use super::session::Choice;
use super::*;
use crate::browsing::{Jar, Router};
use crate::connection::{Answer, Client, ClientOptions, Failure, Wire};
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

fn parse(text: &str) -> Result<Scenario, Fault> {
    Scenario::parse(text, Path::new(""))
}

pub(super) fn session(text: &str, seed: u64) -> Session {
    let scenario = parse(text).unwrap_or_else(|fault| panic!("{}", fault.in_file("x.toml", text)));
    let client = Client::new(Wire::default(), &ClientOptions::default()).expect("no files to read");
    let address = client.address(&"http://shop:81/v1/".parse().expect("a URL")).expect("a host");
    Session::new(Arc::new(scenario), Router::new(Arc::new(client), vec![address]), "7f", "secret", seed)
}

/// The two halves of serving a request that stands alone, without a connection between them.
impl Session {
    pub(super) fn request(&self, seq: u64) -> (usize, Vec<u8>) {
        let mut visit = self.visit(seq, seq);
        let Choice::Request(number) = self.choose(&mut visit) else { panic!("a flow") };
        let message = self.message(&self.scenario.load[number], &mut visit).expect("a valid URL");
        (number, message.bytes(&Jar::default()))
    }

    fn check(&self, number: usize, answer: &Answer) -> Result<(), Failure> {
        let (call, mut visit) = (&self.scenario.load[number], self.visit(0, 0));
        let message = self.message(call, &mut visit).expect("a valid URL");
        let found = self.examine(call, (&message, answer), &Jar::default(), &mut visit);
        found.map(|values| self.share(values)).map_err(|refusal| refusal.failure)
    }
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
        (with("method = 'a b'"), "x.toml:3: \"A B\" is not an HTTP method"),
        (with("once = true"), "x.toml:2: `once` is for the first steps of a flow"),
        (with("body = ''\nform.a = ''"), "x.toml:2: a request has one of `body`, "),
        (with("body_file = 'no/such'"), "x.toml:3: cannot read no/such"),
        (with("multipart = [{ name = 'a' }]"), "x.toml:3: a part has either a `value` or a `file`"),
        (with("extract.a = { pattern = '(' }"), "x.toml:3: invalid pattern: error: unclosed group"),
        (with("extract.a = { heder = 'etag' }"), "x.toml:3: expected a JSON pointer such as"),
        (with("slo = 'p95<fast'"), "x.toml:3: `p95<fast`: "),
        (with("[[data]]\nfile = 'no/such.csv'"), "x.toml:4: no/such.csv"),
        (alone("[[request]]\npath = 'http://a:b@c/'"), "x.toml:2: move the URL's credentials"),
        (alone("[[flow]]\nname = 'a'"), "x.toml:1: a flow needs at least one `[[flow.step]]`"),
        (alone("[[flow]]\nstep = [{ path = '/', weight = 2 }]"), "x.toml:2: a step has no weight"),
        (
            alone("[[flow]]\nstep = [{ path = '/', think = '3s..1s' }]"),
            "x.toml:2: expected the shorter time first",
        ),
        (alone("[[flow]]\nstep = [{ path = '/', once = true }]"), "x.toml:2: `once` is for the first steps"),
        (
            alone("[[flow]]\nstep = [{ path = '/${a}' }, { path = '/', extract.a = '' }]"),
            "x.toml:2: `${a}` is not extracted",
        ),
        (with("think = \"2\""), "x.toml:3: `2` is not a duration: "),
        (with("think = \"2s\""), "x.toml:3: `think` is the time since a value was extracted"),
        (with("status = [200, 99]"), "x.toml:3: status is [200,99]; allowed are numbers"),
        (with("status = \"2xx\""), "x.toml:3: status is \"2xx\"; allowed are"),
        (with("weight = 0"), "x.toml:3: 0 is not within 1 to 1000000"),
        (with("repeat = 5"), "x.toml:3: `repeat` is for setup and teardown"),
        (with("body = \"${cuonter}\""), "x.toml:3: `${cuonter}`: allowed are ${counter}, "),
        (with("extract.id = \"id\""), "x.toml:3: `id` is not a JSON pointer; for example"),
        (with("extract.run = \"/id\""), "x.toml:3: `run` is not a valid name"),
        (with("headers.expect = \"a\""), "x.toml:3: `expect` is set automatically"),
        (with("headers.\"a b\" = \"a\""), "x.toml:3: `a b` is not a valid header name"),
        (format!("values.id = \"1\"\n{}", with("extract.id = \"/id\"")), "x.toml:4: `id` is already defined"),
        (alone("[[request]]\npath = \"a\"\n"), "x.toml:2: a path must begin with `/`"),
        (alone("[[request]]\npath = \"/a b\"\n"), "x.toml:2: a path must begin with `/`"),
        (with("count = '/n'"), "x.toml:2: `count`, `missing` and `writes` are for `[[verify]]`"),
        (with("[[verify]]\npath = '/'"), "x.toml:4: `[[verify]]` needs `count = "),
        (
            with("[[verify]]\npath = '/'\ncount = ''\nwrites.a = 1"),
            "x.toml:6: no `[[request]]` or step has `name = ",
        ),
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
        let fault = parse(&text).expect_err(&text).in_file("x.toml", &text);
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
    assert_eq!(format!("{built:?}"), format!("{:?}", parse(SHOP).expect("a good scenario")));
    let error = ScenarioBuilder::default().request(Request::new("orders")).build().expect_err("no path");
    assert!(error.to_string().contains("a path must begin with `/`"), "{error}");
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

#[test]
fn values_are_encoded_as_the_content_type_asks() {
    let body = |keys: &str| {
        let request =
            text(session(&format!("values.v = 'a&b \"<'\n[[request]]\npath = '/'\n{keys}"), 1).request(0));
        request.split_once("\r\n\r\n").expect("a head").1.to_owned()
    };
    let typed =
        |content_type: &str| body(&format!("body = '${{v}}'\nheaders.content-type = '{content_type}'"));
    let json = "body = '\"${v}\"'\nheaders.content-type = 'application/vnd.api+json'";
    assert_eq!(body(json), r#""a&b \"<""#);
    assert_eq!(typed("application/x-www-form-urlencoded"), "a%26b%20%22%3C");
    assert_eq!(typed("Text/XML"), "a&#38;b &#34;&#60;");
    assert_eq!(typed("text/plain"), "a&b \"<");
    assert_eq!(body("form.'x y' = '=${v}'"), "x%20y=%3Da%26b%20%22%3C");
}

#[test]
fn answers_are_compared_as_their_content_type_asks() {
    let session = session("[[request]]\npath = '/'\ncontains = 'ü'\njson.'/n' = [7]\n", 1);
    let latin = Answer::new(200, *b"{\"n\": [7.0], \"s\": \"\xfc\"}");
    assert_eq!(session.check(0, &latin), Err(Failure::Unexpected));
    assert_eq!(
        session.check(0, &latin.with_header("Content-Type", "text/json; Charset=\"ISO-8859-1\"")),
        Ok(())
    );
    assert_eq!(session.check(0, &answer(200, "\u{feff}{\"n\": [7], \"s\": \"ü\"}")), Ok(()));
}

#[test]
fn a_value_is_found_in_a_header_and_by_a_pattern() {
    let session = session(
        "[[request]]\npath = '/'\nextract.a = { header = 'link', pattern = '<(.*)>; rel=next' }\n\
         extract.b = { pattern = 'value=\"(.*?)\"' }\n[[request]]\npath = '${a}&b=${b}'\nweight = 1000000\n",
        1,
    );
    let page = answer(200, "<input value=\"x&amp;y\">").with_header("content-type", "text/html");
    let page = page.with_header("link", "</1>; rel=prev").with_header("link", "</list?page=3>; rel=next");
    assert_eq!(session.check(0, &page), Ok(()));
    assert_eq!(text(session.request(0)), "GET /list?page=3&b=x%26y HTTP/1.1\r\nhost: shop:81\r\n\r\n");
}

#[test]
fn shared_headers_wait_for_their_values_and_stay_with_the_target() {
    let preview = session(
        "headers.authorization = 'Bearer ${token}'\n[[flow]]\nname = 'visit'\nstep = [\n\
         { path = '/login', extract.token = '/t' }, { path = '/a' }, { path = 'http://cdn/b' }, \n\
         { path = 'http://shop:81/c', basic_auth = { user = '${env:NOT_SET_ANYWHERE}' } }]",
        1,
    );
    assert_eq!(
        preview.preview(),
        "# flow: visit\n\nGET /v1/login HTTP/1.1\nhost: shop:81\n\n\
         GET /v1/a HTTP/1.1\nhost: shop:81\nauthorization: Bearer EXTRACTED\n\nGET /b HTTP/1.1\nhost: cdn\n\n\
         GET /c HTTP/1.1\nhost: shop:81\nauthorization: Basic Tk9UX1NFVF9BTllXSEVSRTo=\n\n"
    );
    assert_eq!(preview.scenario.unset_variables(), ["NOT_SET_ANYWHERE"]);
}

#[test]
fn a_variable_may_have_a_default_and_both_escapes_are_read() {
    let text = r#"
        [[request]]
        path = "/${env:CARGO_PKG_NAME:-other}/${env:NOT_SET_ANYWHERE:-a\u0020b}/${base64:env:NOT_SET_ANYWHERE:-c}"
        body = "$${counter} $${HOME} ${$}{counter}"
    "#;
    let sent = String::from_utf8(session(text, 1).request(7).1).expect("text");
    assert!(sent.starts_with("POST /v1/seedstorm-load-generator/a%20b/Yw%3D%3D "), "{sent}");
    assert!(sent.ends_with("\r\n$7 ${HOME} ${counter}"), "{sent}");
    assert!(parse(text).is_ok_and(|scenario| scenario.unset_variables().is_empty()));
}

#[test]
fn the_name_of_a_field_has_placeholders_only_on_request() {
    let file =
        |on: bool, body: &str| format!("[[request]]\npath = '/'\nplaceholders_in_names = {on}\n{body}");
    let sent = |on, body| String::from_utf8(session(&file(on, body), 1).request(7).1).expect("text");
    let form = "form.'a${counter}${env:NOT_SET_ANYWHERE:-b}' = '1'";
    assert!(sent(true, form).ends_with("\r\na7b=1"));
    assert!(sent(false, form).contains("\r\na%24%7Bcounter%7D%24%7Benv"));
    let parts = "multipart = [{ name = 'a${counter}', value = '1' }]";
    assert!(sent(true, parts).contains("name=\"a7\""));
    assert!(sent(false, parts).contains("name=\"a${counter}\""));
    let mistyped = "form.'${countre}' = '1'";
    assert!(parse(&file(true, mistyped)).is_err_and(|fault| fault.reason.contains("countre")));
    assert!(sent(false, mistyped).ends_with("\r\n%24%7Bcountre%7D=1"));
}

#[test]
fn an_error_page_is_quoted_without_the_secrets_of_the_query() {
    let session = session("[[request]]\npath = '/?q=shoes&key=typed&id=${env:NOT_SET_ANYWHERE:-a/b+1}'", 1);
    assert!(session.check(0, &answer(404, "no /?q=shoes&key=typed&id=a%2Fb%2B1")).is_err());
    let quoted = session.first_failure().expect("a failure");
    assert!(quoted.ends_with(": no /?q=shoes&key=***&id=***") && !quoted.contains("typed"), "{quoted}");
}

#[test]
fn a_syntax_error_names_a_character_that_does_not_show() {
    let text = "[[request]]\npath\u{a0}= '/'";
    let error = parse(text).expect_err("it is not TOML").in_file("x.toml", text);
    assert!(error.contains("no-break space"), "{error}");
}
