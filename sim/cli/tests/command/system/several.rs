//! Several workloads at once, and the `requests` of an availability workload.

use super::{STORE, forgetful};
use crate::Sandbox;

/// Its answers follow from the path, from whether it has run before, and from how long it has.
const WEB: &str = r#"
import _socket, os, time
is_restarted, began, seen = os.path.exists("/data/ran"), time.monotonic(), set()
open("/data/ran", "w").close()
os.sync()
def status(path):
    is_new = path not in seen
    seen.add(path)
    if path == "/slow" and is_restarted: time.sleep(0.7)
    if path == "/warm" and is_restarted and time.monotonic() < began + 4: return 503
    if path == "/late" and (is_restarted or time.monotonic() < began + 2): return 503
    if path == "/fragile" and is_restarted or path == "/once" and not is_new or path == "/never": return 500
    if path == "/cached" and is_restarted or path == "/unique" and not is_new: return 400
    if path == "/astray" and is_restarted: return 421
    if path == "/sent" and os.environ["INDEX"] != "1": return 307
    return 200
server = _socket.socket()
server.setsockopt(_socket.SOL_SOCKET, _socket.SO_REUSEADDR, 1)
server.bind(("", 80))
server.listen()
while True:
    peer = _socket.socket(fileno=server._accept()[0])
    try:
        path = peer.recv(4096).split()[1].decode()
        code = 503 if path == "/led" and os.environ["INDEX"] != "1" else status(path)
        head = b"HTTP/1.1 %d X\r\nlocation: http://web-1/sent\r\nconnection: close\r\n" % code
        peer.send(head + b"content-length: 0\r\n\r\n")
    except (OSError, IndexError):
        pass
    peer.close()
"#;

pub(super) const CRASH: &str = "{ kind = 'crash', nodes = ['web'], at_ms = 500, for_ms = 3000 }";

impl Sandbox {
    /// A file with that server, and an availability workload that has these further keys.
    pub(super) fn web(&self, count: u8, workload: &str) -> String {
        self.write("web.py", WEB);
        format!(
            "name = 'web'\nfaults.recovery = '6s'\n[[machine]]\nname = 'web'\ncount = {count}\nenv.INDEX = '${{index}}'\n\
             command = ['/usr/bin/python3', '-S', 'web.py']\n\
             [workload]\nkind = 'availability'\nprotocol = 'http'\nrate = 10\n{workload}\n"
        )
        .replace("count = 1\n", "")
    }

    /// Replays these faults on a file whose system is called `web`. The screen must have all of `words`.
    #[track_caller]
    pub(super) fn assert_after(&self, file: &str, faults: &str, code: i32, words: &[&str]) {
        self.write("seedstorm.toml", file);
        self.write(
            "case.toml",
            format!("scenario = 'web'\nseed = 1\nduration_ms = 4000\nfault = [{faults}]"),
        );
        let screen = self.line("replay case.toml --save saved --seed-wall-limit 1h", code);
        let screen = Vec::from_iter(screen.split_whitespace()).join(" ");
        assert!(words.iter().all(|words| screen.contains(words)), "{words:?}: {screen}");
    }
}

fn set(name: &str) -> String {
    format!(
        "[[workload]]\nname = '{name}'\nkind = 'set'\nprotocol = 'http'\nmachines = '{name}'\nrate = 10\nclients = 2\n\
         add = 'PUT /items/${{value}}'\nread = 'GET /items'\n"
    )
}

#[test]
#[cfg(feature = "second-tier")]
fn each_workload_has_its_own_history_and_a_finding_says_whose_it_is() {
    let (sandbox, other) = (Sandbox::new(), STORE.replace("\"store\"", "\"other\""));
    let file = |other: &str| {
        format!(
            "faults = {{ kinds = 'power_loss', duration = '2s' }}{STORE}{other}{}{}",
            set("store"),
            set("other")
        )
    };
    sandbox.test(&file(&other), 2, 0);
    let screen = sandbox.test(&file(&forgetful(&other)), 10, 1);
    assert!(screen.contains("workload other: ") && !screen.contains("workload store: "), "{screen}");

    let seed = sandbox.seeds().last().unwrap().seed;
    let case = format!("out/failures/seed-{seed}/case.toml");
    assert!(sandbox.read(&case).contains("clients_2 = 2"));
    assert!(sandbox.line(&format!("replay {case} --save saved"), 1).contains("the same run as recorded"));
    let history = sandbox.read("saved/history.jsonl");
    assert!(history.contains("\"node\":\"other\"") && !history.contains("\"node\":\"store\""));
    sandbox.line("check saved/history.jsonl", 1);
}

#[test]
fn a_mistake_in_one_of_several_workloads_has_its_line() {
    let sandbox = Sandbox::new();
    for (right, wrong, words) in [
        ("name = 'two'", "name = 'store'", "line 16: another workload is called `store`"),
        ("name = 'two'", "nmae = 'two'", "line 16: unknown key `nmae`"),
        ("name = 'two'", "requests = ['GET /']", "line 16: `requests` is for kind"),
        ("name = 'two'", "max_latency = '2s'", "line 16: clients give up after 2s"),
        ("clients = 2", "clients = 60", "line 21: all workloads together"),
    ] {
        let two = set("store").replacen("'store'", "'two'", 1);
        sandbox.write("seedstorm.toml", format!("{STORE}{}{two}", set("store")).replace(right, wrong));
        let said = sandbox.run(&["test"]);
        assert!(said.code == Some(2) && said.stderr.contains(words), "{wrong}: {}", said.stderr);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn only_requests_that_kept_working_must_be_served_again() {
    let sandbox = Sandbox::new();
    let harmless =
        "requests = ['GET /never', 'POST /once', 'POST /unique', 'GET /cached', 'PUT /a/${value}']";
    let words = ["`GET /never` did not work three times", "`POST /once` did not work three times"];
    sandbox.assert_after(&sandbox.web(1, harmless), CRASH, 0, &words);
    let file = sandbox.web(1, "requests = ['GET /', 'GET /late']");
    sandbox.assert_says(&file, 1, 1, &["request = \"GET /late\""]);
    let file = sandbox.web(1, "requests = ['GET /', 'POST /fragile']");
    sandbox.assert_after(&file, CRASH, 1, &["recovery", "`POST /fragile` was not served, as it was before"]);
    sandbox.assert_after(
        &sandbox.web(1, "requests = ['GET /never']"),
        "",
        2,
        &["none of the `requests` worked"],
    );
}

#[test]
fn a_server_that_only_says_that_it_does_not_lead_serves_nothing() {
    let sandbox = Sandbox::new();
    let file = sandbox.web(1, "requests = ['GET /astray']");
    sandbox.assert_after(&file, CRASH, 1, &["`GET /astray` was not served", "421"]);
}
