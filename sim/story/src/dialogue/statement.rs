//! What a client has a store do, and where that stands in its transaction.

/// The most characters of a shape.
pub(super) const LONGEST_SHAPE: usize = 160;
/// A pipeline may name any number of keys. Those beyond this count as [`UNKNOWN`].
const MOST_NAMES: usize = 256;
/// Stands for a value, and for the tables of a script.
pub(super) const UNKNOWN: &str = "?";

/// The protocol of a store.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Dialect {
    /// PostgreSQL.
    Postgres,
    /// MySQL and MariaDB.
    Mysql,
    /// Redis and its forks.
    Redis,
}

/// How a client has logged in. It has no `Debug`: it may hold a password.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Login {
    /// What the server speaks.
    pub dialect: Dialect,
    /// The user, if one was named.
    pub user: Option<String>,
    /// Never set for Redis, whose databases are all read.
    pub database: Option<String>,
    /// The password, if it was sent in the clear.
    pub password: Option<String>,
}

impl Login {
    pub(super) fn anonymous(dialect: Dialect) -> Self {
        Login { dialect, user: None, database: None, password: None }
    }
}

/// All that one write of a client has the server execute.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statement {
    /// One line without values, equal from run to run. Of several statements, it shows the first that writes.
    pub shape: String,
    /// Tables without their schemas, or patterns of keys or paths.
    pub reads: Vec<String>,
    /// The same. A script or a procedure writes `?`.
    pub writes: Vec<String>,
    /// Whether it holds the first write of a transaction, or a write outside of any.
    pub is_first_write: bool,
    /// Whether it commits a write.
    pub commits: bool,
    /// Whether the protocol is unknown or encrypted.
    pub is_opaque: bool,
}

impl Statement {
    pub(super) fn opaque() -> Self {
        let shape = "a request".to_owned();
        Statement { shape, is_first_write: true, commits: true, is_opaque: true, ..Statement::default() }
    }
}

/// What a command does to the transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Control {
    Begin,
    /// `AND CHAIN` begins the next at once.
    End {
        commits: bool,
        chains: bool,
    },
    Autocommit(bool),
}

impl Control {
    pub(super) const COMMIT: Self = Control::End { commits: true, chains: false };
    pub(super) const ROLLBACK: Self = Control::End { commits: false, chains: false };
}

/// One statement of SQL, command of Redis, or request of HTTP.
#[derive(Clone, Default)]
pub(super) struct Command {
    pub(super) shape: String,
    pub(super) reads: Vec<String>,
    pub(super) writes: Vec<String>,
    pub(super) control: Option<Control>,
}

/// What is known of a connection in any protocol.
#[derive(Default)]
pub(super) struct Session {
    pub(super) login: Option<Login>,
    is_in_transaction: bool,
    is_autocommit_off: bool,
    has_written: bool,
    /// Of the current write.
    statement: Option<Statement>,
}

impl Session {
    pub(super) fn execute(&mut self, command: &Command) {
        let writes = !command.writes.is_empty();
        let is_first_write = writes && !self.has_written;
        self.has_written |= writes;
        let is_alone = !self.is_in_transaction && !self.is_autocommit_off;
        let commits =
            command.control.or(is_alone.then_some(Control::COMMIT)).is_some_and(|it| self.control(it));
        let all = self.statement.get_or_insert_default();
        let says_more =
            writes || !all.commits && (commits || all.reads.is_empty() && !command.reads.is_empty());
        if all.shape.is_empty() || all.writes.is_empty() && says_more {
            all.shape = clipped(&command.shape, LONGEST_SHAPE);
        }
        command.reads.iter().for_each(|name| note(&mut all.reads, name));
        command.writes.iter().for_each(|name| note(&mut all.writes, name));
        all.is_first_write |= is_first_write;
        all.commits |= commits;
    }

    /// True if that commits a write.
    pub(super) fn control(&mut self, control: Control) -> bool {
        match control {
            Control::Begin => {
                self.is_in_transaction = true;
                false
            }
            Control::End { commits, chains } => {
                self.is_in_transaction = chains;
                std::mem::take(&mut self.has_written) && commits
            }
            Control::Autocommit(is_on) => {
                std::mem::replace(&mut self.is_autocommit_off, !is_on)
                    && is_on
                    && self.control(Control::COMMIT)
            }
        }
    }

    pub(super) fn take(&mut self) -> Option<Statement> {
        self.statement.take()
    }
}

/// Adds a name unless it is there.
pub(super) fn note(names: &mut Vec<String>, name: &str) {
    let name = if names.len() < MOST_NAMES { name } else { UNKNOWN };
    if !names.iter().any(|known| known == name) {
        names.push(name.to_owned());
    }
}

/// In one line of so many characters at most.
pub(super) fn clipped(text: &str, most: usize) -> String {
    let letters = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    if text.chars().nth(most).is_none() {
        letters.collect()
    } else {
        letters.take(most - 1).chain(['…']).collect()
    }
}
