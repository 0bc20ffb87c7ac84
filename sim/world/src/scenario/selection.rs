//! One scenario of a program, with the faults and the strategy of a campaign.

use super::{Choice, Keep, Outcome, Program, Scenario, Target, Trial, is_open, payloads};
use crate::plan::When;
use crate::{Plan, PlanError, Strategy};
use reports::model::BuildInfo;
use reports::record::Origin;
use std::sync::Arc;

/// What a campaign runs; see [`Program::select`].
#[derive(Clone)]
pub struct Selection {
    /// The program that has the scenario.
    pub program: Program,
    /// The scenario.
    pub scenario: Arc<dyn Scenario>,
    /// Its faults and strategy.
    pub choice: Choice,
}

impl Program {
    /// Where payloads are not wanted, the plan with hashes in place of the words of its call sites. Its run is the same.
    #[doc(hidden)]
    pub fn concealing(&self, mut plan: Plan) -> Plan {
        plan.change_steps(|step| {
            if let Some(site) = step.when.as_ref().and_then(When::site).filter(|_| !self.payloads) {
                step.when = step.when.take().map(|when| when.at_site(&site.concealed()));
            }
        });
        plan
    }
}

impl Selection {
    /// A scenario of `program`, or one like it.
    pub fn new(program: Program, scenario: Arc<dyn Scenario>, choice: Choice) -> Self {
        Selection { program, scenario, choice }
    }

    /// The scenario's name.
    pub fn name(&self) -> &'static str {
        self.scenario.name()
    }

    /// The same, with plans that are chosen another way.
    #[must_use]
    pub fn with_strategy(&self, strategy: Strategy) -> Self {
        Selection { choice: Choice { strategy, ..self.choice }, ..self.clone() }
    }

    /// The plan of a seed, which may be [open](is_open), as it is without [a survey](Scenario::survey_for).
    pub fn plan(&self, seed: u64) -> Plan {
        self.scenario.plan(seed, self.choice)
    }

    /// The plan that a campaign runs for a seed. If that takes [a survey](Scenario::survey_for), it is run here.
    ///
    /// # Errors
    /// If the scenario refuses the plan of the survey.
    pub fn surveyed_plan(&self, seed: u64) -> Result<Plan, PlanError> {
        Ok(self.draw_after_its_survey(seed)?.0)
    }

    /// The same, with the techniques that have drawn it.
    #[doc(hidden)]
    pub fn draw_after_its_survey(&self, seed: u64) -> Result<(Plan, Option<Origin>), PlanError> {
        let Some(survey) = self.scenario.survey_for(seed, self.choice) else {
            return Ok(self.draw(seed, None));
        };
        let (_, evidence) =
            self.run_with_evidence(self.plan(survey), |plan| Trial::new(plan, Keep::default()))?;
        Ok(self.draw(seed, Some(&evidence.survey.unwrap_or_default())))
    }

    pub(crate) fn draw(&self, seed: u64, findings: Option<&str>) -> (Plan, Option<Origin>) {
        let (plan, origin) = self.scenario.draw_seed(seed, self.choice, findings);
        (self.program.concealing(plan), origin)
    }

    /// The same with its faults written out. An open plan is run to learn them.
    ///
    /// # Errors
    /// If the scenario refuses its own plan.
    pub fn written_plan(&self, seed: u64) -> Result<Plan, PlanError> {
        let plan = self.surveyed_plan(seed)?;
        if is_open(&plan) { Ok(self.run(plan, Keep::default(), String::new())?.plan) } else { Ok(plan) }
    }

    /// Runs a plan. `replay` is the command that runs it again.
    ///
    /// # Errors
    /// If the plan cannot be carried out.
    pub fn run(&self, plan: Plan, keep: Keep, replay: String) -> Result<Outcome, PlanError> {
        self.run_trial(Trial::new(plan, keep).replayed_by(replay))
    }

    /// Runs a trial with the scenario that its plan names: a known case may belong to another one of the program.
    ///
    /// # Errors
    /// If the plan cannot be carried out.
    pub fn run_trial(&self, trial: Trial) -> Result<Outcome, PlanError> {
        let scenario = self.program.select_for(trial.plan())?.scenario;
        let witness = trial.witness();
        let mut outcome = trial.in_attempts(|trial| {
            witness.ending().hides_payloads = !self.program.payloads;
            scenario.run(trial)
        })?;
        if !self.program.payloads {
            outcome.plan = self.program.concealing(outcome.plan);
            payloads::leave_out(&mut outcome, &self.program);
            witness.evidence().suspicions.iter_mut().for_each(|it| it.words.clear());
            let notes = &mut witness.evidence().notes;
            *notes = notes.iter().map(|note| payloads::first_clause(note)).collect();
        }
        Ok(outcome)
    }

    /// The faults and, unless it is the usual one, the strategy, as a report names them.
    pub fn profile(&self) -> String {
        let faults = self.choice.faults.or(self.scenario.usual_faults()).map(|faults| faults.to_string());
        let strategy = (self.choice.strategy != Strategy::Swarm).then(|| self.choice.strategy.to_string());
        faults.into_iter().chain(strategy).collect::<Vec<_>>().join(", ")
    }

    /// The arguments that name it on the command line, and with it the plans that its seeds draw.
    pub fn arguments(&self) -> Vec<String> {
        let mut arguments = Vec::new();
        if self.program.default != Some(self.name()) {
            arguments.extend(["--scenario".to_owned(), self.name().to_owned()]);
        }
        if let Some(faults) = self.choice.faults.filter(|it| Some(*it) != self.scenario.usual_faults()) {
            arguments.extend(["--faults".to_owned(), faults.to_string()]);
        }
        if self.choice.strategy == Strategy::Random {
            arguments.extend(["--strategy".to_owned(), self.choice.strategy.to_string()]);
        }
        arguments
    }

    /// The command that runs a seed again.
    pub fn replay_line(&self, seed: u64, build: &BuildInfo) -> String {
        match self.program.target {
            Target::Test(_) => format!("SEEDSTORM_SEED={seed} {}", self.program.command(build)),
            _ => self.program.replay_line(&format!("--seed {seed}{}", self.spelled()), build),
        }
    }

    /// The command that runs the first `seeds` runs of a guided campaign again.
    pub fn campaign_line(&self, first_seed: u64, seeds: u64, build: &BuildInfo) -> String {
        let (command, arguments) = (self.program.command(build), self.spelled());
        let verb = if self.program.system_file.is_some() { "test" } else { "sweep" };
        format!("{command} {verb}{arguments} --strategy guided --first-seed {first_seed} --seeds {seeds}")
    }

    fn spelled(&self) -> String {
        let file = self.program.system_file.as_ref().filter(|file| file.as_os_str() != "seedstorm.toml");
        let file = file.map(|file| format!("--file {}", super::program::quoted(file)));
        self.arguments().iter().chain(&file).map(|argument| format!(" {argument}")).collect()
    }
}
