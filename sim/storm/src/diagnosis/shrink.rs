//! The smallest plan that fails as a seed did, found with a campaign's worker processes; see [`seedstorm::shrink`].

use crate::artifacts::{self, SMALLEST};
use crate::build_info::{explain_line, replay_case_line};
use crate::campaign::sweep::{SweepOptions, run_next, slot};
use crate::campaign::{Task, Workers};
use crate::run::judging::laws;
use crate::scenario::{ClusterKnobs, Knobs};
use parking_lot::Mutex;
use reports::causes::causes;
use reports::model::{SeedResult, SeedVerdict, SimulationReport, SmallestCase};
use seedstorm::campaign::WorkerSlot;
use seedstorm::explain::{Continued, deciding_fault};
use seedstorm::plan::Knob;
use seedstorm::shrink::{Shrink, Shrunk};
use seedstorm::{Plan, PlanError};
use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// What a plan counts, and the least that seeds draw of it: a smaller cluster may fail for reasons of its own.
const LEAST: [(&str, u64); 6] = [
    ("workers", 2),
    ("partitions", 1),
    ("clients", 2),
    ("series", 1),
    ("operations_per_second", 15),
    ("operations_per_minute", 2),
];

/// A search that has less time is not worth its beginning.
const SHORTEST: Duration = Duration::from_secs(2);

/// The smallest plan that fails as `plan` does, and what came of its run; `None` if `plan` breaks no law. Calls `tried`
/// for each plan that is run.
pub fn shrink(
    options: &SweepOptions,
    plan: &Plan,
    lasts: Duration,
    tried: impl Fn() + Sync,
) -> Option<(Shrunk, SeedResult)> {
    let runner = Runner::new(options);
    let check = |plan: &Plan| -> Result<(), PlanError> { Knobs::of(plan).map(drop) };
    let counts = LEAST.map(|(name, low)| Knob { name, low, high: u64::MAX, about: "" });
    let (jobs, cancel) = (options.jobs, options.cancel.clone());
    let search = Shrink { jobs, lasts, counts: &counts, check: &check, cancel, ..Shrink::default() };
    let attempt = |plan: &Plan| {
        tried();
        runner.run(plan, None, lasts).as_ref().map(laws).unwrap_or_default()
    };
    let mut shrunk = search.run(plan, attempt)?;
    // It is the same plan without what it says of knobs that have their defaults.
    let usual = ClusterKnobs::default().values();
    shrunk.plan.knobs.retain(|name, value| usual.get(name) != Some(&*value));
    let result = runner.run(&shrunk.plan, None, Duration::MAX).unwrap_or_default();
    Some((shrunk, result))
}

/// Runs one plan after the other, as many side by side as are asked for. Its worker processes stay for the next ones.
pub(crate) struct Runner<'a> {
    options: &'a SweepOptions,
    began: Instant,
    idle: Mutex<Vec<Option<WorkerSlot>>>,
    /// Wall time for a plan, known since the first one has run: what takes far longer is no smaller plan.
    longest: OnceLock<Duration>,
}

impl<'a> Runner<'a> {
    pub(crate) fn new(options: &'a SweepOptions) -> Self {
        Runner { options, began: Instant::now(), idle: Mutex::default(), longest: OnceLock::new() }
    }

    /// What came of a plan; `None` if the search was ended. `lasts` is the time for all plans.
    pub(crate) fn run(
        &self,
        plan: &Plan,
        continued: Option<Continued>,
        lasts: Duration,
    ) -> Option<SeedResult> {
        let mut worker = self.idle.lock().pop().unwrap_or_else(|| slot(self.options));
        if let (Some(worker), Workers::Processes { limits, .. }) = (&mut worker, &self.options.workers) {
            let longest = self.longest.get().map_or(limits.wall, |longest| limits.wall.min(*longest));
            worker.limit_wall(longest.min(lasts.saturating_sub(self.began.elapsed())));
        }
        let task = || Task {
            plan: plan.clone(),
            replay: String::new(),
            timeline: false,
            continued,
            artifacts: None,
            build: self.options.build.clone(),
        };
        let began = Instant::now();
        let result = run_next(self.options, began, &mut worker, task);
        self.idle.lock().push(worker);
        self.longest.get_or_init(|| began.elapsed() * 5 + Duration::from_secs(1));
        result
    }
}

/// Looks for the smallest case of each cause that a sweep has found, in `lasts` altogether.
pub fn shrink_failures(
    options: &SweepOptions,
    report: &mut SimulationReport,
    lasts: Duration,
    tried: impl Fn() + Sync,
) {
    let (began, mut done) = (Instant::now(), BTreeSet::new());
    while !options.cancel.load(Ordering::Relaxed) {
        let waiting = waiting(report, &done);
        let left = lasts.saturating_sub(began.elapsed());
        let Some(place) = waiting.first().copied().filter(|_| left >= SHORTEST) else { return };
        done.insert(place);
        // With a case that is known to be small, others may turn out to have another cause.
        let share = left / u32::try_from(waiting.len() + 1).unwrap_or(u32::MAX);
        let seed = &mut report.seeds[place];
        if let Some((file, case)) = smallest(options, seed, share.max(SHORTEST), &tried) {
            seed.artifacts.insert(0, file.display().to_string());
            seed.smallest = Some(case);
        }
    }
}

/// Places of the seeds that stand for a cause, and have not been looked at.
fn waiting(report: &SimulationReport, done: &BTreeSet<usize>) -> Vec<usize> {
    let place = |seed: &SeedResult| report.seeds.iter().position(|other| std::ptr::eq(other, seed));
    let open = causes(report).into_iter().map(|cause| cause.shown);
    let open = open.filter(|seed| seed.verdict == SeedVerdict::Violated && seed.smallest.is_none());
    open.filter_map(place).filter(|place| !done.contains(place)).collect()
}

/// Saves the smallest case of a seed beside its own. One that left no file, or cannot leave another, stays as it is.
pub(crate) fn smallest(
    options: &SweepOptions,
    seed: &SeedResult,
    lasts: Duration,
    tried: impl Fn() + Sync,
) -> Option<(PathBuf, SmallestCase)> {
    let case = artifacts::case_among(&seed.artifacts)?;
    let plan = Plan::from_toml(&fs::read_to_string(case).ok()?).ok()?;
    let (shrunk, result) = shrink(options, &plan, lasts, tried)?;
    let file = case.with_file_name(SMALLEST);
    artifacts::write_case(&file, &shrunk.plan, &result, &options.build).ok()?;
    let faults = shrunk.plan.faults.iter().map(|fault| fault.kind.name().to_owned()).collect();
    let (replay, explain) = (replay_case_line(&file, &options.build), explain_line(&file, &options.build));
    let runner = Runner::new(options);
    let holds =
        |plan: &Plan| runner.run(plan, None, lasts).is_some_and(|run| run.verdict == SeedVerdict::Held);
    let decided_by = deciding_fault(&shrunk.plan, holds).map(|(fault, _)| fault.kind.name().to_owned());
    Some((
        file,
        SmallestCase { faults, faults_before: plan.faults.len() as u64, decided_by, replay, explain },
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::build_info;
    use crate::campaign::sweep::run_task;
    use crate::scenario::Scenario;
    use std::sync::Arc;

    #[test]
    fn a_failure_leaves_its_smallest_case() {
        let (folder, scenario) = (tempfile::tempdir().unwrap(), Scenario::named("storm").unwrap());
        let mut plan = scenario.plan(3);
        // Tests do not count memory, which breaks a law wherever it is bounded.
        plan.knobs.insert("memory_mib".into(), 64);
        let options = SweepOptions {
            scenario,
            first_seed: 3,
            seeds: 1,
            shard: None,
            lasts: None,
            jobs: 2,
            workers: Workers::Threads,
            artifacts: Some(folder.path().into()),
            cancel: Arc::default(),
            build: build_info::current(),
        };
        let stale = ["explained.toml", "explained.html"].map(|name| folder.path().join("seed-3").join(name));
        fs::create_dir(folder.path().join("seed-3")).unwrap();
        for file in &stale {
            fs::write(file, "another bug").unwrap();
        }
        let result = run_task(crate::campaign::sweep::task(&options, plan.clone(), false), None);
        assert!(!stale.iter().any(|file| file.exists()), "they explain an earlier failure of this seed");
        let mut report = SimulationReport { seeds: vec![result], ..SimulationReport::default() };
        shrink_failures(&options, &mut report, Duration::from_secs(20), || ());
        let seed = &report.seeds[0];
        assert_eq!(seed.law, "bounded-memory", "{:?}", seed.violations);
        let case = seed.smallest.as_ref().unwrap();
        assert_eq!((case.faults.len(), case.faults_before), (0, plan.faults.len() as u64));
        assert!(case.replay.contains(&format!(" replay {} ", seed.artifacts[0])), "{}", case.replay);
        let text = fs::read_to_string(&seed.artifacts[0]).unwrap();
        assert!(text.contains("# bounded-memory: "), "{text}");
        assert!(Plan::from_toml(&text).unwrap().knobs.contains_key("memory_mib"), "{text}");
    }
}
