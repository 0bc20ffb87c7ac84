//! Stored differences that are worth no warning, and the experiment that tells a cache from data.

use super::references::MaskSource;
use super::{Alarm, Asked, Damage, Judge, is_shown};
use crate::lab::Asset;
use crate::scene::{Depth, Request, Scene, Variation};
use crate::setting::Setting;
use crate::spec::Role;
use crate::state::{Change, Location};
use std::collections::{BTreeMap, BTreeSet};

/// If no more reads differ, they are all repeated at once.
const FEW_READS: usize = 3;

impl Setting {
    /// Whether a change is in this table, or in keys of this pattern.
    pub(super) fn is_in(&self, asset: &Asset, change: &Change) -> bool {
        self.is_at(asset, &change.location)
    }

    pub(super) fn is_at(&self, asset: &Asset, location: &Location) -> bool {
        location.table.on_a_machine() == Some((&self.machines[asset.machine()], asset.name()))
    }

    /// Whether it holds sessions, a cache, or what every request changes.
    pub(super) fn is_incidental(&self, location: &Location) -> bool {
        let rehearsal = &self.rehearsal;
        let usual = rehearsal.bookkeeping.iter().map(|(asset, _)| asset);
        usual.chain(&rehearsal.caches).chain(rehearsal.sessions()).any(|asset| self.is_at(asset, location))
    }
}

impl Judge<'_> {
    /// Whether the reads after an order stay the same if these keys or files are deleted.
    pub(crate) fn can_be_lost(&mut self, order: &[Request], assets: &[Asset]) -> Asked<bool> {
        let lost =
            self.see(&Scene::reference(order, Depth::Shown).varied(Variation::Losing(assets.to_vec())))?;
        let orders = [order.to_vec()];
        if let Some(mut judge) = self.focused_on(lost, &orders)?
            && !judge.can_be_lost(order, assets)?
        {
            return Ok(false);
        }
        let mut damage = self.damage(lost, (&orders, Depth::Shown), &is_shown)?;
        // The application is restarted for the loss of a file. Without a store, it may have had its data only in memory.
        let has_a_file = assets.iter().any(|asset| matches!(asset, Asset::File(..)));
        if has_a_file && !damage.changes.is_empty() && !self.rehearsal().has_stores() {
            let restarted = self.see(&Scene::reference(order, Depth::Shown).varied(Variation::Restart))?;
            if !self.difference(lost, restarted, Depth::Shown)?.iter().any(is_shown) {
                return Ok(true);
            }
        }
        // To repeat reads is dear, and one that differs beyond its own noise decides. A lost session changes them all.
        let (rehearsal, mut counts) = (self.rehearsal(), BTreeMap::<_, usize>::new());
        damage.changes.iter().for_each(|it| *counts.entry(rehearsal.read_of(it)).or_default() += 1);
        if let Some((worst, _)) = counts.iter().max_by_key(|it| it.1).filter(|_| counts.len() > FEW_READS) {
            let is_in_it = |it: &Change| rehearsal.read_of(it) == *worst;
            damage.changes.retain(is_in_it);
            damage = self.without_noise_of_reads(lost, &orders, &damage)?;
            if damage.changes.iter().any(is_in_it) {
                return Ok(false);
            }
        }
        Ok(damage.changes.is_empty()
            || self.without_noise_of_reads(lost, &orders, &damage)?.changes.is_empty())
    }

    /// A power loss may take the sessions. If it has left all else that a step changes, that step is not to blame for what a user
    /// without a session sees, so this masks that.
    pub(super) fn allow_for_lost_sessions(&mut self, scene: &Scene, stored: &Damage) -> Asked<()> {
        let (setting, rehearsal) = (self.setting, self.rehearsal());
        let is_damaged = |asset: &Asset| stored.changes.iter().any(|change| setting.is_in(asset, change));
        let sessions = &rehearsal.session_keys;
        let mut own = rehearsal.data_changes(&rehearsal.profiles[setting.step]).map(|(asset, _)| asset);
        if !scene.is_a_power_loss()
            || !sessions.iter().any(is_damaged)
            || !rehearsal.changes_data(setting.step)
            || own.any(|asset| !sessions.contains(asset) && is_damaged(asset))
        {
            return Ok(());
        }
        let (usual, losing) = (Scene::reference(&scene.requests, Depth::Shown), self.losing_the_sessions());
        if self.see(&usual.varied(losing.clone()))?.is_logged_out_unlike(&*self.see(&usual)?) {
            return Ok(());
        }
        self.vary(&scene.requests, Depth::Shown, losing)
    }

    /// That mask holds for one power loss. The next may take the step's own data too, which it must not hide.
    pub(super) fn forget_the_lost_sessions(&mut self) {
        let (losing, played) = (self.losing_the_sessions(), &self.observations.all);
        self.memory.mask_sources[1].retain(|source| {
            let MaskSource::Equal([_, varied]) = source else { return true };
            let (scene, _) = &played[*varied];
            scene.variation != losing
        });
    }

    fn losing_the_sessions(&self) -> Variation {
        Variation::Losing(self.rehearsal().session_keys.iter().cloned().collect())
    }

    /// The changes that are worth a warning. Tombstones are not, nor are those of sessions, bookkeeping and caches.
    pub(super) fn without_leftovers(&mut self, alarm: &Alarm) -> Asked<Vec<Change>> {
        let (rehearsal, setting) = (self.rehearsal(), self.setting);
        let holds = |asset: &Asset, change: &Change| setting.is_in(asset, change);
        let mut changes = alarm.damage.changes.clone();
        changes.retain(|change| !setting.is_incidental(&change.location));
        if changes.iter().any(|it| it.wanted.is_none()) {
            let (done, idle) =
                (self.reference(&alarm.scene.requests, Depth::Shown)?, self.reference(&[], Depth::Shown)?);
            let usual = self.difference(done, idle, Depth::Shown)?;
            changes.retain(|change| !usual.iter().any(|it| change.is_a_tombstone_of(it)));
        }
        let changed =
            rehearsal.profiles.iter().flat_map(|it| rehearsal.footprint(it)).map(|(asset, _)| asset);
        let all_keys = BTreeSet::from_iter(changed.filter(|it| matches!(it, Asset::Keys(..))));
        // Rows earn the warning by themselves, and then a scout does not pay to find out whether to name keys too.
        let is_a_row = |change: &Change| change.table().is_some() && !setting.is_in_keys(change);
        let names_only_rows = self.memory.role == Role::Scout && changes.iter().any(is_a_row);
        for keys in all_keys {
            if changes.iter().any(|it| holds(keys, it))
                && (names_only_rows || self.can_be_lost(&alarm.scene.requests, std::slice::from_ref(keys))?)
            {
                changes.retain(|it| !holds(keys, it));
            }
        }
        Ok(changes)
    }
}
