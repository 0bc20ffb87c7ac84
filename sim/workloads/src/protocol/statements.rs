//! What the statements of one simple query come to, from PostgreSQL's messages about them.

use super::Reply;
use check::reply::Reading;
use serde_json::Value;

/// A query may hold several statements. They are one transaction, unless one of them commits.
#[derive(Default)]
pub(super) struct Statements {
    /// Of the statement under way, if it gives any.
    rows: Option<Vec<Value>>,
    /// That statement only calls functions that return nothing, such as `pg_notify`.
    is_void: bool,
    reply: Reply,
    /// Part of the query has taken effect, whatever follows.
    pub(super) has_committed: bool,
}

impl Statements {
    pub(super) fn begin_rows(&mut self, is_void: bool) {
        (self.rows, self.is_void) = (Some(Vec::new()), is_void);
    }

    pub(super) fn add_row(&mut self, row: Value) {
        self.rows.get_or_insert_default().push(row);
    }

    /// A statement is over. `tag` is its name, and for some a count: `INSERT 0 1`.
    pub(super) fn complete(&mut self, tag: &str) {
        self.has_committed |= tag.starts_with("COMMIT") || tag == "PREPARE TRANSACTION";
        let count = tag.rsplit(' ').next().and_then(|count| count.parse::<u64>().ok());
        match (self.rows.take(), count) {
            (Some(_), _) if self.is_void => {}
            (Some(rows), _) => self.reply = Value::Array(rows).into(),
            (None, Some(count)) => {
                let before = self.reply.value.replace(count.into()).filter(Value::is_array);
                self.reply.earlier_rows = before.or(self.reply.earlier_rows.take());
            }
            (None, None) => {}
        }
    }

    /// What an error says about the whole query. `was_in_transaction` is of the time before the query.
    pub(super) fn reading(&self, sqlstate: &str, sql: &str, was_in_transaction: bool) -> Reading {
        // A procedure or a block may commit on its way, and no message tells. Within a transaction it cannot.
        let sql = sql.trim_start().to_uppercase();
        let may_commit = sql.starts_with("CALL") || sql.starts_with("DO") && sql.contains("COMMIT");
        if self.has_committed || may_commit && !was_in_transaction {
            return Reading::Unknown;
        }
        Reading::of_sqlstate(sqlstate)
    }

    /// That of the last statement that has rows or a count.
    pub(super) fn into_reply(self) -> Reply {
        self.reply
    }
}
