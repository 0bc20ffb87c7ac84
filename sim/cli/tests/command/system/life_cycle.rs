//! From an empty directory to an explained failure.

use super::forgetful;
use crate::Sandbox;
use std::path::Path;

#[test]
#[cfg(feature = "second-tier")]
fn the_example_passes_repeats_and_merges() {
    let sandbox = Sandbox::new();
    sandbox.run(&["test"]).assert_error("seedstorm init");
    sandbox.line("init", 0);
    sandbox.run(&["init"]).assert_error("--force");
    sandbox.line("check-determinism --seeds 2", 0);
    for shard in [1, 2] {
        sandbox.line(&format!("test --seeds 6 --shard {shard}/2 --out part-{shard}"), 0);
    }
    assert!(
        sandbox
            .line("merge part-1/report.json part-2/report.json --out out", 0)
            .contains("All 6 seeds passed")
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_lost_write_is_found_replayed_shrunk_and_explained() {
    let sandbox = Sandbox::new();
    sandbox.line("init", 0);
    let file = forgetful(&sandbox.read("seedstorm.toml"))
        + "[faults]\nduration = '2s'\nkinds = ['power_loss', 'pause']";
    sandbox.assert_says(&file, 20, 1, &["acknowledged writes lost"]);
    let failed = sandbox.seeds().pop().unwrap();
    assert!(sandbox.read("out/junit.xml").contains("lost-write"));
    assert!(
        sandbox
            .line(&failed.replay[failed.replay.rfind("replay").unwrap()..], 1)
            .contains(&failed.event_hash)
    );

    // A case finds its system from anywhere.
    let (elsewhere, directory) =
        (Sandbox::new(), sandbox.path(&format!("out/failures/seed-{}", failed.seed)));
    let directory = directory.display();
    assert!(elsewhere.line(&format!("replay {directory}/case.toml"), 1).contains(&failed.event_hash));
    assert!(elsewhere.line(&format!("check {directory}/history.jsonl"), 1).contains("lost-write"));
    assert!(
        elsewhere
            .line(&format!("shrink {directory}/case.toml --for 1h --out small.toml"), 0)
            .contains("1 of ")
    );
    assert!(elsewhere.line("explain small.toml --no-shrink --for 1h", 0).contains("power_loss of store"));

    let fault = |at_ms: u32, kind: &str| {
        format!("[[fault]]\nat_ms = {at_ms}\nfor_ms = 500\nkind = '{kind}'\nnodes = ['store']\n")
    };
    sandbox.write(
        "down.toml",
        format!(
            "scenario = 'store'\nseed = 0\nduration_ms = 999\n{}{}",
            fault(800, "crash"),
            fault(900, "power_loss")
        ),
    );
    assert!(sandbox.line("replay down.toml", 1).contains("power_loss: planned 1, injected 1, took effect 1"));

    sandbox.write("seedstorm.toml", file.replace(", \"--no-sync\"", ""));
    let mended = elsewhere.run(&["replay", "small.toml"]);
    assert!(mended.code == Some(0) && mended.stderr.contains("seedstorm.toml"), "{mended:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn the_schema_takes_the_gallery_and_refuses_a_wrong_key() {
    let sandbox = Sandbox::new();
    let schema =
        jsonschema::validator_for(&serde_json::from_str(&sandbox.line("init --schema", 0)).unwrap()).unwrap();
    let gallery =
        std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/gallery")).unwrap();
    let entries = Vec::from_iter(gallery.map(|entry| entry.unwrap().path()).filter(|path| path.is_dir()));
    assert!(entries.len() >= 12);
    for file in
        entries.iter().flat_map(|entry| ["seedstorm.toml", "control.toml"].map(|name| entry.join(name)))
    {
        // A later seed would first run its survey, on a host that has the entry's programs.
        sandbox.run(&["plan", "--seed", "0", "--file", file.to_str().unwrap()]).exits_with(0);
        let text = std::fs::read_to_string(&file).unwrap();
        schema.validate(&toml::from_str(&text).unwrap()).unwrap();
        assert!(!schema.is_valid(&toml::from_str(&text.replace("[variables]", "[variable]")).unwrap()));
    }
}

#[test]
fn limits_are_set_for_one_machine_or_for_all_and_the_advice_names_their_keys() {
    let file = r#"
[limits]
cores = 3
max_open_files = 99

[[machine]]
name = "box"
command = """set -e; test $(nproc) = 5; test $(ulimit -n) = 99; grep -qx 77 /proc/sys/kernel/threads-max
    grep -q 'MemTotal: *65536 kB' /proc/meminfo; exec sleep 1000"""
cores = 5
memory_mib = 64
max_processes = 77
host_processor = true

[[invariant]]
name = "its machine has the common limits"
command = "test $(nproc) = 3 && test $(ulimit -n) = 99"

[faults]
kinds = []
duration = "1s"
"#;
    let sandbox = Sandbox::new();
    sandbox.test(file, 1, 0);
    let counts = file.replace("exec sleep 1000", "while :; do i=$((i + 1)); done");
    let counts = counts.replace("cores = 5", "cores = 5\ncompute_limit = '100ms'");
    sandbox.assert_says(&counts, 1, 2, &["ran for 100ms", "raise `compute_limit`"]);
}

#[test]
fn no_power_loss_tears_the_bytecode_that_python_has_cached() {
    let sandbox = Sandbox::new();
    sandbox
        .write("large.py", String::from_iter((0..2000).map(|number| format!("name_{number} = {number}\n"))));
    let machine = "[[machine]]\nname = 'app'\nready.log = 'is up'\n\
        command = ['/usr/bin/python3', '-S', '-c', 'import large, time; print(\"is up\"); time.sleep(999)']";
    sandbox.write("seedstorm.toml", format!("{machine}\n[[invariant]]\nname = 'true'\ncommand = 'true'"));
    let fault = "{ kind = 'torn_power_loss', node = 'app', keeps_journal = true, at_ms = 10, for_ms = 10 }";
    for seed in 1..=8 {
        sandbox.write(
            "case.toml",
            format!("scenario = 'app'\nseed = {seed}\nduration_ms = 1500\nfault = [{fault}]"),
        );
        assert!(sandbox.line("replay case.toml", 0).contains("took effect 1"));
    }
}
