//! A client that only drives.

use super::several::CRASH;
use crate::Sandbox;

/// Its server is gone for good after a restart, if `is_fragile`.
fn file(is_fragile: bool, script: &str) -> String {
    let guard = if is_fragile { "[ -e /data/ran ] && exec sleep infinity; touch /data/ran; " } else { "" };
    format!(
        "faults.recovery = '4s'\n[[machine]]\nname = 'web'\n\
         command = '{guard}exec ${{seedstorm}} example-server --listen ${{host}}:80 --data ${{data}}'\n\
         [workload]\nkind = 'driver'\ncommand = ['bash', '-ec', '{script}']\n"
    )
}

const ASK: &str = "echo \"{type: no history}\"; : </dev/tcp/web/80";

#[test]
#[cfg(feature = "second-tier")]
fn it_may_fail_under_faults_and_must_succeed_after_them() {
    let sandbox = Sandbox::new();
    sandbox.assert_after(&file(false, ASK), CRASH, 0, &[]);
    let history = sandbox.read("saved/history.jsonl");
    assert!(history.contains("it did not exit with 0") && history.contains("\"type\":\"ok\""), "{history}");
    sandbox.assert_after(
        &file(true, ASK),
        CRASH,
        1,
        &["the command did not succeed again", "Connection refused"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn one_that_never_succeeds_tests_nothing() {
    let sandbox = Sandbox::new();
    sandbox.assert_after(
        &file(false, "echo no such test; exit 4"),
        CRASH,
        2,
        &["did not exit with 0", "no such test"],
    );
    sandbox.assert_after(&file(false, "sleep infinity"), CRASH, 2, &["Let it make one pass and exit"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn what_it_has_left_behind_itself_is_not_held_against_the_system() {
    let sandbox = Sandbox::new();
    sandbox.assert_after(&file(false, "mkdir /tmp/alice"), CRASH, 2, &["succeeds only once"]);
    let tidy = format!("mkdir /tmp/alice; sleep 0.1; {ASK}; rmdir /tmp/alice");
    sandbox.assert_after(&file(false, &tidy), CRASH, 2, &["after one of its runs was broken off"]);
}

/// It makes some ten thousand system calls before its twenty requests.
const HEAVY: &str =
    "for i in {1..2000}; do : </dev/null; done; for i in {1..20}; do : </dev/tcp/web/80; done";

#[test]
#[cfg(feature = "second-tier")]
fn a_heavy_one_runs_less_often_and_is_at_work_when_faults_come() {
    let sandbox = Sandbox::new();
    let runs = || sandbox.read("saved/history.jsonl").matches("\"type\":\"invoke\"").count();
    sandbox.assert_after(&file(false, HEAVY), "", 0, &["the command is heavy"]);
    assert!((3..=5).contains(&runs()), "{}", runs());
    // At its own pace, its second run would be over by then.
    let short = "{ kind = 'crash', nodes = ['web'], at_ms = 800, for_ms = 100 }";
    sandbox.assert_after(&file(false, HEAVY), short, 0, &[]);
    assert!(sandbox.read("saved/history.jsonl").contains("it did not exit with 0"));
    sandbox.assert_after(&file(true, HEAVY), CRASH, 1, &["the command did not succeed again"]);

    let bounded = "[[workload]]\nkind = 'availability'\nprotocol = 'http'\nport = 80\nrequests = ['GET /items']\n\
                   max_latency = '1s'\n";
    sandbox.assert_after(
        &(file(false, HEAVY).replace("[workload]", "[[workload]]") + bounded),
        short,
        0,
        &[],
    );
    assert!(!sandbox.read("saved/history.jsonl").contains("it did not exit with 0"), "it was slowed down");
}
