//! What a campaign knows about the causes of its failures while it runs, and how it keeps away from them.
//!
//! Failures are grouped as the report will group them. A finding that `[[known]]` has set aside counts as one too.

use super::triage::Essence;
use crate::Plan;
use crate::plan::model::Step;
use crate::scenario::results::{age_of, laws, operations_of};
use reports::causes::{Cause, causes, could_meet, stands_for};
use reports::marks::{Age, Needs};
use reports::model::{SeedResult, SeedVerdict, SimulationReport, SmallestCase, ViolationReport};
use std::collections::BTreeMap;

/// Failures that are kept, and those that are looked into.
const MOST_FAILURES: usize = 2000;
const MOST_EXAMINED: usize = 12;
/// A cause is avoided while it has ended more than one run in so many.
const BEARABLE: u64 = 50;
/// It cannot be avoided unless, of so many seeds, one in so many is free of it.
const SAMPLED_SEEDS: (u64, usize) = (100, 5);

/// Failures that all began at the first start need that, if chance would do this less often.
const UNLIKELY: f64 = 1.0 / 16.0;

/// Until so many have run, each that passes may change how likely that is.
const EARLY_RUNS: u64 = 200;

/// A run that has failed.
#[derive(Clone)]
pub(super) struct Failure {
    pub(super) plan: Plan,
    /// The job that has run it.
    pub(super) job: usize,
    pub(super) result: SeedResult,
    pub(super) essence: Option<Essence>,
}

#[derive(Default)]
pub(super) struct Dossier {
    runs: u64,
    first_starts: u64,
    failures: BTreeMap<u64, Failure>,
    /// For each failure that was looked into, whether most seeds are free of its faults.
    examined: BTreeMap<u64, bool>,
    /// Those that can be avoided, each with the number of failures of its cause.
    avoidable: Vec<(SeedResult, u64)>,
    /// The first failure of each cause that is still to be looked into.
    waiting: Vec<u64>,
}

/// What a run has broken or has had set aside, the first one first.
pub(super) fn findings(result: &SeedResult) -> Vec<String> {
    let broken = if result.verdict == SeedVerdict::Violated { laws(result) } else { Vec::new() };
    broken.into_iter().chain(result.set_aside().iter().map(|entry| format!("known: {entry}"))).collect()
}

/// No more than grouping needs; `None` if it has found nothing.
fn as_failure(result: &SeedResult) -> Option<SeedResult> {
    let law = findings(result).into_iter().next()?;
    let first = result.violations.first().cloned().unwrap_or_default();
    let violations = vec![ViolationReport { window: Vec::new(), ..first }];
    let SeedResult { seed, wall_seconds, ref faults, ref reached, .. } = *result;
    let (verdict, faults, reached) = (SeedVerdict::Violated, faults.clone(), reached.clone());
    Some(SeedResult {
        seed,
        verdict,
        law,
        violations,
        wall_seconds,
        faults,
        reached,
        ..SeedResult::default()
    })
}

impl Dossier {
    /// Notes a run. A failure replaces an earlier one of the same seed.
    pub(super) fn add(&mut self, plan: &Plan, job: usize, result: &SeedResult) {
        self.runs += 1;
        self.first_starts += u64::from(result.age() == Some(Age::FirstStart));
        // A trial is its own essence, and no other seed has it.
        if let Some(result) =
            as_failure(result).filter(|_| !plan.is_a_trial() && self.failures.len() < MOST_FAILURES)
        {
            self.failures.insert(plan.seed, Failure { plan: plan.clone(), job, result, essence: None });
            self.regroup();
        } else if self.runs <= EARLY_RUNS && !self.examined.is_empty() {
            self.regroup();
        }
    }

    pub(super) fn get(&self, seed: u64) -> Option<&Failure> {
        self.failures.get(&seed)
    }

    /// Forgets the failures of all other seeds.
    pub(super) fn keep_only(&mut self, is_kept: impl Fn(u64) -> bool) {
        self.failures.retain(|seed, _| is_kept(*seed));
        self.examined.retain(|seed, _| is_kept(*seed));
        self.regroup();
    }

    /// The first failure that no cause explains.
    pub(super) fn unexplained(&self) -> Option<&Failure> {
        self.get(*self.waiting.first()?).filter(|_| self.examined.len() < MOST_EXAMINED)
    }

    /// Notes what a failure needs, if that could be found out. `drawn` gives the plans of seeds.
    pub(super) fn learn(&mut self, seed: u64, essence: Option<Essence>, drawn: impl Fn(u64) -> Plan) {
        let Some(Failure { result, essence: known, .. }) = self.failures.get_mut(&seed) else { return };
        if let Some(Essence { plan, needs, .. }) = &essence {
            let faults = Vec::from_iter(plan.faults.iter().map(|fault| fault.kind.name().to_owned()));
            result.smallest = Some(SmallestCase { faults, ..SmallestCase::default() });
            result.amend(|record| record.needed_operations = operations_of(plan));
            needs.iter().for_each(|needs| result.set_needs(*needs));
        }
        *known = essence;
        let (seeds, one_in) = SAMPLED_SEEDS;
        let free = (0..seeds).filter(|seed| !is_prone(&drawn(*seed), result)).count();
        self.examined.insert(seed, known.is_some() && free * one_in >= seeds as usize);
        self.regroup();
    }

    fn as_report(&self) -> SimulationReport {
        SimulationReport {
            seeds: self.failures.values().map(|it| it.result.clone()).collect(),
            ..Default::default()
        }
    }

    fn regroup(&mut self) {
        let report = self.as_report();
        (self.avoidable, self.waiting) = Default::default();
        for cause in causes(&report) {
            let seeds = cause.seeds();
            for seed in &seeds {
                self.count_in(*seed, &cause);
            }
            self.waiting.extend(
                seeds.iter().min().filter(|_| !seeds.iter().any(|it| self.examined.contains_key(it))),
            );
        }
    }

    /// Adds what all failures of its cause show to what is known of one. One that comes by chance keeps faults that only
    /// shift its timing, and is too rare for a few runs to tell its age.
    fn count_in(&mut self, seed: u64, cause: &Cause<'_>) {
        let Some(Failure { result, essence: Some(essence), .. }) = self.failures.get_mut(&seed) else {
            return;
        };
        let all = Vec::from_iter(cause.others.iter().chain([&cause.shown]));
        let by_chance = (self.first_starts as f64 / self.runs as f64).powi(all.len() as i32);
        let are_young = all.iter().all(|other| other.age() == Some(Age::FirstStart));
        if essence.needs.is_none() && essence.has_passed_at_another_age && are_young && by_chance < UNLIKELY {
            essence.needs = Some(Needs::FirstStart);
            result.set_needs(Needs::FirstStart);
        }
        if self.examined.get(&seed) == Some(&true) {
            let is_common = |kind: &String| {
                all.iter().all(|other| other.faults.iter().any(|had| stands_for(&had.kind, kind)))
            };
            let mut common = result.clone();
            // Without any fault it would be every seed's.
            if let Some(case) = common.smallest.as_mut().filter(|case| case.faults.iter().any(is_common)) {
                case.faults.retain(is_common);
            }
            self.avoidable.push((common, all.len() as u64));
        }
    }

    /// Whether a cause that is known explains this failure.
    pub(super) fn explains(&self, result: &SeedResult) -> bool {
        let Some(failure) = as_failure(result) else { return true };
        let mut report = self.as_report();
        report.seeds.retain(|other| self.examined.contains_key(&other.seed));
        report.seeds.push(failure);
        causes(&report).iter().any(|cause| cause.others.iter().any(|other| other.seed == result.seed))
    }

    /// Whether the plan could meet a cause that has had its share of runs.
    pub(super) fn avoids(&self, plan: &Plan) -> bool {
        self.avoidable
            .iter()
            .any(|(known, failures)| failures * BEARABLE > self.runs && is_prone(plan, known))
    }

    /// The plans of the failures that only repeat a cause, without the faults that end in the known ones.
    pub(super) fn second_tries(&self) -> Vec<Plan> {
        let without_causes = |failure: &Failure| {
            let mut plan = failure.plan.clone();
            for known in self.examined.keys().map(|seed| &self.failures[seed].result) {
                let last = known.smallest.as_ref().and_then(|case| case.faults.last());
                if let Some(last) = last.filter(|_| is_prone(&plan, known)) {
                    let needed = known.record().needed_operations;
                    let is_another =
                        |step: Step| step.action.operation().is_some_and(|name| !needed.contains(name));
                    plan.faults
                        .retain(|fault| !stands_for(fault.kind.name(), last) || is_another(fault.into()));
                }
            }
            Some(plan).filter(|plan| !plan.faults.is_empty() && *plan != failure.plan)
        };
        let repeats = self.failures.values().filter(|it| !self.examined.contains_key(&it.plan.seed));
        repeats.filter_map(without_causes).collect()
    }
}

fn is_prone(plan: &Plan, known: &SeedResult) -> bool {
    could_meet(known, &Vec::from_iter(plan.faults.iter().map(|fault| fault.kind.name())), age_of(plan))
        && operations_of(plan).is_superset(&known.record().needed_operations)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::draw::DrawInput;
    use crate::guided::Source;
    use reports::model::FaultCount;

    fn plan(seed: u64, kinds: &[&'static str]) -> Plan {
        let (machines, kinds) = (vec!["a".into(), "b".into()], kinds.to_vec());
        DrawInput { machines, clients: vec![], selectors: vec![], duration_ms: 900, max_faults: 2, kinds }
            .plan(seed)
    }

    fn failed(plan: &Plan) -> SeedResult {
        let count =
            |fault: &crate::Fault| FaultCount { kind: fault.kind.name().into(), ..FaultCount::default() };
        let violations = vec![ViolationReport { judge: "lost-write".into(), ..ViolationReport::default() }];
        let (verdict, faults) = (SeedVerdict::Violated, plan.faults.iter().map(count).collect());
        SeedResult { seed: plan.seed, verdict, violations, faults, ..SeedResult::default() }
    }

    fn knowing_of_crashes(drawn: impl Fn(u64) -> Plan) -> Dossier {
        let (mut dossier, first) = (Dossier::default(), plan(0, &["crash"]));
        dossier.add(&first, 0, &failed(&first));
        assert_eq!(dossier.unexplained().map(|failure| failure.plan.seed), Some(0));
        dossier.learn(
            0,
            Some(Essence { plan: first, another: None, needs: None, has_passed_at_another_age: true }),
            drawn,
        );
        dossier
    }

    #[test]
    fn a_known_cause_is_avoided_until_it_has_had_no_more_than_its_share() {
        let mut dossier = knowing_of_crashes(|seed| plan(seed, &[["crash"], ["pause"]][seed as usize % 2]));
        let [crash, power_loss, pause] =
            [(1, "crash"), (2, "power_loss"), (3, "pause")].map(|(seed, kind)| plan(seed, &[kind]));
        assert_eq!([&crash, &power_loss, &pause].map(|plan| dossier.avoids(plan)), [true, true, false]);
        assert_eq!(
            [&crash, &power_loss, &pause].map(|plan| dossier.explains(&failed(plan))),
            [true, true, false]
        );

        (1..BEARABLE).for_each(|_| dossier.add(&pause, 0, &SeedResult::default()));
        assert!(!dossier.avoids(&crash));
        dossier.add(&crash, 0, &failed(&crash));
        assert!(dossier.avoids(&crash) && dossier.unexplained().is_none());
        dossier.add(&pause, 0, &failed(&pause));
        assert_eq!(dossier.unexplained().map(|failure| failure.plan.seed), Some(3));
    }

    #[test]
    fn further_failures_of_a_cause_show_its_age_and_which_faults_it_does_without() {
        let young = |plan: &Plan| {
            let mut result = failed(plan);
            result.violations[0].evidence = format!("{}no snapshot", reports::causes::LAST_WORDS);
            result.set_age(Age::FirstStart);
            result
        };
        let (mut dossier, mut first, crash) = (Dossier::default(), plan(0, &["crash"]), plan(1, &["crash"]));
        first.faults.extend(plan(0, &["pause"]).faults);
        (0..3).for_each(|_| dossier.add(&crash, 0, &SeedResult::default()));
        dossier.add(&first, 0, &young(&first));
        let essence = Essence { plan: first, another: None, needs: None, has_passed_at_another_age: true };
        dossier.learn(0, Some(essence), |seed| plan(seed, &["isolate"]));
        let needs = |dossier: &Dossier| dossier.get(0).unwrap().result.needs();
        assert_eq!((dossier.avoids(&crash), needs(&dossier)), (false, None));

        dossier.add(&crash, 0, &young(&crash));
        assert_eq!((dossier.avoids(&crash), needs(&dossier)), (true, None));
        (0..4).for_each(|_| dossier.add(&crash, 0, &SeedResult::default()));
        assert_eq!((dossier.avoids(&crash), needs(&dossier)), (true, Some(Needs::FirstStart)));
        assert!(!dossier.avoids(&crash.after(crate::plan::Past::grown(0, 5000))));
    }

    #[test]
    fn a_cause_that_every_seed_could_meet_is_not_avoided() {
        assert!(!knowing_of_crashes(|seed| plan(seed, &["crash"])).avoids(&plan(1, &["crash"])));
    }
}
