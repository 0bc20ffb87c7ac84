//! The search: steps are repeated until none of them leads on.

use super::steps::{self, Candidate};
use super::{Shrink, Shrunk};
use crate::campaign::in_parallel_while;
use crate::plan::Plan;
use rt::time::Instant;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU64, Ordering};

pub(super) struct Search<'a, F> {
    shrink: &'a Shrink<'a>,
    attempt: F,
    began: Instant,
    /// The smallest one so far.
    plan: Plan,
    law: String,
    tries: u64,
    /// Plans that do not fail in this way.
    in_vain: BTreeSet<String>,
}

impl<'a, F: Fn(&Plan) -> Vec<String> + Sync> Search<'a, F> {
    pub(super) fn new(shrink: &'a Shrink<'a>, plan: Plan, attempt: F) -> Self {
        let (began, law, in_vain) = (Instant::now(), String::new(), BTreeSet::new());
        Search { shrink, attempt, began, plan, law, tries: 0, in_vain }
    }

    /// Runs the plan as it is; `None` if it breaks no law.
    pub(super) fn begin(mut self) -> Option<Self> {
        self.law = (self.attempt)(&self.plan).into_iter().next()?;
        self.tries = 1;
        Some(self)
    }

    pub(super) fn finish(mut self) -> Shrunk {
        loop {
            let before = self.plan.clone();
            self.go_round();
            let is_over = self.is_over();
            if is_over || self.plan == before {
                let Search { plan, law, tries, .. } = self;
                return Shrunk { plan, law, tries, is_complete: !is_over };
            }
        }
    }

    pub(super) fn essence(mut self) -> Plan {
        self.leave_out_faults();
        self.take(steps::ending_sooner);
        self.plan
    }

    fn leave_out_faults(&mut self) {
        let mut neighbours = self.plan.faults.len();
        while neighbours > 0 {
            self.take(|plan| steps::without(plan, neighbours));
            neighbours /= 2;
        }
        self.take(steps::in_the_same_version);
    }

    /// What saves most comes first: the time may not suffice for all of it.
    fn go_round(&mut self) {
        self.leave_out_faults();
        // While the faults are long, a half that has the race is likely to fail again.
        self.take(steps::narrower);
        self.take(steps::with_a_shorter_past);
        let counts = self.shrink.counts;
        self.take(|plan| steps::all_as_usual(plan, counts));
        self.take(steps::earlier);
        self.take(|plan| steps::as_usual(plan, counts));
        self.take(steps::without_in_other_histories);
        self.take(|plan| steps::fewer(plan, counts));
        self.take(steps::weaker);
    }

    fn is_over(&self) -> bool {
        self.tries >= self.shrink.tries || self.is_cancelled()
    }

    fn is_cancelled(&self) -> bool {
        self.began.elapsed() >= self.shrink.lasts || self.shrink.cancel.load(Ordering::Relaxed)
    }

    /// Goes through the candidates of a step. One that fails takes the plan's place, and the step goes on there.
    fn take(&mut self, step: impl Fn(&Plan) -> Vec<Candidate>) {
        let mut from = 0;
        while !self.is_over() {
            let mut candidates = step(&self.plan);
            candidates.retain(|candidate| candidate.place >= from);
            let mut candidates: Vec<Candidate> =
                candidates.into_iter().filter_map(|candidate| self.worth_a_try(candidate)).collect();
            candidates.dedup_by(|next, one| next.plan == one.plan);
            let Some(number) = self.first_that_fails(&candidates) else { return };
            let taken = candidates.swap_remove(number);
            (self.plan, from) = (taken.plan, taken.place);
        }
    }

    fn worth_a_try(&self, candidate: Candidate) -> Option<Candidate> {
        let Candidate { place, plan } = candidate;
        let plan = steps::carried_out(plan, self.shrink.check)?;
        let is_new = plan != self.plan && !self.in_vain.contains(&plan.to_toml());
        is_new.then_some(Candidate { place, plan })
    }

    /// The first candidate that breaks the law. Those before it have been run, whatever the others came to.
    fn first_that_fails(&mut self, candidates: &[Candidate]) -> Option<usize> {
        let most = (candidates.len() as u64).min(self.shrink.tries.saturating_sub(self.tries));
        let (first, mut ran) = (AtomicU64::new(u64::MAX), 0);
        let plan = |number: u64| &candidates[usize::try_from(number).unwrap_or(usize::MAX)].plan;
        let work = |(): &mut (), number: u64| {
            if self.is_cancelled() || first.load(Ordering::Relaxed) < number {
                return None;
            }
            if (self.attempt)(plan(number)).contains(&self.law) {
                first.fetch_min(number, Ordering::Relaxed);
            }
            Some(())
        };
        in_parallel_while(self.shrink.jobs, 0..most, || (), work, |()| ran += 1);
        let found = Some(first.into_inner()).filter(|number| *number < most);
        // Others may have been run beside them. Of a search that was ended early, not all of these have.
        self.tries += found.map_or(most, |number| number + 1).min(ran);
        self.in_vain.extend((0..found.unwrap_or(most)).map(|number| plan(number).to_toml()));
        found.and_then(|number| usize::try_from(number).ok())
    }
}
