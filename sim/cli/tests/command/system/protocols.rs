//! Built-in clients speak TLS and gRPC, and run the flows of a load scenario. tests/protocols has real servers.

use crate::Sandbox;
use std::collections::BTreeSet;
use std::path::Path;

/// Remembers its users until it is restarted. With `fragile`, it takes no orders after a restart.
const SHOP: &str = r#"
import os, sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
is_broken, users = sys.argv[1] == "fragile" and os.path.exists("/data/started"), set()
open("/data/started", "w").close()

class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0))).decode()
        head, reply = "200 OK", '{"id": 7}'
        if self.path == "/login" and body.endswith("&word=sesame"):
            users.add(body.split("&")[0])
            head = "303 Go\r\nlocation: /home\r\nset-cookie: " + body.split("&")[0]
        elif self.path not in ("/articles", "/articles/7") and self.headers.get("cookie") not in users:
            head = "401 Log in"
        elif self.path == "/orders":
            head = "500 Oops" if is_broken else "201 Made\r\nlocation: /orders/1"
        self.wfile.write(f"HTTP/1.1 {head}\r\ncontent-length: {len(reply)}\r\n\r\n{reply}".encode())
    do_POST = do_GET

ThreadingHTTPServer(("", 80), Handler).serve_forever()
"#;

const SCENARIO: &str = r#"
data = [{ file = "users.csv" }]
setup = [{ path = "/articles", body = "{}" }]
request = [{ name = "look", path = "/articles/${id}" }, { path = "/articles", extract.id = "/id" }]

[[flow]]
name = "buy"
step = [
    { path = "/login", form = { user = "${user}", word = "${env:WORD}" }, once = true, think = "1h" },
    { name = "order", path = "/orders", body = "{}", extract.order = { header = "location" } },
    { path = "${order}" },
]
"#;

/// With the servers and certificates of tests/manual/keys, and the text of one of its system files.
fn with_servers(name: &str) -> (Sandbox, String) {
    let (sandbox, tests) = (Sandbox::new(), Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests"));
    std::fs::create_dir(sandbox.path("clients")).unwrap();
    for folder in ["manual/keys/clients", "certificates"] {
        for entry in std::fs::read_dir(tests.join(folder)).unwrap().map(Result::unwrap) {
            std::fs::copy(entry.path(), sandbox.path("clients").join(entry.file_name())).unwrap();
        }
    }
    (sandbox, std::fs::read_to_string(tests.join("manual/keys").join(name)).unwrap())
}

fn shop(mode: &str, more: &str) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", SHOP);
    sandbox.write("shop.toml", SCENARIO);
    sandbox.write("users.csv", "user\nann\nbob\n");
    let file = format!(
        "faults = {{ kinds = ['crash'], duration = '2s', recovery = '20s' }}\n\
         machine = [{{ name = 'web', command = ['python3', 'server.py', '{mode}'] }}]\n\
         [workload]\nkind = 'availability'\nprotocol = 'http'\nrate = 10\nscenario = 'shop.toml'\n{more}"
    );
    (sandbox, file)
}

#[test]
fn a_handshake_depends_on_the_seed_and_not_on_the_date() {
    let (sandbox, file) = with_servers("tls.toml");
    let expired = file.replace(
        "py\", \"clients/node.pem\", \"clients/node-",
        "py\", \"clients/expired.pem\", \"clients/expired-",
    );
    assert_ne!(expired, file);
    let events = sandbox.completions(&expired, 0);
    assert!(events.len() > 20 && events.iter().all(|event| event["type"] == "ok"), "{events:?}");
    sandbox.line("check-determinism --seeds 1 --jobs 1 --seed-wall-limit 1h", 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_certificate_that_is_refused_is_no_violation_and_says_what_to_do() {
    let (sandbox, file) = with_servers("tls.toml");
    let file = file.replace("kind = \"set\"", "kind = \"set\"\nclients = 1\nrate = 2");
    let foreign = file.replace("cacert = \"clients/", "cacert = \"clients/foreign-");
    sandbox.assert_says(&foreign, 1, 2, &["TLS handshake", "`tls.cacert` names whom to trust"]);
    sandbox.assert_says(
        &file.replace("server_name = \"localhost\"", ""),
        1,
        2,
        &["not valid for name \"db\""],
    );
}

#[test]
fn a_status_of_grpc_says_whether_a_write_may_have_happened() {
    let (sandbox, file) = with_servers("grpc.toml");
    let events = sandbox.completions(&file, 0);
    let ending = |event: &serde_json::Value| {
        let status = event["error"].as_str().and_then(|text| text.split(':').next());
        format!("{} {}", event["type"].as_str().unwrap(), status.unwrap_or_default())
    };
    let endings = Vec::from_iter(BTreeSet::from_iter(events.iter().map(ending)));
    assert_eq!(endings, ["fail gRPC status FAILED_PRECONDITION", "info gRPC status UNAVAILABLE", "ok "]);
    let trusting = file.replace("[${value}]}'", "[${value}]}', fail = 'UNAVAILABLE'");
    sandbox.assert_says(&trusting, 1, 1, &["dirty-read"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_flows_of_a_scenario_log_in_again_and_must_be_served_after_the_faults() {
    let (sandbox, file) = shop("sound", "env.WORD = 'sesame'");
    let events = sandbox.completions(&file, 0);
    let served =
        BTreeSet::from_iter(events.iter().filter(|it| it["type"] == "ok").flat_map(|it| it["f"].as_str()));
    assert_eq!(Vec::from_iter(served), ["GET /articles", "buy", "look"]);

    sandbox.assert_says(&file.replace("sound", "fragile"), 5, 1, &["`buy` was not served", "500 at `order`"]);
    let failure = std::fs::read_dir(sandbox.path("out/failures")).unwrap().next().unwrap().unwrap().path();
    let case = std::fs::read_to_string(failure.join("case.toml")).unwrap();
    assert!(case.contains("shop.toml") && case.contains("users.csv"), "{case}");
}

#[test]
fn the_uuids_and_times_of_a_scenario_follow_from_the_seed() {
    let (sandbox, file) = shop("sound", "");
    let quotes = "if self.path == \"/login\"";
    sandbox.write("server.py", SHOP.replace(quotes, &format!("print(body, flush=True)\n        {quotes}")));
    sandbox.write("shop.toml", "request = [{ path = '/articles', body = '${uuid} ${now}' }]");
    sandbox.write("seedstorm.toml", file);
    sandbox.line("check-determinism --seeds 1 --jobs 1 --seed-wall-limit 1h", 0);
}

#[test]
fn mistakes_in_these_keys_are_named_with_their_lines() {
    for (more, words) in [
        ("", "add env.WORD = \"${env:WORD}\""),
        ("env.WORD = 'x'\nheaders.a = '${client}'", "must be plain text"),
        ("tls = {}", "needs either `cacert`"),
        ("tls = { cacert = 'users.csv' }", "holds no certificate"),
        ("tls = { insecure = true, key = 'users.csv' }", "add `tls.cert`"),
        ("tls = true\nread = { path = '/', listen = '1s' }", "`listen` does not work"),
        ("protoset = 'users.csv'", "is for protocol = \"grpc\""),
    ] {
        let (sandbox, file) = shop("sound", more);
        sandbox.write("seedstorm.toml", file);
        let outcome = sandbox.run(&["test"]);
        outcome.assert_error(words);
        outcome.assert_error("seedstorm.toml, line ");
    }
}
