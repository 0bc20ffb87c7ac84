//! Rates that were driven more than once: the worst repeat counts. INVALID steps count neither way.

use crate::model::{LoadReport, LoadStep, Validity};

/// Does a valid step pass?
pub(crate) type Passes = fn(&LoadStep) -> bool;

/// The steps of each run.
pub(crate) fn runs(load: &LoadReport) -> impl Iterator<Item = &[LoadStep]> {
    let begins = [0].into_iter().chain(load.repeats_from.iter().copied());
    let ends = load.repeats_from.iter().copied().chain([load.steps.len()]);
    begins.zip(ends).filter_map(|(begin, end)| load.steps.get(begin..end))
}

/// The steps whose figures may be used.
pub(crate) fn valid(steps: &[LoadStep]) -> impl Iterator<Item = &LoadStep> {
    steps.iter().filter(|step| step.validity == Validity::Valid)
}

/// The valid steps of one rate.
pub(crate) fn at_rate(steps: &[LoadStep], rps: f64) -> impl Iterator<Item = &LoadStep> {
    valid(steps).filter(move |step| step.target_rps.total_cmp(&rps).is_eq())
}

/// The highest rate that passed every time, below the limit of every run; of its steps, that with the worst p99.
pub(crate) fn highest_passing(load: &LoadReport, passes: Passes) -> Option<&LoadStep> {
    // Searches for the knee drive different rates: one that only the best run reached has failed in none.
    let limits = runs(load).filter_map(|run| lowest_failing(run, highest(run, None, passes), passes));
    highest(&load.steps, limits.map(|step| step.target_rps).reduce(f64::min), passes)
}

/// The step of the lowest rate that failed above that of another step.
pub(crate) fn lowest_failing<'a>(
    steps: &'a [LoadStep],
    above: Option<&LoadStep>,
    passes: Passes,
) -> Option<&'a LoadStep> {
    valid(steps)
        .filter(|step| !passes(step) && above.is_none_or(|above| step.target_rps > above.target_rps))
        .min_by(|left, right| left.target_rps.total_cmp(&right.target_rps))
}

fn highest(steps: &[LoadStep], below_rps: Option<f64>, passes: Passes) -> Option<&LoadStep> {
    valid(steps)
        .filter(|step| below_rps.is_none_or(|limit| step.target_rps < limit))
        .filter(|step| at_rate(steps, step.target_rps).all(passes))
        .max_by(|left, right| {
            left.target_rps
                .total_cmp(&right.target_rps)
                .then(left.intended.p99_us.cmp(&right.intended.p99_us))
        })
}
