//! What each fault cost. Pure.
//!
//! The writes of each partition are looked at apart, since a fault often hits only one; what is told is that of
//! the partition that waited longest.

use crate::measurement::Answered;
use reports::model::{LoadFault, Timeline};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// A fault that was injected.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InjectedFault {
    /// Its name in a plan.
    pub kind: String,
    /// The nodes that it hit.
    pub nodes: Vec<String>,
    /// When it began.
    pub from: Instant,
    /// When it was over.
    pub to: Instant,
}

/// The load is sustained again when, from then on, so many of a hundred arrivals of every second are answered with
/// success within [`SOON`], or within twice the p99 before the first fault.
const SUSTAINED_PERCENT: usize = 99;
const SECOND: Duration = Duration::from_secs(1);
const SOON: Duration = Duration::from_millis(100);
/// Between two seconds that are looked at.
const STEP: Duration = Duration::from_millis(100);

/// The figures of each fault, from what became of the arrivals. `begin` is that of the load, and `partition` tells
/// where a kind of request goes.
pub(crate) fn impacts(
    injected: &[InjectedFault],
    mut answers: Vec<Answered>,
    begin: Instant,
    partition: impl Fn(usize) -> u64,
) -> Vec<LoadFault> {
    answers.sort_unstable_by_key(|answer| answer.due);
    let first = injected.iter().map(|fault| fault.from).min().unwrap_or(begin);
    let usual = p99(&answers[..answers.partition_point(|answer| answer.due < first)]).unwrap_or_default();
    let last = answers.last().map_or(begin, |answer| answer.due);
    let figures = |fault: &InjectedFault| {
        // What follows the next fault is not this one's.
        let later = injected.iter().map(|other| other.from).filter(|from| *from > fault.to).min();
        let until = later.unwrap_or(last).max(fault.to);
        let after = due_within(&answers, fault.from, until);
        let during = due_within(&answers, fault.from, fault.to);
        let again = sustained_again(after, fault.from, until, SOON.max(2 * usual));
        let seconds = |at: Instant| at.saturating_duration_since(begin).as_secs_f64();
        LoadFault {
            kind: fault.kind.clone(),
            nodes: fault.nodes.clone(),
            from_seconds: seconds(fault.from),
            to_seconds: seconds(fault.to),
            silence_seconds: silence(&answers, fault.from, until, &partition).as_secs_f64(),
            next_success_seconds: next_success(after, fault.from, &partition).map(|time| time.as_secs_f64()),
            new_leader: None,
            failed: failed(&answers, fault),
            p99_us: p99(during).map(|time| time.as_micros() as u64),
            carried_again_seconds: again.map(|time| time.as_secs_f64()),
        }
    };
    injected.iter().map(figures).collect()
}

/// The same figures of a simulated run. Its clients wait for their answers, and nobody knows which partition they
/// wrote to.
pub fn simulated_impacts(run: &Timeline) -> Vec<LoadFault> {
    // Any instant will do: only what lies between two is used.
    let begin = Instant::now();
    let at = |seconds: f64| begin + Duration::try_from_secs_f64(seconds).unwrap_or_default();
    let mut injected: Vec<InjectedFault> = run
        .faults
        .iter()
        .map(|band| InjectedFault {
            kind: band.kind.clone(),
            nodes: band.nodes.clone(),
            from: at(band.from_seconds),
            to: at(band.to_seconds),
        })
        .collect();
    injected.sort_by_key(|fault| fault.from);
    let writes = run.operations.iter().filter(|operation| operation.write);
    let answers = writes.map(|write| Answered {
        kind: 0,
        due: at(write.at_seconds),
        end: at(write.at_seconds + write.latency_ms / 1e3),
        ok: write.outcome == "ok",
    });
    impacts(&injected, answers.collect(), begin, |_| 0)
}

/// Failures of what was due or under way while the fault lasted.
fn failed(answers: &[Answered], fault: &InjectedFault) -> u64 {
    let overlaps = |answer: &&Answered| answer.due < fault.to && answer.end >= fault.from;
    answers.iter().filter(overlaps).filter(|answer| !answer.ok).count() as u64
}

/// Of answers in the order in which they were due.
fn due_within(answers: &[Answered], from: Instant, to: Instant) -> &[Answered] {
    let place = |at: Instant| answers.partition_point(|answer| answer.due < at);
    &answers[place(from)..place(to.max(from))]
}

/// Of the successes' latencies; `None` without any.
fn p99(answers: &[Answered]) -> Option<Duration> {
    let mut latencies: Vec<Duration> =
        answers.iter().filter(|answer| answer.ok).map(Answered::latency).collect();
    latencies.sort_unstable();
    let place = (latencies.len() * 99).div_ceil(100).checked_sub(1)?;
    latencies.get(place).copied()
}

/// The longest time in which no write to a partition succeeded.
fn silence(
    answers: &[Answered],
    from: Instant,
    until: Instant,
    partition: impl Fn(usize) -> u64,
) -> Duration {
    let mut successes: BTreeMap<u64, Vec<Instant>> = BTreeMap::new();
    for answer in answers.iter().filter(|answer| answer.due < until && answer.end > from) {
        let ends = successes.entry(partition(answer.kind)).or_default();
        ends.extend(Some(answer.end).filter(|end| answer.ok && *end < until));
    }
    let longest = |mut ends: Vec<Instant>| {
        ends.sort_unstable();
        let starts = [from].into_iter().chain(ends.iter().copied());
        let gaps = starts.zip(ends.iter().copied().chain([until]));
        gaps.map(|(start, end)| end.saturating_duration_since(start)).max().unwrap_or_default()
    };
    successes.into_values().map(longest).max().unwrap_or_default()
}

/// From the fault to the first success of a write that was due after it; `None` if a partition saw none.
fn next_success(after: &[Answered], from: Instant, partition: impl Fn(usize) -> u64) -> Option<Duration> {
    let mut first: BTreeMap<u64, Option<Instant>> = BTreeMap::new();
    for answer in after {
        let found = first.entry(partition(answer.kind)).or_default();
        let end = Some(answer.end).filter(|_| answer.ok);
        *found = found.iter().copied().chain(end).min();
    }
    let all: Option<Vec<Instant>> = first.into_values().collect();
    all?.into_iter().max().map(|end| end.saturating_duration_since(from))
}

/// From the fault to the first second from which on all seconds are sustained; `None` if there is none.
fn sustained_again(after: &[Answered], from: Instant, until: Instant, soon: Duration) -> Option<Duration> {
    let is_sustained = |start: &Instant| {
        let due = due_within(after, *start, *start + SECOND);
        let good = due.iter().filter(|answer| answer.ok && answer.latency() <= soon).count();
        good * 100 >= due.len() * SUSTAINED_PERCENT
    };
    let starts = (0_u32..).map(|number| from + STEP * number);
    let starts: Vec<Instant> = starts.take_while(|start| *start + SECOND <= until).collect();
    let missed = starts.iter().rposition(|start| !is_sustained(start));
    let again = starts.get(missed.map_or(0, |place| place + 1))?;
    Some(again.saturating_duration_since(from))
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{FaultBand, OperationDot};

    const MS: Duration = Duration::from_millis(1);

    /// Ten seconds, an arrival each 10 ms, in turn to two partitions. Those of the second that fall due from
    /// second 4 on wait until a leader is elected 800 ms later, and the first ten of them fail.
    fn failover(begin: Instant) -> Vec<Answered> {
        let answer = |number: u32| {
            let due = begin + 10 * MS * number;
            let waits = number % 2 == 1 && (400..480).contains(&number);
            let end = if waits { begin + 4_800 * MS } else { due + 2 * MS };
            Answered { kind: number as usize % 2, due, end, ok: !waits || number >= 420 }
        };
        (0..1_000).map(answer).collect()
    }

    fn crash(begin: Instant) -> InjectedFault {
        let (from, to) = (begin + 4_000 * MS, begin + 6_000 * MS);
        InjectedFault { kind: "crash".to_owned(), nodes: vec!["worker-1".to_owned()], from, to }
    }

    #[test]
    fn a_fault_costs_what_the_partition_lost_that_it_hit() {
        let begin = Instant::now();
        let found = impacts(&[crash(begin)], failover(begin), begin, |kind| kind as u64);
        let [fault] = &found[..] else { panic!("one fault: {found:?}") };
        assert_eq!((fault.kind.as_str(), fault.from_seconds, fault.to_seconds), ("crash", 4.0, 6.0));
        assert!((fault.silence_seconds - 0.8).abs() < 0.001, "{fault:?}");
        assert!(fault.next_success_seconds.is_some_and(|time| (time - 0.8).abs() < 0.001), "{fault:?}");
        assert_eq!(fault.failed, 10);
        // Of 190 successes the second longest: 570 ms, due 230 ms after the crash.
        assert_eq!(fault.p99_us, Some(570_000));
        // What is due less than 100 ms before the election is answered soon enough.
        assert!(fault.carried_again_seconds.is_some_and(|time| (0.6..=0.8).contains(&time)), "{fault:?}");
    }

    #[test]
    fn what_was_under_way_when_the_fault_began_fails_of_it() {
        let begin = Instant::now();
        let answer = |due: u32, end: u32| {
            let (due, end) = (begin + due * MS, begin + end * MS);
            Answered { kind: 0, due, end, ok: false }
        };
        // Over before it, under way when it began, due when it began and never sent, answered after it, due after it.
        let answers = [(3_000, 3_999), (3_900, 4_100), (4_000, 4_000), (5_999, 9_000), (6_000, 6_100)];
        let answers = answers.map(|(due, end)| answer(due, end)).to_vec();
        assert_eq!(impacts(&[crash(begin)], answers, begin, |_| 0)[0].failed, 3);
    }

    #[test]
    fn together_the_partitions_would_hide_it() {
        let begin = Instant::now();
        let found = impacts(&[crash(begin)], failover(begin), begin, |_| 0);
        assert!(found[0].silence_seconds < 0.03, "{found:?}");
    }

    #[test]
    fn what_does_not_come_back_is_said() {
        let begin = Instant::now();
        let mut answers = failover(begin);
        answers
            .iter_mut()
            .filter(|answer| answer.due >= begin + 4_000 * MS)
            .for_each(|answer| answer.ok = false);
        let found = impacts(&[crash(begin)], answers, begin, |_| 0);
        assert_eq!((found[0].next_success_seconds, found[0].carried_again_seconds), (None, None));
        assert_eq!(found[0].p99_us, None);
        assert!(found[0].silence_seconds > 5.9, "{found:?}");
    }

    #[test]
    fn a_simulated_run_has_the_same_figures() {
        let write = |number: u32| OperationDot {
            at_seconds: f64::from(number) / 10.0,
            latency_ms: if number == 50 { 750.0 } else { 5.0 },
            outcome: "ok".to_owned(),
            write: true,
        };
        // Whoever waits for a response writes nothing meanwhile.
        let operations = (0..100).filter(|number| !(51..58).contains(number)).map(write).collect();
        let (kind, nodes) = ("pause".to_owned(), vec!["worker-1".to_owned()]);
        let band = FaultBand { kind, nodes, from_seconds: 4.99, to_seconds: 5.99 };
        let run = Timeline { operations, faults: vec![band], ..Timeline::default() };
        let found = simulated_impacts(&run);
        let [fault] = &found[..] else { panic!("one fault: {found:?}") };
        assert!((fault.silence_seconds - 0.76).abs() < 0.001, "{fault:?}");
        assert_eq!((fault.p99_us, fault.failed), (Some(750_000), 0));
    }

    #[test]
    fn without_load_there_is_nothing_to_tell() {
        let begin = Instant::now();
        let found = impacts(&[crash(begin)], Vec::new(), begin, |_| 0);
        assert_eq!(
            (found[0].silence_seconds, found[0].failed, found[0].next_success_seconds),
            (0.0, 0, None)
        );
    }
}
