//! The ids that reads take from lists. A request that has failed has given none, but a list may show what it has made.
//! And a list may lead to another entry than in a reference run.

use super::{Asked, Damage, Judge, Seen, is_stored};
use crate::scene::{Depth, Request, Scene};
use crate::state::{Change, Location, SkippedIds, split_number};
use std::collections::BTreeSet;

/// For one value of one request.
const MOST_IDS: usize = 2;

impl<'a> Judge<'a> {
    /// The scene that follows those ids, and its observation.
    pub(crate) fn with_listed_ids(&self, scene: &Scene) -> Asked<(Scene, Seen<'a>)> {
        let mut scene = Scene { listed: Vec::new(), ..scene.clone() };
        let (seen, rehearsal) = (self.see(&scene)?, self.rehearsal());
        let is_needed =
            |name: &usize| rehearsal.reads().any(|it| rehearsal.profiles[it].needs.contains(name));
        let failed = scene.requests.iter().zip(&seen.answers).filter(|(it, answer)| {
            !answer.is_success
                && scene.depth > Depth::Stored
                && rehearsal.profiles[it.step].gives.iter().any(is_needed)
        });
        let given = BTreeSet::from_iter(
            seen.answers.iter().chain(&seen.retries).flat_map(|it| &it.given).map(|it| &it.1),
        );
        let mut listed = BTreeSet::new();
        for (request, _) in failed {
            let (idle, usual) = (
                self.reference(&[], Depth::Shown)?.state.listed(),
                self.reference(std::slice::from_ref(request), Depth::Shown)?,
            );
            let (shown, now) = (&usual.state.listed() - &idle, &seen.state.listed() - &idle);
            for (name, id) in usual.answers[0].given.iter().filter(|it| is_needed(&it.0)) {
                // Another column may have the same small number, so the one is best that the reply has too.
                let is_in_the_reply =
                    |column: &str| usual.answers[0].cells.iter().any(|it| it.0.ends_with(column));
                let columns = shown.iter().filter(|(.., value)| value.trim_matches('"') == id);
                let Some((place, column, _)) = columns.min_by_key(|it| !is_in_the_reply(&it.1)) else {
                    continue;
                };
                let ids = now
                    .iter()
                    .filter(|it| (&it.0, &it.1) == (place, column))
                    .map(|it| it.2.trim_matches('"').to_owned());
                listed.extend(ids.filter(|it| !given.contains(it)).take(MOST_IDS).map(|it| (*name, it)));
            }
        }
        scene.listed = listed.into_iter().collect();
        self.see(&scene).map(|seen| (scene, seen))
    }

    /// Whether the stores differ from those of an order only in ids that were skipped, and all of the `damage` follows
    /// from that: a read shows such an id, or its link has led to another entry. A list in the order of a hash has another
    /// entry first if the ids are others.
    pub(super) fn is_due_to_skipped_ids(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let rehearsal = self.rehearsal();
        for (order, changes) in damage.from_each.iter().filter(|_| self.is_all_stored()) {
            let usual = self.reference(order, Depth::Shown)?;
            let skipped = self.masks(Depth::Shown)?.skipped_ids([&seen.state, &usual.state]);
            let leads_elsewhere = |name: &usize| {
                let links = seen.links.get(name).zip(usual.links.get(name));
                links.is_some_and(|(own, usual)| !skipped.lead_alike([own, usual]))
            };
            let follows = |change: &Change| {
                rehearsal.read_of(change).is_some_and(|read| {
                    rehearsal.profiles[read].needs.iter().any(leads_elsewhere)
                        || change.is_only_in(|values| skipped.explain(values))
                })
            };
            if skipped.is_empty() || !changes.iter().all(follows) {
                continue;
            }
            let logs = self.logs_of_attempts(order, &skipped)?;
            let is_harmless =
                |change: &Change| skipped.may_come_from(change) || logs.contains(&change.location);
            if self.stored_differences([seen, usual])?.iter().all(is_harmless) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The links that have led to an old entry in only one of two runs. Where ids are drawn, chance decides whether a new
    /// entry comes first in a list. If both runs list that entry under the same id, something else has moved it.
    fn links_to_other_entries(&self, [seen, usual]: [Seen<'_>; 2]) -> Asked<Vec<usize>> {
        let idle = self.reference(&[], Depth::Shown)?;
        let in_both = &seen.state.listed() & &usual.state.listed();
        let is_in_both = |id: &str| in_both.iter().any(|(.., value)| value.trim_matches('"') == id);
        let leads_elsewhere = |name: &usize| match [seen, usual, idle].map(|run| run.get().links.get(name)) {
            [Some(own), Some(usual), Some(old)] if own != usual => {
                own == old && !is_in_both(usual) || usual == old && !is_in_both(own)
            }
            _ => false,
        };
        Ok(seen.links.keys().copied().filter(leads_elsewhere).collect())
    }

    /// What has to be tested for chance. A read whose link has led elsewhere differs in whole rows, and the stores decide
    /// whether that is `damage`. So their values take the place of those rows, even if no read shows them.
    pub(super) fn suspects_of(&self, seen: Seen<'_>, damage: &Damage) -> Asked<Damage> {
        let usual = self.reference(&damage.order, Depth::Shown)?;
        let leads_elsewhere = |name: &usize| usual.links.get(name).is_some_and(|it| *it != seen.links[name]);
        let links = Vec::from_iter(seen.links.keys().copied().filter(leads_elsewhere));
        let mut suspects = damage.clone();
        if damage.changes.iter().any(|change| self.follows_one_of(&links, change)) {
            suspects.changes.retain(|change| change.is_in_values() || !self.follows_one_of(&links, change));
            let is_a_counter =
                |change: &Change| self.is_ahead_in_a_key(change) && !change.location.is_a_list();
            let stored = self.stored_differences([seen, usual])?.into_iter();
            suspects.changes.extend(stored.filter(|change| change.is_in_values() && !is_a_counter(change)));
        }
        Ok(suspects)
    }

    fn stored_differences(&self, [got, wanted]: [Seen<'_>; 2]) -> Asked<Vec<Change>> {
        let mut stored = self.difference(got, wanted, Depth::Shown)?;
        stored.retain(|change| is_stored(change) && !self.setting.is_incidental(&change.location));
        Ok(stored)
    }

    /// Whether a `change` is only in numbers of Redis that are too high.
    fn is_ahead_in_a_key(&self, change: &Change) -> bool {
        let is_ahead = |values: [&str; 2]| match values.map(split_number) {
            [Some(("", own)), Some(("", usual))] => own > usual,
            _ => false,
        };
        self.setting.is_in_keys(change) && change.is_only_in(is_ahead)
    }

    /// Whether the stores hold the data of an order, and all of the `damage` is in the reads of other entries.
    pub(super) fn is_in_another_entry(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        for (order, changes) in damage.from_each.iter().filter(|_| self.is_all_stored()) {
            let usual = self.reference(order, Depth::Shown)?;
            let links = self.links_to_other_entries([seen, usual])?;
            if changes.iter().all(|change| self.follows_one_of(&links, change))
                && self.differ_only_in_counters([seen, usual], &links)?
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn follows_one_of(&self, links: &[usize], change: &Change) -> bool {
        let rehearsal = self.rehearsal();
        let needs_one = |read: usize| rehearsal.profiles[read].needs.iter().any(|name| links.contains(name));
        rehearsal.read_of(change).is_some_and(needs_one)
    }

    /// Whether the stores of two runs differ at most in numbers of Redis that are too high, and that the new entry behind
    /// the `links` does not show. An id that a request has used up leaves such a number.
    fn differ_only_in_counters(&self, runs: [Seen<'_>; 2], links: &[usize]) -> Asked<bool> {
        let stored = self.stored_differences(runs)?;
        if !stored.iter().all(|change| self.is_ahead_in_a_key(change)) {
            return Ok(false);
        }
        for name in links.iter().filter(|_| !stored.is_empty()) {
            if self.is_the_new_entry_damaged(runs, *name)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether the reads show other values even if the link `name` leads to the new entry in both runs.
    fn is_the_new_entry_damaged(&self, runs: [Seen<'_>; 2], name: usize) -> Asked<bool> {
        let idle = self.reference(&[], Depth::Shown)?;
        let with_the_old = usize::from(runs[0].links.get(&name) != idle.links.get(&name));
        let (run, other) = (runs[with_the_old], runs[1 - with_the_old]);
        let mut columns = other.state.listed();
        columns.retain(|(.., value)| value.trim_matches('"') == other.links[&name]);
        let mut new_ids = &run.state.listed() - &idle.state.listed();
        new_ids.retain(|(place, column, _)| columns.iter().any(|own| (&own.0, &own.1) == (place, column)));
        let new_ids = BTreeSet::from_iter(new_ids.iter().map(|(.., id)| id.trim_matches('"').to_owned()));
        if new_ids.is_empty() {
            return Ok(false);
        }
        let is_damage = |change: &Change| self.follows_one_of(&[name], change) && change.is_in_values();
        for id in new_ids {
            let (mut scene, mut alike) = (self.scene_of(run).clone(), runs);
            scene.listed.push((name, id.clone()));
            alike[with_the_old] = self.see(&scene)?;
            if alike[with_the_old].links.get(&name) != Some(&id)
                || !self.difference(alike[0], alike[1], Depth::Shown)?.iter().any(is_damage)
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// What these requests change even when they are repeated in vain, that is without another row where ids were
    /// `skipped`. It differs with the number of retries.
    fn logs_of_attempts(&self, requests: &[Request], skipped: &SkippedIds) -> Asked<BTreeSet<Location>> {
        let mut logs = BTreeSet::new();
        for request in requests {
            let again = self.locations_changed(Some(request), request)?;
            if self.locations_changed(None, request)?.difference(&again).any(|it| skipped.are_in(it)) {
                logs.extend(again);
            }
        }
        Ok(logs)
    }
}
