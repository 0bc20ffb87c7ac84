//! Every kind of workload passes a sound server under faults, and catches one that now and then drops a change.

use crate::Sandbox;

const SERVER: &str = r#"
import json, sys, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

cells, lists, lock, calls = {}, {}, threading.Lock(), 0

def drops():
    global calls
    calls += 1
    return sys.argv[1] == "buggy" and calls % 7 == 0

def r(key): return cells.get(key)
def w(key, value): drops() or cells.update({key: value}); return value
def cas(key, old, new): return cells.get(key, 0) == old and w(key, new) == new
def add(key, amount): return w(key, cells.get(key, 0) + amount)
def move(source, target, amount): add(source, -amount); add(target, amount)
def all(): return cells
def append(key, value): drops() or lists.setdefault(key, []).append(value)
def items(key): return {"items": lists.get(key, []), "key": key}
def pop(key): return lists[key].pop(0) if lists.get(key) else None
def txn(*steps): return [[f, key, r(key) if f == "r" else w(key, value)] for f, key, value in steps]

class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    def do_GET(self):
        _, name, *words = self.path.split("/")
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        with lock:
            reply = json.dumps(globals()[name](*(json.loads(body) if body else map(int, words))))
        self.wfile.write(f"HTTP/1.1 200 OK\r\ncontent-length: {len(reply)}\r\n\r\n{reply}".encode())
    do_POST = do_GET

ThreadingHTTPServer(("", 80), Handler).serve_forever()
"#;

const LIST: &str = "{ path = '/items/0', result = '/items' }";

/// A cut and a pause, each longer than a client waits.
const PLAN: &str = "scenario = 'db'\nseed = 1\nduration_ms = 2000\nfault = [\n\
    { kind = 'cut_one_way', from = ['db'], to = ['@clients'], at_ms = 400, for_ms = 350 },\n\
    { kind = 'pause', node = 'db', at_ms = 1100, for_ms = 400 },\n]";

/// A workload, and what its checker says of the buggy server.
struct Workload {
    kind: &'static str,
    requests: &'static str,
    anomaly: &'static str,
}

impl Workload {
    fn file(&self, server: &str) -> String {
        let Workload { kind, requests, .. } = self;
        format!(
            "faults = {{ kinds = ['network', 'pause'], duration = '2s' }}\n\
             machine = [{{ name = 'db', command = ['python3', 'server.py', '{server}'] }}]\n\
             [workload]\nkind = '{kind}'\nprotocol = 'http'\ntimeout = '300ms'\n{requests}"
        )
    }

    fn tells_the_servers_apart_in_a_replay(&self) {
        let sandbox = Sandbox::new();
        sandbox.write("server.py", SERVER);
        sandbox.write("case.toml", PLAN);
        sandbox.write("seedstorm.toml", self.file("sound"));
        let screen = sandbox.line("replay case.toml --nearby 0 --seed-wall-limit 1h", 0);
        assert_eq!(screen.matches("took effect 1").count(), 2, "{screen}");
        sandbox.write("seedstorm.toml", self.file("buggy"));
        let screen = sandbox.line("replay case.toml --nearby 0 --seed-wall-limit 1h", 1);
        assert!(screen.contains(self.anomaly), "{screen}");
    }

    fn tells_the_servers_apart_in_a_campaign(&self) {
        let sandbox = Sandbox::new();
        sandbox.write("server.py", SERVER);
        sandbox.test(&self.file("sound"), 3, 0);
        sandbox.assert_says(&self.file("buggy"), 20, 1, &[self.anomaly]);
        assert!(self.kind != "list-append" || sandbox.read("out/index.html").contains("class=\"cycle\""));
    }
}

#[test]
fn a_write_that_says_it_has_failed_is_not_lost() {
    let sandbox = Sandbox::new();
    let refusing =
        "def put(value): return {'success': value % 3 > 0 and not append(0, value)}\nclass Handler";
    sandbox.write("server.py", SERVER.replace("class Handler", refusing));
    let file = format!(
        "faults = {{ kinds = [], duration = '1s' }}\n\
         machine = [{{ name = 'db', command = ['python3', 'server.py', 'sound'] }}]\n\
         [workload]\nkind = 'set'\nprotocol = 'http'\nadd = '/put/${{value}}'\nread = {LIST}"
    );
    sandbox.test(&file, 1, 0);
    assert!(sandbox.seeds()[0].operations.unknown > 0);
}

/// A replay for each workload, and a campaign in the second tier.
macro_rules! test_each {
    ($($name:ident: $workload:ident),+ $(,)?) => {
        $(mod $name {
            #[test]
            fn in_a_replay() {
                super::$workload.tells_the_servers_apart_in_a_replay();
            }

            #[test]
            #[cfg(feature = "second-tier")]
            fn in_a_campaign() {
                super::$workload.tells_the_servers_apart_in_a_campaign();
            }
        })+
    };
}

test_each! {
    register: REGISTER,
    counter: COUNTER,
    queue: QUEUE,
    mutex: MUTEX,
    bank: BANK,
    list_append: LIST_APPEND,
    rw_register: RW_REGISTER,
    watch: WATCH,
    lease: LEASE,
}

const REGISTER: Workload = Workload {
    kind: "register",
    requests: "read = '/r/${key}'\nwrite = '/w/${key}/${value}'\ncas = '/cas/${key}/${old}/${value}'",
    anomaly: "linearizability",
};

const COUNTER: Workload = Workload {
    kind: "counter",
    requests: "add = '/add/0/${value}'\nread = '/r/0'",
    anomaly: "counter-too-low",
};

const QUEUE: Workload = Workload {
    kind: "queue",
    requests: "enqueue = '/append/0/${value}'\ndequeue = '/pop/0'",
    anomaly: "never dequeued",
};

const MUTEX: Workload = Workload {
    kind: "mutex",
    requests: "acquire = '/cas/0/0/${value}'\nrelease = '/cas/0/${value}/0'",
    anomaly: "two-holders",
};

const BANK: Workload = Workload {
    kind: "bank",
    requests: "setup = '/w/0/100'\ntransfer = '/move/${from}/${to}/${amount}'\nread = '/all'",
    anomaly: "wrong-total",
};

const LIST_APPEND: Workload = Workload {
    kind: "list-append",
    requests: "append = '/append/${key}/${value}'\nread = { path = '/items/${key}', result = '/items' }",
    anomaly: "before itself",
};

const RW_REGISTER: Workload = Workload {
    kind: "rw-register",
    requests: "txn = { path = '/txn', body = '${txn}' }",
    anomaly: "rules out",
};

const WATCH: Workload = Workload {
    kind: "watch",
    requests: "write = '/append/0/${value}'\nwatch = { path = '/items/0', result = '/items' }",
    anomaly: "watch-gap",
};

const LEASE: Workload = Workload {
    kind: "lease",
    requests: "clients = 8\ngrant = '/w/${value}/1'\nrenew = '/r/${value}'",
    anomaly: "lease-lost",
};
