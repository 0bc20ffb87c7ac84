//! Campaigns over real NATS servers. Workers are killed, and so are the coordinator and one server of three.

use super::STORM;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::Duration;
use tests::process::command;
use tests::{ports, wait};

/// For seeds of a calm day on a machine that is busy with other tests.
const PATIENCE: Duration = Duration::from_secs(120);
/// Silence after which a worker is given up.
const LOST_AFTER: &str = "3s";
const SEEDS: u64 = 12;
/// A campaign of three ranges, and a worker for it.
const SMALL: [&str; 8] = ["--seeds", "3", "--range", "1", "--faults", "calm", "--lost-after", LOST_AFTER];
const WORK: [&str; 5] = ["--work", "--jobs", "1", "--seed-wall-limit", "600s"];

/// A process that is killed when this is dropped, and what it says.
struct Running {
    child: Child,
    log: PathBuf,
}

impl Running {
    fn start(command: &mut Command, log: PathBuf) -> Self {
        let said = File::create(&log).unwrap();
        let child = command.stdout(said.try_clone().unwrap()).stderr(said).spawn().unwrap();
        Running { child, log }
    }

    /// `kill -9`.
    fn kill(&mut self) {
        // It may have ended by itself.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    fn log(&self) -> String {
        fs::read_to_string(&self.log).unwrap()
    }

    /// Lines that end like this.
    fn count(&self, end: &str) -> usize {
        self.log().lines().filter(|line| line.ends_with(end)).count()
    }

    fn wait_for(&self, words: &str) {
        assert!(
            wait::holds_within(PATIENCE, || self.log().contains(words)),
            "no {words:?} in: {}",
            self.log()
        );
    }

    /// Its exit code, as soon as it has ended.
    fn end(&mut self) -> Option<i32> {
        let ended = wait::holds_within(PATIENCE, || self.child.try_wait().unwrap().is_some());
        assert!(ended, "it goes on: {}", self.log());
        self.child.wait().unwrap().code()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.kill();
    }
}

fn nats(folder: &Path, more: &[&str]) -> (Running, String) {
    let program = std::env::var("NATS_SERVER").unwrap_or_else(|_| "/usr/sbin/nats-server".into());
    let address = ports::free_address();
    let mut command = command(&program);
    command.args(["-js", "-a", "127.0.0.1", "-p", address.rsplit(':').next().unwrap(), "-sd"]);
    let server = Running::start(command.arg(folder.join("nats")).args(more), folder.join("nats.log"));
    wait::until("the NATS server", || server.log().contains("Server is ready"));
    (server, format!("nats://{address}"))
}

/// A server with these lines in its configuration.
fn configured(folder: &Path, lines: &str) -> (Running, String) {
    let file = folder.join("nats.conf");
    fs::write(&file, lines).unwrap();
    nats(folder, &["-c", file.to_str().unwrap()])
}

/// The servers of one cluster, and their URLs.
fn cluster(folder: &Path, size: usize, lines: &str) -> (Vec<Running>, Vec<String>) {
    let routes = Vec::from_iter((0..size).map(|_| format!("nats://{}", ports::free_address())));
    let (servers, urls): (Vec<Running>, _) = (routes.iter().enumerate())
        .map(|(number, route)| {
            let (folder, listen) = (folder.join(format!("server-{number}")), &route["nats://".len()..]);
            fs::create_dir(&folder).unwrap();
            let cluster = format!("cluster {{ name: queue, listen: {listen:?}, routes: {routes:?} }}");
            configured(&folder, &format!("server_name: s{number}\n{cluster}\n{lines}"))
        })
        .unzip();
    servers.iter().for_each(|server| server.wait_for("metadata leader"));
    (servers, urls)
}

/// Fails unless the campaign of [`SMALL`] passes, with each seed once, and its worker ends too.
fn passes(folder: &Path, coordinator: &mut Running, worker: &mut Running) {
    assert_eq!(coordinator.end(), Some(0), "{}", coordinator.log());
    assert_eq!(worker.end(), Some(0), "{}", worker.log());
    let report = fs::read(folder.join("coordinator/report.json")).unwrap();
    let simulation = reports::json::from_bytes(&report).unwrap().simulation.unwrap();
    assert_eq!(Vec::from_iter(simulation.seeds.iter().map(|seed| seed.seed)), [0, 1, 2]);
}

/// Runs [`SMALL`] with one worker, and gives what the coordinator has said.
fn small_campaign(trusted: &str, folder: &Path, url: &str) -> String {
    let mut coordinator = campaign_trusting(trusted, folder, "coordinator", url, &SMALL, "");
    passes(folder, &mut coordinator, &mut campaign_trusting(trusted, folder, "worker", url, &WORK, ""));
    coordinator.log()
}

fn certificate(name: &str) -> String {
    format!("{}/certificates/{name}.pem", env!("CARGO_MANIFEST_DIR"))
}

/// `storm campaign` with a folder of its own for what it leaves.
fn campaign(folder: &Path, name: &str, url: &str, more: &[&str], sabotage: &str) -> Running {
    campaign_trusting("authority", folder, name, url, more, sabotage)
}

fn campaign_trusting(
    trusted: &str,
    folder: &Path,
    name: &str,
    url: &str,
    more: &[&str],
    sabotage: &str,
) -> Running {
    let mut command = command(STORM);
    command.args(["campaign", "--queue", url]).args(more).arg("--out").arg(folder.join(name));
    command.env("SSL_CERT_FILE", certificate(trusted)).env_remove("SSL_CERT_DIR");
    command.env("SEEDSTORM_SABOTAGE", sabotage).env("SEEDSTORM_COMMIT", "0123456789");
    Running::start(&mut command, folder.join(format!("{name}.log")))
}

#[test]
fn ranges_of_dead_workers_come_back_and_each_seed_counts_once() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    let (_server, url) = nats(folder, &[]);
    let seeds = SEEDS.to_string();
    let order = ["--seeds", &seeds, "--range", "2", "--faults", "calm", "--lost-after", LOST_AFTER];
    let hand_out = |name: &str| campaign(folder, name, &url, &order, "");
    let mut first = hand_out("first");
    let work = |name: &str, sabotage: &str| campaign(folder, name, &url, &WORK, sabotage);

    // Whatever these two take, they never come to its end.
    let hang: Vec<String> = (0..SEEDS).map(|seed| format!("hang:{seed}")).collect();
    let mut doomed = ["hung-1", "hung-2"].map(|name| work(name, &hang.join(",")));
    wait::until("two ranges are taken", || doomed.iter().all(|worker| worker.count(": taken") == 1));
    let mut healthy = ["healthy-1", "healthy-2"].map(|name| work(name, ""));
    let done = |healthy: &[Running]| healthy.iter().map(|worker| worker.count(": done")).sum::<usize>();
    assert!(wait::holds_within(PATIENCE, || done(&healthy) == 4), "{}", healthy[0].log());

    // As long as they live, nobody takes their ranges away.
    let taken = |healthy: &[Running]| healthy.iter().map(|worker| worker.count(": taken")).sum::<usize>();
    let is_robbed = wait::holds_within(Duration::from_secs(8), || taken(&healthy) > 4);
    assert!(!is_robbed, "{} {}", healthy[0].log(), healthy[1].log());

    // What is in the queue outlives the process that hands it out.
    first.kill();
    doomed.iter_mut().for_each(Running::kill);
    let mut second = hand_out("second");
    assert_eq!(second.end(), Some(0), "{}", second.log());
    for worker in &mut healthy {
        assert_eq!(worker.end(), Some(0), "{}", worker.log());
    }

    let report = fs::read(folder.join("second/report.json")).unwrap();
    let simulation = reports::json::from_bytes(&report).unwrap().simulation.unwrap();
    let ran: Vec<u64> = simulation.seeds.iter().map(|seed| seed.seed).collect();
    assert_eq!(ran, (0..SEEDS).collect::<Vec<_>>());
    assert_eq!((simulation.seeds_requested, simulation.jobs), (SEEDS, 2), "two workers with a job each");
}

/// Which server leads what is left to chance, so each of them is lost once.
#[test]
fn a_campaign_outlives_any_one_server_of_three() {
    let lose = |lost: usize| {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let (mut servers, mut urls) = cluster(folder, 3, "");
        // Everyone begins on the server that will be lost.
        urls.rotate_left(lost);
        let mut coordinator = campaign(folder, "coordinator", &urls.join(","), &SMALL, "");
        let mut hung = campaign(folder, "hung", &urls[0], &WORK, "hang:0,hang:1,hang:2");
        hung.wait_for(": taken");
        // This one has to learn of the other servers from the first.
        let mut worker = campaign(folder, "worker", &urls[0], &WORK, "");
        worker.wait_for(": done");
        servers[lost].kill();
        hung.kill();
        passes(folder, &mut coordinator, &mut worker);
        assert!(!coordinator.log().contains("warning: the queue"), "{}", coordinator.log());
    };
    (0..3).for_each(lose);
}

#[test]
fn a_cluster_that_cannot_hold_three_copies_is_used_with_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let (_servers, urls) = cluster(folder.path(), 2, "");
    let said = small_campaign("authority", folder.path(), &urls.join(","));
    assert_eq!(said.matches("the queue will not outlive the server").count(), 1, "{said}");
}

/// An account that requires sizes, and has room for so much.
fn account(room: &str) -> String {
    let limits = format!("max_bytes_required: true, max_file: {room}");
    format!("accounts {{ ours {{ jetstream {{ {limits} }}, users: [{{ user: me, password: sesame }}] }} }}")
}

#[test]
fn an_account_that_requires_sizes_gets_those_that_fit() {
    for size in [1, 3] {
        let folder = tempfile::tempdir().unwrap();
        // Less than the four messages of 1 MB that the campaign could need.
        let lines = account(&format!("{}MB", 3 * size));
        let (_servers, urls) = match size {
            1 => [configured(folder.path(), &lines)].into_iter().unzip(),
            _ => cluster(folder.path(), size, &lines),
        };
        let url = urls.join(",").replace("nats://", "nats://me:sesame@");
        let said = small_campaign("authority", folder.path(), &url);
        assert!(!said.contains("warning: the queue") && !said.contains("sesame"), "{said}");
    }
}

#[test]
fn an_account_without_room_is_told_how_much_it_needs() {
    let folder = tempfile::tempdir().unwrap();
    let (_server, url) = configured(folder.path(), &account("100KB"));
    let url = url.replace("nats://", "nats://me:sesame@");
    let mut coordinator = campaign(folder.path(), "coordinator", &url, &SMALL, "");
    assert_eq!(coordinator.end(), Some(2));
    assert!(coordinator.log().contains("room for 1048576 more bytes"), "{}", coordinator.log());
    assert!(!coordinator.log().contains("warning: the queue"), "{}", coordinator.log());
}

#[test]
fn a_server_may_drop_idle_clients() {
    let folder = tempfile::tempdir().unwrap();
    let (server, url) = configured(folder.path(), "ping_interval: \"100ms\"\nping_max: 1\ndebug: true");
    let mut coordinator = campaign(folder.path(), "coordinator", &url, &SMALL, "");
    server.wait_for("Stale Client Connection");
    passes(folder.path(), &mut coordinator, &mut campaign(folder.path(), "worker", &url, &WORK, ""));
}

#[test]
fn a_self_signed_certificate_is_trusted_only_where_it_is_listed() {
    let serving = |name: &str| {
        let (folder, key) = (tempfile::tempdir().unwrap(), certificate(&format!("{name}-key")));
        let (server, url) =
            nats(folder.path(), &["--tls", "--tlscert", &certificate(name), "--tlskey", &key]);
        (server, url.replace("nats://", "tls://"), folder)
    };
    let (_server, url, folder) = serving("itself");
    small_campaign("itself", folder.path(), &url);
    for (shown, trusted, reason) in [
        ("itself", "authority", "SSL_CERT_FILE"),
        ("foreign", "authority", "SSL_CERT_FILE"),
        ("expired", "expired", "expired"),
        ("elsewhere", "authority", "not valid for name"),
    ] {
        let (_server, url, folder) = serving(shown);
        let mut worker = campaign_trusting(trusted, folder.path(), "worker", &url, &WORK, "");
        assert_eq!(worker.end(), Some(2));
        assert!(worker.log().contains(reason), "{shown}: {}", worker.log());
    }
}

#[test]
fn without_a_server_it_says_so() {
    let folder = tempfile::tempdir().unwrap();
    let url = format!("nats://{}", ports::free_address());
    let mut alone = campaign(folder.path(), "alone", &url, &["--work"], "");
    assert_eq!(alone.end(), Some(2));
    assert!(alone.log().contains("no NATS server at"), "{}", alone.log());
}

#[test]
fn passwords_and_tokens_are_sent_over_tls_and_never_shown() {
    let (chain, key) = (certificate("node"), certificate("node-key"));
    let tls = ["--tls", "--tlscert", &chain, "--tlskey", &key];
    let logins: [(&[&str], &str); 2] =
        [(&["--user", "me", "--pass", "sesame/@1"], "me:sesame%2F@1"), (&["--auth", "sesame"], "sesame")];
    for (asked, credentials) in logins {
        let folder = tempfile::tempdir().unwrap();
        let (_server, url) = nats(folder.path(), &[&tls[..], asked].concat());
        let work = |name: &str, credentials: &str| {
            campaign(
                folder.path(),
                name,
                &url.replace("nats://", &format!("tls://{credentials}@")),
                &["--work"],
                "",
            )
        };
        let known = work("known", credentials);
        assert!(
            wait::holds_within(PATIENCE, || known.log().contains("waiting for a campaign")),
            "{}",
            known.log()
        );
        let mut stranger = work("stranger", &format!("{credentials}2"));
        assert_eq!(stranger.end(), Some(2));
        assert!(stranger.log().contains("authorization violation"), "{}", stranger.log());
        assert!(!(known.log() + &stranger.log()).contains("sesame"));
    }
}
