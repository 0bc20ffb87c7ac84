//! What an application holds and shows, and whether two runs have left it the same. Pure.
//!
//! | module | what it holds |
//! |---|---|
//! | `location` | tables, and the lists inside their rows |
//! | `rows` | JSON, pages and plain text in any encoding as rows |
//! | `shapes` | times and random words, which are masked for what they look like |
//! | `counters` | the columns that count their rows, as ids do |
//! | `change` | one difference between two states |
//! | `masks` | what reference runs disagree on, and what is left of a difference without it |

mod change;
mod counters;
mod location;
mod masks;
mod rows;
mod shapes;
#[cfg(test)]
mod tests;

pub(crate) use change::{Change, is_empty_value};
pub(crate) use counters::{SkippedIds, split as split_number};
pub(crate) use location::{CALLS, Location, Source, Table};
pub(crate) use masks::{
    Deadline, ForeignKeys, Guesses, MISDIRECTED, Masks, Nominee, Permutation, REPEATED, Turns, column_name,
    precision_s, touches,
};
pub(crate) use rows::{Cells, Row, as_a_cell, cells_of, count_results, count_rows, of_body};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
pub(crate) use shapes::{Shape, another, has_date};
use std::collections::{BTreeMap, BTreeSet};

const UNREADABLE: &str = "(unreadable)";
/// The column that has the status of a reply.
pub(crate) const STATUS: &str = "(status)";

/// The rows of each table, as JSON and in any order.
#[derive(Clone, Default)]
pub struct State(BTreeMap<Table, Vec<String>>);

/// JSON has only texts as keys, so a state is a list of pairs there.
impl Serialize for State {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&self.0)
    }
}

impl<'de> Deserialize<'de> for State {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(State(Vec::<(Table, Vec<String>)>::deserialize(deserializer)?.into_iter().collect()))
    }
}

impl State {
    pub(crate) fn add(&mut self, table: Table, rows: impl IntoIterator<Item = String>) {
        self.0.entry(table).or_default().extend(rows);
    }

    pub(crate) fn absorb(&mut self, other: State) {
        other.0.into_iter().for_each(|(table, rows)| self.add(table, rows));
    }

    /// Drops the replies to all steps but these, and gives the names of the tables that they were in.
    pub(crate) fn keep_only_the_reads(&mut self, steps: &[&str]) -> Vec<String> {
        let is_another =
            |table: &Table| matches!(table, Table::Read { step, .. } if !steps.contains(&&**step));
        let others = Vec::from_iter(self.tables().filter(|table| is_another(table)).map(Table::to_string));
        self.0.retain(|table, _| !is_another(table));
        others
    }

    /// Every value in the lists that the reads show, with its location and its column.
    pub(crate) fn listed(&self) -> BTreeSet<(Location, String, String)> {
        let reads = self.tables().filter(|table| table.source() == Source::Read);
        let rows = reads.flat_map(|table| self.flat(table)).filter(|(location, _)| location.is_a_list());
        rows.flat_map(|(location, row)| {
            row.into_iter().map(move |(column, value)| (location.clone(), column, value))
        })
        .collect()
    }

    /// The rows of a table and of the lists inside them, each with its location.
    fn flat(&self, table: &Table) -> impl Iterator<Item = (Location, rows::Row)> {
        let rows = self.rows(table).iter().flat_map(|row| rows::flatten(row));
        rows.map(move |(list, row)| (Location::new(table, list), row))
    }

    /// In place of the tables of a machine's store.
    pub(crate) fn add_unreadable(&mut self, machine: &str, error: &str) {
        self.add(Table::stored(machine, UNREADABLE), [json!({ "error": error }).to_string()]);
    }

    /// Whether a table may be missing only because its store could not be read.
    fn hides(&self, table: &Table) -> bool {
        let Table::Stored { machine, .. } = table else { return false };
        !self.0.contains_key(table) && self.0.contains_key(&Table::stored(machine, UNREADABLE))
    }

    /// How many rows a table has.
    pub(crate) fn size(&self, table: &Table) -> usize {
        self.rows(table).len()
    }

    /// That of a file whose contents are compared.
    pub(crate) fn length_of(&self, file: &Table) -> Option<u64> {
        serde_json::from_str::<Value>(self.rows(file).first()?).ok()?["length"].as_u64()
    }

    pub(crate) fn files_shorter_than(&self, other: &State) -> Vec<Table> {
        let is_shorter = |file: &&Table| {
            self.length_of(file).zip(other.length_of(file)).is_some_and(|(own, others)| own < others)
        };
        self.tables()
            .filter(|table| matches!(table, Table::File { .. }))
            .filter(is_shorter)
            .cloned()
            .collect()
    }

    /// Whether the first user has sent this step.
    pub(crate) fn has_read(&self, step: &str) -> bool {
        self.size(&Table::read(step)) > 0
    }

    /// How many values in the replies to a read are spelled like `text`. A status is one of them.
    pub(crate) fn count(&self, read: &Table, text: &str) -> usize {
        fn within(value: &Value, text: &str) -> usize {
            match value {
                Value::Array(items) => items.iter().map(|it| within(it, text)).sum(),
                Value::Object(fields) => fields.values().map(|it| within(it, text)).sum(),
                Value::String(own) => usize::from(own == text),
                other => usize::from(serde_json::from_str::<Value>(text).is_ok_and(|it| it == *other)),
            }
        }
        let replies = self.rows(read).iter().filter_map(|it| serde_json::from_str(it).ok());
        // A reply without a body has none to count.
        let in_reply =
            |it: Value| within(&it[STATUS], text) + if it[""].is_null() { 0 } else { within(&it[""], text) };
        replies.map(in_reply).sum()
    }

    fn tables(&self) -> impl Iterator<Item = &Table> {
        self.0.keys()
    }

    fn rows(&self, table: &Table) -> &[String] {
        self.0.get(table).map_or(&[], Vec::as_slice)
    }
}
