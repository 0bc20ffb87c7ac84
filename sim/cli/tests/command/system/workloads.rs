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

#[track_caller]
fn assert_catches(kind: &str, requests: &str, anomaly: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", SERVER);
    let file = format!(
        "faults = {{ kinds = ['network', 'pause'], duration = '2s' }}\n\
         machine = [{{ name = 'db', command = ['python3', 'server.py', 'sound'] }}]\n\
         [workload]\nkind = '{kind}'\nprotocol = 'http'\ntimeout = '300ms'\n{requests}"
    );
    sandbox.test(&file, 3, 0);
    sandbox.assert_says(&file.replace("sound", "buggy"), 20, 1, &[anomaly]);
    sandbox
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

#[test]
fn register() {
    let requests = "read = '/r/${key}'\nwrite = '/w/${key}/${value}'\ncas = '/cas/${key}/${old}/${value}'";
    assert_catches("register", requests, "linearizability");
}

#[test]
fn counter() {
    assert_catches("counter", "add = '/add/0/${value}'\nread = '/r/0'", "counter-too-low");
}

#[test]
fn queue() {
    assert_catches("queue", "enqueue = '/append/0/${value}'\ndequeue = '/pop/0'", "never dequeued");
}

#[test]
fn mutex() {
    assert_catches("mutex", "acquire = '/cas/0/0/${value}'\nrelease = '/cas/0/${value}/0'", "two-holders");
}

#[test]
fn bank() {
    assert_catches(
        "bank",
        "setup = '/w/0/100'\ntransfer = '/move/${from}/${to}/${amount}'\nread = '/all'",
        "wrong-total",
    );
}

#[test]
fn list_append() {
    let requests = format!("append = '/append/${{key}}/${{value}}'\nread = {}", LIST.replace('0', "${key}"));
    let sandbox = assert_catches("list-append", &requests, "before itself");
    assert!(sandbox.read("out/index.html").contains("class=\"cycle\""));
}

#[test]
fn rw_register() {
    assert_catches("rw-register", "txn = { path = '/txn', body = '${txn}' }", "rules out");
}

#[test]
fn watch() {
    assert_catches("watch", &format!("write = '/append/0/${{value}}'\nwatch = {LIST}"), "watch-gap");
}

#[test]
fn lease() {
    assert_catches("lease", "clients = 8\ngrant = '/w/${value}/1'\nrenew = '/r/${value}'", "lease-lost");
}
