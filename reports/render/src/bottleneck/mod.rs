//! What limits a load. Pure.
//!
//! Each step above the knee is diagnosed by itself, and the steps have to agree. `queue` follows the waiting requests of
//! one step from machine to machine.

mod queue;
#[cfg(test)]
mod tests;

use crate::by_request::{StepView, steps};
use crate::format::{micros_f64, rate};
use crate::model::{LoadReport, LoadResults, LoadStep, StepBreakdown, Validity};
use crate::record::usage::{Bottleneck, Resource, Usage};
use crate::totals::{goodput, highest_carried, is_valid};
use queue::Overload;

/// Gives the step that shows it best a bottleneck, if some rate above the knee was observed.
pub fn name(LoadResults { load, breakdowns }: &mut LoadResults) {
    let knee = highest_carried(load).map_or(0.0, |it| it.target_rps);
    let observed = load.steps.iter().zip(&*breakdowns).enumerate();
    let observed = observed.filter_map(|(place, (step, more))| Some((place, step, more.usage.as_ref()?)));
    let by_rate = |one: &&LoadStep, other: &&LoadStep| one.target_rps.total_cmp(&other.target_rps);
    let lowest = observed.clone().min_by(|one, other| by_rate(&one.1, &other.1));
    let calm = observed.clone().filter(|it| it.1.carried).min_by(|one, other| by_rate(&one.1, &other.1));
    // Requests that were sent a little late still show how long calls take without a queue.
    let calm = calm.or(lowest.filter(|it| !is_valid(it.1) && it.1.ok == it.1.offered));
    let is_above = |step: &LoadStep| {
        !step.carried && step.target_rps > knee && calm.is_none_or(|it| step.target_rps > it.1.target_rps)
    };
    let mut above = Vec::from_iter(observed.clone().filter(|it| is_above(it.1)));
    above.sort_by(|one, other| by_rate(&one.1, &other.1));
    let hops = &Vec::from_iter(observed.clone().flat_map(|it| &it.2.hops));
    let at_the_knee = observed.filter(|it| it.1.carried && it.1.target_rps == knee).map(|it| it.2.idle_cores);
    let idle_at_the_knee = at_the_knee.reduce(f64::min);
    let diagnose = |&(place, step, usage): &(usize, &LoadStep, &Usage)| {
        (
            place,
            Overload { step, usage, idle_at_the_knee, hops, calm: calm.map(|it| (it.1, it.2)) }.diagnose(),
        )
    };
    let Some((place, mut found)) = agreed(above.iter().map(diagnose).collect()) else { return };
    let step = &load.steps[place];
    // Any step may be INVALID by chance, so the generator is blamed only if no valid one was missed, and none has a queue.
    if let (Resource::Unknown, Validity::Invalid(reason)) = (found.kind, &step.validity)
        && above
            .iter()
            .all(|it| !is_valid(it.1) && calm.is_some_and(|calm| !queue::has_a_queue(it.1, calm.1)))
    {
        let summary = "The load generator cannot offer more. Give it a quieter machine, or several.".into();
        found = Bottleneck {
            kind: Resource::Generator,
            machine: None,
            summary,
            evidence: vec![format!("The step is INVALID: {reason}.")],
        };
    }
    found.evidence.insert(0, symptom(step, calm.map(|it| it.1)));
    breakdowns[place].bottleneck = Some(found);
}

/// The last of those that name what most of them do. Just above the knee, a queue is often too short to name anything.
fn agreed(mut all: Vec<(usize, Bottleneck)>) -> Option<(usize, Bottleneck)> {
    let named = Vec::from_iter(all.iter().filter(|it| it.1.kind != Resource::Unknown).cloned());
    // A step that has heard too little of a busy database names only its CPU.
    let claim = |it: &Bottleneck| {
        (if it.kind == Resource::Statement { Resource::Cpu } else { it.kind }, it.machine.clone())
    };
    let votes = |own: &Bottleneck| named.iter().filter(|it| claim(&it.1) == claim(own)).count();
    let Some((place, best)) =
        named.iter().max_by_key(|it| (votes(&it.1), it.1.kind == Resource::Statement)).cloned()
    else {
        return all.pop();
    };
    if 2 * votes(&best) > named.len() {
        return Some((place, best));
    }
    let mut evidence =
        Vec::from_iter(named.into_iter().map(|it| format!("One step suggests: {}", it.1.summary)));
    evidence.sort();
    evidence.dedup();
    Some((
        place,
        Bottleneck {
            summary: "Unknown. The steps above the knee disagree.".into(),
            evidence,
            ..Bottleneck::default()
        },
    ))
}

fn symptom(step: &LoadStep, calm: Option<&LoadStep>) -> String {
    let before =
        calm.map(|it| format!(", against {} at {}/s", micros_f64(it.service.mean_us), rate(it.target_rps)));
    format!(
        "At {}/s, {}/s succeed. A request takes {} on average{}.",
        rate(step.target_rps),
        rate(goodput(step)),
        micros_f64(step.service.mean_us),
        before.unwrap_or_default()
    )
}

/// That of the last run, with its step.
pub(crate) fn shown<'a>(
    load: &'a LoadReport,
    breakdowns: &'a [StepBreakdown],
) -> Option<(StepView<'a>, &'a Bottleneck)> {
    let all = steps(load, breakdowns).into_iter().zip(breakdowns);
    all.rev().find_map(|(view, it)| Some((view, it.bottleneck.as_ref()?)))
}

/// Sentences about the steps of a visit that the load has not sent.
pub(crate) fn left_out(breakdowns: &[StepBreakdown]) -> Vec<String> {
    let Some(first) = breakdowns.first().filter(|step| !step.left_out.is_empty()) else { return Vec::new() };
    let names = format!("The load leaves out these steps: `{}`.", first.left_out.join("`, `"));
    [&[names], &first.refusals[..]].concat()
}
