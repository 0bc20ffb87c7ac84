//! A guided sweep: generations of plans, as [`crate::guided`] makes them.

use super::dealer::Dealer;
use super::order::Answer;
use super::seeds::Fate;
use super::surveys::Drawn;
use super::{Campaign, SweepOptions, Task, failure_files};
use crate::Plan;
use crate::guided::{Guided, Met, Planned, Source};
use crate::stuck::Patience;
use reports::model::SeedResult;
use reports::record::Origin;
use std::collections::BTreeMap;

impl Campaign<'_> {
    /// Runs `most` plans at most, and hands each to `done` with its result, as they end. None is put aside, since the next
    /// generation depends on all of them.
    pub(super) fn run_guided(
        &self,
        source: Box<dyn Source + Send + Sync>,
        patience: &Patience,
        most: u64,
        mut done: impl FnMut(&Plan, Answer),
    ) {
        let (options, mut ran) = (self.options, 0);
        let mut guide = Guided::new(source, options.first_seed);
        let variation = (!self.search.lock().techniques.is_empty()).then(|| Origin::of("guided"));
        while ran < most {
            let mut generation = guide.next_generation();
            generation.truncate(usize::try_from(most - ran).unwrap_or(usize::MAX));
            let work = |job, number: u64| {
                let planned = &generation[usize::try_from(number).unwrap_or(usize::MAX)];
                let (plan, origin) = (planned.plan.clone(), variation.clone());
                let drawn = match is_of_its_seed(options, planned) {
                    true => self.draw(patience, job, plan.seed)?,
                    false => Drawn { plan, origin, of_the_survey: Default::default() },
                };
                let task = Task { plan: drawn.plan.clone(), ..task_of(options, planned, ran + number) };
                let Fate::Ran(ran) = self.run(patience, (job, None), drawn, &task, &|_| true)? else {
                    return None;
                };
                Some((number, *ran))
            };
            let mut ended = BTreeMap::new();
            let take = |(number, (plan, mut answer)): (u64, (Plan, Answer))| {
                let (met, edges) = (met(&answer.result), std::mem::take(&mut answer.edges));
                done(&plan, answer);
                ended.insert(number, (plan, met, edges));
            };
            Dealer::new(0..generation.len() as u64, options.jobs, |number| number).deal(|| true, work, take);
            if ended.len() < generation.len() {
                // The time is over, too many runs were stuck, or somebody has ended the sweep.
                break;
            }
            ran += generation.len() as u64;
            for (mut planned, (plan, met, edges)) in generation.into_iter().zip(ended.into_values()) {
                planned.plan = plan;
                guide.learn_with_edges(planned, &met, &edges);
            }
        }
    }
}

fn is_of_its_seed(options: &SweepOptions, planned: &Planned) -> bool {
    !planned.is_varied() && options.scenario.plan(planned.plan.seed) == planned.plan
}

/// Run `number` of a campaign. A plan that its seed does not draw is replayed from the file that it leaves.
fn task_of(options: &SweepOptions, planned: &Planned, number: u64) -> Task {
    let plan = &planned.plan;
    let drawn = Task::of_seed(options, plan.clone(), number == 0);
    if is_of_its_seed(options, planned) {
        return drawn;
    }
    // Several plans of a campaign may have one seed.
    let artifacts = options.artifacts.as_ref().map(|directory| directory.join(format!("run-{number}")));
    let replay = match &artifacts {
        Some(directory) => options
            .scenario
            .program
            .replay_case_line(&failure_files::case_of(directory, plan), &options.build),
        None => options.scenario.campaign_line(options.first_seed, number + 1, &options.build),
    };
    Task { replay, artifacts, ..drawn }
}

fn met(result: &SeedResult) -> Met {
    let bitten = result.faults.iter().filter(|fault| fault.bit > 0).map(|fault| fault.kind.clone()).collect();
    Met { marks: result.points().map(|(name, count)| (name.clone(), *count)).collect(), bitten }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixture::{fragile, options, staged};
    use crate::scenario::{Choice, Keep, Outcome, Scenario, Trial};
    use crate::{PlanError, Strategy};

    /// Its seeds have the plans of its source, with their faults written out.
    struct Written(Box<dyn Source + Send + Sync>);

    impl Scenario for Written {
        fn name(&self) -> &'static str {
            "fragile"
        }
        fn plan(&self, seed: u64, _: Choice) -> Plan {
            self.0.plan(seed)
        }
        fn check(&self, plan: &Plan) -> Result<(), PlanError> {
            self.0.check(plan)
        }
        fn run(&self, trial: Trial) -> Result<Outcome, PlanError> {
            Ok(trial.on_stage(fragile))
        }
    }

    #[test]
    fn a_varied_plan_is_run_again_from_the_file_that_it_leaves() {
        let directory = tempfile::tempdir().unwrap();
        let source = || staged("fragile", fragile).source(Choice::default()).unwrap();
        let mut options = options(staged("fragile", fragile));
        options.artifacts = Some(directory.path().into());
        options.scenario.scenario = std::sync::Arc::new(Written(source()));
        let mut campaign = Guided::new(source(), options.first_seed);
        for planned in campaign.next_generation() {
            assert!(task_of(&options, &planned, 1).replay.contains(" replay --seed "));
            campaign.learn(planned, &Met { marks: [("met".to_owned(), 1)].into(), bitten: Vec::new() });
        }
        let generation = campaign.next_generation();
        let varied = generation.iter().find(|planned| planned.is_varied()).unwrap();

        let task = task_of(&options, varied, 17);
        let case = task.clone().run(&options.scenario, None).artifacts.remove(0);
        assert!(task.replay.contains(&format!(" replay {case} ")), "{}", task.replay);
        assert_eq!(Plan::from_toml(&std::fs::read_to_string(case).unwrap()), Ok(varied.plan.clone()));

        let unsaved = task_of(&SweepOptions { artifacts: None, ..options }, varied, 17).replay;
        assert!(unsaved.ends_with(" --strategy guided --first-seed 0 --seeds 18"), "{unsaved}");
    }

    #[test]
    fn every_failure_of_a_guided_test_repeats_from_its_file() {
        let directory = tempfile::tempdir().unwrap();
        let mut options = options(staged("fragile", fragile));
        options.artifacts = Some(directory.path().into());
        options.scenario = options.scenario.with_strategy(Strategy::Guided);
        let report = crate::campaign::sweep(&options, |_| ());
        let failed: Vec<_> = report.seeds.iter().filter(|seed| !seed.artifacts.is_empty()).collect();
        assert!(report.ran() == 20 && !failed.is_empty());
        for seed in failed {
            assert!(seed.replay.contains(&seed.artifacts[0]), "{}", seed.replay);
            let plan = Plan::from_toml(&std::fs::read_to_string(&seed.artifacts[0]).unwrap()).unwrap();
            let again = options.scenario.run(plan, Keep::default(), String::new()).unwrap();
            assert_eq!(again.result.event_hash, seed.event_hash);
        }
    }
}
