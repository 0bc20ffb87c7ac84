//! The story of a run, as [`seedstorm_story`] tells it, and the page that opens on it.
//!
//! Every failing seed that leaves files is told by the run that leaves them. A minimized plan is told again, beside its
//! passing twin, by the run that its case file records.

use super::crew::Runner;
use super::order::{Destination, Order, Wish};
use super::twin::{Beside, Twin};
use super::{SweepOptions, Task, blame, failure_files};
use crate::plan::model::Stop;
use crate::scenario::{Keep, Outcome, Program};
use crate::shrink::Shrunk;
use crate::{Plan, PlanError};
use reports::model::{BuildInfo, SeedResult, SeedVerdict};
use reports::recording::What;
use reports::story::{Account, Story};
use rt::sim::stopwatch::FITTED;
use seedstorm_story::Telling;
use seedstorm_story::damage::Damage;
use seedstorm_story::facts::Facts;
use seedstorm_story::wire::Masks;
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::time::Duration;

const UNTOLD: &str = "The story of this run could not be told, which is a bug of Seedstorm.";
pub(super) const NO_TIME: &str = "There was no time left to minimize this run. `shrink` does that.";
const UNFINISHED: &str =
    "Shrinking ended early, so a smaller plan may fail too. `shrink` searches for longer.";

/// A run whose events were kept, with all that is told of it.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Told {
    /// The run. If it has failed, its result has the story.
    pub outcome: Outcome,
    /// What its page tells.
    pub account: Account,
    pub(super) twin: Option<(Facts, usize)>,
}

/// Runs `plan` in this process, and tells it beside its twin, which the workers of `options` look for. `replay` is the
/// command that runs it again.
///
/// # Errors
/// [`PlanError`] if the plan cannot be carried out.
pub fn tell(options: &SweepOptions, plan: &Plan, replay: String) -> Result<Told, PlanError> {
    let keep = Keep { events: true, wall_limit: Some(options.seed_wall_limit()), ..Keep::default() };
    Ok(Told::beside_its_twin(options.scenario.run(plan.clone(), keep, replay)?, options))
}

/// The story of `plan` without a twin, from a run in a worker; `None` if that does not fail.
pub fn story_of(options: &SweepOptions, plan: &Plan) -> Option<Story> {
    let runner = Runner::new(options);
    let story =
        run_told(&runner, Task::bare(options, plan.clone()), Beside::default(), Destination::Nowhere)?;
    retold(&runner, Task::bare(options, plan.clone()), &story, Destination::Nowhere).or(Some(story))
}

fn run_told(runner: &Runner<'_>, task: Task, beside: Beside, to: Destination) -> Option<Story> {
    let wish = Some(Wish::Story { beside: beside.into(), law: None, to });
    runner.place(Order { wish, from_start: true, ..Order::of(task) })?.story()
}

/// The story with the file that matters, if it has several damaged ones.
fn retold(runner: &Runner<'_>, task: Task, story: &Story, to: Destination) -> Option<Story> {
    let blame = story.lacks_its_file.then(|| blame::of_plan(runner, &task.plan, None))??;
    run_told(runner, task, Beside { blame: Some(blame), ..Beside::default() }, to)
}

/// Does that for a seed that was not minimized, and replaces its page.
pub(super) fn retell(runner: &Runner<'_>, seed: &SeedResult) -> Option<Story> {
    let (story, case) = (seed.story()?, failure_files::among(&seed.artifacts, failure_files::CASE)?);
    let plan = Plan::from_toml(&std::fs::read_to_string(case).ok()?).ok()?;
    let task = Task { replay: seed.replay.clone(), ..Task::bare(runner.options, plan) };
    let mut again = retold(runner, task, &story, Destination::Page(story.page.as_ref()?.into()))?;
    again.notes.extend(story.notes.into_iter().filter(|note| note == NO_TIME));
    Some(again)
}

/// Writes what shrinking has found as [`failure_files::write_complete_case`] does, and its story as `page`. The search
/// for the twin takes at most `lasts`. There is no story if the plan is stuck, or its events exceed the limits.
///
/// # Errors
/// If the case file cannot be written.
pub fn write_told_case(
    [case, page]: [&Path; 2],
    (shrunk, result): (&Shrunk, &SeedResult),
    options: &SweepOptions,
    lasts: Duration,
) -> io::Result<Option<Story>> {
    let has_failed = result.verdict == SeedVerdict::Violated;
    let runner = Runner::new(options);
    let twin = has_failed.then(|| Twin::search(&runner, &shrunk.plan, lasts));
    let wish = twin.as_ref().map(|twin| wish_for(&runner, shrunk, twin, Destination::Page(page.to_owned())));
    let run = failure_files::write_recorded_case(case, &shrunk.plan, result, options, wish)?;
    Ok(run.and_then(|run| run.story()))
}

/// If the plan has a power loss, this takes the runs that find the file which matters.
pub(super) fn wish_for(runner: &Runner<'_>, shrunk: &Shrunk, twin: &Twin, to: Destination) -> Wish {
    let mut beside = twin.beside.clone();
    if shrunk.plan.faults.iter().any(|fault| fault.kind.kind().stop() == Some(Stop::Power)) {
        beside.blame = blame::of_plan(runner, &shrunk.plan, Some(&shrunk.law));
    }
    beside.notes.extend((!shrunk.is_complete).then(|| UNFINISHED.to_owned()));
    Wish::Story { beside: beside.into(), law: Some(shrunk.law.clone()), to }
}

/// Adds a sentence below the story of a seed, if it has one.
pub(super) fn add_note(seed: &mut SeedResult, sentence: &str) {
    if let Some(mut story) = seed.story() {
        story.notes.push(sentence.to_owned());
        seed.set_story(&story);
    }
}

pub(super) fn facts_of(outcome: &Outcome) -> Facts {
    outcome.facts().unwrap_or_default()
}

impl Told {
    /// Without a twin, and so without another run.
    pub fn alone(outcome: Outcome, program: &Program) -> Self {
        Told::beside(outcome, program, &Beside::default())
    }

    /// If the run has failed, the workers of `options` look for its twin, for about as long as one seed may take.
    pub fn beside_its_twin(outcome: Outcome, options: &SweepOptions) -> Self {
        let program = &options.scenario.program;
        if outcome.result.verdict != SeedVerdict::Violated {
            return Told::alone(outcome, program);
        }
        let runner = Runner::new(options);
        let lasts = match options.seed_wall_limit() {
            // It has to boot the system once more, and then to leave out one fault after the other.
            FITTED => FITTED.max(Duration::from_secs_f64(3.0 * outcome.result.wall_seconds)),
            chosen => chosen,
        };
        let twin = Twin::search(&runner, &outcome.plan, lasts);
        Told::with_blame(outcome, &runner, &twin.beside)
    }

    /// Without a twin. It takes further runs only if power losses have damaged several files.
    #[doc(hidden)]
    pub fn with_its_file(outcome: Outcome, options: &SweepOptions) -> Self {
        let told = Told::alone(outcome, &options.scenario.program);
        if !told.account.story.lacks_its_file {
            return told;
        }
        Told::with_blame(told.outcome, &Runner::new(options), &Beside::default())
    }

    pub(super) fn with_blame(outcome: Outcome, runner: &Runner<'_>, beside: &Beside) -> Self {
        let damage = Damage::all_in(&facts_of(&outcome));
        let blame = blame::of_damage(runner, &outcome.plan, (&outcome.result, 0), damage);
        Told::beside(outcome, &runner.options.scenario.program, &Beside { blame, ..beside.clone() })
    }

    pub(super) fn beside(mut outcome: Outcome, program: &Program, beside: &Beside) -> Self {
        let run = facts_of(&outcome);
        let twin = beside.twin_of(&run);
        let telling = Telling {
            run: &run,
            twin: twin.as_ref().map(|(facts, place)| (facts, *place)),
            payloads: program.payloads,
        };
        let findings = Vec::from_iter(outcome.result.record().violations().cloned());
        // It reads whatever programs have sent. A mistake in that must not cost the failure its files.
        let told = catch_unwind(AssertUnwindSafe(|| telling.tell_knowing(&findings, beside.blame.as_ref())));
        let (mut account, masks) = told.unwrap_or_else(|_| {
            let mut account = Account::default();
            account.story.notes.push(UNTOLD.to_owned());
            (account, Masks::default())
        });
        // The page's timeline and the logs are made of these.
        for event in &mut outcome.recording.events {
            if let What::Moment { text, .. } | What::Operation { text, .. } = &mut event.what {
                *text = masks.hide_revealed(text);
            }
        }
        if outcome.result.verdict == SeedVerdict::Violated {
            account.story.notes.extend(beside.notes.iter().cloned());
            outcome.result.set_story(&account.story);
        }
        Told { outcome, account, twin }
    }

    /// Its timeline, which opens on the story.
    pub fn page(&self) -> String {
        reports::html::recording::told(&self.outcome.result, &self.outcome.recording, &self.account)
    }

    /// Saves plan, history, events, output and page in `directory`, and returns the files.
    ///
    /// # Errors
    /// If a file cannot be written.
    pub fn save(&self, directory: &Path, program: &Program, build: &BuildInfo) -> io::Result<Vec<String>> {
        failure_files::save_told(directory, self, program, build)
    }

    /// Has the story of the result name the file of its page.
    pub(super) fn link_to(&mut self, page: Option<&Path>) {
        if let Some(mut story) = self.outcome.result.story() {
            story.page = page.map(|page| page.display().to_string());
            self.outcome.result.set_story(&story);
        }
    }
}
