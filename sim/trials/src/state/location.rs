//! Where a row is. Reports, and the workload's `ignore`, name a location by its text.

use serde::{Deserialize, Serialize};
use std::fmt;

/// With this begins the name of a table that counts the calls to an external machine.
pub(crate) const CALLS: &str = "calls to ";

/// Where a table comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    /// Calls to an external machine that the file names in `promises`.
    Promise,
    /// The replies to one of the flow's reads.
    Read,
    /// A database, or any other calls to an external machine.
    Store,
    /// Calls that can be repeated without harm, such as the upload of an object.
    RepeatableCalls,
    /// A machine's files. Like those calls, they only say that the reads are worth sending.
    Files,
}

impl Source {
    /// Whether a user would notice a difference in it.
    pub(crate) fn is_shown(self) -> bool {
        self <= Source::Read
    }
}

/// Any set of rows in a state. Machines and steps go by their names, and calls by their machine and their shape.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Table {
    PromisedCalls(String),
    /// The replies to a read, for the first user or for the second.
    Read {
        step: String,
        is_second: bool,
    },
    Calls(String),
    /// A table or a collection, or the keys of one pattern.
    Stored {
        machine: String,
        name: String,
    },
    RepeatableCalls(String),
    /// The names of all files of a machine.
    FileNames {
        machine: String,
    },
    /// The length and the hash of one file.
    File {
        machine: String,
        path: String,
    },
}

impl Table {
    /// That of the first user.
    pub(crate) fn read(step: &str) -> Self {
        Table::Read { step: step.to_owned(), is_second: false }
    }

    pub(crate) fn stored(machine: &str, name: &str) -> Self {
        Table::Stored { machine: machine.to_owned(), name: name.to_owned() }
    }

    pub(crate) fn source(&self) -> Source {
        match self {
            Table::PromisedCalls(_) => Source::Promise,
            Table::Read { .. } => Source::Read,
            Table::Calls(_) | Table::Stored { .. } => Source::Store,
            Table::RepeatableCalls(_) => Source::RepeatableCalls,
            Table::FileNames { .. } | Table::File { .. } => Source::Files,
        }
    }

    /// The machine and the name of a stored table or of a file.
    pub(crate) fn on_a_machine(&self) -> Option<(&str, &str)> {
        match self {
            Table::Stored { machine, name } | Table::File { machine, path: name } => Some((machine, name)),
            _ => None,
        }
    }

    /// The machine and the shape of the calls that it counts.
    pub(crate) fn calls(&self) -> Option<&str> {
        match self {
            Table::PromisedCalls(calls) | Table::Calls(calls) | Table::RepeatableCalls(calls) => Some(calls),
            _ => None,
        }
    }
}

impl fmt::Display for Table {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Table::PromisedCalls(calls) | Table::Calls(calls) | Table::RepeatableCalls(calls) => {
                write!(out, "{CALLS}{calls}")
            }
            Table::Read { step, is_second: false } => write!(out, "{step}"),
            Table::Read { step, is_second: true } => write!(out, "{step} (second user)"),
            Table::Stored { machine, name } | Table::File { machine, path: name } => {
                write!(out, "{machine}: {name}")
            }
            Table::FileNames { machine } => write!(out, "{machine}"),
        }
    }
}

/// A table, or a list inside its rows.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Location {
    pub(crate) table: Table,
    /// The path of the list, such as `order.items[]`. It is empty for the table's own rows.
    pub(crate) list: String,
}

impl Location {
    pub(crate) fn new(table: &Table, list: String) -> Self {
        Location { table: table.clone(), list }
    }

    pub(crate) fn source(&self) -> Source {
        self.table.source()
    }

    pub(crate) fn is_a_list(&self) -> bool {
        !self.list.is_empty()
    }

    /// The machine of its store.
    pub(crate) fn store(&self) -> Option<&str> {
        if let Table::Stored { machine, .. } = &self.table { Some(machine) } else { None }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Location { table, list } = self;
        if list.is_empty() { write!(out, "{table}") } else { write!(out, "{table} {list}") }
    }
}
