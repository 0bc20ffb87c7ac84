//! A call from outside comes twice, late, or before the reply that it belongs to. It is either heard from an external
//! machine, or a step that the file names.

use super::{Kind, OF_JOBS, PlannedScene, Turn};
use crate::jobs::{Jobs, is_a_worker};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::observation::Observation;
use crate::scene::{Depth, Fault, Request, Scene};
use crate::spec::TrialSpec;
use crate::subjects::Subject;
use seedstorm_protocols::trace::{Act, Event};

/// Of one step.
const MOST_CALLBACKS: usize = 3;

pub(super) const KIND: Kind = Kind {
    title: "callback",
    lack: "no `external` machine calls back after the step",
    checker: "idempotence",
    turns,
    is_likely: |step, _| step.is_a_callback || step.callbacks == Jobs::Heard,
    scenes,
    ..OF_JOBS
};

fn turns(step: &Subject) -> Vec<Turn<'_>> {
    let rivals = [None].into_iter().chain(step.followers.iter().filter(|_| step.is_a_callback).map(Some));
    rivals.enumerate().filter(|_| step.is_a_callback || step.callbacks != Jobs::None).collect()
}

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let own = judge.setting.own();
    if judge.rehearsal().profiles[own.step].is_a_callback {
        return of_a_step(judge, spec);
    }
    let (tail, mut all) = (judge.tail()?, Vec::new());
    let (events, holds) = (&tail.seen.events, tail.places_for(Fault::Overlap));
    if tail.callbacks().count() > MOST_CALLBACKS {
        judge
            .memory
            .omissions
            .insert(format!("only the first {MOST_CALLBACKS} callbacks of a step were tried"));
    }
    for place in tail.callbacks().take(MOST_CALLBACKS) {
        let handler = holds.iter().copied().filter(|it| *it > place).take(2);
        // To hold what follows a call is to hold its reply.
        let call = events[..place].iter().rposition(|it| it.is_external && it.act == Act::Send);
        let next = call.and_then(|call| {
            (call + 1..place)
                .find(|it| events[*it].actor == events[call].actor && events[*it].statement.does_work)
        });
        let faults = [Fault::LostReply, Fault::Repeat, Fault::Stall].map(|it| (it, place)).into_iter();
        let faults =
            faults.chain(handler.map(|it| (Fault::Overlap, it))).chain(next.map(|it| (Fault::Delay, it)));
        all.extend(faults.filter_map(|(fault, place)| tail.aimed(own.clone(), fault, place)));
    }
    Ok(all)
}

fn of_a_step(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let own = judge.setting.own();
    let again = judge.setting.as_a_rival(Request { is_a_repetition: true, ..own.clone() });
    let requests =
        [own.clone()].into_iter().chain(spec.other.map(Request::from)).chain([again.clone()]).collect();
    let scene = Scene::new(requests, Fault::Repeat, None);
    let mut all = vec![PlannedScene { at: "once more".into(), scene, is_likely: true }];
    if spec.other.is_none() {
        all.extend(judge.aimed(spec, (vec![own, again], Fault::Hold), |it| it.begins || it.commits)?);
    }
    Ok(all)
}

/// For any fault in what follows a request. What only the sender of a callback can cause or mend counts only if that is
/// known to repeat its calls: it does when it has got no reply.
pub(super) fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let Some(alarm) = judge.judge_as_done_once(scene)? else { return Ok(Vec::new()) };
    let seen = judge.see(&alarm.scene)?;
    let Some(caught) = seen.caught.filter(|_| alarm.flaw.fails()) else { return Ok(vec![alarm]) };
    // A server that is away for a worker is away for the handler of a later callback too.
    let is_a_callback = |it: &&Event| it.act == Act::Callback;
    let next =
        seen.events[caught..].iter().find(is_a_callback).filter(|_| scene.fault() == Some(Fault::Outage));
    let Some(callback) = next.or(seen.events[..=caught].iter().rfind(is_a_callback)) else {
        return Ok(vec![alarm]);
    };
    let is_doubled = matches!(scene.fault(), Some(Fault::Repeat | Fault::Overlap));
    let is_broken_off = matches!(scene.fault(), Some(Fault::Kill | Fault::Outage | Fault::Stall))
        && (next.is_some()
            || !is_a_worker(seen.events[caught].actor, &seen.events, &judge.rehearsal().fronts))
        && scene.requests.len() == 1;
    if !is_doubled && !is_broken_off || is_repeated(judge, callback)? {
        return Ok(vec![alarm]);
    } else if is_doubled {
        return Ok(vec![Alarm { flaw: Flaw::OnlyIfRepeated, ..alarm }]);
    }
    let name = judge.rehearsal().name(judge.setting.step);
    judge.memory.omissions.insert(format!(
        "`{name}` is unchecked where its callback fails, since the mock does not send that again"
    ));
    Ok(Vec::new())
}

fn is_repeated(judge: &Judge<'_>, callback: &Event) -> Asked<bool> {
    let tail = judge.tail()?;
    let count = |seen: &Observation| seen.events.iter().filter(|it| it.act == Act::Callback).count();
    let place = tail.callbacks().find(|it| tail.seen.events[*it].shape() == callback.shape());
    match place.and_then(|it| tail.aimed(judge.setting.own(), Fault::LostReply, it)) {
        Some(lost) => Ok(count(&*judge.see(&lost.scene.at(Depth::Shown))?) > count(&tail.seen)),
        None => Ok(false),
    }
}
