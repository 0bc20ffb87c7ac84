//! A node that gets no more than 256 MiB of memory, under every attack of `storm abuse`, under clients that send as
//! much as they may, and under those that fill it. It has to live, and to serve others as quickly as a node that nobody
//! attacks. And nodes with few file handles, under idle clients.

use super::NODE;
use conform::abuse::{self, Options};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};
use tests::client::Client;
use tests::process::NodeProcess;
use tests::wire::Request;
use tests::{ports, wait};

/// Starts a program that may allocate 256 MiB. (`ulimit -v` would count addresses: allocators reserve gigabytes.)
const BOUNDED: &str = "ulimit -d 262144 && exec \"$0\" \"$@\"";
/// By how much somebody polite may wait longer at the attacked node, 99 times out of 100, beside what chance does.
const LONGER: Duration = Duration::from_millis(100);
/// Clients that send the largest batches, at the same time.
const GREEDY: usize = 24;

/// A cluster of one node, which soon has enough of slow clients. `more` are further tables of its file.
fn node(folder: &Path, name: &str, peer: &str, more: &str) -> NodeProcess {
    let api = ports::free_address();
    let config = format!(
        "id = 1\nrole = \"all\"\nlisten = \"{api}\"\npeers = {{ 1 = \"{peer}\" }}\ndata = \"{}\"\n\
         request_deadline_ms = 3000\n[connections]\nhead_ms = 500\nstall_ms = 1000\n{more}",
        folder.join(name).display()
    );
    let file = folder.join(format!("{name}.toml"));
    std::fs::write(&file, config).unwrap();
    let arguments = ["-c", BOUNDED, NODE, "run", "--config", &file.display().to_string()];
    let arguments = arguments.map(str::to_owned).to_vec();
    NodeProcess::new("sh", arguments, &api, folder.join(format!("{name}.log")))
}

/// Asks each node in turn, over a new connection each time, until it is over: how long each took, and how often it did
/// not answer. Whatever else keeps the machine busy makes both slow.
fn ask_in_turn(apis: &[String; 2], over: &AtomicBool) -> [(Vec<Duration>, u32); 2] {
    let mut found = <[(Vec<Duration>, u32); 2]>::default();
    while !over.load(Ordering::Relaxed) {
        for (api, (times, unserved)) in apis.iter().zip(&mut found) {
            let begin = Instant::now();
            if Client::new(api).is_ready() {
                times.push(begin.elapsed());
            } else {
                *unserved += 1;
            }
        }
        thread::sleep(Duration::from_millis(5));
    }
    found
}

fn p99(times: &mut [Duration]) -> Duration {
    times.sort_unstable();
    times[times.len() * 99 / 100]
}

/// A batch of nearly 2 MiB.
fn largest_batch() -> Vec<u8> {
    let metric = |number: usize| format!(r#"{{"name":"greed","type":"set","value":"{number:0>150}"}}"#);
    let metrics: Vec<String> = (0..9_000).map(metric).collect();
    format!(r#"{{"metrics":[{}]}}"#, metrics.join(",")).into_bytes()
}

#[test]
#[cfg(feature = "second-tier")]
fn a_node_with_little_memory_stands_hostile_clients() {
    let folder = tempfile::tempdir().unwrap();
    let (peer, distri) = (ports::free_address(), ports::free_address());
    let mut nodes = [
        node(folder.path(), "attacked", &peer, &format!("[apps.distri]\nlisten = \"{distri}\"\n")),
        node(folder.path(), "left-alone", &ports::free_address(), ""),
    ];
    nodes.iter_mut().for_each(NodeProcess::start);
    nodes.iter_mut().for_each(NodeProcess::wait_ready);
    let apis = nodes.each_ref().map(|node| node.api.clone());

    // The suite's own client says whether others are served; here it is said how quickly, beside somebody else.
    let options = Options { connections: 500, p99: Duration::from_secs(5), ..Options::new(&apis[0]) };
    let options = Options { peer: Some(peer), distri: Some(distri), ..options };
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
    let over = AtomicBool::new(false);
    let (findings, [attacked, left_alone]) = thread::scope(|scope| {
        let polite = scope.spawn(|| ask_in_turn(&apis, &over));
        let findings = runtime.block_on(abuse::run(options, |_| {}));
        over.store(true, Ordering::Relaxed);
        (findings.unwrap(), polite.join().unwrap())
    });
    let failed: Vec<_> = findings.iter().filter(|finding| !finding.is_stood()).collect();
    assert!(failed.is_empty(), "{failed:#?}\n{}", nodes[0].log());
    assert_eq!(findings.len(), 20, "all three ports");
    let ((mut times, unserved), (mut control, _)) = (attacked, left_alone);
    let (p99, usual) = (p99(&mut times), p99(&mut control));
    assert_eq!(unserved, 0, "of {}", times.len());
    assert!(p99 <= 3 * usual + LONGER, "p99 {p99:?}, and {usual:?} where nobody attacks");

    let batch = Request::post("/metrics", largest_batch());
    thread::scope(|scope| {
        for _ in 0..GREEDY {
            scope.spawn(|| {
                for _ in 0..2 {
                    // Stored, refused or late: the node has to live.
                    let _ = Client::new(&apis[0]).try_send(&batch);
                }
            });
        }
    });
    nodes[0].wait_ready();
    assert_eq!(nodes[0].terminate().code(), Some(0), "{}", nodes[0].log());
}

/// Adds documents until there is no room for more: 24 KB of text each, which take more than that in memory.
fn add_documents(api: &str) {
    let attributes: Vec<String> = (0..400).map(|number| format!(r#""a{number}":"{number:0>50}""#)).collect();
    let document = Request::post("/distri/AddDocument/users", format!("{{{}}}", attributes.join(",")));
    let mut client = Client::new(api);
    wait::until("the node is full", || (0..100).any(|_| client.send(document.clone()).status == 422));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_node_with_little_memory_refuses_more_data_than_it_can_hold() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = node(folder.path(), "filled", &ports::free_address(), "");
    node.start();
    node.wait_ready();
    let api = node.api.clone();
    thread::scope(|scope| {
        for _ in 0..4 {
            scope.spawn(|| add_documents(&api));
        }
    });
    let metrics = node.client().get("/prometheus").text();
    assert!(
        metrics.contains("\nseedstorm_data_budget_bytes 67108864\n"),
        "a quarter of its memory: {metrics}"
    );
    let record = || node.client().post("/metrics", r#"{"metric_name":"new","value":1.0}"#).status;
    assert_eq!(record(), 422, "no other data have room either");
    // It has to read all that it holds.
    node.kill();
    node.start();
    node.wait_ready();
    let mut client = node.client();
    assert_eq!(client.post("/distri/DeleteDocument/users", r#"{"$all":true}"#).status, 200);
    wait::until("there is room again", || {
        client.post("/metrics", r#"{"metric_name":"new","value":1.0}"#).status != 422
    });
    assert_eq!(node.terminate().code(), Some(0), "{}", node.log());
}

/// Three equal nodes with 128 file handles each. The shell sets the hard limit too, so they cannot raise it.
fn short_of_handles(folder: &Path) -> [NodeProcess; 3] {
    let peers = [1, 2, 3].map(|id| format!("{id}={}", ports::free_address())).join(",");
    ["1", "2", "3"].map(|id| {
        let (api, data) = (ports::free_address(), folder.join(id).display().to_string());
        let shell = ["-c", "ulimit -n 128 && exec \"$0\" \"$@\"", NODE];
        let run = ["run", "--role", "all", "--id", id, "--peers", &peers, "--listen", &api, "--data", &data];
        let arguments = shell.into_iter().chain(run).map(str::to_owned).collect();
        NodeProcess::new("sh", arguments, &api, folder.join(format!("{id}.log")))
    })
}

#[test]
fn idle_clients_leave_file_handles_for_peers_and_newcomers() {
    let folder = tempfile::tempdir().unwrap();
    let mut nodes = short_of_handles(folder.path());
    nodes.iter_mut().for_each(NodeProcess::start);
    nodes.iter_mut().for_each(NodeProcess::wait_ready);
    nodes[1..].iter_mut().for_each(NodeProcess::kill);
    let mut idle: Vec<Client> = (0..200).map(|_| nodes[0].client()).collect();
    for client in &mut idle {
        assert_eq!(client.get("/livez").status, 200);
    }
    // A majority needs new connections to and from the crowded node.
    nodes[1].start();
    let write = Request::post("/metrics", r#"{"metric_name":"crowded","value":1.0}"#);
    wait::until("a majority takes a write", || {
        nodes[0].client().try_send(&write).is_ok_and(|answer| answer.status < 300)
    });
    let log = std::fs::read_to_string(nodes[0].log_file()).unwrap();
    for line in ["too few file handles", "places for connections are short"] {
        assert!(log.contains(line), "{line}: {log}");
    }
    assert!(!log.contains("Too many open files"), "{log}");
}
