//! All machines lose power as soon as a step is acknowledged.

use super::{Kind, PlannedScene, USUAL, once};
use crate::judge::{Asked, Judge};
use crate::scene::{Depth, Scene, SceneKind};
use crate::spec::TrialSpec;
use seedstorm_plan::TrialKind;

/// Each takes all unsynced writes of a file one time in two.
const POWER_LOSSES: u64 = 4;

pub(super) const KIND: Kind = Kind {
    title: "power loss",
    lack: "the step gets a credential, which may be lost",
    technique: "durability",
    checker: "lost-write",
    turns: |step| once(!step.is_login && !step.gives_a_credential, 0),
    is_likely: |step, _| step.represents.contains(&TrialKind::PowerLoss),
    scenes,
    judge: |judge, scene| {
        let alarm = judge.judge(scene)?.map(|it| judge.unless_due_to_a_job(it)).transpose()?;
        Ok(Vec::from_iter(alarm.flatten()))
    },
    breaks_connections: true,
    ..USUAL
};

fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let scene = |luck| Scene::new(vec![judge.setting.step.into()], SceneKind::PowerLoss(luck), None);
    // What a store loses by its settings, it loses in one step or another. A step's own files have only its own trial.
    let has_its_own_risk =
        judge.memory.depth > Depth::Stored || judge.rehearsal().has_loose_ends(judge.setting.step);
    let aimed = |luck| PlannedScene {
        at: format!("power loss {luck}"),
        scene: scene(luck),
        is_likely: luck == 1 || has_its_own_risk,
    };
    Ok((1..=POWER_LOSSES).map(aimed).collect())
}
