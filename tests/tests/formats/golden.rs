//! A real cluster on the golden data folder of each format reads every value, and takes new ones; and one that begins
//! with a golden back-up does.

use client::{Client, ClientOptions};
use flate2::read::GzDecoder;
use platform::backup::format::magic;
use platform::backup::{Begin, Piece};
use server::restore::{check, restore};
use server::{Cluster, EmbeddedOptions, NodeOptions, Role};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tests::golden::ASKED;

fn golden(format: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("golden").join(format)
}

/// Puts a golden folder's files where the nodes of an embedded cluster look for them.
fn unpack(format: &str, data: &Path) {
    let mut nodes = BTreeSet::new();
    for entry in std::fs::read_dir(golden(format)).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap().to_owned();
        let Some((node, file)) = name.strip_suffix(".gz").and_then(|name| name.split_once('.')) else {
            continue;
        };
        std::fs::create_dir_all(data.join(node)).unwrap();
        let mut unpacked = File::create(data.join(node).join(file)).unwrap();
        std::io::copy(&mut GzDecoder::new(File::open(&path).unwrap()), &mut unpacked).unwrap();
        nodes.insert(node.to_owned());
    }
    assert_eq!(nodes.len(), 4, "files of each node");
}

fn expected(format: &str) -> BTreeMap<String, Vec<f64>> {
    serde_json::from_reader(File::open(golden(format).join("expected.json")).unwrap()).unwrap()
}

async fn check_all(client: &Client, expected: &BTreeMap<String, Vec<f64>>) {
    for (name, values) in expected {
        let found = client.values(name, false).await.unwrap().answer.expect("a series of the golden folder");
        assert_eq!(found.values, *values, "{name}");
        let aggregate = client.aggregate(name, false).await.unwrap().answer.unwrap();
        assert_eq!(aggregate.count, values.len() as u64, "{name}");
    }
}

#[test]
fn format_1_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-1");
}

#[test]
fn format_2_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-2");
}

#[test]
fn format_3_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-3");
}

#[test]
fn format_4_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-4");
}

#[test]
fn format_5_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-5");
}

#[test]
fn format_6_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-6");
}

#[test]
fn format_7_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-7");
}

#[test]
fn format_8_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-8");
}

#[test]
fn format_9_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-9");
}

#[test]
fn format_10_is_read_whole_and_written_on() {
    is_read_whole_and_written_on("format-10");
}

/// Since format 3 the other systems have data too, and answer as they did.
fn answers_as_it_did(format: &str, address: &str) {
    let Ok(file) = File::open(golden(format).join("answers.json")) else { return };
    let answers: BTreeMap<String, serde_json::Value> = serde_json::from_reader(file).unwrap();
    assert_eq!(answers.len(), ASKED.len());
    for asked in ASKED {
        let (now, then) = (tests::golden::ask(address, asked), answers[asked].clone());
        assert_eq!(tests::golden::stored(now), tests::golden::stored(then), "{format}: {asked}");
    }
}

fn is_read_whole_and_written_on(format: &str) {
    let folder = tempfile::tempdir().unwrap();
    unpack(format, folder.path());
    let mut expected = expected(format);
    assert_eq!(expected.values().map(Vec::len).sum::<usize>(), 2400);
    // The points of a folder are kept, however old they are by now.
    let settings: BTreeMap<String, serde_json::Value> =
        [("metricstream".into(), serde_json::json!({ "retention_hours": 1_000_000 }))].into();
    let regions: Vec<String> = match format {
        "format-1" | "format-2" | "format-3" => Vec::new(),
        _ => ["eu", "us", "ap"].map(String::from).into(),
    };
    let options = || EmbeddedOptions {
        data: folder.path().to_owned(),
        settings: settings.clone(),
        regions: regions.clone(),
        ..EmbeddedOptions::default()
    };
    let runtime = tokio::runtime::Runtime::new().unwrap();
    // The second start opens what the first one wrote in today's format.
    for round in 0..2 {
        let cluster = Cluster::start(options()).unwrap();
        let client = Client::new(ClientOptions {
            endpoints: cluster.api_addresses(),
            token: cluster.token().to_owned(),
            deadline: Duration::from_secs(10),
        });
        runtime.block_on(async {
            check_all(&client, &expected).await;
            answers_as_it_did(format, &cluster.api_addresses()[0]);
            let (name, values) = expected.iter_mut().nth(round).unwrap();
            // A key of the old cluster still answers with its first answer: nothing is added.
            let series = name.rsplit('-').next().unwrap();
            client.record(name, values[0], Some(&format!("golden-{series}-0"))).await.unwrap();
            client.record(name, 7.25, Some(&format!("again-{round}"))).await.unwrap();
            values.push(7.25);
            check_all(&client, &expected).await;
        });
        cluster.stop();
    }
}

/// The golden back-up, as a file in `folder`.
fn unpack_backup(folder: &Path) -> PathBuf {
    let file = folder.join("cluster.backup");
    let packed = File::open(golden("backup-1").join("cluster.backup.gz")).unwrap();
    std::io::copy(&mut GzDecoder::new(packed), &mut File::create(&file).unwrap()).unwrap();
    file
}

#[test]
fn what_is_no_whole_backup_of_a_known_format_leaves_no_data() {
    let folder = tempfile::tempdir().unwrap();
    let (file, data) = (unpack_backup(folder.path()), folder.path().join("1"));
    let bytes = std::fs::read(&file).unwrap();
    let refused = |bytes: &[u8]| {
        std::fs::write(&file, bytes).unwrap();
        let error = restore(&file, &data, 1, &mut |_, _| ()).unwrap_err();
        assert!(check(&file, &mut |_, _| ()).is_err());
        let left = std::fs::read_dir(&data).map_or(0, Iterator::count);
        assert_eq!(left, 0, "{error}: something is left");
        error.to_string()
    };
    // Behind the first rows, so that some were written before anybody knew.
    assert!(refused(&bytes[..bytes.len() * 2 / 3]).contains("cut off"));
    assert!(refused(&bytes[..bytes.len() - 1]).contains("cut off"));
    let mut rotten = bytes.clone();
    rotten[bytes.len() / 2] ^= 4;
    assert!(refused(&rotten).contains("checksum"));
    let begin = Begin { cluster: 7, format: 99, at_ms: 0, program: "9.0.0".into(), groups: vec![0] };
    let newer = [&magic()[..], &Piece::Begin(begin).encode()].concat();
    assert!(refused(&newer).contains("format 99"));
}

#[test]
fn a_backup_of_version_1_is_restored_whole() {
    let folder = tempfile::tempdir().unwrap();
    let (file, data) = (unpack_backup(folder.path()), folder.path().join("1"));
    let (content, _) = restore(&file, &data, 1, &mut |_, _| ()).unwrap();
    assert_eq!(content.groups.len(), 5);

    let (api, peer) = (tests::ports::free_address(), tests::ports::free_address());
    let mut options = NodeOptions::new(1, Role::All, &api, [(1, peer)].into(), data);
    options.settings = [("metricstream".into(), serde_json::json!({ "retention_hours": 1_000_000 }))].into();
    let (endpoints, token) = (vec![api.clone()], options.token.clone());
    let client = Client::new(ClientOptions { endpoints, token, deadline: Duration::from_secs(10) });
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let node = runtime.block_on(server::start(options)).unwrap();
    tests::wait::until("the node is ready", || tests::client::Client::new(&api).is_ready());
    runtime.block_on(check_all(&client, &expected("backup-1")));
    answers_as_it_did("backup-1", &api);
    runtime.block_on(node.stop()).unwrap();
}
