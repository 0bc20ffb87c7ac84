//! Back-up: a copy of append-only series that was taken while clients worked.
//!
//! Law, for each series:
//! - what was acknowledged before the back-up began is in the copy, and so is what anybody had read by then;
//! - what was called after it had ended is not;
//! - of everything between, each write is there once or not at all;
//! - values stand in the order that real time allows, and count and sum are those of the values.
//!
//! Source: a consistent cut (Chandy and Lamport 1985), of each series by itself. Does not check that different series
//! were copied at one moment: they are not.

use crate::client::judge_history;
use crate::final_state::FinalState;
use crate::history::{Call, Operation, Outcome};
use crate::violation::Violation;
use std::collections::BTreeSet;

/// Judges a `copy` that was begun and ended at those moments of the history.
pub fn judge_backup(
    history: &[Operation],
    began_ns: u64,
    ended_ns: u64,
    copy: &FinalState,
) -> Vec<Violation> {
    let before = history.iter().filter(|operation| operation.begin_ns <= ended_ns);
    let keys: BTreeSet<&str> = before.filter_map(|operation| key(&operation.call)).collect();
    let seen = |operation: &Operation| as_copied(operation, began_ns, ended_ns, &keys);
    let copied: Vec<Operation> = history.iter().filter_map(seen).collect();
    judge_history(&copied, copy)
}

fn key(call: &Call) -> Option<&str> {
    match call {
        Call::Append { key, .. } => key.as_deref(),
        _ => None,
    }
}

/// The operation as somebody sees it who knows only the copy: a write that was under way while it was taken may be in
/// it. `None` if the copy says nothing of it.
fn as_copied(
    operation: &Operation,
    began_ns: u64,
    ended_ns: u64,
    keys: &BTreeSet<&str>,
) -> Option<Operation> {
    if operation.end_ns.is_some_and(|end_ns| end_ns < began_ns) {
        return Some(operation.clone());
    }
    if !matches!(operation.call, Call::Append { .. }) {
        return None;
    }
    let outcome = match &operation.outcome {
        Outcome::Rejected(reason) => Outcome::Rejected(reason.clone()),
        // The same write was sent before, under the same key.
        _ if operation.begin_ns > ended_ns && key(&operation.call).is_some_and(|key| keys.contains(key)) => {
            return None;
        }
        _ if operation.begin_ns > ended_ns => Outcome::Rejected("called after the backup".into()),
        _ => Outcome::Unknown("in flight during the backup".into()),
    };
    Some(Operation { outcome, ..operation.clone() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exact_sum::exact_sum;
    use crate::final_state::SeriesFinal;
    use crate::history::Answer;

    /// The back-up lasts from 100 to 200.
    fn judge(history: &[Operation], values: &[f64]) -> usize {
        let last =
            SeriesFinal { values: values.to_vec(), count: values.len() as u64, sum: exact_sum(values) };
        let copy = FinalState { series: [("s".to_owned(), last)].into() };
        judge_backup(history, 100, 200, &copy).len()
    }

    fn append(begin_ns: u64, end_ns: u64, value: f64, key: Option<&str>) -> Operation {
        let call = Call::Append { series: "s".into(), value, key: key.map(str::to_owned) };
        let outcome = Outcome::Ok(Answer::Appended { message: String::new() });
        Operation { client: begin_ns as u32, id: begin_ns, begin_ns, end_ns: Some(end_ns), call, outcome }
    }

    #[test]
    fn what_was_acknowledged_before_is_there_and_what_came_after_is_not() {
        let history = [append(0, 10, 1.0, None), append(90, 110, 2.0, None), append(201, 210, 3.0, None)];
        for right in [&[1.0][..], &[1.0, 2.0]] {
            assert_eq!(judge(&history, right), 0, "{right:?}");
        }
        for wrong in [&[][..], &[2.0], &[1.0, 1.0], &[1.0, 2.0, 2.0], &[1.0, 3.0], &[1.0, 9.0]] {
            assert!(judge(&history, wrong) > 0, "{wrong:?}");
        }
    }

    #[test]
    fn what_somebody_had_read_is_there() {
        let read = Operation {
            call: Call::ReadValues { series: "s".into(), linearizable: true },
            outcome: Outcome::Ok(Answer::Values(vec![5.0])),
            ..append(20, 30, 0.0, None)
        };
        let lost = Operation { outcome: Outcome::Unknown("timeout".into()), ..append(0, 10, 5.0, None) };
        assert_eq!(judge(&[lost.clone(), read.clone()], &[5.0]), 0);
        assert!(judge(&[lost.clone(), read.clone()], &[]) > 0);
        // Read later, it may have come later.
        let later = Operation { begin_ns: 120, end_ns: Some(130), ..read };
        assert_eq!(judge(&[lost, later], &[]), 0);
    }

    #[test]
    fn a_write_that_is_sent_again_later_may_be_there() {
        let lost =
            Operation { outcome: Outcome::Unknown("timeout".into()), ..append(150, 160, 7.0, Some("k")) };
        let history = [lost, append(300, 310, 7.0, Some("k"))];
        assert_eq!(judge(&history, &[7.0]), 0);
        assert_eq!(judge(&history, &[]), 0);
    }
}
