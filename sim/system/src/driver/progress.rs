//! How long to wait for writes that the final reads lack. Pure.

use check::history::Outcome;
use seedstorm_workloads::journal::Entry;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

/// Percent of `recovery` between two rounds of reads; the last is repeated.
const PAUSES: [u32; 3] = [3, 17, 80];
/// In units of `recovery`. A replica's own timeout is often as long as that, and only then does it reconnect.
const PATIENCE_WITH_A_REPLICA: u32 = 3;
const LONGEST: u32 = 30;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// And then read again.
    Wait(Duration),
    /// Nothing moves any more: what is missing counts.
    Decide,
    /// It still moves, and may for ever.
    GiveUp,
}

/// A system makes progress while some machine shows a value that it has not shown before. Answers that only change back
/// and forth are none.
pub(super) struct Progress {
    recovery: Duration,
    /// By machine, the hashes of all values so far.
    seen: BTreeMap<Option<String>, BTreeSet<u64>>,
    rounds: usize,
    moved_at: Duration,
}

impl Progress {
    pub(super) fn new(recovery: Duration) -> Self {
        Progress { recovery, seen: BTreeMap::new(), rounds: 0, moved_at: Duration::ZERO }
    }

    /// For a round of `reads` that lacks something, and has ended `elapsed` after the first began.
    pub(super) fn after(&mut self, reads: &[Entry], elapsed: Duration) -> Step {
        let mut has_moved = self.rounds == 0;
        let mut shown: BTreeMap<&Option<String>, BTreeSet<u64>> = BTreeMap::new();
        for read in reads {
            if let Outcome::Ok(answer) = &read.outcome {
                gather(answer, shown.entry(&read.call.node).or_default());
            }
        }
        // Each machine is asked for another part of a queue.
        let is_queue = reads.iter().any(|read| read.call.f == "dequeue");
        let is_one_behind = !is_queue && shown.values().min() != shown.values().max();
        for (machine, values) in shown {
            let seen = self.seen.entry(machine.clone()).or_default();
            has_moved |= !values.is_subset(seen);
            seen.extend(values);
        }
        if has_moved {
            self.moved_at = elapsed;
        }
        let pause = self.recovery * PAUSES[self.rounds.min(PAUSES.len() - 1)] / 100;
        self.rounds += 1;
        let patience = self.recovery * if is_one_behind { PATIENCE_WITH_A_REPLICA } else { 1 };
        match patience.saturating_sub(elapsed - self.moved_at) {
            Duration::ZERO => Step::Decide,
            _ if elapsed >= self.recovery * LONGEST => Step::GiveUp,
            rest => Step::Wait(pause.min(rest)),
        }
    }
}

fn gather(answer: &Value, values: &mut BTreeSet<u64>) {
    match answer {
        Value::Null => {}
        Value::Array(parts) => parts.iter().for_each(|part| gather(part, values)),
        value => {
            let mut hasher = DefaultHasher::new();
            value.hash(&mut hasher);
            values.insert(hasher.finish());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm_workloads::journal::Call;
    use serde_json::json;

    /// With a `recovery` of a minute: the second at which the waiting ends, and how.
    fn end_of(answers: impl Fn(u64) -> Vec<Value>) -> (u64, Step) {
        let (mut progress, mut elapsed) = (Progress::new(Duration::from_secs(60)), Duration::ZERO);
        let read = |(machine, answer): (usize, Value)| {
            let node = Some(machine.to_string());
            let call = Call { f: "read".into(), key: Value::Null, value: Value::Null, node };
            Entry { client: 1, id: 0, begin_ns: 0, end_ns: Some(0), call, outcome: Outcome::Ok(answer) }
        };
        loop {
            let reads = Vec::from_iter(answers(elapsed.as_secs()).into_iter().enumerate().map(read));
            match progress.after(&reads, elapsed) {
                Step::Wait(pause) => elapsed += pause,
                step => return (elapsed.as_secs(), step),
            }
        }
    }

    #[test]
    fn a_system_is_waited_for_while_it_moves() {
        assert_eq!(end_of(|_| vec![json!([1, 2]), json!([2, 1])]), (60, Step::Decide));
        assert_eq!(end_of(|second| vec![json!(second.min(300))]), (360, Step::Decide));
        assert_eq!(end_of(|second| vec![json!(second)]).1, Step::GiveUp);
    }

    #[test]
    fn a_replica_that_is_behind_gets_longer() {
        assert_eq!(end_of(|_| vec![json!([1, 2]), json!([1])]), (180, Step::Decide));
    }

    #[test]
    fn going_back_and_forth_is_no_progress() {
        let (second, step) = end_of(|second| vec![json!(second % 2)]);
        assert!(second < 70 && step == Step::Decide, "{second}");
    }
}
