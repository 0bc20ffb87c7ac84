//! Histories of a key-value store.

use super::every_order::{is_linearizable, shows_no_more_than_needed};
use crate::history::{Operation, Outcome};
use crate::linearizability::{
    Evidence, KeyValue, KeyValueAnswer, KeyValueCall, Limits, Specification, judge,
};
use proptest::prelude::*;

type Stored = Operation<KeyValueCall, KeyValueAnswer>;

fn operation(id: u64, begin_ns: u64, end_ns: u64, call: KeyValueCall, answer: KeyValueAnswer) -> Stored {
    Operation { client: id as u32, id, begin_ns, end_ns: Some(end_ns), call, outcome: Outcome::Ok(answer) }
}

fn get(value: &str) -> (KeyValueCall, KeyValueAnswer) {
    (KeyValueCall::Get { key: "k".into() }, KeyValueAnswer::Value(value.into()))
}

fn put(value: &str) -> (KeyValueCall, KeyValueAnswer) {
    (KeyValueCall::Put { key: "k".into(), value: value.into() }, KeyValueAnswer::Done)
}

fn append(value: &str) -> (KeyValueCall, KeyValueAnswer) {
    (KeyValueCall::Append { key: "k".into(), value: value.into() }, KeyValueAnswer::Done)
}

/// One after another.
fn story(steps: &[(KeyValueCall, KeyValueAnswer)]) -> Vec<Stored> {
    let steps = (0..).zip(steps.iter().cloned());
    steps.map(|(id, (call, answer))| operation(id, id * 10, id * 10 + 5, call, answer)).collect()
}

#[test]
fn a_lost_append_is_found_and_a_legal_day_is_legal() {
    let day = [get(""), append("a"), append("b"), get("ab"), put("x"), append("y"), get("xy")];
    assert_eq!(judge(&KeyValue::of(&story(&day)), &story(&day), Limits::default()).violations, []);
    let lost = story(&[put("x"), append("a"), append("b"), get("xb")]);
    let evidence = judge(&KeyValue::of(&lost), &lost, Limits::default()).evidence;
    let ids: Vec<u64> = evidence[0].core.iter().map(|operation| operation.id).collect();
    assert_eq!(ids, [1, 3], "{}", evidence[0]);
    assert!(evidence[0].to_string().contains("(append \"a\", t=10 ns to t=15 ns)"), "{}", evidence[0]);
}

/// The same without a look at what was seen.
struct Plain;

impl Specification for Plain {
    type Call = KeyValueCall;
    type Answer = KeyValueAnswer;
    type State = String;

    fn initial(&self) -> String {
        String::new()
    }

    fn step(&self, state: &String, call: &KeyValueCall, answer: Option<&KeyValueAnswer>) -> Option<String> {
        match call {
            KeyValueCall::Get { .. } => {
                let fits = answer.is_none_or(|answer| *answer == KeyValueAnswer::Value(state.clone()));
                fits.then(|| state.clone())
            }
            KeyValueCall::Put { value, .. } => Some(value.clone()),
            KeyValueCall::Append { value, .. } => Some(format!("{state}{value}")),
        }
    }
}

fn step() -> impl Strategy<Value = (KeyValueCall, KeyValueAnswer)> {
    prop_oneof![
        "[ab]{0,3}".prop_map(|value| get(&value)),
        "[ab]{0,2}".prop_map(|value| put(&value)),
        "[ab]{0,2}".prop_map(|value| append(&value)),
        "[ab]{0,2}".prop_map(|value| append(&value)),
    ]
}

/// Few operations that overlap much.
fn history() -> impl Strategy<Value = Vec<Stored>> {
    prop::collection::vec((0_u64..20, 0_u64..8, step()), 0..8).prop_map(|steps| {
        (0..)
            .zip(steps)
            .map(|(id, (begin, length, (call, answer)))| operation(id, begin, begin + length, call, answer))
            .collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5000))]

    #[test]
    fn evidence_is_enough_and_nothing_can_be_left_out(history in history()) {
        let found = judge(&KeyValue::of(&history), &history, Limits::default()).evidence;
        prop_assert_eq!(found.is_empty(), is_linearizable(&Plain, &history));
        if let Some(evidence) = found.first() {
            shows_no_more_than_needed(&Plain, &history, evidence)?;
        }
    }

    #[test]
    fn what_was_seen_makes_no_difference(history in history()) {
        let found = judge(&KeyValue::of(&history), &history, Limits::default()).evidence;
        let plainly = judge(&Plain, &history, Limits::default()).evidence;
        prop_assert_eq!(found.is_empty(), plainly.is_empty());
        prop_assert_eq!(found.first().map(Evidence::end_ns), plainly.first().map(Evidence::end_ns));
    }
}
