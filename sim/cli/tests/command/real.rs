//! `seedstorm load` on real programs, checked by what they did and never by how fast.

use crate::{Outcome, Sandbox};
use reports::model::LoadReport;
use rustix::process::{Pid, Signal, kill_process};
use std::collections::BTreeSet;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const STORE: &str = r#"
[[machine]]
name = "store"
command = ["${seedstorm}", "example-server", "--listen", "${host}:8080", "--data", "${data}"]
ready = { tcp = 8080 }
"#;
const SET: &str = r#"
[workload]
kind = "set"
protocol = "http"
port = 8080
add = "PUT /items/${value}"
read = "GET /items"
"#;
const SHORT: [&str; 8] = ["--duration", "1s", "--settle", "100ms", "--json", "load.json", "--save", "saved"];

impl Sandbox {
    fn load(&self, file: &str, faults: &[&str]) -> Command {
        self.write("seedstorm.toml", file);
        self.write("tmp/.keep", "");
        let mut command = self.command(&["load"]);
        command.args(SHORT).args(faults.iter().flat_map(|fault| ["--fault", fault]));
        command.env("TMPDIR", self.path("tmp")).env("PATH", "/usr/bin:/bin");
        command
    }

    #[track_caller]
    fn passes(&self, file: &str, faults: &[&str]) -> LoadReport {
        Outcome::of(&mut self.load(file, faults)).assert_load_ran();
        let report = self.report("load.json").load.unwrap();
        assert!(report.judged.judges.contains(&"set".to_owned()), "{:?}", report.judged);
        assert!(report.consistency.as_ref().is_some_and(|it| it.held && it.acknowledged > 0), "{report:?}");
        assert!(self.is_clean());
        report
    }

    fn text(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// No process has its root here, and the disks are gone.
    fn is_clean(&self) -> bool {
        let roots =
            std::fs::read_dir("/proc").unwrap().flatten().flat_map(|it| it.path().join("root").read_link());
        roots.into_iter().all(|root| !root.starts_with(self.path("tmp")))
            && std::fs::read_dir(self.path("tmp")).unwrap().count() == 1
    }
}

#[track_caller]
fn wait_for(what: &str, holds: impl Fn() -> bool) {
    let tries = (0..6000).map(|_| std::thread::sleep(Duration::from_millis(10)));
    assert!(tries.into_iter().any(|()| holds()), "{what}");
}

fn stop(mut child: Child, signal: Signal) {
    kill_process(Pid::from_child(&child), signal).unwrap();
    child.wait().unwrap();
}

#[test]
fn a_store_keeps_its_writes_through_faults_of_its_process_and_its_disk() {
    let (sandbox, kinds) = (Sandbox::new(), ["slow_disk", "crash", "terminate", "pause"]);
    let faults = [
        "at 0s slow_disk store by 1ms for 4s",
        "at 1s crash store for 200ms",
        "at 2s terminate store for 200ms",
        "at 3s pause store for 200ms",
    ];
    let report = sandbox.passes(&format!("{STORE}{SET}"), &faults);
    let mut injected = Vec::from_iter(report.faults.iter().map(|fault| (&*fault.kind, fault.nodes.concat())));
    injected.sort_by_key(|(kind, _)| kinds.iter().position(|it| it == kind));
    assert_eq!(injected, kinds.map(|kind| (kind, "store".to_owned())));
    assert!(sandbox.text("saved/store.log").matches("listening on 10.0.0.1:8080").count() > 1);
    sandbox.run(&["check", "saved/history.jsonl", "--model", "set"]).exits_with(0);
}

/// A machine has a `/tmp` of its own, which hides the host's.
#[test]
fn the_binary_may_lie_in_the_temporary_directory() {
    let (sandbox, elsewhere) = (Sandbox::new(), Sandbox::new());
    let binary = elsewhere.path("my seedstorm");
    // By another process: a child of another test would hold a file open that this one writes.
    Outcome::of(Command::new("cp").arg(env!("CARGO_BIN_EXE_seedstorm")).arg(&binary)).exits_with(0);
    let machine = r#"
[[machine]]
name = "store"
env.SERVER = "${seedstorm}"
command = 'exec "$SERVER" example-server --listen ${host}:8080 --data ${data}'
ready = { tcp = 8080 }
"#;
    let (usual, mut load) = (sandbox.load(&[machine, SET].concat(), &[]), Command::new(binary));
    load.args(usual.get_args()).current_dir(sandbox.path("")).env_clear().stdin(Stdio::null());
    load.envs(usual.get_envs().filter_map(|(name, value)| Some((name, value?))));
    Outcome::of(&mut load).assert_load_ran();
    let report = sandbox.report("load.json").load.unwrap();
    assert!(report.consistency.as_ref().is_some_and(|it| it.held && it.acknowledged > 0), "{report:?}");
}

#[test]
fn a_program_in_the_temporary_directory_brings_its_installation() {
    let (sandbox, environment) = (Sandbox::new(), Sandbox::new());
    environment.write("lib/serve", r#"exec "$@""#);
    environment.write("bin/start", r#". "$(dirname "$0")/../lib/serve""#);
    let start = format!(r#"["/bin/sh", {:?}, "${{seedstorm}}""#, environment.path("bin/start"));
    sandbox.passes(&[&STORE.replace(r#"["${seedstorm}""#, &start), SET].concat(), &[]);
}

#[test]
fn an_upgrade_and_operations_are_carried_out() {
    let sandbox = Sandbox::new();
    let machine = r#"
[[machine]]
name = "store"
command = "echo version $V $(cat /data/note); exec '${seedstorm}' example-server --listen ${host}:8080 --data ${data}"
env.V = 1
files.note = "old"
upgrade = { env.V = 2, files.note = "new" }

[[operation]]
name = "restore"
machine = "store"
steps = [
    { stop = "${name}" },
    { command = "cp -r /data /tmp/copy && touch /data/stale" },
    { wipe = "${name}" },
    { command = "test ! -e /data/stale && cp -r /tmp/copy/. /data" },
    { start = "${name}", env.V = 3 },
]

[[operation]]
name = "fail"
command = "echo not today; exit 1"
"#;
    let file = format!("{machine}{SET}");
    let report = sandbox.passes(&file, &["at 0s upgrade store for 100ms", "at 1s operation restore store"]);
    assert_eq!(report.faults.len(), 2, "{:?}", report.faults);
    let log = sandbox.text("saved/store.log");
    assert!(log.contains("version 1 old") && log.contains("version 3 new"), "{log}");
    Outcome::of(&mut sandbox.load(&file, &["at 0s downgrade store"])).assert_error("downgrade = true");
    let Outcome { code, stderr, .. } = Outcome::of(&mut sandbox.load(&file, &["at 0s operation fail"]));
    assert!(
        code == Some(2) && stderr.contains("operation fail failed: it exited with 1; not today"),
        "{stderr}"
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_lost_write_fails_the_run_and_a_secret_stays_hidden() {
    let (sandbox, data) = (Sandbox::new(), r#"--data $(mktemp -d)""#);
    let machine = format!(
        "[[machine]]\nname = 'store'\nenv.TOKEN = 'open-sesame'\n\
         command = \"echo $TOKEN; exec ${{seedstorm}} example-server --listen ${{host}}:8080 {data}"
    );
    let mut command =
        sandbox.load(&format!("{machine}{SET}[faults]\nrecovery = '10s'"), &["at 1s crash store for 10ms"]);
    let screen = Outcome::of(&mut command).exits_with(1);
    assert!(screen.contains("Acknowledged writes were lost"), "{screen}");
    assert_eq!(sandbox.report("load.json").load.unwrap().judged.violations[0].judge, "lost-write");
    assert!(sandbox.text("saved/store.log").starts_with("***\n"));
}

#[test]
fn idle_clients_leave_room_for_the_final_read() {
    // Like PostgreSQL, it takes only so many connections.
    let server = r#"import socketserver, threading
members, slots = [], threading.Semaphore(10)
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        if not slots.acquire(blocking=False): return
        try:
            while line := self.rfile.readline():
                words = [self.rfile.readline() for _ in range(2 * int(line[1:]))]
                members.extend(words[5:])
                found = [] if words[5:] else members[:]
                self.wfile.write(b"*%d\r\n:" % len(found) + b":".join(found) if found else b"*0\r\n")
        finally: slots.release()
socketserver.ThreadingTCPServer.request_queue_size = 1024
socketserver.ThreadingTCPServer(("", 6379), Handler).serve_forever()"#;
    let file = "machine = [{ name = 'db', command = ['python3', 'server.py'] }]\n\
                workload = { kind = 'set', protocol = 'resp' }";
    let sandbox = Sandbox::new();
    sandbox.write("server.py", server);
    sandbox.passes(file, &["at 200ms pause db for 500ms"]);
}

#[test]
fn a_link_is_cut_or_slow_between_the_machines_that_are_named() {
    // The first peer numbers its datagrams, and the others print which have come, and whether they took long.
    let script = r#"import itertools, socket, sys, time
own = socket.socket(type=socket.SOCK_DGRAM); own.bind(("", 9))
for number in itertools.count() if sys.argv[1] == "1" else ():
    for peer in "peer-2", "peer-3": own.sendto(f"{number} {time.time()}".encode(), (peer, 9))
    print("sent"); time.sleep(0.1)
while True:
    number, sent = own.recv(99).split()
    print(int(number), "was sent", "long ago" if time.time() - float(sent) >= 1 else "just now")"#;
    let peers = "[[machine]]\nname = 'peer'\ncount = 3\n\
                 command = ['python3', 'peer.py', '${index}']\nready.log = 'sent'";
    let sandbox = Sandbox::new();
    sandbox.write("peer.py", script);
    let faults =
        ["at 0s slow_link peer-1 peer-2,peer-3 by 1s for 3s", "at 0s cut_one_way peer-1 peer-3 for 3s"];
    sandbox.passes(&format!("{STORE}{peers}{SET}"), &faults);
    let has_gaps = |log: &str| {
        let numbers = BTreeSet::from_iter(
            log.lines().map(|line| line.split(' ').next().unwrap().parse::<usize>().unwrap()),
        );
        numbers.last().unwrap() - numbers.first().unwrap() >= numbers.len()
    };
    let (second, third) = (sandbox.text("saved/peer-2.log"), sandbox.text("saved/peer-3.log"));
    assert!(second.contains("long ago") && !has_gaps(&second), "{second}");
    assert!(has_gaps(&third), "{third}");
}

#[test]
fn a_machine_has_its_own_files_and_changes_none_of_the_hosts() {
    let own = r#"files = { "/etc/app.conf" = "${name}", "notes" = "" }
setup = "grep -q store /etc/app.conf && test $(id -u) = 1000 && echo $(hostname) >notes && echo >>kept; echo >made"
"#;
    let rule = "[[invariant]]\nname = 'set up'\nmachine = 'store'\ncommand = 'grep -q store notes'";
    let sandbox = Sandbox::new();
    sandbox.write("kept", "as it was");
    let report = sandbox.passes(&format!("{STORE}{own}{SET}{rule}"), &[]);
    assert!(report.judged.judges.contains(&"invariant set up".to_owned()));
    assert_eq!(sandbox.text("kept"), "as it was");
    assert!(!sandbox.path("notes").exists() && !sandbox.path("made").exists());

    let broken = format!("{STORE}{SET}{rule}");
    assert!(Outcome::of(&mut sandbox.load(&broken, &[])).exits_with(1).contains("set up"));
}

#[test]
#[cfg(feature = "second-tier")]
fn the_users_own_client_sets_the_pace() {
    let client = r#"import json, os, sys, time, urllib.request
def call(f, value, method, path):
    print(json.dumps({"type": "invoke", "f": f, "value": value}))
    body = urllib.request.urlopen(urllib.request.Request("http://store:8080" + path, method=method)).read()
    print(json.dumps({"type": "ok", "f": f, "value": value or json.loads(body)}))
if os.environ["SEEDSTORM_PHASE"] == "final": sys.exit(call("read", None, "GET", "/items"))
for value in range(int(os.environ["SEEDSTORM_FIRST_VALUE"]), 1 << 60):
    call("add", value, "PUT", f"/items/{value}"); time.sleep(0.01)"#;
    let (sandbox, file) =
        (Sandbox::new(), format!("{STORE}[workload]\nkind = 'set'\ncommand = ['python3', 'client.py']"));
    sandbox.write("client.py", client);
    sandbox.passes(&file, &["at 1s crash store for 100ms"]);
    Outcome::of(sandbox.load(&file, &[]).args(["--rps", "5"])).assert_error("sets its pace");
}

#[test]
fn a_case_runs_beside_its_simulation() {
    let (sandbox, fault) = (Sandbox::new(), "at_ms = 50\nfor_ms = 400\nkind = 'crash'\nnodes = ['store']");
    sandbox
        .write("case.toml", format!("scenario = 'store'\nseed = 1\nduration_ms = 500\n[[fault]]\n{fault}"));
    let mut command = sandbox.load(&format!("{STORE}{SET}"), &[]);
    let outcome = Outcome::of(command.args(["--plan", "case.toml", "--page", "load.html"]));
    outcome.assert_load_ran();
    assert!(outcome.stdout.contains("simulated: PASS"), "{outcome:#?}");
    assert!(sandbox.text("load.html").contains("simulated crash"));
    // The simulated figures are the same on every host: writes fail while the store is down.
    let row = outcome.stdout.lines().find(|line| line.contains("simulated crash")).unwrap();
    assert!(!row.contains("  0  "), "{row}");
}

#[test]
fn what_cannot_run_is_refused_by_name() {
    let (sandbox, file) = (Sandbox::new(), format!("{STORE}{SET}"));
    // The headers of a Go program, as far as they are looked at.
    sandbox.write("gopher", b"\x7fELF /lib/ld-linux \x04\0\0\0Go\0\0");
    for (file, fault, words) in [
        (&*file, "at 1s power_loss store", "`power_loss` can only be simulated"),
        (&file, "at 1s crash stove", "stove"),
        (&file, "at 1s crash @leader", "`leader` probe"),
        (&file, "at 1s crash client-1", "name a machine"),
        (&file, "crash store", "for example `at 5s crash"),
        (&file, "at 23h crash store", "lower the rate or the duration"),
        (&file.replace("${seedstorm}", "./gopher"), "at 1s disk_full store", "is written in Go"),
        (&file.replace("tcp = 8080", "setup_complete = true"), "at 1s crash store", "`setup_complete`"),
        (&file.replace("ready", "image = 'gopher'\nready"), "at 1s crash store", "cannot unpack the image"),
        (STORE, "at 1s crash store", "no [workload]"),
    ] {
        Outcome::of(&mut sandbox.load(file, &[fault])).assert_error(words);
    }
    let failed = Outcome::of(&mut sandbox.load(&file.replace("${seedstorm}", "no-such-program"), &[]));
    assert!(failed.code == Some(2) && failed.stderr.contains("cannot run no-such-program"), "{failed:#?}");
    assert!(sandbox.is_clean());
}

#[test]
fn nothing_outlives_the_command() {
    let daemon = "[[machine]]\nname = 'daemon'\ncommand = 'setsid sleep 600 & echo forked'\n";
    for signal in [Signal::INT, Signal::KILL] {
        let sandbox = Sandbox::new();
        let mut command = sandbox.load(&format!("{STORE}{daemon}{SET}"), &["at 0s pause daemon for 10m"]);
        let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        wait_for("the daemon starts", || sandbox.text("saved/daemon.log").contains("forked"));
        assert!(!sandbox.is_clean());
        stop(child, signal);
        wait_for("all is gone", || sandbox.is_clean());
    }
}

#[test]
fn a_fault_of_a_url_is_undone_however_the_load_ends() {
    let server = crate::server::Server::start();
    let load = |sandbox: &Sandbox, fault: &str| {
        let mut command = sandbox.command(&["load", &server.url, "--rps", "5", "--fault", fault]);
        command.args(&SHORT[..6]).env("PATH", "/usr/bin:/bin");
        command
    };
    let (sandbox, pair) = (Sandbox::new(), "at 0s outage run 'echo run >>log' undo 'echo undo >>log'");
    Outcome::of(&mut load(&sandbox, &format!("{pair} for 10ms"))).assert_load_ran();
    assert_eq!(sandbox.text("log"), "run\nundo\n");
    assert_eq!(sandbox.report("load.json").load.unwrap().faults[0].kind, "outage");
    assert!(!sandbox.text("load.json").contains("echo"), "a command may hold a secret");

    for signal in [Signal::INT, Signal::KILL] {
        let sandbox = Sandbox::new();
        let child = load(&sandbox, &format!("{pair} for 10m"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        wait_for("the fault begins", || sandbox.path("log").exists());
        stop(child, signal);
        wait_for("it is undone", || sandbox.text("log") == "run\nundo\n");
    }
    let failed = Outcome::of(&mut load(&sandbox, "at 0s run 'exit 7' undo 'echo again >log'"));
    assert!(failed.code == Some(2) && failed.stderr.contains("`run` command exited with 7"), "{failed:#?}");
    assert_eq!(sandbox.text("log"), "again\n");
    Outcome::of(&mut load(&sandbox, "at 1s crash db")).assert_error("a pair of commands");
}

#[test]
#[cfg(feature = "second-tier")]
fn further_workloads_run_beside_the_load() {
    let sandbox = Sandbox::new();
    let more = "[[workload]]\nkind = 'availability'\nprotocol = 'http'\nport = 8080\nmax_outage = '1h'\n\
        requests = ['GET /items', 'GET /nowhere']\n\
        [[workload]]\nname = 'suite'\nkind = 'driver'\ncommand = ['bash', '-c', ': </dev/tcp/store/8080']\n";
    let file = format!("{STORE}{}{more}", SET.replace("[workload]", "[[workload]]"));
    let report = sandbox.passes(&file, &["at 200ms crash store for 200ms"]);
    assert!(report.judged.judges.contains(&"outage".to_owned()), "{:?}", report.judged);
    assert!(sandbox.text("saved/history-availability.jsonl").contains("GET /nowhere"));
    assert!(sandbox.text("saved/history-suite.jsonl").contains("\"type\":\"ok\""));
    assert!(!sandbox.text("saved/history.jsonl").contains("GET /"));
}

/// After a restart, it serves one request in five. The others are refused: after a wait, or at once.
const WORN: &str = "
import http.server, itertools, os, sys, time
is_worn, numbers = os.path.exists('/data/started'), itertools.count()
open('/data/started', 'w').close()
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        fails = is_worn and next(numbers) % 5 > 0
        time.sleep(float(sys.argv[1]) if fails else 0)
        self.wfile.write(b'HTTP/1.0 %d X\\r\\n\\r\\n' % (503 if fails else 200))
http.server.ThreadingHTTPServer.request_queue_size = 512
http.server.ThreadingHTTPServer(('', 8080), Handler).serve_forever()";

#[test]
#[cfg(feature = "second-tier")]
fn a_backlog_that_outlasts_a_fault_fails_and_quick_refusals_only_warn() {
    let judged = |wait: &str| {
        let (sandbox, workload) = (Sandbox::new(), "kind = 'availability'\nprotocol = 'http'\nport = 8080");
        let machine = format!("name = 'web'\ncommand = ['python3', 'worn.py', '{wait}']\nready.tcp = 8080");
        sandbox.write("worn.py", WORN);
        sandbox.write(
            "seedstorm.toml",
            format!("[[machine]]\n{machine}\n[workload]\n{workload}\nread = '/'\ntimeout = '9s'\n[faults]\nrecovery = '12s'"),
        );
        let flags = [
            "--rps",
            "20",
            "--duration",
            "18s",
            "--fault",
            "at 4s crash web for 100ms",
            "--json",
            "load.json",
        ];
        Outcome::of(sandbox.command(&["load"]).args(flags).env("PATH", "/usr/bin:/bin"));
        sandbox.report("load.json").load.unwrap()
    };
    let (slow, quick) = std::thread::scope(|scope| {
        let (slow, quick) = (scope.spawn(|| judged("2")), judged("0"));
        (slow.join().unwrap(), quick)
    });
    assert_eq!(slow.judged.violations[0].judge, "overload");
    assert!(slow.faults[0].silence_seconds > 0.0, "{:?}", slow.faults);
    assert!(quick.judged.violations.is_empty() && format!("{:?}", quick.judged).contains("a longer load"));
}
