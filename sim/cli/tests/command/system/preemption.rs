//! Threads that are stalled between system calls, under `exec` and as a fault, and coverage by the same breakpoints.

use crate::{Outcome, Sandbox};
use std::collections::BTreeSet;
use std::process::Command;

const FILE: &str = r"
faults = { kinds = ['preemption'], duration = '2s' }
machine = [{ name = 'box', command = ['./races'], ready.log = 'is up' }]
invariant = [{ name = 'true', command = 'true' }]
";

const SCRIPT: &str = "
import threading
counter, guarded, lock = 0, 0, threading.Lock()
def one() -> int: return 1
def work() -> None:
    global counter, guarded
    for _ in range(200):
        counter += one()
        with lock: guarded += one()
threads = [threading.Thread(target=work) for _ in range(3)]
for step in [threading.Thread.start, threading.Thread.join]:
    for thread in threads: step(thread)
print('lost-update ' * (counter != 600) + ('intact' if guarded == 600 else 'damaged'))
";

fn races() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("races.c", include_str!("races.c"));
    let mut cc = Command::new("cc");
    cc.args(["-w", "-O1", "-pthread", "races.c", "-o", "races"]).current_dir(sandbox.path(""));
    assert!(cc.status().unwrap().success());
    sandbox
}

impl Sandbox {
    /// All words that a program prints under these seeds of `exec`.
    fn words(&self, seeds: impl Iterator<Item = u64>, rest: &str) -> Vec<String> {
        let printed = |seed| {
            let line = format!("exec --seed {seed} {rest}");
            let output = self.command(&Vec::from_iter(line.split(' '))).output().unwrap();
            assert!(output.status.success(), "{output:?}");
            String::from_utf8(output.stdout).unwrap()
        };
        let all = String::from_iter(seeds.map(printed));
        BTreeSet::from_iter(all.split_whitespace().map(str::to_owned)).into_iter().collect()
    }
}

#[test]
fn odd_seeds_of_exec_show_races_and_harm_nothing_else() {
    let sandbox = races();
    let found = sandbox.words((1..24).step_by(2), "-- ./races 100");
    assert_eq!(found, ["check-then-act", "intact", "lost-update", "split-lock"]);
    assert_eq!(sandbox.words((0..8).step_by(2), "-- ./races 100"), ["intact"]);
}

#[test]
fn a_seed_repeats_and_what_is_left_alone_runs_as_without() {
    let sandbox = races();
    let run = |rest: &str| {
        let ended = sandbox.run(&Vec::from_iter(["exec", "--seed", "3"].into_iter().chain(rest.split(' '))));
        assert!(ended.stderr.contains("trace "), "{ended:?}");
        ended.stdout + &ended.stderr
    };
    assert_eq!(run("-- ./races 20"), run("-- ./races 20"));
    assert_ne!(run("-- ./races 20"), run("--preemption never -- ./races 20"));
    for alone in ["--host-processor -- ./races 20", "-- /bin/sh -c /bin/true|/bin/true"] {
        assert_eq!(run(alone), run(&format!("--preemption never {alone}")));
    }
    let screen = run("--strace --for 1m -- ./races");
    assert!(screen.contains(" ms in pay ---") && screen.contains("--preemption never"), "{screen}");
}

#[test]
fn the_gil_changes_hands_within_a_statement() {
    let sandbox = Sandbox::new();
    sandbox.write("race.py", SCRIPT);
    assert_eq!(
        sandbox.words((1..12).step_by(2), "-- /usr/bin/python3 -S race.py"),
        ["intact", "lost-update"]
    );
    assert_eq!(sandbox.words(1..2, "--preemption never -- /usr/bin/python3 -S race.py"), ["intact"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn neither_snapshots_nor_coverage_change_where_threads_are_stalled() {
    let sandbox = races();
    sandbox.write("seedstorm.toml", FILE.replace("'./races'", "'./races', '1000000'").replace("2s", "300ms"));
    let hashes = |switch, flag| {
        let line = format!("test --seeds 2 --jobs 1 --no-shrink --seed-wall-limit 1h --out out{flag}");
        let mut command = sandbox.command(&Vec::from_iter(line.split(' ')));
        Outcome::of(command.env("SEEDSTORM_SNAPSHOTS", switch)).exits_with(0);
        assert!(sandbox.seeds().iter().all(|seed| seed.faults[0].bit == 1));
        Vec::from_iter(sandbox.seeds().into_iter().map(|seed| seed.event_hash))
    };
    assert_eq!([hashes("on", ""), hashes("on", " --coverage")].to_vec(), vec![hashes("off", ""); 2]);
    let list = sandbox.read("out/unreached.txt");
    assert!(list.contains("races\town\ton_trap\n") && !list.contains("\tpay\n"), "{list}");
}

#[test]
#[cfg(feature = "second-tier")]
fn the_smallest_case_names_the_function() {
    let sandbox = races();
    sandbox.write("seedstorm.toml", FILE);
    let fault = "at_ms = 0, for_ms = 5000, kind = 'preemption', node = 'box', choice = 1, max_ms = 30";
    sandbox.write(
        "case.toml",
        format!("scenario = 'box'\nseed = 0\nduration_ms = 5000\nfault = [{{ {fault} }}]"),
    );
    sandbox.line("shrink case.toml --for 1h --out smallest.toml", 0);
    let smallest = sandbox.read("smallest.toml");
    assert!(smallest.contains("stalled_in = [\"pay\"]"), "{smallest}");
    let explanation = sandbox.line("explain smallest.toml", 0);
    assert!(explanation.contains("preemption of box in pay,"), "{explanation}");
}

#[test]
fn a_search_finds_a_race_between_threads() {
    races().assert_says(FILE, 1, 1, &["exited with code 1", "technique `preemption`"]);
}
