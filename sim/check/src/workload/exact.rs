//! The checkers of sets and counters look at a few operations at a time. A small history can be searched as a whole.

use super::{Check, Op, brief};
use crate::linearizability::{self, Limits, Specification};
use std::fmt::Debug;
use std::marker::PhantomData;

const MOST_OPERATIONS: usize = 64;
/// A search that needs more leaves the verdict as it is.
const MOST_CONFIGURATIONS: usize = 50_000;

struct Sequential<'h, S> {
    initial: S,
    apply: fn(&mut S, &Op) -> bool,
    history: PhantomData<&'h Op>,
}

impl<'h, S: Clone + Ord + Debug> Specification for Sequential<'h, S> {
    type Call = &'h Op;
    type Answer = ();
    type State = S;

    fn initial(&self) -> S {
        self.initial.clone()
    }

    fn step(&self, state: &S, op: &&'h Op, _: Option<&()>) -> Option<S> {
        let mut state = state.clone();
        (self.apply)(&mut state, op).then_some(state)
    }

    fn only_observes(&self, op: &&'h Op, _: Option<&()>) -> bool {
        op.is("read")
    }

    fn call_in_words(&self, op: &&'h Op, _: Option<&()>) -> String {
        match op.answer().filter(|_| op.is("read")) {
            Some(seen) => format!("read saw {}", brief(seen)),
            None => format!("{} {}", op.call.function, brief(&op.call.value)),
        }
    }
}

impl Check<'_> {
    /// Searches for an order if nothing was found so far. `apply` is false for an answer that the state rules out.
    pub(super) fn decide_exactly<S: Clone + Ord + Debug>(
        &mut self,
        history: &[&Op],
        initial: S,
        apply: fn(&mut S, &Op) -> bool,
    ) {
        let is_read = history.iter().any(|op| op.is("read") && op.is_ok());
        if history.len() > MOST_OPERATIONS || !is_read || !self.found.anomalies.is_empty() {
            return;
        }
        let telling = history.iter().filter(|op| op.is_ok() || !op.is("read"));
        let typed: Vec<_> = telling.map(|op| op.typed(*op, op.answer().map(drop))).collect();
        let limits = Limits { max_configurations: MOST_CONFIGURATIONS, ..self.checker.limits };
        let found =
            linearizability::judge(&Sequential { initial, apply, history: PhantomData }, &typed, limits);
        self.found.search.violations.extend(found.violations);
        self.found.search.evidence.extend(found.evidence);
    }
}
