//! What campaigns of one kind have found so far, and where the next one goes on. Its JSON form is what
//! `storm campaign --state` keeps; [`crate::html::trend`] shows it.

use crate::bisection::Bisection;
use crate::causes::causes;
use crate::findings::MOST_LETTERS;
use crate::format::clip;
use crate::model::{BuildInfo, DetectionScore, Report, SeedResult, SeedVerdict};
use crate::record::{CaseOutcome, KeptCase};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The checker of a finding that names none: an invariant of the scenario's own.
pub const INVARIANT: &str = "invariant";
/// Beyond one for each cause, a campaign adds cases until a kind of failure has so many: one bug fails many seeds.
const MOST_CASES: usize = 10;

/// Campaigns over time, and the cases that they have found.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Trend {
    /// Arguments of `storm` that say what is run; empty for the usual.
    pub scenario: String,
    /// The seed that the next campaign begins with.
    pub next_seed: u64,
    /// The oldest first.
    pub campaigns: Vec<PastCampaign>,
    /// Whatever failed once, the oldest first.
    pub cases: Vec<KnownCase>,
}

/// A campaign in figures.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PastCampaign {
    /// The program.
    pub build: BuildInfo,
    /// When it began, RFC 3339 in UTC.
    pub started_at: String,
    /// Its first seed.
    pub first_seed: u64,
    /// Seeds that ran.
    pub seeds: u64,
    /// Seeds that broke a law.
    pub violated: u64,
    /// Seeds that say nothing about the cluster.
    pub harness_faults: u64,
    /// Wall time of the seeds.
    pub seconds: f64,
    /// Which known bugs were found, if it was told.
    #[serde(default)]
    pub score: Option<DetectionScore>,
}

/// A run that failed once, and is run again by each campaign.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownCase {
    /// Name of its case file, without a folder.
    pub file: String,
    /// Its seed.
    pub seed: u64,
    /// What it broke when it last began to fail.
    pub reason: String,
    /// Commit at which it was found.
    pub found: String,
    /// What came of it when it was last run.
    pub state: CaseState,
    /// Commit at which this was first seen.
    pub since: String,
    /// Which commit made it fail, if that was looked for since it last began to.
    #[serde(default)]
    pub bisection: Option<Bisection>,
}

/// What came of a known case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CaseState {
    /// It still fails, or fails again.
    #[default]
    Fails,
    /// It holds now.
    Fixed,
    /// Its plan means nothing to the program of today.
    Outdated,
}

/// All campaigns of a commit.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct CommitTotal {
    /// The commit, and whether there were changes.
    pub commit: String,
    /// When its first campaign began.
    pub started_at: String,
    pub seeds: u64,
    pub violated: u64,
    pub harness_faults: u64,
    pub seconds: f64,
    /// That of its last campaign that had one.
    pub score: Option<DetectionScore>,
}

impl CommitTotal {
    /// Seeds that failed, of 1,000.
    pub fn failed_in_1000(&self) -> f64 {
        (self.violated + self.harness_faults) as f64 / self.seeds as f64 * 1e3
    }

    pub fn seeds_per_second(&self) -> f64 {
        self.seeds as f64 / self.seconds
    }
}

impl KnownCase {
    /// The judge that its reason names.
    pub fn judge(&self) -> &str {
        self.reason.split_once(':').map_or(self.reason.as_str(), |(judge, _)| judge)
    }

    /// Takes in a run of it at `commit`, as [`KnownCase::became`] does. A new failure brings its reason.
    pub fn ran(&mut self, result: &SeedResult, commit: &str) -> Option<String> {
        // What is set aside is not fixed.
        if result.is_set_aside() {
            return None;
        }
        if result.verdict == SeedVerdict::Held {
            return self.became(CaseState::Fixed, commit);
        }
        if self.state != CaseState::Fails {
            self.reason = reason(result);
        }
        self.became(CaseState::Fails, commit)
    }

    /// Takes in a test of it at `commit`, and adds its past to the reason of that. A pass without evidence changes nothing.
    #[doc(hidden)]
    pub fn retested(&mut self, kept: &mut KeptCase, commit: &str) -> Option<String> {
        let (before, since) = (self.state, self.since.clone());
        let news = match (kept.outcome, &kept.result) {
            (CaseOutcome::Fixed, _) => self.became(CaseState::Fixed, commit),
            // To rename a machine mends no bug.
            (CaseOutcome::Outdated, _) if before == CaseState::Fails => {
                kept.outcome = CaseOutcome::Unproven;
                kept.reason +=
                    &format!("; it has failed since {since}, so make it fit the system, or delete it");
                return None;
            }
            (CaseOutcome::Outdated, _) => self.became(CaseState::Outdated, commit),
            (_, Some(result)) if result.verdict != SeedVerdict::Held => self.ran(result, commit),
            _ => return None,
        };
        kept.reason += &match (before, self.state) {
            (CaseState::Fails, CaseState::Fails) => format!("; it still fails, as it has since {since}"),
            (CaseState::Fails, CaseState::Fixed) => format!("; it had failed since {since}"),
            (CaseState::Fixed, CaseState::Fails) => format!("; it FAILS AGAIN, and had passed since {since}"),
            _ => String::new(),
        };
        news
    }

    /// Takes in what came of it at `commit`. Gives what there is to say, where that has changed.
    pub fn became(&mut self, state: CaseState, commit: &str) -> Option<String> {
        if state == self.state {
            return None;
        }
        let said = match (self.state, state) {
            (CaseState::Outdated, CaseState::Fixed) => "passes".to_owned(),
            (_, CaseState::Fixed) => format!("is fixed; it had failed since {}", self.since),
            (CaseState::Fixed, CaseState::Fails) => {
                format!("FAILS AGAIN; it had passed since {}", self.since)
            }
            (_, CaseState::Fails) => "fails".to_owned(),
            (_, CaseState::Outdated) => "can no longer be run".to_owned(),
        };
        (self.state, self.since) = (state, commit.to_owned());
        if state == CaseState::Fails {
            self.bisection = None;
        }
        Some(said)
    }
}

impl Trend {
    /// Takes in a campaign. Gives the results that became cases; their files are the caller's to write.
    pub fn add<'a>(&mut self, report: &'a Report) -> Vec<(KnownCase, &'a SeedResult)> {
        let Some(simulation) = report.simulation.as_ref().filter(|simulation| simulation.ran() > 0) else {
            return Vec::new();
        };
        let count = |verdict| simulation.seeds.iter().filter(|seed| seed.verdict == verdict).count() as u64;
        // Shards have every nth seed: where one is missing, the others reach to the end all the same.
        let covered =
            if simulation.missing_shards.is_empty() { simulation.ran() } else { simulation.seeds_requested };
        // A campaign that runs for a time may have left seeds out.
        let reached =
            simulation.seeds.iter().map(|it| it.seed.wrapping_sub(simulation.first_seed).saturating_add(1));
        self.next_seed = simulation.first_seed.wrapping_add(reached.fold(covered, u64::max));
        self.campaigns.push(PastCampaign {
            build: report.build.clone(),
            started_at: report.started_at.clone(),
            first_seed: simulation.first_seed,
            seeds: simulation.ran(),
            violated: count(SeedVerdict::Violated),
            harness_faults: count(SeedVerdict::HarnessFault),
            seconds: simulation.elapsed_seconds,
            score: simulation.score.clone(),
        });
        let mut found: Vec<(KnownCase, &SeedResult)> = Vec::new();
        let causes = causes(simulation);
        let mut runs: BTreeMap<u64, u64> = BTreeMap::new();
        for result in simulation.seeds.iter().filter(|seed| seed.verdict != SeedVerdict::Held) {
            let run = runs.entry(result.seed).or_default();
            *run += 1;
            let case = case(result, *run, &report.build.commit);
            let kind = kind_of_failure(&case.reason);
            let alike = found.iter().filter(|(other, _)| kind_of_failure(&other.reason) == kind).count();
            let is_known = self.cases.iter().any(|known| known.file == case.file);
            let among_others =
                causes.iter().find(|it| it.others.iter().any(|other| std::ptr::eq(*other, result)));
            // Until a cause is minimized, that its seeds share it is only a guess.
            let is_wanted = among_others.is_none_or(|cause| {
                alike < MOST_CASES && (cause.shown.smallest.is_none() || result.smallest.is_some())
            });
            if is_wanted && !is_known {
                self.cases.push(case.clone());
                found.push((case, result));
            }
        }
        found
    }

    /// The campaigns of each commit together, the oldest first.
    pub(crate) fn by_commit(&self) -> Vec<CommitTotal> {
        let mut totals: Vec<CommitTotal> = Vec::new();
        for campaign in &self.campaigns {
            let BuildInfo { commit, dirty, .. } = &campaign.build;
            let commit = if *dirty { format!("{commit} (dirty)") } else { commit.clone() };
            let place = totals.iter().position(|total| total.commit == commit).unwrap_or_else(|| {
                let started_at = campaign.started_at.clone();
                totals.push(CommitTotal { commit, started_at, ..CommitTotal::default() });
                totals.len() - 1
            });
            let total = &mut totals[place];
            total.seeds += campaign.seeds;
            total.violated += campaign.violated;
            total.harness_faults += campaign.harness_faults;
            total.seconds += campaign.seconds;
            if campaign.score.is_some() {
                total.score.clone_from(&campaign.score);
            }
        }
        totals
    }
}

/// Who found a failure; nobody where the harness failed.
/// What failures with one cause have in common, from a reason such as `durability: …`: the checker. All invariants of a
/// scenario's own share one, so they are told apart by the first words of their evidence that hold no number.
pub fn kind_of_failure(reason: &str) -> String {
    match reason.split_once(':') {
        Some((INVARIANT, evidence)) => {
            let words = evidence.lines().next().unwrap_or_default().split_whitespace();
            let words = words.filter(|word| !word.contains(|letter: char| letter.is_ascii_digit()));
            format!("{INVARIANT}: {}", words.take(8).collect::<Vec<_>>().join(" "))
        }
        Some((checker, _)) => checker.to_owned(),
        None => reason.to_owned(),
    }
}

fn reason(result: &SeedResult) -> String {
    let reason = match (result.violations.first(), &result.harness_fault) {
        (Some(violation), _) => format!("{}: {}", violation.judge, violation.evidence),
        (None, Some(fault)) => format!("harness fault: {fault}"),
        (None, None) => "no reason given".to_owned(),
    };
    clip(&reason, MOST_LETTERS)
}

/// The case of a seed's `run`th failure: varied plans of a guided campaign may share a seed.
fn case(result: &SeedResult, run: u64, commit: &str) -> KnownCase {
    let again = if run > 1 { format!("-{run}") } else { String::new() };
    KnownCase {
        file: format!("{commit}-seed-{}{again}.toml", result.seed),
        seed: result.seed,
        reason: reason(result),
        found: commit.to_owned(),
        state: CaseState::Fails,
        since: commit.to_owned(),
        bisection: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::{SimulationReport, ViolationReport};

    /// Seeds from `first_seed` on, of which those with a judge failed.
    fn campaign(commit: &str, first_seed: u64, judges: &[&str]) -> Report {
        let seeds = judges.iter().zip(first_seed..).map(|(judge, seed)| {
            let violation = ViolationReport { judge: (*judge).into(), ..ViolationReport::default() };
            let verdict = if judge.is_empty() { SeedVerdict::Held } else { SeedVerdict::Violated };
            let violations = if judge.is_empty() { Vec::new() } else { vec![violation] };
            SeedResult { seed, verdict, violations, ..SeedResult::default() }
        });
        let simulation = SimulationReport {
            first_seed,
            seeds_requested: judges.len() as u64,
            seeds: seeds.collect(),
            elapsed_seconds: 2.0,
            ..SimulationReport::default()
        };
        let build = BuildInfo { commit: commit.into(), ..BuildInfo::default() };
        Report { build, simulation: Some(simulation), ..Report::default() }
    }

    #[test]
    fn a_campaign_goes_on_where_the_last_one_ended() {
        let mut trend = Trend::default();
        assert_eq!(trend.add(&campaign("one", 100, &["", "durability", ""])).len(), 1);
        assert_eq!(trend.next_seed, 103);
        trend.add(&campaign("one", 103, &[]));
        assert_eq!((trend.next_seed, trend.campaigns.len()), (103, 1), "nothing ran");
        let mut part = campaign("one", 103, &["", ""]);
        let simulation = part.simulation.as_mut().unwrap();
        (simulation.seeds_requested, simulation.missing_shards) = (4, vec![2]);
        trend.add(&part);
        assert_eq!(trend.next_seed, 107);
        assert_eq!(trend.cases[0].file, "one-seed-101.toml");
    }

    #[test]
    fn one_bug_does_not_crowd_out_another_one() {
        let judges = [["durability"; 30].as_slice(), &["", "exactly-once"]].concat();
        let mut trend = Trend::default();
        let report = campaign("one", 0, &judges);
        let found: Vec<u64> = trend.add(&report).iter().map(|(case, _)| case.seed).collect();
        assert_eq!(found, [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 31]);
        assert_eq!(trend.campaigns[0].violated, 31, "all are counted");
    }

    #[test]
    fn plans_that_share_a_seed_are_cases_of_their_own() {
        let mut report = campaign("one", 7, &["durability", "exactly-once"]);
        report.simulation.as_mut().unwrap().seeds[1].seed = 7;
        let mut trend = Trend::default();
        assert_eq!(trend.add(&report).len(), 2);
        let files: Vec<&str> = trend.cases.iter().map(|case| case.file.as_str()).collect();
        assert_eq!(files, ["one-seed-7.toml", "one-seed-7-2.toml"]);
        assert!(trend.add(&report).is_empty(), "both are known");
    }

    #[test]
    fn a_case_says_what_has_changed() {
        let mut case = KnownCase { since: "one".into(), ..KnownCase::default() };
        assert_eq!(case.became(CaseState::Fails, "two"), None);
        assert_eq!(case.became(CaseState::Fixed, "two").unwrap(), "is fixed; it had failed since one");
        assert_eq!(case.became(CaseState::Fixed, "three"), None);
        let again = case.became(CaseState::Fails, "four").unwrap();
        assert_eq!(again, "FAILS AGAIN; it had passed since two");
        assert_eq!(case.since, "four");
        assert_eq!(case.became(CaseState::Outdated, "five").unwrap(), "can no longer be run");
        assert_eq!(case.became(CaseState::Fixed, "six").unwrap(), "passes", "nobody has seen it fail since");
    }

    #[test]
    fn a_frequent_invariant_takes_no_room_from_a_rare_one() {
        let mut report = campaign("one", 0, &[INVARIANT; 31]);
        for seed in &mut report.simulation.as_mut().unwrap().seeds {
            let what = if seed.seed < 30 { "counted twice" } else { "lost" };
            seed.violations[0].evidence = format!("visit {} was {what}", seed.seed);
        }
        let kept: Vec<u64> = Trend::default().add(&report).iter().map(|(case, _)| case.seed).collect();
        assert_eq!((kept.len(), kept.last()), (MOST_CASES + 1, Some(&30)));
    }

    #[test]
    fn a_case_that_fails_again_names_the_judge_of_that_failure() {
        let mut case = KnownCase { reason: "durability: write 17 is gone".into(), ..KnownCase::default() };
        let runs = campaign("one", 0, &["monotonic", "", "liveness"]).simulation.unwrap().seeds;
        for (result, judge) in runs.iter().zip(["durability", "durability", "liveness"]) {
            case.ran(result, "one");
            assert_eq!(case.judge(), judge);
        }
    }

    #[test]
    fn campaigns_of_a_commit_are_one() {
        let mut trend = Trend::default();
        for (commit, judges) in [("one", &["", "durability"][..]), ("two", &[""][..]), ("one", &["", ""][..])]
        {
            trend.add(&campaign(commit, trend.next_seed, judges));
        }
        let totals = trend.by_commit();
        assert_eq!(totals.iter().map(|total| total.commit.as_str()).collect::<Vec<_>>(), ["one", "two"]);
        assert_eq!((totals[0].failed_in_1000(), totals[0].seeds_per_second()), (250.0, 1.0));
    }
}
