//! The sweep asks only whether a scene leaves the stores as a reference run does. If not, the reads have to tell what
//! that means. They are dear, so a campaign sends them once for all scenes with the same damage.

use super::{Asked, Damage, Judge, Seen, allowed};
use crate::rehearsal::{ANY_TABLE, bare};
use crate::scene::{Depth, Order, Request, Scene};
use crate::setting::Setting;
use crate::state::{Change, Location, Source};
use crate::subjects::fingerprint;
use seedstorm_protocols::trace::{Account, Event};
use serde::Serialize;
use std::collections::BTreeSet;

const UNCOMPARED: &str = "sessions, keys that are missing from a cache, and keys that only workers use are unchecked until \
    the second pass";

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
        if self.rehearsal().stores.accounts.iter().any(has_keys) || !self.rehearsal().caches.is_empty() {
            self.memory.omissions.insert(UNCOMPARED.into());
        }
        let failed = Vec::from_iter((0..seen.answers.len()).filter(|index| !seen.answers[*index].is_success));
        if seen.answers.iter().any(|answer| answer.has_timed_out) {
            self.ask_for_a_closer_look(&scene);
            return Ok(());
        } else if self.is_like_one_of(&scene, &allowed(&scene, &failed))? {
            return Ok(());
        }
        let in_doubt = self.in_doubt(&scene, &seen)?;
        let damage = self.stored_damage(&scene, seen, &allowed(&scene, &in_doubt))?;
        if damage.changes.is_empty() {
            return Ok(());
        }
        // Only the next page tells a refusal from a write that was lost.
        let may_be_refused = |index: &usize| in_doubt.contains(index) || seen.answers[*index].is_unconfirmed;
        let refusable = Vec::from_iter((0..seen.answers.len()).filter(may_be_refused));
        if self.is_like_one_of(&scene, &allowed(&scene, &refusable))? {
            self.ask_for_a_closer_look(&scene);
        } else {
            self.note_the_divergence(&scene, &damage);
        }
        Ok(())
    }

    /// The same for an acknowledged step whose job has met a fault.
    pub(super) fn compare_the_stores_after_a_job(&mut self, scene: &Scene, orders: &[Order]) -> Asked<()> {
        let seen = self.see(scene)?;
        let damage = self.stored_damage(scene, seen, orders)?;
        if seen.crash_loop.is_some() {
            self.ask_for_a_closer_look(scene);
        } else if !damage.changes.is_empty() {
            self.note_the_divergence(scene, &damage);
        }
        Ok(())
    }

    /// For a scene for which no other can stand.
    pub(crate) fn ask_for_a_closer_look(&mut self, scene: &Scene) {
        let words = format!("`{}` may have gone wrong", self.name_of(scene));
        self.memory.divergence = Some(Divergence { damage: fingerprint(&(self.setting.step, scene)), words });
    }

    fn is_like_one_of(&self, scene: &Scene, orders: &[Order]) -> Asked<bool> {
        let counts = |change: &Change| !self.setting.waits_for_the_second_pass(scene, change);
        Ok(self.nearest(self.see(scene)?, (orders, Depth::Bare), &counts)?.changes.is_empty())
    }

    fn stored_damage(&mut self, scene: &Scene, seen: Seen<'_>, orders: &[Order]) -> Asked<Damage> {
        let setting = self.setting;
        self.damage(seen, (orders, Depth::Bare), &|change| !setting.waits_for_the_second_pass(scene, change))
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

/// Whether a change may be in what a statement calls by this name.
fn may_be_in(change: &Change, name: &str) -> bool {
    name == ANY_TABLE || Some(bare(name)) == change.table()
}

impl Setting {
    pub(super) fn is_in_keys(&self, change: &Change) -> bool {
        let mut key_stores = self.rehearsal.stores.accounts.iter().filter(|account| has_keys(account));
        key_stores.any(|account| change.location.store() == Some(&self.machines[account.machine]))
    }

    /// Whether a change is in keys that no read was heard to ask for, beside a database with tables. A queue has such keys.
    fn is_in_unread_keys(&self, change: &Change) -> bool {
        let rehearsal = &self.rehearsal;
        let has_tables = rehearsal.stores.accounts.iter().any(|account| !has_keys(account))
            || !rehearsal.stores.sqlite.is_empty();
        let asks_for_it = |event: &Event| event.statement.reads.iter().any(|name| may_be_in(change, name));
        self.is_in_keys(change)
            && has_tables
            && !rehearsal.reads().flat_map(|read| rehearsal.sent_for(read)).any(asks_for_it)
    }

    fn outline<'c>(&self, change: &'c Change) -> Outline<'c> {
        let is_a_cache = self.rehearsal.caches.iter().any(|cache| self.is_in(cache, change));
        if change.source() == Source::Files {
            Outline::File(change.wanted.is_some())
        } else if is_a_cache || self.is_in_unread_keys(change) {
            Outline::Keys
        } else {
            Outline::Data(&change.location, change.columns(), [change.got.is_some(), change.wanted.is_some()])
        }
    }

    /// Whether a change is in keys that no read asks for, and that no request of a scene writes.
    fn is_in_keys_of_workers(&self, scene: &Scene, change: &Change) -> bool {
        let is_written_by = |request: &Request| {
            let mut written = self.rehearsal.sent_for(request.step).flat_map(|event| &event.statement.writes);
            written.any(|name| may_be_in(change, name))
        };
        self.is_in_unread_keys(change) && !scene.requests.iter().any(is_written_by)
    }

    /// Whether a change is in those keys or in the sessions, or only takes a key from a cache.
    fn waits_for_the_second_pass(&self, scene: &Scene, change: &Change) -> bool {
        let is_in_any = |assets: &BTreeSet<_>| assets.iter().any(|asset| self.is_in(asset, change));
        let is_a_cache = is_in_any(&self.rehearsal.caches);
        is_in_any(&self.rehearsal.session_keys)
            || if is_a_cache { change.got.is_none() } else { self.is_in_keys_of_workers(scene, change) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{REDIS, WEB, WORKER, read, rehearsal, step_that_adds_to, write};
    use crate::rehearsal::StepProfile;
    use crate::state::{Masks, State, Table};

    /// Whether the sweep leaves a further key `stock` to the second pass, if the step and a page have these events.
    fn waits(of_the_step: Event, of_a_page: Event) -> bool {
        let mut step = step_that_adds_to("orders");
        step.own.push(of_the_step);
        let page = StepProfile { shows: true, own: vec![of_a_page], ..StepProfile::default() };
        let machines = ["web", "worker", "db", "redis"].map(String::from).into();
        let setting = Setting { rehearsal: rehearsal(vec![step, page]), machines, ..Setting::default() };
        let (before, mut after) = (State::default(), State::default());
        after.add(Table::stored("redis", "stock"), ["{}".to_owned()]);
        let changes = Masks::default().difference(&after, &before);
        setting.waits_for_the_second_pass(&Scene::reference(&[0.into()], Depth::Bare), &changes[0])
    }

    #[test]
    fn only_keys_that_neither_the_step_nor_a_read_uses_wait_for_the_second_pass() {
        let other = || read(WEB, REDIS, "other");
        assert!(waits(write(WORKER, REDIS, "stock"), read(WORKER, REDIS, "stock")));
        for name in ["stock", ANY_TABLE] {
            assert!(!waits(write(WEB, REDIS, name), other()), "{name}");
            assert!(!waits(other(), read(WEB, REDIS, name)), "{name}");
        }
    }
}
