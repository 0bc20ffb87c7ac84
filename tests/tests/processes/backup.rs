//! A back-up of a cluster that serves, and the new cluster that begins with it.

use super::NODE;
use replica::Credentials;
use replica::transport::PeerSession;
use serde_json::{Value, json};
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use tests::client::Client;
use tests::golden::{ASKED, ask, fill, stored};
use tests::process::{Finished, Fleet, NodeProcess, run};
use tests::wire::Request;
use tests::{ports, wait};

const PATIENCE: Duration = Duration::from_secs(60);
/// Series that the writer writes to in turn, over all partitions.
const SERIES: u64 = 6;

/// Writes numbers, one after the other, each until it is acknowledged.
struct Writer {
    stop: Arc<AtomicBool>,
    /// How many are acknowledged: all numbers below.
    acknowledged: Arc<AtomicU64>,
    thread: JoinHandle<()>,
}

impl Writer {
    fn start(address: &str) -> Self {
        let (stop, acknowledged) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let (over, done, mut client) = (stop.clone(), acknowledged.clone(), Client::new(address));
        let thread = std::thread::spawn(move || {
            while !over.load(Ordering::SeqCst) {
                let number = done.load(Ordering::SeqCst);
                wait::until("a write is acknowledged", || write(&mut client, number));
                done.store(number + 1, Ordering::SeqCst);
            }
        });
        Writer { stop, acknowledged, thread }
    }

    fn acknowledged(&self) -> u64 {
        self.acknowledged.load(Ordering::SeqCst)
    }

    fn progress(&self, more: u64) {
        let goal = self.acknowledged() + more;
        wait::until("writes are acknowledged", || self.acknowledged() >= goal);
    }

    fn finish(self) {
        self.stop.store(true, Ordering::SeqCst);
        self.thread.join().unwrap();
    }
}

/// Writes a number under a key of its own.
fn write(client: &mut Client, number: u64) -> bool {
    let body = json!({ "metric_name": format!("steady-{}", number % SERIES), "value": number }).to_string();
    let request = Request::post("/metrics", body).with("Idempotency-Key", format!("steady/{number}"));
    client.try_send(&request).is_ok_and(|answer| answer.status == 200)
}

/// The numbers in a series, in their order.
fn read(client: &mut Client, series: u64) -> Vec<u64> {
    let answer = client.get(&format!("/metrics/steady-{series}?limit=10000"));
    assert_eq!(answer.status, 200, "{}", answer.text());
    let page: Value = serde_json::from_slice(&answer.body).unwrap();
    page["values"].as_array().unwrap().iter().map(|value| value.as_f64().unwrap() as u64).collect()
}

/// Each series holds all numbers below `least`, perhaps some more, none from `most` on, each once and in order.
fn holds(client: &mut Client, least: u64, most: u64) {
    for series in 0..SERIES {
        let found = read(client, series);
        let expected: Vec<u64> = (0..).map(|turn| series + turn * SERIES).take(found.len()).collect();
        assert_eq!(found, expected, "series {series}");
        let next = series + found.len() as u64 * SERIES;
        assert!(next >= least, "series {series} ends before {next}, and {least} were acknowledged");
        assert!(found.last().is_none_or(|last| *last < most), "series {series}: {found:?}");
    }
}

fn node(arguments: &[&str]) -> Finished {
    run(NODE, arguments, PATIENCE)
}

/// How many voters each of its groups has; none while an old set of them still has a say.
fn voters(node: &NodeProcess) -> Vec<usize> {
    let stats = node.json("/replicas");
    let groups = stats["groups"].as_array().into_iter().flatten();
    let count = |group: &Value, name: &str| group[name].as_array().map_or(0, Vec::len);
    let settled =
        |group: &Value| if count(group, "voters_outgoing") > 0 { 0 } else { count(group, "voters") };
    groups.map(settled).collect()
}

/// The id of the cluster that lives at a peer address, and whether it lets in who shows the id `shown`.
fn greet(peer: &str, shown: u64) -> (Option<u64>, Result<(), String>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let guest = PeerSession::enter(peer, &Credentials::new(None), 0, 0).await.expect("guests are let in");
        let own = Credentials::new(None);
        own.identify(shown);
        let entered = PeerSession::enter(peer, &own, 0, 0).await;
        (guest.cluster(), entered.map(|_| ()).map_err(|error| error.to_string()))
    })
}

#[test]
#[cfg(feature = "second-tier")]
fn a_new_cluster_begins_with_what_a_serving_one_had_acknowledged() {
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("node.toml");
    fs::write(&config, "[apps.metricstream]\nretention_hours = 1000000\n").unwrap();
    let config = config.display().to_string();
    let mut old = Fleet::with(NODE, &folder.path().join("old"), 3, &["--config", &config]);
    fs::create_dir(folder.path().join("old")).unwrap();
    old.start();
    fill(&old.nodes[0].api);
    let before: Vec<Value> = ASKED.iter().map(|asked| stored(ask(&old.nodes[0].api, asked))).collect();
    let writer = Writer::start(&old.nodes[1].api);
    writer.progress(200);

    // The first address is nobody's, and the control node has no partition: others are asked.
    let file = folder.path().join("monday.backup").display().to_string();
    let apis = format!("{},{}", ports::free_address(), old.nodes[0].api);
    let least = writer.acknowledged();
    let taken = node(&["backup", "--api", &apis, "--out", &file]);
    let most = writer.acknowledged() + 1;
    assert_eq!(taken.code, Some(0), "{taken:?}");
    assert!(taken.stdout.contains(&format!("node restore {file} --data")), "{taken:?}");
    let again = node(&["backup", "--api", &apis, "--out", &file]);
    assert!(again.code == Some(2) && again.stderr.contains("not overwritten"), "{again:?}");
    writer.progress(100);
    writer.finish();

    let checked = node(&["restore", "--check", &file]);
    assert!(checked.code == Some(0) && checked.stdout.contains("is whole"), "{checked:?}");
    let new = folder.path().join("new");
    let data = new.join("1").display().to_string();
    let restored = node(&["restore", &file, "--data", &data]);
    assert_eq!(restored.code, Some(0), "{restored:?}");
    let twice = node(&["restore", &file, "--data", &data]);
    assert!(twice.code == Some(2) && twice.stderr.contains("choose an empty directory"), "{twice:?}");

    // The first node alone has everything, beside the old cluster, which goes on.
    let more = |_| vec!["--config".to_owned(), config.clone()];
    let mut fleet = Fleet::build(NODE, &new, 3, true, more);
    let (peers, nodes) = (fleet.peers().to_vec(), &mut fleet.nodes);
    nodes[0].start();
    nodes[0].wait_ready();
    let is_as_it_was = |node: &NodeProcess| {
        holds(&mut node.client(), least, most);
        for (asked, before) in ASKED.iter().zip(&before) {
            // Right after a member has gone some of them say that a part is missing.
            let fine = wait::holds_within(wait::LONG, || stored(ask(&node.api, asked)) == *before);
            assert!(
                fine,
                "{asked}: {} in place of {before}; {}",
                ask(&node.api, asked),
                node.json("/replicas")
            );
        }
    };
    is_as_it_was(&nodes[0]);
    let [Some(theirs), Some(ours)] = [&old.peers()[1], &peers[0]].map(|peer| greet(peer, 0).0) else {
        panic!("both clusters have an id")
    };
    assert_ne!(theirs, ours);
    for (peer, stranger) in [(&old.peers()[1], ours), (&peers[0], theirs)] {
        let refused = greet(peer, stranger).1.expect_err("it belongs to the other cluster");
        assert!(refused.contains("another cluster"), "{refused}");
    }

    // A write from before is known, and new ones are taken; others join with empty folders.
    assert!(write(&mut nodes[0].client(), 0));
    is_as_it_was(&nodes[0]);
    nodes[1..].iter_mut().for_each(NodeProcess::start);
    nodes.iter_mut().for_each(NodeProcess::wait_ready);
    wait::until("every group has three voters", || {
        nodes.iter().all(|node| {
            let voters = voters(node);
            voters.len() == 5 && voters.iter().all(|count| *count == 3)
        })
    });
    nodes[0].kill();
    wait::until("the others go on without it", || write(&mut nodes[1].client(), 1));
    is_as_it_was(&nodes[2]);
    // Each comes back as who it became.
    nodes[1].kill();
    nodes.iter_mut().take(2).for_each(NodeProcess::start);
    nodes.iter_mut().for_each(NodeProcess::wait_ready);
    holds(&mut old.nodes[2].client(), most - 1, u64::MAX);
}

#[test]
fn what_cannot_be_made_or_restored_leaves_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    fs::write(path("text"), "some text").unwrap();
    let refused = node(&["restore", &path("text"), "--data", &path("data")]);
    assert!(refused.code == Some(2) && refused.stderr.contains("this is no back-up"), "{refused:?}");
    let missing = node(&["restore", "--check", &path("nothing")]);
    assert!(missing.code == Some(2) && missing.stderr.contains("cannot read"), "{missing:?}");
    let nowhere = node(&["backup", "--api", "127.0.0.1:1", "--token", "a\u{7f}b", "--out", &path("file")]);
    assert!(nowhere.code == Some(2) && nowhere.stderr.contains("token"), "{nowhere:?}");
    let no_folder = node(&["backup", "--api", "127.0.0.1:1", "--out", &path("nowhere/file")]);
    assert!(no_folder.code == Some(2) && no_folder.stderr.contains("cannot write"), "{no_folder:?}");
    let mut left: Vec<_> =
        fs::read_dir(folder.path()).unwrap().map(|entry| entry.unwrap().file_name()).collect();
    left.sort();
    assert_eq!(left, ["text"]);
}
