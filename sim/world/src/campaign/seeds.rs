//! The seeds of a campaign: in which order they run, and how long each of them may take.

use super::dealer::Dealer;
use super::order::Answer;
use super::surveys::Drawn;
use super::{Campaign, Task, WorkerSlot, attempt, failure_files};
use crate::Plan;
use crate::plan::Past;
use crate::stuck::Patience;
use reports::model::{SeedResult, SeedVerdict};
use std::ops::Range;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant, SystemTime};

/// Once something has failed, the last part of a campaign's time is for minimizing that. Until then it is for the seeds
/// that were put aside.
const LAST_PART: u32 = 4;
const LONGEST_SHRINKING: Duration = Duration::from_secs(60);
/// No seed is slow that takes less than this part of its limit, or of the campaign's time.
const SLOW_PART: u32 = 6;

/// What has become of a seed.
pub(super) enum Fate {
    Ran(Box<(Plan, Answer)>),
    /// It was avoided, put aside, or held back until what it suspects is confirmed.
    Skipped,
}

impl Campaign<'_> {
    /// The time that seeds still have.
    fn left_for_seeds(&self) -> Duration {
        let lasts = self.options.lasts.filter(|_| self.shrinks && self.has_failed.load(Ordering::Relaxed));
        let for_shrinking = LONGEST_SHRINKING.min(lasts.unwrap_or_default() / LAST_PART);
        // The files of a smaller case need a boot of their own, and the search needs as long at least.
        let is_enough = self.boot() < for_shrinking / 2;
        self.crew.left().saturating_sub(if is_enough { for_shrinking } else { Duration::ZERO })
    }

    fn is_over(&self, patience: &Patience) -> bool {
        self.left_for_seeds().is_zero() || patience.is_over() || self.options.cancel.load(Ordering::Relaxed)
    }

    /// Runs up to `most` of the seeds, and hands each to `done`.
    pub(super) fn run_seeds(&self, patience: &Patience, most: u64, mut done: impl FnMut(&Plan, Answer)) {
        let options = self.options;
        let mut take = |fate| {
            if let Fate::Ran(ran) = fate {
                done(&ran.0, ran.1);
            }
        };
        if let Some(next) = self.follow_the_agenda(patience, most, &mut take) {
            let offset = |number| options.shard.map_or(number, |shard| shard.offset(number));
            let seed = |number| options.first_seed.wrapping_add(offset(number));
            let size = if options.scenario.scenario.branches() { Past::FAMILY } else { 1 };
            let most = most.saturating_add(self.wishes.next_seed);
            let numbers = options.shard.map_or(next, |shard| shard.share(next)).min(most)..most;
            let work = |job, number| self.run_seed(patience, job, seed(number));
            self.deal(patience, (numbers, |number| seed(number) / size), work, &mut take);
        }
        self.confirm(&mut take);
        self.name_the_unconfirmed();
    }

    fn learns_at_once(&self) -> bool {
        self.learns && self.options.lasts.is_some()
    }

    pub(super) fn run_seed(&self, patience: &Patience, job: usize, seed: u64) -> Option<Fate> {
        let drawn = self.draw(patience, job, seed)?;
        if self.learns_at_once() && self.dossier.lock().avoids(&drawn.plan) {
            self.avoided.fetch_add(1, Ordering::Relaxed);
            return Some(Fate::Skipped);
        }
        self.run_drawn(patience, (job, self.allowance(seed)), drawn)
    }

    fn run_drawn(
        &self,
        patience: &Patience,
        (job, allowance): (usize, Option<Duration>),
        drawn: Drawn,
    ) -> Option<Fate> {
        let (options, began) = (self.options, Instant::now());
        let task = Task::of_seed(options, drawn.plan.clone(), drawn.plan.seed == options.first_seed);
        let is_new = |result: &SeedResult| self.replayed.lock().insert(result.law.clone());
        let attempt = |slot: &mut _, deadline| match self.scouts && task.plan.is_a_trial() {
            true => attempt::scout(options, slot, &task, deadline),
            false => attempt::run(options, slot, &task, &is_new, deadline),
        };
        let fate = match self.run_as(patience, (job, allowance), drawn, attempt)? {
            Fate::Ran(ran) if ran.0.is_a_trial() => self.unless_suspect((job, began.elapsed()), ran.0, ran.1),
            fate => fate,
        };
        if let Fate::Ran(ran) = &fate {
            self.note(&ran.0, job, &ran.1);
        }
        Some(fate)
    }

    /// Has the jobs `work` on numbers, of which those with the same `family` belong together. In between, it looks into
    /// failures, and resumes the seeds that were put aside.
    pub(super) fn deal(
        &self,
        patience: &Patience,
        (numbers, family): (Range<u64>, impl Fn(u64) -> u64 + Sync),
        work: impl Fn(usize, u64) -> Option<Fate> + Sync,
        take: &mut impl FnMut(Fate),
    ) {
        let (options, dealer) = (self.options, Dealer::new(numbers, self.options.jobs, family));
        let has_news = || {
            self.learns_at_once() && self.dossier.lock().unexplained().is_some() || self.is_time_to_confirm()
        };
        let resume = |job, _| {
            let drawn = self.stragglers.lock().resume()?;
            self.run_drawn(patience, (job, None), drawn)
        };
        let last_part = options.lasts.map(|lasts| lasts / LAST_PART);
        for until in last_part.into_iter().chain([Duration::ZERO]) {
            let has_time = || self.left_for_seeds() > until && !self.is_over(patience);
            loop {
                dealer.deal_among(|| self.crew.fitting(), || has_time() && !has_news(), &work, &mut *take);
                if !has_time() || !has_news() {
                    break;
                } else if self.is_time_to_confirm() {
                    self.confirm(take);
                } else {
                    self.examine(&|| ());
                }
            }
            Dealer::new(0..u64::MAX, options.jobs, |number| number).deal(|| true, resume, &mut *take);
        }
    }

    /// A survey has none, since other seeds wait for it.
    fn allowance(&self, seed: u64) -> Option<Duration> {
        let (options, selection) = (self.options, &self.options.scenario);
        let needs_it =
            |later| selection.scenario.survey_for(seed.wrapping_add(later), selection.choice) == Some(seed);
        let least = options.seed_wall_limit().min(options.lasts.unwrap_or(Duration::MAX)) / SLOW_PART;
        self.stragglers.lock().allowance(least).filter(|_| !(1..Past::FAMILY).any(needs_it))
    }

    /// `None` when there are to be no more seeds, as with [`Campaign::run`].
    pub(super) fn draw(&self, patience: &Patience, job: usize, seed: u64) -> Option<Drawn> {
        let deadline = SystemTime::now().checked_add(self.left_for_seeds());
        (!self.is_over(patience))
            .then(|| self.surveys.draw(self.options, &mut self.crew.take(job), seed, deadline))?
    }

    /// Puts the seed aside if it takes longer than its allowance.
    pub(super) fn run(
        &self,
        patience: &Patience,
        turn: (usize, Option<Duration>),
        drawn: Drawn,
        task: &Task,
        is_new: attempt::IsNew<'_>,
    ) -> Option<Fate> {
        self.run_as(patience, turn, drawn, |slot, deadline| {
            attempt::run(self.options, slot, task, is_new, deadline)
        })
    }

    fn run_as(
        &self,
        patience: &Patience,
        (job, allowance): (usize, Option<Duration>),
        drawn: Drawn,
        attempt: impl FnOnce(&mut Option<WorkerSlot>, Option<SystemTime>) -> Option<Answer>,
    ) -> Option<Fate> {
        let (began, left) = (Instant::now(), self.left_for_seeds());
        if self.is_over(patience) {
            return None;
        }
        // Later than that, it could not be resumed.
        let allowance =
            allowance.filter(|it| *it + self.options.lasts.unwrap_or_default() / LAST_PART < left);
        let allowance = allowance.filter(|_| !super::stragglers::is_meant_to_last(&drawn.plan));
        let deadline = SystemTime::now().checked_add(allowance.unwrap_or(left));
        let mut answer = attempt(&mut self.crew.take(job), deadline)?;
        let took = began.elapsed();
        drawn
            .origin
            .iter()
            .for_each(|it| self.search.lock().total(&it.technique).seconds += took.as_secs_f64());
        if answer.is_overdue {
            if allowance.is_some() {
                self.stragglers.lock().put_aside(drawn);
            } else {
                self.stragglers.lock().cut_off(
                    &drawn.plan,
                    took,
                    self.options.lasts.unwrap_or(Duration::MAX),
                );
            }
            return Some(Fate::Skipped);
        }
        let Drawn { plan, origin, of_the_survey } = drawn;
        self.stragglers.lock().note_end(plan.seed, took);
        if !answer.result.faults.is_empty() {
            patience.note_start();
        } else if answer.evidence.has_a_mistake {
            patience.note_mistake();
        }
        patience.note(answer.result.harness_fault.as_deref(), took);
        self.has_failed.fetch_or(answer.result.verdict == SeedVerdict::Violated, Ordering::Relaxed);
        origin.iter().for_each(|origin| self.search.lock().count(origin));
        failure_files::attribute(&mut answer.result, origin);
        // A guided campaign varies the plan of a survey too, and keeps its seed.
        if answer.evidence.survey.is_some() && plan == self.options.scenario.plan(plan.seed) {
            self.surveys.note(plan.seed, &mut answer);
        }
        answer.evidence.add(of_the_survey);
        Some(Fate::Ran((answer.in_its_place.take().unwrap_or(plan), answer).into()))
    }
}
