//! A cluster whose API and peers have certificates: who gets in with which, and new ones while it serves.

use super::NODE;
use bytes::Bytes;
use client::{Client, ClientOptions};
use replica::frame::{Request, Response};
use replica::transport::PeerSession;
use replica::{Credentials, Secret};
use rt::tls::{Connection, Connector, Mutual};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tests::certificates::{authorities, bundle, file, identity, mutual};
use tests::process::{Finished, Fleet, NodeProcess, command, run};
use tests::wait;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::runtime::Runtime;

const PATIENCE: Duration = Duration::from_secs(20);
const LOADGEN: &str = env!("CARGO_BIN_EXE_loadgen-under-test");

/// Files that nodes are told to read; tests put others in their place.
struct Files(PathBuf);

impl Files {
    fn new(folder: &Path) -> Self {
        let files = Files(folder.to_owned());
        files.show("node");
        files.believe(&["authority"]);
        files
    }

    fn path(&self, name: &str) -> String {
        self.0.join(name).display().to_string()
    }

    /// The certificate that nodes show, to clients and to each other.
    fn show(&self, certificate: &str) {
        fs::copy(file(certificate), self.path("cert.pem")).unwrap();
        fs::copy(file(&format!("{certificate}-key")), self.path("key.pem")).unwrap();
    }

    /// Whom they believe.
    fn believe(&self, authorities: &[&str]) {
        let texts = authorities.iter().map(|name| fs::read_to_string(file(name)).unwrap());
        fs::write(self.path("ca.pem"), texts.collect::<String>()).unwrap();
    }

    fn arguments(&self) -> Vec<String> {
        let [cert, key, ca] = ["cert.pem", "key.pem", "ca.pem"].map(|name| self.path(name));
        let flags = [("cert", &cert), ("key", &key), ("ca", &ca)];
        let flags = flags.into_iter().flat_map(|(flag, file)| {
            [format!("--tls-{flag}"), file.clone(), format!("--peer-tls-{flag}"), file.clone()]
        });
        flags.collect()
    }
}

/// A client that believes the test certificates' authority.
fn http(authority: &str) -> rt::http::Client {
    let connector = Connector::new(&authorities(authority));
    rt::http::Client::new(rt::http::ClientOptions::default()).with_tls(Some(connector))
}

fn runtime() -> Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap()
}

fn url(node: &NodeProcess) -> String {
    format!("https://{}", node.api)
}

/// What a node says, if it says anything.
fn get(runtime: &Runtime, http: &rt::http::Client, url: &str, path: &str) -> Option<(u16, String)> {
    let request = http::Request::get(path).body(Bytes::new()).unwrap();
    let answer = runtime.block_on(http.send(url, request, Duration::from_secs(5))).ok()?;
    Some((answer.status().as_u16(), String::from_utf8_lossy(answer.body()).into_owned()))
}

/// Three nodes that are ready, with certificates for everything.
fn fleet(runtime: &Runtime, folder: &Path) -> (Fleet, Files) {
    let files = Files::new(folder);
    let arguments = files.arguments();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let mut fleet = Fleet::with(NODE, folder, 2, &arguments);
    fleet.nodes.iter_mut().for_each(NodeProcess::start);
    let http = http("authority");
    for node in &fleet.nodes {
        let ready = || get(runtime, &http, &url(node), "/readyz").is_some_and(|(status, _)| status == 200);
        assert!(wait::holds_within(wait::LONG, ready), "{} is not ready:\n{}", node.api, node.log());
    }
    (fleet, files)
}

fn curl(arguments: &[&str]) -> Finished {
    run("curl", &[&["--silent", "--show-error", "--max-time", "15"], arguments].concat(), PATIENCE)
}

fn clients_speak_https(runtime: &Runtime, fleet: &Fleet, files: &Files) {
    let (url, ca) = (url(&fleet.nodes[1]), files.path("ca.pem"));

    let body = r#"{"metric_name":"m","value":1.5}"#;
    let wrote = curl(&["--cacert", &ca, &format!("{url}/metrics"), "-d", body]);
    assert!(wrote.code == Some(0) && wrote.stdout.contains("true"), "{wrote:?}");
    let read = curl(&["--cacert", &ca, &format!("{url}/metrics/m")]);
    assert!(read.stdout.contains("[1.5]"), "{read:?}");
    // Nobody is believed without a word, and plain HTTP is told what is spoken.
    assert_eq!(curl(&[&format!("{url}/metrics/m")]).code, Some(60));
    let plain = curl(&[&format!("http://{}/metrics/m", fleet.nodes[1].api)]);
    assert!(plain.stdout.contains("https-expected"), "{plain:?}");

    let options = ClientOptions {
        endpoints: fleet.nodes.iter().map(self::url).collect(),
        token: client::DEV_TOKEN.into(),
        deadline: PATIENCE,
    };
    let client = Client::new(options).with_authorities("ca.pem", fs::read(&ca).unwrap()).unwrap();
    runtime.block_on(async {
        client.record("m", 2.5, Some("key")).await.unwrap();
        let values = client.values("m", false).await.unwrap().answer.unwrap().values;
        assert_eq!(values, [1.5, 2.5]);
    });

    // The load generator believes whom its system does, or everybody if it is told to.
    let report = files.path("load.json");
    let arguments = ["--target", &url, "--rps", "50", "--once", "--duration", "1s", "--json", &report];
    for (authorities, more) in [(ca.as_str(), None), ("/no/such/file", Some("--insecure"))] {
        let mut generator = command(LOADGEN);
        let finished =
            generator.env("SSL_CERT_FILE", authorities).args(arguments).args(more).output().unwrap();
        let load = reports::json::from_bytes(&fs::read(&report).unwrap()).unwrap().load.unwrap();
        assert!(load.steps[0].ok == 50 && load.consistency.is_some_and(|found| found.held), "{finished:?}");
        fs::remove_file(&report).unwrap();
    }

    let members = run(NODE, &["members", "--api", &url, "--ca", &ca], PATIENCE);
    assert!(members.code == Some(0) && members.stdout.contains("active"), "{members:?}");
    let members = run(NODE, &["members", "--api", &url], PATIENCE);
    assert!(members.code == Some(2) && members.stderr.contains("--ca"), "{members:?}");
    let strange = file("foreign-authority").display().to_string();
    let members = run(NODE, &["members", "--api", &url, "--ca", &strange], PATIENCE);
    assert!(members.code == Some(2) && members.stderr.contains("no authority"), "{members:?}");

    // Nodes look whether the others are there, by HTTPS too; Prometheus is told how to ask them.
    let http = http("authority");
    let all = || {
        runtime
            .block_on(client::discover(&http, std::slice::from_ref(&url), client::DEV_TOKEN))
            .unwrap_or_default()
    };
    let listed = || all().len() == 3 && all().iter().all(|address| address.starts_with("https://127.0.0.1:"));
    wait::until("all are found", listed);
    let (_, text) = get(runtime, &http, &url, "/discovery").unwrap();
    assert!(text.contains(r#""__scheme__":"https""#) && !text.contains("https://"), "{text}");
}

/// What a node shows and believes, for a visitor of its peer port.
fn showing(tls: Option<Mutual>, secret: Option<Secret>) -> Credentials {
    let mut own = Credentials::new(secret);
    own.tls = tls;
    own
}

/// Why a guest is not let in.
fn refused(runtime: &Runtime, peer: &str, own: &Credentials) -> String {
    let entered = runtime.block_on(PeerSession::enter(peer, own, 0, 0));
    entered.err().expect("a stranger is sent away").to_string()
}

fn is_let_in(runtime: &Runtime, peer: &str, own: &Credentials) -> bool {
    runtime.block_on(async {
        let Ok(session) = PeerSession::enter(peer, own, 0, 0).await else { return false };
        matches!(session.ask(Request::Who).await, Ok(Response::Holder(_)))
    })
}

fn peers_without_a_certificate_of_the_cluster_are_sent_away(runtime: &Runtime, fleet: &Fleet) {
    let peers = fleet.peers();
    assert!(is_let_in(runtime, &peers[0], &showing(Some(mutual("renewed", "authority")), None)));

    // Each of them at a node of its own: there is one line a minute for one address.
    refused(runtime, &peers[0], &showing(None, None));
    // Everybody knows the authority's certificate. Its signature is what counts.
    let liar = Mutual::new(&identity("foreign"), &bundle(&["foreign-authority", "authority"])).unwrap();
    let why = refused(runtime, &peers[1], &showing(Some(liar), None));
    assert!(why.contains("does not accept this end's certificate"), "{why}");
    let foreign = mutual("foreign", "foreign-authority");
    let why = refused(runtime, &peers[2], &showing(Some(foreign), None));
    assert!(why.contains("signed by no authority"), "{why}");
    for (node, says) in fleet.nodes.iter().zip([
        "it speaks no TLS",
        "its certificate was signed by no authority that is trusted here",
        "it does not accept this end's certificate",
    ]) {
        wait::until("the node says so", || node.log().contains("a stranger was sent away"));
        let log = fs::read_to_string(node.log_file()).unwrap();
        let lines: Vec<&str> = log.lines().filter(|line| line.contains("a stranger was sent away")).collect();
        assert!(lines.len() == 1 && lines[0].contains(says), "{says}: {lines:?}");
    }
}

/// Writes one value after the other, without keys: each must be acknowledged. Goes on until it is told to stop, and until
/// there is something to count.
async fn write(client: Client, stop: Arc<AtomicBool>) -> Vec<f64> {
    let mut written = Vec::new();
    while written.len() <= 20 || !stop.load(Ordering::Relaxed) {
        let value = written.len() as f64;
        client.record("stream", value, None).await.unwrap_or_else(|error| panic!("write {value}: {error}"));
        written.push(value);
        rt::time::sleep(Duration::from_millis(3)).await;
    }
    written
}

/// One request on a connection that stays.
async fn ask(connection: &mut Connection) -> String {
    connection.write_all(b"GET /livez HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
    connection.flush().await.unwrap();
    let mut said = vec![0; 4096];
    let length = connection.read(&mut said).await.unwrap();
    String::from_utf8_lossy(&said[..length]).into_owned()
}

/// From one authority to another, without a pause: believe both, show the new one, believe only that.
fn certificates_change_while_everybody_works(runtime: &Runtime, fleet: &Fleet, files: &Files) {
    let api = fleet.nodes[1].api.clone();
    let mut old = runtime.block_on(async {
        let stream = rt::net::TcpStream::connect(&api).await.unwrap();
        Connector::new(&authorities("authority")).connect(stream, &api).await.unwrap()
    });
    assert!(runtime.block_on(ask(&mut old)).starts_with("HTTP/1.1 200"));

    let both =
        fs::read(file("authority")).unwrap().into_iter().chain(fs::read(file("foreign-authority")).unwrap());
    let both: Vec<u8> = both.collect();
    let options =
        ClientOptions { endpoints: vec![url(&fleet.nodes[1])], token: String::new(), deadline: PATIENCE };
    let client = Client::new(options).with_authorities("both", both).unwrap();
    let stop = Arc::new(AtomicBool::new(false));
    let writing = runtime.spawn(write(client.clone(), stop.clone()));

    let read_again = || {
        for node in &fleet.nodes {
            let count = || fs::read_to_string(node.log_file()).unwrap().matches("read again").count();
            let before = count();
            node.hang_up();
            wait::until("the files are read again", || count() > before);
        }
    };
    files.believe(&["authority", "foreign-authority"]);
    read_again();
    files.show("foreign");
    read_again();
    let newcomer = showing(Some(mutual("foreign", "foreign-authority")), None);
    assert!(is_let_in(runtime, &fleet.peers()[0], &newcomer));
    files.believe(&["foreign-authority"]);
    read_again();
    let why = refused(runtime, &fleet.peers()[0], &showing(Some(mutual("node", "authority")), None));
    assert!(why.contains("signed by no authority"), "{why}");
    assert!(get(runtime, &http("foreign-authority"), &url(&fleet.nodes[0]), "/readyz").is_some());
    assert!(get(runtime, &http("authority"), &url(&fleet.nodes[0]), "/readyz").is_none());

    // A file with a mistake changes nothing.
    fs::write(files.path("key.pem"), "no key").unwrap();
    fleet.nodes[0].hang_up();
    wait::until("the mistake is named", || {
        let log = fleet.nodes[0].log();
        log.contains("nothing has changed") && log.contains("key.pem: there is no private key in it")
    });
    assert!(is_let_in(runtime, &fleet.peers()[0], &newcomer));

    assert!(runtime.block_on(ask(&mut old)).starts_with("HTTP/1.1 200"), "old connections go on");
    stop.store(true, Ordering::Relaxed);
    let written = runtime.block_on(writing).expect("every write is acknowledged");
    let values = runtime.block_on(client.values("stream", false)).unwrap().answer.unwrap().values;
    assert!(written.len() > 20 && values == written, "{} written, {} found", written.len(), values.len());
}

#[test]
#[cfg(feature = "second-tier")]
fn a_cluster_with_certificates_serves_those_who_belong_to_it() {
    let folder = tempfile::tempdir().unwrap();
    let runtime = runtime();
    let (fleet, files) = fleet(&runtime, folder.path());
    clients_speak_https(&runtime, &fleet, &files);
    peers_without_a_certificate_of_the_cluster_are_sent_away(&runtime, &fleet);
    certificates_change_while_everybody_works(&runtime, &fleet, &files);
}

/// Two restarts of each node, one after the other, and nobody is without the others meanwhile.
#[test]
fn a_cluster_gets_its_certificates_node_by_node() {
    let folder = tempfile::tempdir().unwrap();
    let runtime = runtime();
    let (files, config, secret) =
        (Files::new(folder.path()), folder.path().join("node.toml"), folder.path().join("secret"));
    let secret = secret.display().to_string();
    assert_eq!(run(NODE, &["secret", &secret], PATIENCE).code, Some(0));
    let write_config = |more: &str| {
        let [cert, key, ca] = ["cert.pem", "key.pem", "ca.pem"].map(|name| files.path(name));
        let table = format!("peer_tls = {{ cert = \"{cert}\", key = \"{key}\", ca = \"{ca}\"{more} }}\n");
        fs::write(&config, format!("secret_file = \"{secret}\"\n{table}")).unwrap();
    };
    fs::write(&config, format!("secret_file = \"{secret}\"\n")).unwrap();
    let mut fleet = Fleet::with(NODE, folder.path(), 2, &["--config", &config.display().to_string()]);
    fleet.start();
    let mut written = 0;
    let mut restart = |more: &str| {
        write_config(more);
        for place in 0..fleet.nodes.len() {
            assert_eq!(fleet.nodes[place].terminate().code(), Some(0));
            fleet.nodes[place].start();
            fleet.nodes[place].wait_ready();
            // Only together with another node anything is committed.
            for node in &fleet.nodes {
                written += 1;
                let body = format!(r#"{{"metric_name":"m","value":{written}}}"#);
                let answer = node.client().post("/metrics", body);
                assert_eq!(answer.status, 200, "{more}, node {place}: {}", answer.text());
            }
        }
        fleet.peers()[0].clone()
    };
    let knows = Some(Secret::new(&fs::read_to_string(&secret).unwrap()).unwrap());
    let peer = restart(", optional = true");
    assert!(is_let_in(&runtime, &peer, &showing(None, knows.clone())));
    assert!(is_let_in(&runtime, &peer, &showing(Some(mutual("node", "authority")), knows.clone())));
    let peer = restart("");
    assert!(!is_let_in(&runtime, &peer, &showing(None, knows.clone())));
    // From now on a peer needs both.
    assert!(!is_let_in(&runtime, &peer, &showing(Some(mutual("node", "authority")), None)));
    assert!(is_let_in(&runtime, &peer, &showing(Some(mutual("node", "authority")), knows)));
}

#[test]
fn files_that_cannot_be_used_are_named_at_the_start() {
    let path = |name: &str| file(name).display().to_string();
    let start = |more: &[&str]| {
        let node = ["run", "--role", "all", "--id", "1", "--listen", "127.0.0.1:0", "--data", "/nowhere"];
        let peers = ["--peers", "1=127.0.0.1:0"];
        run(NODE, &[&node[..], &peers, more].concat(), PATIENCE)
    };
    let (node, key, expired) = (path("node"), path("node-key"), path("expired"));
    for (arguments, says) in [
        (&["--tls-cert", "/none.pem", "--tls-key", &key][..], &["cannot read /none.pem", "No such file"][..]),
        (&["--tls-cert", &node], &["--tls-key is missing", "`tls`"]),
        (&["--tls-cert", &node, "--tls-key", &path("renewed-key")], &["renewed-key.pem", "does not belong"]),
        (
            &["--tls-cert", &expired, "--tls-key", &path("expired-key")],
            &["expired.pem", "has expired", "days"],
        ),
        (&["--tls-cert", &key, "--tls-key", &key], &["node-key.pem", "no certificate in it"]),
        (&["--peer-tls-cert", &node, "--peer-tls-key", &key], &["--peer-tls-ca is missing"]),
        (
            &["--peer-tls-cert", &node, "--peer-tls-key", &key, "--peer-tls-ca", &path("foreign-authority")],
            &["node.pem", "none of the authorities in", "foreign-authority.pem"],
        ),
    ] {
        let Finished { code, stderr, .. } = start(arguments);
        assert_eq!(code, Some(2), "{arguments:?}: {stderr}");
        for word in says {
            assert!(stderr.contains(word), "{arguments:?} should say {word:?}: {stderr}");
        }
    }
}
