//! A check and its use may be different requests. So both users take the steps before a step, and only then does either
//! send it. That must not get both what one whole visit after the other refuses.

use super::{Kind, PlannedScene, USUAL, once};
use crate::judge::{Alarm, Asked, Judge};
use crate::observation::Answer;
use crate::scene::{Depth, Scene, Variation};
use crate::spec::TrialSpec;

/// The second user repeats so many writes at most.
const MOST_WRITES: usize = 4;

pub(super) const KIND: Kind = Kind {
    title: "two visits",
    lack: "it takes a second user, and a step that adds rows after another write",
    is_likely: |_, _| false,
    turns: |step| once(step.has_a_second_user && step.may_use_a_check, 2),
    has_two_users: true,
    scenes,
    judge,
    ..USUAL
};

/// The fewer writes the user repeats, the more the two share.
fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (rehearsal, step, mut all) = (judge.rehearsal(), judge.setting.step, Vec::<PlannedScene>::new());
    for count in 1..=MOST_WRITES {
        let requests =
            [rehearsal.lead_up(step, count), vec![step.into(), rehearsal.of_the_second_user(step)]].concat();
        if all.last().is_none_or(|it| it.scene.requests != requests) {
            let at = format!("from {} on", rehearsal.name(requests[0].step));
            all.push(PlannedScene {
                at,
                scene: Scene::reference(&requests, Depth::Stored),
                is_likely: count <= 2,
            });
        }
    }
    Ok(all)
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let Some((lead_up, [first, second])) = scene.requests.split_last_chunk() else { return Ok(Vec::new()) };
    let (depth, last) = (judge.memory.depth, lead_up.len());
    let (seen, usual) = (judge.see(&scene.at(depth))?, judge.reference(std::slice::from_ref(first), depth)?);
    if !seen.answers[last..].iter().all(|it| it.is_like(&usual.answers[0])) {
        return Ok(Vec::new());
    }
    let own = [lead_up, std::slice::from_ref(second)].concat();
    let serial = [std::slice::from_ref(first), &own].concat();
    let is_refused = |(early, late): (&Answer, &Answer)| early.is_success && late.is_a_refusal_after(early);
    if !seen.answers[..last].iter().zip(&judge.reference(&serial, depth)?.answers[1..]).any(is_refused) {
        return Ok(Vec::new());
    }
    // The step may check again, and then do less without refusing. Its reply shows that.
    let alone = Scene::reference(&own, depth);
    let [one, other] = [judge.see(&alone)?, judge.see(&alone.varied(Variation::OtherRandomness))?];
    let varies = |column: &String| {
        one.answers[last].cells.symmetric_difference(&other.answers[last].cells).any(|it| it.0 == *column)
    };
    let is_the_same = |other: &Answer| {
        let own = &seen.answers[last + 1];
        other.is_like(own) && own.cells.symmetric_difference(&other.cells).all(|it| varies(&it.0))
    };
    // If the step gets the same without the one that is refused, that was no check for it.
    if !is_the_same(&one.answers[last]) || is_the_same(&judge.reference(&serial, depth)?.answers[last + 1]) {
        return Ok(Vec::new());
    }
    judge.judge_against(scene, &[serial]).map(Vec::from_iter)
}
