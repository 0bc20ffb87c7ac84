//! Workloads against a web application on loopback.

use crate::journal::{Call, Journal};
use crate::{Client, Run, Target, Workload};
use check::history::Outcome;
use futures::future::{Either, select};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::pin::pin;
use std::sync::Arc;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};

#[derive(Default)]
struct Outcomes(Mutex<Vec<Outcome<Value>>>);

impl Journal for Outcomes {
    fn invoke(&self, _: u32, _: Call) -> u64 {
        0
    }

    fn complete(&self, _: u64, outcome: Outcome<Value>) {
        self.0.lock().push(outcome);
    }
}

/// Runs the setup, twenty operations and the final read of a set, and gives that read. `answer` turns a request into a
/// status with headers, and a body.
async fn final_read(
    requests: &str,
    mut answer: impl FnMut(&str) -> (&'static str, String),
) -> Result<(Run, Value), String> {
    let listener = rt::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let spec =
        format!("kind = 'set'\nprotocol = 'http'\nport = {}\ntimeout = '1m'\n{requests}", address.port());
    let workload =
        Workload::new(&toml::from_str(&spec).map_err(|it| it.to_string())?).map_err(|it| it.to_string())?;
    let outcomes = Arc::new(Outcomes::default());
    let run = Run::new(
        workload.into(),
        vec![Target { name: "app".into(), host: address.ip() }],
        1,
        outcomes.clone(),
    );
    let serve = async {
        while let Ok((stream, _)) = listener.accept().await {
            let (mut stream, mut request) = (BufReader::new(stream), String::new());
            while stream.read_line(&mut request).await.unwrap() > 2 {}
            let length = request.lines().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
            (&mut stream).take(length.unwrap_or(0)).read_to_string(&mut request).await.unwrap();
            let (head, body) = answer(&request);
            let reply = format!(
                "HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            );
            stream.write_all(reply.as_bytes()).await.unwrap();
        }
    };
    let work = async {
        Client::new(&run, 0).set_up().await?;
        let mut client = Client::new(&run, 1);
        for _ in 0..20 {
            client.act().await;
        }
        run.read_finally().await
    };
    let Either::Left((worked, _)) = select(pin!(work), pin!(serve)).await else {
        panic!("the server has ended")
    };
    worked.map_err(|it| it.to_string())?;
    let Some(Outcome::Ok(read)) = outcomes.0.lock().pop() else { panic!("the final read is not recorded") };
    Ok((run.clone(), read))
}

#[tokio::test]
async fn a_set_leaves_out_the_rows_that_were_there_before() {
    let mut added = Vec::<i64>::new();
    let answer = |request: &str| {
        added.extend(request.strip_prefix("PUT /").and_then(|it| it.split(' ').next()?.parse::<i64>().ok()));
        ("200 OK", json!(["All", 9, added]).to_string())
    };
    let (run, read) = final_read("add = 'PUT /${value}'\nread = '/'", answer).await.unwrap();
    assert!(added.contains(&10) && !added.contains(&9), "{added:?}");
    assert_eq!((read, run.complaint(), run.ignored_rows()), (json!(added), None, 2));
}

#[tokio::test]
async fn a_login_with_a_form_serves_all_clients() {
    let requests = r#"
        setup = [
            { path = "/login", extract.csrf = { pattern = 'value="(.+?)"' } },
            { path = "/login", form = { csrf = "${csrf}", "a b" = "ü=" }, status = 303, extract.sid = { cookie = "sid" } },
            { path = "/lists", form = {}, extract.list = { header = "location", pattern = '\d+' } },
            { path = "/token", headers.authorization = "Bearer ${sid}" },
        ]
        add = { path = "/lists/${list}", form.name = "item-${value}" }
        read = "/lists/${list}"
    "#;
    let mut items = Vec::new();
    let answer = |request: &str| {
        let cookie = request.lines().find_map(|it| it.strip_prefix("cookie: "));
        assert_eq!(request.starts_with("POST"), request.contains("x-www-form-urlencoded"));
        match (request.split(" HTTP").next().unwrap(), cookie, request.rsplit('\n').next().unwrap()) {
            ("GET /login", None, _) => {
                ("200 OK\r\ncontent-type: text/html\r\nset-cookie: sid=guest", "value=\"x&amp;y\"".into())
            }
            ("POST /login", Some("sid=guest"), "a+b=%C3%BC%3D&csrf=x%26y") => {
                ("303 X\r\nset-cookie: sid=ann", String::new())
            }
            ("POST /lists", Some("sid=ann"), "") => ("201 X\r\nlocation: /lists/4", String::new()),
            ("GET /token", None, _) if request.contains("Bearer ann") => ("200 OK", String::new()),
            ("POST /lists/4" | "GET /lists/4", Some("sid=ann"), form) => {
                items.extend(form.strip_prefix("name=").map(str::to_owned));
                ("200 OK", json!(items).to_string())
            }
            _ => panic!("{request}"),
        }
    };
    let (run, read) = final_read(requests, answer).await.unwrap();
    assert_eq!((read, run.complaint()), (Value::from_iter(1..=items.len()), None));
}

#[tokio::test]
async fn a_wrong_step_says_what_to_change() {
    for (keys, expected) in [
        ("form.a = 1, body = ''", "either a `body` or a `form`"),
        ("form.a = '${valeu}'", "valeu"),
        ("extract.a = { heder = 'etag' }", "{ header = \"etag\" }"),
        ("extract.a = { pattern = '(' }", "invalid pattern"),
        ("extract.a = { header = 'etag' }, listen = '1s'", "only extract at a JSON pointer"),
        ("extract.a = { header = 'etag' }", "nothing for `extract.a`"),
    ] {
        let requests = format!("add = 'PUT /${{value}}'\nread = '/'\nsetup = {{ path = '/', {keys} }}");
        let error = final_read(&requests, |_| ("200 OK", String::new())).await.err().unwrap();
        assert!(error.contains(expected), "{keys}: {error}");
    }
}
