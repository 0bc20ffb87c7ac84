//! The stored rows behind what the reads show. A restart is the dearest of all experiments, and these rows often tell
//! what it would show.

use super::{Asked, Damage, Judge, Seen, is_shown, is_stored};
use crate::lab::Asset;
use crate::rehearsal::bare;
use crate::scene::{Depth, Scene};
use crate::state::Change;
use seedstorm_protocols::pattern::has_digit;
use std::collections::BTreeSet;

/// The table of a stored row, as statements name it.
fn table_of(change: &Change) -> Option<&str> {
    let (_, rest) = change.place.1.split_once(": ").filter(|_| is_stored(change))?;
    rest.split(' ').next().map(bare)
}

impl Judge<'_> {
    /// The stored rows that differ too, if each read that shows the `damage` is heard to read one of their tables.
    fn grounds(&self, seen: Seen<'_>, damage: &Damage) -> Asked<Vec<Change>> {
        let order = std::slice::from_ref(&damage.order);
        let (stored, rehearsal) =
            (self.nearest(seen, (order, Depth::Shown), &is_stored)?.changes, self.rehearsal());
        let tables = BTreeSet::from_iter(stored.iter().filter_map(table_of));
        let reads_them = |change: &Change| {
            let events = rehearsal.read_of(change).into_iter().flat_map(|it| &rehearsal.parts[it].own);
            events.flat_map(|it| &it.statement.reads).any(|it| tables.contains(bare(it)))
        };
        let is_grounded = damage.changes.iter().filter(|it| is_shown(it)).all(reads_them);
        Ok(if is_grounded { stored } else { Vec::new() })
    }

    /// Whether no value that a program has drawn can explain the damage: whole rows differ, in the stores too, or a text
    /// that a request has sent is lost. No other stored word may differ, since that may have decided the rest.
    pub(super) fn is_beyond_chance(&self, seen: Seen<'_>, damage: &Damage) -> Asked<bool> {
        let (stored, masks) = (self.grounds(seen, damage)?, self.masks(Depth::Stored)?);
        let is_typed = |it: &Change| it.is_only_in(|values| masks.is_typed(values));
        let has_no_other_word = |it: &Change| {
            !it.is_in_values()
                || it.is_only_in(|values| values.into_iter().all(has_digit) || masks.is_typed(values))
        };
        let has_rows = |changes: &[Change]| changes.iter().any(|it| !it.is_in_values());
        Ok(!stored.is_empty() && stored.iter().all(is_typed)
            || has_rows(&stored) && has_rows(&damage.changes) && stored.iter().all(has_no_other_word))
    }

    /// Whether the damage is in tables that no restart touches.
    pub(super) fn is_beyond_a_restart(&self, scene: &Scene, damage: &Damage) -> Asked<bool> {
        let stored = self.grounds(self.see(scene)?, damage)?;
        let tables = BTreeSet::from_iter(stored.iter().filter_map(table_of));
        Ok(!stored.is_empty()
            && scene.requests.iter().all(|it| self.rehearsal().is_beyond_a_restart(it.step, &tables)))
    }

    /// Whether each order differs in a whole row of the application's data, which no mask of a column takes away.
    pub(super) fn is_beyond_masks(&self, damage: &Damage) -> bool {
        let rehearsal = self.rehearsal();
        let changed =
            rehearsal.parts.iter().flat_map(|it| rehearsal.data_changes(it)).map(|(asset, _)| asset);
        let sessions = rehearsal.sessions();
        let is_data = |it: &&Asset| {
            matches!(it, Asset::Table(..))
                && !sessions.contains(it)
                && rehearsal.bookkeeping.iter().all(|(own, _)| own != *it)
        };
        let tables = BTreeSet::from_iter(changed.filter(is_data).map(|it| bare(it.name())));
        let is_a_row = |it: &Change| {
            it.got.is_some() != it.wanted.is_some() && table_of(it).is_some_and(|it| tables.contains(it))
        };
        damage.from_each.iter().all(|(_, changes)| changes.iter().any(is_a_row))
    }
}
