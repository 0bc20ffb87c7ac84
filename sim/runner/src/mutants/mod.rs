//! Known bugs are put back into a copy of the sources, and hunted with seeds. What is found, and how soon, is the
//! detection score; what fails without any bug is a false alarm.
//!
//! | module | what it holds |
//! |---|---|
//! | `build` | the copy with the bugs: compiling it, and running its tests |
//! | `campaign` | seeds until a checker finds something |
//! | `case` | how small the first failing case becomes, and what is found of its cause |

mod build;
mod campaign;
mod case;

use anyhow::{Context, bail};
use build::Build;
pub(crate) use build::{binary, workspace_root};
use campaign::{FALSE_ALARM, confirm, said, until_found};
use reports::model::{BuildInfo, SeedResult};
use reports::mutants::{MutantCampaign, MutantReport, MutantScore};
use seedstorm::Strategy;
use seedstorm::campaign::{Limits, SweepOptions, Workers, in_parallel_while};
use seedstorm::mutants::{Mutant, Workshop};
use seedstorm::scenario::{Choice, Program, Selection};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Seeds between the beginnings of two campaigns.
const STRIDE: u64 = 1_000_000;

/// Which known bugs, and how they are hunted.
pub struct MutantOptions {
    /// The project that they are put into.
    pub source: PathBuf,
    /// Where it is copied to and compiled.
    pub target: PathBuf,
    /// The bugs.
    pub mutants: Vec<Mutant>,
    /// Switches that are compiled in and not hunted, so that another choice of bugs needs no other build.
    pub dormant: Vec<Mutant>,
    /// How the hunt chooses its plans: each bug is hunted with one after the other.
    pub strategies: Vec<Strategy>,
    /// Wall time for each bug and strategy, over all campaigns.
    pub budget: Duration,
    /// Campaigns for each bug and strategy.
    pub campaigns: u64,
    /// Wall time to make the first failing case of each bug smaller; `None`: it stays as it is.
    pub shrink: Option<Duration>,
    /// Wall time to explain the smallest case; `None`: it is not explained.
    pub explain: Option<Duration>,
    /// Seeds of each scenario that are run without any bug.
    pub control_seeds: u64,
    /// Seeds at a time.
    pub jobs: usize,
    /// What a seed may use.
    pub limits: Limits,
    /// Ends the hunt early.
    pub cancel: Arc<AtomicBool>,
    /// The program, for the report.
    pub build: BuildInfo,
}

/// Hunts all of them, and calls `told` with what happens.
///
/// # Errors
/// If a patch does not apply or compile, or names an unknown scenario.
pub fn hunt(
    program: &Program,
    options: &MutantOptions,
    mut told: impl FnMut(&str),
) -> anyhow::Result<MutantReport> {
    for mutant in &options.mutants {
        scenario(program, mutant)?;
    }
    let directory = options.target.join("mutants");
    let workshop = Workshop::new(&options.source, &directory.join("tree"), &directory.join("target"));
    let build = Build { workshop, program, profile: &options.build.profile };
    let mut report = MutantReport { build: options.build.clone(), ..MutantReport::default() };
    let mut waiting = [options.mutants.clone(), options.dormant.clone()].concat();
    waiting.sort_by(|one, other| one.patch.cmp(&other.patch));
    while !waiting.is_empty() && !options.cancel.load(Ordering::Relaxed) {
        let mut batch = build.workshop.next_batch(&mut waiting)?;
        batch.retain(|mutant| options.mutants.contains(mutant));
        if batch.is_empty() {
            continue;
        }
        told(&format!("building {} of them; {} wait", batch.len(), waiting.len()));
        build.compile(&batch)?;
        // A patch without a switch is always on.
        if report.control.is_none() && options.control_seeds > 0 && batch.iter().all(Mutant::is_switch) {
            let control = Hunt { options, build: &build, jobs: options.jobs }.control();
            told(&format!("without a bug: {}", said(std::slice::from_ref(&control))));
            report.control = Some(control);
        }
        // Side by side, a core each: most bugs are found by their first seed, and a second one would run in vain.
        let hunt = Hunt { options, build: &build, jobs: (options.jobs / batch.len()).max(1) };
        let work = |(): &mut (), place: u64| {
            let score = hunt.score(batch.get(usize::try_from(place).ok()?)?);
            // Its processes have heard the interruption too: what they say is about that.
            (!options.cancel.load(Ordering::Relaxed)).then_some(score)
        };
        let mut scores = Vec::new();
        let done = |score: anyhow::Result<MutantScore>| {
            let number = report.mutants.len() + scores.len() + 1;
            let line = score
                .as_ref()
                .map_or_else(ToString::to_string, |it| format!("{}: {}", it.name, said(&it.campaigns)));
            told(&format!("{number}/{} {line}", options.mutants.len()));
            scores.push(score);
        };
        in_parallel_while(options.jobs, 0..batch.len() as u64, || (), work, done);
        report.mutants.extend(scores.into_iter().collect::<anyhow::Result<Vec<_>>>()?);
    }
    report.mutants.sort_by(|one, other| one.name.cmp(&other.name));
    if let Some(evidence) = report.mutants.iter().find_map(false_alarm) {
        let control = report.control.get_or_insert_default();
        if control.found_by.is_none() {
            (control.found_by, control.evidence) = (Some("the plan of a find".into()), evidence);
        }
    }
    Ok(report)
}

/// Where the hunt for a bug has met a plan that fails without it.
fn false_alarm(score: &MutantScore) -> Option<String> {
    let campaign = score.campaigns.iter().find(|campaign| campaign.mistaken_for.contains(FALSE_ALARM))?;
    Some(format!("{}, {}, {}", score.scenario, campaign.strategy, campaign.evidence))
}

/// The scenario that a mutant names, in the words of the command line: `orders --faults long`.
///
/// # Errors
/// If `program` has none like it.
pub fn scenario(program: &Program, mutant: &Mutant) -> anyhow::Result<Selection> {
    let Mutant { name, scenario, .. } = mutant;
    let (scenario, faults) = match scenario.split_whitespace().collect::<Vec<_>>()[..] {
        [scenario] => (scenario, None),
        [scenario, "--faults", profile] => {
            (scenario, Some(profile.parse().map_err(|error| anyhow::anyhow!("{name}: {error}"))?))
        }
        _ => {
            bail!("{name}: expected `scenario: NAME` or `scenario: NAME --faults PROFILE`, got {scenario:?}")
        }
    };
    program.select(Some(scenario), Choice { faults, ..Choice::default() }).with_context(|| name.clone())
}

/// The test suite and the test that is to find a mutant, if a test is: `judge: test SUITE::NAME` in its patch.
pub fn test_of<'a>(program: &Program, mutant: &'a Mutant) -> Option<(&'a str, &'a str)> {
    let path = mutant.judge.strip_prefix("test ")?;
    let (first, rest) = path.split_once("::")?;
    let suite = program.suites.iter().find(|(module, _)| *module == first);
    Some(suite.map_or((first, rest), |(_, suite)| (suite, path)))
}

/// A compiled batch, and how many seeds of one bug run at a time.
struct Hunt<'a> {
    options: &'a MutantOptions,
    build: &'a Build<'a>,
    jobs: usize,
}

impl Hunt<'_> {
    /// What all scenarios find without any bug. Here, whatever does not pass is a false alarm.
    fn control(&self) -> MutantCampaign {
        let mut all = MutantCampaign::default();
        let program = self.build.program;
        // A catalogue has a default, and all of it must pass. Tests have none, and one of them may be meant to fail.
        let is_hunted =
            |name: &&str| self.options.mutants.iter().any(|it| it.scenario.split(' ').next() == Some(name));
        let names = program.scenarios.iter().map(|scenario| scenario.name());
        for name in names.filter(|name| program.default.is_some() || is_hunted(name)) {
            let Ok(scenario) = program.select(Some(name), Choice::default()) else { continue };
            let sweep = SweepOptions { seeds: self.options.control_seeds, ..self.sweep(None, &scenario) };
            let (one, _) = until_found(&sweep, &self.options.cancel);
            all.seeds += one.seeds;
            all.core_seconds += one.core_seconds;
            if let Some(alarm) = one.found_by.or(one.mistaken_for.into_iter().next()) {
                (all.found_by, all.evidence) = (Some(alarm), format!("{name}, {}", one.evidence));
                break;
            }
        }
        all
    }

    fn score(&self, mutant: &Mutant) -> anyhow::Result<MutantScore> {
        let scenario = scenario(self.build.program, mutant)?;
        let mut campaigns: Vec<MutantCampaign> = self.build.test(mutant)?.into_iter().collect();
        if campaigns.is_empty() {
            for strategy in &self.options.strategies {
                self.add_campaigns(mutant, &scenario.with_strategy(*strategy), &mut campaigns);
            }
        }
        let Mutant { name, bug, seen, judge, scenario, missing, .. } = mutant.clone();
        Ok(MutantScore { name, bug, seen, judge, scenario, missing, campaigns })
    }

    /// Campaigns from different first seeds, until the time is over.
    fn add_campaigns(&self, mutant: &Mutant, scenario: &Selection, campaigns: &mut Vec<MutantCampaign>) {
        let (name, options, mut left) = (mutant.name.as_str(), self.options, self.options.budget);
        for first_seed in (0..options.campaigns).map(|number| number * STRIDE) {
            if left.is_zero() || options.cancel.load(Ordering::Relaxed) {
                return;
            }
            let wants_case = options.shrink.is_some() && campaigns.iter().all(|it| it.found_by.is_none());
            let artifacts = wants_case.then(|| options.target.join("mutants/cases").join(name));
            let hunt =
                SweepOptions { first_seed, lasts: Some(left), artifacts, ..self.sweep(Some(name), scenario) };
            let began = Instant::now();
            let (mut campaign, failing) = until_found(&hunt, &options.cancel);
            left = left.saturating_sub(began.elapsed());
            // The control has neither these faults nor these seeds.
            if let Some(failing) = failing.as_ref().filter(|_| mutant.is_switch()) {
                confirm(
                    &mut campaign,
                    &failing.plan,
                    &SweepOptions { jobs: 1, ..self.sweep(None, scenario) },
                );
            }
            if let Some(failing) = failing.filter(|_| wants_case && campaign.found_by.is_some()) {
                self.diagnose(name, scenario, &failing.result, &mut campaign);
            }
            campaigns.push(campaign);
        }
    }

    /// Shrinks and explains a failure, each in time of its own.
    fn diagnose(
        &self,
        name: &str,
        scenario: &Selection,
        failing: &SeedResult,
        campaign: &mut MutantCampaign,
    ) {
        let MutantOptions { shrink, explain, cancel, .. } = self.options;
        let search = SweepOptions { cancel: cancel.clone(), ..self.sweep(Some(name), scenario) };
        if let Some((file, size)) = shrink.and_then(|lasts| case::shrunk(&search, failing, lasts)) {
            campaign.shrunk = Some(size);
            campaign.explained =
                explain.map(|lasts| case::explained(&self.build.binary(), name, &file, lasts));
        }
    }

    fn sweep(&self, mutant: Option<&str>, scenario: &Selection) -> SweepOptions {
        // An empty name turns off what the caller's environment may have turned on.
        let (program, mutant) = (self.build.binary(), Some(mutant.unwrap_or_default().to_owned()));
        SweepOptions {
            scenario: scenario.clone(),
            first_seed: 0,
            seeds: u64::MAX,
            shard: None,
            lasts: None,
            jobs: self.jobs,
            workers: Workers::Processes { program, limits: self.options.limits, mutant },
            artifacts: None,
            cancel: Arc::default(),
            build: self.options.build.clone(),
        }
    }
}
