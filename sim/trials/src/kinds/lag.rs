//! Replicas lag while a step and those up to the next write run. The reference run sends the same at the same pace.

use super::{Kind, PlannedScene, USUAL, once};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::scene::{Request, Scene, SceneKind, Variation};
use crate::spec::TrialSpec;

pub(super) const KIND: Kind = Kind {
    title: "lag",
    lack: "the step reads from no replica",
    technique: "durability",
    checker: "lost-write",
    turns: |step| once(step.has_replicas && !step.is_silent, 0),
    scenes,
    judge,
    ..USUAL
};

fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (rehearsal, step) = (judge.rehearsal(), judge.setting.step);
    let last = (step + 1..rehearsal.profiles.len())
        .find(|it| rehearsal.writes(*it))
        .unwrap_or(rehearsal.profiles.len() - 1);
    let scene = Scene::new((step..=last).map(Request::from).collect(), SceneKind::Lag, None);
    Ok(Vec::from_iter((last > step).then(|| PlannedScene {
        at: "the next steps".to_owned(),
        scene,
        is_likely: true,
    })))
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let (seen, usual) = (judge.see(scene)?, judge.see(&scene.varied(Variation::NoLag))?);
    let next =
        || (1..scene.requests.len()).filter(|it| seen.answers[0].is_success && usual.answers[*it].is_success);
    let is_refused = next()
        .map(|it| &seen.answers[it])
        .any(|it| !it.is_success && it.status.is_some_and(|status| status <= 500));
    let stale = next().find(|it| seen.answers[*it].rows != usual.answers[*it].rows);
    let stale = stale.map(|it| Flaw::Stale(judge.rehearsal().name(scene.requests[it].step).to_owned()));
    Ok(Vec::from_iter(is_refused.then_some(Flaw::NotYetThere).or(stale).map(|flaw| Alarm::new(scene, flaw))))
}
