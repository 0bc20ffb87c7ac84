//! The load generator and the processes that it starts, kills, pauses and cuts off.

use super::NODE;
use reports::model::{Gauge, LoadReport, NewLeader};
use reports::verdict::consistency_held;
#[cfg(target_os = "linux")]
use rustix::process::{Pid, Signal, kill_process};
use std::fs;
use std::os::unix::fs::PermissionsExt;
#[cfg(target_os = "linux")]
use std::path::{Path, PathBuf};
#[cfg(target_os = "linux")]
use std::process::Child;
use std::time::Duration;
use tests::process::{Finished, run};
use tests::wait;

const LOADGEN: &str = env!("CARGO_BIN_EXE_loadgen-under-test");

/// Load on nodes that `loadgen` starts, with faults.
fn suffer(more: &[&str]) -> (Finished, LoadReport) {
    let folder = tempfile::tempdir().unwrap();
    let json = folder.path().join("load.json").display().to_string();
    let mut arguments = vec!["--rps", "200", "--settle", "500ms", "--duration", "1s", "--json", &json];
    arguments.extend(more);
    let finished = run(LOADGEN, &arguments, Duration::from_secs(180));
    let report = fs::read(&json).unwrap_or_else(|error| panic!("{error}: {finished:?}"));
    let load = reports::json::from_bytes(&report).unwrap().load.unwrap();
    (finished, load)
}

#[track_caller]
fn assert_nothing_lost(finished: &Finished, load: &LoadReport) {
    // Whether the target was missed meanwhile, this machine decides.
    assert!(matches!(finished.code, Some(0 | 3)), "{finished:?}");
    let consistency = load.consistency.as_ref().unwrap_or_else(|| panic!("not checked: {finished:?}"));
    assert!(consistency_held(consistency) && consistency.acknowledged > 500, "{consistency:?}");
    assert!(load.judged.operations > 0 && load.judged.violations.is_empty(), "{:?}", load.judged);
}

#[test]
#[cfg(feature = "second-tier")]
fn faults_of_processes_are_told_one_by_one() {
    let faults =
        ["at 2s crash @leader for 1s", "at 6s pause @leader for 2s", "at 11s terminate control for 500ms"];
    let (finished, load) = suffer(&["--fault", faults[0], "--fault", faults[1], "--fault", faults[2]]);
    assert_nothing_lost(&finished, &load);
    let kinds: Vec<&str> = load.faults.iter().map(|fault| fault.kind.as_str()).collect();
    assert_eq!(kinds, ["crash", "pause", "terminate"]);
    let [killed, paused, ended] = &load.faults[..] else { unreachable!("three kinds") };
    for fault in [killed, paused] {
        assert!(fault.nodes.len() == 1 && fault.nodes[0].starts_with("worker-"), "{fault:?}");
        assert!(fault.next_success_seconds.is_some(), "{fault:?}");
    }
    assert!(matches!(killed.new_leader, Some(NewLeader::AfterUs(_))), "{killed:?}");
    for gauge in [Gauge::CpuPercent, Gauge::CommitUs, Gauge::FsyncUs] {
        let mut readings = load.detail.slices.iter().filter_map(|slice| slice.gauges.get(&gauge));
        assert!(readings.any(|nodes| nodes.contains_key(&killed.nodes[0])), "{gauge:?}");
    }
    // Whoever is killed is missed at once; of a silent leader, only the election timeout tells.
    assert!(paused.silence_seconds > 0.5, "{paused:?}");
    // The only node that is asked was gone.
    assert!(ended.nodes == ["control"] && ended.silence_seconds >= 0.5 && ended.failed > 0, "{ended:?}");
    assert!(finished.stdout.contains("terminate control"), "{}", finished.stdout);
}

#[test]
#[cfg(feature = "second-tier")]
fn links_between_processes_are_cut() {
    let faults = [
        "at 2s isolate @leader for 3s",
        "at 9s slow_link control worker-1,worker-2,worker-3 by 150ms for 1s",
    ];
    let (finished, load) = suffer(&["--fault", faults[0], "--fault", faults[1]]);
    assert_nothing_lost(&finished, &load);
    let [cut, slow] = &load.faults[..] else { panic!("two faults: {:?}", load.faults) };
    assert!(cut.silence_seconds > 0.5 && cut.next_success_seconds.is_some(), "{cut:?}");
    // All requests go to the control node, which passes them on.
    assert!(slow.p99_us.is_some_and(|p99| p99 >= 150_000), "{slow:?}");
}

#[cfg(target_os = "linux")]
#[test]
#[cfg(feature = "second-tier")]
fn disks_and_clocks_of_processes_misbehave() {
    let faults = [
        "at 1s slow_disk worker-1 by 150ms",
        "at 1s slow_disk worker-2 by 150ms",
        "at 2s clock_jump worker-3 by -1m",
        "at 4s disks_full worker-1,worker-2,worker-3",
        "at 7s write_error worker-1 for 3s",
    ];
    let arguments: Vec<&str> = faults.into_iter().flat_map(|fault| ["--fault", fault]).collect();
    let (finished, load) = suffer(&arguments);
    // A fault that was not injected, or a node that stayed down, would be exit code 2.
    assert_nothing_lost(&finished, &load);
    let [slow, _, _, full, _] = &load.faults[..] else { panic!("five faults: {:?}", load.faults) };
    assert!(slow.p99_us.is_some_and(|p99| p99 >= 150_000), "{slow:?}");
    assert!(full.failed > 0, "{full:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_lost_write_fails_the_run() {
    let folder = tempfile::tempdir().unwrap();
    // A node that forgets everything when it starts.
    let script =
        "#!/bin/sh\nfor word; do [ \"$last\" = --data ] && rm -rf \"$word\"; last=$word; done\nexec ";
    let forgetful = folder.path().join("forgetful");
    fs::write(&forgetful, format!("{script}'{NODE}' \"$@\"\n")).unwrap();
    fs::set_permissions(&forgetful, fs::Permissions::from_mode(0o755)).unwrap();
    let node = forgetful.display().to_string();
    let all = "at 3s crash control,worker-1,worker-2,worker-3 for 500ms";
    let (finished, load) = suffer(&["--node", &node, "--fault", all]);
    assert_eq!(finished.code, Some(1), "{finished:?}");
    let consistency = load.consistency.unwrap();
    assert!(consistency.stored < consistency.acknowledged, "{consistency:?}");
}

/// A generator with faults whose nodes keep their data in `folder`, and write nothing else there.
#[cfg(target_os = "linux")]
fn start_generator(folder: &Path, more: &[&str]) -> Child {
    let mut generator = tests::process::command(LOADGEN);
    generator.args(["--quiet", "--rps", "100", "--settle", "0s", "--data"]).arg(folder).args(more);
    generator.spawn().unwrap()
}

/// Numbers of the processes that name something in `folder` in their command lines.
#[cfg(target_os = "linux")]
fn nodes_of(folder: &Path) -> Vec<String> {
    let within = format!("{}/", folder.display());
    let is_node = |process: &PathBuf| {
        let command = fs::read(process.join("cmdline")).unwrap_or_default();
        String::from_utf8_lossy(&command).contains(&within)
    };
    let processes = fs::read_dir("/proc").unwrap().flatten().map(|entry| entry.path()).filter(is_node);
    processes.map(|process| process.file_name().unwrap().to_string_lossy().into_owned()).collect()
}

#[cfg(target_os = "linux")]
#[test]
fn a_generator_that_is_killed_leaves_no_node_behind() {
    let folder = tempfile::tempdir().unwrap();
    let mut generator = start_generator(folder.path(), &["--fault", "at 60s pause worker-1"]);
    let folders = ["control", "worker-1", "worker-2", "worker-3"].iter().map(|name| folder.path().join(name));
    let are_there = wait::holds_within(wait::LONG, || folders.clone().all(|folder| folder.exists()));
    let before = nodes_of(folder.path());
    generator.kill().unwrap();
    generator.wait().unwrap();
    assert!(are_there && before.len() == 4, "{before:?} had started");
    wait::until("the nodes are gone", || nodes_of(folder.path()).is_empty());
}

#[cfg(target_os = "linux")]
#[test]
#[cfg(feature = "second-tier")]
fn ctrl_c_leaves_a_report_though_the_nodes_hear_it_too() {
    let (folder, elsewhere) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let json = elsewhere.path().join("load.json").display().to_string();
    let fault = "at 3s crash worker-3 for 60s";
    let mut generator = start_generator(folder.path(), &["--json", &json, "--fault", fault]);
    // The load goes on as soon as one of the four is missing.
    let nodes = || nodes_of(folder.path()).len();
    let is_loaded =
        wait::holds_within(wait::LONG, || nodes() == 4) && wait::holds_within(wait::LONG, || nodes() == 3);
    // A terminal sends it to all of them.
    let mut everybody = nodes_of(folder.path());
    everybody.push(generator.id().to_string());
    let interrupt = |id: &String| kill_process(Pid::from_raw(id.parse().unwrap()).unwrap(), Signal::INT);
    let sent = everybody.iter().try_for_each(interrupt);
    let has_ended = wait::holds_within(2 * wait::LONG, || generator.try_wait().unwrap().is_some());
    // It has its status already, unless it hangs.
    let _killed = generator.kill();
    let status = generator.wait().unwrap();
    assert!(is_loaded && sent.is_ok() && has_ended, "{status}");
    let report = fs::read(&json).unwrap_or_else(|error| panic!("{error}: {status}"));
    let report = reports::json::from_bytes(&report).unwrap();
    let load = report.load.unwrap();
    assert!(report.interrupted && load.consistency.as_ref().is_some_and(consistency_held), "{load:?}");
}
