//! From the records of runs to the verdict of their campaign. Pure, and the only place that decides it.

use super::{Half, HalfVerdict, half, sentence};
use crate::causes::causes;
use crate::format::{count, list, plural};
use crate::marks::Topic;
use crate::model::{SeedResult, SeedVerdict, SimulationReport};
use crate::record::{CaseOutcome, DIFFERENCE, Outcome};
use crate::totals::Campaign;

/// The verdict of a run by itself.
#[doc(hidden)]
pub fn of_run(run: &SeedResult, denies_warnings: bool) -> HalfVerdict {
    match run.verdict {
        _ if denies_warnings && run.marks(Topic::Warning).next().is_some() => HalfVerdict::Violated,
        SeedVerdict::Held => HalfVerdict::Held,
        SeedVerdict::Violated => HalfVerdict::Violated,
        SeedVerdict::HarnessFault if run.is_undecided() => HalfVerdict::Vacuous,
        SeedVerdict::HarnessFault => HalfVerdict::HarnessFault,
    }
}

/// The worst of what its seeds, its kept cases and its warnings amount to.
pub(super) fn judge_simulation(simulation: &SimulationReport, interrupted: bool, was_stopped: bool) -> Half {
    let ((mut verdict, mut parts), record) =
        (judge_seeds(simulation, interrupted, was_stopped), simulation.record());
    let grid = Some(&record.grid).filter(|it| !it.is_empty());
    let races_without_overlap = record.grid.races_without_overlap();
    if let Some(grid) =
        grid.filter(|it| it.tried_steps() > 0 || races_without_overlap > 0 && it.rest_of_the_sweep() > 0)
    {
        parts.insert(0, grid.clause());
    }
    parts.extend(record.grid.advice_on_overlap());
    let mut add = |part: String, own: HalfVerdict| {
        // The reason for the verdict comes first.
        if own != HalfVerdict::Held && own.rank() < verdict.rank() {
            verdict = own;
            parts.insert(0, part);
        } else {
            parts.push(part);
        }
    };
    // What a shard has not tried, another may have.
    match grid.filter(|_| simulation.shard.is_none_or(|it| it.of == 1)) {
        None if record.requires_the_sweep && simulation.shard.is_none() => {
            add("no sweep has run, which --require-sweep asks for".to_owned(), HalfVerdict::Vacuous)
        }
        Some(grid) if grid.steps.is_empty() && grid.untried_writes == 0 => {
            add("no step of the flow writes, so none was tried".to_owned(), HalfVerdict::Vacuous)
        }
        // To take one request at a time is a correct design, so races without overlap are enough for a pass.
        Some(grid) if grid.tried_steps() == 0 && races_without_overlap == 0 => {
            let next = if grid.trials().next().is_some() { ": run more seeds, or for longer" } else { "" };
            add(format!("no step of the flow was put on trial{next}"), HalfVerdict::Vacuous)
        }
        Some(grid) if record.requires_the_sweep && grid.rest_of_the_sweep() > 0 => {
            add("the sweep is not finished, which --require-sweep asks for".to_owned(), HalfVerdict::Vacuous)
        }
        _ => {}
    }
    for (outcome, words, own) in [
        (CaseOutcome::Fails, "failed", HalfVerdict::Violated),
        (CaseOutcome::Unproven, "showed nothing", HalfVerdict::Vacuous),
        (CaseOutcome::Fixed, "passed", HalfVerdict::Held),
    ] {
        if let number @ 1.. = record.count(outcome) {
            add(format!("{} {words}", plural(number, "kept case")), own);
        }
    }
    let denied =
        record.warnings.iter().filter(|it| !record.denies_warnings && record.denies(it)).count() as u64;
    if denied > 0 {
        add(format!("{} beyond `max_statement_growth`", plural(denied, "step")), HalfVerdict::Violated);
    }
    match ((simulation.warnings().len() as u64).saturating_sub(denied), record.denies_warnings) {
        (0, _) => {}
        (number, false) => add(plural(number, "warning"), HalfVerdict::Held),
        (number, true) => {
            add(format!("{} with --deny-warnings", plural(number, "warning")), HalfVerdict::Violated)
        }
    }
    let omissions = simulation.runs_with(Topic::Omission, |_| true).into_keys();
    if let number @ 1.. = omissions.filter(|it| it.starts_with(DIFFERENCE)).count() as u64 {
        parts.push(format!("the test differs from your system in {}", plural(number, "way")));
    }
    half(verdict, sentence(&parts))
}

/// How many seeds have passed, and how many have failed.
fn outcomes(simulation: &SimulationReport, campaign: &Campaign) -> Vec<String> {
    let (held, ran, mut parts) = (campaign.held, simulation.ran(), Vec::new());
    // A flow is measured in trials and causes.
    let grid = simulation.record().grid;
    let has_trials = !grid.is_empty();
    parts.extend(match (held == ran, ran) {
        _ if has_trials && !campaign.violated.is_empty() => None,
        _ if grid.cells.iter().any(|cell| cell.outcome == Outcome::Unconfirmed) => {
            Some("damage was seen, but not confirmed".to_owned())
        }
        _ if has_trials => Some("nothing failed".to_owned()),
        (true, 1) => Some("the seed passed".to_owned()),
        (true, _) => Some(format!("all {} seeds passed", count(ran))),
        (false, _) => Some(format!("{} of {} seeds passed", count(held), count(ran))),
    });
    if campaign.known > 0 {
        parts.push(format!("{} set aside as known", count(campaign.known)));
    }
    if has_trials && !campaign.violated.is_empty() {
        let causes = causes(simulation).into_iter().filter(|it| it.shown.verdict == SeedVerdict::Violated);
        parts.push(format!("{} found", plural(causes.count() as u64, "cause")));
    } else if !campaign.violated.is_empty() {
        let number = count(campaign.violated.len() as u64);
        parts.push(format!("{number} failed ({})", list(&campaign.violated, 5)));
    }
    parts
}

/// `was_stopped` tells what the number of seeds does not, of a campaign that was to run for a time.
fn judge_seeds(
    simulation: &SimulationReport,
    interrupted: bool,
    was_stopped: bool,
) -> (HalfVerdict, Vec<String>) {
    let campaign = Campaign::of(simulation);
    let ran = simulation.ran();
    let mut parts = Vec::new();
    if interrupted {
        parts.push("interrupted".to_owned());
    }
    if ran < simulation.seeds_requested {
        parts.push(format!("{} of {} seeds ran", count(ran), count(simulation.seeds_requested)));
    }
    if ran == 0 {
        parts.push("no seed was checked".to_owned());
        let verdict = if interrupted { HalfVerdict::NotRun } else { HalfVerdict::HarnessFault };
        return (verdict, parts);
    }
    parts.extend(outcomes(simulation, &campaign));
    let is_undecided =
        simulation.seeds.iter().filter(|seed| seed.is_undecided()).count() == campaign.harness_faults.len();
    if !campaign.harness_faults.is_empty() {
        let number = campaign.harness_faults.len() as u64;
        let faults = plural(number, if is_undecided { "inconclusive seed" } else { "harness fault" });
        parts.push(format!("{faults} ({})", list(&campaign.harness_faults, 5)));
    }
    let missing = &simulation.missing_shards;
    if !missing.is_empty() {
        let shards = if missing.len() == 1 { "shard" } else { "shards" };
        parts.push(format!("no complete report from {shards} {}", list(missing, 8)));
    }
    let verdict = if !campaign.violated.is_empty() {
        HalfVerdict::Violated
    } else if !campaign.harness_faults.is_empty() || !missing.is_empty() {
        if is_undecided && missing.is_empty() { HalfVerdict::Vacuous } else { HalfVerdict::HarnessFault }
    } else if was_stopped || ran < simulation.seeds_requested {
        parts.push("a campaign that ends early is no pass".to_owned());
        HalfVerdict::Vacuous
    } else if campaign.cut_short == ran && simulation.shard.is_none() {
        parts.push(
            "known findings or failed operations cut every run short, so none was checked to its end"
                .to_owned(),
        );
        HalfVerdict::Vacuous
    } else if !campaign.missing.is_fine() {
        parts.push(campaign.missing.counted().text(8));
        HalfVerdict::Vacuous
    } else {
        HalfVerdict::Held
    };
    (verdict, parts)
}
