//! What a run shares with others before its own seed takes over: a boot, a time of service, earlier faults.

use crate::{Fault, Plan, WorldKnobs};

const BOOT_SEED: &str = "boot_seed";
const BRANCH_MS: &str = "branch_ms";
const WRITTEN_BACK_MS: &str = "written_back_ms";

/// The beginning of a run, which its [knobs](Past::KNOBS) describe. Times count as those of faults do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Past {
    /// Decides everything until `branch_ms`, in a world with the usual latencies.
    pub boot_seed: u64,
    /// When the plan's own seed and world take over. Faults before that are the earlier ones.
    pub branch_ms: u64,
    /// When all that was written becomes durable; `None` for a system that has only just started.
    pub written_back_ms: Option<u64>,
}

impl Past {
    /// The names of its knobs.
    pub const KNOBS: [&str; 3] = [BOOT_SEED, BRANCH_MS, WRITTEN_BACK_MS];

    /// So many consecutive seeds share a boot.
    pub const FAMILY: u64 = 25;

    /// A boot, and nothing else.
    pub fn young(boot_seed: u64) -> Self {
        Past { boot_seed, branch_ms: 0, written_back_ms: None }
    }

    /// A boot, and service for `age_ms`. The last three seconds, or the last half, leave unsynced writes as a running
    /// system has them.
    pub fn grown(boot_seed: u64, age_ms: u64) -> Self {
        Past { boot_seed, branch_ms: age_ms, written_back_ms: Some(age_ms - 3000.min(age_ms / 2)) }
    }

    /// The same with more time before the plan's own seed takes over.
    #[must_use]
    pub fn longer_by(self, more_ms: u64) -> Self {
        Past { branch_ms: self.branch_ms.saturating_add(more_ms), ..self }
    }
}

impl Fault {
    /// Whether it waits for its moment from the very start of a run, so that its `at_ms` counts from there.
    pub fn is_for_the_whole_run(&self) -> bool {
        self.when().is_some_and(|when| when.whole_run)
    }
}

impl Plan {
    /// `None` if its own seed decides everything.
    pub fn past(&self) -> Option<Past> {
        let knob = |name| self.knobs.get(name).copied();
        let (branch_ms, written_back_ms) = (knob(BRANCH_MS).unwrap_or(0), knob(WRITTEN_BACK_MS));
        Some(Past { boot_seed: knob(BOOT_SEED)?, branch_ms, written_back_ms })
    }

    /// The seed and the world that its run begins with.
    pub fn start(&self) -> (u64, WorldKnobs) {
        // These two cannot change in the middle of a run.
        let WorldKnobs { buggify, priority_changes, .. } = self.world;
        let usual = WorldKnobs { buggify, priority_changes, ..WorldKnobs::default() };
        self.past().map_or((self.seed, self.world), |past| (past.boot_seed, usual))
    }

    /// When its first fault begins, or its own seed takes over, whichever comes first.
    pub fn calm_ms(&self) -> u64 {
        let timed = self.faults.iter().filter(|fault| !fault.is_for_the_whole_run());
        timed.map(|fault| fault.at_ms).fold(self.past().map_or(0, |past| past.branch_ms), u64::min)
    }

    /// The same faults, earlier ones too, after another past.
    #[must_use]
    pub fn after(&self, past: Past) -> Plan {
        let (mut plan, calm_ms) = (self.clone(), self.calm_ms());
        let moved = |ms: u64| ms.saturating_sub(calm_ms).saturating_add(past.branch_ms);
        for fault in plan.faults.iter_mut().filter(|fault| !fault.is_for_the_whole_run()) {
            fault.at_ms = moved(fault.at_ms);
        }
        plan.duration_ms = moved(plan.duration_ms).max(1);
        plan.knobs.retain(|name, _| name != WRITTEN_BACK_MS);
        plan.knobs.extend([(BOOT_SEED.into(), past.boot_seed), (BRANCH_MS.into(), past.branch_ms)]);
        plan.knobs.extend(past.written_back_ms.map(|ms| (WRITTEN_BACK_MS.into(), ms)));
        plan
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FaultKind;

    fn plan(times: &[u64]) -> Plan {
        let pause =
            |at_ms: &u64| Fault { at_ms: *at_ms, for_ms: 10, kind: FaultKind::Pause { node: "a".into() } };
        let world = WorldKnobs { short_io_percent: 9, ..WorldKnobs::default() };
        let faults = times.iter().map(pause).chain([Fault::crash_point("a", 3)]).collect();
        Plan { scenario: "s".into(), seed: 7, duration_ms: 900, world, knobs: Default::default(), faults }
    }

    fn times(plan: &Plan) -> Vec<u64> {
        plan.faults.iter().map(|fault| fault.at_ms).chain([plan.duration_ms]).collect()
    }

    #[test]
    fn faults_move_with_the_past_and_a_case_file_keeps_it() {
        let past = Past::grown(25, 5000);
        let grown = Plan::from_toml(&plan(&[100, 400]).after(past).to_toml()).unwrap();
        assert_eq!((grown.past(), past.written_back_ms), (Some(past), Some(2500)));
        assert_eq!(times(&grown), [5100, 5400, 0, 5900]);
        assert_eq!(grown.start(), (25, WorldKnobs::default()));

        let young = grown.after(Past::young(25));
        assert_eq!((young.past(), times(&young)), (Some(Past::young(25)), vec![100, 400, 0, 900]));
        assert_eq!(plan(&[]).start(), (7, young.world));
    }
}
