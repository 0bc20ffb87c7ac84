//! What the runner needs to know about a system: the [`Scenario`] trait.
//!
//! A `#[seedstorm::test]` is a scenario already. Implement the trait yourself for knobs of your own, for plans that
//! are drawn another way, or for checkers that need more than the stage gives.
//!
//! | module | what it holds |
//! |---|---|
//! | `program` | a binary's scenarios, and the commands that run them again |
//! | `selection` | one of them, with the faults and the strategy of a campaign |
//! | `trial`, `ties` | one run of a plan, and what it leaves |
//! | `staged` | an `async fn(Stage)` as a scenario |
//! | `agenda` | the trials of its flows, for a campaign to put in order |
//! | `open` | its plans, whose faults are drawn while they run |
//! | `payloads` | an outcome without what programs have sent, stored and printed |
//! | [`results`] | what was observed, in the terms of a report |
//! | [`location`] | the line of source that a finding points at |
//!
//! ```
//! use seedstorm::draw::DrawInput;
//! use seedstorm::guided::Source;
//! use seedstorm::scenario::{Choice, Keep, Outcome, Scenario, Trial};
//! use seedstorm::{Plan, PlanError, Stage};
//! use std::time::Duration;
//!
//! struct Idle;
//!
//! fn input(kinds: Vec<&'static str>) -> DrawInput {
//!     let (machines, clients, selectors) = (vec!["a".into(), "b".into()], Vec::new(), Vec::new());
//!     DrawInput { machines, clients, selectors, duration_ms: 5000, max_faults: 4, kinds }
//! }
//!
//! impl Scenario for Idle {
//!     fn name(&self) -> &'static str {
//!         "idle"
//!     }
//!     fn plan(&self, seed: u64, choice: Choice) -> Plan {
//!         let kinds = choice.faults.map_or(vec!["crash"], |profile| profile.kinds());
//!         Plan { scenario: "idle".into(), ..input(kinds).plan(seed) }
//!     }
//!     fn check(&self, plan: &Plan) -> Result<(), PlanError> {
//!         input(Vec::new()).check(plan)
//!     }
//!     fn run(&self, trial: Trial) -> Result<Outcome, PlanError> {
//!         let load = Duration::from_millis(trial.plan().duration_ms);
//!         Ok(trial.on_stage(async move |stage: Stage| {
//!             for name in ["a", "b"] {
//!                 stage.machine(name, async || Ok::<(), String>(()));
//!             }
//!             stage.inject_faults(load).await;
//!         }))
//!     }
//! }
//!
//! let outcome = Idle.run(Trial::new(Idle.plan(7, Choice::default()), Keep::default()))?;
//! assert_eq!(outcome.result.faults[0].kind, "crash");
//! # Ok::<(), PlanError>(())
//! ```

mod agenda;
mod coverage;
pub mod location;
mod open;
mod payloads;
mod program;
pub mod results;
mod selection;
mod staged;
mod ties;
mod trial;

use crate::guided::Source;
use crate::plan::Knob;
use crate::{FaultProfile, Plan, PlanError, Strategy};
#[doc(hidden)]
pub use agenda::{Agenda, Item, Suspicion};
pub use coverage::Coverage;
pub use open::is_open;
pub(crate) use payloads::NO_PAYLOADS;
pub use program::{Program, Target, UnknownScenario};
use reports::model::Expected;
use reports::record::{Origin, SearchRecord};
use rt::sim::trace::Event;
pub use selection::Selection;
pub use staged::Staged;
pub(crate) use ties::Ties;
pub use trial::{Inputs, Keep, Outcome, Trial};

/// A system, its clients, and what must hold. Campaigns, shrinking, explanations and the debugger work on any of them.
pub trait Scenario: Send + Sync {
    /// Its name in plans and on the command line.
    fn name(&self) -> &'static str;

    /// The plan of a seed. It may be [open](is_open).
    fn plan(&self, seed: u64, choice: Choice) -> Plan;

    /// The seed of a survey: a run that has to be seen before the plan of `seed` can be drawn. It leaves what it has
    /// learned with [`Coverage::survey`], and has no survey of its own.
    fn survey_for(&self, seed: u64, choice: Choice) -> Option<u64> {
        let _ = (seed, choice);
        None
    }

    /// The plan of such a seed, in the place of [`Scenario::plan`]. `findings` is empty if the survey has left none.
    fn plan_after_survey(&self, seed: u64, choice: Choice, findings: &str) -> Plan {
        let _ = findings;
        self.plan(seed, choice)
    }

    /// The plan of a seed with the techniques that have drawn it. It has `findings` if it has a survey.
    #[doc(hidden)]
    fn draw_seed(&self, seed: u64, choice: Choice, findings: Option<&str>) -> (Plan, Option<Origin>) {
        (
            findings.map_or_else(|| self.plan(seed, choice), |it| self.plan_after_survey(seed, choice, it)),
            None,
        )
    }

    /// The seed of the survey that has its [agenda](Scenario::agenda), if it may have one. All seeds before it are surveys too.
    #[doc(hidden)]
    fn survey_of_its_agenda(&self, choice: Choice) -> Option<u64> {
        let _ = choice;
        None
    }

    /// The first trials of its flows, by the findings of that survey.
    #[doc(hidden)]
    fn agenda(&self, findings: &str) -> Agenda {
        let _ = findings;
        Agenda::default()
    }

    /// Its techniques and their kinds of faults, before any has run.
    #[doc(hidden)]
    fn repertoire(&self, choice: Choice) -> SearchRecord {
        let _ = choice;
        SearchRecord::default()
    }

    /// Refuses a plan that cannot be carried out.
    ///
    /// # Errors
    /// The first mistake found.
    fn check(&self, plan: &Plan) -> Result<(), PlanError>;

    /// Runs a plan and checks the result; usually with [`Trial::on_stage`].
    ///
    /// # Errors
    /// As [`Scenario::check`].
    fn run(&self, trial: Trial) -> Result<Outcome, PlanError>;

    /// Whether campaigns may fork its runs instead of repeating their beginnings. That pays for stock programs. Its
    /// trials must be [`Trial::forkable`], and what a run leaves must come back through the trial alone.
    /// Forks need the feature `sim`. With only `sim-rt`, each run starts from the beginning.
    fn branches(&self) -> bool {
        false
    }

    /// Loads what all its runs need, in a process that is about to fork for each of them.
    fn prepare_to_branch(&self) {}

    /// What it is for, in a phrase.
    fn about(&self) -> &'static str {
        ""
    }

    /// The profile that it draws from unless told otherwise; `None` if its faults are no profile.
    fn usual_faults(&self) -> Option<FaultProfile> {
        None
    }

    /// Where a guided campaign gets its plans. Without a source, it runs as the swarm.
    fn source(&self, choice: Choice) -> Option<Box<dyn Source + Send + Sync>> {
        let _ = choice;
        None
    }

    /// The faults that must take effect and the coverage points that must be reached for a campaign to be conclusive.
    /// Whatever it says, some fault must take effect and some operation succeed, unless a run calls
    /// [`crate::Stage::allow_no_faults`] or [`crate::Stage::allow_no_success`].
    fn expected(&self, choice: Choice) -> Expected {
        let _ = choice;
        Expected::default()
    }

    /// The knobs that its plans may set.
    fn knobs(&self) -> Vec<Knob> {
        Vec::new()
    }

    /// Knobs that count something, with the least that makes sense; see [`crate::shrink::Shrink::counts`].
    fn counts(&self) -> Vec<Knob> {
        Vec::new()
    }

    /// Tidies the smallest plan that was found for `original`, without changing how it runs.
    fn tidy(&self, smallest: &mut Plan, original: &Plan) {
        let _ = (smallest, original);
    }

    /// Words for an event that the scenario recorded itself, without time and machine: `is elected`.
    fn describe(&self, event: &Event) -> Option<String> {
        let _ = event;
        None
    }
}

/// What a command line may change about the plans of a scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// The faults to draw from; `None`: the scenario's own.
    pub faults: Option<FaultProfile>,
    /// How plans are chosen.
    pub strategy: Strategy,
}
