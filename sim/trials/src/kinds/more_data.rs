//! A step that adds rows is repeated, and the statements of the reads are counted before and after.

use super::{Kind, OF_SERVICE, PlannedScene, once};
use crate::judge::{Alarm, Asked, Judge};
use crate::scene::{InjectionPoint, Request, Scene, SceneKind, Strain};
use crate::spec::TrialSpec;

pub(crate) const N_PLUS_ONE: &str = "n-plus-one";
const TIMES: usize = 10;
/// A shape that comes so often more has come for each row of a page at least.
const FEWEST: usize = 4;
const MOST_READS: usize = 12;

pub(super) const KIND: Kind = Kind {
    title: "more data",
    lack: "the step adds no rows that a read was observed to ask for, or it works only once",
    technique: "more_data",
    turns: |step| once(step.fills_a_list, 0),
    scenes,
    judge,
    ..OF_SERVICE
};

fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let fresh = judge.repeatable()?;
    let reads = judge.rehearsal().lists_of(fresh.step);
    if reads.len() > MOST_READS {
        judge
            .memory
            .omissions
            .insert(format!("only {MOST_READS} reads of a step were counted with ten times the data"));
    }
    let reads = reads.into_iter().take(MOST_READS).map(|read| Request { is_unhurried: true, ..read.into() });
    let writes = (0..TIMES).map(|number| fresh.copy(number)).collect();
    let scene = Scene::new(reads.collect(), SceneKind::Strain(Strain::MoreData { writes }), None);
    let has_grown = judge.see(&scene)?.service.accepted > FEWEST;
    Ok(Vec::from_iter(has_grown.then(|| PlannedScene {
        at: "ten times the data".to_owned(),
        scene,
        is_likely: true,
    })))
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let Some(Strain::MoreData { writes }) = scene.strain() else { return Ok(Vec::new()) };
    let (seen, rehearsal, mut alarms) = (judge.see(scene)?, judge.rehearsal(), Vec::new());
    for (place, counts) in
        seen.service.counts.iter().enumerate().filter(|it| it.1.values().any(|it| *it > FEWEST))
    {
        let first = judge.see(&scene.under(Strain::MoreData { writes: writes[..1].to_vec() }))?.get();
        let (few, read) = (&first.service.counts[place], &scene.requests[place]);
        let growth =
            |(shape, count): &(&String, &usize)| count.saturating_sub(few.get(*shape).copied().unwrap_or(0));
        let works = [first, &seen].iter().all(|it| it.service.copies[place].is_success);
        let Some((shape, _)) = counts.iter().filter(|it| works && growth(it) >= FEWEST).max_by_key(growth)
        else {
            continue;
        };
        let [now, before] = [counts, few].map(|it| it.values().sum::<usize>());
        let (name, step, times) =
            (rehearsal.name(read.step), rehearsal.name(judge.setting.step), seen.service.accepted);
        let sentence = format!(
            "`{name}` makes {now} statements after {times} `{step}`, and {before} after one. For each row it sends `{shape}`"
        );
        // The first may be sent from another line.
        let point = InjectionPoint { shape: shape.clone(), nth: counts[shape], then: None };
        let alone = Scene { requests: vec![read.clone()], point: Some(point), ..scene.clone() };
        judge.see(&alone)?;
        alarms.push(Alarm::degraded(&alone, N_PLUS_ONE, name, sentence));
    }
    Ok(alarms)
}
