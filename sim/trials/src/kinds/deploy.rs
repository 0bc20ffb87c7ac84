//! A request is held while its machine is stopped in order, or while another instance starts.

use super::{Kind, OF_SERVICE, PlannedScene, once};
use crate::judge::{Alarm, Asked, Flaw, Judge};
use crate::scene::{Depth, Fault, InjectionPoint, Scene};
use crate::spec::TrialSpec;
use seedstorm_protocols::trace::{Act, Event};

/// A migration with a short `lock_timeout` keeps others waiting for less.
const BLOCKED_NS: u64 = 3_000_000_000;
/// Of the transactions of a step and of its job, and the calls of that.
const MOST_COMMITS: usize = 4;

pub(super) const KIND: Kind = Kind {
    title: "deploy",
    lack: "the step was not observed to write before its reply",
    technique: "lifetimes",
    checker: "atomicity",
    turns: |step| once(step.can_be_interrupted(), 0),
    scenes,
    judge,
    breaks_connections: true,
    ..OF_SERVICE
};

fn scenes(judge: &mut Judge<'_>, _: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (rehearsal, own) = (judge.rehearsal(), judge.setting.own());
    let has_a_job = rehearsal.has_jobs(own.step) && rehearsal.newcomer().is_some();
    let seen = judge
        .reference(std::slice::from_ref(&own), if has_a_job { Depth::Shown } else { judge.memory.depth })?;
    let events = &seen.events;
    let is_work = |it: &Event| {
        rehearsal.is_foreground(it)
            && (it.act == Act::Send && it.statement.does_work || rehearsal.is_in_a_data_file(it))
    };
    // A proxy only passes the request on.
    let is_passed_on =
        |it: &Event| !it.is_external && it.file().is_none() && rehearsal.protocol_of(&it.peer).is_none();
    let work = Vec::from_iter(
        (0..events.len()).filter(|it| is_work(&events[*it]) && events[*it].at_ns < seen.answers[0].at_ns),
    );
    let first = work.iter().copied().find(|it| !is_passed_on(&events[*it]));
    // A stop that comes after an effect has no way back.
    let is_an_effect =
        |it: &usize| events[*it].is_external && events[*it].statement.commits && Some(*it) != first;
    let stops = first.into_iter().chain(work.iter().rev().skip(1).copied().find(is_an_effect));
    let holds_a_lock = |(place, commit): &(usize, &Event)| {
        let is_with_it = |it: &Event| {
            (it.connection, it.statement.transaction) == (commit.connection, commit.statement.transaction)
        };
        // A job that calls out has taken a lease on its work.
        commit.is_external && is_work(commit) && commit.at_ns > seen.answers[0].at_ns
            || commit.statement.ends_its_transaction
                && events[..*place].iter().any(|it| is_with_it(it) && is_work(it))
    };
    let commits = events.iter().enumerate().filter(holds_a_lock).filter(|_| rehearsal.newcomer().is_some());
    if commits.clone().count() > MOST_COMMITS {
        judge
            .memory
            .omissions
            .insert(format!("an instance started in only {MOST_COMMITS} of the transactions of a step"));
    }
    let aimed = |(place, fault): (usize, Fault)| {
        let (point, words) =
            (after_a_landmark(judge, events, place), if fault == Fault::Stop { "a stop" } else { "a start" });
        let at = format!("{words} before {}", point.words());
        let scene = Scene::new(vec![own.clone()], fault, Some(point));
        PlannedScene { at, scene, is_likely: true }
    };
    let starts = commits.rev().take(MOST_COMMITS).map(|it| (it.0, Fault::Start));
    Ok(stops.map(|it| (it, Fault::Stop)).chain(starts).map(aimed).collect())
}

/// A poller commits too, so a commit goes by the statement before it.
fn after_a_landmark(judge: &Judge<'_>, events: &[Event], place: usize) -> InjectionPoint {
    let is_a_landmark =
        |it: &Event| it.connection == events[place].connection && judge.rehearsal().is_foreground(it);
    match events[..=place].iter().rposition(is_a_landmark).filter(|it| *it < place) {
        Some(last) => InjectionPoint {
            then: Some(events[place].shape().to_owned()),
            ..InjectionPoint::at(events, last)
        },
        None => InjectionPoint::at(events, place),
    }
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let (scene, name, mut alarms) = (scene.at(judge.memory.depth), judge.name_of(scene), Vec::new());
    let seen = judge.see(&scene)?;
    let Some(machine) = seen.caught.map(|it| &judge.setting.machines[seen.events[it].actor]) else {
        return Ok(alarms);
    };
    let answer = &seen.answers[0];
    let is_dropped = scene.fault() == Some(Fault::Stop) && !answer.is_served() && answer.status != Some(503);
    if is_dropped && judge.see(&scene.control())?.answers[0].is_served() {
        let sentence =
            format!("if `{machine}` is asked to end during `{name}`, that request gets {}", answer.gist());
        alarms.push(Alarm::degraded(&scene, "dropped-request", machine, sentence));
    }
    if let Some((read, effect)) = judge.stalled_bystander(&scene, BLOCKED_NS)? {
        let sentence =
            format!("if an instance starts while `{name}` is in a transaction, `{read}` on another {effect}");
        alarms.push(Alarm::degraded(&scene, "blocked-by-start", "", sentence));
    }
    // A stop and a start write rows of their own, so only what the reads show counts.
    let counts = |it: &Alarm| it.flaw.fails() || it.flaw == Flaw::RepairedByRetry;
    // A request that is cut off leaves what a kill does, and that has its own trial.
    let damage = if answer.status.is_some() { judge.judge(&scene)?.filter(counts) } else { None };
    if damage.is_some() && judge.has_the_usual_state(&scene.control())? {
        alarms.extend(damage);
    }
    Ok(alarms)
}
