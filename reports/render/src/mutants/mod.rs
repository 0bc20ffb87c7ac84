//! The detection score: which known bugs are found, by whom, after how many seeds. Its JSON form is `mutants.json`,
//! which a later run can be compared with.

mod markdown;
#[cfg(test)]
mod tests;

use crate::format::{count, rate};
use crate::model::BuildInfo;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Seeds that make a bug a rare one.
const MANY_SEEDS: f64 = 50.0;

/// Known bugs, and what became of each.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MutantReport {
    /// The program that hunted.
    pub build: BuildInfo,
    /// What was swept without any bug, to see that nothing is found then.
    pub control: Option<MutantCampaign>,
    /// One for each bug.
    pub mutants: Vec<MutantScore>,
}

/// A known bug, and the campaigns that hunted it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MutantScore {
    /// Name of the patch.
    pub name: String,
    /// What is wrong.
    pub bug: String,
    /// Where it was seen.
    pub seen: String,
    /// Who ought to find it.
    pub judge: String,
    /// What it was hunted with.
    pub scenario: String,
    /// What is missing for it to be found, where that is known.
    pub missing: Option<String>,
    /// From different first seeds, one strategy after the other. The last one of each may have run out of time.
    pub campaigns: Vec<MutantCampaign>,
}

/// Seeds until a bug was found, or the time was over.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct MutantCampaign {
    /// How its plans were chosen; empty in reports that knew one way only, and where no seeds were run.
    #[serde(default)]
    pub strategy: String,
    /// Its first seed.
    pub first_seed: u64,
    /// Seeds that ran.
    pub seeds: u64,
    /// Processor time that they took.
    pub core_seconds: f64,
    /// The judge that found something; `None`: nobody did.
    pub found_by: Option<String>,
    /// Its evidence.
    pub evidence: String,
    /// How small its failing case became, if a smaller one was looked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shrunk: Option<ShrunkCase>,
    /// What was found of the smallest case's cause, if it was looked for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explained: Option<ExplainedCase>,
    /// How seeds failed that count as no find, such as by a panic in a library.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub mistaken_for: BTreeSet<String>,
}

/// What `storm explain` has found out about a case.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ExplainedCase {
    /// Kind of the fault at which the run parts from one that holds.
    pub decided_by: Option<String>,
    /// Simulated time from which on all continuations fail; 0 if it fails with any seed.
    pub too_late_seconds: Option<f64>,
    /// Marks and log lines that tell failing runs from those that hold.
    pub signs: u64,
    /// How long it took.
    pub wall_seconds: f64,
}

/// What is left of a failing case when everything is gone that it does not need.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShrunkCase {
    /// Faults of the plan that failed first.
    pub faults_before: u64,
    /// Faults of the smallest one.
    pub faults: u64,
    /// Lines of its file, without comments and empty ones.
    pub lines: u64,
}

impl ShrunkCase {
    /// `text` is the file with the smallest plan.
    pub fn of(faults_before: u64, faults: u64, text: &str) -> Self {
        let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).count() as u64;
        ShrunkCase { faults_before, faults, lines }
    }
}

impl MutantScore {
    /// The campaigns of a strategy, or without any seeds.
    fn by(&self, strategy: &str) -> impl Iterator<Item = &MutantCampaign> {
        self.campaigns.iter().filter(move |campaign| [strategy, ""].contains(&campaign.strategy.as_str()))
    }

    /// True if it was found within its time.
    pub fn is_found(&self) -> bool {
        self.campaigns.iter().any(|campaign| campaign.found_by.is_some())
    }

    /// Seeds to the find: the median, least and most. `None` if the strategy never found it.
    pub fn seeds(&self, strategy: &str) -> Option<[f64; 3]> {
        self.effort(strategy, |campaign| campaign.seeds as f64)
    }

    /// Processor seconds to the find: the median, least and most. `None` if the strategy never found it.
    pub fn core_seconds(&self, strategy: &str) -> Option<[f64; 3]> {
        self.effort(strategy, |campaign| campaign.core_seconds)
    }

    /// A campaign that ran out of time would have needed more than it had. It counts with that much where this makes
    /// the figures worse: those of the lucky ones alone would flatter.
    fn effort(&self, strategy: &str, of: fn(&MutantCampaign) -> f64) -> Option<[f64; 3]> {
        let [typical, ..] = spread(self.by(strategy).filter(|it| it.found_by.is_some()).map(of).collect())?;
        spread(self.by(strategy).filter(|it| it.found_by.is_some() || of(it) > typical).map(of).collect())
    }

    /// What the figures of a strategy rest on: its campaigns that found the bug, and those that were begun.
    pub(crate) fn finds(&self, strategy: &str) -> (u64, u64) {
        let finds = self.by(strategy).filter(|campaign| campaign.found_by.is_some());
        (finds.count() as u64, self.by(strategy).count() as u64)
    }

    /// The scenario and the faults of its seeds; `None` if a test is its judge.
    pub(crate) fn hunted_with(&self) -> Option<&str> {
        self.is_for_seeds().then_some(self.scenario.as_str())
    }

    /// What a reader should know beside the judges: who was expected, and what else it was taken for.
    pub(crate) fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        if self.is_found() && !self.found_by().contains(&self.judge.as_str()) {
            remarks.push(format!("expected: {}", self.judge));
        }
        let others: BTreeSet<&String> = self.campaigns.iter().flat_map(|it| &it.mistaken_for).collect();
        remarks.extend(others.into_iter().map(|other| format!("mistaken for {other}")));
        remarks
    }

    /// True if seeds hunt it, and no test that was written for it.
    fn is_for_seeds(&self) -> bool {
        !self.judge.starts_with("test ") && self.judge != "determinism check"
    }

    fn explained(&self) -> Option<&ExplainedCase> {
        self.campaigns.iter().find_map(|campaign| campaign.explained.as_ref())
    }

    /// How small its first failing case became.
    pub fn shrunk(&self) -> Option<ShrunkCase> {
        self.campaigns.iter().find_map(|campaign| campaign.shrunk)
    }

    /// Judges that found it, each once.
    pub fn found_by(&self) -> Vec<&str> {
        let mut judges: Vec<&str> =
            self.campaigns.iter().filter_map(|campaign| campaign.found_by.as_deref()).collect();
        judges.sort_unstable();
        judges.dedup();
        judges
    }
}

fn spread(mut values: Vec<f64>) -> Option<[f64; 3]> {
    values.sort_by(f64::total_cmp);
    Some([*values.get(values.len() / 2)?, *values.first()?, *values.last()?])
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    spread(values.collect()).map_or(0.0, |[median, ..]| median)
}

impl MutantReport {
    /// Those that `before` had found and this report has not.
    pub fn lost_since(&self, before: &MutantReport) -> Vec<&str> {
        let was_found = |name: &str| before.mutants.iter().any(|old| old.name == name && old.is_found());
        let lost = self.mutants.iter().filter(|mutant| !mutant.is_found() && was_found(&mutant.name));
        lost.map(|mutant| mutant.name.as_str()).collect()
    }

    /// Strategies in the order in which they hunted; a nameless one if reports do not say.
    pub(crate) fn strategies(&self) -> Vec<&str> {
        let mut found = Vec::new();
        for campaign in self.mutants.iter().flat_map(|mutant| &mutant.campaigns) {
            let strategy = campaign.strategy.as_str();
            if !strategy.is_empty() && !found.contains(&strategy) {
                found.push(strategy);
            }
        }
        if found.is_empty() { vec![""] } else { found }
    }

    /// One line for all, with the figures of the first strategy.
    pub fn sentence(&self) -> String {
        let strategies = self.strategies();
        let found: Vec<&MutantScore> = self.mutants.iter().filter(|mutant| mutant.is_found()).collect();
        let median = |of: fn(&MutantScore, &str) -> Option<[f64; 3]>| {
            median(
                found
                    .iter()
                    .filter(|mutant| mutant.is_for_seeds())
                    .filter_map(|mutant| Some(of(mutant, strategies[0])?[0])),
            )
        };
        format!(
            "{} of {} known bugs found; the median bug takes {} seeds and {} CPU seconds{}",
            found.len(),
            self.mutants.len(),
            count(median(MutantScore::seeds) as u64),
            rate(median(MutantScore::core_seconds)),
            if strategies.len() > 1 { format!(" with {}", strategies[0]) } else { String::new() },
        )
    }

    /// How many were found by seeds and how many by tests; `None` if there are no tests.
    pub(crate) fn split(&self) -> Option<String> {
        let (seeds, tests): (Vec<_>, Vec<_>) = self.mutants.iter().partition(|mutant| mutant.is_for_seeds());
        let found = |all: &[&MutantScore]| {
            format!("{} of {}", all.iter().filter(|it| it.is_found()).count(), all.len())
        };
        (!tests.is_empty()).then(|| {
            format!("Seeds find {}; tests find {}, which the medians exclude", found(&seeds), found(&tests))
        })
    }

    /// How many of the smallest cases were explained; `None` if nobody looked.
    pub(crate) fn explaining(&self) -> Option<String> {
        let cases: Vec<_> = self.mutants.iter().filter_map(|it| it.shrunk().zip(it.explained())).collect();
        let with_faults = cases.iter().filter(|(size, _)| size.faults > 0).count();
        let parted = cases.iter().filter(|(_, case)| case.decided_by.is_some()).count();
        let timed = cases.iter().filter(|(_, case)| case.too_late_seconds.is_some()).count();
        let (all, seconds) = (cases.len(), rate(median(cases.iter().map(|(_, case)| case.wall_seconds))));
        (all > 0).then(|| {
            format!(
                "Explained: the deciding fault for {parted} of {with_faults} with faults, the point of no return \
             for {timed} of {all}, in a median of {seconds} s"
            )
        })
    }

    /// The medians of what is left of failing cases, and a sentence on them; `None` if nobody looked.
    pub(crate) fn shrinking(&self) -> Option<(ShrunkCase, String)> {
        let cases: Vec<ShrunkCase> = self.mutants.iter().filter_map(MutantScore::shrunk).collect();
        let median = |of: fn(&ShrunkCase) -> u64| median(cases.iter().map(|case| of(case) as f64)) as u64;
        let (faults_before, faults) = (median(|case| case.faults_before), median(|case| case.faults));
        let lines = median(|case| case.lines);
        let sentence = format!(
            "The median of {} failing cases shrinks from {faults_before} faults to {faults}, in {lines} lines",
            cases.len()
        );
        (!cases.is_empty()).then_some((ShrunkCase { faults_before, faults, lines }, sentence))
    }

    /// How the other strategies do where the first one takes long, and where they do worst. Bugs that only one of two
    /// finds are named.
    pub(crate) fn comparisons(&self) -> Vec<String> {
        let strategies = self.strategies();
        strategies[1..].iter().flat_map(|other| self.compared(strategies[0], other)).collect()
    }

    fn compared(&self, first: &str, other: &str) -> Vec<String> {
        let hunted =
            self.mutants.iter().filter(|mutant| mutant.campaigns.iter().all(|it| !it.strategy.is_empty()));
        let (mut slow, mut worst, mut only) = (Vec::new(), (0.0, ""), [Vec::new(), Vec::new()]);
        for mutant in hunted {
            let name = mutant.name.as_str();
            match (mutant.core_seconds(first), mutant.core_seconds(other)) {
                (Some([one, ..]), Some([two, ..])) => {
                    if mutant.seeds(first).is_some_and(|[seeds, ..]| seeds > MANY_SEEDS) {
                        slow.push((one, two));
                    }
                    if two / one > worst.0 {
                        worst = (two / one, name);
                    }
                }
                (Some(_), None) => only[0].push(name),
                (None, Some(_)) => only[1].push(name),
                (None, None) => {}
            }
        }
        let mut out = Vec::new();
        if !slow.is_empty() {
            let one = rate(median(slow.iter().map(|(one, _)| *one)));
            let two = rate(median(slow.iter().map(|(_, two)| *two)));
            let text = format!("Median for bugs that take {first} over {MANY_SEEDS} seeds ({})", slow.len());
            out.push(format!("{text}: {first} {one} CPU seconds, {other} {two}."));
        }
        if worst.0 > 0.0 {
            let (times, name) = worst;
            out.push(format!("At worst {other} takes {times:.1} times as long as {first}: {name}."));
        }
        for (strategy, names) in [first, other].into_iter().zip(only).filter(|(_, names)| !names.is_empty()) {
            out.push(format!("Found only by {strategy}: {}.", names.join(", ")));
        }
        out
    }
}
