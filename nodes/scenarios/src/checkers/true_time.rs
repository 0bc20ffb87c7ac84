//! Clock behaviour during a run, for the true-time checker.

use super::facts::Facts;
use crate::scenario::workload::{Judged, Stamps};
use check::{TrueTime, Violation, WrongClock, judge_true_time};
use rt::sim::sites::Kind;
use seedstorm::nemesis::{FaultLog, FaultSpan};
use seedstorm::observe::Observed;

/// By how much a stamp may be off: 2 s and one round trip.
const BOUND_MS: u64 = 3_000;
/// For this long after it is right again a clock may still be taken for what it was.
const AFTER_NS: u64 = 10_000_000_000;

/// The coverage point at which a node goes by the median clock, of which nothing is promised.
const GUESSED: &str = "clock: too few agreed, and a node guessed the time";

/// Checks a run's stamps.
pub(crate) fn judge(observed: &Observed<Facts>, stamps: &Stamps) -> Vec<Violation> {
    if observed.reached(&[Kind::Reachable]).contains_key(GUESSED) {
        return Vec::new();
    }
    judge_true_time(&promise(&observed.output, &observed.faults, stamps), &stamps.written)
}

/// Notes in which runs there is something to check: it is not where a majority of clocks was ever wrong.
pub(crate) fn note(facts: &Facts, faults: &FaultLog, end_ns: u64, stamps: &Stamps) {
    let promise = promise(facts, faults, stamps);
    let until_ns = promise.trusted_until_ns();
    let mut ends = stamps.written.iter().filter_map(|written| written.to_ns);
    let has_stamps =
        ends.any(|end_ns| promise.wrong.iter().any(|wrong| wrong.from_ns < end_ns && end_ns < until_ns));
    let retention = stamps.kept_ms.is_some() && end_ns < until_ns;
    (stamps.mark)(Judged { beside_wrong_clock: has_stamps, retention });
}

fn promise(facts: &Facts, faults: &FaultLog, stamps: &Stamps) -> TrueTime {
    TrueTime {
        epoch_ms: stamps.epoch_ms,
        // The fewest that there are: a machine that leaves or is replaced has no clock for a while.
        machines: facts.machines.len() - usize::from(facts.chores.changes_from_ms().is_some()),
        wrong: faults.spans.iter().flat_map(|span| wrong(span, facts.pace)).collect(),
        bound_ms: BOUND_MS * u64::from(facts.pace),
        kept_ms: stamps.kept_ms,
        lag_ms: stamps.lag_ms * u64::from(facts.pace),
    }
}

/// Clocks that a fault made wrong. A jump stays, and so does what a clock gained or lost.
fn wrong(span: &FaultSpan, pace: u32) -> Vec<WrongClock> {
    let to_ns = match span.kind {
        "clock_offset" | "clock_strobe" => span.to_ns.saturating_add(AFTER_NS * u64::from(pace)),
        "clock_jump" | "clock_drift" => u64::MAX,
        _ => return Vec::new(),
    };
    let clock = |machine: &String| WrongClock { machine: machine.clone(), from_ns: span.from_ns, to_ns };
    span.machines.iter().map(clock).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm::nemesis::Reach;

    #[test]
    fn what_faults_of_clocks_leave_behind() {
        let one = || "worker-1".to_owned();
        let span =
            |kind| FaultSpan { kind, machines: vec![one()], reach: Reach::One(one()), from_ns: 5, to_ns: 7 };
        let until = |kind| wrong(&span(kind), 1).first().map(|clock| clock.to_ns);
        assert_eq!(until("clock_strobe"), Some(7 + AFTER_NS));
        assert_eq!(until("clock_jump"), Some(u64::MAX));
        assert_eq!(until("pause"), None);
    }
}
