//! All machines lose power as soon as a step is acknowledged.

use super::{Kind, Named, by_its_state, once};
use crate::judge::{Asked, Judge};
use crate::scene::{Fault, Scene};
use crate::spec::TrialSpec;

/// Each takes all unsynced writes of a file one time in two.
const POWER_LOSSES: u64 = 4;

pub(super) const KIND: Kind = Kind {
    technique: "durability",
    checker: "lost-write",
    turns: |step| once(!step.is_login && !step.gives_a_credential, 0),
    scenes,
    judge: by_its_state,
};

fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<Named>> {
    let scene = |luck| Scene { requests: vec![judge.setting.step.into()], fault: Some(Fault::PowerLoss(luck)), ..Scene::default() };
    Ok((1..=POWER_LOSSES).map(|luck| (format!("power loss {luck}"), scene(luck))).collect())
}
