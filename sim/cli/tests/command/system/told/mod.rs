//! Which run of a failure is told, where its story is shown, and what searches say of themselves.

mod lines;
mod proofs;

use crate::{Outcome, Sandbox};
use reports::model::SeedResult;
use std::path::Path;

/// It prints, stores and ends with a text that its file does not spell out.
const FRAGILE: &str = r#"
faults = { kinds = ['crash', 'slow_link'], duration = '2s', recovery = '3s' }
[[machine]]
name = 'box'
ready.log = 'is up'
command = '''cd /data; card=$(echo pneq-bs-nyvpr | tr a-z n-za-m)
if [ -e born ]; then echo "fatal: $card is damaged"; exit 1; fi
echo $card > born; echo "has stored $card"; echo is up; exec sleep 9999'''
[[invariant]]
name = 'true'
command = 'true'
"#;
const PAYLOAD: &str = "card-of-alice";
const PATIENT: &str = "--jobs 1 --seed-wall-limit 1h";

/// A plan for it with these faults, a second apart.
fn plan(faults: &[&str]) -> String {
    let fault = |(place, table)| format!("[[fault]]\nat_ms = {place}100\nfor_ms = 100\n{table}\n");
    let faults: String = (1..).zip(faults).map(fault).collect();
    format!("scenario = 'box'\nseed = 0\nduration_ms = 4000\n{faults}")
}

const CRASH: &str = "kind = 'crash'\nnodes = ['box']";
const PAUSE: &str = "kind = 'pause'\nnode = 'box'";

fn fragile() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", FRAGILE);
    sandbox
}

fn words(text: &str) -> String {
    Vec::from_iter(text.split_whitespace()).join(" ")
}

fn shown(sandbox: &Sandbox, report: &str) -> SeedResult {
    reports::causes::causes(&sandbox.report(report).simulation.unwrap())[0].shown.clone()
}

/// The files below `directory` that contain `text`.
fn files_with(directory: &Path, text: &str) -> Vec<String> {
    let within = |path: std::path::PathBuf| match std::fs::read(&path) {
        Ok(bytes) => {
            Vec::from_iter(String::from_utf8_lossy(&bytes).contains(text).then(|| format!("{path:?}")))
        }
        Err(_) => files_with(&path, text),
    };
    directory.read_dir().unwrap().flat_map(|entry| within(entry.unwrap().path())).collect()
}

#[test]
fn all_that_is_shown_of_a_cause_is_its_minimized_run() {
    let sandbox = fragile();
    let screen = sandbox.line(&format!("test --seeds 4 --shard 1/1 --out out {PATIENT}"), 1);
    let seed = shown(&sandbox, "out/report.json");
    let (story, directory) = (seed.story().unwrap(), format!("out/failures/seed-{}", seed.seed));
    assert_eq!(story.page, Some(format!("{directory}/timeline.html")));
    assert!(!sandbox.path(&directory).join("facts.bin").exists());
    assert!(screen.contains("system file ") && !screen.contains("commit file-"), "{screen}");
    assert!(sandbox.read(&format!("{directory}/case.toml")).starts_with("# Found with the system file"));

    let replayed = sandbox.line(&format!("replay {directory}/smallest.toml --save saved"), 1);
    assert!(!replayed.contains(&seed.event_hash), "nothing was minimized: {replayed}");
    for name in ["timeline.html", "events.log", "history.jsonl", "output.log"] {
        let [own, again] = [&directory, "saved"].map(|place| sandbox.read(&format!("{place}/{name}")));
        assert!(own == again, "{name} differs");
    }
    let (last, violation) = (story.lines.last().unwrap(), &seed.violations[0]);
    assert!(
        (last.at_ns as f64 / 1e9 - violation.at_seconds.unwrap()).abs() < 1e-6,
        "{story:?}: {violation:?}"
    );
    let told = words(&reports::terminal::story(&story, false));
    let first_line = told.split(" s ").take(2).collect::<Vec<_>>().join(" s ");
    assert!(words(&screen).contains(&told) && words(&replayed).contains(&first_line), "{screen}{replayed}");

    sandbox.line("merge out/report.json --out merged", 1);
    let merged = shown(&sandbox, "merged/report.json");
    let (again, directory) = (merged.story().unwrap(), format!("merged/failures/seed-{}", seed.seed));
    assert_eq!((again.lines, again.page), (story.lines, Some(format!("{directory}/timeline.html"))));
    assert!(merged.replay.ends_with(&format!(" {directory}/case.toml")), "{}", merged.replay);
}

#[test]
fn the_twin_lacks_the_fault_that_decides_and_its_facts_stay_only_on_request() {
    let sandbox = fragile();
    sandbox.write("plan.toml", plan(&[PAUSE, CRASH, PAUSE]));
    let mut replay = sandbox.command(&["replay", "plan.toml", "--save", "saved", "--seed-wall-limit", "1h"]);
    Outcome::of(replay.env("SEEDSTORM_FACTS", "1")).exits_with(1);
    assert_eq!(sandbox.read("saved/twin.txt"), "1");
    assert!(sandbox.read("saved/timeline.html").contains("the crash of box"));

    sandbox.write("plan.toml", plan(&[CRASH, CRASH]));
    let screen = sandbox.line("replay plan.toml --save saved --seed-wall-limit 1h", 1);
    assert!(screen.contains("No single fault was found"), "{screen}");
    assert!(
        ["facts.bin", "twin.bin", "twin.txt"].iter().all(|name| !sandbox.path("saved").join(name).exists())
    );
}

#[test]
fn a_run_that_is_not_minimized_is_told_as_it_is() {
    let sandbox = fragile();
    sandbox.line(&format!("test --seeds 4 --no-shrink --out out {PATIENT}"), 1);
    let seed = shown(&sandbox, "out/report.json");
    let story = seed.story().unwrap();
    assert!(!story.lines.is_empty());
    // The case has its failure on record, and a seed has not.
    for what in [format!("out/failures/seed-{}/case.toml", seed.seed), format!("--seed {}", seed.seed)] {
        let screen = sandbox.line(&format!("replay {what} --seed-wall-limit 1h"), 1);
        assert!(screen.contains(&reports::terminal::story(&story, false)), "{screen}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn one_switch_keeps_payloads_out_of_all_that_is_written_or_printed() {
    let sandbox = fragile();
    sandbox.write("plan.toml", plan(&[PAUSE, CRASH]));
    let screen = sandbox.line("replay plan.toml --save shown --seed-wall-limit 1h", 1);
    assert!(screen.contains(PAYLOAD) && files_with(&sandbox.path("shown"), PAYLOAD).len() >= 3, "{screen}");

    // It also takes away what an earlier run has left in the same place.
    for (line, code) in [
        ("replay plan.toml --save shown --seed-wall-limit 1h".to_owned(), 1),
        (format!("test --seeds 4 --out out {PATIENT}"), 1),
        ("shrink plan.toml --for 1h".to_owned(), 0),
    ] {
        let outcome = sandbox.run(&Vec::from_iter(line.split(' ').chain(["--no-payloads"])));
        assert!(outcome.code == Some(code) && !format!("{outcome:?}").contains(PAYLOAD), "{outcome:#?}");
    }
    let mut replay = sandbox.command(&["replay", "smallest.toml", "--seed-wall-limit", "1h"]);
    let screen = Outcome::of(replay.env("SEEDSTORM_NO_PAYLOADS", "1")).exits_with(1);
    assert!(screen.contains("the same run as recorded") && !screen.contains(PAYLOAD), "{screen}");
    assert_eq!(files_with(&sandbox.path(""), PAYLOAD), [""; 0]);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_words_of_a_call_site_are_payloads_and_its_case_replays_without_them() {
    let sandbox = Sandbox::new();
    // Any stop breaks it, and its log has the only call site of a system that serves.
    let file = "faults.kinds = ['sites']\n[[machine]]\nname = 'box'\nready.log = 'up'\n\
        command = 'echo >> /data/starts; sync; [ $(wc -l < /data/starts) -lt 2 ] || exit 1; echo up; \
        while sleep 0.2; do echo marma\"\"lade; done'\n[[invariant]]\nname = 'true'\ncommand = 'true'";
    sandbox.write("seedstorm.toml", file);
    let plain = sandbox.line("plan --seed 1", 0);
    assert!(plain.contains("log marmalade"), "{plain}");
    let mut screens =
        sandbox.line(&format!("test --first-seed 1 --seeds 1 --no-payloads --out out {PATIENT}"), 1);
    let replayed = sandbox.line("replay out/failures/seed-1/case.toml --seed-wall-limit 1h", 1);
    assert!(replayed.contains("the same run as recorded"), "{replayed}");

    sandbox.write("plain.toml", plain);
    screens += &sandbox.line("replay plain.toml --no-payloads --save out/saved --seed-wall-limit 1h", 1);
    screens += &sandbox.line("shrink plain.toml --no-payloads --out out/small.toml --for 1h", 0);
    assert!(!screens.contains("marmalade"), "{screens}");
    assert_eq!(files_with(&sandbox.path("out"), "marmalade"), [""; 0]);
}

#[test]
#[cfg(feature = "second-tier")]
fn replies_are_payloads_too() {
    let sandbox = Sandbox::new();
    let server = "
import http.server
items = []
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        is_broken = open('/data/starts').read() != '.'
        items.extend(map(int, filter(None, [self.path[1:]])))
        text = '-'.join(['card', 'of', 'alice']) if is_broken else str(items)
        self.send_response(500 if is_broken else 200); self.send_header('Content-Length', len(text))
        self.end_headers(); self.wfile.write(text.encode())
    do_PUT = do_GET
with open('/data/starts', 'a') as starts: starts.write('.')
http.server.HTTPServer(('', 80), Handler).serve_forever()";
    sandbox.write("server.py", server);
    let file = "faults = { recovery = '1s' }\n\
        [[machine]]\nname = 'box'\ncommand = ['/usr/bin/python3', 'server.py']\nready.tcp = 80\n\
        [workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /${value}'\nread = '/'\nrate = 2\n";
    sandbox.write("seedstorm.toml", file);
    sandbox.write("plan.toml", plan(&[CRASH]));
    assert!(sandbox.line("replay plan.toml --seed-wall-limit 1h", 1).contains(PAYLOAD));
    let screen = sandbox.line("replay plan.toml --save saved --seed-wall-limit 1h --no-payloads", 1);
    assert!(!screen.contains(PAYLOAD), "{screen}");
    assert_eq!(files_with(&sandbox.path("saved"), PAYLOAD), [""; 0]);
}

#[test]
fn a_synced_file_that_goes_with_its_directory_is_not_called_unsynced_and_a_cookie_stays_hidden() {
    let sandbox = Sandbox::new();
    let server = r#"
import _socket as socket, os
os.makedirs("/data/sub", exist_ok=True)
log = os.open("/data/sub/log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
os.fsync(os.open("/data/sub", 0))
listener = socket.socket()
listener.bind(("", 80)), listener.listen(8)
while True:
    peer, request = listener._accept()[0], b""
    while not request.endswith(b"\r\n\r\n") and (more := os.read(peer, 999)):
        request += more
    if request.startswith(b"PUT"):
        os.write(log, request.split()[1][1:] + b"\n"), os.fsync(log)
    body = str(list(map(int, os.pread(log, 9999, 0).split()))).encode()
    head = b"HTTP/1.1 200 OK\r\nSet-Cookie: a=zq8wv7ut6sr5\r\nConnection: close\r\nContent-Length: %d\r\n\r\n"
    if request:
        os.write(peer, head % len(body) + body), print("gave out zq8wv7ut6sr5")
    os.close(peer)"#;
    sandbox.write("server.py", server);
    let file = "faults = { recovery = '1s', file_system = 'posix' }\n\
        [[machine]]\nname = 'box'\ncommand = ['/usr/bin/python3', '-ISu', 'server.py']\nready.tcp = 80\n\
        [workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /${value}'\nread = '/'\nrate = 10\n";
    sandbox.write("seedstorm.toml", file);
    // The seed decides whether a name survives that was not synced.
    let failing = (0..20).find_map(|seed| {
        let plan = plan(&["kind = 'power_loss'\nnodes = ['box']"]);
        sandbox.write("plan.toml", plan.replace("seed = 0", &format!("seed = {seed}")));
        let outcome = sandbox.run(&["replay", "plan.toml", "--save", "saved", "--seed-wall-limit", "1h"]);
        (outcome.code != Some(0)).then(|| words(&outcome.exits_with(1)))
    });
    let screen = failing.unwrap();
    assert!(
        screen.contains("loses power: /data/sub is gone: its directory /data was not synced"),
        "{screen}"
    );
    assert!(screen.contains("and syncs it at") && !screen.contains("unsynced"), "{screen}");
    assert!(sandbox.read("saved/timeline.html").contains("log is gone, with the directory"));
    assert!(sandbox.read("saved/output.log").contains("gave out ***1"));
    assert_eq!(files_with(&sandbox.path("saved"), "zq8wv7ut6sr5"), [""; 0]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_search_says_when_it_has_gained_nothing_or_run_out_of_time() {
    let sandbox = fragile();
    sandbox.write("plan.toml", plan(&[PAUSE, CRASH]));
    let screen = sandbox.line("shrink plan.toml --for 0s --out same.toml", 0);
    assert!(screen.contains("Shrinking ran out of time before it had found a smaller plan"), "{screen}");

    let screen = sandbox.line("shrink plan.toml --for 1h", 0);
    assert!(screen.contains("page: smallest.html") && !screen.contains("ran out of time"), "{screen}");
    let screen = sandbox.line("shrink smallest.toml --for 1h --out again.toml", 0);
    assert!(screen.contains("No smaller plan that was tried fails this way"), "{screen}");

    let screen = sandbox.line("explain plan.toml --no-shrink --for 0s", 0);
    let says = ["not known whether a single fault decides: 2 of 2", "The search ran out of time"];
    assert!(says.iter().all(|it| screen.contains(it)) && !screen.contains("No single fault"), "{screen}");
}

#[test]
fn a_known_case_is_replayed_with_the_file_that_it_ran_with() {
    let sandbox = fragile();
    sandbox.write("other.toml", FRAGILE);
    sandbox.write("state/cases/crash.toml", plan(&[CRASH]));
    let screen = sandbox
        .line(&format!("campaign --file other.toml --state state --seeds 1 --faults calm {PATIENT}"), 1);
    assert!(screen.contains(" replay state/cases/crash.toml --file other.toml\n"), "{screen}");
}

#[test]
fn a_fault_that_ends_the_run_is_not_called_untested() {
    let file = r#"
        faults = { kinds = ['crash'], duration = '2s' }
        [[machine]]
        name = 'box'
        ready.log = 'is up'
        command = ['/usr/bin/python3', '-uSc', 'from _socket import *; s = socket(); s.bind(("", 80)); s.listen(); print("is up"); s._accept(); s._accept()']
        [[machine]]
        name = 'watcher'
        command = ['/usr/bin/python3', '-uSc', 'from _socket import *; import time; time.sleep(0.2); s = socket(); s.connect(("box", 80)); s.recv(1); 1 / 0']
        [[invariant]]
        name = 'true'
        command = 'true'"#;
    let sandbox = Sandbox::new();
    sandbox.write("seedstorm.toml", file);
    let spares_the_watcher =
        |seed: &u64| !sandbox.line(&format!("plan --seed {seed}"), 0).contains("watcher");
    let seed = (0..10).find(spares_the_watcher).unwrap();
    let screen =
        sandbox.line(&format!("test --first-seed {seed} --seeds 1 --no-shrink --out out {PATIENT}"), 1);
    assert!(screen.contains("injected (1 kind), 0 took effect") && !screen.contains("untested"), "{screen}");
}
