//! A failed trial as a plan for real processes: its requests, its injection point, and the values by which its damage
//! shows. The script that carries this out belongs to `seedstorm export`.

use crate::judge::{Alarm, Damage, Observations};
use crate::kinds::row;
use crate::lab::Lab;
use crate::observation::Observation;
use crate::player::user::pause_of_a_poll;
use crate::rehearsal::{Effect, Rehearsal};
use crate::scene::{Depth, Fault, Order, Request, Scene};
use crate::setting::Setting;
use crate::state::{Change, Table, has_date};
use seedstorm_plan::TrialKind;
use seedstorm_protocols::trace::{Act, Listener, Peer};
use seedstorm_template::secrets::is_secret;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The requests that differ from their steps have numbers from here on.
const FIRST_VARIANT: usize = 10_000;

/// A step, and whether the second user sends it.
type Read = (usize, bool);

/// All of a reproducer but the bytes of its requests.
pub struct Recipe {
    /// As the script reads it. Its `steps` lack what only their bytes tell.
    pub plan: Value,
    /// By the numbers that the plan has for them.
    pub requests: BTreeMap<usize, Request>,
    /// The machine that the fault hits.
    pub machine: Option<String>,
}

impl Recipe {
    /// `None` for a fault that real processes cannot be given.
    pub(crate) fn of(
        (setting, kind): (&Setting, TrialKind),
        (Alarm { scene, damage, .. }, seen): (&Alarm, &Observation),
        observations: &Observations,
        (lab, before): (&impl Lab, &[usize]),
    ) -> Option<Self> {
        let fault = fault_for_real(setting, scene, seen)?;
        let rehearsal = &setting.rehearsal;
        let (reads, is_decisive) = signs_of((scene, damage, seen), rehearsal, observations, lab);
        let mut requests = BTreeMap::new();
        let mut number = |request: &Request| {
            let request = Request { is_rival: false, ..request.clone() };
            let known = requests.iter().find(|(_, it)| **it == request).map(|(number, _)| *number);
            let number = known.unwrap_or(if request == request.step.into() {
                request.step
            } else {
                FIRST_VARIANT + requests.len()
            });
            requests.insert(number, request);
            number
        };
        let [own, order] =
            [&scene.requests, &damage.order].map(|it| Vec::from_iter(it.iter().map(&mut number)));
        let sign_in =
            row(kind).filter(|it| it.has_two_users).map(|_| rehearsal.second_sign_in()).unwrap_or_default();
        let prelude = Vec::from_iter(sign_in.iter().chain(&setting.prelude.requests).map(&mut number));
        let pages = scene.requests.iter().filter_map(|it| page_after(rehearsal, it.step));
        before
            .iter()
            .chain(reads.keys().map(|it| &it.0))
            .copied()
            .chain(pages)
            .for_each(|step| _ = number(&step.into()));
        let caught = seen.caught.map(|place| &seen.events[place]);
        let machine = caught.map(|it| setting.machines[it.actor].clone());
        let point = seen.caught.zip(caught).map(|(place, event)| {
            let port = if let Peer::Server(_, Listener::Port(port)) = event.peer { Some(port) } else { None };
            // The script hears only one machine.
            let nth = seen.events[..=place]
                .iter()
                .filter(|it| (it.actor, it.shape()) == (event.actor, event.shape()))
                .count();
            json!({ "machine": machine, "shape": event.shape(), "nth": nth, "port": port })
        });
        let read = |(read @ (step, is_second), signs): (Read, Vec<Value>)| json!({ "step": step, "is_second": is_second, "signs": signs, "is_sent": seen.state.size(&table_of(rehearsal, read)) > 0 });
        let plan = json!({
            "how": kind,
            "fault": fault,
            "has_jobs": setting.waits_for_jobs,
            "aim": point,
            "steps": BTreeMap::from_iter(requests.iter().map(|(number, it)| (*number, about(setting, it, &requests, lab)))),
            "before": before,
            "prelude": prelude,
            "login": Vec::from_iter(rehearsal.login_before(setting.step).iter().filter(|it| requests.contains_key(it))),
            "requests": own,
            "acknowledged": Vec::from_iter(seen.answers.iter().map(|it| it.status.filter(|_| it.is_success))),
            "retries": scene.retries,
            "usual": order,
            "reads": Vec::from_iter(reads.into_iter().map(read)),
            "is_decisive": is_decisive,
        });
        Some(Recipe { plan, requests, machine })
    }
}

/// What the script calls the fault of a scene. It can wait for no hour, delete no key, and empty no disk.
fn fault_for_real(setting: &Setting, scene: &Scene, seen: &Observation) -> Option<&'static str> {
    let can_be_found =
        seen.caught.is_none_or(|place| ![Act::Lock, Act::Callback].contains(&seen.events[place].act))
            && scene.point.as_ref().is_none_or(|it| it.then.is_none());
    (can_be_found && setting.prelude.lost.is_empty() && !setting.starts_anew && scene.strain().is_none())
        .then_some(())?;
    Some(match (scene.fault(), &scene.point) {
        (Some(Fault::Hold), _) => "race",
        (Some(Fault::Outage), _) => "outage",
        (Some(Fault::LostReply), _) => "lost_reply",
        (Some(Fault::Kill), _) => "crash",
        (Some(Fault::Delay), _) => "hold",
        (Some(Fault::Stall), Some(_)) if scene.requests.len() == 2 => "hold",
        (Some(Fault::Repeat), None) => "none",
        (None, _) if scene.is_a_reference() && scene.requests.iter().any(|it| it.is_second) => "none",
        _ => return None,
    })
}

fn table_of(rehearsal: &Rehearsal, (step, is_second): Read) -> Table {
    Table::Read { step: rehearsal.name(step).to_owned(), is_second }
}

fn read_of(rehearsal: &Rehearsal, change: &Change) -> Option<Read> {
    let is_second = matches!(change.location.table, Table::Read { is_second: true, .. });
    rehearsal.read_of(change).map(|step| (step, is_second))
}

/// By read, the values that show the damage, and whether they tell it from every order that is allowed.
fn signs_of(
    (scene, damage, seen): (&Scene, &Damage, &Observation),
    rehearsal: &Rehearsal,
    observations: &Observations,
    lab: &impl Lab,
) -> (BTreeMap<Read, Vec<Value>>, bool) {
    let count = |seen: &Observation, (read, text): &(Read, String)| {
        seen.state.count(&table_of(rehearsal, *read), text)
    };
    let usual = |order: &Order| {
        observations
            .of(&Scene { only_reads: scene.only_reads.clone(), ..Scene::reference(order, Depth::Shown) })
    };
    // Each allowed order needs a value of its own that tells it from the damage.
    let (mut signs, mut is_decisive) =
        (BTreeSet::new(), !damage.from_each.is_empty() && scene.listed.is_empty());
    for (order, changes) in &damage.from_each {
        let tells =
            |sign: &(Read, String)| usual(order).is_some_and(|it| count(&it, sign) != count(seen, sign));
        let own = Vec::from_iter(changes.iter().flat_map(|it| values_in(rehearsal, it, lab)).filter(tells));
        is_decisive &= !own.is_empty();
        signs.extend(without_dates(own));
    }
    let damaged = damage.changes.iter().filter_map(|it| read_of(rehearsal, it));
    let mut reads = BTreeMap::from_iter(
        damaged.chain(seen.unserved.iter().map(|it| (it.0, false))).map(|read| (read, Vec::new())),
    );
    for sign in &signs {
        let usual = usual(&damage.order).map(|it| count(&it, sign));
        reads
            .entry(sign.0)
            .or_default()
            .push(json!({ "text": sign.1, "damaged": count(seen, sign), "usual": usual }));
    }
    (reads, is_decisive)
}

/// Real processes run on another day. So dates stay only if nothing else shows the damage.
fn without_dates(mut signs: Vec<(Read, String)>) -> Vec<(Read, String)> {
    if signs.iter().any(|(_, text)| !has_date(text)) {
        signs.retain(|(_, text)| !has_date(text));
    }
    signs
}

/// What the script knows of a step. It has only the requests that are `needed`.
fn about(setting: &Setting, request: &Request, needed: &BTreeMap<usize, Request>, lab: &impl Lab) -> Value {
    let (rehearsal, step) = (&setting.rehearsal, request.step);
    let profile = &rehearsal.profiles[step];
    json!({
        "name": table_of(rehearsal, (step, request.is_second)).to_string(),
        "is_second": request.is_second,
        "leads_up": request.leads_up || request.is_second && step != setting.step,
        "status": profile.status.filter(|_| profile.failure.is_none()),
        "writes": rehearsal.writes(step) || profile.effect == Effect::LogsIn,
        "poll_pause_s": pause_of_a_poll(lab.steps(), step).unwrap_or_default().as_secs_f64(),
        "forms": Vec::from_iter(rehearsal.forms_of(step).into_iter().filter(|it| needed.contains_key(it))),
        "next_page": page_after(rehearsal, step).filter(|it| needed.contains_key(it)),
    })
}

fn page_after(rehearsal: &Rehearsal, step: usize) -> Option<usize> {
    rehearsal.reads().find(|it| rehearsal.profiles[step].redirects() && *it > step && !rehearsal.writes(*it))
}

/// The values that differ, each with its read.
fn values_in(rehearsal: &Rehearsal, change: &Change, lab: &impl Lab) -> Vec<(Read, String)> {
    let (Some(read), columns) = (read_of(rehearsal, change), change.columns()) else { return Vec::new() };
    let cells = change.got.iter().chain(&change.wanted).flatten();
    let cells = cells.filter(|(column, _)| columns.is_empty() || columns.contains(column));
    let cells = cells.filter(|(column, it)| !is_secret(column) && lab.hide(it) == **it);
    cells.map(|(_, it)| (read, serde_json::from_str(it).unwrap_or_else(|_| it.clone()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_is_a_sign_only_if_there_is_no_other() {
        let signs =
            |texts: &[&str]| Vec::from_iter(texts.iter().map(|text| ((3, false), (*text).to_owned())));
        let (dates, others) =
            (["01/02/2027", "2027-01-02", "Due on 2 Jan 2027"], ["Website", "2027", "12.50"]);
        assert_eq!(without_dates(signs(&[dates, others].concat())), signs(&others));
        assert_eq!(without_dates(signs(&dates)), signs(&dates));
    }
}
