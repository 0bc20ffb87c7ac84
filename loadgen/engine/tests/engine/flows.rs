//! Flows, data files, cookies and redirects against a web application, and the rows and limits of their requests.

use crate::server::Server;
use crate::shop::shop;
use crate::{Finished, finish, load, refusal};
use reports::model::Validity;
use seedstorm_load::cli::LoadCommand;
use tempfile::TempDir;

/// As a spreadsheet saves it.
const USERS: &str = "\u{feff}user;password\r\nann;pw&ann\r\n;\r\nbob;pw&bob\r\n";

const LOGIN: &str = r#"
[[data]]
file = "users.csv"

[[flow]]
[[flow.step]]
path = "/login"
extract.csrf = { pattern = 'value="(.*?)"' }
once = ONCE

[[flow.step]]
name = "log in"
path = "/login"
form = { user = "${user}", password = "${password}", csrf = "${csrf}" }
contains = "Hello ${user}"
think = "1ms..5ms"
once = ONCE
"#;

const ORDER: &str = r#"
[[flow.step]]
name = "order"
path = "/orders"
body = '{"n": ${counter}}'
extract.order = { header = "location" }

[[flow.step]]
name = "look"
path = "${order}"
json."/owner" = "${user}"
"#;

/// A scenario beside its data file.
fn scenario(text: &str, users: &str) -> (TempDir, String) {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("users.csv"), users).unwrap();
    let file = directory.path().join("s.toml");
    std::fs::write(&file, text).unwrap();
    (directory, file.display().to_string())
}

fn run(server: &Server, text: &str, more: &[&str]) -> Finished {
    let (_directory, file) = scenario(text, USERS);
    load(&[&[server.url("").as_str(), "--scenario", &file], more].concat())
}

/// Five arrivals, all for the same user.
fn run_alone(server: &Server, text: &str) -> Finished {
    let (_directory, file) = scenario(text, USERS);
    finish(&[&server.url(""), "--scenario", &file, "--users", "1", "--duration", "100ms"], LoadCommand::run)
}

fn counts(finished: &Finished) -> Vec<(&str, u64, u64)> {
    finished.breakdown.requests.iter().map(|row| (row.name.as_str(), row.sent, row.ok)).collect()
}

#[test]
fn each_arrival_logs_in_with_its_own_row_and_cookies() {
    let server = shop();
    let finished = run(&server, &(LOGIN.replace("ONCE", "false") + ORDER), &[]);
    assert_eq!(counts(&finished), [("GET /login", 5, 5), ("log in", 5, 5), ("order", 5, 5), ("look", 5, 5)]);
    assert_eq!((finished.load.steps[0].offered, finished.load.steps[0].ok), (5, 5));
    let received = server.received();
    let orders = received.iter().filter(|request| request.uri == "/orders");
    let mut orders: Vec<String> =
        orders.map(|order| format!("{} {}", order.text(), order.header("cookie"))).collect();
    orders.sort();
    // The cookie of the form stays on its path.
    assert_eq!(orders[..3], [r#"{"n": 0} sid=ann"#, r#"{"n": 1} sid=bob"#, r#"{"n": 2} sid=ann"#]);
    let forms = received.iter().filter(|request| request.method == "GET" && request.uri == "/login");
    assert!(forms.map(|form| form.header("cookie")).all(str::is_empty));
}

#[test]
fn a_user_logs_in_once_and_again_when_its_session_is_gone() {
    let login = LOGIN.replace("ONCE", "true");
    let finished = run_alone(&shop(), &(login.clone() + ORDER));
    assert_eq!(counts(&finished), [("GET /login", 1, 1), ("log in", 1, 1), ("order", 5, 5), ("look", 5, 5)]);
    let finished =
        run_alone(&shop(), &(login + "[[flow.step]]\npath = '/expired'\n[[flow.step]]\npath = '/home'"));
    assert_eq!(counts(&finished)[1..], [("log in", 5, 5), ("GET /expired", 5, 0), ("GET /home", 0, 0)]);
}

#[test]
fn the_cookie_of_a_login_in_the_setup_goes_with_the_load_and_its_password_nowhere() {
    let setup = LOGIN.replace("[[flow]]", "").replace("flow.step", "setup").replace("once = ONCE", "");
    let setup = setup.replace("contains = \"Hello ${user}\"\nthink = \"1ms..5ms\"", "status = 303");
    let (server, text) = (shop(), setup + "[[request]]\npath = '/home'\ncontains = 'Hello ann'");
    assert_eq!(counts(&run(&server, &text, &[])), [("GET /home", 5, 5)]);
    let (_directory, file) = scenario(&text, "user,password\nann,hunter2\n");
    assert_eq!(
        refusal(&[&server.url(""), "--scenario", &file]),
        "setup failed: POST /login: status 403: refused: ***"
    );
}

#[test]
fn a_flow_leaves_its_host_only_if_it_says_so_and_takes_no_credentials_along() {
    let (server, other) = (shop(), Server::start());
    let elsewhere = other.url("/a").replace("127.0.0.1", "localhost");
    let text = format!(
        "headers.x-key = 'k'\n[[flow]]\n[[flow.step]]\nname = 'go'\npath = '/to?{elsewhere}'\nbody = '1'\n"
    );
    let finished = run(&server, &text, &[]);
    assert!(
        finished.row("go").reasons["status 307"].starts_with("a redirect to localhost; `follow_redirects")
    );
    assert!(other.received().is_empty());
    run(&server, &(text + "follow_redirects = true\nbasic_auth.user = 'ann'"), &["-b", "sid=ann"]);
    let request = other.only_request();
    assert_eq!((request.method.as_str(), request.text()), ("POST", "1"));
    assert_eq!(["x-key", "authorization", "cookie"].map(|name| request.header(name)), [""; 3]);
}

#[test]
fn a_single_request_follows_redirects_with_l_but_not_for_ever() {
    let server = shop();
    let reason = |arguments: &[&str]| {
        let finished =
            load(&[&[server.url(arguments[0]).as_str(), "-b", "sid=ann"], &arguments[1..]].concat());
        finished.breakdown.requests[0].reasons.values().next().cloned()
    };
    assert_eq!(reason(&["/to?/home"]).as_deref(), Some("a redirect, which is not followed"));
    assert_eq!(reason(&["/to?/home", "-L"]), None);
    assert_eq!(reason(&["/loop", "-L"]).as_deref(), Some("more than 20 redirects"));
}

#[test]
fn each_request_has_its_row_and_its_limits_in_every_output() {
    let steps =
        "[[flow]]\nstep = [{ path = '/login', slo = 'p95<1h' }, { name = 'checkout', path = '/expired' }]";
    let server = shop();
    let finished = run(&server, steps, &["--slo", "p97.5<1h,checkout:errors<50%"]);
    let limits: Vec<_> =
        finished.breakdown.limits.iter().map(|limit| (limit.text.as_str(), limit.held)).collect();
    // No arrival has succeeded, though its first request has.
    assert_eq!(limits, [("p97.5<1h", false), ("checkout:errors<50%", false), ("GET /login:p95<1h", true)]);
    let step = &finished.load.steps[0];
    let missed = step.missed.as_deref().unwrap_or_default();
    // Its failures have a limit of their own, so they are not held against the step twice.
    let is_missed =
        missed.ends_with("100.000 % errors (limit `checkout:errors<50%`)") && !missed.contains("failed");
    assert!(finished.code == 3 && (is_missed || step.validity != Validity::Valid), "{step:?}");
    for form in ["\"checkout\"", ">checkout<", "\n  checkout "] {
        assert!(finished.text.contains(form), "{form}: {}", finished.text);
    }
    let (_directory, file) = scenario(steps, USERS);
    let wrong = refusal(&[&server.url(""), "--scenario", &file, "--slo", "chekout:p95<1s"]);
    assert_eq!(wrong, "--slo: no request is called `chekout`; did you mean `checkout`?");
}

#[test]
fn variables_files_and_parts_reach_the_server() {
    let server = Server::start();
    let parts =
        "multipart = [{ name = 'who', value = '${env:CARGO_PKG_NAME}' }, { name = 'f', file = 'users.csv' }]";
    let text =
        format!("[[flow]]\nstep = [{{ path = '/a', {parts} }}, {{ path = '/b', body_file = 'users.csv' }}]");
    run_alone(&server, &text);
    let received = server.received();
    let upload = received[0].text();
    assert!(upload.contains("name=\"who\"\r\n\r\nseedstorm-load\r\n"), "{upload}");
    assert!(
        upload.contains(&format!("filename=\"users.csv\"\r\nContent-Type: text/csv\r\n\r\n{USERS}\r\n")),
        "{upload}"
    );
    assert_eq!((received[1].header("content-type"), received[1].text()), ("text/csv", USERS));
    let (_directory, file) = scenario("request = [{ path = '/${env:NOT_SET_ANYWHERE}' }]", USERS);
    assert!(
        refusal(&[&server.url(""), "--scenario", &file]).ends_with("environment to set NOT_SET_ANYWHERE")
    );
}

#[test]
fn a_header_may_be_capitalised_and_a_missing_one_shows_no_cell() {
    let (server, text) =
        (Server::start(), "data = [{ file = 'users.csv' }]\nrequest = [{ path = '/${user}' }]");
    let (_directory, file) = scenario(text, "User,Password\nann,hunter2\n");
    load(&[&server.url(""), "--scenario", &file]);
    assert_eq!(server.only_request().uri, "/ann");
    let (_directory, file) = scenario(text, "ann,hunter2\nbob,hunter3\n");
    let error = refusal(&[&server.url(""), "--scenario", &file]);
    assert!(error.contains("if it has no header") && !error.contains("hunter"), "{error}");
}
