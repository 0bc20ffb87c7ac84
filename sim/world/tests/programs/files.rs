//! Calls on files and memory: as on Linux, and what only a simulation shows of them.

use super::linux::is_as_on_linux;
use super::{built, on, output, play, sh};
use parking_lot::Mutex;
use seedstorm::guest::{Command, inspect};
use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;
use std::time::Duration;

families! {
    paths: bad_flags, names, modes, reopening;
    descriptors: bad_arguments, only_a_path, size_limit, locks;
    mappings: refusals, limits, effects;
}

#[test]
fn a_sync_of_one_page_leaves_the_next_at_risk() {
    for how in ["msync", "dsync"] {
        let left = |seed| {
            let store = Command::new(built("mappings")).args(["sync_first_page", how]);
            let life = play(seed, async |stage| {
                stage.program("box", sh("sleep 1000"));
                rt::time::sleep(Duration::from_millis(1)).await;
                stage.world().spawn_on(stage.machines()["box"], store.output()).await.unwrap().unwrap();
                stage.world().power_loss(stage.machines()["box"]);
                stage.world().start(stage.machines()["box"]);
                on(&stage, "box", "cut -c 4096-4097 file").await
            });
            life.0
        };
        assert_eq!((0..16).map(left).collect::<BTreeSet<_>>(), ["ba".into(), "bb".into()].into(), "{how}");
    }
}

/// `cut` writes through stdio, and is still running when its machine stops.
#[test]
fn records_arrive_from_stdio_and_without_a_line_break() {
    let records = Arc::new(Mutex::new(Vec::new()));
    let seen = records.clone();
    let script = r#"cd /dev/seedstorm; chmod 644 sdk.jsonl && sync sdk.jsonl && printf '{"a": {}}' >sdk.jsonl
        rm sdk.jsonl; (echo '{"b": 1}'; sleep 1000) | cut -c 1- >sdk.jsonl"#;
    play(1, async move |stage| {
        inspect::on_record(move |line| seen.lock().push(String::from_utf8_lossy(line).into_owned()));
        stage.program("box", sh(script));
        rt::time::sleep(Duration::from_secs(9)).await;
    });
    assert_eq!(*records.lock(), ["{\"a\": {}}\n", "{\"b\": 1}\n"]);
}

#[test]
fn the_directory_of_the_records_takes_files_and_the_rest_of_dev_does_not() {
    let script =
        "cd /dev/seedstorm; mkdir -p logs && echo kept >logs/db && touch new /dev/shm/new; cat logs/db
        ls . /dev/shm | sort | xargs; touch /dev/new || rmdir /dev/shm || echo refused";
    assert_eq!(output(1, sh(script)).text(), "kept\n.: /dev/shm: logs new new sdk.jsonl\nrefused");
}

#[test]
fn no_given_file_is_from_the_future_but_a_source_whose_time_python_has_cached() {
    let directory = tempfile::tempdir().unwrap();
    fs::create_dir(directory.path().join("__pycache__")).unwrap();
    for name in ["text", "new.py", "compiled.py", "__pycache__/compiled.cpython-311.pyc"] {
        fs::write(directory.path().join(name), "").unwrap();
    }
    let script = sh("touch now; find /given /bin/sh /etc/ -maxdepth 1 -type f -newer now");
    assert_eq!(output(1, script.share_as(&directory, "/given")).text(), "/given/compiled.py");
}

#[test]
fn the_time_zone_is_utc_by_its_file_too() {
    let script = "readlink /etc/localtime; head -c 5 /etc/localtime; TZ=:/etc/localtime date '+ %Z %z'";
    assert_eq!(output(1, sh(script)).text(), "/usr/share/zoneinfo/Etc/UTC\nTZif2 UTC +0000");
}

#[test]
fn the_limit_of_open_files_can_be_set() {
    assert_eq!(output(1, sh("ulimit -Sn; ulimit -Hn").max_open_files(99)).text(), "99\n99");
}

#[test]
fn a_file_takes_free_space() {
    let script = "touch file; before=$(stat -fc %f .); head -c 40960 /dev/zero >file
        echo $((before - $(stat -fc %f .)))";
    assert_eq!(output(1, sh(script)).text(), "10");
}
