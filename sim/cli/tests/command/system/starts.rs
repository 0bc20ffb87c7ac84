//! A restart goes on from a start that was kept, and no verdict rests on that. Short trials end early.

use crate::Sandbox;
use std::collections::BTreeSet;

const CRASH: &str = "kind = 'crash', nodes = ['box'], for_ms = 50";

fn file(mode: &str, faults: &str) -> String {
    format!(
        "name = 'starts'\nfaults = {{ kinds = ['restarts'], duration = '1s'{faults} }}\n\
         [[machine]]\nname = 'box'\ncommand = ['python3', '-S', 'starts.py']\nenv.MODE = '{mode}'\n\
         ready.log = 'It is up'\n[[invariant]]\nname = 'true'\ncommand = 'true'\n"
    )
}

fn sandbox() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("starts.py", include_str!("starts.py"));
    sandbox
}

/// The screen of a replay, and the key and the setting of each life.
fn replay(mode: &str, knobs: &str, (duration_ms, faults): (u64, &str)) -> (String, Vec<(String, String)>) {
    let sandbox = sandbox();
    sandbox.write("seedstorm.toml", file(mode, ""));
    let case = format!("duration_ms = {duration_ms}\nknobs = {{ {knobs} }}\nfault = [{faults}]");
    sandbox.write("case.toml", format!("scenario = 'starts'\nseed = 1\n{case}"));
    let screen = sandbox.line("replay case.toml --save saved", 0);
    let life = |line: &str| {
        let (key, rest) = line.split_once("life with the key ")?.1.split_once(" and the setting ")?;
        Some((key.to_owned(), rest.split_once('.')?.0.to_owned()))
    };
    (screen, sandbox.read("saved/output.log").lines().filter_map(life).collect())
}

#[test]
fn a_start_is_reused_with_its_threads_until_a_file_that_it_has_read_changes() {
    let crashes = format!("{{ at_ms = 500, {CRASH} }}, {{ at_ms = 1500, {CRASH} }}");
    let lives = |mode, knobs| replay(mode, knobs, (2500, &crashes)).1;
    let keys =
        |lives: &[(String, String)]| (lives.len(), BTreeSet::from_iter(lives.iter().map(|it| &it.0)).len());
    assert_eq!(keys(&lives("plain", "keep_starts = 1, reuse_starts = 1")), (3, 1));
    assert_eq!(keys(&lives("plain", "keep_starts = 1")), (3, 3));
    assert_eq!(keys(&lives("plain", "")), (3, 3));
    let changing = lives("changing", "keep_starts = 1, reuse_starts = 1");
    assert_eq!(Vec::from_iter(changing.iter().map(|it| &it.1)), ["none", "changed", "changed"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_failure_that_only_a_reused_start_has_is_no_finding() {
    let sandbox = sandbox();
    sandbox.assert_says(
        &file("unique", ""),
        4,
        0,
        &["did not pass with reused starts", "`reuse_starts = false`"],
    );
    assert!(!sandbox.test(&file("unique", ", reuse_starts = false"), 4, 0).contains("reused"));
}

#[test]
fn a_bug_that_a_reused_start_hides_is_found_and_its_case_has_fresh_starts() {
    let sandbox = sandbox();
    sandbox.assert_says(&file("forgotten", ""), 25, 1, &["the data has another key"]);
    let case = format!("out/failures/seed-{}/case.toml", sandbox.seeds().last().unwrap().seed);
    assert!(!sandbox.read(&case).contains("reuse_starts"));
    assert!(sandbox.line(&format!("replay {case}"), 1).contains("the same run as recorded"));
}

#[test]
fn the_last_check_of_an_invariant_starts_afresh() {
    let sandbox = sandbox();
    let audit = "import os, sys, time\nnow = time.time()\nfor _ in range(600): os.stat('/')\n\
                 open('/tmp/audit', 'w').close()\nif time.time() - now > 0.5: print('is stale')";
    sandbox.write("audit.py", audit);
    let invariants = "[[invariant]]\nname = 'audit'\nwhen = 'always'\n\
                      command = 'python3 -S audit.py | grep -q stale && exit 75 || exit 0'\n";
    let file = file("plain", ", recovery = '3s'") + invariants;
    assert!(!sandbox.test(&file, 3, 0).contains("did not pass with"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_seed_with_reused_starts_is_the_same_run_as_a_fork_and_from_the_start() {
    let sandbox = sandbox();
    sandbox.assert_says(&file("plain", ""), 5, 0, &["most seeds reused the work of its first start"]);
    for seed in sandbox.seeds() {
        let screen = sandbox.line(&format!("replay --seed {}", seed.seed), 0);
        assert!(screen.contains(&seed.event_hash), "{}: {screen}", seed.event_hash);
    }
}

#[test]
fn a_short_trial_ends_when_its_faults_have_struck_or_none_comes_any_more() {
    let aimed = |cue| format!("{{ at_ms = 0, {CRASH} }}, {{ at_ms = 0, {CRASH}, when = {{ {cue} }} }}");
    let lasts = |knobs, faults: String| {
        let (screen, lives) = replay("plain", knobs, (100_000, &faults));
        let seconds: f64 =
            screen.split_once(" simulated seconds").unwrap().0.rsplit(' ').next().unwrap().parse().unwrap();
        (seconds as u64 / 10 * 10, lives.len())
    };
    assert_eq!(lasts("settled_ms = 20000", aimed("log = 'It is up'")), (0, 3));
    assert_eq!(lasts("settled_ms = 20000", aimed("log = 'never'")), (20, 2));
    assert_eq!(lasts("", aimed("log = 'It is up'")), (100, 3));
}
