//! Campaigns against a system that is a function of its plan.

#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

use super::{Guided, Met, Planned, Source};
use crate::draw::{DrawInput, FaultProfile};
use crate::plan::{Fault, Plan};
use proptest::prelude::*;
use rt::sim::rng::{Purpose, Rng};
use std::collections::{BTreeMap, BTreeSet};

/// Each of these has to begin while the one before it lasts; the last one is a bug.
const CHAIN: [&str; 4] = ["isolate", "pause", "stalled_disk", "wipe"];

fn input() -> DrawInput {
    DrawInput {
        machines: ["a", "b", "c"].map(str::to_owned).to_vec(),
        clients: vec!["x".into()],
        selectors: vec!["@leader:1".into()],
        duration_ms: 20_000,
        max_faults: 12,
        kinds: FaultProfile::Swarm.kinds(),
    }
}

fn begins_while(fault: &Fault, other: &Fault) -> bool {
    (other.at_ms + 1..other.at_ms + other.for_ms).contains(&fault.at_ms)
}

/// What a plan meets: its kinds of faults, for every system has common marks, and how far it goes along the chain.
/// `None` if it shows the bug.
fn met(plan: &Plan) -> Option<Met> {
    let kinds: BTreeSet<&str> = plan.faults.iter().map(|fault| fault.kind.name()).collect();
    let mut marks: BTreeMap<String, u64> = kinds.iter().map(|kind| ((*kind).to_owned(), 1)).collect();
    let mut lasting: Vec<&Fault> = plan.faults.iter().filter(|fault| fault.kind.name() == CHAIN[0]).collect();
    for kind in &CHAIN[1..] {
        let next = plan.faults.iter().filter(|fault| fault.kind.name() == *kind);
        lasting = next.filter(|fault| lasting.iter().any(|other| begins_while(fault, other))).collect();
        if lasting.is_empty() {
            return Some(Met { marks, bitten: kinds.into_iter().map(str::to_owned).collect() });
        }
        marks.insert(format!("{kind} in time"), 1);
    }
    None
}

/// Runs until the bug is found, `most` at most.
fn guided_runs(first_seed: u64, most: usize) -> usize {
    let mut campaign = Guided::new(input(), first_seed);
    let mut runs = 0;
    while runs < most {
        for planned in campaign.next_generation() {
            runs += 1;
            let Some(met) = met(&planned.plan) else { return runs };
            campaign.learn(planned, &met);
        }
    }
    most
}

fn swarm_runs(first_seed: u64, most: usize) -> usize {
    let source = input();
    let mut plans = (first_seed..).map(|seed| source.plan(seed)).take(most);
    plans.position(|plan| met(&plan).is_none()).map_or(most, |place| place + 1)
}

#[test]
#[cfg(feature = "second-tier")]
fn a_bug_behind_three_rare_marks_is_found_far_sooner() {
    let firsts = [0, 1_000_000, 2_000_000];
    let guided: usize = firsts.iter().map(|first| guided_runs(*first, 20_000)).sum();
    let swarm: usize = firsts.iter().map(|first| swarm_runs(*first, 20_000)).sum();
    assert!(guided * 3 < swarm, "{guided} runs, and {swarm} of the swarm");
}

/// The first generations of a campaign, with 1,000 plans or a few more.
fn generations(first_seed: u64) -> Vec<Planned> {
    let mut campaign = Guided::new(input(), first_seed);
    let mut all = Vec::new();
    while all.len() < 1000 {
        let generation = campaign.next_generation();
        all.extend(generation.clone());
        for planned in generation {
            let met = met(&planned.plan).unwrap_or_default();
            campaign.learn(planned, &met);
        }
    }
    all
}

#[test]
fn the_first_seed_decides_the_campaign() {
    let all = generations(7);
    assert_eq!(all, generations(7));
    let (varied, drawn): (Vec<&Planned>, Vec<&Planned>) = all.iter().partition(|planned| planned.is_varied());
    assert!(drawn.iter().zip(7..).all(|(planned, seed)| planned.plan == input().plan(seed)));
    let different: BTreeSet<String> = varied.iter().map(|planned| planned.plan.to_toml()).collect();
    assert!(varied.len() >= 40 && different.len() == varied.len(), "{} of {}", different.len(), varied.len());
}

#[test]
fn some_variations_run_by_priorities_and_no_drawn_plan() {
    let all = generations(7);
    let ordered = all.iter().filter(|planned| planned.plan.world.priority_changes.is_some());
    assert!(ordered.clone().count() > 0 && ordered.clone().all(Planned::is_varied));
}

#[test]
fn a_young_campaign_delays_the_seeds_of_the_swarm_by_a_fifth_at_most() {
    let all = generations(7);
    let places = (1..=1000).zip(&all).filter(|(_, planned)| !planned.is_varied()).map(|(place, _)| place);
    assert!(places.zip(1..).all(|(place, in_the_swarm): (u64, u64)| place * 5 <= in_the_swarm * 6));
}

#[test]
fn branches_keep_what_led_to_a_rare_edge_and_strike_right_after_it() {
    let mut campaign = Guided::new(input(), 0);
    let first = campaign.next_generation();
    let rare = first.iter().rfind(|planned| planned.plan.faults.len() > 3).unwrap().plan.clone();
    let at_ms = rare.faults[1].at_ms;
    for planned in first {
        let edges = [(0, 0), (7, at_ms as u32)];
        let taken = if planned.plan == rare { &edges[..] } else { &edges[..1] };
        campaign.learn_with_edges(planned, &Met::default(), taken);
    }
    let mut varied: Vec<Planned> = (0..2).flat_map(|_| campaign.next_generation()).collect();
    varied.retain(Planned::is_varied);
    let all = varied.len();
    varied.retain(|planned| planned.plan.seed == rare.seed);
    assert!(varied.len() * 2 > all, "{} of {all}", varied.len());
    for Planned { plan, .. } in varied {
        assert_eq!((&plan.faults[..2], plan.faults.len()), (&rare.faults[..2], rare.faults.len()));
        assert!((at_ms + 1..=at_ms + 101).contains(&plan.faults[2].at_ms), "{}", plan.to_toml());
        assert_eq!(input().check(&plan), Ok(()));
    }
}

proptest! {
    #[test]
    fn variations_can_be_carried_out(seeds: [u64; 3], generations in 1..20) {
        let (source, mut rng) = (input(), Rng::new(seeds[0], Purpose::Plan));
        let mut plan = source.plan(seeds[1] >> 1);
        // The other one has machines that are not here.
        let mut larger = input();
        larger.machines.push("d".into());
        let other = larger.plan(seeds[2] >> 1);
        for _ in 0..generations {
            let varied = super::vary::vary(&plan, &other, &source, &mut rng);
            prop_assert_eq!(source.check(&varied), Ok(()));
            prop_assert!((1..=24).contains(&varied.faults.len()));
            prop_assert!(varied.faults.is_sorted_by_key(|fault| fault.at_ms));
            prop_assert_eq!(Plan::from_toml(&varied.to_toml()), Ok(varied.clone()));
            plan = varied;
        }
    }
}
