//! The faults of a plan with other seeds, at other times and at other occurrences.

use crate::Plan;
use crate::plan::model::{Action, Step};
use crate::plan::{Group, Kind, WorldKnobs};
use crate::stackless::from_any_stack;
use rt::sim::rng::{Purpose, Rng};

/// So many plans differ in nothing but their seed, and after them every third.
const PLAIN: u64 = 4;
/// Each further plan may begin its faults so much later, up to a limit: a shrunk case leaves no time to spare.
const LEAD_MS: u64 = 50;
const MOST_LEAD_MS: u64 = 3000;
/// From this plan on, an aimed fault waits for any occurrence from the first to twice its own.
const WIDEST_AT: u64 = 32;
/// A fault that shrinking has cut to the least may last this long again.
const ROOMY_MS: u64 = 3000;

/// Such faults move only all together. A system survives clocks that step at once, and damage to one copy at a time.
pub(super) fn is_rigid(kind: Kind) -> bool {
    Group::Clocks.has(kind) || Group::Damage.has(kind)
}

/// Later numbers stray further. All keep the faults and their machines.
pub(super) fn vary(plan: &Plan, number: u64) -> Plan {
    let mut plan = Plan { seed: plan.seed.wrapping_add(number), ..plan.clone() };
    if number % 2 == 1 {
        plan.faults.iter_mut().for_each(|fault| *fault = from_any_stack(fault).unwrap_or(fault.clone()));
    }
    if number < PLAIN || number.is_multiple_of(3) {
        return plan;
    }
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "renew");
    let lead_ms = rng.between(0, MOST_LEAD_MS.min(LEAD_MS.saturating_mul(number)));
    plan.duration_ms += lead_ms;
    for fault in &mut plan.faults {
        if is_rigid(fault.kind.kind()) {
            fault.at_ms += lead_ms;
            continue;
        }
        // One that waits for its moment needs no time of its own, but that moment may be another occurrence.
        match fault.when() {
            Some(when) => {
                let reach = 1 + when.nth.saturating_mul(number.min(WIDEST_AT)) / WIDEST_AT;
                let nth = rng.between(when.nth.saturating_sub(reach).max(1), when.nth.saturating_add(reach));
                *fault = fault.clone().aimed(&when.nth(nth));
            }
            None => fault.at_ms = near(&mut rng, fault.at_ms) + lead_ms,
        }
        fault.for_ms = near(&mut rng, fault.for_ms).max(1);
        plan.duration_ms = plan.duration_ms.max(fault.at_ms);
    }
    // Shrinking leaves the usual latencies, where a drawn world's give a race more room.
    if number % 3 == 2 {
        let WorldKnobs { buggify, priority_changes, .. } = plan.world;
        plan.world = WorldKnobs { buggify, priority_changes, ..WorldKnobs::of_seed(plan.seed) };
    }
    plan
}

/// For a plan with several aimed faults: one for each aim, in which all other faults do nothing. In a case that was not
/// minimized, the needless ones may keep a program from the call that decides.
pub(super) fn singles(plan: &Plan, longest_ms: u64) -> Vec<Plan> {
    let (steps, mut aims) = (plan.steps(), Vec::new());
    let single = |(place, fault): (usize, &crate::Fault)| {
        let own = Step::from(&from_any_stack(fault).unwrap_or(fault.clone()));
        let own = Step { when: Some(own.when.clone()?.nth(1)), ..own };
        let aim = (own.kind(), own.when.clone());
        (!is_rigid(own.kind()) && !aims.contains(&aim)).then(|| aims.push(aim))?;
        let mut alone = Vec::from_iter(steps.iter().cloned().map(Step::harmless));
        alone[place] = own;
        Some(Plan { duration_ms: plan.duration_ms.max(longest_ms), ..plan.clone() }.with_steps(alone))
    };
    let all = Vec::from_iter(plan.faults.iter().enumerate().filter_map(single));
    if all.len() > 1 { all } else { Vec::new() }
}

/// Within a twentieth, and a few milliseconds.
fn near(rng: &mut Rng, ms: u64) -> u64 {
    let reach = ms / 20 + 5;
    rng.between(ms.saturating_sub(reach), ms + reach)
}

/// Gives back some of what shrinking has taken, which fitted one build only: time, and the choice of places. The load
/// ends by `longest_ms`.
pub(super) fn loosen(mut plan: Plan, longest_ms: u64) -> Plan {
    let mut rng = Rng::named(plan.seed, Purpose::Plan, "loosen");
    let more_ms = rng.between(0, longest_ms.saturating_sub(plan.duration_ms));
    let later_ms = rng.between(0, more_ms);
    plan.duration_ms += more_ms;
    for fault in plan.faults.iter_mut().filter(|fault| !fault.is_for_the_whole_run()) {
        let mut step = Step::from(&*fault);
        step.at_ms += later_ms;
        if !is_rigid(step.kind()) {
            step.for_ms = rng.between(step.for_ms, step.for_ms.max(ROOMY_MS));
        }
        match &mut step.action {
            // A part goes by the names of functions, which may have changed.
            Action::Preemption { choice, part, .. } => {
                (*choice, *part) = (rng.below(1 << 32), 1);
                step.for_ms = step.for_ms.max(plan.duration_ms.saturating_sub(step.at_ms));
            }
            Action::LostReply { nth, .. }
            | Action::HeldRequest { nth, .. }
            | Action::HungConnection { nth, .. }
            | Action::ClientCrash { nth, .. }
            | Action::ErrorReply { nth, .. } => *nth = rng.between(1, *nth + 2),
            _ => {}
        }
        *fault = step.into();
    }
    plan
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_aim_of_a_crowded_plan_is_tried_alone() {
        let fault = |site: &str| {
            format!(
                "[[fault]]\nkind = 'failed_sync'\nnode = 'a'\nat_ms = 0\nfor_ms = 9\nwhen.before_site = '{site}'\n"
            )
        };
        let faults = ["sync /a [0a1b2c3d]", "sync /b", "sync /b"].map(fault).concat();
        let plan = Plan::from_toml(&format!("scenario = 's'\nseed = 1\nduration_ms = 9\n{faults}")).unwrap();
        let harmful = |plan: &Plan| {
            let steps = plan.steps().into_iter().filter(|it| it.clone().harmless() != *it);
            Vec::from_iter(steps.filter_map(|it| Some(it.when?.site()?.to_string())))
        };
        assert_eq!(Vec::from_iter(singles(&plan, 9).iter().map(harmful)), [["sync /a"], ["sync /b"]]);
    }

    #[test]
    fn clocks_that_step_together_stay_together() {
        let head = "[[fault]]\nkind = 'clock_offset'\nms = -5000\nat_ms = 500\nfor_ms = 500";
        let step = |node| format!("{head}\nnode = '{node}'\n");
        let plan = Plan::from_toml(&format!(
            "scenario = 's'\nseed = 1\nduration_ms = 3000\n{}{}",
            step("a"),
            step("b")
        ))
        .unwrap();
        for number in 1..50 {
            let faults = loosen(vary(&plan, number), 30_000).faults;
            assert_eq!(faults[0].renamed("a", "b"), faults[1]);
        }
    }
}
