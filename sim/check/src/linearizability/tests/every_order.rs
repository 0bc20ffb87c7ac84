//! A search that tries every order, without any cleverness: what the judge is held against.

use crate::history::{Operation, Outcome};
use crate::linearizability::{Evidence, Specification};
use proptest::prelude::*;

type Of<S> = Operation<<S as Specification>::Call, <S as Specification>::Answer>;

/// What is not needed takes effect as it was answered, or not at all; the last effect was at `now`.
fn has_order<S: Specification>(of: &S, left: &[(&Of<S>, bool)], now: u64, state: &S::State) -> bool {
    if left.iter().all(|(_, is_needed)| !is_needed) {
        return true;
    }
    let is_over = |operation: &Of<S>, at: u64| {
        matches!(operation.outcome, Outcome::Ok(_)) && operation.end_ns.is_some_and(|end_ns| end_ns < at)
    };
    (0..left.len()).any(|place| {
        let (operation, _) = left[place];
        let at = now.max(operation.begin_ns);
        let too_late = |(other, is_needed): &(&Of<S>, bool)| *is_needed && is_over(other, at);
        if is_over(operation, at) || left.iter().any(too_late) {
            return false;
        }
        let answer = match &operation.outcome {
            Outcome::Ok(answer) => Some(answer),
            Outcome::Unknown(_) => None,
            Outcome::Rejected(_) => return false,
        };
        let after = of.step(state, &operation.call, answer);
        let rest = [&left[..place], &left[place + 1..]].concat();
        after.is_some_and(|after| has_order(of, &rest, at, &after))
    })
}

/// Whether an order explains everything that was answered.
pub(super) fn is_linearizable<S: Specification>(of: &S, history: &[Of<S>]) -> bool {
    let needed = history.iter().map(|operation| (operation, matches!(operation.outcome, Outcome::Ok(_))));
    has_order(of, &needed.collect::<Vec<_>>(), 0, &of.initial())
}

/// Whether an order explains the operations with these numbers, whatever became of the others until `end_ns`.
fn are_explained<S: Specification>(of: &S, history: &[Of<S>], ids: &[u64], end_ns: u64) -> bool {
    let called = history.iter().filter(|operation| operation.begin_ns <= end_ns);
    let needed = called.map(|operation| (operation, ids.contains(&operation.id)));
    has_order(of, &needed.collect::<Vec<_>>(), 0, &of.initial())
}

/// No order explains the core of `evidence`, and one does as soon as any of its operations is left out.
pub(super) fn shows_no_more_than_needed<S: Specification>(
    of: &S,
    history: &[Of<S>],
    evidence: &Evidence,
) -> Result<(), TestCaseError> {
    let ids: Vec<u64> = evidence.core.iter().map(|operation| operation.id).collect();
    prop_assert_eq!((evidence.is_minimal, evidence.after), (true, 0));
    prop_assert!(!are_explained(of, history, &ids, evidence.end_ns()), "{}", evidence);
    for left_out in &ids {
        let rest: Vec<u64> = ids.iter().copied().filter(|id| id != left_out).collect();
        prop_assert!(are_explained(of, history, &rest, evidence.end_ns()), "{left_out}: {}", evidence);
    }
    Ok(())
}
