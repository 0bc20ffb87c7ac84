//! Declared foreign keys are compared by the rows that they join, whichever ids those rows have got.

use super::graph::{Graph, KeyValues};
use super::pointers::{Column, add_misdirected};
use super::{MISDIRECTED, Masks, REPEATED, surplus};
use crate::state::{Change, Location, State, Table};
use std::collections::{BTreeMap, BTreeSet};

/// Rows that look the same are told apart by the rows within so many links of them.
const FARTHEST_LINK: usize = 3;

/// A column, and the one that it refers to.
pub(crate) type ForeignKeys = BTreeMap<Column, Column>;

/// How the foreign keys of two states compare.
pub(super) struct Links {
    /// The tables that have the same rows in both states, but for new ids and the foreign keys that are compared here.
    pub(super) renumbered: BTreeSet<Location>,
    /// The foreign keys that join the same rows in another way.
    pub(super) misdirected: Vec<Column>,
    /// The chains that have the same rows in another order. Only a read that joins them can tell whether that matters.
    pub(super) reordered: Vec<Column>,
    /// The ids of the rows, if a join may still give others: a chain is reordered, or a new row has a deleted one's id.
    pub(super) ids_in_doubt: Option<KeyValues>,
}

/// Those of the `columns` that join other rows in the one graph than in the other.
fn joined_differently(graphs: &[Graph<'_>; 2], columns: &[&Column]) -> Vec<Column> {
    let differs = |column: &&Column| graphs[0].joins_of(column) != graphs[1].joins_of(column);
    columns.iter().copied().filter(differs).cloned().collect()
}

/// The tables whose rows look the same in both graphs.
fn alike_tables(graphs: &[Graph<'_>; 2]) -> BTreeSet<Location> {
    let mut tables = BTreeSet::from_iter(graphs[0].nodes.iter().map(|node| node.location.clone()));
    tables.retain(|table| !table.is_a_list() && graphs[0].looks_in(table) == graphs[1].looks_in(table));
    tables
}

/// The foreign keys, other than the `chains`, that join the same rows in another way.
fn misdirected(mut graphs: [Graph<'_>; 2], chains: &[&Column]) -> Vec<Column> {
    graphs.iter_mut().for_each(|graph| graph.edges.retain(|edge| !chains.contains(&edge.column)));
    let edges = graphs.iter().flat_map(|graph| &graph.edges);
    let columns = Vec::from_iter(BTreeSet::from_iter(edges.map(|edge| edge.column)));
    for _ in 0..FARTHEST_LINK {
        let found = joined_differently(&graphs, &columns);
        if !found.is_empty() {
            return found;
        }
        graphs.iter_mut().for_each(Graph::refine_looks);
    }
    Vec::new()
}

impl Masks {
    pub(super) fn is_a_key(&self, location: &Location, name: &str) -> bool {
        let column = (location.clone(), name.to_owned());
        !self.foreign_keys.contains_key(&column)
            && (self.is_declared_an_id(location, name)
                || self.foreign_keys.values().any(|key| *key == column))
    }

    pub(super) fn holds_ids(&self, location: &Location, name: &str) -> bool {
        self.is_a_key(location, name) || self.foreign_keys.contains_key(&(location.clone(), name.to_owned()))
    }

    /// Whether the first of two sets of `ids` has gone further in a `key` that neither counts nor is joined. Requests that
    /// replace a row one by one each give it the same id, but one that overtakes a deletion takes the next.
    fn has_skipped_an_id(&self, key: &Column, ids: &[BTreeSet<String>; 2]) -> bool {
        let [own, usual] = ids.each_ref().map(|ids| ids.iter().filter_map(|id| id.parse::<u64>().ok()).max());
        let is_joined = self.foreign_keys.iter().any(|(from, to)| from.0 == key.0 || to.0 == key.0);
        own > usual && self.mask_of(key).is_none() && !is_joined
    }

    /// The ids of deleted rows that only one state has given to new rows, as SQLite does.
    fn recycled_ids(&self, states: [&State; 2]) -> KeyValues {
        let declared =
            self.declared_ids.iter().map(|(table, name)| (Location::new(table, String::new()), name.clone()));
        let mut recycled = KeyValues::new();
        for column in declared.filter(|(location, name)| self.is_a_key(location, name)) {
            let (location, name) = &column;
            let ids = states.map(|state| {
                let rows = self.written_rows(state, &location.table).into_iter();
                rows.filter(|(own, _)| own == location).filter_map(|(_, mut row)| row.remove(name)).collect()
            });
            let has_skipped = self.has_skipped_an_id(&column, &ids);
            let mut differing = &ids[0] ^ &ids[1];
            differing.retain(|id| has_skipped || !self.is_new(location, &(name.clone(), id.clone())));
            if !differing.is_empty() && self.have_lost_the_same_rows(states, &location.table) {
                recycled.extend(differing.into_iter().map(|id| (column.clone(), id)));
            }
        }
        recycled
    }

    /// The graphs have no deleted rows, and no change of ids explains that only one run has deleted a row.
    fn have_lost_the_same_rows(&self, states: [&State; 2], table: &Table) -> bool {
        let [[_, lost], [_, usual]] =
            states.map(|state| surplus([state.rows(table), self.before.rows(table)]));
        lost == usual
    }

    /// The foreign keys that string all new rows together in both graphs, from the same start. Like ids, their links say
    /// only in which order the rows have come.
    fn chains(&self, graphs: &[Graph<'_>; 2]) -> Vec<&Column> {
        let is_a_chain = |(column, key): &(&Column, &Column)| {
            let [start, usual] = graphs.each_ref().map(|graph| graph.start_of_a_chain(column, key));
            start.is_some() && start == usual
        };
        self.foreign_keys.iter().filter(is_a_chain).map(|(column, _)| column).collect()
    }

    /// It leaves out the tables whose rows differ in more than ids, since those differences are reported anyway.
    pub(super) fn links(&self, states: [&State; 2]) -> Links {
        let recycled = self.recycled_ids(states);
        let mut graphs = states.map(|state| Graph::new(self, state, &self.foreign_keys, &recycled));
        let chains = self.chains(&graphs);
        graphs.iter_mut().for_each(|graph| graph.set_looks(self, &chains));
        let mut reordered = joined_differently(&graphs, &chains);
        let ids_in_doubt = (!recycled.is_empty() || !reordered.is_empty())
            .then(|| graphs.iter().flat_map(|graph| graph.ids(self)).collect());
        let alike = alike_tables(&graphs);
        reordered.retain(|(location, _)| alike.contains(location));
        let mut renumbered = alike.clone();
        renumbered.retain(|location| self.have_lost_the_same_rows(states, &location.table));
        for Graph { nodes, edges } in &mut graphs {
            let is_alike = |place: usize| alike.contains(&nodes[place].location);
            for edge in edges.extract_if(.., |edge| !is_alike(edge.from) || !is_alike(edge.to)) {
                renumbered.remove(&edge.column.0);
            }
        }
        Links { renumbered, misdirected: misdirected(graphs, &chains), reordered, ids_in_doubt }
    }

    /// Whether a `change` is in whole rows of a table that the `links` have found only renumbered. A wrong total is not.
    pub(super) fn is_renumbered(&self, change: &Change, links: &Links) -> bool {
        let mut cells = change.got.iter().flatten();
        links.renumbered.contains(&change.location)
            && cells.any(|(name, value)| {
                self.holds_ids(&change.location, name) && ![MISDIRECTED, REPEATED].contains(&value.as_str())
            })
    }

    /// Adds a change for each foreign key that points to another row, and for each read that shows it as an id.
    pub(crate) fn add_wrong_foreign_keys(&self, changes: &mut Vec<Change>, states: [&State; 2]) {
        let links = self.links(states);
        if !links.misdirected.is_empty() {
            // Rows that have only got other ids would take the blame.
            changes.retain(|change| !self.is_renumbered(change, &links));
        }
        links.reordered.iter().for_each(|column| add_misdirected(changes, column));
        for column in links.misdirected {
            let ids = states.map(|state| self.ids(state));
            for shown in ids[0].shown_like(&ids[1], &column) {
                let as_a_key = ForeignKeys::from([(shown.clone(), self.foreign_keys[&column].clone())]);
                let [got, wanted] = states.map(|state| {
                    let mut graph = Graph::new(self, state, &as_a_key, &KeyValues::new());
                    graph.set_looks(self, &[]);
                    graph.joins_of(shown)
                });
                if got != wanted {
                    add_misdirected(changes, shown);
                }
            }
            add_misdirected(changes, &column);
        }
    }
}
