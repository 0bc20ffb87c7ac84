//! One question to PostgreSQL, outside of any workload.

use crate::protocol::{Connection, Message, Settings};
use crate::spec::{StepSpec, WorkloadSpec};
use crate::{Target, Workload};
use serde_json::{Value, json};
use std::net::IpAddr;
use std::time::Duration;

/// Classes of SQLSTATE that speak of the server: its connections, conflicts, resources, state and files.
const OF_THE_SERVER: [&str; 8] = ["08", "40", "53", "55", "57", "58", "F0", "XX"];
const SYNTAX_ERROR: &str = "42601";

/// SQL, and how to log in for it. It has no `Debug`: it holds a password.
#[derive(Clone)]
pub struct Query {
    sql: String,
    /// What its certificate calls the server.
    machine: String,
    login: Settings,
}

/// Why a [`Query`] has no rows to show.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum QueryError {
    /// The server cannot be reached, or cannot work.
    #[error("{0}")]
    Unavailable(String),
    /// The server has rejected the statement, perhaps only for a table that is yet to be made.
    #[error("{0}")]
    Rejected(String),
    /// No server would ever answer it with rows.
    #[error("{0}")]
    Malformed(String),
}

impl Query {
    /// Of `login`, only what says how to connect is used.
    pub fn new(sql: String, machine: &str, login: &Workload) -> Self {
        Query { sql, machine: machine.to_owned(), login: login.settings.clone() }
    }

    /// The same with its SQL, user, password and database passed through `fill`.
    #[must_use]
    pub fn map_texts(mut self, fill: impl Fn(&str) -> String) -> Self {
        let Settings { user, password, database, .. } = &mut self.login;
        let texts = [user, password, database].into_iter().flatten().chain([&mut self.sql]);
        texts.for_each(|text| *text = fill(text));
        self
    }

    /// A login with all the defaults, to be filled in.
    // Inlined, so that the deserializer of a whole workload is compiled in the caller, which is not optimised.
    #[inline]
    pub fn usual_login() -> WorkloadSpec {
        serde_json::from_value(json!({ "kind": "availability", "protocol": "postgres" }))
            .unwrap_or_else(|error| unreachable!("these two keys make a workload: {error}"))
    }

    /// Asks on a connection of its own, and waits for `limit` at most. Each row is a list of texts and nulls.
    ///
    /// # Errors
    /// Whose fault it is that there is no answer.
    pub async fn rows(&self, host: IpAddr, limit: Duration) -> Result<Vec<Value>, QueryError> {
        let machine = Target { name: self.machine.clone(), host };
        let opened = Connection::open(&machine, self.login.port, &self.login, 0).await;
        let mut connection = opened.map_err(|failure| QueryError::Unavailable(failure.to_string()))?;
        let spec = StepSpec::default();
        let message = Message {
            spec: &spec,
            words: vec![self.sql.clone()],
            headers: Vec::new(),
            body: None,
            redirect: Default::default(),
        };
        let reply = connection.exchange(&message, limit).await.map_err(|it| blame(it.to_string()))?;
        match reply.earlier_rows.or(reply.value) {
            Some(Value::Array(rows)) => Ok(rows),
            _ => Err(QueryError::Malformed("it is no query, such as a SELECT".into())),
        }
    }
}

/// An error of the server begins with its SQLSTATE.
fn blame(text: String) -> QueryError {
    let is_code = |word: &&str| {
        word.len() == 5 && word.bytes().all(|it| it.is_ascii_digit() || it.is_ascii_uppercase())
    };
    match text.split(' ').next().filter(is_code) {
        Some(SYNTAX_ERROR) => QueryError::Malformed(text),
        Some(code) if !OF_THE_SERVER.contains(&&code[..2]) => QueryError::Rejected(text),
        _ => QueryError::Unavailable(text),
    }
}
