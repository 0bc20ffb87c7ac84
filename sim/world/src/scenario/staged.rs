//! An `async fn(Stage)` as a scenario.

use super::{Choice, Outcome, Scenario, Trial, open};
use crate::draw::DrawInput;
use crate::guided::Source;
use crate::plan::{Fault, Plan, PlanError, WorldKnobs};
use crate::stage::{CRASH_POINT, FaultSource, ROUNDS, Stage};
use crate::{Verdict, run_with};
use parking_lot::Mutex;
use std::pin::Pin;
use std::sync::Arc;

type Running = Pin<Box<dyn Future<Output = Verdict>>>;
type Body = Arc<dyn Fn(Stage) -> Running + Send + Sync>;

/// A scenario that places its machines and clients itself, and calls [`Stage::inject_faults`]. Every
/// `#[seedstorm::test]` is one.
pub struct Staged {
    name: &'static str,
    about: &'static str,
    faults: FaultSource,
    body: Body,
    branches: bool,
}

impl Staged {
    /// `body` under this name, with the faults that `faults` draws.
    pub fn new<F, Fut, V>(name: &'static str, faults: FaultSource, body: F) -> Self
    where
        F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
        Fut: Future<Output = V>,
        V: Into<Verdict>,
    {
        // A body can be cloned, but not shared between threads.
        let body = Mutex::new(body);
        let start = move |stage: Stage| -> Running {
            let body = body.lock().clone();
            Box::pin(async move { stage.play(body).await.into() })
        };
        Staged { name, about: "", faults, body: Arc::new(start), branches: false }
    }

    /// Says what it is for.
    #[must_use]
    pub fn about(self, about: &'static str) -> Self {
        Staged { about, ..self }
    }

    /// Lets campaigns fork its runs; see [`Scenario::branches`].
    #[must_use]
    pub fn forkable(self) -> Self {
        Staged { branches: true, ..self }
    }
}

impl Scenario for Staged {
    fn name(&self) -> &'static str {
        self.name
    }

    fn about(&self) -> &'static str {
        self.about
    }

    fn branches(&self) -> bool {
        self.branches
    }

    fn plan(&self, seed: u64, choice: Choice) -> Plan {
        open::plan(self.name, seed, choice)
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        if open::is_open(plan) {
            return open::check(plan);
        }
        let mut plan = plan.clone();
        plan.knobs.retain(|name, _| name != ROUNDS && !name.starts_with(CRASH_POINT));
        plan.check_knobs(&[])
    }

    fn run(&self, trial: Trial) -> Result<Outcome, PlanError> {
        self.check(trial.plan())?;
        let (body, trial) = (self.body.clone(), if self.branches { trial.forkable() } else { trial });
        Ok(trial.on_stage_drawing(&self.faults, move |stage| body(stage)))
    }

    /// One run shows the machines and the length of the load.
    fn source(&self, choice: Choice) -> Option<Box<dyn Source + Send + Sync>> {
        let (body, source) = (self.body.clone(), self.faults.chosen_by(choice));
        let faults = source.clone();
        run_with(0, WorldKnobs::of_seed(0).options(), move |stage: Stage| body(stage.with_faults(faults)));
        Some(Box::new(Named { name: self.name, input: source.first_input()? }))
    }

    fn tidy(&self, smallest: &mut Plan, original: &Plan) {
        // How long the load lasts is up to the body.
        smallest.duration_ms = original.duration_ms;
    }
}

/// Plans for machines that are always the same, under a scenario's name.
struct Named {
    name: &'static str,
    input: DrawInput,
}

impl Source for Named {
    fn plan(&self, seed: u64) -> Plan {
        Plan { scenario: self.name.into(), ..self.input.plan(seed) }
    }

    fn kinds(&self) -> Vec<&'static str> {
        self.input.kinds()
    }

    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
        self.input.faults(plan, kinds)
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        self.input.check(plan)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FaultProfile;
    use crate::campaign::fixture::{idle, staged};
    use crate::scenario::Keep;
    use std::time::Duration;

    fn run(scenario: &Staged, plan: Plan) -> Outcome {
        scenario.run(Trial::new(plan, Keep::default())).unwrap()
    }

    #[test]
    fn the_plan_that_a_seed_leaves_repeats_its_run() {
        for rounds in 1..=3 {
            let scenario = staged("rounds", move |stage: Stage| async move {
                idle(&stage, &["a", "b"]);
                for round in 1..=rounds {
                    stage.inject_faults(Duration::from_secs(round)).await;
                }
            });
            for seed in 0..5 {
                let drawn = run(&scenario, scenario.plan(seed, Choice::default()));
                let written = Plan::from_toml(&drawn.plan.to_toml()).unwrap();
                assert!(written.faults.len() as u64 >= 2 * rounds, "{written:?}");
                let again = run(&scenario, written).result;
                assert_eq!((again.event_hash, again.faults), (drawn.result.event_hash, drawn.result.faults));
            }
        }
    }

    #[test]
    fn an_open_plan_that_lists_faults_is_refused() {
        let scenario = staged("any", async |stage: Stage| idle(&stage, &["a"]));
        let mut plan = scenario.plan(1, Choice::default());
        let kind = crate::FaultKind::Crash { nodes: vec!["a".into()] };
        plan.faults.push(Fault { at_ms: 0, for_ms: 100, kind });
        let error = scenario.check(&plan).unwrap_err().to_string();
        assert!(error.contains("remove the knobs draw_profile and draw_random"), "{error}");
    }

    #[test]
    fn a_campaign_may_choose_other_faults() {
        let scenario = staged("any", async |stage: Stage| {
            idle(&stage, &["a", "b"]);
            stage.inject_faults(Duration::from_secs(5)).await;
        });
        let kinds = |faults| {
            let choice = Choice { faults, ..Choice::default() };
            let plan = run(&scenario, Plan::from_toml(&scenario.plan(1, choice).to_toml()).unwrap()).plan;
            plan.faults.iter().map(|fault| fault.kind.name()).collect::<Vec<_>>()
        };
        assert!(kinds(None).iter().all(|kind| ["crash", "pause"].contains(kind)) && !kinds(None).is_empty());
        assert!(kinds(Some(FaultProfile::Calm)).is_empty());
        let written = Plan::from_toml("scenario = 'any'\nseed = 1\nduration_ms = 0").unwrap();
        assert!(run(&scenario, written).result.faults.is_empty(), "a plan without faults has none");
        let network = kinds(Some(FaultProfile::Network));
        assert!(
            network.iter().all(|kind| FaultProfile::Network.kinds().contains(kind)) && !network.is_empty()
        );
    }
}
