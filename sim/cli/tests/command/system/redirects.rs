//! Built-in clients follow 307, MOVED and ASK, but only to machines of the system, and only where that is safe.

use crate::Sandbox;
use serde_json::Value;
use std::collections::BTreeSet;

/// `db-1` keeps a set. The others send their clients to `argv[2]`, in which `%s` is the path.
const HTTP: &str = r#"
import json, sys, time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
name, location, items, began = sys.argv[1], sys.argv[2], [], time.time()

class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        if name != "db-1":
            head, reply = "307 Go\r\nlocation: " + location.replace("%s", self.path), ""
        elif self.path != "/items":
            head, reply = "200 OK", "Please log in"
        else:
            items.extend([int(body)] if body else [])
            head, reply = "200 OK", json.dumps(items)
        self.wfile.write(f"HTTP/1.1 {head}\r\ncontent-length: {len(reply)}\r\n\r\n{reply}".encode())
    do_POST = do_GET

ThreadingHTTPServer(("", 80), Handler).serve_forever()
"#;

/// Key `rN` lives on machine N % 3 + 1. That of `r4` is being handed from `db-1` to `db-2`.
const CLUSTER: &str = r#"
import socketserver, sys
index, hosts, cells = int(sys.argv[1]) - 1, sys.argv[2].split(","), {}

class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        before = None
        while line := self.rfile.readline():
            words = [self.rfile.readline() and self.rfile.readline().decode().strip() for _ in range(int(line[1:]))]
            self.wfile.write(f"{self.answer(before, *words)}\r\n".encode())
            before = words[0]

    def answer(self, before, name, key="", value=None):
        if name in ("ASKING", "SELECT"): return "+OK"
        if key == "r4" and index == 0: return f"-ASK 4 {hosts[1]}:6379"
        if key == "r4" and before != "ASKING": return f"-MOVED 4 {hosts[0]}:6379"
        if int(key[1]) % 3 != index: return f"-MOVED {key[1]} {hosts[int(key[1]) % 3]}:6379"
        if value: cells[key] = value
        return f":{cells.get(key, 0)}"

socketserver.ThreadingTCPServer(("", 6379), Handler).serve_forever()
"#;

const CALM: &str = "faults = { kinds = [], duration = '1s', recovery = '2s' }\n";

impl Sandbox {
    /// The completions of seed 0, whose verdict must be that of `code`.
    pub(super) fn completions(&self, file: &str, code: i32) -> Vec<Value> {
        self.write("seedstorm.toml", file);
        self.line("replay --seed 0 --save saved --seed-wall-limit 1h", code);
        let history = self.read("saved/history.jsonl");
        let events = history.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        events.filter(|event| event["type"] != "invoke").collect()
    }
}

fn of_followers(location: &str, more: &str) -> Vec<Value> {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", HTTP);
    let file = format!(
        "{CALM}machine = [{{ name = 'db', count = 2, command = ['python3', 'server.py', '${{name}}', '{location}'] }}]\n\
         [workload]\nkind = 'set'\nprotocol = 'http'\nread = {{ path = '/items'{more} }}\n\
         add = {{ path = '/items', body = '${{value}}'{more} }}"
    );
    sandbox.completions(&file, 0)
}

#[test]
fn a_307_is_followed_and_the_history_names_who_answered() {
    for location in ["http://db-1%s", "http://${host:db-1}:80%s"] {
        let events = of_followers(location, "");
        assert!(events.len() > 20 && events.iter().any(|event| event["process"] == 2), "{events:?}");
        assert!(events.iter().all(|event| event["type"] == "ok" && event["node"] == "db-1"), "{events:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_307_that_is_not_followed_is_a_refusal_with_its_reason() {
    for (location, more, reason) in [
        ("http://elsewhere.invalid%s", "", "elsewhere.invalid is no machine of the system"),
        ("http://db-1/login", "", "another path"),
        ("%s", "", "more than 5 times"),
        ("http://db-1%s", ", fail = 307", "307"),
    ] {
        let events = of_followers(location, more);
        let failures = Vec::from_iter(events.iter().filter(|event| event["type"] != "ok"));
        let is_refusal = |event: &&Value| {
            event["type"] == "fail" && event["node"] == "db-2" && event["error"].to_string().contains(reason)
        };
        assert!(!failures.is_empty() && failures.iter().all(is_refusal), "{location}: {failures:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_machine_that_only_redirects_after_the_faults_has_not_recovered() {
    let sandbox = Sandbox::new();
    sandbox
        .write("server.py", HTTP.replace("name != \"db-1\"", "name != \"db-1\" and time.time() > began + 3"));
    let file = "faults = { kinds = [], duration = '4s', recovery = '2s' }\n\
        machine = [{ name = 'db', count = 2, command = ['python3', 'server.py', '${name}', 'http://db-1%s'] }]\n\
        workload = { kind = 'availability', protocol = 'http', read = '/items', rate = 10 }";
    sandbox.assert_says(file, 1, 1, &["db-2 did not serve, as it did before the faults: it redirects"]);
}

#[test]
fn moved_and_ask_lead_to_the_owner_of_each_key() {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", CLUSTER);
    let file = format!(
        "{CALM}machine = [{{ name = 'db', count = 3, command = ['python3', 'server.py', '${{index}}', '${{machines}}'] }}]\n\
         [workload]\nkind = 'register'\nprotocol = 'resp'\nread = 'GET r${{key}}'\nwrite = 'SET r${{key}} ${{value}}'"
    );
    let events = sandbox.completions(&file, 0);
    assert!(events.iter().all(|event| event["type"] == "ok"), "{events:?}");
    let places = BTreeSet::from_iter(
        events.iter().map(|it| format!("{}:{}", it["key"], it["node"].as_str().unwrap())),
    );
    assert_eq!(Vec::from_iter(places), ["0:db-1", "1:db-2", "2:db-3", "3:db-1", "4:db-2"]);

    // On another connection, the write would go to another database.
    let events = sandbox
        .completions(&file.replace("'SET r${key} ${value}'", "['SELECT 1', 'SET r${key} ${value}']"), 0);
    assert!(
        events.iter().any(|it| it["error"].to_string().contains("belong to this connection")),
        "{events:?}"
    );
}
