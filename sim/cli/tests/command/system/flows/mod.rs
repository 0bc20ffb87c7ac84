//! `kind = "flows"`, on the shop of `tests/flows` with SQLite.

mod agents;
#[cfg(feature = "second-tier")]
mod counts;
#[cfg(feature = "second-tier")]
mod demo;
mod draws;
#[cfg(feature = "second-tier")]
mod exact;
mod files;
mod findings;
mod habits;
#[cfg(feature = "second-tier")]
mod ids;
#[cfg(feature = "second-tier")]
mod lock_gap;
#[cfg(feature = "second-tier")]
mod long;
#[cfg(feature = "second-tier")]
mod lost_jobs;
#[cfg(feature = "second-tier")]
mod overlap;
#[cfg(feature = "second-tier")]
mod polls;
#[cfg(feature = "second-tier")]
mod real;
mod record;
#[cfg(feature = "second-tier")]
mod rivals;
mod service;
#[cfg(feature = "second-tier")]
mod sockets;
mod sweep;

use crate::Sandbox;

const FILE: &str = include_str!("../../../../../../tests/flows/shop/sqlite.toml");
const VISIT: &str = include_str!("../../../../../../tests/flows/shop/visit.toml");

fn shop() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("shop.py", include_str!("../../../../../../tests/flows/shop/shop.py"));
    sandbox.write("stores.py", include_str!("../../../../../../tests/flows/shop/stores.py"));
    sandbox.write("visit.toml", VISIT);
    sandbox
}

/// The races of a `visit` of a Python server, which gets the `way` as its argument.
#[cfg(feature = "second-tier")]
#[track_caller]
fn races_of(server: &str, way: &str, visit: &str, code: i32) -> String {
    trials_of("races", server, way, visit, code)
}

#[cfg(feature = "second-tier")]
#[track_caller]
fn trials_of(technique: &str, server: &str, way: &str, visit: &str, code: i32) -> String {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", server);
    sandbox.write("visit.toml", visit);
    let file = format!(
        "faults.kinds = ['{technique}']\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'server.py', '{way}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    sandbox.test(&file, 8, code)
}

fn with(bug: &str, technique: &str) -> String {
    FILE.replace("${env:BUG:-none}", bug) + &format!("[faults]\nkinds = [{technique:?}]\n")
}

#[test]
fn a_correct_application_passes_with_its_worker_ids_and_times() {
    let screen = shop().test(FILE, 24, 0);
    assert!(screen.contains("trials ran, on all 7 steps that write"), "{screen}");
    assert!(!screen.contains("damage") && !screen.contains("open-sesame"), "{screen}");
}

#[test]
fn a_race_is_shown_minimized_replayed_and_then_fixed() {
    let sandbox = shop();
    sandbox.write("seedstorm.toml", with("race", "races"));
    let screen =
        sandbox.line("test --seeds 14 --jobs 1 --fail-fast --no-shrink --seed-wall-limit 1h --out out", 1);
    for words in [
        "cause 1 (serializability): Two `POST /deliveries` at once leave `stock.amount` at 8",
        "shop.py:",
        "[is held]",
    ] {
        assert!(screen.contains(words), "{words}: {screen}");
    }
    let failure = format!(
        "out/failures/seed-{}",
        sandbox.seeds().iter().find(|it| !it.violations.is_empty()).unwrap().seed
    );
    sandbox.line(&format!("shrink {failure}/case.toml --for 1h"), 0);
    let smallest = seedstorm::Plan::from_toml(&sandbox.read(&format!("{failure}/smallest.toml"))).unwrap();
    assert_eq!(smallest.steps_before_its_trial(), ["sign-up", "create-article"]);
    assert!(sandbox.line(&format!("replay {failure}/smallest.toml"), 1).contains("`stock.amount` at 8"));
    sandbox.write("seedstorm.toml", with("none", "races"));
    sandbox.line(&format!("replay {failure}/smallest.toml"), 0);
}

#[test]
fn a_step_that_a_retry_cannot_complete_fails() {
    shop().assert_says(
        &with("half", "interruptions"),
        4,
        1,
        &["atomicity", "during `POST /articles`", "and a retry gets 409"],
    );
}

#[test]
fn a_step_that_is_acknowledged_too_early_is_a_lost_write() {
    shop().assert_says(
        &with("early", "durability"),
        6,
        1,
        &["lost-write", "A power loss right after the reply to `POST /deliveries`"],
    );
}

#[test]
fn a_program_that_dies_of_an_edge_value_fails() {
    shop().assert_says(&with("edge", "edge_values"), 5, 1, &["no-stop", "/note = null"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn damage_that_no_read_shows_is_a_warning() {
    let sandbox = shop();
    sandbox.write(
        "visit.toml",
        VISIT.replace("name = \"list-articles\"\npath = \"/articles\"", "path = \"/orders\""),
    );
    sandbox.assert_says(&with("race", "races"), 9, 0, &["hidden-damage", "api: stock"]);
}

#[test]
fn a_step_that_fails_ends_the_campaign_at_once_and_a_dry_run_shows_it() {
    let sandbox = shop();
    sandbox.write("visit.toml", VISIT.replace("/deliveries", "/delivery"));
    sandbox.assert_says(FILE, 50, 2, &["the step `deliver` fails", "no such path", "--dry-run"]);
    assert_eq!(sandbox.seeds().len(), 1);
    let screen = sandbox.line("test --dry-run", 2);
    assert!(screen.contains("ok       sign-up ⇒ 201") && screen.contains("FAILED   deliver"), "{screen}");
    sandbox.write("visit.toml", VISIT);
    assert!(sandbox.line("test --dry-run", 0).contains("The data is in SQLite's /data/shop.db on api."));
}

#[test]
fn a_dry_run_shows_the_requests_of_any_workload() {
    let (sandbox, workload) = (
        Sandbox::new(),
        "[workload]\nkind = \"availability\"\nprotocol = \"http\"\nrequests = [\"GET /no/such/path\"]",
    );
    sandbox.write("seedstorm.toml", format!("{}{workload}", super::STORE));
    assert!(sandbox.line("test --dry-run", 2).contains("FAILED   GET /no/such/path ⇒ 404"));
}

#[test]
#[cfg(feature = "second-tier")]
fn the_requests_of_a_suite_become_the_flow() {
    let sandbox = shop();
    sandbox.write(
        "suite.py",
        r#"
import http.client, json
def ask(method, path, body=None, token=""):
    connection = http.client.HTTPConnection("api", 8080)
    headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {token}"} if token else {})
    connection.request(method, path, body and json.dumps(body), headers)
    return json.load(connection.getresponse())
user = {"name": "ann", "password": "open-sesame"}
ask("POST", "/users", user)
token = ask("POST", "/sessions", user)["token"]
article = ask("POST", "/articles", {"name": "lamp", "amount": 3}, token)["id"]
ask("POST", "/deliveries", {"article": article, "amount": 5}, token)
assert ask("GET", "/articles", None, token)[0]["amount"] == 8
"#,
    );
    let suite =
        "command = [\"/usr/bin/python3\", \"/suite/run.py\"]\nmounts = { \"/suite/run.py\" = \"suite.py\" }";
    let screen = sandbox.test(&with("race", "races").replace("scenario = \"visit.toml\"", suite), 8, 1);
    assert!(screen.contains("Two `POST /deliveries` at once") && !screen.contains("open-sesame"), "{screen}");
}
