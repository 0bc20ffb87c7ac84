//! A sweep that learns: generations of plans, as [`seedstorm::guided`] makes them.

use super::Task;
use super::sweep::{SweepOptions, run_next, slot, task};
use crate::artifacts;
use crate::build_info::{campaign_line, replay_case_line};
use parking_lot::Mutex;
use reports::model::SeedResult;
use seedstorm::Plan;
use seedstorm::campaign::{WorkerSlot, in_parallel_while};
use seedstorm::guided::{Guided, Met, Planned};
use std::collections::BTreeMap;
use std::time::Instant;

/// Runs `most` plans at most, and hands each to `done` with its result, as they end. Gives the workers.
pub(crate) fn run(
    options: &SweepOptions,
    began: Instant,
    most: u64,
    mut done: impl FnMut(&Plan, SeedResult),
) -> Vec<Option<WorkerSlot>> {
    let mut campaign = Guided::new(options.scenario, options.first_seed);
    let idle = Mutex::new(Vec::new());
    let mut ran = 0;
    while ran < most {
        let mut generation = campaign.next_generation();
        generation.truncate(usize::try_from(most - ran).unwrap_or(usize::MAX));
        let worker = || idle.lock().pop().unwrap_or_else(|| slot(options));
        let work = |slot: &mut Option<WorkerSlot>, number: u64| {
            let planned = &generation[usize::try_from(number).unwrap_or(usize::MAX)];
            let result = run_next(options, began, slot, || task_of(options, planned, ran + number))?;
            Some((number, &planned.plan, result))
        };
        let mut all_met = BTreeMap::new();
        let take = |(number, plan, result): (u64, &Plan, SeedResult)| {
            all_met.insert(number, met(&result));
            done(plan, result);
        };
        let workers = in_parallel_while(options.jobs, 0..generation.len() as u64, worker, work, take);
        idle.lock().extend(workers);
        if all_met.len() < generation.len() {
            // The time is over, or somebody has ended the sweep.
            break;
        }
        ran += generation.len() as u64;
        for (planned, met) in generation.into_iter().zip(all_met.into_values()) {
            campaign.learn(planned, &met);
        }
    }
    idle.into_inner()
}

/// Run `number` of a campaign. No seed draws a plan that was varied: it is run again from the file that it leaves.
fn task_of(options: &SweepOptions, planned: &Planned, number: u64) -> Task {
    let plan = &planned.plan;
    let drawn = task(options, plan.clone(), number == 0);
    if !planned.is_varied() {
        return drawn;
    }
    // Several plans of a campaign may have one seed.
    let artifacts = options.artifacts.as_ref().map(|folder| folder.join(format!("run-{number}")));
    let replay = match &artifacts {
        Some(folder) => replay_case_line(&artifacts::case_of(folder, plan), &options.build),
        None => campaign_line(&options.scenario, options.first_seed, number + 1, &options.build),
    };
    Task { replay, artifacts, ..drawn }
}

fn met(result: &SeedResult) -> Met {
    let bitten = result.faults.iter().filter(|fault| fault.bit > 0).map(|fault| fault.kind.clone()).collect();
    Met { marks: result.reached.clone(), bitten }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::build_info;
    use crate::campaign::Workers;
    use crate::scenario::Scenario;
    use std::sync::Arc;

    #[test]
    fn a_varied_plan_is_run_again_from_the_file_that_it_leaves() {
        let folder = tempfile::tempdir().unwrap();
        let options = SweepOptions {
            scenario: Scenario::named("storm").unwrap(),
            first_seed: 0,
            seeds: 20,
            shard: None,
            lasts: None,
            jobs: 1,
            workers: Workers::Threads,
            artifacts: Some(folder.path().into()),
            cancel: Arc::default(),
            build: build_info::current(),
        };
        let mut campaign = Guided::new(options.scenario, options.first_seed);
        for planned in campaign.next_generation() {
            assert!(task_of(&options, &planned, 1).replay.contains(" replay --seed "));
            campaign.learn(planned, &Met { marks: [("met".to_owned(), 1)].into(), bitten: Vec::new() });
        }
        let generation = campaign.next_generation();
        let varied = generation.iter().find(|planned| planned.is_varied()).unwrap();
        let task = task_of(&options, varied, 17);
        let own = task.artifacts.as_ref().unwrap();
        let case = artifacts::keep_plan(own, &task.plan, &task.build, &SeedResult::default()).unwrap();
        assert!(task.replay.contains(&format!(" replay {case} ")), "{}", task.replay);
        assert_eq!(Plan::from_toml(&std::fs::read_to_string(case).unwrap()), Ok(varied.plan.clone()));
        let unsaved = task_of(&SweepOptions { artifacts: None, ..options }, varied, 17).replay;
        assert!(unsaved.ends_with(" sweep --strategy guided --first-seed 0 --seeds 18"), "{unsaved}");
    }
}
