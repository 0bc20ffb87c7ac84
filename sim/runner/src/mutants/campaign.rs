//! Runs seeds until a checker reports a violation.

use reports::model::{SeedResult, SeedVerdict};
use reports::mutants::MutantCampaign;
use seedstorm::Plan;
use seedstorm::campaign::{SweepOptions, Task, run_all, sweep_plans};
use std::sync::atomic::{AtomicBool, Ordering};

/// What a find is taken for if its plan does not pass without the bug either.
pub(super) const FALSE_ALARM: &str = "a seed that fails without it, too";

/// A run in which a checker has found something.
pub(super) struct Failing {
    pub(super) plan: Plan,
    pub(super) result: SeedResult,
}

/// Sweeps until a seed is found, which is given too, or `hunt` is over, or `cancel` is set.
pub(super) fn until_found(hunt: &SweepOptions, cancel: &AtomicBool) -> (MutantCampaign, Option<Failing>) {
    let (strategy, first_seed) = (hunt.scenario.choice.strategy.to_string(), hunt.first_seed);
    let mut campaign = MutantCampaign { strategy, first_seed, ..MutantCampaign::default() };
    let mut failing = None;
    sweep_plans(hunt, |plan, result| {
        if failing.is_none() {
            count(&mut campaign, result);
            failing =
                campaign.found_by.is_some().then(|| Failing { plan: plan.clone(), result: result.clone() });
        }
        if failing.is_some() || cancel.load(Ordering::Relaxed) {
            hunt.cancel.store(true, Ordering::Relaxed);
        }
    });
    (campaign, failing)
}

/// Runs the plan of a find where there is no bug, and takes the find back unless the plan passes there.
pub(super) fn confirm(campaign: &mut MutantCampaign, plan: &Plan, without_bug: &SweepOptions) {
    let results = run_all(without_bug, &[Task::bare(without_bug, plan.clone())]);
    if results.get(&0).is_none_or(|result| result.verdict != SeedVerdict::Held) {
        campaign.found_by = None;
        campaign.mistaken_for.insert(FALSE_ALARM.into());
    }
}

/// A fault of the harness is no find, nor is a library that panics: that is luck, and no checker's doing.
fn count(campaign: &mut MutantCampaign, result: &SeedResult) {
    campaign.seeds += 1;
    campaign.core_seconds += result.wall_seconds;
    let judged = result.violations.iter().find(|found| found.judge != "no-panic" || found.place.is_some());
    if let Some(found) = judged {
        campaign.found_by = Some(found.judge.clone());
        campaign.evidence = format!("seed {}: {}", result.seed, found.evidence);
    } else if result.verdict != SeedVerdict::Held {
        let (what, evidence) = match result.violations.first() {
            Some(panic) => ("a panic in a library", panic.evidence.as_str()),
            None => ("a fault of the harness", result.harness_fault.as_deref().unwrap_or_default()),
        };
        campaign.mistaken_for.insert(what.into());
        campaign.evidence = format!("seed {}: {evidence}", result.seed);
    }
}

/// A line on the campaigns of one bug, or of none.
pub(super) fn said(campaigns: &[MutantCampaign]) -> String {
    let one = |MutantCampaign { seeds, found_by, .. }: &MutantCampaign| {
        format!("{} after {seeds}", found_by.as_deref().unwrap_or("nothing"))
    };
    let seconds: f64 = campaigns.iter().map(|campaign| campaign.core_seconds).sum();
    format!("{} seeds; {seconds:.0} s", campaigns.iter().map(one).collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::ViolationReport;
    use seedstorm::scenario::Choice;
    use seedstorm::{Fault, FaultKind};

    #[test]
    fn a_find_counts_only_if_its_plan_passes_without_the_bug() {
        let without_bug = crate::fixture::options(Choice::default());
        let mut campaign = MutantCampaign { found_by: Some("monotonic".into()), ..MutantCampaign::default() };
        let mut plan = without_bug.scenario.written_plan(1000).unwrap();
        confirm(&mut campaign, &plan, &without_bug);
        assert!(campaign.found_by.is_some() && campaign.mistaken_for.is_empty(), "{campaign:?}");
        let kind = FaultKind::Crash { nodes: vec!["nobody".into()] };
        plan.faults.push(Fault { at_ms: 100, for_ms: 100, kind });
        confirm(&mut campaign, &plan, &without_bug);
        assert!(campaign.found_by.is_none() && campaign.mistaken_for.contains(FALSE_ALARM), "{campaign:?}");
    }

    #[test]
    fn only_a_checker_finds_a_bug() {
        let failed = |verdict, judges: &[&str]| {
            let found =
                |judge: &&str| ViolationReport { judge: (*judge).into(), ..ViolationReport::default() };
            SeedResult { verdict, violations: judges.iter().map(found).collect(), ..SeedResult::default() }
        };
        let mut campaign = MutantCampaign::default();
        count(&mut campaign, &failed(SeedVerdict::HarnessFault, &[]));
        count(&mut campaign, &failed(SeedVerdict::Violated, &["no-panic"]));
        assert_eq!((campaign.found_by.as_deref(), campaign.mistaken_for.len()), (None, 2));
        count(&mut campaign, &failed(SeedVerdict::Violated, &["no-panic", "monotonic"]));
        assert_eq!((campaign.found_by.as_deref(), campaign.seeds), (Some("monotonic"), 3));
    }
}
