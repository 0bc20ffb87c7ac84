//! `seedstorm record`, with a real browser and with scripts.

use crate::{Outcome, Sandbox};
use serde_json::json;
use std::net::TcpListener;

const BOARD: &str = "command = ['/usr/bin/python3', '-S', '-B', 'board.py']\nready.tcp = 8080";
const PASSWORD: &str = "my-real-Passw0rd";
const LOGIN: &str = r#"send "$SEEDSTORM_URL/login" --json '{"password": "my-real-Passw0rd"}'"#;
/// It reaches no other host.
const BROWSER: &str = "chromium --headless --no-sandbox --disable-gpu --user-data-dir=profile --no-proxy-server \
    --disable-background-networking '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost' --dump-dom \
    \"$SEEDSTORM_URL\" >/dev/null 2>&1";

fn board(machine: &str, workload: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("board.py", include_str!("board.py"));
    let flow = "kind = 'flows'\nprotocol = 'http'\nmachines = 'web'\nport = 8080";
    let file = format!(
        "faults.kinds = ['races']\n[[machine]]\nname = 'web'\n{BOARD}\n{machine}\n[workload]\n{flow}\n{workload}"
    );
    sandbox.write("seedstorm.toml", file);
    sandbox
}

impl Sandbox {
    /// Gives both streams. The script can call `send`.
    #[track_caller]
    fn record(&self, script: &str, code: i32) -> String {
        self.write("send.py", include_str!("send.py"));
        let script = format!("send() {{ /usr/bin/python3 -S send.py \"$@\"; }}\n{script}");
        let mut command = self.command(&["record", "--port", "0", "--", "/bin/sh", "-c", &script]);
        let outcome =
            Outcome::of(command.env("PATH", std::env::var_os("PATH").unwrap()).env("HOME", self.path("")));
        outcome.stderr.clone() + &outcome.exits_with(code)
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn the_visit_of_a_browser_repeats_and_its_race_on_a_websocket_is_found() {
    let sandbox = board("", "");
    let (screen, visit) = (sandbox.record(BROWSER, 0), sandbox.read("visit.toml"));
    assert!(screen.contains("POST /cards ⇒ 201") && screen.contains("Every step repeats"), "{screen}");
    assert!(!(screen + &visit + &sandbox.read("seedstorm.toml")).contains(PASSWORD), "{visit}");
    assert_eq!(visit.matches("socket = 1").count(), 3, "{visit}");
    let screen = sandbox.line("test --jobs 1 --no-shrink --fail-fast --seed-wall-limit 1h", 1);
    assert!(screen.contains("`cards.votes` at 1"), "{screen}");
    assert!(sandbox.record("true", 2).contains("--force replaces it"));
}

#[test]
fn a_password_that_the_system_insists_on_is_kept_out_of_the_visit() {
    // An image or a dump has the account, and the draft has guessed another password.
    let sandbox =
        board("env.HASH = '348284d602f77b2f3482f2a7b5fad81e083da3e1'", "env = { PASSWORD = 'guessed' }");
    sandbox.write(".gitignore", "target");
    let screen = sandbox.record(&format!("{LOGIN} && send $SEEDSTORM_URL/cards"), 0);
    assert!(screen.contains("next: seedstorm test") && screen.contains("which git ignores"), "{screen}");
    assert!(!(screen + &sandbox.read("visit.toml") + &sandbox.read("seedstorm.toml")).contains(PASSWORD));
    assert_eq!(sandbox.read("visit.secrets"), format!("export PASSWORD={PASSWORD}\n"));
    assert_eq!(sandbox.read(".gitignore"), "target\n*.secrets\n");
    assert!(!sandbox.line("test --dry-run", 0).contains(PASSWORD));
    let wrong = Outcome::of(sandbox.command(&["test", "--dry-run"]).env("PASSWORD", "not-the-Passw0rd"));
    assert!(wrong.exits_with(2).contains("It sends a password,"));
}

#[test]
fn the_user_logs_in_with_the_password_of_their_env_file_and_the_visit_has_its_stand_in() {
    // The usual one stands in the page of the board, of which `init` would make a copy.
    let (sandbox, own) = (board("", ""), "my-0wn-Passphrase");
    let service = "image: python, command: [/usr/bin/python3, -S, -B, /app/board.py], ports: ['8080:8080'], \
        environment: { ADMIN_PASSWORD: '${ADMIN_PASSWORD}' }, volumes: ['./board.py:/app/board.py:ro', 'data:/data']";
    sandbox.write("compose.yaml", format!("services: {{ web: {{ {service} }} }}\nvolumes: {{ data: }}"));
    sandbox.write(".env", format!("ADMIN_PASSWORD={own}"));
    sandbox.line("init --force --host-programs", 0);
    // A further secret shifts the numbers of the stand-ins.
    let further = "environment: { ACME_API_KEY: '${ACME_API_KEY}',";
    sandbox.write("compose.yaml", sandbox.read("compose.yaml").replace("environment: {", further));
    sandbox.write(".env", format!("ADMIN_PASSWORD={own}\nACME_API_KEY=my-0wn-Ap1-key-000"));
    let screen = sandbox.record(&format!("{} && send $SEEDSTORM_URL/cards", LOGIN.replace(PASSWORD, own)), 0);
    assert!(screen.contains("Every step repeats") && !sandbox.path("visit.secrets").exists(), "{screen}");
    assert!(!(screen + &sandbox.read("visit.toml") + &sandbox.read("seedstorm.toml")).contains(own));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_password_works_of_which_the_env_file_has_only_a_hash() {
    let (sandbox, own, hash) =
        (board("", ""), "my-0wn-Passphrase", "b802a30e2bb2fda09c38ebc893de8b0c71d6cfaa");
    let service = "image: python, command: [/usr/bin/python3, -S, -B, /app/board.py], ports: ['8080:8080'], \
        environment: { PASSWORD_HASH: '${PASSWORD_HASH}' }, volumes: ['./board.py:/app/board.py:ro', 'data:/data']";
    sandbox.write("compose.yaml", format!("services: {{ web: {{ {service} }} }}\nvolumes: {{ data: }}"));
    sandbox.write(".env", format!("PASSWORD_HASH={hash}"));
    sandbox.line("init --force --host-programs", 0);
    let screen = sandbox.record(&format!("{} && send $SEEDSTORM_URL/cards", LOGIN.replace(PASSWORD, own)), 0);
    let shown = screen
        + &sandbox.line("test --dry-run", 0)
        + &sandbox.read("visit.toml")
        + &sandbox.read("seedstorm.toml");
    assert!(!shown.contains(own) && !shown.contains(hash), "{shown}");
}

#[test]
fn a_list_of_ignored_files_that_cannot_be_written_costs_no_secret() {
    let sandbox = board("env.HASH = '348284d602f77b2f3482f2a7b5fad81e083da3e1'", "");
    sandbox.write(".gitignore/in-the-way", "");
    assert!(sandbox.record(LOGIN, 2).contains("do not commit it"));
    assert!(sandbox.read("visit.secrets").contains(PASSWORD));
}

#[test]
fn a_token_in_a_header_and_one_in_a_page_need_no_edit() {
    let sandbox = board("", "");
    let script = r#"proof=$(send $SEEDSTORM_URL/form --show x-proof) && check=$(send $SEEDSTORM_URL/form | cut -d'"' -f6) &&
        send $SEEDSTORM_URL/signed --header "X-Proof: $proof" --form check=$check"#;
    let (screen, visit) = (sandbox.record(script, 0), sandbox.read("visit.toml"));
    assert!(
        screen.contains("Every step repeats") && visit.matches("\nextract.").count() == 2,
        "{screen}{visit}"
    );
}

#[test]
fn a_progress_page_that_redirects_in_the_replay_since_its_job_is_done_needs_no_edit() {
    let sandbox = board("", "scenario = 'visit.har'");
    let entry = |method, path: &str, body: &str| {
        let request = json!({"method": method, "url": format!("http://localhost:8080{path}")});
        let response = json!({"status": 200, "content": {"text": body}});
        json!({"startedDateTime": "2026-12-01T10:00:00Z", "request": request, "response": response})
    };
    let task = "5f0c1c9e-8a52-4c0e-9d3b-7f1f6f0f2a41";
    let entries = [
        entry("POST", "/exports", "{}"),
        entry("GET", "/progress", &format!(r#"<div data-task="{task}">Please wait</div>"#)),
        entry("GET", &format!("/tasks/{task}"), "{}"),
        entry("GET", "/cards", "[]"),
    ];
    sandbox.write("visit.har", json!({"log": {"entries": entries}}).to_string());
    let screen = sandbox.line("test --dry-run", 0);
    assert!(screen.contains("FAILED   GET /progress") && screen.contains("ok       GET /cards"), "{screen}");
}

#[test]
fn what_a_script_has_started_ends_with_it() {
    let sandbox = board("", "");
    let child = "trap 'touch ended; exit' TERM; touch began; while :; do sleep 0.1; done";
    let script = format!(
        "env -i /bin/sh -c \"{child}\" >/dev/null 2>&1 & until [ -e began ]; do sleep 0.1; done; {LOGIN}"
    );
    let screen = sandbox.record(&script, 0);
    assert!(sandbox.path("ended").exists(), "{screen}");
}

#[test]
fn a_process_that_the_command_has_inherited_goes_on() {
    let sandbox = board("", "");
    sandbox.write("send.py", include_str!("send.py"));
    let usual = sandbox.command(&[]);
    let line = r#"exec "$0" record --port 0 -- /bin/sh -c "$1" > >(tr e E)"#;
    let mut shell = std::process::Command::new("bash");
    shell
        .args(["-c", line])
        .arg(usual.get_program())
        .arg("/usr/bin/python3 -S send.py $SEEDSTORM_URL/notes --form x");
    shell
        .current_dir(sandbox.path(""))
        .envs(usual.get_envs().filter_map(|(name, value)| Some((name, value?))));
    assert!(Outcome::of(&mut shell).exits_with(0).contains("EvEry stEp rEpEats"));
}

#[test]
fn a_mistake_in_another_workload_is_not_blamed_on_the_visit() {
    let sandbox = board("", "");
    let other = "[[workload]]\nkind = 'availability'\nprotocol = 'http'\nmachines = 'web'\nport = 9\nread.path = '/'\n[[workload]]";
    sandbox.write("seedstorm.toml", sandbox.read("seedstorm.toml").replace("[workload]", other));
    let screen = sandbox.record(LOGIN, 2);
    assert!(
        screen.contains("Correct seedstorm.toml") && !screen.contains("with those themselves"),
        "{screen}"
    );
}

#[test]
fn a_key_that_a_later_reply_shows_gets_a_stand_in_and_the_system_file_is_no_visit() {
    let (sandbox, key) = (board("", ""), "sk_live_51Habc9XyZ");
    let send = format!(r#"send "$SEEDSTORM_URL/login" --json '{{"api_key": "{key}"}}'"#);
    let screen =
        sandbox.record(&format!("{send} && send $SEEDSTORM_URL/echo --header 'x-api-key: {key}'"), 0);
    assert!(!sandbox.read("visit.toml").contains(key) && !sandbox.path("visit.secrets").exists(), "{screen}");
    sandbox.run(&["record", "--force", "--out", "./seedstorm.toml"]).assert_error("another file");
}

#[test]
fn a_visit_spans_ports_and_machines() {
    let other = seedstorm_load::reserve_address().unwrap().rsplit_once(':').unwrap().1.to_owned();
    let sandbox = board(
        &format!("[[machine]]\nname = 'other'\n{BOARD}"),
        &format!("ports = {{ {other} = 'other:8080' }}"),
    );
    let login = LOGIN.replace("$SEEDSTORM_URL", &format!("http://localhost:{other}"));
    let add =
        format!("printf '\\211\\377\\0\\1' | send http://localhost:{other}/cards --with-cookie --form -");
    let screen = sandbox.record(&format!("send $SEEDSTORM_URL/cards && {login} && {add}"), 0);
    assert!(
        sandbox.read("visit.toml").contains(&format!("path = \"http://localhost:{other}/cards\"")),
        "{screen}"
    );
    assert!(
        screen.contains("/data/board.db on other") && screen.contains("No later read shows what `POST"),
        "{screen}"
    );
}

#[test]
fn a_system_that_dies_leaves_what_was_recorded_and_a_port_that_is_taken_is_named() {
    let sandbox = board("", "scenario = 'missing.har'");
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    sandbox.run(&["record", "--port", &port]).assert_error(&format!("port {port} of this host is taken"));
    let screen = sandbox.record(&format!("{LOGIN}; send $SEEDSTORM_URL/exit --form x; exec sleep 600"), 2);
    assert!(screen.contains("the system has stopped") && screen.contains("the board gives up"), "{screen}");
    assert!(
        sandbox.read("visit.toml").contains("/login")
            && sandbox.read("seedstorm.toml").contains("visit.toml")
    );
}

#[test]
fn a_replay_mends_a_missing_link_and_names_a_write_that_is_refused() {
    let sandbox = board("", "");
    let script = r#"word=$(send $SEEDSTORM_URL/notes --form x | cut -d'"' -f4) && send $SEEDSTORM_URL/notes/$word &&
        send $SEEDSTORM_URL/pins --form $(python3 -c "print('$word'[::-1])")"#;
    let screen = sandbox.record(script, 0);
    assert!(sandbox.read("visit.toml").contains("path = \"/notes/${ref}\""), "{screen}");
    assert!(screen.contains("`POST /pins` gets another kind of reply"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_har_file_gets_the_links_that_its_replay_shows() {
    let sandbox = board("", "scenario = 'visit.har'");
    let entry = |method, path, body| {
        let request = json!({"method": method, "url": format!("http://localhost:8080{path}")});
        json!({"request": request, "response": {"status": 200, "content": {"text": body}}})
    };
    for body in [r#"{"ref": "bcdfgh"}"#, r#"{"ref": "7"}"#] {
        let read = format!("/notes/{}", body.split('"').nth(3).unwrap());
        let entries = [entry("POST", "/notes".to_owned(), body), entry("GET", read, "{}")];
        sandbox.write("visit.har", json!({"log": {"entries": entries}}).to_string());
        assert!(sandbox.line("test --dry-run", 0).contains("ok       GET /notes/{ref} ⇒ 200"));
    }
    assert!(
        sandbox.line("test --jobs 1 --seeds 2 --seed-wall-limit 1h", 0).contains("the one step that writes")
    );
}

#[test]
fn a_closed_terminal_keeps_the_visit_and_lets_the_suite_clean_up() {
    let sandbox = board("", "");
    let script =
        format!("trap 'touch closed; exit' TERM; {LOGIN}; kill -HUP $PPID; while :; do sleep 0.1; done");
    let screen = sandbox.record(&script, 0);
    assert!(sandbox.read("visit.toml").contains("/login") && sandbox.path("closed").exists(), "{screen}");
}

#[test]
fn a_server_error_is_shown_with_the_last_lines_of_its_machine() {
    let screen = board("", "").record(
        "send $SEEDSTORM_URL/broken?api_key=k3y-of-mine --header 'Authorization: Bearer t0ken-of-mine'",
        2,
    );
    assert!(!screen.contains("-of-mine"), "{screen}");
    assert!(screen.contains("GET /broken ⇒ 500") && screen.contains("the template is missing"), "{screen}");
}

#[test]
fn a_port_that_leads_to_no_machine_is_a_mistake_in_the_file() {
    board("", "ports = { 80 = 'wbe:80' }").run(&["test", "--dry-run"]).assert_error("wbe");
}
