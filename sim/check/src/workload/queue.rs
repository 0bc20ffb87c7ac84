//! A queue (Jepsen's `queue` and `total-queue`): what goes in comes out, in any order.

use super::{Check, Consistency, Datum, Malformed, Model, Op, by_value, some_of};
use crate::sort::SharedSort;
use std::collections::BTreeMap;

impl Check<'_> {
    pub(super) fn queue(&mut self, history: &[&Op]) -> Result<(), Malformed> {
        let enqueues = by_value(history, "enqueue");
        let mut takers: Vec<&Op> =
            history.iter().copied().filter(|op| !op.is("enqueue") && !op.has_failed()).collect();
        takers.shared_sort_by_key(|op| op.done());
        let mut delivered: BTreeMap<&Datum, usize> = BTreeMap::new();
        let mut last_news = None;
        for taker in &takers {
            let one = taker.answer().filter(|value| **value != Datum::Nil).map(std::slice::from_ref);
            for value in if taker.is("drain") { taker.list()? } else { one.unwrap_or_default() } {
                let times = delivered.entry(value).or_default();
                *times += 1;
                last_news = if *times == 1 { Some(*taker) } else { last_news };
                let counted = if self.checker.consistency == Consistency::ExactlyOnce { *times } else { 1 };
                self.check_origin(&enqueues, value, counted, taker);
            }
        }

        let shows_it_empty =
            |op: &&Op| op.answer().is_some_and(|value| op.is("drain") || *value == Datum::Nil);
        let empties: Vec<&Op> =
            history.iter().copied().filter(|op| !op.is("enqueue")).filter(shows_it_empty).collect();
        let undelivered = enqueues.iter().flat_map(|(value, tries)| {
            tries.iter().copied().filter(|op| op.is_ok()).skip(delivered.get(value).map_or(0, |it| *it))
        });
        let is_total = self.checker.model == Model::TotalQueue;
        let emptied = empties.last().map_or(if is_total { u64::MAX } else { 0 }, |op| op.begin_ns);
        let (missing, later): (Vec<&Op>, Vec<&Op>) = undelivered.partition(|op| op.done() < emptied);

        // An element that comes out after the queue has seemed empty was on its way, and so may others be.
        let last_enqueue = history.iter().rfind(|op| op.is("enqueue")).map(|op| op.begin_ns);
        if let Some((from, news)) = self.checker.final_reads_from.zip(last_news)
            && news.begin_ns >= from
            && empties.iter().any(|op| Some(op.begin_ns) > last_enqueue && op.begin_ns < from)
        {
            self.progress = Some(self.describe(news));
        }
        // A dequeue without an answer may have taken one of them.
        let unanswered: Vec<&&Op> = takers.iter().filter(|op| !op.is_ok()).collect();
        if missing.len() <= unanswered.len() {
            if is_total && !self.checker.is_unfinished && missing.len() + later.len() > unanswered.len() {
                let values = some_of(later.iter().map(|op| &op.call.value));
                self.found
                    .undecided
                    .push(format!("the queue was not emptied after the enqueues of {values}"));
            }
        } else if unanswered.iter().any(|op| op.is("drain")) {
            let doubt = "a drain got no answer, and may have taken the missing elements";
            self.found.undecided.push(doubt.to_owned());
        } else {
            self.report_undelivered(&missing, empties.last().copied(), unanswered.len());
        }
        Ok(())
    }

    fn report_undelivered(&mut self, missing: &[&Op], empty: Option<&Op>, unanswered: usize) {
        let (count, values) = (missing.len(), some_of(missing.iter().map(|op| &op.call.value)));
        let lost = format!("{count} acknowledged and never dequeued: {values}. The first was");
        let excused = match unanswered {
            0 => String::new(),
            count => format!(" Dequeues without an answer explain {count} at most."),
        };
        match empty {
            Some(empty) => self.report("lost-write", [missing[0], empty], |[first, empty]| {
                format!("{lost} {first}, and {empty} left the queue empty.{excused}")
            }),
            None => self.report("lost-write", [missing[0]], |[first]| format!("{lost} {first}.{excused}")),
        }
    }
}
