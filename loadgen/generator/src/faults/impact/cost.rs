//! What one fault cost. Pure.
//!
//! Whatever goes wrong after a later fault has begun is that one's, unless it was wrong already and this one still
//! lasted.

use super::{Answered, Successes};
use reports::model::LoadFault;
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Between two seconds that are looked at. Faults that begin within this time count as simultaneous.
const SLOT: Duration = Duration::from_millis(100);
const SLOTS_A_SECOND: usize = 10;
/// Once a fault is over and the load has been sustained for so long, a bad second has another cause.
const STEADY_SLOTS: usize = 30;

/// How the target served before the first fault.
#[derive(Clone, Copy, Debug)]
pub(super) struct Usual {
    /// A success within this time is good.
    pub(super) soon: Duration,
    /// A second is sustained if at most this share of its requests is not good.
    pub(super) tolerated: f64,
}

#[derive(Debug)]
pub(super) struct Cost {
    kind: String,
    nodes: Vec<String>,
    pub(super) from: Instant,
    pub(super) to: Option<Instant>,
    /// When the next fault began.
    next: Option<Instant>,
    /// When the first fault after its end began.
    until: Option<Instant>,
    /// Of the requests while it lasted; and of those among them that the next fault cannot have spoiled.
    all: Toll,
    own: Toll,
    /// `None` has the reads.
    pub(super) partitions: BTreeMap<Option<u64>, Partition>,
    /// By due time.
    pub(super) slots: Vec<Slot>,
}

#[derive(Debug, Default)]
struct Toll {
    failed: u64,
    successes: Successes,
}

#[derive(Debug)]
pub(super) struct Partition {
    /// Before the next fault; or the beginning of this one.
    last_success: Instant,
    longest_silence: Duration,
    /// Since then a write has failed, or was overdue when the next fault began.
    is_failing: bool,
    first_success_after_next: Option<Instant>,
    /// A write to it was due after the fault began.
    was_asked: bool,
    /// Of those writes.
    first_success: Option<Instant>,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Slot {
    requests: u32,
    good: u32,
}

impl Cost {
    pub(super) fn new(kind: &str, nodes: Vec<String>, from: Instant) -> Self {
        Self {
            kind: kind.to_owned(),
            nodes,
            from,
            to: None,
            next: None,
            until: None,
            all: Toll::default(),
            own: Toll::default(),
            partitions: BTreeMap::new(),
            slots: Vec::new(),
        }
    }

    /// Another fault begins.
    pub(super) fn followed_at(&mut self, at: Instant) {
        let is_over = self.to.is_some_and(|to| to < at);
        if is_over {
            self.until.get_or_insert(at);
        }
        if is_over || at > self.from + SLOT {
            self.next.get_or_insert(at);
        }
    }

    pub(super) fn observe(&mut self, answer: &Answered, soon: Duration) {
        if answer.end < self.from || self.until.is_some_and(|until| answer.due >= until) {
            return;
        }
        let since = answer.due.checked_duration_since(self.from);
        let next = self.next.filter(|next| answer.end >= *next);
        let is_own = next.is_none_or(|next| answer.due + soon < next);
        if self.to.is_none_or(|to| answer.due < to) {
            for toll in [Some(&mut self.all), is_own.then_some(&mut self.own)].into_iter().flatten() {
                toll.failed += u64::from(!answer.ok);
                if since.is_some() {
                    toll.successes.add(answer);
                }
            }
        }
        if let Some(since) = since {
            let slot = slots(since);
            self.slots.resize(self.slots.len().max(slot + 1), Slot::default());
            self.slots[slot].requests += 1;
            self.slots[slot].good += u32::from(answer.ok && answer.latency() <= soon);
        }
        let partition = self.partitions.entry(answer.partition).or_insert(Partition {
            last_success: self.from,
            longest_silence: Duration::ZERO,
            is_failing: false,
            first_success_after_next: None,
            was_asked: false,
            first_success: None,
        });
        partition.was_asked |= since.is_some();
        if answer.ok && since.is_some() {
            partition.first_success.get_or_insert(answer.end);
        }
        if next.is_some() {
            partition.is_failing |= is_own;
            partition.first_success_after_next =
                partition.first_success_after_next.or(answer.ok.then_some(answer.end));
        } else if answer.ok {
            partition.longest_silence = partition.silence(answer.end);
            (partition.last_success, partition.is_failing) = (partition.last_success.max(answer.end), false);
        } else {
            partition.is_failing = true;
        }
    }

    pub(super) fn figures(&self, begin: Instant, last_due: Instant, usual: Usual) -> LoadFault {
        let to = self.to.unwrap_or(last_due.max(self.from));
        let until = self.until.unwrap_or(last_due).max(to);
        let seconds = |at: Instant, since: Instant| at.saturating_duration_since(since).as_secs_f64();
        let silence = |partition: &Partition| match self.next {
            Some(next) if !partition.is_down(next, usual.soon) => partition.silence(next),
            _ => partition.silence(partition.first_success_after_next.map_or(until, |at| at.min(until))),
        };
        let has_writes = self.partitions.keys().any(Option::is_some);
        let partitions =
            || self.partitions.iter().filter(|(key, _)| key.is_some() == has_writes).map(|it| it.1);
        let asked = partitions().filter(|partition| partition.was_asked);
        let firsts: Option<Vec<Instant>> = asked.map(|partition| partition.first_success).collect();
        let first =
            firsts.into_iter().flatten().max().filter(|end| self.until.is_none_or(|until| *end <= until));
        let next_success = first.map(|end| seconds(end, self.from));
        // What is due just before a fault may be under way when it strikes.
        let before = |fault: Instant| fault.saturating_duration_since(self.from).saturating_sub(usual.soon);
        let sustained = |within: Duration| self.sustained_again(within, to, usual.tolerated);
        let alone = self.next.and_then(|next| sustained(before(next)));
        let again = alone.or_else(|| sustained(self.until.map_or(until - self.from, before)));
        let toll = if alone.is_some() { &self.own } else { &self.all };
        LoadFault {
            kind: self.kind.clone(),
            nodes: self.nodes.clone(),
            from_seconds: seconds(self.from, begin),
            to_seconds: seconds(to, begin),
            silence_seconds: partitions().map(silence).max().unwrap_or_default().as_secs_f64(),
            next_success_seconds: next_success,
            new_leader: None,
            failed: toll.failed,
            p99_us: toll.successes.p99_us(),
            // Users that wait for their answers ask nothing during an outage, and a second without requests misses none.
            carried_again_seconds: again.map(|time| time.as_secs_f64().max(next_success.unwrap_or(0.0))),
        }
    }

    /// From the fault, which ended at `to`, until the load was sustained and stayed so; `None` if that was not `within`
    /// this time. Of less than a second, all is looked at as one.
    fn sustained_again(&self, within: Duration, to: Instant, tolerated: f64) -> Option<Duration> {
        let (all, over) = (slots(within), slots(to.saturating_duration_since(self.from)));
        let width = SLOTS_A_SECOND.min(all);
        let sum = |start: usize, end: usize| {
            let part = self.slots.iter().take(end).skip(start);
            part.fold((0, 0), |(requests, good): (u64, u64), slot| {
                (requests + u64::from(slot.requests), good + u64::from(slot.good))
            })
        };
        let mut again = 0;
        for start in 0..=all - width {
            let (requests, good) = sum(start, start + width);
            if start + width > again.max(over) + STEADY_SLOTS && sum(again, start).1 > 0 {
                break;
            }
            if (requests - good) as f64 > tolerated * requests as f64 {
                again = start + 1;
            }
        }
        (again <= all - width && sum(again, all).1 > 0).then(|| SLOT * again as u32)
    }
}

fn slots(time: Duration) -> usize {
    (time.as_nanos() / SLOT.as_nanos()) as usize
}

impl Partition {
    /// The longest time without a success, if there is none until `now`.
    fn silence(&self, now: Instant) -> Duration {
        self.longest_silence.max(now.saturating_duration_since(self.last_success))
    }

    /// Whether it was in an outage when the `next` fault began.
    fn is_down(&self, next: Instant, soon: Duration) -> bool {
        self.is_failing && self.last_success + soon < next
    }
}
