//! The end of a run: who has to serve, and how long it is waited for. One file has one verdict, simulated or real.

use super::STORE;
use crate::{Outcome, Sandbox};

/// Replicas of a set that `api-1` keeps. The second argument names what is special about them.
const SERVER: &str = r#"import itertools, json, socket, sys, time
index, mode, items, began = int(sys.argv[1]), sys.argv[2], [], time.monotonic()
def read():
    age = time.monotonic() - began
    if index == 2:
        peer = socket.create_connection(("api-1", 80)); peer.sendall(b"GET / \r\n\r\n")
        all = json.loads(peer.makefile().read().split("\n")[-1])
        return all[1:] if mode == "late" and age < 8 or mode == "behind" else all
    return items[:int(age * 2)] if mode == "backlog" else items
def answer(method, path):
    if index == 2 and (mode == "dead" or mode == "dies" and len(read()) > 15): return 500, None
    if method == "GET": return 200, read()
    if index == 2: return 403, None
    items.append(int(path[1:])); return 200, None
server = socket.create_server(("", 80))
while True:
    with server.accept()[0] as client:
        if words := "".join(itertools.takewhile(str.strip, client.makefile())).split():
            status, body = answer(*words[:2])
            client.sendall(f"HTTP/1.0 {status} -\r\n\r\n{json.dumps(body)}".encode())
"#;

fn replicas(mode: &str, count: u8) -> (Sandbox, String) {
    let sandbox = Sandbox::new();
    sandbox.write("server.py", SERVER);
    let file = format!(
        "faults = {{ kinds = [], duration = '3s', recovery = '3s' }}\n\
         [[machine]]\nname = 'api'\ncount = {count}\n\
         command = ['/usr/bin/python3', '-S', 'server.py', '${{index}}', '{mode}']\n\
         [workload]\nkind = 'set'\nprotocol = 'http'\nclients = 1\nrate = 10\nadd = 'PUT /${{value}}'\nread = '/'\n"
    );
    (sandbox, file)
}

#[test]
#[cfg(feature = "second-tier")]
fn a_replica_that_stops_serving_fails_and_is_named() {
    let (sandbox, file) = replicas("dies", 2);
    sandbox.assert_says(&file, 1, 1, &["recovery", "api-2 did not serve, as it did before", "500"]);
    sandbox.write("seedstorm.toml", file.replace("recovery = '3s'", "recovery = '10s'"));
    let screen = Outcome::of(&mut sandbox.command(&["load", "--duration", "4s"])).exits_with(1);
    assert!(screen.contains("api-2 did not serve"), "{screen}");
}

#[test]
fn a_replica_that_never_serves_is_no_pass_unless_the_file_expects_that() {
    let (sandbox, file) = replicas("dead", 2);
    sandbox.assert_says(&file, 2, 2, &["api-2 answered no request"]);
    sandbox.test(&(file + "machines = 'api-1'"), 2, 0);
}

#[test]
fn a_backlog_is_waited_for_while_it_shrinks() {
    let (sandbox, file) = replicas("backlog", 1);
    sandbox.test(&file, 1, 0);
    sandbox.assert_says(&file.replace("rate = 10", "rate = 200"), 1, 2, &["still catching up"]);
}

#[test]
fn a_replica_may_be_late_but_not_for_good() {
    let (sandbox, file) = replicas("late", 2);
    sandbox.test(&file, 1, 0);
    let screen = sandbox.test(&file.replace("'late'", "'behind'"), 1, 1);
    assert!(screen.contains("replicas-differ") && !screen.contains("lost-write"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_finished_job_stays_finished() {
    let sandbox = Sandbox::new();
    let job = "[[machine]]\nname = 'job'\non_exit = 'done'\ncommand = 'mkdir once && echo done'\n";
    let rest = "[[invariant]]\nname = 'true'\ncommand = ['true']\n";
    let crash = "{ at_ms = 100, for_ms = 100, kind = 'crash', nodes = ['job'] }";
    sandbox.write("case.toml", format!("scenario = 'store'\nseed = 1\nduration_ms = 900\nfault = [{crash}]"));
    for probe in ["ready.log = 'done'\n", ""] {
        sandbox.write("seedstorm.toml", format!("{STORE}{job}{probe}{rest}"));
        sandbox.line("replay case.toml", 0);
    }
    assert!((0..9).all(|seed| !sandbox.line(&format!("plan --seed {seed}"), 0).contains("job")));
}

#[test]
fn a_daemon_that_is_gone_has_stopped() {
    let file = |seconds: u32| {
        format!(
            "faults = {{ kinds = [], duration = '3s' }}\n[[machine]]\nname = 'a'\ncommand = 'sleep {seconds} &'\n\
             [[invariant]]\nname = 'true'\ncommand = ['true']"
        )
    };
    Sandbox::new().test(&file(99), 1, 0);
    Sandbox::new().assert_says(&file(2), 1, 1, &["no-stop", "its daemon is gone"]);
}
