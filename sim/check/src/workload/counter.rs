//! A counter (Jepsen's `counter`): a read lies between the least and the most that the adds can come to.
//!
//! A linearizable one also keeps what an earlier read has seen of adds that were not acknowledged yet.

use super::{Check, Consistency, Datum, Malformed, Op};
use crate::sort::SharedSort;

/// A sum that changes at moments.
struct Bound(Vec<(u64, i128)>);

impl Bound {
    fn new(changes: impl Iterator<Item = (u64, i128)>) -> Self {
        let mut sums: Vec<(u64, i128)> = changes.collect();
        sums.shared_sort();
        (1..sums.len()).for_each(|index| sums[index].1 += sums[index - 1].1);
        Bound(sums)
    }

    fn before(&self, moment: u64) -> i128 {
        self.0[..self.0.partition_point(|(at, _)| *at < moment)].last().map_or(0, |(_, sum)| *sum)
    }
}

impl Check<'_> {
    pub(super) fn counter(&mut self, history: &[&Op]) -> Result<(), Malformed> {
        let mut adds = Vec::new();
        for add in history.iter().filter(|op| op.is("add") && !op.has_failed()) {
            let amount =
                add.call.value.integer().ok_or_else(|| add.bad_value("an :add needs a whole number"))?;
            adds.push((*add, i128::from(amount)));
        }
        let bounds = |moment: fn(&Op) -> u64| {
            [Ord::max, Ord::min].map(|part: fn(i128, i128) -> i128| {
                Bound::new(adds.iter().map(|(add, amount)| (moment(add), part(*amount, 0))))
            })
        };
        let ([certain_up, certain_down], [possible_up, possible_down]) =
            (bounds(Op::done), bounds(|op| op.begin_ns));
        let reads: Vec<&Op> = history.iter().copied().filter(|op| op.is("read") && op.is_ok()).collect();
        let counts: Vec<i128> = reads.iter().map(|read| count(read)).collect::<Result<_, _>>()?;
        let range = |read: &Op, from: u64| {
            let until = read.done().saturating_add(1);
            certain_up.before(from) + possible_down.before(until)
                ..=possible_up.before(until) + certain_down.before(from)
        };
        let is_strict = self.checker.consistency == Consistency::Linearizable;
        let ending = self.ending(&reads, history.iter().rfind(|op| op.is("add")).map(|add| add.begin_ns));
        let due = |index: usize| range(reads[index], reads[index].begin_ns);
        self.note_progress(&reads, &ending, |index| {
            (due(index).start() - counts[index]).max(counts[index] - due(index).end()).max(0)
        });
        let up_to_date = ending.finals.iter().find(|index| due(**index).contains(&counts[**index]));
        for (index, (&read, &seen)) in reads.iter().zip(&counts).enumerate() {
            let ever = range(read, 0);
            let allowed = if is_strict || ending.finals.contains(&index) { due(index) } else { ever.clone() };
            if allowed.contains(&seen) {
                continue;
            }
            let (least, most) = allowed.into_inner();
            let flaw = format!("returned {seen}, but the adds until then come to between {least} and {most}");
            match up_to_date.filter(|_| !is_strict && ever.contains(&seen)) {
                Some(&other) => self.report("replicas-differ", [reads[other], read], |[right, read]| {
                    format!("{read} {flaw}, and {right} returned {}.", counts[other])
                }),
                None => {
                    let kind = if seen < least { "counter-too-low" } else { "counter-too-high" };
                    self.report(kind, [read], |[read]| format!("{read} {flaw}."));
                }
            }
        }
        if reads.is_empty() {
            let remark = "the counter was never read, so nothing could contradict the adds";
            self.found.remarks.push(remark.to_owned());
        } else if is_strict {
            self.check_that_it_never_falls(&reads, &counts, [&certain_down, &possible_down]);
            self.decide_exactly(history, 0, |sum: &mut i128, op| {
                *sum += op.call.value.integer().filter(|_| op.is("add")).map_or(0, i128::from);
                op.is("add") || count(op) == Ok(*sum)
            });
        } else if ending.finals.is_empty() && !self.checker.is_unfinished {
            self.found.undecided.push("no final read of the counter succeeded after its last add".to_owned());
        }
        Ok(())
    }

    /// But for the negative adds that may lie between two reads.
    fn check_that_it_never_falls(
        &mut self,
        reads: &[&Op],
        counts: &[i128],
        [certain, possible]: [&Bound; 2],
    ) {
        let mut ended: Vec<usize> = (0..reads.len()).collect();
        ended.shared_sort_by_key(|index| reads[*index].done());
        let (mut ended, mut highest) = (ended.into_iter().peekable(), None);
        for (&read, &seen) in reads.iter().zip(counts) {
            while let Some(index) = ended.next_if(|index| reads[*index].done() < read.begin_ns) {
                highest = highest.max(Some((counts[index] - certain.before(reads[index].begin_ns), index)));
            }
            if let Some((floor, index)) = highest
                && seen < floor + possible.before(read.done().saturating_add(1))
                && !self.found.anomalies.iter().any(|found| found.operations == [read.id])
            {
                self.report("counter-too-low", [reads[index], read], |[earlier, read]| {
                    format!(
                        "the counter fell: {earlier} returned {}, and then {read} returned {seen}.",
                        counts[index]
                    )
                });
            }
        }
    }
}

fn count(read: &Op) -> Result<i128, Malformed> {
    let seen = read.answer().and_then(|seen| if *seen == Datum::Nil { Some(0) } else { seen.integer() });
    seen.map(i128::from).ok_or_else(|| read.bad_answer("a counter is a whole number"))
}
