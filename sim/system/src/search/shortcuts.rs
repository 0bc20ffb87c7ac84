//! Which seeds are spared work. A shortcut can hide a bug, so some seeds of each family take none.

use super::Survey;
use super::target::Target;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Plan;
use seedstorm::plan::model::Action;
use seedstorm::plan::shortcuts::{KEEP_STARTS, REUSE_STARTS};
use seedstorm::plan::{Family, Knob, TrialKind};

/// One seed in so many has fresh starts, whatever its faults.
const FRESH_ONE_IN: u64 = 6;

impl Target {
    pub(super) fn with_shortcuts(&self, mut plan: Plan, survey: &Survey) -> Plan {
        let is_survey = self.is_survey(plan.seed);
        let is_proven =
            |knob: &Knob| is_survey || self.surveys() == 0 || survey.knobs.iter().any(|it| it == knob.name);
        let mut knobs = Vec::new();
        if self.system.faults.reuses_starts {
            knobs.push(KEEP_STARTS);
            knobs.extend(
                Some(REUSE_STARTS).filter(|it| is_proven(it) && (is_survey || !needs_fresh_starts(&plan))),
            );
        }
        plan.knobs.extend(knobs.iter().map(|knob| (knob.name.to_owned(), 1)));
        plan
    }
}

/// A reused start has read the clock long ago, and has the key or the id that its first life has drawn.
fn needs_fresh_starts(plan: &Plan) -> bool {
    let minds = |action: &Action| match action {
        Action::FlowTrial { how: TrialKind::PowerLoss, .. } => true,
        _ => action.kind().family() == Family::Clock,
    };
    plan.steps().iter().any(|step| minds(&step.action))
        || Rng::named(plan.seed, Purpose::Plan, "fresh starts").below(FRESH_ONE_IN) == 0
}
