//! One simulated run, from its plan to what a campaign reports of it.

use super::context::{Context, Shared, Tally};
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
        let wall_limit = trial.keep().wall_limit;
        let (mut outcome, needs_control) = self.simulate(trial);
        if needs_control {
            let mut calm = Plan { faults: Vec::new(), ..outcome.plan.clone() };
            calm.knobs.retain(|knob, _| {
                knob == CLIENT_COUNT || knob == RATE || Past::KNOBS.contains(&knob.as_str())
            });
            let calm = Trial::new(calm, Keep { wall_limit, ..Keep::default() });
            if let Ok(Outcome { result: control, .. }) = calm.in_attempts(|trial| Ok(self.simulate(trial).0))
                && control.harness_fault.is_some()
            {
                let result = &mut outcome.result;
                (result.verdict, result.harness_fault) = (control.verdict, control.harness_fault);
                (result.violations, result.law) = (control.violations, control.law);
            }
        }
        outcome
    }

    /// With whether it needs a control.
    fn simulate(&self, trial: Trial) -> (Outcome, bool) {
        let (knobs, coverage, keep) = (trial.plan().knobs.clone(), trial.coverage(), trial.keep());
        let kept = trial.shared::<Shared>();
        let (scenario, shared) = (self.clone(), kept.clone());
        let play =
            async move |stage| Context::new(stage, scenario.clone(), knobs, shared).play(&scenario).await;
        let mut outcome = trial.of_stock_programs().following_its_plan().on_stage(play);

        let (notes, mut tally) = (salvage(&kept.notes), salvage(&kept.tally));
        if keep.events {
            outcome.history = notes.saved_history(&self.system, &tally.history);
        }
        if !outcome.plan.faults.is_empty() {
            let gap = "no fault took effect in any seed: run more seeds, or choose other `kinds`";
            tally.requirements.insert(gap.into(), outcome.result.faults.iter().any(|fault| fault.bit > 0));
        }
        if let Some(rate) = tally.rate {
            outcome.plan.knobs.insert(RATE.into(), rate.into());
            outcome.remarks.push(format!("the clients were slowed down to {rate} operations a second"));
            coverage.note(
                "The system is heavy, so its clients were slowed down. Each case has its `rate`; to choose one, set it in \
                 [workload].",
            );
        }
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
        (outcome, notes.needs_control)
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
            survey.sites.iter().for_each(|site| coverage.site(site.key(), false));
            coverage.survey(serde_json::json!(survey).to_string());
        }
        for violation in &mut result.violations {
            violation.window = self.windows.remove(&violation.evidence).unwrap_or_default();
        }
        result.timeline.iter_mut().for_each(|timeline| history::mark_writes(timeline, &self.history));
    }
}
