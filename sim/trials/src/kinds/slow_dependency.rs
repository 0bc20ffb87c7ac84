//! A server that a request calls answers late or never, or is away for good.
//!
//! A database is left out. Its timeouts are the server's own, and that never gets a statement which is held.

use super::{Kind, OF_SERVICE, PlannedScene, again, once};
use crate::jobs::is_a_worker;
use crate::judge::{Alarm, Asked, Judge, seconds};
use crate::observation::Observation;
use crate::player::{AFTERMATH, AN_HOUR};
use crate::rehearsal::Rehearsal;
use crate::scene::{Fault, InjectionPoint, Scene, Strain};
use crate::spec::TrialSpec;
use seedstorm_protocols::trace::{Act, Cause, Event, Peer};
use std::collections::BTreeSet;

/// Two layers that each try three times make nine.
const MANY_ATTEMPTS: usize = 8;
/// A bystander that waits for so long is hardly served, and one that waits for a second has waited for the server.
const STALL_NS: [u64; 2] = [10_000_000_000, 1_000_000_000];

pub(super) const KIND: Kind = Kind {
    title: "slow dependency",
    lack: "the step and its reads call no server but a database",
    turns: |step| once(!step.is_login && step.has_a_dependency, 0),
    scenes,
    judge,
    ..OF_SERVICE
};

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (rehearsal, mut all) = (judge.rehearsal(), Vec::new());
    let silence = Strain::Unanswered { fault: Fault::Silence, copies: spec.copies() };
    for PlannedScene { at, scene, is_likely } in judge.strains(&silence)? {
        let (step, mut known) = (scene.requests[0].step, BTreeSet::new());
        let is_a_store = |peer| rehearsal.protocol_of(peer).is_some();
        // Each route of a service may have a client of its own.
        for (place, call) in rehearsal
            .dependencies(step)
            .filter(|it| known.insert((&it.1.peer, (!is_a_store(&it.1.peer)).then(|| it.1.shape()))))
        {
            let point = InjectionPoint::at(&rehearsal.profiles[step].own, place);
            let scene = Scene { point: Some(point.clone()), ..scene.clone() };
            let once = |fault| scene.under(Strain::Unanswered { fault, copies: 1 });
            let alone = once(Fault::Silence);
            let absence = (!is_a_store(&call.peer)).then(|| ("away at", once(Fault::Absence)));
            // To a proxy, the application itself is the dependency, and that says little about its code.
            let is_likely = is_likely && !rehearsal.passes_on(step, call);
            let late = (
                "late answers to",
                scene.under(Strain::Again { fault: Fault::Delay, copies: spec.copies() }),
            );
            for (words, scene) in
                [("no answers to", scene), ("no answer to", alone), late].into_iter().chain(absence)
            {
                all.push(PlannedScene { at: format!("{at}: {words} {}", point.words()), scene, is_likely });
            }
        }
    }
    Ok(all)
}

fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    if scene.fault() == Some(Fault::Delay) {
        return again::judge(judge, scene);
    }
    let (seen, name) = (judge.see(scene)?, judge.name_of(scene));
    let Some(peer @ Peer::Server(server, _)) = seen.caught.map(|it| &seen.events[it].peer) else {
        return Ok(Vec::new());
    };
    let (server, is_a_store) =
        (&judge.setting.machines[*server], judge.rehearsal().protocol_of(peer).is_some());
    if scene.copies() > 1 {
        return Ok(Vec::from_iter(judge_silence(judge, (scene, &seen), server, is_a_store)?));
    }
    let (answer, attempts) = (&seen.service.copies[0], &seen.service.attempts);
    let state = if scene.fault() == Some(Fault::Absence) { "is away" } else { "does not answer" };
    let (before, after) = attempts.split_at(attempts.partition_point(|it| *it <= answer.at_ns));
    let is_of_the_request = !is_a_store && !is_called_by_a_job(judge.rehearsal(), &seen);
    let goes_on = !answer.is_success
        && !has_stored_its_work(judge.rehearsal(), &seen)
        && after.last().is_some_and(|it| it - answer.at_ns > AFTERMATH.as_nanos() as u64 / 2);
    let (checker, words) = match () {
        () if is_of_the_request && goes_on && (answer.has_timed_out || after.len() >= MANY_ATTEMPTS) => {
            let [before, after] = [before.len(), after.len()];
            let end = if answer.has_timed_out { "its client has gone" } else { "it has failed" };
            (
                "too-many-retries",
                format!(
                    "calls it {before} times, and {after} more in the {} s after {end}",
                    AFTERMATH.as_secs()
                ),
            )
        }
        () if is_of_the_request && before.len() >= MANY_ATTEMPTS => {
            ("too-many-retries", format!("calls it {} times for one request", before.len()))
        }
        () if answer.has_timed_out => {
            ("no-timeout", format!("has not given up after {}", seconds(answer.took_ns())))
        }
        () => return Ok(Vec::new()),
    };
    let calm = judge.see(&scene.control())?;
    // A health check or a poller calls it too, and may be all that was counted. One that calls it once, to deliver
    // something, calls again and again while it is away.
    let (first, later) = calm
        .events
        .iter()
        .filter(|it| it.peer == *peer)
        .partition::<Vec<_>, _>(|it| it.at_ns <= calm.answers[0].at_ns);
    let own = &judge.rehearsal().profiles[scene.requests[0].step].own;
    let are_known = first.iter().all(|call| own.iter().any(|it| it.shape() == call.shape()));
    let are_its_own = later.is_empty() && are_known && attempts.len() >= 2 * first.len();
    let checker =
        Some(checker).filter(|it| (*it == "no-timeout" || are_its_own) && calm.answers[0].is_served());
    let sentence = format!("while `{server}` {state}, `{name}` {words}");
    Ok(Vec::from_iter(checker.map(|checker| Alarm::degraded(scene, checker, server, sentence))))
}

/// A job rightly goes on trying, also while its user waits for the result.
fn is_called_by_a_job(rehearsal: &Rehearsal, seen: &Observation) -> bool {
    seen.caught.map(|place| &seen.events[place]).is_some_and(|call| {
        matches!(call.cause, Cause::Delivery(_)) || is_a_worker(call.actor, &seen.events, &rehearsal.fronts)
    })
}

/// Whether a request has committed something although it has failed. Further calls are then taken for those of a job that
/// completes it, as from an outbox.
fn has_stored_its_work(rehearsal: &Rehearsal, seen: &Observation) -> bool {
    seen.events.iter().filter(|event| !event.is_external && rehearsal.is_foreground(event)).any(|event| {
        rehearsal.is_in_a_journal(event)
            || event.statement.commits && rehearsal.protocol_of(&event.peer).is_some()
    })
}

/// For the scene in which `server` has left the calls of several requests unanswered.
fn judge_silence(
    judge: &Judge<'_>,
    (scene, seen): (&Scene, &Observation),
    server: &str,
    is_a_store: bool,
) -> Asked<Option<Alarm>> {
    let calls =
        if seen.service.hits == 1 { "a call".to_owned() } else { format!("{} calls", seen.service.hits) };
    let occasion = format!("`{server}` has left {calls} of `{}` unanswered", judge.name_of(scene));
    let advice = "give the call a timeout, and give back what it holds when that is up.";
    // Few clients of a cache have a timeout unless they are told to, so that is only a warning.
    let broken = if is_a_store { None } else { judge.breakdown(scene, occasion, advice)? };
    if broken.is_some() { Ok(broken) } else { stall(judge, (scene, seen), server) }
}

/// For the scene in which a call of a job is held while its lease ends. The worker was still waiting for that call if
/// it has done nothing meanwhile, and goes on with its next statement as soon as it is let go.
pub(super) fn job_without_a_timeout(judge: &Judge<'_>, scene: &Scene) -> Asked<Option<Alarm>> {
    if scene.fault() != Some(Fault::Stall) || scene.requests.len() > 1 {
        return Ok(None);
    }
    let (scene, rehearsal) = (scene.at(judge.memory.depth), judge.rehearsal());
    let (seen, usual) = (judge.see(&scene)?, judge.reference(&scene.requests, scene.depth)?);
    let Some((place, call)) = seen.caught.map(|it| (it, &seen.events[it])) else { return Ok(None) };
    let is_its_work =
        |it: &&Event| it.actor == call.actor && it.act != Act::Receive && rehearsal.is_foreground(it);
    let mut usual = usual.events.iter().filter(is_its_work).skip_while(|it| it.shape() != call.shape());
    let (next, expected) = (seen.events[place + 1..].iter().find(is_its_work), usual.nth(1));
    let has_waited = next.zip(expected).is_some_and(|(next, expected)| {
        let is_on_time = next.at_ns.checked_sub(seen.released_ns).is_some_and(|it| it < STALL_NS[1]);
        is_on_time && next.shape() == expected.shape() && next.shape() != call.shape()
    });
    let Peer::Server(server, _) = call.peer else { return Ok(None) };
    if !has_waited || seen.held_s < AN_HOUR.as_secs() || !rehearsal.is_to_a_dependency(call) {
        return Ok(None);
    }
    let ([worker, server], name) =
        ([call.actor, server].map(|it| &judge.setting.machines[it]), judge.name_of(&scene));
    let sentence = format!(
        "while `{server}` does not answer the job of `{name}`, `{worker}` has not given up after an hour"
    );
    Ok(Some(Alarm::degraded(&scene, "no-timeout", &format!("{server} in {worker}"), sentence)))
}

/// A read that does not need the server waits for it. Any request may have to wait for a thread, so a short wait counts
/// only behind a single request, or behind an open transaction.
fn stall(judge: &Judge<'_>, (scene, seen): (&Scene, &Observation), server: &str) -> Asked<Option<Alarm>> {
    let (rehearsal, hits) = (judge.rehearsal(), seen.service.hits);
    let holds = rehearsal.is_aimed_into_a_transaction(scene);
    let least_ns = STALL_NS[usize::from(holds || hits == 1)];
    // Whoever never gives up has a warning for that.
    let gives_up = seen.service.copies.first().is_some_and(|it| !it.has_timed_out);
    let stalled = if gives_up { judge.stalled_bystander(scene, least_ns)? } else { None };
    let Some((read, effect)) = stalled else { return Ok(None) };
    let (name, how) = (judge.name_of(scene), if holds { " inside a transaction" } else { "" });
    let waiting = if hits == 1 && !holds {
        format!("one `{name}` waits")
    } else {
        format!("{} `{name}` wait", seen.service.copies.len())
    };
    let sentence =
        format!("while {waiting} for `{server}`{how}, `{read}` {effect}, although it does not need that");
    Ok(Some(Alarm::degraded(scene, "stalled-bystander", server, sentence)))
}
