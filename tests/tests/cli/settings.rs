//! `node config`: what a node is set to, and where that comes from.

use super::NODE;
use std::fs;
use std::path::Path;
use tests::process::command;

/// What `node config --print` says with these flags and variables.
fn printed(flags: &[&str], variables: &[(&str, &str)]) -> String {
    let mut command = command(NODE);
    command.args(["config", "--print"]).args(flags).envs(variables.iter().copied());
    let output = command.output().unwrap();
    assert!(output.status.success(), "{flags:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

const FILE: &str = "role = \"all\"\nlisten = \"127.0.0.1:1\"\ndata = \"d\"\nmax_body_bytes = 1000\npartitions = 2\n\
                    [connections]\nhead_ms = 700\n[memory]\ntotal_mib = 256\nwrites_mib = 5\n\
                    [apps.raft3d]\nsnapshots_kept = 3\n";

#[test]
fn each_setting_says_where_it_comes_from() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("node.toml");
    fs::write(&file, FILE).unwrap();
    let file = file.display().to_string();
    let flags = ["--config", &file, "--listen", "127.0.0.1:8081", "--engine", "columnar"];
    let variables = [
        ("SEEDSTORM_ID", "1"),
        ("SEEDSTORM_LISTEN", "127.0.0.1:2"),
        ("SEEDSTORM_PARTITIONS", "3"),
        ("SEEDSTORM_PEERS", "1=127.0.0.1:9090,2=127.0.0.1:9091"),
        ("SEEDSTORM_ACCEPT_UNPROVEN_PEERS", "yes"),
        ("SEEDSTORM_TOKEN", "nobody-reads-this"),
    ];
    let text = printed(&flags, &variables);
    for (setting, source) in [
        ("listen = \"127.0.0.1:8081\"", "--listen"),
        ("engine = \"columnar\"", "--engine"),
        ("id = 1", "SEEDSTORM_ID"),
        ("partitions = 3", "SEEDSTORM_PARTITIONS"),
        ("2 = \"127.0.0.1:9091\"", "SEEDSTORM_PEERS"),
        ("accept_unproven_peers = true", "SEEDSTORM_ACCEPT_UNPROVEN_PEERS"),
        ("# token is not shown", "SEEDSTORM_TOKEN"),
        ("max_body_bytes = 1000", &file),
        ("head_ms = 700", &file),
        ("snapshots_kept = 3", &file),
        ("idle_ms = 60000", "default"),
        ("writes_mib = 5", &file),
        ("data_mib = 64", "from 256 MiB of memory"),
        ("snapshot_every_seconds = 30", "default"),
    ] {
        let line = format!("{setting}  # {source}");
        assert!(text.lines().any(|found| found == line), "{line}\nis missing in\n{text}");
    }
    assert!(!text.contains("nobody-reads-this"), "{text}");
}

/// Its settings without their sources.
fn values(text: &str) -> Vec<&str> {
    text.lines().map(|line| line.rsplit_once("  # ").map_or(line, |(setting, _)| setting)).collect()
}

#[test]
fn what_is_printed_is_a_file_that_says_the_same() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("node.toml");
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../nodes/docs/operate/configuration.md");
    let page = fs::read_to_string(page).unwrap();
    let founder =
        "--role all --id 1 --peers 1=127.0.0.1:9090 --listen 127.0.0.1:8080 --data d --profile metricstream";
    let joining = "--role worker --join 127.0.0.1:9090 --peer 127.0.0.1:9094 --api 127.0.0.1:8084 --data d --profile distri";
    for flags in [founder, joining] {
        let flags: Vec<&str> = flags.split(' ').collect();
        let first = printed(&flags, &[]);
        fs::write(&file, &first).unwrap();
        let second = printed(&["--config", &file.display().to_string()], &[]);
        assert_eq!(values(&first), values(&second));
        assert!(!second.contains("  # default"), "everything is in the file: {second}");
        let keys = first.lines().take_while(|line| !line.is_empty());
        for key in keys.filter_map(|line| line.split_once(" = ")).map(|(key, _)| key) {
            assert!(
                page.contains(&format!("`{key}`")),
                "{key} is missing in nodes/docs/operate/configuration.md"
            );
        }
    }
}
