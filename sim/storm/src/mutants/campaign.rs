//! Seeds until a judge finds something.

use crate::campaign::sweep::{SweepOptions, sweep};
use reports::model::{SeedResult, SeedVerdict};
use reports::mutants::MutantCampaign;
use std::sync::atomic::{AtomicBool, Ordering};

/// Sweeps until a seed is found, which is given too, or `hunt` is over, or `cancel` is set.
pub(super) fn until_found(hunt: &SweepOptions, cancel: &AtomicBool) -> (MutantCampaign, Option<SeedResult>) {
    let (strategy, first_seed) = (hunt.scenario.strategy.to_string(), hunt.first_seed);
    let mut campaign = MutantCampaign { strategy, first_seed, ..MutantCampaign::default() };
    let mut failing = None;
    sweep(hunt, |result| {
        if failing.is_none() {
            count(&mut campaign, result);
            failing = campaign.found_by.is_some().then(|| result.clone());
        }
        if failing.is_some() || cancel.load(Ordering::Relaxed) {
            hunt.cancel.store(true, Ordering::Relaxed);
        }
    });
    (campaign, failing)
}

/// A fault of the harness is no find, nor is a library that panics: that is luck, and no judge's doing.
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

    #[test]
    fn only_a_judge_finds_a_bug() {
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
