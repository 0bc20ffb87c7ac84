//! Open plans. Only a run shows which machines an `async fn(Stage)` places and for how long it injects faults, so its
//! seeds have plans whose faults are drawn while they run. Their knobs say how, so that such a plan replays by itself.

use super::Choice;
use crate::plan::{Key, Knob, Plan, PlanError, WorldKnobs};
use crate::{FaultProfile, Strategy};

const PROFILE: Knob = Knob {
    name: "draw_profile",
    low: 0,
    high: FaultProfile::ALL.len() as u64,
    about: "0: the scenario's own faults; else a profile, counted from 1",
};
const RANDOM: Knob = Knob { name: "draw_random", low: 0, high: 1, about: "1: the strategy `random`" };

/// The knobs of an open plan.
const KNOBS: [Knob; 2] = [PROFILE, RANDOM];

/// True for a plan whose faults are drawn while it runs. Its [outcome](super::Outcome) has them written out.
pub fn is_open(plan: &Plan) -> bool {
    plan.knobs.contains_key(PROFILE.name)
}

/// Refuses an open plan that lists faults: it draws its own, so they would be ignored.
pub(super) fn check(plan: &Plan) -> Result<(), PlanError> {
    if !plan.faults.is_empty() {
        return Err(PlanError::Range {
            key: Key { fault: None, path: "the number of faults".into() },
            found: plan.faults.len() as u64,
            allowed: format!(
                "0 in a plan that draws its faults. To inject those listed, remove the knobs {} and {}",
                PROFILE.name, RANDOM.name
            ),
        });
    }
    plan.check_knobs(&KNOBS)
}

/// The open plan of a seed.
pub(super) fn plan(scenario: &str, seed: u64, Choice { faults, strategy }: Choice) -> Plan {
    let profile = (1..).zip(FaultProfile::ALL).find(|(_, profile)| Some(*profile) == faults);
    let knobs = [
        (PROFILE.name.into(), profile.map_or(0, |(number, _)| number)),
        (RANDOM.name.into(), u64::from(strategy == Strategy::Random)),
    ];
    let world = WorldKnobs::of_seed(seed);
    Plan { scenario: scenario.into(), seed, duration_ms: 0, world, knobs: knobs.into(), faults: Vec::new() }
}

/// Takes out of an open plan how it draws; `None` if it is not open.
pub(super) fn take_choice(plan: &mut Plan) -> Option<Choice> {
    let number = plan.knobs.remove(PROFILE.name)?;
    let faults = (1..).zip(FaultProfile::ALL).find(|(known, _)| *known == number).map(|(_, profile)| profile);
    let is_random = plan.knobs.remove(RANDOM.name) == Some(1);
    Some(Choice { faults, strategy: if is_random { Strategy::Random } else { Strategy::Swarm } })
}
