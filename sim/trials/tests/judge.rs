//! The judge on recorded observations of specimens. `recordings/renew` makes them.

use flate2::read::GzDecoder;
use seedstorm_trials::{Finding, Recording};
use serde_json::Value;

macro_rules! pair {
    ($name:literal) => {
        [
            parsed(include_bytes!(concat!("recordings/", $name, ".json.gz"))),
            parsed(include_bytes!(concat!("recordings/", $name, "-twin.json.gz"))),
        ]
    };
}

fn parsed(packed: &[u8]) -> Value {
    serde_json::from_str(&std::io::read_to_string(GzDecoder::new(packed)).unwrap()).unwrap()
}

fn findings(recording: Value) -> Option<Vec<Finding>> {
    serde_json::from_value::<Recording>(recording).unwrap().findings()
}

#[track_caller]
fn assert_only_the_bug_fails([bug, twin]: [Value; 2], checker: &str, words: &str) {
    let [bug, twin] =
        [bug, twin].map(|it| findings(it).expect("the judge asks for new scenes: run recordings/renew"));
    let failure = bug.iter().find(|it| it.fails).expect("the bug is missed");
    assert_eq!(failure.checker, checker);
    let text = format!("{}\n{}", failure.sentence, failure.text());
    assert!(text.contains(words), "{text}");
    assert_eq!(Vec::from_iter(twin.iter().map(|it| &it.sentence)), Vec::<&String>::new());
}

#[test]
fn a_lost_update_fails_and_a_time_spent_on_waiting_does_not() {
    assert_only_the_bug_fails(pair!("lost-update"), "serializability", "what no serial order does");
}

#[test]
fn a_check_before_its_transaction_fails() {
    assert_only_the_bug_fails(pair!("checked-too-early"), "serializability", "one more");
}

#[test]
fn a_step_that_no_retry_completes_fails() {
    assert_only_the_bug_fails(pair!("half-done"), "atomicity", "half done");
}

#[test]
fn an_idempotency_key_that_is_stored_before_its_work_fails() {
    assert_only_the_bug_fails(pair!("key-stored-first"), "atomicity", "half done");
}

#[test]
fn a_commit_that_is_sent_again_fails() {
    assert_only_the_bug_fails(pair!("sent-again"), "atomicity", "a lost reply");
}

#[test]
fn a_reply_before_the_commit_fails() {
    assert_only_the_bug_fails(pair!("acknowledged-early"), "lost-write", "acknowledged");
}

#[test]
fn there_is_no_verdict_without_the_observations_that_it_rests_on() {
    let [mut bug, _] = pair!("lost-update");
    bug[2].as_array_mut().unwrap().pop();
    assert!(findings(bug).is_none());
}

#[test]
fn a_job_that_is_done_twice_fails_and_a_count_of_its_attempts_does_not() {
    assert_only_the_bug_fails(pair!("job-twice"), "atomicity", "total is 60, not 30");
}

#[test]
fn two_users_who_both_get_the_one_seat_fail() {
    assert_only_the_bug_fails(pair!("one-seat"), "serializability", "a race with a second user");
}
