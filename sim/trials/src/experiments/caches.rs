//! A key or a file that a read writes is a cache or a log, unless losing it changes a read.

use crate::judge::{Judge, Memory, Observations};
use crate::lab::{Asset, Lab};
use crate::player::Player;
use crate::player::user::ask;
use crate::rehearsal::{Effect, Rehearsal, StepProfile};
use crate::setting::Setting;
use crate::trial::answer;
use seedstorm_load::walk::Walk;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// If losing all of them changes a read, so many groups are lost one at a time. The rest count as data, unless they can
/// be lost together once the first group with data is found.
const MOST_ALONE: usize = 6;

/// Whether a step looks for keys, reads something else, and then changes nothing but those keys.
fn may_fill_a_cache(all: &Rehearsal, profile: &StepProfile) -> bool {
    let read = BTreeSet::from_iter(profile.own.iter().flat_map(|it| &it.statement.reads).map(String::as_str));
    let changed = BTreeSet::from_iter(all.footprint(profile).map(|(asset, _)| asset));
    let has_another_source = read.len() > changed.len() || !all.stores.sqlite.is_empty();
    profile.effect == Effect::Writes
        && has_another_source
        && changed.iter().all(|it| matches!(it, Asset::Keys(..)) && read.contains(it.name()))
}

/// A read is not. So such a step has checked its keys and changed them, even if no read shows that. What it is about may
/// be gone by the end of the visit.
async fn is_refused_if_repeated(lab: &impl Lab, step: usize, walk: &Walk) -> bool {
    let twice = async {
        ask(lab, &step.into(), &mut walk.clone()).await;
        let second = ask(lab, &step.into(), &mut walk.clone()).await;
        !second.is_success
            && second
                .status
                .is_some_and(|it| (400..500).contains(&it) && ![401, 403, 404, 410, 429].contains(&it))
    };
    lab.fork(Box::pin(twice)).await.ok().flatten().unwrap_or(false)
}

/// The files that every step changes, in a visit without a page. Each may be a log or all the data, and the steps that only
/// change a log are the reads.
fn files_of_all_steps(all: &Rehearsal) -> Vec<Asset> {
    let assets = |profile| BTreeSet::from_iter(all.footprint(profile).map(|(asset, _)| asset));
    let by_step = Vec::from_iter(all.profiles.iter().filter(|profile| profile.may_write()).map(assets));
    let changed = BTreeSet::from_iter(by_step.iter().flatten().copied());
    if changed.len() < 2 || all.profiles.iter().any(|profile| profile.is_safe) {
        return Vec::new();
    }
    let files = changed.into_iter().filter(|asset| matches!(asset, Asset::File(..)));
    files.filter(|file| by_step.iter().all(|own| own.contains(file))).cloned().collect()
}

/// Whether the experiment may delete a file, after which the application is restarted.
pub(super) fn may_restart(all: &Rehearsal) -> bool {
    let reads = all.profiles.iter().filter(|it| it.is_safe);
    reads.flat_map(|it| all.footprint(it)).any(|(asset, _)| matches!(asset, Asset::File(..)))
        || !files_of_all_steps(all).is_empty()
}

/// At the end of the visit, with what its user has there.
pub(super) async fn find(lab: &impl Lab, all: &Rehearsal, walk: Walk) -> BTreeSet<Asset> {
    let (mut of_reads, mut all) = (files_of_all_steps(all), all.clone());
    for number in 0..all.profiles.len() {
        let profile = &all.profiles[number];
        if profile.is_safe
            || may_fill_a_cache(&all, profile) && !is_refused_if_repeated(lab, number, &walk).await
        {
            of_reads.extend(all.footprint(&all.profiles[number]).map(|(asset, _)| asset.clone()));
            all.profiles[number].shows |= !all.profiles[number].is_safe;
        }
    }
    let (all, of_reads) = (&all, of_reads.iter());
    let candidates =
        Vec::from_iter(BTreeSet::from_iter(of_reads.filter(|it| !matches!(it, Asset::Table(..))).cloned()));
    if candidates.is_empty() {
        return BTreeSet::new();
    }
    let (step, mut observations) = (all.profiles.len(), Observations::default());
    let setting = Setting { rehearsal: all.clone(), step, now_ms: lab.date_ms(), ..Setting::default() };
    let player = Player::new(lab, &setting, walk.into());
    let mut are_caches = async |assets: &[Asset]| {
        let question =
            |seen: &Observations| Judge::new(&setting, seen, Memory::default()).can_be_lost(&[], assets);
        answer(&player, &mut observations, question).await.unwrap_or(false)
    };
    // Sessions would make the others look like data. They are none themselves if a new login shows the same.
    let (sessions, candidates): (Vec<_>, Vec<_>) =
        candidates.into_iter().partition(|asset| all.session_keys.contains(asset));
    let mut caches = BTreeSet::new();
    if !sessions.is_empty() && are_caches(&sessions).await {
        caches.extend(sessions);
    }
    if candidates.is_empty() || are_caches(&candidates).await {
        return caches.into_iter().chain(candidates).collect();
    }
    let mut groups = groups(&candidates);
    groups.retain(|it| it.len() < candidates.len());
    // What a write changes too is the likeliest to be data, as the sessions are.
    let is_written = |asset: &Asset| {
        all.profiles.iter().any(|it| !it.is_safe && it.changes.iter().any(|it| it.0 == *asset))
    };
    groups.sort_by_key(|it| !it.iter().any(is_written));
    let mut has_found_data = false;
    for (place, group) in groups.iter().enumerate().take(MOST_ALONE) {
        if are_caches(group).await {
            caches.extend(group.iter().cloned());
        } else if !std::mem::replace(&mut has_found_data, true) && groups.len() > place + 2 {
            let rest = groups[place + 1..].concat();
            if are_caches(&rest).await {
                return caches.into_iter().chain(rest).collect();
            }
        }
    }
    caches
}

/// Each alone, if they are few. Otherwise the files of one directory go together, as deep down as leaves few groups. The
/// largest is the first.
fn groups(all: &[Asset]) -> Vec<Vec<Asset>> {
    let at = |depth: usize| {
        let mut groups = BTreeMap::<_, Vec<Asset>>::new();
        for asset in all {
            let depth = if matches!(asset, Asset::File(..)) { depth } else { usize::MAX };
            let head = Vec::from_iter(asset.name().split('/').take(depth));
            groups.entry((asset.machine(), head)).or_default().push(asset.clone());
        }
        Vec::from_iter(groups.into_values())
    };
    let deepest = all.iter().map(|it| it.name().split('/').count()).max().unwrap_or(0);
    let mut levels = (2..=deepest).map(at).filter(|it| it.len() > 1).peekable();
    let first = levels.peek().cloned().unwrap_or_else(|| at(usize::MAX));
    let mut groups = levels.take_while(|it| it.len() <= MOST_ALONE).last().unwrap_or(first);
    groups.sort_by_key(|it| Reverse(it.len()));
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_files_are_lost_by_their_directories() {
        let sizes = |paths: &[String]| {
            let all = Vec::from_iter(paths.iter().map(|it| Asset::File(0, it.clone())));
            Vec::from_iter(groups(&all).iter().map(Vec::len))
        };
        let files =
            |name: &'static str, count| (0..count).map(move |it| format!("/app/tmp/{name}/{it}/page"));
        assert_eq!(sizes(&Vec::from_iter(files("sessions", 3).chain(files("cache", 40)))), [40, 3]);
        assert_eq!(sizes(&Vec::from_iter(files("sessions", 1).chain(files("cache", 2)))), [1, 1, 1]);
        assert_eq!(sizes(&Vec::from_iter(files("cache", 9))), [1; 9]);
    }
}
