//! Faults among invented answers.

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
        Answered { partition: Some(u64::from(number % 2)), due, end, ok: !waits || number >= 420 }
    };
    (0..1_000).map(answer).collect()
}

/// What a crash from second 4 to 6 costs. The ledger learns of it only as it happens.
fn crash(begin: Instant, mut answers: Vec<Answered>) -> Vec<LoadFault> {
    let (from, to) = (begin + 4_000 * MS, begin + 6_000 * MS);
    answers.sort_by_key(|answer| answer.end);
    let mut ledger = Ledger::default();
    answers.iter().filter(|answer| answer.end < from).for_each(|answer| ledger.observe(answer));
    let fault = ledger.begin("crash", vec!["worker-1".to_owned()], from);
    answers
        .iter()
        .filter(|answer| (from..to).contains(&answer.end))
        .for_each(|answer| ledger.observe(answer));
    ledger.end(fault, to);
    answers.iter().filter(|answer| answer.end >= to).for_each(|answer| ledger.observe(answer));
    ledger.costs(begin)
}

#[test]
fn a_fault_costs_what_the_partition_lost_that_it_hit() {
    let begin = Instant::now();
    let found = crash(begin, failover(begin));
    let [fault] = &found[..] else { panic!("one fault: {found:?}") };
    assert_eq!((fault.kind.as_str(), fault.from_seconds, fault.to_seconds), ("crash", 4.0, 6.0));
    assert!((fault.silence_seconds - 0.8).abs() < 0.001, "{fault:?}");
    assert!(fault.next_success_seconds.is_some_and(|time| (time - 0.8).abs() < 0.001), "{fault:?}");
    assert_eq!(fault.failed, 10);
    // Of 190 successes the second longest: 570 ms, due 230 ms after the crash.
    assert_eq!(fault.p99_us.map(|us| us / 1_000), Some(570));
    // What is due less than 100 ms before the election is answered soon enough.
    assert!(fault.carried_again_seconds.is_some_and(|time| (0.6..=0.801).contains(&time)), "{fault:?}");
}

#[test]
fn what_was_under_way_when_the_fault_began_fails_of_it() {
    let begin = Instant::now();
    let answer = |due: u32, end: u32| {
        let (due, end) = (begin + due * MS, begin + end * MS);
        Answered { partition: Some(0), due, end, ok: false }
    };
    // Over before it, under way when it began, due when it began and never sent, answered after it, due after it.
    let answers = [(3_000, 3_999), (3_900, 4_100), (4_000, 4_000), (5_999, 9_000), (6_000, 6_100)];
    let answers = answers.map(|(due, end)| answer(due, end)).to_vec();
    assert_eq!(crash(begin, answers)[0].failed, 3);
}

#[test]
fn together_the_partitions_would_hide_it() {
    let begin = Instant::now();
    let together = failover(begin).into_iter().map(|answer| Answered { partition: Some(0), ..answer });
    let found = crash(begin, together.collect());
    assert!(found[0].silence_seconds < 0.03, "{found:?}");
}

#[test]
fn what_does_not_come_back_is_said() {
    let begin = Instant::now();
    let mut answers = failover(begin);
    answers.iter_mut().filter(|answer| answer.due >= begin + 4_000 * MS).for_each(|answer| answer.ok = false);
    let found = crash(begin, answers);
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
    assert!(fault.carried_again_seconds >= fault.next_success_seconds, "{fault:?}");
    assert_eq!((fault.p99_us.map(|us| us / 1_000), fault.failed), (Some(750), 0));
}

#[test]
fn reads_that_go_on_do_not_hide_an_outage_of_writes() {
    let begin = Instant::now();
    let mut answers = failover(begin);
    answers.iter_mut().step_by(2).for_each(|read| read.partition = None);
    assert!((crash(begin, answers)[0].silence_seconds - 0.8).abs() < 0.001);
}

#[test]
fn memory_does_not_grow_with_the_requests() {
    let (begin, mut ledger) = (Instant::now(), Ledger::default());
    ledger.begin("pause", Vec::new(), begin);
    for number in 0..100_000_u32 {
        let due = begin + MS * number / 100;
        ledger.observe(&Answered { partition: Some(0), due, end: due + MS, ok: number % 3 > 0 });
    }
    let cost = &ledger.faults[0];
    assert_eq!((cost.slots.len(), cost.partitions.len(), ledger.costs(begin)[0].failed), (10, 1, 33_334));
}

#[test]
fn without_load_there_is_nothing_to_tell() {
    let begin = Instant::now();
    let found = crash(begin, Vec::new());
    assert_eq!((found[0].silence_seconds, found[0].failed, found[0].next_success_seconds), (0.0, 0, None));
}
