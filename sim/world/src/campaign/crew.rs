//! The workers of a campaign. They stay from its seeds to its last search, and so do their snapshots.

use super::attempt::{answer_to, place};
use super::order::{Answer, Order};
use super::task::slot;
use super::{SweepOptions, Task, WorkerSlot, Workers};
use crate::Plan;
use crate::explain::Continued;
use parking_lot::{Mutex, MutexGuard};
use reports::model::{MemoryUse, SeedResult};
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant, SystemTime};

/// A slot for each job. Clones share them.
#[derive(Clone)]
pub(super) struct Crew {
    slots: Arc<[Mutex<Option<WorkerSlot>>]>,
    /// No search goes on beyond this.
    deadline: Option<SystemTime>,
}

impl Crew {
    pub(super) fn new(options: &SweepOptions) -> Self {
        Crew { slots: (0..options.jobs.max(1)).map(|_| Mutex::new(slot(options))).collect(), deadline: None }
    }

    /// The same with so much time from now on.
    pub(super) fn lasting(self, lasts: Option<Duration>) -> Self {
        Crew { deadline: lasts.and_then(|lasts| SystemTime::now().checked_add(lasts)), ..self }
    }

    pub(super) fn left(&self) -> Duration {
        self.deadline.map_or(Duration::MAX, |it| it.duration_since(SystemTime::now()).unwrap_or_default())
    }

    /// That of this job if it is free, or else another.
    pub(super) fn take(&self, job: usize) -> MutexGuard<'_, Option<WorkerSlot>> {
        let mut in_turn = self.slots.iter().cycle().skip(job).take(self.slots.len());
        in_turn.find_map(Mutex::try_lock).unwrap_or_else(|| self.slots[job % self.slots.len()].lock())
    }

    pub(super) fn add_to(&self, memory: &mut MemoryUse) {
        self.slots.iter().for_each(|slot| slot.lock().iter().for_each(|slot| slot.add_to(memory)));
    }
}

/// Runs the plans of a search, as many side by side as are asked for.
pub(super) struct Runner<'a> {
    pub(super) options: &'a SweepOptions,
    crew: Crew,
    /// The job whose snapshots fit best.
    job: usize,
    began: Instant,
    /// Wall time for a plan, known since the first one has run: what takes far longer is no smaller plan.
    longest: OnceLock<Duration>,
}

impl<'a> Runner<'a> {
    pub(super) fn new(options: &'a SweepOptions) -> Self {
        Runner::with(options, &Crew::new(options), 0)
    }

    pub(super) fn with(options: &'a SweepOptions, crew: &Crew, job: usize) -> Self {
        Runner { options, crew: crew.clone(), job, began: Instant::now(), longest: OnceLock::new() }
    }

    /// One with the same workers, whose time begins now.
    pub(super) fn afresh(&self) -> Self {
        Runner::with(self.options, &self.crew, self.job)
    }

    pub(super) fn is_cancelled(&self) -> bool {
        self.options.cancel.load(Ordering::Relaxed)
    }

    fn goes_on(&self) -> bool {
        !self.is_cancelled() && !self.crew.left().is_zero()
    }

    /// The result of a single run, within the limits of a seed.
    pub(super) fn place(&self, order: Order) -> Option<SeedResult> {
        let order = Order { deadline: self.crew.deadline, ..order };
        let run = || place(self.options, &mut self.crew.take(self.job), order).ok();
        self.goes_on().then(run)?.filter(|answer| !answer.is_overdue).map(|answer| answer.result)
    }

    /// The result of a plan; `None` if the search was ended. `lasts` is the time for all plans.
    pub(super) fn run(
        &self,
        plan: &Plan,
        continued: Option<Continued>,
        lasts: Duration,
    ) -> Option<SeedResult> {
        self.answer(plan, continued, lasts, false).map(|answer| answer.result)
    }

    /// The same for a variation of a plan that is known to fail, where no control is run.
    pub(super) fn vary(
        &self,
        plan: &Plan,
        continued: Option<Continued>,
        lasts: Duration,
    ) -> Option<SeedResult> {
        self.answer(plan, continued, lasts, true).map(|answer| answer.result)
    }

    /// The wall time since it began.
    pub(super) fn elapsed(&self) -> Duration {
        self.began.elapsed()
    }

    pub(super) fn answer(
        &self,
        plan: &Plan,
        continued: Option<Continued>,
        lasts: Duration,
        skips_control: bool,
    ) -> Option<Answer> {
        let mut worker = self.crew.take(self.job);
        let limit = |worker: &mut Option<WorkerSlot>, most: Duration| {
            if let (Some(worker), Workers::Processes { limits, .. }) = (worker, &self.options.workers) {
                worker.limit_wall(limits.wall.min(most));
            }
        };
        let longest = self.longest.get().copied().unwrap_or(Duration::MAX);
        let left = lasts.saturating_sub(self.elapsed()).min(self.crew.left());
        limit(&mut worker, longest.min(left));
        let task = Task { continued, ..Task::bare(self.options, plan.clone()) };
        let (began, deadline) = (Instant::now(), SystemTime::now().checked_add(left));
        let order = Order { skips_control, deadline, ..Order::of(task) };
        let answer = self.goes_on().then(|| answer_to(self.options, &mut worker, order)).flatten();
        limit(&mut worker, Duration::MAX);
        // One branch says nothing about the next, which may have to boot.
        if !self.options.scenario.scenario.branches() {
            self.longest.get_or_init(|| began.elapsed() * 5 + Duration::from_secs(5));
        }
        answer
    }
}
