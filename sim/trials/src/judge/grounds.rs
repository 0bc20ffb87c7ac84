//! The stored rows behind what the reads show. A restart is the dearest of all experiments, and these rows often tell
//! what it would show.

use super::{Asked, Damage, Judge, Seen, is_stored};
use crate::lab::Asset;
use crate::rehearsal::{Rehearsal, bare};
use crate::scene::{Depth, Scene};
use crate::state::{Change, Source};
use std::collections::BTreeSet;

impl Damage {
    /// The log that has rows too many, if that is all of the stored damage.
    fn log(&self, rehearsal: &Rehearsal) -> Option<&str> {
        let mut stored = self.changes.iter().filter(|it| it.source() != Source::Read);
        let log = stored.clone().find_map(Change::table).filter(|it| rehearsal.is_a_log(it))?;
        stored.all(|it| it.wanted.is_none() && it.table() == Some(log)).then_some(log)
    }
}

impl Judge<'_> {
    /// The stored rows that differ too, and those of the `damage` in a read that is heard to read one of their tables.
    fn grounds<'d>(&self, seen: Seen<'_>, damage: &'d Damage) -> Asked<(Vec<Change>, Vec<&'d Change>)> {
        let order = std::slice::from_ref(&damage.order);
        let (stored, rehearsal) =
            (self.nearest(seen, (order, Depth::Shown), &is_stored)?.changes, self.rehearsal());
        let tables = BTreeSet::from_iter(stored.iter().filter_map(Change::table));
        let reads_them = |change: &&Change| {
            let events = rehearsal.read_of(change).into_iter().flat_map(|it| &rehearsal.profiles[it].own);
            events.flat_map(|it| &it.statement.reads).any(|it| tables.contains(bare(it)))
        };
        let shown = damage.changes.iter().filter(reads_them).collect();
        Ok((stored, shown))
    }

    /// Whether no value that a program has drawn can explain the damage: whole rows differ, or the texts that requests
    /// have sent for their columns. No other stored value may differ, since that may have decided the rest.
    pub(super) fn is_beyond_chance(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let ((stored, shown), masks) = (self.grounds(seen, damage)?, self.masks(Depth::Stored)?);
        let is_typed = |it: &Change| masks.is_typed(it);
        Ok(stored.iter().all(|it| it.is_a_row() || is_typed(it))
            && shown.iter().any(|it| it.is_a_row() || stored.iter().any(is_typed)))
    }

    /// Whether all of the damage is rows too many in a log, and a read is heard to read that.
    pub(super) fn is_in_a_log_that_is_read(&self, damage: &Damage) -> bool {
        let rehearsal = self.rehearsal();
        let mut read =
            rehearsal.reads().flat_map(|it| &rehearsal.profiles[it].own).flat_map(|it| &it.statement.reads);
        let has_a_row = |log| {
            damage.changes.iter().any(|change| change.table() == Some(log) && !change.location.is_a_list())
        };
        damage.log(rehearsal).is_some_and(|log| has_a_row(log) && read.any(|it| bare(it) == log))
            && damage.changes.iter().all(is_stored)
    }

    /// Whether the damage is in tables that no restart touches.
    pub(super) fn is_beyond_a_restart(&self, scene: &Scene, damage: &Damage) -> Asked<bool> {
        let (stored, shown) = self.grounds(self.see(scene)?, damage)?;
        let tables = BTreeSet::from_iter(stored.iter().filter_map(Change::table));
        Ok(!shown.is_empty()
            && scene.requests.iter().all(|it| self.rehearsal().is_beyond_a_restart(it.step, &tables)))
    }

    /// Whether each order differs in a whole row of the application's data, which no mask of a column takes away.
    pub(super) fn is_beyond_masks(&self, damage: &Damage) -> bool {
        let rehearsal = self.rehearsal();
        let changed =
            rehearsal.profiles.iter().flat_map(|it| rehearsal.data_changes(it)).map(|(asset, _)| asset);
        let sessions = rehearsal.sessions();
        let is_data = |it: &&Asset| {
            matches!(it, Asset::Table(..))
                && !sessions.contains(it)
                && rehearsal.bookkeeping.iter().all(|(own, _)| own != *it)
        };
        let tables = BTreeSet::from_iter(changed.filter(is_data).map(|it| bare(it.name())));
        let is_a_row = |it: &Change| it.is_a_row() && it.table().is_some_and(|it| tables.contains(it));
        damage.from_each.iter().all(|(_, changes)| changes.iter().any(is_a_row))
    }
}
