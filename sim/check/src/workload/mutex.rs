//! A lock. If operations have no value, any release frees it, as in Knossos. If they name an owner, only the owner's
//! release does, so that a release without an answer excuses nobody else.

use super::{Check, Datum, Malformed, Op, by_value};
use crate::sort::SharedSort;
use std::collections::BTreeSet;

impl Check<'_> {
    pub(super) fn mutex(&mut self, history: &[&Op]) -> Result<(), Malformed> {
        let history: Vec<&Op> = history.iter().copied().filter(|op| !op.has_failed()).collect();
        if history.iter().any(|op| op.call.value == Datum::Nil) {
            self.alternate(&history);
        } else {
            self.exclude_owners(&history);
        }
        Ok(())
    }

    /// Linearizability needs no search here, because all acquires are alike, and so are all releases. Each takes effect
    /// as late as it may; where it needs the opposite first, it takes the one that is due soonest.
    fn alternate(&mut self, history: &[&Op]) {
        let mut due: Vec<usize> = (0..history.len()).filter(|index| history[*index].is_ok()).collect();
        due.shared_sort_by_key(|index| history[*index].done());
        let (mut calls, mut holder) = (history.iter().enumerate().peekable(), None);
        let mut pending = [BTreeSet::new(), BTreeSet::new()];
        for index in due {
            let (op, acquires) = (history[index], history[index].is("acquire"));
            while let Some((index, called)) = calls.next_if(|(_, called)| called.begin_ns <= op.done()) {
                pending[usize::from(called.is("acquire"))].insert((called.done(), index));
            }
            if !pending[usize::from(acquires)].remove(&(op.done(), index)) {
                continue;
            }
            if !acquires && holder.is_none() && self.checker.idle_releases {
                // It may as well have ended a whole turn of somebody who is still waiting for an answer.
                pending[1].pop_first();
                continue;
            }
            if acquires == holder.is_some() && pending[usize::from(!acquires)].pop_first().is_none() {
                return match holder {
                    Some(holder) => self.report_two_holders(holder, op),
                    None => self.report("released-twice", [op], |[op]| {
                        format!("{op} succeeded while the lock was free.")
                    }),
                };
            }
            holder = acquires.then_some(op);
        }
    }

    /// An owner certainly holds the lock from the answer to its acquire until it asks for the release.
    fn exclude_owners(&mut self, history: &[&Op]) {
        let mut releases = by_value(history, "release");
        for own in releases.values_mut() {
            // One that lies within an earlier one is never the first that can end a hold.
            own.dedup_by(|later, earlier| later.done() <= earlier.done());
        }
        let mut acquires: Vec<&Op> =
            history.iter().copied().filter(|op| op.is("acquire") && op.is_ok()).collect();
        acquires.shared_sort_by_key(|op| op.done());
        let mut longest: Option<(&Op, u64)> = None;
        for acquire in acquires {
            let own = releases.get(&acquire.call.value).map_or(&[][..], Vec::as_slice);
            let released = own
                .get(own.partition_point(|release| release.done() < acquire.begin_ns))
                .map(|it| it.begin_ns);
            let expired = self.checker.ttl.map(|ttl| acquire.begin_ns.saturating_add(ttl));
            let until = released.into_iter().chain(expired).min().unwrap_or(u64::MAX);
            if let Some((holder, held_until)) = longest
                && acquire.done() < held_until
                && holder.done() < until.max(acquire.begin_ns)
                && holder.call.value != acquire.call.value
            {
                self.report_two_holders(holder, acquire);
            }
            longest = longest.filter(|(_, held_until)| *held_until >= until).or(Some((acquire, until)));
        }
    }

    fn report_two_holders(&mut self, holder: &Op, intruder: &Op) {
        self.report("two-holders", [holder, intruder], |[holder, intruder]| {
            format!("{intruder} got the lock while {holder} still held it.")
        });
    }
}
