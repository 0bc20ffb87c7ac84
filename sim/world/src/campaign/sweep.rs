//! Many seeds: a number of them, or as many as fit into a time.

use super::attempt::run_next;
use super::crew::Crew;
use super::order::Answer;
use super::{Campaign, Limits, Task, Workers, in_parallel_while, resident_bytes};
use crate::evidence::Evidence;
use crate::plan::Past;
use crate::scenario::{Selection, location};
use crate::stuck::Patience;
use crate::{Plan, Strategy};
use reports::model::{
    BuildInfo, MemoryUse, Report, SCHEMA_VERSION, SeedResult, SeedVerdict, SimulationReport,
};
use reports::record::Outcome;
use reports::shards::{KEPT_SEEDS, Shard};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant, SystemTime};

/// A report names so many of the call sites that no fault has hit.
const LISTED_SITES: usize = 300;

/// Which seeds, and how.
#[derive(Clone)]
pub struct SweepOptions<S = Selection> {
    /// What is run with every seed.
    pub scenario: S,
    /// The seed to begin with; the others follow it.
    pub first_seed: u64,
    /// Number of seeds.
    pub seeds: u64,
    /// The part of a campaign that they are; `None`: each follows the other.
    pub shard: Option<Shard>,
    /// Instead of a number: until this much wall time has passed.
    pub lasts: Option<Duration>,
    /// Seeds at a time.
    pub jobs: usize,
    /// Where they run.
    pub workers: Workers,
    /// Where failing seeds leave their files; `None`: nowhere.
    pub artifacts: Option<PathBuf>,
    /// Ends the sweep early.
    pub cancel: Arc<AtomicBool>,
    /// The program, for replay lines.
    pub build: BuildInfo,
}

impl SweepOptions {
    /// A hundred seeds in worker processes of this program, one for each processor. They leave no files.
    pub fn new(scenario: Selection) -> Self {
        let build = scenario.program.build_info();
        SweepOptions {
            scenario,
            first_seed: 0,
            seeds: 100,
            shard: None,
            lasts: None,
            jobs: rt::sim::processors(),
            workers: Workers::here(Limits::default()),
            artifacts: None,
            cancel: Arc::default(),
            build,
        }
    }
}

impl<S> SweepOptions<S> {
    /// The same seeds of another scenario.
    pub fn with_scenario<T>(self, scenario: T) -> SweepOptions<T> {
        let SweepOptions { first_seed, seeds, shard, lasts, jobs, workers, artifacts, cancel, build, .. } =
            self;
        SweepOptions { scenario, first_seed, seeds, shard, lasts, jobs, workers, artifacts, cancel, build }
    }
}

/// Runs all seeds and calls `done` after each, in the order in which they end. It stops early if stuck seeds take most
/// of its time.
pub fn sweep(options: &SweepOptions, mut done: impl FnMut(&SeedResult)) -> SimulationReport {
    sweep_plans(options, |_, result| done(result))
}

/// Like [`sweep`], but `done` also gets the plan: a guided campaign runs plans that no seed draws.
pub fn sweep_plans(options: &SweepOptions, done: impl FnMut(&Plan, &SeedResult)) -> SimulationReport {
    let campaign = Campaign::new(options);
    let mut report = campaign.sweep(done);
    campaign.replay_what_is_shown(&mut report);
    report
}

impl Campaign<'_> {
    /// Runs its seeds, as [`sweep_plans`] does.
    pub fn sweep(&self, done: impl FnMut(&Plan, &SeedResult)) -> SimulationReport {
        let has_system_file = self.options.scenario.program.system_file.is_some();
        let patience = if has_system_file { Patience::once_started() } else { Patience::default() };
        let (mut report, evidence) = self.sweep_with_evidence(&patience, done);
        report.expected.states.extend(evidence.declared.iter().cloned());
        let Selection { scenario, choice, .. } = &self.options.scenario;
        let has_surveys = |choice| (0..Past::FAMILY).any(|seed| scenario.survey_for(seed, choice).is_some());
        let sites = match has_surveys(*choice) {
            true => evidence.sites_hit(self.options.shard),
            false => has_surveys(Default::default())
                .then(|| "No fault aimed at a call site, because of --faults.".into()),
        };
        let trials = evidence.of_trials(self.options.scenario.program.payloads);
        evidence.notes.iter().chain(&sites).chain(&trials).for_each(|note| report.expected.add_note(note));
        let surroundings = self.options.shard.and(self.options.scenario.program.surroundings.as_ref());
        for (name, hash) in surroundings.into_iter().flat_map(|it| it.inputs(&evidence.host_files)) {
            report.expected.add_input(&name, hash);
        }
        let file =
            self.options.scenario.program.system_file.as_deref().and_then(|it| guest::fingerprint(it).ok());
        report.amend(|record| record.system_file = file.map(|hash| format!("{hash:016x}")));
        self.add_the_search(&mut report, &evidence);
        // A seed that failed may have ended before its faults, and says more than a gap does.
        if report.seeds.iter().all(|seed| seed.verdict == SeedVerdict::Held) {
            evidence.gaps().iter().for_each(|gap| report.expected.add_gap(gap));
        }
        if report.expected.places.is_empty() {
            let place = |site| (rt::sim::sites::Site::name(site).to_owned(), location::of_site(site));
            report.expected.places = evidence.points().into_iter().map(place).collect();
        }
        report
    }

    fn add_the_search(&self, report: &mut SimulationReport, evidence: &Evidence) {
        let (SweepOptions { scenario, build, .. }, stragglers) = (self.options, self.stragglers.lock());
        stragglers.notes().for_each(|note| report.expected.add_note(&note));
        stragglers.gap().iter().for_each(|gap| report.expected.add_gap(gap));
        if self.options.lasts.is_some() && report.ran() == 0 && self.crew.left().is_zero() {
            report.expected.add_note("No seed has ended in the time of --for. Give the campaign more.");
        }
        // Their names have words of requests and logs.
        let untried = evidence.sites.iter().filter(|(_, was_hit)| !**was_hit && scenario.program.payloads);
        report.amend(|record| {
            record.warnings.extend(stragglers.warning(|seed| scenario.replay_line(seed, build)));
            record.grid = if evidence.grid.is_empty() { Default::default() } else { evidence.grid.clone() };
            record.search = self.search.lock().clone();
            record.search.swept = self.progress.lock().swept.clone();
            record.search.untried_sites = untried.map(|(name, _)| name.clone()).take(LISTED_SITES).collect();
        });
    }

    /// The report as far as the seeds make it, and what they have exercised.
    pub(crate) fn sweep_with_evidence(
        &self,
        patience: &Patience,
        mut done: impl FnMut(&Plan, &SeedResult),
    ) -> (SimulationReport, Evidence) {
        let options = self.options;
        let (began, Selection { scenario, choice, .. }) = (Instant::now(), &options.scenario);
        let mut report = SimulationReport {
            scenario: scenario.name().into(),
            first_seed: options.first_seed,
            seeds_requested: options.seeds,
            shard: options.shard,
            jobs: options.jobs,
            profile: options.scenario.profile(),
            expected: scenario.expected(*choice),
            ..SimulationReport::default()
        };
        let (mut memory, mut all_evidence) = (MemoryUse::default(), Evidence::default());
        let most = options.lasts.map_or(options.seeds, |_| u64::MAX);
        let take = |plan: &Plan, Answer { result, evidence, .. }| {
            all_evidence.add(evidence);
            match result.verdict {
                SeedVerdict::Violated => all_evidence.grid.settle(result.seed, Outcome::Failed, ""),
                _ if result.is_set_aside() => all_evidence.grid.settle(result.seed, Outcome::SetAside, ""),
                _ => {}
            }
            let own = resident_bytes(std::process::id());
            memory.own_peak_bytes = memory.own_peak_bytes.max(own);
            memory.own_last_bytes = own;
            done(plan, &result);
            report.add(result, KEPT_SEEDS);
        };
        let source = (choice.strategy == Strategy::Guided).then(|| scenario.source(*choice)).flatten();
        match source {
            Some(source) => self.run_guided(source, patience, most, take),
            None => self.run_seeds(patience, most, take),
        }
        all_evidence.add(std::mem::take(&mut self.loose_evidence.lock()));
        self.suspects.lock().settle(&mut all_evidence.grid);
        self.crew.add_to(&mut memory);
        self.crew.note_on_memory().iter().for_each(|note| report.expected.add_note(note));
        if let avoided @ 1.. = self.avoided.load(Ordering::Relaxed) {
            let count =
                if avoided == 1 { "One seed was".to_owned() } else { format!("{avoided} seeds were") };
            report.expected.add_note(&format!(
                "{count} skipped for having the same faults as a cause that was already found."
            ));
        }
        report.seeds.sort_by_key(|result| result.seed);
        let has_swept = self.wishes.ends_with_the_sweep && !self.progress.lock().swept.is_empty();
        if options.lasts.is_some()
            || has_swept && !patience.is_over() && !options.cancel.load(Ordering::Relaxed)
        {
            report.seeds_requested = report.ran();
        }
        report.memory = Some(memory);
        report.elapsed_seconds = began.elapsed().as_secs_f64();
        (report, all_evidence)
    }
}

/// The report of a campaign that began at `began` and has just ended.
pub fn report(build: BuildInfo, began: SystemTime, simulation: SimulationReport) -> Report {
    Report {
        schema_version: SCHEMA_VERSION,
        build,
        started_at: humantime::format_rfc3339_seconds(began).to_string(),
        elapsed_seconds: began.elapsed().unwrap_or_default().as_secs_f64(),
        interrupted: false,
        simulation: Some(simulation),
        load: None,
    }
}

/// Runs these tasks. Returns their results by index; those that were cancelled have none.
pub fn run_all(options: &SweepOptions, tasks: &[Task]) -> BTreeMap<usize, SeedResult> {
    run_all_counting(options, tasks, || ())
}

/// The same, and calls `done` after each.
pub fn run_all_counting(
    options: &SweepOptions,
    tasks: &[Task],
    done: impl Fn(),
) -> BTreeMap<usize, SeedResult> {
    let options = SweepOptions { lasts: None, ..options.clone() };
    let (crew, jobs) = (Crew::new(&options), AtomicUsize::new(0));
    let run = |job: &mut usize, number: u64| {
        let index = usize::try_from(number).unwrap_or(usize::MAX);
        Some((
            index,
            run_next(&options, Instant::now(), &mut crew.take(*job), || tasks[index].clone())?.result,
        ))
    };
    let mut results = BTreeMap::new();
    in_parallel_while(
        options.jobs,
        0..tasks.len() as u64,
        || jobs.fetch_add(1, Ordering::Relaxed),
        run,
        |(index, result)| {
            results.insert(index, result);
            done();
        },
    );
    results
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixture::{fragile, options, staged};

    #[test]
    fn shards_run_the_seeds_of_one_sweep() {
        let whole = options(staged("fragile", fragile));
        let hashes = |options: &SweepOptions| -> BTreeMap<u64, String> {
            sweep(options, |_| ()).seeds.into_iter().map(|seed| (seed.seed, seed.event_hash)).collect()
        };
        let shard = |number| {
            let shard = Shard { number, of: 3, seeds: Some(whole.seeds) };
            hashes(&SweepOptions { seeds: shard.share(whole.seeds), shard: Some(shard), ..whole.clone() })
        };
        assert_eq!((1..=3).flat_map(shard).collect::<BTreeMap<_, _>>(), hashes(&whole));
    }

    #[test]
    fn only_failing_seeds_leave_files() {
        let directory = tempfile::tempdir().unwrap();
        let options =
            SweepOptions { artifacts: Some(directory.path().into()), ..options(staged("fragile", fragile)) };
        let (passed, failed): (Vec<_>, Vec<_>) =
            sweep(&options, |_| ()).seeds.into_iter().partition(|seed| seed.verdict == SeedVerdict::Held);
        assert!(!passed.is_empty() && passed.iter().all(|seed| seed.artifacts.is_empty()));
        assert!(
            !failed.is_empty()
                && failed.iter().all(|seed| seed.artifacts.len() == 4 && seed.law == "no-stop")
        );
        assert!(failed[0].replay.contains(&format!(" replay --seed {} --scenario fragile ", failed[0].seed)));
    }
}
