//! Campaigns: a seed that hangs, dies or eats memory costs that seed alone, is named, and can be run again.

use super::STORM;
use reports::model::{Report, SeedResult, SeedVerdict};
use rustix::process::{Pid, Signal, kill_process_group};
use std::os::unix::process::CommandExt;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use tests::wait;

/// Sweeps seeds 0 to 5, of which some misbehave as `sabotage` says.
fn sweep(sabotage: &str, more: &[&str]) -> (i32, String, Report) {
    let folder = tempfile::tempdir().unwrap();
    let json = folder.path().join("sweep.json");
    let out = folder.path().join("out");
    let output = Command::new(STORM)
        .args(["sweep", "--seeds", "6", "--jobs", "2", "--faults", "calm", "--json"])
        .arg(&json)
        .arg("--out")
        .arg(&out)
        .args(more)
        .env("SEEDSTORM_SABOTAGE", sabotage)
        .output()
        .unwrap();
    let report = reports::json::from_bytes(&std::fs::read(&json).unwrap()).unwrap();
    for seed in report.simulation.iter().flat_map(|simulation| &simulation.seeds) {
        for path in &seed.artifacts {
            assert!(std::path::Path::new(path).is_file(), "seed {}: {path} is missing", seed.seed);
        }
    }
    (output.status.code().unwrap(), String::from_utf8(output.stdout).unwrap(), report)
}

fn seed(report: &Report, number: u64) -> &SeedResult {
    let seeds = &report.simulation.as_ref().unwrap().seeds;
    seeds.iter().find(|seed| seed.seed == number).unwrap()
}

#[test]
#[cfg(feature = "second-tier")]
fn what_a_seed_does_wrong_costs_that_seed_alone() {
    // A healthy seed takes under a second. A host that is too busy for one limit gets the next.
    let run = |limit| {
        sweep("hang:1,abort:3,memory:4", &["--seed-wall-limit", limit, "--seed-memory-limit-mib", "600"])
    };
    let is_late =
        |it: &SeedResult| it.harness_fault.as_ref().is_some_and(|it| it.contains("wall time limit"));
    let (code, screen, report) = ["10s", "60s"]
        .into_iter()
        .map(run)
        .find(|(.., report)| [0, 2, 3, 4, 5].iter().all(|number| !is_late(seed(report, *number))))
        .unwrap_or_else(|| run("6m"));
    assert_eq!(code, 2, "a fault of the harness: {screen}");
    for (number, reason) in [(1, "wall time limit"), (3, "signal: 6"), (4, "memory limit")] {
        let seed = seed(&report, number);
        assert_eq!(seed.verdict, SeedVerdict::HarnessFault, "{seed:?}");
        let said = seed.harness_fault.as_deref().unwrap();
        assert!(said.contains(reason), "seed {number}: {said}");
        assert!(seed.replay.contains(&format!("replay --seed {number} --faults calm")), "{}", seed.replay);
        assert!(screen.contains(&seed.replay), "{screen}");
        assert!(seed.artifacts[0].ends_with("case.toml"), "{:?}", seed.artifacts);
    }
    let last_words = seed(&report, 3).harness_fault.as_deref().unwrap();
    assert!(last_words.contains("the last words of seed 3"), "{last_words}");
    for number in [0, 2, 5] {
        assert_eq!(seed(&report, number).verdict, SeedVerdict::Held);
    }
    let memory = report.simulation.unwrap().memory.unwrap();
    assert_eq!(memory.worker_deaths, 3);
    assert!(memory.worker_peak_bytes > 600 << 20, "{memory:?}");
    assert!(memory.own_peak_bytes < 200 << 20, "{memory:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_violation_outlives_the_worker_that_saves_it() {
    let (code, screen, report) = sweep("violate:2", &["--no-shrink"]);
    assert_eq!(code, 1, "{screen}");
    let seed = seed(&report, 2);
    assert_eq!((seed.verdict, seed.violations.len()), (SeedVerdict::Violated, 1), "{seed:?}");
    assert!(matches!(&seed.artifacts[..], [case] if case.ends_with("case.toml")), "{:?}", seed.artifacts);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_campaign_by_time_ends_in_time() {
    let run = |seconds: u64| {
        let (began, folder) = (Instant::now(), tempfile::tempdir().unwrap());
        let mut command = Command::new(STORM);
        command.args(["sweep", "--for", &format!("{seconds}s"), "--faults", "calm", "--out"]);
        let output = command.arg(folder.path()).output().unwrap();
        assert!((seconds..seconds + 57).contains(&began.elapsed().as_secs()), "{:?}", began.elapsed());
        (output.status.code(), String::from_utf8(output.stdout).unwrap())
    };
    // On a busy host, a short time may pass before the first seed ends.
    let ended = [3, 15, 75].into_iter().map(run).find(|(_, screen)| !screen.contains("No seed has ended"));
    let (code, screen) = ended.expect("no seed ends");
    assert!(code == Some(0) && screen.contains("seeds passed."), "{code:?}: {screen}");
}

/// Processes that a thread of `parent` started.
fn children(parent: u32) -> Vec<u32> {
    let threads = std::fs::read_dir(format!("/proc/{parent}/task")).into_iter().flatten().flatten();
    let texts = threads.filter_map(|thread| std::fs::read_to_string(thread.path().join("children")).ok());
    let pids: Vec<String> =
        texts.flat_map(|text| text.split_whitespace().map(str::to_owned).collect::<Vec<_>>()).collect();
    pids.iter().filter_map(|pid| pid.parse().ok()).collect()
}

fn is_gone(pid: u32) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    // A zombie is gone too; somebody else has to reap it.
    stat.is_empty() || stat.contains(") Z ")
}

#[test]
fn ctrl_c_in_a_terminal_is_no_fault_of_the_seeds_under_way() {
    let folder = tempfile::tempdir().unwrap();
    let mut campaign = Command::new(STORM);
    campaign.args(["sweep", "--seeds", "4", "--jobs", "1", "--seed-wall-limit", "600s", "--out"]);
    campaign.arg(folder.path()).env("SEEDSTORM_SABOTAGE", "hang:0");
    campaign.stdout(Stdio::piped()).stderr(Stdio::null());
    // As a shell starts it: a group that Ctrl-C goes to.
    let campaign = campaign.process_group(0).spawn().unwrap();
    let id = campaign.id();
    // It asks git for its commit first.
    let is_worker = |pid: &u32| {
        std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| line.ends_with(b"worker\0"))
    };
    assert!(wait::holds_within(Duration::from_secs(60), || children(id).iter().any(is_worker)));
    kill_process_group(Pid::from_child(&campaign), Signal::INT).unwrap();
    let ended = campaign.wait_with_output().unwrap();
    let screen = String::from_utf8(ended.stdout).unwrap();
    assert!(screen.contains("no seed was checked") && !screen.contains("harness fault"), "{screen}");
    assert_eq!(ended.status.code(), Some(2), "nothing was shown");
}

#[test]
fn workers_die_with_the_campaign_even_in_the_middle_of_a_seed() {
    let folder = tempfile::tempdir().unwrap();
    let mut campaign = Command::new(STORM)
        .args(["sweep", "--seeds", "4", "--jobs", "1", "--seed-wall-limit", "600s", "--out"])
        .arg(folder.path())
        .env("SEEDSTORM_SABOTAGE", "hang:0")
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let patience = Duration::from_secs(60);
    let mut workers = Vec::new();
    assert!(wait::holds_within(patience, || {
        workers = children(campaign.id());
        !workers.is_empty()
    }));
    campaign.kill().unwrap();
    campaign.wait().unwrap();
    assert!(wait::holds_within(patience, || workers.iter().all(|pid| is_gone(*pid))), "{workers:?}");
}
