//! A whole campaign: its seeds, what lies behind the failures that it knows, and the smallest case of each cause.

use super::agenda::{News, Progress, Wishes};
use super::attempt::{run_again, run_next};
use super::crew::{Crew, Runner};
use super::dealer::Dealer;
use super::dossier::{Dossier, findings};
use super::order::Answer;
use super::stragglers::Stragglers;
use super::surveys::Surveys;
use super::suspects::Suspects;
use super::{SweepOptions, Task, failure_files, shrink, story, triage};
use crate::Plan;
use crate::evidence::Evidence;
use crate::plan::Past;

use parking_lot::Mutex;
use reports::causes::causes;
use reports::model::{SeedResult, SeedVerdict, SimulationReport, ViolationReport};
use reports::record::SearchRecord;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant, SystemTime};

/// A campaign from its first seed to its report. It keeps its workers for all of that.
pub struct Campaign<'a> {
    pub(super) options: &'a SweepOptions,
    pub(super) crew: Crew,
    began: Instant,
    /// Empty unless it learns.
    pub(super) dossier: Mutex<Dossier>,
    pub(super) learns: bool,
    /// It leaves time for minimizing, once something has failed.
    pub(super) shrinks: bool,
    pub(super) has_failed: AtomicBool,
    /// The laws of failures that were replayed from the start.
    pub(super) replayed: Mutex<BTreeSet<String>>,
    /// Failures that only branches have had so far, by their seeds. A report may have the violations of a smaller plan.
    unreplayed: Mutex<BTreeMap<u64, (Plan, Vec<ViolationReport>)>>,
    pub(super) avoided: AtomicU64,
    pub(super) surveys: Surveys,
    pub(super) stragglers: Mutex<Stragglers>,
    pub(super) search: Mutex<SearchRecord>,
    /// Its trials only suspect at first, so a seed may pass that fails by itself.
    pub(super) scouts: bool,
    pub(super) wishes: Wishes,
    pub(super) listener: Box<dyn Fn(News<'_>) + Send + Sync>,
    pub(super) progress: Mutex<Progress>,
    pub(super) suspects: Mutex<Suspects>,
    /// What belongs to none of its seeds.
    pub(super) loose_evidence: Mutex<Evidence>,
}

impl<'a> Campaign<'a> {
    /// One that runs every seed, and does nothing else by itself.
    pub fn new(options: &'a SweepOptions) -> Self {
        let (dossier, replayed, unreplayed, avoided) = Default::default();
        Campaign {
            options,
            crew: Crew::new(options).lasting(options.lasts),
            began: Instant::now(),
            dossier,
            learns: false,
            shrinks: false,
            has_failed: AtomicBool::new(false),
            replayed,
            unreplayed,
            avoided,
            surveys: Surveys::default(),
            stragglers: Mutex::default(),
            search: options.scenario.scenario.repertoire(options.scenario.choice).into(),
            scouts: false,
            wishes: Wishes::default(),
            listener: Box::new(|_| ()),
            progress: Mutex::default(),
            suspects: Mutex::default(),
            loose_evidence: Mutex::default(),
        }
    }

    /// Has it sweep first and confirm afterwards. The `listener` hears of its progress.
    #[doc(hidden)]
    #[must_use]
    pub fn with_trials(self, wishes: Wishes, listener: impl Fn(News<'_>) + Send + Sync + 'static) -> Self {
        Campaign { scouts: true, wishes, listener: Box::new(listener), ..self }
    }

    /// Has it find out what each cause needs, if its scenario [branches](crate::Scenario::branches). A campaign that runs
    /// for a time does so at once, and then leaves out most seeds that could meet the cause again. For one with a number
    /// of seeds, see [`Campaign::look_behind`].
    #[must_use]
    pub fn learning(self) -> Self {
        Campaign { learns: self.options.scenario.scenario.branches(), shrinks: true, ..self }
    }

    /// The time of the first seed, which has started the system. Zero until that has ended.
    pub(super) fn boot(&self) -> Duration {
        self.stragglers.lock().first().unwrap_or_default()
    }

    pub(super) fn note(&self, plan: &Plan, job: usize, answer: &Answer) {
        if self.learns {
            self.dossier.lock().add(plan, job, &answer.result);
        }
        let mut unreplayed = self.unreplayed.lock();
        unreplayed.remove(&plan.seed);
        if answer.result.verdict == SeedVerdict::Violated && answer.is_branch && !answer.is_replayed {
            unreplayed.insert(plan.seed, (plan.clone(), answer.result.violations.clone()));
        }
    }

    /// Looks into the failures that no cause explains, the lowest seed first.
    pub(super) fn examine(&self, tried: &(impl Fn() + Sync)) {
        let left = || self.crew.left();
        while !self.options.cancel.load(Ordering::Relaxed) && !left().is_zero() {
            let Some(failure) = self.dossier.lock().unexplained().cloned() else { return };
            let essence = triage::examine(
                &Runner::with(self.options, &self.crew, failure.job),
                &failure,
                // The other half is for its smallest case, and for what lies behind it.
                left() / 2,
                tried,
            );
            self.dossier.lock().learn(failure.plan.seed, essence, |seed| self.options.scenario.plan(seed));
        }
    }

    /// Finds out what each cause needs. Then, in a campaign with a number of seeds, each seed that has only met a cause
    /// again is run without the faults for that. A failure that no cause explains takes the place of the seed's first one.
    pub fn look_behind(&self, report: &mut SimulationReport, tried: impl Fn() + Sync) {
        self.look_behind_until(report, |_| false, tried);
    }

    /// The same, where a failure may be the last. If the report has such a one already, only what that needs is found out.
    pub fn look_behind_until(
        &self,
        report: &mut SimulationReport,
        is_last: impl Fn(&SeedResult) -> bool,
        tried: impl Fn() + Sync,
    ) {
        let (options, has_ended) = (self.options, AtomicBool::new(report.seeds.iter().any(&is_last)));
        let goes_on = || !has_ended.load(Ordering::Relaxed);
        if !goes_on() {
            self.dossier
                .lock()
                .keep_only(|seed| report.seeds.iter().any(|it| it.seed == seed && is_last(it)));
        }
        self.examine(&tried);
        let mut plans = self.dossier.lock().second_tries();
        // Only its case file can replay such a run.
        plans.retain(|_| goes_on() && options.lasts.is_none() && options.artifacts.is_some());
        let (plan, mut failed, mut ran) = (|number: u64| &plans[number as usize], BTreeMap::new(), 0);
        let work = |job, number| {
            tried();
            Some((
                number,
                job,
                Runner::with(options, &self.crew, job).run(plan(number), None, Duration::MAX)?,
            ))
        };
        let dealer =
            Dealer::new(0..plans.len() as u64, options.jobs, |number| plan(number).seed / Past::FAMILY);
        dealer.deal(goes_on, work, |(number, job, result)| {
            ran += 1;
            has_ended.fetch_or(is_last(&result), Ordering::Relaxed);
            failed.extend((result.verdict == SeedVerdict::Violated).then_some((number, (job, result))));
        });
        for (number, (job, result)) in failed {
            let entry = report.seeds.iter_mut().find(|entry| entry.seed == result.seed);
            let Some(entry) = entry.filter(|_| !self.dossier.lock().explains(&result)) else { continue };
            let task = || Task::of_seed(options, plan(number).clone(), false);
            let Some(answer) = run_next(options, Instant::now(), &mut self.crew.take(job), task) else {
                break;
            };
            self.note(plan(number), job, &answer);
            let origin = std::mem::replace(entry, answer.result).record().origin;
            failure_files::attribute(entry, origin);
            self.examine(&tried);
        }
        if ran > 0 {
            let count = if ran == 1 { "One seed".to_owned() } else { format!("{ran} seeds") };
            report.expected.add_note(&format!(
                "{count} ran again without the faults of a cause that was already found, in case it hides another."
            ));
        }
        let dossier = self.dossier.lock();
        for entry in report.seeds.iter_mut().filter(|entry| !findings(entry).is_empty()) {
            let needs = dossier.get(entry.seed).and_then(|failure| failure.essence.as_ref()?.needs);
            needs.into_iter().for_each(|needs| entry.set_needs(needs));
        }
    }

    /// Looks for the smallest case of each cause, in `lasts` altogether.
    pub fn shrink(&self, report: &mut SimulationReport, lasts: Duration, tried: impl Fn() + Sync) {
        let start = |seed| {
            let dossier = self.dossier.lock();
            let failure = dossier.get(seed)?;
            let triage::Essence { plan, another, .. } = failure.essence.clone()?;
            Some(shrink::Start { job: failure.job, plan, another })
        };
        shrink::shrink_each_cause(
            self.options,
            (&self.crew, self.boot()),
            report,
            (start, &self.suspects.lock().harm),
            lasts.min(self.crew.left()),
            tried,
        );
    }

    /// Finds the damaged file that matters for each cause that was not minimized. The others have it already.
    #[doc(hidden)]
    pub fn complete_stories(&self, report: &mut SimulationReport) {
        let shown = BTreeSet::from_iter(causes(report).iter().map(|cause| cause.shown.seed));
        let runner = Runner::with(self.options, &self.crew, 0);
        for seed in report.seeds.iter_mut().filter(|it| shown.contains(&it.seed) && it.smallest.is_none()) {
            if let Some(story) = story::retell(&runner, seed) {
                seed.set_story(&story);
            }
        }
    }

    /// Replays from the start each failure that the report shows, unless that has been done.
    pub fn replay_what_is_shown(&self, report: &mut SimulationReport) {
        loop {
            let mut shown = causes(report).into_iter().map(|cause| cause.shown.seed);
            let Some((plan, violations)) = shown.find_map(|seed| self.unreplayed.lock().remove(&seed)) else {
                return;
            };
            let Some(entry) = report.seeds.iter_mut().find(|entry| entry.seed == plan.seed) else { return };
            let evidence = Evidence { has_programs: true, ..Evidence::default() };
            let as_found = SeedResult { violations, ..entry.clone() };
            let booted = SystemTime::now().checked_sub(self.began.elapsed());
            let found = Answer { evidence, booted, is_branch: true, ..Answer::from(as_found.clone()) };
            let task = Task { replay: entry.replay.clone(), ..Task::bare(self.options, plan) };
            let Some(again) = run_again(self.options, &mut self.crew.take(0), &task, found, true) else {
                return;
            };
            if again.result != as_found {
                *entry = again.result;
                failure_files::attribute(entry, as_found.record().origin);
            }
            again.evidence.notes.iter().for_each(|note| report.expected.add_note(note));
        }
    }
}
