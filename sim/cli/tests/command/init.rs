//! `seedstorm init` on Compose projects. No registry is asked.

use crate::{Outcome, Sandbox};
use toml::{Table, Value};

/// What `init` has printed and written.
struct Drafted {
    screen: String,
    text: String,
    file: Table,
}

impl Sandbox {
    fn with(files: &[(&str, &str)]) -> Self {
        let sandbox = Sandbox::new();
        files.iter().for_each(|(name, text)| sandbox.write(name, text));
        sandbox
    }

    fn try_init(&self, flags: &[&str], shell: &[(&str, &str)]) -> Outcome {
        let mut command = self.command(&[&["init", "--force", "--no-pull"], flags].concat());
        command.env("SEEDSTORM_CACHE", self.path(".cache")).env("PATH", self.path("no-engine"));
        Outcome::of(command.envs(shell.iter().copied()))
    }

    #[track_caller]
    fn init(&self, flags: &[&str], shell: &[(&str, &str)]) -> Drafted {
        let screen = self.try_init(flags, shell).exits_with(0);
        let text = std::fs::read_to_string(self.path("seedstorm.toml")).unwrap();
        assert!(!screen.contains("note: seedstorm.toml"), "the draft is not valid: {screen}{text}");
        Drafted { screen, file: text.parse().unwrap(), text }
    }

    #[track_caller]
    fn test_the_draft(&self, flags: &[&str], code: i32) -> String {
        let usual = ["test", "--jobs", "1", "--no-shrink", "--fail-fast", "--seed-wall-limit", "1h"];
        self.run(&[&usual, flags].concat()).exits_with(code)
    }
}

impl Drafted {
    fn tables(&self, key: &str) -> &[Value] {
        self.file.get(key).and_then(Value::as_array).map_or(&[], Vec::as_slice)
    }

    fn names(&self, key: &str) -> Vec<&str> {
        self.tables(key).iter().map(|table| table["name"].as_str().unwrap()).collect()
    }

    /// The machine or the job of this name has these keys, among others.
    #[track_caller]
    fn assert_has(&self, name: &str, keys: &str) {
        let mut all = self.tables("machine").iter().chain(self.tables("job"));
        let table = all.find(|table| table["name"].as_str() == Some(name)).unwrap();
        for (key, value) in keys.parse::<Table>().unwrap() {
            assert_eq!(table.get(&key), Some(&value), "{key} of {name}: {}", self.text);
        }
    }

    /// On the screen and in the file.
    #[track_caller]
    fn assert_notes(&self, notes: &[&str]) {
        let text = self.text.replace("\n#   ", " ");
        notes
            .iter()
            .for_each(|it| assert!(self.screen.contains(it) && text.contains(it), "{it}: {}", self.screen));
    }
}

const STACK: &str = r#"
name: Shop
x-app: &app
  build: app
  environment: { LEVEL: "${LEVEL:-${OTHER:-info}}", PASSED: , ABSENT: , PRICE: "$${x} $$host", RATE: 3.10 }
services:
  web:
    <<: *app
    entrypoint: [python3, -m]
    command: serve --title "a b"
    user: "999"
    working_dir: /srv
    container_name: shop_web
    networks: { default: { aliases: [api.test] } }
    links: ["db:database"]
    ports: ["9229:9229", "127.0.0.1:${PORT}:${PORT}/tcp"]
    restart: on-failure:3
    stop_signal: SIGQUIT
    cap_add: [NET_ADMIN]
    deploy: { replicas: 2, resources: { limits: { memory: 256M } } }
    depends_on: { prepare: { condition: service_completed_successfully } }
    configs: [{ source: greeting, target: /etc/greeting }]
  prepare:
    <<: *app
    command: [prepare]
    depends_on: { db: { condition: service_healthy } }
  db:
    image: postgres
    volumes: ["./schema.sql:/docker-entrypoint-initdb.d/1.sql:ro", "/var/run/docker.sock:/sock"]
    healthcheck:
      start_period: 2m
      test: [
          "CMD", "pg_isready",
      ]
  debug: { image: adminer, profiles: [tools] }
configs:
  greeting: { content: "hello $PASSED" }
"#;

#[test]
fn services_keep_their_keys_and_what_is_left_out_is_named() {
    let sandbox =
        Sandbox::with(&[("compose.yaml", STACK), (".env", "PORT=8000\nPASSED=file"), ("schema.sql", "")]);
    let draft = sandbox.init(&[], &[("PASSED", "shell")]);
    assert_eq!([draft.names("machine"), draft.names("job")], [vec!["db", "web"], vec!["prepare"]]);
    draft.assert_has(
        "web",
        r#"image = "shop-web:latest"
        command = ["python3", "-m", "serve", "--title", "a b"]
        env = { LEVEL = "info", PASSED = "shell", PRICE = "$${x} $host", RATE = "3.1" }
        files = { "/etc/greeting" = "hello shell" }
        user = 999
        directory = "/srv"
        aliases = ["api.test", "shop_web", "web", "shop-web-${index}"]
        count = 2
        after = ["db", "prepare"]
        ready = { tcp = 8000 }
        stop_signal = "SIGQUIT"
        stop_grace = "10s"
        init = false
        memory_mib = 256
        on_exit = "restart-on-failure""#,
    );
    draft.assert_has("prepare", "arguments = ['prepare']\nafter = ['db']");
    draft.assert_has(
        "db",
        r#"aliases = ["database"]
        volumes = ["./schema.sql:/docker-entrypoint-initdb.d/1.sql:ro"]
        ready.command = ["env", "PGHOST=127.0.0.1", "pg_isready"]"#,
    );
    assert_eq!(draft.file["faults"]["recovery"].as_str(), Some("120s"));
    assert_eq!(
        Vec::from_iter(draft.tables("workload").iter().map(|it| it["machines"].as_str())),
        [Some("web")]
    );
    draft.assert_notes(&[
        "`cap_add` of web is left out",
        "/sock of db is not mounted",
        "debug (--profile tools)",
    ]);
    assert!(
        draft.screen.contains("next: docker compose build prepare web && seedstorm record\n"),
        "{}",
        draft.screen
    );
    assert!(draft.screen.contains("to check more: run `seedstorm record`"), "{}", draft.screen);
    draft.assert_notes(&["run `seedstorm record`"]);

    let draft = sandbox.init(&["--profile", "tools", "-p", "other"], &[]);
    assert_eq!(draft.names("machine"), ["db", "debug", "web"]);
    draft.assert_has("prepare", "image = 'other-prepare:latest'");
}

#[test]
fn files_override_include_and_extend_each_other() {
    let base = "include: [parts/cache.yaml]\nservices:\n  web:\n    \
                extends: { file: parts/base.yaml, service: app }\n    \
                environment: [OWN=1, GONE=1]\n    command: [first]\n    \
                user: ann\n    ports: ['81']\n    depends_on: [cache]";
    let later = "services:\n  web:\n    environment: { OWN: 2, GONE: !reset null }\n    command: [second]\n    \
                 user: !reset\n    ports: !override ['82']\n    volumes: ['./other.env:/settings']";
    let sandbox = Sandbox::with(&[
        ("compose.yaml", base),
        ("compose.override.yaml", later),
        ("other.env", "TAG=8"),
        ("parts/cache.yaml", "services: { cache: { image: 'redis:${TAG}' } }"),
        ("parts/.env", "TAG=7"),
        (
            "parts/base.yaml",
            "services: { app: { image: web, env_file: app.env, volumes: ['./app.env:/settings'] } }",
        ),
        ("parts/app.env", "OWN=0\r\nOF_FILE='a $b'\r\n"),
    ]);
    let merged = "env = { OWN = '2', OF_FILE = 'a $b' }\narguments = ['second']\nready.tcp = 82\n\
                  mounts = { '/settings' = 'other.env' }";
    let listed = [("COMPOSE_FILE", "compose.yaml:compose.override.yaml")];
    let both = ["-f", "compose.yaml", "-f", "compose.override.yaml"];
    for draft in [sandbox.init(&[], &[]), sandbox.init(&[], &listed), sandbox.init(&both, &[])] {
        draft.assert_has("web", merged);
        draft.assert_has("cache", "image = 'redis:7'");
        assert!(!draft.text.contains("ann"), "{}", draft.text);
    }
    let draft = sandbox.init(&["compose.yaml", "--env-file", "other.env"], &[]);
    draft.assert_has("web", "arguments = ['first']\nmounts = { '/settings' = 'parts/app.env' }");
    draft.assert_has("cache", "image = 'redis:8'");
    draft.assert_notes(&["compose.override.yaml is not read"]);
}

#[test]
fn secrets_give_way_to_stand_ins_that_agree() {
    let compose = r#"
services:
  web:
    image: web
    command: [serve, -x, "${DB_PASSWORD}"]
    env_file: web.env
    environment: [URL, "HOOK=https://hooks.example/${HOOK}", "SIGNING_KEY=${SIGNING_KEY}"]
    secrets: [plain]
  db:
    image: postgres
    environment: { POSTGRES_PASSWORD: $DB_PASSWORD }
    volumes: ["./sql:/docker-entrypoint-initdb.d"]
secrets:
  plain: { environment: ORDINARY }
"#;
    let sandbox = Sandbox::with(&[
        ("compose.yaml", compose),
        (
            ".env",
            "DB_PASSWORD=planted\nURL=db?p=${DB_PASSWORD}\nHOOK=planted0123456789abcdef\nORDINARY=planted-2",
        ),
        ("web.env", "API_TOKEN=planted-3\nSECRET_BACKEND=vault\nSA_PASSWORD=planted-A4"),
        ("sql/users.sql", "CREATE USER app PASSWORD 'planted';"),
    ]);
    let draft = sandbox.init(&[], &[("SIGNING_KEY", "planted-key-of-thirty-two-bytes=")]);
    assert!(!(draft.text.clone() + &draft.screen).contains("planted"), "{}", draft.text);
    let web = "arguments = ['serve', '-x', '§']\nfiles = { '/run/secrets/plain' = '§-4' }\n\
               env = { API_TOKEN = '§-5', SECRET_BACKEND = 'vault', SA_PASSWORD = 'Simulated-secret-6', \
               URL = 'db?p=§', HOOK = 'https://hooks.example/simulatedsecre01AAAAAAA', \
               SIGNING_KEY = 'simulatedsecre02AAAAAAAAAAAAAAA=' }";
    draft.assert_has("web", &web.replace('§', "simulated-secret"));
    let db = "env.POSTGRES_PASSWORD = '§'\n\
              files.'/docker-entrypoint-initdb.d/users.sql' = \"CREATE USER app PASSWORD '§';\"";
    draft.assert_has("db", &db.replace('§', "simulated-secret"));
}

#[test]
fn only_a_database_that_stands_alone_and_promises_it_must_keep_its_writes() {
    for (services, kind, machine) in [
        ("a: { image: redis }", "availability", "a"),
        ("a: { image: redis, command: --appendonly yes }", "availability", "a"),
        ("a: { image: redis, command: --appendonly yes --appendfsync always }", "set", "a"),
        ("a: { image: postgres }, b: { image: adminer, ports: ['8080'] }", "set", "a"),
        ("a: { image: postgres, command: -c fsync=off }", "availability", "a"),
        ("a: { image: postgres }, b: { image: worker }", "availability", "a"),
        ("a: { image: postgres, ports: ['5432'] }, b: { image: web, expose: [8000] }", "flows", "b"),
        ("a: { image: 'php:fpm', expose: [9000] }, b: { image: nginx, ports: ['80'] }", "flows", "b"),
    ] {
        let draft = Sandbox::with(&[("compose.yaml", &format!("services: {{ {services} }}"))]).init(&[], &[]);
        let [workload] = draft.tables("workload") else { panic!("{}", draft.text) };
        assert_eq!(
            [workload["kind"].as_str(), workload["machines"].as_str()],
            [Some(kind), Some(machine)],
            "{services}"
        );
    }
}

#[test]
fn a_mistake_is_an_error_with_its_line_and_nothing_is_written() {
    let laughs = String::from_iter((0..40).map(|it| format!("x-{0}: &a{0} [*a{it}, *a{it}]\n", it + 1)));
    let doubling = String::from_iter((0..40).map(|it| format!("A{}=$A{it}$A{it}\n", it + 1)));
    let service = |lines: &str| format!("services:\n  a:\n    image: x\n    {lines}\n");
    for (compose, other, cause) in [
        (service("ports: [80"), "", "compose.yaml, line 4: "),
        ("name:\u{a0}a\n\nservices: {}".to_owned(), "", "no-break space"),
        (service("image: y"), "", "line 4: the key `image` is there twice"),
        (service("enviroment: []"), "", "line 4: unknown key `enviroment`; did you mean `environment`?"),
        (service("user: ${WHO:?say who}"), "", "line 4: the variable WHO needs a value (say who)"),
        (service("user: ${planted"), "", "line 4: expected ${NAME}"),
        (service("ports: ['$NONE:$NONE']"), "", "line 4: wrong value of `ports`"),
        (service("command: a 'planted"), "", "line 4: in `command`, a quote is not closed"),
        (service("volumes: ['data:/data']"), "", "line 4: `data` is not among the `volumes`"),
        (service("env_file: gone"), "", "line 4: cannot read gone"),
        (service("env_file: other"), "A=1\nplanted word", "other, line 2: expected NAME=value"),
        (service("depends_on: [b]"), "", "line 4: unknown service `b`"),
        (service("depends_on: [a]"), "", "line 4: `depends_on` goes round in a circle"),
        (service("extends: a"), "", "line 4: `extends` goes round in a circle"),
        (service("scale: 4000000000"), "", "line 2: with its replicas"),
        ("include: [other]".to_owned(), "\ninclude: [./compose.yaml]", "other, line 2: `include` goes round"),
        (format!("x-0: &a0 x\n{laughs}"), "", "larger than 32 MiB"),
        (service("env_file: other"), &*format!("A0={}\n{doubling}", "- ".repeat(8)), "larger than 32 MiB"),
        (format!("x-a: {}", "[".repeat(100)), "", "line 1: "),
        ("version: '3'".to_owned(), "", "expected a Compose file, with `services`"),
    ] {
        let sandbox = Sandbox::with(&[("compose.yaml", &compose), ("other", other)]);
        let outcome = sandbox.try_init(&[], &[]);
        outcome.assert_error(cause);
        assert!(
            !outcome.stderr.contains("planted") && !sandbox.path("seedstorm.toml").exists(),
            "{outcome:?}"
        );
    }
}

/// It connects to its store once. When that connection is lost, it exits, or with `STUBBORN` fails for ever.
const APPLICATION: &str = r#"
import os, socket
store, server = socket.create_connection(("store", 9000), 1), socket.create_server(("", 8000))
while True:
    with server.accept()[0] as client:
        status = "200 OK"
        try:
            client.settimeout(1)
            is_order = b"/v1/orders" in client.recv(4096)
        except OSError:
            continue
        try:
            if is_order and not (store.send(b"x") and store.recv(1)):
                raise OSError
        except OSError:
            status = "500 Lost" if os.environ["STUBBORN"] else os._exit(1)
        try:
            client.send(f"HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n".encode())
        except OSError:
            pass
"#;
const STORE: &str = r#"
import socketserver
class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        while self.request.send(self.request.recv(1)):
            pass
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", 9000), Echo).serve_forever()
"#;
const DOCUMENT: &str = "
openapi: 3.0.0
servers: [{ url: /v1 }]
paths:
  /orders:
    get: {}
    delete: {}
    post:
      requestBody:
        content:
          application/json:
            schema: { type: object, required: [item], properties: { item: { type: integer } } }
";

#[test]
#[cfg(feature = "second-tier")]
fn a_draft_passes_a_stack_that_counts_on_restart_and_fails_one_that_serves_no_more() {
    let compose = "services:
      web:
        command: /usr/bin/python3 -S web.py
        environment: { STUBBORN: '${STUBBORN:-}' }
        ports: ['80:8000']
        restart: $RESTART
        depends_on: { migrate: { condition: service_completed_successfully } }
      migrate: { command: 'sh -c :', depends_on: [store] }
      store: { command: /usr/bin/python3 -S store.py, expose: [9000], healthcheck: { test: exit 0 } }";
    let files = [
        ("compose.yaml", compose),
        ("web.py", APPLICATION),
        ("store.py", STORE),
        ("api/openapi.yaml", DOCUMENT),
    ];
    let sandbox = Sandbox::with(&files);
    for (restart, stubborn, code, verdict) in [
        ("always", "", 0, "PASS"),
        ("no", "", 1, "no-stop"),
        ("always", "yes", 1, "`GET /orders` was not served"),
    ] {
        let draft = sandbox.init(&[], &[("RESTART", restart), ("STUBBORN", stubborn)]);
        draft.assert_has("migrate", "after = ['store:started']");
        assert_eq!(draft.tables("workload")[0]["scenario"].as_str(), Some("api/openapi.yaml"));
        let faults = "[faults]\nkinds = ['crash']\nduration = '3s'\nrecovery = '8s'\n";
        sandbox.write(
            "seedstorm.toml",
            draft.text.replace("\nport = 8000\n", "\nport = 8000\nrate = 10\n") + faults,
        );
        let screen = sandbox.test_the_draft(&["--seeds", "6"], code);
        assert!(screen.contains(verdict), "{screen}");
    }
}

#[test]
fn a_command_whose_words_an_entry_script_would_split_is_drafted_for_the_host_as_words() {
    let sandbox = Sandbox::new();
    sandbox
        .write("compose.yaml", "services:\n  log:\n    image: x\n    command: [redpanda start, --smp 1]\n");
    sandbox.run(&["init", "--host-programs"]).exits_with(0);
    assert!(
        std::fs::read_to_string(sandbox.path("seedstorm.toml"))
            .unwrap()
            .contains(r#"["redpanda", "start", "--smp", "1"]"#)
    );
    sandbox.run(&["plan", "--seed", "1"]).exits_with(0);
}

/// The manual's tests run the demo.
#[test]
fn the_demo_replaces_no_file_unless_it_is_told_to() {
    let sandbox = Sandbox::with(&[("app.py", "mine")]);
    sandbox.run(&["init", "--demo"]).assert_error("app.py is there already; --force replaces it");
    let application = || std::fs::read_to_string(sandbox.path("app.py")).unwrap();
    assert!(application() == "mine" && !sandbox.path("seedstorm.toml").exists());
    assert!(sandbox.run(&["init", "--demo", "--force"]).exits_with(0).contains("next: seedstorm test"));
    assert!(application().contains("Coffee card"));
}

#[test]
fn the_built_in_example_points_to_the_demo() {
    assert!(Sandbox::new().run(&["init"]).exits_with(0).contains("seedstorm init --demo"));
}
