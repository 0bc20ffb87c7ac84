//! The search: steps are repeated until none of them leads on.

use super::steps::{self, Candidate};
use super::{Shrink, Shrunk};
use crate::campaign::in_parallel_while;
use crate::plan::model::Property;
use crate::plan::{Fault, Plan};
use reports::causes::stands_for;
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
    /// Plans that do not break the law.
    in_vain: BTreeSet<String>,
    /// The kind of the fault that decides.
    decider: Option<&'static str>,
    /// That fault itself, until it was tried alone.
    deciding: Option<Fault>,
    /// Plans that break it and do not need such a fault, and the first one of them that has none.
    of_other_causes: BTreeSet<String>,
    another: Option<Plan>,
}

impl<'a, F: Fn(&Plan) -> Vec<String> + Sync> Search<'a, F> {
    pub(super) fn new(shrink: &'a Shrink<'a>, plan: Plan, attempt: F) -> Self {
        let (law, in_vain, decider, deciding, of_other_causes, another) = Default::default();
        let began = Instant::now();
        Search {
            shrink,
            attempt,
            began,
            plan,
            law,
            tries: 0,
            in_vain,
            decider,
            deciding,
            of_other_causes,
            another,
        }
    }

    /// Runs the plan as it is; `None` if it breaks no law. `met_ns` says when its faults strike, if that is known.
    pub(super) fn begin(mut self, met_ns: &[Option<u64>]) -> Option<Self> {
        self.law = (self.attempt)(&self.plan).into_iter().next()?;
        self.tries = 1;
        self.decider = self.find_decider(met_ns);
        Some(self)
    }

    /// Leaves out the last faults, all of them at first. That keeps the history until then, so the cause stays.
    fn find_decider(&mut self, met_ns: &[Option<u64>]) -> Option<&'static str> {
        let (whole, places) = (self.plan.clone(), steps::in_time(&self.plan, met_ns));
        let (mut fewest, mut enough, mut count) = (0, places.len(), 0);
        while fewest < enough {
            let plan = steps::only(&whole, &places[..count]);
            match self.fails(&plan)? {
                true => (self.plan, enough) = (plan, count),
                false => fewest = count + 1,
            }
            count = fewest.midpoint(enough);
        }
        self.deciding = places[..enough].last().map(|place| whole.faults[*place].clone());
        self.deciding.as_ref().map(|fault| fault.kind.name())
    }

    /// Whether a plan breaks the law; `None` if the search is over.
    fn fails(&mut self, plan: &Plan) -> Option<bool> {
        let text = plan.to_toml();
        if self.in_vain.contains(&text) || (self.shrink.check)(plan).is_err() {
            return Some(false);
        } else if self.of_other_causes.contains(&text) {
            return Some(true);
        } else if self.is_over() {
            return None;
        }
        self.tries += 1;
        let fails = (self.attempt)(plan).contains(&self.law);
        self.in_vain.extend((!fails).then_some(text));
        // A run that was cut short has not passed.
        (fails || !self.is_cancelled()).then_some(fails)
    }

    /// What a plan has beside the kind of fault that decides; `None` if that is nothing.
    fn rest_of(&self, plan: &Plan) -> Option<Plan> {
        Some(steps::without_kind(plan, self.decider?)).filter(|rest| !rest.faults.is_empty())
    }

    /// Whether a plan that breaks the law needs the kind of fault that decides; `None` if the search is over.
    fn has_the_cause(&mut self, plan: &Plan) -> Option<bool> {
        let Some(rest) = self.rest_of(plan) else { return Some(true) };
        if rest != *plan && !self.fails(&rest)? {
            return Some(true);
        }
        self.of_other_causes.extend([plan, &rest].map(Plan::to_toml));
        self.another.get_or_insert(rest);
        Some(false)
    }

    pub(super) fn finish(mut self) -> (Shrunk, Option<Plan>) {
        loop {
            let before = self.plan.clone();
            self.go_round();
            if self.plan == before {
                self.doubt_the_decider();
            }
            let is_over = self.is_over();
            if is_over || self.plan == before {
                let Search { plan, law, tries, another, .. } = self;
                return (Shrunk { plan, law, tries, is_complete: !is_over }, another);
            }
        }
    }

    /// A fault may decide only by the timing that it gives. That is likely if the smallest plan cannot do without its
    /// other faults, while they can do without it. The plan that has it is kept as another one.
    fn doubt_the_decider(&mut self) {
        let Some((kind, rest)) = self.decider.zip(self.rest_of(&self.plan)) else { return };
        // Whatever a mild fault breaks, a harder one has more ways to break.
        if rest.faults.iter().any(|fault| stands_for(fault.kind.name(), kind)) {
            return;
        }
        (self.decider, self.of_other_causes) = Default::default();
        let candidates = steps::in_any_history(&rest).into_iter().filter_map(|it| self.worth_a_try(it));
        let mut candidates = Vec::from_iter(candidates);
        self.decider = match self.first_that_fails(&candidates) {
            Some(number) => {
                self.another = Some(std::mem::replace(&mut self.plan, candidates.swap_remove(number).plan));
                self.find_decider(&[])
            }
            None => Some(kind),
        };
    }

    pub(super) fn essence(mut self) -> (Plan, Option<Plan>) {
        self.leave_out_faults();
        self.take(steps::ending_sooner);
        (self.plan, self.another)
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
        if self.plan.is_a_trial() {
            let mut neighbours = self.plan.steps_before_its_trial().len();
            while neighbours > 0 {
                self.take(|plan| steps::with_a_shorter_flow(plan, neighbours));
                neighbours /= 2;
            }
            return;
        }
        self.leave_out_faults();
        if self.plan.faults.iter().any(|fault| fault.kind.kind().has(Property::Measures)) {
            return;
        }
        if let Some(fault) = self.deciding.take() {
            self.take(|plan| steps::alone_in_other_histories(plan, &fault));
        }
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
            if self.has_the_cause(&taken.plan) == Some(true) {
                (self.plan, from) = (taken.plan, taken.place);
            }
        }
    }

    fn worth_a_try(&self, candidate: Candidate) -> Option<Candidate> {
        let Candidate { place, plan } = candidate;
        let plan = steps::carried_out(plan, self.shrink.check)?;
        let text = plan.to_toml();
        let is_new =
            plan != self.plan && !self.in_vain.contains(&text) && !self.of_other_causes.contains(&text);
        // All that it could show is another cause, and one of those is enough.
        let is_beside_the_point =
            self.another.is_some() && self.rest_of(&plan).is_some_and(|rest| rest == plan);
        (is_new && !is_beside_the_point).then_some(Candidate { place, plan })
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
