//! A value is linked wherever a later request holds it, and a draft is what a system file would run.

use super::har::entry;
use super::replay::{har, read, replay, send};
use super::{seeded, text};
use crate::server::Server;
use proptest::prelude::*;
use proptest::sample::select;
use seedstorm_load::import::{Selection, from_curl, from_har, from_postman};
use seedstorm_load::{Script, SiteCookies};
use serde_json::{Value, json};

/// `@` stands for the value.
const REPLIES: [&str; 7] = [
    "200\nx-proof: @",
    "200\nlink: </items?after=@>; rel=next",
    "201\n\n{\"id\": \"@\"}",
    "201\n\n{\"data\": {\"list\": [{\"ref\": \"@\"}]}}",
    "201\n\n{\"link\": \"/items/items/@/\"}",
    "303\nlocation: /back?code=@&state=1",
    "200\n\n<a href=\"/edit?item=@\">edit</a>",
];
const REQUESTS: [&str; 15] = [
    "GET /items?do=show;item=@;page=1",
    "POST /items\ncontent-type: application/x-www-form-urlencoded\n\ndo=save;item=@;;page=",
    "GET /items/items/@/log",
    "GET /Items(@)",
    "POST /items/@:cancel",
    "GET /items?ids=0,@,1",
    "GET /items?filter=id%20eq%20%27@%27",
    "GET /items?where=%7B%22id%22%3A%7B%22in%22%3A%5B%22@%22%5D%7D%7D",
    "GET /items\nx-item: kind=7; @",
    "POST /items\n\n{\"counts\": {\"@\": 2}}",
    "POST /items\n\n{\"link\": \"http://shop.example/items/@?a=b\"}",
    "POST /items\n\n{\"text\": \"{\\\"of\\\": \\\"@\\\"}\"}",
    "POST /items\n\n{\"query\": \"{ item(of: \\\"@\\\") { name } }\"}",
    "POST /items\ncontent-type: application/x-www-form-urlencoded\n\nnext=%2Fitems%2F@",
    "POST /items\ncontent-type: text/xml\n\n<a of='x'>see @</a>",
];

fn draft(entries: &[Value]) -> String {
    text(&from_har(&har(entries), &Selection::default()).expect("a draft"))
}

/// As a system file reads the recording, and as it reads its draft.
fn both(entries: &[Value]) -> [Script; 2] {
    [har(entries), draft(entries)].map(|it| read(&it, &[]).expect("a scenario"))
}

#[test]
fn a_secret_is_not_cut_at_a_semicolon() {
    for body in [r#"data={"password":"Zq1head;tail=Wx9tail"}"#, "password=Zq1head;tail=Wx9tail"] {
        let request = format!("POST /items\ncontent-type: application/x-www-form-urlencoded\n\n{body}");
        let text = draft(&[entry(0, &request, "200")]);
        assert!(!text.contains("Zq1head") && !text.contains("Wx9tail"), "{text}");
    }
}

#[test]
fn a_drawn_value_is_found_again_in_every_place() {
    let shapes = [
        "[0-9]{3}[0-9a-f]{5}(-[0-9a-f]{4}){3}-[0-9a-f]{11}a",
        "[0-9]{3}[0-9a-f]{20}a",
        "a1b2c3[A-Za-z0-9]{26}",
    ];
    let values = select(shapes.to_vec())
        .prop_flat_map(|shape| [shape, shape])
        .prop_filter("two", |[old, new]| old != new);
    let result = seeded(150).run(
        &(select(REPLIES.to_vec()), select(REQUESTS.to_vec()), values),
        |(reply, request, [old, new])| {
            let entries = [
                entry(0, "POST /things", &reply.replace('@', &old)),
                entry(0, &request.replace('@', &old), "200"),
            ];
            for script in both(&entries) {
                let sent = format!("{:?}", replay(&script, &[reply.replace('@', &new).leak()])[1]);
                prop_assert!(sent.contains(&new) && !sent.contains(&old), "{sent}\n{}", draft(&entries));
            }
            Ok(())
        },
    );
    result.expect("it holds");
}

#[test]
fn an_id_in_base64_is_encoded_again() {
    let reply = "201\n\n{\"id\": \"order-12345678\"}";
    for script in both(&[entry(0, "POST /a", reply), entry(0, "GET /b?after=b3JkZXItMTIzNDU2Nzg%3D", "200")])
    {
        assert!(format!("{:?}", replay(&script, &["201\n\n{\"id\": \"new\"}"])[1]).contains("/b?after=bmV3"));
    }
}

#[test]
fn a_short_id_is_linked_by_its_name_inside_other_values() {
    for request in [
        "GET /a?filter=%7B%22order_id%22%3A7%2C%22page%22%3A7%7D",
        "GET /a?order_ids=3,7&page=7",
        "POST /a\n\n{\"of\": \"/orders/7\", \"page\": 7}",
    ] {
        let text = draft(&[entry(0, "POST /orders", "201\n\n{\"id\": 7}"), entry(0, request, "200")]);
        let line = text.lines().rfind(|it| it.contains("page")).expect("a request");
        assert_eq!(
            (line.matches("${").count(), line.replace("%7", "").matches('7').count()),
            (1, 1),
            "{text}"
        );
    }
}

#[test]
fn what_the_client_has_made_up_is_drawn_once_for_each_user() {
    let [key, id, fixed] = ["1", "2", "3"].map(|it| format!("{it}c1e0b52-3f4a-4d1b-9a57-0e6f2d8c4b19"));
    let order =
        format!("POST /orders\nidempotency-key: {key}\n\n{{\"id\": \"{id}\", \"shop_id\": \"{fixed}\"}}");
    let entries = [
        entry(0, &order, &format!("201\n\n{{\"id\": \"{id}\"}}")),
        entry(0, &format!("GET /orders/{id}"), "200"),
    ];
    for script in both(&entries) {
        let sent = Vec::from_iter(replay(&script, &[]).iter().map(|it| format!("{it:?}")));
        let drawn = &sent[1].split_once("/orders/").expect("a path").1[..36];
        assert!(sent[0].contains(drawn) && sent[0].contains(&fixed), "{sent:?}");
        assert!(drawn != id && !sent[0].contains(&key), "{sent:?}");
    }
}

#[test]
fn the_counter_of_a_remote_call_is_not_the_id_of_a_row() {
    let call = r#"{"id": 7, "method": "close", "params": [{"id": 7}]}"#;
    let entries = [
        entry(0, "POST /tasks\n\n{}", "200\n\n{\"id\": 7}"),
        entry(1, &format!("POST /tasks\n\n{call}"), "200"),
    ];
    for script in both(&entries) {
        let sent = replay(&script, &["200\n\n{\"id\": 8}"]);
        assert_eq!(sent[1].text(), r#"{"id": 7, "method": "close", "params": [{"id": 8}]}"#);
    }
}

#[test]
fn a_reply_with_only_errors_fails_unless_the_recorded_one_was_such() {
    let (data, errors) =
        (r#"{"data": {"a": 1}, "errors": [{}]}"#, r#"{"data": {"a": null}, "errors": [{"message": "no"}]}"#);
    let of_a_call = r#"[{"jsonrpc": "2.0", "id": 1, "error": {"code": 5}}]"#;
    for (recorded, now, works) in
        [(data, errors, false), (data, of_a_call, false), (data, data, true), (errors, errors, true)]
    {
        let server = Server::answering(move |_| http::Response::new(now.into()));
        for script in both(&[entry(0, "POST /graphql\n\n{}", &format!("200\n\n{recorded}"))]) {
            assert_eq!(send(&script, &server.url("/")).is_ok(), works, "{recorded} {now}");
        }
    }
}

#[test]
fn messages_on_a_socket_are_steps_in_the_order_of_time() {
    let said = [
        ("send", r#"{"type":"connection_init"}"#),
        ("receive", "{}"),
        ("send", r#"{"type":"ping"}"#),
        ("send", r#"{"id":5,"add":1}"#),
        ("receive", r#"{"news":1}"#),
        ("receive", r#"{"id":5}"#),
        ("send", r#"{"text":"ping Bob about the login","token":"a"}"#),
    ];
    let mut socket = entry(0, "GET wss://shop.example/live\nupgrade: websocket", "101");
    let message = |(place, (kind, data))| json!({"type": kind, "data": data, "opcode": 1, "time": 1_896_087_600 + 2 * place});
    socket["_webSocketMessages"] = (0..).zip(said).map(message).collect();
    let file: Value = toml::from_str(&draft(&[socket, entry(3, "GET /list", "200")])).expect("a table");
    let steps = &file["flow"][0]["step"];
    let outline =
        |step: &Value| (step["socket"] == 1, step["body"].is_string(), step["headers"]["prefer"].is_string());
    let (open, answered, list, unanswered) =
        ((true, false, true), (true, true, false), (false, false, false), (true, true, true));
    assert_eq!(
        Vec::from_iter(steps.as_array().expect("steps").iter().map(outline)),
        [open, answered, list, unanswered, answered, unanswered]
    );
    assert_eq!(steps[4]["json"]["/id"], 5);
}

#[test]
fn the_secret_in_a_line_of_a_frame_is_hidden() {
    let mut socket = entry(0, "GET wss://shop.example/live\nupgrade: websocket", "101");
    let sent = "CONNECT\nlogin:ann\npasscode:hunter-22\n\n";
    socket["_webSocketMessages"] = json!([{"type": "send", "data": sent, "time": 1}]);
    let text = draft(&[socket]);
    assert!(text.contains("${env:PASSCODE}") && !text.contains("hunter"), "{text}");
}

/// The steps for a socket on which this was `said`. Each message has its second, and `>` if the client sends it.
fn steps_of_a_socket(said: &str) -> Vec<Value> {
    let message = |word: &str| {
        let (second, data) = word.split_once(['<', '>']).expect("a direction");
        let time = 1_896_087_600.0 + second.parse::<f64>().expect("a second");
        json!({"type": if word.contains('>') { "send" } else { "receive" }, "data": data, "time": time})
    };
    let mut socket = entry(0, "GET wss://shop.example/live\nupgrade: websocket", "101");
    socket["_webSocketMessages"] = said.split(' ').map(message).collect();
    let file: Value = toml::from_str(&draft(&[socket])).expect("a table");
    file["flow"][0]["step"].as_array().expect("steps").clone()
}

#[test]
fn a_heartbeat_is_known_by_its_rhythm_and_by_no_word() {
    for (said, heartbeats, bodies) in [
        ("0>add 0<ok 5<knock:98! 5>here:98 10<knock:103! 10>here:103", json!({"knock:…!": "here:…"}), 1),
        ("0>add 0<ok 5<tick 10<tick 12>add 12<ok 15<tick", json!({"tick": ""}), 2),
        ("0>add 0.1<ok 0.2<tick 0.4<tick 0.6<tick", json!({"tick": ""}), 1),
        ("0>export 0.1<done:33 0.2<done:66 0.3<done:100", Value::Null, 1),
        ("0>list 0<row:1 0<row:2 0<row:3", Value::Null, 1),
        ("0>get 1<total:0 1>add 1<ok 1>get 2<total:1 2>add 2<ok", Value::Null, 4),
        (r#"0>add 0<ok 5<knock 5>{"token":"Kx93hQ7b"} 10<knock 10>{"token":"Kx93hQ7b"}"#, Value::Null, 3),
        ("0>ping 1<pong 1>ping 2<pong 2>ping 3<pong", Value::Null, 3),
        ("0>ping 0<pong 5>ping 5<pong 10>ping 10<pong", Value::Null, 3),
    ] {
        let steps = steps_of_a_socket(said);
        assert_eq!((&steps[0]["heartbeats"], steps.len() - 1), (&heartbeats, bodies), "{said}");
    }
}

#[test]
fn a_message_waits_for_the_kind_of_answer_that_was_recorded() {
    for (said, wanted) in [
        (r#"0>421["add"] 0<42["saving"] 1<431[{"ok":true}] 1<42["changed"]"#, json!("431[")),
        (r#"0>42/shop,7["add"] 0<43/shop,7[]"#, json!("43/shop,7[")),
        (r#"0>{"type":"add"} 0<{"type":"saving"} 1<{"type":"saved","n":1}"#, json!(r#"{"type":"saved""#)),
        (r#"0>{"do":"add"} 0<{"sum":3} 1<{"tick":1} 4<{"tick":2}"#, json!(r#"{"sum""#)),
        (r#"0>{"do":"add"} 0<{"made":71} 0<{"news":true} 1>{"open":71}"#, json!(r#"{"made""#)),
        (r#"0>{"do":"add"} 0<{"sum":3} 9<{"news":true}"#, json!(r#"{"sum""#)),
        (r#"0>get 0<{"state":"open"}"#, json!(r#"{"state""#)),
        (r#"0>{"do":"add"} 0<{"sum":3} 2<{"news":true} 3>{"do":"get"}"#, json!(r#"{"sum""#)),
        (r#"0>{"do":"add"} 0<{"is":"saving"} 3<{"is":"saved"} 3.1>{"do":"get"}"#, json!(r#"{"is":"saved""#)),
        (r#"0>{"do":"draw"} 0<{"name":"yak"} 1>{"do":"draw"} 1<{"name":"owl"}"#, json!(r#"{"name""#)),
        ("0>add 0<saving 1<saved", json!("saved")),
        ("0>draw 0<walnut", Value::Null),
    ] {
        let step = &steps_of_a_socket(said)[1];
        assert_eq!((&step["contains"], step["wait"].is_string()), (&wanted, wanted.is_string()), "{said}");
    }
}

#[test]
fn no_report_of_progress_is_taken_for_the_answer() {
    for (said, is_answered) in [
        ("0>export 0.1<done:33 0.2<done:66 0.3<done:100", false),
        (r#"0>{"do":"export"} 0<{"rows":10} 2<{"rows":20} 4<{"rows":25}"#, false),
        (r#"0>{"do":"add"} 0<{"count":1} 2<{"count":2}"#, true),
        ("0>export 0.1<done:33 0.2<done:66 0.3<saved", true),
        ("0>list 0<row:1 0<row:2 0<row:3", true),
        (r#"0>{"say":"hi"} 0<{"said":"hi"} 2<{"said":"hello"}"#, true),
    ] {
        assert_eq!(
            steps_of_a_socket(&format!("0<hello {said}"))[1]["headers"]["prefer"].is_null(),
            is_answered,
            "{said}"
        );
    }
}

#[test]
fn a_step_of_socket_io_is_named_after_its_event() {
    let steps = steps_of_a_socket(r#"0>42/shop,7["cart:add",1] 0<43/shop,7[]"#);
    assert_eq!(steps[1]["name"], "POST /live (cart:add)");
}

#[test]
fn a_token_among_the_subprotocols_is_hidden_and_their_names_stay() {
    for offer in
        ["chat,Kx93hQ7b", "access_token, walnut", "Bearer, Kx93hQ7b", "auth.Kx93hQ7b.v2, actioncable-v1-json"]
    {
        let request =
            format!("GET wss://shop.example/live\nupgrade: websocket\nsec-websocket-protocol: {offer}");
        let mut socket = entry(0, &request, "101");
        socket["_webSocketMessages"] = json!([{"type": "send", "data": "add", "time": 1}]);
        let hidden = ["auth.Kx93hQ7b.v2", "Kx93hQ7b", "walnut"]
            .iter()
            .fold(offer.to_owned(), |text, token| text.replace(token, "${env:TOKEN}"));
        let text = draft(&[socket]);
        assert!(text.contains(&format!("\"{hidden}\"")), "{text}");
    }
}

#[test]
fn a_secret_in_a_binary_message_is_hidden_if_that_is_a_text() {
    let mut socket = entry(0, "GET wss://shop.example/live\nupgrade: websocket", "101");
    let sent = "eyJwYXNzd29yZCI6Imh1bnRlci0yMiJ9";
    socket["_webSocketMessages"] = json!([{"type": "send", "data": sent, "opcode": 2, "time": 1}]);
    let text = draft(&[socket]);
    assert!(text.contains("${env:PASSWORD}") && text.contains("application/octet-stream"), "{text}");
}

#[test]
fn a_replay_shows_a_link_only_where_its_reply_lacks_the_value() {
    let list = |names: [&str; 2], took| json!({"names": names, "took": took}).to_string();
    let recorded = format!("200\n\n{}", list(["apple", "pear"], 12));
    let entries = [entry(0, "GET /a", &recorded), entry(1, "GET /b?of=pear&limit=12", "200")];
    let script = read(&har(&entries), &[]).expect("a scenario");
    for (reply, works, missing) in [
        (list(["pear", "apple"], 13), true, vec![]),
        (list(["apple", "plum"], 12), true, vec!["pear"]),
        (list(["apple", "pear"], 13), false, vec!["12"]),
    ] {
        let replies = [(true, Some([String::new(), reply])), (works, None)];
        let found = script.recheck().missing_links(&replies);
        assert_eq!(Vec::from_iter(found.iter().map(|it| &*it.1)), missing);
    }
}

#[test]
fn a_session_of_socket_io_that_began_with_polls_is_one_socket() {
    for (version, hello) in [(4, "40\u{1e}42[\"é\"]"), (3, "2:407:42[\"é\"]")] {
        let path = format!("/socket.io/?EIO={version}&transport=");
        let mut socket =
            entry(2, &format!("GET wss://shop.example{path}websocket&sid=a1\nupgrade: websocket"), "101");
        let sent = ["2probe", "5", r#"42["add",1]"#]
            .map(|it| json!({"type": "send", "data": it, "time": 1_896_087_605}));
        socket["_webSocketMessages"] = sent.into();
        let opening = entry(0, &format!("GET {path}polling"), "200\n\n0{\"sid\":\"a1\"}");
        let poll = entry(1, &format!("POST {path}polling&sid=a1\n\n{hello}"), "200\n\nok");
        let file: Value = toml::from_str(&draft(&[opening, poll, socket])).expect("a table");
        let steps = file["flow"][0]["step"].as_array().expect("steps");
        assert!(steps.iter().all(|it| it["path"] == format!("{path}websocket")), "{steps:?}");
        let said = Vec::from_iter(steps.iter().map(|it| it["body"].as_str()));
        assert_eq!(said, [None, Some("40"), Some("42[\"é\"]"), Some("42[\"add\",1]")]);
        assert_eq!(steps[0]["heartbeats"]["2"] == "3", version == 4);
    }
}

#[test]
fn no_link_rests_on_another_drawn_segment() {
    for (old, new) in [("KRQGS", "VX7QE"), ("M0AGH", "VXCQE"), ("1234", "99")] {
        let path = |code, secret, number| format!("/order/{code}/{secret}/{number}/pay");
        let (old, new) = (path(old, "m5xwyke717jcev0w", "pay/1"), path(new, "a1b2c3d4e5f6g7h8", "pay/2"));
        let entries = [
            entry(0, "POST /confirm", &format!("302\nlocation: {old}")),
            entry(1, &format!("GET {old}"), "200"),
        ];
        for script in both(&entries) {
            let sent = replay(&script, &[format!("302\nlocation: {new}").leak()]);
            assert!(format!("{:?}", sent[1]).contains(&new), "{}", draft(&entries));
        }
    }
}

#[test]
fn the_habits_of_exports_change_nothing_that_is_sent() {
    let mut of_the_page = entry(0, "POST /a\ncontent-encoding: gzip\n\n{}", "200");
    let of_the_worker = of_the_page.clone();
    of_the_page["response"]["_fetchedViaServiceWorker"] = true.into();
    let mut form = entry(2, "POST /c\ncontent-type: multipart/form-data; boundary=x", "200");
    form["request"]["postData"] = json!({"params": [{"name": "f", "fileName": "a.png", "contentType": "image/png", "value": "iVBORw0KGgo="}]});
    let text = draft(&[
        of_the_page,
        of_the_worker,
        entry(1, "PUT /b\ncontent-type: image/png\n\niVBORw0KGgo=", "200"),
        form,
    ]);
    let count = |words| text.matches(words).count();
    assert_eq!(["path = \"/a\"", "gzip", "base64 = \"iVBORw0KGgo=\""].map(count), [1, 0, 2], "{text}");
}

#[test]
fn every_form_of_a_date_removes_a_cookie() {
    for date in [
        "Thu, 01 Jan 1970 00:00:00 UTC",
        "Thursday, 01-Jan-70 00:00:00 GMT",
        "Thu Jan  1 00:00:00 1970",
        "1 january 1999 0:0:0",
    ] {
        let mut jar = SiteCookies::default();
        jar.set(&format!("a=1; Expires={date}"), "/", None);
        jar.set(&format!("b=1; Expires={}", date.replace("19", "20").replace("-70", "-69")), "/", None);
        assert_eq!(Vec::from_iter(jar.all()), [("b", "1")], "{date}");
    }
}

#[test]
fn a_token_that_is_pasted_after_a_login_comes_from_that() {
    let commands = "curl localhost/login -d password=a\ncurl localhost/a -H 'Authorization: Bearer 9f3c1a7be2d84c60a15b7e90'";
    let script =
        read(&text(&from_curl(commands, &Selection::default()).expect("a draft")), &[("PASSWORD", "a")]);
    let sent = replay(&script.expect("a scenario"), &["200\n\n{\"user\": {\"token\": \"fresh\"}}"]);
    assert!(format!("{:?}", sent[1]).contains("Bearer fresh"), "{sent:?}");
}

#[test]
fn a_collection_saves_and_sends_what_its_runner_would() {
    for script in [
        "var user = JSON.parse(responseBody).user || {}; pm.globals.set('t', user.token);",
        "const all = pm.response.json(); pm.globals.set('t', (all.user ?? {}).token || '');",
        "const all = pm.response.json(); if (ok) { pm.globals.set('t', all.user && all.user.token) } else { pm.globals.set('t', '') }",
    ] {
        let raw = json!({"mode": "raw", "raw": "{/* a */\"b\": \"//c\"// d\n}", "options": {"raw": {"language": "json"}}});
        let url = json!({"host": ["localhost"], "path": [":id.json"], "variable": [{"key": "id", "value": "{{t}}"}], "query": [{"key": "q", "value": "a&#b"}]});
        let items = json!({"item": [
            {"request": {"method": "POST", "url": "localhost/a", "body": raw}, "event": [{"listen": "test", "script": {"exec": script}}]},
            {"request": {"method": "GET", "url": url, "body": raw}},
        ]});
        let file = super::table(&from_postman(&items.to_string(), &Selection::default()).expect("a draft"));
        let steps = &file["flow"][0]["step"];
        assert_eq!(
            [&steps[0]["body"], &steps[0]["extract"]["t_value"]],
            ["{\"b\": \"//c\"\n}", "/user/token"],
            "{script}"
        );
        assert_eq!(
            (&steps[1]["path"], &steps[1]["body"]),
            (&json!("/${t_value}.json?q=a%26%23b"), &Value::Null)
        );
    }
}

#[test]
fn a_secret_that_holds_a_drawn_token_is_linked_and_its_other_secrets_stay_hidden() {
    const KEY: &str = "5d41402abc4b2a76b9719d911017c592";
    let draft = |page: &str, request: &str| {
        let [page, request] = [page, request].map(|it| it.replace('#', KEY));
        draft(&[entry(0, "GET /setup", &format!("200\n\n{page}")), entry(1, &request, "200")])
    };
    for (page, request) in [
        ("<code>http://#@localhost/1</code>", "POST /events\nx-client-auth: Client version=7, client_key=#"),
        (
            "<input data-token='files[]:1798914018:#'>",
            "POST /events?upload_token=files%5B%5D%3A1798914018%3A#",
        ),
    ] {
        let text = draft(page, request);
        assert!(text.contains("extract.") && !text.contains("env:") && !text.contains(KEY), "{text}");
    }
    for value in ["Client key=#, secret=swordfish", "#:swordfish"] {
        let text = draft("<p data-key='#'>", &format!("POST /events\nx-client-auth: {value}"));
        assert!(text.contains("env:") && !text.contains("swordfish"), "{text}");
    }
}
