//! A run that has reused a start, or a survey on kept disks, is made again without that
//! [shortcut](crate::plan::shortcuts) if it does not hold.

use crate::Plan;
use crate::PlanError;
use crate::evidence::{Evidence, Taken};
use crate::plan::shortcuts::{KEPT_DISKS, REUSE_STARTS};
use crate::scenario::{Outcome, Selection, Trial};
use reports::model::{SeedResult, SeedVerdict};

impl Taken {
    /// The plan for the case of a failure. When the system has changed, that is to have fresh starts too.
    pub(crate) fn without_the_others(self, plan: &Plan, result: &SeedResult) -> Plan {
        let idle = [(REUSE_STARTS, self.starts), (KEPT_DISKS, self.disks)]
            .into_iter()
            .filter(|(_, is_taken)| !is_taken);
        plan.without(&Vec::from_iter(idle.map(|it| it.0).filter(|_| result.verdict == SeedVerdict::Violated)))
    }
}

impl Selection {
    /// The plan whose run decides in place of one with this result. `None` if the result stands.
    ///
    /// Kept disks are put to the proof by the survey, on which the other seeds of its family then rely. Another boot
    /// would hardly meet their races again.
    pub(crate) fn plan_without_shortcuts(
        &self,
        plan: &Plan,
        result: &SeedResult,
        taken: Taken,
    ) -> Option<Plan> {
        let is_unproven = taken.disks && self.scenario.survey_for(plan.seed, self.choice).is_none();
        match result.verdict {
            SeedVerdict::Held => None,
            _ if is_unproven => Some(plan.without(&[KEPT_DISKS, REUSE_STARTS])),
            _ => taken.starts.then(|| plan.without(&[REUSE_STARTS])),
        }
    }

    /// Runs a seed's plan as a campaign does, in this process. `trial_of` is asked again if another plan has to decide.
    ///
    /// # Errors
    /// If the plan cannot be carried out.
    #[doc(hidden)]
    pub fn run_to_a_verdict(
        &self,
        plan: Plan,
        trial_of: impl FnMut(Plan) -> Trial,
    ) -> Result<Outcome, PlanError> {
        Ok(self.run_with_evidence(plan, trial_of)?.0)
    }

    pub(crate) fn run_with_evidence(
        &self,
        plan: Plan,
        mut trial_of: impl FnMut(Plan) -> Trial,
    ) -> Result<(Outcome, Evidence), PlanError> {
        let mut run = |plan: Plan| {
            let trial = trial_of(plan);
            let witness = trial.witness();
            let mut outcome = self.run_trial(trial)?;
            let taken = witness.ending().shortcuts;
            outcome.plan = taken.without_the_others(&outcome.plan, &outcome.result);
            Ok((outcome, witness.take(), taken))
        };
        let (first, earlier, taken) = run(plan.clone())?;
        let Some(plain) = self.plan_without_shortcuts(&plan, &first.result, taken) else {
            return Ok((first, earlier));
        };
        let (mut outcome, mut evidence, _) = run(plain.clone())?;
        outcome.remarks.extend(reconcile(
            [&plan, &plain],
            (&first.result, earlier),
            (&outcome.result, &mut evidence),
        ));
        Ok((outcome, evidence))
    }
}

/// Gives the run without shortcuts what the one before it has shown. The result is a note if the two disagree.
pub(crate) fn reconcile(
    [plan, plain]: [&Plan; 2],
    (first, earlier): (&SeedResult, Evidence),
    (result, evidence): (&SeedResult, &mut Evidence),
) -> Option<String> {
    if result.verdict != SeedVerdict::Held {
        // The system is at fault, so the seeds that are drawn from this survey may go on taking shortcuts.
        if first.verdict == SeedVerdict::Violated && first.law == result.law && earlier.survey.is_some() {
            evidence.survey = earlier.survey;
        }
        return None;
    }
    let (shortcut, key) = match plan.has(&KEPT_DISKS) != plain.has(&KEPT_DISKS) {
        true => ("the disks that its jobs and entry scripts had left", "keep_disks"),
        false => ("reused starts, which repeat process ids and random numbers", "reuse_starts"),
    };
    Some(format!(
        "A seed did not pass with {shortcut}. It passed without them, and that run counts. If that happens often, set \
         `{key} = false` in [faults]."
    ))
}
