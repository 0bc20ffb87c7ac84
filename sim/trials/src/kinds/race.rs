//! A step is held at a statement while it runs a second time, or while another step does.

use super::{Kind, PlannedScene, Turn, USUAL, lock_gap, read_back};
use crate::judge::{Alarm, Asked, Flaw, Judge, allowed};
use crate::observation::{Answer, Observation};
use crate::scene::{Depth, Fault, InjectionPoint, Meeting, Request, Scene, SceneKind, Variation};
use crate::setting::Prelude;
use crate::spec::TrialSpec;
use crate::subjects::Subject;
use seedstorm_protocols::pattern::{is_random, replace_words};
use seedstorm_protocols::trace::Act;

const MEETINGS: u64 = 4;

pub(super) const KIND: Kind = Kind {
    title: "race",
    lack: "the step only logs in",
    turns,
    is_likely: conflicts,
    scenes,
    judge,
    ..USUAL
};

/// The first round has each step with itself, and each further one gives it two more rivals. By the third, it has had all
/// that it conflicts with.
fn turns(step: &Subject) -> Vec<Turn<'_>> {
    let rivals = [None].into_iter().chain(step.partners.iter().filter(|_| !step.is_silent).map(Some));
    let round = |index: usize, rival| {
        let last = if conflicts(step, rival) { 2 } else { usize::MAX };
        index.div_ceil(2).min(last)
    };
    rivals.enumerate().filter(|_| !step.is_login).map(|(index, rival)| (round(index, rival), rival)).collect()
}

fn conflicts(step: &Subject, rival: Option<&String>) -> bool {
    rival.is_none_or(|name| !step.distant.contains(name) && !step.incidental_partners.contains(name))
}

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let own = Request::from(judge.setting.step);
    let rival = judge.setting.as_a_rival(spec.other.unwrap_or(own.step).into());
    let mut all = between(judge, spec, [own.clone(), rival.clone()])?;
    if let Some(fresh) = if spec.other.is_none() && !all.is_empty() { judge.fresh(&own)? } else { None } {
        let more = between(judge, spec, [own, Request { is_rival: rival.is_rival, ..fresh }])?;
        all.extend(more.into_iter().map(|it| PlannedScene { at: it.at + ", against fresh values", ..it }));
    }
    if !judge.setting.prelude.requests.is_empty() {
        all.iter_mut().for_each(|it| it.at += ", the second time");
    }
    Ok(all)
}

/// The rival is sent earlier than in the visit, where it may have little to do: a purchase before the first deposit is
/// refused, with whatever status, and so is one without the cookie or the id of a basket. If the step can be repeated, this
/// leads to a state in which both do their work.
pub(crate) fn second_start(judge: &Judge<'_>, spec: &TrialSpec) -> Asked<Option<Prelude>> {
    let Some(other) = spec.other.filter(|it| judge.rehearsal().writes(*it)) else { return Ok(None) };
    let (own, rival) = (judge.setting.own(), judge.setting.as_a_rival(other.into()));
    let rehearsal = judge.rehearsal();
    let leads_up = rehearsal.profiles[own.step].sets_a_cookie || rehearsal.needs_a_value_of(other, own.step);
    match start_after(judge, [&own, &rival], leads_up)? {
        // A new cookie may no longer fit the tokens of the forms that the user has loaded.
        None if leads_up => start_after(judge, [&own, &rival], false),
        prelude => Ok(prelude),
    }
}

/// The step is sent once before the race, and [leads up](Request::leads_up) to it or not.
fn start_after(judge: &Judge<'_>, [own, rival]: [&Request; 2], leads_up: bool) -> Asked<Option<Prelude>> {
    let works_after = |first: &Request, request: &Request| -> Asked<bool> {
        let both = judge.reference(&[first.clone(), request.clone()], judge.memory.depth)?;
        Ok(both.answers[1].is_success && !judge.locations_changed(Some(first), request)?.is_empty())
    };
    let works_alone = judge.reference(std::slice::from_ref(rival), judge.memory.depth)?.answers[0].is_success;
    let first = Request { leads_up, ..own.clone() };
    if !works_after(&first, rival)?
        || works_alone
            && judge.columns_changed(Some(&first), rival)?.is_subset(&judge.columns_changed(None, rival)?)
    {
        return Ok(None);
    }
    let name = judge.rehearsal().name(own.step);
    let after = |first: Request, how: &str| Prelude {
        requests: vec![first],
        words: format!("`{name}` had already been sent once{how}."),
        ..Prelude::default()
    };
    if works_after(&first, own)? {
        return Ok(Some(after(first, "")));
    }
    let Some(fresh) = judge.fresh(own)? else { return Ok(None) };
    let fresh = Request { leads_up, ..fresh };
    let is_a_way = works_after(&fresh, own)? && works_after(&fresh, rival)?;
    Ok(is_a_way.then(|| after(fresh, ", with other values")))
}

/// The races of the pair of the prelude.
pub(super) fn after_a_prelude(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let Some([own, rival]) = judge.setting.prelude.pair.clone() else { return Ok(Vec::new()) };
    between(judge, spec, [own, judge.setting.as_a_rival(rival)])
}

/// Of two different steps, each is held in turn.
pub(super) fn between(
    judge: &mut Judge<'_>,
    spec: &TrialSpec,
    pair: [Request; 2],
) -> Asked<Vec<PlannedScene>> {
    let answer = &judge.reference(&pair[1..], judge.memory.depth)?.answers[0];
    // The rival needs a step that lies between the two.
    if !answer.is_success {
        return Ok(Vec::new());
    }
    judge.memory.sent += &answer.sent.concat();
    if judge.memory.rival.is_none() || pair[1].step == pair[0].step && pair[1].is_fresh() {
        judge.memory.rival = Some(pair[1].clone());
    }
    judge.memory.sent.extend(pair[1].replacements.iter().map(|it| it.1.as_str()));
    let turned = (pair[0].step != pair[1].step).then(|| pair.iter().rev().cloned().collect());
    let mut all = Vec::new();
    for requests in [pair.to_vec()].into_iter().chain(turned) {
        all.extend(judge.aimed(spec, (requests.clone(), Fault::Hold), |it| {
            it.follows_a_check || it.reads_back || it.begins || it.commits
        })?);
        let is_new = |last: &PlannedScene| all.iter().all(|other: &PlannedScene| other.scene != last.scene);
        let last = read_back::scene(judge, &requests)?.filter(is_new);
        all.extend(last);
    }
    let is_likely = all.is_empty() || !judge.rehearsal().is_heard(pair[0].step);
    let scene = Scene::new(pair.into(), Fault::Hold, None);
    // Two steps may take locks in memory in opposite orders, and make calls while they have the first.
    let in_step = Scene { kind: SceneKind::Race(Meeting::InStep), ..scene.clone() };
    let calls = |it: &Request| judge.rehearsal().calls(it.step).next().is_some();
    let may_deadlock = scene.requests[0].step != scene.requests[1].step && scene.requests.iter().all(calls);
    // With nothing to aim at, only chance has the two meet.
    let salts = (1..MEETINGS).filter(|_| all.is_empty());
    let more = Vec::from_iter(
        salts.map(|it| (format!("both at once #{}", it + 1), scene.varied(Variation::Reseeded(!it)))),
    );
    let simultaneous = [("both at once".to_owned(), scene)].into_iter().chain(more);
    all.extend(simultaneous.map(|(at, scene)| PlannedScene { at, scene, is_likely }));
    all.extend(may_deadlock.then(|| PlannedScene {
        at: "call by call".into(),
        scene: in_step,
        is_likely: true,
    }));
    Ok(all)
}

pub(super) fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    if let Some(alarm) = deadlock(judge, &scene.at(judge.memory.depth))? {
        return Ok(vec![alarm]);
    } else if scene.kind == SceneKind::Race(Meeting::InStep) {
        return Ok(Vec::new());
    } else if has_failed_for_its_hold(judge, &scene.at(judge.memory.depth))? {
        let name = judge.rehearsal().name(scene.requests[0].step);
        let is_at_a_read = scene.point.as_ref().is_some_and(|point| point.then.is_some());
        // The threads of a process share their locks, so a read may get in beside the rival.
        let place = match is_at_a_read && judge.see(&scene.at(judge.memory.depth))?.answers[0].is_success {
            true => "at a read of SQLite after its commit, where it could not be held",
            false => "before its transactions, since it soon gives up on a lock of SQLite",
        };
        judge.memory.omissions.insert(format!("`{name}` is unchecked {place}"));
        return Ok(Vec::new());
    }
    let (mut damage, scene) = (judge.judge(scene)?, scene.at(judge.memory.depth));
    let seen = judge.see(&scene)?;
    if damage.is_none() && judge.memory.divergence.is_none() {
        damage = lock_gap::search(judge, &scene, &seen)?;
    }
    let damage = damage.map(|alarm| judge.with_its_acceptances(alarm)).transpose()?;
    // A lock in memory cannot be heard, so nothing can aim at the gap between two sections that it guards.
    let (rehearsal, held) = (judge.rehearsal(), seen.caught.map(|place| &seen.events[place]));
    if held.is_some_and(|it| it.file().is_some() && it.act != Act::Sync && rehearsal.sqlite_of(it).is_none())
        && scene.point.as_ref().is_some_and(|it| it.nth > 1)
        && seen.answers[1].at_ns > seen.released_ns
    {
        let name = rehearsal.name(scene.requests[0].step);
        judge.memory.omissions.insert(format!(
            "`{name}` is unchecked between two of its writes, since a lock keeps rivals out of both"
        ));
    }
    let is_sound = damage.is_none() && judge.memory.divergence.is_none();
    let flaw = match server_error(judge, &scene, &seen)? {
        None if is_sound => flaw_of_the_replies(judge, &scene, &seen)?,
        error => error.map(Flaw::ServerError),
    };
    Ok(flaw.map(|it| Alarm::new(&scene, it)).into_iter().chain(damage).collect())
}

/// For a race that has left the right state.
fn flaw_of_the_replies(judge: &mut Judge<'_>, race: &Scene, seen: &Observation) -> Asked<Option<Flaw>> {
    let flaw = match judge.are_both_accepted(race, seen)? {
        true => Some(Flaw::BothAccepted),
        false => read_back::have_one_entry(judge, race, seen)?.then_some(Flaw::OneEntryForBoth),
    };
    // The page after a redirect may say otherwise.
    if flaw.is_some() && race.depth == Depth::Bare {
        judge.ask_for_a_closer_look(race);
        return Ok(None);
    }
    Ok(flaw)
}

/// A request is held at a lock of SQLite by finding it taken, and may give up. That counts only if it can happen for real,
/// and no rival keeps a read out for as long as a hold does.
fn has_failed_for_its_hold(judge: &Judge<'_>, race: &Scene) -> Asked<bool> {
    let seen = judge.see(race)?;
    let lock = seen.caught.map(|place| &seen.events[place]).filter(|event| event.act == Act::Lock);
    let (Some(lock), held) = (lock, &seen.answers[0]) else { return Ok(false) };
    // An error may take so long that it comes after the hold. It then comes without a rival too.
    let is_an_error = |answer: &Answer| answer.status.is_none() || answer.is_a_server_error();
    let alone = Scene { point: race.point.clone(), ..Scene::reference(&race.requests[..1], race.depth) };
    let has_given_up = (lock.at_ns..=seen.released_ns).contains(&held.at_ns)
        || is_an_error(held) && is_an_error(&judge.see(&alone.varied(Variation::Slow))?.answers[0]);
    if !has_given_up || race.point.as_ref().is_some_and(|point| point.then.is_some()) {
        return Ok(has_given_up);
    }
    Ok(!can_find_the_lock_taken(judge, race, &seen)?)
}

/// Whether the rival gives up while the request is held inside its first transaction, and not while it is held just before
/// that. Otherwise the application has them take turns, by one connection or by a guard that refuses the rival.
fn can_find_the_lock_taken(judge: &Judge<'_>, race: &Scene, seen: &Observation) -> Asked<bool> {
    let events = &judge.reference(&race.requests[..1], race.depth)?.get().events;
    let Some(write) = events.iter().position(|event| judge.rehearsal().is_in_a_journal(event)) else {
        return Ok(true);
    };
    let write = InjectionPoint::at(events, write);
    let held_at = |point: &InjectionPoint| judge.see(&Scene { point: Some(point.clone()), ..race.clone() });
    let inside = held_at(&write)?;
    // A request may hide that it has given up. Only then can a success of the rival mean the same.
    if lock_gap::has_the_rival_waited(&inside) || inside.answers[1].is_success && !seen.answers[0].is_success
    {
        return Ok(false);
    }
    let Some(last_read) = lock_gap::reads_before(judge, race, &write, seen)?.pop() else { return Ok(true) };
    let before = held_at(&last_read)?;
    Ok(lock_gap::has_the_rival_waited(&before) || before.answers[1].is_success)
}

/// A proxy may give up before the user does.
fn has_hung(answer: &Answer) -> bool {
    answer.has_timed_out || answer.status == Some(504)
}

/// Requests that are answered in turn get no answer together, and their retries get none until a restart. Locks in memory
/// leave no other trace, since nothing is stored and the reads may not need them.
fn deadlock(judge: &Judge<'_>, scene: &Scene) -> Asked<Option<Alarm>> {
    let hangs = |answers: &[Answer]| answers.iter().any(has_hung);
    let seen = judge.see(scene)?;
    if !hangs(&seen.answers) {
        return Ok(None);
    }
    let stuck = Vec::from_iter((0..seen.answers.len()).filter(|it| has_hung(&seen.answers[*it])));
    for order in allowed(scene, &[]) {
        // The retry has to be answered there too.
        let again = Scene { retries: vec![0, 1], ..Scene::reference(&order, scene.depth) };
        if hangs(&judge.see(&again)?.answers) || hangs(&judge.see(&again)?.retries) {
            return Ok(None);
        }
    }
    let retried = Scene { retries: stuck.clone(), ..scene.clone() };
    if !hangs(&judge.see(&retried)?.retries)
        || hangs(&judge.see(&retried.varied(Variation::Restart))?.retries)
    {
        return Ok(None);
    }
    let [one, other, first] = [0, 1, stuck[0]].map(|it| judge.rehearsal().name(scene.requests[it].step));
    let pair = if one == other { format!("two `{one}`") } else { format!("`{one}` and `{other}`") };
    if !hangs(&judge.see(&retried.at(Depth::Aged).varied(Variation::NoRestart))?.retries) {
        let sentence = format!("after {pair} at once, `{first}` gets no answer until their waits time out");
        return Ok(Some(Alarm::degraded(&retried, "slow-recovery", first, sentence)));
    }
    let headline =
        format!("After {pair} at once, `{first}` gets no answer until the application is restarted.");
    let fix = "take locks in the same order everywhere, and give each wait for one a timeout.";
    Ok(Some(Alarm::new(&retried, Flaw::Broken { what: "service after a race".into(), headline, fix })))
}

/// The words of a 5xx or of a deadlock's victim that no serial order has, with the store's own error.
fn server_error(judge: &Judge<'_>, scene: &Scene, seen: &Observation) -> Asked<Option<String>> {
    let errors = Vec::from_iter(seen.events.iter().filter_map(|it| Some((it, it.error.as_ref()?))));
    let has_a_deadlock = errors.iter().any(|(_, error)| error.is_deadlock);
    // An application that runs the victim again has done well.
    let victims = if has_a_deadlock { judge.in_doubt(scene, seen)? } else { Vec::new() };
    let failed = seen.answers.iter().find(|it| it.is_a_server_error());
    let Some(failed) = failed.or(victims.first().map(|it| &seen.answers[*it])) else { return Ok(None) };
    // The hold itself may outlast a timeout of the application.
    let slow = Scene {
        point: scene.point.clone(),
        ..Scene::reference(&scene.requests[..1], scene.depth).varied(Variation::Slow)
    };
    let mut controls = Vec::from_iter(allowed(scene, &[]).iter().map(|it| Scene::reference(it, scene.depth)));
    controls.extend((scene.point.is_some() && seen.answers[0].is_a_server_error()).then_some(slow));
    let mut usual = Vec::new();
    for control in controls {
        let calm = judge.see(&control)?;
        if calm.answers.iter().any(Answer::is_a_server_error) {
            return Ok(None);
        }
        usual.extend(calm.events.iter().filter(|it| it.error.is_some()).map(|it| it.shape().to_owned()));
    }
    let own = errors.iter().find(|(event, _)| !usual.iter().any(|it| it == event.shape()));
    Ok(Some(match own {
        Some((event, error)) => format!(
            "{}, after the store has said \"{}\" to `{}`",
            failed.status.unwrap_or_default(),
            replace_words(&error.text, is_random),
            event.shape()
        ),
        None => failed.words.clone(),
    }))
}
