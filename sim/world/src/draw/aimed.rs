//! Faults that wait for a rare moment.
//!
//! Which coverage points are rare is not known when a plan is drawn, and a seed's plan must not depend on other runs.
//! But a point that a run first reaches after some trouble has begun is rare in that run, and most likely on a path of
//! recovery. So these faults wait for [`NEW_POINT`], shortly after another fault begins or ends.

use super::DrawInput;
use crate::plan::{Fault, FaultKind, Kind, NEW_POINT};
use rt::sim::rng::{Purpose, Rng};

/// How likely it is that a seed has any, and how many at most.
const CHANCE: f64 = 0.4;
const MOST: u64 = 3;
const KINDS: [Kind; 6] =
    [Kind::Crash, Kind::PowerLoss, Kind::PowerLossAtWrite, Kind::Isolate, Kind::Pause, Kind::SyncError];

/// In some seeds, adds faults that hit a machine as it reaches a coverage point that is new to the run. A fault that
/// comes alone stays alone.
pub fn add_aimed(seed: u64, input: &DrawInput, faults: &mut Vec<Fault>) {
    let mut rng = Rng::named(seed, Purpose::Plan, "aimed");
    let is_possible = |kind: &&str| *kind != Kind::Isolate.name() || input.machines.len() > 1;
    let kinds: Vec<&str> = input.kinds.iter().copied().filter(is_possible).collect();
    if faults.len() < 2 || !rng.chance(CHANCE) {
        return;
    }
    let moments: Vec<u64> =
        faults.iter().flat_map(|fault| [fault.at_ms, fault.at_ms + fault.for_ms]).collect();
    let moments: Vec<u64> = moments.into_iter().filter(|at_ms| *at_ms < input.duration_ms).collect();
    for _ in 0..rng.between(1, MOST) {
        let Some(moment) = rng.pick(&moments).copied() else { break };
        // From at once to two seconds later, so that it is not always the first step of a recovery that is hit.
        let at_ms = (moment + (1 << rng.below(12)) - 1).min(input.duration_ms);
        faults.extend(aimed(&mut rng, &kinds, NEW_POINT.into(), at_ms));
    }
    faults.sort_by_key(|fault| fault.at_ms);
}

/// A fault of one of `kinds` that waits for `selector` from `at_ms` on: a crash, a power loss, a cut, a pause or a
/// failed sync. `None` if none of these is among them.
pub fn aimed(rng: &mut Rng, kinds: &[&str], selector: String, at_ms: u64) -> Option<Fault> {
    let possible: Vec<Kind> = KINDS.into_iter().filter(|kind| kinds.contains(&kind.name())).collect();
    let node = selector;
    let kind = match *rng.pick(&possible)? {
        Kind::Crash => FaultKind::Crash { nodes: vec![node] },
        Kind::PowerLoss => FaultKind::PowerLoss { nodes: vec![node] },
        Kind::PowerLossAtWrite => FaultKind::PowerLossAtWrite { node, operations: rng.between(1, 8) },
        Kind::Isolate => FaultKind::Isolate { node },
        Kind::Pause => FaultKind::Pause { node },
        _ => FaultKind::SyncError { node, after: 1 },
    };
    Some(Fault { at_ms, for_ms: rng.between(50, 2500), kind })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Plan;
    use crate::draw::{FaultProfile, draw};
    use std::collections::BTreeSet;

    #[test]
    fn seeds_draw_valid_faults_of_their_own_profile_only() {
        let machines = ["a", "b", "c"].map(str::to_owned).to_vec();
        let drawn = |profile: FaultProfile| -> BTreeSet<&str> {
            let (clients, selectors) = Default::default();
            let (machines, kinds) = (machines.clone(), profile.kinds());
            let input = DrawInput { machines, clients, selectors, duration_ms: 9_000, max_faults: 6, kinds };
            let aimed = |seed| {
                let mut faults = draw(seed, &input);
                add_aimed(seed, &input, &mut faults);
                let (scenario, world, knobs) = Default::default();
                let plan = Plan { scenario, seed, duration_ms: input.duration_ms, world, knobs, faults };
                Plan::from_toml(&plan.to_toml()).unwrap().check(&input.machines).unwrap();
                plan.faults.into_iter().filter(|fault| fault.kind.machines() == [NEW_POINT])
            };
            (0..100).flat_map(aimed).map(|fault| fault.kind.name()).collect()
        };
        assert_eq!(drawn(FaultProfile::Swarm), KINDS.map(Kind::name).into());
        assert_eq!(drawn(FaultProfile::Network), ["isolate"].into());
        assert!(drawn(FaultProfile::Calm).is_empty());
    }
}
