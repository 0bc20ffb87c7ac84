//! The knee of a load by three rules, each with its interval. Leaves out which rates are driven to find it.
//!
//! Only valid steps count: where the generator gave up before the cluster did, the knee has no upper bound.

use crate::format::{plural, rate};
use crate::model::{Knee, KneeRule, LoadReport, LoadStep};
use crate::repeats::{Passes, at_rate, highest_passing, valid};

/// Share of the arrivals that must succeed.
const GOODPUT: f64 = 0.99;
/// Factor by which p99 must rise beyond a bend. Kneedle normalizes, and would find one in the noise of a flat curve.
const LEAST_RISE: f64 = 2.0;

impl KneeRule {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Slo => "SLO breach",
            Self::Goodput => "goodput < 99 %",
            Self::Kneedle => "Kneedle on p99",
        }
    }
}

impl Knee {
    /// `9,800/s, interval 9,800 to 10,000/s (3 valid steps)`
    pub(crate) fn text(&self) -> String {
        let steps = plural(self.repeats, "valid step");
        match [self.rps, self.low_rps, self.high_rps].map(|rps| rps.map(rate)) {
            [Some(rps), Some(low), Some(high)] => format!("{rps}/s, interval {low} to {high}/s ({steps})"),
            [Some(rps), ..] => {
                format!("at least {rps}/s ({steps}); no valid step above it breached the limit")
            }
            [None, _, Some(high)] => format!("below {high}/s"),
            [None, _, None] => "not found among the valid steps".to_owned(),
        }
    }
}

/// The knee by each rule.
pub fn knees(load: &LoadReport) -> Vec<Knee> {
    let found = [
        (KneeRule::Slo, threshold(load, |step| step.carried)),
        (KneeRule::Goodput, threshold(load, has_goodput)),
        (KneeRule::Kneedle, kneedle(&p99_curve(load)).map_or([None; 3], |rates| rates.map(Some))),
    ];
    let knees = found.into_iter().map(|(rule, [low_rps, rps, high_rps])| {
        let repeats = rps.map_or(0, |rps| at_rate(&load.steps, rps).count() as u64);
        Knee { rule, rps, low_rps, high_rps, repeats }
    });
    knees.collect()
}

/// Successes that came at a lower rate do not make up for the one that was offered.
fn has_goodput(step: &LoadStep) -> bool {
    // A rate and a time need not make a whole number of arrivals.
    let has_the_rate = (step.ok + 1) as f64 >= GOODPUT * step.target_rps * step.duration_seconds;
    step.ok as f64 >= GOODPUT * step.offered as f64 && (step.carried || has_the_rate)
}

/// The rates that have a valid step, ascending.
fn rates(load: &LoadReport) -> Vec<f64> {
    let mut rates: Vec<f64> = valid(&load.steps).map(|step| step.target_rps).collect();
    rates.sort_by(f64::total_cmp);
    rates.dedup();
    rates
}

/// Lower end, knee and upper end: from the highest rate that always passed to the lowest above all that ever did,
/// so that repeats which disagree widen the interval. Where none is above them, to the highest that was driven.
fn threshold(load: &LoadReport, passes: Passes) -> [Option<f64>; 3] {
    let low = highest_passing(load, passes).map(|step| step.target_rps);
    let ever = valid(&load.steps).filter(|step| passes(step)).map(|step| step.target_rps).reduce(f64::max);
    let never = rates(load).into_iter().find(|rps| Some(*rps) > ever);
    [low, low, never.or(ever.filter(|_| ever > low))]
}

/// The median p99 of each rate at which something succeeded.
fn p99_curve(load: &LoadReport) -> Vec<(f64, f64)> {
    let point = |rps: f64| {
        let steps = at_rate(&load.steps, rps).filter(|step| step.ok > 0);
        let mut all: Vec<u64> = steps.map(|step| step.intended.p99_us).collect();
        all.sort_unstable();
        all.get(all.len() / 2).map(|p99_us| (rps, *p99_us as f64))
    };
    rates(load).into_iter().filter_map(point).collect()
}

/// Kneedle for a convex, rising curve, with sensitivity 1 and without smoothing: the rate that lies farthest below the
/// diagonal of the unit square, between its two neighbours.
fn kneedle(curve: &[(f64, f64)]) -> Option<[f64; 3]> {
    let (first, last) = (*curve.first()?, *curve.last()?);
    let least = curve.iter().map(|point| point.1).reduce(f64::min)?;
    let most = curve.iter().map(|point| point.1).reduce(f64::max)?;
    let depth = |(x, y): (f64, f64)| (x - first.0) / (last.0 - first.0) - (y - least) / (most - least);
    let place =
        (1..curve.len() - 1).max_by(|left, right| depth(curve[*left]).total_cmp(&depth(curve[*right])))?;
    let threshold = depth(curve[place]) - 1.0 / (curve.len() - 1) as f64;
    let is_bend =
        curve[place..].iter().any(|point| depth(*point) < threshold) && last.1 >= LEAST_RISE * curve[place].1;
    is_bend.then(|| [place - 1, place, place + 1].map(|place| curve[place].0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{LatencySummary, Report, Validity};
    use crate::terminal::{Options, screen};

    /// Steps of 1,000 arrivals as (rate, p99 in ms, successes); they are carried below 10 ms.
    fn load(steps: &[(f64, u64, u64)]) -> LoadReport {
        let steps = steps.iter().map(|&(target_rps, p99_ms, ok)| LoadStep {
            target_rps,
            offered: 1_000,
            ok,
            carried: p99_ms < 10,
            intended: LatencySummary { p99_us: p99_ms * 1_000, ..LatencySummary::default() },
            ..LoadStep::default()
        });
        LoadReport { steps: steps.collect(), ..LoadReport::default() }
    }

    #[test]
    fn late_successes_are_no_goodput() {
        let mut load = load(&[(100.0, 2, 1_000), (200.0, 20, 1_000), (300.0, 900, 1_000)]);
        for step in &mut load.steps {
            step.duration_seconds = 1_000.0 / step.target_rps.min(200.0);
        }
        assert_eq!(knees(&load)[1].text(), "200/s, interval 200 to 300/s (1 valid step)");
    }

    #[test]
    fn each_rule_has_a_knee_of_its_own_in_every_form() {
        let mut load = load(&[
            (100.0, 2, 1_000),
            (200.0, 3, 1_000),
            (300.0, 12, 1_000),
            (400.0, 500, 990),
            (500.0, 900, 989),
        ]);
        load.knees = knees(&load);
        let texts: Vec<String> = load.knees.iter().map(Knee::text).collect();
        let expected = [
            "200/s, interval 200 to 300/s (1 valid step)",
            "400/s, interval 400 to 500/s (1 valid step)",
            "300/s, interval 200 to 400/s (1 valid step)",
        ];
        assert_eq!(texts, expected);
        let report = Report { load: Some(load), ..Report::default() };
        for form in [crate::html::page(&report), screen(&report, &Options::default())] {
            assert!(expected.into_iter().all(|text| form.contains(text)), "{form}");
        }
    }

    #[test]
    fn repeats_that_disagree_widen_the_interval() {
        let steps = [(100.0, 2), (300.0, 50), (200.0, 9), (200.0, 11), (100.0, 2)];
        let found = knees(&load(&steps.map(|(rps, p99_ms)| (rps, p99_ms, 1_000))));
        assert_eq!(found[0].text(), "100/s, interval 100 to 300/s (2 valid steps)");
    }

    #[test]
    fn an_invalid_rate_is_no_breach() {
        let mut load = load(&[(100.0, 2, 1_000), (200.0, 2, 1_000), (300.0, 900, 10)]);
        load.steps[2].validity = Validity::Invalid("late".to_owned());
        let found = knees(&load);
        assert!(found[..2].iter().all(|knee| knee.text().starts_with("at least 200/s")), "{found:?}");
        assert_eq!(found[2].rps, None);
    }

    #[test]
    fn flat_and_straight_curves_have_no_bend() {
        for p99 in [[5.0; 5], [5.0, 5.1, 5.0, 5.0, 6.0], [1.0, 20.0, 40.0, 60.0, 80.0]] {
            let curve: Vec<(f64, f64)> = [1.0, 2.0, 3.0, 4.0, 5.0].into_iter().zip(p99).collect();
            assert_eq!(kneedle(&curve), None, "{p99:?}");
        }
        assert_eq!((kneedle(&[]), kneedle(&[(1.0, 1.0)])), (None, None));
    }
}
