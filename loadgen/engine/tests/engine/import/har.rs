//! Drafts from HAR files.

use super::{draft, file, name, seeded, table, text};
use proptest::prelude::*;
use seedstorm_load::import::{Selection, from_har};
use serde_json::{Value, json};

/// A request or a response: its first line's second half, its headers, and its body.
fn message(text: &str) -> (&str, Value, &str) {
    let (head, body) = text.split_once("\n\n").unwrap_or((text, ""));
    let headers = head.lines().skip(1).filter_map(|line| line.split_once(": "));
    let headers = headers.map(|(name, value)| json!({"name": name, "value": value})).collect();
    (head.lines().next().unwrap_or_default(), headers, body)
}

pub(super) fn entry(second: u32, request: &str, response: &str) -> Value {
    let ((line, headers, body), (status, answer_headers, answer)) = (message(request), message(response));
    let (method, url) = line.split_once(' ').expect("a method and a URL");
    let url = if url.starts_with('/') { format!("https://shop.example{url}") } else { url.to_owned() };
    json!({
        "startedDateTime": format!("2030-01-31T12:00:{second:02}.000+01:00"),
        "time": 600,
        "request": {"method": method, "url": url, "headers": headers, "postData": {"text": body}},
        "response": {"status": status.parse::<u16>().ok(), "headers": answer_headers, "content": {"text": answer}},
    })
}

fn visit() -> Value {
    let entries = [
        entry(
            0,
            "GET /login\nsec-fetch-mode: navigate",
            "200\n\n<input value='s3cret-csrf1' type=hidden name='csrf'>",
        ),
        entry(0, "GET /app.js?v=2", "200"),
        entry(0, "POST https://stats.test/hit", "204"),
        entry(
            3,
            "POST /login\ncontent-type: application/x-www-form-urlencoded\n\ncsrf=s3cret-csrf1&user=ann&password=s3cret",
            "302\nlocation: /me\nset-cookie: sid=s3cret2",
        ),
        entry(4, "GET /me\ncookie: sid=s3cret2", "200\n\n{\"token\": \"s3cret-token\", \"id\": 7}"),
        entry(5, "OPTIONS /orders\naccess-control-request-method: POST", "204"),
        entry(5, "POST /orders\nauthorization: Bearer s3cret-token\n\n{\"count\": 7}", "201\n\n{\"id\": 7}"),
        entry(6, "GET /orders/7?page=7\nif-none-match: a", "304"),
        entry(7, "GET /missing", "404"),
    ];
    json!({"log": {"entries": entries}})
}

#[test]
fn an_id_is_taken_from_its_object_and_not_from_a_part_that_repeats_it() {
    for id in [json!("reg_01K9Z4QW7XB2"), json!(7)] {
        let region = json!({"region": {"countries": [{"region_id": id}], "id": id}});
        let path = format!("GET /regions/{}", id.to_string().trim_matches('"'));
        let entries = [entry(0, "POST /regions", &format!("201\n\n{region}")), entry(1, &path, "200")];
        let har = json!({"log": {"entries": entries}});
        let draft = draft(&["--har", name(&file(har.to_string()))]).expect("a draft");
        assert_eq!(table(&draft)["flow"][0]["step"][0]["extract"], json!({"regions_id": "/region/id"}));
    }
}

#[test]
fn a_signed_token_in_a_mailed_link_is_linked_although_a_slash_follows_it() {
    for token in ["MQ:1vdXyz:Qm7_k2Lp-9aBcD4e", "eyJhbGc9.eyJpZCI6Mn0.k2Lp+9aB|7"] {
        let mail = json!({"Text": format!("Go to http://shop.example/confirm/{token}/\r\nThank you")});
        let entries = [
            entry(0, "GET /mails/latest", &format!("200\n\n{mail}")),
            entry(1, &format!("GET /confirm/{token}/"), "200"),
        ];
        let draft = draft(&["--har", name(&file(json!({"log": {"entries": entries}}).to_string()))])
            .expect("a draft");
        assert_eq!(
            table(&draft)["flow"][0]["step"][1]["path"],
            "/confirm/${confirm_id}/",
            "{}",
            text(&draft)
        );
    }
}

#[test]
fn a_visit_becomes_a_flow_with_extractions() {
    let draft = draft(&["--har", name(&file(visit().to_string()))]).expect("a draft");
    let pattern = r"value='([^']*)'[^>]*?\sname='csrf'";
    let mut expected = json!([
        {"name": "GET /login", "path": "/login", "extract": {"csrf": {"pattern": pattern}}, "think": "2400ms"},
        {
            "name": "POST /login", "method": "POST", "path": "/login", "status": 302,
            "form": {"csrf": "${csrf}", "user": "ann", "password": "${env:PASSWORD}"},
        },
        {"name": "GET /me", "path": "/me", "extract": {"token_value": "/token"}},
        {
            "name": "POST /orders", "method": "POST", "path": "/orders", "body": "{\"count\": 7}", "user": 2,
            "headers": {"authorization": "Bearer ${token_value}"}, "extract": {"orders_id": "/id"},
        },
        {"name": "GET /orders/{orders_id}", "path": "/orders/${orders_id}?page=7", "user": 2},
        {"name": "GET /missing", "path": "/missing", "status": 404, "user": 2},
    ]);
    expected[0]["headers"] = json!({"sec-fetch-mode": "navigate"});
    [0, 2, 3, 4, 5].into_iter().for_each(|it| expected[it]["follow_redirects"] = false.into());
    assert_eq!(table(&draft)["flow"][0]["step"], expected, "{}", text(&draft));
    assert!(!text(&draft).contains("s3cret"));
    assert!(super::preview(&draft).contains("\n\ncsrf=EXTRACTED&user=ann&password=PASSWORD\n"));
    let left_out = [
        "CORS preflights (1)",
        "static assets, which --assets keeps (1)",
        "the conditions by which a browser checks its cache, so that each read gets a whole reply (1)",
        "requests to https://stats.test (1); see --host",
    ];
    assert_eq!(draft.left_out(), left_out);
    let page = visit()["log"]["entries"][0]["response"]["content"]["text"].to_string();
    assert_eq!(
        &regex::Regex::new(pattern).expect("a pattern").captures(&page).expect("a match")[1],
        "s3cret-csrf1"
    );
}

#[test]
fn assets_and_other_hosts_are_kept_on_request() {
    let har = file(visit().to_string());
    let all = draft(&["--har", name(&har), "--assets", "--host", "shop.example", "--host", "stats.test"]);
    let steps = table(&all.expect("a draft"))["flow"][0]["step"].take();
    assert_eq!([&steps[1]["path"], &steps[2]["path"]], ["/app.js?v=2", "https://stats.test/hit"]);
    let error = draft(&["--har", name(&har), "--host", "shop"]).expect_err("no such host");
    assert!(error.ends_with("no request goes to shop; most go to https://shop.example"), "{error}");
}

#[test]
fn a_value_that_a_response_only_echoes_is_not_extracted() {
    let entries = [
        entry(0, "POST /a\ncookie: old=1\n\n{\"sku\": \"sku-12345\"}", "200\n\n{\"sku\": \"sku-12345\"}"),
        entry(0, "GET /b/sku-12345", "200"),
    ];
    let draft =
        from_har(&json!({"log": {"entries": entries}}).to_string(), &Selection::default()).expect("a draft");
    assert_eq!(table(&draft)["flow"][0]["step"][1]["path"], "/b/sku-12345");
    assert!(draft.left_out()[0].starts_with("cookies that no recorded response set (1)"));
}

#[test]
fn redirects_that_leave_the_server_are_not_followed() {
    let entries = [
        entry(0, "GET /", "302\nlocation: /login"),
        entry(0, "GET /login", "302\nlocation: https://id.test/"),
        entry(0, "GET https://id.test/", "200"),
    ];
    let draft =
        from_har(&json!({"log": {"entries": entries}}).to_string(), &Selection::default()).expect("a draft");
    let steps =
        ["/", "/login"].map(|path| json!({"name": format!("GET {path}"), "path": path, "status": 302}));
    assert_eq!(table(&draft)["flow"][0]["step"], json!(steps));
}

#[test]
fn a_file_reads_the_same_however_it_is_saved() {
    let clean = format!("{:#}", visit());
    let marked = format!("\u{feff}{}", clean.replace('\n', "\r\n"));
    let wide: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let drafted = |bytes: &[u8]| draft(&["--har", name(&file(bytes))]).map(|draft| text(&draft));
    let expected = Ok(drafted(clean.as_bytes()).expect("a draft"));
    assert_eq!([&drafted(marked.as_bytes()), &drafted(&wide)], [&expected; 2]);
    let converted =
        clean.replace("+01:00", "+0100").replace(": 404", ": \"404\"").replace(": 200", ": 200.0");
    assert_eq!(drafted(converted.as_bytes()), expected);
    let long = json!({"log": {"entries": vec![entry(0, "GET /", "200"); 1_001]}}).to_string();
    for (wrong, reason) in [("{}", "no `log.entries`"), (&clean[..99], "line"), (&long, "more than 1000")] {
        assert!(drafted(wrong.as_bytes()).is_err_and(|error| error.contains(reason)), "{reason}");
    }
}

#[test]
fn a_damaged_entry_spoils_no_other() {
    let fields = "/startedDateTime /time /request /request/method /request/url /request/headers /request/postData/text \
                  /response/status /response/headers /response/content/text";
    let field = proptest::sample::select(fields.split_whitespace().collect::<Vec<_>>());
    let words = r#"[\[\]{}"':=&$<>\\%/a1ü\n]{0,12}"#;
    let value = prop_oneof![
        Just(Value::Null),
        any::<f64>().prop_map(Value::from),
        words.prop_map(Value::from),
        (words, words).prop_map(|(name, value)| json!([{"name": name, "value": value}])),
    ];
    let result = seeded(300).run(&(0..8_usize, field, value), |(number, field, value)| {
        let mut har = visit();
        *har["log"]["entries"][number].pointer_mut(field).expect("a field") = value;
        let draft = from_har(&har.to_string(), &Selection::default()).expect("a draft");
        prop_assert!(table(&draft).to_string().contains("/missing") || number == 0);
        Ok(())
    });
    result.expect("it holds");
}
