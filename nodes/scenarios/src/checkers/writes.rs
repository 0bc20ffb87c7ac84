//! Writes succeed while a quorum is healthy: having a leader is not enough.

use super::facts::Facts;
use super::leaders::{BOUND_NS, Time, healthy_times};
use crate::scenario::workload::OperationSpan;
use check::sort::SharedSort;
use check::{AvailabilityFacts, Violation, judge_availability};
use rt::sim::sites::Kind;
use seedstorm::observe::Observed;
use std::time::Duration;

/// Longest time without any write while nothing is wrong, and how many pauses of the clients come on top.
const CALM: Duration = Duration::from_secs(4);
const PAUSES: u32 = 20;
/// Writes of which one has to succeed while a machine is away. Clients ask the nodes in turn, that one too, and wait for
/// it: time alone says little then.
const TRIES: usize = 12;

/// The coverage point at which a write has to wait until there is room for its key, which is no fault of the cluster's.
const NO_ROOM: &str = "group: a keyed write was refused, as there was no room for its key";

/// Checks every time of the load in which one machine at most was not well.
pub(crate) fn judge(observed: &Observed<Facts>) -> Vec<Violation> {
    let facts = &observed.output;
    if facts.may_refuse || observed.reached(&[Kind::Reachable]).contains_key(NO_ROOM) {
        return Vec::new();
    }
    let calm_ns = u64::try_from((CALM * facts.pace + facts.pause * PAUSES).as_nanos()).unwrap_or(u64::MAX);
    let election_ns = BOUND_NS * u64::from(facts.pace);
    // Clocks count as trouble here: limits and the times of points depend on them.
    let times = healthy_times(observed, |_| true).into_iter();
    let times = times.map(|time| Time { to_ns: time.to_ns.min(facts.course.load_to_ns), ..time });
    let promised = times.filter_map(|time| promised(&facts.operations, &time, calm_ns, election_ns));
    promised.flat_map(|promised| judge_availability(&promised)).collect()
}

fn promised(
    operations: &[OperationSpan],
    time: &Time,
    calm_ns: u64,
    election_ns: u64,
) -> Option<AvailabilityFacts> {
    let Time { from_ns, to_ns, .. } = *time;
    let ended_within =
        |it: &&OperationSpan| it.end_ns.is_some_and(|end_ns| (from_ns..=to_ns).contains(&end_ns));
    let writes = operations.iter().filter(|it| it.write && !it.inconclusive).filter(ended_within);
    let succeeded = writes.clone().filter(|write| write.ends_an_outage());
    let mut successes_ns: Vec<u64> = succeeded.filter_map(|write| write.end_ns).collect();
    successes_ns.shared_sort();
    let Some(away) = &time.away else {
        let name = "writes while nothing was wrong".into();
        return Some(AvailabilityFacts { from_ns, to_ns, bound_ns: calm_ns, name, successes_ns });
    };
    let from_ns = successes_ns.last().copied().unwrap_or(from_ns);
    let in_vain = writes.filter(|write| write.begin_ns > from_ns + election_ns).count();
    let name = format!("writes while only {away} was away");
    (in_vain >= TRIES).then_some(AvailabilityFacts {
        from_ns,
        to_ns,
        bound_ns: election_ns,
        name,
        successes_ns: Vec::new(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::workload::OutcomeKind;

    /// A write every `pause_ns` from 0 to 1,000, of which those within `outage` fail.
    fn is_violated(away: Option<&str>, pause_ns: usize, outage: std::ops::Range<u64>) -> bool {
        let write = |begin_ns| {
            let outcome = if outage.contains(&begin_ns) { OutcomeKind::Rejected } else { OutcomeKind::Ok };
            OperationSpan { begin_ns, end_ns: Some(begin_ns + 1), outcome, write: true, inconclusive: false }
        };
        let writes: Vec<OperationSpan> = (0..1000).step_by(pause_ns).map(write).collect();
        let time = Time { from_ns: 200, to_ns: 800, away: away.map(str::to_owned), fresh: false };
        promised(&writes, &time, 40, 70).is_some_and(|facts| !judge_availability(&facts).is_empty())
    }

    #[test]
    fn an_outage_counts_only_while_all_are_well() {
        assert!(is_violated(None, 5, 300..400));
        assert!(!is_violated(None, 5, 0..220) && !is_violated(None, 5, 780..1000));
    }

    #[test]
    fn inconclusive_answers_do_not_end_an_outage() {
        let write = |begin_ns| OperationSpan {
            begin_ns,
            end_ns: Some(begin_ns + 1),
            outcome: OutcomeKind::Ok,
            write: true,
            inconclusive: (300..400).contains(&begin_ns),
        };
        let writes: Vec<OperationSpan> = (0..1000).step_by(5).map(write).collect();
        let time = Time { from_ns: 200, to_ns: 800, away: None, fresh: false };
        assert_eq!(judge_availability(&promised(&writes, &time, 40, 70).unwrap()).len(), 1);
    }

    #[test]
    fn writes_have_to_come_back_before_the_machine_does() {
        assert!(is_violated(Some("worker-1"), 5, 200..800));
        assert!(!is_violated(Some("worker-1"), 5, 200..260));
        assert!(!is_violated(Some("worker-1"), 100, 200..800), "so few may all have gone to that machine");
    }
}
