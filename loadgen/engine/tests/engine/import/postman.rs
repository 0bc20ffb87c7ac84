//! Flows from Postman collections.

use super::replay::{lines, read, replay};
use super::{draft, file, name, preview, seeded, text};
use proptest::prelude::*;
use serde_json::{Value, json};

fn collection() -> Value {
    let test = |script: &str| json!([{"listen": "test", "script": {"exec": [script]}}]);
    let pair = |key: &str, value: &str| json!({"key": key, "value": value});
    let post = |url: &str, mode: &str, body: Value| json!({"method": "POST", "url": url, "body": {"mode": mode, mode: body}});
    json!({
        "variable": [pair("base", "https://shop.example/v1"), pair("pw", "s3cret"), pair("token", "")],
        "auth": {"type": "bearer", "bearer": [pair("token", "{{token}}")]},
        "item": [
            {
                "request": post("{{base}}/login", "urlencoded", json!([pair("password", "{{pw}}"), {"key": "a", "disabled": true}])),
                "event": test("const { data } = pm.response.json(); // why\npm.environment.set('token', data['jwt']);"),
            },
            {
                "request": post("{{base}}/orders", "raw", json!("{\"by\": \"{{who}}\"}")),
                "event": test("pm.test('a', () => { pm.globals.set(\"id\", pm.response.json().all[0].id) }); other()"),
            },
            {"auth": {"type": "basic", "basic": {"username": "ann", "password": "{{pw}}"}}, "item": [
                {
                    "request": {"url": {"host": ["{{base}}"], "path": ["orders", ":n"], "variable": [pair("n", "{{id}}")]}},
                    "event": test("pm.response.to.have.status(403); pm.globals.set('unused', pm.response.json().a)"),
                },
                {"request": post("{{base}}/q", "graphql", json!({"query": "{a}", "variables": "{\"n\": {{id}}}"}))},
            ]},
        ],
    })
}

#[test]
fn a_collection_runs_with_its_variables_credentials_and_kept_values() {
    let source = collection().to_string();
    assert_eq!(read(&source, &[]).expect("a flow").unset_variables(), ["who"]);
    let script = read(&source, &[("who", "ann")]).expect("a flow");
    let sent =
        replay(&script, &["200\n\n{\"data\": {\"jwt\": \"T\"}}", "201\n\n{\"all\": [{\"id\": 7}]}", "403"]);
    let expected = [
        "POST /v1/login password=s3cret",
        r#"POST /v1/orders {"by": "ann"}"#,
        "GET /v1/orders/7",
        r#"POST /v1/q {"query": "{a}", "variables": {"n": 7}}"#,
    ];
    assert_eq!(lines(&sent), expected);
    assert_eq!(
        [0, 1, 2].map(|at| sent[at].header("authorization")),
        ["", "Bearer T", "Basic YW5uOnMzY3JldA=="]
    );
    assert!(
        matches!(&script.omissions()[..], [only] if only.ends_with("(request 2).")),
        "{:?}",
        script.omissions()
    );
    let draft = draft(&["--postman", name(&file(source))]).expect("a draft");
    assert!(preview(&draft).contains("GET /v1/orders/EXTRACTED") && !text(&draft).contains("s3cret"));
}

#[test]
fn variables_without_an_end_are_refused() {
    let level = |n: usize| json!({"key": format!("v{n}"), "value": format!("{{{{v{}}}}}{}", n + 1, "a".repeat(999)).repeat(10)});
    for (variables, reason) in [
        (json!([{"key": "v0", "value": "{{v0}}"}]), "refers to itself"),
        ((0..9).map(level).collect(), "64 MiB"),
    ] {
        let source = json!({"variable": variables, "item": [{"request": "http://a/{{v0}}"}]});
        let error = read(&source.to_string(), &[]).err().expect(reason);
        assert!(error.contains("request 1: ") && error.contains(reason), "{error}");
    }
}

#[test]
fn any_script_leaves_a_flow_that_loads() {
    let script =
        r#"(pm\.globals\.set\('id',|let a =|let \{a\} =|pm\.response\.json\(\)|[a.'"();ü\[\]0/*\n ]){0,12}"#;
    let result = seeded(200).run(&script, |script| {
        let mut source = collection();
        source["item"][1]["event"][0]["script"]["exec"] = script.into();
        prop_assert_eq!(read(&source.to_string(), &[]).err(), None);
        Ok(())
    });
    result.expect("it holds");
}

#[test]
fn a_body_of_an_unknown_mode_is_refused() {
    let source = collection().to_string().replace(r#""mode":"raw""#, r#""mode":"Raw""#);
    assert!(read(&source, &[]).is_err_and(|error| error.contains("request 2: its body's mode")));
}

#[test]
fn a_script_may_overwrite_a_kept_value_and_a_declared_secret_is_hidden() {
    let event = |listen: &str, script: &str| json!([{"listen": listen, "script": {"exec": [script]}}]);
    let source = json!({
        "variable": [{"key": "client", "value": "made-up-9f8e7d6c", "type": "secret"}],
        "item": [
            {"request": "http://a/{{client}}", "event": event("test", "pm.globals.set('n', pm.response.json().id)")},
            {"request": "http://a/items/{{n}}", "event": event("prerequest", "pm.globals.set('n', '999')")},
        ],
    });
    let text = text(&draft(&["--postman", name(&file(source.to_string()))]).expect("a draft"));
    assert!(text.contains("/items/999") && !text.contains("made-up"), "{text}");
}
