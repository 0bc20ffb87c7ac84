//! What each step of an architecture buys: the highest rate that each stage carries, one below the other.
//!
//! Leaves out the page, which is [`crate::html::journey`].

use crate::format::{clip, micros, rate};
use crate::model::{LoadReport, LoadStep};
use crate::totals::{highest_carried, is_valid};
use serde::{Deserialize, Serialize};

/// Columns of the longest bar.
const BAR: usize = 28;
const WIDTH: usize = 100;

/// A stage of the architecture, and the load that searched for its highest rate.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Stage {
    /// Its name, for example `threads`.
    pub name: String,
    /// What it is, in a few words.
    pub what: String,
    /// The search.
    pub load: LoadReport,
}

/// What a stage reached.
pub(crate) struct Reach<'a> {
    pub stage: &'a Stage,
    /// The step with the highest rate that was carried.
    pub best: Option<&'a LoadStep>,
    /// No higher rate was missed: the stage may carry more than could be offered.
    pub is_open: bool,
    /// How many times the rate of the stage before.
    pub gain: Option<f64>,
    /// Share of the highest rate of all stages.
    pub share: f64,
}

impl Reach<'_> {
    /// `1,240/s`, or `at least 1,240/s`.
    pub fn rate(&self) -> String {
        match self.best {
            None => "none".to_owned(),
            Some(best) if self.is_open => format!("at least {}/s", rate(best.target_rps)),
            Some(best) => format!("{}/s", rate(best.target_rps)),
        }
    }

    /// `x 2.9`; empty for the first stage.
    pub fn gain(&self) -> String {
        self.gain.map_or_else(String::new, |gain| format!("x {gain:.1}"))
    }

    /// The 99th percentile at that rate.
    pub fn p99(&self) -> String {
        self.best.map_or_else(String::new, |best| micros(best.intended.p99_us))
    }
}

/// Every stage, compared with the one before it and with the best.
pub(crate) fn reached(stages: &[Stage]) -> Vec<Reach<'_>> {
    let rate = |stage: &Stage| highest_carried(&stage.load).map(|best| best.target_rps);
    let highest = stages.iter().filter_map(rate).fold(0.0, f64::max);
    let mut before = None;
    let mut all = Vec::new();
    for stage in stages {
        let best = highest_carried(&stage.load);
        let carried = rate(stage);
        let is_missed = |step: &LoadStep| is_valid(step) && !step.carried && Some(step.target_rps) > carried;
        all.push(Reach {
            stage,
            best,
            is_open: !stage.load.steps.iter().any(is_missed),
            gain: carried.zip(before).map(|(carried, before): (f64, f64)| carried / before),
            share: carried.map_or(0.0, |carried| carried / highest),
        });
        before = carried;
    }
    all
}

/// A bar for each stage, with a line break at the end of each.
pub fn text(stages: &[Stage]) -> String {
    let line = |reach: &Reach<'_>| {
        let bar = "█".repeat((reach.share * BAR as f64).round() as usize);
        let (name, what) = (&reach.stage.name, &reach.stage.what);
        let (rate, gain) = (reach.rate(), reach.gain());
        let p99 = if reach.best.is_some() { format!("p99 {}", reach.p99()) } else { String::new() };
        let line = format!("{name:<11}{bar:<BAR$}{rate:>17}{gain:>8}  {p99:<13} {what}");
        clip(line.trim_end(), WIDTH) + "\n"
    };
    reached(stages).iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::Validity;

    /// A stage whose steps were carried, missed or invalid.
    fn stage(name: &str, steps: &[(f64, &str)]) -> Stage {
        let step = |(target_rps, what): &(f64, &str)| LoadStep {
            target_rps: *target_rps,
            carried: *what == "carried",
            validity: match *what {
                "invalid" => Validity::Invalid("late".to_owned()),
                _ => Validity::Valid,
            },
            ..LoadStep::default()
        };
        let load = LoadReport { steps: steps.iter().map(step).collect(), ..LoadReport::default() };
        Stage { name: name.to_owned(), what: "what it is".to_owned(), load }
    }

    #[test]
    fn each_stage_is_compared_with_the_one_before() {
        let stages = [
            stage("sequential", &[(200.0, "carried"), (500.0, "missed"), (400.0, "carried")]),
            stage("threads", &[(1_000.0, "carried"), (500.0, "missed"), (2_000.0, "invalid")]),
            stage("async", &[(50.0, "missed")]),
            stage("cluster", &[(800.0, "carried"), (900.0, "missed")]),
        ];
        let all = reached(&stages);
        let rates: Vec<String> = all.iter().map(Reach::rate).collect();
        // A miss below the highest rate, and a rate that the generator could not offer, are no limit.
        assert_eq!(rates, ["400/s", "at least 1,000/s", "none", "800/s"]);
        let gains: Vec<String> = all.iter().map(Reach::gain).collect();
        assert_eq!(gains, ["", "x 2.5", "", ""]);
        let text = text(&stages);
        let bars: Vec<usize> = text.lines().map(|line| line.matches('█').count()).collect();
        assert_eq!(bars, [11, 28, 0, 22]);
        assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
    }
}
