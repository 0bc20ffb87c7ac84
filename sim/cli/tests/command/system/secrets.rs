//! One planted secret in each form, looked for in every stream and every file of each command.

use crate::{Outcome, Sandbox};
use std::path::Path;

/// Every secret has this in it.
const MARK: &str = "planted";

/// Its machine and its invariant print all that they were given.
const SYSTEM: &str = r#"
faults = { kinds = [], duration = "1s" }

[[machine]]
name = "db"
ready.log = "started"
command = ["sh", "-c", '''
echo "$0" "$@"; env; cat app.json app.yaml users.acl app.ini app.xml init.sql beside.conf; echo started
exec "${seedstorm}" example-server --listen ${host}:80 --data ${data}
''', "--requirepass", "planted-1", "redis-cli", "-a", "planted-2", "--config", "beside.conf"]

[machine.env]
DB_PASSWORD_PROD = "${env:FROM_SHELL}"
SECRET_KEY_BASE = "planted-4-${name}"
DSN = "app:planted-5@tcp(db:3306)/app"
URL = "postgres://app:planted%2F6@db/app"

[machine.files]
"app.json" = '{"password": "planted\"7", "port": 1}'
"app.yaml" = "\ndb:\n  api_key: planted 8\n"
"users.acl" = "user default on >planted-9 ~*\n"
"app.ini" = "[admins]\nann = admin\n[db]\npassword = planted-10\n"
"app.xml" = "<db><password>planted&amp;11</password></db>\n"
"init.sql" = "CREATE USER ann PASSWORD 'planted-12';\n"

[workload]
kind = "set"
protocol = "http"
rate = 5
headers.authorization = "Bearer planted-13"
add = "PUT /items/${value}"
read = "GET /items"
background = "GET /missing?access_token=planted-14"

[[invariant]]
name = "prints"
machine = "db"
command = "echo planted/6 $DSN $DB_PASSWORD_PROD; cat app.json; false"
"#;

impl Sandbox {
    /// Runs a command that ends with `code`, and gives all that it has printed and has written to `out`.
    #[track_caller]
    fn everything(&self, line: &str, code: i32, out: &str) -> String {
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        let outcome = Outcome::of(command.env("FROM_SHELL", "planted-3").env("PATH", "/usr/bin:/bin"));
        assert_eq!(outcome.code, Some(code), "{outcome:#?}");
        let all = outcome.stdout + &outcome.stderr + &contents(&self.path(out));
        let shown = all.lines().filter(|line| line.contains(MARK)).map(|line| format!("{line:.300}"));
        assert_eq!(Vec::from_iter(shown), [""; 0], "{line}");
        all
    }
}

fn contents(path: &Path) -> String {
    match path.read_dir() {
        Ok(entries) => entries.map(|entry| contents(&entry.unwrap().path())).collect(),
        Err(_) => String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned(),
    }
}

fn with_system() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", SYSTEM);
    sandbox.write("beside.conf", "masterauth planted-15\n");
    sandbox
}

/// The programs did print their secrets.
#[track_caller]
fn assert_masked(all: &str) {
    for line in
        ["--requirepass *** redis-cli -a ***", "DSN=app:***@tcp", "masterauth ***", "[admins]", "ann = ***"]
    {
        assert!(all.contains(line), "{line}");
    }
}

#[test]
fn a_campaign_and_its_replay_show_no_secret() {
    let sandbox = with_system();
    assert_masked(&sandbox.everything(
        "test --seeds 1 --jobs 1 --no-shrink --seed-wall-limit 1h --out out",
        1,
        "out",
    ));
    assert_masked(&sandbox.everything("replay out/failures/seed-0/case.toml --save saved", 1, "saved"));
}

#[test]
fn a_real_run_shows_no_secret() {
    let line = "load --duration 1s --settle 100ms --save saved --json saved/load.json --page saved/load.html --junit saved/load.xml --markdown saved/load.md";
    let sandbox = with_system();
    sandbox.write("saved/.keep", "");
    assert_masked(&sandbox.everything(line, 1, "saved"));
}

#[test]
fn a_draft_has_no_secret() {
    let sandbox = Sandbox::new();
    let compose = "services:\n  app:\n    command: redis-cli -a planted-1 ping\n    environment:\n      \
                   SECRET_KEY_BASE: planted-2\n      DSN: app:planted-3@tcp(db:3306)/app\n";
    sandbox.write("compose.yaml", compose);
    assert!(sandbox.everything("init", 0, "seedstorm.toml").contains("app:simulated-secret@tcp"));
}
