//! Minimizes a failing seed's plan, using a campaign's workers; see [`crate::shrink`].

use super::SweepOptions;
use super::crew::{Crew, Runner};
use super::failure_files::{self, ANOTHER, CASE, OF_THE_RUN, SMALLEST};
use super::order::Destination;
pub use super::smaller::Smaller;
use super::smaller::search;
use super::story::{NO_TIME, add_note, wish_for};
use super::twin::{Decider, Twin};
use crate::Plan;
use crate::scenario::results::{laws, operations_of};
use crate::shrink::Shrunk;
use reports::causes::causes;
use reports::model::{SeedResult, SeedVerdict, SimulationReport, SmallestCase, ViolationReport};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use std::{fs, io};

/// A search that has less time is not worth starting.
const SHORTEST: Duration = Duration::from_secs(2);
/// Nor is one for a stuck run that has time for fewer runs.
const FEWEST_TRIES: f64 = 5.0;

const OTHER_RUN: &str =
    "Times and values are those of smallest.toml, and differ in the seed's own case.toml.";
const UNRECORDED: &str = "This is the seed's own run: the events of the minimized one could not be kept.";

/// The smallest plan that fails as `plan` does, and the result of its run; `None` if `plan` violates nothing. Calls `tried`
/// for each plan that is run.
pub fn shrink(
    options: &SweepOptions,
    plan: &Plan,
    lasts: Duration,
    tried: impl Fn() + Sync,
) -> Option<(Shrunk, SeedResult)> {
    search(&Runner::new(options), plan, (lasts, 0), tried).map(|found| (found.shrunk, found.result))
}

/// The same with all that it has found. It leaves time within `lasts` for `spare_runs` that are as long as that of `plan`.
pub fn smaller(
    options: &SweepOptions,
    plan: &Plan,
    lasts: Duration,
    spare_runs: u32,
    tried: impl Fn() + Sync,
) -> Option<Smaller> {
    search(&Runner::new(options), plan, (lasts, spare_runs), tried)
}

/// Saves [`Smaller::another`], and gives a sentence about it. `result` is that of the smallest plan.
///
/// # Errors
/// If the file cannot be written.
pub fn save_another(
    file: &Path,
    plan: &Plan,
    result: &SeedResult,
    options: &SweepOptions,
) -> io::Result<String> {
    let judge = result.violations.first().map(|found| found.judge.clone()).unwrap_or_default();
    let evidence = "it fails without the fault that decides the case beside it".to_owned();
    let violations = vec![ViolationReport { judge, evidence, ..ViolationReport::default() }];
    let result = SeedResult { violations, ..SeedResult::default() };
    failure_files::write_case(file, plan, &result, &options.scenario.program, &options.build)?;
    let kinds =
        Vec::from_iter(BTreeSet::from_iter(plan.faults.iter().map(|fault| fault.kind.name()))).join(", ");
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    Ok(format!("The same check also failed in another way ({kinds}), which may be another bug: see {name}."))
}

/// Where the search for a seed begins, if not at its case file.
pub(super) struct Start {
    pub(super) plan: Plan,
    /// The job that has its snapshots.
    pub(super) job: usize,
    /// See [`Smaller::another`].
    pub(super) another: Option<Plan>,
}

/// Looks for the smallest case of each cause that a sweep has found, in `lasts` altogether.
pub fn shrink_failures(
    options: &SweepOptions,
    report: &mut SimulationReport,
    lasts: Duration,
    tried: impl Fn() + Sync,
) {
    let (crew, harm) = (Crew::new(options), BTreeMap::new());
    shrink_each_cause(options, (&crew, Duration::ZERO), report, (|_| None, &harm), lasts, tried);
}

/// A seed that has a [`Start`] gets that as its smallest case at least, unless the whole campaign is out of time. Of the
/// others, those that have done most `harm` come first. `boot` is the time that a run from the start has taken.
pub(super) fn shrink_each_cause(
    options: &SweepOptions,
    (crew, boot): (&Crew, Duration),
    report: &mut SimulationReport,
    (start, harm): (impl Fn(u64) -> Option<Start>, &BTreeMap<u64, u8>),
    lasts: Duration,
    tried: impl Fn() + Sync,
) {
    let (began, mut done) = (Instant::now(), BTreeSet::new());
    while !options.cancel.load(Ordering::Relaxed) {
        let is_open = |index: &usize| !done.contains(index) && !laws(&report.seeds[*index]).is_empty();
        let started =
            (0..report.seeds.len()).filter(is_open).filter(|it| start(report.seeds[*it].seed).is_some());
        let (started, left) = (Vec::from_iter(started), lasts.saturating_sub(began.elapsed()));
        if started.is_empty() && left < SHORTEST || crew.left().is_zero() {
            return waiting(report, &done)
                .into_iter()
                .for_each(|it| add_note(&mut report.seeds[it], NO_TIME));
        }
        let waiting = if started.is_empty() { waiting(report, &done) } else { started };
        let Some(index) = waiting.iter().copied().min_by_key(|it| Reverse(harm.get(&report.seeds[*it].seed)))
        else {
            return;
        };
        done.insert(index);
        // With a case that is known to be small, others may turn out to have another cause.
        let share = left / u32::try_from(waiting.len() + 1).unwrap_or(u32::MAX);
        let seed = &mut report.seeds[index];
        // The smallest case has to run once more for its files, from the start, and no deadline ends that run.
        let crew =
            &crew.sparing(Duration::try_from_secs_f64(seed.wall_seconds).unwrap_or_default().max(boot));
        let search = Search { options, crew, lasts: share.max(SHORTEST), tells: true };
        if crew.left().is_zero() {
            add_note(seed, NO_TIME);
        } else if let Some(minimized) = search.run(seed, start(seed.seed), &tried) {
            minimized.put_into(seed);
        }
    }
}

/// Indices of the seeds that stand for a cause, and have not been looked at.
fn waiting(report: &SimulationReport, done: &BTreeSet<usize>) -> Vec<usize> {
    let index = |seed: &SeedResult| report.seeds.iter().position(|other| std::ptr::eq(other, seed));
    let open = causes(report).into_iter().map(|cause| cause.shown);
    let open = open.filter(|seed| !laws(seed).is_empty() && seed.smallest.is_none());
    open.filter_map(index).filter(|index| !done.contains(index)).collect()
}

/// Saves the smallest case of a seed beside its own. One that left no file, or cannot leave another, stays as it is.
pub fn smallest(
    options: &SweepOptions,
    seed: &SeedResult,
    lasts: Duration,
    tried: impl Fn() + Sync,
) -> Option<(PathBuf, SmallestCase)> {
    let search = Search { options, crew: &Crew::new(options), lasts, tells: false };
    search.run(seed, None, tried).map(|Minimized { file, case, .. }| (file, case))
}

/// The same, where the seed takes the case, and with it the story and the files of that run.
pub(crate) fn minimize(options: &SweepOptions, seed: &mut SeedResult, lasts: Duration) {
    let search = Search { options, crew: &Crew::new(options), lasts, tells: true };
    if let Some(minimized) = search.run(seed, None, || ()) {
        minimized.put_into(seed);
    }
}

struct Search<'a> {
    options: &'a SweepOptions,
    crew: &'a Crew,
    lasts: Duration,
    /// The files of the minimized run are to replace those of the seed.
    tells: bool,
}

struct Minimized {
    file: PathBuf,
    case: SmallestCase,
    /// Its run, if that has been told and has left its files.
    told: Option<SeedResult>,
    /// A sentence about a plan of another cause that has turned up.
    of_another: Option<String>,
    operations: BTreeSet<String>,
}

impl Search<'_> {
    fn run(&self, seed: &SeedResult, start: Option<Start>, tried: impl Fn() + Sync) -> Option<Minimized> {
        let Search { options, crew, lasts, tells } = *self;
        // A stuck run lasts until it is found out, and so does each smaller one that is stuck too.
        let is_too_slow = seed.wall_seconds * FEWEST_TRIES > lasts.as_secs_f64();
        if seed.verdict == SeedVerdict::HarnessFault && is_too_slow {
            return None;
        }
        let case = failure_files::among(&seed.artifacts, CASE)?;
        // A scenario whose faults are all scripted leaves a plan without a length.
        let plan =
            Plan::from_toml(&fs::read_to_string(case).ok()?).ok().filter(|plan| plan.duration_ms > 0)?;
        let start = start.unwrap_or_else(|| Start { plan: plan.clone(), job: 0, another: None });
        let runner = Runner::with(options, crew, start.job);
        let Smaller { shrunk, result, another, .. } = search(&runner, &start.plan, (lasts, 0), tried)?;
        let file = case.with_file_name(SMALLEST);
        // It is safe before anything else is run.
        let (program, build) = (&options.scenario.program, &options.build);
        failure_files::write_case(&file, &shrunk.plan, &result, program, build).ok()?;
        let save = |plan| save_another(&case.with_file_name(ANOTHER), &plan, &result, options).ok();
        let of_another = start.another.or(another).and_then(save);
        let tells = tells && result.verdict == SeedVerdict::Violated;
        let twin = tells.then(|| Twin::search(&runner, &shrunk.plan, lasts));
        let decided_by = match &twin {
            Some(twin) => twin.decider.kind(),
            None => Decider::search(&runner, &shrunk.plan, lasts, None).kind(),
        };
        let to = Destination::Directory(case.parent()?.to_owned());
        let wish = twin.as_ref().map(|twin| wish_for(&runner, &shrunk, twin, to));
        let run = failure_files::write_recorded_case(&file, &shrunk.plan, &result, options, wish).ok()?;
        let faults = shrunk.plan.faults.iter().map(|fault| fault.kind.name().to_owned()).collect();
        let (replay, explain) = (program.replay_case_line(&file, build), program.explain_line(&file, build));
        let case =
            SmallestCase { faults, faults_before: plan.faults.len() as u64, decided_by, replay, explain };
        let told = run.filter(|run| run.story().is_some_and(|story| story.page.is_some()));
        Some(Minimized { file, case, told, of_another, operations: operations_of(&shrunk.plan) })
    }
}

impl Minimized {
    /// Whatever is shown of the failure is then of one run: the violations, the timeline, the story and the files. The
    /// counts, the hash and the replay command stay those of the seed.
    fn put_into(self, seed: &mut SeedResult) {
        seed.artifacts.insert(0, self.file.display().to_string());
        seed.smallest = Some(self.case);
        failure_files::attribute(seed, seed.record().origin);
        seed.amend(|record| record.needed_operations = self.operations);
        self.told.iter().filter_map(SeedResult::story).for_each(|story| seed.set_story(&story));
        self.of_another.iter().for_each(|sentence| add_note(seed, sentence));
        let Some(run) = self.told else { return add_note(seed, UNRECORDED) };
        if run.event_hash != seed.event_hash {
            add_note(seed, OTHER_RUN);
        }
        seed.artifacts.retain(|path| !OF_THE_RUN.iter().any(|name| Path::new(path).ends_with(name)));
        let smallest = run.record();
        seed.artifacts.extend(run.artifacts);
        seed.amend(|record| {
            let own = Vec::from_iter(smallest.violations().cloned());
            // A finding with another signature may be of another bug, which shrinking has left out.
            record
                .findings
                .retain(|it| it.excuse.is_some() || own.iter().all(|kept| kept.signature != it.signature));
            for other in record.findings.iter_mut().filter(|it| it.excuse.is_none()) {
                other.violation.evidence.insert_str(0, &format!("Only in {CASE}: "));
            }
            record.findings.splice(0..0, own);
        });
        seed.timeline = run.timeline;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixture::{fragile, options, staged};
    use crate::campaign::sweep;

    #[test]
    fn a_finding_that_shrinking_leaves_out_stays_in_the_report() {
        let with = |findings: &[(&str, &str)]| {
            let violation = |(judge, evidence): &(&str, &str)| ViolationReport {
                judge: (*judge).into(),
                evidence: (*evidence).into(),
                ..ViolationReport::default()
            };
            SeedResult { violations: findings.iter().map(violation).collect(), ..SeedResult::default() }
        };
        let mut seed = with(&[("lost-write", "7 is lost"), ("invariant", "charged twice")]);
        let told = Some(with(&[("lost-write", "1 is lost")]));
        Minimized {
            file: SMALLEST.into(),
            case: SmallestCase::default(),
            told,
            of_another: None,
            operations: BTreeSet::new(),
        }
        .put_into(&mut seed);
        let evidence = Vec::from_iter(seed.violations.iter().map(|it| it.evidence.as_str()));
        assert_eq!(evidence, ["1 is lost", "Only in case.toml: charged twice"]);
    }

    #[test]
    fn one_cause_leaves_one_smallest_case() {
        let directory = tempfile::tempdir().unwrap();
        let options =
            SweepOptions { artifacts: Some(directory.path().into()), ..options(staged("fragile", fragile)) };
        let mut report = sweep(&options, |_| ());
        shrink_failures(&options, &mut report, Duration::from_secs(600), || ());
        let shrunk: Vec<_> = report.seeds.iter().filter(|seed| seed.smallest.is_some()).collect();
        let [seed] = shrunk[..] else { panic!("{shrunk:?}") };
        let case = seed.smallest.as_ref().unwrap();
        assert_eq!(
            (&case.faults[..], case.decided_by.as_deref()),
            (&["crash".to_owned()][..], Some("crash"))
        );
        let plan = Plan::from_toml(&fs::read_to_string(&seed.artifacts[0]).unwrap()).unwrap();
        assert_eq!((plan.faults.len(), plan.duration_ms), (1, 10_000));
    }
}
