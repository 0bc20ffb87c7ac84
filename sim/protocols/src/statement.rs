//! What a client has a store do, and where that stands in its transaction.

use crate::Protocol;
use serde::{Deserialize, Serialize};

/// The most characters of a shape.
pub(crate) const LONGEST_SHAPE: usize = 160;
/// A pipeline may name any number of keys. Those beyond this count as [`UNKNOWN`].
const MOST_NAMES: usize = 256;
/// Stands for a value, and for the tables of a script.
pub(crate) const UNKNOWN: &str = "?";

/// How a client has logged in. It has no `Debug`: it may hold a password.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Login {
    /// What the server speaks.
    pub protocol: Protocol,
    /// The user, if one was named.
    pub user: Option<String>,
    /// The database that the login names. In MongoDB, that is where the user is defined.
    pub database: Option<String>,
    /// The password, if it was sent in the clear.
    pub password: Option<String>,
}

impl Login {
    pub(crate) fn anonymous(protocol: Protocol) -> Self {
        Login { protocol, user: None, database: None, password: None }
    }
}

/// All that one write of a client has the server execute.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Statement {
    /// One line without values, equal from run to run. Of several statements, it shows the first that writes.
    pub shape: String,
    /// Tables without their schemas, or patterns of keys or paths.
    pub reads: Vec<String>,
    /// The same. A script or a procedure writes `?`.
    pub writes: Vec<String>,
    /// Whether it calls a function, which may write without saying so.
    pub calls_a_function: bool,
    /// The number of its transaction among those of its connection.
    pub transaction: u64,
    /// Whether it does more than to begin or end a transaction.
    pub does_work: bool,
    /// Whether it asks for a commit, whatever its transaction has done.
    pub ends_its_transaction: bool,
    /// Whether it holds the first write of a transaction, or a write outside of any.
    pub is_first_write: bool,
    /// Whether it commits a write.
    pub commits: bool,
    /// Whether the protocol is unknown or encrypted.
    pub is_opaque: bool,
}

impl Statement {
    pub(crate) fn opaque() -> Self {
        let shape = "a request".to_owned();
        Statement { shape, is_first_write: true, commits: true, is_opaque: true, ..Statement::default() }
    }
}

/// What a server says apart from its results.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pushed {
    /// It hands the client a message from a channel or a queue of this pattern.
    Delivery(String),
    /// It refuses a statement.
    Error(ServerError),
}

/// An error in a store's own words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServerError {
    /// In one line.
    pub text: String,
    /// The store has chosen the transaction as the victim of a deadlock.
    pub is_deadlock: bool,
}

/// What a command does to the transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Control {
    Begin,
    /// `AND CHAIN` begins the next at once.
    End {
        commits: bool,
        chains: bool,
    },
    Autocommit(bool),
}

impl Control {
    pub(crate) const COMMIT: Self = Control::End { commits: true, chains: false };
    pub(crate) const ROLLBACK: Self = Control::End { commits: false, chains: false };
}

/// One statement of SQL, command of Redis, or request of HTTP.
#[derive(Clone, Default)]
pub(crate) struct Command {
    pub(crate) shape: String,
    pub(crate) reads: Vec<String>,
    pub(crate) writes: Vec<String>,
    pub(crate) control: Option<Control>,
    pub(crate) calls_a_function: bool,
}

/// What is known of a connection in any protocol.
#[derive(Default)]
pub(crate) struct Session {
    pub(crate) login: Option<Login>,
    is_in_transaction: bool,
    is_autocommit_off: bool,
    /// Its last command has left a transaction open.
    pub(crate) is_open: bool,
    pub(crate) has_written: bool,
    transaction: u64,
    pub(crate) pushed: Vec<Pushed>,
    /// The statements that do work, and the rows of results, since they were last taken.
    pub(crate) statements: u64,
    pub(crate) rows: u64,
    /// Of the current write.
    statement: Option<Statement>,
}

impl Session {
    pub(crate) fn execute(&mut self, command: &Command) {
        let writes = !command.writes.is_empty();
        let is_first_write = writes && !self.has_written;
        self.has_written |= writes;
        self.statements += u64::from(command.control.is_none());
        let is_alone = !self.is_in_transaction && !self.is_autocommit_off;
        let transaction = self.transaction;
        let commits =
            command.control.or(is_alone.then_some(Control::COMMIT)).is_some_and(|it| self.control(it));
        self.is_open = self.is_in_transaction || self.is_autocommit_off && command.control.is_none();
        let all = self.statement.get_or_insert_with(|| Statement { transaction, ..Statement::default() });
        let says_more =
            writes || !all.commits && (commits || all.reads.is_empty() && !command.reads.is_empty());
        if all.shape.is_empty() || all.writes.is_empty() && says_more {
            all.shape = clipped(&command.shape, LONGEST_SHAPE);
        }
        command.reads.iter().for_each(|name| note(&mut all.reads, name));
        command.writes.iter().for_each(|name| note(&mut all.writes, name));
        all.is_first_write |= is_first_write;
        all.commits |= commits;
        all.does_work |= command.control.is_none();
        all.calls_a_function |= command.calls_a_function;
        all.ends_its_transaction |= matches!(command.control, Some(Control::End { commits: true, .. }));
    }

    pub(crate) fn refuse(&mut self, text: &[u8], is_deadlock: bool) {
        self.pushed
            .push(Pushed::Error(ServerError { text: crate::preview(text, LONGEST_SHAPE), is_deadlock }));
    }

    /// True if that commits a write.
    pub(crate) fn control(&mut self, control: Control) -> bool {
        match control {
            Control::Begin => {
                self.is_in_transaction = true;
                false
            }
            Control::End { commits, chains } => {
                (self.is_in_transaction, self.transaction) = (chains, self.transaction + 1);
                std::mem::take(&mut self.has_written) && commits
            }
            Control::Autocommit(is_on) => {
                std::mem::replace(&mut self.is_autocommit_off, !is_on)
                    && is_on
                    && self.control(Control::COMMIT)
            }
        }
    }

    pub(crate) fn take(&mut self) -> Option<Statement> {
        self.statement.take()
    }
}

/// Adds a name unless it is there.
pub(crate) fn note(names: &mut Vec<String>, name: &str) {
    let name = if names.len() < MOST_NAMES { name } else { UNKNOWN };
    if !names.iter().any(|known| known == name) {
        names.push(name.to_owned());
    }
}

/// In one line of so many characters at most.
pub(crate) fn clipped(text: &str, most: usize) -> String {
    let letters = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    if text.chars().nth(most).is_none() {
        letters.collect()
    } else {
        letters.take(most - 1).chain(['…']).collect()
    }
}
