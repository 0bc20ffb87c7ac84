//! One run of a plan: what is asked of it, and what it leaves.

use super::coverage::Coverage;
use super::open::take_choice;
use super::results::{laws, of_run};
use super::ties::Ties;
use crate::artifacts::{event_lines, event_names};
use crate::campaign::Limits;
use crate::evidence::{ALL_OPERATIONS, Witness};
use crate::explain::Continued;
use crate::observe::{Observed, Unfinished, await_end, start};
use crate::plan::SPIN;
use crate::plan::shortcuts::{KEEP_STARTS, REUSE_STARTS};
use crate::script::Course;
use crate::stage::{FaultSource, Stage};
use crate::timeline::{self, Lanes};
use crate::{Plan, PlanError, Verdict};
use guest::spins::SpinLoop;
use reports::model::{OperationCounts, SeedResult, SeedVerdict, ViolationReport};
use reports::recording::Recording;
use reports::story::Stacks;
use rt::sim::disk::Sparing;
use rt::sim::fork::Orphan;
use rt::sim::trace::{Event, Origin};
use rt::sim::{Options, SimulationError};
use seedstorm_story::facts::Facts;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// What to keep of a run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Keep {
    /// Every event, not only their hash.
    pub events: bool,
    /// The timeline, even if the run passes.
    pub timeline: bool,
    /// Where the wall time goes.
    pub profile: bool,
    /// For an explanation: the run goes on with another seed from some moment, and log lines are counted.
    pub continued: Option<Continued>,
    /// Wall time after which the run is given up as a harness fault; `None`: what campaigns allow.
    pub wall_limit: Option<Duration>,
}

/// Everything that a run leaves.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// For the report.
    pub result: SeedResult,
    /// The plan that was carried out, with its faults written out.
    pub plan: Plan,
    /// A line of JSON for each operation, if events were kept.
    pub history: Vec<String>,
    /// Every event with its task's origin, if they were kept.
    pub events: Vec<(Event, Origin)>,
    /// The names of all machines; events number them from 1.
    pub names: Vec<String>,
    /// What the timeline draws; empty unless events were kept.
    pub recording: Recording,
    /// Further lines for whoever runs this seed alone.
    pub remarks: Vec<String>,
}

impl Outcome {
    /// What its story is told from, with the run's secrets masked. `None` unless events were kept.
    ///
    /// Ask on the thread that has run the trial, and soon: that has the facts of its last three such runs.
    pub fn facts(&self) -> Option<Facts> {
        timeline::recall(&self.result, &self.history).filter(|_| !self.recording.machines.is_empty())
    }

    /// Adds the threads of hung programs to its [facts](Outcome::facts). Their secrets must be hidden already.
    pub fn add_stacks(&self, stacks: Vec<Stacks>) {
        timeline::add_stacks(&self.result, stacks);
    }

    /// The lines of [`event_lines`], each followed by the names of its machine and of its file or its peer.
    pub fn named_event_lines(&self) -> impl Iterator<Item = String> {
        event_lines(&self.events)
            .zip(event_names(&self.events, &self.names, &self.recording))
            .map(|(line, names)| line + &names)
    }
}

/// The paths of the host that the stock programs of a run have met.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Inputs {
    /// The files that they have read, and the directories that they have listed.
    pub read: Vec<PathBuf>,
    /// All that they have looked up and found.
    pub seen: Vec<PathBuf>,
}

/// A plan that is to be run, for [`super::Scenario::run`].
pub struct Trial {
    plan: Plan,
    keep: Keep,
    replay: String,
    began: Instant,
    ties: Ties,
    /// The run that it waits for, in place of starting one.
    orphan: Option<Orphan>,
    forks: Forks,
    begin: Option<Box<dyn FnOnce() + Send>>,
    begin_each: Option<Arc<dyn Fn() + Send + Sync>>,
    tests_rust: bool,
    skips_control: bool,
}

/// What a fork of a run may go on with.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Forks {
    None,
    SamePlan,
    OtherPlans,
}

impl Keep {
    pub(crate) fn course_of(self, plan: Plan) -> Course {
        Course {
            plan,
            reseed: self.continued.map(Into::into),
            sparing: None,
            keeps_events: self.events,
            skips_control: false,
            scouts: false,
        }
    }
}

impl Trial {
    /// A run of `plan` that keeps this much.
    #[allow(clippy::disallowed_methods, reason = "wall time, taken outside the simulation")]
    pub fn new(plan: Plan, keep: Keep) -> Self {
        let (ties, replay, began) = (Ties::new(keep.course_of(plan.clone())), String::new(), Instant::now());
        Trial {
            plan,
            keep,
            replay,
            began,
            ties,
            orphan: None,
            forks: Forks::None,
            begin: None,
            begin_each: None,
            tests_rust: true,
            skips_control: false,
        }
    }

    pub(crate) fn ties(&self) -> Ties {
        self.ties.clone()
    }

    /// Makes it the trial of a fork, which is running already.
    pub(crate) fn adopting(self, orphan: Orphan, ties: Ties) -> Self {
        Trial { orphan: Some(orphan), ties, ..self }
    }

    /// Lets the run be forked at any moment, to go on with the same plan; see [`super::Scenario::branches`].
    #[must_use]
    pub fn forkable(self) -> Self {
        Trial { forks: Forks::SamePlan, ..self }
    }

    /// Lets it be forked to go on with other plans too, and gives it the [past](crate::plan::Past) of its plan. The
    /// scenario calls [`Stage::follow_plan`], and takes nothing but knobs from [`Trial::plan`] into the run.
    #[must_use]
    pub fn following_its_plan(self) -> Self {
        Trial { forks: Forks::OtherPlans, ..self }
    }

    /// A value for the run to write to, and for the scenario to read afterwards. In a fork it is the one that the run has
    /// had so far.
    ///
    /// # Panics
    /// If it was asked for with another type before.
    pub fn shared<T: Default + Send + Sync + 'static>(&self) -> Arc<T> {
        let shared = self.ties.shared.get_or_init(|| Arc::new(T::default())).clone();
        shared.downcast().unwrap_or_else(|_| panic!("a trial shares values of one type only"))
    }

    /// Learns what the run exercises.
    pub(crate) fn witness(&self) -> Witness {
        self.ties.witness.clone()
    }

    /// A function that tells, after the run, which files of the host its stock programs have read.
    pub fn host_files(&self) -> impl Fn() -> Vec<PathBuf> + use<> {
        let witness = self.witness();
        move || witness.ending().host_files.clone()
    }

    /// The same with the files that they have only looked up.
    pub fn inputs(&self) -> impl Fn() -> Inputs + use<> {
        let witness = self.witness();
        move || {
            let ending = witness.ending();
            Inputs { read: ending.host_files.clone(), seen: ending.host_lookups.clone() }
        }
    }

    /// For what a campaign has to show, where that is known only after a run.
    pub fn coverage(&self) -> Coverage {
        Coverage(self.witness())
    }

    /// A function to call after the run if its failure counts only with a control, which is the same seed without faults.
    /// It tells whether to run that: a campaign needs it only once for a failure.
    pub fn control(&self) -> impl Fn() -> bool + use<> {
        let (witness, is_skipped) = (self.witness(), self.skips_control);
        move || {
            witness.ending().needs_control = true;
            !is_skipped
        }
    }

    pub(crate) fn scouting(self, scouts: bool) -> Self {
        self.ties.script.scout(scouts);
        self
    }

    pub(crate) fn skipping_control(self, skips_control: bool) -> Self {
        self.ties.script.skip_control(skips_control);
        Trial { skips_control, ..self }
    }

    pub(crate) fn sparing(self, sparing: Option<Sparing>) -> Self {
        self.ties.script.set_sparing(sparing);
        self
    }

    /// Names the command that runs it again.
    #[must_use]
    pub fn replayed_by(self, replay: String) -> Self {
        Trial { replay, ..self }
    }

    /// Calls `begin` inside the simulation before anything else, to set a breakpoint for example.
    #[must_use]
    pub fn beginning_with(self, begin: impl FnOnce() + Send + 'static) -> Self {
        Trial { begin: Some(Box::new(begin)), ..self }
    }

    /// The same in each of its [attempts](Trial::in_attempts).
    #[must_use]
    pub fn each_beginning_with(self, begin: impl Fn() + Send + Sync + 'static) -> Self {
        Trial { begin_each: Some(Arc::new(begin)), ..self }
    }

    /// Has `run` carry it out, and again whenever a stock program turns out to count while it waits: see
    /// [`guest::spins`]. The plan of the outcome has those loops as knobs. One that [begins with](Trial::beginning_with)
    /// something has a single attempt.
    ///
    /// # Errors
    /// Those of `run`, and a knob of such a loop that cannot be read.
    pub fn in_attempts(
        self,
        mut run: impl FnMut(Trial) -> Result<Outcome, PlanError>,
    ) -> Result<Outcome, PlanError> {
        let is_damaged = |name: &&String| name.starts_with(SPIN) && SpinLoop::of_knob(name, 0).is_none();
        if let Some(name) = self.plan.knobs.keys().find(is_damaged) {
            let known = format!("\"{SPIN}0xADDRESS after call NUMBER of MACHINE\", or remove it");
            return Err(PlanError::UnknownKnob { name: name.clone(), known });
        }
        if self.begin.is_some() {
            return run(self);
        }
        let Trial { keep, began, forks, tests_rust, skips_control, .. } = self;
        let (plan, replay, begin_each) = (self.plan.clone(), self.replay.clone(), self.begin_each.clone());
        let (witness, attempt) = (self.witness(), self.ties.attempt.clone());
        let sparing = self.ties.script.sparing();
        let mut first = Some(self);
        attempt.repeat(|attempt| {
            if let Some(first) = first.take() {
                return run(first);
            }
            let mut plan = plan.clone();
            plan.knobs.extend(attempt.known().iter().map(SpinLoop::to_knob));
            // The caller holds this witness, and is to learn of the last attempt alone.
            (*witness.evidence(), *witness.ending()) = Default::default();
            let trial = Trial::new(plan, keep).replayed_by(replay.clone()).sparing(sparing.clone());
            let ties = Ties { attempt, witness: witness.clone(), ..trial.ties() };
            let mut outcome = run(Trial {
                ties,
                forks,
                tests_rust,
                skips_control,
                begin_each: begin_each.clone(),
                ..trial
            })?;
            outcome.result.wall_seconds = began.elapsed().as_secs_f64();
            Ok(outcome)
        })
    }

    /// Says that only stock programs are under test. Whatever panics is then the harness, and no violation.
    #[must_use]
    pub fn of_stock_programs(self) -> Self {
        Trial { tests_rust: false, ..self }
    }

    /// What is run.
    pub fn plan(&self) -> &Plan {
        &self.plan
    }

    /// What is kept.
    pub fn keep(&self) -> Keep {
        self.keep
    }

    /// What the scenario adds to the timeline; the same as [`Stage::timeline`] inside the run.
    pub fn lanes(&self) -> &Lanes {
        &self.ties.lanes
    }

    /// Runs `scenario`, whose [`Stage::inject_faults`] carries out the faults of the plan, and makes an outcome of its
    /// verdict.
    pub fn on_stage<F, Fut, V>(self, scenario: F) -> Outcome
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        self.on_stage_drawing(&FaultSource::default(), scenario)
    }

    /// The same, where an open plan draws its faults from `usual` unless the campaign has chosen others.
    pub(super) fn on_stage_drawing<F, Fut, V>(mut self, usual: &FaultSource, scenario: F) -> Outcome
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        let drawn = take_choice(&mut self.plan).map(|choice| usual.chosen_by(choice));
        let source = || drawn.clone().unwrap_or_else(|| FaultSource::replaying(&self.plan));
        let source = self.ties.source.get_or_init(source).clone();
        let (faults, histories) = (source.clone(), self.ties.histories.clone());
        let kept = histories.clone();
        let ended = self.observe(None, async move |stage: Stage| {
            stage.with_faults(faults).with_histories(kept).play(scenario).await.into()
        });
        if let Err(Unfinished { error: SimulationError::Panicked(panic), .. }) = &ended
            && !self.tests_rust
            && !panic.is_abandoned()
        {
            let reason =
                || format!("Seedstorm itself has panicked, which says nothing about your system: {panic}");
            self.ties.witness.ending().reason.get_or_insert_with(reason);
        }
        let observed = Verdict::of_ending(ended, &self.ties.witness);
        let operations = histories.operations(&observed.machines, self.keep.events);
        let mut result = of_run(self.plan.seed, &observed, &operations);
        if self.keep.timeline || self.keep.events || result.verdict != SeedVerdict::Held {
            result.timeline = Some(timeline::summary(&observed, &self.ties.lanes, &operations));
        }
        self.finish(&mut result);
        let (history, recording) = match self.keep.events {
            true => {
                let lines = histories.lines();
                self.ties.lanes.note_history(&lines);
                (lines, timeline::record(&observed, &self.ties.lanes, &operations, &[]))
            }
            false => Default::default(),
        };
        let plan = if drawn.is_some() { source.written_into(self.plan) } else { self.plan };
        if let Some(begun) = self.ties.witness.ending().begun.take().filter(|_| !self.tests_rust) {
            result.amend(|record| record.faults = crate::nemesis::fates(&plan.steps(), begun));
        }
        let plan = crate::nemesis::with_stalls(plan, &self.ties.witness.ending().stalled);
        let Observed { events, machines: names, .. } = observed;
        let remarks = std::mem::take(&mut self.ties.witness.ending().crash_points);
        Outcome { result, plan, history, events, names, recording, remarks }
    }

    /// Runs `scenario` in the world of the plan, for those who build the outcome themselves. They carry out its faults,
    /// and call [`Trial::finish`].
    ///
    /// # Errors
    /// If the run did not come to its end, or not within `simulated_limit`.
    pub fn observe<F, Fut, T>(
        &mut self,
        simulated_limit: Option<Duration>,
        scenario: F,
    ) -> Result<Observed<T>, Unfinished>
    where
        F: FnOnce(Stage) -> Fut + Send + 'static,
        Fut: Future<Output = T>,
        T: Send + 'static,
    {
        let Keep { events, profile, continued, wall_limit, .. } = self.keep;
        let wall_limit = wall_limit.unwrap_or(Limits::default().wall);
        let Ties { script, attempt, lanes, log_lines, witness, remains, .. } = self.ties();
        if let Some(orphan) = self.orphan.take() {
            let error = SimulationError::NoThread("it was forked from the run of another scenario".into());
            let running = orphan.adopt(wall_limit).ok_or(Unfinished { error, until_then: Box::default() })?;
            return await_end(running, wall_limit, &witness, &remains);
        }
        let (begin, plan, forks) = (self.begin.take(), self.plan.clone(), self.forks);
        let (seed, world) = if forks == Forks::OtherPlans { plan.start() } else { (plan.seed, plan.world) };
        if forks == Forks::OtherPlans {
            script.rewind();
        }
        let reseed = continued.map(Into::into);
        let options =
            Options { keep_events: events, profile, wall_limit, simulated_limit, reseed, ..world.options() };
        let (began, tests_rust) = (self.began, self.tests_rust);
        let time_used = Arc::new(move || began.elapsed().div_duration_f64(wall_limit));
        let begin_each = self.begin_each.clone();
        let running = start(seed, options, witness.clone(), remains.clone(), async move |stage| {
            plan.start_date_ms().into_iter().for_each(|ms| stage.world().set_date_ms(ms));
            stage.world().set_sparing(script.sparing());
            if plan.has(&KEEP_STARTS) {
                guest::starts::keep();
            }
            if plan.past().is_none() {
                guest::starts::take_over(plan.has(&REUSE_STARTS));
            }
            if !tests_rust {
                stage.world().pass_time_for_stock_programs_only();
            }
            let _listening = continued.map(|_| log_lines.listen());
            attempt.begin();
            begin_each.into_iter().for_each(|begin| begin());
            if let Some(begin) = begin {
                begin();
            }
            let stage = stage.with_lanes(lanes).with_aims_of(plan);
            scenario(if forks == Forks::None { stage } else { stage.with_script(script, time_used) }).await
        })?;
        await_end(running, wall_limit, &witness, &remains)
    }

    /// Completes a result whose violations are known: their order, the replay command, the wall time, and the
    /// diagnosis of a run that did not end.
    pub fn finish(&self, result: &mut SeedResult) {
        // Checkers run one after the other; what was seen first is nearer to the cause.
        let at = |found: &ViolationReport| found.at_seconds.unwrap_or(f64::INFINITY);
        result.violations.sort_by(|one, other| at(one).total_cmp(&at(other)));
        result.replay.clone_from(&self.replay);
        if let Some((fault, diagnosed)) =
            result.harness_fault.as_mut().zip(self.ties.witness.ending().reason.clone())
        {
            *fault = diagnosed;
        }
        result.logged = self.ties.log_lines.take();
        result.law = laws(result).into_iter().next().unwrap_or_default();
        self.count_operations(result);
        // The checkers' work is part of the time that a seed takes.
        result.wall_seconds = self.began.elapsed().as_secs_f64();
    }

    /// A scenario that builds its outcome itself may check its histories anywhere, so its own count speaks for them.
    fn count_operations(&self, result: &SeedResult) {
        let OperationCounts { ok, rejected, unknown } = result.operations;
        let mut evidence = self.ties.witness.evidence();
        if ok + rejected + unknown > 0 && (evidence.scenario.is_none() || evidence.histories.is_empty()) {
            evidence.histories = [(ALL_OPERATIONS.to_owned(), ok > 0)].into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_is_a_violation_only_where_rust_is_tested() {
        let trial = || {
            let plan = Plan::from_toml("scenario = 'any'\nseed = 1\nduration_ms = 0").unwrap();
            Trial::new(plan, Keep::default())
        };
        // It has no place, as one in a library has none that tells whose it is.
        let panics = async |_: Stage| -> () { std::panic::resume_unwind(Box::new("out of luck")) };
        assert_eq!(trial().on_stage(panics).result.law, "no-panic");
        let result = trial().of_stock_programs().on_stage(panics).result;
        assert!(result.verdict == SeedVerdict::HarnessFault && result.violations.is_empty(), "{result:?}");
        let fault = result.harness_fault.unwrap();
        assert!(fault.starts_with("Seedstorm itself") && fault.contains("out of luck"), "{fault}");
    }
}
