//! One simulated run, from its plan to what a campaign reports of it.

use super::context::{Context, Shared, Tally};
use super::hangs::Hang;
use super::rate::RATE;
use super::{CLIENT_COUNT, SystemScenario, history};
use parking_lot::Mutex;
use reports::model::SeedResult;
use seedstorm::Plan;
use seedstorm::plan::{Kind, Past};
use seedstorm::scenario::results::age_of;
use seedstorm::scenario::{Coverage, Keep, Outcome, Trial};

/// A run that was halted may have kept the lock.
fn salvage<T: Default>(kept: &Mutex<T>) -> T {
    kept.try_lock().map(|mut kept| std::mem::take(&mut *kept)).unwrap_or_default()
}

impl SystemScenario {
    /// If the driver suspects the file, the same seed runs without its faults too. A failure counts only if that works.
    pub(super) fn run_with_control(&self, trial: Trial) -> Outcome {
        let (wall_limit, is_wanted) = (trial.keep().wall_limit, trial.control());
        let (mut outcome, control) = self.simulate(trial);
        if let Some(control) = control.filter(|_| is_wanted()) {
            let mut calm = Plan { faults: Vec::new(), ..outcome.plan.clone() };
            calm.knobs.retain(|knob, _| {
                knob.starts_with(CLIENT_COUNT)
                    || knob.starts_with(RATE)
                    || Past::KNOBS.contains(&knob.as_str())
            });
            let calm = Trial::new(calm, Keep { wall_limit, ..Keep::default() });
            if let Ok(Outcome { result: control, .. }) =
                calm.in_attempts(|trial| Ok(control.simulate(trial).0))
                && control.harness_fault.is_some()
            {
                let result = &mut outcome.result;
                (result.verdict, result.harness_fault) = (control.verdict, control.harness_fault);
                (result.violations, result.law) = (control.violations, control.law);
            }
        }
        outcome
    }

    /// With the scenario of its control, if it needs one.
    fn simulate(&self, trial: Trial) -> (Outcome, Option<Self>) {
        let (knobs, coverage, keep) = (trial.plan().knobs.clone(), trial.coverage(), trial.keep());
        let kept = trial.shared::<Shared>();
        let (scenario, shared) = (self.clone(), kept.clone());
        let plan = keep.events.then(|| trial.plan().clone());
        let play = async move |stage| {
            let context = Context::new(stage, scenario.clone(), knobs, shared);
            context.look_if_given_up();
            context.play(&scenario).await
        };
        let mut outcome = trial.of_stock_programs().following_its_plan().on_stage(play);

        let (mut notes, mut tally) = (salvage(&kept.notes), salvage(&kept.tally));
        if let Some(plan) = plan {
            let last = Some(std::mem::take(&mut notes.last_stacks)).filter(|stacks| !stacks.is_empty());
            let branch = || Some(self.stacks_at(Hang::of(&outcome.result, &notes)?, plan, keep));
            outcome.add_stacks(last.or_else(branch).unwrap_or_default());
        }
        if let Some(load) = self.system.loads.get(notes.most_telling_load()).filter(|_| keep.events) {
            let history = tally.histories.get(load.index).map_or(&[][..], Vec::as_slice);
            outcome.history = notes.saved_history(load, history);
            let whose = || format!("the saved history is that of the workload {}", load.name);
            outcome.remarks.extend((self.system.loads.len() > 1).then(whose));
        }
        if !outcome.plan.faults.is_empty() {
            let gap = "no fault took effect in any seed: run more seeds, or choose other `kinds`";
            tally.requirements.insert(gap.into(), outcome.result.faults.iter().any(|fault| fault.bit > 0));
        }
        for (load, rate) in tally.rates.iter().map(|(index, rate)| (&self.system.loads[*index], *rate)) {
            outcome.plan.knobs.insert(load.knob(RATE), rate.into());
            let remark = format!("the clients were slowed down to {rate} operations a second");
            outcome.remarks.push(self.system.about(load, &remark));
            coverage.note(
                "The system is heavy, so its clients were slowed down. Each case has its `rate`; to choose one, set it in \
                 [workload].",
            );
        }
        notes.hints.iter().for_each(|hint| coverage.note(hint));
        tally.add_to(&mut outcome.result, &coverage);
        age_of(&outcome.plan).into_iter().for_each(|age| outcome.result.set_age(age));
        super::known::report(&self.system, &notes, &mut outcome, &coverage);
        // With nothing else going wrong, the mistake is probably the file's.
        if outcome.plan.faults.iter().all(|fault| fault.kind.kind() == Kind::Operation) {
            notes
                .roster
                .failures
                .iter()
                .for_each(|failure| coverage.note(&format!("Without any fault, {failure}")));
        }
        outcome.remarks.extend(notes.remarks);
        let control = || SystemScenario { suspected_suite: notes.suspected_suite, ..self.clone() };
        (outcome, notes.needs_control.then(control))
    }
}

impl Tally {
    fn add_to(mut self, result: &mut SeedResult, coverage: &Coverage) {
        // Those so far are in the harness's own clients.
        result.reached.clear();
        self.points.into_iter().for_each(|(name, reached)| coverage.point(result, name, reached));
        self.requirements.into_iter().for_each(|(gap, is_met)| coverage.require(gap, is_met));
        let (hit, surveyed) = self.sites;
        hit.into_iter().for_each(|site| coverage.site(site, true));
        if let Some(survey) = surveyed {
            survey
                .sites
                .iter()
                .filter(|site| !site.is_stray)
                .for_each(|site| coverage.site(site.key(), false));
            coverage.survey(serde_json::json!(survey).to_string());
        }
        for violation in &mut result.violations {
            violation.window = self.windows.remove(&violation.evidence).unwrap_or_default();
        }
        result.timeline.iter_mut().for_each(|timeline| history::mark_writes(timeline, &self.histories));
    }
}
