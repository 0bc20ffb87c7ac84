//! An outage or a lost reply of a request is repeated more often than a pool is large, without a restart.

use super::{Kind, OF_SERVICE, PlannedScene, once};
use crate::judge::{Alarm, Asked, Judge};
use crate::player::WARM;
use crate::rehearsal::Rehearsal;
use crate::scene::{Depth, Fault, InjectionPoint, Scene, Strain};
use crate::spec::TrialSpec;
use crate::traffic::is_in_another_transaction;
use seedstorm_protocols::trace::{Event, Peer};
use std::collections::BTreeSet;

/// Of one request. The first of them are the likeliest.
const MOST_POINTS: usize = 4;
const MOST_LIKELY: usize = 2;
/// Less growth than this may be a pool that fills.
const FEWEST: u64 = 8;

pub(super) const KIND: Kind = Kind {
    title: "again and again",
    lack: "the step and its reads call no server",
    turns: |step| once(!step.is_login && step.calls_with_its_reads, 0),
    scenes,
    judge,
    ..OF_SERVICE
};

/// The last statement of each transaction, first those at which a request holds most. Each server has one before any has two.
/// True if some are left out.
fn points(rehearsal: &Rehearsal, step: usize) -> (Vec<(usize, Fault)>, bool) {
    let (events, mut transactions, mut shapes) =
        (&rehearsal.profiles[step].own, BTreeSet::new(), BTreeSet::new());
    let key = |it: &Event| (it.connection, it.statement.transaction);
    let mut all = Vec::from_iter(
        rehearsal
            .calls(step)
            .rev()
            .filter(|it| transactions.insert(key(it.1)) && shapes.insert(it.1.shape())),
    );
    let is_alone = |event: &Event| events.iter().filter(|it| key(it) == key(event)).count() == 1;
    all.sort_by_key(|(place, it)| {
        (!is_in_another_transaction(events, *place), is_alone(it), it.statement.writes.is_empty())
    });
    let mut servers = BTreeSet::new();
    let (first, later): (Vec<_>, Vec<_>) = all.into_iter().partition(|it| servers.insert(&it.1.peer));
    let commit = events.iter().rposition(|it| it.statement.commits && !is_alone(it) && !it.is_external);
    let outages = first.into_iter().chain(later).map(|it| (it.0, Fault::Outage));
    let mut all = Vec::from_iter(outages);
    let count = all.len();
    all.truncate(MOST_POINTS);
    all.extend(commit.map(|it| (it, Fault::LostReply)));
    (all, count > MOST_POINTS)
}

fn scenes(judge: &mut Judge<'_>, spec: &TrialSpec) -> Asked<Vec<PlannedScene>> {
    let (rehearsal, mut all) = (judge.rehearsal(), Vec::new());
    let again = |fault| Strain::Again { fault, copies: spec.copies() };
    for PlannedScene { at, scene, is_likely } in judge.strains(&again(Fault::Outage))? {
        let step = scene.requests[0].step;
        let (points, has_more) = points(rehearsal, step);
        judge.memory.omissions.extend(
            has_more
                .then(|| format!("outages were repeated at only {MOST_POINTS} of the calls of a request")),
        );
        for (rank, (place, fault)) in points.into_iter().enumerate() {
            let point = InjectionPoint::at(&rehearsal.profiles[step].own, place);
            let at = format!(
                "{at}: {}{}",
                if fault == Fault::LostReply { "no reply to " } else { "" },
                point.words()
            );
            let scene = Scene { point: Some(point), ..scene.under(again(fault)) };
            all.push(PlannedScene { at, scene, is_likely: is_likely && rank < MOST_LIKELY });
        }
    }
    Ok(all)
}

pub(super) fn judge(judge: &mut Judge<'_>, scene: &Scene) -> Asked<Vec<Alarm>> {
    let (seen, name, machines) = (judge.see(scene)?, judge.name_of(scene), &judge.setting.machines);
    let Some(Peer::Server(server, _)) = seen.caught.map(|it| &seen.events[it].peer) else {
        return Ok(Vec::new());
    };
    let hits = seen.service.hits;
    let faults = match (scene.fault(), hits) {
        (Some(Fault::LostReply), 1) => "a lost reply from".to_owned(),
        (Some(Fault::LostReply), _) => format!("{hits} lost replies from"),
        (Some(Fault::Delay), 1) => "a late answer from".to_owned(),
        (Some(Fault::Delay), _) => format!("{hits} late answers from"),
        (_, 1) => "an outage of".to_owned(),
        _ => format!("{hits} outages of"),
    };
    let occasion = format!("{faults} `{}` during `{name}`", machines[*server]);
    let fix = "give back connections and locks on every path, also if the rollback fails.";
    if let Some(alarm) = judge.breakdown(scene, occasion.clone(), fix)? {
        return Ok(vec![alarm]);
    }
    let least = FEWEST.max(hits.saturating_sub(WARM) as u64 * 2 / 3);
    for (key, _) in seen.service.growth.iter().filter(|it| it.1 >= least) {
        // After a long rest, and beside the same requests without the fault.
        let growth = |scene: &Scene| {
            Ok(judge.see(scene)?.service.growth.iter().find(|it| it.0 == *key).map_or(0, |it| it.1))
        };
        let rested = scene.at(Depth::Shown);
        let lost = growth(&rested)?.saturating_sub(growth(&rested.control())?);
        if lost >= least {
            let (machine, what) = (&machines[key.0], &key.1);
            let sentence =
                format!("after {occasion}, `{machine}` keeps {lost} more {what}, about one for each");
            return Ok(vec![Alarm::degraded(scene, "leak", &format!("{what} in {name}"), sentence)]);
        }
    }
    Ok(Vec::new())
}
