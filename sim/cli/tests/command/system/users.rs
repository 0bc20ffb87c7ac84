//! A visit under real load: each user has values of their own, and the machines are observed. No test looks at a speed.

use crate::{Outcome, Sandbox};
use reports::record::usage::Resource;
use std::collections::BTreeSet;

const SERVER: &str = r#"
import http.client, json, os, sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
names, keys = set(), set()

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["content-length"] or 0)) or "{}")
        name, status = body.get("mail", self.path), 200
        if self.path in ("/first/install", "/users"):
            status = 409 if name in names else 201
            names.add(name)
        elif self.path == "/profile":
            status = 200 if name in names else 201
            names.add(name)
        elif self.path == "/drafts":
            status = 409 if body["title"] in names else 201
            names.add(body["title"])
            name = body["title"]
        elif self.path.startswith(("/planned/", "/discard/")):
            status = 200 if self.path[9:] in names else 404
            names.discard(self.path.removeprefix("/discard/"))
        elif self.path.startswith("/tags/"):
            status = 409 if name in names else 201
            names.add(name)
        elif self.path == "/board":
            name = "see on-my-plan too " + " ".join(f"{it}=/discard/{it}" for it in sorted(names))
        elif self.path.startswith("/help/"):
            status = 200 if self.path == "/help/on-my-plan" else 404
        elif self.path == "/forward":
            link = http.client.HTTPConnection("bank", 80)
            link.request("POST", f"/{os.environ['HOOK_TOKEN']}/{body['password']}")
            link.getresponse().read()
        elif self.path == "/login":
            status = 200 if name in names and body["password"] == "sesame" else 401
        elif self.path == "/orders" and len(keys) >= int(sys.argv[1]):
            status = 429 if len(keys) > 1 else 500
        elif self.path == "/orders" and self.headers["key"] not in keys:
            keys.add(self.headers["key"])
            link = http.client.HTTPConnection("bank", 80)
            link.request("POST", "/charges")
            link.getresponse().read()
            print("order of", self.headers["user"], flush=True)
        text = json.dumps({"user": name}).encode()
        self.wfile.write(b"HTTP/1.0 %d .\r\ncontent-length: %d\r\n\r\n%s" % (status, len(text), text))

ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 80), Handler).serve_forever()
"#;
const VISIT: &str = r#"[[flow]]
step = [
  { path = "/first/install", body = '{}' },
  { path = "/users", body = '{"mail": "ann@example.test", "role": "buyer", "password": "sesame"}' },
  { path = "/login", body = '{"mail": "ann@example.test", "password": "sesame"}', extract.user = "/user" },
  { path = "/orders", body = '{}', headers = { user = "${user}", key = "9c9e6679-7425-40de-944b-e07fc1f90ae7" } },
]"#;

fn load(most_orders: u32, flags: &[&str]) -> (Sandbox, Outcome) {
    load_of([VISIT, ""], most_orders, flags)
}

/// The `keys` are further ones of the workload.
fn load_of(files: [&str; 2], most_orders: u32, flags: &[&str]) -> (Sandbox, Outcome) {
    let (sandbox, outcome) = try_a_load(files, most_orders, flags);
    outcome.assert_load_ran();
    (sandbox, outcome)
}

fn try_a_load([visit, keys]: [&str; 2], most_orders: u32, flags: &[&str]) -> (Sandbox, Outcome) {
    let machine = |name| {
        format!(
            "[[machine]]\nname = '{name}'\nready.tcp = 80\nenv.HOOK_TOKEN = 'correct-horse-7'\n\
             command = ['/usr/bin/python3', '-S', '-B', 'shop.py', '{most_orders}']\n"
        )
    };
    let (sandbox, workload) = (
        Sandbox::new(),
        "kind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 80\nscenario = 'visit.toml'",
    );
    sandbox.write("shop.py", SERVER);
    sandbox.write("visit.toml", visit);
    sandbox.write(
        "seedstorm.toml",
        format!("{}{}[workload]\n{workload}\n{keys}", machine("bank"), machine("api")),
    );
    let usual = "load --rps 15 --duration 2s --settle 0s --timeout 60s --allow-late --json load.json --page load.html --save saved";
    let outcome = Outcome::of(sandbox.command(&Vec::from_iter(usual.split(' '))).args(flags));
    (sandbox, outcome)
}

fn breakdowns(sandbox: &Sandbox) -> Vec<reports::model::StepBreakdown> {
    reports::json::from_bytes_by_request(sandbox.read("load.json").as_bytes()).unwrap().1
}

#[test]
fn each_visit_signs_up_with_a_name_and_orders_with_a_key_of_its_own() {
    let (sandbox, outcome) = load(1000, &[]);
    let (step, log) = (breakdowns(&sandbox).remove(0), sandbox.read("saved/api.log"));
    let buyers = BTreeSet::from_iter(log.lines().filter_map(|it| it.split_once("order of ")).map(|it| it.1));
    let orders = step.requests.iter().find(|it| it.name == "POST /orders").unwrap().ok;
    assert!(orders > 0 && buyers.len() as u64 >= orders + 2, "{orders}: {log}");
    assert!(step.requests.iter().all(|it| it.name != "POST /first/install"), "{:?}", step.requests);
    assert_eq!(step.left_out, ["POST /first/install"]);
    let page = sandbox.read("load.html");
    assert!(
        page.contains("<code>POST /first/install</code> gets status 409")
            && !page.contains("Does it stay correct?")
    );
    assert_eq!(
        sandbox.report("load.json").load.unwrap().judged.judges.last().unwrap(),
        "(seedstorm) unsent: POST /first/install"
    );
    for words in [
        "to the next: `mail` in `POST /users`, a random key in `POST /orders`",
        "`POST /first/install` does not work for a fresh user. The first visit got 201",
        "`leave_out = [\"POST /first/install\"]`",
        "--timeout does not apply",
    ] {
        assert!(outcome.stderr.contains(words), "{}", outcome.stderr);
    }

    let usage = step.usage.unwrap();
    assert!(
        usage.machines.len() == 2
            && usage.machines.iter().all(|it| it.memory_bytes > 1 << 20 && it.cores > 0.0),
        "{usage:?}"
    );
    let hops = Vec::from_iter(usage.hops.iter().map(|it| (&*it.from, &*it.to, &*it.statements[0].shape)));
    assert_eq!(hops, [("api", "bank", "POST /charges")]);
    let callers = usage.requests.iter().filter(|it| !it.machines.is_empty());
    assert_eq!(Vec::from_iter(callers.map(|it| &it.request)), ["POST /orders"]);
    assert!(sandbox.read("load.html").contains("Where the time of each request goes"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_step_at_which_the_server_fails_from_the_first_or_the_second_visit_on_stays_in_the_load() {
    for most_orders in [0, 1] {
        let step = breakdowns(&load(most_orders, &[]).0).remove(0);
        let orders = step.requests.iter().find(|it| it.name == "POST /orders").expect("it is sent");
        assert!(orders.ok == 0 && !orders.errors.is_empty(), "{orders:?}");
    }
}

#[test]
fn users_do_not_clash_over_what_each_deletes_again_and_a_step_that_never_works_is_an_error() {
    let visit = r#"[[flow]]
step = [
  { path = "/profile", body = '{}' },
  { path = "/drafts", body = '{"title": "plan"}', extract.draft = "/user" },
  { path = "/planned/plan", body = '{}' },
  { path = "/discard/${draft}", body = '{}' },
  { path = "/tags/red", body = '{}' },
  { path = "/forward", body = '{"password": "opensesame"}' },
  { path = "/login", body = '{"mail": "nobody@example.test", "password": "opensesame"}' },
]"#;
    let (sandbox, outcome) = load_of([visit, ""], 0, &[]);
    let (step, json) = (breakdowns(&sandbox).remove(0), sandbox.read("load.json"));
    assert!(outcome.stderr.contains("to the next: `title` in `POST /drafts`"), "{}", outcome.stderr);
    let failing = step.requests.iter().filter(|it| !it.errors.is_empty());
    assert_eq!((Vec::from_iter(failing.map(|it| &*it.name)), step.requests.len()), (vec!["POST /login"], 7));
    assert!(
        json.contains("POST /***/***") && !json.contains("horse") && !json.contains("opensesame"),
        "{json}"
    );
}

#[test]
fn each_user_follows_the_id_beside_their_own_label_and_a_step_may_be_left_out_by_name() {
    let visit = r#"[[flow]]
step = [
  { path = "/first/install", body = '{}' },
  { path = "/drafts", body = '{"title": "my-plan"}' },
  { path = "/board", body = '{}', extract = { draft = { pattern = 'my\-plan=/discard/([a-z-]+)' }, page = { pattern = 'see (\S+) too' } } },
  { path = "/help/${page}", body = '{}' },
  { path = "/discard/${draft}", body = '{}' },
]"#;
    let (sandbox, _) = load_of([visit, "leave_out = ['POST /first/install']"], 0, &[]);
    let step = breakdowns(&sandbox).remove(0);
    assert_eq!((&step.left_out[..], &step.refusals[..]), (&["POST /first/install".to_owned()][..], &[][..]));
    assert!(step.requests.iter().all(|it| it.ok > 0 && it.errors.is_empty()), "{:?}", step.requests);
    assert!(!sandbox.read("load.json").contains("unsent"));
}

#[test]
fn a_visit_of_which_no_step_works_twice_gets_no_verdict() {
    let visit = "[[flow]]\nstep = [{ path = '/first/install', body = '{}' }]";
    let (_, outcome) = try_a_load([visit, ""], 0, &[]);
    assert_eq!(outcome.code, Some(2), "{outcome:#?}");
    assert!(
        outcome.stderr.contains("nothing to send") && outcome.stderr.contains("status 409"),
        "{outcome:#?}"
    );
}

#[test]
fn a_server_that_turns_users_away_sustains_no_higher_rate_and_has_no_bottleneck_of_its_own() {
    let (sandbox, _) = load(3, &["--highest"]);
    let steps = sandbox.report("load.json").load.unwrap().steps;
    assert!(steps.iter().all(|it| !it.carried || it.target_rps < 15.0), "{steps:?}");
    let found = breakdowns(&sandbox).into_iter().find_map(|it| it.bottleneck).unwrap();
    // Other tests may keep the host busy.
    assert!(
        [Resource::Unknown, Resource::SharedCores, Resource::Generator].contains(&found.kind),
        "{found:?}"
    );
}
