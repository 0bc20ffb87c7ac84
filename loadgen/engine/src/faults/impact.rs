//! What each fault cost, added up as the answers come in, so that none has to be kept. Pure.
//!
//! The writes of each partition are looked at apart, since a fault often hits only one; what is told is that of
//! the partition that waited longest.

use hdrhistogram::Histogram;
use reports::model::{LoadFault, Timeline};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// The load is sustained again when, from then on, so many of a hundred requests of every second are answered with
/// success within [`SOON`], or within twice the p99 before the first fault.
const SUSTAINED_PERCENT: u64 = 99;
const SOON: Duration = Duration::from_millis(100);
/// Between two seconds that are looked at.
const SLOT: Duration = Duration::from_millis(100);
const SLOTS_A_SECOND: usize = 10;

/// What became of one request.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answered {
    /// Where it wrote to; `None` for a read, which may well succeed during an outage.
    pub(crate) partition: Option<u64>,
    pub(crate) due: Instant,
    pub(crate) end: Instant,
    pub(crate) ok: bool,
}

impl Answered {
    /// An arrival that no user took has failed when it was due.
    pub(crate) fn never_sent(due: Instant) -> Self {
        Self { partition: None, due, end: due, ok: false }
    }

    /// From the due time to the end of the response.
    pub(crate) fn latency(&self) -> Duration {
        self.end.saturating_duration_since(self.due)
    }
}

/// The latencies of successes.
#[derive(Debug)]
struct Successes(Histogram<u64>);

impl Default for Successes {
    fn default() -> Self {
        Self(Histogram::new(3).expect("a precision that the crate documents as good"))
    }
}

impl Successes {
    fn add(&mut self, answer: &Answered) {
        if answer.ok {
            self.0.record(answer.latency().as_micros() as u64).expect("it grows as needed");
        }
    }

    fn p99_us(&self) -> Option<u64> {
        (!self.0.is_empty()).then(|| self.0.value_at_quantile(0.99))
    }
}

/// The faults of a run, and their costs so far. Answers come in the order in which they end.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    /// In the order in which they began.
    faults: Vec<Cost>,
    before_faults: Successes,
    /// Fixed once there is a fault.
    soon: Option<Duration>,
    last_due: Option<Instant>,
}

#[derive(Debug)]
struct Cost {
    kind: String,
    nodes: Vec<String>,
    from: Instant,
    to: Option<Instant>,
    /// When the first fault after its end began: what follows is not this one's.
    until: Option<Instant>,
    failed: u64,
    during: Successes,
    partitions: BTreeMap<u64, Partition>,
    /// By due time.
    slots: Vec<Slot>,
}

#[derive(Debug)]
struct Partition {
    /// Or the beginning of the fault.
    last_success: Instant,
    longest_silence: Duration,
    /// A write to it was due after the fault began.
    was_asked: bool,
    /// Of those writes.
    first_success: Option<Instant>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    requests: u32,
    good: u32,
}

impl Ledger {
    /// A fault begins, no earlier than the one before. Returns its number.
    pub(super) fn begin(&mut self, kind: &str, nodes: Vec<String>, from: Instant) -> usize {
        for over in self.faults.iter_mut().filter(|cost| cost.to.is_some_and(|to| to < from)) {
            over.until.get_or_insert(from);
        }
        self.faults.push(Cost {
            kind: kind.to_owned(),
            nodes,
            from,
            to: None,
            until: None,
            failed: 0,
            during: Successes::default(),
            partitions: BTreeMap::new(),
            slots: Vec::new(),
        });
        self.faults.len() - 1
    }

    /// A fault ends, unless it has already.
    pub(super) fn end(&mut self, fault: usize, at: Instant) {
        self.faults[fault].to.get_or_insert(at);
    }

    pub(super) fn observe(&mut self, answer: &Answered) {
        self.last_due = self.last_due.max(Some(answer.due));
        if self.faults.first().is_none_or(|first| answer.end < first.from) {
            return self.before_faults.add(answer);
        }
        let usual = || Duration::from_micros(self.before_faults.p99_us().unwrap_or_default());
        let soon = *self.soon.get_or_insert_with(|| SOON.max(2 * usual()));
        for cost in &mut self.faults {
            if answer.end >= cost.from && cost.until.is_none_or(|until| answer.due < until) {
                cost.observe(answer, soon);
            }
        }
    }

    /// The figures of each fault. `begin` is that of the load.
    pub(super) fn costs(&self, begin: Instant) -> Vec<LoadFault> {
        self.faults.iter().map(|cost| cost.figures(begin, self.last_due.unwrap_or(begin))).collect()
    }
}

impl Cost {
    fn observe(&mut self, answer: &Answered, soon: Duration) {
        let since = answer.due.checked_duration_since(self.from);
        if self.to.is_none_or(|to| answer.due < to) {
            self.failed += u64::from(!answer.ok);
            if since.is_some() {
                self.during.add(answer);
            }
        }
        if let Some(since) = since {
            let slot = (since.as_nanos() / SLOT.as_nanos()) as usize;
            self.slots.resize(self.slots.len().max(slot + 1), Slot::default());
            self.slots[slot].requests += 1;
            self.slots[slot].good += u32::from(answer.ok && answer.latency() <= soon);
        }
        let Some(partition) = answer.partition else { return };
        let partition = self.partitions.entry(partition).or_insert(Partition {
            last_success: self.from,
            longest_silence: Duration::ZERO,
            was_asked: false,
            first_success: None,
        });
        partition.was_asked |= since.is_some();
        if answer.ok && since.is_some() {
            partition.first_success.get_or_insert(answer.end);
        }
        if answer.ok && self.until.is_none_or(|until| answer.end < until) {
            partition.longest_silence = partition.silence(answer.end);
            partition.last_success = partition.last_success.max(answer.end);
        }
    }

    fn figures(&self, begin: Instant, last_due: Instant) -> LoadFault {
        let to = self.to.unwrap_or(last_due.max(self.from));
        let until = self.until.unwrap_or(last_due).max(to);
        let seconds = |at: Instant, since: Instant| at.saturating_duration_since(since).as_secs_f64();
        let silence = self.partitions.values().map(|partition| partition.silence(until)).max();
        let asked = self.partitions.values().filter(|partition| partition.was_asked);
        let firsts: Option<Vec<Instant>> = asked.map(|partition| partition.first_success).collect();
        let next_success = firsts.into_iter().flatten().max().map(|end| seconds(end, self.from));
        // Users that wait for their answers ask nothing during an outage, and a second without requests misses none.
        let again =
            self.sustained_again(until).map(|time| time.as_secs_f64().max(next_success.unwrap_or(0.0)));
        LoadFault {
            kind: self.kind.clone(),
            nodes: self.nodes.clone(),
            from_seconds: seconds(self.from, begin),
            to_seconds: seconds(to, begin),
            silence_seconds: silence.unwrap_or_default().as_secs_f64(),
            next_success_seconds: next_success,
            new_leader: None,
            failed: self.failed,
            p99_us: self.during.p99_us(),
            carried_again_seconds: again,
        }
    }

    /// From the fault to the first second from which on all seconds are sustained; `None` if there is none.
    fn sustained_again(&self, until: Instant) -> Option<Duration> {
        let slots = (until.saturating_duration_since(self.from).as_nanos() / SLOT.as_nanos()) as usize;
        let starts = 0..(slots + 1).saturating_sub(SLOTS_A_SECOND);
        let is_missed = |start: &usize| {
            let second = || self.slots.iter().skip(*start).take(SLOTS_A_SECOND);
            let good: u64 = second().map(|slot| u64::from(slot.good)).sum();
            good * 100 < second().map(|slot| u64::from(slot.requests)).sum::<u64>() * SUSTAINED_PERCENT
        };
        let again = starts.clone().rfind(is_missed).map_or(0, |missed| missed + 1);
        starts.contains(&again).then(|| SLOT * again as u32)
    }
}

impl Partition {
    /// The longest time without a success, if there is none until `now`.
    fn silence(&self, now: Instant) -> Duration {
        self.longest_silence.max(now.saturating_duration_since(self.last_success))
    }
}

/// What each fault of a simulated run cost. Its clients wait for their answers, and nobody knows which partition they
/// wrote to.
pub fn simulated_impacts(run: &Timeline) -> Vec<LoadFault> {
    // Any instant will do: only what lies between two is used.
    let begin = Instant::now();
    let at = |seconds: f64| begin + Duration::try_from_secs_f64(seconds).unwrap_or_default();
    let mut ledger = Ledger::default();
    let mut bands: Vec<_> = run.faults.iter().collect();
    bands.sort_by_key(|band| at(band.from_seconds));
    for band in bands {
        let fault = ledger.begin(&band.kind, band.nodes.clone(), at(band.from_seconds));
        ledger.end(fault, at(band.to_seconds));
    }
    let writes = run.operations.iter().filter(|operation| operation.write);
    let mut answers: Vec<Answered> = writes
        .map(|write| Answered {
            partition: Some(0),
            due: at(write.at_seconds),
            end: at(write.at_seconds + write.latency_ms / 1e3),
            ok: write.outcome == "ok",
        })
        .collect();
    answers.sort_by_key(|answer| answer.end);
    answers.iter().for_each(|answer| ledger.observe(answer));
    ledger.costs(begin)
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
        answers
            .iter_mut()
            .filter(|answer| answer.due >= begin + 4_000 * MS)
            .for_each(|answer| answer.ok = false);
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
        assert_eq!((cost.slots.len(), cost.partitions.len(), cost.failed), (10, 1, 33_334));
    }

    #[test]
    fn without_load_there_is_nothing_to_tell() {
        let begin = Instant::now();
        let found = crash(begin, Vec::new());
        assert_eq!(
            (found[0].silence_seconds, found[0].failed, found[0].next_success_seconds),
            (0.0, 0, None)
        );
    }
}
