//! The fault that decides: the run that fails beside the same run without it.

use super::{Account, Moment, Recording, Runs, Search};
use crate::campaign::in_parallel_while;
use crate::plan::model::Step;
use crate::plan::{Fault, Plan};
use rt::sim::trace::Event;
use serde::Serialize;
use std::sync::atomic::Ordering;

/// Events that are shown before two runs part,
const BEFORE: usize = 4;
/// and rare ones after it, of each.
const AFTER: usize = 6;

/// Runs without the fault that those with it are compared to, each with another seed from the divergence on.
const COMPARED: u64 = 10;

/// Where the run that fails and the same run without one of its faults part.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Divergence {
    /// The last fault without which the run holds.
    pub fault: Fault,
    /// Number of the first event that differs, from 1.
    pub number: usize,
    /// What happened last before it on the same machine.
    pub before: Vec<Moment>,
    /// This event in the run that fails,
    pub with: Moment,
    /// and in the one without the fault; `None` if that has no more events.
    pub without: Option<Moment>,
    /// What is rare and came next in the run that fails,
    pub after_with: Vec<Moment>,
    /// and in the other one.
    pub after_without: Vec<Moment>,
}

impl Divergence {
    /// True if the first events that differ do so by nanoseconds or by data that has no words: what the fault changes
    /// is yet to come.
    pub(super) fn is_unseen(&self) -> bool {
        let without = self.without.as_ref().map(ToString::to_string);
        without == Some(self.with.to_string()) && !self.after_with.is_empty()
    }

    /// The first event of the run that fails in which a reader sees a difference.
    pub fn first_seen(&self) -> &Moment {
        self.after_with.first().filter(|_| self.is_unseen()).unwrap_or(&self.with)
    }
}

/// The last fault of a failing plan without which its run `holds`, and the plan in which that fault hits nobody.
pub fn deciding_fault(plan: &Plan, holds: impl Fn(&Plan) -> bool) -> Option<(&Fault, Plan)> {
    let mut faults: Vec<(usize, &Fault)> = plan.faults.iter().enumerate().collect();
    faults.sort_by_key(|(_, fault)| std::cmp::Reverse(fault.at_ms));
    faults.into_iter().find_map(|(place, fault)| {
        let mut without = plan.clone();
        without.faults[place] = harmless(fault);
        holds(&without).then_some((fault, without))
    })
}

/// The plan in which this fault hits nobody; without one, in which none does.
pub(crate) fn without(plan: &Plan, fault: Option<&Fault>) -> Plan {
    let mut plan = plan.clone();
    let meant = plan.faults.iter_mut().filter(|planned| fault.is_none_or(|fault| **planned == *fault));
    meant.take(fault.map_or(usize::MAX, |_| 1)).for_each(|planned| *planned = harmless(planned));
    plan
}

impl Search<'_> {
    /// The plan that holds, and where its run parts from `with`.
    pub(super) fn divergence(&self, with: &Recording) -> Option<(Plan, Divergence)> {
        let holds = |plan: &Plan| {
            let account = (!self.is_over()).then(|| self.runs.run(plan, None)).flatten();
            self.untried_faults.fetch_add(u64::from(account.is_none()), Ordering::Relaxed);
            account.is_some_and(|account| account.findings.is_empty())
        };
        let (fault, plan) = deciding_fault(self.plan, holds)?;
        let without = self.runs.record(&plan)?;
        Some((plan, part(fault, with, &without, self.runs)?))
    }

    /// Runs the plan that holds some more times, each with another seed from `from_ns` on: for what is not
    /// seen there. The search for the point of no return has left enough runs of the plan that fails.
    pub(super) fn compare(&self, holding: &Plan, from_ns: u64) {
        let work = |(): &mut (), number: u64| {
            (!self.is_over()).then(|| self.runs.run(holding, Some(self.other_seed(from_ns, number))))
        };
        let done = |account: Option<Account>| self.accounts.lock().extend(account);
        in_parallel_while(self.explain.jobs, 0..COMPARED, || (), work, done);
    }
}

fn harmless(fault: &Fault) -> Fault {
    Step::from(fault).harmless().into()
}

fn part(fault: &Fault, with: &Recording, without: &Recording, runs: &dyn Runs) -> Option<Divergence> {
    let is_same = |(one, other): (&Event, &Event)| Event { task: 0, ..*one } == Event { task: 0, ..*other };
    let shorter = with.events.len().min(without.events.len());
    let differs = with.events.iter().zip(&without.events).position(|both| !is_same(both));
    let place = differs.unwrap_or(shorter);
    let event = with.events.get(place)?;
    let earlier = with.events[..place].iter().rev().filter(|earlier| earlier.node == event.node);
    let mut before: Vec<Moment> = earlier.take(BEFORE).map(|event| with.moment(event, runs)).collect();
    before.reverse();
    Some(Divergence {
        fault: fault.clone(),
        number: place + 1,
        before,
        with: with.moment(event, runs),
        without: without.events.get(place).map(|event| without.moment(event, runs)),
        after_with: with.rare(place + 1, u64::MAX, AFTER, runs),
        after_without: without.rare(place + 1, u64::MAX, AFTER, runs),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FaultKind;
    use crate::draw::one_of_each;
    use crate::plan::NOBODY;

    #[test]
    fn what_looks_the_same_is_no_difference_to_a_reader() {
        let moment = |at_ns, what: &str| Moment { at_ns, machine: "a".into(), what: what.into() };
        let (sends, cut) = (moment(2_000_000_011, "sends"), moment(2_030_000_000, "is cut off"));
        let mut divergence = Divergence {
            fault: Fault { at_ms: 1, for_ms: 2, kind: FaultKind::Pause { node: "a".into() } },
            number: 7,
            before: Vec::new(),
            with: sends.clone(),
            without: Some(moment(2_000_000_000, "sends")),
            after_with: vec![cut.clone()],
            after_without: Vec::new(),
        };
        assert_eq!(divergence.first_seen(), &cut);
        assert!(!divergence.to_string().contains("sends"), "{divergence}");
        divergence.without = Some(moment(2_000_000_000, "receives"));
        assert_eq!(divergence.first_seen(), &sends);
        assert!(divergence.to_string().contains("a: receives"), "{divergence}");
    }

    #[test]
    fn every_kind_of_fault_can_hit_nobody() {
        for kind in one_of_each(&["a".into(), "b".into(), "c".into()]) {
            let fault = Fault { at_ms: 1, for_ms: 2, kind };
            let harmless = harmless(&fault);
            assert!(harmless.kind.machines().iter().all(|name| *name == NOBODY), "{harmless:?}");
            assert_eq!((harmless.kind.name(), harmless.for_ms), (fault.kind.name(), 2));
        }
    }
}
