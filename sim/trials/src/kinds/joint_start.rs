//! Replicas start on empty stores at the same moment, and each may migrate or fill them. In the reference runs, one starts
//! after the other. Every scene is a whole first start, so only the first step has this trial.

use super::{Kind, PlannedScene, USUAL, once};
use crate::judge::{Asked, Judge};
use crate::scene::{Depth, Fault, InjectionPoint, Scene};
use crate::spec::TrialSpec;
use seedstorm_protocols::trace::{Act, Event};
use std::collections::BTreeSet;

const MOST_POINTS: usize = 5;

pub(super) const KIND: Kind = Kind {
    title: "joint start",
    lack: "it needs replicas that set up their stores at the start, and runs only for the first step",
    is_likely: |_, _| false,
    turns: |step| once(step.is_first_on_replicas, 2),
    starts_anew: true,
    scenes,
    judge: |judge, scene| judge.judge_a_joint_start(scene).map(Vec::from_iter),
    ..USUAL
};

/// One replica is held before a write that the others have left out, since they found it done.
fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let requests = vec![judge.setting.own()];
    let (seen, mut shapes) = (judge.reference(&requests, Depth::Shown)?, BTreeSet::new());
    let start = &seen.events[..seen.events.partition_point(|it| it.at_ns < seen.ready_ns)];
    let is_done_once = |it: &Event| {
        judge.rehearsal().replicas.contains(&it.actor)
            && it.act == Act::Send
            && !it.statement.writes.is_empty()
            && start.iter().all(|other| other.actor == it.actor || other.shape() != it.shape())
    };
    let places = Vec::from_iter(
        (0..start.len()).filter(|it| shapes.insert(start[*it].shape()) && is_done_once(&start[*it])),
    );
    let count = places.len().min(MOST_POINTS);
    if count < places.len() {
        judge.memory.omissions.insert(format!(
            "two instances were started at once at only {count} of the writes of their start"
        ));
    }
    let aimed = |number: usize| {
        let point = InjectionPoint::at(start, places[number * (places.len() - 1) / (count - 1).max(1)]);
        let (at, is_likely) = (point.words(), number == 0 || number + 1 == count);
        let scene = Scene::new(requests.clone(), Fault::Delay, Some(point));
        PlannedScene { at, scene, is_likely }
    };
    Ok((0..count).map(aimed).collect())
}
