//! The faults of an older plan, aimed at the call sites that its programs have now.
//!
//! An edit may rename a site, which is then found by its likeness. It may also move the flaw to the call beside it. A
//! fault that has hit a narrow window by its time alone is aimed too, at the rarest sites first.

use super::vary::is_rigid;
use crate::Plan;
use crate::plan::model::{Action, Call, CallSite, Deed, Property, Step};
use crate::plan::{Cue, Kind, When};
use crate::visits::Visited;
use std::collections::BTreeSet;

/// The load goes on for so long after a site is due, since another seed reaches it at another time.
const TAIL_MS: u64 = 1500;
/// Sites that are visited within this time of each other belong to one piece of work.
const TOGETHER_MS: u64 = 200;
/// Of a site, so many occurrences are tried in turn.
const OCCURRENCES: usize = 6;

/// What a survey has seen of the machines that the faults of a plan watch.
pub(super) struct Aims {
    /// The plan, where each site that is gone has given way to the one most like it.
    pub(super) plan: Plan,
    /// The same call, from each of its stacks, and then others of its sort; or the rarest calls.
    alike: Vec<Target>,
    /// All calls, the nearest first.
    around: Vec<Target>,
}

/// A fault to put in place of one of the plan.
struct Target {
    place: usize,

    fault: Step,
    when: When,
    visits_ms: Vec<u64>,
}

impl Aims {
    /// With `may_crash`, a crash is tried beside each disk error and each harder stop: to handle the error is half a fix.
    pub(super) fn new(plan: &Plan, visited: &[Visited], may_crash: bool) -> Self {
        let (mut mended, mut alike, mut around) = (plan.clone(), Vec::new(), Vec::new());
        for (place, fault) in plan.steps().iter().enumerate().rev() {
            let sites = Vec::from_iter(visited.iter().filter(|site| is_in_reach(fault, site)));
            let target = |fault: &Step, site: usize| Target::new(place, fault, sites[site], &sites);
            let similar = by_likeness(fault, &sites);
            if let Some((best, when)) = similar.first().zip(fault.when.clone())
                && when.site().is_some_and(|aim| !sites.iter().any(|site| aim.covers(&site.call)))
            {
                mended.faults[place] = fault.clone().aimed(when.at_site(&sites[*best].at_any_stack())).into();
            }
            // Everything is near a busy site. A stop there has hit its window by luck, as one without an aim has.
            let most = sites.iter().map(|site| site.at_ms.len()).max().unwrap_or(0);
            let centre = similar.first().filter(|it| sites[**it].at_ms.len() * 2 <= most);
            let near = by_distance(&sites, centre);
            let best = if centre.is_none() && interrupts(fault) { &near } else { &similar };
            alike.extend(best.iter().filter_map(|site| target(fault, *site)).enumerate());
            let with_a_crash = |site: usize| {
                let crash = crash_for(fault, sites[site]).filter(|_| may_crash && centre.is_some());
                [Some(fault.clone()), crash].into_iter().flatten().filter_map(move |it| target(&it, site))
            };
            around.extend(near.into_iter().flat_map(with_a_crash).enumerate());
        }
        // The faults take turns.
        let [alike, around] = [alike, around].map(|mut ranked| {
            ranked.sort_by_key(|(rank, _)| *rank);
            ranked.into_iter().map(|(_, target)| target).collect()
        });
        Aims { plan: mended, alike, around }
    }

    /// The plan with this number; `None` if there is no site to aim at. Its load ends by `longest_ms`.
    pub(super) fn plan(&self, number: usize, longest_ms: u64) -> Option<Plan> {
        let turn = if self.alike.is_empty() { number } else { number / 2 };
        let (target, round) = if number.is_multiple_of(2) && !self.alike.is_empty() {
            // The second comes half as often as the first, the third a third as often, and so on.
            let due = |step: usize| {
                let ranks = (1..=self.alike.len()).filter(move |rank| step.is_multiple_of(*rank));
                ranks.map(move |rank| (&self.alike[rank - 1], step / rank - 1))
            };
            (1..).flat_map(due).nth(turn)?
        } else {
            (&self.around[turn.checked_rem(self.around.len())?], turn / self.around.len())
        };
        Some(target.put_into(self.plan.clone(), round, longest_ms))
    }
}

impl Target {
    /// `None` if such a fault does nothing at such a site.
    fn new(place: usize, aimed: &Step, site: &Visited, all: &[&Visited]) -> Option<Self> {
        let (mut fault, deed) = (aimed.clone(), site.call.deed);
        let is_before = match fault.kind().fails() {
            _ if is_rigid(fault.kind()) => return None,
            Some(Call::Sync) => (deed == Deed::Sync).then_some(true)?,
            Some(Call::Write) => (deed.is_on_disk() && deed != Deed::Sync).then_some(true)?,
            _ => {
                deed.is_on_disk()
                    && fault.when.as_ref().is_some_and(|when| matches!(when.cue, Cue::BeforeSite(_)))
            }
        };
        if let Action::WriteError { after, .. } = &mut fault.action {
            *after = 1;
        }
        let plain = site.at_any_stack();
        let has_twins = all.iter().any(|it| it.call != site.call && plain.covers(&it.call));
        let name = if has_twins { &site.call } else { &plain }.to_string();
        let mut when =
            When::new(if is_before { Cue::BeforeSite(name) } else { Cue::Site(name) }).on(&site.machine);
        when.whole_run = aimed.is_for_the_whole_run() && site.is_before_the_load;
        let visits_ms = if when.whole_run { Vec::new() } else { site.at_ms.clone() };
        Some(Target { place, fault, when, visits_ms })
    }

    /// Each round waits for the next occurrence, and every third for a late one, when there is more data.
    fn put_into(&self, mut plan: Plan, round: usize, longest_ms: u64) -> Plan {
        let (visits, was_ms) = (&self.visits_ms, self.fault.at_ms);
        let (from_ms, skipped) = match visits.last() {
            Some(_) if round % 3 == 2 => {
                (visits[(visits.len() - 1) * 3 / (4 + round / 3)].saturating_sub(TAIL_MS), 0)
            }
            Some(last_ms) if *last_ms < was_ms => (0, round - round / 3),
            _ => (was_ms, round - round / 3),
        };
        let ahead = &visits[visits.partition_point(|ms| *ms < from_ms)..];
        // A visit may be several calls.
        let skipped = skipped % (ahead.len() + 2).min(OCCURRENCES);
        let due_ms = ahead.get(skipped).or(ahead.last()).copied().unwrap_or(from_ms);
        let mut end_ms = due_ms + (due_ms - from_ms) / 4;
        for sequel in plan
            .faults
            .iter_mut()
            .filter(|it| it.when().is_none() && it.at_ms > was_ms && !is_rigid(it.kind.kind()))
        {
            sequel.at_ms = longest_ms.min(sequel.at_ms + due_ms.saturating_sub(was_ms));
            end_ms = end_ms.max(sequel.at_ms);
        }
        plan.duration_ms = plan.duration_ms.max(longest_ms.min(end_ms + TAIL_MS));
        let fault = Step { at_ms: from_ms, ..self.fault.clone() };
        plan.faults[self.place] = fault.aimed(self.when.clone().nth(skipped as u64 + 1)).into();
        plan
    }
}

/// Whether a program still makes the call that a fault waits for, at a time at which a fault can wait.
pub(super) fn is_visited(fault: &Step, visited: &[Visited]) -> bool {
    let wanted = wanted_call(fault);
    visited.iter().any(|site| is_in_reach(fault, site) && wanted.iter().any(|it| it.covers(&site.call)))
}

fn is_in_reach(fault: &Step, site: &Visited) -> bool {
    let is_watched = match &fault.when {
        Some(when) => !when.cue.is_point() && when.on.as_ref().is_none_or(|on| *on == site.machine),
        None => interrupts(fault) && fault.action.machines().contains(&site.machine.as_str()),
    };
    let is_in_time = match fault.when.as_ref().filter(|when| when.whole_run).map(|when| &when.cue) {
        Some(Cue::Site(_) | Cue::BeforeSite(_)) => site.is_before_the_load,
        Some(_) => site.is_before_the_load || !site.at_ms.is_empty(),
        None => !site.at_ms.is_empty(),
    };
    // A program that finds such a file empty does right to refuse to start.
    let is_lock_file =
        site.call.object.split(' ').any(|path| path.ends_with(".pid") || path.ends_with(".lock"));
    is_watched && is_in_time && !is_lock_file
}

/// Whether it may leave a piece of work half done.
fn interrupts(fault: &Step) -> bool {
    let kind = fault.kind();
    kind.stop().is_some() && !kind.has(Property::Operated)
        || matches!(kind.fails(), Some(Call::Write | Call::Sync))
}

fn crash_for(fault: &Step, site: &Visited) -> Option<Step> {
    let is_hit = fault.when.is_some() && fault.action.machines().contains(&site.machine.as_str());
    let action = Action::Crash { nodes: vec![site.machine.clone()] };
    (is_hit && interrupts(fault) && fault.kind() != Kind::Crash).then(|| Step { action, ..fault.clone() })
}

/// The places of the sites that do what a fault waits for, the likeliest first. A file that is renamed stays at its depth
/// and is used in the same way, however many words its new name has. A program's start has many rare sites.
fn by_likeness(fault: &Step, sites: &[&Visited]) -> Vec<usize> {
    let Some(wanted) = wanted_call(fault) else { return Vec::new() };
    let shape = |call: &CallSite| (call.follows_change, call.object.matches('/').count());
    let mut places = Vec::from_iter((0..sites.len()).filter(|it| sites[*it].call.deed == wanted.deed));
    places.sort_by_cached_key(|place| {
        let Visited { call, is_before_the_load, at_ms, .. } = sites[*place];
        let [own, other] = [&wanted, call].map(|it| words(&it.object));
        let differs = (!wanted.covers(call), call.port != wanted.port, shape(call) != shape(&wanted));
        let (lost, new) = (own.difference(&other).count(), other.difference(&own).count());
        (differs, lost, *is_before_the_load, new, at_ms.len())
    });
    places
}

/// Each with the part of the name that has it, which tells the source of a rename from its target.
fn words(name: &str) -> BTreeSet<(usize, &str)> {
    let parts = name.split(" to ").enumerate();
    parts
        .flat_map(|(part, text)| text.split(|it: char| !it.is_alphanumeric()).map(move |it| (part, it)))
        .collect()
}

/// The places of all sites, by how near to `centre` they are visited. Without one, the rarest come first, and of those
/// the syncs and renames, at which most is at stake.
fn by_distance(sites: &[&Visited], centre: Option<&usize>) -> Vec<usize> {
    let mut places = Vec::from_iter(0..sites.len());
    places.sort_by_cached_key(|place| {
        let site = sites[*place];
        let Some(centre) = centre else {
            // Those of a start are rare too, since the survey's own fault leads to one.
            let is_of_a_start = site.is_before_the_load && site.at_ms.len() <= 2;
            let stake = [Deed::Sync, Deed::Rename].iter().position(|it| *it == site.call.deed).unwrap_or(2);
            return (if is_of_a_start { u64::MAX } else { site.at_ms.len() as u64 }, stake);
        };
        let gap = |ms: &u64| site.at_ms.iter().map(|own| own.abs_diff(*ms)).min();
        (sites[*centre].at_ms.last().and_then(gap).unwrap_or(0) / TOGETHER_MS, place.abs_diff(*centre))
    });
    places
}

/// What a fault waits for, from any stack.
fn wanted_call(fault: &Step) -> Option<CallSite> {
    let when = fault.when.as_ref()?;
    Some(match when.cue.clone() {
        Cue::Write(pattern) => CallSite::new(Deed::Write, pattern),
        Cue::Sync(pattern) => CallSite::new(Deed::Sync, pattern),
        Cue::Rename(pattern) => CallSite::new(Deed::Rename, pattern),
        Cue::Log(text) => CallSite::new(Deed::Log, text),
        _ => CallSite { stack: None, ..when.site()? },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sync_of_a_renamed_file_is_not_taken_for_one_of_the_start() {
        let fault = "kind = 'failed_sync'\nnode = 'a'\nat_ms = 0\nfor_ms = 9\nwhen.on = 'a'\n\
            when.before_site = 'sync /data/log after a change'";
        let plan = Plan::from_toml(&format!("scenario = 's'\nseed = 1\nduration_ms = 9\n[[fault]]\n{fault}"));
        let sites = [("/data", true), ("/data/loaded", true), ("/data/items.db", false)];
        let visited = sites.map(|(path, is_before_the_load)| Visited {
            machine: "a".into(),
            call: CallSite { follows_change: true, ..CallSite::new(Deed::Sync, path.into()) },
            is_before_the_load,
            at_ms: vec![5],
        });
        let aimed = Aims::new(&plan.unwrap(), &visited, false).plan.faults[0].when().and_then(|it| it.site());
        assert_eq!(aimed.unwrap().object, "/data/items.db");
    }
}
