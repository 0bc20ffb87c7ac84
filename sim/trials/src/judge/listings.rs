//! The ids that reads take from lists. A request that has failed has given none, but a list may show what it has made.
//! And a list may lead to another entry than in a reference run.

use super::{Asked, Damage, Judge, Seen, is_stored};
use crate::scene::{Depth, Scene};
use crate::state::{Change, split_number};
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

    /// Whether the stores differ only in ids that were skipped, and all of the `damage` is in reads that follow a link from
    /// another. A list in the order of a hash then has another entry first, and the link leads to that.
    pub(super) fn may_have_followed_another_link(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let rehearsal = self.rehearsal();
        let is_linked = |change: &Change| {
            let mut givers = rehearsal.read_of(change).into_iter().flat_map(|read| rehearsal.givers_of(read));
            givers.any(|giver| rehearsal.profiles[giver].shows)
        };
        let is_all_stored = self.setting.are_stores_readable && rehearsal.is_all_stored(self.setting.step);
        if !is_all_stored || !damage.changes.iter().all(is_linked) {
            return Ok(false);
        }
        let usual = self.reference(&damage.order, Depth::Shown)?;
        let skipped = self.masks(Depth::Shown)?.skipped_ids([&seen.state, &usual.state]);
        let is_the_counter = |[got, wanted]: [&str; 2]| {
            let lead = split_number(got)
                .zip(split_number(wanted))
                .and_then(|(got, wanted)| got.1.checked_sub(wanted.1));
            lead.is_some_and(|lead| skipped.contains(&lead))
        };
        let mut stored = self.difference(seen, usual, Depth::Shown)?.into_iter().filter(is_stored);
        Ok(!skipped.is_empty() && stored.all(|change| change.is_only_in(is_the_counter)))
    }
}
