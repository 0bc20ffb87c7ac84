//! A job is held while a later step runs, or while its lease ends and other workers and ticks have their turn. Or the
//! request is held, and its job overtakes it.

use super::{Kind, OF_JOBS, PlannedScene, Turn, callback, slow_dependency};
use crate::jobs::Jobs;
use crate::judge::{Asked, Judge};
use crate::scene::{Fault, Request, Scene};
use crate::spec::TrialSpec;
use crate::subjects::Subject;

/// Of the commits of a request.
const MOST_COMMITS: usize = 3;

pub(super) const KIND: Kind = Kind {
    title: "race of a job",
    lack: "no job follows the step",
    turns,
    scenes,
    judge: |judge, scene| {
        let patient = slow_dependency::job_without_a_timeout(judge, scene)?;
        Ok(patient.into_iter().chain(callback::judge(judge, scene)?).collect())
    },
    ..OF_JOBS
};

/// The first round has the job with time and with the step again, and each further one gives it another rival.
fn turns(step: &Subject) -> Vec<Turn<'_>> {
    let rivals = [None].into_iter().chain(step.followers.iter().map(Some));
    rivals.enumerate().filter(|_| step.jobs != Jobs::None && !step.is_login).collect()
}

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (own, mut all) = (judge.setting.own(), Vec::new());
    let tail = judge.tail()?;
    if tail.places_for(Fault::Stall).is_empty() {
        return Ok(all);
    }
    if spec.other.is_none() {
        let scene = Scene::new(vec![own.clone()], Fault::Stall, None);
        let has_replicas = !judge.rehearsal().echoing_replicas(own.step, true).is_empty();
        all.extend(has_replicas.then(|| PlannedScene {
            at: "all replicas at once".into(),
            scene,
            is_likely: true,
        }));
        if tail.late_commits().count() > MOST_COMMITS {
            judge.memory.omissions.insert(format!(
                "a job overtook its request at only {MOST_COMMITS} of that request's commits"
            ));
        }
        let overtaken = |place: usize| {
            let is_likely = !judge.rehearsal().writes_only_sessions_and_caches(&tail.seen.events[place]);
            Some(PlannedScene { is_likely, ..tail.aimed(own.clone(), Fault::Delay, place)? })
        };
        all.extend(tail.late_commits().filter_map(overtaken).take(MOST_COMMITS));
        // A stall begins with such a delay.
        let delays = judge.aimed_at_its_jobs(spec, Fault::Delay, None)?;
        all.extend(delays.into_iter().map(|delay| PlannedScene { is_likely: false, ..delay }));
        all.extend(judge.aimed_at_its_jobs(spec, Fault::Stall, None)?);
    }
    let rival = Request::from(spec.other.unwrap_or(own.step));
    let answer = judge.reference(&[own, rival.clone()], judge.memory.depth)?.answers[1].clone();
    if answer.is_success {
        judge.memory.sent += &answer.sent.concat();
        let (remark, is_likely) =
            if spec.other.is_none() { (", while the step is sent again", false) } else { ("", true) };
        let races = judge.aimed_at_its_jobs(spec, Fault::Stall, Some(&rival))?.into_iter();
        all.extend(races.map(|it| PlannedScene {
            at: it.at + remark,
            is_likely: it.is_likely && is_likely,
            ..it
        }));
    }
    Ok(all)
}
