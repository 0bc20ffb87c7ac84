//! The rows that a step has written, joined by their foreign keys, in a form that can be compared without their ids.

use super::pointers::Column;
use super::{ForeignKeys, Masks};
use crate::state::{Location, Row, State};
use seedstorm_protocols::pattern::MASK;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Values of keys, each with its column.
pub(crate) type KeyValues = BTreeSet<(Column, String)>;

/// A row that the step has added or changed.
pub(super) struct Node {
    pub(super) location: Location,
    row: Row,
    /// Those with values that no old row has kept.
    new_columns: BTreeSet<String>,
    /// It is equal for rows that cannot be told apart without their ids.
    look: u64,
}

/// A value that refers to a new row. Both rows go by their places among the nodes.
pub(super) struct Edge<'k> {
    pub(super) column: &'k Column,
    pub(super) from: usize,
    pub(super) to: usize,
}

pub(super) struct Graph<'k> {
    pub(super) nodes: Vec<Node>,
    pub(super) edges: Vec<Edge<'k>>,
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
    /// The new and changed rows of the tables that the `keys` join, and of those with `recycled` ids.
    pub(super) fn new(masks: &Masks, state: &State, keys: &'k ForeignKeys, recycled: &KeyValues) -> Self {
        let columns = keys.keys().chain(keys.values()).chain(recycled.iter().map(|(column, _)| column));
        let tables = BTreeSet::from_iter(columns.map(|(location, _)| &location.table));
        let node = |(location, row): (Location, Row)| {
            let is_new = |cell: &(String, String)| {
                masks.is_new(&location, cell)
                    || recycled.contains(&((location.clone(), cell.0.clone()), cell.1.clone()))
            };
            let new_columns = row.clone().into_iter().filter(is_new).map(|(name, _)| name).collect();
            Node { location, row, new_columns, look: 0 }
        };
        let nodes = tables.into_iter().flat_map(|table| masks.written_rows(state, table)).map(node).collect();
        let mut graph = Graph { nodes, edges: Vec::new() };
        keys.iter().for_each(|(column, key)| graph.join(masks, column, key));
        graph
    }

    fn cells(&self, (location, column): &Column) -> impl Iterator<Item = (usize, &str)> {
        let own = self.nodes.iter().enumerate().filter(move |(_, node)| node.location == *location);
        own.filter_map(move |(place, node)| Some((place, node.row.get(column)?.trim_matches('"'))))
    }

    fn join(&mut self, masks: &Masks, column: &'k Column, key: &Column) {
        let is_new = |(place, _): &(usize, &str)| self.nodes[*place].new_columns.contains(&key.1);
        let keys = Vec::from_iter(self.cells(key).filter(is_new));
        let places = BTreeMap::from_iter(keys.iter().map(|(place, id)| (*id, *place)));
        // One part of a key of several columns need not name a single row.
        if places.len() == keys.len() && masks.is_compared(column) {
            let edge = |(from, id)| Some(Edge { column, from, to: *places.get(id)? });
            let edges = Vec::from_iter(self.cells(column).filter_map(edge));
            self.edges.extend(edges);
        }
    }

    /// Gives each row the look of its masked values, without its new id and those of the rows that it refers to.
    /// It has no link of the `chains` either, not even to an old row.
    pub(super) fn set_looks(&mut self, masks: &Masks, chains: &[&Column]) {
        let links = BTreeSet::from_iter(self.edges.iter().map(|edge| (edge.from, &edge.column.1)));
        for (place, Node { location, row, new_columns, look }) in self.nodes.iter_mut().enumerate() {
            let mut plain = masks.masked(location, row.clone());
            let has_a_new_key = new_columns.iter().any(|name| masks.is_a_key(location, name));
            for (name, value) in &mut plain {
                let is_a_new_id = new_columns.contains(name)
                    && masks.is_a_key(location, name)
                    && row[name].parse::<u64>().is_ok();
                let is_in_a_chain = has_a_new_key && chains.contains(&&(location.clone(), name.clone()));
                if is_a_new_id || is_in_a_chain || links.contains(&(place, name)) {
                    *value = MASK.to_owned();
                }
            }
            *look = hash(plain);
        }
    }

    /// Adds to the look of each row those of the rows that it is joined with.
    pub(super) fn refine_looks(&mut self) {
        let mut neighbours = vec![Vec::new(); self.nodes.len()];
        for Edge { column, from, to } in &self.edges {
            neighbours[*from].push((&column.1, "to", self.nodes[*to].look));
            neighbours[*to].push((&column.1, "from", self.nodes[*from].look));
        }
        for (node, neighbours) in self.nodes.iter_mut().zip(neighbours) {
            node.look = hash((node.location.to_string(), node.look, sorted(neighbours)));
        }
    }

    /// The values of all keys and foreign keys.
    pub(super) fn ids(&self, masks: &Masks) -> impl Iterator<Item = (Column, String)> {
        self.nodes.iter().flat_map(move |Node { location, row, .. }| {
            let cells = row.iter().filter(move |(name, _)| masks.holds_ids(location, name));
            cells.map(|(name, id)| ((location.clone(), name.clone()), id.trim_matches('"').to_owned()))
        })
    }

    pub(super) fn looks_in(&self, location: &Location) -> Vec<u64> {
        sorted(self.nodes.iter().filter(|node| node.location == *location).map(|node| node.look))
    }

    /// What the first new row refers to, if a `column` strings all of them together, as that of the previous entry of a
    /// log does.
    pub(super) fn start_of_a_chain(&self, column: &Column, key: &Column) -> Option<&String> {
        let is_new = |place: &usize| {
            self.nodes[*place].location == key.0 && self.nodes[*place].new_columns.contains(&key.1)
        };
        let edges = self.edges.iter().filter(|edge| edge.column == column && is_new(&edge.from));
        let targets = BTreeMap::from_iter(edges.map(|edge| (edge.from, edge.to)));
        let mut starts = (0..self.nodes.len()).filter(|place| is_new(place) && !targets.contains_key(place));
        let has_no_fork = BTreeSet::from_iter(targets.values()).len() == targets.len();
        let start =
            starts.next().filter(|_| starts.next().is_none() && has_no_fork && !targets.is_empty())?;
        self.nodes[start].row.get(&column.1)
    }

    /// The look of each row that a `column` refers to, with those of the rows that do so.
    pub(super) fn joins_of(&self, column: &Column) -> Vec<(u64, Vec<u64>)> {
        let mut referrers = BTreeMap::<_, Vec<_>>::new();
        for edge in self.edges.iter().filter(|edge| edge.column == column) {
            referrers.entry(edge.to).or_default().push(self.nodes[edge.from].look);
        }
        sorted(referrers.into_iter().map(|(to, looks)| (self.nodes[to].look, sorted(looks))))
    }
}
