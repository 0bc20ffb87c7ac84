//! What a report amounts to: one verdict a half, and one exit code.
//!
//! A half is judged on what ran. It is never called held when nothing was shown: a half that was asked
//! for and came back empty is a fault of the harness, a campaign that was stopped early is inconclusive,
//! and a load run that was interrupted below its target has no verdict. Leaves out how a verdict looks;
//! that is each form's own business.

mod simulation;

use crate::comparison::LoadChange;
use crate::format::{capital, clip, count, percent, plural, rate};
use crate::model::{LoadConsistency, LoadReport, LoadStep, Report, Validity};
use crate::record::Warning;
use crate::repeats::{at_rate, lowest_failing};
use crate::totals::{goodput, highest_carried, is_closed_loop, is_valid};
use simulation::judge_simulation;
pub use simulation::of_run;

/// How one half ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HalfVerdict {
    /// Not asked for, or interrupted before it could show anything.
    NotRun,
    /// Everything that ran is as it should be.
    Held,
    /// A law is broken: a judge found it, or acknowledged writes are not stored.
    Violated,
    /// The harness failed; says nothing about the cluster.
    HarnessFault,
    /// Everything held, but a fault never bit, a state was never reached or seeds never ran: about that, nothing is
    /// shown.
    Vacuous,
    /// No rate at or above the target was carried in all of its valid steps.
    LoadMissed,
    /// As `LoadMissed`, but only because the generator did not keep its schedule there, or has left out a write.
    LoadInvalid,
    /// The target was carried, but worse than in an earlier report.
    LoadWorse,
}

impl HalfVerdict {
    /// Short form in capitals, for headlines.
    pub fn label(self) -> &'static str {
        match self {
            Self::NotRun => "NO VERDICT",
            Self::Held => "PASS",
            Self::Violated => "FAIL",
            Self::HarnessFault => "HARNESS FAULT",
            Self::Vacuous => "INCONCLUSIVE",
            Self::LoadMissed => "TARGET MISSED",
            Self::LoadInvalid => "LOAD INVALID",
            Self::LoadWorse => "WORSE",
        }
    }

    /// See [`Verdict::exit_code`].
    #[doc(hidden)]
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Held => 0,
            Self::Violated => 1,
            Self::HarnessFault | Self::Vacuous | Self::NotRun => 2,
            Self::LoadMissed | Self::LoadInvalid | Self::LoadWorse => 3,
        }
    }

    /// Place in the order of precedence, the most serious first.
    fn rank(self) -> u8 {
        match self {
            Self::Violated => 0,
            Self::HarnessFault => 1,
            Self::Vacuous => 2,
            Self::LoadMissed => 3,
            Self::LoadInvalid => 4,
            Self::LoadWorse => 5,
            Self::Held => 6,
            Self::NotRun => 7,
        }
    }
}

/// A half's verdict and the reason for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Half {
    /// How it ended.
    pub verdict: HalfVerdict,
    /// Why, in one or a few full sentences.
    pub sentence: String,
}

/// Both halves of a report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Does it stay correct?
    pub simulation: Half,
    /// How much load does it carry?
    pub load: Half,
}

impl Verdict {
    /// Judges `report`.
    pub fn of(report: &Report) -> Self {
        let none = || half(HalfVerdict::NotRun, "Not run.".to_owned());
        // The load comes after the seeds.
        let has_reached_load = report.load.as_ref().is_some_and(|load| !load.steps.is_empty());
        let was_stopped = report.interrupted && !has_reached_load;
        Self {
            simulation: report.simulation.as_ref().map_or_else(none, |simulation| {
                judge_simulation(simulation, report.interrupted, was_stopped)
            }),
            load: report.load.as_ref().map_or_else(none, |load| judge_load(load, report.interrupted)),
        }
    }

    /// The more serious verdict of the two halves.
    pub fn overall(&self) -> HalfVerdict {
        let (left, right) = (self.simulation.verdict, self.load.verdict);
        if left.rank() <= right.rank() { left } else { right }
    }

    /// As [`Verdict::exit_code`], where a part of the results may be lost: not measured, or not written. That is no
    /// success; but a violation that was seen is one, whatever came after.
    pub fn exit_code_after(&self, is_lost: bool) -> u8 {
        match self.exit_code() {
            1 => 1,
            _ if is_lost => 2,
            code => code,
        }
    }

    /// 0 held, 1 violated, 2 harness fault, a vacuous campaign or nothing shown at all, 3 load target missed, not
    /// measurable, or carried worse than before.
    pub fn exit_code(&self) -> u8 {
        self.overall().exit_code()
    }
}

/// Does `acknowledged <= stored <= acknowledged + unknown` hold? Both the run's own finding and the
/// figures must say so.
pub fn consistency_held(consistency: &LoadConsistency) -> bool {
    let most = consistency.acknowledged.saturating_add(consistency.unknown);
    consistency.held && (consistency.acknowledged..=most).contains(&consistency.stored)
}

/// Did it stay correct under this load? `None` if no data was read back or judged.
pub fn correctness(load: &LoadReport) -> Option<Half> {
    let is_broken = load.consistency.as_ref().is_some_and(|found| !consistency_held(found));
    if is_broken || !load.judged.violations.is_empty() || load.unchecked.is_some() {
        return Some(judge_load(load, false));
    }
    if let Some(text) = load.judged.set_aside_text() {
        return Some(half(HalfVerdict::Held, format!("{text} Nothing else was found.")));
    }
    let mut parts = Vec::new();
    if let Some(found) = &load.consistency {
        parts.push(format!("every acknowledged write is stored ({})", count(found.acknowledged)));
    }
    if load.judged.has_checked_data() {
        parts.push(format!("{} recorded operations passed every checker", count(load.judged.operations)));
    }
    (!parts.is_empty()).then(|| half(HalfVerdict::Held, sentence(&parts)))
}

/// What is known of acknowledged writes after a load.
pub(crate) fn writes(load: &LoadReport) -> Half {
    let (verdict, sentence) = match (&load.consistency, load.judged.violations.first(), &load.unchecked) {
        (Some(found), ..) if !consistency_held(found) => (HalfVerdict::Violated, broken_consistency(found)),
        (_, Some(found), _) => {
            let evidence = clip(first_line(&found.evidence), 300);
            (HalfVerdict::Violated, format!("Checker {} failed: {evidence}.", found.judge))
        }
        (.., Some(reason)) => {
            (HalfVerdict::HarnessFault, format!("Acknowledged writes could not be verified: {reason}."))
        }
        (Some(found), ..) => {
            let all = count(found.acknowledged);
            (HalfVerdict::Held, format!("No acknowledged write was lost: all {all} are stored."))
        }
        _ if load.judged.set_aside_text().is_some() => {
            (HalfVerdict::NotRun, load.judged.set_aside_text().unwrap_or_default())
        }
        _ if !load.judged.has_checked_data() => {
            (HalfVerdict::NotRun, "Whether acknowledged writes survived was not checked.".to_owned())
        }
        _ => {
            let operations = plural(load.judged.operations, "recorded operation");
            (HalfVerdict::Held, format!("No checker found a lost write in {operations}."))
        }
    };
    half(verdict, sentence)
}

/// Without its full stop. What follows it, such as a program's last output, does not fit into a sentence.
fn first_line(evidence: &str) -> &str {
    evidence.lines().next().unwrap_or_default().trim_end_matches('.')
}

fn half(verdict: HalfVerdict, sentence: String) -> Half {
    Half { verdict, sentence }
}

fn judge_load(load: &LoadReport, interrupted: bool) -> Half {
    let mut half = judge_what_is_not_known(load, interrupted);
    if let ([first, others @ ..], HalfVerdict::Held) = (&load.judged.unsent_writes()[..], half.verdict) {
        let more = if others.is_empty() {
            String::new()
        } else {
            format!(" and {}", plural(others.len() as u64, "other step"))
        };
        let lead = format!("Not all writes were sent: {first}{more} failed for a fresh user. Of the rest:");
        half = Half { verdict: HalfVerdict::LoadInvalid, sentence: format!("{lead} {}", half.sentence) };
    }
    half.sentence.extend(lateness(load));
    half.sentence.extend(load.judged.set_aside_text().map(|text| format!(" {text}")));
    for Warning { signature, text } in load.judged.warnings() {
        half.sentence += &format!(" Warning {}: {}.", signature.checker, clip(first_line(&text), 300));
    }
    half
}

/// Of the sustained steps, that which the generator sent the least punctually.
fn lateness(load: &LoadReport) -> Option<String> {
    let share = |step: &LoadStep| step.sent_on_time as f64 / step.offered as f64;
    let late = load.steps.iter().filter(|step| step.is_sustained_late());
    let step = late.min_by(|left, right| share(left).total_cmp(&share(right)))?;
    let (on_time, at) = (percent(step.sent_on_time, step.offered), rate(step.target_rps));
    Some(format!(" The load generator was late: at {at}/s it sent only {on_time} on time."))
}

fn judge_what_is_not_known(load: &LoadReport, interrupted: bool) -> Half {
    let lead = match (interrupted, load.aborted) {
        (true, _) => "Interrupted. ",
        (false, true) => "Aborted on an SLO breach. ",
        (false, false) => "",
    };
    if let Some(broken) = load.consistency.as_ref().filter(|found| !consistency_held(found)) {
        let best = highest_carried(load)
            .filter(|step| !is_closed_loop(step.target_rps))
            .map(|step| format!(" Highest sustained rate: {}/s.", rate(step.target_rps)))
            .unwrap_or_default();
        return half(HalfVerdict::Violated, format!("{lead}{}{best}", broken_consistency(broken)));
    }
    if let Some(found) = load.judged.violations.first() {
        let evidence = first_line(&found.evidence);
        return half(HalfVerdict::Violated, format!("{lead}Checker {}: {evidence}.", found.judge));
    }
    if let Some(reason) = &load.unchecked {
        let text = format!("{lead}Could not verify that all acknowledged writes are stored: {reason}.");
        return half(HalfVerdict::HarnessFault, text);
    }
    if load.steps.is_empty() {
        let verdict = if interrupted { HalfVerdict::NotRun } else { HalfVerdict::HarnessFault };
        return half(verdict, format!("{lead}No step was measured."));
    }
    let is_closed = is_closed_loop(load.target_rps);
    let (verdict, reason) =
        if is_closed { judge_closed_loop(load, interrupted) } else { judge_steps(load, interrupted) };
    let best = match highest_carried(load) {
        _ if is_closed => String::new(),
        Some(_) if verdict == HalfVerdict::Held => String::new(),
        Some(step) => format!(" Highest sustained rate: {}/s.", rate(step.target_rps)),
        None if load.steps.iter().any(|step| is_valid(step) && step.carried) => String::new(),
        None => " No rate was sustained.".to_owned(),
    };
    let Some(comparison) = &load.comparison else { return half(verdict, format!("{lead}{reason}{best}")) };
    let is_worse = verdict == HalfVerdict::Held && comparison.change == LoadChange::Worse;
    let verdict = if is_worse { HalfVerdict::LoadWorse } else { verdict };
    half(verdict, format!("{lead}{reason}{best} {}", comparison.sentence()))
}

/// A fixed number of users has no rate to reach, only limits to keep.
fn judge_closed_loop(load: &LoadReport, interrupted: bool) -> (HalfVerdict, String) {
    let valid = || load.steps.iter().filter(|step| is_valid(step));
    if let Some(missed) = valid().find(|step| !step.carried) {
        let reason = missed.missed.as_deref().unwrap_or("no reason given").trim_end_matches('.');
        return (HalfVerdict::LoadMissed, format!("Limits missed{}: {reason}.", times(load, missed)));
    }
    if let Some(slowest) = valid().min_by(|left, right| goodput(left).total_cmp(&goodput(right))) {
        let (reached, times) = (rate(goodput(slowest)), times(load, slowest));
        let least = if times.is_empty() { "" } else { "At least " };
        return (
            HalfVerdict::Held,
            format!("{least}{reached}/s in a closed loop, within all limits{times}."),
        );
    }
    match load.steps.first().map(|step| &step.validity) {
        Some(Validity::Invalid(reason)) if !interrupted => {
            (HalfVerdict::LoadInvalid, format!("No valid result: {}.", reason.trim_end_matches('.')))
        }
        _ => (HalfVerdict::NotRun, "No step ran to its end.".to_owned()),
    }
}

fn judge_steps(load: &LoadReport, interrupted: bool) -> (HalfVerdict, String) {
    let target = format!("{}/s", rate(load.target_rps));
    let highest = highest_carried(load);
    if let Some(best) = highest.filter(|step| reaches(step, load)) {
        let above = if best.target_rps > load.target_rps {
            format!(", above the target of {target}")
        } else {
            ", meeting the target".to_owned()
        };
        let times = times(load, best);
        return (HalfVerdict::Held, format!("{}/s sustained{times}{above}.", rate(best.target_rps)));
    }
    let at_target: Vec<&LoadStep> = load.steps.iter().filter(|step| reaches(step, load)).collect();
    // A run may have ended below the target, at the cluster's limit or at the generator's.
    let ended_below = at_target.iter().any(|step| is_valid(step)) || (at_target.is_empty() && !interrupted);
    let below = lowest_failing(&load.steps, highest, |step| step.carried).filter(|_| ended_below);
    if let Some(missed) = at_target.iter().copied().find(|step| is_valid(step) && !step.carried).or(below) {
        let reason = missed.missed.as_deref().unwrap_or("no reason given").trim_end_matches('.');
        let at =
            if reaches(missed, load) { String::new() } else { format!(" at {}/s", rate(missed.target_rps)) };
        let times = times(load, missed);
        return (HalfVerdict::LoadMissed, format!("Target {target} missed{at}{times}: {reason}."));
    }
    if !interrupted {
        let fastest = load.steps.iter().max_by(|left, right| left.target_rps.total_cmp(&right.target_rps));
        let nearest = at_target.first().copied().or(fastest);
        let Some(Validity::Invalid(reason)) = nearest.map(|step| &step.validity) else {
            let text = format!("Target {target} missed: no step ran at that rate.");
            return (HalfVerdict::LoadMissed, text);
        };
        let reason = reason.trim_end_matches('.');
        let text =
            format!("No valid result at the target of {target}; the load generator fell behind: {reason}.");
        return (HalfVerdict::LoadInvalid, text);
    }
    match load.steps.iter().find(|step| is_valid(step) && !step.carried) {
        Some(step) => {
            let text = format!("Target {target} missed: {}/s was not sustained.", rate(step.target_rps));
            (HalfVerdict::LoadMissed, text)
        }
        None => (HalfVerdict::NotRun, format!("The target of {target} was not reached.")),
    }
}

/// ` in 2 of 3 repeats`: how often the rate of a valid step ended as that step did. Empty if it was driven once.
fn times(load: &LoadReport, step: &LoadStep) -> String {
    let all = load.steps.iter().filter(|other| other.target_rps == step.target_rps).count();
    if all < 2 {
        return String::new();
    }
    let valid = || at_rate(&load.steps, step.target_rps);
    let alike = valid().filter(|other| other.carried == step.carried).count();
    match all - valid().count() {
        0 => format!(" in {alike} of {all} repeats"),
        invalid => format!(" in {alike} of {all} repeats ({invalid} INVALID)"),
    }
}

/// Is the step's rate at or above the target?
pub(crate) fn reaches(step: &LoadStep, load: &LoadReport) -> bool {
    // A rate that was computed may be a rounding error below the one that was asked for.
    step.target_rps >= load.target_rps * (1.0 - 1e-9)
}

fn broken_consistency(found: &LoadConsistency) -> String {
    let figures = format!(
        "{} acknowledged, {} unknown, {} stored",
        count(found.acknowledged),
        count(found.unknown),
        count(found.stored)
    );
    if found.stored < found.acknowledged {
        format!("Acknowledged writes were lost: {figures}.")
    } else if found.stored > found.acknowledged.saturating_add(found.unknown) {
        format!("More writes are stored than were attempted: {figures}.")
    } else {
        format!("The stored writes do not match the acknowledged ones: {figures}.")
    }
}

fn sentence(parts: &[String]) -> String {
    capital(&parts.join("; ")) + "."
}

#[cfg(test)]
mod tests;
