//! Campaigns that vary their plans: what they make can be carried out, and one seed decides all of it.

use reports::model::SeedVerdict;
use seedstorm::guided::{Guided, Met};
use seedstorm::plan::Family;
use seedstorm::{FaultKind, FaultProfile, Plan};
use storm::catalogue::scenarios;
use storm::determinism::fingerprint;
use storm::run::Keep;
use storm::scenario::{Knobs, Scenario};

#[test]
#[cfg(feature = "second-tier")]
fn varied_plans_of_every_scenario_can_be_carried_out() {
    for scenario in scenarios() {
        for faults in FaultProfile::ALL {
            let mut campaign = Guided::new(scenario.with_faults(faults), 0);
            for planned in (0..9).flat_map(|_| learned(&mut campaign)) {
                let text = planned.to_toml();
                Knobs::of(&planned).unwrap_or_else(|error| panic!("{}", error.in_file("varied", &text)));
            }
        }
    }
}

/// The model of MetricStream takes the cluster's time for right, which it is only while most clocks are.
#[test]
fn varied_plans_keep_to_what_the_judges_of_their_system_assume() {
    let scenario = Scenario::named("metricstream").unwrap().with_faults(FaultProfile::Clock);
    let mut campaign = Guided::new(scenario, 0);
    let plans = (0..20).flat_map(|_| learned(&mut campaign));
    let modeled: Vec<Plan> = plans.filter(|plan| plan.knobs.get("models") == Some(&1)).collect();
    assert!(modeled.len() >= 20, "{} plans", modeled.len());
    for plan in modeled {
        let kinds = plan.faults.iter().map(|fault| fault.kind.name());
        let clocks = kinds.filter(|kind| FaultKind::names_of(Family::Clock).contains(kind));
        assert!(clocks.count() <= 1, "{}", plan.to_toml());
    }
}

/// The plans of a generation, each of which has met one of seven marks.
fn learned(campaign: &mut Guided<Scenario>) -> Vec<Plan> {
    let generation = campaign.next_generation();
    let plans = generation.iter().map(|planned| planned.plan.clone()).collect();
    for planned in generation {
        let marks = [(format!("mark {}", planned.plan.seed % 7), 1)].into();
        campaign.learn(planned, &Met { marks, bitten: vec!["crash".into()] });
    }
    plans
}

#[test]
fn a_cluster_holds_when_its_tasks_run_by_priorities() {
    let mut plan = Scenario::named("storm").unwrap().plan(1);
    let run = |plan: &Plan| storm::run::run(plan.clone(), Keep::default(), String::new()).unwrap().result;
    let random = run(&plan);
    plan.world.priority_changes = Some(2);
    let ordered = run(&Plan::from_toml(&plan.to_toml()).unwrap());
    assert_eq!(ordered.verdict, SeedVerdict::Held, "{:?}", ordered.violations);
    assert_ne!(fingerprint(&ordered), fingerprint(&random));
    assert_eq!(fingerprint(&ordered), fingerprint(&run(&plan)));
}

#[cfg(feature = "nightly")]
mod nightly {
    use super::*;
    use seedstorm::Strategy;
    use std::sync::Arc;
    use storm::build_info;
    use storm::campaign::Workers;
    use storm::sweep::{SweepOptions, sweep};

    /// Fingerprints of the first runs of a campaign: two generations, and a part of the third.
    fn campaign(jobs: usize) -> Vec<String> {
        let options = SweepOptions {
            scenario: Scenario::named("storm").unwrap().with_strategy(Strategy::Guided),
            first_seed: 0,
            seeds: 36,
            shard: None,
            lasts: None,
            jobs,
            workers: Workers::Threads,
            artifacts: None,
            cancel: Arc::default(),
            build: build_info::current(),
        };
        let mut fingerprints: Vec<String> = sweep(&options, |_| {}).seeds.iter().map(fingerprint).collect();
        fingerprints.sort();
        fingerprints
    }

    #[test]
    fn a_guided_campaign_is_the_same_however_many_run_at_a_time() {
        let alone = campaign(1);
        assert_eq!(alone.len(), 36);
        assert_eq!(alone, campaign(3));
    }
}
