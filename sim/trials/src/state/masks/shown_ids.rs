//! Which columns of a read show stored ids. A small amount often equals some id, so the value alone does not tell.

use super::graph::KeyValues;
use super::pointers::Column;
use super::{Masks, surplus};
use crate::state::{Change, Location, Row, State};
use seedstorm_protocols::pattern::MASK;
use std::collections::BTreeSet;

const NULL: &str = "null";

/// The states in which the requests of a race leave the application, if they come one by one.
pub(crate) struct Turns<'s> {
    pub(crate) before: &'s State,
    /// For each order: after its first request, and after all.
    pub(crate) orders: Vec<[&'s State; 2]>,
}

impl Turns<'_> {
    /// Whether a later request adds only such values to a `shown` column as a first one does. An id would be higher.
    fn show_data_in(&self, shown: &Column) -> bool {
        let added = |states: [&State; 2]| {
            let [_, added] = surplus(states.map(|state| values_in(state, shown)));
            added
        };
        let first =
            BTreeSet::from_iter(self.orders.iter().flat_map(|[first, _]| added([self.before, first])));
        let later = BTreeSet::from_iter(self.orders.iter().copied().flat_map(added));
        !later.is_empty() && later.is_subset(&first)
    }
}

/// A read may have a number as a text, or the reverse.
fn plain(value: &str) -> &str {
    value.trim_matches('"')
}

fn rows_in(state: &State, location: &Location) -> Vec<Row> {
    state.flat(&location.table).filter(|(own, _)| own == location).map(|(_, row)| row).collect()
}

/// The `stored` rows that have most of the values of a read's `entry`, apart from those that may be `ids`.
fn most_like<'r>(stored: &'r [Row], entry: &Row, ids: &BTreeSet<&str>) -> Vec<&'r Row> {
    let values =
        BTreeSet::from_iter(entry.values().map(|value| plain(value)).filter(|value| !ids.contains(value)));
    let shared =
        |row: &Row| values.iter().filter(|value| row.values().any(|own| plain(own) == **value)).count();
    let most = stored.iter().map(shared).max();
    stored.iter().filter(|row| Some(shared(row)) == most).collect()
}

fn value_of<'r>(row: &'r Row, name: &str) -> Option<&'r str> {
    row.get(name).map(|value| plain(value))
}

/// The values of a column, without the nulls.
fn values_in(state: &State, (location, name): &Column) -> Vec<String> {
    let rows = rows_in(state, location);
    let values = rows.iter().filter_map(|row| value_of(row, name)).filter(|value| *value != NULL);
    values.map(str::to_owned).collect()
}

/// Whether each of the `ids` in a `shown` column is the `key` of a stored row whose `link` leads to the row that the
/// entry is about. That is the row itself if the link is the key, and else one such as the next in a chain.
fn shows_the_key(state: &State, shown: &Column, [key, link]: [&Column; 2], ids: &BTreeSet<&str>) -> bool {
    let stored = rows_in(state, &key.0);
    rows_in(state, &shown.0).iter().all(|entry| {
        let Some(id) = value_of(entry, &shown.1).filter(|value| ids.contains(value)) else { return true };
        let owners = stored.iter().filter(|row| value_of(row, &key.1) == Some(id));
        let targets = BTreeSet::from_iter(owners.map(|row| value_of(row, &link.1)));
        most_like(&stored, entry, ids).into_iter().any(|row| targets.contains(&value_of(row, &key.1)))
    })
}

impl Masks {
    /// Whether a column of data in a stored `table` has all values of a `shown` one, in both states.
    fn may_show_data_of(&self, table: &Location, shown: &Column, states: [&State; 2]) -> bool {
        let names = BTreeSet::from_iter(rows_in(states[0], table).into_iter().flat_map(Row::into_keys));
        let columns = names.into_iter().map(|name| (table.clone(), name));
        let mut data =
            columns.filter(|column| !self.holds_ids(table, &column.1) && self.mask_of(column).is_none());
        let is_covered = |state: &State, column: &Column| {
            let stored = BTreeSet::from_iter(values_in(state, column));
            values_in(state, shown).iter().all(|value| stored.contains(value))
        };
        data.any(|column| states.iter().all(|state| is_covered(state, &column)))
    }

    /// Whether the `changes` in the reads of two `states` have the same rows on both sides, but for masked values and the
    /// ids of the `written` rows.
    pub(crate) fn differ_only_in_ids(
        &self,
        written: &KeyValues,
        changes: &[Change],
        states: [&State; 2],
        turns: &Turns<'_>,
    ) -> bool {
        let keys = BTreeSet::from_iter(written.iter().map(|(key, _)| key));
        let ids = BTreeSet::from_iter(written.iter().map(|(_, id)| id.as_str()).filter(|id| *id != NULL));
        let mut id_columns = BTreeSet::<Column>::new();
        for change in changes {
            let cells = change.got.iter().chain(&change.wanted).flatten();
            let suspects = cells.filter(|(_, value)| ids.contains(plain(value)));
            id_columns.extend(suspects.map(|(name, _)| (change.location.clone(), name.clone())));
        }
        let shows = |shown: &Column, key: &Column| {
            let mut links = keys.iter().filter(|link| link.0 == key.0);
            links.any(|link| states.iter().all(|state| shows_the_key(state, shown, [key, link], &ids)))
        };
        id_columns.retain(|shown| {
            // Another row may be at the end of a chain, and have its null. But no id may come in addition.
            values_in(states[0], shown).len() == values_in(states[1], shown).len()
                && !turns.show_data_in(shown)
                && keys.iter().any(|key| shows(shown, key))
                && !keys.iter().any(|(table, _)| self.may_show_data_of(table, shown, states))
        });
        let rest = |location: &Location, row: &Option<Row>| {
            let mut rest = row.clone().unwrap_or_default();
            rest.retain(|name, value| {
                let (value, column) = (plain(value), (location.clone(), name.clone()));
                let is_an_id = id_columns.contains(&column) && (ids.contains(value) || value == NULL);
                !is_an_id && value != MASK
            });
            (location.clone(), rest)
        };
        let got = Vec::from_iter(changes.iter().map(|change| rest(&change.location, &change.got)));
        let wanted = Vec::from_iter(changes.iter().map(|change| rest(&change.location, &change.wanted)));
        surplus([got, wanted]).iter().all(Vec::is_empty)
    }
}
