//! The runs of a search near a case: the case, the same from any stack, a survey, and then plans that stray further.
//!
//! It is bounded in runs. Unless its time is limited too, its answer is the same with any number of jobs.

use super::Renewal;
use super::aims::{Aims, is_visited};
use super::vary::{loosen, singles, vary};
use crate::campaign::attempt::{answer_to, is_over};
use crate::campaign::crew::Crew;
use crate::campaign::order::{Answer, Order};
use crate::campaign::record::has_met;
use crate::campaign::{SweepOptions, Task, WorkerSlot, in_parallel_while};
use crate::plan::model::Step;
use crate::plan::{Cue, Kind};
use crate::scenario::Choice;
use crate::scenario::results::operation_gap;
use crate::stackless::from_any_stack;
use crate::visits::Visited;
use crate::{Fault, FaultKind, Plan, Run};
use reports::model::{SeedResult, SeedVerdict};
use reports::record::{Excuse, Finding, Signature};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// So many plans are handed to each job at a time.
const BATCH: usize = 16;
/// No load lasts longer than that of one of so many seeds: the system may not promise more.
const SAMPLED_SEEDS: u64 = 100;

/// A machine serves for so long before a restart that is to show where a site has moved.
const SERVICE_MS: u64 = 2000;

/// What has become of a fault of the case.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::campaign) enum Fate {
    /// It has struck in a run that passed.
    Met,
    /// The programs no longer do what it waits for.
    Gone,
    /// Neither is known.
    Missed,
}

/// What a run is for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Case,
    Survey,
    Nearby,
}

/// A search, and what it has shown so far.
pub(in crate::campaign) struct Search<'a> {
    options: &'a SweepOptions,
    case: &'a Plan,
    checker: Option<&'a str>,
    tried: &'a dyn Fn(),
    crew: Crew,
    began: Instant,
    has_programs: bool,
    /// The case, with aimed faults where an older one has knobs, and after them the restarts that lead to its sites now.
    pub(in crate::campaign) plan: Plan,
    /// One for each fault of the case.
    pub(in crate::campaign) fates: Vec<Fate>,
    /// Runs that have passed with all of their checks.
    pub(in crate::campaign) passes: u64,
    /// That of the case's failure, if it has recorded one.
    pub(in crate::campaign) signature: Option<Signature>,
    /// What has covered that failure in a run: a `[[known]]` entry, or something else in the system file.
    pub(in crate::campaign) excuse: Option<Excuse>,
    pub(in crate::campaign) renewal: Renewal,
}

impl<'a> Search<'a> {
    pub(in crate::campaign) fn new(
        options: &'a SweepOptions,
        case: &'a Plan,
        checker: Option<&'a str>,
        tried: &'a dyn Fn(),
    ) -> Self {
        let mut plan = options.scenario.program.concealing(case.clone());
        options.scenario.scenario.tidy(&mut plan, case);
        let (others, other_cases) = Default::default();
        Search {
            options,
            case,
            checker,
            tried,
            crew: Crew::new(options),
            began: Instant::now(),
            has_programs: false,
            fates: plan.faults.iter().map(fate_before_any_run).collect(),
            plan,
            passes: 0,
            signature: None,
            excuse: None,
            renewal: Renewal { found: None, tries: 0, others, other_cases, recorded: None },
        }
    }

    /// `None` if it was cancelled.
    pub(in crate::campaign) fn run_the_case(&mut self) -> Option<SeedResult> {
        let answer = self.run(vec![self.case.clone()], Role::Case)?;
        self.has_programs = answer.evidence.has_programs;
        Some(answer.result)
    }

    pub(in crate::campaign) fn run_nearby(&mut self) {
        if self.plan.is_a_trial() {
            return self.run_a_thorough_trial();
        }
        let (scenario, mut plain) = (&self.options.scenario.scenario, self.plan.clone());
        plain.faults.iter_mut().for_each(|fault| *fault = stackless(fault));
        if plain != self.plan {
            self.run(vec![plain.clone()], Role::Nearby);
        }
        let drawn = (0..SAMPLED_SEEDS).map(|seed| scenario.plan(seed, Choice::default()).duration_ms);
        let longest_ms = drawn.fold(plain.duration_ms, u64::max);
        // With the clients that shrinking has taken away, work that has become rarer still comes in time.
        let mut counts = scenario.plan(0, Choice::default()).knobs;
        counts.retain(|name, _| self.has_programs && scenario.counts().iter().any(|knob| knob.name == name));
        let at_full_load = |mut plan: Plan| {
            plan.knobs.extend(counts.clone());
            plan
        };
        let visited = self.survey(at_full_load(Plan { duration_ms: longest_ms, ..plain }));
        // The other faults may interrupt an operation in every run.
        let mut alone = self.plan.clone();
        alone.change_steps(|step| {
            if step.kind() != Kind::Operation {
                *step = step.clone().harmless();
            }
        });
        if alone
            .faults
            .iter()
            .zip(&self.fates)
            .any(|(it, fate)| it.kind.kind() == Kind::Operation && *fate == Fate::Missed)
        {
            self.run(vec![alone], Role::Nearby);
        }
        let may_crash = self.may_draw(Kind::Crash);
        let (aims, case) = (Aims::new(&self.plan, &visited, may_crash), self.case);
        let (mut aimed, mut varied, singles) = (0.., 1.., singles(&aims.plan, longest_ms));
        let mut singles = singles.iter().cycle();
        let mut plans = (1..).filter_map(|number: u64| {
            let seed = case.seed.wrapping_add(number);
            let single = number.is_multiple_of(4).then(|| singles.next().cloned()).flatten();
            let at_a_site = match single {
                None if number % 3 != 1 => aims.plan(aimed.next()?, longest_ms),
                single => single,
            };
            let plan = match at_a_site {
                Some(plan) => at_full_load(Plan { seed, ..plan }),
                None => match varied.next()? {
                    turn if turn % 4 == 0 => loosen(vary(&aims.plan, turn), longest_ms),
                    turn => vary(&aims.plan, turn),
                },
            };
            Some(if scenario.check(&plan).is_ok() { plan } else { Plan { seed, ..case.clone() } })
        });
        let batch = BATCH * self.options.jobs.max(1);
        while self.run(plans.by_ref().take(batch).collect(), Role::Nearby).is_some() {}
    }

    /// A trial has tried its other aims by itself. This one has every statement, wherever its step is in the flow now.
    fn run_a_thorough_trial(&mut self) {
        let mut plan =
            Plan { duration_ms: 1, ..self.plan.after(crate::plan::Past::young(self.plan.start().0)) };
        plan.change_steps(|step| {
            if let crate::plan::model::Action::FlowTrial { thorough, after, .. } = &mut step.action {
                (step.at_ms, *thorough, *after) = (0, true, None);
            }
        });
        self.run(vec![plan], Role::Nearby);
    }

    /// The call sites of a long run with the faults of the case, each at the first occurrence of its moment.
    fn survey(&mut self, mut plan: Plan) -> Vec<Visited> {
        if !self.has_programs || plan.faults.is_empty() {
            return Vec::new();
        }
        for fault in &mut plan.faults {
            *fault = fault.when().map(|when| when.nth(1)).iter().fold(fault.clone(), Fault::aimed);
        }
        let Some(mut visited) = self.sites_of(&plan) else { return Vec::new() };
        // The work may have moved to the start of a program, or to its end.
        let (restarts, aimed) =
            (self.restarts(&plan, &visited), |sites: &[Visited]| Aims::new(&plan, sites, false).plan);
        let restarted = Plan { faults: [&plan.faults[..], &restarts].concat(), ..plan.clone() };
        let lost = |sites: &[Visited]| plan.steps().iter().filter(|it| !is_visited(it, sites)).count();
        if let Some(last_ms) = restarts.last().map(|restart| restart.at_ms)
            && let Some(more) = self.sites_of(&restarted)
            && (lost(&more) < lost(&visited) || aimed(&more) != aimed(&visited))
        {
            self.plan.duration_ms = self.plan.duration_ms.max(last_ms + SERVICE_MS);
            self.plan.faults.extend(restarts);
            (plan, visited) = (restarted, more);
        }
        // A site may lie on the way back from another fault, whose own site has been renamed.
        let mut moved = Aims::new(&plan, &visited, false).plan.faults;
        moved.retain(|fault| plan.faults.len() > 1 && !plan.faults.contains(fault));
        if !moved.is_empty() {
            plan.faults.extend(moved);
            visited = self.sites_of(&plan).unwrap_or(visited);
        }
        for (fault, fate) in self.plan.faults.iter().zip(&mut self.fates).filter(|it| *it.1 == Fate::Missed) {
            if fault.when().is_some_and(|when| !when.cue.is_point()) && !is_visited(&fault.into(), &visited) {
                *fate = Fate::Gone;
            }
        }
        if !self.options.scenario.program.payloads {
            visited.iter_mut().for_each(|site| site.call = site.call.concealed());
        }
        visited
    }

    /// Stops of the machine on which a fault has waited in vain, as far as the scenario has such faults.
    fn restarts(&self, plan: &Plan, visited: &[Visited]) -> Vec<Fault> {
        let missed = plan.steps().into_iter().zip(&self.fates).filter(|(_, fate)| **fate == Fate::Missed);
        let mut lost =
            missed.map(|(step, _)| step).filter(|it| !it.is_for_the_whole_run() && !is_visited(it, visited));
        let Some((at_ms, nodes)) = lost.find_map(|step| Some((step.at_ms, vec![step.when?.on?]))) else {
            return Vec::new();
        };
        let kinds = [FaultKind::Crash { nodes: nodes.clone() }, FaultKind::Terminate { nodes }];
        let allowed = kinds.into_iter().filter(|kind| self.may_draw(kind.kind()));
        let stops = allowed.zip(1..).map(|(kind, turn)| Fault {
            at_ms: at_ms + turn * SERVICE_MS,
            for_ms: 100,
            kind,
        });
        stops.filter(|stop| stop.at_ms < plan.duration_ms).collect()
    }

    fn may_draw(&self, kind: Kind) -> bool {
        self.options
            .scenario
            .scenario
            .source(Choice::default())
            .is_some_and(|it| it.kinds().contains(&kind.name()))
    }

    /// `None` unless the run has come to its end.
    fn sites_of(&mut self, plan: &Plan) -> Option<Vec<Visited>> {
        let mut answer = self.run(vec![plan.clone()], Role::Survey).filter(|it| has_passed(&it.result))?;
        answer.visited.iter_mut().for_each(|site| site.at_ms.retain(|ms| *ms <= plan.duration_ms));
        Some(answer.visited)
    }

    /// Runs plans until one fails, and gives the last answer. `None` if the search was over.
    fn run(&mut self, plans: Vec<Plan>, role: Role) -> Option<Answer> {
        let Search { options, checker, began, ref crew, .. } = *self;
        let left = if self.renewal.found.is_some() { 0 } else { options.seeds - self.renewal.tries };
        let (end, mut answers) = (AtomicU64::new(left.min(plans.len() as u64)), BTreeMap::new());
        let work = |(): &mut (), number: u64| {
            if number >= end.load(Ordering::Relaxed) || is_over(options, began) && !matches!(role, Role::Case)
            {
                return None;
            }
            let task =
                Task { artifacts: None, ..Task::of_seed(options, plans[number as usize].clone(), false) };
            let answer = confirmed(options, &mut crew.take(0), task, role, checker)?;
            if fails(&answer.result, checker) {
                end.fetch_min(number + 1, Ordering::Relaxed);
            }
            Some((number, answer))
        };
        in_parallel_while(
            options.jobs,
            0..plans.len() as u64,
            || (),
            work,
            |(number, answer)| {
                (self.tried)();
                answers.insert(number, answer);
            },
        );
        answers.retain(|number, _| *number < end.load(Ordering::Relaxed));
        answers.iter().for_each(|(number, answer)| self.note(&plans[*number as usize], answer));
        answers.into_values().next_back()
    }

    fn note(&mut self, plan: &Plan, Answer { result, record, plan: as_run, evidence, .. }: &Answer) {
        let (renewal, both) = (&mut self.renewal, || (plan.clone(), result.clone()));
        renewal.tries += 1;
        if fails(result, self.checker) {
            (renewal.found, renewal.recorded) = (Some(both()), record.clone().zip(as_run.clone()));
        } else if let Some(words) = complaint(result) {
            *renewal.others.entry(words).or_default() += 1;
            if let Some(found) = result.violations.first() {
                renewal.other_cases.entry(found.judge.clone()).or_insert_with(both);
            }
        }
        for Finding { signature, excuse, .. } in result.record().findings {
            // A function may have been renamed, so that does not tell two failures apart.
            let is_alike =
                |own: &Signature| (&own.error, &own.request) == (&signature.error, &signature.request);
            let covers = match excuse {
                Some(Excuse::Known { .. }) => self.signature.as_ref().is_none_or(is_alike),
                // Near the case, other faults may give a program good reasons for these.
                Some(Excuse::Supervised | Excuse::Ignored | Excuse::Expired) => {
                    self.checker.is_some() && self.renewal.tries == 1
                }
                _ => false,
            };
            if covers && self.checker.is_none_or(|name| name == signature.checker) {
                self.excuse = self.excuse.take().or(excuse);
            }
        }
        if has_passed(result) {
            self.passes += 1;
            let essence = |fault: &Fault| (fault.kind.kind(), stackless(fault).when().map(|when| when.cue));
            for (place, (own, tried)) in
                self.plan.faults.iter().zip(&plan.faults).enumerate().take(self.fates.len())
            {
                let gap = Step::from(tried).action.operation().map(operation_gap);
                let is_in_vain = gap.is_some_and(|gap| evidence.requirements.get(&gap) == Some(&false))
                    || is_harmless(tried);
                // One that has begun at its moment may have no effect just because of the fix.
                let has_begun =
                    result.faults.iter().any(|it| it.kind == tried.kind.name() && it.fired >= it.armed);
                if essence(own) == essence(tried)
                    && !is_in_vain
                    && (has_begun || has_met(result, place, tried))
                {
                    self.fates[place] = Fate::Met;
                }
            }
        }
    }
}

/// A binary knows its coverage points.
fn fate_before_any_run(fault: &Fault) -> Fate {
    match fault.when().map(|when| when.cue) {
        Some(Cue::Point(name)) if rt::sim::sites().iter().all(|site| site.name() != name) => Fate::Gone,
        _ => Fate::Missed,
    }
}

/// Whether it has been switched off.
pub(in crate::campaign) fn is_harmless(fault: &Fault) -> bool {
    Step::from(fault).harmless() == Step::from(fault)
}

fn stackless(fault: &Fault) -> Fault {
    from_any_stack(fault).unwrap_or_else(|| fault.clone())
}

fn has_passed(result: &SeedResult) -> bool {
    result.verdict == SeedVerdict::Held && result.record().cut_short.is_none()
}

fn fails(result: &SeedResult, checker: Option<&str>) -> bool {
    result.violations.iter().any(|found| checker.is_none_or(|name| found.judge == name))
}

/// A failure counts only if it repeats, and the run in which it does so gives its record. The case itself has failed
/// before, so one run of it does.
fn confirmed(
    options: &SweepOptions,
    slot: &mut Option<WorkerSlot>,
    task: Task,
    role: Role,
    checker: Option<&str>,
) -> Option<Answer> {
    let (records, lists_sites, from_start) = (role == Role::Case, role == Role::Survey, role != Role::Nearby);
    let found =
        answer_to(options, slot, Order { records, lists_sites, from_start, ..Order::of(task.clone()) })?;
    if role == Role::Case || !fails(&found.result, checker) {
        return Some(found);
    }
    let again = Order { records: true, from_start: true, ..Order::again(task.clone(), &found.result) };
    let again = answer_to(options, slot, again)?;
    let unrepeated = Run::from(&found.result).unrepeated(&Run::from(&again.result));
    Some(unrepeated.map_or(again, |reason| task.harness_fault(reason).into()))
}

fn complaint(result: &SeedResult) -> Option<String> {
    let violated = result.violations.first().map(|found| format!("violated {}", found.judge));
    let first_line = |fault: &String| format!("had no verdict: {}", fault.lines().next().unwrap_or_default());
    violated.or_else(|| result.harness_fault.as_ref().map(first_line))
}
