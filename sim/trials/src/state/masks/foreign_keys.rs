//! Declared foreign keys are compared by the rows that they join, whichever ids those rows have got.

use super::pointers::{Column, add_misdirected};
use super::{MISDIRECTED, Masks, REPEATED, surplus};
use crate::state::{Change, Location, Row, State, Table};
use seedstorm_protocols::pattern::MASK;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Rows that look the same are told apart by the rows within so many links of them.
const FARTHEST_LINK: usize = 3;

/// A column, and the one that it refers to.
pub(crate) type ForeignKeys = BTreeMap<Column, Column>;

/// How the foreign keys of two states compare.
#[derive(Default)]
pub(super) struct Links {
    /// The tables that have the same rows in both states, but for new ids and the foreign keys that are compared here.
    pub(super) renumbered: BTreeSet<Location>,
    /// The foreign keys that join the same rows in another way.
    pub(super) misdirected: Vec<Column>,
}

/// A row that the step has added or changed.
struct Node {
    location: Location,
    row: Row,
    /// It is equal for rows that cannot be told apart without their ids.
    look: u64,
}

/// A value that refers to a new row. Both rows go by their places among the nodes.
struct Edge<'k> {
    column: &'k Column,
    from: usize,
    to: usize,
}

struct Graph<'k> {
    nodes: Vec<Node>,
    edges: Vec<Edge<'k>>,
}

fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn sorted<T: Ord>(items: impl IntoIterator<Item = T>) -> Vec<T> {
    let mut items = Vec::from_iter(items);
    items.sort();
    items
}

impl<'k> Graph<'k> {
    fn cells(&self, (location, column): &Column) -> impl Iterator<Item = (usize, &str)> {
        let own = self.nodes.iter().enumerate().filter(move |(_, node)| node.location == *location);
        own.filter_map(move |(place, node)| Some((place, node.row.get(column)?.trim_matches('"'))))
    }

    fn join(&mut self, masks: &Masks, column: &'k Column, key @ (location, name): &Column) {
        let is_new =
            |place: usize| masks.is_new(location, &(name.clone(), self.nodes[place].row[name].clone()));
        let keys = Vec::from_iter(self.cells(key).filter(|(place, _)| is_new(*place)));
        let places = BTreeMap::from_iter(keys.iter().map(|(place, id)| (*id, *place)));
        // One part of a key of several columns need not name a single row.
        if places.len() == keys.len() && masks.is_compared(column) {
            let edge = |(from, id)| Some(Edge { column, from, to: *places.get(id)? });
            let edges = Vec::from_iter(self.cells(column).filter_map(edge));
            self.edges.extend(edges);
        }
    }

    /// Gives each row the look of its masked values, without its new id and those of the rows that it refers to.
    fn set_looks(&mut self, masks: &Masks) {
        let links = BTreeSet::from_iter(self.edges.iter().map(|edge| (edge.from, &edge.column.1)));
        for (place, Node { location, row, look }) in self.nodes.iter_mut().enumerate() {
            let mut plain = masks.masked(location, row.clone());
            for (name, value) in &mut plain {
                let is_a_new_id = masks.is_a_key(location, name)
                    && row[name].parse::<u64>().is_ok()
                    && masks.is_new(location, &(name.clone(), row[name].clone()));
                if is_a_new_id || links.contains(&(place, name)) {
                    *value = MASK.to_owned();
                }
            }
            *look = hash(plain);
        }
    }

    /// Adds to the look of each row those of the rows that it is joined with.
    fn refine_looks(&mut self) {
        let mut neighbours = vec![Vec::new(); self.nodes.len()];
        for Edge { column, from, to } in &self.edges {
            neighbours[*from].push((&column.1, "to", self.nodes[*to].look));
            neighbours[*to].push((&column.1, "from", self.nodes[*from].look));
        }
        for (node, neighbours) in self.nodes.iter_mut().zip(neighbours) {
            node.look = hash((node.location.to_string(), node.look, sorted(neighbours)));
        }
    }

    fn looks_in(&self, location: &Location) -> Vec<u64> {
        sorted(self.nodes.iter().filter(|node| node.location == *location).map(|node| node.look))
    }

    /// Whether a `column` strings all rows of its table together, as that of the previous entry of a log does.
    fn is_a_chain(&self, column: &Column) -> bool {
        let edges = Vec::from_iter(self.edges.iter().filter(|edge| edge.column == column));
        let targets = BTreeSet::from_iter(edges.iter().map(|edge| edge.to));
        targets.len() == edges.len()
            && edges.len() + 1 == self.looks_in(&column.0).len()
            && targets.iter().all(|place| self.nodes[*place].location == column.0)
    }

    /// The look of each row that a `column` refers to, with those of the rows that do so.
    fn joins_of(&self, column: &Column) -> Vec<(u64, Vec<u64>)> {
        let mut referrers = BTreeMap::<_, Vec<_>>::new();
        for edge in self.edges.iter().filter(|edge| edge.column == column) {
            referrers.entry(edge.to).or_default().push(self.nodes[edge.from].look);
        }
        sorted(referrers.into_iter().map(|(to, looks)| (self.nodes[to].look, sorted(looks))))
    }
}

impl Masks {
    fn is_a_key(&self, location: &Location, name: &str) -> bool {
        let column = (location.clone(), name.to_owned());
        !self.foreign_keys.contains_key(&column)
            && (self.is_declared_an_id(location, name)
                || self.foreign_keys.values().any(|key| *key == column))
    }

    /// The new and changed rows of the tables that the `keys` join.
    fn graph<'k>(&self, state: &State, keys: &'k ForeignKeys) -> Graph<'k> {
        let tables =
            BTreeSet::<&Table>::from_iter(keys.iter().flat_map(|(from, to)| [&from.0.table, &to.0.table]));
        let rows = tables.into_iter().flat_map(|table| self.written_rows(state, table));
        let nodes = rows.map(|(location, row)| Node { location, row, look: 0 }).collect();
        let mut graph = Graph { nodes, edges: Vec::new() };
        keys.iter().for_each(|(column, key)| graph.join(self, column, key));
        graph.set_looks(self);
        graph
    }

    /// The graphs have no deleted rows, and no change of ids explains that only one run has deleted a row.
    fn have_lost_the_same_rows(&self, states: [&State; 2], table: &Table) -> bool {
        let [[_, lost], [_, usual]] =
            states.map(|state| surplus([state.rows(table), self.before.rows(table)]));
        lost == usual
    }

    /// It leaves out the tables whose rows differ in more than ids, since those differences are reported anyway.
    pub(super) fn links(&self, states: [&State; 2]) -> Links {
        let mut graphs = states.map(|state| self.graph(state, &self.foreign_keys));
        let mut alike = BTreeSet::from_iter(graphs[0].nodes.iter().map(|node| node.location.clone()));
        alike.retain(|location| {
            !location.is_a_list() && graphs[0].looks_in(location) == graphs[1].looks_in(location)
        });
        let mut renumbered = alike.clone();
        renumbered.retain(|location| self.have_lost_the_same_rows(states, &location.table));
        for Graph { nodes, edges } in &mut graphs {
            let is_alike = |place: usize| alike.contains(&nodes[place].location);
            for edge in edges.extract_if(.., |edge| !is_alike(edge.from) || !is_alike(edge.to)) {
                renumbered.remove(&edge.column.0);
            }
        }
        let edges = graphs.iter().flat_map(|graph| &graph.edges);
        let mut columns = BTreeSet::from_iter(edges.map(|edge| edge.column));
        // Like ids, the links of a chain say only in which order the rows have come.
        columns.retain(|column| !graphs.iter().all(|graph| graph.is_a_chain(column)));
        graphs.iter_mut().for_each(|graph| graph.edges.retain(|edge| columns.contains(edge.column)));
        for _ in 0..FARTHEST_LINK {
            let differs = |column: &&Column| graphs[0].joins_of(column) != graphs[1].joins_of(column);
            let misdirected = Vec::from_iter(columns.iter().copied().filter(differs).cloned());
            if !misdirected.is_empty() {
                return Links { renumbered, misdirected };
            }
            graphs.iter_mut().for_each(Graph::refine_looks);
        }
        Links { renumbered, ..Links::default() }
    }

    /// Whether a `change` is in whole rows of a table that the `links` have found only renumbered. A wrong total is not.
    pub(super) fn is_renumbered(&self, change: &Change, links: &Links) -> bool {
        let is_an_id = |name: &String| {
            self.is_a_key(&change.location, name)
                || self.foreign_keys.contains_key(&(change.location.clone(), name.clone()))
        };
        let mut cells = change.got.iter().flatten();
        links.renumbered.contains(&change.location)
            && cells.any(|(name, value)| is_an_id(name) && ![MISDIRECTED, REPEATED].contains(&value.as_str()))
    }

    /// Adds a change for each foreign key that points to another row, and for each read that shows it as an id.
    pub(crate) fn add_wrong_foreign_keys(&self, changes: &mut Vec<Change>, states: [&State; 2]) {
        let links = self.links(states);
        if !links.misdirected.is_empty() {
            // Rows that have only got other ids would take the blame.
            changes.retain(|change| !self.is_renumbered(change, &links));
        }
        for column in links.misdirected {
            let ids = states.map(|state| self.ids(state));
            for shown in ids[0].shown_like(&ids[1], &column) {
                let as_a_key = ForeignKeys::from([(shown.clone(), self.foreign_keys[&column].clone())]);
                let [got, wanted] = states.map(|state| self.graph(state, &as_a_key).joins_of(shown));
                if got != wanted {
                    add_misdirected(changes, shown);
                }
            }
            add_misdirected(changes, &column);
        }
    }
}
