//! Recordings that are replayed unedited, against a server whose ids and tokens are not the recorded ones.

use super::har::entry;
use super::{file, seeded};
use crate::server::{Received, Server};
use data_encoding::BASE64;
use futures::future::BoxFuture;
use http::HeaderMap;
use parking_lot::Mutex;
use proptest::prelude::*;
use seedstorm_load::connection::{Client, ClientOptions, Network, Socket, Wire};
use seedstorm_load::{Logins, Script, Setback, Visitor};
use serde_json::{Value, json};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;

struct Loopback;

impl Network for Loopback {
    fn dial(&self, host: &str, port: u16) -> BoxFuture<'static, std::io::Result<Box<dyn Socket>>> {
        assert_eq!(host, "127.0.0.1");
        Box::pin(
            async move { Ok(Box::new(TcpStream::connect(("127.0.0.1", port)).await?) as Box<dyn Socket>) },
        )
    }

    fn spawn(&self, task: BoxFuture<'static, ()>) {
        tokio::spawn(task);
    }

    /// The pauses of a flow take no time.
    fn sleep(&self, time: Duration) -> BoxFuture<'static, ()> {
        Box::pin(tokio::time::sleep(if time > Script::THINK_MAX { time } else { Duration::ZERO }))
    }
}

pub(super) fn send(script: &Script, url: &str) -> Result<(), Setback> {
    let client =
        Client::new(Wire::default(), &ClientOptions::default()).expect("a client").on(Arc::new(Loopback));
    let address = client.address(&url.parse().expect("a URL")).expect("an address");
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let mut visitor =
            Visitor::new(script.begin("", 1), (client, Arc::new(Loopback)), address, Duration::from_secs(60));
        visitor.send(0, &mut Logins::default()).await
    })
}

pub(super) fn read(text: &str, variables: &[(&str, &str)]) -> Result<Script, String> {
    let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
    Script::read(file(text).path(), &variables, &HeaderMap::new()).map_err(|error| error.to_string())
}

pub(super) fn har(entries: &[Value]) -> String {
    json!({"log": {"entries": entries}}).to_string()
}

/// What a server receives that gives these answers in turn, and then 200.
#[track_caller]
pub(super) fn replay(script: &Script, answers: &[&'static str]) -> Vec<Received> {
    let answers = Mutex::new(std::collections::VecDeque::from(answers.to_vec()));
    let server = Server::answering(move |_| {
        let text = answers.lock().pop_front().unwrap_or("200");
        let (head, body) = text.split_once("\n\n").unwrap_or((text, ""));
        let headers = head.lines().filter_map(|line| line.split_once(": "));
        let head = headers
            .fold(http::Response::builder().status(&head[..3]), |all, (name, it)| all.header(name, it));
        head.body(body.into()).expect("a response")
    });
    let result = send(script, &server.url("/"));
    assert!(result.is_ok(), "{result:?} after {:?}", server.received());
    server.received()
}

pub(super) fn lines(all: &[Received]) -> Vec<String> {
    all.iter().map(|it| format!("{} {} {}", it.method, it.uri, it.text()).trim_end().to_owned()).collect()
}

#[test]
fn a_visit_to_html_pages_gets_the_new_ids_tokens_and_origin() {
    let form = "content-type: application/x-www-form-urlencoded\norigin: https://shop.example\nreferer: https://shop.example/a";
    let text = har(&[
        entry(0, "GET /", "200\n\n<script>csrfToken: 'old0123456789abcdef'</script>"),
        entry(0, "GET /app.js", "200"),
        entry(
            1,
            &format!("POST /join\n{form}\n\n_csrf=old0123456789abcdef&password=s3cret&retype=s3cret"),
            "302\nset-cookie: sid=old",
        ),
        entry(
            2,
            &format!("POST /lists\ncookie: sid=old\n{form}\n\ntitle=News"),
            "303\nlocation: /tasks/4/show",
        ),
        entry(
            3,
            "GET /tasks/4/show\ncookie: sid=old",
            "200\n\n<a href='/list/1'>Old</a><a href='/list/2'>News</a>",
        ),
        entry(4, "POST /list/2/remove\ncookie: sid=old", "409"),
    ]);
    let answers = [
        "200\n\n<script>csrfToken: 'new-token'</script>",
        "302\nlocation: /\nset-cookie: sid=new; Secure; Domain=shop.example; Expires=Wed, 01-Jan-2020 00:00:00 GMT\n\
         date: Tue, 01 Jan 2019 00:00:00 GMT",
        "303\nlocation: /tasks/40/show",
        "200\n\n<a href='/list/20'>News</a>",
        "409",
    ];
    let script = read(&text, &[]).expect("a flow");
    let sent = replay(&script, &answers);
    let expected = [
        "POST /join _csrf=new-token&password=s3cret&retype=s3cret",
        "POST /lists title=News",
        "GET /tasks/40/show",
        "POST /list/20/remove",
    ];
    assert_eq!(lines(&sent[1..]), expected);
    let origin = format!("http://{}", sent[2].header("host"));
    assert_eq!(
        ["cookie", "origin", "referer"].map(|it| sent[2].header(it)),
        ["sid=new", &origin, &format!("{origin}/a")]
    );
    assert_eq!([script.secrets(), script.omissions()], [["s3cret"], ["Left out: static assets (1)."]]);
    assert_eq!((script.recorded_at_ms(), script.is_generated()), (Some(1_896_087_600_000), false));
    let script = read(&text, &[("PASSWORD", "other")]).expect("a flow");
    assert_eq!(replay(&script, &answers)[1].text(), "_csrf=new-token&password=other&retype=other");
    assert_eq!(script.secrets(), ["other", "s3cret"]);
}

#[test]
fn tokens_in_the_names_of_fields_and_short_codes_in_paths_are_linked() {
    let order = |code| format!("200\n\n<a href='/orders/{code}/'>");
    let page = |wizard, guard, product| {
        format!(
            "200\n\n<input name='prefix' value='{wizard}'><input name='{guard}' value='1'>\
             <input name='billingAddressLine2'><a href='/products/{product}/'>"
        )
    };
    let (wizard, guard) = ("y47etNpuTPBkzdiTboYPEy", "0f8fad5bd9cb469fa16570867728950e");
    let (form, parts) = ("application/x-www-form-urlencoded", "multipart/form-data; boundary=b");
    let part = format!("--b\r\nContent-Disposition: form-data; name=\"{wizard}-step\"\r\n\r\n2\r\n--b--\r\n");
    let text = har(&[
        entry(0, "GET /", &page(wizard, guard, "SKU123")),
        entry(
            1,
            &format!("POST /a\ncontent-type: {form}\n\n{wizard}-step=1&billingAddressLine2=x&${{uuid}}=y"),
            &order("M0AGH"),
        ),
        entry(2, &format!("POST /b\ncontent-type: {parts}\n\n{part}"), "200"),
        entry(3, &format!("GET /orders/M0AGH/?{guard}=1"), "200"),
        entry(4, "GET /products/SKU123/", "200"),
    ]);
    let sent = replay(
        &read(&text, &[]).expect("a flow"),
        &[page("wizard", "guard", "NEW200").leak(), order("QWERT").leak()],
    );
    assert_eq!(sent[1].text(), "wizard-step=1&billingAddressLine2=x&${uuid}=y");
    assert!(sent[2].text().contains("name=\"wizard-step\""), "{}", sent[2].text());
    assert_eq!(lines(&sent[3..]), ["GET /orders/QWERT/?guard=1", "GET /products/SKU123/"]);
}

#[test]
fn a_constant_in_a_path_stays_and_a_drawn_name_of_a_page_does_not() {
    let text = har(&[
        entry(0, "GET /", "200\n\n<a href='/pairs/EURUSD'><a href='/pairs/USDJPY'>"),
        entry(1, "POST /pairs/EURUSD", "302\nlocation: /pastes/QWERTZUP.html"),
        entry(2, "GET /pastes/QWERTZUP.html?code=a!b*c$d0123456789", "200"),
        entry(3, "POST /run?code=console.log(12345)", "200"),
    ]);
    let script = read(&text, &[]).expect("a flow");
    let answers =
        ["200\n\n<a href='/pairs/USDJPY'><a href='/pairs/EURUSD'>", "302\nlocation: /pastes/ASDFGH.html"];
    let sent = lines(&replay(&script, &answers));
    assert!(sent[1] == "POST /pairs/EURUSD" && sent[2].starts_with("GET /pastes/ASDFGH.html?"), "{sent:?}");
    assert_eq!(script.secrets(), ["a!b*c$d0123456789"]);
}

#[test]
fn a_reply_whose_body_was_not_recorded_is_named() {
    let mut entries = [entry(0, "GET /", "200\n\n{}"), entry(1, "GET /job", "200")];
    entries[1]["response"]["content"] = json!({"mimeType": "application/json", "size": -1});
    assert_eq!(
        read(&har(&entries), &[]).expect("a flow").omissions(),
        ["Left out: the ids and tokens in replies whose bodies were not recorded (1), from entry 2 on."]
    );
}

#[test]
fn an_export_without_credentials_still_logs_in() {
    let text = har(&[
        entry(0, "POST /login\n\n{\"password\": \"s3cret\"}", "200\n\n{\"access_token\": \"old-token\"}"),
        entry(1, "GET /me", "200"),
    ]);
    let sent =
        replay(&read(&text, &[]).expect("a flow"), &["200\nset-cookie: a=b\n\n{\"access_token\": \"new\"}"]);
    assert_eq!([sent[1].header("authorization"), sent[1].header("cookie")], ["Bearer new", "a=b"]);
}

#[test]
fn a_session_that_is_signed_anew_stays_with_its_user() {
    let text = har(&[
        entry(0, "POST /login", "200\nset-cookie: sid=the-session-of-ann-1"),
        entry(1, "POST /login", "200\nset-cookie: sid=the-session-of-bob-1"),
        // No response has set this one.
        entry(2, "GET /bob\ncookie: sid=the-session-of-bob-2", "200\nset-cookie: sid=the-session-of-bob-3"),
        entry(3, "GET /ann\ncookie: sid=the-session-of-ann-1", "200\nset-cookie: sid=the-session-of-ann-2"),
        // Its page has begun before the last response.
        entry(4, "GET /bob\ncookie: sid=the-session-of-bob-1", "200"),
        entry(5, "GET /stranger\ncookie: sid=the-session-of-nobody", "401"),
    ]);
    let answers = ["200\nset-cookie: sid=A", "200\nset-cookie: sid=B", "200", "200", "200", "401"];
    let sent = replay(&read(&text, &[]).expect("a flow"), &answers);
    let cookies = Vec::from_iter(sent[2..].iter().map(|it| it.header("cookie")));
    assert_eq!(cookies, ["sid=B", "sid=A", "sid=B", "sid=the-session-of-nobody"]);
}

#[test]
fn a_password_is_known_by_its_field_in_the_page() {
    let form = "content-type: application/x-www-form-urlencoded";
    let text = har(&[
        entry(0, "GET /", "200\n\n<input name='u'><input name=\"p\" type=\"password\">"),
        entry(1, &format!("POST /\n{form}\n\nu=ann&p=s3cret"), "200"),
    ]);
    let script = read(&text, &[("PASSWORD", "other")]).expect("a flow");
    assert_eq!(replay(&script, &[])[1].text(), "u=ann&p=other");
    assert_eq!(script.secrets(), ["other", "s3cret"]);
}

#[test]
fn a_client_with_tokens_that_has_ignored_its_cookies_does_so_again() {
    let text = har(&[
        entry(0, "POST /login", "200\nset-cookie: sid=old\n\n{\"token\": \"old-token-1\"}"),
        entry(1, "GET /me\nauthorization: Bearer old-token-1", "302\nlocation: /Users/Display.html"),
        entry(2, "GET /Users/Display.html", "200"),
    ]);
    let script = read(&text, &[]).expect("a flow");
    let sent = replay(&script, &["200\nset-cookie: sid=new\n\n{\"token\": \"new\"}", "302"]);
    assert_eq!(
        [sent[1].header("authorization"), sent[1].header("cookie"), sent[2].header("cookie")],
        ["Bearer new", "", ""]
    );
    assert_eq!(script.steps().last().expect("a step").name, "GET /Users/Display.html");
}

#[test]
fn a_token_that_a_script_has_escaped_is_linked() {
    let form = "content-type: application/x-www-form-urlencoded";
    let text = har(&[
        entry(0, "GET /", "200\n\n<script>set({\"csrfToken\":\"old0123456789abcdef+\\\\\"})</script>"),
        entry(1, &format!("POST /api\n{form}\n\ntoken=old0123456789abcdef%2B%5C"), "200"),
    ]);
    let sent =
        replay(&read(&text, &[]).expect("a flow"), &["200\n\n<script>set({\"csrfToken\":\"new+\\\\\"})"]);
    assert_eq!(sent[1].text(), "token=new%2B%5C");
}

#[test]
fn a_request_whose_body_was_not_recorded_is_left_out_by_name() {
    let text = har(&[entry(0, "GET /", "200"), entry(1, "POST /files\ncontent-length: 362", "200")]);
    let script = read(&text, &[]).expect("a flow");
    assert_eq!(lines(&replay(&script, &[])), ["GET /"]);
    assert!(script.omissions()[0].contains("the POST of entry 2, whose body was not recorded"));
}

#[test]
fn a_step_is_named_after_its_operation_where_one_url_serves_many() {
    let text = har(&[
        entry(0, "POST /?controller=Task&action=save&id=7\n\ntitle=a", "200"),
        entry(1, "POST /wiki\n\ndo=edit&method=cash&action=0123456789", "200"),
        entry(2, "POST /graphql\n\n{\"query\": \"mutation AddItem($id: ID) { add }\"}", "200"),
        entry(3, "POST /rpc\n\n{\"jsonrpc\": \"2.0\", \"method\": \"task.close\"}", "200"),
        entry(4, "POST /payments\n\n{\"method\": \"cash\", \"query\": \"shoes\"}", "200"),
    ]);
    let names = Vec::from_iter(read(&text, &[]).expect("a flow").steps().map(|it| it.name));
    let expected = [
        "POST / (Task save)",
        "POST /wiki (edit)",
        "POST /graphql (AddItem)",
        "POST /rpc (task.close)",
        "POST /payments",
    ];
    assert_eq!(names, expected);
}

#[test]
fn a_new_cookie_replaces_that_of_a_copied_command() {
    let text =
        "\u{feff}# A visit\r\ncurl http://a/login -u ann:pw\r\ncurl http://a/me -b 'sid=old; theme=dark'\r\n";
    let sent = replay(&read(text, &[]).expect("a flow"), &["200\nset-cookie: sid=new"]);
    assert_eq!(
        [sent[0].header("authorization"), sent[1].header("cookie")],
        ["Basic YW5uOnB3", "theme=dark; sid=new"]
    );
}

#[test]
fn each_request_of_a_suite_goes_out_as_its_own_user_however_the_bytes_were_cut() {
    let packed = zstd::encode_all(&br#"{"token": "old-token-of-bob"}"#[..], 1).expect("it is in memory");
    let head = "HTTP/1.1 200 OK\r\nset-cookie: sid=b\r\ncontent-encoding: zstd\r\ntransfer-encoding: chunked";
    let chunked =
        [format!("{head}\r\n\r\n{:x}\r\n", packed.len()).as_bytes(), &packed, b"\r\n0\r\n\r\n"].concat();
    let traffic: [(u64, bool, &[u8]); 9] = [
        (1, true, b"POST /login HTTP/1.1\r\nHost: api\r\nContent-Length: 3\r\n\r\nann"),
        (2, true, b"POST /login HTTP/1.1\r\ntransfer-encoding: chunked\r\n\r\n3\r\nbob\r\n0\r\n\r\n"),
        (2, false, &chunked),
        (1, false, b"HTTP/1.1 204 OK\r\nSet-Cookie: sid=a\r\n\r\n"),
        (3, true, b"\x16\x03\x01"),
        (1, true, b"HEAD /me HTTP/1.1\r\nCookie: sid=a\r\n\r\nGET /me HTTP/1.1\r\n\r\n"),
        (1, false, b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nHTTP/1.1 401 No\r\n\r\nuntil the end"),
        (2, true, b"GET /me HTTP/1.1\r\ncookie: sid=b\r\nauthorization: Bearer old-token-of-bob\r\n\r\n"),
        (2, false, b"HTTP/1.1 204 OK\r\n\r\n"),
    ];
    let result = seeded(20).run(&(1..60_usize), |size| {
        let cut = traffic
            .iter()
            .flat_map(|&(id, side, all)| all.chunks(size).map(move |it| (id, side, it.to_vec())));
        let script = Script::of_traffic(&cut.collect::<Vec<_>>(), &HeaderMap::new()).expect("a flow");
        let sent = replay(
            &script,
            &["200\nset-cookie: sid=A", "200\nset-cookie: sid=B\n\n{\"token\": \"T\"}", "200", "401"],
        );
        let seen: Vec<_> = sent
            .iter()
            .map(|it| [it.text(), it.header("cookie"), it.header("authorization")].join("|"))
            .collect();
        prop_assert_eq!(seen, ["ann||", "bob||", "|sid=A|", "||", "|sid=B|Bearer T"]);
        prop_assert_eq!(
            script.omissions(),
            ["Left out: connections with something other than plain HTTP/1.1 (1)."]
        );
        Ok(())
    });
    result.expect("it holds");
}

#[test]
fn an_upload_in_base64_is_sent_as_its_bytes() {
    let bytes = b"\x89PNG\xff\x00\r\n";
    let (text, form) = (BASE64.encode(bytes), "multipart/form-data; boundary=b");
    let whole =
        [&b"--b\r\ncontent-disposition: form-data; name=f; filename=a\r\n\r\n"[..], bytes, b"\r\n--b--"]
            .concat();
    for (data, size) in [
        (json!({"text": text, "encoding": "base64"}), -1),
        (json!({"text": text, "_encoding": "base64"}), -1),
        (json!({"text": text}), 8),
        (json!({"mimeType": form, "text": BASE64.encode(&whole), "encoding": "base64"}), -1),
        (
            json!({"mimeType": form, "params": [{"name": "f", "fileName": "a", "value": text, "encoding": "base64"}]}),
            -1,
        ),
    ] {
        let text = har(&[
            json!({"request": {"method": "PUT", "url": "http://a/", "postData": data, "bodySize": size}}),
        ]);
        let draft = super::draft(&["--har", super::name(&file(&text))]).expect("a draft");
        for source in [super::text(&draft), text] {
            let sent = replay(&read(&source, &[]).expect("a flow"), &[]);
            assert!(sent[0].body.windows(bytes.len()).any(|it| it == bytes), "{source}");
        }
    }
}

#[test]
fn a_broken_recording_is_refused_with_its_place() {
    let good = entry(0, "GET /", "200");
    let mut encoded = good.clone();
    encoded["request"]["postData"] = json!({"text": "s3cret!", "encoding": "base64"});
    for (text, reason) in [
        ("{\"log\":\n{\"s3cret".to_owned(), "line 2 column 8"),
        ("{}".to_owned(), "expected a HAR file"),
        (har(&[good.clone(), json!({})]), "entry 2: its request lacks"),
        (har(&[good.clone(), encoded]), "entry 2: its `postData` is not valid Base64"),
        (har(&vec![good; 1_001]), "more than 1000 requests"),
    ] {
        let error = read(&text, &[]).err().expect(reason);
        assert!(error.contains(reason) && !error.contains("s3cret"), "{error}");
    }
}

#[test]
fn placeholders_that_add_up_to_gigabytes_are_refused() {
    let mebibytes = |count| "${string:1048576}".repeat(count);
    let fields: String = (0..100).map(|number| format!("form.f{number} = '${{v}}'\n")).collect();
    for (value, body) in [
        (String::new(), format!("body = '{}'", mebibytes(5_000))),
        (mebibytes(50), format!("body = '{}'", "${v}".repeat(100))),
        (mebibytes(50), fields),
    ] {
        let error = read(&format!("values.v = '{value}'\n[[request]]\npath = '/'\n{body}"), &[])
            .err()
            .expect("too much");
        assert!(error.contains("up to 5000 MiB"), "{error}");
    }
}

#[test]
fn equal_small_ids_are_told_apart() {
    let text = har(&[
        entry(0, "GET /", "200\n\n<a href='/teams/1'>"),
        entry(0, "POST /issues", "201\n\n{\"id\": 1, \"number\": 1}"),
        entry(0, "PUT /issues/1?id=1&team_id=1&page=1", "200"),
        entry(0, "POST /tags", "201\n\n{\"id\": 1}"),
        entry(0, "DELETE /tags/1", "200"),
        entry(0, "POST /tags", "201\n\n{\"id\": 1}"),
        entry(0, "GET /tags/1/invite/0123456789abcdef", "200"),
    ]);
    let answers = [
        "200\n\n<a href='/teams/2'>",
        "201\n\n{\"id\": 3, \"number\": 4}",
        "200",
        "201\n\n{\"id\": 5}",
        "200",
        "201\n\n{\"id\": 6}",
    ];
    let script = read(&text, &[]).expect("a flow");
    let sent = replay(&script, &answers);
    assert_eq!(
        [2, 4, 6].map(|at| &*sent[at].uri),
        ["/issues/4?id=3&team_id=2&page=1", "/tags/5", "/tags/6/invite/0123456789abcdef"]
    );
    assert_eq!(script.secrets(), ["0123456789abcdef"]);
}
