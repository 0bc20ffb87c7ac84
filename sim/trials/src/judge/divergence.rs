//! The sweep asks only whether a scene leaves the stores as a reference run does. If not, the reads have to tell what
//! that means. They are dear, so a campaign sends them once for all scenes with the same damage.

use super::{Asked, Damage, Judge, Seen, allowed, is_stored, overlaps};
use crate::rehearsal::bare;
use crate::scene::{Depth, Order, Scene};
use crate::setting::Setting;
use crate::spec::Role;
use crate::state::{Change, Location, Source};
use crate::subjects::fingerprint;
use seedstorm_protocols::trace::Account;
use serde::Serialize;
use std::collections::BTreeSet;

const UNCOMPARED: &str =
    "sessions and keys that are missing from a cache are unchecked until the second pass";

/// Stores that no allowed order of a scene's requests leaves so. It is no verdict yet.
#[derive(Clone)]
pub struct Divergence {
    /// Scenes with the same number are likely to get the same verdict.
    pub damage: u64,
    /// One sentence, which may have secrets.
    pub words: String,
}

/// A change without its values.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Outline<'a> {
    /// Its table, the columns that differ, and whether each of the two states has the row.
    Data(&'a Location, BTreeSet<&'a String>, [bool; 2]),
    /// The names of files differ from step to step, so only this counts: whether the reference run has it.
    File(bool),
    /// It is in a cache, or in keys that no read was heard to ask for, as those of a queue are.
    Keys,
}

impl Judge<'_> {
    /// Notes a [`Divergence`] in the memory, unless the stores are those of a serial order.
    pub(super) fn compare_the_stores(&mut self, scene: &Scene) -> Asked<()> {
        let scene = scene.at(Depth::Bare);
        let seen = self.see(&scene)?;
        if !self.rehearsal().session_keys.is_empty() || !self.rehearsal().caches.is_empty() {
            self.memory.omissions.insert(UNCOMPARED.into());
        }
        let failed = Vec::from_iter((0..seen.answers.len()).filter(|index| !seen.answers[*index].is_success));
        if seen.answers.iter().any(|answer| answer.has_timed_out) {
            self.ask_for_a_closer_look(&scene);
            return Ok(());
        } else if self.is_like_one_of(seen, &allowed(&scene, &failed))? {
            return Ok(());
        }
        let in_doubt = self.in_doubt(&scene, &seen)?;
        let damage = self.stored_damage(seen, &allowed(&scene, &in_doubt))?;
        if damage.changes.is_empty() {
            return Ok(());
        }
        // Only the next page tells a refusal from a write that was lost.
        let may_be_refused = |index: &usize| in_doubt.contains(index) || seen.answers[*index].is_unconfirmed;
        let refusable = Vec::from_iter((0..seen.answers.len()).filter(may_be_refused));
        if self.is_like_one_of(seen, &allowed(&scene, &refusable))? {
            self.ask_for_a_closer_look(&scene);
        } else {
            self.note_the_divergence(&scene, &damage);
        }
        Ok(())
    }

    /// The same for an acknowledged step whose job has met a fault.
    pub(super) fn compare_the_stores_after_a_job(&mut self, scene: &Scene, orders: &[Order]) -> Asked<()> {
        let seen = self.see(scene)?;
        let damage = self.stored_damage(seen, orders)?;
        if seen.crash_loop.is_some() {
            self.ask_for_a_closer_look(scene);
        } else if !damage.changes.is_empty() {
            self.note_the_divergence(scene, &damage);
        }
        Ok(())
    }

    /// A scout has sent the reads of a divergence, and found no failure. If the damaged rows had changed by then, the scene
    /// stands for no other: a program may have cleaned up after an outage, and cannot after a kill. It says so by leaving
    /// a divergence once more.
    pub(super) fn note_if_it_has_healed(&mut self, scene: &Scene, damage: &Damage) -> Asked<()> {
        if self.memory.role != Role::Scout || !self.memory.goes_by_the_stores || scene.depth != Depth::Stored
        {
            return Ok(());
        }
        let since = self.difference(self.see(&scene.at(Depth::Shown))?, self.see(scene)?, Depth::Stored)?;
        let was_damaged = |change: &Change| {
            is_stored(change)
                && matches!(self.setting.outline(change), Outline::Data(..))
                && !self.setting.is_incidental(&change.location)
                && damage.from_each.iter().flat_map(|(_, changes)| changes).any(|own| overlaps(own, change))
        };
        if since.iter().any(was_damaged) {
            self.ask_for_a_closer_look(scene);
        }
        Ok(())
    }

    /// For a scene for which no other can stand.
    pub(crate) fn ask_for_a_closer_look(&mut self, scene: &Scene) {
        let words = format!("`{}` may have gone wrong", self.name_of(scene));
        self.memory.divergence = Some(Divergence { damage: fingerprint(&(self.setting.step, scene)), words });
    }

    fn is_like_one_of(&self, seen: Seen<'_>, orders: &[Order]) -> Asked<bool> {
        let counts = |change: &Change| !self.setting.waits_for_the_second_pass(change);
        Ok(self.nearest(seen, (orders, Depth::Bare), &counts)?.changes.is_empty())
    }

    fn stored_damage(&mut self, seen: Seen<'_>, orders: &[Order]) -> Asked<Damage> {
        let setting = self.setting;
        self.damage(seen, (orders, Depth::Bare), &|change| !setting.waits_for_the_second_pass(change))
    }

    fn note_the_divergence(&mut self, scene: &Scene, damage: &Damage) {
        let (setting, rehearsal) = (self.setting, self.rehearsal());
        let mut outlines = BTreeSet::from_iter(damage.changes.iter().map(|change| setting.outline(change)));
        let has_data = outlines.iter().any(|outline| matches!(outline, Outline::Data(..)));
        // What else is left says only how far the request has come.
        outlines.retain(|outline| !has_data || matches!(outline, Outline::Data(..) | Outline::File(true)));
        // Whether a retry gets past the rows that a failed request has left is up to that request.
        let may_block_a_retry = has_data && !scene.is_a_race() && damage.order.is_empty();
        // Two steps may lose updates in the same column, and the reads may show the rows of only one.
        let step = (may_block_a_retry || scene.is_a_race()).then(|| rehearsal.action_name(setting.step));
        let fault = (scene.is_a_race(), scene.is_a_power_loss(), setting.waits_for_jobs);
        let words = format!("`{}` leaves other data than its reference runs do", self.name_of(scene));
        self.memory.divergence = Some(Divergence { damage: fingerprint(&(fault, outlines, step)), words });
    }
}

fn has_keys(account: &Account) -> bool {
    account.login.protocol.store().is_some_and(|store| store.has_keys)
}

impl Setting {
    pub(super) fn is_in_keys(&self, change: &Change) -> bool {
        self.has_keys(&change.location)
    }

    pub(super) fn has_keys(&self, location: &Location) -> bool {
        let mut key_stores = self.rehearsal.stores.accounts.iter().filter(|account| has_keys(account));
        key_stores.any(|account| location.store() == Some(&self.machines[account.machine]))
    }

    fn outline<'c>(&self, change: &'c Change) -> Outline<'c> {
        let rehearsal = &self.rehearsal;
        let mut statements = rehearsal.reads().flat_map(|read| &rehearsal.profiles[read].own);
        let is_read = statements.any(|event| {
            rehearsal.is_foreground(event)
                && event.statement.reads.iter().any(|table| Some(bare(table)) == change.table())
        });
        let has_tables = rehearsal.stores.accounts.iter().any(|account| !has_keys(account))
            || !rehearsal.stores.sqlite.is_empty();
        let is_a_cache = rehearsal.caches.iter().any(|cache| self.is_in(cache, change));
        if change.source() == Source::Files {
            Outline::File(change.wanted.is_some())
        } else if is_a_cache || self.is_in_keys(change) && has_tables && !is_read {
            Outline::Keys
        } else {
            Outline::Data(&change.location, change.columns(), [change.got.is_some(), change.wanted.is_some()])
        }
    }

    /// Whether a change is in the sessions, or only takes a key from a cache.
    fn waits_for_the_second_pass(&self, change: &Change) -> bool {
        let is_in_any = |assets: &BTreeSet<_>| assets.iter().any(|asset| self.is_in(asset, change));
        is_in_any(&self.rehearsal.session_keys) || change.got.is_none() && is_in_any(&self.rehearsal.caches)
    }
}
