//! Which seeds are spared work. A shortcut can hide a bug, so some seeds of each family take none.

use super::Survey;
use super::target::Target;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Plan;
use seedstorm::plan::model::Action;
use seedstorm::plan::shortcuts::{AIMS, KEEP_STARTS, KEPT_DISKS, REUSE_STARTS, SETTLED_MS};
use seedstorm::plan::{Family, Kind, Knob, Past, TrialKind};

/// One seed in so many has fresh starts, whatever its faults. A short trial is little else than restarts, and the first
/// trials of a step share their reference runs.
const FRESH_ONE_IN: u64 = 6;
/// A reused start reads no file, and asks for no free space.
const MET_BY_A_START: [Kind; 4] = [Kind::ReadError, Kind::LatentSectorError, Kind::DiskFull, Kind::DisksFull];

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
        // Only a survey can prove that the system works from them.
        if let Some(part) =
            self.system.part_to_prepare().filter(|_| self.surveys() > 0 && is_proven(&KEPT_DISKS))
        {
            // What an entry script leaves unsynced is made durable in any case.
            let has_a_youth =
                part.machines.iter().map(|it| &self.system.machines[*it]).any(|it| !it.has_entry_script());
            let is_young = |past: Past| past.written_back_ms.is_none() && !plan.is_a_trial();
            let fits =
                plan.past().is_some_and(|past| !(survey.has_kept_disks && has_a_youth && is_young(past)));
            knobs.extend(fits.then_some(KEPT_DISKS));
        }
        plan.knobs.extend(knobs.iter().map(|knob| (knob.name.to_owned(), 1)));
        plan
    }
}

/// A reused start has read the clock long ago, and has the key or the id that its first life has drawn.
fn needs_fresh_starts(plan: &Plan) -> bool {
    let minds = |action: &Action| match action {
        Action::FlowTrial { how: TrialKind::PowerLoss, .. } => true,
        _ => action.kind().family() == Family::Clock || MET_BY_A_START.contains(&action.kind()),
    };
    plan.steps().iter().any(|step| minds(&step.action))
        || !plan.has(&SETTLED_MS)
            && !plan.has(&AIMS)
            && Rng::named(plan.seed, Purpose::Plan, "fresh starts").below(FRESH_ONE_IN) == 0
}
