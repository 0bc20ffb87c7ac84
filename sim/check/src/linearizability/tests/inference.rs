//! A specification of `initial` and `step` alone.

#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

use super::every_order::is_linearizable;
use super::random::{operation, story};
use super::{Counter, busy, random};
use crate::history::{Operation, Outcome};
use crate::linearizability::budget::Budget;
use crate::linearizability::scope::Scope;
use crate::linearizability::search::{Ruling, search};
use crate::linearizability::timeline::{Item, Timeline};
use crate::linearizability::{Limits, Register, Specification, infer, judge};
use proptest::prelude::*;

/// Another specification without its hints.
struct Bare<S>(S);

impl<S: Specification> Specification for Bare<S> {
    type Call = S::Call;
    type Answer = S::Answer;
    type State = S::State;

    fn initial(&self) -> S::State {
        self.0.initial()
    }

    fn step(&self, state: &S::State, call: &S::Call, answer: Option<&S::Answer>) -> Option<S::State> {
        self.0.step(state, call, answer)
    }
}

#[test]
fn a_register_with_many_lost_writes_is_decided_in_few_steps() {
    for seed in 0..10 {
        let story = busy(177, 4, 3, &mut random(seed));
        for (story, wrong) in [(story.clone(), 0), (story.reads(9000, 9001, 5000), 1)] {
            let judgement = judge(&Bare(Register::new()), &story.0, Limits::default());
            assert_eq!((judgement.violations.len(), judgement.undecided), (wrong, vec![]), "seed {seed}");
            assert!(judgement.steps < 1_000_000, "seed {seed}: {} steps", judgement.steps);
        }
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn the_search_alone_gives_up_on_such_a_history() {
    let (story, bare) = (busy(177, 4, 3, &mut random(0)).reads(9000, 9001, 5000), Bare(Register::new()));
    let items = story.0.iter().filter_map(|operation| Item::of(&bare, operation)).collect();
    let timeline = Timeline::new(&bare, items).unwrap();
    let mut budget = Budget::new(Limits { max_steps: 10_000_000, ..Limits::default() });
    let ruling = search(&timeline, Scope::new(&timeline, timeline.levels.len(), |_| true), &mut budget);
    assert!(matches!(ruling, Ruling::Undecided { .. }));
}

#[test]
fn what_stays_undecided_names_the_hints() {
    let add =
        |id: u64, call, outcome| Operation { client: 0, id, begin_ns: id, end_ns: Some(id), call, outcome };
    let mut history: Vec<_> =
        (0..40).map(|id| add(id, Some(1 << id), Outcome::Unknown(String::new()))).collect();
    history.push(add(41, None, Outcome::Ok(1 << 50)));
    let limits = Limits { max_configurations: 5000, ..Limits::default() };
    let reason = judge(&Bare(Counter), &history, limits).undecided.remove(0).reason;
    assert!(reason.contains("`only_observes`") && reason.contains("`overwrites`"), "{reason}");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5000))]

    #[test]
    fn inferred_hints_change_no_verdict(operations in prop::collection::vec(operation(), 0..8)) {
        let (story, bare) = (story(operations), Bare(Register::new()));
        let judgement = judge(&bare, &story.0, Limits::default());
        prop_assert_eq!(judgement.undecided, vec![]);
        prop_assert_eq!(judgement.violations.is_empty(), is_linearizable(&bare, &story.0));

        let items: Vec<_> = story.0.iter().filter_map(|operation| Item::of(&bare, operation)).collect();
        prop_assert!(infer::with_hints(&bare, &items, &mut Budget::new(Limits::default())).is_some());
    }
}
