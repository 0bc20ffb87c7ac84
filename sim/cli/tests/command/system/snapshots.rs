//! Snapshots are only a cache: no result depends on them, and none outlives the command.

use crate::{Outcome, Sandbox};
use reports::marks::Age;
use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";

fn sharing() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("sharing.c", include_str!("sharing.c"));
    let mut cc = Command::new("cc");
    cc.args(["-w", "-O1", "-pthread", "sharing.c", "-o", "sharing"]).current_dir(sandbox.path(""));
    assert!(cc.status().unwrap().success());
    let faults = "faults = { kinds = ['crash', 'power_loss', 'pause'], duration = '1s' }";
    let machine = "[[machine]]\nname = 'box'\ncommand = ['./sharing']\nready.log = 'is up'";
    sandbox.write("seedstorm.toml", format!("{faults}\n{machine}\n{TRUE}"));
    sandbox
}

impl Sandbox {
    #[track_caller]
    pub(super) fn line_with_snapshots(&self, switch: &str, line: &str, code: i32) -> String {
        let mut command = self.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(command.env("SEEDSTORM_SNAPSHOTS", switch)).exits_with(code)
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_branch_is_the_run_that_its_plan_has_from_the_start_with_any_number_of_jobs() {
    let sandbox = sharing();
    let hashes = |switch, jobs| {
        let line = format!("test --seeds 12 --jobs {jobs} --seed-wall-limit 1h --out out");
        let screen = sandbox.line_with_snapshots(switch, &line, 0);
        assert_eq!(screen.contains("replayed from the start"), switch == "off", "{screen}");
        Vec::from_iter(sandbox.seeds().into_iter().map(|seed| seed.event_hash))
    };
    let replayed = hashes("off", 2);
    assert_eq!(BTreeSet::from_iter(&replayed).len(), 12);
    assert_eq!([hashes("on", 1), hashes("on", 3)], [replayed.clone(), replayed.clone()]);
    assert!(sandbox.line("replay --seed 6", 0).contains(&replayed[6]));

    let ages = Vec::from_iter(sandbox.seeds().iter().filter_map(|seed| seed.age()));
    let count = |age| ages.iter().filter(|other| **other == age).count();
    assert_eq!([Age::FirstStart, Age::GrownUp, Age::Survivor].map(count), [3, 7, 2]);
}

#[test]
#[cfg(feature = "second-tier")]
fn crash_points_fail_at_the_same_points_with_snapshots_and_without() {
    let sandbox = Sandbox::new();
    let script = "cd /data; if [ -e a ] && [ \"$(cat a)\" != \"$(cat b)\" ]; then exit 1; fi; echo is up; \
        [ -e a ] || for n in 1 2 3 4; do echo $n > a; sync; sleep 0.2; echo $n > b; sync; sleep 0.2; done; exec sleep 999";
    let machine = format!("[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = '''{script}'''");
    sandbox.write("seedstorm.toml", format!("{machine}\n{TRUE}"));
    sandbox.write("calm.toml", "scenario = 'box'\nseed = 0\nduration_ms = 3000\n");
    let screens =
        ["on", "off"].map(|it| sandbox.line_with_snapshots(it, "crash-points calm.toml --node box", 1));
    assert_eq!(screens[0], screens[1]);
}

fn descendants(pid: u32) -> Vec<u32> {
    let threads = fs::read_dir(format!("/proc/{pid}/task")).into_iter().flatten().flatten();
    let children =
        String::from_iter(threads.filter_map(|it| fs::read_to_string(it.path().join("children")).ok()));
    let children = children.split_whitespace().map(|child| child.parse().unwrap());
    children.flat_map(|child| [vec![child], descendants(child)].concat()).collect()
}

/// Its name, unless it has ended.
fn alive(pid: &u32) -> Option<String> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let (name, rest) = stat.split_once('(')?.1.rsplit_once(')')?;
    (!rest.starts_with(" Z")).then(|| name.to_owned())
}

#[track_caller]
fn wait_until<T>(mut found: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(found) = found() {
            return found;
        }
        assert!(began.elapsed() < Duration::from_secs(300), "it never came");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn no_process_outlives_a_command_or_a_worker_that_is_killed() {
    let sandbox = sharing();
    for kills_the_worker in [false, true] {
        let mut command = sandbox.command(&["test", "--for", "10m", "--jobs", "1", "--out", "out"]);
        let mut command = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        // The worker, two snapshots and a run.
        let has_snapshots = |all: &Vec<u32>| {
            all.iter().filter_map(alive).filter(|name| name != "seedstorm-guest").count() >= 4
        };
        let all = wait_until(|| Some(descendants(command.id())).filter(has_snapshots));
        let victim = if kills_the_worker { all[0] } else { command.id() };
        assert!(Command::new("sh").args(["-c", &format!("kill -9 {victim}")]).status().unwrap().success());
        wait_until(|| all.iter().all(|pid| alive(pid).is_none()).then_some(()));
        command.kill().unwrap();
        command.wait().unwrap();
    }
}

/// It looks into the directory of the report as it boots, where the first failure then leaves its files.
fn looking_at_the_report(look: &str) -> Sandbox {
    let (sandbox, faults) = (Sandbox::new(), "faults = { kinds = ['crash'], duration = '1s' }");
    let script = format!("[ -e /data/born ] && exit 1; : > /data/born; {look}; echo is up; exec sleep 999");
    let machine = format!("[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = '{script}'");
    sandbox.write("seedstorm.toml", format!("{faults}\n{machine}\n{TRUE}"));
    sandbox
}

const FOUR_SEEDS: &str = "test --seeds 4 --jobs 1 --no-shrink --seed-wall-limit 1h --out out";

#[test]
#[cfg(feature = "second-tier")]
fn a_snapshot_is_dropped_once_a_host_file_that_it_has_read_has_changed() {
    let hashes = ["on", "off"].map(|switch| {
        let sandbox = looking_at_the_report("echo out/*");
        let screen = sandbox.line_with_snapshots(switch, FOUR_SEEDS, 1);
        let screen = Vec::from_iter(screen.split_whitespace()).join(" ");
        assert_eq!(screen.contains("/out has changed on the host"), switch == "on", "{screen}");
        assert!(!screen.contains("bug of Seedstorm"), "{screen}");
        Vec::from_iter(sandbox.seeds().into_iter().map(|seed| seed.event_hash))
    });
    assert_eq!(hashes[0], hashes[1]);
}

#[test]
fn a_branch_that_does_not_replay_is_named() {
    let sandbox = looking_at_the_report("[ -e out/failures ] && sync");
    let screen = sandbox.line(FOUR_SEEDS, 1);
    let second = sandbox.seeds().into_iter().filter(|seed| !seed.violations.is_empty()).nth(1).unwrap().seed;
    assert!(screen.contains(&format!("Seed {second} went on from a snapshot")), "{screen}");
}
