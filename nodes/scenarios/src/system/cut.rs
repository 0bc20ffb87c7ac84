//! A history as a backup has it, so that what checks the end of a run can check a restored cluster.
//!
//! Each group is copied at a moment of its own. Nothing here relates two writes that were under way meanwhile, or the
//! parts of one, so that this does not matter.

use check::history::{Operation, Outcome};

/// The history for somebody who knows only a backup that was taken between those two moments: what was under way
/// meanwhile may be in it, and what was called later had no effect.
pub(super) fn as_backed_up<C, A>(
    mut history: Vec<Operation<C, A>>,
    began_ns: u64,
    ended_ns: u64,
) -> Vec<Operation<C, A>> {
    for operation in &mut history {
        let is_over = operation.end_ns.is_some_and(|end_ns| end_ns < began_ns);
        if is_over || matches!(operation.outcome, Outcome::Rejected(_)) {
            continue;
        }
        operation.outcome = if operation.begin_ns > ended_ns {
            Outcome::Rejected("called after the backup".into())
        } else {
            Outcome::Unknown("in flight during the backup".into())
        };
    }
    history
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::workload::OperationSpan;

    fn seen(begin_ns: u64, end_ns: u64, outcome: Outcome<()>) -> &'static str {
        let operation = Operation { client: 1, id: 0, begin_ns, end_ns: Some(end_ns), call: (), outcome };
        OperationSpan::of(&as_backed_up(vec![operation], 10, 20)[0], true).outcome.name()
    }

    #[test]
    fn only_what_was_acknowledged_before_is_certain() {
        assert_eq!(seen(1, 9, Outcome::Ok(())), "ok");
        for (begin_ns, end_ns) in [(1, 10), (1, 30), (12, 15), (20, 30)] {
            assert_eq!(seen(begin_ns, end_ns, Outcome::Ok(())), "unknown");
        }
        assert_eq!(seen(1, 9, Outcome::Unknown(String::new())), "unknown");
    }

    #[test]
    fn what_was_refused_or_called_later_had_no_effect() {
        assert_eq!(seen(12, 15, Outcome::Rejected(String::new())), "rejected");
        assert_eq!(seen(21, 30, Outcome::Ok(())), "rejected");
        assert_eq!(seen(21, 30, Outcome::Unknown(String::new())), "rejected");
    }
}
